import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import {
  LogDamagedError,
  LogForeignError,
  LogFormatError,
  LogSuspectError,
  type LogPlace,
  type RecoveredLog,
} from './stores.ts';
import type { DiskReader } from '../../files/disk.ts';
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
  sequenceOf,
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
  FileAfterFile,
  LogReplay,
  readSegment,
  type FoundBatch,
  type SegmentReading,
  type TermRuns,
} from './log-reader.ts';

/** What is wrong with a log that cannot be taken as it is. */
export type LogProblem = LogDamagedError | LogSuspectError | LogForeignError;

type Recovery =
  { readonly kind: 'sound'; readonly found: FoundLog; readonly kept: SoundPrefix | null } | BrokenLog;

interface BrokenLog {
  readonly kind: 'broken';
  readonly problem: LogProblem;
  /** What could be read and belongs to the log, though something behind it is wrong. */
  readonly kept: SoundPrefix | null;
  /** The entries of `kept`. */
  readonly entries: readonly Entry[];
}

interface RecoverOptions {
  readonly disk: DiskReader;
  /** Identities of the folder, 32 hex digits each: first the one of today, then those that it had. */
  readonly folderIds: readonly string[];
  /** Where the newest snapshot ends, if there is one: what it covers need not be in the log. */
  readonly snapshot: LogPosition | null;
  /** Which commands stay in memory: all unless given. The others are read again to be applied. The last file may be a spare, so the one before it counts, too. */
  readonly keptCommands?: 'all' | 'of-last-segment';
}

/**
 * Reads and verifies the log of a folder, segment by segment; changes nothing. The sound log, or throws `LogDamagedError` if
 * something is damaged or missing in the middle, `LogSuspectError` if the log ends before its mark, `LogForeignError`
 * for another folder's file, `LogFormatError` for an unknown version, and `DiskError` if a file cannot be read.
 *
 * A batch that is not complete, with no record behind it that was written after a later batch, is a torn tail: the
 * log ends before it.
 */
export function recoverLog(options: RecoverOptions): FoundLog {
  const recovery = tryRecoverLog(options);
  if (recovery.kind === 'broken') throw recovery.problem;
  return recovery.found;
}

/** The same; the first three errors are given back instead, together with what could be read. */
export function tryRecoverLog(options: RecoverOptions): Recovery {
  const { disk } = options;
  const runs = runsOf(disk.list()).map((run) => ({ run, needed: firstNeeded(options, run) }));
  const [last = { run: [], needed: -1 }] = runs.slice(-1);
  // Runs before one that goes on from the snapshot: a crash has brought back, or spared, some of the segments that were dropped.
  // That it does may show only when it is read: a truncation in it may reach back below where it begins.
  const leftovers = runs.slice(0, -1).flatMap(({ run }) => run);
  const newest = recoverRun(options, last.run, last.needed, leftovers);
  const goesOn = newest.kind === 'sound' && newest.found.current !== null;
  if (last.needed >= 0 || runs.length <= 1 || goesOn) return newest;
  const at = runs.findLastIndex(({ needed }) => needed >= 0);
  const before = runs[at];
  const [after = 0] = runs[at + 1]?.run ?? [];
  const missing = before === undefined ? after - 1 : (before.run.at(-1) ?? 0) + 1;
  const recovery = before === undefined ? null : recoverRun(options, before.run, before.needed, []);
  return {
    kind: 'broken',
    problem: missingSegment(disk, missing, `${segmentFileName(after)} is there`),
    kept: recovery?.kept ?? null,
    entries: entriesOf(recovery),
  };
}

const entriesOf = (recovery: Recovery | null): readonly Entry[] =>
  (recovery?.kind === 'sound' ? recovery.found.log.entries : recovery?.entries) ?? [];

/** Sequence numbers of segments in unbroken runs, in order. */
function runsOf(names: readonly string[]): readonly (readonly number[])[] {
  const runs: number[][] = [];
  for (const sequence of names.map(sequenceOf)) {
    if (sequence === null) continue;
    const run = runs.at(-1);
    if (run?.at(-1) === sequence - 1) run.push(sequence);
    else runs.push([sequence]);
  }
  return runs;
}

