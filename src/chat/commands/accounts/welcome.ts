import { defineCommand, done } from '../../rules/command.ts';
import { findRoom, roomLine, addMember } from '../../rules/rooms.ts';
import { checkRoomQuota } from '../../rules/limits.ts';
import { conversationIndex } from '../../ids.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { membershipIn, type Room } from '../../state/conversation.ts';
import { nameKey } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { WELCOME, welcomeRooms } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { isOpenTo } from '../../state/guests.ts';

/**
 * Joins a new account to the welcome rooms. Interactive clients send this after creating an account, and bots
 * do not. A guest joins none. Rooms that are full or need an invitation are skipped, and missing ones are
 * created.
 */
export const welcome = defineCommand('welcome', {
  code: 54,
  fields: {},
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.welcomeRooms,
  needsSpaceFor: 'line',
  decide(state, caller) {
    const { isBot, isGuest } = state.people.personOf(caller.index);
    const names = isBot || isGuest ? [] : welcomeRooms(state);

    // The state does not show the rooms that this command joins and creates until the rule has returned, so
    // count them here.
    const joinedNames: string[] = [];
    let createdCount = 0;
    const changes: Change[] = [];
    const seenRooms = new Set<string | number>();

    for (const name of names) {
      const roomCount = state.conversations.countChosenRooms(caller.index) + joinedNames.length;
      if (roomCount >= state.conversations.limits.roomsOfAccount) break;

      // Two names may resolve to the same room.
      const room = findRoom(state, name);
      const key = room?.index ?? nameKey(name);
      if (seenRooms.has(key)) continue;
      seenRooms.add(key);

      const isAllowed =
        room === null ? mayCreate(state, caller, name, createdCount) : canJoin(state, caller, room);
      if (!isAllowed) continue;

      // A missing room gets the next free index, after those that this command has already created.
      const index = room?.index ?? conversationIndex(state.conversations.next + createdCount);
      if (room === null) {
        changes.push({ kind: 'addRoom', room: { name, entry: 'open', shows: 'all', owner: caller.index } });
        createdCount += 1;
      }

      // Each earlier room has added one line, which moves the ID of this room's line.
      const linesBefore = joinedNames.length;
      changes.push(addMember(state, index, caller.index, linesBefore), roomLine(index, caller, 'joined', ''));
      joinedNames.push(room?.name ?? name);
    }

    return joinedNames.length === 0
      ? done('not-welcomed', { subject: caller.name }, [])
      : done('welcomed', { subject: joinedNames.join(', ') }, changes);
  },

  syntax: 'welcome',
  help: null,
  slashCommand: null,
  replies: {
    welcomed: 'you are in {subject}',
    'not-welcomed': 'there is no room for {subject} to join',
  },
});

type ReadonlyAccount = Readonly<Account>;

/**
 * Whether a missing welcome room may be created. Without configured welcome rooms, only a cluster with no
 * rooms gets one. `pendingRooms` counts the rooms that this command already creates.
 */
function mayCreate(state: ChatState, caller: ReadonlyAccount, name: string, pendingRooms: number): boolean {
  const { conversations, settings } = state;
  if (conversations.rooms + pendingRooms >= conversations.limits.rooms) return false;
  if (!settings.has(WELCOME) && conversations.rooms > 0) return false;
  return checkRoomQuota(state, caller.index, name, pendingRooms) === null;
}

function canJoin(state: ChatState, caller: ReadonlyAccount, room: Readonly<Room>): boolean {
  const membership = membershipIn(state, room, caller.index)?.kind ?? 'none';
  const mayJoin = membership === 'invited' || (membership === 'none' && isOpenTo(state, room, caller.index));
  return mayJoin && room.members < state.conversations.limits.roomMembers;
}
