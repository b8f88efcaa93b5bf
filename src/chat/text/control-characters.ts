/* Removes the control characters that some programs leave in their messages. */

/**
 * Matches a control character other than a line break or a tab. If the rest of a terminal color code follows
 * it, such as `[31m` after ESC, that is matched too.
 */
const CONTROL_CHARACTERS = /[^\P{Cc}\n\t](?:(?<!\r)\[[\d;]{0,30}m)?/gu;

export const withoutControlCharacters = (text: string): string => text.replaceAll(CONTROL_CHARACTERS, '');
