/*
 * Replays the files of the Raft log at startup, one after the other, and tells a torn last write from real
 * damage. `recover-log.ts` chooses the files.
 *
 * The files are numbered, and called *segments*. They are filled with zeros in advance, and a *spare* is one
 * that has not been used yet. A *batch* is the records of one synced write, and is *torn* if a crash left it
 * incomplete. A *mark* in each segment records how far it was durable, and a *sealed* mark adds that the log
 * continues in the next segment. A segment begins with its header and marks, and its records follow from the
 * offset `RECORDS_START` on.
 */

import type { DiskReader } from '../../disk/disk.ts';
import type { HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import { RaftInvariantError } from '../core/errors.ts';
import { logIndex } from '../core/ids.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import {
  BEGINNING,
  ReusedFileBuffer,
  LogReplay,
  readSegment,
  type FoundBatch,
  type SegmentReading,
  type TermRuns,
} from './log-reader.ts';
import {
  FORMAT_VERSION,
  OlderSegments,
  RECORDS_START,
  SECTOR_BYTES,
  endOfData,
  markOffset,
  newestMark,
  readHeader,
  segmentFileName,
  type LogEnd,
  type Mark,
  type OlderSegment,
  type OpenSegment,
  type SegmentHeader,
} from './segments.ts';
import {
  LogDamagedError,
  LogForeignError,
  LogFormatError,
  LogSuspectError,
  type LogLocation,
  type RecoveredLog,
} from './stores.ts';

/** A recovered log, with the state needed to continue writing it. */
export interface FoundLog {
  readonly log: RecoveredLog;
  readonly terms: TermRuns;
  readonly end: LogEnd;
  /** The highest number of any batch, complete or torn. */
  readonly highestBatch: number;
  /** The segment to append to, or null if none was ever begun. */
  readonly current: OpenSegment | null;
  /** The range of `current` that no mark covers. It may exist only in the system's cache. */
  readonly unmarked: { readonly from: number; readonly to: number };
  /** The segment before `current`, if `current` has no records yet. Its sealed mark may not be durable. */
  readonly unsealed: OpenSegment | null;
  /** A segment that was reserved and never used. */
  readonly spare: { readonly sequence: number; readonly bytes: number } | null;
  /** Segments before the current one, oldest first. */
  readonly older: readonly OlderSegment[];
  /**
   * The names of segments that the snapshot covers. They were not read, and may be deleted before anything is
   * written.
   */
  readonly covered: readonly string[];
  /** Whether any term and vote were found. */
  readonly hasHardState: boolean;
}

/** The part of a log that is readable before its first problem, which determines where to truncate it. */
export interface ValidPrefix {
  /** The last segment with a readable batch. Its position is the end of that batch. */
  readonly segment: OpenSegment;
  readonly end: LogEnd;
  /** The position before the first remaining entry. */
  readonly base: LogPosition;
  readonly hardState: HardState;
}

/** The result of reading one segment. */
interface VisitedSegment {
  readonly segment: OpenSegment;
  readonly mark: Mark | null;
  readonly reading: SegmentReading;
  /** The offset after the last nonzero byte. */
  readonly dataEnd: number;
}

/** Reads a log's segments in order, and checks each against the earlier ones. */
export class LogWalk {
  readonly #disk: DiskReader;
  readonly #folderIds: readonly string[];
  readonly #fileBuffer = new ReusedFileBuffer();
  readonly #older = new OlderSegments();
  #replay = new LogReplay(BEGINNING);
  #prefix: ValidPrefix | null = null;
  /** The last two visited segments that have a header. `#current` is the later one. */
  #previous: VisitedSegment | null = null;
  #current: VisitedSegment | null = null;
  #spare: FoundLog['spare'] = null;
  #lastBatch = 0;
  /** The highest batch number seen so far. Unlike `#lastBatch`, it counts torn batches too. */
  #highestBatch = 0;

  /** `folderIds` are the folder's current ID, then its earlier ones. */
  constructor(disk: DiskReader, folderIds: readonly string[]) {
    this.#disk = disk;
    this.#folderIds = folderIds;
  }

