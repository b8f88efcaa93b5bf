import { defineInternalCommand } from '../rules/command.ts';
import { withTrim } from '../rules/limits.ts';

/** Deletes history that exceeds the age or size limits. */
export const trim = defineInternalCommand('trim', {
  code: 24,
  fields: {},
  sender: 'node',
  sinceVersion: 2,
  decide: (state) => withTrim(state, { result: { kind: 'noted' }, changes: [] }),
});
