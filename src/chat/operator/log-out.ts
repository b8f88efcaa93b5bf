import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';
import { revokeLogins } from '../rules/end-logins.ts';

/** The operator command that ends all logins of an account. */
export const logOut = defineOperatorCommand('log-out', {
  fields: { name: text },
  decide: withAccount((state, account) => ({ changes: revokeLogins(state, account) })),

  method: 'POST',
  path: '/people/:name/logout',
  usage: 'users logout <name>',
  help: 'log an account out on all devices',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `${subject} is logged out everywhere.`,
});