  /** The part read so far, which stays valid if `visit` throws. Null before the first batch. */
  get prefix(): ValidPrefix | null {
    return this.#prefix;
  }

  /** The entries of `prefix`. */
  get entries(): readonly Entry[] {
    if (this.#prefix === null) return [];

    // The replay may have gone on into a batch that then proved invalid.
    const { base, end } = this.#prefix;
    return this.#replay.entries.slice(0, end.index - base.index);
  }

  /**
   * Reads the segment with the number `sequence`. The walk need not start at segment 1, because old segments
   * are deleted once a snapshot covers them.
   * @param positionInRun is `last` for the last segment of the walk, which alone may be a spare.
   * @param keepsCommands says whether the contents of its commands stay in memory. If not, only their
   * indexes, terms and sizes do, and the contents are read from disk again when they are needed.
   */
  visit(sequence: number, positionInRun: 'inner' | 'last', keepsCommands: boolean): void {
    const name = segmentFileName(sequence);
    const file = this.#disk.pathOf(name);
    // Entries are views of the file's bytes, so the buffer can be reused only if no commands are kept.
    const bytes = keepsCommands ? this.#disk.readFile(name) : this.#fileBuffer.read(this.#disk, name);
    if (bytes.byteLength < RECORDS_START) {
      throw new LogDamagedError({ file, offset: 0 }, `the file was cut to ${bytes.byteLength} bytes`);
    }

    const found = readHeader(bytes);
    switch (found.kind) {
      case 'unknown-version':
        throw new LogFormatError(file, found.version, FORMAT_VERSION);
      case 'unreadable':
        this.#acceptSpare(sequence, bytes, positionInRun, found.why);
        return;
      case 'header':
        this.#checkHeader(sequence, found.header);
        if (this.#current !== null) this.#older.add(this.#current.segment, found.header);
        this.#previous = this.#current;
        this.#replay.keepsCommands = keepsCommands;
        this.#current = this.#readRecords(name, bytes, found.header);
        return;
      default:
        found satisfies never;
    }
  }

  finish(): FoundLog {
    const current = this.#current;
    if (current !== null) this.#checkEnd(current);

    const { terms, entries, hardState, hasHardState } = this.#replay;
    const tornTail = current === null ? null : this.#tornTail(current);
    return {
      log: { hardState, base: terms.base, entries, tornTail },
      terms,
      end: this.#endAt(this.#lastBatch),
      highestBatch: this.#highestBatch,
      current: current?.segment ?? null,
      unmarked: unmarkedOf(current),
      unsealed: this.#unsealed(),
      spare: this.#spare,
      older: this.#older.list,
      covered: [],
      hasHardState,
    };
  }

  /**
   * Returns the previous segment if the current one has no records. A crash may then have happened before the
   * previous one was sealed.
   */
  #unsealed(): OpenSegment | null {
    if (this.#previous === null || this.#current?.reading.end !== RECORDS_START) return null;
    return this.#previous.segment;
  }

  /**
   * Accepts a headerless segment as an unused spare. It must be the last one, hold no data, and not follow a
   * sealed segment.
   */
  #acceptSpare(sequence: number, bytes: Uint8Array, positionInRun: 'inner' | 'last', why: string): void {
    const at = { file: this.#disk.pathOf(segmentFileName(sequence)), offset: 0 };
    if (positionInRun === 'inner') throw new LogDamagedError(at, `${why}, though later segments exist`);
    if (endOfData(bytes, SECTOR_BYTES) > SECTOR_BYTES)
      throw new LogDamagedError(at, `${why}, though more records follow`);
    if (this.#current?.mark?.sealed === true) {
      throw new LogDamagedError(at, `${why}, though the segment before it says that the log continues here`);
    }
    this.#spare = { sequence, bytes: bytes.byteLength };
  }

  #checkHeader(sequence: number, header: SegmentHeader): void {
    const file = this.#disk.pathOf(segmentFileName(sequence));
    const folderId = Buffer.from(header.folderId).toString('hex');
    if (!this.#folderIds.includes(folderId))
      throw new LogForeignError(file, folderId, this.#folderIds[0] ?? '');
    if (header.sequence !== sequence) {
      throw new LogDamagedError(
        { file, offset: 0 },
        `it was created as ${segmentFileName(header.sequence)} and has been renamed`,
      );
    }

    // The first segment of the walk is taken as given.
    if (this.#current === null) this.#begin(header);

    // The header names a batch that was not read, so the previous segment has lost its end.
    if (header.previousBatch > this.#lastBatch) {
      const previous = this.#current;
      const at =
        previous === null ? { file, offset: 0 } : this.#locate(previous.segment.name, previous.reading.end);
      const why = previous?.reading.stopReason ?? 'nothing precedes the first segment';
      throw new LogDamagedError(
        at,
        `${why}, though the next segment was started after batch ${header.previousBatch}`,
      );
    }

    // Any other mismatch means that this segment does not continue the previous one.
    if (header.previousBatch < this.#lastBatch || header.firstIndex !== this.#replay.terms.lastIndex + 1) {
      const found = `batch ${this.#lastBatch} and entry ${this.#replay.terms.lastIndex}`;
      throw new LogDamagedError(
        { file, offset: 0 },
        `it was started after batch ${header.previousBatch} and before entry ${header.firstIndex}, but follows ${found}`,
      );
    }
  }

  /** Initializes the replay from the header of the first visited segment. */
  #begin(header: SegmentHeader): void {
    this.#replay = new LogReplay({
      index: logIndex(header.firstIndex - 1),
      term: header.previousTerm,
    });
    this.#lastBatch = header.previousBatch;
    this.#highestBatch = header.previousBatch;
  }

  /** Replays a segment's batches, and checks them against its newest mark. Throws `LogDamagedError`. */
  #readRecords(name: string, bytes: Uint8Array, header: SegmentHeader): VisitedSegment {
    const { sequence, identity } = header;
    const mark = newestMark(bytes, identity);
    const markCheck = new MarkCheck(mark);
    const segmentEndingAt = (position: number): OpenSegment => ({
      name,
      sequence,
      identity,
      capacity: bytes.byteLength,
      position,
      markCounter: mark?.counter ?? 0,
      cutTo: 0,
    });

    // The prefix grows with each batch, so that it is right whenever one of the checks throws.
    const reading = readSegment(bytes, identity, this.#lastBatch, (found) => {
      this.#apply(name, found);
      const end = this.#endAt(found.batch);
      const { terms, hardState } = this.#replay;
      this.#prefix = { segment: segmentEndingAt(found.end), end, base: terms.base, hardState };
      markCheck.addBatch(found.end, end);
    });
    this.#lastBatch = reading.lastBatch;
    this.#highestBatch = Math.max(this.#highestBatch, reading.highestBatch, mark?.batch ?? 0);

