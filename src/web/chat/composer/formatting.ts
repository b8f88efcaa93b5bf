/*
 * Computes the edits that add or remove markup around the selection. `format-bar.tsx` applies them.
 * A mark is what stands on each side of formatted words, such as `**`. Its sign is its character, here `*`.
 */

import { codeIn } from '../../../chat/text/code-spans.ts';
import { isUnspaced, isWordChar } from '../../../chat/text/letters.ts';

/** A field's text, and the range that is selected in it. */
export interface Selected {
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** Replaces the range from `start` to `end` with three texts, of which the middle one is then selected. */
export interface Replacement {
  readonly start: number;
  readonly end: number;
  readonly parts: readonly [before: string, selected: string, after: string];
}

/** What stands before the words of a line: spaces, and the markers of a quote or a list. */
const LINE_LEAD = /^\s*(?:> )?(?:[-*•] |\d{1,9}[.)] )?/;

/** Adds or removes a mark such as `**`. A mark ends with its line, so each selected line gets its own. */
export function toggleMark(selected: Selected, mark: string): Replacement {
  const { text } = selected;
  const sign = mark.charAt(0);

  // At the end of marked words, as after typing them, the caret steps out of the mark.
  const isCaret = selected.start === selected.end;
  const previous = text.charAt(selected.end - 1);
  const followsWord = previous.trim() !== '' && previous !== sign;
  const isAtClosingMark = isCaret && followsWord && isMarkAmong(signsAt(text, selected.end, sign), mark);
  if (isAtClosingMark) return { start: selected.end, end: selected.end + mark.length, parts: [mark, '', ''] };

  const { start, end } = withSigns(withWholeWords(selected), sign);
  const lines = text.slice(start, end).split('\n').map(splitLine);
  const filled = lines.filter(({ words }) => words !== '');
  const isMarked = filled.length > 0 && filled.every(({ words }) => hasMark(words, mark));

  const [first] = lines;
  if (first !== undefined && lines.length === 1) {
    const { lead, words, trail } = first;
    if (isMarked) return { start, end, parts: [lead, withoutMark(words, mark), trail] };

    // The selection leaves out the other marks, so that typing continues between them.
    const otherMarks = sign.repeat(signsAround(words, sign));
    const inner = words.slice(otherMarks.length, words.length - otherMarks.length);
    return { start, end, parts: [lead + mark + otherMarks, inner, otherMarks + mark + trail] };
  }

  // Several lines lose the mark if all have it. Otherwise those without it get it.
  const toggled = lines.map(({ lead, words, trail }) => {
    if (isMarked) return lead + withoutMark(words, mark) + trail;
    if (words === '' || hasMark(words, mark)) return lead + words + trail;
    return lead + mark + words + mark + trail;
  });
  return { start, end, parts: ['', toggled.join('\n'), ''] };
}

function splitLine(line: string): Readonly<Record<'lead' | 'words' | 'trail', string>> {
  const [lead = ''] = LINE_LEAD.exec(line) ?? [];
  const words = line.slice(lead.length).trimEnd();
  return { lead, words, trail: line.slice(lead.length + words.length) };
}

/** Extends a selection to the ends of its words, because a mark within a word is plain text. */
function withWholeWords({ text, start, end }: Selected): Selected {
  // Scripts without spaces, such as Chinese, have no ends of words to look for.
  const isLetterAt = (at: number): boolean => isWordChar(text.charAt(at)) && !isUnspaced(text.charAt(at));
  const isInWord = (at: number): boolean => isLetterAt(at - 1) && isLetterAt(at);

  let [from, to] = [start, end];
  while (isInWord(from)) from -= 1;
  while (isInWord(to)) to += 1;
  return { text, start: from, end: to };
}

/** Extends a selection over the signs, such as stars, that stand on both of its sides. */
function withSigns({ text, start, end }: Selected, sign: string): Selected {
  let count = 0;
  while (text[start - count - 1] === sign && text[end + count] === sign) count += 1;
  return { text, start: start - count, end: end + count };
}

