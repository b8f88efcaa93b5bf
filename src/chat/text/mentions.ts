import { countBytes, countEntries } from '../../base/work.ts';
import { codeIn } from './code-spans.ts';
import { ALPHABETS, CONTINUES_WORD, isWordChar, visibleBefore } from './letters.ts';
import { webAddressAt, type Span } from './links.ts';

/*
 * The tokenizer for `@name` mentions, which nodes and all clients share. Only a message's prose counts, not
 * code or URLs. docs/reference/protocol.md has the same rule as one pattern.
 */

const URL_START = /https?:\/\/|www\./gi;
/**
 * Finding the code and URLs in a text takes this many times as long as reading it. `countBytes` and
 * `countEntries` add such work to a counter, by which a long query knows when to yield.
 */
const PARSING_PASSES = 3;

/**
 * Splits a text into parts that concatenate to it. Prose is at even indexes, and code and URLs are at odd
 * ones.
 */
export function splitProse(text: string): readonly string[] {
  countBytes(PARSING_PASSES * text.length);

  const parts: string[] = [];
  let from = 0;
  for (const { start, end } of codeAndUrlsIn(text)) {
    parts.push(text.slice(from, start), text.slice(start, end));
    from = end;
  }
  return [...parts, text.slice(from)];
}

/** The ranges of a text that are code or URLs, in order. */
function codeAndUrlsIn(text: string): readonly Span[] {
  const codes = codeIn(text);
  const nonProse: Span[] = [];
  // The index of the first code that is not in `nonProse` yet.
  let next = 0;

  for (const { index } of text.matchAll(URL_START)) {
    // Add the code that ends before this URL first, so that the ranges stay in order.
    for (let code = codes[next]; code !== undefined && code.end <= index; code = codes[next]) {
      nonProse.push(code);
      next += 1;
    }

    const isInsideUrl = index < (nonProse.at(-1)?.end ?? 0);
    const isInsideCode = index > (codes[next]?.start ?? Infinity);
    if (isInsideUrl || isInsideCode || isWordChar(visibleBefore(text, index))) continue;

    const address = webAddressAt(text, index);
    if (address !== null) nonProse.push({ start: index, end: address.end });
  }

  return [...nonProse, ...codes.slice(next)];
}

