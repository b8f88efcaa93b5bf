/*
 * Turns the mentions in a typed message into the form that nodes recognize, which is an account's name or
 * `@all`. It is the only change that the page makes to a text when it sends it.
 */

import { normalizeAllMentions, ALL_ALIASES } from '../../../chat/text/all-mentions.ts';
import { charAt, isUnspaced, isWordChar } from '../../../chat/text/letters.ts';
import { foldName } from '../../../chat/text/look-alikes.ts';
import { MENTION_END, MENTION_START, mentionAt, proseCursor } from '../../../chat/text/mentions.ts';
import { namePrefixes, type NamePrefix } from '../../../chat/text/names.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { displayName, resolverFor } from './names.ts';
import { preferActive } from './people-order.ts';
import { userGroupNamed } from './user-groups.ts';

type People = ChatState['people'];

export interface ResolvedText {
  /** The text to send, unless it has an `ambiguous` name. */
  readonly text: string;
  /** The first name that can mean several people, and their accounts; null if there is none. */
  readonly ambiguous: { readonly typed: string; readonly names: readonly string[] } | null;
  /** The words after an `@` that name nobody. */
  readonly unknown: readonly string[];
}

/**
 * Matches an `@` with the text in which its name is looked for, which ends at a line break or at the next `@`
 * that no space follows. It skips an `@` before a space or an invisible character (`\p{Cf}`). Forwarding
 * inserts such a character, so that a quoted mention stays inactive.
 */
const CANDIDATE = /@[^\s@\p{Cf}](?:[^@\n]|@(?= ))*/gu;
/** These two test whether a mention can start or end at the offset `lastIndex`. See `matchesAt`. */
const CAN_START = new RegExp(MENTION_START, 'uy');
const CAN_END = new RegExp(MENTION_END, 'uy');
/** Captures the word after an `@`, in any alphabet. Like an account's name, it has up to 32 characters. */
const WORD = new RegExp(String.raw`^@(\p{L}(?:[.-]?[\p{L}\p{M}\p{N}_]){0,31})${MENTION_END}`, 'u');

function matchesAt(pattern: RegExp, text: string, offset: number): boolean {
  pattern.lastIndex = offset;
  return pattern.test(text);
}

/**
 * Finds the names with which a text such as `@Ben Okafor is late` begins, the shortest first. Each result has
 * the offset at which the name ends, and the accounts (`names`) that it can mean.
 */
function peopleAtStart(typed: string, people: People): readonly NamePrefix[] {
  const token = mentionAt(typed, 0);
  // A name may end where a node would end the mention (`token`). Anywhere else, no letter may follow.
  // `CAN_END` alone does not ensure that, because it lets the letters of some scripts, such as Arabic, follow
  // a mention.
  const mayEndAt = (end: number): boolean =>
    end === `@${token?.name}`.length || (matchesAt(CAN_END, typed, end) && !isWordChar(charAt(typed, end)));

  return namePrefixes(typed, resolverFor(people), mayEndAt).flatMap(({ end, names }) => {
    const words = foldName(typed.slice(1, end));
    // Accents may be left out, so plain ASCII always matches. But typed accents must be in the display name:
    // `@Tomáš` is not Tomas.
    const isSpelledSo = (name: string): boolean =>
      /^[ -~]+$/.test(words) || words.startsWith(foldName(displayName(people, name)));
    return names.some(isSpelledSo) ? { end, names } : [];
  });
}

/**
 * Returns the accounts that a text may mean at its start, each with the offset at which its name ends. If it
 * starts with several names, as `@Ben Okafor` does with `Ben` and `Ben Okafor`, all of them are candidates,
 * unless the longest is clearly meant.
 */
function candidatesIn(typed: string, people: People): ReadonlyMap<string, number> {
  const prefixes = peopleAtStart(typed, people);
  const longest = prefixes.at(-1);
  if (longest === undefined) return new Map();

  // The longest name is clearly meant if it ends with its account, as in `@Ben Okafor (ben2)`.
  const endsWithAccount = longest.names.some((name) => typed.endsWith(`(${name})`, longest.end));

  // It is also clearly meant if it is typed exactly as the page shows it, unless one of the names is exactly
  // an account's name. The offset 1 skips the `@`.
  const isAsShown = (name: string): boolean =>
    typed.normalize().startsWith(displayName(people, name).normalize(), 1);
  const isAccountName = ({ end, names }: NamePrefix): boolean => names.includes(typed.slice(1, end));
  const isClear = endsWithAccount || (longest.names.some(isAsShown) && !prefixes.some(isAccountName));

  return new Map((isClear ? [longest] : prefixes).flatMap(({ end, names }) => names.map((it) => [it, end])));
}

