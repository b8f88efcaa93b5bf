/* Runs queries without a connection, and follows the cursors in replies. */

import type { Pause } from '../../../src/base/cold-store.ts';
import { QUERIES } from '../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { AnswerOrGenerator, QueryContext } from '../../../src/chat/views/query.ts';
import type { QueryKind } from '../all-queries.ts';

export const parsed = (line: string) => parseLine(line, { maxPatternLength: 100 }).request;

export function queryKindOf(line: string): QueryKind {
  const request = parsed(line);
  if (request.kind !== 'query' && request.kind !== 'list') throw new Error(`${line} is not a query`);
  return request.kind === 'query' ? request.query.kind : request.kind;
}

/** Answers a query for a program. The reply is empty if only a node's transport can answer it. */
export function* answerTo(
  line: string,
  views: ConversationViews,
  account: AccountIndex,
  isLate: boolean,
): Generator<Pause, readonly string[]> {
  const request = parsed(line);
  const { answer } = QUERIES.find(({ kind }) => kind === queryKindOf(line))!;
  if (request.kind !== 'query' || answer === 'by-node') return [];
  const context: QueryContext = {
    views,
    account,
    reader: 'program',
    wantsFlags: true,
    readable: (it) => it,
    isLate: () => isLate,
    watchPeople: () => undefined,
    watchActivity: () => undefined,
  };
  const answering = (answer as (context: QueryContext, query: unknown) => AnswerOrGenerator)(
    context,
    request.query,
  );
  const reply = Symbol.iterator in answering ? yield* answering : answering;
  return 'refused' in reply ? [reply.refused] : [...reply.lines, reply.end ?? reply.words];
}

/** Builds the request for the next page from the fields of a request, the cursor, and the listed IDs. */
type NextPage = (fields: readonly string[], cursor: string, ids: readonly string[]) => readonly unknown[];

const NEXT_PAGE: Partial<Record<QueryKind, NextPage>> = {
  search: ([word, terms, conversation = ''], cursor) => [word, terms, conversation, cursor],
  find: ([word, terms, conversation = ''], cursor) => [word, terms, conversation, cursor],
  preview: ([word, ...fields], cursor, ids) => [
    word,
    ...NEXT_PAGE[queryKindOf(fields.join('|'))]!(fields, cursor, ids),
  ],
  activity: ([word], cursor) => [word, cursor],
  'activity-unread': ([word], cursor) => [word, cursor],
  threads: ([word], cursor) => [word, cursor],
  thread: ([word, message], cursor) => [word, message, cursor],
  replies: ([word, conversation, , last], cursor) => [word, conversation, cursor, last],
  people: ([word, name = ''], cursor) => [word, name, cursor],
  reactions: ([word, conversation, , last = '1000000'], cursor) => [word, conversation, cursor, last],
  history: ([word, conversation, direction], _, ids) =>
    direction === 'after'
      ? [word, conversation, 'after', ids.at(-1), 10]
      : [word, conversation, 'before', ids[0], 10],
};

/** Returns the request for the page after this reply to a program, or null after the last page. */
export function nextPage(line: string, reply: readonly string[]): string | null {
  // A reply to a program has the tag `#q` and a status before each line. Its last line may be `more|CURSOR`.
  // Pushed lines, such as the one about a login, may surround it.
  const tagged = reply.filter((it) => it.startsWith('#q|'));
  const untagged = tagged.length === 0 ? reply : tagged.map((it) => it.replace(/^#q\|[^|]+\|/, ''));
  const [word, cursor = ''] = untagged.at(-1)?.split('|') ?? [];
  if (word !== 'more') return null;
  const next = NEXT_PAGE[queryKindOf(line)];
  if (next === undefined) throw new Error(`${line} returns a cursor, so it needs an entry in NEXT_PAGE`);
  const ids = untagged.slice(0, -1).map((it) => it.split('|', 1)[0]!);
  return next(line.split('|'), cursor, ids).join('|');
}
