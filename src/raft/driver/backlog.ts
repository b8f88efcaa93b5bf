/*
 * Feeds committed log entries to the applier, which applies them to the state machine. An entry is *evicted*
 * when its bytes are dropped from memory and remain only on disk. `Backlog` decides how much may be evicted,
 * and reads evicted entries back into `ReadBackEntries`.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { MIB } from '../../base/units.ts';
import { DiskError } from '../../disk/disk.ts';
import { isOnlyOnDisk, type Entry } from '../core/entry.ts';
import { NO_INDEX, logIndex, type LogIndex } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import { ENTRIES_PER_SCAN, LogEndSessions, type AppliedSessions } from './leader-intake.ts';
import type { ReplicaStore } from './make-replica.ts';
import type { SupportedVersions } from './versions.ts';

/** Bytes of entries that are read ahead of being applied. */
const readAheadBytes = fixedSize({ usual: MIB, small: 1_024 });
/**
 * The most entries that are read ahead. More would wait so long that V8 moves them to its old generation,
 * which it rarely collects. This limit and `readAheadBytes` together define the read-ahead *window*.
 */
const readAheadEntries = fixedSize({ usual: 1_024, small: 8 });
/**
 * The most entries that `next` returns. One pass of the applier handles only a few hundred, so listing more
 * would be wasted work.
 */
const maxNextEntries = fixedSize({ usual: 256, small: 3 });
/** Attempts for one read, because a disk error may be transient. */
const MAX_READ_ATTEMPTS = 4;

/** The error that stops a node whose disk does not return entries that the node has yet to apply. */
export const unreadableEntriesError = (after: LogIndex): DiskError =>
  new DiskError(
    'io',
    '',
    `the unapplied entries after ${after} cannot be read from the disk. No committed entry is lost. Check the disk, then restart this node`,
  );

interface BacklogParts {
  readonly core: Raft;
  /** The index of the last applied entry, and the sessions as of that entry. */
  readonly applier: AppliedSessions;
  readonly store: Pick<ReplicaStore, 'readEntries'>;
  /** Its `batches` decodes the batch of commands in an entry. */
  readonly program: Pick<SupportedVersions, 'batches'>;
  /** Bytes of entries that may wait in memory. */
  readonly waitingLogBytes: number;
  /** Schedules another pass of the applier. */
  readonly schedule: () => void;
}

/**
 * Supplies the committed entries that are not applied yet.
 *
 * On a node that applies more slowly than the majority commits, they would fill the memory. So the excess is
 * evicted, and read back from disk when needed. A long log is read the same way after a restart. The node
 * keeps following, voting and acknowledging meanwhile.
 *
 * Eviction must not keep the node from leading. To drop duplicate commands, a leader needs each node's
 * *session*: the number of its last command in the log. So the backlog scans entries for their sessions
 * before it evicts them. It cannot do so while a snapshot is loading, or for commands that have not been in
 * memory since the restart. A leader learns those sessions only by applying the entries, and transfers
 * leadership if that takes longer than an election timeout.
 */
export class Backlog {
  readonly #parts: BacklogParts;
  readonly #readBack = new ReadBackEntries();
  #readState: 'idle' | 'reading' | 'retry-on-tick' = 'idle';
  /** The number of consecutive failed reads. */
  #failures = 0;
  /**
   * The scan of the unapplied entries that are evicted. Its `appliedIndex` is the last scanned index, and its
   * `sessions` are those as of that index. Null until such an eviction is first needed.
   */
  #evictedSessions: LogEndSessions | null = null;

  constructor(parts: BacklogParts) {
    this.#parts = parts;
  }

  /** True if a read failed and is retried on the next tick. */
  get waitsForTick(): boolean {
    return this.#readState === 'retry-on-tick';
  }

  tick(): void {
    if (this.waitsForTick) this.#readState = 'idle';
  }

  /** The most recent sessions that are known without scanning the log. */
  get sessions(): AppliedSessions {
    const { applier } = this.#parts;
    return this.#evictedSessions !== null && this.#evictedSessions.appliedIndex > applier.appliedIndex
      ? this.#evictedSessions
      : applier;
  }

  /** Returns the index up to which commands may be evicted from memory. */
  evictableUpTo(): LogIndex {
    const { core, applier, program, waitingLogBytes } = this.#parts;
    const { log, commitIndex } = core;
    const { appliedIndex } = applier;

    // While the unapplied entries fit into their share of memory, only applied ones are evicted.
    if (log.bytesBetween(appliedIndex, commitIndex) <= waitingLogBytes) return appliedIndex;

    // While a snapshot is loading, the sessions cannot be computed, so keeping entries would gain nothing.
    if (appliedIndex < log.baseIndex) return commitIndex;

    // Scan some more entries for their sessions, and allow eviction as far as the scan has come. The scan is
    // *blocked* if its next entry is already evicted. The sessions then stay unknown whatever is kept, so all
    // committed entries may be evicted. This scan has no small size, because the memory bound depends on it.
    this.#evictedSessions ??= new LogEndSessions(applier);
    this.#evictedSessions.scan(log, applier, program.batches, commitIndex, ENTRIES_PER_SCAN);
    return this.#evictedSessions.isBlocked ? commitIndex : this.#evictedSessions.appliedIndex;
  }