/** Returns a test for whether an offset is outside code and URLs. The offsets must be passed in order. */
export function proseCursor(text: string): (offset: number) => boolean {
  // Fast path, because nearly every text has no code or URL.
  const parts = /`|:\/\/|www\./i.test(text) ? splitProse(text) : [text];
  let next = 0;
  let end = 0;
  return (offset) => {
    // Advance until the offset is in `parts[next - 1]`, which ends at `end`. Prose has the even indexes, so
    // that part is prose if `next` is odd.
    while (end <= offset && next < parts.length) end += parts[next++]?.length ?? 0;
    return next % 2 === 1;
  };
}

/** A character of a word, of a host name, or of the part of an email address before its `@`. */
const WORD_PART = String.raw`[\w.\p{M}${ALPHABETS}-]`;
/** One or two letters before a slash, as in `w/` and `cc/`. */
const ABBREVIATION = String.raw`(?<!\/|${WORD_PART})[a-zA-Z]{1,2}`;
/**
 * The pattern for an `@` that can begin a mention. Its lookbehind rejects three cases, in this order:
 * - The `@` follows an ASCII letter, a digit, `_`, `.` or `-`, as in `ann@example.com`.
 * - It follows a letter of an alphabet, as in `josé@example.com`, perhaps with combining marks. Such a mark
 *   counts only on a letter, because emoji end with marks too.
 * - It follows a word and a slash, as in the path `example.com/@ann`. That word must be neither a mention nor
 *   an abbreviation, so `@ann/@bob` and `w/@ann` are no paths.
 */
export const MENTION_START = String.raw`@(?<![\w.-]@|[${ALPHABETS}]\p{M}*@|(?<!@|${WORD_PART})${WORD_PART}+(?<!${ABBREVIATION})\/@)`;
/** The pattern for the end of a mention. Neither a word nor a path continues there. */
export const MENTION_END = `(?![./-]*${CONTINUES_WORD})`;
/**
 * Matches a mention, and captures the name. `(?![\w.-])` makes the name take all its characters. If the end
 * does not fit, each shorter name then fails in one step, which keeps the search linear.
 */
const MENTIONS = new RegExp(String.raw`${MENTION_START}([\w.-]+)(?![\w.-])${MENTION_END}`, 'gu');
const MENTION_AT_OFFSET = new RegExp(MENTIONS, 'uy');

export interface Mention {
  /** The offset of the `@`. */
  readonly start: number;
  /** The name as it was typed, without trailing dots and dashes. */
  readonly name: string;
  /**
   * The name with its trailing dots and dashes. They are usually punctuation, but an account may have them.
   */
  readonly typed: string;
}

function toMention({ index: start, 1: typed = '' }: RegExpExecArray): Mention {
  let end = typed.length;
  while (typed[end - 1] === '.' || typed[end - 1] === '-') end -= 1;
  return { start, name: typed.slice(0, end), typed };
}

/** Returns the mention that begins at this offset of a prose text, or null. */
export function mentionAt(text: string, offset: number): Mention | null {
  MENTION_AT_OFFSET.lastIndex = offset;
  const found = MENTION_AT_OFFSET.exec(text);
  return found === null ? null : toMention(found);
}

/** Returns the mentions in a text's prose, in order. */
export function mentionsIn(text: string): readonly Mention[] {
  const found = text.includes('@') ? Array.from(text.matchAll(MENTIONS), toMention) : [];
  if (found.length === 0) return found;

  const isProse = proseCursor(text);
  return found.filter(({ start }) => isProse(start));
}

/**
 * Replaces the mentions in a text's prose. `replace` returns the text for the `@` and the name, or undefined
 * to leave them unchanged.
 */
export function replaceMentions(text: string, replace: (mention: Mention) => string | undefined): string {
  let isProse: ((offset: number) => boolean) | undefined;
  return text.replaceAll(MENTIONS, (whole, _, start: number) => {
    isProse ??= proseCursor(text);
    const mention = isProse(start) ? mentionAt(text, start) : null;
    if (mention === null || mention.name === '') return whole;

    const replacement = replace(mention);
    if (replacement === undefined) return whole;

    const trailingPunctuation = whole.slice(`@${mention.name}`.length);
    return replacement + trailingPunctuation;
  });
}

const LONGEST_NAME = 32;
/** The work of making one variant of a name. */
const VARIANT_UNITS = 2;

/**
 * Yields every name that a text may mention, in lower case, including those in code and URLs. Trailing dots
 * and dashes may be part of a name, so `@Ann..` yields `ann..`, `ann.` and `ann`.
 */
export function* mentionedNames(text: string): Iterable<string> {
  if (!text.includes('@')) return;
  for (const found of text.matchAll(MENTIONS)) {
    const { name, typed } = toMention(found);
    for (let length = Math.min(typed.length, LONGEST_NAME); length >= name.length; length -= 1) {
      if (length > name.length) countEntries(VARIANT_UNITS);
      yield typed.slice(0, length).toLowerCase();
    }
  }
}

/** A user group, as one account sees it. */
interface UserGroupMembership {
  readonly name: string;
  /** Only messages above this ID mention the account. Missing if it is no member. */
  readonly since?: number;
}

/** Whether a message mentions an account. Without the message's ID, no user group counts. */
export type MentionMatcher = (text: string, id?: number) => boolean;

/**
 * Returns a test for whether a message mentions this account: by `@name`, by `@all` unless it is a bot, or by
 * a user group that it had joined before. For an edited text, pass the ID of the message, not of the edit.
 */
export function mentionMatcher(
  account: string,
  isBot = false,
  userGroups: readonly UserGroupMembership[] = [],
): MentionMatcher {
  return (text, id = 0) => {
    if (!text.includes('@')) return false;

    const names = [account.toLowerCase(), ...(isBot ? [] : ['all'])];
    for (const { name, since = Infinity } of userGroups) if (id > since) names.push(name.toLowerCase());

    let isProse: ((offset: number) => boolean) | undefined;
    for (const found of text.matchAll(MENTIONS)) {
      const { start, name, typed } = toMention(found);
      // `@ann.` mentions both `ann` and `ann.`, so a name must cover `name`, and may extend into the rest of
      // `typed`.
      const lowered = typed.toLowerCase();
      if (!names.some((own) => own.length >= name.length && lowered.startsWith(own))) continue;
      isProse ??= proseCursor(text);
      if (isProse(start)) return true;
    }
    return false;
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