/**
 * Replaces display names, as in `@Ben Okafor`, with account names, and `@channel` and `@here` with `@all`.
 * @param choices the accounts that the user has chosen for the ambiguous names, in their order.
 * @param userGroups their names stay as they are, even if somebody has one as a display name.
 */
export function resolveMentions(
  text: string,
  people: People,
  choices: readonly string[] = [],
  userGroups: ChatState['userGroups'] = [],
): ResolvedText {
  if (!text.includes('@')) return { text, unknown: [], ambiguous: null };

  const unusedChoices = choices.values();
  const unknown = new Set<string>();
  let ambiguous: ResolvedText['ambiguous'] = null;

  const resolved = replaceCandidates(text, (typed) => {
    const accountKey = keyOf(mentionAt(typed, 0)?.name ?? '');
    if (accountKey === 'all' || ALL_ALIASES.has(accountKey)) return typed;

    // With a user group `ben`, `@Ben Okafor` is ambiguous. Otherwise either could take the other's mentions.
    const candidates = new Map(candidatesIn(typed, people));
    const userGroup = userGroupNamed(userGroups, accountKey);
    if (userGroup !== undefined) {
      const wordEnd = `@${accountKey}`.length;
      if ([...candidates.values()].every((end) => end <= wordEnd)) return typed;
      candidates.set(userGroup.name, wordEnd);
    }

    // A word that is nobody's name is reported as unknown.
    if (candidates.size === 0) {
      const word = WORD.exec(typed)?.[1];
      if (word !== undefined) unknown.add(word);
      return typed;
    }

    // If it can mean several people, the user's next choice decides. Without one, it stays ambiguous.
    const longest = typed.slice(0, Math.max(...candidates.values()));
    const names = preferActive(people, longest, [...candidates.keys()]);
    const name = (names.length > 1 ? unusedChoices.next().value : names[0]) ?? '';
    const end = candidates.get(name);
    if (end === undefined) {
      ambiguous ??= { typed: longest, names };
      return typed;
    }

    // An account name stays as it was typed, even in another case.
    const isAccountName = keyOf(name) === accountKey && foldName(typed.slice(1, end)) === accountKey;
    return isAccountName ? typed : `@${name}${typed.slice(end)}`;
  });

  return {
    text: normalizeAllMentions(resolved, (name) => people.has(name)),
    ambiguous,
    unknown: [...unknown],
  };
}

/**
 * Calls `replace` for each `@` that can start a mention, with the text from there to the next `@` or line
 * break. It skips code, URLs, and an `@` inside a word or a path.
 */
export function replaceCandidates(text: string, replace: (typed: string) => string): string {
  const isProse = proseCursor(text);
  /** Where the previous candidate ended, and what replaced it. */
  let previous = { end: 0, text: '' };

  return text.replaceAll(CANDIDATE, (typed, start: number) => {
    // The text before the `@` decides, as it will be sent. In `@Ann Lee/@Bob`, `Lee/` looks like a path, but
    // no longer does once Ann's name is replaced.
    const textBefore = previous.end === start ? previous.text : text.slice(previous.end, start);
    const isMention = isProse(start) && matchesAt(CAN_START, `${textBefore}@`, textBefore.length);

    previous = { end: start + typed.length, text: isMention ? replace(typed) : typed };
    return previous.text;
  });
}

/**
 * Returns the words to search for, so that all people whom a text may name are loaded. An exact account name
 * needs no search. No space ends a Chinese or Japanese name, so its first two letters stand for it.
 */
export const wordsToSearch = (text: string, people: People): readonly string[] =>
  [...new Set(text.match(CANDIDATE))].flatMap((typed) => {
    const word = mentionAt(typed, 0)?.name ?? WORD.exec(typed)?.[1] ?? '';
    if (word === '' || people.get(keyOf(word))?.name === word) return [];
    return isUnspaced(charAt(word, 0)) ? Array.from(word).slice(0, 2).join('') : word;
  });
