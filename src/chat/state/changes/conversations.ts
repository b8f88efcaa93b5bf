/*
 * The functions that change conversations: direct messages, read marks, blocks, rooms and memberships. A
 * conversation is a room or a `pair`, the direct messages of two users. A "line" is a message or event in its
 * history, and a "device" is a client that receives all its account's conversations.
 *
 * Each function keeps the state's hash current by removing a record's old "fact" and adding its new one.
 * `pendingChanges` collects what nodes must push to devices: `marks` for read marks and memberships, and
 * `listChanged` to make them reload their list of conversations.
 */

import { countEntries } from '../../../base/work.ts';
import {
  Pair,
  Room,
  blockFact,
  blocksOf,
  isBlocked,
  conversationFact,
  dropNotificationLevel,
  firstReadable,
  isBeingImported,
  isOperatorOf,
  marksIn,
  memberOf,
  membershipIn,
  otherSide,
  membershipFact,
  type Block,
  type Marks,
  type NewRoom,
  type RoomMembership,
  type RoomSettings,
  type Side,
  isAbandoned,
  withoutInvitation,
} from '../conversation.ts';
import {
  NO_MESSAGE,
  accountIndex,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
} from '../../ids.ts';
import { deliverNew } from './mailbox.ts';
import { dropFollows } from '../activity-marks-and-pictures.ts';
import type { ChatState } from '../chat-state.ts';
import { addLine, alterConversation, endConversation, countLatestAsUnread, type NewLine } from './lines.ts';
import { isText } from '../messages/message-codec.ts';
import type { ConnectionRef } from '../records.ts';
import { markDevicesDirty, markReaderDirty } from '../presence.ts';
import { abandonRoom } from './abandoned-rooms.ts';
import { keepsAbandonedRooms } from '../when-full.ts';
import { revokeKnownInvitations } from '../leavers-invitations.ts';
import { deleteInvitation } from '../store-invitations.ts';
import { canTakePart } from '../posting-bots.ts';
import { guestsWithEntryIn, isConfined, isGuest } from '../guests.ts';

/**
 * Adds a direct message to the conversation, and sends it to the recipient. It counts against the sender's
 * quota of unread messages until it is received.
 * @param pushTo the recipient's connection; with null, the message goes into their mailbox.
 */
export function sendDirect(
  state: ChatState,
  { to, line, pushTo }: { to: AccountIndex; line: NewLine; pushTo: ConnectionRef | null },
): void {
  const id = addPairLine(state, to, line, 'waiting');
  if (id === null) return;
  const pair = state.conversations.pairOf(line.sender, to);
  if (pair !== undefined) countLatestAsUnread(state, line.sender, to, pair);
  deliverNew(state, to, id, pushTo);
}

/** Adds a line to a direct conversation without putting it in a mailbox, so that only devices receive it. */
export function sendToDevices(state: ChatState, { to, line }: { to: AccountIndex; line: NewLine }): void {
  addPairLine(state, to, line, 'received');
}

/** Like `sendToDevices`, for a sender who is neither side of this direct conversation. */
export function sendToBothSides(
  state: ChatState,
  { conversation: index, line }: { conversation: ConversationIndex; line: NewLine },
): void {
  const pair = state.conversations.table.get(index);
  if (pair?.kind !== 'pair') return;

  addLine(state, index, line);
  for (const { account } of [pair.first, pair.second]) markDevicesDirty(state, account);
}

/** Adds a line to the direct conversation of sender and recipient, which is created if needed. */
function addPairLine(
  state: ChatState,
  to: AccountIndex,
  line: NewLine,
  status: 'waiting' | 'received',
): MessageId | null {
  const { sender } = line;
  const index = state.conversations.pairOf(sender, to) ?? openPair(state, { one: sender, other: to });
  const id = addLine(state, index, line, status);
  if (state.deviceLogins > 0) {
    markDevicesDirty(state, to);
    if (sender !== to) markDevicesDirty(state, sender);
  }
  return id;
}

/**
 * Creates the direct conversation of two accounts. `origin` identifies it in the export, if it is imported.
 */
