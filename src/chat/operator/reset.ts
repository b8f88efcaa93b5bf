import { DAY_MS } from '../../base/units.ts';
import { endLogins } from '../rules/logins.ts';
import { refuseHookBot } from '../rules/rooms.ts';
import { text, whole } from '../schema/field.ts';
import {
  withAccount,
  passwordInstructions,
  defineOperatorCommand,
  passwordDays,
} from './operator-command.ts';
import { clampTime } from '../state/clamp-time.ts';

/**
 * Replaces an account's password with a one-time password that is valid for `forMs`, and ends the account's
 * logins.
 */
export const reset = defineOperatorCommand('reset', {
  fields: { name: text, passwordHash: text, forMs: whole },
  decide: withAccount((state, account, { passwordHash, forMs }) => {
    const botRefusal = refuseHookBot(state, account);
    if (botRefusal !== null) return botRefusal;

    const before = state.people.personOf(account.index);
    // The operator has verified the user, which counts as a fresh single sign-on.
    const ssoLoginMs = before.ssoIdentity === '' ? 0 : state.atMs;
    const person = { ...before, ssoLoginMs, oneTimePasswordUntilMs: clampTime(state, state.atMs + forMs) };

    return {
      changes: [
        { kind: 'setPassword', account: account.index, passwordHash },
        { kind: 'setPerson', person },
        ...endLogins(account, 'operator', null),
      ],
    };
  }),

  method: 'POST',
  path: '/people/:name/password',
  usage: 'users reset-password <name>',
  help: 'replace a forgotten password with a one-time password, and log the account out',
  parameters: { days: passwordDays },
  secret: 'password',
  toFields: ({ name, days }, passwordHash) => ({ name, passwordHash, forMs: days * DAY_MS }),
  formatReply: ({ subject, secret }, { days }) =>
    `${subject} is logged out everywhere. ${passwordInstructions(subject, secret, days)}`,
});
