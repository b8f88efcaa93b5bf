import { defineInternalCommand } from '../../rules/command.ts';
import { withTrim } from '../../rules/limits.ts';
import { dropStaleInvitations } from '../../state/invited-addresses.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Deletes history that exceeds the age or size limits, and expired invitations. */
export const trim = defineInternalCommand('trim', {
  code: 24,
  fields: {},
  sender: 'node',
  sinceVersion: VERSION_WITH.conversations,
  decide: (state) => withTrim(state, { result: { kind: 'noted' }, changes: dropStaleInvitations(state) }),
});
