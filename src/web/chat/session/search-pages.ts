/*
 * Requests the pages of a search for messages. It uses the query `find`, which orders by time. Nodes of 0.7
 * have only `search`, which orders by ID and lacks `has:link`. The page can fail over to one at any time.
 */

import { containsLink } from '../../../chat/text/has-link.ts';
import { isoTime, takeLinkFilter } from '../../../chat/text/search-terms.ts';
import {
  formatPosition,
  oldestFirst,
  parsePosition,
  positionOf,
  type TimePosition,
} from '../../../chat/text/time-position.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import { requestWithOpenRooms } from './open-rooms.ts';

/** Where a search continues. */
export interface SearchCursor {
  /** The cursor of `find`; null at the start. */
  readonly before: TimePosition | null;
  /** The cursor of `search`, among the messages before that time. Empty until `search` has returned one. */
  readonly belowId: string;
}

export const FIRST_PAGE: SearchCursor = { before: null, belowId: '' };

interface SearchPage {
  readonly reply: ClientReply;
  readonly lines: readonly ConversationLine[];
  /** Null after the last page. */
  readonly next: SearchCursor | null;
}

/** A date filter that every message passes. */
const END_OF_TIME = '9999-01-01';

/** @param query `TERMS` or `TERMS|CONVERSATION`. */
export async function requestSearchPage(
  request: (line: string) => Promise<ClientReply>,
  query: string,
  { before, belowId }: SearchCursor,
): Promise<SearchPage> {
  const [terms = '', conversation = ''] = query.split('|');

  // A cursor of `search` cannot be converted, so a search that has one stays with that query.
  const hasSearchCursor = belowId !== '';
  if (!hasSearchCursor) {
    const cursor = before === null ? '' : formatPosition(before);
    const reply = await requestWithOpenRooms(request, `find|${terms}|${conversation}|${cursor}`);
    const next = parsePosition(cursorIn(reply));
    const nodeHasFind = reply.code !== 'invalid';
    if (nodeHasFind) return { reply, lines: linesIn(reply), next: next && { before: next, belowId } };
  }

  // The date filter stands in for the cursor of `find`. It includes that millisecond, because other messages
  // may share it. `search` refuses a request without terms, so the first page gets the filter too.
  const { hasLink, otherTerms } = takeLinkFilter(terms);
  const until = before === null ? END_OF_TIME : isoTime(before.wallTimeMs + 1);
  const fields = `${otherTerms} before:${until}|${conversation}|${belowId}`;
  const reply = await requestWithOpenRooms(request, `search|${fields}`);

  const lines = linesIn(reply).filter(({ text }) => !hasLink || containsLink(text));
  return { reply, lines, next: cursorIn(reply) === '' ? null : { before, belowId: cursorIn(reply) } };
}

const linesIn = ({ lines }: ClientReply): readonly ConversationLine[] =>
  lines.flatMap((line) => parseConversationLine(line) ?? []);

/** The cursor of a reply that ends in `more|CURSOR`; otherwise empty. */
const cursorIn = ({ text }: ClientReply): string => /^more\|([\d-]+)/.exec(text)?.[1] ?? '';

/** Adds a page to the results, newest first. A page of `search` can repeat some, or belong between them. */
export function withSearchPage(
  results: readonly ConversationLine[],
  page: readonly ConversationLine[],
): readonly ConversationLine[] {
  const byId = new Map([...results, ...page].map((line) => [line.id, line]));
  return [...byId.values()].sort((a, b) => oldestFirst(positionOf(b), positionOf(a)));
}
