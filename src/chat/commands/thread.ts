import { fault } from '../schema/line.ts';
import { messageId } from '../ids.ts';
import type { ThreadQuery } from '../views/history-views.ts';
import { counted, linesFor, defineQuery } from '../views/query.ts';

const POSITIVE_INTEGER = /^[1-9][0-9]{0,15}$/;

/**
 * Lists a message and all its direct and indirect replies, one page at a time. `after` is the paging cursor.
 */
export const thread = defineQuery<'thread', ThreadQuery>('thread', {
  syntax: 'thread|17',
  parse(rest) {
    const [message = '', after = '', ...others] = rest?.split('|').map((it) => it.trim()) ?? [];
    if (message === '') return fault('the message is missing, as in thread|17');
    if (
      !POSITIVE_INTEGER.test(message) ||
      (after !== '' && !POSITIVE_INTEGER.test(after)) ||
      others.length > 0
    )
      return fault('thread takes a message, and another one behind which to go on, as in thread|17|102');
    return { message: messageId(Number(message)), after: Number(after) };
  },
  sinceVersion: 4,
  help: { coveredBy: 'reply|17|text' },
  slashCommand: {
    usage: '/thread [NAME]',
    line: 'thread|MESSAGE',
    help: 'show the thread of a message, chosen as for /reply',
    helpPage: 'talk',
  },
  *answer(asker, query) {
    const found = yield* asker.views.thread(asker.account, { ...query, isLate: asker.isLate });
    if (found === null) return { refused: 'no-message', subject: `${query.message}` };
    const { lines, upTo } = found;
    const moreHint = upTo === 0 ? '' : `; more of them: thread|${query.message}|${upTo}`;
    return {
      lines: linesFor(asker, lines, false),
      end: upTo === 0 ? 'end' : `more|${upTo}`,
      words: `${counted(lines.length, 'message')}${moreHint}`,
    };
  },
});
