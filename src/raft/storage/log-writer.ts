/*
 * Opens the Raft log on disk (`openLog`, `startLog`), and appends to it (`LogWriter`).
 *
 * The log is a series of preallocated files, called *segments*. Each `append` is queued, and the queued
 * appends that share one synced write form a numbered *batch* on disk. A *mark* in each segment's header
 * block records how far the segment is durable, so that a later loss can be detected. A *sealed* mark adds
 * that the log continues in the next segment. A segment is *covered* once a snapshot includes all its
 * entries, and can then be deleted.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { MIB } from '../../base/units.ts';
import { alignLogWithSnapshot } from '../core/align-log.ts';
import type { HardState } from '../core/effect.ts';
import { NO_TERM, term, type LogIndex, type Term } from '../core/ids.ts';
import {
  DiskError,
  shortageOf,
  type Disk,
  type DiskDone,
  type FilePart,
  type Lack,
} from '../../disk/disk.ts';
import type { DiskLogStore, LogBatch, LogOptions, RecoveredLog } from './stores.ts';
import {
  OlderSegments,
  RECORDS_START,
  SEGMENT_IDENTITY_BYTES,
  SegmentPreallocator,
  encodeHeader,
  withAdvancedPosition,
  nextMark,
  type LogEnd,
  type NextMark,
  type OpenSegment,
  type PreallocatedSegment,
} from './segments.ts';
import { recoverLog, type FoundLog } from './recover-log.ts';
import { bytesOf, encodeBatch, encodeBody, recordsOf, type LogRecord, type RecordBody } from './records.ts';
import { EntryReader, type EntriesRead, type EntryId, type TermRuns } from './log-reader.ts';

const rewriteBlockBytes = fixedSize({ usual: 16 * MIB, small: 1_024 });
/** Asks the preallocator for no particular size, so that it uses `segmentBytes`. */
const USUAL_SIZE = 0;

export interface OpenedLog {
  readonly recovered: RecoveredLog;
  readonly store: DiskLogStore;
}

/**
 * Recovers the log of a folder and opens it for appending. In an empty folder the first segments are
 * preallocated in the background, and the first batch waits for them. Throws what `recoverLog` throws, before
 * anything was changed.
 */
export function openLog(options: LogOptions): OpenedLog {
  const { disk, folderId, pastFolderIds, snapshot } = options;
  return startLog(options, recoverLog({ disk, folderIds: [folderId, ...pastFolderIds], snapshot }));
}

/** The caller's findings about a log's possible data loss. The log itself does not record them. */
interface RepairOptions {
  /** True if a repair may just have truncated the log, so that even its zeros may not be durable. */
  readonly isInDoubt: boolean;
  /**
   * The term of entries that the log may have lost. The node starts in at least this term, so that its next
   * campaign is for a later one.
   */
  readonly termAbove: Term;
  /** Called when the initial repair batch is durable. */
  readonly done: () => void;
}

const NO_REPAIR: RepairOptions = { isInDoubt: false, termAbove: NO_TERM, done: () => undefined };

/**
 * Opens a recovered log for appending. The returned state is durable, or follows from durable data. A log
 * that does not match the snapshot is reset. That reset, and any term that the log lacks, are written before
 * all later appends.
 */
export function startLog(options: LogOptions, found: FoundLog, repair: RepairOptions = NO_REPAIR): OpenedLog {
  const { snapshot, disk } = options;

  // What was just read may exist only in the system's cache, so make it durable first.
  if (found.current !== null) {
    const { name, capacity } = found.current;
    rewriteUnmarked(disk, name, repair.isInDoubt ? { from: 0, to: capacity } : found.unmarked);
  }
  const durableLog = makeDurable(disk, found);
  const store = new LogWriter(options, durableLog);

  const { hardState, tornTail } = durableLog.log;
  // `reset` is null if the log continues from the snapshot. Otherwise the log is discarded, and `reset` is
  // the snapshot's position, after which it starts again.
  const { base, log, reset } = alignLogWithSnapshot(snapshot, durableLog.log.base, durableLog.log.entries);

  // The stored term may be behind that of the snapshot, or that of lost entries. The node then enters the
  // later term without a vote: had it voted in that term, the term would be on disk.
  const latestKnownTerm = term(Math.max(snapshot?.term ?? 0, repair.termAbove));
  const isBehind = hardState.term < latestKnownTerm;
  const state: HardState = isBehind
    ? { term: latestKnownTerm, votedFor: null, standing: 'voting' }
    : { ...hardState, standing: 'voting' };

  // A repair is finished only when a write has followed it, so it always gets one.
  if (reset !== null || isBehind || repair.isInDoubt)
    store.append({ hardState: state, reset, truncateFrom: null, entries: [] }, repair.done);
  return { recovered: { hardState: state, base, entries: log, tornTail }, store };
}

