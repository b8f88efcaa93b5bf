/* The dialogs that set or change a timer, which is a reminder or a scheduled post. */

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { LaterItem } from '../../../client/later.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { AbsentMembers, useNameQuestion, withResolvedNames } from '../composer/mentioned.tsx';
import { useTypedEmoji } from '../composer/typed-emoji.ts';
import { say } from '../i18n/say.ts';
import { Quote } from '../messages/message.tsx';
import {
  withShownMentions,
  withStaleMentionsRestored,
  type ShownMentions,
} from '../model/edited-mentions.ts';
import {
  changeCommand,
  excessBytes,
  formatWhen,
  initialWhen,
  postedText,
  type When,
} from '../model/later.ts';
import { conversationName } from '../model/names.ts';
import type { ResolvedText } from '../model/typed-mentions.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { Store, useStore } from '../session/store.ts';
import { announce } from '../ui/announce.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { FormActions, useDraftText } from '../ui/dialog-parts.tsx';
import { Dialog, Problem, isHardwareKey, isImeKey } from '../ui/elements.tsx';
import { hasCommandKey } from '../ui/shortcut-key.ts';
import { WhenFields } from './when-fields.tsx';

export interface CommonProps {
  readonly session: ChatSession;
  /** Called if Later lists the refused command, because the dialog was closed or the login has ended. */
  readonly onLateRefusal?: (why: string) => void;
  /** Called when the command is sent. The function that it returns is called at the reply. */
  readonly onSending?: () => () => void;
  readonly onClose: () => void;
}

interface TimerDialogProps extends CommonProps {
  readonly title: string;
  readonly kind: LaterItem['kind'];
  /** The conversation of a post. */
  readonly to?: string;
  /** The item that is being changed, and the mentions with which its text was shown. */
  readonly item?: LaterItem;
  readonly mentions?: ShownMentions;
  readonly choice: When['choice'];
  readonly text: string;
  readonly needsText: boolean;
  readonly onText: (text: string) => void;
  readonly commandFor: (when: string, text: string) => string;
  /** Called once the cluster has stored the timer, even if the dialog is closed by then. */
  readonly onStored?: ((when: string) => void) | undefined;
  /** Shown above the fields. */
  readonly children?: ComponentChildren;
}

/**
 * The unconfirmed commands, without their times and texts. During a failover, the user may close a dialog and
 * open it again, which must not create a second item.
 */
const pending = new Store<readonly string[]>([]);

/** Asks for a text and a time. The text is prepared like a sent message, and stays after a refusal. */
export function TimerDialog(props: TimerDialogProps): JSX.Element {
  const { title, kind, to = '', item, mentions = [], text, session, onText, commandFor, onClose } = props;
  const [when, setWhen] = useState(() => initialWhen(props.choice, item));
  const [problem, setProblem] = useState('');
  const typedEmoji = useTypedEmoji();
  const isMounted = useIsMounted();

  const state = session.state.value;
  const isPost = kind === 'post';
  const typed = withStaleMentionsRestored(text, mentions, state.people, state.userGroups);
  const question = useNameQuestion(typed, session);

  const store = async (): Promise<void> => {
    const time = formatWhen(when, item);
    const message = isPost ? postedText(state, typed, item?.text) : typed.trim();
    if (time === null) return setProblem(say('timeIncomplete'));
    if (message === null) return setProblem(say('cannotScheduleCommand'));

    const resolved = await new Promise<ResolvedText>((resolve) => {
      withResolvedNames(session, message, question.choices, resolve, typedEmoji.pending.current);
    });
    if (resolved.ambiguous !== null) return question.askAbout(typed);
    const excess = excessBytes(kind, resolved.text);
    if (excess > 0) return setProblem(say('tooLong', { n: excess }));

    const onReply = props.onSending?.();
    const outcome = await session.command(commandFor(time, resolved.text), isMounted);
    onReply?.();
    if (outcome.kind === 'refused')
      return (outcome.isInLater ? props.onLateRefusal : setProblem)?.(outcome.why);

    props.onStored?.(time);
    if (isMounted()) onClose();
    // The dialog has a log of its own, which goes with it.
    setTimeout(() => announce(say('savedNow')));
  };

  const key = commandFor('', '');
  const isBusy = useStore(pending).includes(key);
  const lacksText = props.needsText && text.trim() === '';
  const submit = (event?: Event): void => {
    event?.preventDefault();
    if (lacksText || pending.value.includes(key)) return;

    setProblem('');
    pending.change((all) => [...all, key]);
    void store().finally(() => pending.change((all) => all.filter((it) => it !== key)));
  };

  // In a post, Enter begins a new line, because the user has yet to choose the time.
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || event.repeat || isImeKey(event)) return;
    if (hasCommandKey(event) || (!isPost && !event.shiftKey && isHardwareKey(event))) submit(event);
  };

  return (
    <Dialog title={title} onClose={onClose}>
      <form class="stack timer" onSubmit={submit}>
        {props.children}
        <label class="field">
          {say(isPost ? 'messageText' : 'reminderNote')}
          <textarea
            dir="auto"
            rows={isPost ? 3 : 2}
            value={text}
            readOnly={isBusy}
            onKeyDown={onKeyDown}
            onInput={(event) => {
              onText(event.currentTarget.value);
              typedEmoji.onInput(event, text);
            }}
          />
        </label>
        {isPost && (
          <AbsentMembers conversation={to} text={typed} sentence="willNotBeNotified" session={session} />
        )}
        <WhenFields when={when} mayRepeat={isPost} onChange={setWhen} />
        {question.renderLine(submit)}
        <Problem text={problem} />
        <FormActions label={say(isPost ? 'schedule' : 'save')} disabled={lacksText} isBusy={isBusy} />
      </form>
    </Dialog>
  );
}

