import { codeIn } from '../chat/text/code-spans.ts';

/*
 * Distinguishes prose from code and URLs in a Markdown text, so that an import rewrites mentions and emoji
 * names only in prose. It recognizes more forms than Conclave's own markup. In doubt it chooses code, because
 * an unconverted `:tada:` does less harm than a rewritten command.
 */

/**
 * Matches a line that opens a code block. Group 1 has any quote markers, indentation and list marker, and
 * group 2 the fence. Backticks that close on the same line are a code span instead.
 */
const OPENING_FENCE = /^([\s>]*(?:(?:[-*+]|\d+[.)]) +)?)(`{3,}(?![^`]*`)|~{3,})/;
/** Matches a line of only tildes. Group 1 has the quote markers and indentation, and group 2 the tildes. */
const CLOSING_TILDES = /^([\s>]*)(~+)\s*$/;
/** How much further than its opening fence a closing fence may be indented. */
const MAX_FENCE_INDENT = 3;
const QUOTE_MARKERS = /^(?: {0,3}> ?)+/;
const INDENTED = /^(?: {4}| {0,3}\t)/;
const LIST_ITEM = /^\s*(?:[-*+]|\d+[.)])\s/;
/**
 * Matches an inline code span: exactly one or two backticks, a text, and exactly as many backticks again. The
 * text can continue on the next line, but not in the next paragraph.
 */
const CODE_SPAN = /(?<!`)(`{1,2})(?!`)(?:[^\n]|\n(?!\n))*?(?<!`)\1(?!`)/g;
/**
 * Matches a URL or a link target to its end, starting at what identifies it: `://`, `www.`, `mailto:`, `](`
 * or `x.com/`.
 */
const URL_REST = /(?::\/\/|\bwww\.|\bmailto:|\]\(|\w\.[a-z]{2,24}\/)[^\s`]*/gi;

/** Returns a test for whether the character at an index of the text is outside code and URLs. */
export function proseTest(text: string): (index: number) => boolean {
  const withoutBlocks = blankCodeBlocks(text);
  const isVerbatim = new Uint8Array(text.length);

  // Mark what Conclave's own markup treats as code, and then Markdown's code spans and the URLs.
  for (const { start, end } of codeIn(withoutBlocks)) isVerbatim.fill(1, start, end);
  for (const { 0: match, index } of [
    ...withoutBlocks.matchAll(CODE_SPAN),
    ...withoutBlocks.matchAll(URL_REST),
  ])
    isVerbatim.fill(1, index, index + match.length);

  // Code blocks have become line breaks.
  return (index) => withoutBlocks[index] !== '\n' && isVerbatim[index] === 0;
}

/**
 * Replaces each character of fenced and indented code by a line break, so that offsets stay the same. An
 * unclosed fence runs to the end. An indented list item within a list is not code.
 */
function blankCodeBlocks(text: string): string {
  let openFence: RegExpExecArray | null = null;
  let isInList = false;

  // This is called for each line in order, and keeps the two variables above up to date.
  const isCode = (line: string): boolean => {
    if (openFence !== null) {
      if (closesFence(line, openFence)) openFence = null;
      return true;
    }

    const content = line.replace(QUOTE_MARKERS, '');
    const isIndented = INDENTED.test(content);
    const isItem = LIST_ITEM.test(content);

    // A line without indentation begins or ends a list.
    if (!isIndented && content.trim() !== '') isInList = isItem;

    // Outside a list, an indented line is code by itself, so a fence in it opens no block.
    if (isIndented && !isInList) return true;

    openFence = OPENING_FENCE.exec(line);
    if (openFence !== null) return true;

    // Within a list, an indented line is code too, unless it is an item of a nested list.
    return isIndented && !isItem;
  };

  return text.replaceAll(/[^\n]+/g, (line) => (isCode(line) ? '\n'.repeat(line.length) : line));
}

/**
 * Whether this line closes the fence. Backticks may close it at the end of a line of code. Tildes need their
 * own line, because compilers underline with them.
 */
function closesFence(line: string, [, prefix = '', fence = '']: RegExpExecArray): boolean {
  if (fence.startsWith('`')) return line.trimEnd().endsWith(fence);
  const [, indent = '', tildes = ''] = CLOSING_TILDES.exec(line) ?? [];
  return tildes.length >= fence.length && indent.length <= prefix.length + MAX_FENCE_INDENT;
}
