/* The search filter `has:link`. */

import { parseAllFiles } from './file-address.ts';
import type { Markup } from './inline-markup.ts';
import { ME, markup } from './markup.ts';

/**
 * A quick test that every text with a link passes. It looks for a scheme, `www.`, an `@` within a word, or
 * eight digits close together.
 */
export const mayContainLink = (text: string): boolean => /:\/\/|www\.|\S@|(?:\d\D{0,5}){7}\d/i.test(text);

/**
 * Whether the chat page shows a link in this message: a web address, an email address or a phone number. An
 * address in code is no link, and neither is a file.
 */
export function containsLink(text: string): boolean {
  const { caption } = parseAllFiles(text);
  return markup(caption.startsWith(ME) ? caption.slice(ME.length) : caption).some(isOrHasLink);
}

function isOrHasLink(part: Markup): boolean {
  if (part.type === 'link') return true;
  if (part.type === 'list') return part.items.some(({ content }) => content.some(isOrHasLink));
  if (part.type === 'table') return part.rows.some((row) => row.some((cell) => cell.some(isOrHasLink)));
  return 'content' in part && part.content.some(isOrHasLink);
}
