/*
 * The components for single sign-on (SSO) through an OpenID Connect provider. An SSO login is valid for a
 * limited time, and the user renews it by signing in at the provider again.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { DAY_MS } from '../../../base/units.ts';
import { Button } from '../../shared/controls.tsx';
import { daysAgo } from '../i18n/dates.ts';
import { say, locale } from '../i18n/say.ts';
import type { OwnAccount } from '../model/chat-state.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { pageSetting, ssoProviderName } from '../session/page-parameters.ts';
import { hasSsoPromptFailed, redirectToProvider, type SsoPurpose } from '../session/sso-login.ts';
import { useStore } from '../session/store.ts';
import { Icon } from '../ui/elements.tsx';
import { signOnResult } from './return-from-provider.tsx';

interface SsoButtonProps {
  /** The display name of the single sign-on provider. */
  readonly provider: string;
  readonly variant?: 'plain' | 'primary';
  /** Replaces the default label. */
  readonly label?: string;
  readonly purpose?: SsoPurpose | undefined;
}

/** Starts single sign-on. The provider redirects the browser back to this page. */
export function SsoButton({ provider, variant = 'primary', label, purpose }: SsoButtonProps): JSX.Element {
  const [isRedirecting, setIsRedirecting] = useState(false);
  const [skipsPrompt, setSkipsPrompt] = useState(false);
  // The browser may restore the page from its back/forward cache with the old state.
  useEffect(() => {
    const onPageShow = (): void => setIsRedirecting(false);
    addEventListener('pageshow', onPageShow);
    return () => removeEventListener('pageshow', onPageShow);
  }, []);

  if (!isSecureContext) return <p class="soft">{say('ssoInsecure', { name: provider })}</p>;
  const startLogin = (): void => {
    setIsRedirecting(true);
    void redirectToProvider({ skipsPrompt }, purpose);
  };
  return (
    <>
      <Button variant={variant} disabled={isRedirecting} onClick={startLogin}>
        {label ?? say('signInWith', { name: provider })}
      </Button>
      {!isRedirecting && <SkipPrompt provider={provider} isChecked={skipsPrompt} onChange={setSkipsPrompt} />}
    </>
  );
}

interface SkipPromptProps {
  readonly provider: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}

/**
 * Offers to leave out the prompt for an account, after an attempt with it has failed. A provider that refuses
 * prompts would otherwise lock this browser out. The choice is not saved, so the next user gets a prompt.
 */
function SkipPrompt({ provider, isChecked, onChange }: SkipPromptProps): JSX.Element | null {
  const [isOffered] = useState(hasSsoPromptFailed);
  if (!isOffered) return null;

  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      {say('skipSsoPrompt', { name: provider })}
    </label>
  );
}

interface ProviderProps extends ChatProps {
  /** The display name of the single sign-on provider. */
  readonly provider: string;
}

/** The user's single sign-on settings. */
export function SsoSettings({ state, session, provider }: ProviderProps): JSX.Element {
  const { ssoExpiry: expiry } = state.ownAccount;
  const day = new Date(expiry || 0).toLocaleDateString(locale, { day: 'numeric', month: 'long' });

  // Devices get no notice when an operator unlinks the account.
  useEffect(() => void session.lists.loadOwnAccount(), [session]);

  return (
    <details>
      <summary>{say('signInWith', { name: provider })}</summary>
      <div class="passwords">
        <p class="soft">
          {expiry === '' ? say('ssoOffer', { name: provider }) : say('ssoUntil', { name: provider, day })}
        </p>
        {expiry === '' && pageSetting('sso') !== null && <p class="notice">{say('linkEndsPassword')}</p>}
        <SsoButton provider={provider} variant="plain" />
      </div>
    </details>
  );
}

const REMINDER_LEAD_MS = 7 * DAY_MS;

/**
 * Whether the single sign-on should be renewed: in its last week, or in the last quarter of its lifetime if
 * that is shorter.
 */
function isRenewalDue({ lastSsoLogin, ssoExpiry }: OwnAccount): boolean {
  const untilMs = Date.parse(ssoExpiry);
  return Date.now() > untilMs - Math.min(REMINDER_LEAD_MS, (untilMs - Date.parse(lastSsoLogin)) / 4);
}

/** Reminds a signed-in user to renew the single sign-on before it expires, and shows the outcome. */
export function SsoReminder({ state }: Pick<ChatProps, 'state'>): JSX.Element | null {
  const result = useStore(signOnResult);
  const provider = ssoProviderName();
  if (provider === null) return null;

  const isDue = isRenewalDue(state.ownAccount);
  const label = isDue
    ? say('signInAgain', { name: provider, day: deadlineText(state.ownAccount.ssoExpiry) })
    : say('signInWith', { name: provider });
  return (
    <>
      <div role="status">
        {result !== null && result.text !== '' && (
          <button
            class={`notice closes ${result.kind}`}
            type="button"
            onClick={() => signOnResult.change(() => null)}
          >
            {result.text}
            <Icon name="close" />
            <span class="for-readers">{say('close')}</span>
          </button>
        )}
      </div>
      {(isDue || result?.isTicketExpired === true) && <SsoButton provider={provider} label={label} />}
    </>
  );
}

/**
 * Formats a deadline: `14:30` for today, `Friday` within the next six days, and `Friday, 25 December` after
 * that.
 */
function deadlineText(time: string, now = new Date()): string {
  const daysLeft = -daysAgo(time, now);
  const format = (options: Intl.DateTimeFormatOptions) => new Date(time).toLocaleString(locale, options);
  if (daysLeft < 1) return format({ hour: 'numeric', minute: '2-digit' });
  return format(daysLeft < 7 ? { weekday: 'long' } : { weekday: 'long', day: 'numeric', month: 'long' });
}
