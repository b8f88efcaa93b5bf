import { internalCommand } from '../decide/command.ts';
import { withTrim } from '../decide/limits.ts';

/** Deletes history that exceeds the age or size limits. */
export const trim = internalCommand('trim', {
  code: 24,
  fields: {},
  by: 'node',
  since: 2,
  decide: (state) => withTrim(state, { result: { kind: 'noted' }, changes: [] }),
});
