/*
 * The forms with which a user who is signed in signs in again: before the login expires, for an app password,
 * and to turn the second factor on or off.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import { answerText, locale, say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { ChatProps } from '../session/chat-session.ts';
import type { CodeUse } from '../session/code-prompt.ts';
import { fetchPageSetting, isSsoRequiredOfAll, ssoProviderName } from '../session/page-parameters.ts';
import type { SsoPurpose } from '../session/sso-login.ts';
import { FormActions } from '../ui/dialog-parts.tsx';
import { Problem } from '../ui/elements.tsx';
import { hasUsablePassword, useCurrentPassword } from './current-password.tsx';
import { LinkForm, SsoButton } from './single-sign-on.tsx';

const signsInByPassword = (state: ChatState): boolean => hasUsablePassword(state) && !isSsoRequiredOfAll();

interface FormProps extends ChatProps {
  readonly onDone: () => void;
}

const SUBMIT_LABELS = { otp: 'signIn', enrol: 'setUp', unenrol: 'turnOff' } as const;

function PasswordSignIn({ state, session, use, onDone }: FormProps & { readonly use: CodeUse }): JSX.Element {
  const password = useCurrentPassword({ state, session });
  const [problem, setProblem] = useState('');

  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (password.isBusy) return;

    setProblem('');
    const outcome = await password.run(async (typed) =>
      use === 'enrol' && typed === ''
        ? { kind: 'refused', why: answerText('needs-password') ?? '' }
        : session.signInAgain(`0|${state.account?.id}${typed && `|${typed}`}`, use),
    );
    if (outcome.kind === 'done') onDone();
    else setProblem(outcome.why);
  };

  return (
    <form class="passwords" onSubmit={(event) => void submit(event)}>
      {password.field}
      <Problem text={problem} />
      <FormActions label={say(SUBMIT_LABELS[use])} isBusy={password.isBusy} />
    </form>
  );
}

/** Offers each way in that the account has. Single sign-on leaves the page, and continues with `purpose`. */
export function SignInAgain({
  purpose,
  ...props
}: FormProps & { readonly purpose?: SsoPurpose }): JSX.Element {
  const provider = ssoProviderName();
  const { isSsoLinked } = props.state.ownAccount;
  const hasPassword = signsInByPassword(props.state);

  return (
    <>
      {hasPassword && <PasswordSignIn {...props} use="otp" />}
      {provider !== null && isSsoLinked && (
        <SsoButton provider={provider} variant="plain" purpose={purpose} />
      )}
      {provider !== null && !isSsoLinked && !hasPassword && (
        <LinkForm {...props} provider={provider} purpose={purpose} />
      )}
    </>
  );
}

/** Turns the second factor on and off. */
export function FactorSettings(props: FormProps): JSX.Element | null {
  const { hasFactor, isFactorRequired, isSsoLinked } = props.state.ownAccount;
  const provider = ssoProviderName();
  const hasPassword = signsInByPassword(props.state);
  if (!hasFactor && !hasPassword) return null;

  const mustStay = hasFactor && isFactorRequired;
  return (
    <details>
      <summary>{say('secondFactor')}</summary>
      <div class="passwords">
        <p role="status">{say(hasFactor ? 'factorIsOn' : 'factorIsOff')}</p>
        <p class="soft">{say(hasFactor ? 'lostPhone' : 'factorEndsLogins')}</p>
        {provider !== null && isSsoLinked && <p class="soft">{say('ssoNeedsNoCode', { name: provider })}</p>}
        {mustStay && <p class="notice">{answerText('factor-required')}</p>}
        {!mustStay && !hasPassword && provider !== null && isSsoLinked && (
          <SsoButton provider={provider} label={say('turnOff')} purpose={{ kind: 'unenrol', name: '' }} />
        )}
      </div>
      {!mustStay && hasPassword && <PasswordSignIn {...props} use={hasFactor ? 'unenrol' : 'enrol'} />}
    </details>
  );
}

/** If logins last only a day, a day's warning would never go away. */
const SHORT_WARNING_MS = 6 * HOUR_MS;

/** Warns in the last day of a login that `loginDays` ends, and offers to sign in again. */
export function ExpiryReminder({ state, session }: ChatProps): JSX.Element | null {
  const { loginExpiry } = state.ownAccount;
  const [isAsking, setIsAsking] = useState(false);

  // One long timer would be late after the computer has slept.
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), MINUTE_MS);
    return () => clearInterval(timer);
  }, []);

  const leftMs = Date.parse(loginExpiry) - Date.now();
  const isLastDay = leftMs < DAY_MS;
  const [warningMs, setWarningMs] = useState(SHORT_WARNING_MS);
  useEffect(() => {
    if (isLastDay)
      void fetchPageSetting('login-days').then((it) => setWarningMs(it === '1' ? SHORT_WARNING_MS : DAY_MS));
  }, [isLastDay, loginExpiry]);
  if (!isLastDay || leftMs > warningMs) return null;

  const format = { weekday: 'long', hour: 'numeric', minute: '2-digit' } as const;
  return (
    <>
      <button
        class="button primary"
        type="button"
        aria-expanded={isAsking}
        onClick={() => setIsAsking(!isAsking)}
      >
        {say('loginEnds', { time: new Date(loginExpiry).toLocaleString(locale, format) })}
      </button>
      {isAsking && <SignInAgain state={state} session={session} onDone={() => setIsAsking(false)} />}
    </>
  );
}
