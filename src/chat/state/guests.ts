/*
 * A guest is an account that sees only the rooms to which a room operator has admitted it, and only the
 * people with whom it shares a conversation. `MessageReader` guards messages for everybody. This file guards
 * the names and the existence of rooms (`isOpenTo`) and of people (`knows`). A third gate is `forGuests` in
 * the declaration of each command and query.
 *
 * The rules never let a guest be an administrator, a bot, a room's owner or operator, or in a user group. So
 * the code for those rights needs no check of its own. Sign-up is never open while a guest exists.
 */

import { countEntries } from '../../base/work.ts';
import type { AccountIndex, ConversationIndex } from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import { memberOf, type Member, type Room } from './conversation.ts';
import { findAccount } from './people.ts';
import type { Account } from './records.ts';
import { VERSION_WITH } from '../version-table.ts';

export const hasGuests = ({ people }: ChatState): boolean => people.guests.size > 0;

export const isGuest = ({ people }: ChatState, account: AccountIndex): boolean =>
  people.guests.size > 0 && people.guests.count(account) > 0;

/**
 * Whether the account sees only what a guest does. A deleted account counts too, because a guest's query may
 * still be running when the guest is deleted. The index 0 was never an account, and sees the public rooms.
 */
export const isConfined = (state: ChatState, account: AccountIndex): boolean =>
  state.rules >= VERSION_WITH.guests &&
  (isGuest(state, account) || (account !== 0 && state.accounts.get(account) === undefined));

/** Whether the account may see and join the room without an invitation. To a guest, every room is private. */
export const isOpenTo = (state: ChatState, room: Readonly<Room>, account: AccountIndex): boolean =>
  room.entry === 'open' && !isConfined(state, account);

/** Whether the account may learn of the other one. A guest must share a conversation with it. */
export function knows(state: ChatState, account: AccountIndex, other: AccountIndex): boolean {
  if (!isConfined(state, account) || account === other) return true;
  if (areSeparated(state, account, other)) return false;
  return state.conversations.pairOf(account, other) !== undefined || shareRoom(state, account, other);
}

/**
 * Whether these are two guests without a common room. Such guests cannot write to each other, but can still
 * read their old messages. A direct or group conversation is no common room, as no moderator can end it.
 */
export function areSeparated(state: ChatState, account: AccountIndex, other: AccountIndex): boolean {
  if (state.rules < VERSION_WITH.separatedGuests || account === other) return false;
  if (!isGuest(state, account) || !isGuest(state, other)) return false;

  return !meetIn(state, account, other, (it) => state.conversations.joinedRooms(it));
}

/**
 * Whether the member reads a group conversation only from their last join on. Any participant can bring a
 * guest back, so the guest must not read what was written meanwhile.
 */
export function readsOnlySinceJoin(
  state: ChatState,
  room: Readonly<Room>,
  account: AccountIndex,
  { since, readsFrom }: Member,
): boolean {
  if (room.groupAccounts === null || state.rules < VERSION_WITH.separatedGuests) return false;
  if (!isGuest(state, account)) return false;

  // A guest who came with an import, and never left, may read everything. The line at `since` tells which
  // case this is. Imported lines are below `room.shownFrom`, and the line of a join in this chat is not.
  const [lastLine] = state.conversations.lines.of(room.index).before(since + 1, 1);
  if (lastLine !== undefined && lastLine >= room.shownFrom) return true;

  // A later import moves `shownFrom` past such a join. It first marks the guest with `readsFrom = since`.
  return readsFrom === since;
}

/** The account with this name or ID. For a guest, it is undefined unless `knows` holds. */
export function findKnown(
  state: ChatState,
  viewer: AccountIndex,
  nameOrId: string,
): Readonly<Account> | undefined {
  const found = findAccount(state, nameOrId);
  return found !== undefined && knows(state, viewer, found.index) ? found : undefined;
}

/**
 * Like `knows`, but also holds for a guest from whom the account was separated, if the two have a direct
 * conversation. Use it only to read that conversation, to refuse writing in it, or to block the other.
 */
export const isPartner = (state: ChatState, account: AccountIndex, other: AccountIndex): boolean =>
  knows(state, account, other) || state.conversations.pairOf(account, other) !== undefined;

/** Like `findKnown`, but for `isPartner`. */
export function findPartner(
  state: ChatState,
  viewer: AccountIndex,
  nameOrId: string,
): Readonly<Account> | undefined {
  const found = findAccount(state, nameOrId);
  return found !== undefined && isPartner(state, viewer, found.index) ? found : undefined;
}

/** Whether two accounts share a room or a group conversation. */
export const shareRoom = (state: ChatState, account: AccountIndex, other: AccountIndex): boolean =>
  meetIn(state, account, other, (it) => state.conversations.of(it));

/** Whether both are members of one of the conversations that `listOf` gives. It scans the shorter list. */
function meetIn(
  state: ChatState,
  account: AccountIndex,
  other: AccountIndex,
  listOf: (account: AccountIndex) => readonly ConversationIndex[],
): boolean {
  const [ours, theirs] = [listOf(account), listOf(other)];
  return (ours.length < theirs.length ? ours : theirs).some((index) => {
    const room = state.conversations.table.get(index);
    return room?.kind === 'room' && memberOf(room, account) !== null && memberOf(room, other) !== null;
  });
}

/**
 * The guests who are members of the room, or are invited, removed or banned, in no fixed order. It scans the
 * room's entries or all guests, whichever are fewer.
 */
export function guestsWithEntryIn(state: ChatState, room: Readonly<Room>): readonly AccountIndex[] {
  if (!hasGuests(state)) return [];

  const { guests } = state.people;
  const candidates = guests.size < room.memberships.size ? guests.fields() : [...room.memberships.keys()];
  countEntries(candidates.length);
  return candidates.filter((it) => isGuest(state, it) && room.memberships.has(it));
}

export const guestCountIn = (state: ChatState, room: Readonly<Room>): number =>
  guestsWithEntryIn(state, room).filter((it) => memberOf(room, it) !== null).length;

/** Prompts the devices in the account's rooms to reload them, because their numbers of guests change. */
export function reportGuestCounts({ conversations, pendingChanges }: ChatState, account: AccountIndex): void {
  for (const index of conversations.of(account))
    if (!conversations.isPair(index)) pendingChanges.roomSettings(index);
}
