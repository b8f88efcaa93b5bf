import { counted, linesFor, defineQuery, nextRequest } from '../views/query.ts';
import { fault } from '../schema/line.ts';
import type { PageQuery } from '../views/conversation-types.ts';

const DEFAULT_LINES = 20;
const MAX_LINES = 100;

/**
 * Lists a conversation's history: the newest lines (`history|#room|50`), or those before or after a message
 * (`history|#room|before|17|50`). The count is optional.
 */
export const history = defineQuery('history', {
  syntax: 'history|name',
  parse(rest) {
    const [conversation = '', ...args] = rest?.split('|').map((it) => it.trim()) ?? [];
    if (conversation === '') return fault('the conversation is missing, as in history|ann or history|#room');

    const [direction, id] = args;
    const wantsNewest = direction !== 'before' && direction !== 'after';
    const countText = wantsNewest ? direction : args[2];
    const max = countText === undefined || countText === '' ? DEFAULT_LINES : Number(countText);
    const from = wantsNewest ? Number.MAX_SAFE_INTEGER : Number(id);
    const isValid = Number.isSafeInteger(from) && from >= 0 && Number.isSafeInteger(max) && max >= 1;
    if (!isValid || args.length > (wantsNewest ? 1 : 3))
      return fault('history takes a conversation, a message and a number, as in history|#room|before|17|50');

    const query: PageQuery = {
      direction: direction === 'after' ? 'after' : 'before',
      from,
      max: Math.min(max, MAX_LINES),
    };
    return { conversation, query };
  },
  sinceVersion: 2,
  help: 'read what was said before, with somebody or in a #room',
  // The terminal client replaces WHERE with the named or the open conversation.
  slashCommand: {
    usage: '/history [NAME]',
    line: 'history|WHERE|COUNT',
    action: 'history',
    help: 'show earlier messages; repeat to go further back',
    helpPage: 'talk',
  },
  *answer(context, { conversation, query }) {
    const page = yield* context.views.loadPage(context.account, conversation, query, Infinity, context.scope);
    if (typeof page === 'string') return { refused: page, subject: conversation };

    const { lines, more } = page;
    const isBefore = query.direction === 'before';
    const next = isBefore ? lines[0]?.id : lines.at(-1)?.id;
    const request = nextRequest(context, `history|${conversation}|${query.direction}|${next}`);
    const moreHint = `; ${isBefore ? 'older' : 'newer'} ones: ${request}`;

    return {
      lines: linesFor(context, lines, false),
      end: more ? 'more' : 'end',
      words: `${counted(lines.length, 'line')}${more && next !== undefined ? moreHint : ''}`,
    };
  },
});
