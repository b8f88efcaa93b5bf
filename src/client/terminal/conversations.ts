/*
 * What the terminal chat remembers about conversations (`Conversations`), followed by the functions that use
 * this memory to format replies and pages of history.
 *
 * A "line" is one message or event of a conversation, and IDs of lines increase over time. A line's `about`
 * is the ID of the message that it replies to or edits, or `NO_MESSAGE`. The parameter `me` is the user's
 * account name, or null if they are logged out.
 */

import { parseWhole } from '../../base/whole-number.ts';
import { NO_MESSAGE } from '../../chat/ids.ts';
import type { ReadEntries } from '../../chat/text/entry-marks.ts';
import { NOTHING_READ, isUnread } from '../../chat/text/unread.ts';
import { mentions } from '../../chat/text/mentions.ts';
import { refusalIn } from '../../chat/text/refusals.ts';
import { safeLine } from '../../chat/text/visible-text.ts';
import { requestLine } from '../request-lines.ts';
import { bareName } from './typed-line.ts';
import type { ClientReply } from '../client-types.ts';
import { readReactions, type Reaction } from '../messages.ts';
import { clearingIn, isCleared, parseConversationLine, type ConversationLine } from '../server-line.ts';
import {
  formatDeliveryStatus,
  formatPlainReply,
  formatLocalTime,
  quoted,
  type LineContext,
} from './format.ts';

const MAX_SENT_IDS = 100;
const MAX_SHOWN = 1_000;

type ShownLine = Pick<ConversationLine, 'id' | 'conversation' | 'from' | 'time' | 'kind' | 'text'>;

/** The kinds of lines that can be replied to. */
const MESSAGE_KINDS: ReadonlySet<string> = new Set(['text', 'edited', 'notice']);

/**
 * The terminal's conversation state: the current conversation, unread messages, and the user's last message.
 */
export class Conversations {
  /** The open conversation, a room or a user name, to which typed text is sent. */
  currentName: string | null = null;
  /** For each conversation, the number of unread messages and the ID of the last one. */
  readonly #unread = new Map<string, { readonly count: number; readonly lastId: number }>();
  /** For each conversation (in lowercase), the range of line IDs that was displayed without gaps. */
  readonly #shownRanges = new Map<string, { readonly oldest: number; readonly newest: number }>();
  /** For each conversation (in lowercase), the first line that was unread when the user opened it. */
  readonly #firstUnread = new Map<string, number>();
  /** The last message or file from this terminal. Its `id` is `NO_MESSAGE` if it was not sent. */
  lastSent: { readonly id: number; readonly text: string } | null = null;
  /** The account's name in its original case. */
  accountName: string | null = null;
  /**
   * The displayed lines by ID, with their latest text. They are cached because an edit does not repeat the
   * old text.
   */
  readonly #shown = new Map<number, ShownLine>();
  /** For each message, the reactions that were last shown, such as `ann 👍`. */
  readonly #shownReactions = new Map<number, ReadonlySet<string>>();
  /** Muted conversations, in lowercase. */
  #muted: ReadonlySet<string> = new Set();
  /** The IDs of the latest lines that were sent from this terminal. */
  readonly #sentIds = new Set<number>();

  /**
   * What the account has read in Activity, its list of mentions and thread replies. Null if the cluster does
   * not store that.
   */
  readEntries: ReadEntries | null = null;
  /** Displayed replies that `takeShownMention` has not checked yet, by ID. */
  readonly #shownReplies = new Map<number, ConversationLine>();

