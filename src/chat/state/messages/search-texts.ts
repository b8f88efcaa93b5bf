/*
 * The search texts of a slab (a block of stored messages) are its texts, normalized for searching and
 * concatenated. One `indexOf` then replaces decoding and normalizing 2,000 messages. A text ends with a
 * "mark" for each of the filters `has:file` and `has:link` that it passes, so those are found like words.
 *
 * `searchTextsOf` writes them, and a `Probe` searches them. The layout has four parts:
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
/** Where the line's record is in the slab. */
const OFFSET = 20;
const CONVERSATION = 24;
const SENDER = 28;
/** The hash of the author's name, in lower case. */
const AUTHOR = 32;
/** 1 if the line's message may have other lines. */
const MAY_BE_PART = 36;
const ROW_BYTES = 37;

/** All texts of a slab at once would make objects so large that only a full garbage collection frees them. */
const ROWS_PER_BATCH = 400;

const MARKS = [HAS_FILE, HAS_LINK];
/** Stands for any text, with or without a mark. */
const NO_MARK = '';
/** An offset beyond all texts. */
const NO_HIT = 2 ** 30 - 1;
/** Only this much of a word is looked up in a filter. That is selective enough. */
const MAX_PROBED_CHARACTERS = 32;

/** Labels for a slab's filter. `@ann` says that Ann has a text in the slab, and a mark narrows that down. */
const byAuthor = (name: string, mark: string): string => `${mark}@${name}`;
const inConversation = (index: ConversationIndex, mark: string): string => `${mark}#${index}`;

/**
 * Whether the line may be one "part" of a message with several files, which is stored as several lines. A
 * plain `text` without a file is not. Any other kind may be, because an edit may have removed its file.
 */
export const mayBePart = (kind: LineKind, searchable: string): boolean =>
  kind !== 'text' || searchable.includes(HAS_FILE);

/** Builds the search texts from the records of a slab. The result shares its buffer with nothing else. */
export function searchTextsOf(slab: Uint8Array): Uint8Array<ArrayBuffer> {
  const rows = [...rowsOf(slab)];
  const textBytes = rows.reduce((sum, { text }) => sum + Buffer.byteLength(text), 0);
  const filterEnd = filterBytes(slab.length);
  const textsAt = TABLE_AT + ROW_BYTES * rows.length;
  const all = Buffer.alloc(filterEnd + textsAt + textBytes);

  const bytes = all.subarray(filterEnd);
  bytes.writeUInt32LE(rows.length);

  let [row, end] = [TABLE_AT, 0];
  for (const { line, offset, text, mayHaveOtherLines } of rows) {
    end += bytes.write(text, textsAt + end);
    bytes.writeDoubleLE(line.id, row + ID);
    bytes.writeDoubleLE(line.wallTimeMs, row + TIME);
    bytes.writeUInt32LE(end, row + END);
    bytes.writeUInt32LE(offset, row + OFFSET);
    bytes.writeUInt32LE(line.conversation, row + CONVERSATION);
    bytes.writeUInt32LE(line.sender, row + SENDER);
    bytes.writeInt32LE(hashOf(line.from.toLowerCase()), row + AUTHOR);
    bytes.writeUInt8(Number(mayHaveOtherLines), row + MAY_BE_PART);
    row += ROW_BYTES;
  }

  fillFilter(all.subarray(0, filterEnd), rows);
  return all;
}

function fillFilter(filter: Uint8Array, rows: readonly Row[]): void {
  const add = (key: number): void => addKey(filter, key);
  for (let from = 0; from < rows.length; from += ROWS_PER_BATCH) {
    const batch = rows.slice(from, from + ROWS_PER_BATCH).map(({ text }) => text);
    visitKeysOfText(batch.join(''), add);
  }

  const labels = new Set<string>();
  for (const { line, text } of rows) {
    const author = line.from.toLowerCase();
    for (const mark of [NO_MARK, ...MARKS.filter((it) => text.includes(it))])
      labels.add(mark).add(byAuthor(author, mark)).add(inConversation(line.conversation, mark));
  }
  for (const label of labels) visitKeysOfLabel(label, add);
}

interface Row {
  readonly line: StoredLine;
  readonly offset: number;
  readonly text: string;
  readonly mayHaveOtherLines: boolean;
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
    const mayHaveOtherLines =
      mayBePart(line.kind, text) && (isContinued(line) || !beginsMessage(view, next, line.id + 1));
    yield { line, offset, text, mayHaveOtherLines };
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

/** What a message must have to match a search. */
export interface Clue {
  /** Words and marks, all of which are in some line of the message. */
  readonly words: readonly string[];
  /** The lower-case names of which one is the author's; empty for any author. */
  readonly authors: readonly string[];
  readonly conversation: ConversationIndex | null;
}

/**
 * Looks for a clue in filters and search texts. A message's words may be spread over several lines, and even
 * slabs. So a slab, or a line that may be a part, needs to contain only the clue's first word.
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

  /** Yields the candidates of each `rowsAtOnce` rows. `searchTexts` come without their filter. */
  *candidatesIn(searchTexts: Uint8Array, rowsAtOnce: number): Generator<readonly Candidate[]> {
    const { buffer, byteOffset, length } = searchTexts;
    const table = new DataView(buffer, byteOffset, length);
    const textsAt = TABLE_AT + ROW_BYTES * table.getUint32(0, true);
    const texts = Buffer.from(buffer, byteOffset + textsAt, length - textsAt);
    const finders = this.#needles.map((needle) => new WordFinder(texts, needle));

    for (let from = TABLE_AT; from < textsAt; from += ROW_BYTES * rowsAtOnce) {
      const below = Math.min(textsAt, from + ROW_BYTES * rowsAtOnce);
      const candidates: Candidate[] = [];
      for (let row = from; row < below && finders[0]?.nextHit !== NO_HIT; row += ROW_BYTES)
        if (this.#isCandidate(table, row, finders)) candidates.push(candidateAt(table, row));
      yield candidates;
    }
  }

  #isCandidate(table: DataView, row: number, finders: readonly WordFinder[]): boolean {
    if (this.#conversation !== null && table.getUint32(row + CONVERSATION, true) !== this.#conversation)
      return false;

    // A text begins where that of the previous row ends.
    const start = row === TABLE_AT ? 0 : table.getUint32(row - ROW_BYTES + END, true);
    const end = table.getUint32(row + END, true);
    if (finders[0]?.isIn(start, end) === false) return false;
    if (this.#authors.size > 0 && !this.#authors.has(table.getInt32(row + AUTHOR, true))) return false;

    // The other words may be in another line of the same message.
    if (table.getUint8(row + MAY_BE_PART) !== 0) return true;
    for (const finder of finders) if (!finder.isIn(start, end)) return false;
    return true;
  }
}

/** Finds a word in ascending ranges of the texts. It remembers its next hit, so it scans no byte twice. */
class WordFinder {
  nextHit = -1;
  readonly #texts: Buffer;
  readonly #word: Buffer;

  constructor(texts: Buffer, word: Buffer) {
    this.#texts = texts;
    this.#word = word;
  }

  isIn(start: number, end: number): boolean {
    if (this.nextHit < start) {
      const hit = this.#texts.indexOf(this.#word, start);
      this.nextHit = hit === -1 ? NO_HIT : hit;
    }
    return this.nextHit < end;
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
