import { DiskError } from '../../files/disk.ts';
import { isStored, type Entry } from '../core/entry.ts';
import { logIndex, type LogIndex } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import { LogEndSessions, type AppliedSessions } from './leader-intake.ts';
import type { ReplicaStore } from './make-replica.ts';
import type { Program } from './payloads.ts';

/** Bytes of entries that are read ahead of being applied. */
const READ_AHEAD_BYTES = 1024 * 1024;
/** Attempts for one read, because a disk error may be transient. */
const MAX_READ_ATTEMPTS = 4;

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
  /** Entries read from disk and not applied yet, by index. */
  readonly #readBack = new Map<LogIndex, Entry>();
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
    const entries = core.log.slice(logIndex(appliedIndex + 1), core.commitIndex, maxBytes);
    if (!entries.some(isStored)) return entries;
    for (const index of this.#readBack.keys()) {
      if (index > appliedIndex) break;
      this.#readBack.delete(index);
    }
    if (this.#failures >= MAX_READ_ATTEMPTS)
      throw new DiskError(
        'io',
        '',
        `the unapplied entries after ${appliedIndex} cannot be read from the disk. No committed entry is lost. Check the disk, then restart this node`,
      );
    this.#readAhead();
    const loaded = entries.map((entry) =>
      isStored(entry) ? (this.#readBack.get(entry.index) ?? entry) : entry,
    );
    const missing = loaded.findIndex(isStored);
    return missing === -1 ? loaded : loaded.slice(0, missing);
  }

  #readAhead(): void {
    const { core, applier, store, schedule } = this.#parts;
    if (this.#reading !== 'nothing') return;
    const ahead = core.log.slice(logIndex(applier.appliedIndex + 1), core.commitIndex, READ_AHEAD_BYTES);
    const stored = ahead.filter(isStored);
    const missing = stored.filter(({ index }) => !this.#readBack.has(index));
    // Unless the first stored entry is missing, wait until half of the read-ahead window can be refilled at once.
    if (missing.length === 0 || (missing[0] !== stored[0] && 2 * missing.length < ahead.length)) return;
    this.#reading = 'some';
    store.readEntries?.(missing, (read, transient) => {
      this.#reading = read === null ? 'with-the-next-tick' : 'nothing';
      if (read !== null) this.#failures = 0;
      else if (transient === undefined) this.#failures += 1;
      for (const entry of read ?? []) this.#readBack.set(entry.index, entry);
      schedule();
    });
  }
}
