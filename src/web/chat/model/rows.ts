/*
 * Decides which lines of a conversation (messages and events) are shown, and which of them are shown
 * together.
 * A line's `about` is the ID of the message that it replies to, or 0. A message with several files has one
 * line for each, with consecutive IDs, and all but the first have `isContinued` set. A comment is a reply
 * that appears only in its thread.
 */

import { DAY_MS, MINUTE_MS } from '../../../base/units.ts';
import { roomEventIn } from '../../../chat/text/room-events.ts';
import { parseFileText } from '../../../chat/text/file-address.ts';
import { MAX_PART_BYTES } from '../../../chat/text/split-text.ts';
import { messageAround, type WholeMessage } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { isSameDay } from '../i18n/dates.ts';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from './chat-state.ts';
import { isText, keyOf, loadedLine } from './conversation.ts';
import type { ReplySummaries, Page } from './history.ts';

/** Messages of one person within this time are shown under one name. */
const GROUPING_MS = 5 * MINUTE_MS;
/** The files or parts of one message follow each other within this time, even across a failover. */
const ONE_MESSAGE_MS = 10_000;
/** Members can see for this long that an operator deleted a message. */
const REMOVAL_SHOWN_MS = DAY_MS;

/**
 * Whether a line is shown. A deleted message disappears, unless it starts a thread, or an operator deleted it
 * recently. The `text` of a deleted line is that operator's name, or empty.
 */
export function isLineShown(
  { id, kind, text, time, isContinued }: ConversationLine,
  replies: ReplySummaries,
  nowMs = Date.now(),
): boolean {
  if (kind !== 'deleted' || replies.has(id)) return true;

  // A message with several files is shown as deleted only once, at its first line.
  const isDeletedByOperator = text !== '';
  if (!isDeletedByOperator || isContinued === true) return false;
  return nowMs - Date.parse(time) < REMOVAL_SHOWN_MS;
}

/** Returns the last line that is shown above the page with this index. */
export function lineBefore(
  pages: readonly Page[],
  pageIndex: number,
  replies: ReplySummaries,
): ConversationLine | undefined {
  for (let at = pageIndex - 1; at >= 0; at -= 1) {
    const line = pages[at]?.lines.findLast((one) => one.isComment !== true && isLineShown(one, replies));
    if (line !== undefined) return line;
  }
  return undefined;
}

/** Whether the line above a reply is a reply to the same message, so that one quote serves both. */
export const sharesQuote = (before: ConversationLine | undefined, about: number): boolean =>
  about > 0 && before !== undefined && isText(before) && before.about === about;

/** A message with all its files, or an event. */
export type WholeLine = WholeMessage<ConversationLine>;

/** The message that a line belongs to, with those of its files that are loaded. */
export const loadedMessage = (state: ChatState, line: ConversationLine): WholeLine =>
  messageAround(line, (id) => loadedLine(state, line.conversation, id));

/**
 * The messages of one row: a single message, or several files that one person sent separately. The caption of
 * the first applies to all of them.
 */
export type RowMessages = readonly [WholeLine, ...WholeLine[]];

/**
 * Groups messages into rows. Most rows have one message, but files without a caption can join the row of the
 * same author's previous file (see `belongsToRow`).
 * @param belowDividerIds the IDs of the messages with a divider above them. No row crosses a divider.
 */
export function groupIntoRows(
  messages: readonly WholeLine[],
  ...belowDividerIds: readonly number[]
): readonly RowMessages[] {
  const rows: [WholeLine, ...WholeLine[]][] = [];
  const lastRowByAuthor = new Map<string, (typeof rows)[number]>();
  for (const line of messages) {
    if (belowDividerIds.includes(line.id)) lastRowByAuthor.clear();
    const authorsRow = lastRowByAuthor.get(keyOf(line.from));
    const last = authorsRow?.at(-1);
    if (last !== undefined && belongsToRow(last, line, authorsRow === rows.at(-1))) authorsRow?.push(line);
    else {
      const row: (typeof rows)[number] = [line];
      rows.push(row);
      lastRowByAuthor.set(keyOf(line.from), row);
    }
  }
  return rows;
}

/**
 * Whether `line` is a file without a caption that belongs in one row with `last`, the same author's previous
 * message. Pictures do for some minutes, if nobody wrote in between (`isAdjacent`). Any files do within a few
 * seconds, because they were then sent together, although as separate messages.
 */
function belongsToRow(last: WholeLine, line: WholeLine, isAdjacent: boolean): boolean {
  // A message that has `further` files fills a row of its own.
  if (last.further !== undefined || line.further !== undefined) return false;
  if (!isText(last) || !isText(line) || last.file === undefined || line.file?.caption !== '') return false;
  // A caption that holds a file itself belongs to a forwarded message with several files, which has its own
  // grid.
  if (parseFileText(last.file.caption) !== null) return false;

  // Only a picture has a width.
  const arePictures = last.file.width !== null && line.file.width !== null;
  const withinMs = isAdjacent && arePictures ? GROUPING_MS : ONE_MESSAGE_MS;
  return line.about === last.about && Math.abs(Date.parse(line.time) - Date.parse(last.time)) < withinMs;
}

