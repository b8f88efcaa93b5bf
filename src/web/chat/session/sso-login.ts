/*
 * The browser's side of single sign-on (SSO). The page redirects to the identity provider, and the browser
 * returns with a login ticket in the URL.
 */

import { signOnCodeWith } from '../../../chat/text/invitation-link.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { newSecretCode } from '../../../client/saved-state.ts';
import type { ChatSession, SignInOutcome } from './chat-session.ts';
import { browserStorage } from './device-storage.ts';
import { invitationLink, saveLink, takeSsoTicket } from './page-parameters.ts';
import { Store } from './store.ts';

/**
 * Storage key for a random code that ties a single sign-on to this tab. The login ticket that the browser
 * returns with is only valid with this code.
 */
const CODE_KEY = 'conclave.company-code';

/**
 * Storage key that is set from a sign-out or a failed attempt until a single sign-on succeeds. Without it,
 * the provider would choose its last user again. Its value is `TRIED` once a prompt has been requested.
 */
const PROMPT_KEY = 'conclave.ask-who';
const TRIED = 'tried';

/** Storage key for the purpose of this tab's last single sign-on, as `KIND|SUBJECT`. */
const PURPOSE_KEY = 'conclave.sso-purpose';

/** The command that follows a single sign-on. */
export interface SsoPurpose {
  readonly kind: 'link' | 'app' | 'mail' | 'unenrol' | 'delete';
  /** The account to link, the name of the app password, or the email address. */
  readonly subject?: string;
}

/** The subject of the last single sign-on's purpose; null if it had no purpose of this kind. */
export function ssoSubject(kind: SsoPurpose['kind']): string | null {
  const stored = browserStorage('sessionStorage').getItem(PURPOSE_KEY) ?? '';
  return stored.startsWith(`${kind}|`) ? stored.slice(kind.length + 1) : null;
}

export const forgetSsoPurpose = (): void => browserStorage('sessionStorage').removeItem(PURPOSE_KEY);

/** The name of the app password for which the user has just signed in again; null if there is none. */
export const pendingAppName = new Store<string | null>(null);

/** The email address for which the user has just signed in again. An empty one removes the address. */
export const pendingAddress = new Store<string | null>(null);

/** Whether the user has just signed in again to delete their account. */
export const isDeletionPending = new Store(false);

/** Whether a single sign-on with a prompt has begun, and has not succeeded. */
export const hasSsoPromptFailed = (): boolean => browserStorage('localStorage').getItem(PROMPT_KEY) === TRIED;

/** Sets whether the next single sign-on makes the provider prompt for an account. */
export function forceSsoPrompt(isWanted: boolean): void {
  const storage = browserStorage('localStorage');
  if (isWanted) storage.setItem(PROMPT_KEY, 'yes');
  else storage.removeItem(PROMPT_KEY);
}

/**
 * Redirects to the login route with the SHA-256 hash of a new code, in base64url. The code itself stays in
 * this tab.
 */
export async function redirectToProvider(
  { skipsPrompt }: { readonly skipsPrompt: boolean },
  purpose?: SsoPurpose,
): Promise<void> {
  const code = signOnCodeWith(newSecretCode(), invitationLink.value);
  sessionStorage.setItem(CODE_KEY, code);
  if (purpose === undefined) forgetSsoPurpose();
  else sessionStorage.setItem(PURPOSE_KEY, `${purpose.kind}|${purpose.subject ?? ''}`);
  saveLink();

  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(code)));
  const base64 = btoa(String.fromCharCode(...hash));

  // Every attempt counts as failed until it succeeds. A user who is refused can then choose another account.
  const storage = browserStorage('localStorage');
  // A change of the account must not rely on a session that an unattended browser has at the provider.
  const changesAccount = purpose !== undefined && purpose.kind !== 'link';
  const isPromptDue = changesAccount || storage.getItem(PROMPT_KEY) !== null;
  storage.setItem(PROMPT_KEY, isPromptDue ? TRIED : 'yes');

  const promptParameter = isPromptDue && !skipsPrompt ? '&ask=who' : '';
  location.assign(
    `/login?for=${base64.replaceAll('+', '-').replaceAll('/', '_').replace(/=$/, '')}${promptParameter}`,
  );
}

/** The ticket that the browser returned with, and this tab's code. */
export type SsoProof = readonly [ticket: string, code: string];

/** Returns the proof only once. A missing part is `none`, which the server refuses. */
export function takeSsoProof(): SsoProof {
  const code = sessionStorage.getItem(CODE_KEY) ?? 'none';
  sessionStorage.removeItem(CODE_KEY);
  return [takeSsoTicket() ?? 'none', code];
}

/** Completes single sign-on. With the password of the account that is signed in, it links that account. */
export async function completeSsoLogin(
  session: ChatSession,
  proof = takeSsoProof(),
  password?: string,
): Promise<SignInOutcome> {
  const { account } = session.state.value;
  const [appName, address] = [ssoSubject('app'), ssoSubject('mail')];
  const unenrols = account !== null && ssoSubject('unenrol') !== null;
  const deletes = ssoSubject('delete') !== null;
  forgetSsoPurpose();

  const line =
    password === undefined
      ? requestLine('vouch', ...proof)
      : requestLine('link', ...proof, account?.id ?? '', password);
  const outcome = await (unenrols ? session.signInAgain(line, 'unenrol') : session.loginWith(line));
  if (outcome.kind === 'refused') return outcome;

  forceSsoPrompt(false);
  if (account?.id !== session.state.value.account?.id) return outcome;

  pendingAppName.change(() => appName);
  pendingAddress.change(() => address);
  isDeletionPending.change(() => deletes);
  return outcome;
}
