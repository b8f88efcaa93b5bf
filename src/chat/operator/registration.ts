import { word } from '../schema/field.ts';
import { REGISTRATIONS } from '../state/people.ts';
import { oneOfWords, defineOperatorCommand } from './operator-command.ts';

const MESSAGES = {
  open: 'Anybody can create an account now.',
  invited: 'Only people with an invitation can create an account now.',
  closed: 'Only operators can create accounts now.',
} as const;

/** Sets who may create an account. */
export const registration = defineOperatorCommand('registration', {
  fields: { registration: word(...REGISTRATIONS) },
  decide: (_state, { registration }) => ({
    subject: registration,
    changes: [{ kind: 'setRegistration', registration }],
  }),

  method: 'POST',
  path: '/registration',
  usage: 'users registration [registration]',
  help: 'set who may create an account; without an argument, the CLI shows it',
  parameters: {
    registration: {
      ...oneOfWords(
        REGISTRATIONS,
        'open: anyone; invited: people with an invitation; closed: only operators',
      ),
      displayName: 'who',
    },
  },
  toFields: ({ registration }) => ({ registration }),
  formatReply: (_done, { registration }) => MESSAGES[registration],
});
