import type { Pause } from '../../base/cold-store.ts';
import { fault } from '../schema/line.ts';
import type { ActivityQuery } from '../views/activity.ts';
import { fieldsOf } from '../views/format-lines.ts';
import {
  counted,
  formatLazily,
  linesFor,
  defineQuery,
  type Answer,
  type QueryContext,
} from '../views/query.ts';

const POSITIVE_INTEGER = /^[1-9][0-9]{0,15}$/;

/** Parses the paging cursor. Empty means no upper bound. Returns null if it is not a message ID. */
function parseCursor(typed: string): number | null {
  if (typed === '') return Number.MAX_SAFE_INTEGER;
  return POSITIVE_INTEGER.test(typed) ? Number(typed) : null;
}

/**
 * Returns one page of activity entries or threads. With `withThreads`, each line for a client begins with the
 * ID of its thread's first message.
 */
function* listPage(
  asker: QueryContext,
  query: ActivityQuery,
  withThreads: boolean,
): Generator<Pause, Answer> {
  const { lines, below } = yield* asker.views.activity(asker.account, { ...query, isLate: asker.isLate });
  const olderHint = `; older ones: ${query.of === 'threads' ? 'threads' : 'activity'}|${below}`;
  return {
    lines:
      withThreads && asker.reader === 'program'
        ? formatLazily(lines, (it) => `${it.thread}|${fieldsOf(asker.readable(it), asker.wantsFlags)}`)
        : linesFor(asker, lines, true),
    end: below === 0 ? 'end' : `more|${below}`,
    words: `${counted(lines.length, 'message')}${below === 0 ? '' : olderHint}`,
  };
}

/**
 * Lists the account's mentions in its rooms, and new replies in threads that it has written in. With `watch`,
 * a device is pushed later entries.
 */
export const activity = defineQuery<'activity', { readonly below: number; readonly watch: boolean }>(
  'activity',
  {
    syntax: 'activity',
    parse(rest) {
      const fields = rest?.split('|').map((it) => it.trim()) ?? [];
      const watch = fields[0] === 'watch';
      const below = parseCursor(fields.slice(watch ? 1 : 0).join('|'));
      return below === null
        ? fault('activity takes a message below which to go on, as in activity|17')
        : { below, watch };
    },
    sinceVersion: 5,
    help: null,
    slashCommand: null,
    answer(asker, { below, watch }) {
      // Start watching first, so that no entry is lost between the list and the pushes.
      if (watch) asker.watchActivity();
      return listPage(asker, { of: 'entries', below }, watch);
    },
  },
);

/** Lists the threads in which the account has written, the one with the latest reply first. */
export const threads = defineQuery<'threads', { readonly below: number }>('threads', {
  syntax: 'threads',
  parse(rest) {
    const below = parseCursor(rest?.trim() ?? '');
    return below === null
      ? fault('threads takes a message below which to go on, as in threads|17')
      : { below };
  },
  sinceVersion: 5,
  help: null,
  slashCommand: null,
  answer: (asker, { below }) => listPage(asker, { of: 'threads', below }, true),
});
