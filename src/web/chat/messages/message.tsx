/*
 * Renders a conversation's history. A `MessagePage` holds rows, a `Row` holds one `Message` or several as
 * tiles, and the smaller parts of a message follow.
 * A line is one item of the history, either a message or an event. Its `about` is the ID of the message that
 * it replies to, or 0. A message with several files is stored as one line per file, and `further` holds those
 * after the first. `shown` returns an account's display name.
 */

import { Fragment, createContext, type JSX, type ComponentChildren } from 'preact';
import { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { parseFileText } from '../../../chat/text/file-address.ts';
import { firstGraphemes } from '../../../chat/text/letters.ts';
import { contentOf, partsOf, wholeMessages } from '../../../chat/text/whole-message.ts';
import type { Reaction } from '../../../client/messages.ts';
import { type ConversationLine, clearingIn } from '../../../client/server-line.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { FileTiles } from '../files/files.tsx';
import { formatDateTime, formatTime, dayName, isSameDay, shortDay } from '../i18n/dates.ts';
import { displayNameText, roomEventText } from '../i18n/room-events.ts';
import { formatList, say, sayWith } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  hasReacted,
  isRoom,
  isText,
  keyOf,
  lineAddress,
  conversationAddress,
  type Conversation,
} from '../model/conversation.ts';
import type { ReplySummaries, Page } from '../model/history.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import {
  isLineShown,
  groupIntoRows,
  sharesQuote,
  shownText,
  type RowMessages,
  type WholeLine,
  joinTexts,
  continuesGroup,
} from '../model/rows.ts';
import type { RootlessThread } from '../model/threads.ts';
import { Avatar, Icon, tintOf } from '../ui/elements.tsx';
import { NamesContext, type Names } from '../ui/names-context.ts';
import { MessageHeader } from './author.tsx';
import { MessageActionsContext } from './message-actions.ts';
import { RawText, ErrorBoundary, Text } from './text.tsx';

/** Observes whether an element is near the viewport. Returns a function that stops observing. */
export type Watch = (element: Element, onMove: (near: boolean, height: number) => void) => () => void;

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
  /** The threads without a first message, by the ID of the comment in whose place a link is shown. */
  readonly rootless?: ReadonlyMap<number, RootlessThread>;
  readonly watch: Watch;
  /** The messages that replies quote. */
  readonly quoted: ChatState['quoted'];
  /** The new texts of pending edits, by message ID. */
  readonly edits: ReadonlyMap<number, string>;
  readonly reactions: Conversation['reactions'];
  /** Called when the row of `targetId` has been rendered. */
  readonly onFound: (row: Element, line: ConversationLine) => void;
}

/**
 * One page of a conversation's lines. While it is far from the viewport, only an empty placeholder of the
 * same height is rendered.
 */
