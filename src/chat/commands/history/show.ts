import { linesFor, defineQuery } from '../../views/query.ts';
import type { MessageId } from '../../ids.ts';

/** Returns one message by its ID. */
export const show = defineQuery<'show', { readonly message: MessageId }>('show', {
  syntax: 'show|17',
  forGuests: 'allowed',
  help: { coveredBy: 'reply|17|text' },
  slashCommand: null,
  *answer(context, { message }) {
    const line = yield* context.views.read(() => context.views.line(context.account, message, context.scope));
    return line === null
      ? { refused: 'no-message', subject: `${message}` }
      : { lines: linesFor(context, [line], true), end: 'end', words: '' };
  },
});
