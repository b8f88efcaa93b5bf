import { parseWhole } from '../../../base/whole-number.ts';
import { counted, linesFor, defineQuery, nextRequest } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';
import type { PageQuery } from '../../views/conversation-types.ts';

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

    const query = parsePage(args);
    if (query === null)
      return fault('history takes a conversation, a message and a number, as in history|#room|before|17|50');
    return { conversation, query };
  },
  forGuests: 'allowed',
  help: 'read what was said before, with somebody or in a #room',
  slashCommand: {
    usage: '/history [NAME]',
    line: 'history|WHERE|COUNT',
    action: 'history',
    help: 'show earlier messages; repeat to go further back',
    helpPage: 'talk',
  },
  *answer(context, { conversation, query }) {
    const page = yield* context.views.page(context.account, conversation, query, Infinity, context.scope);
    if (typeof page === 'string') return { refused: page, subject: conversation };

    const { lines, more } = page;
    const isBefore = query.direction === 'before';
    const nextPageFrom = isBefore ? lines[0]?.id : lines.at(-1)?.id;
    const request = nextRequest(context, `history|${conversation}|${query.direction}|${nextPageFrom}`);
    const moreHint = `; ${isBefore ? 'older' : 'newer'} ones: ${request}`;
    const summary = counted(lines.length, 'line');

    const withConversationNames = false;
    return {
      lines: linesFor(context, lines, withConversationNames),
      // The reply's last line is `end` for a program, and `words` for a person.
      end: more ? 'more' : 'end',
      words: more && nextPageFrom !== undefined ? summary + moreHint : summary,
    };
  },
});

/** Parses the fields after the conversation, such as `50` or `before|17|50`. Null if they are invalid. */
function parsePage(args: readonly string[]): PageQuery | null {
  const [first, id, count] = args;
  if (first === 'before' || first === 'after') {
    const from = id === undefined ? null : parseWhole(id, { notation: 'any' });
    return from === null || args.length > 3 ? null : pageQuery(first, from, count);
  }

  // The newest lines are those before the highest possible ID. The only field is then the count.
  return args.length > 1 ? null : pageQuery('before', Number.MAX_SAFE_INTEGER, first);
}

function pageQuery(direction: PageQuery['direction'], from: number, typedCount = ''): PageQuery | null {
  const max = typedCount === '' ? DEFAULT_LINES : parseWhole(typedCount, { min: 1, notation: 'any' });
  return max === null ? null : { direction, from, max: Math.min(max, MAX_LINES) };
}
