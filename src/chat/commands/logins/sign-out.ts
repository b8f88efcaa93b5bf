/*
 * Signing out, in two forms that each take a list of client IDs. `sign-out|others` ends the account's logins,
 * except the caller's and the listed ones. `sign-out|clients` ends only the listed ones.
 */

import type { ClientKey } from '../../ids.ts';
import {
  changeNothing,
  defineCommand,
  done,
  type CommandSource,
  type Decision,
} from '../../rules/command.ts';
import { refuseIfAppPassword, NO_APP_PASSWORD } from '../../rules/logins.ts';
import { client, list, word } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { CLIENT_ID } from '../delivery/hello.ts';
import { endClientLogin, endLogins } from '../../rules/end-logins.ts';

/** More than the tabs that one browser has open at a time. */
const MAX_CLIENTS = 100;

export const signOut = defineCommand('sign-out', {
  code: 105,
  /** `clients`: the keys of the client IDs, which are secrets. */
  fields: { whom: word('others', 'clients'), clients: list(client) },
  sender: 'anyone',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.signOuts,
  decide: (state, source, { whom, clients }) =>
    whom === 'others' ? signOutOthers(state, source, clients) : signOutClients(state, clients),

  syntax: 'sign-out|others',
  holdsSecret: true,
  parse(rest) {
    const [whom, ...clientIds] = (rest ?? '').split('|').map((it) => it.trim());
    const hasForm = whom === 'others' || (whom === 'clients' && clientIds.length > 0);
    if (!hasForm) return fault('sign-out has two forms: sign-out|others and sign-out|clients|clientId');

    // The pattern also keeps out the IDs of IRC's devices, such as `irc:7:laptop`, which anybody can guess.
    if (clientIds.length > MAX_CLIENTS || !clientIds.every((id) => CLIENT_ID.test(id)))
      return fault(`sign-out takes up to ${MAX_CLIENTS} client IDs, each as it was given to hello`);
    return { whom, clientIds } as const;
  },
  help: 'end your other logins, and your app passwords',
  slashCommand: null,
  replies: {
    'others-signed-out': 'you are logged out everywhere else, and your app passwords are revoked',
    'clients-signed-out': 'these clients are logged out',
  },
  scope: 'account',
  runsAlone: 'always',
});

/** Ends all that a password change ends, except the logins of the `kept` clients. */
function signOutOthers(
  state: ChatState,
  source: CommandSource,
  kept: readonly ClientKey[],
): Decision<'others-signed-out'> {
  const account = source.login === null ? undefined : state.accounts.get(source.login);
  if (account === undefined) return changeNothing({ kind: 'not-logged-in' });
  const refusal = refuseIfAppPassword(source);
  if (refusal !== null) return refusal;

  // A login must not outlive the app password that it used.
  const spared = kept.filter((key) => state.clients.get(key)?.app === NO_APP_PASSWORD);
  return done(
    'others-signed-out',
    { subject: account.name },
    endLogins(state, account, 'signed-out', source, spared),
  );
}

/**
 * Ends the logins of these clients, and nothing else. The caller needs no login, because anybody who has a
 * client's ID can already act as that client. The reply does not tell whether an ID is known.
 */
function signOutClients(state: ChatState, keys: readonly ClientKey[]): Decision<'clients-signed-out'> {
  const changes = [...new Set(keys)].flatMap((key) => endClientLogin(state, key, 'signed-out'));
  return done('clients-signed-out', { subject: '' }, changes);
}
