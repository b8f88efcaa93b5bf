import { decodeEntry } from '../../../../src/raft/codec/entries-and-messages.ts';
import { alignLogWithSnapshot } from '../../../../src/raft/core/align-log.ts';
import type { HardState } from '../../../../src/raft/core/effect.ts';
import { withoutContent, type Entry } from '../../../../src/raft/core/entry.ts';
import { NO_INDEX, NO_TERM, type LogIndex } from '../../../../src/raft/core/ids.ts';
import type { LogPosition } from '../../../../src/raft/core/snapshot-meta.ts';
import type { Lack } from '../../../../src/disk/disk.ts';
import type { EntriesRead, EntryId } from '../../../../src/raft/storage/log-reader.ts';
import type { LogBatch, RecoveredLog } from '../../../../src/raft/storage/stores.ts';

/**
 * An in-memory log store that survives restarts of its node. Its I/O completes when the test runs the
 * deferred callbacks.
 */
export class MemoryLog {
  hardState: HardState = { term: NO_TERM, votedFor: null, standing: 'voting' };
  base: LogPosition = { index: NO_INDEX, term: NO_TERM };
  entries: Entry[] = [];
  /** The bytes that may still be appended. Tests lower it to simulate a full disk. */
  roomBytes = Number.MAX_SAFE_INTEGER;
  /** The space reserved for commands that precede a new leader’s no-op. */
  reserveBytes = Number.MAX_SAFE_INTEGER;
  lacks: Lack = 'nothing';
  /** Whether `recover` leaves all commands on disk, like a start on a long log. */
  leavesCommandsOnDisk = false;
  readonly #defer: (complete: () => void) => void;

  constructor(defer: (complete: () => void) => void) {
    this.#defer = defer;
  }

  append(batch: LogBatch, done: () => void): void {
    for (const { kind, bytes } of batch.entries)
      if (kind === 'commands') this.reserveBytes -= bytes.byteLength;
    this.#defer(() => {
      this.#write(batch);
      done();
    });
  }

  dropUpTo(index: LogIndex): void {
    if (index <= this.base.index) return;
    const last = this.entries[index - this.base.index - 1];
    if (last === undefined) throw new Error(`entry ${index} is not on this disk`);
    this.entries = this.entries.slice(index - this.base.index);
    this.base = { index, term: last.term };
  }

  /** Simulates a full disk until `makeRoom` is called. */
  fill(): void {
    this.roomBytes = 0;
    this.lacks = 'space';
  }

  makeRoom(): void {
    this.roomBytes = Number.MAX_SAFE_INTEGER;
    this.lacks = 'nothing';
  }

  readEntries(wanted: readonly EntryId[], done: EntriesRead): void {
    this.#defer(() => {
      const read = wanted.flatMap(({ index }) => this.entries[index - this.base.index - 1] ?? []);
      done(read.length === wanted.length ? read : null);
    });
  }

  /** Does nothing, because this log cannot have a torn tail. */
  markEnd(): void {}

  recover(): RecoveredLog {
    const entries = this.entries.map((entry) =>
      this.leavesCommandsOnDisk && entry.kind === 'commands' ? withoutContent(entry) : entry,
    );
    return { hardState: this.hardState, base: this.base, entries, tornTail: null };
  }

  /** Aligns the log with a snapshot, as opening a data folder does. */
  align(snapshot: LogPosition | null): void {
    const { base, log } = alignLogWithSnapshot(snapshot, this.base, this.entries);
    this.base = base;
    this.entries = [...log];
  }

  /** Drops the last `count` entries, to simulate data loss. */
  cut(count: number): void {
    this.entries = this.entries.slice(0, Math.max(0, this.entries.length - count));
  }

  #write({ hardState, reset, truncateFrom, entries }: LogBatch): void {
    if (hardState !== null) this.hardState = hardState;
    if (reset !== null) {
      this.base = reset;
      this.entries = [];
    }
    if (truncateFrom !== null) this.entries = this.entries.filter(({ index }) => index < truncateFrom);
    for (const entry of entries) {
      if (entry.index !== this.base.index + this.entries.length + 1)
        throw new Error(`entry ${entry.index} does not follow on this disk`);
      // Copy the bytes, because the caller may reuse its buffer.
      this.entries.push(decodeEntry(entry.bytes.slice(), 0));
    }
  }
}
