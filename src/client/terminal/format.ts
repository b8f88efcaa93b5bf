import { allGuestNames, describeExpectedGuests, type GuestFields } from '../../chat/text/other-guests.ts';
import { NO_MESSAGE } from '../../chat/ids.ts';
import { parseFileText, plainFileText, shownMessage } from '../../chat/text/file-address.ts';
import { formerNameIn } from '../../chat/text/former-author.ts';
import { withoutLiteralMarks } from '../../chat/text/literal-mark.ts';
import { hasText } from '../../chat/text/whole-message.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { safeLines, safeLine } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import {
  clearingIn,
  parseConversationLine,
  type ConversationLine,
  type PushedMessage,
} from '../server-line.ts';
import { firstGraphemes } from '../../chat/text/letters.ts';
import { withoutFences } from '../../chat/text/code-spans.ts';
import { readAppPassword, readPerson } from '../people.ts';
import { readReactions, type Reaction } from '../messages.ts';
import { readChat, readHook, readMember, readOutsider, readRoom, type Room } from '../rooms.ts';
import { styledText, type Paint } from './styled-text.ts';

/*
 * Formats text for the terminal chat: first the cluster's replies to commands, then the lines of
 * conversations.
 *
 * A `ClientReply` has the command that was sent (`line`) and the reply (`lines` and `text`). A
 * `ConversationLine` is a message or an event, and its `about` is the ID of the message that it refers to, or
 * `NO_MESSAGE`. `safeLine` escapes control characters, so that other users' text cannot control the terminal.
 */

/**
 * Matches the machine-readable line in the reply to a sent message, such as
 * `id=12;at=2026-01-01T12:00:00.000Z;state=pushed`. The state is `pushed` (the recipient is online), `kept`
 * (stored in their mailbox) or `said` (sent to a room).
 */
const DELIVERY_STATUS = /^id=(\d+);at=[^;|]*;state=(pushed|kept|said)$/;

/** Formats a reply as the node worded it, without its machine-readable parts. Safe to print. */
export function formatPlainReply(reply: ClientReply): string {
  const lines = reply.lines.filter((line) => !isDeliveryStatus(reply, line));
  const text = withoutBrackets(reply.text);
  return [...lines, text].map(safeLine).join('\n');
}

/** Formats a short delivery status for a sent message. A refusal is shown in full. */
export function formatDeliveryStatus(reply: ClientReply, recipient: string): string {
  const state = reply.lines
    .map((line) => DELIVERY_STATUS.exec(line)?.[2])
    .find((found) => found !== undefined);
  if (reply.code !== 'ok' || state === undefined) return formatPlainReply(reply);
  // `pushed` only means that the recipient is online, not that the message has arrived.
  return state === 'kept' ? `${recipient} is offline: saved in their mailbox` : `sent to ${recipient}`;
}

/** Whether a text went to a mailbox, because its recipient is offline. */
export const wentToMailbox = (reply: ClientReply): boolean =>
  reply.lines.some((line) => DELIVERY_STATUS.exec(line)?.[2] === 'kept');

/** Returns the ID of the line that a command added to a conversation, or `NO_MESSAGE` if it added none. */
export function sentId(reply: ClientReply): number {
  for (const line of reply.lines) {
    const [, id] = DELIVERY_STATUS.exec(line) ?? [];
    if (id !== undefined) return Number(id);
  }
  return NO_MESSAGE;
}

/** Formats a message as `name: text`. */
export function formatMessage({ id, from, text }: PushedMessage): string {
  return safeLine(`${from}: ${plainFileText(text, () => id)}`);
}

/**
 * Formats a message's time in the local zone: `14:05` for today, otherwise `Sat 19 Dec 14:05`. Empty if the
 * time is invalid.
 */
export function formatMessageTime({ time }: PushedMessage, now = new Date()): string {
  return formatLocalTime(time, now);
}

export function formatLocalTime(time: string, now = new Date()): string {
  const at = new Date(time);
  if (Number.isNaN(at.getTime())) return '';
  const clock = [at.getHours(), at.getMinutes()].map((part) => String(part).padStart(2, '0')).join(':');
  if (at.toDateString() === now.toDateString()) return clock;
  const [weekday = '', month = '', day = '', year = ''] = at.toDateString().split(' ');
  const yearPart = at.getFullYear() === now.getFullYear() ? '' : ` ${year}`;
  return `${weekday} ${Number(day)} ${month}${yearPart} ${clock}`;
}