/**
 * The place in a run of the first segment that the log cannot do without, -1 if the run is of no use: the last one
 * before which the log ended no later than the snapshot does. All that was written after the snapshot stands there or later.
 */
function firstNeeded({ disk, folderIds, snapshot }: RecoverOptions, run: readonly number[]): number {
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
 * Reads a run from one segment before the first that is needed: its entries are what a follower may lack that was away for a
 * moment. If it cannot be read, nothing is lost. Further back only if no term and vote stand where it begins.
 */
function recoverRun(
  options: RecoverOptions,
  run: readonly number[],
  needed: number,
  leftovers: readonly number[],
): Recovery {
  let start = Math.max(0, needed - 1);
  let recovery = walk(options, run, start, leftovers);
  while (start > 0 && recovery.kind === 'sound' && !recovery.found.hasHardState) {
    start -= 1;
    recovery = walk(options, run, start, leftovers);
  }
  if (recovery.kind === 'sound' || start >= needed) return recovery;
  const least = walk(options, run, needed, leftovers);
  if (least.kind === 'sound') return least.found.hasHardState ? least : recovery;
  return least.kept === null ? recovery : least;
}

function walk(
  { disk, folderIds, snapshot, keptCommands = 'all' }: RecoverOptions,
  run: readonly number[],
  start: number,
  leftovers: readonly number[],
): Recovery {
  const snapshotIndex = snapshot?.index ?? 0;
  const logWalk = new LogWalk(disk, folderIds);
  const last = run.at(-1);
  const keptFrom = keptCommands === 'all' ? 0 : (last ?? 0) - 1;
  try {
    for (const sequence of run.slice(start))
      logWalk.visit(sequence, sequence === last ? 'last' : 'inner', sequence >= keptFrom);
    const found = logWalk.finish();
    const { base } = found.log;
    const sequence = run[start] ?? 0;
    const isVoteLost = start === 0 && found.end.batch > 0 && !found.hasHardState;
    if (base.index > snapshotIndex || isVoteLost) {
      const what = `${segmentFileName(sequence)} continues after entry ${base.index} and the newest snapshot reaches entry ${snapshotIndex}`;
      return {
        kind: 'broken',
        problem: missingSegment(disk, Math.max(1, sequence - 1), what),
        kept: null,
        entries: [],
      };
    }
    const skipped = [...leftovers, ...run.slice(0, start)].map(coveredSegment);
    // Without a mark behind its first batch, the only term and vote that are surely durable may stand in one of these.
    const covered = found.unmarked.from > RECORDS_START ? skipped.map(({ name }) => name) : [];
    return {
      kind: 'sound',
      found: { ...found, older: [...skipped, ...found.older], covered },
      kept: logWalk.prefix,
    };
  } catch (problem) {
    if (!isLogProblem(problem)) throw problem;
    const kept = logWalk.prefix;
    const belongs = kept !== null && kept.base.index <= snapshotIndex;
    if (!belongs) return { kind: 'broken', problem, kept: null, entries: [] };
    return { kind: 'broken', problem, kept, entries: logWalk.entries };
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

/** A log as it was found, and where to go on writing it. */
export interface FoundLog {
  readonly log: RecoveredLog;
  readonly terms: TermRuns;
  readonly end: LogEnd;
  /** The highest number that any batch bears, complete or torn. */
  readonly highestBatch: number;
  /** The segment to append to, or null if none was ever begun. */
  readonly current: OpenSegment | null;
  /** Bytes of it that no mark vouches for: they may be in the system's cache and nowhere else. */
  readonly unmarked: { readonly from: number; readonly to: number };
  /** The segment before it, if it may not say durably that the log goes on: nothing was written after the new one was begun. */
  readonly unsealed: OpenSegment | null;
  /** A segment that was reserved and never used. */
  readonly spare: { readonly sequence: number; readonly bytes: number } | null;
  /** Segments before the current one, oldest first. */
  readonly older: readonly OlderSegment[];
  /** Names of those that the snapshot covers, and that may go before anything is written. They were not read. */
  readonly covered: readonly string[];
  /** Whether any term and vote were found. */
  readonly hasHardState: boolean;
}

/** As much of a log as could be read before something was wrong: where to cut it. */
export interface SoundPrefix {
  /** The last segment of which a batch could be read; its position is where that batch ends. */
  readonly segment: OpenSegment;
  readonly end: LogEnd;
  /** The place before the first entry that is left. */
  readonly base: LogPosition;
  readonly hardState: HardState;
}

/** A segment that was visited. */
interface Visited {
  readonly segment: OpenSegment;
  readonly mark: Mark | null;
  readonly reading: SegmentReading;
  /** Where the last byte that is not zero ends. */
  readonly dataEnd: number;
}

/** Goes through the segments of a log in order, and holds each against what the ones before it said. */
class LogWalk {
  readonly #disk: DiskReader;
  readonly #folderIds: readonly string[];
  readonly #files = new FileAfterFile();
  readonly #older = new OlderSegments();
  #replay = new LogReplay(BEGINNING);
  #prefix: SoundPrefix | null = null;
  #previous: Visited | null = null;
  #current: Visited | null = null;
  #spare: FoundLog['spare'] = null;
  #lastBatch = 0;
  #highestBatch = 0;

  /** `folderIds`: identities that the folder has, first the one of today, and had. */
  constructor(disk: DiskReader, folderIds: readonly string[]) {
    this.#disk = disk;
    this.#folderIds = folderIds;
  }

  /** What could be read so far, though the next visit threw; null before the first batch. */
  get prefix(): SoundPrefix | null {
    return this.#prefix;
  }

  /** The entries of `prefix`. */
  get entries(): readonly Entry[] {
    const { base, end } = this.#prefix ?? { base: BEGINNING, end: BEGINNING };
    return this.#replay.entries.slice(0, end.index - base.index);
  }

  /** Reads a segment. The first to be visited may be any whose predecessors were dropped. */
  visit(sequence: number, place: 'inner' | 'last', keepsCommands: boolean): void {
    const name = segmentFileName(sequence);
    const file = this.#disk.pathOf(name);
    const bytes = keepsCommands ? this.#disk.readFile(name) : this.#files.read(this.#disk, name);
    if (bytes.byteLength < RECORDS_START) {
      throw new LogDamagedError({ file, offset: 0 }, `the file was cut to ${bytes.byteLength} bytes`);
    }
    const found = readHeader(bytes);
    switch (found.kind) {
      case 'unknown-version':
        throw new LogFormatError(file, found.version, FORMAT_VERSION);
      case 'unreadable':
        this.#acceptSpare(sequence, bytes, place, found.why);
        return;
      case 'header':
        this.#checkHeader(sequence, found.header);
        if (this.#current !== null) this.#older.add(this.#current.segment, found.header);
        this.#previous = this.#current;
        this.#replay.keepsCommands = keepsCommands;
        this.#current = this.#read(name, bytes, found.header);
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

  /** A crash between the beginning of a segment and the sealing of the one before leaves the new one without a record. */
  #unsealed(): OpenSegment | null {
    if (this.#previous === null || this.#current?.reading.end !== RECORDS_START) return null;
    return this.#previous.segment;
  }

  /** The last segment may have been reserved and never used: then nothing was ever written behind its header, nor announced before it. */
  #acceptSpare(sequence: number, bytes: Uint8Array, place: 'inner' | 'last', why: string): void {
    const at = { file: this.#disk.pathOf(segmentFileName(sequence)), offset: 0 };
    if (place === 'inner') throw new LogDamagedError(at, `${why}, though later segments exist`);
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
    if (this.#current === null) this.#begin(header);
    if (header.previousBatch > this.#lastBatch) {
      const before = this.#current;
      const at = before === null ? { file, offset: 0 } : this.#place(before.segment.name, before.reading.end);
      const why = before?.reading.why ?? 'nothing precedes the first segment';
      throw new LogDamagedError(
        at,
        `${why}, though the next segment was started after batch ${header.previousBatch}`,
      );
    }
    if (header.previousBatch < this.#lastBatch || header.firstIndex !== this.#replay.terms.lastIndex + 1) {
      const found = `batch ${this.#lastBatch} and entry ${this.#replay.terms.lastIndex}`;
      throw new LogDamagedError(
        { file, offset: 0 },
        `it was started after batch ${header.previousBatch} and before entry ${header.firstIndex}, but follows ${found}`,
      );
    }
  }

  /** What came before the first segment that is read is known from its header. */
  #begin(header: SegmentHeader): void {
    this.#replay = new LogReplay({
      index: logIndex(header.firstIndex - 1),
      term: header.previousTerm,
    });
    this.#lastBatch = header.previousBatch;
    this.#highestBatch = header.previousBatch;
  }

  #read(name: string, bytes: Uint8Array, header: SegmentHeader): Visited {
    const mark = newestMark(bytes, header.identity);
    let agreed = mark?.position === RECORDS_START;
    // The last batch, and the one before, may be there without their marks: the power failed before a sync took these along.
    let previous = 0;
    let marked = 0;
    const { sequence, identity } = header;
    const segmentTo = (position: number): OpenSegment => ({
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
        segment: segmentTo(found.end),
        end: this.#endAt(found.batch),
        base: this.#replay.terms.base,
        hardState: this.#replay.hardState,
      };
      marked = previous;
      if (found.start > RECORDS_START) previous = found.previousBatch;
      if (mark?.position === found.end) agreed = this.#matches(mark, found.batch);
    });
    this.#lastBatch = reading.lastBatch;
    this.#highestBatch = Math.max(this.#highestBatch, reading.highestBatch, mark?.batch ?? 0);
    if (reading.later !== null) {
      const { batch, offset } = reading.later;
      throw new LogDamagedError(
        this.#place(name, reading.end),
        `${reading.why}, though a record of the later batch ${batch} is at byte ${offset}`,
      );
    }
    if (mark !== null && mark.position <= reading.end && !agreed) {
      throw new LogDamagedError(
        this.#place(name, markOffset(mark.counter)),
        `the mark names byte ${mark.position} and entry ${mark.index} of term ${mark.term}, and the log has no such position`,
      );
    }
    if ((mark?.batch ?? 0) < marked) {
      throw new LogDamagedError(
        this.#place(name, SECTOR_BYTES),
        `the mark of batch ${marked} cannot be read any more`,
      );
    }
    const dataEnd = endOfData(bytes, reading.end);
    const cutTo = dataEnd > reading.end ? dataEnd : 0;
    return { segment: { ...segmentTo(reading.end), cutTo }, mark, reading, dataEnd };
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
        this.#place(name, found.start),
        `batch ${found.batch} is invalid: ${cause.message}`,
        { cause },
      );
    }
  }

  #matches(mark: Mark, batch: number): boolean {
    const { lastIndex, lastTerm } = this.#replay.terms;
    return mark.batch === batch && mark.index === lastIndex && mark.term === lastTerm;
  }

  #endAt(batch: number): LogEnd {
    const { lastIndex, lastTerm } = this.#replay.terms;
    return { batch, index: lastIndex, term: lastTerm };
  }

  /** The last segment that was begun must reach its mark, and must not announce another. */
  #checkEnd({ segment, mark, reading }: Visited): void {
    if (mark?.sealed === true) {
      const file = this.#disk.pathOf(segmentFileName(segment.sequence + 1));
      throw new LogDamagedError(
        { file, offset: 0 },
        `the file is missing, though ${segment.name} says that the log continues in it`,
      );
    }
    if (mark !== null && mark.position > reading.end) {
      throw new LogSuspectError(this.#place(segment.name, reading.end), mark, reading.why);
    }
  }

  /** What lies behind the end, unless it was already there when the log was last opened. */
  #tornTail({ segment, mark, reading, dataEnd }: Visited): RecoveredLog['tornTail'] {
    if (dataEnd <= Math.max(reading.end, mark?.cutTo ?? 0)) return null;
    return { ...this.#place(segment.name, reading.end), bytes: dataEnd - reading.end };
  }

  #place(name: string, offset: number): LogPlace {
    return { file: this.#disk.pathOf(name), offset };
  }
}

/** A mark is written when the sync of all before it has succeeded. The header of a segment without records may itself be unsynced. */
function unmarkedOf(current: Visited | null): FoundLog['unmarked'] {
  if (current === null || current.reading.end === RECORDS_START) return { from: 0, to: RECORDS_START };
  return { from: current.mark?.position ?? RECORDS_START, to: current.reading.end };
}
