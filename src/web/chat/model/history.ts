/*
 * Pure functions that maintain the loaded history of a conversation. It is stored in pages of lines, in up to
 * two ranges:
 * - `pages`: the newest lines
 * - `excerpt`: older lines, while the user has jumped back to them
 * The file also updates the unread count.
 * A line is a message or an event. Its `about` is the ID of the message that it replies to, edits or deletes.
 * A message with several files has one line for each, and all but the first have `isContinued` set.
 */

import { formerAuthor, formerNameIn } from '../../../chat/text/former-author.ts';
import { clearingIn, isCleared, withFile, type ConversationLine } from '../../../client/server-line.ts';
import type { ThreadSummary } from '../../../client/thread-summaries.ts';
import { isCountable, isText, keyOf, linesOf, marksAllRead, type Conversation } from './conversation.ts';

/**
 * Adds a new line to a conversation. An edit, a deletion or a purge also changes the earlier lines in the
 * pages, the excerpt and the pins (`applyChange`). A line that is there already is replaced.
 */
export function withLine(conversation: Conversation, line: ConversationLine): Conversation {
  const newer = line.id > conversation.last ? { last: line.id, time: line.time } : {};
  const { excerpt, older } = conversation;
  const excerptPages = excerpt === null ? [] : applyChange(excerpt.pages, line);

  // A line from before the loaded ones would leave a hole behind it. It is loaded with its neighbours.
  const pages = applyChange(conversation.pages, line);
  const isBeforeLoaded = older === 'more' && line.id < (firstId(pages) ?? 0);
  const changed = {
    ...conversation,
    ...newer,
    pages: isBeforeLoaded ? pages : insert(pages, line),
    pins: applyChange([{ key: 0, lines: conversation.pins }], line).flatMap(({ lines }) => lines),
    // A purge may have removed the whole excerpt.
    excerpt: excerpt === null || excerptPages.length === 0 ? null : { ...excerpt, pages: excerptPages },
  };
  return line.kind === 'deletion' || line.kind === 'deleted' ? withDeletions(changed, [line]) : changed;
}

/** Prepends older lines to the newest range. `older` is `more` if still older lines exist. */
export function withOlderLines(
  conversation: Conversation,
  lines: readonly ConversationLine[],
  older: 'more' | 'nothing',
): Conversation {
  // Before the first load, the pages have only pushed lines. After a gap, those have holes between them, so
  // the ones below the loaded lines are dropped.
  const isFirstLoad = conversation.older === 'unknown' && older === 'more';
  const known = isFirstLoad ? pagesAfter(conversation.pages, (lines[0]?.id ?? 0) - 1) : conversation.pages;

  // A page's key is the ID of the line that it began with. If that line was dropped and comes back, it
  // belongs into that page again, because a new one would get the same key.
  const firstLoaded = Math.min(firstId(known) ?? Infinity, known[0]?.key ?? Infinity);
  const before = lines.filter(({ id }) => id < firstLoaded);
  // The remaining lines overlap the known ones, which may have arrived during the request.
  const missing = lines.filter(({ id }) => id >= firstLoaded && !hasLine(known, id));

  // A message that is only confirmed has its first text, and counts as crossed. If it was stored before a
  // reload, no pushed line corrects it, so the loaded copy does.
  const crossed = known.flatMap((page) => page.lines.filter((it) => it.kind === 'text' && it.isCrossed));
  const corrected = lines.filter(({ id }) => crossed.some((it) => it.id === id));

  const pages = concatPages(paginate(before), [...missing, ...corrected].reduce(insert, known));
  return withDeletions({ ...conversation, pages, older }, lines);
}

/**
 * Advances the read mark (`readUpTo`, the last line read) to this line. An ID at or below the mark changes
 * nothing.
 */
export function withRead(conversation: Conversation, id: number, me: string): Conversation {
  if (id <= conversation.readUpTo) return conversation;
  const marked = { ...conversation, readUpTo: id, unreadFrom: 0 };

  // The count never rises, because it omits lines that have just arrived on the screen and await their mark.
  const remaining = id >= conversation.last ? 0 : (unreadIn(marked, me) ?? Infinity);
  const unread = Math.min(remaining, conversation.unread);
  return { ...marked, unread, mentions: Math.min(conversation.mentions, unread) };
}

