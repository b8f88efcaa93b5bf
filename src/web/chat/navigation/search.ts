/*
 * The search for messages: the syntax of the search field, and the request to the cluster. The filters
 * `from:` and `in:` may be typed with display names. The request needs addresses instead, which are the
 * unique names of accounts and rooms, such as `ann` and `#lobby`.
 */

import { ambiguousName, readLeadingName, type AmbiguousName } from '../../../chat/text/names.ts';
import { parseUtcTime, takeLinkFilter } from '../../../chat/text/search-terms.ts';
import type { TimePosition } from '../../../chat/text/time-position.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import type { RoleState } from '../model/guests.ts';
import { mayPreview } from '../model/membership.ts';
import { knownNames } from '../model/names.ts';
import { colleaguesFirst, matchPeople } from '../model/people-order.ts';
import { markedName, unknownNameText } from '../model/roles.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { requestSearchPage, withSearchPage } from '../session/search-pages.ts';

/** The parts of a search. Empty ones are ignored. */
export interface SearchFields {
  readonly words: string;
  /** The name of an account. */
  readonly from: string;
  /** A room, or the other person of a direct conversation. */
  readonly within: string;
  /** The date range, as `2026-03-01`. The day `before` is excluded. */
  readonly after: string;
  readonly before: string;
  readonly hasFile: boolean;
  readonly hasLink: boolean;
}

const FILTER = /^(from|in|after|before|has):(.+)$/i;
const DAY = /^(\d{4})-(\d{1,2})-(\d{1,2})$/;

