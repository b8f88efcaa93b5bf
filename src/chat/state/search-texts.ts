/*
 * The search texts of a slab (a block of stored messages) are its texts, normalized for searching and concatenated. One `indexOf` then replaces
 * decoding and normalizing 2,000 messages.
 * Layout: the number of texts, the end of each text, the offset of each message in its slab (all u32), then the texts in UTF-8.
 */

import { fileIn, withFileGone } from '../text/file-address.ts';
import { searchableText } from '../text/search-terms.ts';
import { decodeText } from './message-codec.ts';
import { newSlabRecord, readRecord } from './message-slab.ts';

const U32 = 4;

/** Builds the search texts from the records of a slab. */
export function searchTextsOf(slab: Uint8Array): Uint8Array {
  const view = new DataView(slab.buffer, slab.byteOffset, slab.length);
  const record = newSlabRecord();
  const texts: string[] = [];
  const ends: number[] = [];
  const offsets: number[] = [];
  let end = 0;
  for (let at = 0, next = 0; at < slab.length; at = next) {
    next = readRecord(view, at, slab.length, record);
    // Skip erased records.
    if (record.id === 0) continue;
    const text = searchTextOf(decodeText(record));
    end += Buffer.byteLength(text);
    texts.push(text);
    ends.push(end);
    offsets.push(at);
  }
  const table = [texts.length, ...ends, ...offsets];
  const bytes = Buffer.alloc(U32 * table.length + end);
  for (const [at, value] of table.entries()) bytes.writeUInt32LE(value, U32 * at);
  bytes.write(texts.join(''), U32 * table.length);
  return bytes;
}

/** A text with a file reads differently once the file is removed, so both forms are included. No word contains a line break. */
function searchTextOf(text: string): string {
  const found = fileIn(text);
  return `${searchableText(text)}\n${found === null ? '' : `${searchableText(withFileGone(text, found.file))}\n`}`;
}

/** The slab offsets of the messages whose texts contain the word. The word must not be empty. */
export function offsetsWith(word: string, searchTexts: Uint8Array): ReadonlySet<number> {
  const bytes = Buffer.from(searchTexts.buffer, searchTexts.byteOffset, searchTexts.length);
  const count = bytes.readUInt32LE(0);
  const texts = bytes.subarray(U32 * (1 + 2 * count));
  const endOf = (text: number): number => bytes.readUInt32LE(U32 * (1 + text));
  const needle = Buffer.from(word);
  const offsets = new Set<number>();
  let text = 0;
  for (let hit = texts.indexOf(needle); hit !== -1; hit = texts.indexOf(needle, endOf(text))) {
    while (endOf(text) <= hit) text += 1;
    offsets.add(bytes.readUInt32LE(U32 * (1 + count + text)));
  }
  return offsets;
}
