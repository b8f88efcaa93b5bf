/*
 * The files of the Raft log, called *segments*. This file has four parts:
 * 1. A segment's name and header.
 * 2. Its *marks*, which record how far it is durable, so that lost data can be detected.
 * 3. `OlderSegments`, which decides when a full segment can be deleted.
 * 4. `SegmentPreallocator`, which preallocates the next segment.
 *
 * A *batch* is the log records of one synced write. It is *torn* if a crash left it incomplete.
 */

import { crc32 } from 'node:zlib';
import { getU64, putU64, viewOf } from '../codec/bytes.ts';
import { logIndex, term, type LogIndex, type Term } from '../core/ids.ts';
import type { LogRecord } from './records.ts';
import { shortageOf, type Disk, type DiskError, type Lack } from '../../disk/disk.ts';

/*
 * A segment is one preallocated file. Its first 4096 bytes are the header block. Parts of it that are written
 * at different times lie in separate sectors of 512 bytes:
 *
 *       0  header, written once and synced before the first record
 *     512  mark slot 0
 *    1024  mark slot 1
 *    4096  records, each beginning at a multiple of 8
 *
 * The header, little-endian. Magic, version and checksum keep their offsets in all future versions. From
 * version 3 on the checksum covers bytes 8 to 11 and 16 to 511, so that a program can distinguish an unknown
 * version from a flipped bit.
 *
 *    0  8 bytes  magic
 *    8  u32      format version
 *   12  u32      CRC-32 of bytes 16 to 511
 *   16  u64      sequence number of the segment, from 1
 *   24  8 bytes  random identity of the segment
 *   32  16 bytes identity of the data folder
 *   48  u64      index that follows the last entry before this segment
 *   56  u64      number of the last batch before this segment
 *   64  u64      term of the last entry before this segment
 */
export const FORMAT_VERSION = 2;
export const SECTOR_BYTES = 512;
export const RECORDS_START = 4096;
export const SEGMENT_IDENTITY_BYTES = 8;
export const FOLDER_IDENTITY_BYTES = 16;

const MAGIC = new TextEncoder().encode('CNCLVLOG');
/** The start and end offsets of the header's version field. */
const VERSION_BYTES = [8, 12] as const;
/** The offset at which the header's checksummed bytes begin, after the checksum itself. */
const CHECKED_FROM = 16;
const FILE_NAME = /^log-(\d{10})\.seg$/;

export interface SegmentHeader {
  readonly sequence: number;
  readonly identity: Uint8Array;
  readonly folderId: Uint8Array;
  readonly firstIndex: number;
  readonly previousBatch: number;
  readonly previousTerm: Term;
}

type HeaderReading =
  | { readonly kind: 'header'; readonly header: SegmentHeader }
  | { readonly kind: 'unknown-version'; readonly version: number }
  | { readonly kind: 'unreadable'; readonly why: string };

/** Returns a file name such as `log-0000000001.seg`. */
export function segmentFileName(sequence: number): string {
  return `log-${String(sequence).padStart(10, '0')}.seg`;
}

/** The sequence number in a segment's file name, or null for any other file. */
export function sequenceOf(fileName: string): number | null {
  const digits = FILE_NAME.exec(fileName)?.[1];
  return digits === undefined ? null : Number(digits);
}

/** Groups the segments' sequence numbers into consecutive runs, in order. */
export function runsOf(names: readonly string[]): readonly (readonly number[])[] {
  const runs: number[][] = [];
  for (const sequence of names.map(sequenceOf)) {
    if (sequence === null) continue;
    const run = runs.at(-1);
    if (run?.at(-1) === sequence - 1) run.push(sequence);
    else runs.push([sequence]);
  }
  return runs;
}

/** Encodes the header as one sector. */
export function encodeHeader(header: SegmentHeader): Uint8Array {
  const bytes = new Uint8Array(SECTOR_BYTES);
  const view = viewOf(bytes);

  bytes.set(MAGIC, 0);
  view.setUint32(8, FORMAT_VERSION, true);
  putU64(view, 16, header.sequence);
  bytes.set(header.identity, 24);
  bytes.set(header.folderId, 32);
  putU64(view, 48, header.firstIndex);
  putU64(view, 56, header.previousBatch);
  putU64(view, 64, header.previousTerm);

  view.setUint32(12, crc32(bytes.subarray(CHECKED_FROM)), true);
  return bytes;
}

