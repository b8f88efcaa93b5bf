import { linesFor, question } from '../views/question.ts';
import type { MessageId } from '../ids.ts';

/** Returns one message by its ID. */
export const show = question<'show', { readonly message: MessageId }>('show', {
  line: 'show|17',
  since: 4,
  help: { besides: 'reply|17|text' },
  terminal: null,
  answer(asker, { message }) {
    const line = asker.views.line(asker.account, message);
    return line === null
      ? { refused: 'no-message', subject: `${message}` }
      : { lines: linesFor(asker, [line], true), end: 'end', words: '' };
  },
});
