import { defineInternalCommand } from '../../rules/command.ts';
import { whole } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { clockChange } from '../messages/send.ts';

/**
 * Records the offset between a node's wall clock and cluster time, the replicated monotonic clock. The
 * timestamps of messages are derived from these offsets.
 */
export const clock = defineInternalCommand('clock', {
  code: 23,
  fields: { wallTimeMs: whole },
  sender: 'node',
  sinceVersion: VERSION_WITH.conversations,
  decide(state, { node }, { wallTimeMs }) {
    const change = clockChange(state, node, wallTimeMs);
    return { result: { kind: 'noted' }, changes: change === null ? [] : [change] };
  },
});
