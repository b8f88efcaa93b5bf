/*
 * The search texts of a slab (a block of stored messages) are its texts, normalized for searching and
 * concatenated. One `indexOf` then replaces decoding and normalizing 2,000 messages.
 *
 * The layout has three parts:
 * - The number of texts, as a u32.
 * - A table with one row of four u32 for each text: the offset at which it ends within the third part, its
 *   message's offset in the slab, its conversation, and its sender.
 * - The texts in UTF-8.
 */

import { NO_MESSAGE, accountIndex, conversationIndex } from '../../ids.ts';
import { searchableText } from '../../text/search-terms.ts';
import { decodeLineHead, decodeText, isText, type TextOrigin } from './message-codec.ts';
import { newSlabRecord, readRecord } from './message-slab.ts';

const U32 = 4;
const FIELDS = 4;
/** The positions of a text's fields in its row of the table. */
const END = 0;
const OFFSET = 1;
const CONVERSATION = 2;
const SENDER = 3;

/** Builds the search texts from the records of a slab. */
export function searchTextsOf(slab: Uint8Array): Uint8Array {
  const view = new DataView(slab.buffer, slab.byteOffset, slab.length);
  const record = newSlabRecord();
  const texts: string[] = [];
  const fields: number[] = [];
  let end = 0;

  for (let at = 0, next = 0; at < slab.length; at = next) {
    next = readRecord(view, at, slab.length, record);
    // Erased records have no ID.
    const head = record.id === NO_MESSAGE ? null : decodeLineHead(record);
    if (head === null || !isText(head.kind)) continue;

    // No word contains a line break, so a match never spans two texts.
    const text = `${searchableText(decodeText(record))}\n`;
    end += Buffer.byteLength(text);
    texts.push(text);
    fields.push(end, at, head.conversation, head.sender);
  }

  const table = [texts.length, ...fields];
  const bytes = Buffer.alloc(U32 * table.length + end);
  for (const [at, value] of table.entries()) bytes.writeUInt32LE(value, U32 * at);
  bytes.write(texts.join(''), U32 * table.length);
  return bytes;
}

/** The messages whose texts contain the word, by their offsets in the slab. The word must not be empty. */
export function messagesWith(word: string, searchTexts: Uint8Array): ReadonlyMap<number, TextOrigin> {
  const bytes = Buffer.from(searchTexts.buffer, searchTexts.byteOffset, searchTexts.length);
  const texts = bytes.subarray(U32 * (1 + FIELDS * bytes.readUInt32LE(0)));
  const needle = Buffer.from(word);
  const matches = new Map<number, TextOrigin>();

  // `field` reads from the table's current row. The 1 skips the number of texts in front of the table.
  let row = 0;
  const field = (at: number): number => bytes.readUInt32LE(U32 * (1 + FIELDS * row + at));

  // Finds the text that contains each hit, and continues behind that text.
  for (let hit = texts.indexOf(needle); hit !== -1; hit = texts.indexOf(needle, field(END))) {
    while (field(END) <= hit) row += 1;
    const conversation = conversationIndex(field(CONVERSATION));
    matches.set(field(OFFSET), { conversation, sender: accountIndex(field(SENDER)) });
  }
  return matches;
}
