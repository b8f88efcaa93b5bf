import { BoundedCache } from '../../base/caches.ts';
import { MIB } from '../../base/units.ts';
import { accountNamed, type IrcContext } from './irc-context.ts';

/**
 * Caches the exact timestamps that clients have sent in `MARKREAD`. The chat stores only the last read
 * message, which may be much older or not exist.
 */
export class ReadMarks {
  /** The times by conversation. Each account has its own share of the cache, and an entry takes 300 bytes. */
  readonly #marks = new BoundedCache<string, number>('IRC read marks', 4 * MIB, () => 300);

  /** Moves a mark forward. An earlier time is ignored. */
  raise(account: string, conversation: string, timeMs: number): void {
    const latestMs = Math.max(timeMs, this.find(account, conversation));
    this.#marks.set(keyOf(conversation), latestMs, keyOf(account));
  }

  /** Returns the mark's time, or 0 if there is none. */
  find(account: string, conversation: string): number {
    return this.#marks.get(keyOf(conversation), keyOf(account)) ?? 0;
  }
}

/** A copy, because a slice of a string would keep the client's whole line in memory. */
const keyOf = (name: string): string => structuredClone(name.toLowerCase());

/** Moves a user's mark in the conversation that has this name now. */
export function raiseReadMark(context: IrcContext, user: string, conversation: string, timeMs: number): void {
  const keys = lastingKeys(context, user, conversation);
  if (keys !== null) context.readMarks.raise(...keys, timeMs);
}

/** Returns the time of a user's mark in the conversation that has this name now, or 0 if there is none. */
export function findReadMark(context: IrcContext, user: string, conversation: string): number {
  const keys = lastingKeys(context, user, conversation);
  return keys === null ? 0 : context.readMarks.find(...keys);
}

/** Replaces names with indexes, so that a later account or room of the same name inherits no mark. */
function lastingKeys(
  { chat }: IrcContext,
  user: string,
  conversation: string,
): readonly [account: string, conversation: string] | null {
  const account = accountNamed(chat, user);
  if (account === undefined) return null;

  if (conversation.startsWith('#')) {
    const room = chat.conversations().roomIndex(account, conversation);
    return room === null ? null : [`${account}`, `room ${room}`];
  }

  // The name of a conversation with a deleted account, `name~number`, is never reused.
  const other = accountNamed(chat, conversation);
  return [`${account}`, other === undefined ? conversation : `account ${other}`];
}
