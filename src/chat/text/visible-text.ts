import { visibleForm } from './look-alikes.ts';
import { limitCombiningMarks } from './search-terms.ts';
import { refusalText } from './refusals.ts';

/*
 * Makes user input safe to show. In this order: escaping of unprintable characters, the encoding of
 * multi-line texts in a protocol line, validation of names and profile texts, and deriving valid names from
 * external ones.
 *
 * Characters that must not reach another user's terminal are escaped, as in `\u{1b}`. These are control
 * characters (escape sequences, tabs), line and paragraph separators, and invisible characters. The joiners
 * U+200C and U+200D and the variation selectors are kept. Persian, several Indian scripts, Mongolian and many
 * emoji need them, and they cannot move or hide other text.
 */

const UNPRINTABLE =
  /(?!\p{Join_Control}|\p{Variation_Selector})[\p{Cc}\p{Default_Ignorable_Code_Point}\p{Bidi_Control}\u{2028}\u{2029}\u{fff9}-\u{fffb}]/gu;

/** Printable ASCII, the fast path for most texts. */
const PLAIN = /^[\x20-\x7e]*$/;

const MAX_QUOTED_LENGTH = 64;

const escaped = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;

/** Escapes unprintable characters, including newlines. For names and other texts that are not messages. */
export const visibleText = (text: string): string =>
  PLAIN.test(text) ? text : text.replace(UNPRINTABLE, escaped);

/**
 * Matches an unprintable character, or a whole regional flag. Flags such as Scotland's are a black flag
 * followed by invisible tag letters.
 */
const FLAG_OR_UNPRINTABLE =
  /\u{1f3f4}[\u{e0030}-\u{e0039}\u{e0061}-\u{e007a}]{3,6}\u{e007f}|(?!\p{Join_Control}|\p{Variation_Selector})[\p{Cc}\p{Default_Ignorable_Code_Point}\p{Bidi_Control}\u{2028}\u{2029}\u{fff9}-\u{fffb}]/gu;
/**
 * Soft hyphens, zero-width spaces, direction marks and the like. Phones, contact lists and web pages insert
 * them silently.
 */
const HARMLESS = /[\u{34f}\u{ad}\u{61c}\u{180e}\u{200b}\u{200e}\u{200f}\u{2060}-\u{2064}\u{feff}]/u;
/** Matches the unprintable characters other than newlines, tabs and harmless ones. Few texts have one. */
const SUSPECT = new RegExp(`${UNPRINTABLE.source}(?<![\\n\\t]|${HARMLESS.source})`, 'u');
/** The invisible characters that begin or end a change of the text's direction ("bidi controls"). */
const BIDI_CONTROLS = /[\u{202a}-\u{202e}\u{2066}-\u{2069}]/gu;

/** Escapes one line of a message, including newlines. Harmless invisible characters are kept. */
export const safeLine = (line: string): string => escapeLine(line, '');

/** Escapes a message like `safeLine`, but keeps its newlines and tabs. */
export const safeLines = (text: string): string =>
  PLAIN.test(text) || !SUSPECT.test(text)
    ? text
    : text
        .split('\n')
        .map((line) => escapeLine(line, '\t'))
        .join('\n');

/** Escapes unprintable characters, except for regional flags, the character `allowed`, and harmless ones. */
function escapeLine(line: string, allowed: string): string {
  if (PLAIN.test(line)) return line;
  const safeBidi = harmlessBidiControls(line);
  return line.replace(FLAG_OR_UNPRINTABLE, (match, at: number) => {
    // A single character has at most two UTF-16 units.
    const isFlag = match.length > 2;
    const isKept = isFlag || match === allowed || HARMLESS.test(match) || safeBidi.has(at);
    return isKept ? match : escaped(match);
  });
}

/**
 * The kinds of bidi control; LTR is left to right, and RTL right to left. An embedding sets the direction of
 * a passage, and an override forces it on each letter. `POP_FORMATTING` terminates both. An isolate is an
 * embedding that does not affect the text around it, and `POP_ISOLATE` terminates it.
 */
const LTR_EMBEDDINGS = '\u{202a}\u{2066}';
const LTR_OVERRIDE = '\u{202d}';
const RTL_OVERRIDE = '\u{202e}';
const POP_FORMATTING = '\u{202c}';
const POP_ISOLATE = '\u{2069}';
const ISOLATES = '\u{2066}\u{2067}\u{2068}';

/**
 * Returns the offsets of the harmless bidi controls, the invisible characters that set the direction of text.
 * A control applies until its terminator or the end of the line.
 * - Left-to-right embeddings move nothing, and are harmless.
 * - Right-to-left ones are harmless only if terminated, or characters after the text would move.
 * - Overrides reorder letters. Only a left-to-right one without letters is harmless. It often comes with
 *   phone numbers.
 */
