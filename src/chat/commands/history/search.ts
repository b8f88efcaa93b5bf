import { parseBound } from '../../../base/whole-number.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import { linesFor, defineQuery } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';
import { matchesEverything, searchTerms } from '../../text/search-terms.ts';

/**
 * Finds messages that contain all the words, highest ID first. It can filter by sender, time range, file and
 * conversation. `below` is the paging cursor: only messages with a lower ID are searched.
 */
export const search = defineQuery('search', {
  syntax: 'search|words',
  parse(rest) {
    const [text = '', conversation = '', cursor = '', ...others] =
      rest?.split('|').map((it) => it.trim()) ?? [];

    const terms = searchTerms(text);
    if (matchesEverything(terms))
      return fault('the words to look for are missing, as in search|tea or search|tea|#room');

    const below = cursor === '' ? Number.MAX_SAFE_INTEGER : parseBound(cursor);
    if (others.length > 0 || below === null)
      return fault('search takes words, a conversation and a message, as in search|tea|#room|17');

    return {
      terms,
      conversation: conversation === '' ? null : conversation,
      below,
    };
  },
  forGuests: 'allowed',
  help: 'find something in your conversations, also with from:ann after:2026-03-01 before:2026-04-01 has:file; chats lists them',
  slashCommand: {
    usage: '/search WORDS',
    line: 'search|TEXT',
    help: 'search your conversations',
    helpPage: 'talk',
  },
  *answer(ctx, { terms, conversation, below }) {
    // A search covers the account's own conversations, and with the `scope` of a preview also open rooms.
    const query = { terms, conversation, below, isLate: ctx.isLate, delaysNext: ctx.delaysNext };
    const page = yield* ctx.views.search(ctx.account, query, ctx.scope);
    if (typeof page === 'string') return { refused: page, subject: conversation ?? '' };

    const { found, below: cursor } = page;
    const isLastPage = cursor === SCAN_COMPLETE;
    const moreHint = isLastPage ? '' : ` down to message ${cursor}, and there may be more`;

    const withConversationNames = true;
    return {
      lines: linesFor(ctx, found, withConversationNames),
      // Programs get the cursor in `end`, and people in `words`.
      end: isLastPage ? 'end' : `more|${cursor}`,
      words: `${found.length} found${moreHint}`,
    };
  },
});
