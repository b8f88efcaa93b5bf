/*
 * Reads and verifies the Raft log at startup, without changing it. It works in three layers:
 * - `tryRecoverLog` chooses the files to read. Old ones may be partly deleted, because a snapshot covers
 *   them.
 * - `recoverRun` and `readSegments` read those files, and retry with more or fewer of them if necessary.
 * - `LogWalk` (`log-walk.ts`) replays one file after the other, and tells a torn last write from real damage.
 *
 * The log is a series of numbered files, called *segments*, and a *run* is a list of consecutive segment
 * numbers. A *batch* is the records of one synced write. A *mark* in each segment records how far it was
 * durable.
 */

import type { Entry } from '../core/entry.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import { LogDamagedError, LogForeignError, LogSuspectError } from './stores.ts';
import type { DiskReader } from '../../disk/disk.ts';
import {
  RECORDS_START,
  SECTOR_BYTES,
  readHeader,
  runsOf,
  segmentFileName,
  type OlderSegment,
} from './segments.ts';
import { LogWalk, type FoundLog, type ValidPrefix } from './log-walk.ts';

export type { FoundLog };

/**
 * The most segments that a log may have to count as short: one that the snapshot covers, the one being
 * written, and the preallocated next one. Only a short log keeps commands in memory, see `keptCommands`.
 */
const SHORT_LOG_SEGMENTS = 3;
/** The result of `firstNeededIndex` if a run's headers do not show that it continues from the snapshot. */
const NOT_CONTINUING = -1;

/** Consecutive segments. */
interface Run {
  readonly sequences: readonly number[];
  /**
   * The position in `sequences` of the first segment that the snapshot does not make redundant, or
   * `NOT_CONTINUING`.
   */
  readonly firstNeeded: number;
}

/** The run of a folder without segments. */
const EMPTY_RUN: Run = { sequences: [], firstNeeded: NOT_CONTINUING };

const continuesFromSnapshot = ({ firstNeeded }: Run): boolean => firstNeeded !== NOT_CONTINUING;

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
 *
 * For example, a folder has segments 3, 5 and 6. If the snapshot reaches the start of segment 5, segment 3 is
 * a leftover. If it ends within segment 3, the log is readable only up to the lost segment 4.
 */
export function tryRecoverLog(options: RecoverOptions): Recovery {
  const runs = runsOf(options.disk.list()).map((sequences): Run => ({
    sequences,
    firstNeeded: firstNeededIndex(options, sequences),
  }));
  const lastRun = runs.at(-1) ?? EMPTY_RUN;
  const leftovers = runs.slice(0, -1).flatMap(({ sequences }) => sequences);

  const fromLastRun = recoverRun(options, lastRun, leftovers);
  const hasGap = runs.length > 1;
  if (!hasGap || continuesFromSnapshot(lastRun)) return fromLastRun;

  // The headers did not show that the gap is harmless, but reading may have. A run that has only an unused
  // segment is no proof.
  const isUsable = fromLastRun.kind === 'sound' && fromLastRun.found.current !== null;
  return isUsable ? fromLastRun : salvageBeforeGap(options, runs);
}

/**
 * Handles a missing segment that is needed. Salvages the last run that continues from the snapshot, and
 * reports the gap after it.
 */
function salvageBeforeGap(options: RecoverOptions, runs: readonly Run[]): BrokenLog {
  const { disk } = options;

  // If no run continues from the snapshot, the index is -1, and the gap lies before the first run.
  const salvagedIndex = runs.findLastIndex(continuesFromSnapshot);
  const salvaged = runs[salvagedIndex];
  const firstAfterGap = runs[salvagedIndex + 1]?.sequences[0] ?? 0;
  const evidence = `${segmentFileName(firstAfterGap)} is there`;
  if (salvaged === undefined) return nothingReadable(missingSegment(disk, firstAfterGap - 1, evidence));

  const recovery = recoverRun(options, salvaged, []);
  const lastBeforeGap = salvaged.sequences.at(-1) ?? 0;
  return {
    kind: 'broken',
    problem: missingSegment(disk, lastBeforeGap + 1, evidence),
    prefix: recovery.prefix,
    entries: recovery.kind === 'sound' ? recovery.found.log.entries : recovery.entries,
  };
}

const nothingReadable = (problem: LogProblem): BrokenLog => ({
  kind: 'broken',
  problem,
  prefix: null,
  entries: [],
});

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
 * Reads a run. Reading starts one segment before the first needed one, so that a follower that was briefly
 * absent can still be sent those entries instead of a snapshot. It starts further back only if these segments
 * hold no term and vote ("hard state").
 */
