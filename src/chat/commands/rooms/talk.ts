/*
 * Group conversations, which the protocol and its refusals call a `talk`. One is stored as a room with a
 * generated name, no owner, and a fixed list of participants (`groupAccounts`).
 */

import { causedBy } from '../../rules/caused-lines.ts';
import { defineCommand, isRefusal, refuse, type Decision } from '../../rules/command.ts';
import {
  doneInRoom,
  guestLine,
  isPassedOver,
  refusePostingBot,
  roomLine,
  addMember,
  refuseIfTooManyRooms,
} from '../../rules/rooms.ts';
import { checkGroupQuota } from '../../rules/limits.ts';
import { list, text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { accountIndex, type AccountIndex } from '../../ids.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isBlocked, memberOf, type Room } from '../../state/conversation.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findKnown, isGuest } from '../../state/guests.ts';

type ReadonlyAccount = Readonly<Account>;

const MAX_PEOPLE = 20;
/** The longest room name, without the `#`. */
const MAX_NAME_LENGTH = 32;

/**
 * Finds or creates the group conversation of these users and the caller. Adds the participants who are not
 * members, unless they block the caller or are deactivated.
 */
export const openGroup = defineCommand('talk', {
  code: 71,
  fields: { names: list(text) },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.groupConversations,
  needsSpaceFor: 'line',
  decide(state, caller, { names }) {
    const people = findParticipants(state, caller, names);
    if (isRefusal(people)) return people;

    const existing = findGroup(state, people);
    if (existing === null) return createGroup(state, caller, people);
    return reopenGroup(state, caller, existing, people);
  },

  syntax: 'talk|names',
  parse(rest) {
    const names = (rest ?? '').split(/[\s,|]+/).filter((it) => it !== '');
    return names.length === 0 ? fault('the names are missing, as in talk|ann,ben') : { names };
  },
  help: 'talk to several people in a room of their own, as in talk|ann,ben',
  slashCommand: {
    usage: '/talk NAMES',
    line: 'talk|NAMES',
    help: 'start a group conversation',
    helpPage: 'talk',
  },
  replies: { talking: 'you are in {subject}' },
});

/** Returns the caller and then the named users, each once, or a refusal. */
function findParticipants(
  state: ChatState,
  caller: ReadonlyAccount,
  names: readonly string[],
): readonly ReadonlyAccount[] | Decision<never> {
  const people = new Map<AccountIndex, ReadonlyAccount>([[caller.index, caller]]);
  for (const name of names) {
    const person = findKnown(state, caller.index, name);
    if (person === undefined) return refuse('no-person', name);
    const botRefusal = refusePostingBot(state, person);
    if (botRefusal !== null) return botRefusal;
    people.set(person.index, person);
  }

  if (people.size > MAX_PEOPLE) return refuse('talk-too-large', '', MAX_PEOPLE);
  const others = [...people.values()].filter((it) => it !== caller);
  if (others.length < 2) return refuse('talk-of-two', others[0]?.name ?? '');
  return [caller, ...others];
}

/** Sorted, so that the same people always get the same conversation, in whatever order they are named. */
const groupAccountsOf = (people: readonly ReadonlyAccount[]): readonly AccountIndex[] =>
  people.map(({ index }) => index).toSorted((a, b) => a - b);

function findGroup({ conversations }: ChatState, people: readonly ReadonlyAccount[]): Readonly<Room> | null {
  const index = conversations.findGroup(groupAccountsOf(people));
  const room = index === undefined ? undefined : conversations.table.get(index);
  return room?.kind === 'room' ? room : null;
}

/** Creates a group conversation. Those who block the caller are participants, but don't become members. */
function createGroup(
  state: ChatState,
  caller: ReadonlyAccount,
  people: readonly ReadonlyAccount[],
): Decision<'talking'> {
  const deactivated = people.find(({ index }) => isPassedOver(state, index));
  if (deactivated !== undefined) return refuse('is-deactivated', deactivated.name);

  const toAdd = withoutBlockers(state, caller, people);
  // The caller is the first of `people`, and is always added.
  const isBlockedByAll = toAdd.length === 1;
  const [, firstOther] = people;
  if (isBlockedByAll && firstOther !== undefined) return refuse('blocked-by', firstOther.name);

  const refusal =
    refuseIntroduction(state, people) ??
    refuseIfInTooManyGroups(state, caller, toAdd) ??
    checkGroupQuota(state, caller.index);
  if (refusal !== null) return refusal;

  const index = state.conversations.next;
  const name = groupName(
    people.map(({ name }) => name),
    index,
  );
  const { result, changes } = addMembers(state, caller, index, name, toAdd);

  // The account index 0 means that it has no owner.
  const ownership = {
    owner: accountIndex(0),
    groupAccounts: groupAccountsOf(people),
    createdBy: caller.index,
  };
  const room = { name, entry: 'invited', shows: 'all', ...ownership } as const;
  return { result, changes: [{ kind: 'addRoom', room }, ...changes] };
}

