/*
 * Reads and verifies the Raft log at startup, without changing it. It works in three layers:
 * - `tryRecoverLog` chooses the files to read. Old ones may be partly deleted, because a snapshot covers
 *   them.
 * - `recoverRun` and `readSegments` read those files, and retry with more or fewer of them if necessary.
 * - `LogWalk` replays one file after the other, and tells a torn last write from real damage.
 *
 * The log is a series of numbered files, called *segments*, and a *run* is a list of consecutive segment
 * numbers. A *batch* is the records of one synced write. A *mark* in each segment records how far it was
 * durable, and a *sealed* mark adds that the log continues in the next segment.
 */

import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import {
  LogDamagedError,
  LogForeignError,
  LogFormatError,
  LogSuspectError,
  type LogLocation,
  type RecoveredLog,
} from './stores.ts';
import type { DiskReader } from '../../disk/disk.ts';
import {
  FORMAT_VERSION,
  OlderSegments,
  RECORDS_START,
  SECTOR_BYTES,
  endOfData,
  markOffset,
  newestMark,
  readHeader,
  runsOf,
  segmentFileName,
  type LogEnd,
  type Mark,
  type OlderSegment,
  type OpenSegment,
  type SegmentHeader,
} from './segments.ts';
import type { HardState } from '../core/effect.ts';
import { RaftInvariantError } from '../core/errors.ts';
import { logIndex } from '../core/ids.ts';
import {
  BEGINNING,
  ReusedFileBuffer,
  LogReplay,
  readSegment,
  type FoundBatch,
  type SegmentReading,
  type TermRuns,
} from './log-reader.ts';

/**
 * The most segments that a log may have to count as short: one that the snapshot covers, the one being
 * written, and the preallocated next one. Only a short log keeps commands in memory, see `keptCommands`.
 */
const SHORT_LOG_SEGMENTS = 3;
/** The result of `firstNeededIndex` if a run's headers do not show that it continues from the snapshot. */
const NOT_CONTINUING = -1;

/** A problem that makes a log unusable as it is. */
export type LogProblem = LogDamagedError | LogSuspectError | LogForeignError;

type Recovery =
  { readonly kind: 'sound'; readonly found: FoundLog; readonly prefix: ValidPrefix | null } | BrokenLog;

interface BrokenLog {
  readonly kind: 'broken';
  readonly problem: LogProblem;
  /** The readable part of the log before the problem. */
  readonly prefix: ValidPrefix | null;
  /** The entries of `prefix`. */
  readonly entries: readonly Entry[];
}

interface RecoverOptions {
  readonly disk: DiskReader;
  /** The folder's IDs, 32 hex digits each. The current one comes first, then earlier ones. */
  readonly folderIds: readonly string[];
  /** The position of the newest snapshot, if any. The entries that it covers need not be in the log. */
  readonly snapshot: LogPosition | null;
  /**
   * Which commands stay in memory (default: all). The rest are reread when needed.
   * `of-short-log` keeps those of a short log's last two files, and none of a long log.
   */
  readonly keptCommands?: 'all' | 'of-short-log';
}

/**
 * Reads and verifies a folder's log, segment by segment, without changing it. Throws `LogDamagedError` if
 * something in the middle is damaged or missing, `LogSuspectError` if the log ends before its mark,
 * `LogForeignError` for another folder's file, `LogFormatError` for an unknown version, and `DiskError` if a
 * file cannot be read.
 *
 * An incomplete batch is a torn tail, unless a later record proves that it was once complete. The log ends
 * before a torn tail.
 */
export function recoverLog(options: RecoverOptions): FoundLog {
  const recovery = tryRecoverLog(options);
  if (recovery.kind === 'broken') throw recovery.problem;
  return recovery.found;
}

/**
 * Like `recoverLog`, but returns a `LogProblem` together with the readable prefix instead of throwing it.
 *
 * Normally the segments form one run. If there are several, either a crash interrupted the deletion of old
 * segments, which is harmless, or a needed segment is missing. It is harmless if the last run continues from
 * the snapshot. Its headers usually show that. Sometimes only reading it does, because a truncation in it can
 * reach back before its start.
 */
export function tryRecoverLog(options: RecoverOptions): Recovery {
  const { disk } = options;
  const runs = runsOf(disk.list()).map((run) => ({ run, firstNeeded: firstNeededIndex(options, run) }));
  const [lastRun = { run: [], firstNeeded: NOT_CONTINUING }] = runs.slice(-1);
  const leftovers = runs.slice(0, -1).flatMap(({ run }) => run);
  const fromLastRun = recoverRun(options, lastRun.run, lastRun.firstNeeded, leftovers);
  const isUsable = fromLastRun.kind === 'sound' && fromLastRun.found.current !== null;
  if (lastRun.firstNeeded !== NOT_CONTINUING || runs.length <= 1 || isUsable) return fromLastRun;
  // A needed segment is missing. Salvage the last run that continues from the snapshot, if any, and report
  // the gap after it.
  const salvagedIndex = runs.findLastIndex(({ firstNeeded }) => firstNeeded !== NOT_CONTINUING);
  const salvaged = runs[salvagedIndex];
  const [firstAfterGap = 0] = runs[salvagedIndex + 1]?.run ?? [];
  const missing = salvaged === undefined ? firstAfterGap - 1 : (salvaged.run.at(-1) ?? 0) + 1;
  const recovery =
    salvaged === undefined ? null : recoverRun(options, salvaged.run, salvaged.firstNeeded, []);
  return {
    kind: 'broken',
    problem: missingSegment(disk, missing, `${segmentFileName(firstAfterGap)} is there`),
    prefix: recovery?.prefix ?? null,
    entries: entriesOf(recovery),
  };
}

