import type { ComponentChildren } from 'preact';
import { jsonFromAny } from '../../shared/connections/open-connection.ts';
import type { rest } from './en.ts';
import { first } from './first/en.ts';

/** A text with a number: one form for each case that the language knows. */
type Forms = Readonly<Partial<Record<Intl.LDMLPluralRule, string>>> & { readonly other: string };
type Texts = Readonly<Record<string, string | Forms>>;
type Translated<English> = {
  readonly [Name in keyof English]: English[Name] extends string ? string : Forms;
};

/** A text without a name: it stands in English where it is said. Names begin with a small letter. */
export type Unnamed = Capitalize<string>;

/** A language has all texts of the English one, and as many of those without a name as somebody has translated. */
export interface Language {
  readonly first: Translated<typeof first>;
  readonly rest: Translated<typeof rest> & { readonly [Text in Unnamed]?: string };
}

/** By their codes, as their speakers call them. */
export const LANGUAGES = { en: 'English', de: 'Deutsch', fr: 'Français', es: 'Español' } as const;
export type LanguageCode = keyof typeof LANGUAGES;

const CHOSEN = 'conclave.language';

/** The language that was chosen in the settings; null: that of the browser. */
export function chosenLanguage(): LanguageCode | null {
  try {
    return codeOf(globalThis.localStorage?.getItem(CHOSEN) ?? '');
  } catch {
    // The browser keeps nothing.
    return null;
  }
}

/** From the next time on that the page is loaded. */
export function chooseLanguage(code: LanguageCode | null): void {
  if (code === null) localStorage.removeItem(CHOSEN);
  else localStorage.setItem(CHOSEN, code);
}

/** `de-AT` is German. */
function codeOf(tag: string): LanguageCode | null {
  const [code = ''] = tag.toLowerCase().split('-');
  return Object.hasOwn(LANGUAGES, code) ? (code as LanguageCode) : null;
}

/** Some browsers on Linux say `en-US@posix`, which is none. */
const isTag = (text: string): boolean => {
  try {
    return Intl.getCanonicalLocales(text).length > 0;
  } catch {
    return false;
  }
};
const tags = (globalThis.navigator?.languages ?? []).filter(isTag);
export const language = chosenLanguage() ?? tags.map(codeOf).find((code) => code !== null) ?? 'en';

/** How dates and numbers are written: in the language of the texts, and as in the country of the reader. */
export const locale =
  tags.find((tag) => codeOf(tag) === language) ??
  [language, ...(/-([A-Z]{2})\b/.exec(tags[0] ?? '')?.slice(1) ?? [])].join('-');

const rules = new Intl.PluralRules(language);
const numbers = new Intl.NumberFormat(locale);

/** The English texts, which are there in any case, and those of another language. */
let english: Texts = first;
let own: Texts = {};
let said: Readonly<Record<string, string>> = {};

/** Adds English texts that came later. */
export const learnEnglish = (texts: Texts, answers: typeof said): void => {
  said = { ...answers, ...said };
  english = { ...english, ...texts };
};

/** Where the other languages are: `bin/build/web.js` writes it here. */
declare const WORDS: Readonly<Record<string, Readonly<Record<'first' | 'rest', string>>>>;

/** Loads texts of the reader's language, from any node that is up. Without them, the page speaks English. */
export async function loadWords(part: 'first' | 'rest'): Promise<void> {
  const address = language === 'en' ? undefined : WORDS[language]?.[part];
  if (address === undefined) return;
  const found = (await jsonFromAny(address)) as {
    readonly texts: Texts;
    readonly said?: Readonly<Record<string, string>>;
  } | null;
  own = { ...own, ...found?.texts };
  said = { ...said, ...found?.said };
}

type PlacesIn<Text> = Text extends `${string}{${infer Place}}${infer Rest}` ? Place | PlacesIn<Rest> : never;
type PlacesOf<Text> = Text extends string ? PlacesIn<Text> : 'n' | PlacesIn<Text[keyof Text]>;

/** Says a text. Whoever forgets one of its places gets no program. `Free`: what may be said without a name. */
export type Say<English, Value = string | number, Said = string, Free extends string = never> = <
  const Name extends (keyof English & string) | Free,
>(
  name: Name,
  ...places: [PlacesOf<Name extends keyof English ? English[Name] : Name>] extends [never]
    ? []
    : [Readonly<Record<PlacesOf<Name extends keyof English ? English[Name] : Name>, Value>>]
) => Said;

const PLACE = /\{(\w+)\}/;

/** `n` chooses the form. */
function filled(
  name: string,
  places: Readonly<Record<string, ComponentChildren>> = {},
): readonly ComponentChildren[] {
  const text = own[name] ?? english[name] ?? name;
  const form = typeof text === 'string' ? text : (text[rules.select(Number(places['n']))] ?? text.other);
  return form.split(PLACE).map((part, at) => {
    const value = at % 2 === 0 ? part : places[part];
    return typeof value === 'number' ? numbers.format(value) : value;
  });
}

/** The text with elements in its places, such as links. */
export const sayWith = filled as Say<typeof first, ComponentChildren, ComponentChildren[]>;

export const say = ((name: string, places?: Readonly<Record<string, string | number>>) =>
  filled(name, places).map(String).join('')) as Say<typeof first>;

/** `ann, ben and carla`. English lists have no comma before `and`. */
const list = new Intl.ListFormat(language === 'en' ? 'en-GB' : language);
export const listed = (names: readonly string[]): string => list.format(names);

/** The text of `answers.ts` with this key; null: there is none, or it is not loaded. */
export const answer = (key: string, places: Readonly<Record<string, string>> = {}): string | null =>
  said[key]?.replaceAll(/\{(\w+)\}/g, (_, name: string) => places[name] ?? '').trim() ?? null;
