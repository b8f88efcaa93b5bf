import { fault } from '../../schema/line.ts';
import { newestFirst, type ChatSummary } from '../../views/conversation-types.ts';
import { chatLine } from '../../views/format-lines.ts';
import { counted, formatLazily, defineQuery } from '../../views/query.ts';
import { sortInSteps } from '../../views/in-steps.ts';
import { INDEXING, splitNoWait } from './no-wait.ts';

/** Sorts starred conversations first, and then by recency. */
const starredFirst = (a: ChatSummary, b: ChatSummary): number =>
  Number(b.isStarred) - Number(a.isStarred) || newestFirst(a, b);

/**
 * Lists the account's conversations with their unread counts, the most recent first. People see starred ones
 * first; programs get the plain order. With `nowait`, mentions are only counted roughly while the index of
 * Activity is not ready, and the reply says so.
 */
export const chats = defineQuery<'chats', { readonly noWait: boolean }>('chats', {
  syntax: 'chats',
  parse(rest) {
    const { fields, noWait } = splitNoWait(rest);
    return fields.length === 0 ? { noWait } : fault('chats takes nothing but nowait, as in chats|nowait');
  },
  forGuests: 'allowed',
  help: { coveredBy: 'search|words' },
  slashCommand: {
    usage: '/chats',
    line: 'chats',
    help: 'list your conversations with their unread counts',
    helpPage: 'talk',
  },
  *answer({ views, account, reader }, { noWait }) {
    // `fullChat` asks `stopsWaiting` when a count needs the index. `demandActivityIndex` requests that index,
    // and tells whether it is ready. Once one count has gone without it, the whole reply is rough.
    let isRough = false;
    const stopsWaiting = (): boolean => (isRough ||= noWait && !views.demandActivityIndex());

    const summaries: ChatSummary[] = [];
    for (const conversation of views.conversationsOf(account)) {
      const summary = yield* views.fullChat(account, conversation, 'unread', stopsWaiting);
      if (summary !== null) summaries.push(summary);
      // Lets other work run, because an account may have thousands of conversations.
      yield;
    }

    const sorted = yield* sortInSteps(summaries, reader === 'person' ? starredFirst : newestFirst);
    const lines = formatLazily(sorted, (it) => chatLine(it, reader));
    if (isRough) return { ...INDEXING, lines };

    return {
      lines,
      words: `${counted(summaries.length, 'conversation')}, kept for ${counted(views.limits.historyDays, 'day')}`,
    };
  },
});
