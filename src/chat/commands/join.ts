import { defineCommand, refuse } from '../rules/command.ts';
import {
  doneInRoom,
  latestLineMs,
  findRoom,
  roomLine,
  addMember,
  refuseIfTooManyRooms,
} from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { isBeingImported } from '../state/conversation.ts';

/** Joins a room. A user who was removed from it (`barred`) needs an invitation, even if the room is open. */
export const join = defineCommand('join', {
  code: 11,
  fields: { room: text },
  sender: 'account',
  sinceVersion: 2,
  needsSpaceFor: 'line', // Refused while the history has no space for another entry.
  decide(state, caller, { room: name }) {
    const room = findRoom(state, name);
    if (room === null || isBeingImported(room)) return refuse('no-room', name);
    const membership = room.memberships.get(caller.index)?.kind ?? 'none';
    if (membership === 'member') return doneInRoom(state, 0, 'joined', room.name, '', []);
    if (membership === 'banned') return refuse('banned-from', room.name);
    // `groupAccounts` lists the participants of a group conversation, and is null for other rooms. A
    // participant who has left may rejoin.
    const mayJoinUninvited = room.entry === 'open' || room.groupAccounts?.includes(caller.index) === true;
    if (membership === 'barred' || (membership === 'none' && !mayJoinUninvited))
      return refuse('not-invited', room.name);
    const { roomMembers } = state.conversations.limits;
    if (room.groupAccounts === null && room.members >= roomMembers)
      return refuse('room-full', room.name, roomMembers);
    const refusal = refuseIfTooManyRooms(
      state,
      caller,
      room.name,
      room.groupAccounts === null ? 'rooms' : 'groups',
    );
    if (refusal !== null) return refusal;
    return doneInRoom(state, latestLineMs(state, room), 'joined', room.name, '', [
      addMember(state, room.index, caller.index),
      roomLine(room.index, caller, 'joined', ''),
    ]);
  },

  syntax: 'join|#room',
  help: { coveredBy: 'create|#room' }, // Explained in that command's help.
  slashCommand: {
    usage: '/join #ROOM',
    line: 'join|#ROOM',
    action: 'enter',
    help: 'join a room',
    helpPage: 'rooms',
  },
  replies: { joined: 'you are in {subject}' },
});
