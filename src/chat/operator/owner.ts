import { refuse } from '../rules/command.ts';
import { findRoom, refuseAsOwner, roomLine } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { isBeingImported } from '../state/conversation.ts';
import { VERSION_WITH } from '../version-table.ts';
import { withRoomPrefix } from './hook.ts';
import { defineOperatorCommand, requiredText, withAccount } from './operator-command.ts';

/** The operator command that makes a member the owner of a room. */
export const owner = defineOperatorCommand('owner', {
  sinceVersion: VERSION_WITH.administrators,
  fields: { room: text, name: text },
  decide: withAccount((state, account, { room: roomName }) => {
    const room = findRoom(state, roomName);
    // A group conversation has no owner, and a room that is being imported is still hidden.
    if (room === null || room.groupAccounts !== null || isBeingImported(room))
      return refuse('no-room', roomName);
    const refusal = refuseAsOwner(state, room, account);
    if (refusal !== null) return refusal;

    return {
      note: room.name,
      changes: [
        { kind: 'setOwner', room: room.index, owner: account.index },
        // The new owner is the author of the announcement, because an operator has no account.
        roomLine(room.index, account, 'owner', account.name),
      ],
    };
  }),

  method: 'POST',
  path: '/rooms/:room/owner',
  usage: 'rooms owner <room> <name>',
  help: 'make a member the owner of a room',
  parameters: { name: requiredText('the new owner, who must be in the room') },
  toFields: ({ room, name }) => ({ room: withRoomPrefix(room), name }),
  formatReply: ({ subject }, { room }) => `${subject} now owns ${withRoomPrefix(room)}.`,
});
