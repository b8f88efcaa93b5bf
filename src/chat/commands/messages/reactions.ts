import { parseBound } from '../../../base/whole-number.ts';
import { SCAN_COMPLETE } from '../../state/budgets.ts';
import { reactionFields, reactionLine } from '../../views/format-lines.ts';
import { counted, formatLazily, defineQuery } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';

/**
 * Lists the reactions to a range of messages in a conversation. Without a range, it lists those to the newest
 * messages. If the range is too long for one reply, that reply names the message at which to continue.
 */
export const reactions = defineQuery('reactions', {
  syntax: 'reactions|with',
  parse(rest) {
    const [conversation = '', from = '', to = from, ...others] =
      rest?.split('|').map((it) => it.trim()) ?? [];
    if (conversation === '')
      return fault('the conversation is missing, as in reactions|ann or reactions|#room');

    if (from === '' && to === '' && others.length === 0) return { conversation, between: null };

    const first = parseBound(from);
    const last = parseBound(to);
    if (first === null || last === null || others.length > 0)
      return fault('reactions takes a conversation and two messages, as in reactions|#room|17|116');
    return { conversation, between: { first, last } };
  },
  forGuests: 'allowed',
  help: { coveredBy: 'react|17|emoji' },
  slashCommand: {
    usage: '/reactions',
    line: 'reactions|WITH',
    help: 'list the recent reactions here',
    helpPage: 'messages',
  },
  *answer(context, { conversation, between: range }) {
    const page = yield* context.views.reactions(context.account, conversation, range, context.scope);
    if (typeof page === 'string') return { refused: page, subject: conversation };

    const { messages, next } = page;
    const count = counted(messages.length, 'message with reactions', 'messages with reactions');
    return {
      lines: formatLazily(messages, (it) =>
        context.reader === 'person' ? reactionLine(it) : `${it.id}|${reactionFields(it)}`,
      ),
      end: next === SCAN_COMPLETE ? 'end' : `more|${next}`,
      words: `${count}${next === SCAN_COMPLETE ? '' : ` before message ${next}`}`,
    };
  },
});
