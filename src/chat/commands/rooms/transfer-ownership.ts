import { defineCommand, isRefusal } from '../../rules/command.ts';
import { doneInRoom, memberForOwner, roomLine } from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Transfers a room from its owner to another member. The stored kind is `hand-on`. */
export const transferOwnership = defineCommand('hand-on', {
  code: 15,
  fields: { room: text, name: text },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.rooms,
  decide(state, caller, body) {
    const found = memberForOwner(state, caller, body);
    if (isRefusal(found)) return found;
    const { room, person } = found;
    return doneInRoom(state, room.index, 'handed-on', room.name, person.name, [
      { kind: 'setOwner', room: room.index, owner: person.index },
      roomLine(room.index, caller, 'owner', person.name),
    ]);
  },

  syntax: 'owner|#room|name',
  help: { coveredBy: 'topic|#room|text' },
  slashCommand: {
    usage: '/owner NAME',
    line: 'owner|ROOM|NAME',
    help: 'transfer this room to another member',
    helpPage: 'rooms',
  },
  replies: { 'handed-on': '{name} now owns {subject}' },
});
