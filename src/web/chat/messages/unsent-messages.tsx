/*
 * The rows for the user's own messages that the cluster has not saved, because they are still pending or were
 * refused.
 */

import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import type { Outgoing, Refused } from '../model/outgoing.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Avatar } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { MessageState, Quote } from './message.tsx';
import { Text } from './text.tsx';

interface WaitingMessageProps extends Pick<Outgoing, 'text'> {
  /**
   * The message that it replies to, if known. Showing it now keeps the layout from shifting on confirmation.
   */
  readonly quoted: ConversationLine | null | undefined;
  readonly repeatsQuote: boolean;
  /** Whether the message above is also the user's, so that the name is not repeated. */
  readonly follows: boolean;
}

/** A message that the cluster has not confirmed yet. */
export function WaitingMessage({ text, quoted, repeatsQuote, follows }: WaitingMessageProps): JSX.Element {
  const { me, shown } = useContext(NamesContext);
  return (
    <li class={`message me waiting ${follows ? 'follows' : 'first'}`}>
      {follows ? <span class="gutter" /> : <Avatar name={me} shown={shown(me)} />}
      <div class={quoted ? 'body reply' : 'body'}>
        {!follows && (
          <p class="head">
            <span class="author">{shown(me)}</span>
          </p>
        )}
        {quoted && !repeatsQuote && <Quote line={quoted} />}
        {text === '' ? <p class="text soft">{say('aFile')}</p> : <Text text={text} />}
      </div>
      <span class="meta">
        <MessageState name="sending" />
      </span>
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
