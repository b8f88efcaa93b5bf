/* The emoji picker, the list of emoji with its search, and the replacement of codes such as `:tada:`. */

import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { replaceEmojiCodes } from '../../../chat/text/emoji-codes.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { fetchJsonFromAnyNode } from '../../shared/connections/site-nodes.ts';
import { Button } from '../../shared/controls.tsx';
import { say, answerText, language, type LanguageCode } from '../i18n/say.ts';
import { connectionCount } from '../session/connection.ts';
import type { RecentEmoji } from '../session/recent-emoji.ts';
import { useStore } from '../session/store.ts';
import type { Wait } from '../session/waits.ts';
import { Popup, moveInGrid } from '../ui/dialog-parts.tsx';
import { isImeKey, hasKeyboard } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { useScrollToTop } from '../ui/scroll-to-top.ts';
import { postponeKey } from '../ui/type-ahead.ts';

const MAX_FOUND = 80;

interface EmojiPickerProps {
  readonly anchor: Element;
  readonly recentEmoji: RecentEmoji;
  readonly onPick: (emoji: string) => void;
  readonly onClose: () => void;
}

/**
 * The emoji picker. It lists recent emoji first, or the results of a search. `answerText` translates the
 * category names.
 */
export function EmojiPicker({ anchor, recentEmoji, onPick, onClose }: EmojiPickerProps): JSX.Element {
  const [categories, setCategories] = useState(cachedEmoji());
  const [hasFailed, setHasFailed] = useState(false);
  const [query, setQuery] = useState('');
  const loadCategories = (): void => {
    setHasFailed(false);
    void loadEmoji().then((found) => {
      setCategories(found);
      setHasFailed(found === null);
    });
  };
  useEffect(loadCategories, [useStore(connectionCount)]);

  const list = useScrollToTop<HTMLDivElement>(query);
  const search = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (hasKeyboard()) search.current?.focus();
  }, []);

  const pick = (emoji: string): void => {
    recentEmoji.use(emoji);
    onPick(emoji);
  };
  const sections = shownEmoji(categories ?? [], query, recentEmoji);
  const firstEmoji = sections[0]?.all[0]?.emoji;

  return (
    <Popup label={say('chooseEmoji')} anchor={anchor} onClose={onClose}>
      <div class="emoji-picker" onKeyDown={moveInGrid}>
        <input
          ref={search}
          type="search"
          aria-label={say('searchEmoji')}
          placeholder={say('searchEmoji')}
          value={query}
          onInput={({ currentTarget }) => setQuery(currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key !== 'Enter' || query === '' || isImeKey(event)) return;
            if (postponeKey(event, waitForEmoji) || firstEmoji === undefined) return;

            // The key would go on to press the button to which the focus returns.
            event.preventDefault();
            pick(firstEmoji);
          }}
        />
        <div ref={list} class="all">
          {sections.map(({ name, all }) => (
            <section key={name} aria-label={answerText(name) ?? name}>
              <h3>{answerText(name) ?? name}</h3>
              <div>
                {all.map(({ emoji, label }) => (
                  <button
                    key={emoji}
                    type="button"
                    title={label}
                    aria-label={label}
                    onClick={() => pick(emoji)}
                  >
                    {emoji}
                  </button>
                ))}
              </div>
            </section>
          ))}
          {categories === null && !hasFailed && (
            <p class="soft hint">
              <Loading />
            </p>
          )}
          {hasFailed && (
            <p class="hint">
              {say('emojiMissing')} <Button onClick={loadCategories}>{say('tryAgain')}</Button>
            </p>
          )}
          {query !== '' && categories !== null && firstEmoji === undefined && (
            <p class="soft hint">{say('noEmojiCalled', { name: query })}</p>
          )}
        </div>
      </div>
    </Popup>
  );
}

/**
 * Returns the picker's sections. These are the search results or, without a query, the recent emoji followed
 * by all categories.
 */
function shownEmoji(
  categories: readonly EmojiCategory[],
  query: string,
  { last }: RecentEmoji,
): readonly EmojiCategory[] {
  if (query.trim() !== '') {
    const all = findEmoji(categories, query, MAX_FOUND);
    return all.length === 0 ? [] : [{ name: say('emojiFound'), all }];
  }

  const byEmoji = new Map(categories.flatMap(({ all }) => all.map((one) => [one.emoji, one])));
  const recent = last.map((emoji) => byEmoji.get(emoji) ?? { emoji, names: [], words: [], label: emoji });
  return [{ name: say('recentEmoji'), all: recent }, ...categories];
}

/** The URL of the emoji list for each language. `bin/build/web.js` defines this constant. */
declare const EMOJI: Readonly<Record<LanguageCode, string>>;

/** The emoji list; null until it is loaded. */
let known: readonly EmojiCategory[] | null = null;
let loading: Promise<readonly EmojiCategory[] | null> | null = null;

/** Returns the emoji list; null until it is loaded. */
export const cachedEmoji = (): readonly EmojiCategory[] | null => known;

