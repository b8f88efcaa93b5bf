import { parseBound, parsePositive } from '../../../base/whole-number.ts';
import { fault } from '../../schema/line.ts';
import { messageId } from '../../ids.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import type { ThreadQuery } from '../../views/thread-views.ts';
import { counted, linesFor, defineQuery, nextRequest } from '../../views/query.ts';

/**
 * Lists a message and all its direct and indirect replies, one page at a time. For a program, a page ends
 * with a cursor such as `more|102`, and `thread|17|102` continues after that message. The last page ends with
 * `end`. People get `words` instead.
 */
export const thread = defineQuery<'thread', ThreadQuery>('thread', {
  syntax: 'thread|17',
  parse(rest) {
    const [message = '', cursor = '', ...others] = rest?.split('|').map((it) => it.trim()) ?? [];
    if (message === '') return fault('the message is missing, as in thread|17');

    const id = parsePositive(message);
    const after = cursor === '' ? 0 : parseBound(cursor);
    if (id === null || after === null || others.length > 0)
      return fault('thread takes a message, and another one behind which to go on, as in thread|17|102');

    return { message: messageId(id), after };
  },
  forGuests: 'allowed',
  help: { coveredBy: 'reply|17|text' },
  slashCommand: {
    usage: '/thread [NAME]',
    line: 'thread|MESSAGE',
    help: 'show the thread of a message, chosen as for /reply',
    helpPage: 'talk',
  },
  *answer(context, query) {
    // The page ends early if the request is about to time out (`isLate`). With the `scope` of a preview, the
    // thread may be in an open room that the account has not joined.
    const page = yield* context.views.thread(
      context.account,
      { ...query, isLate: context.isLate },
      context.scope,
    );
    if (page === null) return { refused: 'no-message', subject: `${query.message}` };

    const { lines, upTo: nextCursor } = page;
    const request = nextRequest(context, `thread|${query.message}|${nextCursor}`);
    const moreHint = nextCursor === SCAN_COMPLETE ? '' : `; more of them: ${request}`;

    const withConversationNames = false;
    return {
      lines: linesFor(context, lines, withConversationNames),
      end: nextCursor === SCAN_COMPLETE ? 'end' : `more|${nextCursor}`,
      words: `${counted(lines.length, 'message')}${moreHint}`,
    };
  },
});
