import { charAt, isWordChar, isUnspaced } from './letters.ts';

/*
 * Finds URLs, email addresses and phone numbers in a text, and decides where they end. It runs in linear
 * time, because a failed match is abandoned within a bounded distance.
 */

const SCHEME = /https?:\/\/|www\.(?=[\p{L}\p{N}])/iuy;
/** `user:password@`, before the host name. */
const CREDENTIALS = /[\w.~%+-]{1,64}(?::[\w.~%+!$&*=-]{0,64})?@/y;
const IPV6 = /\[[\da-f:.]{2,45}\]/iy;
const PORT = /:\d{1,5}/y;
/** The characters of a host name, in any script. Persian and Indic words have joiners. */
const HOST_CHAR = /[\p{L}\p{M}\p{N}\p{Join_Control}_-]/u;
/** The longest host name, with some allowance for how non-ASCII letters are counted. */
const MAX_HOST_LENGTH = 255;

/**
 * Characters that always end a URL: spaces, invisible characters, quotation marks, dashes, and Chinese and
 * Japanese punctuation, which no space follows. Letters of any script may be part of a URL.
 */
const URL_TERMINATOR =
  /[\s\p{Cc}\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u206f\ufeff<>"`“”„‟«»‹›…—―\u3001-\u3003\u3008-\u3011\u3014-\u301f\uff01-\uff0f\uff1a-\uff20\uff3b-\uff40\uff5b-\uff64]/u;
/** Punctuation, in any script, that belongs to the sentence if it is at the end of a URL. */
const TRAILING_PUNCTUATION = /(?![/%&#@\\])[\p{Po}\p{Pi}\p{Pf}|]/u;
/** The opening bracket for each closing one. */
const BRACKETS: Readonly<Record<string, string>> = { ')': '(', ']': '[', '}': '{' };
/** Characters that never interrupt a URL's path. */
const PLAIN_PATH = /[a-z\d%./?&=+#:!$@-]+/iy;
/** The start of another URL that follows without a space. */
const NEXT_URL = /[,;|]https?:\/\//iy;
/** How far to search for a closing bracket. */
const MAX_IN_BRACKETS = 200;
/**
 * Characters that users put around a URL in pairs. A single one may be part of it, as in `Devil's_advocate`.
 */
const ENCLOSING = /['’|]/;

/** A web address in a text. */
interface WebAddress {
  readonly end: number;
  /**
   * Like `end`, but with any trailing punctuation. In `[words](URL)`, that belongs to the URL, because the
   * bracket shows where it ends.
   */
  readonly endInBrackets: number;
  readonly url: string;
}

/**
 * Parses the URL that begins at `start`, or returns null. Only http and https become links.
 * @param marks the markup delimiters that are open, such as `**`. The URL ends where one of them closes.
 */
export function webAddressAt(text: string, start: number, marks: readonly string[] = []): WebAddress | null {
  SCHEME.lastIndex = start;
  const scheme = SCHEME.exec(text)?.[0] ?? '';
  // `SCHEME` also matches `www.`.
  const hasNoScheme = scheme.endsWith('.');
  const isInsideHost = hasNoScheme && /[.-]/.test(text.charAt(start - 1));
  if (scheme === '' || isInsideHost) return null;

  // The authority is `user:password@host:port`, of which only the host is required.
  const authorityStart = start + (hasNoScheme ? 0 : scheme.length);
  const hostEndsAt = hostEnd(text, matchLength(CREDENTIALS, text, authorityStart) + authorityStart);
  const portEnd = hostEndsAt + matchLength(PORT, text, hostEndsAt);
  const authority = text.slice(authorityStart, portEnd);

  // Only the host is validated, because the rest cannot make a URL invalid. Without a scheme, the host needs
  // two dots, as in `www.example.com`.
  if (hostEndsAt === authorityStart || (hasNoScheme && !/\..*\./.test(authority))) return null;
  if (!URL.canParse(`http://${authority}`)) return null;

  // If one of `ENCLOSING` precedes the URL, the same character ends its path, like an open mark. `‘URL’`
  // needs no closer, because `isClosingDelimiter` always checks for `’`.
  const charBefore = text.charAt(start - 1);
  const closers = ENCLOSING.test(charBefore) ? [...marks, charBefore] : marks;
  const hasPath = /[/?#]/.test(text.charAt(portEnd));
  const endInBrackets = hasPath ? pathEnd(text, portEnd, closers) : portEnd;

  let end = endInBrackets;
  while (end > portEnd && TRAILING_PUNCTUATION.test(text.charAt(end - 1))) end -= 1;

  // Ignoring case, `SCHEME` takes the long `ſ` for an `s`, but `URL` does not.
  const url = hasNoScheme ? `http://${text.slice(start, end)}` : text.slice(start, end);
  return { end, endInBrackets, url: url.replace(/^httpſ/i, 'https') };
}

/**
 * Extends a URL over a final `*` that is a wildcard, as in `?q=*` or `/logs-*`, and not a footnote's mark.
 * Use it only if `webAddressAt` knew the open marks, because the star could otherwise end italic text.
 */
export function withWildcard(text: string, address: WebAddress): WebAddress {
  const { end, endInBrackets, url } = address;
  const punctuation = text.slice(end, endInBrackets);
  const upToStar = punctuation.slice(0, punctuation.lastIndexOf('*') + 1);

  const canBePattern = url.includes('=') || /[/_-]$/.test(url);
  if (!canBePattern || upToStar.endsWith('**')) return address;
  return { end: end + upToStar.length, endInBrackets, url: url + upToStar };
}

/** Returns the end of a host name such as `example.com`, or `start` if there is none. */
function hostEnd(text: string, start: number): number {
  const ipv6Length = matchLength(IPV6, text, start);
  if (ipv6Length > 0) return start + ipv6Length;

  // `end` advances over the host. A label is a part between dots. `labelStart` is where the current one
  // begins, and `asciiEnd` where its leading ASCII characters end. In `example.comを見て`, those two enclose
  // `com`.
  let end = start;
  let labelStart = start;
  let asciiEnd = start;
  for (let char = charAt(text, end); ; char = charAt(text, end)) {
    if (char !== '.' && !HOST_CHAR.test(char)) break;
    if (end - start > MAX_HOST_LENGTH) return start;

    if (asciiEnd === end && /[a-z0-9-]/i.test(char)) asciiEnd += 1;
    end += char.length;
    if (char === '.') {
      labelStart = end;
      asciiEnd = end;
    }
  }

  // The last label never mixes scripts, so `example.comを見て` ends after `com`. `bücher.de` continues.
  const isPartlyAscii = asciiEnd > labelStart && asciiEnd < end;
  if (isPartlyAscii && !/\p{Script=Latin}/u.test(charAt(text, asciiEnd))) end = asciiEnd;

  while (end > start && /[.-]/.test(text.charAt(end - 1))) end -= 1;
  return end;
}

/**
 * Returns the end of a URL's path. A closing bracket is included if it was opened in the path, as in `a_(b)`.
 * The path ends before a bracket that is never closed, and at one of `closers`, the delimiters around the
 * URL.
 */
function pathEnd(text: string, start: number, closers: readonly string[]): number {
  const openBrackets: { readonly bracket: string; readonly at: number }[] = [];

  // Plain characters are skipped in runs, so each round sees one character that may end the path.
  let at = start + matchLength(PLAIN_PATH, text, start);
  for (; at < text.length; at += 1 + matchLength(PLAIN_PATH, text, at + 1)) {
    const char = text.charAt(at);
    const isBracketOverdue = at - (openBrackets[0]?.at ?? at) > MAX_IN_BRACKETS;
    if (URL_TERMINATOR.test(char) || isBracketOverdue || matchLength(NEXT_URL, text, at) > 0) break;

    if ('([{'.includes(char)) openBrackets.push({ bracket: char, at });
    else if (char in BRACKETS) {
      if (openBrackets.at(-1)?.bracket !== BRACKETS[char]) break;
      openBrackets.pop();
    } else if (isClosingDelimiter(text, at, closers)) break;
  }

  return openBrackets[0]?.at ?? at;
}

/** Whether a quotation mark or one of `closers` is at `at`, and the URL does not continue behind it. */
function isClosingDelimiter(text: string, at: number, closers: readonly string[]): boolean {
  // Before a letter, this is an apostrophe.
  if (text.charAt(at) === '’' && !isWordChar(charAt(text, at + 1))) return true;
  return closers.some((end) => text.startsWith(end, at) && !continuesUrl(text, at + end.length));
}

/** Whether the character at `at` continues a URL after punctuation that could have ended it. */
const continuesUrl = (text: string, at: number): boolean =>
  isWordChar(charAt(text, at)) || /[(/=&%#+@$-]/.test(text.charAt(at));

/** A character of the part of an email address before the `@`. */
const LOCAL_PART_CHAR = /[\p{L}\p{M}\p{N}.+_%-]/u;
const MAX_LOCAL_PART = 64;

/** A range in a text. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * Finds the email address whose `@` is at `atSignIndex`, or returns null. The address does not begin before
 * `from`.
 */
export function mailAddressAround(text: string, atSignIndex: number, from: number): Span | null {
  // Scan backwards over the local part, which is the part before the `@`.
  let start = atSignIndex;
  while (start > from && atSignIndex - start < MAX_LOCAL_PART) {
    const before = text.charAt(start - 1);
    if (!LOCAL_PART_CHAR.test(before) || isUnspaced(before)) break;
    start -= 1;
  }

  const before = text.charAt(start - 1);
  // If the local part continues before `start`, the scan stopped at `from` or at the maximum length.
  const isCut = LOCAL_PART_CHAR.test(before) && !isUnspaced(before);
  // Leading punctuation is not part of the address.
  while (start < atSignIndex && !isWordChar(text.charAt(start))) start += 1;

  const end = hostEnd(text, atSignIndex + 1);
  const domain = text.slice(atSignIndex + 1, end);

  const hasTopLevelDomain = /\.\p{L}{2,}$/u.test(domain);
  if (isCut || start === atSignIndex || !hasTopLevelDomain) return null;

  // These only look like addresses: `icon@2x.png`, `git@example.com:team/tool` and `@ann@example.com`.
  const isImageName = /^\dx\./.test(domain);
  const hasPath = /^(?::\S|\/)/.test(text.slice(end, end + 2));
  const isHandle = text.charAt(start - 1) === '@';
  return isImageName || hasPath || isHandle ? null : { start, end };
}

/**
 * Groups of digits, as in `+49 (30) 123-456`. The first group may begin with `+`, and any group with up to
 * four digits in brackets. A space, or a slash, dot or dash with optional spaces, separates two groups.
 * A bracket needs no separator. This must stay a literal, so that the test of backtracking finds it.
 */
const PHONE_DIGITS =
  /^(?:\(\+?\d{1,4}\)\d*|\+?\d+)(?:(?:[ \u00a0\u202f][/.\u2010-\u2013-]?[ \u00a0\u202f]?|[/.\u2010-\u2013-][ \u00a0\u202f]?)(?:\(\d{1,4}\)\d*|\d+)|\(\d{1,4}\)\d*)*/;
const MIN_INTERNATIONAL_DIGITS = 8;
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
  const [all = ''] = PHONE_DIGITS.exec(text.slice(start, start + MAX_PHONE_LENGTH)) ?? [];
  // `030 / 123456` is one number, and `0171 1234567 / 0172 1234567` are two.
  const isSeveral = all.replaceAll(/\D/g, '').length > MAX_DIGITS;
  const typed = isSeveral ? (all.split(/ [/–-] /)[0] ?? '') : all;

  const end = start + typed.length;
  // The digits are part of something longer, such as a word, a time or an amount.
  const isPartOfLongerToken =
    /^(?:[\p{L}\p{N}:@%€$£]|[.,/-]\d)/u.test(text.slice(end, end + 2)) && !isUnspaced(charAt(text, end));

  const groups = typed.match(/\d+/g) ?? [];
  const digits = groups.join('');
  if (isPartOfLongerToken || digits.length > MAX_DIGITS || DATE.test(typed)) return null;

  const isInternational = /^\(?\+/.test(typed);
  if (isInternational) {
    if (digits.length < MIN_INTERNATIONAL_DIGITS) return null;
    // In `+49 (0)30 123456`, the zero is for callers within the country.
    return { end, number: `+${typed.replace('(0)', '').replaceAll(/\D/g, '')}` };
  }

  // A national number begins with 0 and an area code, and then has a separator, or else 10 or 11 digits in
  // all. A North American one looks like `(212) 555-0100`, perhaps after a 1.
  const isNational = /^(?:\(?0\d+\D|0[1-9]\d{8,9}$)/.test(typed) && digits.length >= 9 && digits.length <= 14;
  const isAmerican = /^(?:1\D)?(?:\([2-9]\d\d\)|[2-9]\d\d)\D+\d{3}\D\d{4}$/.test(typed);
  return isNational || isAmerican ? { end, number: digits } : null;
}

/** Returns the length of a sticky pattern's match at `at`, or 0. */
function matchLength(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0].length ?? 0;
}