/** Splits a search into its words and filters. A quoted phrase is one term, so it never holds a filter. */
const termsOf = (typed: string): readonly string[] => typed.match(/["“„«][^"“„«”»]+["“”»](?!\S)|\S+/g) ?? [];

/** Formats a search for the search field: `tea from:ann in:#lobby after:2026-03-01`. */
export const formatSearch = ({
  words,
  from,
  within,
  after,
  before,
  hasFile,
  hasLink,
}: SearchFields): string =>
  [
    words.trim(),
    from && `from:${from}`,
    within && `in:${within}`,
    after && `after:${after}`,
    before && `before:${before}`,
    hasFile && 'has:file',
    hasLink && 'has:link',
  ]
    .filter(Boolean)
    .join(' ');

/** Parses the search field's text into its parts. Anything that is not a filter is a search word. */
export function parseSearch(typed: string): SearchFields {
  const words: string[] = [];
  const filters = { from: '', in: '', after: '', before: '', has: '' };
  const { hasLink, otherTerms } = takeLinkFilter(typed);
  for (const word of termsOf(otherTerms)) {
    const [, name = '', value = ''] = FILTER.exec(word) ?? [];
    const key = name.toLowerCase() as keyof typeof filters;
    // Each filter counts only once. A repeated one is a search word.
    const isFilter = name !== '' && filters[key] === '' && isValidValue(key, value);
    if (isFilter) filters[key] = value;
    else words.push(word);
  }

  const { from, in: within, after, before, has } = filters;
  return { words: words.join(' ').trim(), from, within, after, before, hasFile: has !== '', hasLink };
}

function isValidValue(filter: string, value: string): boolean {
  if (filter === 'has') return value.toLowerCase() === 'file';
  if (filter === 'after' || filter === 'before') return DAY.test(value) && parseUtcTime(value) !== null;
  return true;
}

type SearchState = Pick<ChatState, 'conversations' | 'people' | 'account' | 'rooms'> & RoleState;

/** Matches a quoted phrase, or the start of a filter that takes a name. It captures only `from` or `in`. */
const PHRASE_OR_FILTER = /(?<!\S)(?:["“„«][^"“„«”»]+["“”»]|(from|in):(?=\S))/gi;
const QUOTED = /^["“„«]([^"“„«”»]+)["“”»]/;
const MAX_CANDIDATES = 6;

/**
 * Returns a function that lists the addresses that a filter's value can mean. `me` means the user, and `in:`
 * also takes a room without its `#`.
 */
const filterNames =
  (filter: string, state: SearchState) =>
  (typed: string): readonly string[] => {
    const resolve = knownNames(state);
    // A direct conversation with exactly this name comes before a room.
    if (filter === 'in' && state.conversations.has(keyOf(typed))) return [keyOf(typed)];
    const rooms = filter === 'in' ? resolve(`#${typed}`) : [];
    if (rooms.length > 0) return rooms;
    return keyOf(typed) === 'me' && state.account !== null ? [state.account.name] : resolve(typed);
  };

/**
 * Reads the name at the start of `text`, which may be quoted, have spaces, or be a part of a person's name.
 * Returns its address with the rest of the text, or the candidates if it is ambiguous, or null if it is
 * unknown.
 */
function readFilterName(
  filter: string,
  text: string,
  state: SearchState,
): ReturnType<typeof readLeadingName> {
  const resolve = filterNames(filter, state);

  // For `"Ann Lee" tea`, `matched` is `"Ann Lee"` and `typed` is `Ann Lee`.
  const quoted = QUOTED.exec(text);
  const [firstWord = ''] = text.split(/\s/, 1);
  const matched = quoted?.[0] ?? firstWord;
  const typed = quoted?.[1] ?? firstWord;

  // An unquoted name may go on for several words.
  const leading = quoted === null ? readLeadingName(text, resolve) : null;
  if (leading?.kind === 'ambiguous') return leading;
  if (leading !== null && resolve(leading.name).length > 0) return leading;

  // Otherwise `typed` is a whole name, or else a part of a person's name.
  let names = resolve(typed);
  if (names.length === 0 && !typed.startsWith('#')) {
    const people = matchPeople(
      state.people,
      [...state.people.values()],
      typed.replace(/^@/, ''),
      MAX_CANDIDATES,
    );
    names = people.map(({ name }) => name);
  }

  if (names.length > 1) return ambiguousName(typed, names);
  return names[0] === undefined ? null : { kind: 'name', name: names[0], rest: text.slice(matched.length) };
}

/** Replaces the names in `from:` and `in:` with addresses. Unknown and ambiguous names stay as typed. */
export function resolveFilters(
  typed: string,
  state: SearchState,
): { text: string; ambiguous: AmbiguousName | null } {
  let text = typed;
  let ambiguous: AmbiguousName | null = null;

  // Goes backwards, so that a replacement does not move the remaining matches.
  for (const match of [...typed.matchAll(PHRASE_OR_FILTER)].toReversed()) {
    // A quoted phrase is matched only so that a `from:` inside it is not taken for a filter.
    const [matched, filter] = match;
    if (filter === undefined) continue;

    const nameStart = match.index + matched.length;
    const found = readFilterName(filter.toLowerCase(), text.slice(nameStart), state);
    if (found?.kind === 'name')
      text = `${text.slice(0, nameStart)}${found.name} ${found.rest.trim()}`.trimEnd();
    else if (found !== null) ambiguous = found;
  }
  return { text, ambiguous };
}

/** Returns why a search is refused, or an empty string. */
export function searchProblem(typed: string, state: SearchState): string {
  const { ambiguous } = resolveFilters(typed, state);
  if (ambiguous === null) return '';
  const accounts = ambiguous.candidates.map((it) => it.replace(/^@/, ''));
  const names = colleaguesFirst(state.people, accounts).map((name) =>
    markedName(state.people, name, isRoom(name) ? name : `@${name}`),
  );
  const values = { name: ambiguous.typed, names: names.join(', ') };
  return say('{name} is ambiguous. Enter one of these in quotation marks: {names}.', values);
}

/** The conversation that `in:NAME` means: an open room that the user can preview, or one of their own. */
const searchedIn = (name: string, state: SearchState): string | undefined =>
  mayPreview(state, name)
    ? name
    : [name, `#${name}`].map((it) => state.conversations.get(keyOf(it))?.name).find(Boolean);

/**
 * Builds the arguments of the search's request, which are `TERMS` or `TERMS|CONVERSATION`. The first `in:`
 * that names a known conversation becomes the second argument. `from:` is resolved to an account, and days
 * begin in the user's time zone.
 */
export function searchArguments(typed: string, state: SearchState): string {
  const words = termsOf(resolveFilters(typed, state).text.replaceAll('|', ' '));
  const terms: string[] = [];
  let within = '';
  for (const word of words) {
    const [, name = '', value = ''] = FILTER.exec(word) ?? [];
    const conversation = name.toLowerCase() === 'in' ? searchedIn(value, state) : undefined;
    const day = /^(after|before)$/i.test(name) && parseUtcTime(value) !== null ? DAY.exec(value) : null;

    if (conversation !== undefined && within === '') within = conversation;
    else if (day !== null)
      terms.push(`${name}:${beginningOfDay(Number(day[1]), Number(day[2]), Number(day[3]))}`);
    else terms.push(word);
  }

  return within === '' ? terms.join(' ') : `${terms.join(' ')}|${within}`;
}

/**
 * Terms that are meant as filters, here or in other chats, and the filters to suggest for them. Other terms
 * with a colon, such as `error:timeout`, are ordinary text.
 */
const FILTER_EXAMPLES = [
  [/^(after|before|on|during|since|until|date):/i, 'after:2026-03-01 before:2026-04-01'],
  [/^(has|hasmy|ext|filetype):/i, 'has:file has:link'],
  [
    /^((from|in|is|to|with|by|author|creator|sender|mentions|channel|room|pinned):|-[\p{L}"“„«])/iu,
    'from:me in:general',
  ],
] as const;

/**
 * Explains each term that looks like a filter, but does not work as one. Such a search is not refused,
 * because the term may be meant as text, as in `rm -rf`.
 */
export function filterWarnings(typed: string, state: SearchState): readonly string[] {
  const terms = [...new Set(termsOf(resolveFilters(typed, state).text))];
  const firstIn = terms.find((term) => /^in:./i.test(term));

  return terms.flatMap((term) => {
    const [, filter = '', name = ''] = FILTER.exec(term) ?? [];
    if (term === firstIn) return searchedIn(name, state) ? [] : say('noConversationCalled', { name });
    if (/^from$/i.test(filter)) {
      // Until the profiles are loaded, the page cannot tell who exists.
      const mayExist = state.people.size === 0 || state.people.has(keyOf(name));
      return mayExist ? [] : unknownNameText(state, name, say('nobodyIsCalled', { name }));
    }

    const isDate = /^(after|before)$/i.test(filter) && parseUtcTime(name) !== null;
    if (isDate || /^has:(file|link)$/i.test(term)) return [];

    const examples = FILTER_EXAMPLES.find(([pattern]) => pattern.test(term))?.[1];
    return examples === undefined ? [] : say('unsupportedFilter', { filter: term, examples });
  });
}

/** Captures `Ann` in `from:Ann`, `from:@Ann` and `from:"Ann Lee"`. */
const FROM_WORD = /(?<!\S)from:["“„«@]*([^\s"“”»]+)/gi;
/** Captures `lobby` in `in:lobby` and `in:#lobby`. */
const IN_ROOM = /(?<!\S)in:#?(\S+)/gi;

/** Counts the calls of `search`, so that each can tell whether a later one has replaced it. */
let searchCount = 0;

export interface SearchOutcome {
  /** Where the search continues; null if it is complete. */
  readonly next: TimePosition | null;
  /** Why the page was not loaded; empty if it was. */
  readonly problem: string;
}

/**
 * Loads a page of a search into `state.found`, newest first. An empty text ends the search.
 * @param onReplaced is called when the first results replace those of the previous search. More may follow.
 * @returns null if the search has ended, or the user has started another.
 */
export async function search(
  session: ChatSession,
  typed: string,
  cursor: TimePosition | null = null,
  onReplaced = (): void => undefined,
): Promise<SearchOutcome | null> {
  const { state, request } = session;
  const ownCount = (searchCount += 1);
  const isWanted = (): boolean => searchCount === ownCount;
  const setFound = (found: ChatState['found']): void => state.change((now) => ({ ...now, found }));
  if (typed === '') {
    setFound(null);
    return null;
  }

  // The page may not have the profiles of the people in the filters.
  for (const [, word = ''] of typed.matchAll(FROM_WORD)) await session.findPeople(word);
  await session.lists.findRenamedRooms(Array.from(typed.matchAll(IN_ROOM), ([, it]) => `#${it}`));
  if (!isWanted()) return null;

  const problem = searchProblem(typed, state.value);
  if (problem !== '') {
    setFound([]);
    return { next: null, problem };
  }

  let hasOldResults = cursor === null;
  const onLines = (lines: readonly ConversationLine[]): void => {
    setFound(withSearchPage(hasOldResults ? [] : (state.value.found ?? []), lines));
    if (hasOldResults) onReplaced();
    hasOldResults = false;
  };
  const query = searchArguments(typed, state.value);
  const { reply, next } = await requestSearchPage(request, query, cursor, { onLines, isWanted });
  if (!isWanted()) return null;

  if (hasOldResults) setFound([]);
  return { next, problem: reply.code === 'ok' ? '' : session.explain(reply.text) };
}

/** Formats local midnight of a day with its UTC offset: `2026-03-01T00:00+01:00`. */
function beginningOfDay(year: number, month: number, day: number): string {
  const twoDigits = (number: number): string => String(number).padStart(2, '0');
  const minutes = -new Date(year, month - 1, day).getTimezoneOffset();
  const hours = Math.trunc(Math.abs(minutes) / 60);
  const rest = Math.abs(minutes) % 60;
  const sign = minutes < 0 ? '-' : '+';
  const offset = `${sign}${twoDigits(hours)}:${twoDigits(rest)}`;
  return `${year}-${twoDigits(month)}-${twoDigits(day)}T00:00${offset}`;
}
