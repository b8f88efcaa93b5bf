/* What the commands that admit guests share. `state/guests.ts` says what a guest is. */

import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isOperatorOf, type Room } from '../state/conversation.ts';
import { isGuest } from '../state/guests.ts';
import type { Account } from '../state/records.ts';
import { refuse, type Decision } from './command.ts';

/** Under open sign-up, a guest could create a second account that sees everything. */
export const refuseIfSignUpIsOpen = ({ people }: ChatState): Decision<never> | null =>
  people.registration === 'open' ? refuse('sign-up-open', '') : null;

/** The refusal if a guest would get a role that is only for members; null for other accounts. */
export const refuseGuest = (state: ChatState, account: Readonly<Account>): Decision<never> | null =>
  isGuest(state, account.index) ? refuse('is-guest', account.name) : null;

/**
 * Whether this user may invite a new guest to the room now. The inviter 0 is an operator of the cluster. An
 * administrator must be a room operator, or they could let themselves into any room under a new name.
 */
export const mayInviteGuest = (room: Readonly<Room>, inviter: AccountIndex | 0): boolean =>
  room.members > 0 && room.groupAccounts === null && (inviter === 0 || isOperatorOf(room, inviter));

/** The outcome of admitting a guest, whose reply says whether they can read the room's history. */
export const guestOutcome = <const Action extends string>(
  action: Action,
  { shows }: Readonly<Room>,
): `${Action}-guest-${Room['shows']}` => `${action}-guest-${shows}`;

/** How a reply describes a guest's access to history, by the room's setting `shows`. */
export const GUEST_HISTORY: Readonly<Record<Room['shows'], string>> = {
  all: 'can read its earlier messages',
  joining: 'cannot read its earlier messages',
};
