import { defineInternalCommand } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Removes a subscription that its push service has reported as expired. */
export const endPush = defineInternalCommand('end-push', {
  code: 65,
  fields: { address: text },
  sender: 'node',
  sinceVersion: VERSION_WITH.pushNotifications,
  decide: (_state, _node, { address }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'dropSubscription', address }],
  }),
});