function harmlessBidiControls(line: string): ReadonlySet<number> {
  const controls = new BidiControls();
  let scannedTo = 0;
  for (const { index, 0: sign } of line.matchAll(BIDI_CONTROLS)) {
    if (LETTER.test(line.slice(scannedTo, index))) controls.lettersEnd = index;
    scannedTo = index;
    controls.read(sign, index);
  }

  // The controls that are still open apply to the rest of the line.
  if (controls.hasOpen && LETTER.test(line.slice(scannedTo))) controls.lettersEnd = line.length;
  controls.endLine();
  return controls.harmless;
}

const LETTER = /\p{L}/u;

/** The bidi controls of one line. They nest like brackets, and each is judged when it is closed. */
class BidiControls {
  /** The offsets of the controls that have proved harmless. */
  readonly harmless = new Set<number>();
  /**
   * The end of the last stretch between two controls that had a letter. A control at or after this offset has
   * not applied to any letter so far.
   */
  lettersEnd = 0;
  /** The controls that still apply, innermost last. */
  readonly #open: { readonly sign: string; readonly at: number }[] = [];
  #openIsolates = 0;

  get hasOpen(): boolean {
    return this.#open.length > 0;
  }

  /** Takes the next control or terminator of the line. A terminator itself is always harmless. */
  read(sign: string, at: number): void {
    if (sign !== POP_FORMATTING && sign !== POP_ISOLATE) {
      this.#open.push({ sign, at });
      if (ISOLATES.includes(sign)) this.#openIsolates += 1;
      return;
    }
    this.harmless.add(at);

    // `POP_FORMATTING` ends the innermost control, unless that is an isolate.
    const innermost = this.#open.at(-1);
    if (sign === POP_FORMATTING && innermost !== undefined && !ISOLATES.includes(innermost.sign))
      this.#closeFrom(this.#open.length - 1, 'terminator');

    // The end of an isolate also ends everything that began inside it.
    if (sign === POP_ISOLATE && this.#openIsolates > 0) {
      const isolate = this.#open.findLastIndex((it) => ISOLATES.includes(it.sign));
      this.#closeFrom(isolate, 'terminator');
    }
  }

  endLine(): void {
    this.#closeFrom(0, 'end-of-line');
  }

  /** Closes the open control at this depth and those inside it, and records the harmless ones. */
  #closeFrom(depth: number, endedBy: 'terminator' | 'end-of-line'): void {
    for (const { sign, at } of this.#open.splice(depth)) {
      if (ISOLATES.includes(sign)) this.#openIsolates -= 1;
      if (this.#isHarmless(sign, at, endedBy)) this.harmless.add(at);
    }
  }

  #isHarmless(sign: string, at: number, endedBy: 'terminator' | 'end-of-line'): boolean {
    if (LTR_EMBEDDINGS.includes(sign)) return true;
    if (sign === RTL_OVERRIDE) return false;
    if (sign === LTR_OVERRIDE) return this.lettersEnd <= at;
    return endedBy === 'terminator';
  }
}

/** Escapes and truncates input for quoting in an error. */
export const quoteInput = (text: string): string => {
  if (text.length <= MAX_QUOTED_LENGTH) return visibleText(text);

  // Cut between characters, each of which has at most two UTF-16 units.
  const characters = Array.from(text.slice(0, 2 * MAX_QUOTED_LENGTH));
  return `${visibleText(characters.slice(0, MAX_QUOTED_LENGTH).join(''))}…`;
};

/*
 * Devices (clients that sync a whole account) may use newlines and tabs. A protocol line cannot hold them, so
 * they are escaped in both directions.
 */

const NEEDS_ESCAPE = /[\\\n\t\u2028\u2029]/g;
/** U+2028 and U+2029 become newlines, because some programs end lines with them. */
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '\n': '\\n',
  '\t': '\\t',
  '\u2028': '\\n',
  '\u2029': '\\n',
};
const ESCAPE_SEQUENCE = /\\([\\nt])/g;
const UNESCAPED: Readonly<Record<string, string>> = { '\\': '\\', n: '\n', t: '\t' };

/** Escapes backslashes, newlines and tabs for a protocol line. */
export const escapeText = (text: string): string =>
  text.replace(NEEDS_ESCAPE, (char) => ESCAPES[char] ?? char);

/** Encodes a text that is sent to a device. Characters that could control a terminal are escaped too. */
export const encodeDeviceText = (text: string): string => escapeText(safeLines(text));

