import { defineInternalCommand } from '../rules/command.ts';

/** Ends a connection. Messages in flight to it return to the mailbox. */
export const logout = defineInternalCommand('logout', {
  code: 3,
  fields: {},
  sender: 'connection',
  sinceVersion: 1,
  decide: (_state, { at }) => ({ result: { kind: 'logged-out' }, changes: [{ kind: 'endConnection', at }] }),
});
