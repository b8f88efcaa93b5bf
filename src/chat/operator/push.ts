import { refuse } from '../rules/command.ts';
import { text, word } from '../schema/field.ts';
import { PUSH, PUSH_CONTACT } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { optionalText, oneOfWords, defineOperatorCommand } from './operator-command.ts';

const STATES = ['on', 'off'] as const;
/** A `mailto:` or an https URL. */
const CONTACT = /^(mailto:[^\s@]{1,64}@[^\s@]{1,250}|https:\/\/\S{1,250})$/;

/** Turns push notifications on or off. `contact` is where push services can report problems. */
export const push = defineOperatorCommand('push', {
  sinceVersion: VERSION_WITH.pushNotifications,
  fields: { push: word(...STATES), contact: text },
  decide(_state, { push, contact }) {
    if (contact !== '' && !CONTACT.test(contact)) return refuse('no-contact', contact);
    return {
      subject: push,
      changes: [
        { kind: 'setSetting', setting: { name: PUSH, value: push } },
        ...(contact === ''
          ? []
          : [{ kind: 'setSetting' as const, setting: { name: PUSH_CONTACT, value: contact } }]),
      ],
    };
  },

  method: 'POST',
  path: '/push',
  usage: 'push <push>',
  help: 'turn push notifications on or off',
  switches: { on: 'let users enable push notifications', off: 'send no push notifications' },
  parameters: {
    push: {
      ...oneOfWords(STATES, 'on: users can enable notifications; off: none are sent'),
      displayName: 'on-or-off',
    },
    contact: optionalText('a contact email address for the push services; Apple requires one'),
  },
  toFields: ({ push, contact }) => ({
    push,
    contact: isMailAddress(contact) ? `mailto:${contact}` : contact,
  }),
  formatReply: (_done, { push }) =>
    push === 'on'
      ? 'Users can now turn on push notifications. The push services of browser makers will see who gets a message, and when.'
      : 'Push notifications are off.',
});

/** Whether the contact is a bare email address, and not yet a URL. */
const isMailAddress = (contact: string): boolean => contact.includes('@') && !contact.includes(':');
