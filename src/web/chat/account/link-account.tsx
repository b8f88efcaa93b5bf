/*
 * Links an account under `sso require all`, where its password alone does not sign in. The user goes to the
 * provider, and then types the password again, because the page does not store it.
 */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { accountId } from '../../../client/requests.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { ChatSession, SignInOutcome } from '../session/chat-session.ts';
import { hasSsoTicket, ssoProviderName } from '../session/page-parameters.ts';
import { forceSsoPrompt, forgetSsoPurpose, takeSsoProof } from '../session/sso-login.ts';
import { Field, Problem } from '../ui/elements.tsx';
import type { SignInState } from './sign-in-state.ts';
import { SsoButton } from './single-sign-on.tsx';

interface LinkAccountProps {
  readonly session: ChatSession;
  readonly form: SignInState;
}

export function LinkAccount({ session, form }: LinkAccountProps): JSX.Element {
  const [proof, setProof] = useState(() => (hasSsoTicket() ? takeSsoProof() : null));
  const { account } = form.parsedName;
  const provider = ssoProviderName() ?? '';

  const element = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (proof === null) element.current?.querySelector('button')?.focus();
  }, [proof]);

  const link = async (): Promise<SignInOutcome> => {
    const outcome = await session.loginWith(`link|${proof}|${accountId(account)}|${form.typed.password}`);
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
    if (proof !== null) void form.attempt(link);
  };

  const cancel = (): void => {
    forgetSsoPurpose();
    form.switchMode('sign-in');
  };

  return (
    <form class="fields" ref={element} onSubmit={submit}>
      <p role="status">
        {say(proof === null ? 'linkAtProvider' : 'linkByPassword', { account, name: provider })}
      </p>
      {proof === null ? (
        <SsoButton provider={provider} purpose={{ kind: 'link', name: account }} />
      ) : (
        <>
          <input hidden autocomplete="username" value={account} readOnly />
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
      <Button onClick={cancel}>{say('cancel')}</Button>
    </form>
  );
}
