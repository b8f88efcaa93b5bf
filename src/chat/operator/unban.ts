import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';

/** The operator command that lifts the ban on an account. */
export const unban = defineOperatorCommand('unban', {
  fields: { name: text },
  decide: withAccount((state, { index }) => {
    const person = { ...state.people.personOf(index), ban: null };
    return { changes: [{ kind: 'setPerson', person }] };
  }),

  // The rest declares its HTTP route, and its subcommand of `conclave people`.
  method: 'POST',
  path: '/people/:name/unban',
  usage: 'unban <name>',
  help: 'lift the ban on an account',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `${subject} can log in again.`,
});
