import { linesFor, defineQuery } from '../views/query.ts';
import type { MessageId } from '../ids.ts';

/** Returns one message by its ID. */
export const show = defineQuery<'show', { readonly message: MessageId }>('show', {
  syntax: 'show|17',
  sinceVersion: 4,
  help: { coveredBy: 'reply|17|text' },
  slashCommand: null,
  answer(asker, { message }) {
    const line = asker.views.line(asker.account, message);
    return line === null
      ? { refused: 'no-message', subject: `${message}` }
      : { lines: linesFor(asker, [line], true), end: 'end', words: '' };
  },
});
