/*
 * Converts the words with which other chats mention everyone in a room (`@here`, `@channel`, `@everyone`) to
 * Conclave's `@all`.
 */

import { HERE, replaceMentions } from './mentions.ts';

/** The released rule of `user-group` refuses exactly these names, so a new alias needs a new version. */
export const ALL_ALIASES: ReadonlySet<string> = new Set(['here', 'channel', 'everyone']);

/**
 * Replaces `@channel` and `@everyone` with `@all`, the only one that nodes recognize, and `@here` with
 * `@all (here)`. Code, URLs and accounts with such a name are left unchanged.
 */
export const normalizeAllMentions = (text: string, isAccount: (name: string) => boolean): string =>
  replaceMentions(text, ({ name }) => {
    const alias = name.toLowerCase();
    if (!ALL_ALIASES.has(alias) || isAccount(alias)) return undefined;
    return alias === 'here' ? HERE : '@all';
  });