    // Reading stops at the first incomplete batch. A later record proves that this batch was once complete.
    if (reading.laterRecord !== null) {
      const { batch, offset } = reading.laterRecord;
      throw new LogDamagedError(
        this.#locate(name, reading.end),
        `${reading.stopReason}, though a record of the later batch ${batch} is at byte ${offset}`,
      );
    }

    const markProblem = markCheck.problem(reading.end);
    if (markProblem !== null)
      throw new LogDamagedError(this.#locate(name, markProblem.offset), markProblem.what);

    // Nonzero bytes after the last complete batch are the remains of a torn write. They are not erased, so
    // the next start may find them again. `cutTo` is the offset at which they end, or 0 if there are none.
    // The log's writer copies it into the segment's next marks, where `#tornTail` finds it at the next start.
    const dataEnd = endOfData(bytes, reading.end);
    const cutTo = dataEnd > reading.end ? dataEnd : 0;
    return { segment: { ...segmentEndingAt(reading.end), cutTo }, mark, reading, dataEnd };
  }

  #apply(name: string, found: FoundBatch): void {
    try {
      for (const record of found.records) {
        this.#replay.apply(record);
        this.#older.apply(record);
      }
    } catch (cause) {
      if (!(cause instanceof RaftInvariantError)) throw cause;
      throw new LogDamagedError(
        this.#locate(name, found.start),
        `batch ${found.batch} is invalid: ${cause.message}`,
        { cause },
      );
    }
  }

  /** The end of the log as replayed so far, whose last batch is `batch`. */
  #endAt(batch: number): LogEnd {
    const { lastIndex, lastTerm } = this.#replay.terms;
    return { batch, index: lastIndex, term: lastTerm };
  }

  /** Checks that the last started segment reaches its mark and is not sealed. */
  #checkEnd({ segment, mark, reading }: VisitedSegment): void {
    if (mark?.sealed === true) {
      const file = this.#disk.pathOf(segmentFileName(segment.sequence + 1));
      throw new LogDamagedError(
        { file, offset: 0 },
        `the file is missing, though ${segment.name} says that the log continues in it`,
      );
    }
    if (mark !== null && mark.position > reading.end) {
      throw new LogSuspectError(this.#locate(segment.name, reading.end), mark, reading.stopReason);
    }
  }

  /**
   * Returns the remains of a torn write after the log's end, for a warning, or null if there are none.
   * Remains that end at or before the mark's `cutTo` were reported at an earlier start, and are not reported
   * again.
   */
  #tornTail({ segment, mark, reading, dataEnd }: VisitedSegment): RecoveredLog['tornTail'] {
    if (dataEnd <= Math.max(reading.end, mark?.cutTo ?? 0)) return null;
    return { ...this.#locate(segment.name, reading.end), bytes: dataEnd - reading.end };
  }

  #locate(name: string, offset: number): LogLocation {
    return { file: this.#disk.pathOf(name), offset };
  }
}

