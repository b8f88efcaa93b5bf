import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { newSecretCode } from '../../../client/saved-state.ts';
import { Button } from '../../shared/controls.tsx';
import type { ChatSession, SignInOutcome } from '../session/chat-session.ts';
import { browserStorage } from '../session/device-storage.ts';
import { say } from '../words/say.ts';
import { pageSetting, takeSsoTicket } from './arrival.ts';

/** Storage key for the tab's code while the browser is at the provider. A ticket is only valid with this code. */
const CODE = 'conclave.company-code';

/** Set from a sign-out until the next single sign-on. The provider still knows the last user, and would sign them in without a question. */
const ASK = 'conclave.ask-who';

export function forceSsoPrompt(isWanted: boolean): void {
  const storage = browserStorage('localStorage');
  if (isWanted) storage.setItem(ASK, 'yes');
  else storage.removeItem(ASK);
}

/** The display name of the single sign-on provider; null if there is none. */
export const ssoProviderName = (): string | null => pageSetting('company');

interface CompanyButtonProps {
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
