import { countBytes, countEntries } from '../../base/work.ts';
import { codeIn } from './code-spans.ts';
import { isWordChar, visibleBefore } from './letters.ts';
import { webAddressAt } from './links.ts';

/* Finds the `@name` mentions in a message. Only its prose counts, not code or URLs. */

const URL_START = /https?:\/\/|www\./gi;
/** Finding the code and URLs in a text takes this many times as long as reading it. */
const PARSING_PASSES = 3;

/**
 * Splits a text into parts that concatenate to it. Prose is at even indexes, and code and URLs are at odd
 * ones.
 */
export function splitProse(text: string): readonly string[] {
  countBytes(PARSING_PASSES * text.length);
  const codes = codeIn(text);
  const nonProse: { readonly start: number; readonly end: number }[] = [];
  // The index of the first code that is not in `nonProse` yet.
  let next = 0;
  for (const { index } of text.matchAll(URL_START)) {
    // Add the code that ends before this URL first, so that the ranges stay in order.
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
/** The work of making one variant of a name. */
const VARIANT_UNITS = 2;

/**
 * Yields every name that a text may mention, in lower case. Trailing dots and dashes may be part of a name,
 * so each variant is yielded.
 */
export function* mentionedNames(text: string): Iterable<string> {
  if (!text.includes('@')) return;
  for (const [, typed = ''] of text.matchAll(MENTION)) {
    let name = typed.slice(0, LONGEST_NAME).toLowerCase();
    yield name;
    while (name.endsWith('.') || name.endsWith('-')) {
      countEntries(VARIANT_UNITS);
      name = name.slice(0, -1);
      yield name;
    }
  }
}

/**
 * Returns a test for whether a text mentions this account, by `@name`, or by `@all` unless it is a bot. A
 * name continues through letters, digits and `_`, and through `.` and `-` between those. Mentions in code and
 * URLs do not count.
 */
export function mentionMatcher(name: string, isBot = false): (text: string) => boolean {
  const names = [name.toLowerCase(), ...(isBot ? [] : ['all'])];
  const hasMention = (text: string): boolean => {
    for (const [, typed = ''] of text.matchAll(MENTION)) {
      const word = typed.toLowerCase();
      if (names.some((own) => word.startsWith(own) && !/\w/.test(word.slice(own.length)))) return true;
    }
    return false;
  };
  return (text) => {
    if (!text.includes('@') || !hasMention(text)) return false;
    // Fast path, because nearly every text has no code or URL.
    if (!/`|:\/\/|www\./i.test(text)) return true;
    return splitProse(text).some((part, index) => index % 2 === 0 && hasMention(part));
  };
}

/**
 * Whether the text mentions this account, or everyone. `@all` does not include bots, which pass
 * `{ all: false }`.
 */
export const mentions = (text: string, name: string, { all = true }: MentionOptions = {}): boolean =>
  mentionMatcher(name, !all)(text);

export interface MentionOptions {
  /** Whether `@all` counts. */
  readonly all?: boolean;
}

/**
 * The text that the web client sends for `@here`. Every client and node reads it as `@all`, but it causes no
 * email or push notification.
 */
export const HERE = '@all (here)';

export const withoutHere = (text: string): string => text.replaceAll(HERE, ' ');
