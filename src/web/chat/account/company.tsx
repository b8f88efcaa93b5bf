import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { newSecretCode } from '../../../client/saved-state.ts';
import { Button } from '../../shared/controls.tsx';
import type { ChatSession, SignInOutcome } from '../session/chat-session.ts';
import { browserStorage } from '../session/device-storage.ts';
import { say } from '../words/say.ts';
import { pageSetting, takeSsoTicket } from './arrival.ts';

/** Storage key for a random code that ties a single sign-on to this tab. The ticket that the browser returns with is only valid with this code. */
const CODE = 'conclave.company-code';

/** Storage key that is set from a sign-out until the next single sign-on. Without it, the provider would sign the last user in again without a prompt. */
const ASK = 'conclave.ask-who';

/** Sets whether the next single sign-on makes the provider prompt for an account. */
export function forceSsoPrompt(isWanted: boolean): void {
  const storage = browserStorage('localStorage');
  if (isWanted) storage.setItem(ASK, 'yes');
  else storage.removeItem(ASK);
}

/** The display name of the single sign-on provider; null if there is none. */
export const ssoProviderName = (): string | null => pageSetting('company');

interface CompanyButtonProps {
  /** The display name of the single sign-on provider. */
  readonly company: string;
  readonly look?: 'plain' | 'primary';
  /** Replaces the default label. */
  readonly says?: string;
}

/** Starts single sign-on. The provider redirects the browser back to this page. */
export function CompanyButton({ company, look = 'primary', says }: CompanyButtonProps): JSX.Element {
  const [isLeaving, setIsLeaving] = useState(false);
  // The browser may restore the page from its back/forward cache with the old state.
  useEffect(() => {
    const back = (): void => setIsLeaving(false);
    addEventListener('pageshow', back);
    return () => removeEventListener('pageshow', back);
  }, []);
  if (!isSecureContext) return <p class="soft">{say('companyInsecure', { name: company })}</p>;
  const leave = (): void => {
    setIsLeaving(true);
    void leaveForCompany();
  };
  return (
    <Button look={look} disabled={isLeaving} onClick={leave}>
      {says ?? say('signInWith', { name: company })}
    </Button>
  );
}

/** Redirects to the login route with the SHA-256 hash of a new code, in base64url. The code itself stays in this tab. */
async function leaveForCompany(): Promise<void> {
  const code = newSecretCode();
  sessionStorage.setItem(CODE, code);
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(code)));
  const text = btoa(String.fromCharCode(...hash));
  const ask = browserStorage('localStorage').getItem(ASK) === null ? '' : '&ask=who';
  location.assign(`/login?for=${text.replaceAll('+', '-').replaceAll('/', '_').replace(/=$/, '')}${ask}`);
}

/** Completes single sign-on with the ticket that the browser returned with. */
export async function completeSsoLogin(session: ChatSession): Promise<SignInOutcome> {
  const code = sessionStorage.getItem(CODE) ?? 'none';
  sessionStorage.removeItem(CODE);
  const outcome = await session.enter(`vouch|${takeSsoTicket() ?? 'none'}|${code}`);
  if (outcome.kind !== 'refused') forceSsoPrompt(false);
  return outcome;
}
