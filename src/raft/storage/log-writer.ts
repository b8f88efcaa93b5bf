import { alignFound } from '../core/align-found.ts';
import type { HardState } from '../core/effect.ts';
import { NO_TERM, term, type LogIndex, type Term } from '../core/ids.ts';
import { DiskError, lackOf, type Disk, type DiskDone, type FilePart, type Lack } from '../../files/disk.ts';
import type { DiskLogStore, LogBatch, LogOptions, RecoveredLog } from './stores.ts';
import {
  OlderSegments,
  RECORDS_START,
  SEGMENT_IDENTITY_BYTES,
  SegmentReserver,
  encodeHeader,
  grown,
  nextMark,
  type LogEnd,
  type NextMark,
  type OpenSegment,
  type ReservedSegment,
} from './segments.ts';
import { recoverLog, type FoundLog } from './recover-log.ts';
import { bytesOf, encodeBatch, encodeBody, recordsOf, type LogRecord, type RecordBody } from './records.ts';
import { EntryReader, type EntriesRead, type EntryName, type TermRuns } from './log-reader.ts';

const WRITTEN_AT_ONCE = 16 * 1024 * 1024;

export interface OpenedLog {
  readonly recovered: RecoveredLog;
  readonly store: DiskLogStore;
}

/**
 * Recovers the log of a folder and opens it for appending. In an empty folder the first segments are reserved in the background, and
 * the first batch waits for them. Throws what `recoverLog` throws, before anything was changed.
 */
export function openLog(options: LogOptions): OpenedLog {
  const { disk, folderId, pastFolderIds, snapshot } = options;
  return startLog(options, recoverLog({ disk, folderIds: [folderId, ...pastFolderIds], snapshot }));
}

/** What is known of a log from elsewhere. */
interface LogPast {
  /** It may have been cut just now, and it may not be durable either that there are zeros. */
  readonly isInDoubt: boolean;
  /** A term that the log may have forgotten: the next one is later. */
  readonly termAbove: Term;
  /** All that had to be written first is durable. */
  readonly done: () => void;
}

const WHOLE: LogPast = { isInDoubt: false, termAbove: NO_TERM, done: () => undefined };

/**
 * Opens a log that was found for appending. What is given back is durable, or follows from what is: a log that does not go with the
 * snapshot is reset, and the record of it goes before all that is appended, as does a term that the log does not know.
 */
export function startLog(options: LogOptions, found: FoundLog, past: LogPast = WHOLE): OpenedLog {
  const { snapshot, disk } = options;
  if (found.current !== null) {
    const { name, capacity } = found.current;
    writeAgain(disk, name, past.isInDoubt ? { from: 0, to: capacity } : found.unmarked);
  }
  const settled = settle(disk, found);
  const store = new LogWriter(options, settled);
  const { hardState, tornTail } = settled.log;
  const { base, log, reset } = alignFound(snapshot, settled.log.base, settled.log.entries);
  // A snapshot may be of a term that the log has not seen. That term had a leader, and this node gave no vote in it: it would be on the disk.
  const known = term(Math.max(snapshot?.term ?? 0, past.termAbove));
  const isBehind = hardState.term < known;
  const state: HardState = isBehind
    ? { term: known, votedFor: null, standing: 'voting' }
    : { ...hardState, standing: 'voting' };
  if (reset !== null || isBehind || past.isInDoubt)
    store.append({ hardState: state, reset, truncateFrom: null, entries: [] }, past.done);
  return { recovered: { hardState: state, base, entries: log, tornTail }, store };
}

/**
 * A sync that fails leaves pages in the system's cache that the disk never got and that count as written: they can be read as if all were well, and no later
 * sync takes them along. So whatever no mark vouches for is written once more, as it was read.
 */
function writeAgain(disk: Disk, name: string, { from, to }: FoundLog['unmarked']): void {
  for (let at = from; at < to; at += WRITTEN_AT_ONCE) {
    const bytes = disk.readRange(name, at, new Uint8Array(Math.min(WRITTEN_AT_ONCE, to - at)));
    disk.writeDurably(name, at, bytes);
  }
}

/** False if there is no room for this mark: what it would vouch for is durable all the same. */
function isWritten(disk: Disk, name: string, { offset, bytes }: NextMark): boolean {
  try {
    disk.writeDurably(name, offset, bytes);
    return true;
  } catch (error) {
    if (error instanceof DiskError && error.code === 'no-space') return false;
    throw error;
  }
}