export function openPair(
  state: ChatState,
  { one, other, origin = '' }: { one: AccountIndex; other: AccountIndex; origin?: string },
): ConversationIndex {
  const { conversations } = state;
  const [low, high] = one < other ? [one, other] : [other, one];
  const sides = { first: newSide(state, low), second: newSide(state, high) };
  const pair = Object.assign(Pair.create({ index: conversations.next, ...sides }), { origin });

  conversations.createdCount += 1;
  conversations.table.add(pair.index, pair);
  conversations.lines.open(pair.index);
  conversations.index(pair);
  state.hash.add(conversationFact(pair));
  return pair.index;
}

const newSide = (state: ChatState, account: AccountIndex): Side => ({
  account,
  name: state.accounts.get(account)?.name ?? '',
  readUpTo: messageId(NO_MESSAGE),
});

/**
 * Advances the read mark, which never goes back. If it moves, or the account has `seen` the conversation, a
 * manual unread mark is cleared.
 */
export function markRead(
  state: ChatState,
  {
    account,
    conversation,
    upTo,
    seen,
  }: { account: AccountIndex; conversation: ConversationIndex; upTo: MessageId; seen: boolean },
): void {
  const before = marksIn(state.conversations.table.get(conversation), account);
  if (before === null) return;
  markOpened(state, conversation, account);

  const isAdvancing = before.readUpTo < upTo;
  const readUpTo = isAdvancing ? upTo : before.readUpTo;
  const unreadFrom = isAdvancing || seen ? NO_MESSAGE : before.unreadFrom;
  const clearsUnreadMark = unreadFrom !== before.unreadFrom;
  if (isAdvancing || clearsUnreadMark) setMarks(state, conversation, account, { readUpTo, unreadFrom });

  // Update the account's devices.
  if (clearsUnreadMark) state.pendingChanges.listChanged(account);
  if (isAdvancing || state.conversations.table.get(conversation)?.kind === 'pair')
    state.pendingChanges.marks(account, conversation);
}

/** If the account was added to this room, records that it has opened the room, and updates its devices. */
function markOpened(state: ChatState, index: ConversationIndex, account: AccountIndex): void {
  const { table, added } = state.conversations;
  const stored = added.hasUnopened ? table.get(index) : undefined;
  const member = stored?.kind === 'room' ? memberOf(stored, account) : null;
  if (member?.addition !== 'unopened') return;

  const room = table.write(index);
  if (room?.kind === 'room') storeMembership(state, room, account, { ...member, addition: 'opened' });
  state.pendingChanges.listChanged(account);
}

/** Marks other users' messages as unread again, from this message on. */
export function markUnread(
  state: ChatState,
  {
    account,
    conversation,
    from,
  }: { account: AccountIndex; conversation: ConversationIndex; from: MessageId },
): void {
  const before = marksIn(state.conversations.table.get(conversation), account);
  if (before === null || before.unreadFrom === from) return;
  setMarks(state, conversation, account, { ...before, unreadFrom: from });
  // Prompts a reload, because clients that do not support unread marks would rely on the read mark alone.
  state.pendingChanges.listChanged(account);
}

function setMarks(state: ChatState, index: ConversationIndex, account: AccountIndex, marks: Marks): void {
  const conversation = state.conversations.table.write(index);
  if (conversation === undefined) return;

  // In notes to oneself, both sides are the account's.
  if (conversation.kind === 'pair') {
    const { readUpTo, unreadFrom } = marks;
    alterConversation(state, index, (it) => {
      if (it.kind !== 'pair') return;
      if (it.first.account === account) {
        it.first = { ...it.first, readUpTo };
        it.firstUnreadFrom = unreadFrom;
      }
      if (it.second.account === account) {
        it.second = { ...it.second, readUpTo };
        it.secondUnreadFrom = unreadFrom;
      }
    });
    return;
  }

  const membership = memberOf(conversation, account);
  if (membership !== null) storeMembership(state, conversation, account, { ...membership, ...marks });
}