  /**
   * Returns the next entries to apply, up to `maxBytes` or a single larger one. Returns none while they are
   * being read. Throws `DiskError` if they cannot be read.
   */
  next(maxBytes: number): readonly Entry[] {
    const { appliedIndex } = this.#parts.applier;
    const entries = this.#unapplied(maxNextEntries(), maxBytes);
    this.#readBack.dropUpTo(appliedIndex);

    // Usually all entries are still in memory.
    if (!entries.some(isOnlyOnDisk)) return entries;
    if (this.#failures >= MAX_READ_ATTEMPTS) throw unreadableEntriesError(appliedIndex);

    // Replace the evicted entries with those that have been read back.
    const loaded = entries.map((entry) =>
      isOnlyOnDisk(entry) ? (this.#readBack.get(entry.index) ?? entry) : entry,
    );
    const firstMissing = loaded.findIndex(isOnlyOnDisk);
    const isComplete = firstMissing === -1;

    if (!isComplete || this.#isWindowHalfEmpty) this.#readAhead();
    return isComplete ? loaded : loaded.slice(0, firstMissing);
  }

  /** Whether the entries that were read ahead fill less than half of their window, in count and in bytes. */
  get #isWindowHalfEmpty(): boolean {
    const { core, applier } = this.#parts;
    const { lastIndex } = this.#readBack;
    return (
      lastIndex - applier.appliedIndex < readAheadEntries() / 2 &&
      core.log.bytesBetween(applier.appliedIndex, lastIndex) < readAheadBytes() / 2
    );
  }

  #unapplied(maxEntries: number, maxBytes: number): readonly Entry[] {
    const { core, applier } = this.#parts;
    const last = Math.min(applier.appliedIndex + maxEntries, core.commitIndex);
    return core.log.slice(logIndex(applier.appliedIndex + 1), logIndex(last), maxBytes);
  }

  /** Starts reading the evicted entries that are applied next, unless a read is running or awaits a retry. */
  #readAhead(): void {
    const { store, schedule } = this.#parts;
    if (this.#readState !== 'idle') return;

    const ahead = this.#unapplied(readAheadEntries(), readAheadBytes());
    const evicted = ahead.filter(isOnlyOnDisk);
    const missing = evicted.filter(({ index }) => this.#readBack.get(index) === undefined);
    if (missing.length === 0) return;

    // To avoid many small reads, wait until half of the window can be refilled at once. But if the first
    // evicted entry is missing, the applier cannot get past it.
    const isUrgent = missing[0] === evicted[0];
    const refillsHalf = 2 * missing.length >= ahead.length;
    if (!isUrgent && !refillsHalf) return;

    this.#readState = 'reading';
    store.readEntries?.(missing, (read, transient) => {
      if (read === null) {
        // The read failed. If the store marks that as `transient`, it uses up no attempt.
        this.#readState = 'retry-on-tick';
        if (transient === undefined) this.#failures += 1;
      } else {
        this.#readState = 'idle';
        this.#failures = 0;
        for (const entry of read) this.#readBack.add(entry);
      }
      schedule();
    });
  }
}

/**
 * Entries that were read from disk and are not applied yet, in a ring by index. Two of them never need the
 * same slot, because reads end at most `readAheadEntries` after the applied index.
 *
 * A `Map` would use more memory. The hash tables that it has outgrown still refer to applied entries, and
 * keep them alive until a full garbage collection.
 */
class ReadBackEntries {
  readonly #ring = Array.from<Entry | undefined>({ length: readAheadEntries() });
  #droppedUpTo = NO_INDEX;
  /** The highest index that was ever added. */
  lastIndex = NO_INDEX;

  get(index: LogIndex): Entry | undefined {
    const entry = this.#ring[index % this.#ring.length];
    return entry?.index === index ? entry : undefined;
  }

  /** Adds an entry, unless it is no longer needed because a snapshot was installed during its read. */
  add(entry: Entry): void {
    if (entry.index <= this.#droppedUpTo) return;
    this.#ring[entry.index % this.#ring.length] = entry;
    if (entry.index > this.lastIndex) this.lastIndex = entry.index;
  }

  dropUpTo(index: LogIndex): void {
    const last = Math.min(index, this.lastIndex);
    for (let next = this.#droppedUpTo + 1; next <= last; next += 1)
      this.#ring[next % this.#ring.length] = undefined;
    this.#droppedUpTo = index;
  }
}