/**
 * Rewrites the bytes that no mark covers, before anything relies on them. A failed sync can leave pages in
 * the system's cache that count as written but never reached the disk. They read normally, even in the next
 * process, and no later sync writes them.
 */
function rewriteUnmarked(disk: Disk, name: string, { from, to }: FoundLog['unmarked']): void {
  for (let at = from; at < to; at += rewriteBlockBytes()) {
    const bytes = disk.readRange(name, at, new Uint8Array(Math.min(rewriteBlockBytes(), to - at)));
    disk.writeDurably(name, at, bytes);
  }
}

/**
 * Writes a mark. Returns false if there is no space for it, which does not affect the durability of its
 * records.
 */
function tryWriteMark(disk: Disk, name: string, { offset, bytes }: NextMark): boolean {
  try {
    disk.writeDurably(name, offset, bytes);
    return true;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'no-space') return false;
    throw error;
  }
}

/**
 * Writes a mark for the end of the recovered log. A killed process may have left its last batch without one,
 * so a later loss of that batch would go unnoticed.
 */
function makeDurable(disk: Disk, found: FoundLog): FoundLog {
  const { current, unsealed, end } = found;
  if (current === null) return found;

  const mark = nextMark(current, end, 'open');
  if (!tryWriteMark(disk, current.name, mark)) return found;

  // A crash may have come between writing the header of the current segment, and sealing the one before it.
  // That earlier segment is then `unsealed`.
  if (unsealed !== null) {
    const seal = nextMark(unsealed, end, 'sealed');
    disk.writeDurably(unsealed.name, seal.offset, seal.bytes);
  }
  return { ...found, current: mark.segment };
}

/** One call of `append`, which waits to be written. */
interface QueuedAppend {
  readonly bodies: readonly RecordBody[];
  readonly bytes: number;
  /** The log's end, and its term and vote, once this append has been written. */
  readonly end: Omit<LogEnd, 'batch'>;
  readonly hardState: HardState;
  /** Its truncations and resets, which may drop entries in earlier segments. */
  readonly drops: readonly LogRecord[];
  readonly done: () => void;
}

/**
 * A write that failed for lack of space despite preallocation. Copy-on-write file systems need new space for
 * each write.
 */
interface BlockedWrite {
  readonly lack: Lack;
  /** Retries the write. Null while a retry is in progress. */
  readonly retry: (() => void) | null;
}

/**
 * The bytes of the last available segment that no command may use. They are left for Raft's own records:
 * votes, no-ops, memberships and resets.
 */
const bytesForRaftRecords = (segmentBytes: number): number => Math.min(MIB, segmentBytes / 4);

/**
 * Writes appends in order, with one sync per batch. Appends that arrive during a write are queued, and
 * together form the next batch. When a segment is full, the log continues in the next one. `DiskLogStore`
 * documents the public methods.
 *
 * The writer knows the log at two moments. `#terms` and `#queuedHardState` describe it as it will be once the
 * queue is written. `#end` and `#hardState` describe what is durable now.
 *
 * A mark must never claim more than is durable. So it is written after the sync of its records, and becomes
 * durable with the next sync.
 *
 * The next segment is preallocated as soon as one is begun, so a full disk is detected with a
 * whole segment left. That remainder is used for votes, no-ops, memberships, resets, and commands of earlier
 * terms. A write that fails for lack of space or of file descriptors is retried. `lacks` names the missing
 * resource, or is `nothing`.
 */
class LogWriter implements DiskLogStore {
  readonly #disk: Disk;
  readonly #options: LogOptions;
  readonly #folderId: Uint8Array;
  readonly #preallocator: SegmentPreallocator;
  readonly #olderSegments: OlderSegments;
  /** The terms of the log, including the queued appends. */
  readonly #terms: TermRuns;
  #queuedHardState: HardState;
  readonly #queue: QueuedAppend[] = [];
  #queuedBytes = 0;
  /** Bytes being written after the segment's position, which advances only once they are durable. */
  #writingBytes = 0;
  #state: 'idle' | 'busy' | 'failed' = 'idle';
  #blockedWrite: BlockedWrite | null = null;
  /** The shortage reported by the last alarm. */
  #reportedShortage: Lack = 'nothing';
  #segment: OpenSegment | null;
  /** Whether the newest mark names the end of the segment's records. */
  #isMarked = true;
  /** Where the log ends on the disk. */
  #end: LogEnd;
  #hardState: HardState;
  /**
   * The highest batch number ever used. It can exceed `#end.batch`, because a torn batch keeps its number.
   */
  #highestBatch: number;
  readonly #reader: EntryReader;
  /** A snapshot covers the entries up to this index, so they need not be kept. */
  #coveredUpTo = 0;
  /** Whether the next batch begins a new segment, although it would fit into this one. */
  #mustEndSegment = false;