/**
 * Writes or removes an account's entry in a writable room, and updates the hash and the counts of added
 * rooms. It updates no other index, so only `setMembership` may use it to change the kind of an entry.
 */
export function storeMembership(
  { hash, conversations: { added } }: ChatState,
  room: Room,
  account: AccountIndex,
  membership: RoomMembership | null,
): void {
  const before = room.memberships.get(account);
  if (before !== undefined) {
    hash.remove(membershipFact(room.index, account, before));
    added.count(account, before, -1);
  }

  if (membership === null) {
    room.memberships.delete(account);
  } else {
    room.memberships.set(account, membership);
    hash.add(membershipFact(room.index, account, membership));
    added.count(account, membership, 1);
  }

  if (account === room.owner) added.indexOwner(room);
}

/** Replaces the account's list of blocks against other accounts. */
export function setBlocks(
  state: ChatState,
  { account, blocks }: { account: AccountIndex; blocks: readonly Block[] },
): void {
  const { conversations, hash } = state;

  // An account can have thousands of blocks, so only those that differ are hashed again. Both lists are in
  // the order in which the blocks began, and are walked together. Each old block is unchanged (the same
  // object), updated (the same account and start), or dropped. The remaining blocks are new.
  let newIndex = 0;
  for (const old of blocksOf(state, account)) {
    countEntries(1);
    const candidate = blocks[newIndex];
    if (candidate === old) {
      newIndex += 1;
      continue;
    }

    hash.remove(blockFact(account, old));
    const isUpdated = candidate?.blocked === old.blocked && candidate.after === old.after;
    if (!isUpdated) continue;
    hash.add(blockFact(account, candidate));
    newIndex += 1;
  }

  for (const block of blocks.slice(newIndex)) hash.add(blockFact(account, block));

  if (blocks.length === 0) conversations.blocks.delete(account);
  else conversations.blocks.set(account, { account, blocks });

  // A block hides reactions, and the account's other devices list whom it blocks.
  state.pendingChanges.listChanged(account);

  // Called only for its side effect: the first lookup in a list of blocks sorts and caches that list. This is
  // done here, because a query could not yield during the sort.
  isBlocked(state, account, account);
}

/** Ends the deleted account's direct conversations where the other account is deleted too, or built in. */
export function leavePairs(state: ChatState, account: AccountIndex): void {
  for (const index of state.conversations.of(account).filter((it) => state.conversations.isPair(it))) {
    const conversation = state.conversations.table.get(index);
    if (conversation?.kind !== 'pair') continue;
    dropNotificationLevel(state, index, account);
    const other = otherSide(conversation, account).account;
    if (other === account || !canTakePart(state, other)) endConversation(state, index);
    else state.pendingChanges.listChanged(other);
  }
}

/** Creates the room with the next index. It has no members yet. */
export function addRoom(state: ChatState, { room: newRoom }: { room: NewRoom }): void {
  const { conversations, hash } = state;

  // `create` ignores the fields that have a default, such as the topic, so they are assigned afterwards.
  const room = Object.assign(Room.create({ ...newRoom, index: conversations.next }), newRoom);

  conversations.createdCount += 1;
  conversations.table.add(room.index, room);
  conversations.lines.open(room.index);
  conversations.index(room);
  hash.add(conversationFact(room));
}

/** The kinds of lines that come with a change of what `rooms` lists. */
const ROOM_EVENTS: ReadonlySet<NewLine['kind']> = new Set(['joined', 'left', 'topic', 'owner', 'room']);

/** Adds a line for all members. */
export function addRoomLine(
  state: ChatState,
  { room, line }: { room: ConversationIndex; line: NewLine },
): void {
  addLine(state, room, line);
  state.roomsWithNewLines.add(room);

  // Writing counts as opening the room, because bots and many IRC clients never send a read mark.
  if (isText(line.kind)) markOpened(state, room, line.sender);

  // Members who block the sender do not get the line, so they need a notice instead. Blocks are rare.
  if (state.conversations.blocks.size > 0 && ROOM_EVENTS.has(line.kind))
    state.pendingChanges.roomEvents(room, line.sender);
}

