/*
 * All the ways in which the rules end access to an account. A login leaves more behind than itself: a login
 * code, push subscriptions, app passwords and emailed links. `ways-out.test.ts` has the
 * table of what each way ends. `logins.ts` explains sessions and devices.
 */

import type { ClientKey } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { deadlineOf, deadlineOfClient } from '../state/login-lifetime.ts';
import { nameKey, type Person } from '../state/people.ts';
import {
  sameConnection,
  type Account,
  type Client,
  type Connection,
  type LoggedOutBecause,
} from '../state/records.ts';
import { requiresFactor, type FactorPolicy } from '../state/second-factors.ts';
import { NO_PASSWORD } from '../state/settings-and-hooks.ts';
import type { SignIn } from '../state/sign-ins.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { CommandSource } from './command.ts';

/** What holds a login: a client, or a connection without one. */
type Holder = Readonly<Client> | Readonly<Connection>;

/**
 * Ends an account's logins and all that they have left behind. Only the login that sent the command, and
 * those of the `spared` clients, continue.
 */
export function endLogins(
  state: ChatState,
  account: Readonly<Account>,
  reason: LoggedOutBecause,
  except: CommandSource | null,
  spared: readonly ClientKey[] = [],
): readonly Change[] {
  const { index } = account;
  const continues = (it: Holder): boolean =>
    'key' in it
      ? it.key === except?.client?.key || spared.includes(it.key)
      : sameConnection(except?.at ?? null, it.ref);
  const voidsLinks = state.rules >= VERSION_WITH.logoutsVoidLinks || reason === 'signed-out';

  return [
    ...(voidsLinks ? [{ kind: 'voidEmailedLinks', account: index } as const] : []),
    { kind: 'dropLoginCode', account: index },
    { kind: 'dropAppPasswords', account: index },
    { kind: 'dropSubscriptions', account: index },
    ...endLoginsWhere(state, account, reason, (it) => !continues(it)),
  ];
}

/** Revokes an app password, and ends the logins that used it. */
export const revokeAppPassword = (
  state: ChatState,
  account: Readonly<Account>,
  name: string,
): readonly Change[] => [
  { kind: 'dropAppPassword', account: account.index, name },
  ...endLoginsWhere(state, account, 'password', ({ app }) => nameKey(app) === nameKey(name)),
];

/**
 * Ends the account's logins and push subscriptions, but keeps its credentials. The result is empty if there
 * is nothing to end.
 */
export function logOut(
  { subscriptionsOf }: ChatState,
  { index, session, devices }: Readonly<Account>,
  reason: LoggedOutBecause,
): readonly Change[] {
  const changes: Change[] = devices.map((client) => ({ kind: 'endDeviceLogin', client, because: reason }));
  if (session !== null) changes.push({ kind: 'endSession', account: index, because: reason });
  if (subscriptionsOf.count(index) > 0) changes.push({ kind: 'dropSubscriptions', account: index });
  return changes;
}

/** Ends the login of one client, if it has one. */
export function endClientLogin(
  state: ChatState,
  client: ClientKey,
  because: LoggedOutBecause,
): readonly Change[] {
  const { account = null, receivedUpTo = null } = state.clients.get(client) ?? {};
  if (account === null) return [];

  const isDevice = receivedUpTo !== null;
  return [isDevice ? { kind: 'endDeviceLogin', client, because } : { kind: 'endSession', account, because }];
}

/**
 * If the user lacks a second factor that the policy requires, ends all that a password has opened. App
 * passwords, and what comes from a single sign-on, continue.
 */
export function endLoginsWithoutFactor(
  state: ChatState,
  policy: FactorPolicy,
  person: Person,
): readonly Change[] {
  const account = state.accounts.get(person.account);
  if (account === undefined || !requiresFactor(policy, person) || state.secondFactors.has(account.index))
    return [];

  // A sign-in from before version 11 is unknown, so it counts as one by password, if the account has any.
  const isByPassword = (signIn: SignIn | null): boolean =>
    signIn === null ? account.passwordHash !== NO_PASSWORD : signIn.by !== 'sso';

  const changes = endLoginsWhere(
    state,
    account,
    'second-factor',
    (it) => it.app === '' && isByPassword(it.signIn),
  );
  for (const { address, signIn } of state.subscriptionsOf.of(account.index))
    if (isByPassword(signIn)) changes.push({ kind: 'dropSubscription', address });
  if (person.loginCode !== null && isByPassword(person.loginCodeSignIn))
    changes.push({ kind: 'dropLoginCode', account: account.index });
  return changes;
}

/** The most logins, and subscriptions, that one command expires. Their connections must be notified too. */
const MAX_EXPIRED = 1_000;

/** Ends the next batch of logins and push subscriptions that `loginDays` no longer allows at this time. */
export function endOldLogins(state: ChatState, atMs: number): readonly Change[] {
  const clients: ClientKey[] = [];
  for (const client of state.clients.values())
    if (deadlineOfClient(state, client) <= atMs) clients.push(client.key);

  const addresses: string[] = [];
  for (const { address, signIn } of state.subscriptions.values())
    if (deadlineOf(state, signIn) <= atMs) addresses.push(address);

  // The order within the tables differs between replicas.
  const batchOf = <Key extends string>(keys: Key[]): Key[] => keys.sort().slice(0, MAX_EXPIRED);
  return [
    ...batchOf(clients).flatMap((key) => endClientLogin(state, key, 'too-old')),
    ...batchOf(addresses).map((address): Change => ({ kind: 'dropSubscription', address })),
  ];
}

function endLoginsWhere(
  state: ChatState,
  { index, session, devices }: Readonly<Account>,
  because: LoggedOutBecause,
  ends: (holder: Holder) => boolean,
): Change[] {
  const changes: Change[] = [];
  if (session !== null) {
    const holder =
      session.kind === 'client' ? state.clients.get(session.client) : state.connection(session.at);
    if (holder !== undefined && ends(holder)) changes.push({ kind: 'endSession', account: index, because });
  }

  for (const client of devices) {
    const holder = state.clients.get(client);
    if (holder !== undefined && ends(holder)) changes.push({ kind: 'endDeviceLogin', client, because });
  }
  return changes;
}
