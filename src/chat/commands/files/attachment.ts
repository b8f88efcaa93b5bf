import type { MessageId } from '../../ids.ts';
import { formatFileAddress } from '../../text/file-address.ts';
import { counted, defineQuery } from '../../views/query.ts';

/**
 * Returns the address that an edit of the caller's message must contain to keep its file. The text does not
 * tell, because a link to another message's file looks the same.
 */
export const attachment = defineQuery<'attachment', { readonly message: MessageId }>('attachment', {
  syntax: 'attachment|17',
  forGuests: 'allowed',
  help: null,
  slashCommand: null,
  *answer(context, { message }) {
    const found = yield* context.views.read(() => context.views.attachedFile(context.account, message));
    if (found.kind === 'not-a-member') return { refused: 'not-a-member', subject: found.room };

    const lines = found.kind === 'file' ? [formatFileAddress(found.file)] : [];
    return { lines, words: counted(lines.length, 'file'), end: 'end' };
  },
});
