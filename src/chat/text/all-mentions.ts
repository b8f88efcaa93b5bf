/*
 * Converts the words with which other chats mention everyone in a room (`@here`, `@channel`, `@everyone`) to
 * Conclave's `@all`.
 */

import { HERE, splitProse } from './mentions.ts';

export const ALL_ALIASES: ReadonlySet<string> = new Set(['here', 'channel', 'everyone']);

/** A letter or digit that continues a name. Chinese and Japanese have no spaces, so their letters do not. */
const LETTER = String.raw`[\w\p{M}\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}]`;
/**
 * Matches an alias, unless it is part of a name, an email address or a path. `@ann/@here` does not count as a
 * path.
 */
const ALIAS = new RegExp(
  String.raw`@(?<!(?:${LETTER}|[.-]|(?<!@[\w.-]{1,32})/)@)(${[...ALL_ALIASES].join('|')})(?![./-]*${LETTER})`,
  'giu',
);

/**
 * Replaces `@channel` and `@everyone` with `@all`, the only one that nodes recognize, and `@here` with
 * `@all (here)`. Code, URLs and accounts with such a name are left unchanged.
 */
export function normalizeAllMentions(text: string, isAccount: (name: string) => boolean): string {
  if (text.search(ALIAS) === -1) return text;
  const replace = (typed: string, alias: string): string => {
    const name = alias.toLowerCase();
    if (isAccount(name)) return typed;
    return name === 'here' ? HERE : '@all';
  };
  // The parts at odd indexes are code and URLs.
  return splitProse(text)
    .map((part, at) => (at % 2 === 1 ? part : part.replace(ALIAS, replace)))
    .join('');
}
