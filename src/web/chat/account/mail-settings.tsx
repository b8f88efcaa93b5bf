/* The user's email address. An address takes effect once the user opens the link sent to it. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatProps, Outcome } from '../session/chat-session.ts';
import { pendingAddress } from '../session/sso-login.ts';
import { useStore } from '../session/store.ts';
import { FormActions, type StatusMessage } from '../ui/dialog-parts.tsx';
import { Dialog, Field } from '../ui/elements.tsx';
import { useCurrentPassword } from './current-password.tsx';
import { SignInAgain, needsSignIn, sendWithSignIn } from './sign-in-again.tsx';

function statusOf(outcome: Outcome, mail: string): StatusMessage {
  if (outcome.kind === 'refused') return { kind: 'refused', text: outcome.why };
  return { kind: 'done', text: mail === '' ? say('mailRemoved') : say('mailLinkSent', { mail }) };
}

const Status = ({ status }: { readonly status: StatusMessage | null }): JSX.Element => (
  <p class={status?.kind === 'refused' ? 'problem' : 'soft'} role="status">
    {status?.text}
  </p>
);

interface MailSettingsProps extends ChatProps {
  readonly onSignedIn: () => void;
}

export function MailSettings({ state, session, onSignedIn }: MailSettingsProps): JSX.Element {
  const password = useCurrentPassword({ state, session });
  /** What the user has typed; null while the field still shows the saved address. */
  const [typed, setTyped] = useState<string | null>(null);
  const [status, setStatus] = useState<StatusMessage | null>(null);
  /** The address that waits for a single sign-on. */
  const [waiting, setWaiting] = useState<string | null>(null);

  useEffect(() => {
    // Reloads on focus, because the confirmation link opens in another tab.
    const reload = (): void => void session.lists.load();
    addEventListener('focus', reload);
    return () => removeEventListener('focus', reload);
  }, [session]);

  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (password.isBusy) return;

    setStatus(null);
    const mail = (typed ?? state.ownAccount.mail).trim();
    const outcome = await password.run((it) =>
      sendWithSignIn({ state, session }, `mail|${mail}`, it, onSignedIn),
    );
    setStatus(statusOf(outcome, mail));
    setWaiting(needsSignIn(outcome) ? mail : null);
    if (outcome.kind === 'done') await session.lists.load();
  };

  // The provider must not lead back to an address that the field no longer shows.
  const onInput = (text: string): void => {
    setTyped(text);
    setWaiting(null);
  };

  return (
    <details>
      <summary>{say('mailAddress')}</summary>
      <form class="passwords" onSubmit={(event) => void save(event)}>
        <p class="soft">{say('mailHelp')}</p>
        <Field
          label={say('mailAddress')}
          type="email"
          autocomplete="email"
          value={typed ?? state.ownAccount.mail}
          onInput={onInput}
        />
        {password.field}
        <Status status={status} />
        <FormActions isBusy={password.isBusy} />
      </form>
      {waiting !== null && (
        <div class="passwords">
          <SignInAgain
            state={state}
            session={session}
            purpose={{ kind: 'mail', name: waiting }}
            onDone={onSignedIn}
          />
        </div>
      )}
    </details>
  );
}

/** Saves the address for which the user has been to the single sign-on provider, and shows the outcome. */
export function PendingAddress({ session }: Pick<ChatProps, 'session'>): JSX.Element | null {
  const mail = useStore(pendingAddress);
  const [status, setStatus] = useState<StatusMessage | null>(null);
  const close = (): void => pendingAddress.change(() => null);
  // The next user of this tab must not get the address.
  useEffect(() => close, []);

  useEffect(() => {
    if (mail === null) return;
    void session.command(`mail|${mail}`).then(async (outcome) => {
      setStatus(statusOf(outcome, mail));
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
