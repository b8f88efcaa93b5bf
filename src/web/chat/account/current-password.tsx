/*
 * Asks for the user's password before a change that would let somebody at an unlocked screen take the
 * account. The node checks it as a second login to the same account, under the usual limits on guesses.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { refusalIn } from '../../../chat/text/refusals.ts';
import { answerText, say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { ChatProps, Outcome } from '../session/chat-session.ts';
import { pageSetting, ssoProviderName } from '../session/page-parameters.ts';
import { Field } from '../ui/elements.tsx';

/** Whether required single sign-on refuses the user's password. Only a linked account has an expiry. */
export const mustUseSso = ({ ownAccount }: ChatState): boolean =>
  ssoProviderName() !== null && ownAccount.ssoExpiry !== '' && pageSetting('sso') === 'required';

interface CurrentPassword {
  /** The form's field; false if the account has no usable password. */
  readonly field: JSX.Element | false;
  readonly isBusy: boolean;
  /** Sends the command if the password is right, or if none is needed. */
  readonly send: (line: string) => Promise<Outcome>;
}

export function useCurrentPassword({ state, session }: ChatProps): CurrentPassword {
  const [password, setPassword] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  // An open account counts as `own` too. It logs in with the empty field.
  const isNeeded = state.ownAccount.password === 'own' && !mustUseSso(state);

  // An app password passes this check, but the node then refuses the command itself.
  const refuseWrongPassword = async (): Promise<Outcome | null> => {
    const { code, text } = await session.request(`0|${state.account?.id}${password && `|${password}`}`);

    // Single sign-on may have become required since the page loaded. Only the right password gets that reply.
    if (code === 'ok' || refusalIn(text)?.reason === 'sso-required') return null;

    const wrongPassword = code === 'not-found' ? answerText('wrong-password', {}) : null;
    return { kind: 'refused', why: wrongPassword ?? session.explain(text) };
  };

  const send = async (line: string): Promise<Outcome> => {
    setIsBusy(true);
    const refusal = isNeeded ? await refuseWrongPassword() : null;
    const outcome = refusal ?? (await session.command(line));

    setPassword('');
    setIsBusy(false);
    return outcome;
  };

  const field = isNeeded && (
    <Field
      label={say('currentPassword')}
      type="password"
      autocomplete="current-password"
      value={password}
      onInput={setPassword}
    />
  );
  return { field, isBusy, send };
}
