import { refuse } from '../rules/command.ts';
import { deleteHook } from '../rules/hooks.ts';
import { findRoom } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { hookOf } from '../state/settings-and-hooks.ts';
import { withRoomPrefix } from './hook.ts';
import { toOperatorOutcome, defineOperatorCommand } from './operator-command.ts';

/**
 * The operator command that deletes a webhook in any room. Its messages stay. The account index 0 stands for
 * the operator, who has no account.
 */
export const unhook = defineOperatorCommand('unhook', {
  sinceVersion: 4,
  fields: { room: text, name: text },
  decide(state, { room: roomName, name }, _source, operator) {
    const room = findRoom(state, roomName);
    return room === null
      ? refuse('no-room', roomName)
      : toOperatorOutcome(deleteHook(state, room, { index: 0, name: operator }, name), room.name, name);
  },

  // The rest declares its HTTP route, and its command line.
  method: 'DELETE',
  path: '/webhooks/:room/:name',
  usage: 'webhooks delete <room> <name>',
  help: 'delete a webhook; its messages stay',
  toFields: ({ room, name }) => ({ room: withRoomPrefix(room), name: hookOf(name) }),
  formatReply: ({ subject }, { name }) => `Deleted the webhook ${hookOf(name)} in ${subject}.`,
});
