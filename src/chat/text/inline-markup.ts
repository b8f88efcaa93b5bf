/*
 * Parses the inline markup of a message: emphasis, links and mentions. `markup.ts` handles blocks and code
 * first.
 * A mark is a delimiter such as `*`, `_`, `**` or `~~`. Marks open and close at word boundaries, and their
 * content does not begin or end with a space. Smileys, formulas and file names use the same characters, so
 * ambiguous marks stay plain text.
 */

import { namesOtherSite } from './link-labels.ts';
import { charAt, isWordChar, isUnspaced, visibleAfter, visibleBefore } from './letters.ts';
import { mailAddressAround, phoneAt, webAddressAt, withWildcard, type Span } from './links.ts';
import { mentionAt } from './mentions.ts';

/**
 * A node of a parsed message. `words` is plain text, `code` inline code, and `block` a code block. User input
 * appears only in `text`, and never becomes HTML.
 */
export type Markup =
  | { readonly type: 'words' | 'code'; readonly text: string }
  | { readonly type: 'block'; readonly text: string; readonly language?: string }
  | { readonly type: 'bold' | 'italic' | 'struck' | 'quote' | 'heading'; readonly content: readonly Markup[] }
  | { readonly type: 'list'; readonly items: readonly ListItem[] }
  /**
   * The first row is the header. Rows have the cells that were typed, which may be more or fewer than the
   * columns.
   */
  | { readonly type: 'table'; readonly columns: readonly Alignment[]; readonly rows: readonly TableRow[] }
  | { readonly type: 'link'; readonly url: string; readonly content: readonly Markup[] }
  /** `@ann` or `#lobby`, including the prefix. The renderer checks whether the user or room exists. */
  | { readonly type: 'mention' | 'room'; readonly name: string };

export type Alignment = 'start' | 'center' | 'end';
type TableRow = readonly (readonly Markup[])[];

interface ListItem {
  /** The typed number, such as 3 in `3. butter`. Null for a bullet. */
  readonly number: number | null;
  readonly content: readonly Markup[];
}

/** The placeholder for code that was extracted before parsing. */
export const CODE_PLACEHOLDER = '\0';

const MARK = /[*_~]/;

interface MarkStyle {
  readonly type: 'bold' | 'italic' | 'struck';
  /** The mark's bit in `Opener.nestedMarks`. */
  readonly bit: number;
}

const MARKS: Readonly<Record<string, MarkStyle>> = {
  '*': { type: 'italic', bit: 1 },
  _: { type: 'italic', bit: 2 },
  '**': { type: 'bold', bit: 4 },
  '~~': { type: 'struck', bit: 8 },
};

/** Punctuation of Chinese and Japanese, which needs no space beside it. */
const CJK_PUNCTUATION = /[\u3001-\u303f\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff65]/;
const EMOJI = /\p{Extended_Pictographic}/u;
/**
 * Punctuation that may precede an opening mark. It has both kinds of quotation marks, because languages
 * differ in which one opens.
 *
 * This pattern and the next ones use Unicode's categories: `Ps` and `Pe` are opening and closing brackets,
 * `Pi` and `Pf` opening and closing quotation marks, and `Sc` currency signs. `(?![\0-\u{a0}])\p{Po}` is any
 * other punctuation outside ASCII.
 */
