/* What Later adds to a composer: _Send later_, `/remind`, and the note about scheduled posts. */

import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import { expiryText } from '../account/schedules.tsx';
import type { ComposerProps } from '../composer/composer.tsx';
import { say } from '../i18n/say.ts';
import { isTo } from '../model/chat-state.ts';
import { supports } from '../model/features.ts';
import { readReminder, type When } from '../model/later.ts';
import { conversationName } from '../model/names.ts';
import type { Wait } from '../session/waits.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';
import { IconButton, hasKeyboard } from '../ui/elements.tsx';
import { LaterLink } from './message-parts.tsx';
import { ReminderDialog, TimerDialog } from './timer-dialog.tsx';

const CONFIRMATION_MS = 8_000;

interface SendLaterProps extends ComposerProps {
  readonly field: RefObject<HTMLTextAreaElement | null>;
  readonly text: string;
  readonly onText: (text: string) => void;
  /** Set while the text has emoji codes that wait for their list. */
  readonly emojiList: Wait;
}

interface SendLater {
  readonly button: ComponentChildren;
  /** The lines above the field. */
  readonly hints: ComponentChildren;
  /** It has a form, so it must be rendered outside of the composer's. */
  readonly dialog: ComponentChildren;
  readonly remind: (words: string) => void;
}

type OpenDialog =
  | { readonly kind: 'post'; readonly choice: When['choice'] }
  | { readonly kind: 'reminder'; readonly choice: When['choice']; readonly note: string };

export function useSendLater(props: SendLaterProps): SendLater {
  const { conversation, draftKey, session, drafts, text, onText } = props;
  const state = session.state.value;
  const [open, setOpen] = useState<OpenDialog | null>(null);
  const [reminderTime, setReminderTime] = useState<string | null>(null);
  useDebouncedEffect([reminderTime], CONFIRMATION_MS, async () => setReminderTime(null));

  const isInThread = props.panel === 'thread';
  const isOffered = supports(state, 'later') && props.editing === null && props.isNew !== true;
  const isPossible = !isInThread && props.replyId === 0 && props.files?.hasFiles !== true;
  const [problem, setProblem] = useState('');
  const [lateRefusal, setLateRefusal] = useState('');
  useEffect(() => setProblem(''), [isPossible, text === '']);

  const start = async (): Promise<void> => {
    if (!isPossible) return setProblem(say('cannotSchedule'));
    await props.emojiList;

    // The dialog returns the focus to where it was, and the user's next step is to type.
    if (hasKeyboard()) props.field.current?.focus();
    setOpen({ kind: 'post', choice: 'tomorrowAt' });
  };
  const repeatNote = (note: string): void => {
    onText(note);
    setOpen({ kind: 'post', choice: 'repeatWeekly' });
  };

  // Later has the text now, as an item or as a refused command.
  const finish = (): void => {
    drafts.clearIfUnchanged(draftKey, text);
    // The user may have opened the dialog again while the command was waiting.
    setOpen((now) => (now?.kind === open?.kind ? null : now));
  };
  const common = {
    session,
    onSending: () => {
      setLateRefusal('');
      return drafts.suspend(draftKey, text);
    },
    onStored: (when: string) => {
      finish();
      setReminderTime(open?.kind === 'reminder' ? when : null);
    },
    onLateRefusal: (why: string) => {
      finish();
      setLateRefusal(why);
    },
    onClose: () => setOpen(null),
  };

  const renderDialog = (): ComponentChildren => {
    if (open === null) return null;
    if (open.kind === 'reminder')
      return (
        <ReminderDialog
          {...common}
          note={open.note}
          choice={open.choice}
          onRepeat={isOffered && isPossible ? repeatNote : undefined}
        />
      );

    return (
      <TimerDialog
        {...common}
        {...open}
        title={say('sendLaterTo', { name: conversationName(state, conversation) })}
        to={conversation}
        text={text}
        needsText
        onText={onText}
        commandFor={(when, words) => `schedule|${conversation}|${when}|${escapeText(words)}`}
      />
    );
  };

  const posts = state.later.filter(
    (it) => it.status === 'waiting' && !it.isGone && isTo(it, conversation, state),
  );
  const [next] = posts.map(({ due }) => due).sort();
  const hints = (
    <>
      {next !== undefined && !isInThread && (
        <p class="hint">
          {say('scheduledHere', { n: posts.length, time: expiryText(next) })} <LaterLink />
        </p>
      )}
      {reminderTime !== null && (
        <p class="hint">
          {say('reminderIsSet', { time: expiryText(reminderTime) })} <LaterLink />
        </p>
      )}
      {lateRefusal !== '' && (
        <p class="hint" role="alert">
          {say('notSent', { why: lateRefusal })} <LaterLink />
        </p>
      )}
      {problem !== '' && (
        <p class="hint" role="alert">
          {problem}
        </p>
      )}
    </>
  );

  return {
    button: isOffered && <IconButton icon="clock" label={say('sendLater')} onClick={() => void start()} />,
    hints,
    dialog: renderDialog(),
    remind: (words) => setOpen({ kind: 'reminder', ...readReminder(words) }),
  };
}
