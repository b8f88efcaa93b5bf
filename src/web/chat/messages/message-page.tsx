/*
 * Renders one page of a conversation's history. A `MessagePage` holds rows, and a `Row` holds one message, or
 * several as tiles, with the dividers above it.
 *
 * A line is one item of the history, either a message or an event. Its `about` is the ID of the message that
 * it replies to, or 0. `shown` returns an account's display name.
 */

import type { JSX } from 'preact';
import { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { parseFileText } from '../../../chat/text/file-address.ts';
import { wholeMessages } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { dayName, isSameDay } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isDelivered, keyOf, type Conversation } from '../model/conversation.ts';
import type { ReplySummaries, Page } from '../model/history.ts';
import {
  beginsBotPost,
  isLineShown,
  groupIntoRows,
  sharesQuote,
  type RowMessages,
  type WholeLine,
  joinTexts,
  continuesGroup,
} from '../model/rows.ts';
import type { RootlessThread } from '../model/threads.ts';
import { WebhookBotsContext } from '../rooms/webhook-bots.ts';
import { NamesContext } from '../ui/names-context.ts';
import { MessageHeader } from './author.tsx';
import { rowsAndSpacers, type DrawnRows, type PreparedRow } from './drawn-rows.tsx';
import { Gutter, Message, Quote, quotedBy } from './message.tsx';
import type { Watch } from './nearness.ts';
import { RepliesButton, RepliesContext } from './reply-summary.tsx';
import { Text } from './text.tsx';

interface MessagePageProps {
  readonly page: Page;
  /** The line before the page's first line. */
  readonly before: ConversationLine | undefined;
  readonly me: string;
  /** Messages up to this ID have been delivered. */
  readonly receivedUpTo: number;
  /** ID of the first line that was unread when the conversation was opened; 0 if none. */
  readonly firstUnread: number;
  /** ID of the line to scroll to; null once that is done. */
  readonly targetId: number | null;
  /** ID of a line that is shown even if it was deleted: the target of a link, or the start of a thread. */
  readonly keptId: number | null;
  /** Set in the thread panel. Comments (replies that were not also sent to the room) are shown only there. */
  readonly isThread?: true;
  /**
   * The threads whose first message is gone or hidden, so that nothing in the room would lead to them. The
   * room shows a link to each in place of the thread's first comment, whose ID is the key.
   */
  readonly rootless?: ReadonlyMap<number, RootlessThread>;
  readonly watch: Watch;
  /** By default, all rows are drawn. */
  readonly drawn?: DrawnRows | null;
  /** The messages that replies quote. */
  readonly quoted: ChatState['quoted'];
  /** The new texts of pending edits, by message ID. */
  readonly edits: ReadonlyMap<number, string>;
  readonly reactions: Conversation['reactions'];
  /** Called when the row of `targetId` has been rendered. */
  readonly onFound: (row: Element) => void;
}

/**
 * One page of a conversation's lines. While it is far from the viewport, only an empty placeholder of the
 * same height is rendered.
 */
export function MessagePage(props: MessagePageProps): JSX.Element {
  const { page, before, targetId, watch, drawn = null, onFound } = props;
  const element = useRef<HTMLOListElement>(null);

  // A height that was measured with spacers no longer counts once all rows are drawn.
  const hasAllRows = drawn === null;
  const [placeholder, setPlaceholder] = useState<{ height: number; hasAllRows: boolean } | null>(null);
  useEffect(
    () =>
      element.current === null
        ? undefined
        : watch(element.current, (near, measured) =>
            setPlaceholder(near ? null : { height: measured, hasAllRows }),
          ),
    [watch, hasAllRows],
  );
  // A different preceding line changes the layout of the first row. The measured height is then stale, and
  // would shift the viewport.
  useLayoutEffect(() => setPlaceholder(null), [before?.id]);

  /** The height of the placeholder; null while the rows are rendered. */
  const height = placeholder?.hasAllRows === hasAllRows ? placeholder.height : null;
  const isPlaceholder = height !== null;
  const rows = useRows(props, isPlaceholder);

  // A placeholder has no row to scroll to. The rows are then rendered, and this effect runs again.
  const targetLine = page.lines.find(({ id }) => id === targetId);
  useLayoutEffect(() => {
    if (targetLine === undefined) return;
    const row = element.current?.querySelector(`[data-id="${targetLine.id}"]`) ?? null;
    if (row === null) setPlaceholder(null);
    else onFound(row);
  }, [targetLine, isPlaceholder]);

  return (
    <ol class="lines" ref={element} style={height === null ? { height: '' } : { height: `${height}px` }}>
      {rows && rowsAndSpacers(rows, drawn)}
    </ol>
  );
}

