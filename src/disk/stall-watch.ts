/*
 * Notices a disk that hangs. Such a disk reports no error, and its node still answers heartbeats and requests
 * from memory. The log's own writes show the hang, and a probe takes their place while the chat is idle.
 *
 * A node that "steps back" reports that it is not ready, and hands over the leadership if it has it.
 *
 *     a write has waited   and then
 *     1.5 s                the disk is no longer "prompt"
 *     3 s                  the node asks whether any peer's disk is prompt
 *     3.5 s                the disk is "overdue"; with a prompt peer, the node "steps back"
 *     5 s                  the disk is "stalled", and work that needs it is refused
 *     20 s                 the node steps back even without a prompt peer, so that an outside check fails
 */

import type { DiskProbe } from './disk-probe.ts';
import type { PendingWrites } from './pending-writes.ts';

const TICK_MS = 500;
/** The disk is probed after this long without a write. */
const PROBE_TICKS = 1_000 / TICK_MS;
/** Lower than `ASK_PEERS_TICKS`, so that disks that slow down together do not see each other as prompt. */
const PROMPT_TICKS = 1_500 / TICK_MS;
const ASK_PEERS_TICKS = 3_000 / TICK_MS;
/** An idle disk is probed after 1 s. So a node can step back 1 + 3.5 s after its disk begins to hang. */
const OVERDUE_TICKS = 3_500 / TICK_MS;
const STALLED_TICKS = 5_000 / TICK_MS;
const GIVE_UP_TICKS = 20_000 / TICK_MS;

export type DiskStall = Pick<StallWatch, 'isOverdue' | 'isStalled' | 'shouldStepBack' | 'unlessStalled'>;

export class DiskStalledError extends Error {
  override readonly name = 'DiskStalledError';
  readonly code = 'stalled';

  constructor() {
    super("this node's disk hangs");
  }
}

export class StallWatch {
  /** Resolves within a second with whether any peer's disk `isPrompt`. `node/peer-disks.ts` sets it. */
  askPeers: () => Promise<boolean> = () => Promise.resolve(false);
  readonly #writes: PendingWrites;
  readonly #probe: Pick<DiskProbe, 'write' | 'close'>;
  readonly #pendingRejects = new Set<(error: Error) => void>();
  #timer: NodeJS.Timeout | undefined;
  #isStalled = false;
  #hasPromptPeer = false;
  #isAsking = false;

  constructor(writes: PendingWrites, probe: Pick<DiskProbe, 'write' | 'close'>) {
    this.#writes = writes;
    this.#probe = probe;
  }

  /** Whether the disk is stalled, or about to be. */
  get isOverdue(): boolean {
    return this.#isStalled || this.#writes.waitTicks >= OVERDUE_TICKS;
  }

  /** True from when a write has waited five seconds, until another one finishes in time. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  get isPrompt(): boolean {
    return Math.max(this.#writes.lastWriteTicks, this.#writes.waitTicks) < PROMPT_TICKS;
  }

  /**
   * Whether users should go to another node. That needs a peer with a prompt disk, because a slow node is
   * better than none. It does not wait for `isStalled`, because a proxy needs several failed checks to react.
   */
  get shouldStepBack(): boolean {
    return (this.isOverdue && this.#hasPromptPeer) || this.#writes.waitTicks >= GIVE_UP_TICKS;
  }

  /**
   * Runs work that needs the disk, unless that is stalled. Work that has begun goes on when the disk returns.
   * @throws {DiskStalledError} as soon as the disk is stalled.
   */
  unlessStalled<Value>(work: () => Promise<Value>): Promise<Value> {
    if (this.#isStalled) return Promise.reject(new DiskStalledError());

    return new Promise((resolve, reject) => {
      void work()
        .then(resolve, reject)
        .finally(() => this.#pendingRejects.delete(reject));
      this.#pendingRejects.add(reject);
    });
  }

  /** Wraps a blocking read of the disk, so that it repeats its last result while the disk is overdue. */
  lastKnown<Value>(read: () => Value): () => Value {
    let value = read();
    return () => (this.isOverdue ? value : (value = read()));
  }

  /** Starts watching. `onChange` is called when a stall has begun, and when it is over. */
  begin(onChange: (state: 'begun' | 'over') => void): void {
    const tick = (): void => {
      const wasStalled = this.#isStalled;
      this.#tick();
      if (this.#isStalled !== wasStalled) onChange(wasStalled ? 'over' : 'begun');
    };
    this.#timer = setInterval(tick, TICK_MS).unref();
  }

  close(): Promise<void> {
    clearInterval(this.#timer);
    this.#probe.close();
    return Promise.resolve();
  }

  #tick(): void {
    const writes = this.#writes;
    writes.tick();

    // A stall lasts until a write finishes in time. When the hung write returns, the next may hang as long.
    const hasRecovered = Math.max(writes.lastWriteTicks, writes.waitTicks) < OVERDUE_TICKS;
    this.#isStalled = this.#isStalled ? !hasRecovered : writes.waitTicks >= STALLED_TICKS;

    if (this.#isStalled) {
      for (const reject of this.#pendingRejects) reject(new DiskStalledError());
      this.#pendingRejects.clear();
    }

    if (this.#isStalled || writes.waitTicks >= ASK_PEERS_TICKS) void this.#compareWithPeers();
    else this.#hasPromptPeer = false;

    if (writes.idleTicks >= PROBE_TICKS) {
      const finish = writes.begin();
      void this.#probe.write().then(finish);
    }
  }

  async #compareWithPeers(): Promise<void> {
    if (this.#isAsking) return;

    this.#isAsking = true;
    this.#hasPromptPeer = await this.askPeers();
    this.#isAsking = false;
  }
}
