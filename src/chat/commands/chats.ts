import { newestFirst, type ChatSummary } from '../views/conversation-types.ts';
import { chatLine } from '../views/lines.ts';
import { counted, formatLazily, question } from '../views/question.ts';

const starredFirst = (a: ChatSummary, b: ChatSummary): number =>
  Number(b.isStarred) - Number(a.isStarred) || newestFirst(a, b);

/** Lists the account's conversations with their unread counts. */
export const chats = question('chats', {
  line: 'chats',
  since: 2,
  help: { besides: 'search|words' },
  terminal: {
    typed: '/chats',
    line: 'chats',
    help: 'list your conversations with their unread counts',
    page: 'talk',
  },
  *answer({ views, account, reader }) {
    const found: ChatSummary[] = [];
    for (const conversation of views.conversationsOf(account)) {
      const chat = yield* views.fullChat(account, conversation);
      if (chat !== null) found.push(chat);
      yield;
    }
    return {
      lines: formatLazily(found.sort(reader === 'person' ? starredFirst : newestFirst), (it) =>
        chatLine(it, reader),
      ),
      words: `${counted(found.length, 'conversation')}, kept for ${counted(views.limits.historyDays, 'day')}`,
    };
  },
});
