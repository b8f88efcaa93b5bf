/*
 * Links an account to the provider by its password, while the user is signed out. Two ways lead here:
 * - Under `sso require all`, the password alone does not sign in. The user goes to the provider, and then
 *   types the password again, because the page does not store it.
 * - The user returns from the provider with an unknown identity, and is asked whether they have an account.
 */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { accountId } from '../../../client/requests.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { ChatSession, SignInOutcome } from '../session/chat-session.ts';
import { hasSsoTicket, isSsoRequiredOfAll, ssoProviderName } from '../session/page-parameters.ts';
import {
  completeSsoLogin,
  forceSsoPrompt,
  forgetSsoPurpose,
  ssoSubject,
  takeSsoProof,
  type SsoProof,
} from '../session/sso-login.ts';
import { Field, Problem } from '../ui/elements.tsx';
import { problemWithName, type SignInState } from './sign-in-state.ts';
import { SsoButton } from './single-sign-on.tsx';

interface LinkAccountProps {
  readonly session: ChatSession;
  readonly form: SignInState;
}

export function LinkAccount({ session, form }: LinkAccountProps): JSX.Element {
  const [proof, setProof] = useState(() => (hasSsoTicket() ? takeSsoProof() : null));
  // A user who came by the password has named the account already.
  const [asksForName] = useState(() => proof !== null && ssoSubject('link') === null);
  const [isUndecided, setIsUndecided] = useState(asksForName);
  const { account } = form.parsedName;
  const provider = ssoProviderName() ?? '';

  const element = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (proof === null) element.current?.querySelector('button')?.focus();
    else if (asksForName) element.current?.querySelector('input')?.focus();
  }, [proof, isUndecided]);

  const link = async (proof: SsoProof): Promise<SignInOutcome> => {
    const nameProblem = problemWithName(form.typed.name, account);
    if (nameProblem !== null) return { kind: 'refused', why: nameProblem };

    const outcome = await session.loginWith(
      requestLine('link', ...proof, accountId(account), form.typed.password),
    );
    if (outcome.kind !== 'refused') {
      forceSsoPrompt(false);
      return outcome;
    }

    // After these two refusals, only another visit to the provider can help.
    const isTaken = outcome.reason === 'other-login';
    if (isTaken || outcome.reason === 'no-ticket') setProof(null);
    return isTaken ? { kind: 'refused', why: say('identityTaken', { name: provider }) } : outcome;
  };

  const submit = (event: Event): void => {
    event.preventDefault();
    if (proof !== null) void form.attempt(() => link(proof));
  };

  const cancel = (): void => {
    forgetSsoPurpose();
    form.switchMode('sign-in');
  };

  if (proof !== null && isUndecided) {
    // After a refusal, such as an expired ticket, the user starts again at the provider's button.
    const createAccount = async (): Promise<SignInOutcome> => {
      const outcome = await completeSsoLogin(session, proof);
      if (outcome.kind === 'refused') cancel();
      return outcome;
    };

    // No answer is highlighted or focused, so that habit does not create a second account.
    return (
      <div class="fields">
        <p role="status">{say('askIfNew', { name: provider })}</p>
        <Button disabled={form.isBusy} onClick={() => setIsUndecided(false)}>
          {say('haveAccount')}
        </Button>
        <Button disabled={form.isBusy} onClick={() => void form.attempt(createAccount)}>
          {say(form.isBusy ? 'oneMoment' : 'haveNoAccount')}
        </Button>
        <button class="as-link" type="button" onClick={cancel}>
          {say('cancel')}
        </button>
      </div>
    );
  }

  const atProvider = isSsoRequiredOfAll() ? 'linkAtProvider' : 'ssoOffer';
  const byPassword = asksForName ? 'linkByName' : 'linkByPassword';
  return (
    <form class="fields" ref={element} onSubmit={submit}>
      <p role="status">{say(proof === null ? atProvider : byPassword, { account, name: provider })}</p>
      {proof === null ? (
        <SsoButton provider={provider} purpose={{ kind: 'link', subject: account }} />
      ) : (
        <>
          {asksForName ? (
            <Field
              label={say('name')}
              autocomplete="username"
              maxLength={64}
              required
              value={form.typed.name}
              onInput={(name) => form.type({ name })}
            />
          ) : (
            <input hidden autocomplete="username" value={account} readOnly />
          )}
          <Field
            label={say('password')}
            type="password"
            autocomplete="current-password"
            required
            value={form.typed.password}
            onInput={(password) => form.type({ password })}
          />
          <Button variant="primary" type="submit" disabled={form.isBusy}>
            {say(form.isBusy ? 'oneMoment' : 'linkAndSignIn')}
          </Button>
        </>
      )}
      <Problem text={form.problem} />
      <Button onClick={asksForName && proof !== null ? () => setIsUndecided(true) : cancel}>
        {say('cancel')}
      </Button>
    </form>
  );
}
