/*
 * Group conversations, which the protocol and its refusals call a `talk`. One is stored as a room with a
 * generated name, no owner, and a fixed list of participants (`groupAccounts`).
 */

import { causedBy } from '../../rules/caused-lines.ts';
import { defineCommand, isRefusal, refuse, type Decision } from '../../rules/command.ts';
import {
  NO_LINE_MS,
  doneInRoom,
  isPassedOver,
  latestLineMs,
  refuseHookBot,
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
import { findAccount } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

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
  sinceVersion: VERSION_WITH.groupConversations,
  needsSpaceFor: 'line',
  decide(state, caller, { names }) {
    const people = findParticipants(state, caller, names);
    if (isRefusal(people)) return people;

    // The same people always get the same conversation, in whatever order they are named.
    const participants = people.map(({ index }) => index).toSorted((a, b) => a - b);
    const existing = findGroup(state, participants);

    // A conversation from before a deactivation still opens.
    const deactivated = people.filter(({ index }) => isPassedOver(state, index));
    if (existing === null && deactivated[0] !== undefined)
      return refuse('is-deactivated', deactivated[0].name);

    const isMember = ({ index }: ReadonlyAccount): boolean =>
      existing !== null && memberOf(existing, index) !== null;
    const toAdd = people.filter(
      (it) => !isMember(it) && !deactivated.includes(it) && !isBlocked(state, it.index, caller.index),
    );

    // A new conversation is refused if only the caller is left to add, because all the other users block the
    // caller. The refusal names the first of them.
    const blocker = existing === null && toAdd.length === 1 ? people[1] : undefined;
    if (blocker !== undefined) return refuse('blocked-by', blocker.name);

    for (const person of toAdd) {
      const refusal = refuseIfTooManyRooms(state, person, '', 'groups');
      if (refusal !== null) return person === caller ? refusal : refuse('in-too-many-talks', person.name);
    }

    if (existing === null) return createGroup(state, caller, participants, people, toAdd);
    return addMembers(state, caller, existing.index, existing.name, latestLineMs(state, existing), toAdd);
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
    const person = findAccount(state, name);
    if (person === undefined) return refuse('no-person', name);
    const botRefusal = refuseHookBot(state, person);
    if (botRefusal !== null) return botRefusal;
    people.set(person.index, person);
  }

  if (people.size > MAX_PEOPLE) return refuse('talk-too-large', '', MAX_PEOPLE);
  const others = [...people.values()].filter((it) => it !== caller);
  if (others.length < 2) return refuse('talk-of-two', others[0]?.name ?? '');
  return [caller, ...others];
}

function findGroup(
  { conversations }: ChatState,
  participants: readonly AccountIndex[],
): Readonly<Room> | null {
  const index = conversations.findGroup(participants);
  const room = index === undefined ? undefined : conversations.table.get(index);
  return room?.kind === 'room' ? room : null;
}

/**
 * Creates a group conversation. `people` are all its users, and `participants` their account indexes in
 * ascending order. Only `toAdd`, those who do not block the caller, become members now.
 */
function createGroup(
  state: ChatState,
  caller: ReadonlyAccount,
  participants: readonly AccountIndex[],
  people: readonly ReadonlyAccount[],
  toAdd: readonly ReadonlyAccount[],
): Decision<'talking'> {
  const quotaRefusal = checkGroupQuota(state, caller.index);
  if (quotaRefusal !== null) return quotaRefusal;

  const index = state.conversations.next;
  const name = groupName(
    people.map(({ name }) => name),
    index,
  );
  const { result, changes } = addMembers(state, caller, index, name, NO_LINE_MS, toAdd);

  // The account index 0 means that it has no owner.
  const ownership = { owner: accountIndex(0), groupAccounts: participants, createdBy: caller.index };
  const room = { name, entry: 'invited', shows: 'all', ...ownership } as const;
  return { result, changes: [{ kind: 'addRoom', room }, ...changes] };
}

/** Adds all members before the `joined` lines, so that each member sees who else joined. */
function addMembers(
  state: ChatState,
  caller: ReadonlyAccount,
  room: Room['index'],
  name: string,
  latestMs: number,
  toAdd: readonly ReadonlyAccount[],
): Decision<'talking'> {
  const changes: readonly Change[] = [
    ...toAdd.map(({ index }) => addMember(state, room, index)),
    ...toAdd.map((it) => roomLine(room, it, 'joined', '')),
  ];
  return doneInRoom(state, latestMs, 'talking', name, '', causedBy(state, caller.index, changes));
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