/**
 * Makes what was found durable before anything relies on it: a killed process may have left its last batch unsynced,
 * and without its mark, so that the loss of that batch would not be noticed.
 */
function settle(disk: Disk, found: FoundLog): FoundLog {
  const { current, unsealed, end } = found;
  if (current === null) return found;
  const mark = nextMark(current, end, 'open');
  if (!isWritten(disk, current.name, mark)) return found;
  if (unsealed !== null) {
    const seal = nextMark(unsealed, end, 'sealed');
    disk.writeDurably(unsealed.name, seal.offset, seal.bytes);
  }
  return { ...found, current: mark.segment };
}

/** A batch that waits to be written. */
interface Waiting {
  readonly bodies: readonly RecordBody[];
  readonly bytes: number;
  /** The log's end, and its term and vote, once this batch has been written. */
  readonly end: Omit<LogEnd, 'batch'>;
  readonly hardState: HardState;
  /** What drops entries that stand in earlier segments. */
  readonly drops: readonly LogRecord[];
  readonly done: () => void;
}

/** What was refused for want of room, though room had been reserved: file systems that copy on write need some for each write. */
interface RefusedWrite {
  readonly lack: Lack;
  /** Writes it again; null while that is being tried. */
  readonly again: (() => void) | null;
}

/** In the last segment there is, so much is kept for votes, no-ops, membership and resets. */
const KEPT_FOR_ESSENTIALS = { bytes: 1024 * 1024, ofSegment: 1 / 4 };

/**
 * Writes batches, one after the other, each with one sync. What arrives meanwhile gathers, and goes together with the next one. Up to where the log
 * is durable the mark says, and never more: it is written when the sync is done, and durable with the next one. A segment that has no room
 * left is followed by the next one.
 *
 * After a failed sync the system may drop the unwritten pages and still show them as written, even to the next process. So a start rewrites
 * everything that no mark covers before it relies on it.
 *
 * The next segment is reserved as soon as one is begun, so a full disk is known with a whole segment left. That reserve takes votes, no-ops,
 * memberships, resets, and commands of earlier terms (`DiskRoom`). A write that fails for lack of space or of file descriptors is kept and repeated.
 */
class LogWriter implements DiskLogStore {
  readonly #disk: Disk;
  readonly #options: LogOptions;
  readonly #folderId: Uint8Array;
  readonly #reserver: SegmentReserver;
  readonly #older: OlderSegments;
  /** The terms of the log, with all that waits. */
  readonly #terms: TermRuns;
  #waitingHardState: HardState;
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;
  /** What the disk is writing now, behind the segment's position: that moves on only once it is durable. */
  #writingBytes = 0;
  #state: 'idle' | 'busy' | 'failed' = 'idle';
  #refused: RefusedWrite | null = null;
  /** What the last alarm said was lacking. */
  #toldLack: Lack = 'nothing';
  #segment: OpenSegment | null;
  /** Whether the newest mark names the end of the segment's records. */
  #isMarked = true;
  /** Where the log ends on the disk. */
  #end: LogEnd;
  #hardState: HardState;
  #highestBatch: number;
  readonly #reader: EntryReader;
  /** What was written up to here need not be kept. */
  #coveredUpTo = 0;
  /** Whether the next batch begins a new segment, although it would fit into this one. */
  #endsSegment = false;

