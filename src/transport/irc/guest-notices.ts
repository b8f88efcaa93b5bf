/*
 * Shows an IRC client who is a guest, because IRC's member lists have no mark for that. The notices come from
 * the server, so that no user can forge one. Guests themselves cannot log in on IRC.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import type { IrcJob } from './commands/command.ts';
import { profileOf } from './conversation-lines.ts';
import { describeExpectedGuests } from '../../chat/text/other-guests.ts';
import { accountNamed } from './irc-context.ts';
import type { IrcSession } from './session.ts';

/** What follows a guest's name, here and in `WHOIS`. */
export const IS_GUEST = 'is a guest, who sees only their own rooms';
const NO_GUESTS = 'This room has no guests now';
/** The most names in a room's notice. That many fit into one line, even if all have 32 characters. */
const MAX_NAMES = 8;
/** The same for the line about invited guests, whose names have a suffix. */
const MAX_EXPECTED_NAMES = 6;
/** How many partners in direct messages are remembered. Beyond that, their notices are repeated. */
const MAX_PARTNERS = 100;

/** Sends one client the notices about guests in its rooms and direct messages. */
export class GuestNotices {
  readonly #session: IrcSession;
  /** The last notice of each joined room that has guests, by the room's name. */
  readonly #lastByRoom = new Map<string, string>();
  /** The guests who have already been announced in a direct conversation. */
  readonly #partners = new Set<AccountIndex>();

  constructor(session: IrcSession) {
    this.#session = session;
  }

  /** Lists the guests of a room that the client has just joined, if it has any. */
  *afterJoin(room: string): IrcJob {
    this.#lastByRoom.delete(room);
    yield* this.#update(room);
  }

  /** Lists the guests again in each joined room where they have changed. */
  *refresh(): IrcJob {
    const { rooms } = this.#session;
    for (const room of this.#lastByRoom.keys()) if (!rooms.has(room)) this.#lastByRoom.delete(room);

    for (const room of rooms.all) {
      yield;
      yield* this.#update(room);
    }
  }

  /** Reports that the other user of a direct conversation is a guest, once. Ignores the name of a room. */
  beforeMessage(conversation: string): void {
    const session = this.#session;
    const account = conversation.startsWith('#')
      ? undefined
      : accountNamed(session.context.chat, conversation);
    if (account === undefined) return;

    const profile = profileOf(session, conversation);
    if (profile?.isGuest !== true) this.#partners.delete(account);
    else if (!this.#partners.has(account)) {
      if (this.#partners.size >= MAX_PARTNERS) this.#partners.clear();
      this.#partners.add(account);
      session.write({ command: 'NOTICE', params: [session.nick, `${profile.name} ${IS_GUEST}`] });
    }
  }

  *#update(room: string): IrcJob {
    const text = yield* this.#noticeFor(room);
    if (text === null || text === (this.#lastByRoom.get(room) ?? NO_GUESTS)) return;

    if (text === NO_GUESTS) this.#lastByRoom.delete(room);
    else this.#lastByRoom.set(room, text);
    for (const line of text.split('\n')) this.#session.answer({ command: 'NOTICE', params: [room, line] });
  }

  /** Null if the user is no longer in the room. */
  *#noticeFor(room: string): Pausing<string | null> {
    const { rooms } = this.#session;
    const summary = rooms.find(room);
    if (summary?.role !== 'owner' && summary?.role !== 'member') return null;

    const expected = describeExpectedGuests(summary, MAX_EXPECTED_NAMES);
    const further = expected === '' ? [] : [`Expected guests: ${expected}`];
    if (summary.guests === undefined) return further[0] ?? NO_GUESTS;

    // The members are read in steps, so the last guest or the user may have left meanwhile.
    const names = (yield* rooms.members(room)).filter((it) => it.isGuest).map((it) => it.name);
    if (names.length === 0) return null;

    const others = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
    return [`Guests in this room: ${names.slice(0, MAX_NAMES).join(', ')}${others}`, ...further].join('\n');
  }
}
