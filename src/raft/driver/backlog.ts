import { DiskError } from '../../files/disk.ts';
import { isStored, type Entry } from '../core/entry.ts';
import { logIndex, type LogIndex } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import { LogEndSessions, type AppliedSessions } from './leader-intake.ts';
import type { ReplicaStore } from './make-replica.ts';
import type { Program } from './payloads.ts';

/** Bytes of entries that are read ahead of being applied. */
const READ_AHEAD_BYTES = 1024 * 1024;
/** A disk may fail once. */
const READ_AT_MOST = 4;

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
 * What is committed and not applied yet. A node that applies more slowly than a majority commits would gather it in memory without a limit. So what is too much leaves memory like
 * what was applied, and is read from the disk when its turn comes. The node follows, votes and acknowledges as before.
 *
 * It tracks the sessions at the end of what has left memory, so it can lead at once. It cannot do so while it loads a snapshot; if it is
 * elected before it has applied what came meanwhile, it transfers leadership.
 */
export class Backlog {
  readonly #parts: BacklogParts;
  /** What was read and is not applied yet, by index. */
  readonly #read = new Map<LogIndex, Entry>();
  #reading: 'nothing' | 'some' | 'with-the-next-tick' = 'nothing';
  /** How often in a row the disk has given nothing back. */
  #failures = 0;
  /** Sessions as they are behind what has left memory: who leads has to know them. */
  #ahead: LogEndSessions | null = null;

  constructor(parts: BacklogParts) {
    this.#parts = parts;
  }

  /** The disk refused something for now: it is asked again with a tick. */
  get waitsForTick(): boolean {
    return this.#reading === 'with-the-next-tick';
  }

  tick(): void {
    if (this.waitsForTick) this.#reading = 'nothing';
  }

  /** The furthest sessions that are known without looking into the log. */
  get sessions(): AppliedSessions {
    const { applier } = this.#parts;
    return this.#ahead !== null && this.#ahead.appliedIndex > applier.appliedIndex ? this.#ahead : applier;
  }

  /** Up to here commands may leave memory. */
  mayLeave(): LogIndex {
    const { core, applier, program, waitingLogBytes } = this.#parts;
    const { log, commitIndex } = core;
    const { appliedIndex } = applier;
    if (log.bytesBetween(appliedIndex, commitIndex) <= waitingLogBytes) return appliedIndex;
    // While a snapshot is being loaded, nobody knows the sessions.
    if (appliedIndex < log.baseIndex) return commitIndex;
    this.#ahead ??= new LogEndSessions(applier);
    this.#ahead.goOn(log, applier, program.batches, commitIndex);
    return this.#ahead.isHeldUp ? commitIndex : this.#ahead.appliedIndex;
  }

  /** The next entries to apply, of so many bytes at most, or one; none while the disk is reading them. Throws `DiskError` if it does not give them back. */
  next(maxBytes: number): readonly Entry[] {
    const { core, applier } = this.#parts;
    const { appliedIndex } = applier;
    const entries = core.log.slice(logIndex(appliedIndex + 1), core.commitIndex, maxBytes);
    if (!entries.some(isStored)) return entries;
    for (const index of this.#read.keys()) {
      if (index > appliedIndex) break;
      this.#read.delete(index);
    }
    if (this.#failures >= READ_AT_MOST)
      throw new DiskError(
        'io',
        '',
        `the unapplied entries after ${appliedIndex} cannot be read from the disk. No committed entry is lost. Check the disk, then restart this node`,
      );
    this.#readAhead();
    const whole = entries.map((entry) => (isStored(entry) ? (this.#read.get(entry.index) ?? entry) : entry));
    const missing = whole.findIndex(isStored);
    return missing === -1 ? whole : whole.slice(0, missing);
  }

  #readAhead(): void {
    const { core, applier, store, schedule } = this.#parts;
    if (this.#reading !== 'nothing') return;
    const ahead = core.log.slice(logIndex(applier.appliedIndex + 1), core.commitIndex, READ_AHEAD_BYTES);
    const stored = ahead.filter(isStored);
    const missing = stored.filter(({ index }) => !this.#read.has(index));
    // While some of it is applied, half of it is read at a time.
    if (missing.length === 0 || (missing[0] !== stored[0] && 2 * missing.length < ahead.length)) return;
    this.#reading = 'some';
    store.readEntries?.(missing, (read, hindrance) => {
      this.#reading = read === null ? 'with-the-next-tick' : 'nothing';
      if (read !== null) this.#failures = 0;
      else if (hindrance === undefined) this.#failures += 1;
      for (const entry of read ?? []) this.#read.set(entry.index, entry);
      schedule();
    });
  }
}
