/*
 * Reads the Raft log's files, called *segments*, in two ways:
 * - At startup, `readSegment` parses a whole file, and `LogReplay` rebuilds the log from its records.
 * - While the node runs, `EntryReader` reads back entries that are no longer in memory.
 *
 * A segment holds *records*: an entry, a term and vote, a truncation or a reset. A *batch* is the records of
 * one synced write, and is *torn* if a crash left it incomplete. A segment's `identity` is a random ID that
 * each of its records repeats, so that stale bytes are never taken for records.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { NO_INDEX, NO_TERM, logIndex, type LogIndex, type Term } from '../core/ids.ts';
import { RaftInvariantError } from '../core/errors.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import type { HardState } from '../core/effect.ts';
import { withoutContent, type Entry } from '../core/entry.ts';
import {
  NO_HARD_STATE,
  RECORD_HEADER_BYTES,
  decodeBody,
  isEntry,
  readRecordHeader,
  recordBytes,
  recordHeadersFrom,
  type LogRecord,
  type RecordFile,
  type RecordHeader,
} from './records.ts';
import { CodecError, getU64, viewOf } from '../codec/bytes.ts';
import { decodeEntry } from '../codec/entries-and-messages.ts';
import { RECORDS_START, readHeader } from './segments.ts';
import { shortageOf, type Disk, type DiskError, type DiskReader } from '../../disk/disk.ts';

/** The position before entry 1. */
export const BEGINNING: LogPosition = { index: NO_INDEX, term: NO_TERM };

/**
 * The terms of a log's entries after its base. They are run-length encoded, so even a long log needs few
 * numbers.
 */
export class TermRuns {
  /** The first index of each term. For entries 1 to 5 with the terms 1, 1, 3, 3, 3, `from` is 1 and 3. */
  readonly #runs: { readonly from: LogIndex; readonly term: Term }[] = [];
  #base: LogPosition;
  #lastIndex: LogIndex;

  constructor(base: LogPosition = BEGINNING) {
    this.#base = base;
    this.#lastIndex = base.index;
  }

