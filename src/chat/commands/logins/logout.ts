import { defineInternalCommand } from '../../rules/command.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Ends a connection. Messages in flight to it return to the mailbox. */
export const logout = defineInternalCommand('logout', {
  code: 3,
  fields: {},
  sender: 'connection',
  sinceVersion: VERSION_WITH.accounts,
  decide: (_state, { at }) => ({ result: { kind: 'logged-out' }, changes: [{ kind: 'endConnection', at }] }),
});
