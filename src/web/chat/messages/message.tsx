/*
 * Renders one `Message`, and its smaller parts: the gutter, the quote, the reactions and the toolbar.
 *
 * A line is one item of the history, either a message or an event. Its `about` is the ID of the message that
 * it replies to, or 0. A message with several files is stored as one line per file, which `partsOf` returns.
 * `shown` returns an account's display name.
 */

import { Fragment, createContext, type JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { firstGraphemes } from '../../../chat/text/letters.ts';
import { contentOf, partsOf } from '../../../chat/text/whole-message.ts';
import type { Reaction } from '../../../client/messages.ts';
import { requestLine } from '../../../client/request-lines.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { FileTiles } from '../files/files.tsx';
import { formatDateTime, formatTime } from '../i18n/dates.ts';
import { formatList, say } from '../i18n/say.ts';
import { BuiltInText, SavedMark } from '../later/message-parts.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { hasReacted, isRoom, isText, keyOf, lineAddress, type Conversation } from '../model/conversation.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { targetOf } from '../model/outgoing.ts';
import { shownText, type WholeLine } from '../model/rows.ts';
import { Avatar, Icon, tintOf } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { NamesContext, type Names } from '../ui/names-context.ts';
import { GuestMark } from '../ui/person-mark.tsx';
import { MessageHeader } from './author.tsx';
import { EventText } from './event-text.tsx';
import { MessageActionsContext } from './message-actions.ts';
import { RepliesButton } from './reply-summary.tsx';
import { RawText, ErrorBoundary, Text } from './text.tsx';

/** False on touch screens, where each message always has the button for its menu. A tap reveals it. */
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
export const Message = (props: MessageProps): JSX.Element => (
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
  const { shown, isBuiltIn } = useContext(NamesContext);
  const textOf = useEmojiCodes([line]);
  const waiting = useContext(WaitingCommandsContext);

  const isDeleted = line.kind === 'deleted';
  if (!isText(line) && !isDeleted)
    return (
      <li class="event" data-time={line.time}>
        <EventText line={line} />
      </li>
    );

  const parts = partsOf(line);
  const hasSeveralFiles = parts.length > 1;
  const renderText = (): JSX.Element | null => {
    // The text of a deleted line is empty, or names the account that deleted it.
    if (isDeleted)
      return (
        <p class="text deleted">
          {line.text === '' ? say('deletedMessage') : say('deletedBy', { name: shown(line.text) })}
        </p>
      );
    if (isBuiltIn(line.from)) return <BuiltInText line={line} />;

    const text = hasSeveralFiles ? contentOf(line).caption : shownText({ ...line, text: textOf(line) });
    return text === '' ? null : <Text text={text} from={line.from} id={line.id} />;
  };

  const isReply = line.about > 0 && !isDeleted && position !== 'tile';
  const isChanging =
    !isDeleted && waiting.some((command) => parts.some(({ id }) => id === targetOf(command)));
  const isBeingDeleted = isChanging && waiting.includes(requestLine('delete', line.id));
  const showsTools = !isDeleted && (isHovered || !CAN_HOVER);
  return (
    <li
      class={`message ${author} ${position}${isBeingDeleted ? ' waiting deleting' : ''}`}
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
        {renderText()}
        {(line.kind === 'edited' || line.isEdited) && <span class="edited">{say('edited')}</span>}
        {!isDeleted && <SavedMark id={line.id} />}
        {hasSeveralFiles && <FileTiles lines={parts} />}
        {isChanging && <MessageState name="sending" />}
        {author === 'me' && !isDeleted && !isChanging && <Marks line={line} state={state} />}
        {/* Each file is a line of its own, which other clients can react and reply to. */}
        {parts.map((part) => (
          <Fragment key={part.id}>
            {part.kind !== 'deleted' && <Reactions line={part} reactions={reactions.get(part.id)} />}
            <RepliesButton id={part.id} />
          </Fragment>
        ))}
      </div>
      {CAN_HOVER && !isDeleted && <MenuButtonForReaders line={line} />}
      {showsTools && <MessageTools line={line} />}
    </li>
  );
}

/** The deletions and reactions that the cluster has not confirmed, such as `react|17|👍`. */
export const WaitingCommandsContext = createContext<readonly string[]>([]);

/** The ID of the user's last message in the conversation; 0 if there is none. */
export const LastSentContext = createContext(0);

/** The mark beside the user's own message that shows how far it has got. */
function Marks({ line, state }: Pick<MessageProps, 'line' | 'state'>): JSX.Element | null {
  // Messages are saved and delivered in order, so the tick on the last one stands for all. Rooms do not
  // report who has received a message, so they show only that it is being sent.
  const isLastSent = useContext(LastSentContext) === line.id;
  const hasState = state === 'sending' || (isLastSent && !isRoom(line.conversation));

  return hasState ? <MessageState name={state} /> : null;
}

interface GutterProps extends Pick<MessageProps, 'line'> {
  readonly position: 'first' | 'follows';
}

/**
 * The gutter beside a message. It shows the author's avatar or, for follow-up messages, the time on hover.
 */
export function Gutter({ line: { from, time }, position }: GutterProps): JSX.Element {
  const { shown } = useContext(NamesContext);
  if (position === 'first') return <Avatar name={from} shown={shown(from)} />;
  return (
    <span class="gutter" aria-hidden="true" title={formatDateTime(time)}>
      {formatTime(time)}
    </span>
  );
}

/** The message that a reply quotes. `hidden` means that the account cannot see it. */
export type QuotedLine = ConversationLine | 'loading' | 'hidden';

/** Looks up the message that a line replies to. */
export function quotedBy({ about }: ConversationLine, quoted: ChatState['quoted']): QuotedLine {
  if (!quoted.has(about)) return 'loading';
  return quoted.get(about) ?? 'hidden';
}

const MAX_QUOTE_CHARACTERS = 160;

/** The quoted message, as a link to it. */
export function Quote({ line }: { readonly line: QuotedLine }): JSX.Element {
  const { shown, people } = useContext(NamesContext);
  const textOf = useEmojiCodes([typeof line === 'string' ? null : line]);

  if (line === 'loading')
    return (
      <span class="quote soft">
        <Loading />
      </span>
    );
  if (line === 'hidden') return <span class="quote soft">{say('hiddenMessage')}</span>;

  return (
    <a class={`quote tint-${tintOf(line.from)}`} href={lineAddress(line.conversation, line.id)}>
      <span class="for-readers">{say('inReplyTo')} </span>
      <span class="author">{shown(line.from)}</span>
      <GuestMark people={people} name={line.from} />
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
  const waiting = useContext(WaitingCommandsContext);
  if (reactions === undefined) return null;

  return (
    <span class="reactions">
      {reactions.map((reaction) => (
        <button
          key={reaction.emoji}
          type="button"
          class={
            waiting.some((it) => it.endsWith(requestLine('react', line.id, reaction.emoji)))
              ? 'waiting'
              : undefined
          }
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

function reactorNames({ by, count }: Reaction, { me, listed }: Names): string {
  const rest = by.filter((name) => keyOf(name) !== keyOf(me));
  const names = [...(rest.length < by.length ? [say('you')] : []), ...listed(rest)];
  const others = count - names.length;
  return formatList(others > 0 ? [...names, say('others', { n: others })] : names);
}

/**
 * An invisible button that opens the message's menu. A screen reader in browse mode keeps the arrow keys for
 * itself, so the message never gets the focus that Enter needs. Nor does it hover, which shows the toolbar.
 */
function MenuButtonForReaders({ line }: { readonly line: ConversationLine }): JSX.Element {
  const { onMenu } = useContext(MessageActionsContext);
  return (
    <button
      class="for-readers"
      type="button"
      tabIndex={-1}
      aria-label={say('messageActions')}
      onClick={({ currentTarget }) => onMenu(line, currentTarget)}
    />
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
    <span class="meta">
      {' '}
      <span class={`state ${name}`} title={say(name)}>
        <Icon name={ICONS[name]} />
        <span class="for-readers">{say(name)}</span>
      </span>
    </span>
  );
}
