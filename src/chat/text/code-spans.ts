import { isLanguage } from './languages.ts';
import { isWordChar, visibleBefore } from './letters.ts';

/*
 * Finds code in a message: inline spans between backticks, and blocks between fences (three or more
 * backticks). Markup, mentions and links are ignored inside code, so every text parser uses this.
 *
 * It first lists all runs of backticks, each with the later run that could close it. Then it pairs them from
 * left to right, in linear time.
 */

/** A code span or block. The range includes the backticks. */
export interface Code {
  readonly start: number;
  readonly end: number;
  /** The code without the backticks. */
  readonly text: string;
  /** `code` is inline, and `block` has lines of its own. */
  readonly kind: 'code' | 'block';
  /** The language that is named after a block's opening fence, such as `js`. */
  readonly language?: string;
}

/** A run of consecutive backticks. */
interface BacktickRun {
  readonly start: number;
  /** The offset from the start of its line. */
  readonly column: number;
  readonly length: number;
  /** The number of its line. */
  readonly line: number;
  /** The number of the block quote that contains it, from 1. It is 0 outside quotes. */
  readonly quote: number;
  /** The index of the next run of the same length, which closes inline code, or `NO_RUN`. */
  nextSameLength: number;
  /** The index of the next run that is at least as long, which closes a block, or `NO_RUN`. */
  nextAtLeastAsLong: number;
}

/** An index at which no list of runs has an element. */
const NO_RUN = -1;
const MIN_FENCE_LENGTH = 3;
const QUOTED = /^>(?: |$)/;
/** What may precede a fence on its line: spaces and a list marker. */
const INDENT = /^ *(?:(?:[-*•]|\d+[.)]) +)?$/;
const MAX_INDENT = 12;
/** Matches a line that has a fence and at most one word. */
const FENCE_LINE = /^```([^\s`]*)$(\n?)/gm;

/** After an opening fence, a language such as `js` is not part of the code. Any other word is. */
const isEmptyOrLanguage = (afterFence: string): boolean => afterFence === '' || isLanguage(afterFence);

/** Removes the fences of blocks and their languages, unless nothing else would remain. */
export function withoutFences(text: string): string {
  if (!text.includes('```')) return text;

  const rest = text.replace(FENCE_LINE, (_, word: string, end: string) =>
    isEmptyOrLanguage(word) ? '' : word + end,
  );
  return /\S/.test(rest) ? rest : text;
}

/** Returns all code in a text, in order. */
export function codeIn(text: string): readonly Code[] {
  if (!text.includes('`')) return [];

  const runs = runsIn(text);
  linkToClosers(runs);

  const found: Code[] = [];
  for (let at = 0; at < runs.length; at += 1) {
    const run = runs[at];
    if (run === undefined) break;

    const isFence = run.length >= MIN_FENCE_LENGTH;
    const closerIndex = isFence ? run.nextAtLeastAsLong : run.nextSameLength;
    const closer = runs[closerIndex];
    if (closer === undefined) continue;

    const code = isFence ? blockBetween(text, run, closer) : inlineCodeBetween(text, run, closer);
    if (code === null) continue;
    found.push(code);
    at = closerIndex;
  }
  return found;
}

/** Finds all runs of backticks. They are not linked yet. */
function runsIn(text: string): readonly BacktickRun[] {
  const runs: BacktickRun[] = [];
  let offset = 0;
  let quoteCount = 0;
  let wasQuoted = false;

  for (const [line, lineText] of text.split('\n').entries()) {
    // Consecutive quoted lines form one quote.
    const isQuoted = lineText.startsWith('>') && QUOTED.test(lineText);
    if (isQuoted && !wasQuoted) quoteCount += 1;
    const quote = isQuoted ? quoteCount : 0;

    for (let column = lineText.indexOf('`'); column !== -1;) {
      let length = 1;
      while (lineText[column + length] === '`') length += 1;
      runs.push({
        start: offset + column,
        column,
        length,
        line,
        quote,
        nextSameLength: NO_RUN,
        nextAtLeastAsLong: NO_RUN,
      });
      column = lineText.indexOf('`', column + length);
    }

    wasQuoted = isQuoted;
    offset += lineText.length + 1;
  }
  return runs;
}

/** Links each run to the later runs that could close it. It walks backwards, so that those are known. */
function linkToClosers(runs: readonly BacktickRun[]): void {
  const nearestByLength = new Map<number, number>();
  /**
   * A stack of the indexes of later runs, with the nearest on top. No run is longer than the one below it.
   */
  const longer: number[] = [];
  const lengthOnTop = (): number => runs[longer.at(-1) ?? NO_RUN]?.length ?? Infinity;

  for (let at = runs.length - 1; at >= 0; at -= 1) {
    const run = runs[at];
    if (run === undefined) break;

    run.nextSameLength = nearestByLength.get(run.length) ?? NO_RUN;
    nearestByLength.set(run.length, at);

    // Shorter runs leave the stack for good: for any earlier run that they could close, this one is nearer.
    while (lengthOnTop() < run.length) longer.pop();
    run.nextAtLeastAsLong = longer.at(-1) ?? NO_RUN;
    longer.push(at);
  }
}

/** Returns the inline code between two runs. A backtick within a word counts as an apostrophe. */
function inlineCodeBetween(text: string, opener: BacktickRun, closer: BacktickRun): Code | null {
  if (opener.line !== closer.line) return null;

  const from = opener.start + opener.length;
  const code = text.slice(from, closer.start);
  const isInWord = isWordChar(visibleBefore(text, opener.start));
  return isInWord || code.trim() === ''
    ? null
    : { start: opener.start, end: closer.start + closer.length, text: code, kind: 'code' };
}

/**
 * Returns the code between two fences. It is inline if it has no line break and shares its line with other
 * text.
 */
function blockBetween(text: string, opener: BacktickRun, closer: BacktickRun): Code | null {
  const crossesQuoteEnd = opener.quote !== 0 && closer.quote !== opener.quote;
  if (crossesQuoteEnd) return null;

  const content = text.slice(opener.start + opener.length, closer.start);
  if (content.trim() === '') return null;

  const whole = { start: opener.start, end: closer.start + opener.length };
  const fillsLine = isLineEdge(text.charAt(whole.start - 1)) && isLineEdge(text.charAt(whole.end));
  if (!fillsLine && !content.includes('\n')) return { ...whole, text: content, kind: 'code' };

  const [firstLine = ''] = content.split('\n', 1);
  const hidesFirstLine = firstLine !== content && isEmptyOrLanguage(firstLine);
  const language = hidesFirstLine ? firstLine : '';
  const code = withoutPrefixes(text, opener, hidesFirstLine ? content.slice(firstLine.length + 1) : content);
  return { ...whole, text: code.replace(/\n$/, ''), kind: 'block', ...(language !== '' && { language }) };
}

/** `charAt` returns '' beyond either end of the text. */
const isLineEdge = (char: string): boolean => char === '\n' || char === '';

/** Strips the quote marker or list indentation from each line of a code block. */
function withoutPrefixes(text: string, opener: BacktickRun, code: string): string {
  if (opener.quote !== 0) return code.replaceAll(/^> ?/gm, '');

  // Code in a list item is indented like its fence. Each line loses at most that much.
  const before = opener.column > MAX_INDENT ? '' : text.slice(opener.start - opener.column, opener.start);
  const indent = INDENT.test(before) ? before.length : 0;
  if (indent === 0) return code;
  return code
    .split('\n')
    .map((line) => line.slice(Math.min(indent, line.length - line.trimStart().length)))
    .join('\n');
}
