/* The reference model's rooms: creating, joining, inviting, leaving and removing, and who may do each. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import { admissionWord, hasGuests } from './reference-guests.ts';
import { noteReader } from './reference-reading.ts';
import type { RefLine, RefMembership, RefRoom, ReferenceConversations } from './reference-conversations.ts';
import { additionOf } from './reference-opening.ts';

export const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

export const done = (action: string, subject: string, name: string, line: RefLine | null): ChatResult => ({
  kind: 'done',
  action,
  subject,
  name,
  id: line?.id ?? 0,
  wallTimeMs: line?.wallTimeMs ?? 0,
});

/** The refusal if the message store is full; otherwise null. */
export function storeFullRefusal(
  { limits }: ReferenceState,
  conversations: ReferenceConversations,
): ChatResult | null {
  if (conversations.refuses) return null;

  const limit = limits.storedMessages;
  // While there is history that trimming can drop, the store may exceed its limit by a sixteenth.
  const maxCount = conversations.history > 0 ? (limit * 17) / 16 : limit;
  return conversations.stored >= maxCount ? { kind: 'full', what: 'messages', limit } : null;
}

/** Sends a text to a room, as `3|#room|text` does. */
export const sendToRoom = (
  conversations: ReferenceConversations,
  sender: RefAccount,
  name: string,
  text: string,
): ChatResult =>
  inRoom(
    conversations,
    sender,
    name,
    (room) =>
      writeRefusal(room, sender) ??
      done('said', room.name, '', addRoomLine(conversations, room, sender, 'text', text)),
  );

/** The refusal if this member may not write in the room; otherwise null. */
export function writeRefusal(room: RefRoom, { index }: RefAccount): ChatResult | null {
  const membership = room.memberships.get(index);
  if (room.writes === 'nobody') return refused('nobody-writes', room.name);
  const isHeard = isOperatorOf(room, index) || (membership?.kind === 'member' && membership.speaks);
  return room.writes === 'operators' && !isHeard ? refused('operators-write', room.name) : null;
}

export const isBlockedBy = (conversations: ReferenceConversations, account: number, who: number): boolean =>
  conversations.blocks.get(account)?.some((it) => it.who === who && it.upTo === null) === true;

/** Removes a deleted account from its rooms. From version 6 on, each command handles only some of them. */
export function leaveAllRooms(conversations: ReferenceConversations, who: RefAccount): void {
  voidInvitations(conversations, who.index);
  const rooms = conversations.rooms.filter((it) => it.memberships.has(who.index) || it.voided.has(who.index));
  const maxCount =
    conversations.departing === null
      ? Infinity
      : Math.min(100, Math.ceil(conversations.limits.roomsOfAccount / 5));
  for (const room of rooms.slice(0, maxCount)) {
    if (room.memberships.get(who.index)?.kind === 'member')
      leaveRoom(conversations, room, who, null, null, 'deleted');
    else room.memberships.delete(who.index);
    room.voided.delete(who.index);
  }
  if (rooms.length > maxCount) conversations.departing?.set(who.index, who);
  else conversations.departing?.delete(who.index);
}

/** The oldest deleted account that is still in rooms leaves some more. */
export function depart(conversations: ReferenceConversations): ChatResult {
  const [first] = [...(conversations.departing?.values() ?? [])].sort((a, b) => a.index - b.index);
  if (first !== undefined) leaveAllRooms(conversations, first);
  return { kind: 'noted' };
}

export function endPairs(state: ReferenceState, conversations: ReferenceConversations): void {
  for (const it of conversations.all)
    if (
      it.kind === 'pair' &&
      it.status === 'living' &&
      ![...it.people.keys()].some((a) => state.accounts.has(a) && a !== state.timers?.builtIn?.index)
    )
      conversations.end(it);
}

/** From version 7 on, withdraws a user's invitations to a room. Returns the users who have no status now. */
export function withdrawInvitations(
  conversations: ReferenceConversations,
  { memberships, voided }: RefRoom,
  inviter: number,
): readonly number[] {
  const strangers = [...voided].flatMap(([invitee, by]) => (by === inviter ? invitee : []));
  for (const [invitee, it] of conversations.hasVersion7 ? memberships : []) {
    if (it.kind !== 'invited' || it.by !== inviter) continue;
    if (it.wasBarred === true) memberships.set(invitee, { kind: 'barred' });
    else if (memberships.delete(invitee)) strangers.push(invitee);
  }
  for (const invitee of strangers) voided.delete(invitee);
  return strangers;
}

