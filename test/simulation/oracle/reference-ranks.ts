import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { refused } from './reference-accounts.ts';
import { knowsRoom } from './reference-guests.ts';
import { noteReader } from './reference-reading.ts';
import {
  announceIfGuest,
  done,
  endInvitation,
  enter,
  rankRefusal,
  hasSpaceForOutsider,
  inRoom,
  isBlockedBy,
  isOperatorOf,
  newRoom,
  removalRefusal,
  removeMember,
  addRoomLine,
  withdrawInvitations,
} from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** Hides a private room from outsiders, by turning their refusals into "no such room". */
export function hidePrivateRoom(
  conversations: ReferenceConversations,
  account: number | null,
  body: object,
  result: ChatResult,
): ChatResult {
  if (account === null || result.kind !== 'refused' || !/^not-(a-member|invited)$/.test(result.why))
    return result;
  const fields = ('target' in body ? body.target : body) as Record<string, string | undefined>;
  const name = fields['room'] ?? fields['to'] ?? fields['conversation'];
  const room = name === undefined ? undefined : conversations.roomCalled(name);
  if (name === undefined || (room !== undefined && knowsRoom(conversations, account, room))) return result;
  return refused('no-room', name);
}

/** The model's commands for room settings, ranks, group conversations and default rooms. */
export function executeRanks(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  body: Of<'room' | 'rank' | 'welcome' | 'talk'>,
  machineResult: ChatResult,
): ChatResult {
  switch (body.kind) {
    case 'room':
      return inRoom(conversations, sender, body.room, (room) =>
        isOperatorOf(room, sender.index)
          ? change(conversations, room, sender, body)
          : rankRefusal(room, 'not-an-operator'),
      );
    case 'rank':
      return inRoom(conversations, sender, body.room, (room) => {
        const person = state.accountCalled(body.name);
        return person === undefined
          ? refused('no-person', body.name)
          : rank(conversations, room, sender, person, body.rank);
      });
    case 'talk':
      return openGroupConversation(state, conversations, sender, body.names, machineResult);
    case 'welcome':
      return welcome(conversations, sender, machineResult);
    default:
      return body satisfies never;
  }
}

const WRITES = {
  all: 'lets everybody write',
  operators: 'lets only operators write',
  nobody: 'archived the room: nobody writes there any more',
};

function change(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  { setting, to }: Of<'room'>,
): ChatResult {
  const next = conversations.nextLine;
  const announce = (action: string, words: string): ChatResult =>
    done(action, room.name, '', addRoomLine(conversations, room, sender, 'room', words));

  if (setting === 'name') {
    const refusal = conversations.nameRefusal(to, sender.index, room);
    if (refusal !== null) return refusal;
    const { name: before, formerName } = room;
    if (before === to) return done('renamed', to, '', null);
    if (before.toLowerCase() !== to.toLowerCase()) room.formerName = before;
    room.earlierNames.set(before, next);
    room.name = to;
    room.displayName = '';
    conversations.releaseName(formerName, sender.index);
    return announce('renamed', `renamed ${before} to ${to}`);
  }

  if (setting === 'display') {
    const refusal = to === '' ? null : conversations.nameRefusal(`#${to}`, sender.index, room);
    if (refusal !== null) return refusal;
    const words =
      to === '' ? 'removed the display name of the room' : `set the display name of the room to ${to}`;
    const line = room.displayName === to ? null : addRoomLine(conversations, room, sender, 'room', words);
    room.displayName = to;
    return done(to === '' ? 'display-cleared' : 'display-set', room.name, to, line);
  }

  if (setting === 'entry') {
    const isOpen = to === 'open';
    if ((room.entry === 'open') === isOpen) return done(isOpen ? 'opened' : 'closed', room.name, '', null);
    room.entry = isOpen ? 'open' : 'invited';
    if (isOpen) room.opened = next;
    return isOpen
      ? announce('opened', 'opened the room to everybody')
      : announce('closed', 'closed the room: people need an invitation');
  }

  if (setting === 'writes') {
    const writes = to as RefRoom['writes'];
    if (room.writes === writes) return done(`writes-${writes}`, room.name, '', null);
    room.writes = writes;
    return announce(`writes-${writes}`, WRITES[writes]);
  }

  if (setting === 'topics') {
    const topics = to as RefRoom['topics'];
    if (room.topics === topics) return done(`topics-${topics}`, room.name, '', null);
    room.topics = topics;
    return announce(
      `topics-${topics}`,
      `lets ${topics === 'all' ? 'everybody' : 'only operators'} set the topic`,
    );
  }

  // The remaining setting is `shows`: whether new members read earlier messages.
  const showsAll = to === 'all';
  const action = showsAll ? 'history-opened' : 'history-closed';
  if ((room.shows === 'all') === showsAll) return done(action, room.name, '', null);
  room.shows = showsAll ? 'all' : 'joining';
  room.opened = next;
  return announce(
    action,
    showsAll
      ? 'lets newcomers read what is said from now on'
      : 'lets newcomers read only what is said after they join',
  );
}

