/*
 * The encoding of the records in a Raft log file, which is called a *segment*. A record is a header and a
 * body, and holds an entry, a term and vote, a truncation or a reset. A *batch* is the records of one synced
 * write. It is *torn* if a crash left it incomplete.
 */

import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CodecError, shortChecksum, putU64, viewOf } from '../codec/bytes.ts';
import { NO_TERM, logIndex, term, type LogIndex, type NodeId, type Term } from '../core/ids.ts';
import type { HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { VotingStatus } from '../core/membership.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import { nodeId } from '../../base/ordered-log.ts';
import { decodeEntryIn, entryChecksum } from '../codec/entries-and-messages.ts';
import type { LogBatch } from './stores.ts';

/*
 * The header of a record, little-endian. The checksum covers the segment and batch that it names, so
 * leftovers from an earlier use of the file, or of a torn batch that was cut, never parse as part of the log:
 *
 *    0  u32      CRC-32 of bytes 4 to 39
 *    4  u32      length of the body
 *    8  u32      CRC-32 of the body; of an entry, the one that the entry carries
 *   12  u8       kind of the body
 *   13  u8       1 if this is the last record of its batch, else 0
 *   14  u16      0
 *   16  8 bytes  identity of the segment
 *   24  u64      number of the batch
 *   32  u64      number of the batch before it
 *   40  ...      body, then zeros up to a multiple of 8
 *
 * Batch numbers increase through the whole log, and skip those of torn batches. So each record also names the
 * previous batch. Only a batch that follows the last complete one can belong to the log. A record whose
 * previous batch is later than that proves that a later batch was once complete.
 */
export const RECORD_HEADER_BYTES = 40;
const IDENTITY_OFFSET = 16;
const ALIGNMENT = 8;

/** What all records of one batch have in common. */
interface BatchStamp {
  readonly identity: Uint8Array;
  readonly batch: number;
  readonly previousBatch: number;
}

/**
 * A decoded header. `last` marks the last record of its batch, and `batch` and `previousBatch` are batch
 * numbers.
 */
export interface RecordHeader {
  readonly length: number;
  readonly checksum: number;
  readonly kindCode: number;
  readonly last: boolean;
  readonly batch: number;
  readonly previousBatch: number;
}

/** Bytes that a record with a body of this length takes, padding included. */
export function recordBytes(bodyBytes: number): number {
  return Math.ceil((RECORD_HEADER_BYTES + bodyBytes) / ALIGNMENT) * ALIGNMENT;
}

/**
 * Writes a header at an offset of `target`, which must hold zeros there. `view` is a view of all of `target`.
 */
function putRecordHeader(
  target: Uint8Array,
  view: DataView,
  offset: number,
  stamp: BatchStamp,
  record: Pick<RecordHeader, 'length' | 'checksum' | 'kindCode' | 'last'>,
): void {
  view.setUint32(offset + 4, record.length, true);
  view.setUint32(offset + 8, record.checksum, true);
  view.setUint8(offset + 12, record.kindCode);
  view.setUint8(offset + 13, record.last ? 1 : 0);
  target.set(stamp.identity, offset + IDENTITY_OFFSET);
  putU64(view, offset + 24, stamp.batch);
  putU64(view, offset + 32, stamp.previousBatch);
  view.setUint32(offset, crc32(target.subarray(offset + 4, offset + RECORD_HEADER_BYTES)), true);
}

/**
 * Returns the header at this offset if it is valid and belongs to this segment, or else null. The body is not
 * checked.
 */
export function readRecordHeader(
  { bytes, view }: RecordFile,
  offset: number,
  identity: Uint8Array,
): RecordHeader | null {
  if (offset + RECORD_HEADER_BYTES > bytes.byteLength) return null;

  for (let at = 0; at < identity.byteLength; at += 1)
    if (bytes[offset + IDENTITY_OFFSET + at] !== identity[at]) return null;
  if (shortChecksum(bytes, offset + 4, offset + RECORD_HEADER_BYTES) !== view.getUint32(offset, true))
    return null;

  return {
    length: view.getUint32(offset + 4, true),
    checksum: view.getUint32(offset + 8, true),
    kindCode: view.getUint8(offset + 12),
    last: view.getUint8(offset + 13) === 1,
    batch: readU64(view, offset + 24),
    previousBatch: readU64(view, offset + 32),
  };
}

/** Reads a u64 as its low and high 32 bits. It needs no range check, because a checksum has verified it. */
function readU64(view: DataView, offset: number): number {
  return view.getUint32(offset, true) + view.getUint32(offset + 4, true) * 0x1_0000_0000;
}

/**
 * Finds all valid headers of this segment from an offset on, even after gaps, by searching for the segment's
 * identity.
 */
export function* recordHeadersFrom(
  file: RecordFile,
  from: number,
  identity: Uint8Array,
): Generator<{ readonly offset: number; readonly header: RecordHeader }> {
  const { buffer, byteOffset, byteLength } = file.bytes;
  const haystack = Buffer.from(buffer, byteOffset, byteLength);
  const needle = Buffer.from(identity);

  // Records are aligned, so the identity at any other offset is only part of a body.
  let at = haystack.indexOf(needle, from + IDENTITY_OFFSET);
  while (at >= 0) {
    const offset = at - IDENTITY_OFFSET;
    const header = offset % ALIGNMENT === 0 ? readRecordHeader(file, offset, identity) : null;
    if (header !== null) yield { offset, header };
    at = haystack.indexOf(needle, at + 1);
  }
}

/** The content of one log record. */
export type LogRecord =
  | { readonly kind: 'entry'; readonly entry: Entry }
  | { readonly kind: 'hard-state'; readonly hardState: HardState }
  /**
   * Every entry from this index on is dropped. `previousTerm` is the term of the entry before it, which may
   * lie in a segment that is gone by the time this is read.
   */
  | { readonly kind: 'truncate'; readonly from: LogIndex; readonly previousTerm: Term }
  /** Every entry is dropped. The log continues after `base`, which a snapshot covers. */
  | { readonly kind: 'reset'; readonly base: LogPosition };

/** A record's body, and the checksum that its header carries for it. */
export interface RecordBody {
  readonly kindCode: number;
  readonly bytes: Uint8Array;
  readonly checksum: number;
}

export const NO_HARD_STATE: HardState = { term: NO_TERM, votedFor: null, standing: 'voting' };

/** The codes of the record kinds in a header. */
const ENTRY = 1;
const HARD_STATE = 2;
const TRUNCATE = 3;
const RESET = 4;
/** The codes of the voting status (`HardState.standing`) in a hard-state record. */
const VOTING = 0;
const RECOVERING = 1;
const MAX_NODE_ID_BYTES = 1024;

/** Whether the record with this header is an entry. */
export const isEntry = ({ kindCode }: Pick<RecordHeader, 'kindCode'>): boolean => kindCode === ENTRY;

/**
 * Converts a batch to records, in the order in which they take effect. `previousTerm` is the term of the last
 * entry that its truncation keeps.
 */
export function recordsOf(batch: LogBatch, previousTerm: Term): LogRecord[] {
  const records: LogRecord[] = [];
  if (batch.hardState !== null) records.push({ kind: 'hard-state', hardState: batch.hardState });
  if (batch.reset !== null) records.push({ kind: 'reset', base: batch.reset });
  if (batch.truncateFrom !== null) records.push({ kind: 'truncate', from: batch.truncateFrom, previousTerm });
  for (const entry of batch.entries) records.push({ kind: 'entry', entry });
  return records;
}

/**
 * Encodes a record's body. An entry reuses its own bytes and checksum, so nothing is copied or checksummed
 * again.
 */
export function encodeBody(record: LogRecord): RecordBody {
  switch (record.kind) {
    case 'entry':
      return {
        kindCode: ENTRY,
        bytes: record.entry.bytes,
        checksum: entryChecksum(viewOf(record.entry.bytes), 0),
      };
    case 'hard-state': {
      const { term, votedFor, standing: votingStatus } = record.hardState;
      return withChecksum(
        HARD_STATE,
        new ByteWriter(32)
          .u64(term)
          .string(votedFor ?? '')
          .u8(votingStatus === 'voting' ? VOTING : RECOVERING)
          .finish(),
      );
    }
    case 'truncate':
      return withChecksum(TRUNCATE, new ByteWriter(16).u64(record.from).u64(record.previousTerm).finish());
    case 'reset':
      return withChecksum(RESET, new ByteWriter(16).u64(record.base.index).u64(record.base.term).finish());
    default:
      return record satisfies never;
  }
}

/** The bytes of a segment file, with a `DataView` of all of them. */
export interface RecordFile {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/**
 * Reads and verifies the body at `start`, which must lie completely within the file. Throws `CodecError` if
 * it does not match its header.
 */
export function decodeBody(
  { bytes, view }: RecordFile,
  start: number,
  { kindCode, length, checksum }: Pick<RecordHeader, 'kindCode' | 'length' | 'checksum'>,
): LogRecord {
  if (kindCode === ENTRY) {
    const entry = decodeEntryIn(bytes, view, start);
    if (entry.bytes.byteLength !== length || entryChecksum(view, start) !== checksum) {
      throw new CodecError('an entry does not match its record');
    }
    return { kind: 'entry', entry };
  }

  const body = bytes.subarray(start, start + length);
  if (crc32(body) !== checksum) throw new CodecError('a record does not match its checksum');

  const reader = new ByteReader(body);
  const record = readNonEntryBody(kindCode, reader);
  reader.end();
  return record;
}

function readNonEntryBody(kindCode: number, reader: ByteReader): LogRecord {
  switch (kindCode) {
    case HARD_STATE:
      return {
        kind: 'hard-state',
        hardState: {
          term: term(reader.u64()),
          votedFor: readVote(reader),
          standing: readVotingStatus(reader),
        },
      };
    case TRUNCATE:
      return {
        kind: 'truncate',
        from: logIndex(reader.u64()),
        previousTerm: term(reader.u64()),
      };
    case RESET:
      return { kind: 'reset', base: { index: logIndex(reader.u64()), term: term(reader.u64()) } };
    default:
      throw new CodecError(`a record of an unknown kind, ${kindCode}`);
  }
}

function readVote(reader: ByteReader): NodeId | null {
  const name = reader.string(MAX_NODE_ID_BYTES);
  return name === '' ? null : nodeId(name);
}

function readVotingStatus(reader: ByteReader): VotingStatus {
  const code = reader.u8();
  if (code !== VOTING && code !== RECOVERING) throw new CodecError(`an unknown standing, ${code}`);
  return code === VOTING ? 'voting' : 'recovering';
}

function withChecksum(kindCode: number, bytes: Uint8Array): RecordBody {
  return { kindCode, bytes, checksum: crc32(bytes) };
}

/** A batch, ready for one `Disk.write`. */
interface EncodedBatch {
  readonly chunks: readonly Uint8Array[];
  readonly bytes: number;
}

/** Bytes that these records take in a segment. */
export function bytesOf(bodies: readonly RecordBody[]): number {
  let bytes = 0;
  for (const body of bodies) bytes += recordBytes(body.bytes.byteLength);
  return bytes;
}

/**
 * Lays out the records of one batch. Headers, paddings and small bodies are gathered in one buffer; large
 * bodies go in by reference.
 *
 * For a small, a large and a small record, there are three chunks: the buffer up to the second header, the
 * large body, and the rest of the buffer.
 */
export function encodeBatch(bodies: readonly RecordBody[], stamp: BatchStamp): EncodedBatch {
  const bytes = bytesOf(bodies);
  let referencedBytes = 0;
  for (const body of bodies) if (isLarge(body)) referencedBytes += body.bytes.byteLength;
  const gathered = new Uint8Array(bytes - referencedBytes);
  const view = viewOf(gathered);

  // `at` is the next free byte of `gathered`. The part from `chunkStart` on is not in `chunks` yet.
  const chunks: Uint8Array[] = [];
  let chunkStart = 0;
  let at = 0;
  bodies.forEach((body, i) => {
    const { kindCode, checksum } = body;
    const length = body.bytes.byteLength;
    putRecordHeader(gathered, view, at, stamp, { kindCode, checksum, length, last: i === bodies.length - 1 });
    at += RECORD_HEADER_BYTES;

    if (isLarge(body)) {
      chunks.push(gathered.subarray(chunkStart, at), body.bytes);
      chunkStart = at;
    } else {
      gathered.set(body.bytes, at);
      at += length;
    }

    // Skip the padding.
    at += recordBytes(length) - RECORD_HEADER_BYTES - length;
  });
  if (at > chunkStart) chunks.push(gathered.subarray(chunkStart, at));

  return { chunks, bytes };
}

/**
 * Whether a body is too large to copy. Up to about a page, copying costs less than one more chunk in a
 * vectored write.
 */
function isLarge(body: RecordBody): boolean {
  return body.bytes.byteLength > 4096;
}
