import { linesFor, defineQuery } from '../views/query.ts';
import { fault } from '../schema/line.ts';
import type { Shortlist } from '../state/messages/cold-messages.ts';
import { searchTerms } from '../text/search-terms.ts';
import type { Line } from '../views/conversation-types.ts';

const POSITIVE_INTEGER = /^[1-9][0-9]{0,15}$/;
/**
 * How many lines (history entries) are scanned before other work gets to run, about a millisecond's worth.
 * Smaller steps would merge the conversations' lists too often, which is slow with hundreds of conversations.
 */
const LINES_PER_TURN = 1_000;
/** After this many lines, the search stops and returns a cursor to continue from. */
const MAX_SCANNED = 100_000;
const MAX_FOUND = 50;

/**
 * Finds messages that contain all the words, newest first. It can filter by sender, time range, file and
 * conversation. `below` is the paging cursor: only messages with a lower ID are searched.
 */
export const search = defineQuery('search', {
  syntax: 'search|words',
  parse(rest) {
    const [text = '', conversation = '', below = '', ...others] =
      rest?.split('|').map((it) => it.trim()) ?? [];
    const terms = searchTerms(text);
    const { words, from, sinceMs, untilMs, hasFile } = terms;
    const hasNoTimeRange = sinceMs === 0 && untilMs === Infinity;
    if (words.length === 0 && from.length === 0 && hasNoTimeRange && !hasFile)
      return fault('the words to look for are missing, as in search|tea or search|tea|#room');
    if (others.length > 0 || (below !== '' && !POSITIVE_INTEGER.test(below)))
      return fault('search takes words, a conversation and a message, as in search|tea|#room|17');
    return {
      terms,
      conversation: conversation === '' ? null : conversation,
      below: below === '' ? Number.MAX_SAFE_INTEGER : Number(below),
    };
  },
  sinceVersion: 2,
  help: 'find something in your conversations, also with from:ann after:2026-03-01 before:2026-04-01 has:file; chats lists them',
  slashCommand: {
    usage: '/search WORDS',
    line: 'search|TEXT',
    help: 'search your conversations',
    helpPage: 'talk',
  },
  *answer(ctx, { terms, conversation, below }) {
    const query = yield* ctx.views.buildSearchQuery(ctx.account, terms, conversation);
    if (typeof query === 'string') return { refused: query, subject: conversation ?? '' };
    const found: Line[] = [];
    let cursor = below;
    let shortlist: Shortlist | undefined;
    for (let scanned = 0; scanned < MAX_SCANNED; scanned += LINES_PER_TURN) {
      // A cursor of 0 means that no older lines are left.
      if (cursor === 0 || found.length >= MAX_FOUND) break;
      // The shortlist holds the candidate lines for a range of message IDs. It is rebuilt when the search has
      // passed that range.
      if (shortlist === undefined || cursor <= shortlist.downTo)
        shortlist = yield* ctx.views.shortlist(ctx.account, { ...query, below: cursor });
      const step = ctx.views.search(ctx.account, { ...query, below: cursor, shortlist }, LINES_PER_TURN);
      if (typeof step === 'string') return { refused: step, subject: conversation ?? '' };
      found.push(...step.found);
      cursor = step.below;
      // Once the query has used up its time, return what was found so far.
      if (ctx.isLate()) break;
      yield;
    }
    const shown = found.slice(0, MAX_FOUND);
    if (found.length > MAX_FOUND) cursor = shown.at(-1)?.id ?? 0;
    return {
      lines: linesFor(ctx, shown, true),
      end: cursor === 0 ? 'end' : `more|${cursor}`,
      words: `${shown.length} found${cursor === 0 ? '' : ` down to message ${cursor}, and there may be more`}`,
    };
  },
});
