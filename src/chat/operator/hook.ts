import { refuse } from '../rules/command.ts';
import { CLUSTER_OPERATOR, makeHook } from '../rules/hooks.ts';
import { findRoom } from '../rules/rooms.ts';
import { digest, flag, text } from '../schema/field.ts';
import { added } from '../schema/group.ts';
import { isBeingImported } from '../state/conversation.ts';
import { hookOf } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { toOperatorOutcome, defineOperatorCommand, optionalFlag, requiredText } from './operator-command.ts';

/**
 * The operator command that creates a webhook in any room, or replaces the secret code in an existing
 * webhook's URL. `key` is the digest of that code.
 */
export const hook = defineOperatorCommand('hook', {
  sinceVersion: VERSION_WITH.webhooks,
  fields: { room: text, name: text, key: digest, isStrict: added(flag) },
  decide(state, { room: roomName, name, key, isStrict }, _source, operator) {
    const room = findRoom(state, roomName);
    if (room === null || isBeingImported(room)) return refuse('no-room', roomName);

    const decision = makeHook(
      state,
      room,
      { index: CLUSTER_OPERATOR, name: operator },
      { name, key, isStrict },
    );
    return toOperatorOutcome(decision, room.name, name);
  },

  method: 'POST',
  path: '/webhooks',
  usage: 'webhooks create <room> <name>',
  help: 'create a webhook that posts to a room, change its URL, or add a room to it',
  parameters: {
    room: requiredText('the room'),
    name: requiredText('the name of the webhook'),
    code: {
      type: 'hook-code',
      defaultValue: '',
      description:
        "an existing code or URL: one from Mattermost, or this webhook's own, to add the room to it",
    },
    strict: optionalFlag('has no effect, because every webhook is strict'),
  },
  secret: 'hook',
  toFields: ({ room, name }, key) => ({
    room: withRoomPrefix(room),
    name: hookOf(name),
    key,
    isStrict: true,
  }),
  formatReply: ({ subject, secret, page }, { name }) =>
    `To post to ${subject} as ${hookOf(name)}-bot, use ${page ?? 'the http address of any node'}/hooks/${secret}`,
});

/** Adds a missing `#`. Operators may omit it, because it starts a comment in shells. */
export const withRoomPrefix = (room: string): string => (room.startsWith('#') ? room : `#${room}`);
