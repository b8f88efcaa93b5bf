/*
 * Shows display names in a message that is being edited. Saving turns them back into account names, and a
 * mention that the user has not touched must then mean the same person as before.
 */

import { HERE, mentionAt } from '../../../chat/text/mentions.ts';
import { isWordChar, charAt } from '../../../chat/text/letters.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { displayName } from './names.ts';
import { replaceCandidates, resolveMentions } from './typed-mentions.ts';

type People = ChatState['people'];

/** The mentions that an edit began with, such as `['@Carla Gomez', '@carla.gomez']`. */
export type ShownMentions = readonly (readonly [shown: string, stored: string])[];

/** Returns a stored text as the user would have typed it, and the mentions that were replaced for that. */
export function withShownMentions(
  stored: string,
  people: People,
  userGroups: ChatState['userGroups'] = [],
): { readonly text: string; readonly mentions: ShownMentions } {
  const isSavedAs = (typed: string, wanted: string): boolean => {
    const { text, ambiguous } = resolveMentions(typed, people, [], userGroups);
    return ambiguous === null && keyOf(text) === keyOf(wanted);
  };

  // A candidate is an `@` with the words after it, such as `@carla.gomez is late`.
  const mentions = new Map<string, string>();
  const text = replaceCandidates(stored, (candidate) => {
    const mention = candidate.startsWith(HERE) ? HERE : `@${mentionAt(candidate, 0)?.name ?? ''}`;
    const rest = candidate.slice(mention.length);

    // The words that follow count too. `@will Meet me` must not become a mention of Will Meet.
    const shown = spellingsOf(mention, people).find((it) => isSavedAs(it + rest, candidate)) ?? mention;
    if (shown !== mention) mentions.set(shown, mention);
    return shown + rest;
  });

  // A display name can also change how the rest is read, as one with a backtick does.
  const isSafe = isSavedAs(text, resolveMentions(stored, people, [], userGroups).text);
  return isSafe ? { text, mentions: [...mentions] } : { text: stored, mentions: [] };
}

/** The ways to show a mention, the best first. The account's name sets apart people with similar names. */
function spellingsOf(mention: string, people: People): readonly string[] {
  if (mention === HERE) return ['@here'];

  const account = mention.slice(1);
  const name = displayName(people, account);
  return name === account ? [] : [`@${name}`, `@${name} (${account})`];
}

/**
 * Puts back the stored form of each mention whose display name no longer means the same person. That happens
 * if somebody is renamed during the edit, or if the page was reloaded and lacks their profile.
 */
export function withStaleMentionsRestored(
  text: string,
  mentions: ShownMentions,
  people: People,
  userGroups: ChatState['userGroups'] = [],
): string {
  const longestFirst = mentions.toSorted(([a], [b]) => b.length - a.length);

  return replaceCandidates(text, (candidate) => {
    const startsWithWhole = (name: string): boolean =>
      candidate.startsWith(name) && !isWordChar(charAt(candidate, name.length));
    const mention = longestFirst.find(([name]) => startsWithWhole(name));
    if (mention === undefined) return candidate;

    const [shown, stored] = mention;
    const isStale = keyOf(resolveMentions(shown, people, [], userGroups).text) !== keyOf(stored);
    return isStale ? stored + candidate.slice(shown.length) : candidate;
  });
}
