import { newestFirst, type ChatSummary } from '../views/conversation-types.ts';
import { chatLine } from '../views/format-lines.ts';
import { counted, formatLazily, defineQuery } from '../views/query.ts';
import { sortInSteps } from '../views/in-steps.ts';
import { VERSION_WITH } from '../version-table.ts';

/** Sorts starred conversations first, and then by recency. */
const starredFirst = (a: ChatSummary, b: ChatSummary): number =>
  Number(b.isStarred) - Number(a.isStarred) || newestFirst(a, b);

/**
 * Lists the account's conversations with their unread counts, the most recent first. People see starred ones
 * first; programs get the plain order.
 */
export const chats = defineQuery('chats', {
  syntax: 'chats',
  sinceVersion: VERSION_WITH.conversations,
  help: { coveredBy: 'search|words' }, // Explained in that command's help.
  slashCommand: {
    usage: '/chats',
    line: 'chats',
    help: 'list your conversations with their unread counts',
    helpPage: 'talk',
  },
  *answer({ views, account, reader }) {
    const summaries: ChatSummary[] = [];
    for (const conversation of views.conversationsOf(account)) {
      const summary = yield* views.fullChat(account, conversation);
      if (summary !== null) summaries.push(summary);
      // Lets other work run, because an account may have thousands of conversations.
      yield;
    }

    const sorted = yield* sortInSteps(summaries, reader === 'person' ? starredFirst : newestFirst);
    return {
      lines: formatLazily(sorted, (it) => chatLine(it, reader)),
      words: `${counted(summaries.length, 'conversation')}, kept for ${counted(views.limits.historyDays, 'day')}`,
    };
  },
});
