import { fault } from '../../schema/line.ts';
import { matchesEverything, searchTerms, takeLinkFilter } from '../../text/search-terms.ts';
import { formatPosition, parsePosition } from '../../text/time-position.ts';
import { defineQuery, linesFor } from '../../views/query.ts';

/**
 * Like `search`, but in the order of the messages' times, which differs from that of their IDs after an
 * import. It also has the filter `has:link`, and needs no words within one conversation.
 */
export const find = defineQuery('find', {
  syntax: 'find|words',
  parse(rest) {
    const [text = '', conversation = '', cursor = '', ...others] =
      rest?.split('|').map((it) => it.trim()) ?? [];

    const { hasLink, otherTerms } = takeLinkFilter(text);
    const terms = searchTerms(otherTerms);
    if (matchesEverything(terms) && !hasLink && conversation === '')
      return fault('the words to look for are missing, as in find|tea or find|tea|#room');

    // A cursor is the time and the ID of the message at which the previous page stopped.
    const before = parsePosition(cursor);
    if (others.length > 0 || (cursor !== '' && before === null))
      return fault('find takes words, a conversation and a cursor, as in find|tea|#room|1769860800000-17');

    return { terms, hasLink, conversation: conversation === '' ? null : conversation, before };
  },
  forGuests: 'allowed',
  help: 'search by time, also in imported history, and with has:link',
  slashCommand: null,
  *answer(ctx, { terms, hasLink, conversation, before }) {
    const query = { terms, hasLink, conversation, before, isLate: ctx.isLate, delaysNext: ctx.delaysNext };
    const page = yield* ctx.views.searchByTime(ctx.account, query, ctx.scope);
    if (typeof page === 'string') return { refused: page, subject: conversation ?? '' };

    // The results may be from several conversations, so each line names its own (`true`).
    const lines = linesFor(ctx, page.found, true);
    const count = `${page.found.length} found`;
    if (page.next === null) return { lines, end: 'end', words: count };

    const cursor = formatPosition(page.next);
    return { lines, end: `more|${cursor}`, words: `${count}, and there may be more before ${cursor}` };
  },
});
