/*
 * The operator commands that grant and revoke an administrator's role. What the role allows is in
 * `commands/administration/administer.ts`.
 */

import { changeNothing, refuse } from '../rules/command.ts';
import { refusePostingBot } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { operatorResult } from '../state/result.ts';
import { NO_PASSWORD } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { revokeInvitationsBy } from './invite.ts';
import { defineOperatorCommand, withAccount } from './operator-command.ts';
import { endLoginsWithoutFactor } from '../rules/end-logins.ts';
import { factorPolicyOf } from '../state/second-factors.ts';
import { refuseGuest } from '../rules/guests.ts';

/** Grants the role. Anybody can log in to an account without a password, so such an account is refused. */
export const grantAdmin = defineOperatorCommand('grant-admin', {
  sinceVersion: VERSION_WITH.administrators,
  fields: { name: text },
  decide: withAccount((state, account) => {
    const { index, name, passwordHash } = account;
    const person = state.people.personOf(index);

    const refusal = refusePostingBot(state, account) ?? refuseGuest(state, account);
    if (refusal !== null) return refusal;
    if (person.ban !== null) return refuse('is-deactivated', name);

    // `NO_PASSWORD` is a hash that no password matches. It disables passwords, as for single sign-on.
    const hasNoWayToLogIn = passwordHash === NO_PASSWORD && person.ssoIdentity === '';
    if (passwordHash === null || hasNoWayToLogIn) return refuse('has-no-credential', name);

    const promoted = { ...person, isAdministrator: true };
    const logouts = endLoginsWithoutFactor(state, factorPolicyOf(state), promoted);
    return { changes: [{ kind: 'setPerson', person: promoted }, ...logouts] };
  }),

  method: 'POST',
  path: '/people/:name/admin',
  usage: 'users grant-admin <name>',
  help: 'make a user an administrator, who manages people and rooms on the web page',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject }) => `${subject} is an administrator, and finds Administration on the web page.`,
});

/** Revokes the role, and the user's open invitations to sign up. */
export const revokeAdmin = defineOperatorCommand('revoke-admin', {
  sinceVersion: VERSION_WITH.administrators,
  fields: { name: text },
  decide: withAccount((state, { index, name }) => {
    const person = state.people.personOf(index);
    if (!person.isAdministrator) return changeNothing(operatorResult(name, 0));
    const demotion = { kind: 'setPerson', person: { ...person, isAdministrator: false } } as const;
    return { changes: [demotion, ...revokeInvitationsBy(state, index)], count: 1 };
  }),

  method: 'DELETE',
  path: '/people/:name/admin',
  usage: 'users revoke-admin <name>',
  help: "end an administrator's role, and revoke their open invitations",
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject, count }) =>
    count === 0 ? `${subject} is not an administrator.` : `${subject} is no longer an administrator.`,
});
