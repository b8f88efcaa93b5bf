/* Checks and replies for admitting guests, and for what they write. `state/guests.ts` defines the role. */

import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isBlocked, isOperatorOf, memberOf, type Room } from '../state/conversation.ts';
import { guestAudienceOf, isWelcomeRoom } from '../state/guest-audience.ts';
import { areSeparated, guestCountIn, isGuest } from '../state/guests.ts';
import type { Account } from '../state/records.ts';
import { VERSION_WITH } from '../version-table.ts';
import { refuse, type Decision } from './command.ts';

/** Under open sign-up, a guest could create a second account that sees everything. */
export const refuseIfSignUpIsOpen = ({ people }: ChatState): Decision<never> | null =>
  people.registration === 'open' ? refuse('sign-up-open', '') : null;

/** The refusal if a guest would get a role that is only for members; null for other accounts. */
export const refuseGuest = (state: ChatState, account: Readonly<Account>): Decision<never> | null =>
  isGuest(state, account.index) ? refuse('is-guest', account.name) : null;

/**
 * Whether this user may invite a new guest to the room now. Being an administrator is not enough, or they
 * could let themselves into any room under a new name.
 * @param inviter 0 for an operator of the cluster, who has no account.
 */
export function mayInviteGuest(room: Readonly<Room>, inviter: AccountIndex | 0): boolean {
  const isGroupConversation = room.groupAccounts !== null;
  if (room.members <= 0 || isGroupConversation) return false;
  return inviter === 0 || isOperatorOf(room, inviter);
}

/** Every new member joins a "welcome room", and takes it for an internal one. So it admits no guests. */
export const refuseIfWelcomeRoom = (state: ChatState, room: Readonly<Room>): Decision<never> | null =>
  state.rules >= VERSION_WITH.guestFreeWelcome && isWelcomeRoom(state, room)
    ? refuse('welcome-room', room.name)
    : null;

/** The refusal if the room cannot become a welcome room. One that is already may stay so. */
export function refuseAsWelcomeRoom(state: ChatState, room: Readonly<Room>): Decision<never> | null {
  if (state.rules < VERSION_WITH.guestFreeWelcome || isWelcomeRoom(state, room)) return null;

  const { present, invited, signUps } = guestAudienceOf(state, room);
  return present.length + invited.length + signUps > 0 ? refuse('room-has-guests', room.name) : null;
}

/**
 * The refusal if the sender may not write to the recipient directly; null if they may. Two guests without a
 * common room are "separated". That is checked first, so that the refusal does not reveal a later block.
 */
export function refuseDirect(
  state: ChatState,
  sender: AccountIndex,
  recipient: Pick<Account, 'index' | 'name'>,
): Decision<never> | null {
  if (areSeparated(state, sender, recipient.index)) return refuse('guests-separated', recipient.name);
  return isBlocked(state, recipient.index, sender) ? refuse('blocked-by', recipient.name) : null;
}

/** The refusal if the sender would reach a separated guest in this group conversation; null otherwise. */
export function refuseIfSeparatedIn(
  state: ChatState,
  room: Readonly<Room>,
  sender: AccountIndex,
): Decision<never> | null {
  const other = room.groupAccounts?.find(
    (it) => memberOf(room, it) !== null && areSeparated(state, sender, it),
  );
  return other === undefined ? null : refuse('guests-separated', state.accounts.get(other)?.name ?? '');
}

/** What a new guest of a room gets to see: its history, by the setting `shows`, and other guests. */
export type Exposure = `${Room['shows']}${'' | '-with-guests'}`;

export const exposureOf = (shows: Room['shows'], guests = 0): Exposure =>
  guests > 0 ? `${shows}-with-guests` : shows;

/** Ends the reply to an admission, as in `you invited the guest eve to #acme; they …`. */
export const EXPOSURES: Readonly<Record<Exposure, string>> = {
  all: 'can read its earlier messages',
  'all-with-guests': 'can read its earlier messages, and will meet its other guests',
  joining: 'cannot read its earlier messages',
  'joining-with-guests': 'cannot read its earlier messages, but will meet its other guests',
};

/** The outcome of a command that admits a guest to the room, such as `invited-guest-all-with-guests`. */
export const guestOutcome = <const Action extends string>(
  state: ChatState,
  action: Action,
  room: Readonly<Room>,
): `${Action}-guest-${Exposure}` => `${action}-guest-${exposureOf(room.shows, guestCountIn(state, room))}`;

/** The reply templates of those outcomes. `start` is their subject and verb, such as `you invited`. */
export const guestReplies = <const Action extends string>(action: Action, start: string) =>
  Object.fromEntries(
    Object.entries(EXPOSURES).map(([exposure, words]) => [
      `${action}-guest-${exposure}`,
      `${start} the guest {name} to {subject}; they ${words}`,
    ]),
  ) as Readonly<Record<`${Action}-guest-${Exposure}`, string>>;
