/*
 * Replaces a range of a conversation's loaded lines (messages and events) with what the cluster has now. The
 * pages stay where they are, so the user keeps their place on the screen.
 *
 * A conversation has up to two loaded stretches. `pages` has its newest lines, and `excerpt` has older ones
 * that the user has jumped to. In both, `older` is `nothing` if the stretch begins with the very first line.
 */

import type { ConversationLine } from '../../../client/server-line.ts';
import type { Conversation } from './conversation.ts';
import { firstId, hasRow, insert, lastId, withDeletions, withGap, type Page } from './history.ts';

/** A range of line IDs. Both ends are included. */
export interface IdRange {
  readonly first: number;
  readonly last: number;
}

export const ALL_IDS: IdRange = { first: 0, last: Infinity };
export const NO_IDS: IdRange = { first: Infinity, last: 0 };

export const isWithin = (id: number, { first, last }: IdRange): boolean => id >= first && id <= last;

/** The IDs that are in both ranges. If there are none, `first` is above `last`. */
const overlap = (one: IdRange, other: IdRange): IdRange => ({
  first: Math.max(one.first, other.first),
  last: Math.min(one.last, other.last),
});

/** The ID from which a stretch has every line; Infinity if nothing is loaded. */
function loadedFrom({ pages, older }: Pick<Conversation, 'pages' | 'older'>): number {
  if (older === 'nothing') return 0;
  return firstId(pages) ?? Infinity;
}

/** The range in which `pages` has every line. */
const newestRange = (conversation: Conversation): IdRange => ({
  first: loadedFrom(conversation),
  last: Infinity,
});

/** The range in which the excerpt has every line. */
function excerptRange({ excerpt }: Conversation): IdRange {
  if (excerpt === null) return NO_IDS;
  return { first: loadedFrom(excerpt), last: lastId(excerpt.pages) ?? 0 };
}

/** The lowest ID of the range at which the conversation has loaded its lines; null if there is none. */
export function firstLoadedIn(conversation: Conversation, range: IdRange): number | null {
  const overlaps = [excerptRange(conversation), newestRange(conversation)].map((it) => overlap(it, range));
  const lowest = Math.min(...overlaps.flatMap(({ first, last }) => (first <= last ? first : [])));
  return lowest === Infinity ? null : lowest;
}

/** Splits a range into consecutive ones, each with at most `count` of the conversation's loaded lines. */
export function splitRange(
  { excerpt, pages }: Conversation,
  range: IdRange,
  count: number,
): readonly IdRange[] {
  const lines = [...(excerpt?.pages ?? []), ...pages].flatMap((page) => page.lines);
  const ids = lines.flatMap(({ id }) => (isWithin(id, range) ? id : [])).sort((a, b) => a - b);

  const starts = [range.first, ...ids.filter((_, index) => index > 0 && index % count === 0)];
  return starts.map((first, index) => ({ first, last: (starts[index + 1] ?? range.last + 1) - 1 }));
}

/** The highest ID of any line that the conversation knows. `last` can be lower, once lines are removed. */
export const newestKnownId = ({ last, pages, deletions }: Conversation): number =>
  Math.max(last, lastId(pages) ?? 0, ...Array.from(deletions.values(), ({ id }) => id));

/** Replaces the loaded lines in a range with `lines`, which are all that the cluster has there. */
export function withReloaded(
  conversation: Conversation,
  range: IdRange,
  lines: readonly ConversationLine[],
): Conversation {
  const { older, excerpt } = conversation;
  const pages = replaceRange(conversation.pages, overlap(range, newestRange(conversation)), lines);
  const excerptPages = replaceRange(excerpt?.pages ?? [], overlap(range, excerptRange(conversation)), lines);

  // Without a line to continue from, the newest ones are loaded as at first.
  if (pages.length === 0 && older === 'more') return withGap(conversation);

  const newExcerpt =
    excerpt === null || excerptPages.length === 0 ? null : { ...excerpt, pages: excerptPages };

  // The conversation also records which operator deleted a message. Those records are replaced in the range
  // too.
  return withDeletions({ ...conversation, pages, excerpt: newExcerpt }, lines, ({ id }) =>
    isWithin(id, range),
  );
}

function replaceRange(
  pages: readonly Page[],
  range: IdRange,
  history: readonly ConversationLine[],
): readonly Page[] {
  const shownLines = history.filter((line) => hasRow(line) && isWithin(line.id, range));
  const current = new Map(shownLines.map((line) => [line.id, line]));

  // Take out the lines that are gone. An unchanged page keeps its identity, and so is not rendered again.
  const kept = pages.flatMap((page) => {
    const lines = page.lines.filter(({ id }) => !isWithin(id, range) || current.has(id));
    if (lines.length === page.lines.length) return page;
    return lines.length === 0 ? [] : { ...page, lines };
  });

  // Put in those that are new or have changed.
  const known = new Map(kept.flatMap(({ lines }) => lines.map((line) => [line.id, line] as const)));
  return [...current.values()].filter((line) => !isSame(known.get(line.id), line)).reduce(insert, kept);
}

/** The other fields follow from these, or never change. */
const isSame = (known: ConversationLine | undefined, { kind, text, from, conversation }: ConversationLine) =>
  known?.kind === kind && known.text === text && known.from === from && known.conversation === conversation;
