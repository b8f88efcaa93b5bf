import { DAY_MS } from '../../base/units.ts';
import { refuseNewAccount } from '../rules/new-accounts.ts';
import { text, whole } from '../schema/field.ts';
import { Person, isUserGroup } from '../state/people.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { passwordInstructions, newName, defineOperatorCommand, passwordDays } from './operator-command.ts';
import { clampTime } from '../state/clamp-time.ts';
import { refuse } from '../rules/command.ts';

/**
 * The operator command that creates an account with a one-time password. The user has `forMs` to replace it
 * with their own.
 */
export const add = defineOperatorCommand('add', {
  fields: { name: text, passwordHash: text, forMs: whole },
  decide(state, { name, passwordHash, forMs }) {
    if (isUserGroup(state, name)) return refuse('name-of-user-group', name);
    const refusal = refuseNewAccount(state, name);
    if (refusal !== null) return refusal;

    const person = {
      ...Person.create({ account: state.nextAccount }),
      createdMs: wallTimeNow(state),
      oneTimePasswordUntilMs: clampTime(state, state.atMs + forMs),
    };
    const changes = [
      { kind: 'createAccount', name, passwordHash },
      { kind: 'setPerson', person },
    ] as const;
    return { subject: name, changes };
  },

  method: 'POST',
  path: '/people',
  usage: 'users create <name>',
  help: 'create an account with a one-time password',
  parameters: { name: newName, days: passwordDays },
  secret: 'password',
  toFields: ({ name, days }, passwordHash) => ({ name, passwordHash, forMs: days * DAY_MS }),
  formatReply: ({ subject, secret }, { days }) =>
    `Created the account ${subject}.\n${passwordInstructions(subject, secret, days)}`,
});
