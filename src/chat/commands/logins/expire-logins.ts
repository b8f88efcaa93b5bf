import { defineInternalCommand } from '../../rules/command.ts';
import { endOldLogins } from '../../rules/end-logins.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Ends logins that are older than `loginDays` allows. The leader submits this while there are any. */
export const expireLogins = defineInternalCommand('expire-logins', {
  code: 106,
  fields: {},
  sender: 'node',
  sinceVersion: VERSION_WITH.loginLifetimes,
  decide: (state) => ({ result: { kind: 'noted' }, changes: endOldLogins(state, state.atMs) }),
});
