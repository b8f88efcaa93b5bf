/*
 * The user's email address. An address takes effect once the user opens the link sent to it.
 *
 * The cluster may refuse a change until the user has signed in again:
 * - With a password, `sendWithSignIn` uses the one in the form, and repeats the command.
 * - Otherwise the form offers single sign-on, which leaves the page. After the return, `PendingAddress`
 *   repeats the command.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps, Outcome } from '../session/chat-session.ts';
import { pendingAddress } from '../session/sso-login.ts';
import { useDismissible } from '../session/store.ts';
import { FormActions, Status, statusOf, type StatusMessage } from '../ui/dialog-parts.tsx';
import { Dialog, Field } from '../ui/elements.tsx';
import { useCurrentPassword } from './current-password.tsx';
import { SignInAgain, needsSignIn, sendWithSignIn } from './sign-in-again.tsx';

const mailStatus = (outcome: Outcome, mail: string): StatusMessage | null =>
  statusOf(outcome, mail === '' ? say('mailRemoved') : say('mailLinkSent', { mail }));

interface MailSettingsProps extends ChatProps {
  readonly onSignedIn: () => void;
}

export function MailSettings({ state, session, onSignedIn }: MailSettingsProps): JSX.Element {
  const password = useCurrentPassword({ state, session });
  /** What the user has typed; null while the field still shows the saved address. */
  const [typed, setTyped] = useState<string | null>(null);
  const [status, setStatus] = useState<StatusMessage | null>(null);
  /** The address that was refused for lack of a recent sign-in; null if there is none. */
  const [awaitingSignIn, setAwaitingSignIn] = useState<string | null>(null);
  const shownAddress = typed ?? state.ownAccount.mail;

  useEffect(() => {
    // Reloads on focus, because the confirmation link opens in another tab.
    const reload = (): void => void session.lists.load();
    addEventListener('focus', reload);
    return () => removeEventListener('focus', reload);
  }, [session]);

  const save = async (): Promise<void> => {
    setStatus(null);
    const mail = shownAddress.trim();
    const outcome = await password.run((currentPassword) =>
      sendWithSignIn({ state, session }, requestLine('mail', mail), currentPassword, onSignedIn),
    );

    setStatus(mailStatus(outcome, mail));
    setAwaitingSignIn(needsSignIn(outcome) ? mail : null);
    if (outcome.kind === 'done') await session.lists.load();
  };

  // The provider must not lead back to an address that the field no longer shows.
  const onInput = (text: string): void => {
    setTyped(text);
    setAwaitingSignIn(null);
  };

  return (
    <details>
      <summary>{say('mailAddress')}</summary>
      <form class="passwords" onSubmit={password.unlessBusy(save)}>
        <p class="soft">{say('mailHelp')}</p>
        <Field
          label={say('mailAddress')}
          type="email"
          autocomplete="email"
          value={shownAddress}
          onInput={onInput}
        />
        {password.field}
        <Status status={status} />
        <FormActions isBusy={password.isBusy} />
      </form>
      {awaitingSignIn !== null && (
        <div class="passwords">
          <SignInAgain
            state={state}
            session={session}
            purpose={{ kind: 'mail', subject: awaitingSignIn }}
            onDone={onSignedIn}
          />
        </div>
      )}
    </details>
  );
}

/** Saves the address for which the user has been to the single sign-on provider, and shows the outcome. */
export function PendingAddress({ session }: Pick<ChatProps, 'session'>): JSX.Element | null {
  const [mail, close] = useDismissible(pendingAddress, null);
  const [status, setStatus] = useState<StatusMessage | null>(null);

  useEffect(() => {
    if (mail === null) return;
    void session.command(requestLine('mail', mail)).then(async (outcome) => {
      setStatus(mailStatus(outcome, mail));
      await session.lists.load();
    });
  }, [session, mail]);
  if (mail === null) return null;

  return (
    <Dialog title={say('mailAddress')} onClose={close}>
      <Status status={status ?? { kind: 'done', text: say('oneMoment') }} />
    </Dialog>
  );
}
