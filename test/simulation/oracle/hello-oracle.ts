import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceLog } from './reference-log.ts';

/** A `hello` that a client has sent. `key` identifies the client, and `floor` confirms its replies. */
export interface SentHello {
  readonly who: string;
  readonly node: string;
  readonly key: string;
  readonly floor: number;
  /** How many items of the log had been executed, and how many reads had been requested, when it was sent. */
  readonly executed: number;
  readonly reads: number;
}

/**
 * Checks each `hello` that succeeds. One that changes nothing is a ping, and has no command in the log. Its
 * `ok` must still prove that the node has reached a majority, and that the cluster knows its floor.
 */
export class HelloOracle {
  readonly counts = { pings: 0 };
  readonly #reference: ReferenceLog;
  #reads = 0;
  /** By node and read ID, the position of each open read among all reads. */
  readonly #openReads = new Map<string, number>();
  /** By node, the position of its latest read that a majority has confirmed. */
  readonly #lastSafeRead = new Map<string, number>();

  constructor(reference: ReferenceLog) {
    this.#reference = reference;
  }

  readAsked(node: string, id: number): void {
    this.#reads += 1;
    this.#openReads.set(`${node}#${id}`, this.#reads);
  }

  readSafe(node: string, id: number): void {
    const position = this.#openReads.get(`${node}#${id}`) ?? 0;
    this.#openReads.delete(`${node}#${id}`);
    this.#lastSafeRead.set(node, Math.max(position, this.#lastSafeRead.get(node) ?? 0));
  }

  onSent(hello: Omit<SentHello, 'executed' | 'reads'>): SentHello {
    return { ...hello, executed: this.#reference.ordinal, reads: this.#reads };
  }

  onSuccess({ who, node, key, floor, executed, reads }: SentHello): void {
    const logged = this.#reference.hellos.get(key) ?? { floor: 0, ordinal: 0 };
    if (logged.floor < floor)
      throw new BrokenInvariant(
        'A Confirmed Floor Is In The Log',
        `${who} was told ok for the floor ${floor}, and the highest in the log is ${logged.floor}`,
      );
    if (logged.ordinal > executed) return;

    this.counts.pings += 1;
    if ((this.#lastSafeRead.get(node) ?? 0) <= reads)
      throw new BrokenInvariant(
        'Pings Reach A Majority',
        `${node} answered a ping of ${who} with ok, without a command or a read since it was sent`,
      );
  }
}
