import { refuse } from '../rules/command.ts';
import { text } from '../schema/field.ts';
import { PUSH_SERVICES } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand, type Parameter } from './operator-command.ts';

const MAX_SERVICES = 10;
/** A host and a port, such as `push.example.org:443` or `[2001:db8::1]:443`. */
const SERVICE = /^([a-z0-9.-]{1,253}|\[[0-9a-f:.]{2,45}\]):[1-9][0-9]{0,4}$/;

const servicesParameter: Parameter<string> = {
  type: 'note',
  description: "up to ten, such as 'push.example.org:443'; '' for none",
};

/**
 * Sets the push services that nodes may contact besides those of the browser makers. These services may have
 * private addresses.
 */
export const pushServices = defineOperatorCommand('push-services', {
  sinceVersion: VERSION_WITH.pushNotifications,
  fields: { services: text },
  decide(_state, { services }) {
    const names = services.split(/[ ,]+/).filter((it) => it !== '');
    if (names.length > MAX_SERVICES || !names.every((it) => SERVICE.test(it)))
      return refuse('no-such-services', services, MAX_SERVICES);

    const value = names.join(' ');
    const changes = [{ kind: 'setSetting' as const, setting: { name: PUSH_SERVICES, value } }];
    return { subject: value, changes, count: names.length };
  },

  method: 'POST',
  path: '/push/services',
  usage: 'push services <services>',
  help: 'allow additional push services, in place of the previous list',
  parameters: { services: servicesParameter },
  toFields: ({ services }) => ({ services: services.toLowerCase() }),
  formatReply: ({ subject }) =>
    subject === ''
      ? 'Nodes contact only the push services of browser makers.'
      : `Nodes also contact these push services: ${subject.replaceAll(' ', ', ')}.`,
});