/** The sender name shown on lines from operators of the cluster. */
const OPERATOR_NAME = 'an operator';

/**
 * Adds the line that reports an operator's purge of messages. It has no sending account. Prompts the
 * participants' devices to reload their unread counts.
 */
export function addClearingLine(
  state: ChatState,
  { conversation: index, text }: { conversation: ConversationIndex; text: string },
): void {
  const { conversations, presence, pendingChanges } = state;
  const conversation = conversations.table.get(index);
  if (conversation === undefined || conversations.ended.includes(index) || isAbandoned(conversation)) return;

  // Nobody reads a room that is still being imported, and the import resumes after its last line.
  if (conversation.kind === 'room' && isBeingImported(conversation)) return;

  const line = {
    kind: 'clearing',
    sender: accountIndex(0),
    from: OPERATOR_NAME,
    about: NO_MESSAGE,
    text,
  } as const;

  if (conversation.kind === 'room') {
    addRoomLine(state, { room: index, line });
    for (const account of presence.inRoom(state, index)) pendingChanges.listChanged(account);
    return;
  }

  addLine(state, index, line);
  const accounts = [conversation.first.account, conversation.second.account];
  for (const account of accounts) markDevicesDirty(state, account);
  for (const account of accounts) pendingChanges.listChanged(account);
}

/**
 * Sets or removes an account's entry in the room, which is a membership, an invitation or a ban. The room
 * closes with its last member.
 */
export function setMembership(
  state: ChatState,
  {
    room: index,
    account,
    membership,
  }: { room: ConversationIndex; account: AccountIndex; membership: RoomMembership | null },
): void {
  const room = state.conversations.table.write(index);
  if (room?.kind !== 'room') return;

  const before = room.memberships.get(account);
  const wasModerator = moderates(room, account);
  storeMembership(state, room, account, membership);

  // Only members are counted. An invitation or a ban is an entry, but no membership.
  const wasMember = before?.kind === 'member';
  const isMember = membership?.kind === 'member';
  if (isMember !== wasMember) state.conversations.countMember(room, account, isMember ? 1 : -1);

  // The account's list of conversations has the room for any kind of entry.
  const hadEntry = before !== undefined;
  const hasEntry = membership !== null;
  if (hasEntry && !hadEntry) state.conversations.addForAccount(account, index);
  if (hadEntry && !hasEntry) state.conversations.removeForAccount(account, index);

  // Only members have a notification level, and follow threads.
  if (!isMember) dropNotificationLevel(state, index, account);
  if (!isMember) dropFollows(state, index, account);

  // Update the account's connections. The room's new lines mark only those of its members as dirty, which no
  // longer covers a user who has just left.
  const hasLeft = wasMember && !isMember;
  if (hasLeft && state.presence.online.has(account)) markReaderDirty(state, account);
  state.presence.roomChanged(state, index, account);

  // A guest must not notice a ban from a room that is hidden from them.
  const wasOrIsVisible = [before, membership].some((it) => it?.kind === 'member' || it?.kind === 'invited');
  if (wasOrIsVisible || !isGuest(state, account)) state.pendingChanges.marks(account, index);

  // The list of rooms has the present and the invited guests, whom no line reports.
  if (wasOrIsVisible && before?.kind !== membership?.kind && isGuest(state, account))
    state.pendingChanges.roomSettings(index);

  // A guest who is removed or banned must not return under another name.
  if (membership?.kind === 'barred' || membership?.kind === 'banned')
    revokeKnownInvitations(state, account, index);

  if (wasModerator) settleGuestInvitations(state, index, account);
  if (room.members === 0) closeRoom(state, index);
}

export function setOwner(
  state: ChatState,
  { room, owner }: { room: ConversationIndex; owner: AccountIndex },
): void {
  const before = state.conversations.table.get(room);
  if (before?.kind !== 'room') return;

  const formerOwner = before.owner;
  alterConversation(state, room, (it) => {
    if (it.kind === 'room') it.owner = owner;
  });
  if (formerOwner !== 0) settleGuestInvitations(state, room, formerOwner);
}

