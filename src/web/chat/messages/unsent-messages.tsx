/*
 * The rows for the user's own messages that the cluster has not saved, because they are still pending or were
 * refused.
 */

import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { dayName, isSameDay } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { Outgoing, Refused } from '../model/outgoing.ts';
import { continuesGroup, sharesQuote } from '../model/rows.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Avatar } from '../ui/elements.tsx';
import { OutageContext } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { MessageHeader } from './author.tsx';
import { MessageState, Quote } from './message.tsx';
import { Text } from './text.tsx';

interface WaitingMessagesProps {
  readonly waiting: readonly Outgoing[];
  /** The last line that is shown above them. */
  readonly lastLine: ConversationLine | undefined;
  /** The messages that replies quote. */
  readonly quoted: ChatState['quoted'];
  /** In the thread panel, the ID of the thread's first message. */
  readonly rootId?: number;
}

/**
 * The messages that the cluster has not confirmed yet. They already have the dividers, headers and quotes
 * that they will have afterwards, so that the confirmation moves nothing.
 */
export function WaitingMessages({
  waiting,
  lastLine,
  quoted,
  rootId,
}: WaitingMessagesProps): JSX.Element | null {
  const { me } = useContext(NamesContext);
  if (waiting.length === 0) return null;

  const time = new Date().toISOString();
  const isNewDay = lastLine === undefined || !isSameDay(lastLine.time, time);
  const isFirstReply = rootId !== undefined && lastLine?.id === rootId;
  const lineAbove = isNewDay || isFirstReply ? undefined : lastLine;

  return (
    <>
      {isFirstReply && <li class="day replies">{say('replies')}</li>}
      {isNewDay && (
        <li class="day">
          <span>{dayName(time)}</span>
        </li>
      )}
      {waiting.map(({ to, text, about }, at) => (
        <WaitingMessage
          // A row that passed to the next message would pass on the delay of its clock too.
          key={`${waiting.slice(0, at).filter((one) => one.text === text).length} ${text}`}
          line={{ id: 0, kind: 'text', conversation: to, from: me, time, text, about }}
          // A direct reply to a thread's first message does not quote it.
          quoted={about === rootId ? null : quoted.get(about)}
          repeatsQuote={at > 0 ? waiting[at - 1]?.about === about : sharesQuote(lineAbove, about)}
          follows={at > 0 || continuesGroup(lineAbove, me, Date.parse(time))}
        />
      ))}
    </>
  );
}

interface WaitingMessageProps {
  /** The line as it would be stored now, without an ID. */
  readonly line: ConversationLine;
  /** The message that it replies to, if known. */
  readonly quoted: ConversationLine | null | undefined;
  readonly repeatsQuote: boolean;
  /** Whether the message above is also the user's, so that the name is not repeated. */
  readonly follows: boolean;
}

function WaitingMessage({ line, quoted, repeatsQuote, follows }: WaitingMessageProps): JSX.Element {
  const { shown } = useContext(NamesContext);
  const isInOutage = useContext(OutageContext) !== '';
  return (
    <li class={`message me waiting ${follows ? 'follows' : 'first'} ${isInOutage ? 'in-outage' : ''}`}>
      {follows ? <span class="gutter" /> : <Avatar name={line.from} shown={shown(line.from)} />}
      <div class={quoted ? 'body reply' : 'body'}>
        {!follows && <MessageHeader line={line} isShown />}
        {quoted && !repeatsQuote && <Quote line={quoted} />}
        {line.text === '' ? <p class="text soft">{say('aFile')}</p> : <Text text={line.text} />}
        <MessageState name="sending" />
      </div>
    </li>
  );
}

/** The messages of a conversation that the cluster refused, with callbacks to retry, edit or discard them. */
export interface Refusals {
  readonly all: readonly Refused[];
  readonly onRetry: (message: Refused) => void;
  /** Puts the text back into the composer. */
  readonly onEdit: (message: Refused) => void;
  readonly onDismiss: (message: Refused) => void;
}

export function RefusedMessages({ refusals }: { readonly refusals: Refusals }): JSX.Element {
  const { all, onRetry, onEdit, onDismiss } = refusals;
  return (
    <>
      {all.map((message, index) => (
        <li key={`${index} ${message.text}`} class="message me first refused">
          <span class="gutter" />
          <div class="body">
            {message.text === '' ? <p class="text soft">{say('aFile')}</p> : <Text text={message.text} />}
            <p class="problem" role="alert">
              {say(message.changes === undefined ? 'notSent' : 'notEdited', { why: message.why })}
            </p>
            <span class="actions">
              {/* The page that had the file has been closed. */}
              {message.text !== '' && (
                <>
                  <button type="button" onClick={() => onRetry(message)}>
                    {say('tryAgain')}
                  </button>
                  <button type="button" onClick={() => onEdit(message)}>
                    {say('rewrite')}
                  </button>
                </>
              )}
              <ConfirmButton
                variant=""
                question={say('confirmDiscard')}
                yes={say('remove')}
                no={say('keepIt')}
                onYes={() => onDismiss(message)}
              >
                {say('remove')}
              </ConfirmButton>
            </span>
          </div>
        </li>
      ))}
    </>
  );
}
