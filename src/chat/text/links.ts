import { charAt, isWordChar, isUnspaced, visibleBefore } from './letters.ts';

/*
 * Finds URLs, email addresses and phone numbers in a text, and decides where they end. It runs in linear time, because a failed match is abandoned
 * within a bounded distance.
 */

const SCHEME = /https?:\/\/|www\.(?=[\p{L}\p{N}])/iuy;
/** `user:password@`, before the host name. */
const USER = /[\w.~%+-]{1,64}(?::[\w.~%+!$&*=-]{0,64})?@/y;
const IPV6 = /\[[\da-f:.]{2,45}\]/iy;
const PORT = /:\d{1,5}/y;
/** The characters of a host name, in any script. Persian and Indic words have joiners. */
const HOST_CHAR = /[\p{L}\p{M}\p{N}\p{Join_Control}_-]/u;
/** The longest host name, with some allowance for how non-ASCII letters are counted. */
const MAX_HOST_LENGTH = 255;

/**
 * Characters that always end a URL: spaces, invisible characters, quotation marks, dashes, and Chinese and Japanese punctuation, which no space
 * follows. Letters of any script may be part of a URL.
 */
const ENDS =
  /[\s\p{Cc}\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u206f\ufeff<>"`“”„‟«»‹›…—―\u3001-\u3003\u3008-\u3011\u3014-\u301f\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff64]/u;
/** Punctuation, in any script, that belongs to the sentence if it is at the end of a URL. */
const TRAILING_PUNCTUATION = /(?![/%&#@\\])[\p{Po}\p{Pi}\p{Pf}|]/u;
const BRACKETS: Readonly<Record<string, string>> = { ')': '(', ']': '[', '}': '{' };
/** Characters that never interrupt a URL's path. */
const PLAIN = /[a-z\d%./?&=+#:!$@-]+/iy;
/** The start of another URL that follows without a space. */
const NEXT = /[,;|]https?:\/\//iy;
/** How far to search for a closing bracket. */
const MAX_IN_BRACKETS = 200;
/** Characters that users put around a URL in pairs. A single one may be part of it, as in `Devil's_advocate`. */
const ENCLOSING = /['’|]/;

/** A web address in a text. */
interface WebAddress {
  readonly end: number;
  /** The end including trailing punctuation, for a URL that is enclosed in brackets. */
  readonly endInBrackets: number;
  readonly url: string;
}

/**
 * Parses the URL that begins at `start`, or returns null. Only http and https become links.
 * @param open the markup delimiters that are open, such as `**`. The URL ends where one of them closes.
 */
export function webAddressAt(text: string, start: number, open: readonly string[] = []): WebAddress | null {
  SCHEME.lastIndex = start;
  const scheme = SCHEME.exec(text)?.[0] ?? '';
  const isBare = scheme.endsWith('.');
  if (scheme === '' || (isBare && /[.-]/.test(text.charAt(start - 1)))) return null;
  const from = start + (isBare ? 0 : scheme.length);
  const hostEndsAt = hostEnd(text, matchLength(USER, text, from) + from);
  const portEnd = hostEndsAt + matchLength(PORT, text, hostEndsAt);
  const authority = text.slice(from, portEnd);
  // Only the host is validated, because the rest cannot make a URL invalid.
  // Without a scheme, the host needs two dots, as in `www.example.com`.
  if (hostEndsAt === from || (isBare && !/\..*\./.test(authority)) || !URL.canParse(`http://${authority}`))
    return null;
  const charBefore = text.charAt(start - 1);
  const ends = ENCLOSING.test(charBefore) ? [...open, charBefore === '‘' ? '’' : charBefore] : open;
  const endInBrackets = /[/?#]/.test(text.charAt(portEnd)) ? pathEnd(text, portEnd, ends) : portEnd;
  let end = endInBrackets;
  while (end > portEnd && TRAILING_PUNCTUATION.test(text.charAt(end - 1))) end -= 1;
  return { end, endInBrackets, url: `${isBare ? 'http://' : ''}${text.slice(start, end)}` };
}

/** Returns the end of a host name such as `example.com`, or `start` if there is none. */
function hostEnd(text: string, start: number): number {
  const ipv6Length = matchLength(IPV6, text, start);
  if (ipv6Length > 0) return start + ipv6Length;
  let end = start;
  /** The start of the last label, and the end of that label's ASCII prefix. */
  let labelStart = start;
  let asciiEnd = start;
  for (let char = charAt(text, end); ; char = charAt(text, end)) {
    if (char !== '.' && !HOST_CHAR.test(char)) break;
    if (end - start > MAX_HOST_LENGTH) return start;
    // The last label never mixes scripts, so `example.comを見て` ends after `com`. `bücher.de` continues.
    if (asciiEnd === end && /[a-z0-9-]/i.test(char)) asciiEnd += 1;
    end += char.length;
    if (char !== '.') continue;
    labelStart = end;
    asciiEnd = end;
  }
  if (asciiEnd > labelStart && asciiEnd < end && !/\p{Script=Latin}/u.test(charAt(text, asciiEnd)))
    end = asciiEnd;
  while (end > start && /[.-]/.test(text.charAt(end - 1))) end -= 1;
  return end;
}

/** Returns the end of a URL's path. A closing bracket is included if it was opened in the path, as in `a_(b)`. */
function pathEnd(text: string, start: number, ends: readonly string[]): number {
  const opened: { readonly sign: string; readonly at: number }[] = [];
  let at = start + matchLength(PLAIN, text, start);
  for (; at < text.length; at += 1 + matchLength(PLAIN, text, at + 1)) {
    const sign = text.charAt(at);
    if (ENDS.test(sign) || at - (opened[0]?.at ?? at) > MAX_IN_BRACKETS || matchLength(NEXT, text, at) > 0)
      break;
    if ('([{'.includes(sign)) opened.push({ sign, at });
    else if (sign in BRACKETS) {
      if (opened.at(-1)?.sign !== BRACKETS[sign]) break;
      opened.pop();
    } else if (sign === '’' && !isWordChar(charAt(text, at + 1))) break;
    else if (ends.some((end) => text.startsWith(end, at) && !continues(text, at + end.length))) break;
  }
  return opened[0]?.at ?? at;
}

/** Whether the character at `at` continues a URL after punctuation that could have ended it. */
const continues = (text: string, at: number): boolean =>
  isWordChar(charAt(text, at)) || /[(/=&%#+@$-]/.test(text.charAt(at));

const LOCAL_PART_CHAR = /[\p{L}\p{M}\p{N}.+_%-]/u;
const MAX_LOCAL_PART = 64;

/** A range in a text. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Finds the email address whose `@` is at the index `sign`, or returns null. The address does not begin before `from`. */
export function mailAddressAround(text: string, sign: number, from: number): Span | null {
  let start = sign;
  while (start > from && sign - start < MAX_LOCAL_PART) {
    const before = text.charAt(start - 1);
    if (!LOCAL_PART_CHAR.test(before) || isUnspaced(before)) break;
    start -= 1;
  }
  const before = text.charAt(start - 1);
  // The scan hit its limit in the middle of the local part.
  const isCut = LOCAL_PART_CHAR.test(before) && !isUnspaced(before);
  while (start < sign && !isWordChar(text.charAt(start))) start += 1;
  const end = hostEnd(text, sign + 1);
  const domain = text.slice(sign + 1, end);
  // Not `icon@2x.png`, `git@example.com:team/tool` or `@ann@example.com`.
  const isLookalike =
    /^\dx\./.test(domain) || /^(?::\S|\/)/.test(text.slice(end, end + 2)) || text.charAt(start - 1) === '@';
  return isCut || start === sign || isLookalike || !/\.\p{L}{2,}$/u.test(domain) ? null : { start, end };
}

/** Groups of digits, some in brackets, separated by spaces or punctuation. */
const DIGITS =
  /^(?:\(\+?\d{1,4}\)\d*|\+?\d+)(?:(?:[ \u00a0\u202f][/.\u2010-\u2013-]?[ \u00a0\u202f]?|[/.\u2010-\u2013-][ \u00a0\u202f]?)(?:\(\d{1,4}\)\d*|\d+)|\(\d{1,4}\)\d*)*/;
const MAX_DIGITS = 15;
/** The longest phone number in characters, including separators. */
const MAX_PHONE_LENGTH = 40;
/** `01.02.2026`, `2026-02-01` and the like. */
const DATE = /^(?:\d{1,2}([./-])\d{1,2}\1\d{2,4}|\d{4}-\d\d-\d\d)(?!\d)/;

/** Parses the phone number that begins at `start`. Returns null if there is none, or if it is ambiguous. */
export function phoneAt(
  text: string,
  start: number,
): { readonly end: number; readonly number: string } | null {
  const [all = ''] = DIGITS.exec(text.slice(start, start + MAX_PHONE_LENGTH)) ?? [];
  // `030 / 123456` is one number, and `0171 1234567 / 0172 1234567` are two.
  const typed = all.replaceAll(/\D/g, '').length > MAX_DIGITS ? (all.split(/ [/–-] /)[0] ?? '') : all;
  const end = start + typed.length;
  const continues =
    // The digits are part of something longer, such as a word, a time or an amount.
    /^(?:[\p{L}\p{N}:@%€$£]|[.,/-]\d)/u.test(text.slice(end, end + 2)) && !isUnspaced(charAt(text, end));
  const groups = typed.match(/\d+/g) ?? [];
  const digits = groups.join('');
  if (continues || digits.length > MAX_DIGITS || DATE.test(typed)) return null;
  // In `+49 (0)30 123456`, the zero is for callers within the country.
  if (/^\(?\+/.test(typed))
    return digits.length < 8 ? null : { end, number: `+${typed.replace('(0)', '').replaceAll(/\D/g, '')}` };
  const isNational = /^(?:\(?0\d+\D|0[1-9]\d{8,9}$)/.test(typed) && digits.length >= 9 && digits.length <= 14;
  const isAmerican = /^(?:1\D)?(?:\([2-9]\d\d\)|[2-9]\d\d)\D+\d{3}\D\d{4}$/.test(typed);
  return isNational || isAmerican ? { end, number: digits } : null;
}

/** Returns the length of a sticky pattern's match at `at`, or 0. */
function matchLength(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0].length ?? 0;
}

/*
 * Finds code in a text: spans between backticks, and blocks between triple backticks. Markup, mentions and links are ignored inside code, so every
 * text parser uses this.
 */

/** A code span or block. The range includes the backticks. */
export interface Code {
  readonly start: number;
  readonly end: number;
  /** The code without the backticks. */
  readonly text: string;
  /** `code` is inline, and `block` has lines of its own. */
  readonly kind: 'code' | 'block';
}

/** A run of consecutive backticks. */
interface Run {
  readonly start: number;
  /** The offset from the start of its line. */
  readonly column: number;
  readonly length: number;
  /** The number of its line, and of the block quote that contains it (0 for none). */
  readonly line: number;
  readonly quote: number;
  /** The indexes of the next run of the same length, and of the next that is at least as long. -1 if there is none. */
  same: number;
  atLeast: number;
}

const FENCE = 3;
const QUOTED = /^>(?: |$)/;
const INDENT = /^ *(?:(?:[-*•]|\d+[.)]) +)?$/;
const MAX_INDENT = 12;
const LANGUAGE = /^[\w+#.-]*\n/;

/** Returns all code in a text, in order. */
export function codeIn(text: string): readonly Code[] {
  if (!text.includes('`')) return [];
  const runs = runsIn(text);
  const found: Code[] = [];
  for (let at = 0; at < runs.length; at += 1) {
    const run = runs[at];
    if (run === undefined) break;
    const isFence = run.length >= FENCE;
    const next = isFence ? run.atLeast : run.same;
    const end = runs[next];
    if (end === undefined) continue;
    const code = isFence ? blockBetween(text, run, end) : inlineCodeBetween(text, run, end);
    if (code === null) continue;
    found.push(code);
    at = next;
  }
  return found;
}

/** Finds all runs of backticks, and links each to the later runs that could close it. */
function runsIn(text: string): readonly Run[] {
  const runs: Run[] = [];
  let offset = 0;
  let quotes = 0;
  let wasQuoted = false;
  for (const [line, typed] of text.split('\n').entries()) {
    const isQuoted = typed.startsWith('>') && QUOTED.test(typed);
    if (isQuoted && !wasQuoted) quotes += 1;
    const quote = isQuoted ? quotes : 0;
    for (const { index, 0: run } of typed.includes('`') ? typed.matchAll(/`+/g) : [])
      runs.push({
        start: offset + index,
        column: index,
        length: run.length,
        line,
        quote,
        same: -1,
        atLeast: -1,
      });
    wasQuoted = isQuoted;
    offset += typed.length + 1;
  }
  const byLength = new Map<number, number>();
  /** A stack of later runs, with the nearest on top. No run is longer than the one below it. */
  const longer: number[] = [];
  for (let at = runs.length - 1; at >= 0; at -= 1) {
    const run = runs[at];
    if (run === undefined) break;
    run.same = byLength.get(run.length) ?? -1;
    byLength.set(run.length, at);
    while ((runs[longer.at(-1) ?? -1]?.length ?? Infinity) < run.length) longer.pop();
    run.atLeast = longer.at(-1) ?? -1;
    longer.push(at);
  }
  return runs;
}

/** Returns the inline code between two runs. A backtick within a word counts as an apostrophe. */
function inlineCodeBetween(text: string, run: Run, end: Run): Code | null {
  const from = run.start + run.length;
  const code = text.slice(from, end.start);
  const isInWord = isWordChar(visibleBefore(text, run.start));
  return run.line !== end.line || isInWord || code.trim() === ''
    ? null
    : { start: run.start, end: end.start + end.length, text: code, kind: 'code' };
}

/** Returns the code between two fences. It is inline if it has no line break and shares its line with other text. */
function blockBetween(text: string, run: Run, end: Run): Code | null {
  const isCut = run.quote !== 0 && end.quote !== run.quote;
  const typed = isCut ? '' : text.slice(run.start + run.length, end.start);
  if (typed.trim() === '') return null;
  const whole = { start: run.start, end: end.start + run.length };
  const isAlone = /^\n?$/.test(text.charAt(whole.start - 1)) && /^\n?$/.test(text.charAt(whole.end));
  if (!isAlone && !typed.includes('\n')) return { ...whole, text: typed, kind: 'code' };
  const code = withoutPrefixes(text, run, typed.replace(LANGUAGE, ''));
  return { ...whole, text: code.replace(/\n$/, ''), kind: 'block' };
}

/** Strips the quote marker or list indentation from each line of a code block. */
function withoutPrefixes(text: string, run: Run, code: string): string {
  if (run.quote !== 0) return code.replaceAll(/^> ?/gm, '');
  const before = run.column > MAX_INDENT ? '' : text.slice(run.start - run.column, run.start);
  const indent = INDENT.test(before) ? before.length : 0;
  return indent === 0
    ? code
    : code
        .split('\n')
        .map((line) => line.slice(Math.min(indent, line.length - line.trimStart().length)))
        .join('\n');
}

const ADDRESS = /https?:\/\/|www\./gi;

/** Splits a text into parts that concatenate to it. Prose is at even indexes, and code and URLs are at odd ones. */
export function splitProse(text: string): readonly string[] {
  const codes = codeIn(text);
  const nonProse: { readonly start: number; readonly end: number }[] = [];
  let next = 0;
  for (const { index } of text.matchAll(ADDRESS)) {
    for (let code = codes[next]; code !== undefined && code.end <= index; code = codes[next]) {
      nonProse.push(code);
      next += 1;
    }
    // Skip a match inside the previous URL or inside code.
    const isInsideNonProse = index < (nonProse.at(-1)?.end ?? 0) || index > (codes[next]?.start ?? Infinity);
    if (isInsideNonProse || isWordChar(visibleBefore(text, index))) continue;
    const address = webAddressAt(text, index);
    if (address !== null) nonProse.push({ start: index, end: address.end });
  }
  const parts: string[] = [];
  let from = 0;
  for (const { start, end } of [...nonProse, ...codes.slice(next)]) {
    parts.push(text.slice(from, start), text.slice(start, end));
    from = end;
  }
  return [...parts, text.slice(from)];
}

/** Matches a possible name after an `@`. */
const MENTION = /(?:^|[^\w.-])@([\w.-]+)/g;

const LONGEST_NAME = 32;

/** Yields every name that a text may mention, in lower case. Trailing dots and dashes may be part of a name, so each variant is yielded. */
export function* namesIn(text: string): Iterable<string> {
  if (!text.includes('@')) return;
  for (const [, typed = ''] of text.matchAll(MENTION)) {
    let name = typed.slice(0, LONGEST_NAME).toLowerCase();
    yield name;
    for (; name.endsWith('.') || name.endsWith('-'); yield name) name = name.slice(0, -1);
  }
}

/**
 * Returns a test for whether a text mentions this account, by `@name`, or by `@all` unless it is a bot. A name continues through letters, digits and
 * `_`, and through `.` and `-` between those. Mentions in code and URLs do not count.
 */
export function mentionMatcher(name: string, isBot = false): (text: string) => boolean {
  const names = [name.toLowerCase(), ...(isBot ? [] : ['all'])];
  const isMentioned = (text: string): boolean => {
    for (const [, typed = ''] of text.matchAll(MENTION)) {
      const word = typed.toLowerCase();
      if (names.some((one) => word.startsWith(one) && !/\w/.test(word.slice(one.length)))) return true;
    }
    return false;
  };
  return (text) => {
    if (!text.includes('@') || !isMentioned(text)) return false;
    // Fast path, because nearly every text has no code or URL.
    if (!/`|:\/\/|www\./i.test(text)) return true;
    return splitProse(text).some((part, index) => index % 2 === 0 && isMentioned(part));
  };
}

/** Whether the text mentions this account, or everyone. `@all` does not include bots, which pass `{ all: false }`. */
export const mentions = (text: string, name: string, { all = true }: MentionOptions = {}): boolean =>
  mentionMatcher(name, !all)(text);

export interface MentionOptions {
  /** Whether `@all` counts. */
  readonly all?: boolean;
}

/** How the page sends `@here`. Every client and node reads it as `@all`, but it causes no email or push notification. */
export const HERE = '@all (here)';

export const withoutHere = (text: string): string => text.replaceAll(HERE, ' ');
