import { endLogins } from '../rules/logins.ts';
import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';

/** The operator command that ends all logins of an account. */
export const logOut = defineOperatorCommand('log-out', {
  fields: { name: text },
  decide: withAccount((_state, account) => ({ changes: endLogins(account, 'operator', null) })),

  method: 'POST',
  path: '/people/:name/logout',
  usage: 'users logout <name>',
  help: 'log an account out on all devices',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `${subject} is logged out everywhere.`,
});
