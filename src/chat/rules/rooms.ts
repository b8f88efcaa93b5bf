/*
 * Helpers that the rules of several room commands share, in this order: joining and leaving, looking up
 * rooms, the rights of owners and room operators, and hiding private rooms. Many return either a value or a
 * `Decision`, which is then a refusal.
 *
 * A room's `memberships` map holds each account's status: member, invited, removed (`barred`) or banned.
 * `membershipIn` reads it, and ignores a "void" invitation, one whose sender has since been banned or
 * deleted. `members` is the number of members.
 *
 * A room with `groupAccounts` is a group conversation, which refusals call a `talk`. A webhook posts through
 * a bot account that is a member of the room.
 */

import {
  NO_MESSAGE,
  accountIndex,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
} from '../ids.ts';
import { timeOfLine } from '../state/changes/lines.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import {
  isBeingImported,
  isOperatorOf,
  memberOf,
  membershipIn,
  withoutInvitation,
  type Member,
  type Rank,
  type Room,
  type RoomInvitation,
  type RoomMembership,
} from '../state/conversation.ts';
import type { LineKind } from '../state/messages/message-codec.ts';
import type { Account } from '../state/records.ts';
import { causedBy } from './caused-lines.ts';
import { done, isRefusal, refuse, type Decision, type CommandSource } from './command.ts';
import { isRoomVisible } from '../state/conversation-tables.ts';
import { hooksOfRoom, type Hook } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { GROUPS_PER_ROOM } from './limits.ts';
import { isWorthKeeping, type Leaver } from './abandoned-rooms.ts';
import { keepsAbandonedRooms } from '../state/when-full.ts';
import { isBuiltIn, isPostingBot } from '../state/posting-bots.ts';
import { findKnown, guestCountIn, isConfined, isGuest } from '../state/guests.ts';
import { roomEventText } from '../text/room-events.ts';
import { refuseGuest, refuseIfSeparatedIn, refuseIfWelcomeRoom } from './guests.ts';
import { reserveRoomNames } from './reserved-names.ts';

type ReadonlyAccount = Readonly<Account>;

/** Stands in for a conversation that does not exist yet, or to which a command adds no line. */
export const NO_CONVERSATION = undefined;

type SetMembership = Extract<Change, { readonly kind: 'setMembership' }>;
type NewText = Extract<Change, { readonly kind: 'addRoomLine' }>['line']['text'];

/** The change that adds a line to a room. */
export const roomLine = (
  room: Room['index'],
  author: Pick<Account, 'index' | 'name'>,
  kind: LineKind,
  text: NewText,
): Change => ({
  kind: 'addRoomLine',
  room,
  line: { kind, sender: author.index, from: author.name, about: NO_MESSAGE, text },
});

/** The line that announces a guest. Every client shows it, so nobody writes there unaware. */
export const guestLine = (room: Room['index'], guest: Pick<Account, 'index' | 'name'>): Change =>
  roomLine(room, guest, 'room', roomEventText({ kind: 'guest' }));

/**
 * The change that makes an account a member, as of the line that records the join. `linesBefore` is the
 * number of lines that the same command adds before that one.
 */
export const addMember = (
  state: ChatState,
  room: Room['index'],
  account: AccountIndex,
  linesBefore = 0,
): SetMembership & { readonly membership: Member } => {
  const since = messageId(state.nextMessage + linesBefore);
  const conversation = state.conversations.table.get(room);
  const previous = conversation?.kind === 'room' ? membershipIn(state, conversation, account) : undefined;

  return {
    kind: 'setMembership',
    room,
    account,
    membership: {
      kind: 'member',
      since,
      readUpTo: since,
      rank: 'member',
      // A new member has no special right to older messages, nor to post where only operators may.
      readsFrom: NO_MESSAGE,
      speaks: false,
      unreadFrom: NO_MESSAGE,
      invitedBy: previous?.kind === 'invited' ? previous.by : undefined,
    },
  };
};

/**
 * The changes for a member who leaves. The line about it is added first, so that this member still receives
 * it. If the owner leaves, the room passes to the room operator who has been there longest, or without one to
 * the member who has. If only webhook bots remain, they are removed, and the room is deleted or abandoned.
 * @param membership the account's record afterwards, such as a ban; null for none.
 * @param removedBy the name of the user who removed the member; null if they left by themselves.
 */