  /** The position before the first entry. */
  get base(): LogPosition {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  /** Term of the last entry, or of the base if there is none. */
  get lastTerm(): Term {
    return this.#runs.at(-1)?.term ?? this.#base.term;
  }

  /** Returns the term of an entry or of the base, and undefined for any other index. */
  termAt(index: LogIndex): Term | undefined {
    if (index < this.#base.index || index > this.#lastIndex) return undefined;
    return this.#runs.findLast(({ from }) => from <= index)?.term ?? this.#base.term;
  }

  /** Throws `RaftInvariantError` if the entry does not follow the last one. */
  append(index: LogIndex, term: Term): void {
    if (index !== this.#lastIndex + 1) {
      throw new RaftInvariantError(`entry ${index} cannot follow entry ${this.#lastIndex}`);
    }
    if (term < this.lastTerm) {
      throw new RaftInvariantError(
        `entry ${index} of term ${term} cannot follow an entry of term ${this.lastTerm}`,
      );
    }
    if (term !== this.lastTerm) this.#runs.push({ from: index, term });
    this.#lastIndex = index;
  }

  /** Drops every entry from this index on. Throws `RaftInvariantError` if there can be no such entry. */
  truncateFrom(index: LogIndex): void {
    if (index <= this.#base.index || index > this.#lastIndex + 1) {
      throw new RaftInvariantError(
        `a log of the entries ${this.#base.index + 1} to ${this.#lastIndex} cannot be cut from entry ${index} on`,
      );
    }

    while ((this.#runs.at(-1)?.from ?? 0) >= index) this.#runs.pop();
    this.#lastIndex = logIndex(index - 1);
  }

  /** Drops every entry. The log continues after `base`. */
  reset(base: LogPosition): void {
    this.#runs.length = 0;
    this.#base = base;
    this.#lastIndex = base.index;
  }
}

/** Rebuilds a log from its records, and checks its invariants. */
export class LogReplay {
  readonly entries: Entry[] = [];
  readonly terms: TermRuns;
  /** Whether replayed commands stay in memory. If not, they must be read back from disk. */
  keepsCommands = true;
  #hardState: HardState | null = null;
  /**
   * True if the replay did not begin with the log's first segment. A truncation may then remove entries of
   * the segments that were not read, which lie at or before `terms.base`.
   */
  #startsMidLog: boolean;

  /** `base` is the end of the log before the first replayed record. */
  constructor(base: LogPosition) {
    this.terms = new TermRuns(base);
    this.#startsMidLog = base.index > 0;
  }

  get hardState(): HardState {
    return this.#hardState ?? NO_HARD_STATE;
  }

  /** Whether any term and vote were replayed. */
  get hasHardState(): boolean {
    return this.#hardState !== null;
  }

  /** Applies a record. Throws `RaftInvariantError` if it is intact but cannot follow the earlier ones. */
  apply(record: LogRecord): void {
    switch (record.kind) {
      case 'entry':
        this.terms.append(record.entry.index, record.entry.term);
        this.entries.push(this.keepsCommands ? detach(record.entry) : withoutCommands(record.entry));
        return;
      case 'truncate':
        this.#truncate(record.from, record.previousTerm);
        return;
      case 'reset':
        this.terms.reset(record.base);
        this.entries.length = 0;
        this.#startsMidLog = false;
        return;
      case 'hard-state':
        this.#hardState = checkHardStateChange(this.#hardState ?? NO_HARD_STATE, record.hardState);
        return;
      default:
        record satisfies never;
    }
  }

  #truncate(from: LogIndex, previousTerm: Term): void {
    const { base } = this.terms;

    // A truncation may reach into segments that were not read. If the replay began after entry 100, a
    // truncation from entry 98 moves the base back to 97, whose term the record supplies.
    const reachesBelowBase = this.#startsMidLog && from <= base.index && from > 0;
    if (reachesBelowBase) this.terms.reset({ index: logIndex(from - 1), term: previousTerm });
    else this.terms.truncateFrom(from);

    this.entries.length = Math.max(0, from - 1 - this.terms.base.index);
  }
}

/**
 * Copies an entry unless its kind is `commands`. The other kinds stay in memory for long, and would otherwise
 * keep their segment's whole buffer alive.
 */
const detach = (entry: Entry): Entry =>
  entry.kind === 'commands' ? entry : decodeEntry(entry.bytes.slice(), 0);

/** Returns a command entry without its content, and a copy of any other entry. */
const withoutCommands = (entry: Entry): Entry =>
  entry.kind === 'commands' ? withoutContent(entry) : detach(entry);

/** Returns `after`. Throws if the term has decreased, or the vote has changed within a term (§5.2). */
function checkHardStateChange(before: HardState, after: HardState): HardState {
  if (after.term < before.term)
    throw new RaftInvariantError(`term ${after.term} cannot follow term ${before.term}`);

  const voted = before.votedFor !== null && after.term === before.term;
  if (voted && after.votedFor !== before.votedFor) {
    throw new RaftInvariantError(
      `the vote of term ${after.term} went from ${before.votedFor} to ${after.votedFor ?? 'no node'}`,
    );
  }
  return after;
}

/** Reads whole files into one reused buffer. Each result is valid only until the next read. */
export class ReusedFileBuffer {
  /** One byte longer than the largest file so far, because a read that fills the buffer may be incomplete. */
  #memory = new Uint8Array(0);

  read(disk: Pick<DiskReader, 'readFile' | 'readRange'>, name: string): Uint8Array {
    const read = disk.readRange(name, 0, this.#memory);
    if (read.byteLength < this.#memory.byteLength) return read;

    // The file may be larger than the buffer. Read it into memory of its own, and enlarge the buffer for the
    // next.
    const wholeFile = disk.readFile(name);
    this.#memory = new Uint8Array(wholeFile.byteLength + 1);
    return wholeFile;
  }
}

/**
 * One complete batch, as found in a segment. `batch` is its number, which increases through the log. `start`
 * and `end` are byte offsets.
 */
export interface FoundBatch {
  readonly batch: number;
  readonly records: readonly LogRecord[];
  readonly start: number;
  readonly end: number;
}

/** How far a segment could be read, and what follows. */
export interface SegmentReading {
  /** Where the last complete batch ends. */
  readonly end: number;
  readonly lastBatch: number;
  /** The highest batch number in any record here, including torn batches. */
  readonly highestBatch: number;
  /** Why reading stopped at `end`. */
  readonly stopReason: string;
  /**
   * The first record after `end` that proves that an unreadable batch was once complete, or null. The log is
   * then damaged, not merely torn.
   */
  readonly laterRecord: { readonly offset: number; readonly batch: number } | null;
}

/**
 * Reads the complete batches that follow `batchBefore` in a segment, and passes each to `onBatch`. A batch is
 * complete only with its last record. The work is linear in the segment's size.
 */
export function readSegment(
  segment: Uint8Array,
  identity: Uint8Array,
  batchBefore: number,
  onBatch: (batch: FoundBatch) => void,
): SegmentReading {
  const file: RecordFile = { bytes: segment, view: viewOf(segment) };

  let end = RECORDS_START;
  let lastBatch = batchBefore;
  let next = readBatch(file, end, identity, lastBatch);
  while (next.kind === 'batch') {
    onBatch(next.batch);
    end = next.batch.end;
    lastBatch = next.batch.batch;
    next = readBatch(file, end, identity, lastBatch);
  }

  // Scan the rest of the file. A batch is begun only once the one before it is durable. So if batch 7 is the
  // last complete one, a record that follows batch 7 may be torn, but one that follows batch 8 proves that
  // batch 8 was complete, and has been damaged since.
  let highestBatch = lastBatch;
  let laterRecord: SegmentReading['laterRecord'] = null;
  for (const { offset, header } of recordHeadersFrom(file, end, identity)) {
    highestBatch = Math.max(highestBatch, header.batch);
    if (header.previousBatch > lastBatch) laterRecord ??= { offset, batch: header.batch };
  }

  return { end, lastBatch, highestBatch, stopReason: next.stopReason, laterRecord };
}

type BatchReading =
  | { readonly kind: 'batch'; readonly batch: FoundBatch }
  | { readonly kind: 'none'; readonly stopReason: string };

/** Reads the batch at `start`, record by record, if it is complete and directly follows `previousBatch`. */
function readBatch(
  file: RecordFile,
  start: number,
  identity: Uint8Array,
  previousBatch: number,
): BatchReading {
  const records: LogRecord[] = [];
  let batch: number | null = null;
  let at = start;
  for (;;) {
    const header = readRecordHeader(file, at, identity);
    if (header === null) return noBatch(`no valid record begins at byte ${at}`);

    // The first record determines the batch's number, and all others must repeat it.
    const followsPreviousBatch = header.previousBatch === previousBatch && header.batch > previousBatch;
    const isSameBatch = batch === null || header.batch === batch;
    if (!followsPreviousBatch || !isSameBatch) {
      return noBatch(
        `the record at byte ${at} belongs to batch ${header.batch}, not to the one that follows batch ${previousBatch}`,
      );
    }

    const bodyStart = at + RECORD_HEADER_BYTES;
    const bodyEnd = bodyStart + header.length;
    if (bodyEnd > file.bytes.byteLength)
      return noBatch(`the record at byte ${at} goes past the end of the file`);
    try {
      records.push(decodeBody(file, bodyStart, header));
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return noBatch(`the record at byte ${at} cannot be read: ${error.message}`);
    }

    batch = header.batch;
    at += recordBytes(header.length);
    if (header.last) {
      return { kind: 'batch', batch: { batch, records, start, end: at } };
    }
  }
}

function noBatch(why: string): BatchReading {
  return { kind: 'none', stopReason: why };
}

/**
 * Identifies an entry. The term is needed because truncations can leave several records with the same index
 * on disk.
 */
export type EntryId = Pick<Entry, 'index' | 'term'>;
/**
 * Receives the entries, or null if they cannot be read. The failure is temporary (`for-now`) if they were
 * dropped meanwhile, or if the disk lacks a resource. Otherwise the entries are permanently damaged.
 */
export type EntriesRead = (entries: readonly Entry[] | null, transient?: 'for-now') => void;

const readBlockBytes = fixedSize({ usual: 256 * 1024, small: 1_024 });
/**
 * How many read positions are cached, so that each follower's next read continues where its last one ended.
 */
const maxCachedPositions = fixedSize({ usual: 16, small: 2 });
/** Where the term and the index lie in an encoded entry, in bytes from its start. */
const TERM_OFFSET = 8;
const INDEX_OFFSET = 16;

/** The position of a record in a segment. */
interface ReadPosition {
  readonly name: string;
  readonly identity: Uint8Array;
  readonly position: number;
}

/** A read in progress. Entries are found in order, so `found` is always the beginning of `wanted`. */
interface PendingRead {
  readonly wanted: readonly EntryId[];
  readonly found: readonly Entry[];
  readonly done: EntriesRead;
}

/** The first entry that a read still lacks, or undefined if it is complete. */
const nextWanted = ({ wanted, found }: PendingRead): EntryId | undefined => wanted[found.length];

/**
 * Reads entries back from an open log's segments in blocks, concurrently with writes.
 *
 * A segment has no index of its entries, so a read scans it from the first record. A follower that catches up
 * asks for one range after the other, so the reader remembers where each read ended. After entries 100 to
 * 199, a read from entry 200 continues at that position.
 */
export class EntryReader {
  readonly #disk: Pick<Disk, 'read'>;
  readonly #segmentOf: (index: number) => string | null;
  /** Where each reader's last read ended, oldest first. Two readers may be at the same entry. */
  readonly #positions: { readonly nextIndex: number; readonly end: ReadPosition }[] = [];

  /** `segmentOf` returns the name of the segment that holds an entry. */
  constructor(disk: Pick<Disk, 'read'>, segmentOf: (index: number) => string | null) {
    this.#disk = disk;
    this.#segmentOf = segmentOf;
  }

  /** Reads these entries, which must be consecutive and durable. */
  read(wanted: readonly EntryId[], done: EntriesRead): void {
    this.#continueRead({ wanted, found: [], done });
  }

  /** Continues a read in the segment that holds its next entry. */
  #continueRead(read: PendingRead): void {
    const next = nextWanted(read);
    if (next === undefined) {
      read.done(read.found);
      return;
    }

    const name = this.#segmentOf(next.index);
    if (name === null) {
      read.done(null, 'for-now');
      return;
    }

    const cachedPosition = this.#positions.findLast(({ nextIndex }) => nextIndex === next.index)?.end;
    if (cachedPosition?.name === name) this.#scan(read, cachedPosition, readBlockBytes());
    else this.#scanFromStart(read, name);
  }

  /**
   * Scans a segment from its first record. Its header has the identity by which its records are recognized.
   */
  #scanFromStart(read: PendingRead, name: string): void {
    this.#disk.read(name, 0, new Uint8Array(RECORDS_START), (error, bytes) => {
      if (bytes === null) return failRead(read.done, error);
      const found = readHeader(bytes);
      if (found.kind !== 'header') return read.done(null);

      this.#scan(read, { name, identity: found.header.identity, position: RECORDS_START }, readBlockBytes());
    });
  }

  /** Reads a segment block by block from `start`, until all wanted entries are found or its records end. */
  #scan(read: PendingRead, start: ReadPosition, blockBytes: number): void {
    const { wanted, done } = read;
    this.#disk.read(start.name, start.position, new Uint8Array(blockBytes), (error, bytes) => {
      if (bytes === null) return failRead(done, error);
      const block = tryScanBlock(bytes, start.identity, wanted.slice(read.found.length));
      if (block === null) return done(null);

      const found = [...read.found, ...block.entries];
      const end = { ...start, position: start.position + block.end };
      if (found.length === wanted.length) {
        this.#advancePosition(wanted, end);
        return done(found);
      }

      // Entries are still missing. They are in another segment if this one has no more records.
      const rest = { wanted, found, done };
      const isEndOfFile = bytes.byteLength < blockBytes;
      if (block.neededBytes === 'nothing' || isEndOfFile)
        return this.#continueInNextSegment(rest, start.name);

      // The next block begins with the record that this one cut off, and must be large enough for it.
      this.#scan(rest, end, Math.max(readBlockBytes(), block.neededBytes));
    });
  }

  /**
   * Remembers `end`, the position at which a read of these entries ended. It replaces the cached position at
   * which that read began, so that each follower occupies one place in the cache, and cannot evict the
   * others.
   */
  #advancePosition(entries: readonly EntryId[], end: ReadPosition): void {
    const previous = this.#positions.findIndex(({ nextIndex }) => nextIndex === entries[0]?.index);
    if (previous !== -1) this.#positions.splice(previous, 1);

    this.#positions.push({ nextIndex: (entries.at(-1)?.index ?? 0) + 1, end });
    if (this.#positions.length > maxCachedPositions()) this.#positions.shift();
  }

  /** Called at the end of a segment. If the next entry should have been in that segment, it is lost. */
  #continueInNextSegment(read: PendingRead, finishedSegment: string): void {
    const next = nextWanted(read);
    if (next === undefined || this.#segmentOf(next.index) === finishedSegment) read.done(null);
    else this.#continueRead(read);
  }
}