/** Where the title of an alert from Alertmanager or Grafana begins. It may be the label of a link. */
const ALERT_TITLE = /^(?=\[{0,2}(?:FIRING|RESOLVED)\b)/m;

/**
 * Returns the text to show. In a `notice` (a webhook's or bot's message), an alert's title becomes a heading.
 * That happens here, and not when it is posted, because bots match the text's beginning.
 */
export const shownText = ({ kind, text }: ConversationLine): string =>
  kind === 'notice' && !text.includes('```') ? text.replace(ALERT_TITLE, '# ') : text;

/** Whether the previous line is a recent message by the same author, so that the name is not repeated. */
export const continuesGroup = (before: ConversationLine | undefined, from: string, atMs: number): boolean =>
  before !== undefined &&
  isText(before) &&
  keyOf(before.from) === keyOf(from) &&
  Math.abs(atMs - Date.parse(before.time)) < GROUPING_MS;

/**
 * Whether a line begins a bot's post. Each post shows its author and time, because an alert of several lines
 * would run into the next one. Webhooks and imported bots write notices, and may have no account.
 * @param before the line above, from the same author.
 */
export const beginsBotPost = (before: ConversationLine, line: ConversationLine, isBot: boolean): boolean =>
  (isBot || line.kind === 'notice') && !continuesPost(before, line);

/** The space that a part of a split text may leave unused, for the fence that closes its code. */
const PART_SLACK_BYTES = 100;

const bytesOf = (text: string): number => new TextEncoder().encode(text).length;

/** Whether a line is a further file of the post above it, or a further part of its long text. */
function continuesPost(before: ConversationLine, line: ConversationLine): boolean {
  if (
    line.about !== before.about ||
    Math.abs(Date.parse(line.time) - Date.parse(before.time)) >= ONE_MESSAGE_MS
  )
    return false;
  if (line.file?.caption === '') return true;

  // Parts are stored as ordinary messages. But a text is cut only where its next line no longer fits. That
  // line is the second of the next part after a reopened code fence, and the third after a table's header.
  const beforeBytes = bytesOf(before.text);
  const nextBytes = bytesOf(line.text.split('\n', 3).join('\n'));
  return beforeBytes > MAX_PART_BYTES / 2 && beforeBytes + nextBytes > MAX_PART_BYTES - PART_SLACK_BYTES;
}

/** A sentence about joins names this many people, and counts the others. */
const MAX_NAMED = 3;

/**
 * Merges consecutive joins on one day into one sentence, such as `ann, ben and carla joined`, or
 * `dan added ann and ben` if one user added them. Returns the sentences by the ID of each group's last line.
 * The group's other lines map to null.
 * @param shown returns an account's display name.
 */
export function joinTexts(
  lines: readonly ConversationLine[],
  shown: (name: string) => string = (name) => name,
): ReadonlyMap<number, string | null> {
  const texts = new Map<number, string | null>();
  let names: string[] = [];
  for (const [index, { id, kind, from, time }] of lines.entries()) {
    if (kind !== 'joined') continue;
    names.push(shown(from));

    // If somebody added the user, the join is followed by a second line, which says who did.
    const addition = additionAt(lines, index);
    const nextIndex = index + (addition === undefined ? 1 : 2);
    const next = lines[nextIndex];
    const endsGroup =
      next?.kind !== 'joined' ||
      !isSameDay(next.time, time) ||
      additionAt(lines, nextIndex)?.from !== addition?.from;

    // Of those two lines, only the second can get the sentence.
    texts.set(id, null);
    const sentence = endsGroup ? joinSentence(names, addition && shown(addition.from)) : null;
    texts.set(addition?.id ?? id, sentence);
    if (endsGroup) names = [];
  }
  return texts;
}

/** The line that names who added the user of the join at `index`; undefined if nobody did. */
function additionAt(lines: readonly ConversationLine[], index: number): ConversationLine | undefined {
  const next = lines[index + 1];
  const event = next?.kind === 'room' ? roomEventIn(next.text) : null;
  return event?.kind === 'added' && event.name === lines[index]?.from ? next : undefined;
}

function joinSentence(names: readonly string[], adder: string | undefined): string {
  const unique = [...new Set(names)];
  const unnamedCount = unique.length - MAX_NAMED;
  const shown =
    unnamedCount > 1 ? [...unique.slice(0, MAX_NAMED), say('others', { n: unnamedCount })] : unique;
  if (adder !== undefined) return say('addedOthers', { name: adder, other: formatList(shown) });
  return say('joined', { n: unique.length, names: formatList(shown) });
}