/** Returns the unread messages, as the cluster counts them; null if not all of them are loaded. */
export function unreadLines(conversation: Conversation, me: string): readonly ConversationLine[] | null {
  const lines = linesOf(conversation);
  // Everything is read up to the read mark, or up to a later message by the user (`marksAllRead`). If no such
  // line is loaded and older ones may exist, some of those may be unread too.
  const lastReadIndex = lines.findLastIndex(
    (line) => line.id <= conversation.readUpTo || marksAllRead(conversation, line, me),
  );
  if (lastReadIndex === -1 && conversation.older !== 'nothing') return null;
  return lines.slice(lastReadIndex + 1).filter((line) => isCountable(line) && keyOf(line.from) !== keyOf(me));
}

export const unreadIn = (conversation: Conversation, me: string): number | null =>
  unreadLines(conversation, me)?.length ?? null;

/** Returns how many unread messages the conversation's notification level covers. */
export function notifiedCount({ notify, unread, mentions }: Conversation): number {
  if (notify === 'all') return unread;
  return notify === 'mentions' ? mentions : 0;
}

/** Discards the loaded lines after some were missed, so that they are loaded again. */
export const withGap = (conversation: Conversation): Conversation => ({
  ...conversation,
  pages: [],
  older: 'unknown',
  gaps: conversation.gaps + 1,
  deletions: new Map(),
  excerpt: null,
  unpushed: undefined,
});

/** Lines from the middle of a conversation. Some lines between them and the newest ones are not loaded. */
export interface Excerpt {
  /** Never empty. */
  readonly pages: readonly Page[];
  readonly older: 'more' | 'nothing';
}

/** A range of history, and whether more lines exist in the requested direction. */
export interface HistoryRange {
  readonly lines: readonly ConversationLine[];
  readonly beyond: 'more' | 'nothing';
}

/** Shows an excerpt from the middle of the conversation. `before` ends where `after` begins. */
export function withExcerpt(
  conversation: Conversation,
  before: HistoryRange,
  after: HistoryRange,
): Conversation {
  const pages = paginate(before.lines);
  if (pages.length === 0) return conversation;
  const withBefore = { ...conversation, excerpt: { pages, older: before.beyond } };
  return extendExcerptForward(withDeletions(withBefore, before.lines), after);
}

/** Prepends older lines to the excerpt. */
export function extendExcerptBack(conversation: Conversation, { lines, beyond }: HistoryRange): Conversation {
  const { excerpt } = conversation;
  if (excerpt === null) return conversation;
  const first = firstId(excerpt.pages) ?? 0;
  const pages = concatPages(paginate(lines.filter(({ id }) => id < first)), excerpt.pages);
  return withDeletions({ ...conversation, excerpt: { pages, older: beyond } }, lines);
}

/** Appends newer lines to the excerpt, and merges it with the newest lines once it reaches them. */
export function extendExcerptForward(
  conversation: Conversation,
  { lines, beyond }: HistoryRange,
): Conversation {
  const { excerpt } = conversation;
  if (excerpt === null) return conversation;

  const last = lastId(excerpt.pages) ?? 0;
  const firstNewest = firstId(conversation.pages) ?? Infinity;
  const between = lines.filter(({ id }) => id > last && id < firstNewest);
  const pages = concatPages(excerpt.pages, paginate(between));

  const reachesNewest = beyond === 'nothing' || (lines.at(-1)?.id ?? last) >= firstNewest;
  if (!reachesNewest) return withDeletions({ ...conversation, excerpt: { ...excerpt, pages } }, lines);

  const allPages = concatPages(pages, pagesAfter(conversation.pages, last));
  return withDeletions({ ...conversation, pages: allPages, older: excerpt.older, excerpt: null }, lines);
}

/**
 * Returns the pages without the lines up to the ID `last`. That removes an overlap, as between an excerpt and
 * the newest lines that were loaded at the same time.
 */
const pagesAfter = (pages: readonly Page[], last: number): readonly Page[] =>
  pages.flatMap((page) => {
    const lines = page.lines.filter(({ id }) => id > last);
    if (lines.length === page.lines.length) return page;
    return lines[0] === undefined ? [] : { key: lines[0].id, lines };
  });

/**
 * Concatenates two ranges. If the border splits a message with several files, its later lines move to the
 * page of its first line.
 */