/**
 * Whether the cluster answered the command. False for the codes that the client sets itself when it is in
 * doubt or gives up.
 */
export function isAnswered({ code }: ClientReply): boolean {
  return !['unavailable', 'unknown', 'expired', 'kept'].includes(code);
}

/**
 * Whether a reply line is the machine-readable delivery status. In a mailbox listing (command `4`), such a
 * line is message text.
 */
function isDeliveryStatus(reply: ClientReply, line: string): boolean {
  return reply.code === 'ok' && !reply.line.startsWith('4|') && DELIVERY_STATUS.test(line);
}

/** How many characters of a message are quoted. */
const MAX_QUOTED = 40;

/** How a terminal shows lines of conversations. Scripts get them plain. */
export interface LineStyle {
  /** Missing if colours are off. Markup then stays as it was typed. */
  readonly paint?: Paint | undefined;
  readonly dim: (text: string) => string;
  /** How to show an author, by the account's name. */
  readonly author: (name: string) => string;
}

const PLAIN: LineStyle = { dim: (text) => text, author: (name) => name };

/** Context for formatting the lines of conversations. */
export interface LineContext {
  /** Returns a message's text by its ID. */
  readonly textOf: (id: number) => string | undefined;
  /** Returns the formatted reactions to a message. */
  readonly reactionsTo: (id: number) => string;
  /** Whether message IDs are printed. */
  readonly numbers: 'shown' | 'hidden';
  readonly style?: LineStyle | undefined;
}

const NO_CONTEXT: LineContext = { textOf: () => undefined, reactionsTo: () => '', numbers: 'hidden' };

/**
 * Formats the machine-readable lines of a reply for a person; null for a refusal, or a command without such
 * lines.
 */
export function formatReplyFields(reply: ClientReply, context: LineContext = NO_CONTEXT): string | null {
  const [command = ''] = reply.line.split('|');
  const format = FORMATTERS[command];
  if (reply.code !== 'ok' || format === undefined) return null;
  if (reply.lines.length === 0) return emptyResultText(reply);

  return [...reply.lines.map((fields) => format(fields, context)), ...footerOf(reply)].join('\n');
}

/** The last line of `chats` states how long conversations are kept, and that of `thread` may be a cursor. */
function footerOf({ line, text }: ClientReply): readonly string[] {
  const [command, message] = line.split('|');
  if (command === 'chats') return [text];

  const [end, cursor] = text.split('|');
  return command === 'thread' && end === 'more' ? [`More replies: /raw thread|${message}|${cursor}`] : [];
}

const RANK_SUFFIXES: Readonly<Record<Room['rank'], string>> = {
  owner: ', yours',
  operator: ', you are an operator',
  member: ', joined',
  invited: ', you are invited',
  banned: ', you are banned',
  none: '',
};

const formatGuestCount = (guests: number): string => `${guests} ${guests === 1 ? 'guest' : 'guests'}`;

/** Formats the line that reports a room's present and expected guests. Empty if it has neither. */
export function formatGuestNotice(name: string, room: GuestFields): string {
  const { guests } = room;
  const names = allGuestNames(room);
  const who = names === '' ? '; /members shows who' : `: ${names}`;
  const expected = describeExpectedGuests(room);
  const facts = [
    ...(guests === undefined ? [] : [`has ${formatGuestCount(guests)}${who}`]),
    ...(expected === '' ? [] : [`expects guests: ${expected}`]),
  ];
  return facts.map((it) => `${name} ${it}`).join('\n');
}

