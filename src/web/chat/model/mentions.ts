import { splitProse } from '../../../chat/text/mentions.ts';
import { keyOf } from './conversation.ts';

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