export function leaveChanges(
  state: ChatState,
  room: Readonly<Room>,
  member: Leaver,
  membership: SetMembership['membership'] = null,
  removedBy: string | null = null,
): readonly Change[] {
  const changes: Change[] = [
    roomLine(room.index, member, 'left', removedBy ?? ''),
    { kind: 'setMembership', room: room.index, account: member.index, membership },
  ];

  // A guest cannot own a room, so a room with only guests has no owner.
  if (room.owner === member.index) {
    const owner = nextOwnerOf(state, room) ?? (guestCountIn(state, room) > 0 ? accountIndex(0) : null);
    if (owner !== null) changes.push({ kind: 'setOwner', room: room.index, owner });
  }

  const remainingMembers = room.members - 1;
  const bots = hooksOfRoom(state, room.index).filter(({ account }) => account !== member.index);
  if (bots.length !== remainingMembers) return changes;

  // The last user is leaving. If that abandons the room, it ends unless it is worth keeping.
  changes.push(...bots.map(removalOf));
  if (keepsAbandonedRooms(state) && !isWorthKeeping(state, room, member))
    changes.push({ kind: 'endAbandonedRoom', room: room.index });

  // The name of a group conversation has its index, so no other can get it.
  if (room.groupAccounts !== null) return changes;
  return [...changes, ...reserveRoomNames(state, [room.name, room.formerName], member.index)];
}

/** The changes that record that a user has left a room, was removed, or has declined an invitation to it. */
export function rememberLeaving(
  { rules }: ChatState,
  room: Readonly<Room>,
  account: AccountIndex,
): readonly Change[] {
  // The record stops others from adding the user again. Nobody can be added to a group conversation.
  const canBeAdded = rules >= VERSION_WITH.addedMembers && room.groupAccounts === null;
  return canBeAdded ? [{ kind: 'addLeftRoom', account, room: room.index }] : [];
}

/**
 * The invitee's record after the invitation is declined or withdrawn by hand. A user who had been removed
 * before it is `barred` again. Others get null, for no record.
 */
export function afterInvitation({ rules }: ChatState, invitation: RoomInvitation): RoomMembership | null {
  if (rules < VERSION_WITH.lastingRemovals) return null;
  return withoutInvitation(invitation) ?? null;
}

/** The change that removes a webhook from a room. */
export const removalOf = ({ account, room }: Pick<Hook, 'account' | 'room'>): Change => ({
  kind: 'removeHookBot',
  bot: account,
  room,
});

/** The changes that delete a webhook in a room. `deletedBy` is the name of the user or operator. */
export const deleteHookChanges = (
  room: Readonly<Room>,
  bot: Pick<Account, 'index' | 'name'>,
  deletedBy: string,
): readonly Change[] => [
  roomLine(room.index, bot, 'left', deletedBy),
  removalOf({ account: bot.index, room: room.index }),
];

/**
 * The changes that withdraw the open invitations which these users sent for the room. An invitee who had been
 * removed before becomes `barred` again.
 */
export function withdrawInvitations(
  { rules }: ChatState,
  { index: room, memberships }: Readonly<Room>,
  inviters: ReadonlySet<AccountIndex>,
): readonly Change[] {
  if (rules < VERSION_WITH.withdrawals) return [];

  const changes: Change[] = [];
  for (const [account, it] of memberships) {
    if (it.kind !== 'invited' || it.by === undefined || !inviters.has(it.by)) continue;
    changes.push({ kind: 'setMembership', room, account, membership: withoutInvitation(it) ?? null });
  }
  return changes;
}

/**
 * An "outsider" is a user who is invited, removed or banned. A room may have as many outsiders as it may have
 * members. Returns the changes that make space for this account among them, or else a refusal. An account
 * that already has a status in the room needs no further space.
 */
export function makeSpaceForOutsider(
  state: ChatState,
  room: Readonly<Room>,
  outsider: AccountIndex,
): readonly Change[] | Decision<never> {
  const { roomMembers } = state.conversations.limits;
  const outsiders = room.memberships.size - room.members;
  if (outsiders < roomMembers || membershipIn(state, room, outsider) !== undefined) return [];

  if (state.rules < VERSION_WITH.withdrawals) return refuse('room-full', room.name, roomMembers);

  // Make space by dropping the void invitations, which are the records that `membershipIn` ignores.
  const voided = [...room.memberships.keys()].filter((it) => membershipIn(state, room, it) === undefined);
  if (outsiders - voided.length >= roomMembers) return refuse('room-full', room.name, roomMembers);
  return voided.map((account) => ({ kind: 'setMembership', room: room.index, account, membership: null }));
}

