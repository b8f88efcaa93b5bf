/* Shows the mentions of a stored text with display names, for previews and quotes. */

import { HERE, replaceMentions } from '../../../chat/text/mentions.ts';
import { plainText } from '../../../chat/text/markup.ts';

/**
 * Replaces the account names in mentions with display names.
 * @param shown returns an account's display name.
 */
export const withNames = (text: string, shown: (name: string) => string): string =>
  replaceMentions(text, ({ name }) => `@${shown(name)}`);

/**
 * Returns a message as one line of plain text, with display names in its mentions. `HERE` is the stored form
 * of `@here`.
 */
export const plainTextWithNames = (text: string, shown: (name: string) => string): string =>
  withNames(plainText(text).replaceAll(HERE, '@here'), shown);
