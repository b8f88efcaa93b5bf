import { defineCommand, isRefusal } from '../../rules/command.ts';
import { deleteHook } from '../../rules/hooks.ts';
import { roomOfOperator } from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import { isFault, lineReader } from '../../schema/line.ts';
import { hookOf } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';

const parseHook = lineReader('unhook|#room|name');

/** Deletes a webhook in a room, and with its last room also its bot. The bot's messages are kept. */
export const unhook = defineCommand('unhook', {
  code: 61,
  fields: { room: text, name: text },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.webhooks,
  decide(state, caller, { room: roomName, name }) {
    const room = roomOfOperator(state, caller, roomName);
    return isRefusal(room) ? room : deleteHook(state, room, caller, name);
  },

  syntax: 'unhook|#room|name',
  parse(rest) {
    const parsed = parseHook(rest);
    return isFault(parsed) ? parsed : { room: String(parsed['room']), name: hookOf(String(parsed['name'])) };
  },
  help: { coveredBy: 'hook|#room|name|code' },
  slashCommand: {
    usage: '/unhook NAME',
    line: 'unhook|ROOM|NAME',
    help: 'delete a webhook',
    helpPage: 'rooms',
  },
  replies: { 'hook-ended': '{name} posts to {subject} no more' },
});