const BEFORE_OPENING_MARK = /[\p{Ps}\p{Pi}\p{Pf}–—]/u;
/** The two characters before an opening mark may also be those in `_a_/_b_`, or in `say "_b_"`. */
const SLASH_OR_OPENING_QUOTE = /^(?:[*_~]\/|[\s([{]?["'])$/;
/** Punctuation that may follow a closing mark. It ends a sentence or clause, in any script. */
const AFTER_CLOSING_MARK = /[\p{Pe}\p{Pi}\p{Pf},;!?–—]|(?![\0-\u{a0}])\p{Po}/u;
/** Punctuation that may come directly before a closing mark. */
const BEFORE_CLOSING_MARK = /[\p{Pe}\p{Pi}\p{Pf}\p{Sc}"'.,;:!?%°+™®]|(?![\0-\u{a0}])\p{Po}/u;
/** Punctuation that may come between an opening mark and the first letter. */
const AFTER_OPENING_MARK = /[\p{Ps}\p{Pi}\p{Pf}\p{Sc}"'¿¡…@#§/*_~-]/u;
/** Symbols and arrows, which may be followed by a space before the first letter. */
const BEFORE_SPACE = /[\p{So}\u2190-\u21ff]/u;
/**
 * The maximum number of characters between a mark and the first letter, or between a mark and the word
 * boundary.
 */
const MAX_DISTANCE = 4;

/** Whether the character counts as content: a letter, digit, emoji or code placeholder. */
const isContent = (char: string): boolean =>
  char === CODE_PLACEHOLDER || isWordChar(char) || isUnspaced(char) || EMOJI.test(char);
/** Whether the character is a word boundary, so that a mark beside it needs no space. */
const isBoundary = (char: string): boolean =>
  char.trim() === '' || isUnspaced(char) || CJK_PUNCTUATION.test(char) || EMOJI.test(char);

/**
 * Skips adjacent marks, as in `**_both_**`, forwards or (with `step` -1) backwards. Returns the new offset.
 */
function skipMarks(text: string, from: number, step: 1 | -1): number {
  let at = from;
  for (let skipped = 0; skipped < MAX_DISTANCE; skipped += 1) {
    if (!MARK.test(text.charAt(step === 1 ? at : at - 1))) break;
    at += step;
  }
  return at;
}

/** Whether the marks from `start` to `end` can open a span. */
export function mayOpen(text: string, start: number, end: number): boolean {
  const edge = skipMarks(text, start, -1);
  const before = visibleBefore(text, edge);
  const twoBefore = text.slice(Math.max(0, edge - 2), edge);

  const isWordStart =
    isBoundary(before) || BEFORE_OPENING_MARK.test(before) || SLASH_OR_OPENING_QUOTE.test(twoBefore);
  return isWordStart && startsContent(text, end);
}

/** Whether content follows at `start`, after at most a few punctuation characters. */
function startsContent(text: string, start: number): boolean {
  let at = start;
  for (let skipped = 0; skipped <= MAX_DISTANCE; skipped += 1) {
    const char = visibleAfter(text, at);
    if (isContent(char)) return true;

    // Step over the character, and over any invisible ones before it.
    at = text.indexOf(char, at) + char.length;
    if (BEFORE_SPACE.test(char)) at += text.charAt(at) === ' ' ? 1 : 0;
    else if (char === '' || !AFTER_OPENING_MARK.test(char)) return false;
  }
  return false;
}

/** Whether the marks from `start` to `end` can close a span. */
export function mayClose(text: string, start: number, end: number): boolean {
  const before = visibleBefore(text, skipMarks(text, start, -1));
  if (!isContent(before) && !BEFORE_CLOSING_MARK.test(before) && !CJK_PUNCTUATION.test(before)) return false;

  const edge = skipMarks(text, end, 1);
  const after = visibleAfter(text, edge);
  if (isBoundary(after) || AFTER_CLOSING_MARK.test(after)) return true;
  // `_config_.yml` and `_posts_/2026` do not close. `**E-mail**-address` does, because file names have no
  // doubled marks.
  if (after === '-' && end - start > 1) return true;

  // Before a slash, the mark closes only if another mark follows, as in `*a*/*b*`. Before an apostrophe, it
  // always does. Before `"`, `.`, `:` or `-`, it does unless a word continues directly after that.
  const next = charAt(text, text.indexOf(after, edge) + 1);
  if (after === '/') return MARK.test(next);
  return after === "'" || (/[".:-]/.test(after) && !isContent(next));
}

/** The marks are `*`, `**`, `***`, `_` and `~~`. */
function isSupportedRun(sign: string, count: number): boolean {
  if (sign === '*') return count <= 3;
  return sign === '~' ? count === 2 : count === 1;
}

/** A delimiter that may open a span: a mark, `[` for a link, or `(`. It is plain text until it is closed. */
interface Opener {
  /** The delimiter's character. */
  readonly sign: string;
  /** How often the character is repeated. */
  readonly count: number;
  /** Where it ends in the text. */
  readonly end: number;
  /** Its index in `#parts`. */
  readonly partIndex: number;
  /**
   * A bit set of the marks (see `MARKS`) of the spans that were closed inside this one. No mark nests within
   * itself, which limits the depth.
   */
  nestedMarks: number;
}

const ALPHANUMERIC = /[a-z\d]+/iy;
/** Matches `#lobby`, but not the `#` in `page#top`, `/#top` or `&#39;`. */
const ROOM = /(?<![\w&/#])#\w(?:[\w.-]*\w)?/y;
const ESCAPABLE = /[*_~`[]/;

/** Parses inline markup: marks, links and mentions. `takeCode` returns the code for the next placeholder. */
export const parseInlineMarkup = (text: string, takeCode: () => Markup): readonly Markup[] =>
  new InlineParser(text, takeCode).read();

/**
 * A single-pass parser for inline markup. It keeps a stack of openers, and a closing mark wraps all parts
 * since its opener. The `#take…` methods consume one construct at the current position, and return whether
 * they found it.
 */
class InlineParser {
  readonly #text: string;
  readonly #takeCode: () => Markup;
  /** The result so far. An opener is in it as plain text, until it is closed. */
  readonly #parts: Markup[] = [];
  /** The delimiters of this line that are not closed yet, innermost last. */
  #openers: Opener[] = [];
  /** How many openers there are of each kind, such as `**`. */
  readonly #openerCounts = new Map<string, number>();
  /** The current position in the text. */
  #at = 0;
  /** The text before this offset is already in `#parts`. */
  #emittedTo = 0;
  /** The range of the next email address. */
  #email: Span | null = null;
  /** The offset at which the search for the next `@` resumes. */
  #emailSearchFrom = 0;

  constructor(text: string, takeCode: () => Markup) {
    this.#text = text;
    this.#takeCode = takeCode;
  }

  read(): readonly Markup[] {
    this.#findNextEmail();
    while (this.#at < this.#text.length) if (!this.#readPart()) this.#at += 1;
    this.#flushText();
    return mergeText(this.#parts);
  }

  /** Parses whatever begins at the current position. Returns whether the position has advanced. */
  #readPart(): boolean {
    const char = this.#text.charAt(this.#at);
    if (this.#email !== null && this.#email.start <= this.#at && this.#takeEmail(this.#email)) return true;

    switch (char) {
      case '\n':
        this.#openers = [];
        this.#openerCounts.clear();
        return false;

      case CODE_PLACEHOLDER:
        return this.#emit(this.#at + 1, this.#takeCode());

      case '\\':
        // A backslash escapes the next mark, and is kept: ¯\_(ツ)_/¯
        if (ESCAPABLE.test(this.#text.charAt(this.#at + 1))) this.#at += 1;
        return false;

      case '*':
      case '_':
      case '~':
        return this.#readMark(char);

      case '(':
        // A bracket is tracked so that a mark which opens inside it cannot close outside it.
        return this.#takePhone() || this.#addOpener(char, 1);

      case '[':
        // `![` begins an image in Markdown, which is not supported.
        return this.#text.charAt(this.#at - 1) !== '!' && this.#addOpener(char, 1);

      case ')':
        if (this.#openerCounts.has('(')) this.#pop(this.#unwindTo(['(']));
        return false;

      case ']':
        return this.#openerCounts.has('[') && this.#takeNamedLink(this.#unwindTo(['[']));

      case '@':
        return this.#takeMention();

      case '#':
        return this.#takeRoom();

      default:
        return this.#takeUrl(char) || this.#takePhone() || this.#skip(ALPHANUMERIC);
    }
  }

  /**
   * Reads a run of mark characters. `***` is bold and italic. Runs of an unsupported length are plain text.
   */
  #readMark(sign: string): boolean {
    const text = this.#text;
    let end = this.#at + 1;
    while (text.charAt(end) === sign) end += 1;
    const count = end - this.#at;
    const isMark = isSupportedRun(sign, count);

    // Closing comes first. Only marks that closed nothing may open a span.
    const unused = isMark && mayClose(text, this.#at, end) ? this.#close(sign, count) : count;
    if (isMark && unused === count && mayOpen(text, this.#at, end)) return this.#addOpener(sign, count);

    // The marks that closed a span are consumed. Any others stay pending as plain text.
    if (unused < count) this.#emittedTo = end - unused;
    this.#at = end;
    return true;
  }

  /** Closes open spans with `count` marks. @returns how many marks are left over. */
  #close(sign: string, count: number): number {
    let unused = count;
    for (;;) {
      // The lengths of the openers that these marks can close. Three marks can close any opener. One or two
      // can close an opener of their own length, or a part of `***`, which opens both bold and italic.
      const lengths = unused === 3 ? [1, 2, 3] : [unused, 3];
      const kinds = lengths
        .map((length) => sign.repeat(length))
        .filter((kind) => this.#openerCounts.has(kind));
      if (unused === 0 || kinds.length === 0) return unused;

      // `***a***` is closed in two rounds: first the italics, then the bold.
      const opener = this.#unwindTo(kinds);
      const used = opener.count === 3 && unused === 3 ? 1 : Math.min(opener.count, unused);
      const style = MARKS[sign.repeat(used)] ?? { type: 'italic', bit: 0 };

      const wouldNestInItself = (opener.nestedMarks & style.bit) !== 0;
      if (wouldNestInItself || this.#isSmiley(opener)) {
        this.#pop(opener);
        continue;
      }

      this.#wrapSince(opener, used, style);
      unused -= used;
    }
  }

  /** Whether the opener and the mark at the current position are part of a smiley such as `(*o*)`. */
  #isSmiley({ end }: Opener): boolean {
    return (
      this.#at - end < 2 && this.#text.charAt(end - 2) === '(' && this.#text.charAt(this.#at + 1) === ')'
    );
  }

  /** Replaces the parts since the opener with one span, which takes `used` of the opener's marks. */
  #wrapSince(opener: Opener, used: number, { type, bit }: MarkStyle): void {
    this.#flushText();
    const content = mergeText(this.#parts.splice(opener.partIndex + 1));

    // Remove the opener's own text, which stood there in case it was never closed.
    this.#pop(opener);
    this.#parts.pop();
    if (opener.count > used) this.#reopen(opener, opener.count - used);

    this.#parts.push({ type, content });
    this.#addNestedMarks(bit);
  }

  /** Records a delimiter that may open a span. */
  #addOpener(sign: string, count: number): boolean {
    const end = this.#at + count;
    this.#emit(end, { type: 'words', text: sign.repeat(count) });
    this.#push({ sign, count, end, partIndex: this.#parts.length - 1, nestedMarks: 0 });
    return true;
  }

  /** Opens the remaining marks of an opener that was only partly closed, as in `***a* b**`. */
  #reopen(opener: Opener, count: number): void {
    this.#parts.push({ type: 'words', text: opener.sign.repeat(count) });
    this.#push({ ...opener, count });
  }

  #push(opener: Opener): void {
    const kind = opener.sign.repeat(opener.count);
    this.#openers.push(opener);
    this.#openerCounts.set(kind, (this.#openerCounts.get(kind) ?? 0) + 1);
  }

  /**
   * Returns the last opener of these kinds, which must exist. Later openers are dropped and stay plain text.
   */
  #unwindTo(kinds: readonly string[]): Opener {
    for (;;) {
      const last = this.#openers.at(-1);
      if (last === undefined) throw new Error(`nothing was opened by ${kinds.join(' or ')}`);
      if (kinds.includes(last.sign.repeat(last.count))) return last;
      this.#pop(last);
    }
  }

  /** Pops the last opener. */
  #pop({ sign, count, nestedMarks }: Opener): void {
    const kind = sign.repeat(count);
    const remaining = (this.#openerCounts.get(kind) ?? 0) - 1;
    if (remaining > 0) this.#openerCounts.set(kind, remaining);
    else this.#openerCounts.delete(kind);
    this.#openers.pop();
    this.#addNestedMarks(nestedMarks);
  }

  /** Records in the innermost opener that these marks were used inside it. */
  #addNestedMarks(bits: number): void {
    const last = this.#openers.at(-1);
    if (last !== undefined) last.nestedMarks |= bits;
  }

  /** Parses the end of a link such as `[words](https://example.com)`. */
  #takeNamedLink(opener: Opener): boolean {
    const text = this.#text;
    // The current position is at the `]`, and the URL follows `](`.
    const start = this.#at + 2;
    const words = text.slice(opener.end, this.#at);
    const address = text.startsWith('(http', this.#at + 1) ? webAddressAt(text, start) : null;
    const isLink = address !== null && text.charAt(address.endInBrackets) === ')' && words.trim() !== '';
    if (!isLink) {
      this.#pop(opener);
      return false;
    }

    this.#flushText();
    const content = withoutLinks(mergeText(this.#parts.splice(opener.partIndex + 1)));

    // Remove the `[`, which stood there as plain text.
    this.#pop(opener);
    this.#parts.pop();

    const url = address.url + text.slice(address.end, address.endInBrackets);
    return this.#takeLink(address.endInBrackets + 1, url, [...content, ...hostSuffix(words, url)]);
  }

  #takeUrl(char: string): boolean {
    // A URL begins with `http` or `www`.
    if (!/[hw]/i.test(char) || isWordChar(visibleBefore(this.#text, this.#at))) return false;
    const marks = [...this.#openerCounts.keys()].filter((kind) => MARK.test(kind));
    const found = webAddressAt(this.#text, this.#at, marks);
    if (found === null) return false;

    const { end, url } = withWildcard(this.#text, found);
    return this.#takeLink(end, url);
  }

  #takePhone(): boolean {
    if (!/[\d+(]/.test(this.#text.charAt(this.#at))) return false;
    const twoBefore = this.#text.slice(Math.max(0, this.#at - 2), this.#at);
    const before = visibleBefore(this.#text, this.#at);
    // Digits that continue a word, a path or another number do not start a phone number.
    if (isWordChar(before) || /[.,/#@=&\\_-]/.test(before) || /\d[\s:]$/.test(twoBefore)) return false;

    const found = phoneAt(this.#text, this.#at);
    return found !== null && this.#takeLink(found.end, `tel:${found.number}`);
  }

  /**
   * Links the pending email address if it starts here. If another construct has consumed its start, it is
   * dropped. Either way, the next address is looked up.
   */
  #takeEmail({ start, end }: Span): boolean {
    const isHere = start === this.#at;
    if (isHere) this.#takeLink(end, `mailto:${this.#text.slice(start, end)}`);
    this.#findNextEmail();
    return isHere;
  }

  #findNextEmail(): void {
    const text = this.#text;
    this.#email = null;
    let sign = text.indexOf('@', Math.max(this.#at, this.#emailSearchFrom));
    while (sign !== -1 && this.#email === null) {
      this.#email = mailAddressAround(text, sign, this.#at);
      this.#emailSearchFrom = sign + 1;
      sign = text.indexOf('@', this.#emailSearchFrom);
    }
    if (this.#email === null) this.#emailSearchFrom = text.length;
  }

  #takeMention(): boolean {
    const name = `@${mentionAt(this.#text, this.#at)?.name ?? ''}`;
    return name !== '@' && this.#emit(this.#at + name.length, { type: 'mention', name });
  }

  #takeRoom(): boolean {
    ROOM.lastIndex = this.#at;
    const [name] = ROOM.exec(this.#text) ?? [];
    return name !== undefined && this.#emit(this.#at + name.length, { type: 'room', name });
  }

  #takeLink(end: number, url: string, content?: readonly Markup[]): boolean {
    const text = this.#text.slice(this.#at, end);
    return this.#emit(end, { type: 'link', url, content: content ?? [{ type: 'words', text }] });
  }

  /** Emits `part` for the text up to `end`. */
  #emit(end: number, part: Markup): true {
    this.#flushText();
    this.#parts.push(part);
    this.#at = end;
    this.#emittedTo = end;
    return true;
  }

  /** Emits the pending plain text before the current position. */
  #flushText(): void {
    if (this.#emittedTo < this.#at)
      this.#parts.push({ type: 'words', text: this.#text.slice(this.#emittedTo, this.#at) });
    this.#emittedTo = this.#at;
  }

  /** Skips a match of the sticky pattern, which stays pending plain text. */
  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    const length = pattern.exec(this.#text)?.[0].length ?? 0;
    this.#at += length;
    return length > 0;
  }
}

/** Turns links inside a link's label into plain content. */
const withoutLinks = (parts: readonly Markup[]): readonly Markup[] =>
  parts.flatMap((part) => {
    if (part.type === 'link') return part.content;
    return 'content' in part ? { ...part, content: withoutLinks(part.content) } : part;
  });

/** Returns the real host as a suffix for a link whose label names another site. */
const hostSuffix = (label: string, url: string): readonly Markup[] =>
  namesOtherSite(label, url) ? [{ type: 'words', text: ` (${new URL(url).host})` }] : [];

const isBlock = (part: Markup | undefined): boolean =>
  part !== undefined && ['block', 'quote', 'list', 'heading', 'table'].includes(part.type);

/** Merges adjacent text nodes. Drops the line breaks beside a block, which has lines of its own. */
export function mergeText(parts: readonly Markup[]): readonly Markup[] {
  const merged: Markup[] = [];
  let words: string[] = [];
  const flushWords = (next?: Markup): void => {
    let text = words.join('');
    words = [];
    if (isBlock(merged.at(-1)) && text.startsWith('\n')) text = text.slice(1);
    let end = text.length;
    while (isBlock(next) && text.charAt(end - 1) === '\n') end -= 1;
    if (end > 0) merged.push({ type: 'words', text: text.slice(0, end) });
  };

  for (const part of parts) {
    if (part.type === 'words') words.push(part.text);
    else {
      flushWords(part);
      merged.push(part);
    }
  }
  flushWords();
  return merged;
}
