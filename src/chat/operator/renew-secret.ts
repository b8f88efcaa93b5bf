import { refuse } from '../rules/command.ts';
import { text } from '../schema/field.ts';
import { configOf } from '../state/login-and-mail.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand } from './operator-command.ts';

/** Replaces the client secret of single sign-on, and nothing else. */
export const renewSecret = defineOperatorCommand('renew-secret', {
  sinceVersion: VERSION_WITH.secretRenewals,
  fields: { secret: text },
  decide(state, { secret }) {
    const provider = configOf(state, 'login');
    if (provider === null) return refuse('no-such-provider', '');

    const setting = { name: 'login.secret', value: secret };
    return { subject: provider.issuer, changes: [{ kind: 'setSetting', setting }] };
  },

  // Its route (`sso-secret-route.ts`) and its command line are written by hand, so the fields below are
  // mostly placeholders.
  method: 'POST',
  path: '/login/secret',
  usage: '',
  help: '',
  toFields: () => ({ secret: '' }),
  formatReply: () => '',
});