function rank(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  person: RefAccount,
  wanted: Of<'rank'>['rank'],
): ChatResult {
  const membership = room.memberships.get(person.index);
  const isOwner = room.owner === sender.index;

  if (wanted === 'operator' || wanted === 'member' || wanted === 'speaker') {
    const isOperator = membership?.kind === 'member' && membership.rank === 'operator';
    if (!isOwner && (!conversations.hasVersion5 || wanted === 'operator' || isOperator))
      return rankRefusal(room, 'not-the-owner');
    if (!isOperatorOf(room, sender.index)) return rankRefusal(room, 'not-an-operator');
    if (membership?.kind !== 'member') return refused('no-member', person.name);
    if (conversations.hooks.has(person.index)) return refused('only-posts', person.name);
    if (room.owner === person.index) return refused('owns-the-room', person.name);
    if (wanted !== 'member' && conversations.isPassedOver(person.index))
      return refused('is-deactivated', person.name);
    if (wanted === 'operator' && conversations.guests.has(person.index))
      return refused('is-guest', person.name);

    const action = `made-${wanted}`;
    const announce = (words: string): ChatResult =>
      done(action, room.name, person.name, addRoomLine(conversations, room, sender, 'room', words));
    if (wanted === 'speaker' || (wanted === 'member' && membership.speaks)) {
      const speaks = wanted === 'speaker';
      if (isOperator || membership.speaks === speaks) return done(action, room.name, person.name, null);
      membership.speaks = speaks;
      return announce(`${speaks ? 'lets' : 'no longer lets'} ${person.name} speak`);
    }
    if (membership.rank === wanted) return done(action, room.name, person.name, null);
    membership.rank = wanted;
    membership.speaks = false;
    const words = wanted === 'operator' ? 'an operator' : 'a member like others';
    return announce(`made ${person.name} ${words}`);
  }

  // `none` withdraws an invitation or lifts a ban.
  if (wanted === 'none') {
    if (membership === undefined) return refused('no-place', person.name);
    if (membership.kind === 'member') return refused('member-already', person.name);
    const isInvited = membership.kind === 'invited';
    if (!isInvited && !isOperatorOf(room, sender.index)) return refused('not-an-operator', room.name);
    if (isInvited) endInvitation(conversations, room, person.index);
    else room.memberships.delete(person.index);
    return done(isInvited ? 'invitation-withdrawn' : 'unbanned', room.name, person.name, null);
  }

  // The remaining rank is `banned`.
  const refusal = removalRefusal(room, sender, person);
  if (refusal !== null) return refusal;
  if (membership?.kind === 'member') {
    const left = removeMember(conversations, room, sender, person, { kind: 'banned' });
    return done('banned', room.name, person.name, left);
  }
  const limit = conversations.limits.roomMembers;
  if (membership === undefined && !hasSpaceForOutsider(conversations, room))
    return refused('room-full', room.name, limit);
  withdrawInvitations(conversations, room, person.index);
  room.memberships.set(person.index, { kind: 'banned' });
  return done('banned', room.name, person.name, null);
}

/**
 * Opens a group conversation with the named users, except those who block the sender. The real machine
 * enforces the limit on their number.
 */
function openGroupConversation(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  names: readonly string[],
  machineResult: ChatResult,
): ChatResult {
  const others = new Set<RefAccount>();
  for (const name of names) {
    const person = state.accountCalled(name);
    if (person === undefined) return refused('no-person', name);
    if (conversations.hooks.has(person.index)) return refused('only-posts', person.name);
    if (person !== sender) others.add(person);
  }
  if (others.size < 2) return refused('talk-of-two', [...others][0]?.name ?? '');

  const people = [sender, ...others];
  const of = people.map(({ index }) => index).sort((a, b) => a - b);
  const known = conversations.rooms.find((it) => it.of?.join() === of.join());
  const deactivated = people.find(({ index }) => conversations.isPassedOver(index));
  if (known === undefined && deactivated !== undefined) return refused('is-deactivated', deactivated.name);
  const missing = people.filter(
    (it) =>
      !conversations.isPassedOver(it.index) &&
      known?.memberships.get(it.index)?.kind !== 'member' &&
      !isBlockedBy(conversations, it.index, sender.index),
  );
  const [first] = others;
  if (known === undefined && missing.length === 1) return refused('blocked-by', first!.name);

  // The conversation must not introduce a guest to anybody.
  const guest = people.find(({ index }) => conversations.guests.has(index));
  const hasCommonRoom = conversations.rooms.some(
    (it) => it.of === null && of.every((account) => it.memberships.get(account)?.kind === 'member'),
  );
  if (guest !== undefined && missing.length > 0 && !hasCommonRoom) return refused('guest-apart', guest.name);
  if (machineResult.kind === 'refused') return machineResult;

  const number = conversations.all.length + 1;
  const called = people.map(({ name }) => name).sort();
  const name = `#${called.join('-')}~${number}`;
  const room = known ?? newRoom(conversations, { name, entry: 'invited', shows: 'all', owner: 0, of });
  room.begunBy ??= sender.index;
  if (conversations.hasVersion13 && missing.some(({ index }) => conversations.guests.has(index)))
    room.topic = '';
  const lines = missing.map((person) => enter(conversations, room, person, sender));
  for (const person of missing) announceIfGuest(conversations, room, person, sender);
  // All participants are members from the first line on.
  for (const { index } of missing) {
    const membership = room.memberships.get(index);
    const since = lines[0]!.id;
    if (membership?.kind === 'member') room.memberships.set(index, { ...membership, since, read: since });
    noteReader(conversations, index);
  }
  return done('talking', room.name, '', lines[0] ?? null);
}

/** Joins a new user to the default rooms, which the real machine chooses. */
function welcome(
  conversations: ReferenceConversations,
  sender: RefAccount,
  machineResult: ChatResult,
): ChatResult {
  if (machineResult.kind !== 'done' || machineResult.action !== 'welcomed') return machineResult;
  for (const name of machineResult.subject.split(', ')) {
    const settings = { name, entry: 'open', shows: 'all', owner: sender.index, of: null } as const;
    enter(conversations, conversations.roomCalled(name) ?? newRoom(conversations, settings), sender);
  }
  noteReader(conversations, sender.index);
  return machineResult;
}
