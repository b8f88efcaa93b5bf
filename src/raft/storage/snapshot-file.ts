/*
 * The format of a snapshot file, and three ways to read one:
 * - `PieceReader` reads its *pieces*, which are the chunks of state that the state machine wrote.
 * - `VerifiedFile` reads its raw bytes, to send them to a follower.
 * - `scanSnapshots` finds and verifies the newest one at startup.
 *
 * A file consists of, in order: the *start* (20 fixed bytes), the *head* (the snapshot's metadata), the
 * pieces, each behind its own 8-byte *piece header*, and the *trailer*.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { crc32 } from 'node:zlib';
import { MIB } from '../../base/units.ts';
import { ByteReader, CodecError, continueChecksum, putU64, viewOf } from '../codec/bytes.ts';
import { logIndex, term } from '../core/ids.ts';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import {
  LogFormatError,
  type PiecesDone,
  type SnapshotFile,
  type SnapshotFileId,
  type SnapshotReader,
  type StoredSnapshot,
} from './stores.ts';
import { DiskError, type Disk, type DiskReadDone, type DiskReader } from '../../disk/disk.ts';

/*
 * A snapshot is one file, identical on the node that took it and on those that received it. Little-endian.
 * Magic, version, checksum and head length keep their offsets in all future versions. From version 2 on the
 * checksum covers bytes 8 to 11 and the head, so that a program can distinguish an unknown version from a
 * flipped bit.
 *
 *    0  8 bytes  magic
 *    8  u32      format version
 *   12  u32      CRC-32 of the head: bytes 20 to 20 + length
 *   16  u32      length of the head
 *   20  u64      index of the last entry that it covers (lastIncludedIndex)
 *   28  u64      term of that entry (lastIncludedTerm)
 *   36  f64      cluster time of that entry, milliseconds
 *   44  ...      payload of the members entry in force, to the end of the head
 *
 * Then pieces, each
 *
 *    0  u32      length, at most 65,536
 *    4  u32      CRC-32 of the piece
 *    8  ...      the piece
 *
 * and a trailer:
 *
 *    0  u32      2^32 - 1: no piece
 *    4  u32      number of pieces
 *    8  u64      bytes of the whole file
 *   16  u32      CRC-32 of all of the file before this field: the snapshot's checksum
 */
const SNAPSHOT_VERSION = 1;
export const MAX_PIECE_BYTES = 65_536;
const PIECE_HEADER_BYTES = 8;
const TRAILER_BYTES = 20;
/** The size of the file's checksum, which is its last field. */
export const CHECKSUM_BYTES = 4;
/** The offset of the head, after its length field. */
export const HEAD_START = 20;

const MAGIC = new TextEncoder().encode('CNCLVSNP');
const TRAILER_MARKER = 0xffff_ffff;
/** The fixed part of the head: index, term and cluster time, of 8 bytes each. */
const META_BYTES = 24;
const MAX_HEAD_BYTES = 16 * MIB;
const FILE_NAME = /^snapshot-(\d{16})-(\d{16})-([0-9a-f]{8})\.snap$/;

/**
 * `snapshot-0000000000001000-0000000000000003-89abcdef.snap` has index, term and checksum, so names sort by
 * index.
 */
export function snapshotFileName({ index, term, checksum }: Omit<SnapshotFileId, 'bytes'>): string {
  const digits = (n: number): string => String(n).padStart(16, '0');
  return `snapshot-${digits(index)}-${digits(term)}-${checksum.toString(16).padStart(8, '0')}.snap`;
}

export function isSnapshotFileName(name: string): boolean {
  return FILE_NAME.test(name);
}

/** Encodes the start and the head, which is everything before the first piece. */
export function encodeHead({ index, term, clusterTimeMs, members }: SnapshotMeta): Uint8Array {
  const bytes = new Uint8Array(HEAD_START + META_BYTES + members.byteLength);
  const view = viewOf(bytes);

  bytes.set(MAGIC, 0);
  view.setUint32(8, SNAPSHOT_VERSION, true);
  view.setUint32(16, META_BYTES + members.byteLength, true);
  putU64(view, 20, index);
  putU64(view, 28, term);
  view.setFloat64(36, clusterTimeMs, true);
  bytes.set(members, HEAD_START + META_BYTES);

  view.setUint32(12, crc32(bytes.subarray(HEAD_START)), true);
  return bytes;
}