/** Compares a segment's newest mark with its batches, which are added in order. */
class MarkCheck {
  readonly #mark: Mark | null;
  /**
   * Whether the mark names a point at which the log really ended once: the end of one of the batches added so
   * far, with that batch's number and last entry, or the start of the records.
   */
  #namesTrueEnd: boolean;
  /** The numbers of the last three batches of this segment. Batch numbers begin at 1, so 0 means none. */
  #lastBatch = 0;
  #secondLastBatch = 0;
  #thirdLastBatch = 0;

  constructor(mark: Mark | null) {
    this.#mark = mark;
    this.#namesTrueEnd = mark?.position === RECORDS_START;
  }

  /** Adds the batch that ends at byte `position`, and leaves the log at `end`. */
  addBatch(position: number, end: LogEnd): void {
    this.#thirdLastBatch = this.#secondLastBatch;
    this.#secondLastBatch = this.#lastBatch;
    this.#lastBatch = end.batch;

    const mark = this.#mark;
    if (mark?.position !== position) return;
    this.#namesTrueEnd = mark.batch === end.batch && mark.index === end.index && mark.term === end.term;
  }

  /** Returns what is wrong with the mark and where, or null. `recordsEnd` is the end of the last batch. */
  problem(recordsEnd: number): { readonly offset: number; readonly what: string } | null {
    // A mark beyond the records means that they were lost, which `LogWalk` reports itself.
    const mark = this.#mark;
    if (mark !== null && mark.position <= recordsEnd && !this.#namesTrueEnd) {
      const what = `the mark names byte ${mark.position} and entry ${mark.index} of term ${mark.term}, and the log has no such position`;
      return { offset: markOffset(mark.counter), what };
    }

    // The mark must not be too old either. The mark for a batch is written together with the next batch.
    // Suppose that the last three batches are 7, 8 and 9:
    // - The mark for 8 was written with batch 9. A power failure in that write may have kept only the batch.
    // - The mark for 7 was written with batch 8. That write was synced, or batch 9 would not have begun.
    // So the mark must name at least the third last batch, here 7. Otherwise the disk has lost a mark.
    const minMarkedBatch = this.#thirdLastBatch;
    if ((mark?.batch ?? 0) < minMarkedBatch) {
      return { offset: SECTOR_BYTES, what: `the mark of batch ${minMarkedBatch} cannot be read any more` };
    }
    return null;
  }
}

/**
 * Returns the byte range that no mark confirms as synced: from the newest mark's position to the end of the
 * records. In a segment without records, it is the header.
 */
function unmarkedOf(current: VisitedSegment | null): FoundLog['unmarked'] {
  if (current === null || current.reading.end === RECORDS_START) return { from: 0, to: RECORDS_START };
  return { from: current.mark?.position ?? RECORDS_START, to: current.reading.end };
}
