/*
 * Removes a deleted account from its rooms, in bounded steps. While rooms remain, the state keeps a
 * "departure" record for the account, and the leader submits `depart` commands.
 */

import { activityMarksOf, withFollows } from '../state/activity-marks-and-pictures.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';
import { VERSION_WITH } from '../version-table.ts';
import { leaveChanges } from './rooms.ts';
import { MAX_CHECKED_LINES } from './abandoned-rooms.ts';
import { keepsAbandonedRooms } from '../state/when-full.ts';

type DeletedAccount = Pick<Account, 'index' | 'name'>;

/** One command removes the account from a fifth of the rooms that it may join, and from at most this many. */
const MAX_ROOMS_PER_STEP = 100;
const STEPS_FOR_ALL_ROOMS = 5;
/**
 * A step also ends once its rooms have this many memberships, because choosing a new owner or ending a room
 * visits all of them.
 */
const MAX_MEMBERSHIPS_PER_STEP = 10_000;
/** And once it may have read this many lines, to decide which rooms to keep as abandoned. */
const MAX_LINES_PER_STEP = 1_000;

/**
 * Removes the account from its first rooms, and records whether any remain. Before version 6 of the rules,
 * one command removes it from all.
 */
export function leaveSomeRooms(state: ChatState, deleted: DeletedAccount): readonly Change[] {
  const { conversations } = state;
  const roomsPerStep = Math.max(1, Math.ceil(conversations.limits.roomsOfAccount / STEPS_FOR_ALL_ROOMS));
  const maxRooms = Math.min(MAX_ROOMS_PER_STEP, roomsPerStep);
  const isInSteps = state.rules >= VERSION_WITH.departures;
  const leaver = { index: deleted.index, name: deleted.name, isDeleted: true } as const;

  let roomCount = 0;
  let membershipCount = 0;
  let lineCount = 0;
  const changes: Change[] = [...endAllFollows(state, deleted)];
  // Sorted, because each departure adds a line and all replicas must agree on their order.
  for (const index of conversations.ascendingOf(deleted.index)) {
    const room = conversations.isPair(index) ? undefined : conversations.table.get(index);
    if (room?.kind !== 'room') continue;

    const isStepFull =
      roomCount >= maxRooms || membershipCount >= MAX_MEMBERSHIPS_PER_STEP || lineCount >= MAX_LINES_PER_STEP;
    if (isInSteps && isStepFull)
      return [...changes, { kind: 'beginDeparture', account: deleted.index, name: deleted.name }];

    roomCount += 1;
    membershipCount += room.memberships.size;
    const lines = keepsAbandonedRooms(state) ? conversations.lines.size(index) : 0;
    if (lines <= MAX_CHECKED_LINES) lineCount += lines;

    // A member leaves the room. An invitation or a ban is just dropped.
    if (memberOf(room, deleted.index) !== null) changes.push(...leaveChanges(state, room, leaver));
    else changes.push({ kind: 'setMembership', room: index, account: deleted.index, membership: null });
  }

  // The account has left all rooms. Only an account that needed several steps has a record to remove.
  if (state.people.departures.has(deleted.index))
    changes.push({ kind: 'endDeparture', account: deleted.index });
  return changes;
}

/** Ends the account's follows in one change. Otherwise leaving each room would rewrite the whole list. */
function endAllFollows(state: ChatState, { index }: DeletedAccount): readonly Change[] {
  const marks = activityMarksOf(state, index);
  return marks.followed === undefined ? [] : [{ kind: 'setActivityMarks', marks: withFollows(marks, []) }];
}