/** Returns a piece's header and checksum. Throws `RangeError` if the piece is too large. */
export function encodePieceHeader(piece: Uint8Array): {
  readonly header: Uint8Array;
  readonly checksum: number;
} {
  if (piece.byteLength > MAX_PIECE_BYTES)
    throw new RangeError(
      `a piece of a snapshot has ${piece.byteLength} bytes; the limit is ${MAX_PIECE_BYTES}`,
    );

  const header = new Uint8Array(PIECE_HEADER_BYTES);
  const checksum = crc32(piece);
  const view = viewOf(header);
  view.setUint32(0, piece.byteLength, true);
  view.setUint32(4, checksum, true);
  return { header, checksum };
}

/** Encodes the trailer. `bytesBefore` and `checksumBefore` are the size and CRC-32 of the file before it. */
export function encodeTrailer(
  pieces: number,
  bytesBefore: number,
  checksumBefore: number,
): { readonly bytes: Uint8Array; readonly checksum: number } {
  const bytes = new Uint8Array(TRAILER_BYTES);
  const view = viewOf(bytes);
  view.setUint32(0, TRAILER_MARKER, true);
  view.setUint32(4, pieces, true);
  putU64(view, 8, bytesBefore + TRAILER_BYTES);

  const checksum = continueChecksum(checksumBefore, bytes.subarray(0, TRAILER_BYTES - CHECKSUM_BYTES));
  view.setUint32(TRAILER_BYTES - CHECKSUM_BYTES, checksum, true);
  return { bytes, checksum };
}

type SnapshotStart =
  | { readonly kind: 'start'; readonly headBytes: number; readonly headChecksum: number }
  /** An unknown version may also be a flipped bit, which `checksumConfirmsVersion` detects. */
  | {
      readonly kind: 'unknown-version';
      readonly version: number;
      readonly headBytes: number;
      readonly headChecksum: number;
    }
  | { readonly kind: 'unreadable'; readonly why: string };

/** Reads the first `HEAD_START` bytes of a file. */
export function readStart(bytes: Uint8Array): SnapshotStart {
  if (bytes.byteLength < HEAD_START)
    return { kind: 'unreadable', why: `it was cut to ${bytes.byteLength} bytes` };
  if (MAGIC.some((byte, at) => bytes[at] !== byte))
    return { kind: 'unreadable', why: 'it has no snapshot header' };

  const view = viewOf(bytes);
  const version = view.getUint32(8, true);
  const headBytes = view.getUint32(16, true);
  const headChecksum = view.getUint32(12, true);

  // The head of an unknown version may be shorter than this version's metadata.
  const isKnown = version === SNAPSHOT_VERSION;
  if ((isKnown && headBytes < META_BYTES) || headBytes > MAX_HEAD_BYTES)
    return { kind: 'unreadable', why: `its head claims ${headBytes} bytes` };

  return isKnown
    ? { kind: 'start', headBytes, headChecksum }
    : { kind: 'unknown-version', version, headBytes, headChecksum };
}

/**
 * Whether this unknown version was really written by a later release, and is not a flipped bit. In later
 * versions, the head's checksum covers the version field followed by the head.
 */
function checksumConfirmsVersion(version: number, head: Uint8Array, headChecksum: number): boolean {
  const versionBytes = new Uint8Array(4);
  viewOf(versionBytes).setUint32(0, version, true);
  return continueChecksum(crc32(versionBytes), head) === headChecksum;
}

/** Reads a head. Throws `CodecError` if it does not match its checksum. */
export function readHead(head: Uint8Array, checksum: number): SnapshotMeta {
  if (crc32(head) !== checksum) throw new CodecError('its head does not match its checksum');
  const reader = new ByteReader(head);
  const index = logIndex(reader.u64());
  const lastTerm = term(reader.u64());
  const clusterTimeMs = reader.f64();
  return { index, term: lastTerm, clusterTimeMs, members: Uint8Array.from(reader.raw(reader.remaining)) };
}

type NextPiece =
  | { readonly kind: 'piece'; readonly bytes: number; readonly checksum: number }
  | { readonly kind: 'end'; readonly pieces: number; readonly fileBytes: number };

/** Reads a piece's header, or the first 16 bytes of the trailer. Throws `CodecError`. */
function readPieceHeader(bytes: Uint8Array): NextPiece {
  const reader = new ByteReader(bytes);
  const length = reader.u32();
  if (length === TRAILER_MARKER) return { kind: 'end', pieces: reader.u32(), fileBytes: reader.u64() };
  if (length > MAX_PIECE_BYTES) throw new CodecError(`a piece claims ${length} bytes`);
  return { kind: 'piece', bytes: length, checksum: reader.u32() };
}

