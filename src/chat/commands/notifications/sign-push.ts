import { defineInternalCommand } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { PUSH_KEY } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Stores the key with which all nodes sign requests to push services. An existing key is never replaced,
 * because browsers' subscriptions are tied to it.
 */
export const signPush = defineInternalCommand('sign-push', {
  code: 66,
  fields: { key: text },
  sender: 'node',
  sinceVersion: VERSION_WITH.pushNotifications,
  decide: ({ settings }, _node, { key }) => ({
    result: { kind: 'noted' },
    changes: settings.has(PUSH_KEY) ? [] : [{ kind: 'setSetting', setting: { name: PUSH_KEY, value: key } }],
  }),
});
