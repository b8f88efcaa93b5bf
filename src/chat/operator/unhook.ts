import { refuse } from '../rules/command.ts';
import { CLUSTER_OPERATOR, deleteHook } from '../rules/hooks.ts';
import { findRoom } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { hookOf } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { withRoomPrefix } from './hook.ts';
import { toOperatorOutcome, defineOperatorCommand } from './operator-command.ts';

/** The operator command that deletes a webhook in any room. Its messages stay. */
export const unhook = defineOperatorCommand('unhook', {
  sinceVersion: VERSION_WITH.webhooks,
  fields: { room: text, name: text },
  decide(state, { room: roomName, name }, _source, operator) {
    const room = findRoom(state, roomName);
    if (room === null) return refuse('no-room', roomName);

    const decision = deleteHook(state, room, { index: CLUSTER_OPERATOR, name: operator }, name);
    return toOperatorOutcome(decision, room.name, name);
  },

  method: 'DELETE',
  path: '/webhooks/:room/:name',
  usage: 'webhooks delete <room> <name>',
  help: 'delete a webhook; its messages stay',
  toFields: ({ room, name }) => ({ room: withRoomPrefix(room), name: hookOf(name) }),
  formatReply: ({ subject }, { name }) => `Deleted the webhook ${hookOf(name)} in ${subject}.`,
});