/** An owner who leaves stays in `owner` until the next change, or for good if the room closes. */
const moderates = (room: Readonly<Room>, account: AccountIndex): boolean =>
  isOperatorOf(room, account) && memberOf(room, account) !== null;

/**
 * Only a room operator may admit a guest. If the account is none any more, this ends its links for new guests
 * of the room, and its invitations of existing guests. They stay ended if the rank returns.
 */
function settleGuestInvitations(state: ChatState, index: ConversationIndex, inviter: AccountIndex): void {
  const room = state.conversations.table.get(index);
  if (room?.kind !== 'room' || moderates(room, inviter)) return;

  // A deletion and `make-guest` have ended all of them already, and affect too many rooms for a search.
  if (isConfined(state, inviter)) return;

  const links = state.people.invitationsBy.of(inviter).filter(({ guestRoom }) => guestRoom === index);
  for (const { number } of links) deleteInvitation(state, number);

  for (const guest of guestsWithEntryIn(state, room)) {
    const entry = membershipIn(state, room, guest);
    if (entry?.kind !== 'invited' || entry.by !== inviter) continue;
    setMembership(state, { room: index, account: guest, membership: withoutInvitation(entry) ?? null });
  }
}

export function setTopic(
  state: ChatState,
  { room, topic }: { room: ConversationIndex; topic: string },
): void {
  alterConversation(state, room, (it) => {
    if (it.kind === 'room') it.topic = topic;
  });
}

/**
 * Changes a room's settings. Its members' devices are prompted to reload, because older ones do not
 * understand the line about the change.
 */
export function setRoom(state: ChatState, { room, to }: { room: ConversationIndex; to: RoomSettings }): void {
  const { conversations } = state;
  const before = conversations.table.get(room);
  if (before?.kind !== 'room') return;
  conversations.unindex(before);
  alterConversation(state, room, (it) => Object.assign(it, to));
  conversations.index(conversations.table.get(room) ?? before);

  // The devices of members and invited users list the room. There can be many, so the nodes find them.
  state.pendingChanges.roomSettings(room);
}

/** Prompts the members' devices to reload their rooms. It changes nothing in the state. */
export function notifyMembers(state: ChatState, { room }: { room: ConversationIndex }): void {
  for (const account of state.presence.inRoom(state, room)) state.pendingChanges.listChanged(account);
}

/**
 * Stores in each membership how far back the member can read now (`readsFrom`), so that a change of the
 * room's history visibility takes nothing away from them. The change of that setting must follow.
 */
export function preserveReadAccess(state: ChatState, { room: index }: { room: ConversationIndex }): void {
  const room = state.conversations.table.write(index);
  if (room?.kind !== 'room') return;
  for (const [account, membership] of room.memberships) {
    if (membership.kind !== 'member') continue;

    // `firstReadable` returns 0 for "everything". As a `readsFrom`, that would mean that nothing from before
    // joining may be read, so the lowest real ID takes its place.
    const readsFrom = messageId(firstReadable(room, membership) || 1);
    // A member can always read from their join (`since`) on, so only an earlier bound needs to be stored.
    if (readsFrom >= membership.since || readsFrom === membership.readsFrom) continue;

    storeMembership(state, room, account, { ...membership, readsFrom });
  }
}

/** Ends or abandons a room that has no members, and drops its invitations and bans. */
function closeRoom(state: ChatState, index: ConversationIndex): void {
  const room = state.conversations.table.write(index);
  if (room?.kind !== 'room') return;
  for (const [account, membership] of room.memberships) {
    // The devices of an invited user list the room.
    if (membershipIn(state, room, account)?.kind === 'invited') state.pendingChanges.listChanged(account);

    state.hash.remove(membershipFact(room.index, account, membership));
    state.conversations.removeForAccount(account, index);
  }
  room.memberships.clear();

  if (keepsAbandonedRooms(state)) abandonRoom(state, index);
  else endConversation(state, index);
}