/** Ends an invitation that is declined or withdrawn by hand. From version 8 on, an earlier removal stays. */
export function endInvitation({ hasVersion8 }: ReferenceConversations, room: RefRoom, invitee: number): void {
  const it = room.memberships.get(invitee);
  const wasRemoved = it?.kind === 'barred' || (it?.kind === 'invited' && it.wasBarred === true);
  if (hasVersion8 && wasRemoved) room.memberships.set(invitee, { kind: 'barred' });
  else room.memberships.delete(invitee);
}

/** The model remembers every leaver. The real machine does the same for an account's first 256 rooms. */
export function noteLeaver({ hasVersion8 }: ReferenceConversations, room: RefRoom, account: number): void {
  if (hasVersion8) room.leavers.add(account);
}

/** Voids the invitations of a banned or deleted account. */
export function voidInvitations(conversations: ReferenceConversations, inviter: number): void {
  for (const room of conversations.rooms)
    for (const invitee of withdrawInvitations(conversations, room, inviter))
      room.voided.set(invitee, inviter);
}

/** Only a room operator may admit a guest, so such an invitation ends with its sender's rank. */
export function endLapsedGuestInvitations(conversations: ReferenceConversations): void {
  for (const guest of conversations.guests) {
    for (const room of conversations.rooms) {
      const it = room.memberships.get(guest);
      if (it?.kind === 'invited' && !isOperatorOf(room, it.by!)) endInvitation(conversations, room, guest);
    }
  }
}

/** Whether the room has space for another invited, removed or banned user. Void invitations give way. */
export function hasSpaceForOutsider({ limits }: ReferenceConversations, room: RefRoom): boolean {
  const outsiders = room.memberships.size - membersOf(room).length;
  if (outsiders >= limits.roomMembers) return false;
  if (outsiders + room.voided.size >= limits.roomMembers) room.voided.clear();
  return true;
}

/** Removes a member from a room. A bot loses this room of its webhook, and gets no notice. */
export function removeMember(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  person: RefAccount,
  membership: RefMembership,
): RefLine {
  const hook = conversations.hooks.hooks.find(({ bot }) => bot === person);
  if (hook !== undefined) {
    const line = addRoomLine(conversations, room, person, 'left', sender.name);
    conversations.hooks.leave(hook, room);
    return line;
  }
  withdrawInvitations(conversations, room, person.index);
  const left = leaveRoom(conversations, room, person, membership, sender);
  notifyRemoved(conversations, room, sender, person);
  return left;
}

function notifyRemoved(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  person: RefAccount,
): void {
  const pair =
    conversations.pairOf(sender.index, person.index) ?? conversations.openPair(sender.index, person.index);
  conversations.add(pair, {
    sender: sender.index,
    from: sender.name,
    kind: 'removal',
    about: 0,
    text: room.name,
  });
}

export const membersOf = (room: RefRoom) =>
  [...room.memberships].flatMap(([account, membership]) =>
    membership.kind === 'member' ? [{ account, ...membership }] : [],
  );

export function inRoom(
  conversations: ReferenceConversations,
  sender: RefAccount,
  name: string,
  then: (room: RefRoom) => ChatResult,
): ChatResult {
  const room = conversations.roomCalled(name);
  if (room === undefined) return refused('no-room', name);
  return room.memberships.get(sender.index)?.kind === 'member'
    ? then(room)
    : refused('not-a-member', room.name);
}

export const isOperatorOf = (room: RefRoom, account: number): boolean => {
  const membership = room.memberships.get(account);
  return room.owner === account || (membership?.kind === 'member' && membership.rank === 'operator');
};

/** The refusal for a missing rank. A group conversation has no ranks, so its reason differs. */
export const rankRefusal = (room: RefRoom, why: 'not-an-operator' | 'not-the-owner'): ChatResult =>
  refused(room.of === null ? why : 'talk-stays', room.name);

/**
 * The refusal if `sender` may not remove this member. Room operators remove members, and only the owner
 * removes operators.
 */
export function removalRefusal(room: RefRoom, sender: RefAccount, person: RefAccount): ChatResult | null {
  if (!isOperatorOf(room, sender.index)) return rankRefusal(room, 'not-an-operator');
  if (room.owner === person.index) return refused('owns-the-room', person.name);
  return isOperatorOf(room, person.index) && room.owner !== sender.index
    ? refused('not-the-owner', room.name)
    : null;
}

/** From version 4 on, operators remove members, too. */
export const asRoomOperator: typeof asOwner = (state, conversations, sender, { room: called, name }, then) =>
  inRoom(conversations, sender, called, (room) => {
    if (!isOperatorOf(room, sender.index)) return rankRefusal(room, 'not-an-operator');
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (room.memberships.get(person.index)?.kind !== 'member') return refused('no-member', person.name);
    return removalRefusal(room, sender, person) ?? then(room, person);
  });