/** Counts the signs that a text has at both of its ends. */
function signsAround(words: string, sign: string): number {
  let count = 0;
  while (2 * count + 1 < words.length && words[count] === sign && words.at(-count - 1) === sign) count += 1;
  return count;
}

/** Counts the signs that follow an offset. */
function signsAt(text: string, offset: number, sign: string): number {
  let count = 0;
  while (text[offset + count] === sign) count += 1;
  return count;
}

/** Whether a run of this many signs includes a mark. One star is italic, two are bold, and three are both. */
const isMarkAmong = (count: number, mark: string): boolean =>
  mark === '*' ? count % 2 === 1 : count >= mark.length;

const hasMark = (words: string, mark: string): boolean =>
  isMarkAmong(signsAround(words, mark.charAt(0)), mark);

const SINGLE_STAR = /(?<!\*)\*(?!\*)/g;

/** Removes a mark from both ends, and from between several marked spans, as in `**a** and **b**`. */
const withoutMark = (words: string, mark: string): string =>
  words.slice(mark.length, -mark.length).replaceAll(mark === '*' ? SINGLE_STAR : mark, '');

/** Adds or removes a marker such as `> ` at the start of each selected line. */
export function togglePrefix({ text, start: from, end: to }: Selected, prefix: string): Replacement {
  const start = text.slice(0, from).lastIndexOf('\n') + 1;
  // A selection that ends with a line break does not include the next line.
  const lastAt = to > from && text[to - 1] === '\n' ? to - 1 : to;
  const end = `${text}\n`.indexOf('\n', lastAt);

  const lines = text.slice(start, end).split('\n');
  const hasPrefix = lines.every((line) => line.startsWith(prefix));
  const bare = lines.map((line) => (line.startsWith(prefix) ? line.slice(prefix.length) : line));
  const toggled = bare.map((line) => (hasPrefix ? line : prefix + line)).join('\n');
  return { start, end, parts: from === to ? [toggled, '', ''] : ['', toggled, ''] };
}

const FENCE = '```';

/** Puts the selection between fences, or removes those of the block that it is in. */
export function toggleBlock({ text, start, end }: Selected): Replacement {
  const block = codeIn(text).find((code) => code.kind === 'block' && code.start <= start && end <= code.end);
  if (block !== undefined) return { start: block.start, end: block.end, parts: ['', block.text, ''] };

  // The parser does not count fences around nothing as a block.
  const code = text.slice(start, end);
  const isInEmptyBlock =
    code === '' && text.endsWith(`${FENCE}\n`, start) && text.startsWith(`\n${FENCE}`, end);
  if (isInEmptyBlock)
    return { start: start - FENCE.length - 1, end: end + FENCE.length + 1, parts: ['', '', ''] };

  // Each fence gets a line of its own.
  const breakAt = (at: number): string => ((text[at] ?? '\n') === '\n' ? '' : '\n');
  return { start, end, parts: [`${breakAt(start - 1)}${FENCE}\n`, code, `\n${FENCE}${breakAt(end)}`] };
}

/** A link with a label, which it captures. Neither part has a bracket, which keeps the search linear. */
const LINK = /\[([^[\]\n]*)\]\(http[^\s()[\]]*\)/g;

/** Makes the selection a link, and selects the part that is left to type. In a link, it leaves the label. */
export function toggleLink({ text, start, end }: Selected): Replacement {
  for (const { index, 0: link, 1: label = '' } of text.matchAll(LINK))
    if (index <= start && end <= index + link.length)
      return { start: index, end: index + link.length, parts: ['', label, ''] };

  const { lead, words, trail } = splitLine(text.slice(start, end));
  const isAddress = /^https?:\/\/\S+$/.test(words);
  if (isAddress || words === '')
    return { start, end, parts: [`${lead}[`, '', `](${words || 'https://'})${trail}`] };
  return { start, end, parts: [`${lead}[${words}](`, 'https://', `)${trail}`] };
}