function recoverRun(
  options: RecoverOptions,
  { sequences: run, firstNeeded }: Run,
  leftovers: readonly number[],
): Recovery {
  let start = Math.max(0, firstNeeded - 1);
  let recovery = readSegments(options, run, start, leftovers);
  while (start > 0 && recovery.kind === 'sound' && !recovery.found.hasHardState) {
    start -= 1;
    recovery = readSegments(options, run, start, leftovers);
  }
  if (recovery.kind === 'sound' || start >= firstNeeded) return recovery;

  // The problem may be in a segment that the snapshot makes redundant, so read only the needed ones. Use that
  // result if it is sound and has a term and vote, or if it is broken but has a readable prefix.
  const neededOnly = readSegments(options, run, firstNeeded, leftovers);
  if (neededOnly.kind === 'sound') return neededOnly.found.hasHardState ? neededOnly : recovery;
  return neededOnly.prefix === null ? recovery : neededOnly;
}

/**
 * Reads the segments of `run` from index `start` on. `leftovers` are the segments of earlier runs, which the
 * snapshot covers.
 */
function readSegments(
  options: RecoverOptions,
  run: readonly number[],
  start: number,
  leftovers: readonly number[],
): Recovery {
  const { disk, folderIds, snapshot, keptCommands = 'all' } = options;
  const snapshotIndex = snapshot?.index ?? 0;

  const logWalk = new LogWalk(disk, folderIds);
  let found: FoundLog;
  try {
    found = walkSegments(logWalk, run.slice(start), keptCommands);
  } catch (problem) {
    if (!isLogProblem(problem)) throw problem;
    return salvagePrefix(logWalk, problem, snapshotIndex);
  }

  // These segments are intact. But an earlier one is missing if there is a gap after the snapshot, or if the
  // whole run has records and no term and vote.
  const { base } = found.log;
  const isVoteLost = start === 0 && found.end.batch > 0 && !found.hasHardState;
  if (base.index > snapshotIndex || isVoteLost) {
    const firstRead = run[start] ?? 0;
    const what = `${segmentFileName(firstRead)} continues after entry ${base.index} and the newest snapshot reaches entry ${snapshotIndex}`;
    return nothingReadable(missingSegment(disk, Math.max(1, firstRead - 1), what));
  }

  const skipped = [...leftovers, ...run.slice(0, start)];
  return { kind: 'sound', found: withSkippedSegments(found, skipped), prefix: logWalk.prefix };
}

/** Replays these segments in order. Throws the first `LogProblem`. */
function walkSegments(
  logWalk: LogWalk,
  sequences: readonly number[],
  keptCommands: RecoverOptions['keptCommands'],
): FoundLog {
  // Unless all commands are to be kept, a long log keeps none in memory. Commands are applied oldest first,
  // so the newest would occupy memory until all the others have been read back and applied.
  const isShort = sequences.length <= SHORT_LOG_SEGMENTS;
  for (const [position, sequence] of sequences.entries()) {
    const isLast = position === sequences.length - 1;
    const isAmongLastTwo = position >= sequences.length - 2;
    const keepsCommands = keptCommands === 'all' || (isShort && isAmongLastTwo);
    logWalk.visit(sequence, isLast ? 'last' : 'inner', keepsCommands);
  }
  return logWalk.finish();
}

/** Returns what was read before the problem. That is of use only if it joins the snapshot without a gap. */
function salvagePrefix(logWalk: LogWalk, problem: LogProblem, snapshotIndex: number): BrokenLog {
  const { prefix } = logWalk;
  if (prefix === null || prefix.base.index > snapshotIndex) return nothingReadable(problem);
  return { kind: 'broken', problem, prefix, entries: logWalk.entries };
}

/** Adds the segments that were not read, because the snapshot covers them, so that they will be deleted. */
function withSkippedSegments(found: FoundLog, sequences: readonly number[]): FoundLog {
  const skipped = sequences.map(coveredSegment);

  // The skipped segments may hold the only durable vote. So they go into `covered`, the list to delete at
  // once, only if the current segment's first batch, which repeats the term and vote, is certainly durable.
  // It is if the range that no mark confirms (`unmarked`) begins after the start of the records.
  const isFirstBatchMarked = found.unmarked.from > RECORDS_START;
  const covered = isFirstBatchMarked ? skipped.map(({ name }) => name) : [];
  return { ...found, older: [...skipped, ...found.older], covered };
}

/** Describes a segment that holds no needed entry, which is what a `neededUpTo` of 0 means. */
function coveredSegment(sequence: number): OlderSegment {
  return { name: segmentFileName(sequence), sequence, neededUpTo: 0 };
}

function missingSegment(disk: DiskReader, sequence: number, what: string): LogDamagedError {
  const file = disk.pathOf(segmentFileName(sequence));
  return new LogDamagedError({ file, offset: 0 }, `the file is missing, though ${what}`);
}

const isLogProblem = (error: unknown): error is LogProblem =>
  error instanceof LogDamagedError || error instanceof LogSuspectError || error instanceof LogForeignError;