/** Returns the page's lines that get a row. The lines of a message with several files become one. */
function shownLines(
  { page, keptId, isThread, rootless }: MessagePageProps,
  replies: ReplySummaries,
): WholeLine[] {
  return wholeMessages(page.lines).flatMap((line): WholeLine | [] => {
    // This comment's row becomes the link to its thread. Only messages are grouped with their neighbours, so
    // the line gets the made-up kind `link`.
    if (rootless?.has(line.id)) return { ...line, kind: 'link' };

    if (line.isComment === true && !isThread) return [];
    return line.id === keptId || isLineShown(line, replies) ? line : [];
  });
}

/** Returns the page with the joins of webhooks as events of the made-up kind `webhook`. */
function useWebhookEvents(page: Page): Page {
  const bots = useContext(WebhookBotsContext);
  const reword = (line: ConversationLine): ConversationLine => {
    if (line.kind !== 'joined' || !bots.has(keyOf(line.from))) return line;
    return { ...line, kind: 'webhook', text: say('The webhook {name} now posts here', { name: line.from }) };
  };
  return useMemo(() => (bots.size === 0 ? page : { ...page, lines: page.lines.map(reword) }), [page, bots]);
}

/** Prepares the rows of a page. They are memoized, which lets Preact skip diffing them. */
function useRows(props: MessagePageProps, isPlaceholder: boolean): PreparedRow[] | null {
  const { before, me, receivedUpTo, firstUnread, isThread, rootless, quoted, edits, reactions } = props;
  const page = useWebhookEvents(props.page);
  const lines = shownLines({ ...props, page }, useContext(RepliesContext));
  const { shown } = useContext(NamesContext);
  const joinSentences = useMemo(() => joinTexts(page.lines, shown), [page.lines, shown]);

  // In the thread panel, a divider separates the first message from its replies. If that message is missing,
  // the first line is a reply (its `about` is not 0), and there is no divider.
  const firstReplyId = isThread && lines[0]?.about === 0 ? lines[1]?.id : undefined;

  // `receivedUpTo` and `firstUnread` are narrowed to this page, so that a change on another page does not
  // render this one again.
  const lastLineId = page.lines.at(-1)?.id ?? 0;
  const received = Math.min(receivedUpTo, lastLineId);
  const firstUnreadHere = page.lines.some(({ id }) => id === firstUnread) ? firstUnread : 0;

  // The message below a divider must begin a new row.
  const renderRows = (): PreparedRow[] =>
    groupIntoRows(lines, firstReplyId ?? 0, firstUnreadHere).map((messages, index, allRows) => ({
      ids: messages.map(({ id }) => id),
      takesSpace: joinSentences.get(messages[0].id) !== null,
      element: (
        <Row
          key={messages[0].id}
          messages={messages}
          before={allRows[index - 1]?.at(-1) ?? before}
          isFirstUnread={messages[0].id === firstUnreadHere}
          isFirstReply={messages[0].id === firstReplyId}
          rootless={rootless?.get(messages[0].id)}
          joinSentences={joinSentences}
          shared={{ me, received, edits, quoted, reactions }}
        />
      ),
    }));

  // `lines` is a new array at each render, so `page.lines` and the IDs stand in for it as dependencies.
  const shownIds = lines.map(({ id }) => id).join();
  return useMemo(
    () => (isPlaceholder ? null : renderRows()),
    [
      isPlaceholder,
      page.lines,
      shownIds,
      before,
      me,
      received,
      firstUnreadHere,
      quoted,
      edits,
      reactions,
      joinSentences,
    ],
  );
}