interface ReminderDialogProps extends CommonProps, Pick<TimerDialogProps, 'onStored'> {
  /** The message that the reminder is about. */
  readonly line?: ConversationLine;
  readonly note?: string;
  readonly choice?: When['choice'];
  /** Schedules the note as a repeating post instead. */
  readonly onRepeat?: ((note: string) => void) | undefined;
}

/** Sets a new reminder. */
export function ReminderDialog({ line, note = '', onRepeat, ...props }: ReminderDialogProps): JSX.Element {
  const { account } = props.session.state.value;
  const [text, setText, discardDraft] = useDraftText(`reminder ${account?.name} ${line?.id} ${note}`, note);
  const onStored = (when: string): void => {
    discardDraft();
    props.onStored?.(when);
  };
  const repeatInstead = (): void => {
    discardDraft();
    onRepeat?.(text);
  };

  return (
    <TimerDialog
      {...props}
      title={say('newReminder')}
      kind="reminder"
      choice={props.choice ?? 'in1Hour'}
      text={text}
      needsText={line === undefined}
      onStored={onStored}
      onText={setText}
      commandFor={(when, words) => `remind|${when}|${line?.id ?? ''}|${escapeText(words)}`}
    >
      {line === undefined ? <p class="soft">{say('reminderHelp')}</p> : <Quote line={line} />}
      {onRepeat !== undefined && (
        <button class="as-link" type="button" onClick={repeatInstead}>
          {say('scheduleRepeat')}
        </button>
      )}
    </TimerDialog>
  );
}

interface ChangeDialogProps extends CommonProps {
  readonly item: LaterItem;
  readonly action: 'edit' | 'snooze' | 'remindMe';
}

/** Changes the time and the text of an item. An unsaved text is there again when the dialog is reopened. */
export function ChangeDialog({ action, ...props }: ChangeDialogProps): JSX.Element {
  const { item, session } = props;
  const state = session.state.value;
  const [shown] = useState(() => withShownMentions(item.text, state.people, state.userGroups));
  const [text, setText, discardDraft] = useDraftText(
    `later ${state.account?.name} ${item.number} ${item.text}`,
    shown.text,
  );
  const storedChoice = item.repeat === null ? 'customTime' : 'repeatWeekly';

  return (
    <TimerDialog
      {...props}
      title={
        item.kind === 'post' ? say('sendLaterTo', { name: conversationName(state, item.to) }) : say(action)
      }
      kind={item.kind}
      to={item.to}
      mentions={shown.mentions}
      choice={action === 'edit' ? storedChoice : 'in1Hour'}
      text={text}
      needsText={item.message === 0}
      onText={setText}
      commandFor={(when, words) => changeCommand(item, when, words)}
      onStored={discardDraft}
    />
  );
}
