import { isWordChar, visibleBefore } from './letters.ts';

/*
 * Finds code in a text: spans between backticks, and blocks between triple backticks. Markup, mentions and
 * links are ignored inside code, so every text parser uses this.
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
interface BacktickRun {
  readonly start: number;
  /** The offset from the start of its line. */
  readonly column: number;
  readonly length: number;
  /** The number of its line, and of the block quote that contains it (0 for none). */
  readonly line: number;
  readonly quote: number;
  /**
   * The indexes of the next run of the same length, and of the next that is at least as long. -1 if there is
   * none.
   */
  same: number;
  atLeast: number;
}

const MIN_FENCE_LENGTH = 3;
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
    const isFence = run.length >= MIN_FENCE_LENGTH;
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
function runsIn(text: string): readonly BacktickRun[] {
  const runs: BacktickRun[] = [];
  let offset = 0;
  let quotes = 0;
  let wasQuoted = false;
  for (const [line, lineText] of text.split('\n').entries()) {
    const isQuoted = lineText.startsWith('>') && QUOTED.test(lineText);
    if (isQuoted && !wasQuoted) quotes += 1;
    const quote = isQuoted ? quotes : 0;
    for (const { index, 0: run } of lineText.includes('`') ? lineText.matchAll(/`+/g) : [])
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
    offset += lineText.length + 1;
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
function inlineCodeBetween(text: string, run: BacktickRun, end: BacktickRun): Code | null {
  const from = run.start + run.length;
  const code = text.slice(from, end.start);
  const isInWord = isWordChar(visibleBefore(text, run.start));
  return run.line !== end.line || isInWord || code.trim() === ''
    ? null
    : { start: run.start, end: end.start + end.length, text: code, kind: 'code' };
}

/**
 * Returns the code between two fences. It is inline if it has no line break and shares its line with other
 * text.
 */
function blockBetween(text: string, run: BacktickRun, end: BacktickRun): Code | null {
  const crossesQuoteEnd = run.quote !== 0 && end.quote !== run.quote;
  const content = crossesQuoteEnd ? '' : text.slice(run.start + run.length, end.start);
  if (content.trim() === '') return null;
  const whole = { start: run.start, end: end.start + run.length };
  const isAlone = /^\n?$/.test(text.charAt(whole.start - 1)) && /^\n?$/.test(text.charAt(whole.end));
  if (!isAlone && !content.includes('\n')) return { ...whole, text: content, kind: 'code' };
  const code = withoutPrefixes(text, run, content.replace(LANGUAGE, ''));
  return { ...whole, text: code.replace(/\n$/, ''), kind: 'block' };
}

/** Strips the quote marker or list indentation from each line of a code block. */
function withoutPrefixes(text: string, run: BacktickRun, code: string): string {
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