export function asOwner(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { room: called, name }: { readonly room: string; readonly name: string },
  then: (room: RefRoom, person: RefAccount) => ChatResult,
): ChatResult {
  return inRoom(conversations, sender, called, (room) => {
    if (room.owner !== sender.index) return rankRefusal(room, 'not-the-owner');
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (room.memberships.get(person.index)?.kind !== 'member') return refused('no-member', person.name);
    if (conversations.hooks.has(person.index)) return refused('only-posts', person.name);
    if (conversations.isPassedOver(person.index)) return refused('is-deactivated', person.name);
    if (conversations.guests.has(person.index)) return refused('is-guest', person.name);
    return then(room, person);
  });
}

export const addRoomLine = (
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  kind: string,
  text: string,
  causedBy = sender.index,
): RefLine =>
  conversations.add(room, { sender: sender.index, from: sender.name, kind, about: 0, text, causedBy });

function tooManyRooms(
  conversations: ReferenceConversations,
  sender: RefAccount,
  name: string,
): ChatResult | null {
  const limit = conversations.limits.roomsOfAccount;
  const joinedRooms = conversations.rooms.filter(
    (it) =>
      it.of === null &&
      it.memberships.get(sender.index)?.kind === 'member' &&
      additionOf(it, sender.index) === undefined,
  );
  return joinedRooms.length >= limit ? refused('too-many-rooms-of-yours', name, limit) : null;
}

export function createRoom(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  { room: wanted, entry, shows, displayName = '' }: Extract<CommandBody, { readonly kind: 'found' }>,
): ChatResult {
  const isShown = displayName !== '';
  const isNumbered = isShown && conversations.nameRefusal(wanted, sender.index) !== null;
  const name = isNumbered ? `${wanted}-${conversations.all.length + 1}` : wanted;
  const refusal =
    (isShown ? conversations.nameRefusal(`#${displayName}`, sender.index) : null) ??
    conversations.nameRefusal(name, sender.index);
  if (refusal !== null) return refusal;
  const limit = conversations.limits.rooms;
  if (conversations.rooms.filter((it) => it.of === null).length >= limit)
    return refused('too-many-rooms', name, limit);
  const crowded = tooManyRooms(conversations, sender, name);
  if (crowded !== null) return crowded;
  const owned = state.quotas?.tooManyRooms(sender.index, name) ?? null;
  if (owned !== null) return owned;
  const room = newRoom(conversations, { name, entry, shows, owner: sender.index, of: null });
  room.displayName = displayName;
  return done(isShown ? 'founded-as' : 'founded', name, displayName, enter(conversations, room, sender));
}

export function newRoom(
  conversations: ReferenceConversations,
  it: Pick<RefRoom, 'name' | 'entry' | 'shows' | 'owner' | 'of'>,
): RefRoom {
  const common = {
    kind: 'room',
    number: conversations.all.length + 1,
    status: 'living',
  } as const;
  const rights = { opened: 0, topic: '', writes: 'all', topics: 'all' } as const;
  const room: RefRoom = {
    ...common,
    ...rights,
    ...it,
    formerName: '',
    earlierNames: new Map(),
    displayName: '',
    memberships: new Map(),
    voided: new Map(),
    leavers: new Set(),
  };
  conversations.all.push(room);
  return room;
}

export function enter(
  conversations: ReferenceConversations,
  room: RefRoom,
  who: RefAccount,
  addedBy = who,
): RefLine {
  const line = addRoomLine(conversations, room, who, 'joined', '', addedBy.index);
  const from = room.shows === 'all' ? room.opened : line.id;
  const membership = {
    since: line.id,
    read: line.id,
    unread: 0,
    from,
    rank: 'member',
    speaks: false,
  } as const;
  room.memberships.set(who.index, { kind: 'member', ...membership });
  noteReader(conversations, who.index);
  return line;
}

/** Adds the line that follows each join of a guest. */
export function announceIfGuest(
  conversations: ReferenceConversations,
  room: RefRoom,
  who: RefAccount,
  addedBy = who,
): void {
  if (conversations.guests.has(who.index))
    addRoomLine(conversations, room, who, 'room', 'is here as a guest', addedBy.index);
}

/** If the new account has signed up with an invitation for a guest, it becomes one, and joins that room. */
export function admitIfGuest(conversations: ReferenceConversations, who: RefAccount, key: string): void {
  const room = conversations.guestInvitations.get(key);
  if (room === undefined) return;

  conversations.guests.add(who.index);
  enter(conversations, room, who);
  announceIfGuest(conversations, room, who);
}