export function MessagePage(props: MessagePageProps): JSX.Element {
  const { page, before, me, receivedUpTo, firstUnread, targetId, watch, onFound } = props;
  const { keptId, isThread, rootless, quoted, edits, reactions } = props;
  const replies = useContext(RepliesContext);
  const lines = wholeMessages(page.lines).flatMap((line): WholeLine | [] => {
    // An unknown kind keeps the link from being grouped with the messages around it.
    if (rootless?.has(line.id)) return { ...line, kind: 'link' };
    const isShown =
      (isThread ?? line.isComment !== true) && (line.id === keptId || isLineShown(line, replies));
    return isShown ? line : [];
  });
  // A thread whose first message is missing begins with a reply.
  const firstReplyId = isThread && lines[0]?.about === 0 ? lines[1]?.id : undefined;
  const element = useRef<HTMLOListElement>(null);
  /** The height of the placeholder; null while the rows are rendered. */
  const [height, setHeight] = useState<number | null>(null);
  useEffect(
    () =>
      element.current === null
        ? undefined
        : watch(element.current, (near, measured) => setHeight(near ? null : measured)),
    [watch],
  );
  // A different preceding line changes the layout of the first row. The measured height is then stale, and
  // would shift the viewport.
  useLayoutEffect(() => setHeight(null), [before?.id]);
  const lastLineId = page.lines.at(-1)?.id ?? 0;
  const received = Math.min(receivedUpTo, lastLineId);
  const firstUnreadHere = page.lines.some(({ id }) => id === firstUnread) ? firstUnread : 0;
  const isPlaceholder = height !== null;
  const { shown } = useContext(NamesContext);
  const joinSentences = useMemo(() => joinTexts(page.lines, shown), [page.lines, shown]);
  // Memoized rows let Preact skip diffing them.
  const rows = useMemo(
    () =>
      isPlaceholder
        ? null
        : groupIntoRows(lines, firstReplyId ?? firstUnreadHere).map((messages, index, allRows) => (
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
          )),
    [
      isPlaceholder,
      page.lines,
      lines.map(({ id }) => id).join(),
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
  const targetLine = page.lines.find(({ id }) => id === targetId);
  useLayoutEffect(() => {
    if (targetLine === undefined) return;
    const row = element.current?.querySelector(`[data-id="${targetLine.id}"]`) ?? null;
    if (row === null) setHeight(null);
    else onFound(row, targetLine);
  }, [targetLine, isPlaceholder]);
  return (
    <ol class="lines" ref={element} style={height === null ? { height: '' } : { height: `${height}px` }}>
      {rows}
    </ol>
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

function Row(props: RowProps): JSX.Element {
  const { messages, before, isFirstUnread, isFirstReply, rootless, joinSentences, shared } = props;
  const [first] = messages;
  const joinSentence = joinSentences.get(first.id);
  const isTiled = messages.length > 1;
  const isReply = first.about > 0;
  const isNewDay = before === undefined || !isSameDay(before.time, first.time);
  const follows =
    !isNewDay &&
    !isFirstUnread &&
    !isFirstReply &&
    continuesGroup(before, first.from, Date.parse(first.time));
  const author = keyOf(first.from) === keyOf(shared.me) ? 'me' : 'other';
  const position = follows ? 'follows' : 'first';
  const repeatsQuote = !isNewDay && !isFirstUnread && sharesQuote(before, first.about);
  const caption = isTiled ? (parseFileText(shared.edits.get(first.id) ?? first.text)?.caption ?? '') : '';
  const items = messages.map((line) => {
    const pendingText = shared.edits.get(line.id);
    const savedState = line.id <= shared.received ? 'delivered' : 'saved';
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
      {isTiled && (
        <li class={`tiles ${position}`}>
          <Gutter line={first} position={position} />
          <div class={isReply ? 'body reply' : 'body'}>
            {position === 'first' && <MessageHeader line={first} isShown />}
            {isReply && !repeatsQuote && <Quote line={quotedBy(first, shared.quoted)} />}
            {caption !== '' && <Text text={caption} from={first.from} />}
            <ol>{items}</ol>
          </div>
        </li>
      )}
      {rootless && (
        <li class="event rootless" data-time={first.time}>
          <Quote line="hidden" />
          <RepliesButton id={rootless.rootId} opens={rootless.replyId} />
        </li>
      )}
      {!isTiled && !rootless && first.kind !== 'joined' && items}
      {joinSentence && (
        <li class="event" data-time={first.time}>
          {joinSentence}
        </li>
      )}
    </>
  );
}

/** False on touch screens, where each message always shows the button for its menu. */
const CAN_HOVER = matchMedia('(hover: hover)').matches;

interface MessageProps {
  readonly line: WholeLine;
  readonly author: 'me' | 'other';
  /**
   * `follows` omits the author, because the message above has the same one. A `tile` is shown in a grid with
   * other files.
   */
  readonly position: 'first' | 'follows' | 'tile';
  readonly state: 'sending' | 'saved' | 'delivered';
  /** The message that this one replies to. */
  readonly quoted: QuotedLine;
  /** Whether the message above replies to the same message, so that the quote is omitted. */
  readonly repeatsQuote: boolean;
  readonly reactions: Conversation['reactions'];
}

/** One line of a conversation. If rendering fails, the raw text is shown. */
const Message = (props: MessageProps): JSX.Element => (
  <ErrorBoundary
    value={props.line}
    fallback={
      <li class="message other first" data-id={props.line.id}>
        <span class="gutter" />
        <div class="body">
          <span class="author">{props.line.from}</span>
          <RawText text={props.line.text} />
        </div>
      </li>
    }
  >
    <MessageContent {...props} />
  </ErrorBoundary>
);

function MessageContent(props: MessageProps): JSX.Element {
  const { line, author, position, state, quoted, repeatsQuote, reactions } = props;
  const [isHovered, setIsHovered] = useState(false);
  const { shown } = useContext(NamesContext);
  const textOf = useEmojiCodes([line]);
  if (!isText(line) && line.kind !== 'deleted')
    return (
      <li class="event" data-time={line.time}>
        <EventText line={line} />
      </li>
    );
  // Rooms do not report who has received a message, so they show only that it is being sent.
  const showsState = state === 'sending' || !isRoom(line.conversation);
  const isReply = line.about > 0 && line.kind !== 'deleted' && position !== 'tile';
  const parts = partsOf(line);
  const text = parts.length > 1 ? contentOf(line).caption : shownText({ ...line, text: textOf(line) });
  return (
    <li
      class={`message ${author} ${position}`}
      data-id={line.id}
      data-time={line.time}
      tabIndex={-1}
      onMouseEnter={() => setIsHovered(CAN_HOVER)}
      onMouseLeave={() => setIsHovered(false)}
    >
      {position !== 'tile' && <Gutter line={line} position={position} />}
      <div class={isReply ? 'body reply' : 'body'}>
        <MessageHeader line={line} isShown={position === 'first'} />
        {isReply && !repeatsQuote && <Quote line={quoted} />}
        {line.kind === 'deleted' ? (
          <p class="text deleted">
            {line.text === '' ? say('deletedMessage') : say('deletedBy', { name: shown(line.text) })}
          </p>
        ) : (
          text !== '' && <Text text={text} from={line.from} />
        )}
        {parts.length > 1 && <FileTiles lines={parts} />}
        {/* Each file is a line of its own, which other clients can react and reply to. */}
        {parts.map((part) => (
          <Fragment key={part.id}>
            {part.kind !== 'deleted' && <Reactions line={part} reactions={reactions.get(part.id)} />}
            <RepliesButton id={part.id} />
          </Fragment>
        ))}
      </div>
      <span class="meta">
        {line.kind === 'edited' && <span>{say('edited')}</span>}
        {author === 'me' && line.kind !== 'deleted' && showsState && <MessageState name={state} />}
      </span>
      {line.kind !== 'deleted' && (isHovered || !CAN_HOVER) && <MessageTools line={line} />}
    </li>
  );
}

interface GutterProps extends Pick<MessageProps, 'line'> {
  readonly position: 'first' | 'follows';
}

/**
 * The gutter beside a message. It shows the author's avatar or, for follow-up messages, the time on hover.
 */
function Gutter({ line: { from, time }, position }: GutterProps): JSX.Element {
  const { shown } = useContext(NamesContext);
  if (position === 'first') return <Avatar name={from} shown={shown(from)} />;
  return (
    <span class="gutter" aria-hidden="true" title={formatDateTime(time)}>
      {formatTime(time)}
    </span>
  );
}

/** The message that a reply quotes. `hidden` means that the account cannot see it. */
type QuotedLine = ConversationLine | 'loading' | 'hidden';

/** Looks up the message that a line replies to. */
const quotedBy = ({ about }: ConversationLine, quoted: ChatState['quoted']): QuotedLine =>
  quoted.has(about) ? (quoted.get(about) ?? 'hidden') : 'loading';

const MAX_QUOTE_CHARACTERS = 160;

/** The quoted message, as a link to it. */
export function Quote({ line }: { readonly line: QuotedLine }): JSX.Element {
  const { shown } = useContext(NamesContext);
  const textOf = useEmojiCodes([typeof line === 'string' ? null : line]);

  if (line === 'loading') return <span class="quote soft">{say('loading')}</span>;
  if (line === 'hidden') return <span class="quote soft">{say('hiddenMessage')}</span>;

  return (
    <a class={`quote tint-${tintOf(line.from)}`} href={lineAddress(line.conversation, line.id)}>
      <span class="for-readers">{say('inReplyTo')} </span>
      <span class="author">{shown(line.from)}</span>
      <span class="for-readers">: </span>
      <span class="snippet" dir="auto">
        {line.kind === 'deleted'
          ? say('deletedMessage')
          : firstGraphemes(plainTextWithNames(textOf(line), shown), MAX_QUOTE_CHARACTERS)}
      </span>
    </a>
  );
}

/** The reactions below a message. Pressing one adds or removes the user's own. */
function Reactions({
  line,
  reactions,
}: {
  readonly line: ConversationLine;
  readonly reactions: readonly Reaction[] | undefined;
}): JSX.Element | null {
  const names = useContext(NamesContext);
  const { mayReact, onReact } = useContext(MessageActionsContext);
  if (reactions === undefined) return null;

  return (
    <span class="reactions">
      {reactions.map((reaction) => (
        <button
          key={reaction.emoji}
          type="button"
          disabled={!mayReact}
          aria-pressed={hasReacted(reaction, names.me)}
          title={reactorNames(reaction, names)}
          onClick={() => onReact(line, reaction.emoji)}
        >
          <span class="emoji">{reaction.emoji}</span> {reaction.count}
          <span class="for-readers">, {reactorNames(reaction, names)}</span>
        </button>
      ))}
    </span>
  );
}

function reactorNames({ by, count }: Reaction, { me, shown }: Names): string {
  const names = by.map((name) => (keyOf(name) === keyOf(me) ? say('you') : shown(name)));
  const others = count - names.length;
  return formatList(others > 0 ? [...names, say('others', { n: others })] : names);
}

/** The reply summaries of the messages that are shown. */
export const RepliesContext = createContext<ReplySummaries>(new Map());

/** The button that counts the replies to the message `id`, and opens the thread at the message `opens`. */
function RepliesButton({
  id,
  opens = id,
}: {
  readonly id: number;
  readonly opens?: number;
}): JSX.Element | null {
  const replies = useContext(RepliesContext).get(id);
  const { onThread } = useContext(MessageActionsContext);
  if (replies === undefined) return null;

  const { count, time } = replies;
  return (
    <button class="reply-count" type="button" onClick={() => onThread(opens)}>
      {isSameDay(time, new Date().toISOString())
        ? say('repliesToday', { n: count, time: formatTime(time) })
        : say('repliesOn', { n: count, day: shortDay(time) })}
    </button>
  );
}

/**
 * The toolbar with the most common actions, shown on hover. On touch screens, it has only the button for the
 * menu.
 */
function MessageTools({ line }: { readonly line: ConversationLine }): JSX.Element {
  const actions = useContext(MessageActionsContext);
  return (
    <span class="tools">
      {CAN_HOVER && actions.mayReact && (
        <>
          <Tool icon="smile" label={say('react')} onClick={(anchor) => actions.onPickEmoji(line, anchor)} />
          {actions.onReply !== null && (
            <Tool icon="answer" label={say('reply')} onClick={() => actions.onReply?.(line)} />
          )}
        </>
      )}
      <Tool icon="more" label={say('more')} onClick={(anchor) => actions.onMenu(line, anchor)} />
    </span>
  );
}

interface ToolProps {
  readonly icon: 'smile' | 'answer' | 'more';
  readonly label: string;
  readonly onClick: (anchor: Element) => void;
}

const Tool = ({ icon, label, onClick }: ToolProps): JSX.Element => (
  <button
    type="button"
    // Not a tab stop, because Enter on the message opens a menu with the same actions.
    tabIndex={-1}
    title={label}
    onClick={({ currentTarget }) => onClick(currentTarget)}
  >
    <Icon name={icon} />
    <span class="for-readers">{label}</span>
  </button>
);

const ICONS = { sending: 'clock', saved: 'saved', delivered: 'delivered' } as const;

/** The icon that shows whether the user's own message is being sent, saved or delivered. */
export function MessageState({ name }: { readonly name: keyof typeof ICONS }): JSX.Element {
  return (
    <span class={`state ${name}`} title={say(name)}>
      <Icon name={ICONS[name]} />
      <span class="for-readers">{say(name)}</span>
    </span>
  );
}

/** The text of a line that is not a message, such as a topic change. */
function EventText({ line }: { readonly line: ConversationLine }): JSX.Element {
  return <>{eventText(line, useContext(NamesContext))}</>;
}

/**
 * Returns the sentence for an event. Depending on the kind, the line's `text` is an account, a room or the
 * topic. A `clearing` records that an operator purged a user's messages.
 */
function eventText(line: ConversationLine, { shown, title }: Names): ComponentChildren {
  const { kind, text, conversation } = line;
  const name = shown(line.from);
  const room = <a href={conversationAddress(text)}>{title(text)}</a>;
  // A direct conversation is named after the other person, so this is true if they caused the event.
  const isFromThem = conversation === line.from;
  switch (kind) {
    case 'left':
      return text === '' ? say('left', { name }) : say('removed', { name: shown(text), other: name });
    case 'topic':
      return text === '' ? say('clearedTopic', { name }) : say('setTopic', { name, topic: text });
    case 'owner':
      return say('ownsRoom', { name: shown(text) });
    case 'invitation':
      return isFromThem
        ? sayWith('invitedYou', { name, room })
        : sayWith('youInvited', { name: shown(conversation), room });
    case 'removal':
      return isFromThem
        ? say('removedYou', { name, room: title(text) })
        : say('youRemoved', { name: shown(conversation), room: title(text) });
    case 'clearing': {
      const purgedUser = clearingIn(line)?.name;
      return purgedUser === undefined ? text : say('messagesPurged', { name: shown(purgedUser) });
    }
    case 'room':
      return displayNameText(name, text, conversation) ?? roomEventText(name, text, shown);
    default:
      return text;
  }
}