function concatPages(older: readonly Page[], newer: readonly Page[]): readonly Page[] {
  const last = older.at(-1);
  const lines = newer[0]?.lines ?? [];
  const end = lines.findIndex(({ isContinued }) => isContinued !== true);
  const continuation = end === -1 ? lines : lines.slice(0, end);
  if (last === undefined || continuation.length === 0) return [...older, ...newer];

  const extendedPage = { ...last, lines: [...last.lines, ...continuation] };
  return [...older.slice(0, -1), extendedPage, ...pagesAfter(newer, lastId([extendedPage]) ?? 0)];
}

/** A block of lines that is shown or hidden together, and only rendered again if one of them changes. */
export interface Page {
  /** Does not change while the page exists. */
  readonly key: number;
  /** By ascending ID. */
  readonly lines: readonly ConversationLine[];
}

const LINES_PER_PAGE = 40;

/**
 * Whether a new page may begin at `line`, if the page that is being filled has `length` lines. No page begins
 * inside a message with several files. A file without a caption may share a row with the file before it, so a
 * page begins there only after twice the usual number of lines.
 */
function maySplit(length: number, line: ConversationLine | undefined): boolean {
  if (line?.isContinued === true) return false;

  const mayShareRow = line?.file?.caption === '';
  return length >= (mayShareRow ? 2 * LINES_PER_PAGE : LINES_PER_PAGE);
}

/** Whether a line is shown as a row. Edits, deletions and unknown kinds are not. */
export const hasRow = ({ kind }: Pick<ConversationLine, 'kind'>): boolean => KINDS_WITH_ROW.has(kind);
const KINDS_WITH_ROW: ReadonlySet<string> = new Set([
  'text',
  'notice',
  'edited',
  'deleted',
  'joined',
  'left',
  'topic',
  'owner',
  'invitation',
  'removal',
  'room',
  'clearing',
]);

export const hasLine = (pages: readonly Page[], id: number): boolean =>
  pages.some(({ lines }) => lines.some((line) => line.id === id));

/** Adds a line to the newest ones, or replaces the one with its ID. */
export function insert(pages: readonly Page[], line: ConversationLine): readonly Page[] {
  if (!hasRow(line)) return pages;
  const lastPage = pages.at(-1);
  const isNewest = line.id > (lastId(pages) ?? 0);
  if (lastPage === undefined || (isNewest && maySplit(lastPage.lines.length, line)))
    return [...pages, { key: line.id, lines: [line] }];
  if (isNewest) return pages.with(pages.length - 1, { ...lastPage, lines: [...lastPage.lines, line] });

  // A later line has arrived first, so this one goes into the last page that begins before it.
  const index = Math.max(
    0,
    pages.findLastIndex(({ lines }) => (lines[0]?.id ?? 0) <= line.id),
  );
  const page = pages[index] ?? lastPage;
  const lines = [...page.lines.filter(({ id }) => id !== line.id), line].sort((a, b) => a.id - b.id);
  return pages.with(index, { ...page, lines });
}

/**
 * Applies a line that changes earlier lines. Any other line leaves the pages as they are.
 * - A `clearing` (an operator's purge) removes all lines that it covers.
 * - A `left` line of a deleted account marks that account's earlier lines.
 * - An `edit` gives the line `about` its new text.
 * - A `deletion` turns the line `about` into a `deleted` one. Its text becomes the name of the operator who
 *   deleted it, if any.
 */
export function applyChange(pages: readonly Page[], change: ConversationLine): readonly Page[] {
  const { kind, about, text, conversation } = change;
  const clearing = clearingIn(change);

  if (clearing !== null)
    return pages.flatMap((page) => {
      const lines = page.lines.filter(
        (line) => keyOf(line.conversation) !== keyOf(conversation) || !isCleared(clearing, line),
      );
      if (lines.length === page.lines.length) return page;
      return lines.length === 0 ? [] : { ...page, lines };
    });

  if (kind === 'left') return withFormerAuthor(pages, change);
  if (kind !== 'edit' && kind !== 'deletion') return pages;

  const index = pages.findLastIndex(({ lines }) => lines.some(({ id }) => id === about));
  const page = pages[index];
  if (page === undefined) return pages;

  // The old text's file goes with it. An edit keeps a file by keeping its address.
  const changed = ({ file: _oldFile, isEdited: _oldMark, ...line }: ConversationLine): ConversationLine => {
    if (kind === 'deletion') return { ...line, kind: 'deleted', text };
    // An edited notice keeps its kind, so it has a mark instead.
    if (line.kind === 'notice')
      return withFile({ ...line, text, ...(change.isEdited && { isEdited: true }) });
    return withFile({ ...line, kind: 'edited', text });
  };
  const lines = page.lines.map((line) => (line.id === about ? changed(line) : line));
  return pages.with(index, { ...page, lines });
}