/**
 * Loads the emoji list on first use, from any node that is up. Resolves with null if no node responds, and
 * the next call retries.
 */
export function loadEmoji(): Promise<readonly EmojiCategory[] | null> {
  loading ??= load().finally(() => {
    if (known === null) loading = null;
  });
  return loading;
}

export const waitForEmoji = (): Wait => (known === null ? loadEmoji() : null);

async function load(): Promise<readonly EmojiCategory[] | null> {
  const found = (await fetchJsonFromAnyNode(EMOJI[language])) as EmojiFile | null;
  known = found && readEmoji(found);
  return known;
}

/** An emoji with its names (`tada`), and with other words that find it. */
export interface Emoji {
  readonly emoji: string;
  readonly names: readonly string[];
  readonly words: readonly string[];
  /** Its name in the user's language. */
  readonly label: string;
}

export interface EmojiCategory {
  readonly name: string;
  readonly all: readonly Emoji[];
}

/** The format that `bin/build/emoji.js` writes. */
export type EmojiFile = readonly (readonly [
  category: string,
  all: readonly (readonly [
    emoji: string,
    names: readonly string[],
    words: readonly string[],
    label?: string,
  ])[],
])[];

export const readEmoji = (file: EmojiFile): readonly EmojiCategory[] =>
  file.map(([name, all]) => ({
    name,
    all: all.map(([emoji, names, words, label = (names[0] ?? emoji).replaceAll('_', ' ')]) => ({
      emoji,
      names,
      words,
      label,
    })),
  }));

/** Finds emoji by a word. Exact names come first, then name prefixes, then other matches. */
export function findEmoji(categories: readonly EmojiCategory[], typed: string, limit: number): Emoji[] {
  const word = typed.trim().toLowerCase().replaceAll(/\s+/g, '_');
  const byRank: Emoji[][] = [[], [], []];
  for (const { all } of categories)
    for (const one of all) {
      const rank = rankOf(one, word);
      if (rank !== null) byRank[rank]?.push(one);
    }
  return byRank.flat().slice(0, limit);
}

/** Returns 0 for an exact name, 1 for a name prefix, 2 for any other match, and null for no match. */
function rankOf({ names, words, label }: Emoji, word: string): number | null {
  const ownNames = [...names, label.toLowerCase().replaceAll(' ', '_')];
  if (ownNames.includes(word)) return 0;
  if (ownNames.some((name) => name.startsWith(word))) return 1;
  return [...ownNames, ...words].some((name) => name.replaceAll(' ', '_').includes(word)) ? 2 : null;
}

/** Slack's codes for the five skin tones, numbered 2 to 6. They follow an emoji: `:+1::skin-tone-2:`. */
const SKIN_TONES = Array.from('🏻🏼🏽🏾🏿', (tone, at) => [`skin-tone-${at + 2}`, tone] as const);
const indexes = new WeakMap<readonly EmojiCategory[], ReadonlyMap<string, string>>();

/** Indexes the emoji by name. The index is cached, because every message with a code needs it. */
function emojiByName(categories: readonly EmojiCategory[]): ReadonlyMap<string, string> {
  const index =
    indexes.get(categories) ??
    new Map([
      ...SKIN_TONES,
      ...categories.flatMap(({ all }) =>
        all.flatMap(({ emoji, names }) => names.map((name) => [name, emoji] as const)),
      ),
    ]);
  indexes.set(categories, index);
  return index;
}

/**
 * Replaces each known `:name:` with its emoji. Code, URLs and text like `key:value:more` are left unchanged.
 */
export function expandEmojiCodes(text: string, categories: readonly EmojiCategory[]): string {
  return replaceEmojiCodes(text, (name) => {
    // A skin tone follows its emoji, as in `+1::skin-tone-2`.
    const parts = name.split('::').map((part) => emojiByName(categories).get(part));
    return parts.includes(undefined) ? undefined : parts.join('');
  });
}

/** Matches a code such as `:tada:`, but not the `:30:` in `10:30:15`. */
export const ANY_CODE = /(?<![^\W_]):[\w+-]+:/;

/**
 * Whether a line of the history may contain a code such as `:tada:`. Only lines of the kind `notice`, which
 * webhooks and bots write, do. The composer replaces a code as it is typed.
 */
const hasCodes = (line: ConversationLine | null | undefined): boolean =>
  line?.kind === 'notice' && ANY_CODE.test(line.text);

/**
 * Returns a function that gives a line's text with emoji in place of their codes. Loads the emoji list only
 * if one of these lines needs it.
 */
export function useEmojiCodes(
  lines: readonly (ConversationLine | null | undefined)[],
): (line: ConversationLine) => string {
  const isNeeded = lines.some(hasCodes);
  // This state only causes another render once the list is in the cache.
  const [, setIsLoaded] = useState(false);
  useEffect(() => {
    if (isNeeded) void loadEmoji().then(() => setIsLoaded(true));
  }, [isNeeded]);
  return (line) => (hasCodes(line) ? expandEmojiCodes(line.text, cachedEmoji() ?? []) : line.text);
}
