import { defineCommand, isRefusal } from '../../rules/command.ts';
import {
  NO_CONVERSATION,
  doneInRoom,
  guestLine,
  roomLine,
  addMember,
  roomToJoin,
} from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import { memberOf } from '../../state/conversation.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { guestCountIn, isGuest } from '../../state/guests.ts';

/** Joins a room. A user who was removed from it (`barred`) needs an invitation, even if the room is open. */
export const join = defineCommand('join', {
  code: 11,
  fields: { room: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.rooms,
  needsSpaceFor: 'line',
  decide(state, caller, { room: name }) {
    const room = roomToJoin(state, caller, name);
    if (isRefusal(room)) return room;

    const isMember = memberOf(room, caller.index) !== null;
    const outcome = guestCountIn(state, room) > 0 ? 'joined-with-guests' : 'joined';
    if (isMember) return doneInRoom(state, NO_CONVERSATION, outcome, room.name, '', []);

    return doneInRoom(state, room.index, outcome, room.name, '', [
      addMember(state, room.index, caller.index),
      roomLine(room.index, caller, 'joined', ''),
      ...(isGuest(state, caller.index) ? [guestLine(room.index, caller)] : []),
    ]);
  },

  syntax: 'join|#room',
  help: { coveredBy: 'create|#room' },
  slashCommand: {
    usage: '/join #ROOM',
    line: 'join|#ROOM',
    action: 'enter',
    help: 'join a room',
    helpPage: 'rooms',
  },
  replies: { joined: 'you are in {subject}', 'joined-with-guests': 'you are in {subject}, which has guests' },
});
