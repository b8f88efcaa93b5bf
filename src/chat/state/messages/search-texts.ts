/*
 * The search texts of a slab (a block of stored messages) are its texts, normalized for searching and
 * concatenated. One `indexOf` then replaces decoding and normalizing 2,000 messages. A text ends with a
 * "mark" for each of the filters `has:file` and `has:link` that it passes, so those are found like words.
 *
 * The layout has four parts:
 * - The slab's filter (`slab-filter.ts`), which the node takes off and keeps in memory.
 * - The number of texts, as a u32.
 * - A table with one row for each text.
 * - The texts in UTF-8.
 */

import { NO_MESSAGE, accountIndex, conversationIndex, messageId } from '../../ids.ts';
import type { ConversationIndex, MessageId } from '../../ids.ts';
import { containsLink, mayContainLink } from '../../text/has-link.ts';
import { HAS_FILE, HAS_LINK, searchableText } from '../../text/search-terms.ts';
import { FLAG, decodeLine, decodeLineHead, isText } from './message-codec.ts';
import type { LineHead, LineKind, StoredLine, TextOrigin } from './message-codec.ts';
import { newSlabRecord, readRecord } from './message-slab.ts';
import { addKey, filterBytes, hasKeys, hashOf, visitKeysOfLabel, visitKeysOfText } from './slab-filter.ts';

const TABLE_AT = 4;
/** The offsets of a row's fields. The first two are f64, the last one is a byte, and the others are u32. */
const ID = 0;
const TIME = 8;
/** Where the text ends within the last part. */
const END = 16;
const OFFSET = 20;
const CONVERSATION = 24;
const SENDER = 28;
/** The hash of the author's name, in lower case. */
const AUTHOR = 32;
const MAY_BE_PART = 36;
const ROW_BYTES = 37;

/**
 * The texts whose keys are computed together. All texts of a slab would make objects so large that only a
 * full garbage collection frees them.
 */
const ROWS_PER_BATCH = 400;

const MARKS = [HAS_FILE, HAS_LINK];
/** Stands for any text, with or without a mark. */
const NO_MARK = '';
/** An offset beyond all texts. */
const NO_HIT = 2 ** 30 - 1;
/** A longer word has enough grams in this many characters. */
const MAX_PROBED_CHARACTERS = 32;

/** The labels in a filter, which say that an author or a conversation has a text with this mark. */
const byAuthor = (name: string, mark: string): string => `${mark}@${name}`;
const inConversation = (index: ConversationIndex, mark: string): string => `${mark}#${index}`;

/**
 * Whether a line may be one of the several lines of a message with files. A line without a file is a whole
 * message, unless an edit has removed its file. An edited notice keeps its kind.
 */
export const mayBePart = (kind: LineKind, searchable: string): boolean =>
  kind !== 'text' || searchable.includes(HAS_FILE);

/** Builds the search texts from the records of a slab. They have a buffer of their own. */
export function searchTextsOf(slab: Uint8Array): Uint8Array<ArrayBuffer> {
  const rows = [...rowsOf(slab)];
  const textBytes = rows.reduce((sum, { text }) => sum + Buffer.byteLength(text), 0);
  const filterEnd = filterBytes(slab.length);
  const textsAt = TABLE_AT + ROW_BYTES * rows.length;
  const all = Buffer.alloc(filterEnd + textsAt + textBytes);

  const bytes = all.subarray(filterEnd);
  bytes.writeUInt32LE(rows.length);

  const labels = new Set<string>();
  let [row, end] = [TABLE_AT, 0];
  for (const { line, offset, text, mayHaveOthers } of rows) {
    const author = line.from.toLowerCase();
    end += bytes.write(text, textsAt + end);
    bytes.writeDoubleLE(line.id, row + ID);
    bytes.writeDoubleLE(line.wallTimeMs, row + TIME);
    bytes.writeUInt32LE(end, row + END);
    bytes.writeUInt32LE(offset, row + OFFSET);
    bytes.writeUInt32LE(line.conversation, row + CONVERSATION);
    bytes.writeUInt32LE(line.sender, row + SENDER);
    bytes.writeInt32LE(hashOf(author), row + AUTHOR);
    bytes.writeUInt8(Number(mayHaveOthers), row + MAY_BE_PART);
    row += ROW_BYTES;

    for (const mark of [NO_MARK, ...MARKS.filter((it) => text.includes(it))])
      labels.add(mark).add(byAuthor(author, mark)).add(inConversation(line.conversation, mark));
  }

  const filter = all.subarray(0, filterEnd);
  const add = (key: number): void => addKey(filter, key);
  for (let from = 0; from < rows.length; from += ROWS_PER_BATCH) {
    const batch = rows.slice(from, from + ROWS_PER_BATCH).map(({ text }) => text);
    visitKeysOfText(batch.join(''), add);
  }
  for (const label of labels) visitKeysOfLabel(label, add);
  return all;
}

interface Row {
  readonly line: StoredLine;
  readonly offset: number;
  readonly text: string;
  /** False if the line is certainly a whole message. */
  readonly mayHaveOthers: boolean;
}