export function join(conversations: ReferenceConversations, sender: RefAccount, name: string): ChatResult {
  const room = conversations.roomCalled(name);
  if (room === undefined) return refused('no-room', name);
  const membership = room.memberships.get(sender.index)?.kind;
  const word = hasGuests(conversations, room) ? 'joined-with-guests' : 'joined';
  if (membership === 'member') return done(word, room.name, '', null);
  if (membership !== 'invited' && conversations.guests.has(sender.index))
    return refused('not-invited', room.name);
  if (membership === 'banned') return refused('banned-from', room.name);

  const isParticipant = room.of?.includes(sender.index) === true;
  const isWelcome =
    membership === 'invited' || (membership === undefined && (room.entry === 'open' || isParticipant));
  if (!isWelcome) return refused('not-invited', room.name);
  const limit = conversations.limits.roomMembers;
  if (room.of === null && membersOf(room).length >= limit) return refused('room-full', room.name, limit);
  const crowded = room.of === null ? tooManyRooms(conversations, sender, room.name) : null;
  if (crowded !== null) return crowded;

  const joined = enter(conversations, room, sender);
  announceIfGuest(conversations, room, sender);
  return done(word, room.name, '', joined);
}

/**
 * An owner's room passes to the longest-serving room operator, or else member. Deactivated and deleted
 * members come last, and a room with only guests has no owner. A room ends with its last member.
 */
export function leaveRoom(
  conversations: ReferenceConversations,
  room: RefRoom,
  who: RefAccount,
  membership: RefMembership | null,
  removedBy: RefAccount | null,
  cause?: 'deleted',
): RefLine {
  const lineCount = conversations.linesOf(room).length;
  const line = addRoomLine(conversations, room, who, 'left', removedBy?.name ?? '', removedBy?.index);
  if (membership === null) room.memberships.delete(who.index);
  else room.memberships.set(who.index, membership);
  noteLeaver(conversations, room, who.index);

  const bots = conversations.hooks.in(room);
  const byAge = membersOf(room)
    .filter(({ account }) => !bots.some(({ bot }) => bot.index === account))
    .filter(({ account }) => !conversations.guests.has(account))
    .sort((a, b) => a.since - b.since);
  const users = byAge.filter(({ account }) => conversations.departing?.has(account) !== true);
  const active = users.filter(({ account }) => !conversations.isPassedOver(account));
  const heir = active.find(({ rank }) => rank === 'operator') ?? active[0] ?? users[0] ?? byAge[0];
  if (heir === undefined && !hasGuests(conversations, room)) {
    for (const hook of bots) if (hook.bot !== who) conversations.hooks.leave(hook, room);
    conversations.close(room, who.index, lineCount, cause === 'deleted');
  } else if (room.owner === who.index) room.owner = heir?.account ?? 0;
  return line;
}

/** Calls `then` with the named user, if the sender may invite them to the room. */
export function withInvitee(
  state: ReferenceState,
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  name: string,
  then: (person: RefAccount) => ChatResult,
): ChatResult {
  if (room.of !== null) return refused('talk-stays', room.name);
  const person = state.accountCalled(name);
  if (person === undefined) return refused('no-person', name);
  const membership = room.memberships.get(person.index)?.kind;
  if (membership === 'member') return refused('member-already', person.name);
  if (conversations.hooks.has(person.index)) return refused('only-posts', person.name);
  if (conversations.isPassedOver(person.index)) return refused('is-deactivated', person.name);
  if (conversations.guests.has(person.index) && !isOperatorOf(room, sender.index))
    return refused('operators-admit', person.name);
  if (membership === 'banned') return refused('banned-there', person.name);
  if (isBlockedBy(conversations, person.index, sender.index)) return refused('blocked-by', person.name);
  return then(person);
}

export function invite(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  person: RefAccount,
): ChatResult {
  const membership = room.memberships.get(person.index)?.kind;
  const limit = conversations.limits.roomMembers;
  if (membership === undefined && !hasSpaceForOutsider(conversations, room))
    return refused('room-full', room.name, limit);

  const before = room.memberships.get(person.index);
  const wasBarred = before?.kind === 'invited' ? before.wasBarred === true : membership === 'barred';
  room.memberships.set(person.index, {
    kind: 'invited',
    wasBarred: conversations.hasVersion7 && wasBarred,
    ...(conversations.departing !== null && { by: sender.index }),
  });

  // Only a first invitation is announced to the invitee, in their direct conversation.
  const word = admissionWord(conversations, 'invited', room, person);
  if (membership === 'invited') return done(word, room.name, person.name, null);
  const pair =
    conversations.pairOf(sender.index, person.index) ?? conversations.openPair(sender.index, person.index);
  const line = { sender: sender.index, from: sender.name, kind: 'invitation', about: 0, text: room.name };
  return done(word, room.name, person.name, conversations.add(pair, line));
}