/** Reads the header of a segment file, or of its first sector. */
export function readHeader(file: Uint8Array): HeaderReading {
  if (file.byteLength < SECTOR_BYTES)
    return { kind: 'unreadable', why: `it was cut to ${file.byteLength} bytes` };
  const bytes = file.subarray(0, SECTOR_BYTES);
  const view = viewOf(bytes);
  if (MAGIC.some((byte, at) => bytes[at] !== byte))
    return { kind: 'unreadable', why: 'it has no segment header' };

  // Verify the checksum before believing an unknown version. The checksum of later versions also covers the
  // version field, so it starts from the CRC of that field instead of 0.
  const version = view.getUint32(8, true);
  const isKnown = version === FORMAT_VERSION;
  const initialChecksum = isKnown ? 0 : crc32(bytes.subarray(...VERSION_BYTES));
  const checksum = crc32(bytes.subarray(CHECKED_FROM), initialChecksum);
  if (checksum !== view.getUint32(12, true)) {
    return { kind: 'unreadable', why: 'its header does not match its checksum' };
  }
  if (!isKnown) return { kind: 'unknown-version', version };
  return {
    kind: 'header',
    header: {
      sequence: getU64(view, 16),
      identity: bytes.slice(24, 24 + SEGMENT_IDENTITY_BYTES),
      folderId: bytes.slice(32, 32 + FOLDER_IDENTITY_BYTES),
      firstIndex: getU64(view, 48),
      previousBatch: getU64(view, 56),
      previousTerm: term(getU64(view, 64)),
    },
  };
}

const ZEROS = Buffer.alloc(64 * 1024);

/** Returns the offset after the last nonzero byte, or `from` if all bytes from there on are zero. */
export function endOfData(file: Uint8Array, from: number): number {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength);

  // Skip the trailing zeros a block at a time, and then a byte at a time.
  let end = bytes.byteLength;
  while (end > from) {
    const start = Math.max(from, end - ZEROS.byteLength);
    if (bytes.compare(ZEROS, 0, end - start, start, end) !== 0) break;
    end = start;
  }
  while (end > from && bytes[end - 1] === 0) end -= 1;
  return Math.max(end, from);
}

/** The segment that records are being appended to. */
export interface OpenSegment {
  readonly name: string;
  readonly sequence: number;
  readonly identity: Uint8Array;
  /** The file's size in bytes. */
  readonly capacity: number;
  /** Where the next record goes. */
  readonly position: number;
  /** The counter of the newest mark, or 0 before the first. */
  readonly markCounter: number;
  /**
   * The offset at which the remains of a torn batch end, if some were found when the log was opened, or else
   * 0. They are ignored, but not erased. Marks store this offset, so that the next start does not report the
   * same bytes again.
   */
  readonly cutTo: number;
}

/** The last batch and entry of a log, as stored in a mark. */
export interface LogEnd {
  readonly batch: number;
  readonly index: LogIndex;
  readonly term: Term;
}