/**
 * Reports a failed read. A missing file counts as temporary, because it was dropped or will return with its
 * folder.
 */
function failRead(done: EntriesRead, error: DiskError | null): void {
  const isTransient = error !== null && (shortageOf(error) !== null || error.code === 'closed');
  if (isTransient) done(null, 'for-now');
  else done(null);
}

/** The result of scanning one block of a segment. */
interface BlockScan {
  readonly entries: readonly Entry[];
  /** The offset of the first record that was not examined. */
  readonly end: number;
  /** The bytes needed from `end` on to continue, or `nothing` if the records end there. */
  readonly neededBytes: number | 'nothing';
}

/** Runs `scanBlock`, and returns null if a record is damaged. */
function tryScanBlock(bytes: Uint8Array, identity: Uint8Array, wanted: readonly EntryId[]): BlockScan | null {
  try {
    return scanBlock(bytes, identity, wanted);
  } catch (error) {
    if (error instanceof CodecError) return null;
    throw error;
  }
}

/** Finds the wanted entries among the records of a block. Throws `CodecError`. */
function scanBlock(bytes: Uint8Array, identity: Uint8Array, wanted: readonly EntryId[]): BlockScan {
  const file: RecordFile = { bytes, view: viewOf(bytes) };
  const entries: Entry[] = [];
  let end = 0;
  while (entries.length < wanted.length) {
    // Stop at a record that is not wholly in this block, and where the segment's records end.
    const bodyStart = end + RECORD_HEADER_BYTES;
    if (bodyStart > bytes.byteLength) return { entries, end, neededBytes: RECORD_HEADER_BYTES };
    const header = readRecordHeader(file, end, identity);
    if (header === null) return { entries, end, neededBytes: 'nothing' };
    const wholeRecordBytes = recordBytes(header.length);
    if (end + wholeRecordBytes > bytes.byteLength) return { entries, end, neededBytes: wholeRecordBytes };

    // Only the next wanted entry is decoded and verified. Any other record is skipped.
    const next = wanted[entries.length];
    if (next !== undefined && isWantedEntry(file, bodyStart, header, next)) {
      const record = decodeBody(file, bodyStart, header);
      if (record.kind === 'entry') entries.push(record.entry);
    }
    end += wholeRecordBytes;
  }
  return { entries, end, neededBytes: 'nothing' };
}

/** Whether the record whose body begins at `start` is this entry. It only peeks, and verifies no checksum. */
const isWantedEntry = (
  { view }: RecordFile,
  start: number,
  header: RecordHeader,
  { index, term }: EntryId,
): boolean =>
  isEntry(header) &&
  getU64(view, start + INDEX_OFFSET) === index &&
  getU64(view, start + TERM_OFFSET) === term;
