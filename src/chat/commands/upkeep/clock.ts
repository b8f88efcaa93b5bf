import { defineInternalCommand } from '../../rules/command.ts';
import { clockUpdateFor } from '../../rules/wall-clock.ts';
import { whole } from '../../schema/field.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Reports a node's wall-clock time, from which messages get their timestamps (`rules/wall-clock.ts`). */
export const clock = defineInternalCommand('clock', {
  code: 23,
  fields: { wallTimeMs: whole },
  sender: 'node',
  sinceVersion: VERSION_WITH.conversations,
  decide(state, { node }, { wallTimeMs }) {
    const change = clockUpdateFor(state, node, wallTimeMs);
    return { result: { kind: 'noted' }, changes: change === null ? [] : [change] };
  },
});
