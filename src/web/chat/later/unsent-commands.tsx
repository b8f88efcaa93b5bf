/*
 * The view Later lists saved messages and timers, which are reminders and scheduled posts. This file has its
 * rows for the commands that the cluster has refused, or has not confirmed yet.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { LaterItem } from '../../../client/later.ts';
import { rawLine, requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import { RawText } from '../messages/text.tsx';
import { DiscardButton } from '../messages/unsent-messages.tsx';
import { withShownMentions } from '../model/edited-mentions.ts';
import { hasTimePassed } from '../model/late-timers.ts';
import { changeCommand, dropCommand } from '../model/later.ts';
import { conversationName } from '../model/names.ts';
import type { Outgoing, Refused } from '../model/outgoing.ts';
import { initialWhen } from '../model/when.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useCopy } from '../ui/clipboard.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { IconRow } from './later-row.tsx';
import { TimerDialog } from './timer-dialog.tsx';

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
  /** Opens `RefusedTimerDialog`, which has to outlast this row. */
  readonly onEdit: (timer: RefusedTimer) => void;
}

/** A refused command that sets a timer, with what its dialog needs. */
export interface RefusedTimer extends Pick<LaterItem, 'kind' | 'to' | 'message'> {
  readonly refused: Refused;
  /** Returns the same command with another time and text. */
  readonly commandFor: (when: string, text: string) => RequestLine;
}

/** Returns null for any other command, and for the change of an item that is gone. */
function readTimer(refused: Refused, items: readonly LaterItem[]): RefusedTimer | null {
  const [verb, ...fields] = (refused.command ?? '').split('|');

  // `remind|WHEN|MESSAGE|TEXT`, where MESSAGE is empty unless the reminder is about one.
  if (verb === 'remind') {
    const message = Number(fields[1]);
    const commandFor = (when: string, text: string) =>
      requestLine(verb, when, message || '', escapeText(text));
    return { refused, kind: 'reminder', to: '', message, commandFor };
  }

  // `schedule|TO|WHEN|TEXT`
  if (verb === 'schedule') {
    const [to = ''] = fields;
    const commandFor = (when: string, text: string) => requestLine(verb, to, when, escapeText(text));
    return { refused, kind: 'post', to, message: 0, commandFor };
  }

  // `later-change|ITEM|WHEN|TEXT`
  const item = verb === 'later-change' ? items.find(({ number }) => number === Number(fields[0])) : undefined;
  if (item === undefined) return null;
  return { ...item, refused, commandFor: (when, text) => changeCommand(item, when, text) };
}

export function UnsentCommand({ unsent, state, session, onEdit }: UnsentCommandProps): JSX.Element {
  const { command = '', text } = unsent;
  const [verb, target = ''] = command.split('|');
  const [title, failure] = TEXTS[verb as keyof typeof TEXTS];
  const dropped = state.later.find((item) => command === dropCommand(item));
  const isRefused = 'why' in unsent;
  const [copyOutcome, copy] = useCopy(text);

  // The cluster refuses a time in the past, so a retry is useless then, except in two cases. An edit may keep
  // the time that its item has. And the session delivers a late new reminder at once.
  const keepsTime = state.later.some(({ number, due }) =>
    command.startsWith(requestLine('later-change', number, due, '')),
  );
  const mayRetry = !hasTimePassed(command, Date.now()) || keepsTime || verb === 'remind';
  const timer = isRefused ? readTimer(unsent, state.later) : null;

  const dismiss = (): void => session.sender.dismiss(unsent);
  const retry = (): void => {
    dismiss();
    const canShowRefusal = () => false;
    void session.command(rawLine(command), canShowRefusal);
  };

  return (
    <IconRow icon={isRefused ? 'warning' : 'clock'} isUrgent={isRefused}>
      <p class="soft">
        {title === 'sendLaterTo' ? say(title, { name: conversationName(state, target) }) : say(title)}
      </p>
      <RawText text={dropped?.text ?? text} />
      {isRefused ? (
        <>
          <p class="problem" role="alert">
            {say(failure, { why: unsent.why })}
          </p>
          <div class="actions outlined">
            {mayRetry && (
              <button type="button" onClick={oncePerDoubleClick(retry)}>
                {say('tryAgain')}
              </button>
            )}
            {timer !== null && (
              <button type="button" aria-haspopup="dialog" onClick={() => onEdit(timer)}>
                {say('chooseAnotherTime')}
              </button>
            )}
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

interface RefusedTimerDialogProps extends ChatProps {
  readonly timer: RefusedTimer;
  readonly onClose: () => void;
}

/** Sends a refused timer again, with another time. */
export function RefusedTimerDialog({ timer, state, session, onClose }: RefusedTimerDialogProps): JSX.Element {
  const { refused, kind, to, message, commandFor } = timer;
  const [shown] = useState(() => withShownMentions(refused.text, state.people, state.userGroups));
  const [text, setText] = useState(shown.text);

  // Remove the refused row at once. Otherwise a reload would list both commands, and a post could go out
  // twice. The dialog calls the returned function when the reply arrives.
  const onSending = () => {
    session.sender.dismiss(refused);
    return (mustRestoreRow: boolean): void => {
      if (mustRestoreRow) session.sender.refuse(refused);
    };
  };

  return (
    <TimerDialog
      {...{ session, kind, to, text, onSending, onClose }}
      title={kind === 'post' ? say('sendLaterTo', { name: conversationName(state, to) }) : say('remindMe')}
      mentions={shown.mentions}
      sentBefore={refused.text}
      when={initialWhen('in1Hour')}
      mayRepeat
      needsText={message === 0}
      onText={setText}
      commandFor={commandFor}
    />
  );
}
