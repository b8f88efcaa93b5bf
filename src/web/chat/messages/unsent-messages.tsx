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
import { lineAddress } from '../model/conversation.ts';
import { targetOf, type Outgoing, type Refused } from '../model/outgoing.ts';
import { continuesGroup, sharesQuote } from '../model/rows.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Avatar } from '../ui/elements.tsx';
import { OutageContext } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { MessageHeader } from './author.tsx';
import { MessageState, Quote } from './message.tsx';
import { Text } from './text.tsx';

/** An unconfirmed message. `files` shows the progress of its uploads. */
export interface WaitingRow extends Outgoing {
  readonly files?: JSX.Element | undefined;
}

interface WaitingMessagesProps {
  readonly waiting: readonly WaitingRow[];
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
      {waiting.map(({ to, text, about, files }, at) => (
        <WaitingMessage
          // A row that passed to the next message would pass on the delay of its clock too.
          key={`${waiting.slice(0, at).filter((one) => one.text === text).length} ${text}`}
          line={{ id: 0, kind: 'text', conversation: to, from: me, time, text, about }}
          files={files}
          // A direct reply to a thread's first message does not quote it.
          quoted={about === rootId ? null : quoted.get(about)}
          repeatsQuote={at > 0 ? waiting[at - 1]?.about === about : sharesQuote(lineAbove, about)}
          follows={at > 0 || continuesGroup(lineAbove, me, Date.parse(time))}
        />
      ))}
    </>
  );
}

interface WaitingMessageProps extends Pick<WaitingRow, 'files'> {
  /** The line as it would be stored now, without an ID. */
  readonly line: ConversationLine;
  /** The message that it replies to, if known. */
  readonly quoted: ConversationLine | null | undefined;
  readonly repeatsQuote: boolean;
  /** Whether the message above is also the user's, so that the name is not repeated. */
  readonly follows: boolean;
}

function WaitingMessage({ line, files, quoted, repeatsQuote, follows }: WaitingMessageProps): JSX.Element {
  const { shown } = useContext(NamesContext);
  const isInOutage = useContext(OutageContext) !== '';
  return (
    <li class={`message me waiting ${follows ? 'follows' : 'first'} ${isInOutage ? 'in-outage' : ''}`}>
      {follows ? <span class="gutter" /> : <Avatar name={line.from} shown={shown(line.from)} />}
      <div class={quoted ? 'body reply' : 'body'}>
        {!follows && <MessageHeader line={line} isShown />}
        {quoted && !repeatsQuote && <Quote line={quoted} />}
        {line.text !== '' && <Text text={line.text} />}
        {line.text === '' && files === undefined && <p class="text soft">{say('aFile')}</p>}
        {files}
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
  return (
    <>
      {refusals.all.map((message, index) => (
        <li key={`${index} ${message.text}`} class="message me first refused">
          <span class="gutter" />
          <div class="body">
            <RefusedContent message={message} />
            <p class="problem" role="alert">
              {say(failureOf(message), { why: message.why })}
            </p>
            <RefusedActions message={message} refusals={refusals} />
          </div>
        </li>
      ))}
    </>
  );
}

function failureOf({ changes, command }: Refused): 'notSent' | 'notEdited' | 'notDeleted' {
  if (command?.startsWith('delete|') === true) return 'notDeleted';
  return changes === undefined ? 'notSent' : 'notEdited';
}

interface RefusedProps {
  readonly message: Refused;
  readonly refusals: Refusals;
}

function RefusedContent({ message: { to, text, command } }: Pick<RefusedProps, 'message'>): JSX.Element {
  if (text !== '') return <Text text={text} />;
  if (command === undefined) return <p class="text soft">{say('aFile')}</p>;

  const [, , emoji] = command.split('|');
  return (
    <p class="text">
      <a href={lineAddress(to, targetOf(command))}>
        {emoji === undefined ? say('aDeletion') : say('aReaction', { emoji })}
      </a>
    </p>
  );
}

/** A file without a caption cannot be sent again, because the page that had the file has been closed. */
function RefusedActions({ message, refusals: { onRetry, onEdit, onDismiss } }: RefusedProps): JSX.Element {
  const hasText = message.text !== '';
  const isCommand = message.command !== undefined;
  return (
    <span class="actions">
      {(hasText || isCommand) && (
        <button type="button" onClick={() => onRetry(message)}>
          {say('tryAgain')}
        </button>
      )}
      {hasText && (
        <button type="button" onClick={() => onEdit(message)}>
          {say('rewrite')}
        </button>
      )}
      <DiscardButton message={message} onDismiss={onDismiss} />
    </span>
  );
}

type DiscardButtonProps = Pick<RefusedProps, 'message'> & Pick<Refusals, 'onDismiss'>;

/** Asks first if something that the user has written would be lost. */
export function DiscardButton({ message, onDismiss }: DiscardButtonProps): JSX.Element {
  if (message.command !== undefined && message.text === '')
    return (
      <button type="button" onClick={() => onDismiss(message)}>
        {say('cancel')}
      </button>
    );

  return (
    <ConfirmButton
      variant=""
      question={say('confirmDiscard')}
      yes={say('remove')}
      no={say('keepIt')}
      onYes={() => onDismiss(message)}
    >
      {say('remove')}
    </ConfirmButton>
  );
}
