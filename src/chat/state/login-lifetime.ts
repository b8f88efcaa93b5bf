/* The shared setting `loginDays`, which ends logins some time after their sign-in. */

import { DAY_MS } from '../../base/units.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import type { Client, Connection } from './records.ts';
import { SHARED } from './settings-and-hooks.ts';
import type { SignIn } from './sign-ins.ts';

export const LOGIN_DAYS = 'loginDays';
/** The setting that holds the cluster time at which `loginDays` was switched on. */
export const LIFETIME_START = 'loginDays.since';

/** Parses the stored setting. The result is 0 if logins have no lifetime. */
export const loginDaysIn = (json = ''): number => (/^\d{1,3}$/.test(json) ? Number(json) : 0);

export const loginDaysOf = ({ settings, rules }: ChatState): number =>
  rules < VERSION_WITH.loginLifetimes ? 0 : loginDaysIn(settings.get(SHARED + LOGIN_DAYS)?.value);

/** The cluster time at which all that comes from this sign-in ends. It can be infinite. */
export function deadlineOf(state: ChatState, signIn: SignIn | null): number {
  const days = loginDaysOf(state);
  if (days === 0) return Infinity;

  const switchedOnMs = Number(state.settings.get(LIFETIME_START)?.value ?? 0);
  return Math.max(signIn?.atMs ?? 0, switchedOnMs) + days * DAY_MS;
}

export const isTooOld = (state: ChatState, signIn: SignIn | null): boolean =>
  deadlineOf(state, signIn) <= state.atMs;

/** What holds a login: a client, or a connection without one. */
export type LoginHolder = Readonly<Client> | Readonly<Connection>;

/** Whether `loginDays` applies to the login. It spares those that show a password at each connection. */
export function hasLifetime(holder: LoginHolder): boolean {
  const { account, app, signIn } = holder;
  if (account === null || app !== '') return false;

  return 'key' in holder ? signIn?.by !== 'irc' : signIn?.isInherited === true;
}

/** The cluster time at which a login ends. It can be infinite. */
export const deadlineOfLogin = (state: ChatState, holder: LoginHolder | undefined): number =>
  holder !== undefined && hasLifetime(holder) ? deadlineOf(state, holder.signIn) : Infinity;
