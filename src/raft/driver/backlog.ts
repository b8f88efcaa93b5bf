import { DiskError } from '../../files/disk.ts';
import { isStored, type Entry } from '../core/entry.ts';
import { NO_INDEX, logIndex, type LogIndex } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import { LogEndSessions, type AppliedSessions } from './leader-intake.ts';
import type { ReplicaStore } from './make-replica.ts';
import type { Program } from './payloads.ts';

/** Bytes of entries that are read ahead of being applied. */
const READ_AHEAD_BYTES = 1024 * 1024;
/** Short entries are limited by their number. More would outlive two scavenges, and fill the old generation. */
const READ_AHEAD_ENTRIES = 1_024;
/** The most entries that `next` returns. A turn applies a few hundred, and the rest would be collected again in every turn. */
const MAX_ENTRIES = 256;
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
  readonly applier: AppliedSessions;
  readonly store: Pick<ReplicaStore, 'readEntries'>;
  readonly program: Pick<Program, 'batches'>;
  /** Bytes of entries that may wait in memory. */
  readonly waitingLogBytes: number;
  readonly schedule: () => void;
}

/**
 * Supplies the committed entries that are not applied yet. On a node that applies more slowly than the majority commits, they would fill the memory.
 * So the excess is evicted like applied entries, and read back from disk when needed. The node keeps following, voting and acknowledging.
 *
 * A leader needs each node's last sequence number in the log (its `Session`). The backlog computes the sessions before it evicts entries, so that the
 * node can lead at once. That is impossible while a snapshot is loading. If the node is elected before it has applied the entries that arrived
 * meanwhile, it transfers leadership.
 */
export class Backlog {
  readonly #parts: BacklogParts;
  readonly #readBack = new ReadBackEntries();
  #reading: 'nothing' | 'some' | 'with-the-next-tick' = 'nothing';
  /** The number of consecutive failed reads. */
  #failures = 0;
  /** The sessions as of the last evicted entry, which a leader needs. */
  #evictedSessions: LogEndSessions | null = null;

  constructor(parts: BacklogParts) {
    this.#parts = parts;
  }

  /** True if a read failed and is retried on the next tick. */
  get waitsForTick(): boolean {
    return this.#reading === 'with-the-next-tick';
  }

  tick(): void {
    if (this.waitsForTick) this.#reading = 'nothing';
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
    if (log.bytesBetween(appliedIndex, commitIndex) <= waitingLogBytes) return appliedIndex;
    // The sessions are unknown while a snapshot is loading.
    if (appliedIndex < log.baseIndex) return commitIndex;
    this.#evictedSessions ??= new LogEndSessions(applier);
    this.#evictedSessions.scan(log, applier, program.batches, commitIndex);
    return this.#evictedSessions.isBlocked ? commitIndex : this.#evictedSessions.appliedIndex;
  }

  /**
   * Returns the next entries to apply, up to `maxBytes` or a single larger one. Returns none while they are being read. Throws `DiskError` if they
   * cannot be read.
   */
  next(maxBytes: number): readonly Entry[] {
    const { core, applier } = this.#parts;
    const { appliedIndex } = applier;
    const entries = this.#unapplied(MAX_ENTRIES, maxBytes);
    this.#readBack.dropUpTo(appliedIndex);
    if (!entries.some(isStored)) return entries;
    if (this.#failures >= MAX_READ_ATTEMPTS) throw unreadableEntriesError(appliedIndex);
    const loaded = entries.map((entry) =>
      isStored(entry) ? (this.#readBack.get(entry.index) ?? entry) : entry,
    );
    const missing = loaded.findIndex(isStored);
    const { lastIndex } = this.#readBack;
    const isHalfUsed =
      lastIndex - appliedIndex < READ_AHEAD_ENTRIES / 2 &&
      core.log.bytesBetween(appliedIndex, lastIndex) < READ_AHEAD_BYTES / 2;
    if (missing !== -1 || isHalfUsed) this.#readAhead();
    return missing === -1 ? loaded : loaded.slice(0, missing);
  }

  #unapplied(maxEntries: number, maxBytes: number): readonly Entry[] {
    const { core, applier } = this.#parts;
    const last = Math.min(applier.appliedIndex + maxEntries, core.commitIndex);
    return core.log.slice(logIndex(applier.appliedIndex + 1), logIndex(last), maxBytes);
  }

  #readAhead(): void {
    const { store, schedule } = this.#parts;
    if (this.#reading !== 'nothing') return;
    const ahead = this.#unapplied(READ_AHEAD_ENTRIES, READ_AHEAD_BYTES);
    const stored = ahead.filter(isStored);
    const missing = stored.filter(({ index }) => this.#readBack.get(index) === undefined);
    // Unless the first stored entry is missing, wait until half of the read-ahead window can be refilled at once.
    if (missing.length === 0 || (missing[0] !== stored[0] && 2 * missing.length < ahead.length)) return;
    this.#reading = 'some';
    store.readEntries?.(missing, (read, transient) => {
      this.#reading = read === null ? 'with-the-next-tick' : 'nothing';
      if (read !== null) this.#failures = 0;
      else if (transient === undefined) this.#failures += 1;
      for (const entry of read ?? []) this.#readBack.add(entry);
      schedule();
    });
  }
}

/**
 * Entries that were read from disk and are not applied yet, in a ring by index. A `Map` would keep applied entries alive until a full collection,
 * through the tables that it has replaced.
 */
class ReadBackEntries {
  readonly #ring = Array.from<Entry | undefined>({ length: READ_AHEAD_ENTRIES });
  #droppedUpTo = NO_INDEX;
  /** The highest index that was ever added. */
  lastIndex = NO_INDEX;

  get(index: LogIndex): Entry | undefined {
    const entry = this.#ring[index % READ_AHEAD_ENTRIES];
    return entry?.index === index ? entry : undefined;
  }

  /** Ignores an entry that a snapshot has overtaken while it was being read. */
  add(entry: Entry): void {
    if (entry.index <= this.#droppedUpTo) return;
    this.#ring[entry.index % READ_AHEAD_ENTRIES] = entry;
    if (entry.index > this.lastIndex) this.lastIndex = entry.index;
  }

  dropUpTo(index: LogIndex): void {
    const last = Math.min(index, this.lastIndex);
    for (let next = this.#droppedUpTo + 1; next <= last; next += 1)
      this.#ring[next % READ_AHEAD_ENTRIES] = undefined;
    this.#droppedUpTo = index;
  }
}