  constructor(options: LogOptions, found: FoundLog) {
    this.#disk = options.disk;
    this.#options = options;
    this.#folderId = Buffer.from(options.folderId, 'hex');

    this.#terms = found.terms;
    this.#end = found.end;
    this.#hardState = found.log.hardState;
    this.#queuedHardState = found.log.hardState;
    this.#highestBatch = found.highestBatch;
    this.#segment = found.current;
    this.#olderSegments = new OlderSegments(found.older);

    // An unused segment from an earlier process becomes the next one. In an empty folder, that is segment 1.
    const lastSequence = found.current?.sequence ?? found.older.at(-1)?.sequence ?? 0;
    this.#preallocator = new SegmentPreallocator({
      disk: options.disk,
      sequence: found.spare?.sequence ?? lastSequence + 1,
      segmentBytes: options.segmentBytes,
      spareBytes: found.spare?.bytes ?? 0,
      onReady: () => this.#writeNext(),
      onShortageChange: () => this.#reportShortage(),
      onFailure: (error) => this.#fail(error),
    });
    this.#preallocator.prepare(USUAL_SIZE);

    this.#reader = new EntryReader(
      options.disk,
      (index) => this.#olderSegments.fileNameFor(index) ?? this.#segment?.name ?? null,
    );
  }

  readEntries(wanted: readonly EntryId[], done: EntriesRead): void {
    this.#reader.read(wanted, done);
  }

  append(batch: LogBatch, done: () => void): void {
    if (this.#state === 'failed') return;

    // Update the log as it will be once the queue is written. A truncation's record stores the term of the
    // last entry that stays, so the records are built before the new entries are added.
    if (batch.reset !== null) this.#terms.reset(batch.reset);
    if (batch.truncateFrom !== null) this.#terms.truncateFrom(batch.truncateFrom);
    const records = recordsOf(batch, this.#terms.lastTerm);
    for (const entry of batch.entries) this.#terms.append(entry.index, entry.term);
    this.#queuedHardState = batch.hardState ?? this.#queuedHardState;

    // A batch needs at least one record, so an empty append repeats the term and vote.
    const bodies = records.length === 0 ? [hardStateBody(this.#queuedHardState)] : records.map(encodeBody);
    const bytes = bytesOf(bodies);
    this.#queuedBytes += bytes;
    this.#queue.push({
      bodies,
      bytes,
      end: { index: this.#terms.lastIndex, term: this.#terms.lastTerm },
      hardState: this.#queuedHardState,
      drops: records.filter(({ kind }) => kind === 'truncate' || kind === 'reset'),
      done,
    });

    this.#writeNext();
  }

  dropUpTo(index: LogIndex): void {
    this.#coveredUpTo = Math.max(this.#coveredUpTo, index);
    this.#dropCovered();
  }

  endSegment(done: (lastIndex: number) => void): void {
    const sequence = this.#segment?.sequence;
    if (sequence === undefined || this.lacks !== 'nothing') return;

    this.#mustEndSegment = true;
    // An empty append writes the term and vote to the new segment. Until then, the earlier segments hold the
    // only copy, and cannot be removed. An older segment's `neededUpTo` is the index of its last entry.
    this.append({ hardState: null, reset: null, truncateFrom: null, entries: [] }, () => {
      const hasNewSegment = this.#segment?.sequence !== sequence;
      if (hasNewSegment) done(this.#olderSegments.list.at(-1)?.neededUpTo ?? 0);
    });
  }

  /**
   * Deletes the covered segments. Waits until the current segment has a batch, because the term and vote must
   * remain in the log.
   */
  #dropCovered(): void {
    const hasBatch = this.#segment !== null && this.#segment.position > RECORDS_START;
    if (this.#state === 'failed' || !hasBatch) return;
    for (const { name } of this.#olderSegments.takeCovered(this.#coveredUpTo)) this.#disk.remove(name);
  }

  markEnd(): void {
    const segment = this.#segment;
    if (this.#state !== 'idle' || segment === null || this.#isMarked) return;
    this.#state = 'busy';
    const mark = nextMark(segment, this.#end, 'open');

    const proceed = (): void => {
      this.#state = 'idle';
      this.#writeNext();
    };
    const onWritten = (): void => {
      this.#segment = mark.segment;
      this.#isMarked = true;
      proceed();
    };
    // Nothing depends on the mark, so if it cannot be written, continue with the queued appends at once.
    const onShortage = (lack: Lack): void => {
      this.#setBlockedWrite({ lack, retry: () => this.markEnd() });
      proceed();
    };

    this.#disk.write(segment.name, mark.offset, [mark.bytes], this.#onWriteDone(onWritten, onShortage));
  }

  /** The limit for new commands. They are refused as soon as the disk is full. */
  get roomBytes(): number {
    return this.lacks === 'nothing' ? this.#bytesLeftForCommands : 0;
  }

  /** The limit for commands of earlier terms. A new leader must commit them, even if the disk is full. */
  get reserveBytes(): number {
    return this.#bytesLeftForCommands;
  }

  /** The bytes of commands that still fit into the preallocated segments. */
  get #bytesLeftForCommands(): number {
    const spareBytes = this.#preallocator.readyBytes;
    if (this.#state === 'failed' || this.#blockedWrite !== null) return 0;

    // With the next segment ready and nothing queued, there is no limit.
    if (spareBytes > 0 && this.#queuedBytes === 0 && this.lacks === 'nothing') return Number.MAX_SAFE_INTEGER;

    const { capacity = 0, position = 0 } = this.#segment ?? {};
    // Count the last available segment: the next one if it is ready, otherwise the rest of the current one.
    const freeBytes = spareBytes > 0 ? spareBytes - RECORDS_START : capacity - position - this.#writingBytes;
    const usableBytes = freeBytes - bytesForRaftRecords(this.#options.segmentBytes);
    return Math.max(0, Math.floor(usableBytes - this.#queuedBytes));
  }

  get lacks(): Lack {
    return this.#blockedWrite?.lack ?? this.#preallocator.lacks;
  }

  /** Retries the write or the preallocation that lacked a resource. */
  retryReserve(): void {
    if (this.#state === 'failed') return;

    // `retry` is null while the write is repeated, so that a second call does not start it twice.
    if (this.#blockedWrite !== null) {
      const { lack, retry } = this.#blockedWrite;
      this.#blockedWrite = { lack, retry: null };
      retry?.();
    }

    this.#preallocator.retry();
  }

  /**
   * Writes as many queued appends as fit into the current segment. If none fits, or `endSegment` was called,
   * it begins the next segment instead, and runs again when that is done.
   */
  #writeNext(): void {
    const [first] = this.#queue;
    if (this.#state !== 'idle' || first === undefined) return;

    // A segment ends early only if the next one is ready, and it is not empty itself.
    const segment = this.#segment;
    const endsEarly =
      this.#mustEndSegment && this.#preallocator.readyBytes > 0 && segment?.position !== RECORDS_START;
    this.#mustEndSegment = false;

    if (segment !== null && !endsEarly) {
      const count = this.#countThatFit(segment);
      if (count > 0) {
        this.#state = 'busy';
        const appends = this.#queue.splice(0, count);
        for (const { bytes } of appends) this.#queuedBytes -= bytes;
        this.#writeBatch(segment, appends);
        return;
      }
    }

    // The next segment must hold its header, the term and vote, and the first append. If no such segment is
    // ready yet, the preallocator's `onReady` calls this method again.
    const neededBytes = RECORDS_START + bytesOf([hardStateBody(this.#hardState)]) + first.bytes;
    const preallocated = this.#preallocator.take(neededBytes);
    if (preallocated === null) return;
    this.#state = 'busy';
    this.#beginSegment(preallocated);
  }

  #countThatFit(segment: OpenSegment): number {
    let freeBytes = segment.capacity - segment.position - bytesOf(this.#segmentPreamble(segment));
    let count = 0;
    for (const { bytes } of this.#queue) {
      if (bytes > freeBytes) break;
      freeBytes -= bytes;
      count += 1;
    }
    return count;
  }

  /** A segment begins with the term and vote, so that earlier segments can be deleted later. */
  #segmentPreamble(segment: OpenSegment): readonly RecordBody[] {
    return segment.position === RECORDS_START ? [hardStateBody(this.#hardState)] : [];
  }

  /**
   * Writes the appends as one numbered batch, along with the mark for the previous write.
   */
  #writeBatch(segment: OpenSegment, appends: readonly QueuedAppend[]): void {
    const last = appends.at(-1);
    if (last === undefined) return;

    const bodies = this.#segmentPreamble(segment).concat(...appends.map((waiting) => waiting.bodies));
    const batch = this.#highestBatch + 1;
    const stamp = { identity: segment.identity, batch, previousBatch: this.#end.batch };
    const { chunks, bytes } = encodeBatch(bodies, stamp);
    this.#highestBatch = batch;
    this.#writingBytes = bytes;

    const mark = this.#isMarked ? null : nextMark(segment, this.#end, 'open');
    const records = { offset: segment.position, chunks };

    this.#write(segment.name, mark === null ? [records] : [partOf(mark), records], () => {
      this.#segment = withAdvancedPosition(mark?.segment ?? segment, bytes);
      this.#isMarked = false;
      this.#writingBytes = 0;
      this.#end = { index: last.end.index, term: last.end.term, batch };
      this.#hardState = last.hardState;

      // Truncations and resets are durable now, so older segments may no longer be needed.
      for (const { drops } of appends) for (const record of drops) this.#olderSegments.apply(record);
      this.#dropCovered();

      // Start the next write before the callbacks, so that the disk works while they run.
      this.#state = 'idle';
      this.#writeNext();
      for (const { done } of appends) done();
    });
  }

  /**
   * Starts a segment. First its header is made durable, then the previous segment's seal, and only then are
   * records written.
   */
  #beginSegment(preallocated: PreallocatedSegment): void {
    const { name, sequence, bytes } = preallocated;
    const identity = this.#options.randomBytes(SEGMENT_IDENTITY_BYTES);
    const previousBatch = this.#end.batch;
    const predecessor = { firstIndex: this.#end.index + 1, previousBatch, previousTerm: this.#end.term };
    const header = encodeHeader({ sequence, identity, folderId: this.#folderId, ...predecessor });

    const newSegment: OpenSegment = {
      name,
      sequence,
      identity,
      capacity: bytes,
      position: RECORDS_START,
      markCounter: 0,
      cutTo: 0,
    };

    const switchToNewSegment = (): void => {
      if (this.#segment !== null) this.#olderSegments.add(this.#segment, predecessor);
      this.#segment = newSegment;
      this.#isMarked = true;
      this.#state = 'idle';

      // Preallocate the next segment now, so that a full disk is detected with a whole segment left. That
      // must wait until this segment's header is durable. A crash could otherwise leave two files without a
      // header, and recovery accepts only one.
      this.#preallocator.prepare(USUAL_SIZE);
      this.#writeNext();
    };

    const previous = this.#segment;
    this.#write(name, [{ offset: 0, chunks: [header] }], () => {
      if (previous === null) switchToNewSegment();
      else this.#write(previous.name, [partOf(nextMark(previous, this.#end, 'sealed'))], switchToNewSegment);
    });
  }

  /**
   * Writes these parts durably. If there is no space, the identical write is retried later, and all other
   * writes wait.
   */
  #write(name: string, parts: readonly FilePart[], next: () => void): void {
    const write = (): void => {
      const onShortage = (lack: Lack): void => this.#setBlockedWrite({ lack, retry: write });
      this.#disk.writeInOrder(name, parts, this.#onWriteDone(next, onShortage));
    };
    write();
  }

  /**
   * Returns a write callback. It calls `next` on success and `onShortage` on a resource shortage. Any other
   * error fails the log.
   */
  #onWriteDone(next: () => void, onShortage: (lack: Lack) => void): DiskDone {
    return (error) => {
      if (this.#state === 'failed') return;

      if (error === null) {
        this.#setBlockedWrite(null);
        next();
        return;
      }

      const lack = shortageOf(error);
      if (lack !== null) onShortage(lack);
      else this.#fail(error);
    };
  }

  #setBlockedWrite(blocked: BlockedWrite | null): void {
    this.#blockedWrite = blocked;
    this.#reportShortage();
  }

  #reportShortage(): void {
    const { lacks } = this;
    if (lacks === this.#reportedShortage) return;
    this.#reportedShortage = lacks;
    this.#options.onAlarm(lacks === 'nothing' ? 'room-again' : `no-${lacks}`);
  }

  /**
   * Stops all writes and acknowledgements after an I/O error other than a lack of resources, because the
   * disk's contents are then unknown.
   */
  #fail(error: DiskError): void {
    if (this.#state === 'failed') return;
    this.#state = 'failed';
    this.#queue.length = 0;
    this.#options.onFailure(error);
  }
}

function hardStateBody(hardState: HardState): RecordBody {
  return encodeBody({ kind: 'hard-state', hardState });
}

const partOf = ({ offset, bytes }: NextMark): FilePart => ({ offset, chunks: [bytes] });
