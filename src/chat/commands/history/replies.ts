import { parseBound } from '../../../base/whole-number.ts';
import { fault } from '../../schema/line.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import { threadSummaryLine } from '../../views/format-lines.ts';
import { counted, defineQuery, formatLazily, nextRequest } from '../../views/query.ts';
import type { SummariesQuery } from '../../views/thread-summaries.ts';

/**
 * Summarizes the threads that begin in a range of a conversation's messages, however much later their replies
 * came. If the range is too long for one page, that page names the message at which to continue.
 */
export const replies = defineQuery<'replies', SummariesQuery>('replies', {
  syntax: 'replies|with|17|116',
  parse(rest) {
    const [conversation = '', from = '', to = from, ...others] =
      rest?.split('|').map((it) => it.trim()) ?? [];

    const first = parseBound(from);
    const last = parseBound(to);
    if (conversation === '' || first === null || last === null || others.length > 0)
      return fault('replies takes a conversation and two messages, as in replies|#room|17|116');
    return { conversation, first, last };
  },
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  *answer(context, query) {
    const { views, account, isLate, scope } = context;
    const page = yield* views.threadSummaries(account, { ...query, isLate }, scope);
    if (typeof page === 'string') return { refused: page, subject: query.conversation };

    const { threads, next } = page;
    const request = nextRequest(context, `replies|${query.conversation}|${next}|${query.last}`);
    const moreHint = next === SCAN_COMPLETE ? '' : `; more of them: ${request}`;
    return {
      lines: formatLazily(threads, (it) => threadSummaryLine(it, context.reader)),
      end: next === SCAN_COMPLETE ? 'end' : `more|${next}`,
      words: `${counted(threads.length, 'thread')}${moreHint}`,
    };
  },
});
