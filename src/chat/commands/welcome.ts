import { command, done } from '../rules/command.ts';
import { findRoom, roomLine, addMember } from '../rules/rooms.ts';
import { checkRoomQuota } from '../rules/limits.ts';
import { conversationIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { nameKey } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { WELCOME, welcomeRooms } from '../state/settings-and-hooks.ts';

/**
 * Joins a new account to the welcome rooms. Interactive clients send this after creating an account, and bots do not. Rooms that are full or need an
 * invitation are skipped, and missing ones are created.
 */
export const welcome = command('welcome', {
  code: 54,
  fields: {},
  by: 'account',
  since: 4,
  needs: 'line',
  decide(state, by) {
    const joined: string[] = [];
    const changes: Change[] = [];
    let created = 0;
    // Two names may resolve to the same room.
    const known = new Set<string | number>();
    const names = state.people.personOf(by.index).isBot ? [] : welcomeRooms(state);
    for (const name of names) {
      if (
        state.conversations.membershipsOf(by.index, 'rooms') + joined.length >=
        state.conversations.limits.roomsOfAccount
      )
        break;
      const room = findRoom(state, name);
      const key = room?.index ?? nameKey(name);
      if (known.has(key)) continue;
      known.add(key);
      if (room === null && !mayCreate(state, by, name, created)) continue;
      if (room !== null && !canJoin(state, by, room)) continue;
      const index = room?.index ?? conversationIndex(state.conversations.ever + 1 + created);
      if (room === null) {
        const roomSettings = { entry: 'open', shows: 'all', owner: by.index } as const;
        changes.push({ kind: 'addRoom', room: { name, ...roomSettings } });
        created += 1;
      }
      changes.push(addMember(state, index, by.index, joined.length), roomLine(index, by, 'joined', ''));
      joined.push(room?.name ?? name);
    }
    return joined.length === 0
      ? done('not-welcomed', { subject: by.name }, [])
      : done('welcomed', { subject: joined.join(', ') }, changes);
  },

  line: 'welcome',
  help: null,
  terminal: null,
  says: {
    welcomed: 'you are in {subject}',
    'not-welcomed': 'there is no room for {subject} to join',
  },
});

type By = Readonly<Account>;

/**
 * Whether a missing welcome room may be created. Without configured welcome rooms, only a cluster with no rooms gets one. `pendingRooms` counts the rooms
 * that this command already creates.
 */
function mayCreate(state: ChatState, by: By, name: string, pendingRooms: number): boolean {
  const { conversations, settings } = state;
  if (conversations.rooms + pendingRooms >= conversations.limits.rooms) return false;
  if (!settings.has(WELCOME) && conversations.rooms > 0) return false;
  return checkRoomQuota(state, by.index, name, pendingRooms) === null;
}

function canJoin(
  { conversations }: ChatState,
  by: By,
  { places, entry, members }: NonNullable<ReturnType<typeof findRoom>>,
): boolean {
  const membership = places.get(by.index)?.kind ?? 'none';
  const mayJoin = membership === 'invited' || (membership === 'none' && entry === 'open');
  return mayJoin && members < conversations.limits.roomMembers;
}
