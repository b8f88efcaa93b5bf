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
import { hasSsoTicket, pageSetting, ssoProviderName } from '../session/page-parameters.ts';
import {
  completeSsoLogin,
  hasSsoPromptFailed,
  redirectToProvider,
  ssoPurposeName,
  type SsoPurpose,
} from '../session/sso-login.ts';
import { FormActions, type StatusMessage } from '../ui/dialog-parts.tsx';
import { Icon, Problem } from '../ui/elements.tsx';
import { hasUsablePassword, useCurrentPassword } from './current-password.tsx';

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

/** Starts a single sign-on that links the account, which gives that identity a lasting way into it. */
export function LinkForm({
  state,
  session,
  provider,
  purpose,
}: ProviderProps & Pick<SsoButtonProps, 'purpose'>): JSX.Element {
  const password = useCurrentPassword({ state, session });
  const [problem, setProblem] = useState('');
  const [skipsPrompt, setSkipsPrompt] = useState(false);
  if (!isSecureContext) return <p class="soft">{say('ssoInsecure', { name: provider })}</p>;

  const link = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (password.isBusy) return;

    setProblem('');
    const outcome = await password.run(() =>
      redirectToProvider({ skipsPrompt }, purpose).then(() => ({ kind: 'done' })),
    );
    if (outcome.kind === 'refused') setProblem(outcome.why);
  };

  return (
    <form class="passwords" onSubmit={(event) => void link(event)}>
      {password.field}
      <Problem text={problem} />
      <SkipPrompt provider={provider} isChecked={skipsPrompt} onChange={setSkipsPrompt} />
      <FormActions label={say('signInWith', { name: provider })} isBusy={password.isBusy} />
    </form>
  );
}

/** The user's single sign-on settings. */
export function SsoSettings({ state, session, provider }: ProviderProps): JSX.Element {
  const { ssoExpiry: expiry, isSsoLinked } = state.ownAccount;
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
        {isSsoLinked && <SsoButton provider={provider} variant="plain" />}
      </div>
      {!isSsoLinked && <LinkForm state={state} session={session} provider={provider} />}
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

/** The button that renews the single sign-on. For an unlinked account, that would make a new link. */
function Renewal({ state, session, provider }: ProviderProps): JSX.Element {
  const [isAsking, setIsAsking] = useState(false);
  const label = isRenewalDue(state.ownAccount)
    ? say('signInAgain', { name: provider, day: deadlineText(state.ownAccount.ssoExpiry) })
    : say('signInWith', { name: provider });

  if (state.ownAccount.isSsoLinked || !hasUsablePassword(state))
    return <SsoButton provider={provider} label={label} />;

  return (
    <>
      <Button variant="primary" onClick={() => setIsAsking(!isAsking)}>
        {label}
      </Button>
      {isAsking && <LinkForm state={state} session={session} provider={provider} />}
    </>
  );
}

/** Reminds a signed-in user to renew the single sign-on before it expires, and shows the outcome. */
export function SsoReminder({ state, session }: ChatProps): JSX.Element | null {
  const [result, setResult] = useState<StatusMessage | null>(null);
  const [isTicketExpired, setIsTicketExpired] = useState(false);
  const provider = ssoProviderName();

  // A ticket in the address means that the user has just come back from the provider.
  useEffect(() => {
    if (provider === null || !hasSsoTicket()) return;
    const success =
      ssoPurposeName('unenrol') === null ? say('signedInWith', { name: provider }) : say('factorIsOff');
    void completeSsoLogin(session).then((outcome) => {
      setIsTicketExpired(outcome.kind === 'refused' && outcome.reason === 'no-ticket');
      setResult(
        outcome.kind === 'refused' ? { kind: 'refused', text: outcome.why } : { kind: 'done', text: success },
      );
    });
  }, []);

  if (provider === null) return null;
  return (
    <>
      <div role="status">
        {result !== null && result.text !== '' && (
          <button class={`notice closes ${result.kind}`} type="button" onClick={() => setResult(null)}>
            {result.text}
            <Icon name="close" />
            <span class="for-readers">{say('close')}</span>
          </button>
        )}
      </div>
      {(isRenewalDue(state.ownAccount) || (isTicketExpired && result !== null)) && (
        <Renewal state={state} session={session} provider={provider} />
      )}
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
