/*
 * Three paged queries, newest first: `activity` (a user's mentions and thread replies), `activity-unread` and
 * `threads`. `below` is the paging cursor: only messages with a lower ID are listed. The reply has the next
 * cursor, or `end`. With the option `nowait`, they reply `INDEXING` instead of waiting for their index.
 */

import { parseBound } from '../../../base/whole-number.ts';
import type { Pausing } from '../../../base/cold-store.ts';
import { fault } from '../../schema/line.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import type { ActivityQuery } from '../../views/activity.ts';
import { fieldsOf } from '../../views/format-lines.ts';
import {
  counted,
  formatLazily,
  linesFor,
  defineQuery,
  type Answer,
  type QueryContext,
} from '../../views/query.ts';
import { INDEXING, splitNoWait } from './no-wait.ts';

interface PageArgs {
  readonly below: number;
  readonly noWait: boolean;
}

const QUERY_WORDS = { entries: 'activity', unread: 'activity-unread', threads: 'threads' } as const;

/** Whether the index that these queries read is not ready yet. The call also requests that it be built. */
const isIndexing = ({ views }: QueryContext): boolean => !views.demandActivityIndex();

/** Parses the paging cursor. Empty means no upper bound. Returns null if it is not a message ID. */
function parseCursor(typed: string): number | null {
  if (typed === '') return Number.MAX_SAFE_INTEGER;
  return parseBound(typed);
}

/**
 * Returns one page of activity entries or threads. `ctx.reader` tells whether a program or a person asked.
 * With `withThreads`, each line for a program begins with the ID of its thread's first message. The answer
 * ends with `end` for a program, and with `words` for a person.
 */
function* listPage(
  ctx: QueryContext,
  { noWait, ...query }: ActivityQuery & PageArgs,
  withThreads: boolean,
): Pausing<Answer> {
  // The page ends early if the request is about to time out, or must not wait for a rebuild of the index that
  // has become necessary meanwhile.
  const isLate = (): boolean => ctx.isLate() || (noWait && isIndexing(ctx));
  const { lines, below } = yield* ctx.views.activity(ctx.account, { ...query, isLate });

  const isLastPage = below === SCAN_COMPLETE;
  const olderHint = `; older ones: ${QUERY_WORDS[query.of]}|${below}`;

  const withConversationNames = true;
  return {
    lines:
      withThreads && ctx.reader === 'program'
        ? formatLazily(lines, (it) => `${it.thread}|${fieldsOf(ctx.readable(it), ctx.wantsFlags)}`)
        : linesFor(ctx, lines, withConversationNames),
    end: isLastPage ? 'end' : `more|${below}`,
    words: `${counted(lines.length, 'message')}${isLastPage ? '' : olderHint}`,
  };
}

/**
 * Lists the account's mentions in its rooms, and new replies in threads that it has written in or follows.
 * With `watch`, the node also pushes each later entry to the device.
 */
export const activity = defineQuery<'activity', PageArgs & { readonly watch: boolean }>('activity', {
  syntax: 'activity',
  parse(rest) {
    const { fields, noWait } = splitNoWait(rest);
    const watch = fields[0] === 'watch';
    const below = parseCursor(fields.slice(watch ? 1 : 0).join('|'));
    return below === null
      ? fault('activity takes a message below which to go on, as in activity|17')
      : { below, watch, noWait };
  },
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  answer(ctx, { below, watch, noWait }) {
    if (noWait && isIndexing(ctx)) return INDEXING;

    // Start watching first, so that no entry is lost between the list and the pushes.
    if (watch) ctx.watchActivity();

    // A device that watches also gets the thread of each entry.
    return listPage(ctx, { of: 'entries', below, noWait }, watch);
  },
});

/** Declares a query whose lines for programs begin with their thread. */
const listQuery = <Of extends 'unread' | 'threads'>(of: Of) => {
  const word = QUERY_WORDS[of];
  return defineQuery<(typeof QUERY_WORDS)[Of], PageArgs>(word, {
    syntax: word,
    parse(rest) {
      const { fields, noWait } = splitNoWait(rest);
      const below = parseCursor(fields.join('|'));
      return below === null
        ? fault(`${word} takes a message below which to go on, as in ${word}|17`)
        : { below, noWait };
    },
    forGuests: 'allowed',
    help: null,
    slashCommand: null,
    answer(ctx, { below, noWait }) {
      if (noWait && isIndexing(ctx)) return INDEXING;

      const withThreads = true;
      return listPage(ctx, { of, below, noWait }, withThreads);
    },
  });
};

/** Lists the unread entries of Activity, so that a client finds one behind any number of read ones. */
export const unreadActivity = listQuery('unread');

/** Lists the threads that the account has written in or follows, the one with the latest reply first. */
export const threads = listQuery('threads');
