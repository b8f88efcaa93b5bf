import { BoundedCache } from '../../base/caches.ts';
import { MIB } from '../../base/units.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import type { IrcContext } from './irc-context.ts';

/**
 * The names that the client of a temporary account sent in `NICK` and `USER`. Regular accounts use their
 * profile instead.
 */
export interface TemporaryAccount {
  readonly name: string;
  /** The account's index, as another account can take the name. */
  readonly account: number;
  readonly user: string;
  readonly realName: string;
}

/** A person who has left, for `WHOWAS`. */
interface Departure extends TemporaryAccount {
  readonly atMs: number;
  /** The quit message, as others have seen it. */
  readonly why: string;
}

/** The reason for an action, such as a kick. It is recorded just before the action. */
interface Reason {
  readonly why: string;
  /** By the monotonic clock. */
  readonly atMs: number;
  /** The ID of the chat's newest line (message or event) by then. The action's line gets a higher one. */
  readonly after: number;
}

/** The memory for temporary accounts, and again for quits. Each table fits over 10,000 usual entries. */
const MAX_BYTES = 6 * MIB;
/** How many names are kept for `WHOWAS`. */
const MAX_DEPARTURES = 200;
/** How long a reason is kept. */
const REASON_TTL_MS = 10_000;

/**
 * Estimates an entry's memory as a fixed overhead plus two bytes a character. That holds only if its texts
 * are copies (`structuredClone`), because a slice of a client's line keeps the whole line in memory.
 */
const bytesOf = (entry: object): number => 300 + 2 * JSON.stringify(entry).length;

/**
 * Holds IRC data that the chat does not store. Besides the names of temporary accounts, that is every user's
 * last quit message, and the reasons given for parts, kicks, renames and deletions.
 */
export class IrcRecords {
  readonly #temporaryAccounts = new BoundedCache<string, TemporaryAccount>(
    'IRC temporary accounts',
    MAX_BYTES,
    bytesOf,
  );
  #departures: readonly Departure[] = [];
  /** The last quit of each account, by its index. */
  readonly #quits = new BoundedCache<number, Departure>('IRC quits', MAX_BYTES, bytesOf);
  readonly #reasons = new BoundedCache<string, Reason>('IRC reasons', 2 ** 18, bytesOf);

  enter(temporary: TemporaryAccount): void {
    this.#temporaryAccounts.set(structuredClone(temporary.name.toLowerCase()), structuredClone(temporary));
  }

  /** Returns the last one with this name. It may be deleted by now, which `temporaryAccountNamed` checks. */
  temporaryAccount(name: string): TemporaryAccount | undefined {
    return this.#temporaryAccounts.get(name.toLowerCase());
  }

  /** Removes a temporary account, for example because it has got a password. */
  forget(name: string): void {
    this.#temporaryAccounts.delete(name.toLowerCase());
  }

  /** Removes a temporary account that is deleted, and records it for `WHOWAS`. */
  leave(temporary: Departure): void {
    this.forget(temporary.name);
    this.#departures = [structuredClone(temporary), ...this.#departures].slice(0, MAX_DEPARTURES);
  }

  /** Records that an account's client has quit. */
  quit(person: Departure): void {
    this.#quits.set(person.account, structuredClone(person));
  }

  /**
   * Records the reason for an action that is about to happen. An empty reason clears it.
   * @param after the ID of the newest line so far.
   * @returns whether anything changed, so that other nodes must be notified.
   */
  setReason(key: string, why: string, atMs: number, after: number): boolean {
    if (why === '') return this.#reasons.delete(key);
    this.#reasons.set(key, { why: structuredClone(why), atMs, after });
    return true;
  }

  /**
   * Returns the reason recently given for an action, or an empty string. `line` is the ID of the line that
   * reports the action. One that is older than the reason gets none, because it may be from an earlier
   * account with the same name.
   */
  reasonFor(key: string, nowMs: number, line = Infinity): string {
    const reason = this.#reasons.get(key);
    if (reason === undefined || line <= reason.after) return '';
    return nowMs - reason.atMs < REASON_TTL_MS ? reason.why : '';
  }

  /** Returns the past temporary accounts with this name, the most recent first. */
  departures(name: string): readonly Departure[] {
    const key = name.toLowerCase();
    return this.#departures.filter((temporary) => temporary.name.toLowerCase() === key);
  }

  /** The last quit of one of this account's clients. */
  lastQuit(account: AccountIndex): Departure | undefined {
    return this.#quits.get(account);
  }
}

/**
 * Returns the temporary account that has this name now. One whose node crashed stays on the list after it is
 * deleted, and another account may have the name by now.
 */
export function temporaryAccountNamed(
  { records, chat }: IrcContext,
  name: string,
): TemporaryAccount | undefined {
  const temporary = records.temporaryAccount(name);
  if (temporary === undefined) return undefined;

  const owner = chat.credentialById(idOfName(name));
  return owner?.account === temporary.account ? temporary : undefined;
}
