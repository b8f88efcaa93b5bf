/*
 * Recognizes the messages of a Slack export that are plain prose. The converter would parse such a message
 * twice, as text and as rich text, only to return it unchanged. In doubt, a message is not plain.
 */

import { MAX_CHARACTERS, fieldsOf, listOf, type Fields } from './archive.ts';

/** Matches a sign of Slack's or the chat's markup, the start of an emoji name, or a control character. */
const SIGN = /[*_~`<>&@|[]|:\S|[^\P{Cc}\n]/u;
/** Matches the start of a line that may be indented, a heading, `/me`, or an item of a list. */
const SPECIAL_LINE = /^(?:[ #/•-]|\d+[.)])/m;

/** Returns the message's text if it needs no conversion, and otherwise null. */
export function plainProseOf({ text, blocks, attachments, props, priority }: Fields): string | null {
  if (typeof text !== 'string' || text === '' || text.length > MAX_CHARACTERS) return null;
  if (text !== text.trim() || SIGN.test(text) || SPECIAL_LINE.test(text)) return null;

  const hasMore = listOf(attachments).length > 0 || props !== undefined || priority !== undefined;
  if (hasMore) return null;
  return blocks === undefined || onlyRepeats(blocks, text) ? text : null;
}

/** Whether the blocks are one paragraph with this text and no style, as Slack's editor stores prose. */
function onlyRepeats(blocks: unknown, text: string): boolean {
  const block = onlyItemOf(blocks);
  const paragraph = onlyItemOf(block['elements']);
  if (block['type'] !== 'rich_text' || paragraph['type'] !== 'rich_text_section') return false;

  // A border is the bar of a quote.
  const { type = 'text', text: repeated, style } = onlyItemOf(paragraph['elements']);
  return paragraph['border'] === undefined && type === 'text' && repeated === text && style === undefined;
}

/** Has no fields unless the list has exactly one item. */
const onlyItemOf = (list: unknown): Fields =>
  Array.isArray(list) && list.length === 1 ? fieldsOf(list[0]) : {};