/** For each command, the function that formats one line of its reply. */
const FORMATTERS: Readonly<Record<string, (fields: string, context: LineContext) => string>> = {
  rooms: (fields) => {
    const { name, displayName = '', members, guests, entry, rank, topic } = readRoom(fields);
    const topicPart = topic === '' ? '' : `: ${safeLine(topic)}`;
    const memberCount = `${members} ${members === 1 ? 'member' : 'members'}`;
    const guestCount = guests === undefined ? '' : ` (${formatGuestCount(guests)})`;
    return `${withDisplayName(name, displayName)}  ${memberCount}${guestCount}${entry === 'open' ? '' : ', private'}${RANK_SUFFIXES[rank]}${topicPart}`;
  },
  members: (fields) => {
    const { name, displayName, rank, isGuest, isOnline } = readMember(fields);
    return `${withDisplayName(name, displayName)}${rank === 'member' ? '' : `, ${rank}`}${isGuest ? ', guest' : ''}${isOnline ? ', online' : ''}`;
  },
  outsiders: (fields) => {
    const { name, is } = readOutsider(fields);
    return `${name}, ${is}`;
  },
  hooks: (fields) => {
    const { name, by, used } = readHook(fields);
    return `${name}, created by ${by}, ${used === null ? 'never used' : `last used ${formatLocalTime(used)}`}`;
  },
  apps: (fields) => {
    const { name, created } = readAppPassword(fields);
    return `${safeLine(name)}, since ${formatLocalTime(created)}`;
  },
  chats: (fields) => {
    const { name, unread, mentions, notify, time } = readChat(fields);
    const mentionCount = mentions === 0 ? '' : `, ${mentions} for you`;
    const muted = notify === 'none' ? ', muted' : '';
    return `${name}  ${unread === 0 ? 'all read' : `${unread} unread`}${mentionCount}${muted}, ${formatLocalTime(time)}`;
  },
  people: (fields) => {
    const { name, displayName, status, away, isOnline, isBot, isGuest } = readPerson(fields);
    const facts = [
      isGuest ? 'guest' : '',
      isBot ? 'bot' : '',
      isOnline ? 'online' : '',
      away === '' ? '' : `away: ${away}`,
      status,
    ];
    const words = facts.filter((fact) => fact !== '').map(safeLine);
    return [withDisplayName(name, displayName), ...words].join(', ');
  },
  who: (name) => name,
  blocked: (name) => name,
  history: (fields, context) => formatLine(fields, 'here', context),
  search: (fields, context) => formatLine(fields, 'anywhere', context),
  thread: (fields, context) => formatLine(fields, 'here', context),
  pins: (fields, context) => formatLine(fields, 'here', context),
  reactions: (fields, { textOf }) => {
    const [id = ''] = fields.split('|', 1);
    const text = textOf(Number(id));
    const quote = text === undefined ? '' : `${quoted(text)} `;
    const reactions = readReactions(fields.slice(id.length + 1));
    return `${id}  ${quote}${formatReactions(reactions)}`;
  },
};

/**
 * Formats `name (display name)`. The account name comes first, because anyone can choose any display name.
 */
export function withDisplayName(name: string, displayName: string): string {
  if (formerNameIn(name) !== null) return `${name} (former user)`;
  return displayName === '' || displayName === name ? name : `${name} (${safeLine(displayName)})`;
}

