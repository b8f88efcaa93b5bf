import type { ComponentChildren, JSX } from 'preact';
import type { ConversationLine } from '../../../client/server-line.ts';
import { lineAddress } from '../model/conversation.ts';
import { Avatar } from '../ui/elements.tsx';

interface MessageEntryProps {
  readonly line: ConversationLine;
  /** The author's display name. */
  readonly author: string;
  /** Says who wrote the message, and where. */
  readonly headline: ComponentChildren;
  /** The formatted time of the message. */
  readonly time: string;
  readonly class: string;
  readonly onOpen?: (event: MouseEvent) => void;
  readonly children: ComponentChildren;
}

/** A row of Activity or of the search results. It looks like a message, and links to its conversation. */
export function MessageEntry(props: MessageEntryProps): JSX.Element {
  const { line, author, headline, time, onOpen, children } = props;
  return (
    <a class={`entry ${props.class}`} href={`./${lineAddress(line.conversation, line.id)}`} onClick={onOpen}>
      <Avatar name={line.from} shown={author} />
      <span class="about">
        <span class="head">
          <span class="soft">{headline}</span> <time dateTime={line.time}>{time}</time>
        </span>
        {children}
      </span>
    </a>
  );
}
