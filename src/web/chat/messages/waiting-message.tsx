import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { Outgoing } from '../model/outgoing.ts';
import { Avatar } from '../ui/elements.tsx';
import { MessageState, Quote } from './message.tsx';
import { NamesContext, Text } from './text.tsx';
import { say } from '../i18n/say.ts';

interface WaitingMessageProps extends Pick<Outgoing, 'text'> {
  /** The message that it replies to, if known. Showing it now keeps the layout from shifting on confirmation. */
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