/** The changes that remove a member from a room. Removing a webhook's bot deletes the webhook. */
export function removeMember(
  state: ChatState,
  room: Readonly<Room>,
  caller: ReadonlyAccount,
  person: ReadonlyAccount,
  membership: { readonly kind: 'barred' | 'banned' },
): readonly Change[] {
  if (state.hooks.has(person.index)) return deleteHookChanges(room, person, caller.name);

  // The user no longer receives the room's lines, so their devices are notified directly.
  const notification: Change = {
    kind: 'sendToDevices',
    to: person.index,
    line: { kind: 'removal', sender: caller.index, from: caller.name, about: NO_MESSAGE, text: room.name },
  };
  return [
    ...withdrawInvitations(state, room, new Set([person.index])),
    ...causedBy(state, caller.index, leaveChanges(state, room, person, membership, caller.name)),
    ...rememberLeaving(state, room, person.index),
    notification,
  ];
}

/** The refusal for an account that `isPostingBot`; null for all others. */
export function refusePostingBot(
  state: ChatState,
  { index, name }: Pick<Account, 'index' | 'name'>,
): Decision<never> | null {
  if (!isPostingBot(state, index)) return null;
  return refuse(isBuiltIn(state, index) ? 'built-in-account' : 'only-posts', name);
}

/**
 * Whether the account is banned ("deactivated"), and so is skipped, for example as a room's next owner.
 * Before version 8, the rules treat it like any other.
 */
export const isPassedOver = ({ rules, people }: ChatState, account: AccountIndex): boolean =>
  rules >= VERSION_WITH.activeAccountsOnly && people.personOf(account).ban !== null;

/** The refusal for an account that `isPassedOver`; null for all others. */
export const refuseDeactivated = (state: ChatState, account: ReadonlyAccount): Decision<never> | null =>
  isPassedOver(state, account.index) ? refuse('is-deactivated', account.name) : null;

/**
 * The refusal if the account cannot become the room's owner; null if it can. It must be a member, and neither
 * banned ("deactivated"), a guest nor a webhook's bot.
 */
export function refuseAsOwner(
  state: ChatState,
  room: Readonly<Room>,
  account: ReadonlyAccount,
): Decision<never> | null {
  if (memberOf(room, account.index) === null) return refuse('no-member', account.name);
  return refuseOwnership(state, account);
}

/** Refuses an account that cannot own any room. Returns null for other accounts. */
export const refuseOwnership = (state: ChatState, account: ReadonlyAccount): Decision<never> | null =>
  state.people.personOf(account.index).ban === null
    ? (refusePostingBot(state, account) ?? refuseGuest(state, account))
    : refuse('is-deactivated', account.name);

/**
 * Chooses the next owner of the room. A deactivated member inherits it only if no active one remains.
 *
 * A deleted account leaves its rooms over several commands, and is listed in `departures` until then. Such an
 * account is the last resort: when it leaves in turn, it can pass the room on to a user who has joined
 * meanwhile.
 */
export function nextOwnerOf(state: ChatState, room: Readonly<Room>): AccountIndex | null {
  const isDeleted = (account: AccountIndex): boolean => state.people.departures.has(account);
  const isActive = (account: AccountIndex): boolean => !isDeleted(account) && !isPassedOver(state, account);
  return (
    longestMember(state, room, (account, rank) => rank === 'operator' && isActive(account)) ??
    longestMember(state, room, isActive) ??
    longestMember(state, room, (account) => !isDeleted(account)) ??
    longestMember(state, room, isDeleted)
  );
}

/** The qualifying member who has been in the room longest, excluding the owner, guests and webhook bots. */
function longestMember(
  state: ChatState,
  room: Readonly<Room>,
  qualifies: (account: AccountIndex, rank: Rank) => boolean,
): AccountIndex | null {
  let longest: { readonly account: AccountIndex; readonly since: MessageId } | null = null;
  for (const [account, membership] of room.memberships) {
    if (membership.kind !== 'member' || account === room.owner || state.hooks.has(account)) continue;
    if (isGuest(state, account) || !qualifies(account, membership.rank)) continue;
    if (longest === null || membership.since < longest.since) longest = { account, since: membership.since };
  }
  return longest?.account ?? null;
}

export function findRoom(state: ChatState, name: string): Readonly<Room> | null {
  const index = state.conversations.findRoom(name);
  const room = index === undefined ? undefined : state.conversations.table.get(index);
  return room?.kind === 'room' ? room : null;
}

/** Returns the room if the account may join it or is already a member, and otherwise a refusal. */
export function roomToJoin(
  state: ChatState,
  caller: ReadonlyAccount,
  name: string,
): Readonly<Room> | Decision<never> {
  const room = findRoom(state, name);
  if (room === null || isBeingImported(room)) return refuse('no-room', name);

  const status = membershipIn(state, room, caller.index)?.kind ?? 'none';
  if (status === 'member') return room;

  return refuseEntry(state, room, caller, status) ?? refuseIfNoSpaceToJoin(state, room, caller) ?? room;
}

