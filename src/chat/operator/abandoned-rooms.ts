/* The operator commands for rooms that have lost their last member (`state/changes/abandoned-rooms.ts`). */

import { messageId } from '../ids.ts';
import { findAbandonedRoom } from '../rules/abandoned-rooms.ts';
import { refuse, type Decision } from '../rules/command.ts';
import {
  addMember,
  findRoom,
  refuseDeactivated,
  refusePostingBot,
  refuseIfTooManyRooms,
  roomLine,
} from '../rules/rooms.ts';
import { text, whole } from '../schema/field.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';
import { nameFault } from '../text/visible-text.ts';
import { findAccount } from '../state/people.ts';
import { VERSION_WITH } from '../version-table.ts';
import { withRoomPrefix } from './hook.ts';
import { defineOperatorCommand, optionalText, requiredText } from './operator-command.ts';
import { refuseGuest } from '../rules/guests.ts';

/** Restores an abandoned room. `name` is its new owner, and an empty `newName` keeps the room's name. */
export const restoreRoom = defineOperatorCommand('restore-room', {
  sinceVersion: VERSION_WITH.abandonedRooms,
  fields: { number: whole, name: text, newName: text },
  decide(state, { number, name: ownerName, newName }) {
    const room = findAbandonedRoom(state, number);
    if (room === null) return refuse('no-abandoned-room', `${number}`);
    const owner = findAccount(state, ownerName);
    if (owner === undefined) return refuse('no-person', ownerName);

    // The generated name of a group conversation is not valid for a room.
    const name = newName || room.name;
    const hasGroupName = newName === '' && room.groupAccounts !== null;
    if (hasGroupName || findRoom(state, name) !== null) return refuse('needs-another-name', name);
    const refusal = refuseOwner(state, owner, name);
    if (refusal !== null) return refusal;

    const keepsDisplayName = newName === '' && findRoom(state, `#${room.displayName}`) === null;
    const displayName = keepsDisplayName ? room.displayName : '';
    const joining = addMember(state, room.index, owner.index);
    return {
      subject: name,
      note: owner.name,
      changes: [
        { kind: 'restoreRoom', room: room.index, name, displayName, owner: owner.index },
        // The owner reads all history, even if the room hides it from newcomers.
        { ...joining, membership: { ...joining.membership, readsFrom: messageId(1) } },
        roomLine(room.index, owner, 'joined', ''),
      ],
    };
  },

  method: 'POST',
  path: '/abandoned-rooms/:number/restore',
  usage: 'rooms restore <number> <name>',
  help: 'restore an abandoned room as a private room',
  parameters: {
    name: requiredText('the new owner, who can read all of its history'),
    as: optionalText('a new name for the room'),
  },
  validate: ({ newName }) => (newName === '' ? null : nameFault(newName.slice(1), 'bad-room-name')),
  toFields: ({ number, name, as }) => ({ number, name, newName: as === '' ? '' : withRoomPrefix(as) }),
  formatReply: ({ subject }, { name }) =>
    `Restored ${subject} as a private room. ${name} owns it, and can invite others or open it.`,
});

/** The refusal if the account cannot own another room; null if it can. */
function refuseOwner(state: ChatState, owner: Readonly<Account>, room: string): Decision<never> | null {
  const { rooms, limits } = state.conversations;
  if (rooms >= limits.rooms) return refuse('too-many-rooms', room, limits.rooms);
  return (
    refusePostingBot(state, owner) ??
    refuseDeactivated(state, owner) ??
    refuseGuest(state, owner) ??
    refuseIfTooManyRooms(state, owner, room)
  );
}

/** Deletes an abandoned room. */
export const deleteRoom = defineOperatorCommand('delete-room', {
  sinceVersion: VERSION_WITH.abandonedRooms,
  fields: { number: whole },
  decide(state, { number }) {
    const room = findAbandonedRoom(state, number);
    if (room === null) return refuse('no-abandoned-room', `${number}`);
    return {
      subject: room.name,
      note: `number ${number}`,
      changes: [{ kind: 'endAbandonedRoom', room: room.index }],
    };
  },

  method: 'DELETE',
  path: '/abandoned-rooms/:number',
  usage: 'rooms delete <number>',
  help: 'delete an abandoned room with its messages and files',
  toFields: ({ number }) => ({ number }),
  formatReply: ({ subject }) => `Deleted the abandoned room ${subject}. Its space is freed gradually.`,
});
