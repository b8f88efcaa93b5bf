import { z } from 'zod';
import { addressCandidatesIn, isMailAddress } from '../../../chat/state/login-and-mail.ts';
import { quoteInput } from '../../../chat/text/visible-text.ts';

/**
 * The schema of a typed or pasted list of email addresses. One invalid address fails the whole list, so that
 * nobody is silently left out.
 */
export const ADDRESS_LIST = z
  .string({ error: 'must be a string' })
  .max(4_000, { error: 'must be at most 4,000 characters long', abort: true })
  .superRefine((text, context) => {
    const candidates = addressCandidatesIn(text);
    // The first invalid address, or the whole text if it holds no address. Empty if the list is valid.
    const invalid =
      candidates.length === 0 ? text.trim() : (candidates.find((word) => !isMailAddress(word)) ?? '');
    if (invalid !== '')
      context.addIssue({
        code: 'custom',
        message: `must list email addresses, and "${quoteInput(invalid)}" is not one`,
      });
  });
