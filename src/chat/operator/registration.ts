import { word } from '../schema/field.ts';
import { REGISTRATIONS } from '../state/people.ts';
import { oneOfWords, defineOperatorCommand } from './operator-command.ts';
import { refuse } from '../rules/command.ts';
import { hasGuests } from '../state/guests.ts';

const MESSAGES = {
  open: 'Anybody can create an account now.',
  invited: 'Only people with an invitation can create an account now.',
  closed: 'Only operators can create accounts now.',
} as const;

/** Sets who may create an account. */
export const registration = defineOperatorCommand('registration', {
  fields: { registration: word(...REGISTRATIONS) },
  decide(state, { registration }) {
    if (registration === 'open' && hasGuests(state))
      return refuse('has-guests', '', state.people.guests.size);
    return { subject: registration, changes: [{ kind: 'setRegistration', registration }] };
  },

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