/**
 * The size of one disk read, large enough to make its latency negligible. It fits 32 pieces of the usual size
 * (half the maximum) with their headers.
 */
const pieceBlockBytes = fixedSize({
  usual: 16 * MAX_PIECE_BYTES + 32 * PIECE_HEADER_BYTES,
  small: MAX_PIECE_BYTES + PIECE_HEADER_BYTES,
});

/** Reads and verifies the pieces of a snapshot file, one block at a time. */
export class PieceReader implements SnapshotReader {
  readonly #disk: DiskReader;
  readonly #name: string;
  readonly #fileBytes: number;
  readonly #onClose: () => void;
  /**
   * One buffer is filled while the caller processes the other. Allocating one per block would cost more than
   * the read.
   */
  #readBuffer: Uint8Array;
  #callerBuffer: Uint8Array;
  /** Where the next piece begins; 0 before the head was skipped. */
  #offset = 0;
  #pieceCount = 0;
  #isClosed = false;

  /** `onClose` is called once, when the reader is closed. */
  constructor(disk: DiskReader, name: string, fileBytes: number, onClose: () => void) {
    this.#disk = disk;
    this.#name = name;
    this.#fileBytes = fileBytes;
    const blockBytes = Math.min(pieceBlockBytes(), fileBytes);
    this.#readBuffer = new Uint8Array(blockBytes);
    this.#callerBuffer = new Uint8Array(blockBytes);
    this.#onClose = onClose;
  }

  next(done: PiecesDone): void {
    if (this.#offset > 0) this.#readPieces(done);
    else this.#skipHead(done);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose();
  }

  /** Reads the file's start to learn the head's length, and continues with the pieces behind the head. */
  #skipHead(done: PiecesDone): void {
    this.#disk.read(this.#name, 0, new Uint8Array(HEAD_START), (error, bytes) => {
      if (error !== null || bytes === null) return done(error, null);
      const start = readStart(bytes);
      if (start.kind !== 'start') return done(this.#damageError(0, 'its beginning cannot be read'), null);
      this.#offset = HEAD_START + start.headBytes;
      this.#readPieces(done);
    });
  }

  #readPieces(done: PiecesDone): void {
    const offset = this.#offset;
    [this.#readBuffer, this.#callerBuffer] = [this.#callerBuffer, this.#readBuffer];
    this.#disk.read(this.#name, offset, this.#readBuffer, (error, block) => {
      if (error !== null || block === null) return done(error, null);
      try {
        done(null, this.#parsePieces(block));
      } catch (cause) {
        if (!(cause instanceof CodecError)) throw cause;
        done(this.#damageError(this.#offset, cause.message), null);
      }
    });
  }

  /** Returns the complete pieces at the start of a block, or null at the trailer. Throws `CodecError`. */
  #parsePieces(block: Uint8Array): readonly Uint8Array[] | null {
    const pieces: Uint8Array[] = [];
    let rest = block;
    // A piece that the block's end cuts off is read again with the next block. The first piece always fits,
    // so if that one is cut off, the file is damaged, and `#parsePiece` throws.
    while (pieces.length === 0 || !isCutOff(rest)) {
      const piece = this.#parsePiece(rest);
      if (piece === null) break;
      pieces.push(piece);
      rest = rest.subarray(PIECE_HEADER_BYTES + piece.byteLength);
    }
    return pieces.length === 0 ? null : pieces;
  }

  /** Returns the piece at the start of `bytes`, or null at the trailer. Throws `CodecError`. */
  #parsePiece(bytes: Uint8Array): Uint8Array | null {
    const found = readPieceHeader(bytes);
    if (found.kind === 'end') {
      if (found.pieces === this.#pieceCount && found.fileBytes === this.#fileBytes) return null;
      throw new CodecError(`it ends after ${this.#pieceCount} pieces of ${found.pieces}`);
    }

    const piece = bytes.subarray(PIECE_HEADER_BYTES, PIECE_HEADER_BYTES + found.bytes);
    if (piece.byteLength < found.bytes || crc32(piece) !== found.checksum)
      throw new CodecError('a piece does not match its checksum');

    this.#offset += PIECE_HEADER_BYTES + found.bytes;
    this.#pieceCount += 1;
    return piece;
  }

  #damageError(offset: number, what: string): DiskError {
    const path = this.#disk.pathOf(this.#name);
    return new DiskError('io', path, `the snapshot ${path} is damaged at byte ${offset}: ${what}`);
  }
}