/** A mark to write, and the segment's state after the write. */
export interface NextMark {
  readonly segment: OpenSegment;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Builds a segment's next mark. The records that it covers must already be durable. */
export function nextMark(segment: OpenSegment, end: LogEnd, state: 'open' | 'sealed'): NextMark {
  const { name, sequence, identity, capacity, position, cutTo } = segment;
  const counter = segment.markCounter + 1;
  const { index, term, batch } = end;
  const mark = { index, term, batch, counter, position, cutTo, sealed: state === 'sealed' };
  return {
    segment: { name, sequence, identity, capacity, position, markCounter: counter, cutTo },
    offset: markOffset(counter),
    bytes: encodeMark(identity, mark),
  };
}

/** Returns the segment with its position advanced by `bytes`. */
export function withAdvancedPosition(segment: OpenSegment, bytes: number): OpenSegment {
  const { name, sequence, identity, capacity, position, markCounter, cutTo } = segment;
  return { name, sequence, identity, capacity, position: position + bytes, markCounter, cutTo };
}

/*
 * A mark records how far the records are durable. It is written after their sync, into the slot that does not
 * hold the newest mark, and becomes durable with the next sync. So a power cut may lose the newest mark, but
 * never leaves a mark ahead of its records. Little-endian:
 *
 *    0  u32      CRC-32 of bytes 4 to 63
 *    4  u32      1 if the log continues in the next segment, else 0
 *    8  u64      counter: the higher of two marks is the newer
 *   16  8 bytes  identity of the segment
 *   24  u64      position, in bytes, at which the last record ends
 *   32  u64      term of the last entry
 *   40  u64      index of the last entry
 *   48  u64      number of the batch
 *   56  u64      position up to which the remains of a torn batch were seen and cut
 */
const MARK_BYTES = 64;
const MARK_OFFSETS = [SECTOR_BYTES, 2 * SECTOR_BYTES] as const;

/** A decoded mark. The layout above describes its fields. */
export interface Mark {
  readonly counter: number;
  /** True if the log continues in the next segment. If that segment is missing, it has been lost. */
  readonly sealed: boolean;
  readonly position: number;
  readonly term: Term;
  readonly index: LogIndex;
  readonly batch: number;
  readonly cutTo: number;
}

/** Where a mark with this counter is written. Successive marks alternate between the two slots. */
export function markOffset(counter: number): number {
  return MARK_OFFSETS[counter % 2 === 0 ? 0 : 1];
}

export function encodeMark(identity: Uint8Array, mark: Mark): Uint8Array {
  const bytes = new Uint8Array(MARK_BYTES);
  const view = viewOf(bytes);
  view.setUint32(4, mark.sealed ? 1 : 0, true);
  putU64(view, 8, mark.counter);
  bytes.set(identity, 16);
  putU64(view, 24, mark.position);
  putU64(view, 32, mark.term);
  putU64(view, 40, mark.index);
  putU64(view, 48, mark.batch);
  putU64(view, 56, mark.cutTo);
  view.setUint32(0, crc32(bytes.subarray(4)), true);
  return bytes;
}

/** The newest valid mark of a segment, or null if it has none. */
export function newestMark(file: Uint8Array, identity: Uint8Array): Mark | null {
  let newest: Mark | null = null;
  for (const offset of MARK_OFFSETS) {
    const mark = decodeMark(file.subarray(offset, offset + MARK_BYTES), identity);
    if (mark !== null && (newest === null || mark.counter > newest.counter)) newest = mark;
  }
  return newest;
}

function decodeMark(bytes: Uint8Array, identity: Uint8Array): Mark | null {
  const view = viewOf(bytes);
  if (crc32(bytes.subarray(4)) !== view.getUint32(0, true)) return null;
  if (identity.some((byte, at) => bytes[16 + at] !== byte)) return null;
  return {
    counter: getU64(view, 8),
    sealed: view.getUint32(4, true) === 1,
    position: getU64(view, 24),
    term: term(getU64(view, 32)),
    index: logIndex(getU64(view, 40)),
    batch: getU64(view, 48),
    cutTo: getU64(view, 56),
  };
}

/** A segment that is not written to any more. */
export interface OlderSegment {
  readonly name: string;
  readonly sequence: number;
  /**
   * The segment can be deleted once a snapshot covers this index. It is the log's last index when the segment
   * was finished. A later truncation or reset lowers it, because the entries that it drops are not needed.
   */
  readonly neededUpTo: number;
}

/**
 * Tracks the segments before the current one, oldest first, and the entries for which each is still needed.
 * Segments are deleted only whole, from the front, once a snapshot covers all their entries.
 */
export class OlderSegments {
  #segments: OlderSegment[];

  constructor(segments: readonly OlderSegment[] = []) {
    this.#segments = [...segments];
  }

  get list(): readonly OlderSegment[] {
    return this.#segments;
  }

  /**
   * Returns the name of the segment that holds this entry, or undefined if the entry comes after all older
   * segments.
   */
  fileNameFor(index: number): string | undefined {
    return this.#segments.find(({ neededUpTo }) => neededUpTo >= index)?.name;
  }

  /** Adds a finished segment. `next` is the header of its successor. */
  add({ name, sequence }: OpenSegment, next: Pick<SegmentHeader, 'firstIndex'>): void {
    this.#segments.push({ name, sequence, neededUpTo: next.firstIndex - 1 });
  }

  /** Applies a later record. Entries that it truncates or resets are no longer needed. */
  apply(record: LogRecord): void {
    if (record.kind === 'truncate') this.#capNeededUpTo(record.from - 1);
    if (record.kind === 'reset') this.#capNeededUpTo(0);
  }

