import { DAY_MS } from '../../base/units.ts';
import { refusePostingBot } from '../rules/rooms.ts';
import { flag, text, whole } from '../schema/field.ts';
import { added } from '../schema/group.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isAppOnlyBot } from '../state/login-and-mail.ts';
import type { Person } from '../state/people.ts';
import { awaitsLink, isFoundByAddress } from '../state/sso-links.ts';
import { revokeInvitationsBy } from './invite.ts';
import {
  withAccount,
  passwordInstructions,
  defineOperatorCommand,
  optionalFlag,
  passwordDays,
  webhookReminder,
} from './operator-command.ts';
import { clampTime } from '../state/clamp-time.ts';
import { endLogins } from '../rules/end-logins.ts';
import { forgetFailures } from '../rules/second-factors.ts';
import type { Change } from '../state/changes/change.ts';
import { stopScheduledPosts } from '../rules/stop-posts.ts';

const ALL_REVOKED =
  'Nothing else opens the account. It now has no email address, link to single sign-on, or open invitation.';

/**
 * Replaces an account's password with a one-time password that is valid for `forMs`, and ends the account's
 * logins. With `revokesAll`, that password becomes the only way into the account. It still needs the code
 * of a second factor, unless either flag removes that.
 */
export const reset = defineOperatorCommand('reset', {
  fields: {
    name: text,
    passwordHash: text,
    forMs: whole,
    revokesAll: added(flag),
    removesFactor: added(flag),
  },
  decide: withAccount(
    (state, account, { passwordHash, forMs, revokesAll = false, removesFactor = false }) => {
      const botRefusal = refusePostingBot(state, account);
      if (botRefusal !== null) return botRefusal;

      // After a break-in, the factor may be the intruder's.
      const factor = state.secondFactors.get(account.index);
      const dropsFactor = factor !== undefined && (removesFactor || revokesAll);
      const factorChanges: Change[] = [];
      if (dropsFactor) factorChanges.push({ kind: 'dropSecondFactor', account: account.index });
      else if (factor !== undefined) factorChanges.push(forgetFailures(factor));

      const stored = state.people.personOf(account.index);
      // Replacing a one-time password that was never used continues the same recovery.
      const continuesRecovery =
        stored.hasLostFactor && (removesFactor || stored.oneTimePasswordUntilMs !== null);
      const hasLostFactor = continuesRecovery || (removesFactor && dropsFactor);
      const before = releasedFromSso(state, revokesAll ? withoutAddressAndLink(stored) : stored);
      // The operator has verified the user, which counts as a fresh single sign-on.
      const ssoLoginMs = before.ssoIdentity === '' ? 0 : state.atMs;
      const person = {
        ...before,
        ssoLoginMs,
        hasLostFactor,
        oneTimePasswordUntilMs: clampTime(state, state.atMs + forMs),
      };

      // A password undoes `users create-bot`.
      const wasBot = isAppOnlyBot(state, stored);

      return {
        changes: [
          { kind: 'setPassword', account: account.index, passwordHash },
          { kind: 'setPerson', person },
          ...factorChanges,
          ...(wasBot ? [{ kind: 'setProfile', account: account.index, to: { isBot: false } } as const] : []),
          ...endLogins(state, account, 'operator', null),
          ...(revokesAll ? revokeInvitationsBy(state, account.index) : []),
          ...(revokesAll ? stopScheduledPosts(state, account.index, 'reset') : []),
        ],
        note: [...(revokesAll ? ['--revoke-all'] : []), ...(dropsFactor ? ['--remove-factor'] : [])].join(
          ' ',
        ),
      };
    },
  ),

  method: 'POST',
  path: '/people/:name/password',
  usage: 'users reset-password <name>',
  help: 'replace a forgotten password with a one-time password, and log the account out',
  parameters: {
    days: passwordDays,
    revokeAll: optionalFlag(
      'after a break-in: also remove the email address, the link to single sign-on, and any second factor',
    ),
    removeFactor: optionalFlag('after the loss of a phone: also remove the second factor'),
  },
  secret: 'password',
  toFields: ({ name, days, revokeAll, removeFactor }, passwordHash) => ({
    name,
    passwordHash,
    forMs: days * DAY_MS,
    ...(revokeAll && { revokesAll: true }),
    ...(removeFactor && { removesFactor: true }),
  }),
  formatReply: ({ subject, secret, webhooks }, { days, revokeAll }) =>
    `${subject} is logged out everywhere. ${passwordInstructions(subject, secret, days)}` +
    (revokeAll ? `\n${ALL_REVOKED}${webhookReminder(subject, webhooks)}` : ''),
});

const withoutAddressAndLink = (person: Person): Person => ({
  ...person,
  mail: '',
  isMailFromOperator: false,
  isSsoUnlinked: person.ssoIdentity !== '',
});

/** Makes an unlinked account an ordinary one, whose password neither expires nor is refused. */
function releasedFromSso(state: ChatState, person: Person): Person {
  // A banned user's identity must stay known, or it would get a new account.
  if (!awaitsLink(state, person) || person.ban !== null) return person;

  // A single sign-on that would have found the account by its address still does.
  const isMailFromOperator = isFoundByAddress(state, person);
  return { ...person, ssoIdentity: '', ssoGeneration: 0, isSsoUnlinked: false, isMailFromOperator };
}
