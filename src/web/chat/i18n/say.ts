/*
 * Translates the chat page's texts. This file picks the language and loads its texts, and `say` looks one up
 * by key. A language has two tables: `texts` for the page itself, and `answers` for refusals from the server
 * and for the names of emoji groups.
 */

import type { ComponentChildren } from 'preact';
import { fetchJsonFromAnyNode } from '../../shared/connections/site-nodes.ts';
import type { answers, texts } from './en.ts';

/** A text with a number. It has one form for each plural category of the language. */
type PluralForms = Readonly<Partial<Record<Intl.LDMLPluralRule, string>>> & { readonly other: string };
type Texts = Readonly<Record<string, string | PluralForms>>;
type Translated<English> = {
  readonly [Name in keyof English]: English[Name] extends string ? string : PluralForms;
};

/**
 * A text without a key, written inline in English. It begins with a capital, while keys begin with a
 * lowercase letter.
 */
type InlineText = Capitalize<string>;

/** A translation. It must have every key of the English tables, and may also translate inline texts. */
export interface Language {
  readonly texts: Translated<typeof texts> & { readonly [Text in InlineText]?: string };
  readonly answers: Translated<typeof answers>;
}

/** The native names of the languages, by code. */
export const LANGUAGES = { en: 'English', de: 'Deutsch', fr: 'Français', es: 'Español' } as const;
export type LanguageCode = keyof typeof LANGUAGES;

/** The `localStorage` key of the chosen language. */
const LANGUAGE_KEY = 'conclave.language';

/** Returns the language chosen in the settings; null to use the browser's. */
export function chosenLanguage(): LanguageCode | null {
  try {
    return languageOfTag(globalThis.localStorage?.getItem(LANGUAGE_KEY) ?? '');
  } catch {
    // The browser's storage is unavailable.
    return null;
  }
}

/** Stores the language. It takes effect on the next page load. */
export function chooseLanguage(code: LanguageCode | null): void {
  if (code === null) localStorage.removeItem(LANGUAGE_KEY);
  else localStorage.setItem(LANGUAGE_KEY, code);
}

/** Returns the supported language of a tag, such as `de` for `de-AT`; null if there is none. */
function languageOfTag(tag: string): LanguageCode | null {
  const [code = ''] = tag.toLowerCase().split('-');
  return Object.hasOwn(LANGUAGES, code) ? (code as LanguageCode) : null;
}

/** Whether a text is a valid language tag. Some browsers on Linux report `en-US@posix`, which is not. */
const isTag = (text: string): boolean => {
  try {
    return Intl.getCanonicalLocales(text).length > 0;
  } catch {
    return false;
  }
};
const browserTags = (globalThis.navigator?.languages ?? []).filter(isTag);
/** The region of the browser's first language, such as `-AT`; empty if it has none. */
const regionSuffix = /-[A-Z]{2}\b/.exec(browserTags[0] ?? '')?.[0] ?? '';
const wantedLanguage = (): LanguageCode =>
  chosenLanguage() ?? browserTags.map(languageOfTag).find((code) => code !== null) ?? 'en';
export const language = wantedLanguage();

/** Whether the next page load has another language than this one. */
export const isOtherLanguageChosen = (): boolean => wantedLanguage() !== language;

/** The locale for dates and numbers. It combines the page's language with the user's region. */
export const locale = browserTags.find((tag) => languageOfTag(tag) === language) ?? language + regionSuffix;

const pluralRules = new Intl.PluralRules(language);
const numberFormat = new Intl.NumberFormat(locale);

/** The URL of each language's texts. `bin/build/web.js` defines this constant, which tests lack. */
declare const WORDS: Readonly<Record<LanguageCode, string>> | undefined;

/** The page cannot start without texts, so its last attempt allows for a very slow network. */
const LAST_ATTEMPT_MS = 60_000;

interface Tables {
  readonly texts: Texts;
  readonly answers: Readonly<Record<string, string>>;
}

/**
 * Loads the texts of the user's language, so that a browser downloads only one language. They come from any
 * node that is up. If none has them, the page is in English.
 */
async function loadTables(): Promise<Tables> {
  if (typeof WORDS === 'undefined') return import('./en.ts');

  const tables =
    (await fetchJsonFromAnyNode(WORDS[language])) ??
    (await fetchJsonFromAnyNode(WORDS.en, undefined, LAST_ATTEMPT_MS));
  if (tables === null) throw new Error('No server sent the texts of this page. Reload it.');
  return tables as Tables;
}

const { texts: localTexts, answers: answerTexts } = await loadTables();

/** Whether the page has a text with this key. */
export const hasText = (key: string): boolean => Object.hasOwn(localTexts, key);

/** The union of the placeholder names in a text, such as `'name'` for `'Hello {name}'`. */
type PlaceholdersIn<Text> = Text extends `${string}{${infer Placeholder}}${infer Rest}`
  ? Placeholder | PlaceholdersIn<Rest>
  : never;
/** The placeholder names of a text, or of all its plural forms and their number `n`. */
type PlaceholdersOf<Text> = Text extends string
  ? PlaceholdersIn<Text>
  : 'n' | PlaceholdersIn<Text[keyof Text]>;

/**
 * The type of `say`. It requires a value for each placeholder of the text, and no second argument if there is
 * none. (`[X] extends [never]` tests for an empty union.)
 */
type Say<English, Value = string | number, Result = string> = <
  const Name extends (keyof English & string) | InlineText,
>(
  name: Name,
  ...values: [PlaceholdersOf<Name extends keyof English ? English[Name] : Name>] extends [never]
    ? []
    : [Readonly<Record<PlaceholdersOf<Name extends keyof English ? English[Name] : Name>, Value>>]
) => Result;

const PLACEHOLDER = /\{(\w+)\}/;

/** Looks up a text and fills its placeholders. The value `n` selects the plural form. */
function fillText(
  name: string,
  values: Readonly<Record<string, ComponentChildren>> = {},
): readonly ComponentChildren[] {
  const text = localTexts[name] ?? name;
  const form =
    typeof text === 'string' ? text : (text[pluralRules.select(Number(values['n']))] ?? text.other);
  // `split` puts the placeholder names at odd indexes.
  return form.split(PLACEHOLDER).map((part, at) => {
    const value = at % 2 === 0 ? part : values[part];
    return typeof value === 'number' ? numberFormat.format(value) : value;
  });
}

/** Returns a translated text with elements, such as links, in its placeholders. */
export const sayWith = fillText as Say<typeof texts, ComponentChildren, ComponentChildren[]>;

/** Returns a text in the user's language, with its placeholders filled. */
export const say = ((name: string, values?: Readonly<Record<string, string | number>>) =>
  fillText(name, values).map(String).join('')) as Say<typeof texts>;

/** Joins names, as in `ann, ben and carla`. English uses `en-GB`, which has no comma before `and`. */
const listFormat = new Intl.ListFormat(language === 'en' ? 'en-GB' : language);
export const formatList = (names: readonly string[]): string => listFormat.format(names);

/** Returns the translated refusal or emoji group name for a key of `answers`; null if there is none. */
export const answerText = (key: string, values: Readonly<Record<string, string>> = {}): string | null =>
  answerTexts[key]?.replaceAll(/\{(\w+)\}/g, (_, name: string) => values[name] ?? '').trim() ?? null;
