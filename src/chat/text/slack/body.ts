/*
 * Chooses between a message's `text` and its `blocks`. The two often have the same content, which should
 * appear once. The blocks are preferred, because Slack then shows `text` only in notifications.
 */

import { isWordChar, visibleAfter, visibleBefore } from '../letters.ts';
import { wordsOf, type Line } from './spans.ts';
import { namesIn } from './unconverted.ts';

/** The placeholder that Slack puts in `text` if a message has only blocks. */
const STUB_TEXT = /^This (?:content|message) (?:can.t be displayed|contains interactive elements)\.?$/;
/** Matches what Slack adds when it generates a text from blocks: list numbers and the names of controls. */
const GENERATED = /^ {0,24}\w{1,4}\. |\bbutton\b|\bwith interactive elements\b/gm;
/** The longest `text` that Slack recommends. A post has this much room beside its blocks and attachments. */
const MAX_SUMMARY_LENGTH = 4_000;

/** The blocks, preceded by the text if it has a line that they lack. */
export function postedBody(text: readonly Line[], blocks: readonly Line[]): readonly Line[] {
  if (blocks.length === 0) return text;
  return addsNothing(text, blocks) ? blocks : [...text, ...blocks];
}

/**
 * Like `postedBody`, but a long text beside blocks is returned as `trailer`, which follows the attachments.
 * Slack does not display that text, so it must not push the rest beyond the length of a post.
 */
export function liveBody(text: readonly Line[], blocks: readonly Line[]): Body {
  const isLong = blocks.length > 0 && plainTextOf(text).length > MAX_SUMMARY_LENGTH;
  if (!isLong) return { body: postedBody(text, blocks), trailer: [] };
  return { body: blocks, trailer: addsNothing(text, blocks) ? [] : text };
}

export interface Body {
  readonly body: readonly Line[];
  readonly trailer: readonly Line[];
}

function addsNothing(text: readonly Line[], blocks: readonly Line[]): boolean {
  const withoutMarks = (line: Line): string => wordsOf(line.spans).replaceAll(/[*_~`\s]/g, '');
  const known = new Set(blocks.map(withoutMarks));
  const addsMention = newMentionTest(blocks);
  return text.every(
    (line) => (known.has(withoutMarks(line)) && !addsMention(line)) || STUB_TEXT.test(wordsOf(line.spans)),
  );
}

/**
 * Returns a test for whether a line has a reference, such as `<!channel>`, that the `known` lines lack. They
 * may have the same words as plain text, which notifies nobody.
 */
export function newMentionTest(known: readonly Line[]): (line: Line) => boolean {
  // Few repeated lines have a reference, so the known lines are searched only when one does.
  let knownNames: ReadonlySet<string> | undefined;

  return ({ spans }) =>
    spans.some((span) => {
      if (span.kind !== 'name' || !span.text.startsWith('@')) return false;
      knownNames ??= new Set(namesIn(known.flatMap((line) => line.spans)));
      return !knownNames.has(span.text);
    });
}

/**
 * Like `postedBody`, for a message that Slack has stored. Slack generates `text` from the blocks, or
 * `rich_text` blocks from the text.
 */
export function exportedBody(
  text: readonly Line[],
  blocks: readonly Line[],
  { isRichText, isByPerson }: { readonly isRichText: boolean; readonly isByPerson: boolean },
): readonly Line[] {
  if (text.length === 0 || blocks.length === 0) return postedBody(text, blocks);
  const plainText = plainTextOf(text);
  const plainBlocks = plainTextOf(blocks);
  if (STUB_TEXT.test(plainText)) return blocks;

  // Most messages are the same in both, and need no comparison of words.
  if (plainText === plainBlocks && !blocks.some(hasStyleInWord)) return blocks;
  const textWords = wordsIn(plainText);
  const blockWords = wordsIn(plainBlocks);

  // Rich text is preferred, because only it shows whether `*a*` is bold or has two typed stars. But it may
  // lack something: the name of a user group, or the underscores that Slack's editor took for a style in
  // `_row_id`.
  const lacksNothing = isSubsequence(textWords.join(''), blockWords.join('')) && !blocks.some(hasStyleInWord);
  if (isRichText && lacksNothing) return blocks;

  // The rich text lacks something. A person's `text` can stand in if it is the same message, and not a
  // placeholder in their language. A bot's may be only a summary, and must have all the words.
  if (isRichText && (containsAll(textWords, blockWords) || (isByPerson && hasProseOf(blocks, plainText))))
    return text;

  // If both have the same words, the text adds nothing.
  const areAlike = containsAll(textWords, blockWords) && containsAll(blockWords, textWords);
  return areAlike ? blocks : postedBody(text, blocks);
}

/** Whether the text has the letters of the blocks' prose. Names and emoji are spelled differently. */
function hasProseOf(blocks: readonly Line[], text: string): boolean {
  const prose = blocks
    .flatMap(({ spans }) => spans)
    .filter((span) =>
      span.kind === 'text' ? !/^[@#:]\S*$/.test(span.text) : span.kind === 'code' || span.kind === 'block',
    );
  const letters = wordsOf(prose).replaceAll(/\P{L}/gu, '');
  return isSubsequence(letters, text);
}

/** Whether a style begins or ends between two letters, where the chat cannot show it. */
const hasStyleInWord = ({ spans }: Line): boolean =>
  spans.some((span, index) => {
    const next = spans[index + 1];
    if (span.kind !== 'text' || next?.kind !== 'text' || span.styles?.join() === next.styles?.join())
      return false;
    return isWordChar(visibleBefore(span.text, span.text.length)) && isWordChar(visibleAfter(next.text, 0));
  });

const plainTextOf = (lines: readonly Line[]): string => lines.map(({ spans }) => wordsOf(spans)).join('\n');

const wordsIn = (text: string): readonly string[] =>
  text.replaceAll(GENERATED, '').match(/[\p{L}\p{N}]+/gu) ?? [];

function containsAll(haystack: readonly string[], needles: readonly string[]): boolean {
  const known = new Set(haystack);
  return needles.every((word) => known.has(word));
}

/** Whether all characters of `part` are in `whole`, in the same order. */
function isSubsequence(part: string, whole: string): boolean {
  let found = 0;
  for (let at = 0; at < whole.length; at += 1) if (whole[at] === part[found]) found += 1;
  return found === part.length;
}
