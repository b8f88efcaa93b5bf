/* Rewrites the mentions in a message's text, such as `@ann`. */

import { splitProse, HERE } from '../../../chat/text/mentions.ts';
import { plainText } from '../../../chat/text/markup.ts';
import { keyOf } from './conversation.ts';

/**
 * Matches `@name`, but not inside a word such as an email address. The name ends with a letter, a digit or
 * `_`.
 */
const MENTION = /(?<![\w.-])@(\w(?:[\w.-]*\w)?)/g;

/**
 * Replaces mentions outside code and URLs, which `splitProse` puts at odd indexes. `replace` gets the name in
 * lower case, and returns undefined to leave the mention unchanged.
 */
export const withMentions = (text: string, replace: (name: string) => string | undefined): string =>
  (text.includes('@') ? splitProse(text) : [text])
    .map((part, at) =>
      at % 2 === 1 ? part : part.replaceAll(MENTION, (typed, name: string) => replace(keyOf(name)) ?? typed),
    )
    .join('');

/** Matches the character before a mention, and the name with any trailing dots and hyphens. */
const MENTIONED_NAME = /(^|[^\w.-])@(\w[\w.-]*)/g;

/**
 * Replaces the account names in mentions with display names.
 * @param shown returns an account's display name.
 */
export const withNames = (text: string, shown: (name: string) => string): string =>
  text.replaceAll(MENTIONED_NAME, (_, before: string, mentioned: string) => {
    // Trailing dots and hyphens are punctuation, and not part of the name.
    let end = mentioned.length;
    while ('.-'.includes(mentioned.charAt(end - 1))) end -= 1;
    return `${before}@${shown(mentioned.slice(0, end))}${mentioned.slice(end)}`;
  });

/**
 * Returns a message as one line of plain text, with display names in its mentions. `HERE` is the stored form
 * of `@here`.
 */
export const plainTextWithNames = (text: string, shown: (name: string) => string): string =>
  withNames(plainText(text).replaceAll(HERE, '@here'), shown);