  /** Removes and returns the leading segments that a snapshot up to and including `index` covers. */
  takeCovered(index: number): readonly OlderSegment[] {
    const firstNeeded = this.#segments.findIndex(({ neededUpTo }) => neededUpTo > index);
    return this.#segments.splice(0, firstNeeded === -1 ? this.#segments.length : firstNeeded);
  }

  #capNeededUpTo(index: number): void {
    this.#segments = this.#segments.map((segment) =>
      segment.neededUpTo > index ? { ...segment, neededUpTo: index } : segment,
    );
  }
}

/** A file full of zeros, ready to become a segment. */
export interface PreallocatedSegment {
  readonly name: string;
  readonly sequence: number;
  readonly bytes: number;
}

interface PreallocatorOptions {
  readonly disk: Disk;
  /** Sequence number of the next segment. */
  readonly sequence: number;
  /** Bytes of an ordinary segment. */
  readonly segmentBytes: number;
  /** The size of the next segment's file if an earlier process left one, or else 0. */
  readonly spareBytes: number;
  /** Called when an attempt to preallocate has ended, so `take` may now succeed. */
  readonly onReady: () => void;
  /** Called when `lacks`, the resource that is short, changes. */
  readonly onShortageChange: () => void;
  readonly onFailure: (error: DiskError) => void;
}

/**
 * Preallocates the next segment. A full disk or too many open files is not fatal. The preallocator reports it
 * once, and tries again on each `retry`.
 */
export class SegmentPreallocator {
  readonly #options: PreallocatorOptions;
  #sequence: number;
  /** The size of the next segment's file, or 0 if there is none. */
  #spareBytes: number;
  /** The largest size that was requested for it. A large batch may need more than `segmentBytes`. */
  #wantedBytes = 0;
  /** `refused` means that the last attempt lacked a resource. Only `retry` starts the next one. */
  #state: 'idle' | 'preallocating' | 'refused' = 'idle';
  #shortage: Lack = 'nothing';

  constructor(options: PreallocatorOptions) {
    this.#options = options;
    this.#sequence = options.sequence;
    this.#spareBytes = options.spareBytes;
  }

  /**
   * The resource that the last attempt ran out of, such as disk space. It stays set during retries, until a
   * segment is preallocated.
   */
  get lacks(): Lack {
    return this.#shortage;
  }

  /** The size of the preallocated segment, or 0 if none is ready. */
  get readyBytes(): number {
    return this.#state === 'preallocating' ? 0 : this.#spareBytes;
  }

  /**
   * Preallocates a next segment of at least `bytes` in the background, unless that is done, in progress or
   * waiting for `retry`.
   */
  prepare(bytes: number): void {
    this.#wantedBytes = Math.max(this.#wantedBytes, this.#options.segmentBytes, bytes);
    if (this.#state === 'idle' && this.#spareBytes < this.#wantedBytes) this.#preallocate();
  }

  /**
   * Takes the next segment if one of at least `bytes` is ready. Otherwise prepares it and returns null, and
   * `onReady` follows.
   */
  take(bytes: number): PreallocatedSegment | null {
    if (this.#spareBytes < bytes || this.#state === 'preallocating') {
      this.prepare(bytes);
      return null;
    }

    const preallocated = {
      name: segmentFileName(this.#sequence),
      sequence: this.#sequence,
      bytes: this.#spareBytes,
    };

    this.#sequence += 1;
    this.#spareBytes = 0;
    // After a refused attempt, the wanted size stays, because `retry` uses it.
    if (this.#state === 'idle') this.#wantedBytes = 0;
    return preallocated;
  }

  /** Tries again if the last attempt failed for lack of a resource. */
  retry(): void {
    if (this.#state === 'refused') this.#preallocate();
  }

  #preallocate(): void {
    const bytes = this.#wantedBytes;
    this.#state = 'preallocating';
    this.#options.disk.reserve(segmentFileName(this.#sequence), bytes, (error) => {
      if (error === null) {
        this.#state = 'idle';
        this.#spareBytes = bytes;
        this.#setShortage('nothing');
        this.#options.onReady();
        return;
      }

      const lack = shortageOf(error);
      if (lack === null) {
        this.#options.onFailure(error);
        return;
      }

      // The attempt may have been to enlarge a spare segment, which can be taken again at its old size.
      this.#state = 'refused';
      this.#setShortage(lack);
      this.#options.onReady();
    });
  }

  #setShortage(lacks: Lack): void {
    if (lacks === this.#shortage) return;
    this.#shortage = lacks;
    this.#options.onShortageChange();
  }
}