const entriesOf = (recovery: Recovery | null): readonly Entry[] =>
  (recovery?.kind === 'sound' ? recovery.found.log.entries : recovery?.entries) ?? [];

/**
 * Returns the index in `run` of the first needed segment, or `NOT_CONTINUING`. That is the last segment whose
 * first entry is at most the snapshot's index + 1. Everything written after the snapshot is in it or in later
 * segments.
 */
function firstNeededIndex({ disk, folderIds, snapshot }: RecoverOptions, run: readonly number[]): number {
  return run.findLastIndex((sequence) => {
    const found = readHeader(disk.readRange(segmentFileName(sequence), 0, new Uint8Array(SECTOR_BYTES)));
    if (found.kind !== 'header') return false;

    const { firstIndex, folderId } = found.header;
    const isOurs = folderIds.includes(Buffer.from(folderId).toString('hex'));
    if (!isOurs || found.header.sequence !== sequence) return false;

    return firstIndex - 1 <= (snapshot?.index ?? 0);
  });
}

/**
 * Reads a run. `firstNeeded` is the index in it of the first segment that the snapshot does not make
 * redundant. Reading starts one segment earlier, because a briefly absent follower may lack those entries. It
 * starts further back only if no term and vote are found.
 */
function recoverRun(
  options: RecoverOptions,
  run: readonly number[],
  firstNeeded: number,
  leftovers: readonly number[],
): Recovery {
  let start = Math.max(0, firstNeeded - 1);
  let recovery = readSegments(options, run, start, leftovers);
  while (start > 0 && recovery.kind === 'sound' && !recovery.found.hasHardState) {
    start -= 1;
    recovery = readSegments(options, run, start, leftovers);
  }
  if (recovery.kind === 'sound' || start >= firstNeeded) return recovery;

  // The problem may be in a redundant segment, so try again without those. Prefer that result if it is
  // complete, or at least has a readable prefix.
  const neededOnly = readSegments(options, run, firstNeeded, leftovers);
  if (neededOnly.kind === 'sound') return neededOnly.found.hasHardState ? neededOnly : recovery;
  return neededOnly.prefix === null ? recovery : neededOnly;
}

/**
 * Reads the segments of `run` from index `start` on. `leftovers` are the segments of earlier runs, which the
 * snapshot covers.
 */
function readSegments(
  { disk, folderIds, snapshot, keptCommands = 'all' }: RecoverOptions,
  run: readonly number[],
  start: number,
  leftovers: readonly number[],
): Recovery {
  const snapshotIndex = snapshot?.index ?? 0;
  const logWalk = new LogWalk(disk, folderIds);
  const lastSequence = run.at(-1);
  // A long log keeps no commands in memory, because its last ones would stay there until all others are
  // applied.
  const isShort = run.length - start <= SHORT_LOG_SEGMENTS;
  const keepsCommands = (sequence: number): boolean =>
    keptCommands === 'all' || (isShort && sequence >= (lastSequence ?? 0) - 1);
  try {
    for (const sequence of run.slice(start))
      logWalk.visit(sequence, sequence === lastSequence ? 'last' : 'inner', keepsCommands(sequence));
    const found = logWalk.finish();
    const { base } = found.log;
    const sequence = run[start] ?? 0;
    const isVoteLost = start === 0 && found.end.batch > 0 && !found.hasHardState;
    // An earlier segment is missing if there is a gap after the snapshot, or no term and vote were found.
    if (base.index > snapshotIndex || isVoteLost) {
      const what = `${segmentFileName(sequence)} continues after entry ${base.index} and the newest snapshot reaches entry ${snapshotIndex}`;
      return {
        kind: 'broken',
        problem: missingSegment(disk, Math.max(1, sequence - 1), what),
        prefix: null,
        entries: [],
      };
    }
    const skipped = [...leftovers, ...run.slice(0, start)].map(coveredSegment);
    // Skipped segments are deletable only once a mark covers the current segment's first batch. Until then
    // they may hold the only durable vote.
    const covered = found.unmarked.from > RECORDS_START ? skipped.map(({ name }) => name) : [];
    return {
      kind: 'sound',
      found: { ...found, older: [...skipped, ...found.older], covered },
      prefix: logWalk.prefix,
    };
  } catch (problem) {
    if (!isLogProblem(problem)) throw problem;
    const prefix = logWalk.prefix;
    const hasNoGap = prefix !== null && prefix.base.index <= snapshotIndex;
    if (!hasNoGap) return { kind: 'broken', problem, prefix: null, entries: [] };
    return { kind: 'broken', problem, prefix, entries: logWalk.entries };
  }
}