/** Decodes a text that a device sent. */
export const decodeDeviceText = (text: string): string =>
  text.replace(ESCAPE_SEQUENCE, (_, letter: string) => UNESCAPED[letter] ?? letter);

const NAME = /^[A-Za-z0-9_.-]{1,32}$/;

/** Names, in lower case, whose messages (`receiver: hello`) would look like a reply of the server. */
const RESERVED_NAMES: ReadonlySet<string> = new Set(['receiver']);

/**
 * Returns why a name is invalid, as a text for the user, or null. The released rule of `user-group` calls it,
 * so the set of valid names changes only with a new version.
 */
export const nameFault = (
  name: string,
  refusal: 'bad-name' | 'bad-room-name' = 'bad-name',
): string | null => {
  if (name === '') return 'the name is missing, as in 1|name or 1|name|password';
  if (!NAME.test(name)) return refusalText(refusal, { subject: quoteInput(name) });
  if (RESERVED_NAMES.has(name.toLowerCase())) return refusalText('name-reserved', { subject: name });
  return null;
};

/** The maximum number of characters in each profile field, and in the name of a section. */
const MAX_LENGTHS = { name: 64, status: 100, away: 100, section: 32 } as const;
type ProfileText = keyof typeof MAX_LENGTHS;

/** Normalizes a text to NFC, trims it, and collapses its whitespace. */
export const normalText = (text: string): string =>
  limitCombiningMarks(text).normalize('NFC').trim().replaceAll(/\s+/gu, ' ');

/**
 * Returns why a profile text cannot be shown, as a text for the user, or null. The node that receives the
 * command runs this check. The replicated state machine never does, because versions of Node differ in what
 * counts as a letter.
 */
export function profileFault(field: ProfileText, text: string): string | null {
  const maxLength = MAX_LENGTHS[field];
  if (text.includes('|')) return refusalText('profile-bar', { subject: field });

  // A name is checked more strictly. It must show more than combining marks, and may not even have the
  // invisible characters that are harmless. A text has a forbidden character if escaping changes it.
  const isBlankName =
    (field === 'name' || field === 'section') && text !== '' && /^\p{M}*$/u.test(visibleForm(text));
  const escape = field === 'name' ? visibleText : safeLine;
  if (isBlankName || escape(text) !== text) return refusalText('profile-invisible', { subject: field });

  return Array.from(text).length > maxLength
    ? refusalText('too-long', { subject: field, limit: maxLength })
    : null;
}

const NOT_ASCII = /[^\n\x20-\x7e]/gu;

/**
 * Replaces each character except printable ASCII and newlines with `?`. The original client decodes as ASCII,
 * and any other byte crashes its receiver.
 */
export const asciiOnly = (text: string): string => text.replace(NOT_ASCII, '?');

const MAX_NAME_LENGTH = 32;
/** ASCII forms of letters that do not decompose into a base letter and a mark. */
const ASCII_FORMS: Readonly<Record<string, string>> = {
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
 * Derives a valid account or room name from an external one: `Zoë Weiß` becomes `Zoe.Weiss`, or `Zoe.Weiss2`
 * if that is taken.
 * @param candidates the candidates, best first. The last one must be a valid name.
 * @param from the first number to append to a name that is taken.
 */
export function accountName(
  candidates: readonly string[],
  isTaken: (name: string) => boolean,
  from = 2,
): string {
  const baseName = candidates.map(plainName).find((candidate) => nameFault(candidate) === null) ?? '';
  if (!isTaken(baseName)) return baseName;

  for (let number = from; ; number += 1) {
    const next = `${baseName.slice(0, MAX_NAME_LENGTH - `${number}`.length)}${number}`;
    if (!isTaken(next)) return next;
  }
}

/**
 * Returns why a room's display name is invalid, or null. `~` is reserved for the names of group
 * conversations.
 */
export const displayNameFault = (text: string): string | null =>
  text.includes('~') ? 'the name of a room cannot have a ~' : profileFault('name', text);

/** Derives a room's name from its display name: `Büro Süd` becomes `#buro-sud`. */
export function roomNameFor(displayName: string): string {
  const name = plainName(displayName).replaceAll('.', '-').toLowerCase();
  return `#${nameFault(name) === null ? name : 'room'}`;
}

/** Reduces a text to the characters of a name. Accents are dropped, and other characters become dots. */
function plainName(text: string): string {
  return text
    .slice(0, 200)
    .replaceAll(/[^\0-\x7f]/gu, (letter) => ASCII_FORMS[letter] ?? letter)
    .normalize('NFD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[^A-Za-z0-9_.-]+/g, '.')
    .slice(0, MAX_NAME_LENGTH)
    .replaceAll(/^\.+|(?<!\.)\.+$/g, '');
}