/** Whether `bytes` begins with neither a complete piece nor the trailer. Throws `CodecError`. */
function isCutOff(bytes: Uint8Array): boolean {
  if (bytes.byteLength < TRAILER_BYTES) return true;
  const found = readPieceHeader(bytes);
  return found.kind === 'piece' && bytes.byteLength < PIECE_HEADER_BYTES + found.bytes;
}

/**
 * Reads a snapshot file for a follower and checksums it on the way, because it may have been corrupted since
 * it was last verified. If so, reading from start to end gives an error instead of the last bytes. Ranges may
 * be read again. A transfer that resumes mid-file is not checked here, but the follower verifies the whole
 * file.
 */
export class VerifiedFile implements SnapshotFile {
  readonly stored: StoredSnapshot;
  readonly #disk: Disk;
  readonly #name: string;
  readonly #onClose: () => void;
  /** The number of bytes from the start of the file that `#verifyChunk` has processed. */
  #verifiedBytes = 0;
  #checksum = 0;

  /** `onClose` is called when the file is closed. */
  constructor(disk: Disk, name: string, stored: StoredSnapshot, onClose: () => void) {
    this.stored = stored;
    this.#disk = disk;
    this.#name = name;
    this.#onClose = onClose;
  }

  read(offset: number, bytes: number, done: DiskReadDone): void {
    this.#disk.read(this.#name, offset, new Uint8Array(bytes), (error, found) => {
      if (error !== null || found === null) return done(error, found);
      if (found.byteLength < bytes)
        return done(this.#damageError(`it ends at byte ${offset + found.byteLength}`), null);
      if (!this.#verifyChunk(offset, found))
        return done(this.#damageError('it does not match its checksum any more'), null);
      done(null, found);
    });
  }

  close(): void {
    this.#onClose();
  }

  /**
   * Extends the checksum if the bytes continue the checked range. Returns false if the file's checksum is
   * complete and does not match.
   */
  #verifyChunk(offset: number, bytes: Uint8Array): boolean {
    // A transfer that starts over is checked anew.
    if (offset === 0) {
      this.#verifiedBytes = 0;
      this.#checksum = 0;
    }
    if (offset !== this.#verifiedBytes) return true;

    // The file's checksum covers everything before `checksumOffset`. `dataBytes` of this chunk lie there.
    const checksumOffset = this.stored.bytes - CHECKSUM_BYTES;
    const dataBytes = Math.max(0, Math.min(bytes.byteLength, checksumOffset - offset));
    this.#checksum = continueChecksum(this.#checksum, bytes.subarray(0, dataBytes));
    this.#verifiedBytes += bytes.byteLength;
    if (this.#verifiedBytes < checksumOffset) return true;

    // All data has been summed. The file's last 4 bytes must also still store the right checksum. This chunk
    // may hold only some of them: `tail` is that part, and `tailStart` says which of the 4 it begins with.
    const expectedTail = new Uint8Array(CHECKSUM_BYTES);
    viewOf(expectedTail).setUint32(0, this.stored.checksum, true);
    const tail = bytes.subarray(dataBytes);
    const tailStart = offset + dataBytes - checksumOffset;
    const storedChecksumMatches = tail.every((byte, at) => byte === expectedTail[tailStart + at]);
    return storedChecksumMatches && this.#checksum === this.stored.checksum;
  }

  #damageError(what: string): DiskError {
    const path = this.#disk.pathOf(this.#name);
    return new DiskError('io', path, `the snapshot ${path} is damaged: ${what}`);
  }
}

/** The block size for checksumming, small enough to stay in the processor's cache. */
const checksumBlockBytes = fixedSize({ usual: 256 * 1024, small: 64 });

/** A file that is named like a snapshot but is not a valid one. */
interface InvalidSnapshot {
  readonly name: string;
  readonly why: string;
}

/** The snapshots that a folder holds. */
export interface FoundSnapshots {
  readonly newest: StoredSnapshot | null;
  /** The invalid files that are newer than the newest valid snapshot. */
  readonly invalid: readonly InvalidSnapshot[];
}

/**
 * Looks for the newest valid snapshot of a folder and verifies the whole of it; changes nothing. Throws
 * `LogFormatError` for an unknown version, `DiskError` if a file cannot be read.
 */
export function scanSnapshots(disk: DiskReader): FoundSnapshots {
  const invalid: InvalidSnapshot[] = [];
  for (const name of disk.list().filter(isSnapshotFileName).toReversed()) {
    const snapshotOrReason = verifySnapshot(disk, name);
    if (typeof snapshotOrReason !== 'string') return { newest: snapshotOrReason, invalid };
    invalid.push({ name, why: snapshotOrReason });
  }
  return { newest: null, invalid };
}

/** Verifies a snapshot file and its name. Returns the snapshot, or the reason why it is invalid. */
function verifySnapshot(disk: DiskReader, name: string): StoredSnapshot | string {
  const snapshotOrReason = readSnapshotFile(disk, name);
  if (typeof snapshotOrReason === 'string') return snapshotOrReason;

  const snapshot = snapshotOrReason;
  const expectedName = snapshotFileName({ ...snapshot.meta, checksum: snapshot.checksum });
  return name === expectedName ? snapshot : 'its content does not match its file name';
}

/**
 * Verifies a snapshot file of any name. Returns the snapshot, or the reason why it is invalid. Throws
 * `LogFormatError` for an unknown version.
 */
export function readSnapshotFile(disk: DiskReader, name: string): StoredSnapshot | string {
  const start = readStart(disk.readRange(name, 0, new Uint8Array(HEAD_START)));
  if (start.kind === 'unreadable') return start.why;
  const { headBytes, headChecksum } = start;
  const head = disk.readRange(name, HEAD_START, new Uint8Array(headBytes));

  if (start.kind === 'unknown-version') {
    const { version } = start;
    if (!checksumConfirmsVersion(version, head, headChecksum))
      return 'its version does not match its checksum';
    throw new LogFormatError(disk.pathOf(name), version, SNAPSHOT_VERSION);
  }

  let meta: SnapshotMeta;
  try {
    meta = readHead(head, headChecksum);
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return error.message;
  }

  // The file must be long enough for a trailer, and end with the checksum of everything before.
  const { bytes, checksum, last } = checksumFile(disk, name);
  const stored: StoredSnapshot = { meta, bytes, checksum };
  const hasRoomForTrailer = bytes >= HEAD_START + headBytes + TRAILER_BYTES;
  const isIntact = hasRoomForTrailer && viewOf(last).getUint32(0, true) === checksum;
  return isIntact ? stored : 'it does not match its checksum';
}

/**
 * Whether a file of this size is a snapshot or the remains of one: it begins like one, as far as it goes, or
 * it ends with a trailer that states its size.
 */
export function resemblesSnapshot(disk: DiskReader, name: string, fileBytes: number): boolean {
  const start = disk.readRange(name, 0, new Uint8Array(MAGIC.byteLength));
  if (start.every((byte, at) => byte === MAGIC[at])) return true;
  if (fileBytes < TRAILER_BYTES) return false;

  const trailer = viewOf(disk.readRange(name, fileBytes - TRAILER_BYTES, new Uint8Array(TRAILER_BYTES)));
  return trailer.getUint32(0, true) === TRAILER_MARKER && trailer.getBigUint64(8, true) === BigInt(fileBytes);
}

/**
 * Returns a file's size, the CRC-32 of all but its last 4 bytes, and those bytes (`last`). Reads in blocks,
 * because a snapshot may be large.
 */
function checksumFile(
  disk: DiskReader,
  name: string,
): { readonly bytes: number; readonly checksum: number; readonly last: Uint8Array } {
  let checksum = 0;
  let bytes = 0;
  let tailBytes: Uint8Array = new Uint8Array();
  const memory = new Uint8Array(checksumBlockBytes());

  for (;;) {
    const block = disk.readRange(name, bytes, memory);
    bytes += block.byteLength;

    // The last 4 bytes read are held back in `tailBytes`, because they may be the stored checksum. They are
    // data if at least 4 more bytes follow. A shorter block ends the file, and is joined to them.
    const hasFourMoreBytes = block.byteLength >= CHECKSUM_BYTES;
    if (hasFourMoreBytes) checksum = continueChecksum(checksum, tailBytes);
    const unsummed = hasFourMoreBytes ? block : Buffer.concat([tailBytes, block]);

    const dataBytes = Math.max(0, unsummed.byteLength - CHECKSUM_BYTES);
    checksum = continueChecksum(checksum, unsummed.subarray(0, dataBytes));
    tailBytes = Uint8Array.from(unsummed.subarray(dataBytes));

    if (block.byteLength < checksumBlockBytes()) return { bytes, checksum, last: tailBytes };
  }
}
