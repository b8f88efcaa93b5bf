import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Problem } from '../ui/elements.tsx';
import { useCurrentPassword } from './current-password.tsx';

interface DeleteAccountProps extends ChatProps {
  readonly onDeleted: () => void;
}

/** Deletes the user's own account, after their password and a confirmation. */
export function DeleteAccount({ state, session, onDeleted }: DeleteAccountProps): JSX.Element {
  const password = useCurrentPassword({ state, session });
  const [problem, setProblem] = useState('');

  const deleteAccount = async (): Promise<void> => {
    if (password.isBusy) return;

    setProblem('');
    const outcome = await password.send(`5|${state.account?.id}`);
    if (outcome.kind === 'done') onDeleted();
    else setProblem(outcome.why);
  };

  // Enter in the password's field deletes nothing.
  return (
    <details>
      <summary>{say('deleteAccount')}</summary>
      <form class="passwords" onSubmit={(event) => event.preventDefault()}>
        {password.field}
        <Problem text={problem} />
        <div class="form-actions">
          <ConfirmButton
            variant="button danger"
            question={say('confirmDeleteAccount')}
            yes={say('deleteAccount')}
            onYes={() => void deleteAccount()}
          >
            {say(password.isBusy ? 'oneMoment' : 'deleteAccount')}
          </ConfirmButton>
        </div>
      </form>
    </details>
  );
}
