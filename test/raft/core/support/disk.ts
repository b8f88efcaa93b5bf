/* The disk of a simulated node as an immutable value, and the operations on it. */

import { alignLogWithSnapshot } from '../../../../src/raft/core/align-log.ts';
import type { HardState } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { logIndex, NO_TERM, term } from '../../../../src/raft/core/ids.ts';
import type { RaftOptions } from '../../../../src/raft/core/options.ts';
import type { LogPosition, SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import type { EffectOf } from './server.ts';

/** The durable state that a restart would load. */
export interface Disk {
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | null;
  readonly base: LogPosition;
  readonly log: readonly Entry[];
}

export const LOG_START = { index: logIndex(0), term: NO_TERM };

export function diskOf(options: RaftOptions): Disk {
  const { hardState, snapshot, base, log } = options;
  return { hardState, snapshot, base, log };
}

/** The disk after a `persist` effect has completed. */
export function withWrite(disk: Disk, write: EffectOf<'persist'>): Disk {
  const base = write.reset ?? disk.base;
  const log = write.reset === null ? disk.log : [];
  const kept =
    write.truncateFrom === null ? log : log.slice(0, Math.max(0, write.truncateFrom - 1 - base.index));
  return { ...disk, base, hardState: write.hardState ?? disk.hardState, log: [...kept, ...write.entries] };
}

/** The disk after storing a snapshot. One that is not newer than the stored snapshot is ignored. */
export function withSnapshot(disk: Disk, snapshot: SnapshotMeta): Disk {
  return snapshot.index > (disk.snapshot?.index ?? -1) ? { ...disk, snapshot } : disk;
}

/** The disk after compaction has discarded the entries up to `dropUpTo`. */
export function withoutUpTo(disk: Disk, dropUpTo: number): Disk {
  const last = disk.log.findLast(({ index }) => index <= dropUpTo);
  if (last === undefined) return disk;
  return {
    ...disk,
    base: { index: last.index, term: last.term },
    log: disk.log.filter(({ index }) => index > last.index),
  };
}

/** The disk after startup recovery, which aligns the log and the term with the snapshot. */
export function aligned(disk: Disk): Disk {
  const { base, log } = alignLogWithSnapshot(disk.snapshot, disk.base, disk.log);
  const snapshotTerm = disk.snapshot?.term ?? NO_TERM;
  const hardState =
    snapshotTerm > disk.hardState.term
      ? { ...disk.hardState, term: snapshotTerm, votedFor: null }
      : disk.hardState;
  return { ...disk, hardState, base, log };
}

/** The disk of a new node. */
export const EMPTY_DISK: Disk = {
  hardState: { term: NO_TERM, votedFor: null, standing: 'voting' },
  snapshot: null,
  base: LOG_START,
  log: [],
};

/** The disk after losing its last `lost` entries, and the terms and votes that were written among them. */
export function withoutLastEntries(disk: Disk, lost: number): Disk {
  if (lost === 0) return disk;
  const { snapshot, base } = disk;
  const log = disk.log.slice(0, disk.log.length - Math.min(lost, disk.log.length));
  const lastTerm = Math.max(log.at(-1)?.term ?? base.term, snapshot?.term ?? 0);
  return { ...disk, hardState: { term: term(lastTerm), votedFor: null, standing: 'voting' }, log };
}