/** The refusal if a user with this status in the room has no right to join it; null if they have. */
function refuseEntry(
  state: ChatState,
  room: Readonly<Room>,
  caller: ReadonlyAccount,
  status: 'invited' | 'barred' | 'banned' | 'none',
): Decision<never> | null {
  // The room may have become a welcome room since a guest was invited.
  if (status === 'invited') return isGuest(state, caller.index) ? refuseIfWelcomeRoom(state, room) : null;
  if (isConfined(state, caller.index)) return refuse('not-invited', room.name);
  if (status === 'banned') return refuse('banned-from', room.name);
  // A user who was removed needs an invitation, even if the room is open.
  if (status === 'barred') return refuse('not-invited', room.name);

  // `groupAccounts` lists the participants of a group conversation, and is null for other rooms. A
  // participant who has left may rejoin.
  const mayJoinUninvited = room.entry === 'open' || room.groupAccounts?.includes(caller.index) === true;
  return mayJoinUninvited ? null : refuse('not-invited', room.name);
}

/** The refusal if the room has too many members, or the account too many rooms; null if neither has. */
export function refuseIfNoSpaceToJoin(
  state: ChatState,
  room: Readonly<Room>,
  caller: ReadonlyAccount,
): Decision<never> | null {
  // A group conversation is never full, because its participants are fixed.
  if (room.groupAccounts !== null) return refuseIfTooManyRooms(state, caller, room.name, 'groups');

  const { roomMembers } = state.conversations.limits;
  if (room.members >= roomMembers) return refuse('room-full', room.name, roomMembers);
  return refuseIfTooManyRooms(state, caller, room.name, 'rooms');
}

/** Returns the room if the account is a member, and otherwise a refusal. */
export function roomOfMember(
  state: ChatState,
  caller: ReadonlyAccount,
  name: string,
): Readonly<Room> | Decision<never> {
  const room = findRoom(state, name);
  if (room === null) return refuse('no-room', name);
  return memberOf(room, caller.index) === null ? refuse('not-a-member', room.name) : room;
}

/** Returns the room if the account may post in it, and otherwise a refusal. */
export function roomToWriteIn(
  state: ChatState,
  caller: ReadonlyAccount,
  name: string,
): Readonly<Room> | Decision<never> {
  const room = roomOfMember(state, caller, name);
  if (isRefusal(room)) return room;
  return refusePosting(state, room, caller) ?? room;
}

/**
 * The refusal if a member may not write in the room; null if they may. Where only operators write, a member
 * with the flag `speaks` may too.
 */
export function refusePosting(
  state: ChatState,
  room: Readonly<Room>,
  { index }: Pick<Account, 'index'>,
): Decision<never> | null {
  if (room.writes === 'all') return refuseIfSeparatedIn(state, room, index);
  if (room.writes === 'nobody') return refuse('nobody-writes', room.name);

  const mayWrite = isOperatorOf(room, index) || memberOf(room, index)?.speaks === true;
  return mayWrite ? null : refuse('operators-write', room.name);
}

/** Looks up a room that the caller owns, and one of its members. Returns a refusal if either lookup fails. */
export function memberForOwner(
  state: ChatState,
  caller: ReadonlyAccount,
  { room: roomName, name }: { readonly room: string; readonly name: string },
): { readonly room: Readonly<Room>; readonly person: ReadonlyAccount } | Decision<never> {
  const room = roomOfMember(state, caller, roomName);
  if (isRefusal(room)) return room;
  if (room.owner !== caller.index) return refuseUnprivileged(room, 'not-the-owner');

  const person = findKnown(state, caller.index, name);
  if (person === undefined) return refuse('no-person', name);
  if (memberOf(room, person.index) === null) return refuse('no-member', person.name);
  const refusal =
    refusePostingBot(state, person) ?? refuseDeactivated(state, person) ?? refuseGuest(state, person);
  return refusal ?? { room, person };
}

/** The refusal if the account cannot be in another room, or in another group conversation; null if it can. */
export function refuseIfTooManyRooms(
  state: ChatState,
  caller: ReadonlyAccount,
  room: string,
  kind: 'rooms' | 'groups' = 'rooms',
): Decision<never> | null {
  const { conversations } = state;
  const { roomsOfAccount } = conversations.limits;
  if (kind === 'rooms') {
    if (conversations.countChosenRooms(caller.index) < roomsOfAccount) return null;
    return refuse('too-many-rooms-of-yours', room, roomsOfAccount);
  }

  // From version 6 on, only the group conversations that the account created count. Otherwise others could
  // use up its limit.
  if (state.rules >= VERSION_WITH.groupLimitByCreator) return null;

  const groupLimit = GROUPS_PER_ROOM * roomsOfAccount;
  if (conversations.countGroupsOf(caller.index) < groupLimit) return null;
  return refuse('too-many-talks-of-yours', room, groupLimit);
}