  /** Forgets everything. After the session has expired, names and IDs may be those of another chat. */
  clear(): void {
    this.currentName = null;
    this.lastSent = null;
    this.accountName = null;
    this.readEntries = null;
    this.#muted = new Set();

    const byConversation = [this.#unread, this.#shownRanges, this.#firstUnread];
    const byId = [this.#shown, this.#shownReactions, this.#shownReplies, this.#sentIds];
    for (const cache of [...byConversation, ...byId]) cache.clear();
  }

  /** Conversations with their unread counts, highest first. */
  get unread(): readonly (readonly [name: string, count: number])[] {
    return Array.from(this.#unread, ([name, { count }]) => [name, count] as const).sort(
      ([, a], [, b]) => b - a,
    );
  }

  /**
   * Returns whether an incoming line belongs to the current conversation. If not, a message counts as unread.
   */
  recordIncoming(
    { id, conversation, kind, from, isComment, isContinued }: ConversationLine,
    me: string | null,
  ): 'here' | 'elsewhere' {
    if (isSameName(conversation, this.currentName)) return 'here';
    const countsAsUnread =
      ['text', 'notice'].includes(kind) && !isSameName(from, me) && !this.isMuted(conversation);
    const { count = 0 } = this.#unread.get(conversation) ?? {};
    // As in the cluster's count, two kinds of line are left out: a comment, which is a reply that stays in
    // its thread, and a further file of the same message (`isContinued`).
    if (countsAsUnread && isComment !== true && isContinued !== true)
      this.#unread.set(conversation, { count: count + 1, lastId: id });
    return 'elsewhere';
  }

  /** Records the ID of a line that was sent from this terminal. `NO_MESSAGE` means that nothing was sent. */
  recordSent(id: number): void {
    if (id === NO_MESSAGE) return;
    this.#sentIds.add(id);
    for (const oldest of this.#sentIds) if (this.#sentIds.size > MAX_SENT_IDS) this.#sentIds.delete(oldest);
  }

  wasSentHere(id: number): boolean {
    return this.#sentIds.has(id);
  }

  /**
   * Caches a displayed line. An edit updates the cached message, and a purge (`clearing`) removes the
   * messages that it covers.
   */
  recordShown(line: ConversationLine): void {
    const { id, kind, about, text } = line;
    this.#shown.set(id, line);

    const clearing = clearingIn(line);
    if (clearing !== null)
      for (const shown of this.#shown.values())
        if (isSameName(shown.conversation, line.conversation) && isCleared(clearing, shown))
          this.#shown.delete(shown.id);

    const edited = kind === 'edit' ? this.#shown.get(about) : undefined;
    if (edited !== undefined) this.#shown.set(about, { ...edited, text });
    forgetOldest(this.#shown);
  }

  /**
   * Records lines that are on the screen themselves. `recordShown` alone is for a message that was fetched
   * only to be quoted. Replies among these lines are also queued for `takeShownMention`.
   */
  recordDisplayed(lines: readonly ConversationLine[]): void {
    for (const line of lines) this.recordShown(line);
    for (const line of lines) if (line.about > NO_MESSAGE) this.#shownReplies.set(line.id, line);
    forgetOldest(this.#shownReplies);
  }

  /**
   * Returns the ID of a displayed reply that addresses the user and is unread in Activity, each only once.
   */
  takeShownMention(me: string | null): number | undefined {
    for (const [id, line] of this.#shownReplies) {
      this.#shownReplies.delete(id);

      // `isUnread` weighs two marks: the conversation's and Activity's. Only the second matters here, so
      // `isComment` and `NOTHING_READ` are passed to make it ignore the first. Most replies answer their
      // thread's first message. Another one may be marked although its thread's mark covers it.
      const reply = { id, thread: line.about, isComment: true };
      const isUnreadInActivity = this.readEntries !== null && isUnread(reply, NOTHING_READ, this.readEntries);
      if (isUnreadInActivity && this.addressesUser(line, me)) return id;
    }
    return undefined;
  }

  /** Returns a message's last displayed text; undefined if it was never displayed or has left the cache. */
  textOf(id: number): string | undefined {
    return this.#shown.get(id)?.text;
  }

  /** The conversation of a message that was shown. */
  conversationOf(id: number): string | undefined {
    return this.#shown.get(id)?.conversation;
  }

  /** Whether a line in a room mentions the user or replies to them. */
  addressesUser({ conversation, kind, from, about, text }: ConversationLine, me: string | null): boolean {
    if (me === null || !conversation.startsWith('#') || !MESSAGE_KINDS.has(kind) || isSameName(from, me))
      return false;
    const repliedTo = this.#shown.get(about);
    return mentions(text, me) || (repliedTo !== undefined && isSameName(repliedTo.from, me));
  }

  /**
   * Finds the ID of the displayed message that the user refers to. `selector` is a message ID, or a time
   * (`14:05`) or an author in the current conversation. The newest match wins. If `selector` is null, that
   * conversation's last message is selected, and with `others` the last one by another user is preferred.
   */
  find(selector: string | null, prefer: 'anybody' | 'others', me: string | null): number | undefined {
    const typedId = selector === null ? null : parseWhole(selector, { notation: 'any' });
    if (typedId !== null && this.#shown.has(typedId)) return typedId;

    let candidates = [...this.#shown.values()].filter(
      ({ kind, conversation }) => MESSAGE_KINDS.has(kind) && isSameName(conversation, this.currentName),
    );
    if (selector !== null) {
      const authorOrTime = bareName(selector) ?? '';
      const isTime = /^\d\d:\d\d$/.test(authorOrTime);
      candidates = candidates.filter(({ from, time }) =>
        isTime ? formatLocalTime(time).endsWith(authorOrTime) : isSameName(from, authorOrTime),
      );
    } else if (prefer === 'others') {
      const byOthers = candidates.filter(({ from }) => !isSameName(from, me));
      if (byOthers.length > 0) candidates = byOthers;
    }

    return candidates.length === 0 ? undefined : Math.max(...candidates.map(({ id }) => id));
  }

  /** Stores a message's current reactions. Returns the new ones by other users, such as `ann 👍`. */
  updateReactions(message: number, reactions: readonly Reaction[], me: string | null): readonly string[] {
    const all = reactions.flatMap(({ emoji, by }) => by.map((name) => [name, emoji] as const));
    const before = this.#shownReactions.get(message);
    this.#shownReactions.set(message, new Set(all.map((reaction) => reaction.join(' '))));
    forgetOldest(this.#shownReactions);
    return all
      .filter(([name]) => !isSameName(name, me))
      .map((reaction) => reaction.join(' '))
      .filter((reaction) => before?.has(reaction) !== true);
  }

  setMuted(conversations: readonly string[]): void {
    this.#muted = new Set(conversations.map((name) => name.toLowerCase()));
    for (const name of conversations) this.clearUnread(name);
  }

  isMuted(conversation: string): boolean {
    return this.#muted.has(conversation.toLowerCase());
  }

  /**
   * Clears the unread count if the conversation was read up to its last unread line, here or on another
   * device.
   */
  clearUnread(conversation: string, upTo = Infinity): void {
    for (const [name, { lastId }] of this.#unread)
      if (isSameName(name, conversation) && lastId <= upTo) this.#unread.delete(name);
  }

  /** Records that the user opened a conversation. `firstUnread` is `NO_MESSAGE` if all of it is read. */
  recordOpened(conversation: string, firstUnread: number): void {
    this.#firstUnread.set(conversation.toLowerCase(), firstUnread);
  }

  /**
   * The line up to which a conversation may be marked as read. It is the newest displayed line, or
   * `NO_MESSAGE` if the displayed range does not reach back to the first unread line.
   */
  seenUpTo(conversation: string): number {
    const { oldest = NO_MESSAGE, newest = NO_MESSAGE } =
      this.#shownRanges.get(conversation.toLowerCase()) ?? {};
    const firstUnread = this.#firstUnread.get(conversation.toLowerCase()) ?? NO_MESSAGE;
    const hasHiddenUnread = firstUnread !== NO_MESSAGE && firstUnread < oldest;
    return hasHiddenUnread ? NO_MESSAGE : newest;
  }

  /** The ID of the oldest displayed line, where paging back continues; `NO_MESSAGE` if none is displayed. */
  oldestShownId(conversation: string): number {
    return this.#shownRanges.get(conversation.toLowerCase())?.oldest ?? NO_MESSAGE;
  }

  wasOnScreen({ conversation, id }: ConversationLine): boolean {
    const { oldest = NO_MESSAGE, newest = NO_MESSAGE } =
      this.#shownRanges.get(conversation.toLowerCase()) ?? {};
    return id >= oldest && id <= newest;
  }

  /** Extends the displayed range by these lines, which must be adjacent to it. */
  extendShownRange(conversation: string, ids: readonly number[]): void {
    if (ids.length === 0) return;
    const key = conversation.toLowerCase();
    const { oldest = Infinity, newest = NO_MESSAGE } = this.#shownRanges.get(key) ?? {};
    this.#shownRanges.set(key, { oldest: Math.min(oldest, ...ids), newest: Math.max(newest, ...ids) });
  }

  /** Resets a conversation's displayed range after lines were skipped. null resets all conversations. */
  resetShownRange(conversation: string | null): void {
    if (conversation === null) this.#shownRanges.clear();
    else this.#shownRanges.delete(conversation.toLowerCase());
  }

  /** Builds the input prompt, such as `anna → #lobby (unread: bert, #den)> `. */
  prompt(me: string | null, columns: number): string {
    const arrow = this.currentName === null ? '' : ' → ';
    const who = me === null ? '' : me + arrow;
    const names = this.unread.map(([name]) => name);
    const withSuffix = (suffix: string): string => `${who}${this.currentName ?? ''}${suffix}> `;
    const candidates = [
      names.length === 0 ? '' : ` (unread: ${names.join(', ')})`,
      names.length < 2 ? '' : ` (unread: ${names[0]} +${names.length - 1})`,
      names.length === 0 ? '' : ` (${names.length})`,
    ].map(withSuffix);
    // Choose the longest form that leaves half of the terminal's width for typing.
    return candidates.find((prompt) => prompt.length * 2 <= columns) ?? withSuffix('');
  }
}

/** Compares names without regard to case. */
export const isSameName = (a: string, b: string | null): boolean => a.toLowerCase() === b?.toLowerCase();

function forgetOldest(map: Map<number, unknown>): void {
  for (const oldest of map.keys()) if (map.size > MAX_SHOWN) map.delete(oldest);
}

/**
 * Formats the delivery status of a sent message. `reply` is the cluster's response. If the command was
 * `reply|ID|text`, the message with that ID is quoted.
 */
export function formatDelivery(reply: ClientReply, conversations: Conversations): string {
  const [verb, to = ''] = reply.line.split('|');
  if (verb !== 'reply') return formatDeliveryStatus(reply, to);
  const text = conversations.textOf(Number(to));
  const where = conversations.conversationOf(Number(to)) ?? conversations.currentName ?? 'them';
  return `${formatDeliveryStatus(reply, where)}${text === undefined ? '' : `, on ${quoted(text)}`}`;
}

/**
 * Formats the cluster's response to a command for a person. Message IDs are replaced by quotes of their text.
 */
export function formatReply(reply: ClientReply, conversations: Conversations): string {
  const text = formatPlainReply(reply);
  const [verb = '', first = '', second = '', third = ''] = reply.line.split('|');
  if (reply.code === 'invalid' && refusalIn(reply.text)?.reason === 'no-command')
    return `This cluster does not know "${verb}" yet. Ask an operator to upgrade it.`;
  if (reply.code !== 'ok') return text;

  // For a new webhook or app password, the response lacks the secret, which this client generated. Take it
  // from the command, which is `hook|ROOM|NAME|SECRET` or `app|NAME|SECRET`.
  if (verb === 'hook')
    return safeLine(
      `To post to ${first} as ${second}, send a request to /hooks/${third} at a node's http address`,
    );
  if (verb === 'app') return safeLine(`App password for ${first}: ${second}`);

  return text.replace(/\bmessage (\d+)/, (whole, id: string) => {
    const messageText = conversations.textOf(Number(id));
    return messageText === undefined ? whole : quoted(messageText);
  });
}

/** The maximum number of replied-to messages that are fetched for one page. */
const MAX_FETCHED = 10;

/** Sends a read-only protocol command; null if that failed. */
type Query = (line: string) => Promise<ClientReply | null>;

export const parseLines = (reply: ClientReply): readonly ConversationLine[] =>
  reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []);

/** Removes the edit and deletion lines from a page, because the messages already show their current text. */
export const withoutChanges = (reply: ClientReply): ClientReply => ({
  ...reply,
  lines: reply.lines.filter(
    (fields) => !['edit', 'deletion'].includes(parseConversationLine(fields)?.kind ?? ''),
  ),
});

/**
 * Fetches what is needed to show a page of lines: the messages that they reply to, and reactions. `numbers`
 * says whether message IDs are printed.
 */
export async function fetchLineContext(
  reply: ClientReply,
  numbers: LineContext['numbers'],
  conversations: Conversations,
  query: Query,
): Promise<LineContext> {
  const lines = parseLines(reply);
  conversations.recordDisplayed(lines);

  const referencedIds = new Set(lines.filter(({ kind }) => kind !== 'edit').map(({ about }) => about));
  const unknown = [...referencedIds].filter(
    (id) => id !== NO_MESSAGE && conversations.textOf(id) === undefined,
  );
  for (const id of unknown.slice(-MAX_FETCHED)) {
    const found = await query(requestLine('show', id));
    if (found?.code === 'ok') for (const line of parseLines(found)) conversations.recordShown(line);
  }

  const reactions = await fetchReactions(lines, query);
  return { textOf: (id) => conversations.textOf(id), reactionsTo: (id) => reactions.get(id) ?? '', numbers };
}

/** Fetches reaction summaries such as `  👍 3  🎉 1`, by message ID. */
async function fetchReactions(
  lines: readonly ConversationLine[],
  query: Query,
): Promise<ReadonlyMap<number, string>> {
  const first = lines[0];
  const last = lines.at(-1);
  // Lines from several conversations are shown without reactions.
  if (first === undefined || last === undefined || lines.some((it) => it.conversation !== first.conversation))
    return new Map();

  const from = Math.min(first.id, last.id);
  const to = Math.max(first.id, last.id);
  const reply = await query(requestLine('reactions', first.conversation, from, to));
  const found = reply?.code === 'ok' ? reply.lines : [];

  return new Map(
    found.map((fields): [number, string] => {
      const [id = ''] = fields.split('|', 1);
      const counts = readReactions(fields.slice(id.length + 1)).map(
        ({ emoji, count }) => `${emoji} ${count}`,
      );
      return [Number(id), `  ${counts.join('  ')}`];
    }),
  );
}
