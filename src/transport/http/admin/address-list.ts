import { z } from 'zod';
import { readRecipients } from '../../mail/recipients/recipient-list.ts';

/** The node parses a list in one turn of its event loop, so a long one would delay the chat. */
const MAX_LENGTH = 100_000;

/** Holds the longest list, even if JSON escapes each character as `\uXXXX`, and the other parameters. */
export const ADDRESS_LIST_BODY_BYTES = 7 * MAX_LENGTH;

/** The schema of a list of email addresses. Its output has only the addresses, separated by commas. */
export const ADDRESS_LIST = z
  .string({ error: 'must be a string' })
  .max(MAX_LENGTH, { error: 'must be at most 100,000 characters long' })
  .transform((text, context) => {
    const list = readRecipients(text);
    if (list.kind === 'valid') return list.addresses.join();

    context.addIssue({ code: 'custom', message: list.problem });
    return z.NEVER;
  });