/** Formats reactions as `👍 ann, bob and 3 more  🎉 ann`. */
const formatReactions = (reactions: readonly Reaction[]): string =>
  reactions
    .map(({ emoji, count, by }) => {
      const others = count - by.length;
      return `${emoji} ${by.join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
    })
    .join('  ');

const EMPTY_RESULT_TEXTS: Readonly<Record<string, string>> = {
  rooms: 'There are no rooms yet. Type /create #ROOM to create one.',
  chats: 'You have no conversations yet. Type /to NAME to start one.',
  blocked: 'You have not blocked anyone.',
  search: 'Nothing found.',
  history: 'No earlier messages.',
  pins: 'Nothing is pinned here. /pin pins the last message.',
  reactions: 'There are no recent reactions here.',
  people: 'No one found.',
  outsiders: 'No one is invited, and no one is banned.',
  apps: 'You have no app passwords. Type /app NAME to create one.',
  hooks: 'This room has no webhooks. Type /hook NAME to create one.',
};

const emptyResultText = ({ line }: ClientReply): string =>
  EMPTY_RESULT_TEXTS[line.split('|', 1)[0] ?? ''] ?? '';

/** Parses and formats one line of a history, search, thread or pins reply, with its ID and reactions. */
function formatLine(
  fields: string,
  where: 'here' | 'anywhere',
  { textOf, reactionsTo, numbers, style }: LineContext,
): string {
  const line = parseConversationLine(fields);
  if (line === undefined) return safeLine(fields);
  const { id, about: targetId } = line;
  const idPrefix = numbers === 'shown' ? `${id}  ` : '';
  return idPrefix + formatConversationLine(line, where, textOf(targetId), style) + reactionsTo(id);
}

/**
 * Formats a conversation line, such as `14:05 ann: hello`. `where` is `here` if the line's conversation is
 * the open one; `anywhere` adds the conversation's name. `referencedText` is the text of the message that the
 * line refers to.
 */
export function formatConversationLine(
  line: ConversationLine,
  where: 'here' | 'anywhere',
  referencedText?: string,
  style = PLAIN,
): string {
  const { conversation, from, kind } = line;
  const when = style.dim(formatLocalTime(line.time));
  const description = describeLine(line, referencedText, style);

  if (where === 'here') return `${when} ${description}`;
  if (conversation.startsWith('#') || kind === 'clearing') return `${when} ${conversation} ${description}`;

  // A direct conversation is named after the other person, so they wrote this line. It must not look like a
  // room message.
  if (conversation === from) {
    if (!hasText(line)) return `${when} ${description}`;
    return `${when} ${style.author(from)}, to you${replyMarker(line, referencedText)}: ${shownText(line, style)}`;
  }

  // The user's own direct message, sent from another device.
  return `${when} to ${conversation}, ${description}`;
}

/**
 * Returns the part after the author that marks a reply, as in `ann on "lunch at 12?": yes`. Empty if the line
 * is not a reply.
 */
function replyMarker({ about: targetId }: ConversationLine, referencedText: string | undefined): string {
  if (targetId === NO_MESSAGE) return '';
  return referencedText === undefined ? ' in reply' : ` on ${quoted(referencedText)}`;
}

/**
 * Formats a message's text. Continuation lines are indented, so that none can pass for a separate message.
 */
function shownText(line: ConversationLine, { paint }: LineStyle): string {
  // A client cannot tell a forward from an original, so every link to a file names its message.
  const { text } = line;
  const message = shownMessage(line);
  const shown =
    paint === undefined
      ? safeLines(withoutLiteralMarks(plainFileText(text, () => message)))
      : styledText(text, paint, message);
  return shown.replaceAll('\n', '\n  ');
}

/** Quotes the first words of a message. */
export function quoted(message: string): string {
  const found = parseFileText(message);
  const text = withoutLiteralMarks(found === null ? message : found.caption || found.file.name);
  const [firstLine = ''] = withoutFences(text).trimStart().split('\n', 1);
  const beginning = firstGraphemes(firstLine, MAX_QUOTED);
  return `"${safeLine(beginning)}${beginning === text ? '' : '…'}"`;
}

const HAS_MARKUP: ReadonlySet<string> = new Set(['text', 'edited', 'notice', 'edit']);

/** Formats a line without its time. The meaning of `text` depends on the kind; see `LineKind`. */
function describeLine(line: ConversationLine, referencedText: string | undefined, style: LineStyle): string {
  const { kind, conversation, text } = line;
  const from = style.author(line.from);
  const shown = shownText(line, HAS_MARKUP.has(kind) ? style : PLAIN);

  switch (kind) {
    case 'deleted':
      return `${from} (deleted)`;
    case 'joined':
      return `${from} joined`;
    case 'left':
      return text === '' ? `${from} left` : `${from} was removed by ${shown}`;
    case 'topic':
      return text === '' ? `${from} cleared the topic` : `${from} set the topic: ${shown}`;
    case 'owner':
      return `${shown} now owns the room`;
    case 'edit':
      return `${from} changed ${referencedText === undefined ? 'a message' : quoted(referencedText)} to: ${shown}`;
    case 'deletion': {
      // `from` is the author. If another user deleted the message, the text is that user's name.
      const message = referencedText === undefined ? 'a message' : quoted(referencedText);
      return text === '' ? `${from} deleted ${message}` : `${shown} deleted ${message} of ${from}`;
    }
    // These two appear in a direct conversation, which is named after the other person. If that is the
    // author, the user is the one who was invited or removed.
    case 'invitation':
      return conversation === line.from
        ? `${from} invited you to ${shown}: /join ${shown}`
        : `${from} invited ${conversation} to ${shown}`;
    case 'removal':
      return conversation === line.from
        ? `${from} removed you from ${shown}`
        : `${from} removed ${conversation} from ${shown}`;
    case 'room':
      return `${from} ${shown}`;
    case 'clearing': {
      const name = clearingIn(line)?.name;
      return `${from} ${name === undefined ? shown : `removed what ${name} wrote`}`;
    }
    default: {
      const editMark = line.kind === 'edited' || line.isEdited ? ' (edited)' : '';
      return `${from}${replyMarker(line, referencedText)}: ${shown}${editMark}`;
    }
  }
}
