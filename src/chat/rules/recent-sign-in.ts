/*
 * Somebody at an unattended browser must not open another way into its account, or delete it. So creating an
 * app password, changing the email address, linking single sign-on and deleting need a recent sign-in.
 */

import { MINUTE_MS } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isSsoRequiredOfAll } from '../state/login-and-mail.ts';
import { loginDaysOf } from '../state/login-lifetime.ts';
import { VERSION_WITH } from '../version-table.ts';
import { refuse, type CommandSource, type Decision } from './command.ts';
import { refuseIfSsoRequired, signInOf } from './logins.ts';
import { refuseWithoutCode } from './second-factors.ts';

const RECENT_MINUTES = 10;

/** For each change, its refusal, and the first version that can refuse it. */
const GUARDS = {
  app: { refusal: 'sign-in-again', sinceVersion: VERSION_WITH.loginSettings },
  address: { refusal: 'mail-needs-sign-in', sinceVersion: VERSION_WITH.guardedAddresses },
  link: { refusal: 'link-needs-sign-in', sinceVersion: VERSION_WITH.recentSignIns },
  deletion: { refusal: 'delete-needs-sign-in', sinceVersion: VERSION_WITH.recentSignIns },
} as const;

/** The refusal of a change to the caller's own account at this cluster time; null if it is allowed. */
export function refuseWithoutRecentSignIn(
  state: ChatState,
  source: CommandSource,
  change: keyof typeof GUARDS,
  nowMs = state.atMs,
): Decision<never> | null {
  const { refusal, sinceVersion } = GUARDS[change];
  const { login: account, connection } = source;
  if (state.rules < sinceVersion || account === null || !needsRecentSignIn(state, account)) return null;

  const isRecent = (atMs: number): boolean => nowMs - atMs <= RECENT_MINUTES * MINUTE_MS;

  // An inherited sign-in, such as one by a login code, was passed on without asking for a password.
  const signIn = signInOf(source);
  if (signIn !== null && !signIn.isInherited && isRecent(signIn.atMs)) return null;

  // The user may also have repeated their password with `verify`. That counts if it alone would sign them in.
  const verified = connection?.verified;
  if (verified?.account === account && isRecent(verified.atMs) && isPasswordEnough(state, account))
    return null;

  return refuse(refusal, '', RECENT_MINUTES);
}

function needsRecentSignIn(state: ChatState, account: AccountIndex): boolean {
  // Older rules asked only if logins expire, or if the account has a second factor.
  if (state.rules < VERSION_WITH.recentSignIns)
    return loginDaysOf(state) !== 0 || state.secondFactors.has(account);

  // An account that needs no password has nothing to prove. Accounts of single sign-on and bots are not
  // exempt, because they have a hash, although no password matches it.
  return state.accounts.get(account)?.passwordHash !== null;
}

/** Whether the account can sign in without single sign-on, and without a second factor. */
const isPasswordEnough = (state: ChatState, account: AccountIndex): boolean =>
  !isSsoRequiredOfAll(state) &&
  refuseIfSsoRequired(state, state.people.personOf(account)) === null &&
  refuseWithoutCode(state, account, '') === null;
