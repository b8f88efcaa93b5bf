/*
 * Lets users delete their own account. The cluster may ask for a recent sign-in first. With single sign-on,
 * the user then leaves the page for the identity provider, and `PendingDeletion` appears on their return.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { ssoProviderName } from '../session/page-parameters.ts';
import { isDeletionPending } from '../session/sso-login.ts';
import { useDismissible } from '../session/store.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Dialog, Problem } from '../ui/elements.tsx';
import { useCurrentPassword } from './current-password.tsx';
import { SignInAgain, needsSignIn, sendWithSignIn } from './sign-in-again.tsx';

interface DeleteAccountProps extends ChatProps {
  readonly onDeleted: () => void;
}

export const DeleteAccount = (props: DeleteAccountProps): JSX.Element => (
  <details>
    <summary>{say('deleteAccount')}</summary>
    <DeletionForm {...props} />
  </details>
);

/** Asks for the confirmation again, because a sign-in alone must never delete anything. */
export function PendingDeletion(props: DeleteAccountProps): JSX.Element | null {
  const [isPending, close] = useDismissible(isDeletionPending, false);
  if (!isPending) return null;

  return (
    <Dialog title={say('deleteAccount')} onClose={close}>
      <p>{say('signedInWith', { name: ssoProviderName() ?? '' })}</p>
      <DeletionForm {...props} />
    </Dialog>
  );
}

/** Deletes the user's own account, after their password and a confirmation. */
function DeletionForm({ onDeleted, ...chat }: DeleteAccountProps): JSX.Element {
  const password = useCurrentPassword(chat);
  const [isAwaitingSignIn, setIsAwaitingSignIn] = useState(false);

  const reset = (): void => {
    password.setProblem('');
    setIsAwaitingSignIn(false);
  };

  const deleteAccount = async (): Promise<void> => {
    reset();
    const outcome = await password.run((typed) =>
      sendWithSignIn(chat, requestLine('delete-account', chat.state.account?.id ?? ''), typed),
    );
    if (outcome.kind === 'done') onDeleted();
    else setIsAwaitingSignIn(needsSignIn(outcome));
  };

  // Enter in the password's field deletes nothing.
  return (
    <>
      <form class="passwords" onSubmit={(event) => event.preventDefault()}>
        {password.field}
        <Problem text={password.problem} />
        <div class="form-actions">
          <ConfirmButton
            variant="button danger"
            question={say('confirmDeleteAccount')}
            yes={say('deleteAccount')}
            onYes={password.unlessBusy(deleteAccount)}
          >
            {say(password.isBusy ? 'oneMoment' : 'deleteAccount')}
          </ConfirmButton>
        </div>
      </form>
      {isAwaitingSignIn && (
        <div class="passwords">
          <SignInAgain {...chat} purpose={{ kind: 'delete' }} onDone={reset} />
        </div>
      )}
    </>
  );
}