interface RowProps {
  /** The row's messages. There are several if files or pictures are shown together as tiles. */
  readonly messages: RowMessages;
  readonly before: ConversationLine | undefined;
  readonly isFirstUnread: boolean;
  /** Whether this is a thread's first reply, which is never grouped with the message above it. */
  readonly isFirstReply: boolean;
  /** Set if the row is the link to this thread. */
  readonly rootless: RootlessThread | undefined;
  /** The sentences for join events, by line ID. Consecutive joins share one, which the last of them shows. */
  readonly joinSentences: ReadonlyMap<number, string | null>;
  readonly shared: Pick<MessagePageProps, 'me' | 'edits' | 'quoted' | 'reactions'> & {
    /** Messages up to this ID have been delivered. */
    readonly received: number;
  };
}

/** A message or an event, with the dividers above it. */
function Row(props: RowProps): JSX.Element {
  const { messages, before, isFirstUnread, isFirstReply, rootless, joinSentences, shared } = props;
  const { isBot } = useContext(NamesContext);
  const [first] = messages;
  const joinSentence = joinSentences.get(first.id);
  const isTiled = messages.length > 1;

  // Below a divider, a message shows its author and its quote again.
  const isNewDay = before === undefined || !isSameDay(before.time, first.time);
  const isBelowDivider = isNewDay || isFirstUnread;
  const follows =
    before !== undefined &&
    !isBelowDivider &&
    !isFirstReply &&
    continuesGroup(before, first.from, Date.parse(first.time)) &&
    !beginsBotPost(before, first, isBot(first.from));
  const repeatsQuote = !isBelowDivider && sharesQuote(before, first.about);
  const content: RowContent = { messages, shared, position: follows ? 'follows' : 'first', repeatsQuote };

  return (
    <>
      {isFirstReply && <li class="day replies">{say('replies')}</li>}
      {isNewDay && (
        <li class="day" data-time={first.time}>
          <span>{dayName(first.time)}</span>
        </li>
      )}
      {isFirstUnread && (
        <li class="day unread">
          <span>{say('new')}</span>
        </li>
      )}
      {isTiled && <Tiles {...content} />}
      {rootless && (
        <li class="event rootless" data-time={first.time}>
          <Quote line="hidden" />
          <RepliesButton id={rootless.rootId} opens={rootless.replyId} />
        </li>
      )}
      {!isTiled && !rootless && joinSentence === undefined && renderMessages(content)}
      {joinSentence && (
        <li class="event" data-time={first.time}>
          {joinSentence}
        </li>
      )}
    </>
  );
}

interface RowContent extends Pick<RowProps, 'messages' | 'shared'> {
  /** `follows` omits the author, because the message above has the same one. */
  readonly position: 'first' | 'follows';
  /** Whether the message above replies to the same message, so that the quote is omitted. */
  readonly repeatsQuote: boolean;
}

/** Several files in a grid, below one header, quote and caption. */
function Tiles(content: RowContent): JSX.Element {
  const { messages, shared, position, repeatsQuote } = content;
  const [first] = messages;
  const isReply = first.about > 0;
  const caption = parseFileText(shared.edits.get(first.id) ?? first.text)?.caption ?? '';

  return (
    <li class={`tiles ${position}`}>
      <Gutter line={first} position={position} />
      <div class={isReply ? 'body reply' : 'body'}>
        {position === 'first' && <MessageHeader line={first} isShown />}
        {isReply && !repeatsQuote && <Quote line={quotedBy(first, shared.quoted)} />}
        {caption !== '' && <Text text={caption} from={first.from} id={first.id} />}
        <ol>{renderMessages(content)}</ol>
      </div>
    </li>
  );
}

/** Renders the messages of a row. One with a pending edit already shows its new text. */
function renderMessages({ messages, shared, position, repeatsQuote }: RowContent): JSX.Element[] {
  const author = keyOf(messages[0].from) === keyOf(shared.me) ? 'me' : 'other';
  const isTiled = messages.length > 1;

  return messages.map((line) => {
    const pendingText = shared.edits.get(line.id);
    const savedState = isDelivered(line, shared.received) ? 'delivered' : 'saved';
    return (
      <Message
        key={line.id}
        line={pendingText === undefined ? line : { ...line, text: pendingText }}
        author={author}
        position={isTiled ? 'tile' : position}
        state={pendingText === undefined ? savedState : 'sending'}
        quoted={quotedBy(line, shared.quoted)}
        repeatsQuote={repeatsQuote}
        reactions={shared.reactions}
      />
    );
  });
}
