import { withFewMarks } from './search-terms.ts';
import { refusalText } from './refusals.ts';

/*
 * Characters that must not reach another person's terminal are written out, as `\u{1b}`: control characters (escape sequences, tabs), line and paragraph
 * separators, and what cannot be seen. The two joiners U+200C and U+200D and the variation selectors stay: Persian, several Indian scripts, Mongolian and many
 * emoji are written with them, and they can neither move nor hide other text.
 */

const UNPRINTABLE =
  /(?!\p{Join_Control}|\p{Variation_Selector})[\p{Cc}\p{Default_Ignorable_Code_Point}\p{Bidi_Control}\u{2028}\u{2029}\u{fff9}-\u{fffb}]/gu;

/** Most texts are this, and this is quickly seen. */
const PLAIN = /^[\x20-\x7e]*$/;

const ECHO_CHARACTERS = 64;

const escaped = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;

/** Names, and whatever else is not somebody's message. No newline is left in it. */
export const visibleText = (text: string): string =>
  PLAIN.test(text) ? text : text.replace(UNPRINTABLE, escaped);

/** The same, or a complete flag. Those of Scotland, Wales, England and others are a black one, with letters that only programs see. */
const FLAG_OR_UNPRINTABLE =
  /\u{1f3f4}[\u{e0030}-\u{e0039}\u{e0061}-\u{e007a}]{3,6}\u{e007f}|(?!\p{Join_Control}|\p{Variation_Selector})[\p{Cc}\p{Default_Ignorable_Code_Point}\p{Bidi_Control}\u{2028}\u{2029}\u{fff9}-\u{fffb}]/gu;
/** Soft hyphens, places for a line break, marks of direction and the like: telephones, lists of contacts and web pages add them without a word. */
const HARMLESS = /[\u{34f}\u{ad}\u{61c}\u{180e}\u{200b}\u{200e}\u{200f}\u{2060}-\u{2064}\u{feff}]/u;
const DIRECTIONS = /[\u{202a}-\u{202e}\u{2066}-\u{2069}]/gu;

/** A line that somebody wrote. What others' programs have added to it stays where it can do no harm. No newline is left in it. */
export const saidText = (line: string): string => said(line, '');

/** The same with its newlines and tabs. */
export const saidLines = (text: string): string =>
  PLAIN.test(text)
    ? text
    : text
        .split('\n')
        .map((line) => said(line, '\t'))
        .join('\n');

function said(line: string, kept: string): string {
  if (PLAIN.test(line)) return line;
  const directions = harmlessDirections(line);
  return line.replace(FLAG_OR_UNPRINTABLE, (it, at: number) =>
    it.length > 2 || it === kept || HARMLESS.test(it) || directions.has(at) ? it : escaped(it),
  );
}

const TO_RIGHT = '\u{202a}\u{2066}';
const TURNS_LETTERS_RIGHT = '\u{202d}';
const TURNS_LETTERS_LEFT = '\u{202e}';
const ENDS_LAST = '\u{202c}';
const ENDS_ISOLATE = '\u{2069}';
const ISOLATES = '\u{2066}\u{2067}\u{2068}';

/**
 * Places of signs that set the direction of what follows, up to the one that ends it or the end of the line. From left to right, nothing moves. From right to
 * left, it must end before the line does, or signs behind the text would move. What turns letters around is written out; but telephone numbers, which have no
 * letters, come with one such sign.
 */
function harmlessDirections(line: string): ReadonlySet<number> {
  const harmless = new Set<number>();
  const open: { readonly sign: string; readonly at: number }[] = [];
  let isolates = 0;
  /** Before this place is the last letter so far. */
  let letters = 0;
  let from = 0;
  const end = (count: number, how: 'ended' | 'open'): void => {
    for (const { sign, at } of open.splice(open.length - count)) {
      if (ISOLATES.includes(sign)) isolates -= 1;
      const isHarmless =
        sign === TURNS_LETTERS_RIGHT ? letters <= at : sign !== TURNS_LETTERS_LEFT && how === 'ended';
      if (isHarmless || TO_RIGHT.includes(sign)) harmless.add(at);
    }
  };
  for (const { index, 0: sign } of line.matchAll(DIRECTIONS)) {
    if (/\p{L}/u.test(line.slice(from, index))) letters = index;
    from = index;
    if (sign === ENDS_LAST || sign === ENDS_ISOLATE) harmless.add(index);
    else {
      open.push({ sign, at: index });
      if (ISOLATES.includes(sign)) isolates += 1;
    }
    const last = open.at(-1);
    if (sign === ENDS_LAST && last !== undefined && !ISOLATES.includes(last.sign)) end(1, 'ended');
    // It also ends whatever began within.
    if (sign === ENDS_ISOLATE && isolates > 0)
      end(open.length - open.findLastIndex((it) => ISOLATES.includes(it.sign)), 'ended');
  }
  if (/\p{L}/u.test(line.slice(from))) letters = line.length;
  end(open.length, 'open');
  return harmless;
}

/** A piece of input as it is quoted in an error: escaped, and cut to a readable length. */
export const echo = (text: string): string => {
  if (text.length <= ECHO_CHARACTERS) return visibleText(text);
  const characters = Array.from(text.slice(0, 2 * ECHO_CHARACTERS));
  return `${visibleText(characters.slice(0, ECHO_CHARACTERS).join(''))}…`;
};

