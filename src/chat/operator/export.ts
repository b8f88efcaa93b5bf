import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';

/**
 * The operator command to export a user's data. It only writes the audit entry.
 * `transport/http/admin/people-routes.ts` serves the data.
 */
export const exportPerson = defineOperatorCommand('export', {
  fields: { name: text },
  decide: withAccount(() => ({ changes: [] })),

  method: 'POST',
  path: '/people/:name/export',
  usage: 'users export <name>',
  help: "print a user's account, the messages that they wrote or received, and their reactions as JSON lines",
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `The account and messages of ${subject}.`,
});
