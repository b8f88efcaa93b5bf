/*
 * The check that every way into an account passes, from version 11 on. It applies `sso require all` and the
 * second factor, and records the sign-in. `versions.ts` runs it on the decision of a command's own rule, so
 * the password or link is already known to be right, and a refusal here discards all that rule's changes.
 *
 * It also keeps guests off IRC, whose commands show all users and rooms.
 *
 * It recognizes a login by its result. So a new way in needs a code, unless this file exempts it.
 */

import type { CommandBody } from './commands/index.ts';
import type { AccountIndex } from './ids.ts';
import { isRefusal, refuse, type CommandSource, type Decision } from './rules/command.ts';
import { endLogins } from './rules/end-logins.ts';
import { oldSignInOf, refuseOpenAccount, refuseUnlinkedPassword } from './rules/logins.ts';
import {
  enrol,
  refuseWithoutCode,
  spendCode,
  type FactorFields,
  type FactorProof,
} from './rules/second-factors.ts';
import type { Change } from './state/changes/change.ts';
import type { ChatState } from './state/chat-state.ts';
import { isGuest } from './state/guests.ts';
import { isSsoRequiredOfAll, providerOf } from './state/login-and-mail.ts';
import { isTooOld } from './state/login-lifetime.ts';
import { findAccount } from './state/people.ts';
import { newSignInMs } from './state/sign-in-list.ts';
import type { SignIn } from './state/sign-ins.ts';
import { isLinked } from './state/sso-links.ts';
import { VERSION_WITH } from './version-table.ts';

/** A command that would log in. Its account may be about to be created. */
interface Attempt {
  readonly body: CommandBody;
  readonly account: AccountIndex;
  readonly name: string;
  readonly proof: FactorProof | undefined;
  readonly isDateUnsettled: boolean | undefined;
  readonly oldCode: string | undefined;
}

/** A refusal, or the change to the account's factor. Null lets the attempt pass without a change. */
type Verdict = Decision<never> | Change | null;

/** Returns the decision with the changes of its sign-in, or a refusal. */
export function checkSignIn(
  state: ChatState,
  source: CommandSource,
  body: CommandBody,
  decision: Decision,
): Decision {
  const { result } = decision;
  if (result.kind !== 'logged-in' && result.kind !== 'created') return decision;
  const existing = findAccount(state, result.name);
  const account = existing?.index ?? state.nextAccount;

  if (body.kind === 'attach' && isGuest(state, account)) return refuse('guest-on-irc', '');

  // An app password and a login code come from an earlier sign-in.
  if (body.kind === 'log-in-app') return decision;
  if (body.kind === 'enter' && existing !== undefined) {
    const { atMs, by } = state.people.personOf(account).loginCodeSignIn ?? oldSignInOf(existing);
    const signIn: SignIn = { atMs, by: by === 'irc' ? 'password' : by, isInherited: true };
    if (isTooOld(state, signIn)) return refuse('no-pass', '');
    return { result, changes: [...decision.changes, { kind: 'setSignIn', at: source.at, signIn }] };
  }

  const { factor: proof, isDateUnsettled, oldCode }: FactorFields = 'factor' in body ? body : {};
  const attempt = { body, account, name: result.name, proof, isDateUnsettled, oldCode };
  const isOnlySignOn = body.kind === 'vouch' && body.owner === undefined;
  const verdict = isOnlySignOn ? checkSignOn(state, source, attempt) : checkPassword(state, attempt);
  if (verdict !== null && isRefusal(verdict)) return verdict;

  // The other logins end first, because an account has only one session, which the decision may begin.
  const isEnrolling = existing !== undefined && attempt.proof?.use === 'enrol';
  const atMs = state.rules >= VERSION_WITH.signInLists ? newSignInMs(state, existing) : state.atMs;
  const isInherited = isOnlySignOn && body.isSessionReused === true;
  const signIn = { atMs, by: methodOf(body), isInherited };
  return {
    result,
    changes: [
      ...(isEnrolling ? endLogins(state, existing, 'second-factor', source) : []),
      ...decision.changes,
      ...(verdict === null ? [] : [verdict]),
      { kind: 'setSignIn', at: source.at, signIn },
    ],
  };
}

function methodOf({ kind }: CommandBody): SignIn['by'] {
  if (kind === 'vouch') return 'sso';
  return kind === 'attach' ? 'irc' : 'password';
}

/** Checks a single sign-on. The provider's own factor counts, but only once the account is linked. */
function checkSignOn(state: ChatState, source: CommandSource, attempt: Attempt): Verdict {
  const { account, proof } = attempt;
  const factor = state.secondFactors.get(account);

  // A node accepts an older ticket together with a code, so that code must be checked.
  if (proof !== undefined)
    return factor === undefined || proof.use === 'enrol'
      ? refuse('no-ticket', '')
      : spendCode(state, factor, proof, attempt);

  const person = state.people.personOf(account);
  if (isLinked(state, person)) return null;
  if (factor !== undefined) return refuse('code-needed', '');

  const isFoundByAddress = source.login !== account;
  return isFoundByAddress && person.hasLostFactor ? refuse('lost-factor', '') : null;
}

/** Checks any other way in, such as a password, an emailed link or a sign-up. */
function checkPassword(state: ChatState, attempt: Attempt): Verdict {
  const { body, account, name, proof } = attempt;

  const passwordHash = 'passwordHash' in body ? body.passwordHash : state.accounts.get(account)?.passwordHash;
  if (passwordHash === null)
    return proof?.use === 'enrol' ? refuse('needs-password', '') : refuseOpenAccount(state);

  const ssoRefusal = refuseIfSsoIsForAll(state, body);
  if (ssoRefusal !== null) return ssoRefusal;
  if (body.kind === 'renew-password' && state.people.personOf(account).hasLostFactor)
    return refuse('lost-factor', '');

  if (proof?.use === 'enrol') return enrol(state, account, proof, attempt);
  const factor = state.secondFactors.get(account);
  return factor === undefined || proof === undefined
    ? refuseWithoutCode(state, account, name)
    : spendCode(state, factor, proof, attempt);
}

/** Under `sso require all`, a password only links its account. A one-time password still works. */
function refuseIfSsoIsForAll(state: ChatState, { kind }: CommandBody): Decision<never> | null {
  if (!isSsoRequiredOfAll(state) || kind === 'vouch' || kind === 'choose-password') return null;

  const hasAccountsPassword = kind === 'login' || kind === 'attach';
  return hasAccountsPassword
    ? refuseUnlinkedPassword(state)
    : refuse('sso-only', providerOf(state)?.name ?? '');
}