/**
 * Marks the lines of a deleted account that were loaded while it still existed. `proof` is a line whose
 * author is written as `ann~`, which means that the account was deleted. Earlier lines by `ann` in that room
 * then get such a name too. If the author of `proof` still has an account, nothing changes.
 */
function withFormerAuthor(pages: readonly Page[], proof: ConversationLine): readonly Page[] {
  const name = formerNameIn(proof.from);
  if (name === null) return pages;
  const marked = (line: ConversationLine): ConversationLine =>
    line.id < proof.id && line.conversation === proof.conversation && keyOf(line.from) === keyOf(name)
      ? { ...line, from: formerAuthor(line.from, line.conversation), isAuthorGone: true }
      : line;
  return pages.map((page) => ({ ...page, lines: page.lines.map(marked) }));
}

/** Whether a line reports that a room operator, whose name is its text, has deleted a message. */
export const isDeletionByOperator = ({ kind, text }: ConversationLine): boolean =>
  kind === 'deletion' && text !== '';

/**
 * Records the deletions by room operators among these lines, and gives each loaded `deleted` line the name of
 * its operator as its text. A message and its deletion can be many pages apart.
 * @param isReplaced selects the known deletions that are gone unless they are among the lines.
 */
export function withDeletions(
  conversation: Conversation,
  lines: readonly ConversationLine[],
  isReplaced: (deletion: ConversationLine) => boolean = () => false,
): Conversation {
  const known = [...conversation.deletions.values()];
  const found = lines.filter(isDeletionByOperator);
  if (known.length + found.length === 0) return conversation;

  const current = [...known.filter((line) => !isReplaced(line)), ...found];
  const deletions = new Map(current.map((line) => [line.about, line]));
  const named = (line: ConversationLine): ConversationLine => {
    const text = deletions.get(line.id)?.text ?? '';
    return line.kind === 'deleted' && text !== line.text ? { ...line, text } : line;
  };
  return withEachLoadedLine({ ...conversation, deletions }, named);
}

/** Changes each line of the pages and of the excerpt. A page without a changed line keeps its identity. */
export function withEachLoadedLine(
  conversation: Conversation,
  change: (line: ConversationLine) => ConversationLine,
): Conversation {
  const changed = (pages: readonly Page[]): readonly Page[] =>
    mapChanged(pages, (page) => {
      const lines = mapChanged(page.lines, change);
      return lines === page.lines ? page : { ...page, lines };
    });

  const { pages, excerpt } = conversation;
  return {
    ...conversation,
    pages: changed(pages),
    excerpt: excerpt && { ...excerpt, pages: changed(excerpt.pages) },
  };
}

/** Like `map`, but returns the same list if no item has changed. */
export function mapChanged<Item>(items: readonly Item[], change: (item: Item) => Item): readonly Item[] {
  const changed = items.map(change);
  return changed.every((item, at) => item === items[at]) ? items : changed;
}

/** Splits a range of history into pages, from the end, so that only the oldest page is short. */
function paginate(history: readonly ConversationLine[]): readonly Page[] {
  const lines = history.filter(hasRow);
  const pages: Page[] = [];
  let end = lines.length;
  for (let start = end - 1; start >= 0; start -= 1) {
    if (start > 0 && !maySplit(end - start, lines[start])) continue;
    pages.unshift({ key: lines[start]?.id ?? 0, lines: lines.slice(start, end) });
    end = start;
  }
  return pages;
}

export const firstId = (pages: readonly Page[]): number | undefined => pages[0]?.lines[0]?.id;

export const lastId = (pages: readonly Page[]): number | undefined => pages.at(-1)?.lines.at(-1)?.id;

/** A deleted reply stays in its thread, because others may have replied to it. */
export const isReply = (line: ConversationLine): boolean =>
  line.about > 0 && (isText(line) || line.kind === 'deleted');

/** What the page shows of the replies to a message (`reply-summaries.ts`). */
export type ReplySummary = Pick<ThreadSummary, 'count' | 'lastTime' | 'repliers' | 'lastComment'>;

/** Reply summaries, by the ID of each thread's first message. */
export type ReplySummaries = ReadonlyMap<number, ReplySummary>;