/**
 * A successful decision of a room command. Its result holds the ID and time of the line that the changes add,
 * if they add one. `conversation` is the one that will get that line. `subject` and `name` fill the
 * reply template, and are usually the room and a user.
 */
export function doneInRoom<const Action extends string>(
  state: ChatState,
  conversation: ConversationIndex | undefined,
  action: Action,
  subject: string,
  name: string,
  changes: readonly Change[],
): Decision<Action> {
  const addsLine = changes.some((it) => it.kind === 'addRoomLine' || it.kind === 'sendToDevices');
  const id = addsLine ? state.nextMessage : NO_MESSAGE;
  const wallTimeMs = addsLine ? timeOfLine(state, conversation) : 0;
  return done(action, { subject, name, id, wallTimeMs }, changes);
}

/*
 * Who may do what in a room, from version 4 of the rules on. Its operators may do everything that its owner
 * may, except appoint or dismiss operators and owners.
 */

/** Returns the room if the account is one of its operators, and otherwise a refusal. */
export function roomOfOperator(
  state: ChatState,
  caller: ReadonlyAccount,
  name: string,
): Readonly<Room> | Decision<never> {
  const room = roomOfMember(state, caller, name);
  if (isRefusal(room)) return room;
  return isOperatorOf(room, caller.index) ? room : refuseUnprivileged(room, 'not-an-operator');
}

/**
 * Refuses an action that needs a room operator or the owner. In a group conversation, nobody has these
 * rights.
 */
export const refuseUnprivileged = (
  { groupAccounts, name }: Readonly<Room>,
  reason: 'not-an-operator' | 'not-the-owner',
): Decision<never> => refuse(groupAccounts === null ? reason : 'talk-stays', name);

/** The refusal if the account may not remove this person from the room; null if it may. */
export function refuseRemoval(
  room: Readonly<Room>,
  caller: ReadonlyAccount,
  person: ReadonlyAccount,
): Decision<never> | null {
  if (!isOperatorOf(room, caller.index)) return refuseUnprivileged(room, 'not-an-operator');
  if (room.owner === person.index) return refuse('owns-the-room', person.name);

  const needsOwner = isOperatorOf(room, person.index);
  if (needsOwner && room.owner !== caller.index) return refuse('not-the-owner', room.name);
  return null;
}

/** Looks up a member whom the caller may remove from the room, or returns a refusal. */
export function memberToRemove(
  state: ChatState,
  caller: ReadonlyAccount,
  { room: roomName, name }: { readonly room: string; readonly name: string },
):
  | { readonly room: Readonly<Room>; readonly person: ReadonlyAccount; readonly membership: Member }
  | Decision<never> {
  const room = roomOfOperator(state, caller, roomName);
  if (isRefusal(room)) return room;

  const person = findKnown(state, caller.index, name);
  if (person === undefined) return refuse('no-person', name);
  const membership = memberOf(room, person.index);
  if (membership === null) return refuse('no-member', person.name);

  return refuseRemoval(room, caller, person) ?? { room, person, membership };
}

/**
 * From version 4 of the rules on, replaces a refusal that would reveal an invitation-only room with
 * `no-room`. Callers with a membership record in the room get the real refusal. Under earlier rules, the
 * nodes hide the room themselves.
 */
export function hideRoomInRefusal(
  state: ChatState,
  { login }: CommandSource,
  body: unknown,
  decision: Decision,
): Decision {
  const { result } = decision;
  if (login === null || result.kind !== 'refused') return decision;
  if (result.why !== 'not-a-member' && result.why !== 'not-invited') return decision;

  const roomName = typedRoomName(body as RoomFields);
  return roomName === null || isRoomVisible(state, login, roomName) ? decision : refuse('no-room', roomName);
}

/** The fields in which commands name a room. */
interface RoomFields {
  readonly room?: string;
  readonly to?: string;
  readonly conversation?: string;
  readonly target?: RoomFields;
}

/** The room's name as it was typed, because its stored spelling would reveal that it exists. */
const typedRoomName = ({ room, to, conversation, target }: RoomFields): string | null =>
  room ?? to ?? conversation ?? target?.to ?? null;
