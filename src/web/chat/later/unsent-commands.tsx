/* The rows of Later for the commands that the cluster has refused, or has not confirmed yet. */

import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import { RawText } from '../messages/text.tsx';
import { DiscardButton } from '../messages/unsent-messages.tsx';
import { dropCommand } from '../model/later.ts';
import { conversationName } from '../model/names.ts';
import type { Outgoing, Refused } from '../model/outgoing.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useCopy } from '../ui/clipboard.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { IconRow } from './later-row.tsx';

/** The translation keys for each command's title and refusal. */
const TEXTS = {
  schedule: ['sendLaterTo', 'notSent'],
  remind: ['newReminder', 'notSent'],
  save: ['saveForLater', 'notSent'],
  'later-change': ['edit', 'notEdited'],
  'later-drop': ['removeFromLater', 'notDeleted'],
} as const;

interface UnsentCommandProps extends ChatProps {
  readonly unsent: Outgoing | Refused;
}

export function UnsentCommand({ unsent, state, session }: UnsentCommandProps): JSX.Element {
  const { command = '', text } = unsent;
  const [verb, target = ''] = command.split('|');
  const [title, failure] = TEXTS[verb as keyof typeof TEXTS];
  const dropped = state.later.find((item) => command === dropCommand(item));
  const [copyOutcome, copy] = useCopy(text);

  const dismiss = (): void => session.sender.dismiss(unsent);
  const retry = (): void => {
    dismiss();
    void session.command(command, () => false);
  };

  return (
    <IconRow icon={'why' in unsent ? 'warning' : 'clock'} isUrgent={'why' in unsent}>
      <p class="soft">
        {title === 'sendLaterTo' ? say(title, { name: conversationName(state, target) }) : say(title)}
      </p>
      <RawText text={dropped?.text ?? text} />
      {'why' in unsent ? (
        <>
          <p class="problem" role="alert">
            {say(failure, { why: unsent.why })}
          </p>
          <div class="actions outlined">
            <button type="button" onClick={oncePerDoubleClick(retry)}>
              {say('tryAgain')}
            </button>
            {text !== '' && (
              <button type="button" onClick={copy}>
                {say(copyOutcome ?? 'copyText')}
              </button>
            )}
            <DiscardButton message={unsent} onDismiss={dismiss} />
          </div>
        </>
      ) : (
        <p class="soft">{say('unsentYet')}</p>
      )}
    </IconRow>
  );
}
