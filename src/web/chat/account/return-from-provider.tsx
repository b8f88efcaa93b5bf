/*
 * Completes a single sign-on (SSO) for a user who is signed in already, when the browser returns from the
 * identity provider.
 *
 * An account's first SSO links it to the identity at the provider, which can sign in to it from then on. So
 * the user must confirm that with their password. The page asks only after the return, because leaving the
 * page would lose the password.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps, ChatSession, Outcome } from '../session/chat-session.ts';
import { hasSsoTicket, ssoProviderName } from '../session/page-parameters.ts';
import {
  completeSsoLogin,
  forgetSsoPurpose,
  ssoSubject,
  takeSsoProof,
  type SsoProof,
} from '../session/sso-login.ts';
import { Store } from '../session/store.ts';
import { FormActions, type StatusMessage } from '../ui/dialog-parts.tsx';
import { Dialog, Problem } from '../ui/elements.tsx';
import { hasUsablePassword, useCurrentPassword } from './current-password.tsx';

/** The outcome, which the sidebar shows; null if there is none, or it was dismissed. */
export const signOnResult = new Store<(StatusMessage & { readonly isTicketExpired?: boolean }) | null>(null);

async function complete(session: ChatSession, proof: SsoProof, password?: string): Promise<void> {
  const name = ssoProviderName() ?? '';
  const turnsOffSecondFactor = ssoSubject('unenrol') !== null;
  const success = turnsOffSecondFactor ? say('factorIsOff') : say('signedInWith', { name });

  const outcome = await completeSsoLogin(session, proof, password);
  signOnResult.change(() =>
    outcome.kind === 'refused'
      ? { kind: 'refused', text: outcome.why, isTicketExpired: outcome.reason === 'no-ticket' }
      : { kind: 'done', text: success },
  );
}

async function needsPassword(session: ChatSession): Promise<boolean> {
  await session.lists.load();
  const state = session.state.value;
  if (state.ownAccount.isSsoLinked || !hasUsablePassword(state)) return false;

  // Only an account without a password passes an empty `verify`.
  return (await session.request(requestLine('verify'))).code !== 'ok';
}

export function ReturnFromProvider({ state, session }: ChatProps): JSX.Element | null {
  /** The login ticket and this tab's code, while the dialog asks for the password. */
  const [waiting, setWaiting] = useState<SsoProof | null>(null);

  // A ticket in the address means that the user has just come back from the provider.
  useEffect(() => {
    if (ssoProviderName() === null || !hasSsoTicket()) return;

    const proof = takeSsoProof();
    void needsPassword(session).then((isNeeded) => (isNeeded ? setWaiting(proof) : complete(session, proof)));
  }, []);
  // The next user of this tab must not see the outcome.
  useEffect(() => () => signOnResult.change(() => null), []);
  if (waiting === null) return null;

  const link = (password: string): void => {
    setWaiting(null);
    void complete(session, waiting, password);
  };
  const cancel = (): void => {
    setWaiting(null);
    forgetSsoPurpose();
  };
  return <LinkDialog state={state} session={session} onPassword={link} onClose={cancel} />;
}

interface LinkDialogProps extends ChatProps {
  /** Gets the password once it is verified. */
  readonly onPassword: (password: string) => void;
  readonly onClose: () => void;
}

function LinkDialog({ state, session, onPassword, onClose }: LinkDialogProps): JSX.Element {
  const password = useCurrentPassword({ state, session });
  const name = ssoProviderName() ?? '';

  const verify = (): Promise<Outcome> =>
    password.run(async (typed) => {
      onPassword(typed);
      return { kind: 'done' };
    });

  return (
    <Dialog title={say('signInWith', { name })} onClose={onClose}>
      <form class="passwords" onSubmit={password.unlessBusy(verify)}>
        <p>{say('linkByPassword', { account: state.account?.name ?? '', name })}</p>
        {password.field}
        <Problem text={password.problem} />
        <FormActions label={say('linkAndSignIn')} isBusy={password.isBusy} />
      </form>
    </Dialog>
  );
}