function coveredSegment(sequence: number): OlderSegment {
  return { name: segmentFileName(sequence), sequence, neededUpTo: 0 };
}

function missingSegment(disk: DiskReader, sequence: number, what: string): LogDamagedError {
  const file = disk.pathOf(segmentFileName(sequence));
  return new LogDamagedError({ file, offset: 0 }, `the file is missing, though ${what}`);
}

const isLogProblem = (error: unknown): error is LogProblem =>
  error instanceof LogDamagedError || error instanceof LogSuspectError || error instanceof LogForeignError;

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
class LogWalk {
  readonly #disk: DiskReader;
  readonly #folderIds: readonly string[];
  readonly #fileBuffer = new ReusedFileBuffer();
  readonly #older = new OlderSegments();
  #replay = new LogReplay(BEGINNING);
  #prefix: ValidPrefix | null = null;
  #previous: VisitedSegment | null = null;
  #current: VisitedSegment | null = null;
  #spare: FoundLog['spare'] = null;
  #lastBatch = 0;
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
    const { base, end } = this.#prefix ?? { base: BEGINNING, end: BEGINNING };
    return this.#replay.entries.slice(0, end.index - base.index);
  }

  /**
   * Reads a segment. `positionInRun` says whether it is the last of its run. The walk may start at any
   * segment whose predecessors were dropped.
   */
  visit(sequence: number, positionInRun: 'inner' | 'last', keepsCommands: boolean): void {
    const name = segmentFileName(sequence);
    const file = this.#disk.pathOf(name);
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
    const mark = newestMark(bytes, header.identity);
    let markMatches = mark?.position === RECORDS_START;
    // The newest mark must not be too old, or it was lost. It may lag the last batch by two, because a mark
    // is written with the next batch and may be lost in a power failure. So while the batches are read,
    // `minMarkedBatch` holds the number of the batch two before the current one.
    let batchBeforeLast = 0;
    let minMarkedBatch = 0;
    const { sequence, identity } = header;
    const segmentEndingAt = (position: number): OpenSegment => ({
      name,
      sequence,
      identity,
      capacity: bytes.byteLength,
      position,
      markCounter: mark?.counter ?? 0,
      cutTo: 0,
    });
    const reading = readSegment(bytes, identity, this.#lastBatch, (found) => {
      this.#apply(name, found);
      this.#prefix = {
        segment: segmentEndingAt(found.end),
        end: this.#endAt(found.batch),
        base: this.#replay.terms.base,
        hardState: this.#replay.hardState,
      };
      minMarkedBatch = batchBeforeLast;
      if (found.start > RECORDS_START) batchBeforeLast = found.previousBatch;
      if (mark?.position === found.end) markMatches = this.#markMatchesReplay(mark, found.batch);
    });
    this.#lastBatch = reading.lastBatch;
    this.#highestBatch = Math.max(this.#highestBatch, reading.highestBatch, mark?.batch ?? 0);
    if (reading.laterRecord !== null) {
      const { batch, offset } = reading.laterRecord;
      throw new LogDamagedError(
        this.#locate(name, reading.end),
        `${reading.stopReason}, though a record of the later batch ${batch} is at byte ${offset}`,
      );
    }
    if (mark !== null && mark.position <= reading.end && !markMatches) {
      throw new LogDamagedError(
        this.#locate(name, markOffset(mark.counter)),
        `the mark names byte ${mark.position} and entry ${mark.index} of term ${mark.term}, and the log has no such position`,
      );
    }
    if ((mark?.batch ?? 0) < minMarkedBatch) {
      throw new LogDamagedError(
        this.#locate(name, SECTOR_BYTES),
        `the mark of batch ${minMarkedBatch} cannot be read any more`,
      );
    }
    const dataEnd = endOfData(bytes, reading.end);
    // Bytes after the last complete batch are a torn write. `cutTo` records their end in later marks, so that
    // they are reported only once. 0 means that there are none.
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

  #markMatchesReplay(mark: Mark, batch: number): boolean {
    const { lastIndex, lastTerm } = this.#replay.terms;
    return mark.batch === batch && mark.index === lastIndex && mark.term === lastTerm;
  }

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

  /** Returns the data after the log's end, unless it was already there when the log was last opened. */
  #tornTail({ segment, mark, reading, dataEnd }: VisitedSegment): RecoveredLog['tornTail'] {
    if (dataEnd <= Math.max(reading.end, mark?.cutTo ?? 0)) return null;
    return { ...this.#locate(segment.name, reading.end), bytes: dataEnd - reading.end };
  }

  #locate(name: string, offset: number): LogLocation {
    return { file: this.#disk.pathOf(name), offset };
  }
}

/**
 * Returns the byte range that no mark confirms as synced. In a segment without records, that is the header.
 */
function unmarkedOf(current: VisitedSegment | null): FoundLog['unmarked'] {
  if (current === null || current.reading.end === RECORDS_START) return { from: 0, to: RECORDS_START };
  return { from: current.mark?.position ?? RECORDS_START, to: current.reading.end };
}
