/*
 * All the ways in which the rules end access to an account. A login leaves more behind than itself: a login
 * code, push subscriptions, app passwords and emailed links. `ways-out.test.ts` has the
 * table of what each way ends. `logins.ts` explains sessions and devices.
 */

import { DAY_MS } from '../../base/units.ts';
import type { AccountIndex, ClientKey } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { deadlineOf, hasLifetime, loginDaysOf, type LoginHolder } from '../state/login-lifetime.ts';
import { nameKey, type Person } from '../state/people.ts';
import { sameConnection, type Account, type LoggedOutBecause } from '../state/records.ts';
import { requiresFactor, type FactorPolicy } from '../state/second-factors.ts';
import type { Subscription } from '../state/settings-and-hooks.ts';
import { UNDATED_PREFIX, signInIdOf, type ListedSignIn } from '../state/sign-in-list.ts';
import type { SignIn } from '../state/sign-ins.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { CommandSource } from './command.ts';
import { oldSignInOf } from './logins.ts';
import { isLinked } from '../state/sso-links.ts';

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
  const continues = (it: LoginHolder): boolean =>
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

/** Ends all logins of an account whose devices are no longer trusted. */
export function revokeLogins(state: ChatState, account: Readonly<Account>): readonly Change[] {
  if (state.rules < VERSION_WITH.revokedLogins) return endLogins(state, account, 'operator', null);

  return [
    { kind: 'restateLogouts', account: account.index, because: 'revoked' },
    ...endLogins(state, account, 'revoked', null),
  ];
}

/**
 * Voids the emailed links when an address is set or removed. A link to an earlier or mistyped address could
 * otherwise still reset the password, or replace the address.
 */
export const endLinksToOtherAddresses = (state: ChatState, account: AccountIndex): readonly Change[] =>
  state.rules < VERSION_WITH.guardedAddresses ? [] : [{ kind: 'voidEmailedLinks', account }];

/** Revokes an app password, and ends the logins that used it. */
export const revokeAppPassword = (
  state: ChatState,
  account: Readonly<Account>,
  name: string,
): readonly Change[] => [
  { kind: 'dropAppPassword', account: account.index, name },
  ...endLoginsWhere(state, account, 'password', ({ app }) => nameKey(app) === nameKey(name)),
];

/** Ends one sign-in, with all that it has left behind except the app passwords that it has created. */
export function endSignIn(
  state: ChatState,
  account: Readonly<Account>,
  { id, by, label }: ListedSignIn,
): readonly Change[] {
  if (by === 'app') return revokeAppPassword(state, account, label);

  // What has neither a date nor a label may belong to any undated sign-in, such as a tab that is asleep.
  const ids = by === 'unknown' ? [id, UNDATED_PREFIX] : [id];
  const ends = (it: LoginHolder | Subscription): boolean => ids.includes(signInIdOf(it));

  // The login code and emailed links all end, because they are easy to replace.
  return [
    { kind: 'voidEmailedLinks', account: account.index },
    { kind: 'dropLoginCode', account: account.index },
    ...state.subscriptionsOf.of(account.index).filter(ends).map(dropSubscription),
    ...endLoginsWhere(state, account, 'signed-out', ends),
  ];
}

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
 * passwords, and what comes from a linked sign-on, continue.
 */
export function endLoginsWithoutFactor(
  state: ChatState,
  policy: FactorPolicy,
  person: Person,
): readonly Change[] {
  const account = state.accounts.get(person.account);
  if (account === undefined || !requiresFactor(policy, person) || state.secondFactors.has(account.index))
    return [];

  const ends = (signIn: SignIn | null): boolean =>
    (signIn ?? oldSignInOf(account)).by !== 'sso' || !isLinked(state, person);

  const changes = endLoginsWhere(state, account, 'second-factor', (it) => it.app === '' && ends(it.signIn));
  changes.push(
    ...state.subscriptionsOf
      .of(account.index)
      .filter((it) => ends(it.signIn))
      .map(dropSubscription),
  );
  if (person.loginCode !== null && ends(person.loginCodeSignIn))
    changes.push({ kind: 'dropLoginCode', account: account.index });
  return changes;
}

/** The most accounts in one batch, because their connections must be notified too. */
const MAX_ACCOUNTS = 200;

/** Ends the next batch of logins and push subscriptions that `loginDays` no longer allows at this time. */
export function endOldLogins(state: ChatState, atMs: number): readonly Change[] {
  // Nothing ends before the oldest possible sign-in does. The scan below then needs only one comparison.
  if (deadlineOf(state, null) > atMs) return [];
  const cutoffMs = atMs - loginDaysOf(state) * DAY_MS;
  const isOld = ({ signIn }: { readonly signIn: SignIn | null }): boolean => (signIn?.atMs ?? 0) <= cutoffMs;
  const hasExpired = (holder: LoginHolder): boolean => isOld(holder) && hasLifetime(holder);

  const affected = new Set<AccountIndex>();
  for (const table of [state.clients, ...Array.from(state.nodes.values(), (it) => it.connections)])
    for (const holder of table.values())
      if (holder.account !== null && hasExpired(holder)) affected.add(holder.account);
  for (const subscription of state.subscriptions.values())
    if (isOld(subscription)) affected.add(subscription.account);

  // The order within the tables differs between replicas.
  const batch = [...affected].sort((a, b) => a - b).slice(0, MAX_ACCOUNTS);
  return batch
    .flatMap((index) => state.accounts.get(index) ?? [])
    .flatMap((account) => [
      ...endLoginsWhere(state, account, 'too-old', hasExpired),
      ...state.subscriptionsOf.of(account.index).filter(isOld).map(dropSubscription),
    ]);
}

const dropSubscription = ({ address }: Subscription): Change => ({ kind: 'dropSubscription', address });

function endLoginsWhere(
  state: ChatState,
  { index, session, devices }: Readonly<Account>,
  because: LoggedOutBecause,
  ends: (holder: LoginHolder) => boolean,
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
