import type { Pause } from '../../base/cold-store.ts';
import { fault } from '../declare/line.ts';
import type { ActivityQuery } from '../views/activity.ts';
import { fieldsOf } from '../views/lines.ts';
import { counted, lazily, linesFor, question, type Answer, type Asker } from '../views/question.ts';

const WHOLE = /^[1-9][0-9]{0,15}$/;

/** Null if it is neither empty nor a message. */
function belowIn(typed: string): number | null {
  if (typed === '') return Number.MAX_SAFE_INTEGER;
  return WHOLE.test(typed) ? Number(typed) : null;
}

/** `withThreads`: for programs, each line begins with the first message of its thread. */
function* list(asker: Asker, query: ActivityQuery, withThreads: boolean): Generator<Pause, Answer> {
  const { lines, below } = yield* asker.views.activity(asker.account, { ...query, isLate: asker.isLate });
  const older = `; older ones: ${query.of === 'threads' ? 'threads' : 'activity'}|${below}`;
  return {
    lines:
      withThreads && asker.reader === 'program'
        ? lazily(lines, (it) => `${it.thread}|${fieldsOf(asker.readable(it), asker.wantsFlags)}`)
        : linesFor(asker, lines, true),
    end: below === 0 ? 'end' : `more|${below}`,
    words: `${counted(lines.length, 'message')}${below === 0 ? '' : older}`,
  };
}

/** What mentions the account in its rooms, and what is new in threads in which it has written. `watch`: a device is sent further entries as notices. */
export const activity = question<'activity', { readonly below: number; readonly watch: boolean }>(
  'activity',
  {
    line: 'activity',
    read(rest) {
      const fields = rest?.split('|').map((it) => it.trim()) ?? [];
      const watch = fields[0] === 'watch';
      const below = belowIn(fields.slice(watch ? 1 : 0).join('|'));
      return below === null
        ? fault('activity takes a message below which to go on, as in activity|17')
        : { below, watch };
    },
    since: 5,
    help: null,
    terminal: null,
    answer(asker, { below, watch }) {
      // First, so that no entry falls between the list and the notices.
      if (watch) asker.watchActivity();
      return list(asker, { of: 'entries', below }, watch);
    },
  },
);

/** The threads in which the account has written, the one with the latest reply first. */
export const threads = question<'threads', { readonly below: number }>('threads', {
  line: 'threads',
  read(rest) {
    const below = belowIn(rest?.trim() ?? '');
    return below === null
      ? fault('threads takes a message below which to go on, as in threads|17')
      : { below };
  },
  since: 5,
  help: null,
  terminal: null,
  answer: (asker, { below }) => list(asker, { of: 'threads', below }, true),
});
