/*
 * Parses a text with Slack's markup, which Slack calls mrkdwn, into lines of spans.
 *
 * It first finds the atoms, inside which no mark counts: code, references and emoji names. Then it finds the
 * marks in what is left, and last the quotes.
 *
 * A "mark" is the `*`, `_` or `~` around styled text. A "reference" is a link or a name in angle brackets,
 * such as `<@U1>`. `reading.syntax` says whose marks count: Slack's (`slack`), Markdown's (`markdown` and
 * `mattermost`), or both (`mixed`).
 */

import { LITERAL_MARK } from '../literal-mark.ts';
import { codeRangesIn, codeSpan } from './code.ts';
import { withEmoji, type Reading } from './dialects.ts';
import { markPairsIn, type MarkPair } from './marks.ts';
import { REFERENCE, referenceSpan, unescaped } from './references.ts';
import { linesOf, literal, type Line, type Span, type Style } from './spans.ts';

/** A range of the text that is one span. */
interface Atom {
  readonly start: number;
  readonly end: number;
  readonly span: Span;
  /** The character that stands for it in the search for marks. */
  readonly mask: string;
}

const ATOM_MASK = '\0';
/** An emoji differs from other atoms, because a style may begin and end right beside it. */
const EMOJI_MASK = '☀';

/** A URL without angle brackets. Slack adds those, but programs often do not. */
const BARE_URL = /https?:\/\/[^\s<>\0]*/gi;
/** Matches `:tada:` or `:wave::skin-tone-3:`, and captures what is between the outer colons. */
const EMOJI_NAME = /:([a-z0-9_+'-]{1,100}(?:::skin-tone-[2-6](?:-[2-6])?)?):/g;

/** Matches what every atom, mark and quote needs. */
const SIGN = /[`<>:*_~&]/;

export function parseMrkdwn(text: string, reading: Reading): readonly Line[] {
  const trimmed = text.trim();
  if (trimmed === '') return [];
  if (!SIGN.test(trimmed)) return linesOf([textSpan(trimmed, [], reading)]);

  const lines = linesOf(spansIn(trimmed, reading));
  return reading.hasMarks && reading.syntax !== 'markdown' ? withQuotes(lines, reading) : lines;
}

function spansIn(text: string, reading: Reading): readonly Span[] {
  // Each step sees the text with the earlier atoms masked. A mask has the length of what it hides.
  const codes = codeRangesIn(text, reading).map((range) => ({
    start: range.start,
    end: range.end,
    span: codeSpan(text, range, reading),
    mask: ATOM_MASK,
  }));
  const withoutCode = masked(text, codes);
  const references = reading.syntax === 'markdown' ? [] : referencesIn(withoutCode, reading);
  const prose = withoutUrls(masked(withoutCode, references));
  const emoji = emojiIn(prose, reading);

  // The marker of a quote is like a space to the mark that follows it.
  const allMasked = masked(prose, emoji).replaceAll(/^(?:&gt;|>){1,3}/gm, (marker) =>
    ' '.repeat(marker.length),
  );
  const pairs = reading.hasMarks
    ? [...markPairsIn(allMasked)].filter((pair) => becomesStyle(pair, text, reading))
    : [];

  const atoms = [...codes, ...references, ...emoji];
  return assemble(text, atoms, pairs, reading);
}

function masked(text: string, atoms: readonly Atom[]): string {
  let result = '';
  for (const { start, end, mask } of atoms)
    result += text.slice(result.length, start) + mask.repeat(end - start);
  return result + text.slice(result.length);
}

function referencesIn(text: string, reading: Reading): readonly Atom[] {
  if (!text.includes('<')) return [];

  // A label has no angle brackets, and so no further reference.
  const parseLabel = (label: string): readonly Span[] => spansIn(label, reading);

  return [...text.matchAll(REFERENCE)]
    .filter(([all]) => !all.includes(ATOM_MASK))
    .map(({ index, 0: all, 1: inside = '' }) => ({
      start: index,
      end: index + all.length,
      span: referenceSpan(inside, reading, parseLabel),
      mask: ATOM_MASK,
    }));
}

/** Masks bare URLs, apart from the marks and the punctuation at their end. */
const withoutUrls = (text: string): string =>
  text.replaceAll(BARE_URL, (url) => {
    let end = url.length;
    while ('*_~.,;:!?)'.includes(url.charAt(end - 1))) end -= 1;
    return ATOM_MASK.repeat(end) + url.slice(end);
  });

/** In what Slack has stored, a code counts even within a word. `textSpan` converts those of programs. */
function emojiIn(text: string, { names, syntax }: Reading): readonly Atom[] {
  if (syntax !== 'slack' || !text.includes(':')) return [];
  return [...text.matchAll(EMOJI_NAME)].flatMap(({ index, 0: all, 1: name = '' }) => {
    const emoji = names.emoji?.(name);
    if (emoji === undefined) return [];
    return { start: index, end: index + all.length, span: literal(emoji), mask: EMOJI_MASK };
  });
}

/**
 * Whether a pair of marks becomes a style, instead of staying in the text. Where Markdown counts, `_a_` can
 * stay, because it is italic there too. `_<@U1>_` cannot, because `_@ann_` would name somebody else.
 */
function becomesStyle({ style, opener, closer }: MarkPair, text: string, { syntax }: Reading): boolean {
  if (syntax === 'slack') return true;
  if (syntax === 'markdown') return false;
  if (style === 'italic') return text.slice(opener, closer).includes('<');

  // `*a*` and `~a~` have Slack's meaning, except in Mattermost.
  return syntax === 'mixed';
}

/** Walks through the text, and makes a span of each atom, and of the text between atoms and marks. */
function assemble(
  text: string,
  atoms: readonly Atom[],
  pairs: readonly MarkPair[],
  reading: Reading,
): readonly Span[] {
  const marks = pairs.flatMap(({ style, opener, closer }) =>
    [opener, closer].map((start) => ({ start, end: start + 1, style })),
  );
  const steps = [...atoms, ...marks].sort((a, b) => a.start - b.start);

  const spans: Span[] = [];
  let styles: readonly Style[] = [];
  let from = 0;
  const addTextUpTo = (end: number): void => {
    if (end > from) spans.push(textSpan(text.slice(from, end), styles, reading));
  };

  for (const step of steps) {
    addTextUpTo(step.start);
    from = step.end;
    if ('span' in step) spans.push({ ...step.span, styles });
    else styles = toggled(styles, step.style);
  }
  addTextUpTo(text.length);
  return spans;
}

function textSpan(typed: string, styles: readonly Style[], reading: Reading): Span {
  const { syntax, hasMarks, hasTypedMentions, names } = reading;

  // A sender who escapes `<@ann>` is quoting it.
  const guarded = hasTypedMentions ? typed.replaceAll('&lt;@', `$&${LITERAL_MARK}`) : typed;
  const text = syntax === 'markdown' ? guarded : unescaped(guarded);
  return {
    kind: 'text',
    text: syntax === 'slack' ? text : withEmoji(text, names),
    isMarkdown: hasMarks && syntax !== 'slack',
    hasMentions: hasTypedMentions,
    styles,
  };
}

/** A mark ends its style if that is active, and otherwise begins it. */
const toggled = (styles: readonly Style[], style: Style): readonly Style[] =>
  styles.includes(style) ? styles.filter((it) => it !== style) : [...styles, style];

/**
 * Finds the quoted lines. Slack needs no space after the `>`, and `>>>` quotes the rest of the text. From a
 * program, `>>>` and `>=` are more likely a prompt and a comparison.
 */
function withQuotes(lines: readonly Line[], { syntax }: Reading): readonly Line[] {
  const marker = syntax === 'slack' ? /^(?:>>>|>) ?/ : /^>(?![>=]) ?/;
  let isRestQuoted = false;

  return lines.map(({ spans }) => {
    const [first, ...others] = spans;
    if (first?.kind !== 'text' || isRestQuoted) return { spans, isQuoted: isRestQuoted };

    const [found = ''] = marker.exec(first.text) ?? [];
    if (found === '') return { spans, isQuoted: false };

    // Markdown's code has the marker on each of its lines already.
    const hasCodeBlock = others.some((span) => span.kind === 'markdown-code' && span.text.includes('\n'));
    if (hasCodeBlock) return { spans, isQuoted: false };

    isRestQuoted = found.startsWith('>>>');
    const text = first.text.slice(found.length);
    return { spans: text === '' ? others : [{ ...first, text }, ...others], isQuoted: true };
  });
}