  constructor(options: LogOptions, found: FoundLog) {
    this.#disk = options.disk;
    this.#options = options;
    this.#folderId = Buffer.from(options.folderId, 'hex');
    this.#terms = found.terms;
    this.#end = found.end;
    this.#hardState = found.log.hardState;
    this.#waitingHardState = found.log.hardState;
    this.#highestBatch = found.highestBatch;
    this.#segment = found.current;
    this.#older = new OlderSegments(found.older);
    this.#reserver = new SegmentReserver({
      disk: options.disk,
      sequence: found.spare?.sequence ?? (found.current?.sequence ?? found.older.at(-1)?.sequence ?? 0) + 1,
      segmentBytes: options.segmentBytes,
      spareBytes: found.spare?.bytes ?? 0,
      onReady: () => this.#writeNext(),
      onLack: () => this.#tellLack(),
      onFailure: (error) => this.#fail(error),
    });
    this.#reserver.prepare(0);
    this.#reader = new EntryReader(
      options.disk,
      (index) => this.#older.nameOf(index) ?? this.#segment?.name ?? null,
    );
  }

  readEntries(wanted: readonly EntryName[], done: EntriesRead): void {
    this.#reader.read(wanted, done);
  }

  append(batch: LogBatch, done: () => void): void {
    if (this.#state === 'failed') return;
    if (batch.reset !== null) this.#terms.reset(batch.reset);
    if (batch.truncateFrom !== null) this.#terms.truncateFrom(batch.truncateFrom);
    const records = recordsOf(batch, this.#terms.lastTerm);
    for (const entry of batch.entries) this.#terms.append(entry.index, entry.term);
    this.#waitingHardState = batch.hardState ?? this.#waitingHardState;
    const bodies = records.length === 0 ? [hardStateBody(this.#waitingHardState)] : records.map(encodeBody);
    const bytes = bytesOf(bodies);
    this.#waitingBytes += bytes;
    this.#waiting.push({
      bodies,
      bytes,
      end: { index: this.#terms.lastIndex, term: this.#terms.lastTerm },
      hardState: this.#waitingHardState,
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
    this.#endsSegment = true;
    // Segments are removed only once a later one holds the term and vote, which an empty batch writes.
    this.append({ hardState: null, reset: null, truncateFrom: null, entries: [] }, () => {
      if (this.#segment?.sequence !== sequence) done(this.#older.list.at(-1)?.neededUpTo ?? 0);
    });
  }

  /** The term and vote must stand in what is left, and they do where a batch has been written: in a segment that was just begun, with the next one. */
  #dropCovered(): void {
    const { position = 0 } = this.#segment ?? {};
    if (this.#state === 'failed' || position <= RECORDS_START) return;
    for (const { name } of this.#older.takeCovered(this.#coveredUpTo)) this.#disk.remove(name);
  }

  markEnd(): void {
    const segment = this.#segment;
    if (this.#state !== 'idle' || segment === null || this.#isMarked) return;
    this.#state = 'busy';
    const mark = nextMark(segment, this.#end, 'open');
    const goOn = (): void => {
      this.#state = 'idle';
      this.#writeNext();
    };
    const written = (): void => {
      this.#segment = mark.segment;
      this.#isMarked = true;
      goOn();
    };
    // No caller waits for it: what comes meanwhile is tried at once.
    const refused = (lack: Lack): void => {
      this.#nowRefused({ lack, again: () => this.markEnd() });
      goOn();
    };
    this.#disk.write(segment.name, mark.offset, [mark.bytes], this.#then(written, refused));
  }

  get roomBytes(): number {
    return this.lacks === 'nothing' ? this.reserveBytes : 0;
  }

  get reserveBytes(): number {
    const spareBytes = this.#reserver.readyBytes;
    if (this.#state === 'failed' || this.#refused !== null) return 0;
    if (spareBytes > 0 && this.#waitingBytes === 0 && this.lacks === 'nothing')
      return Number.MAX_SAFE_INTEGER;
    const { capacity = 0, position = 0 } = this.#segment ?? {};
    const room = spareBytes > 0 ? spareBytes - RECORDS_START : capacity - position - this.#writingBytes;
    const { bytes, ofSegment } = KEPT_FOR_ESSENTIALS;
    const kept = Math.min(bytes, this.#options.segmentBytes * ofSegment);
    return Math.max(0, Math.floor(room - kept - this.#waitingBytes));
  }

  get lacks(): Lack {
    return this.#refused?.lack ?? this.#reserver.lacks;
  }

  retryReserve(): void {
    if (this.#state === 'failed') return;
    if (this.#refused !== null) {
      const { lack, again } = this.#refused;
      this.#refused = { lack, again: null };
      again?.();
    }
    this.#reserver.retry();
  }

  /** Writes as much of what waits as fits into the segment, or begins the next one. */
  #writeNext(): void {
    const [first] = this.#waiting;
    if (this.#state !== 'idle' || first === undefined) return;
    const segment = this.#segment;
    const ends = this.#endsSegment && this.#reserver.readyBytes > 0 && segment?.position !== RECORDS_START;
    this.#endsSegment = false;
    const count = segment === null || ends ? 0 : this.#countThatFit(segment);
    if (segment !== null && count > 0) {
      this.#state = 'busy';
      const group = this.#waiting.splice(0, count);
      for (const { bytes } of group) this.#waitingBytes -= bytes;
      this.#writeBatch(segment, group);
      return;
    }
    const reserved = this.#reserver.take(
      RECORDS_START + bytesOf([hardStateBody(this.#hardState)]) + first.bytes,
    );
    if (reserved === null) return;
    this.#state = 'busy';
    this.#begin(reserved);
  }

  #countThatFit(segment: OpenSegment): number {
    let room = segment.capacity - segment.position - bytesOf(this.#opening(segment));
    let count = 0;
    for (const { bytes } of this.#waiting) {
      if (bytes > room) break;
      room -= bytes;
      count += 1;
    }
    return count;
  }

  /** A segment begins with the term and vote, so that those before it can be dropped one day. */
  #opening(segment: OpenSegment): readonly RecordBody[] {
    return segment.position === RECORDS_START ? [hardStateBody(this.#hardState)] : [];
  }

  #writeBatch(segment: OpenSegment, group: readonly Waiting[]): void {
    const last = group.at(-1);
    if (last === undefined) return;
    const bodies = this.#opening(segment).concat(...group.map((waiting) => waiting.bodies));
    const batch = this.#highestBatch + 1;
    const stamp = { identity: segment.identity, batch, previousBatch: this.#end.batch };
    const { chunks, bytes } = encodeBatch(bodies, stamp);
    this.#highestBatch = batch;
    this.#writingBytes = bytes;
    const mark = this.#isMarked ? null : nextMark(segment, this.#end, 'open');
    const records = { offset: segment.position, chunks };
    this.#write(segment.name, mark === null ? [records] : [partOf(mark), records], () => {
      this.#segment = grown(mark?.segment ?? segment, bytes);
      this.#isMarked = false;
      this.#writingBytes = 0;
      this.#end = { index: last.end.index, term: last.end.term, batch };
      this.#hardState = last.hardState;
      for (const { drops } of group) for (const record of drops) this.#older.apply(record);
      this.#dropCovered();
      this.#state = 'idle';
      this.#writeNext();
      for (const { done } of group) done();
    });
  }

  /** Begins a segment: its header is durable before the segment before it announces it, and that before its first record. */
  #begin(reserved: ReservedSegment): void {
    const { name, sequence, bytes } = reserved;
    const identity = this.#options.randomBytes(SEGMENT_IDENTITY_BYTES);
    const previousBatch = this.#end.batch;
    const follows = { firstIndex: this.#end.index + 1, previousBatch, previousTerm: this.#end.term };
    const header = encodeHeader({ sequence, identity, folderId: this.#folderId, ...follows });
    const begun: OpenSegment = {
      name,
      sequence,
      identity,
      capacity: bytes,
      position: RECORDS_START,
      markCounter: 0,
      cutTo: 0,
    };
    const goOn = (): void => {
      if (this.#segment !== null) this.#older.add(this.#segment, follows);
      this.#segment = begun;
      this.#isMarked = true;
      this.#state = 'idle';
      // At once, so that a lack of room is known while there is a whole segment left. Not sooner: only the last segment may lack its header.
      this.#reserver.prepare(0);
      this.#writeNext();
    };
    const before = this.#segment;
    this.#write(name, [{ offset: 0, chunks: [header] }], () => {
      if (before === null) goOn();
      else this.#write(before.name, [partOf(nextMark(before, this.#end, 'sealed'))], goOn);
    });
  }

  /** Makes these parts durable. If there is no room for them, the same is written at the same place when there is; until then all else waits. */
  #write(name: string, parts: readonly FilePart[], next: () => void): void {
    const write = (): void => {
      const refused = (lack: Lack): void => this.#nowRefused({ lack, again: write });
      this.#disk.writeInOrder(name, parts, this.#then(next, refused));
    };
    write();
  }

  #then(next: () => void, refused: (lack: Lack) => void): DiskDone {
    return (error) => {
      if (this.#state === 'failed') return;
      const lack = error === null ? null : lackOf(error);
      if (lack !== null) refused(lack);
      else if (error !== null) this.#fail(error);
      else {
        this.#nowRefused(null);
        next();
      }
    };
  }

  #nowRefused(refused: RefusedWrite | null): void {
    this.#refused = refused;
    this.#tellLack();
  }

  #tellLack(): void {
    const { lacks } = this;
    if (lacks === this.#toldLack) return;
    this.#toldLack = lacks;
    this.#options.onAlarm(lacks === 'nothing' ? 'room-again' : `no-${lacks}`);
  }

  /** After a write or sync that failed for any other reason, what the disk holds is unknown: nothing is acknowledged, written or tried any more. */
  #fail(error: DiskError): void {
    if (this.#state === 'failed') return;
    this.#state = 'failed';
    this.#waiting.length = 0;
    this.#options.onFailure(error);
  }
}

function hardStateBody(hardState: HardState): RecordBody {
  return encodeBody({ kind: 'hard-state', hardState });
}

const partOf = ({ offset, bytes }: NextMark): FilePart => ({ offset, chunks: [bytes] });
