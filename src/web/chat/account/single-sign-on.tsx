import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { redirectToProvider } from '../session/sso-login.ts';

interface SsoButtonProps {
  /** The display name of the single sign-on provider. */
  readonly provider: string;
  readonly variant?: 'plain' | 'primary';
  /** Replaces the default label. */
  readonly label?: string;
}

/** Starts single sign-on. The provider redirects the browser back to this page. */
export function SsoButton({ provider, variant = 'primary', label }: SsoButtonProps): JSX.Element {
  const [isLeaving, setIsLeaving] = useState(false);
  // The browser may restore the page from its back/forward cache with the old state.
  useEffect(() => {
    const onPageShow = (): void => setIsLeaving(false);
    addEventListener('pageshow', onPageShow);
    return () => removeEventListener('pageshow', onPageShow);
  }, []);
  if (!isSecureContext) return <p class="soft">{say('ssoInsecure', { name: provider })}</p>;
  const startLogin = (): void => {
    setIsLeaving(true);
    void redirectToProvider();
  };
  return (
    <Button variant={variant} disabled={isLeaving} onClick={startLogin}>
      {label ?? say('signInWith', { name: provider })}
    </Button>
  );
}