function* rowsOf(slab: Uint8Array): Generator<Row> {
  const view = new DataView(slab.buffer, slab.byteOffset, slab.length);
  const record = newSlabRecord();

  for (let offset = 0, next = 0; offset < slab.length; offset = next) {
    next = readRecord(view, offset, slab.length, record);
    // Erased records have no ID.
    const line = record.id === NO_MESSAGE ? null : decodeLine(record.id, record);
    if (line === null || !isText(line.kind)) continue;

    // No word contains a line break, so a match never spans two texts.
    const linkMark = mayContainLink(line.text) && containsLink(line.text) ? `${HAS_LINK}\n` : '';
    const text = `${searchableText(line.text)}\n${linkMark}`;
    const mayHaveOthers =
      mayBePart(line.kind, text) && (isContinued(line) || !beginsMessage(view, next, line.id + 1));
    yield { line, offset, text, mayHaveOthers };
  }
}

const isContinued = ({ flags }: LineHead): boolean => (flags & FLAG.continued) !== 0;

/** Whether the record at this offset has this ID, and does not continue the line before it. */
function beginsMessage(slab: DataView, offset: number, id: number): boolean {
  if (offset >= slab.byteLength) return false;

  const record = newSlabRecord();
  readRecord(slab, offset, slab.byteLength, record);
  const head = record.id === id ? decodeLineHead(record) : null;
  return head !== null && !isContinued(head);
}

/** A text that may belong to a match. Only reading its message tells. */
export interface Candidate extends TextOrigin {
  readonly id: MessageId;
  readonly wallTimeMs: number;
  /** Where its record is in the slab. */
  readonly offset: number;
}

/** What every match has. */
export interface Clue {
  /** Words and marks, all of which are in some line of the message. */
  readonly words: readonly string[];
  /** The lower-case names of which one is the author's; empty for any author. */
  readonly authors: readonly string[];
  readonly conversation: ConversationIndex | null;
}

/**
 * Looks for a clue in filters and search texts. The lines of a message may be in different slabs, so only the
 * clue's first word rules out a slab, or a line that may be a part.
 */
export class Probe {
  readonly #needles: readonly Buffer[];
  readonly #authors: ReadonlySet<number>;
  readonly #conversation: ConversationIndex | null;
  /** A slab needs all of these keys, and those of one author. */
  readonly #keys: number[] = [];
  readonly #keysOfAuthors: readonly (readonly number[])[];

  constructor({ words, authors, conversation }: Clue) {
    this.#conversation = conversation;
    this.#needles = words.map((word) => Buffer.from(word));
    this.#authors = new Set(authors.map((name) => hashOf(name)));

    const [first = ''] = words;
    const mark = MARKS.includes(first) ? first : NO_MARK;
    if (mark === NO_MARK)
      visitKeysOfText(first.slice(0, MAX_PROBED_CHARACTERS), (key) => this.#keys.push(key));
    this.#keys.push(...keysOfLabel(conversation === null ? mark : inConversation(conversation, mark)));
    this.#keysOfAuthors = authors.map((name) => keysOfLabel(byAuthor(name, mark)));
  }

  /** False if the filter's slab has no candidate. */
  passes(filter: Uint8Array): boolean {
    const byAnybody = this.#keysOfAuthors.length === 0;
    return (
      hasKeys(filter, this.#keys) && (byAnybody || this.#keysOfAuthors.some((it) => hasKeys(filter, it)))
    );
  }

  /**
   * Yields the candidates of each `rowsAtOnce` rows.
   * @param searchTexts without the filter.
   */
  *candidatesIn(searchTexts: Uint8Array, rowsAtOnce: number): Generator<readonly Candidate[]> {
    const { buffer, byteOffset, length } = searchTexts;
    const table = new DataView(buffer, byteOffset, length);
    const textsAt = TABLE_AT + ROW_BYTES * table.getUint32(0, true);
    const texts = Buffer.from(buffer, byteOffset + textsAt, length - textsAt);

    // Each word's next hit is remembered, so that no part of the texts is scanned twice for it.
    let [start, end] = [0, 0];
    const hits = this.#needles.map(() => -1);
    const hasWord = (needle: Buffer, word: number): boolean => {
      if ((hits[word] ?? 0) < start) {
        const hit = texts.indexOf(needle, start);
        hits[word] = hit === -1 ? NO_HIT : hit;
      }
      return (hits[word] ?? 0) < end;
    };

    const [first] = this.#needles;
    const isCandidate = (row: number): boolean => {
      start = end;
      end = table.getUint32(row + END, true);
      if (this.#conversation !== null && table.getUint32(row + CONVERSATION, true) !== this.#conversation)
        return false;
      if (first !== undefined && !hasWord(first, 0)) return false;
      if (this.#authors.size > 0 && !this.#authors.has(table.getInt32(row + AUTHOR, true))) return false;
      return table.getUint8(row + MAY_BE_PART) !== 0 || this.#needles.every(hasWord);
    };

    for (let from = TABLE_AT; from < textsAt; from += ROW_BYTES * rowsAtOnce) {
      const below = Math.min(textsAt, from + ROW_BYTES * rowsAtOnce);
      const candidates: Candidate[] = [];
      for (let row = from; row < below && hits[0] !== NO_HIT; row += ROW_BYTES)
        if (isCandidate(row)) candidates.push(candidateAt(table, row));
      yield candidates;
    }
  }
}

const candidateAt = (table: DataView, row: number): Candidate => ({
  id: messageId(table.getFloat64(row + ID, true)),
  wallTimeMs: table.getFloat64(row + TIME, true),
  offset: table.getUint32(row + OFFSET, true),
  conversation: conversationIndex(table.getUint32(row + CONVERSATION, true)),
  sender: accountIndex(table.getUint32(row + SENDER, true)),
});

function keysOfLabel(label: string): readonly number[] {
  const keys: number[] = [];
  visitKeysOfLabel(label, (key) => keys.push(key));
  return keys;
}