/*
 * Texts of devices may have several lines, and tabs: what a line of the protocol cannot hold is written with a backslash, in both directions.
 */

const ESCAPED = /[\\\n\t\u2028\u2029]/g;
/** Some programs write the end of a line as a character of its own. */
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '\n': '\\n',
  '\t': '\\t',
  '\u2028': '\\n',
  '\u2029': '\\n',
};
const ESCAPE = /\\([\\nt])/g;
const UNESCAPED: Readonly<Record<string, string>> = { '\\': '\\', n: '\n', t: '\t' };

/** A text as a device writes it. */
export const escapeText = (text: string): string => text.replace(ESCAPED, (it) => ESCAPES[it] ?? it);

/** A text as a device reads it. What could act on a terminal is written out. */
export const toDevice = (text: string): string => escapeText(saidLines(text));

/** A text that a device wrote. */
export const fromDevice = (text: string): string =>
  text.replace(ESCAPE, (_, it: string) => UNESCAPED[it] ?? it);

const NAME = /^[A-Za-z0-9_.-]{1,32}$/;

/** Names, in lower case, whose push (`receiver: hello`) would read like a reply of the server. */
const RESERVED_NAMES: ReadonlySet<string> = new Set(['receiver']);

/** Why an account cannot have this name, in words for a person; null if it can. */
export const nameFault = (name: string, wrong: 'bad-name' | 'bad-room-name' = 'bad-name'): string | null => {
  if (name === '') return 'the name is missing, as in 1|name or 1|name|password';
  if (!NAME.test(name)) return refusalText(wrong, { subject: echo(name) });
  if (RESERVED_NAMES.has(name.toLowerCase())) return refusalText('name-reserved', { subject: name });
  return null;
};

/** How many characters each may have. */
const MOST = { name: 64, status: 100, away: 100 } as const;
type ProfileText = keyof typeof MOST;

/** One way to write each letter, and no more than one space in a row. */
export const normalText = (text: string): string =>
  withFewMarks(text).normalize('NFC').trim().replaceAll(/\s+/gu, ' ');

/**
 * Profiles are checked by the node that takes the command, and never by `apply`, because versions of Node differ in what counts as a letter. Gives what is
 * wrong with a text, in words for a person; null if it can be shown.
 */
export function profileFault(what: ProfileText, text: string): string | null {
  const most = MOST[what];
  if (text.includes('|')) return refusalText('profile-bar', { subject: what });
  if ((what === 'name' ? visibleText : saidText)(text) !== text)
    return refusalText('profile-invisible', { subject: what });
  return Array.from(text).length > most ? refusalText('too-long', { subject: what, limit: most }) : null;
}

const NOT_ASCII = /[^\n\x20-\x7e]/gu;

/**
 * The text with everything but printable ASCII and newlines replaced by `?`, one for each character. The original client
 * decodes as ASCII, and one other byte ends its receiver.
 */
export const asciiOnly = (text: string): string => text.replace(NOT_ASCII, '?');

const MAX_CHARACTERS = 32;
/** Letters that are no others with a mark. */
const LETTERS: Readonly<Record<string, string>> = {
  ß: 'ss',
  æ: 'ae',
  Æ: 'AE',
  œ: 'oe',
  Œ: 'OE',
  ø: 'o',
  Ø: 'O',
  ł: 'l',
  Ł: 'L',
  đ: 'd',
  Đ: 'D',
  ð: 'd',
  þ: 'th',
  ı: 'i',
};

/**
 * A name for an account or a room that comes from elsewhere, where it may have any letters: `Zoë Weiß` becomes `Zoe.Weiss`, or `Zoe.Weiss2` if that is taken.
 * @param wanted what it is called there, the best first. The last one must be a name.
 * @param from the first number to try behind a name that is taken.
 */
export function accountName(wanted: readonly string[], isTaken: (name: string) => boolean, from = 2): string {
  const made = wanted.map(plainName).find((it) => nameFault(it) === null) ?? '';
  if (!isTaken(made)) return made;
  for (let number = from; ; number += 1) {
    const next = `${made.slice(0, MAX_CHARACTERS - `${number}`.length)}${number}`;
    if (!isTaken(next)) return next;
  }
}

/** What is wrong with the display name of a room; null if nothing is. Only group conversations have a `~` in their name. */
export const displayNameFault = (text: string): string | null =>
  text.includes('~') ? 'the name of a room cannot have a ~' : profileFault('name', text);

/** The name, with its `#`, of a room that has this display name: `Büro Süd` becomes `#buro-sud`. */
export function roomNameFor(displayName: string): string {
  const name = plainName(displayName).replaceAll('.', '-').toLowerCase();
  return `#${nameFault(name) === null ? name : 'room'}`;
}

function plainName(text: string): string {
  return text
    .slice(0, 200)
    .replaceAll(/[^\0-\x7f]/gu, (letter) => LETTERS[letter] ?? letter)
    .normalize('NFD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[^A-Za-z0-9_.-]+/g, '.')
    .slice(0, MAX_CHARACTERS)
    .replaceAll(/^\.+|(?<!\.)\.+$/g, '');
}
