/* Unlinks one account, or all, from single sign-on. `state/sso-links.ts` explains what that means. */

import { refuse } from '../rules/command.ts';
import { flag, text } from '../schema/field.ts';
import type { Change } from '../state/changes/change.ts';
import { FORGET_FORMER_ISSUER, isLinked, linkCount, startNextGeneration } from '../state/sso-links.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand, optionalFlag, optionalText, withAccount } from './operator-command.ts';

/** The audit log's subject for `--all`. No account can have this name. */
const ALL_ACCOUNTS = '*';

const unlinkOne = withAccount((state, { index, name }) => {
  const person = state.people.personOf(index);
  if (person.ssoIdentity === '') return refuse('not-linked', name);

  const changes: Change[] = [{ kind: 'setPerson', person: { ...person, isSsoUnlinked: true } }];
  const isLastLink = isLinked(state, person) && linkCount(state) === 1;
  if (isLastLink) changes.push(FORGET_FORMER_ISSUER);
  return { changes, count: 1 };
});

export const unlinkSso = defineOperatorCommand('unlink-sso', {
  sinceVersion: VERSION_WITH.ssoUnlinking,
  fields: { name: text, all: flag },
  decide: (state, command, source) =>
    command.all
      ? { subject: ALL_ACCOUNTS, changes: startNextGeneration(state), count: linkCount(state) }
      : unlinkOne(state, command, source),

  validate: ({ name, all }) =>
    all === (name === '') ? null : 'give either the name of an account, or --all',

  method: 'POST',
  path: '/login/unlink',
  usage: 'sso unlink [name]',
  help: 'remove the link between an account and its identity at the provider',
  parameters: {
    name: optionalText('the account'),
    all: optionalFlag('unlink all accounts, after a change of the issuer'),
  },
  returnsCount: true,
  toFields: ({ name, all }) => ({ name, all }),
  formatReply({ subject, count }, { all }) {
    const accounts = count === 1 ? '1 account' : `${count} accounts`;
    return (
      `Unlinked ${all ? accounts : subject}. Bans and current logins continue.` +
      '\nThe expiry of logins and "sso require" still apply, as if the link were there.'
    );
  },
});
