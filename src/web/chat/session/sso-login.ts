/*
 * The browser's side of single sign-on (SSO). The page redirects to the identity provider, and the browser
 * returns with a login ticket in the URL.
 */

import { newSecretCode } from '../../../client/saved-state.ts';
import type { ChatSession, SignInOutcome } from './chat-session.ts';
import { browserStorage } from './device-storage.ts';
import { saveLink, takeSsoTicket } from './page-parameters.ts';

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
export async function redirectToProvider({ skipsPrompt }: { readonly skipsPrompt: boolean }): Promise<void> {
  const code = newSecretCode();
  sessionStorage.setItem(CODE_KEY, code);
  saveLink();

  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(code)));
  const base64 = btoa(String.fromCharCode(...hash));

  // Every attempt counts as failed until it succeeds. A user who is refused can then choose another account.
  const storage = browserStorage('localStorage');
  const isPromptDue = storage.getItem(PROMPT_KEY) !== null;
  storage.setItem(PROMPT_KEY, isPromptDue ? TRIED : 'yes');

  const promptParameter = isPromptDue && !skipsPrompt ? '&ask=who' : '';
  location.assign(
    `/login?for=${base64.replaceAll('+', '-').replaceAll('/', '_').replace(/=$/, '')}${promptParameter}`,
  );
}

/**
 * Completes single sign-on. The `vouch` command logs in with the ticket that the browser returned with, and
 * this tab's code. If either is missing, it sends `none`, which the server refuses.
 */
export async function completeSsoLogin(session: ChatSession): Promise<SignInOutcome> {
  const code = sessionStorage.getItem(CODE_KEY) ?? 'none';
  sessionStorage.removeItem(CODE_KEY);
  const outcome = await session.loginWith(`vouch|${takeSsoTicket() ?? 'none'}|${code}`);
  if (outcome.kind !== 'refused') forceSsoPrompt(false);
  return outcome;
}