/** Opens an existing conversation, even if a participant has been deactivated since it began. */
function reopenGroup(
  state: ChatState,
  caller: ReadonlyAccount,
  group: Readonly<Room>,
  people: readonly ReadonlyAccount[],
): Decision<'talking'> {
  const absent = people.filter(({ index }) => memberOf(group, index) === null);
  const toAdd = withoutBlockers(state, caller, absent).filter(({ index }) => !isPassedOver(state, index));

  const introduction = toAdd.length === 0 ? null : refuseIntroduction(state, people);
  const refusal = introduction ?? refuseIfInTooManyGroups(state, caller, toAdd);
  if (refusal !== null) return refusal;

  // The topic may have been set while a returning guest was absent. Its line stays in the members' history.
  const opening = addMembers(state, caller, group.index, group.name, toAdd);
  const hidesTopic =
    state.rules >= VERSION_WITH.separatedGuests && toAdd.some(({ index }) => isGuest(state, index));
  if (!hidesTopic || group.topic === '') return opening;
  return { ...opening, changes: [{ kind: 'setTopic', room: group.index, topic: '' }, ...opening.changes] };
}

/**
 * A conversation with a guest needs a room that all its people are in, so that it introduces nobody. The
 * caller is in that room too, so the refusal reveals no hidden membership.
 */
function refuseIntroduction(state: ChatState, people: readonly ReadonlyAccount[]): Decision<never> | null {
  const guest = people.find(({ index }) => isGuest(state, index));
  if (guest === undefined) return null;

  const hasEverybody = (index: Room['index']): boolean => {
    const room = state.conversations.table.get(index);
    return room?.kind === 'room' && people.every((it) => memberOf(room, it.index) !== null);
  };
  return state.conversations.joinedRooms(guest.index).some(hasEverybody)
    ? null
    : refuse('guest-apart', guest.name);
}

const withoutBlockers = (
  state: ChatState,
  caller: ReadonlyAccount,
  people: readonly ReadonlyAccount[],
): readonly ReadonlyAccount[] => people.filter((it) => !isBlocked(state, it.index, caller.index));

function refuseIfInTooManyGroups(
  state: ChatState,
  caller: ReadonlyAccount,
  toAdd: readonly ReadonlyAccount[],
): Decision<never> | null {
  for (const person of toAdd) {
    const refusal = refuseIfTooManyRooms(state, person, '', 'groups');
    if (refusal !== null) return person === caller ? refusal : refuse('in-too-many-talks', person.name);
  }
  return null;
}

/** Adds all members before the `joined` lines, so that each member sees who else joined. */
function addMembers(
  state: ChatState,
  caller: ReadonlyAccount,
  room: Room['index'],
  name: string,
  toAdd: readonly ReadonlyAccount[],
): Decision<'talking'> {
  const changes: readonly Change[] = [
    ...toAdd.map(({ index }) => addMember(state, room, index)),
    ...toAdd.map((it) => roomLine(room, it, 'joined', '')),
    ...toAdd.filter(({ index }) => isGuest(state, index)).map((it) => guestLine(room, it)),
  ];

  // The lines are in the members' names, but their space counts against the caller.
  return doneInRoom(state, room, 'talking', name, '', causedBy(state, caller.index, changes));
}

/**
 * Builds a name like `#ann-ben-zoe~17`: as many user names as fit, and the room's index. It is unique,
 * because users cannot put `~` in a room name.
 */
export function groupName(people: readonly string[], index: Room['index']): string {
  const maxLength = MAX_NAME_LENGTH - `~${index}`.length;
  let joined = '';
  for (const name of people.toSorted((a, b) => (a < b ? -1 : 1))) {
    const longer = joined === '' ? name.slice(0, maxLength) : `${joined}-${name}`;
    if (longer.length > maxLength) break;
    joined = longer;
  }
  return `#${joined}~${index}`;
}
