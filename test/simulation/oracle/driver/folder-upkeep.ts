/*
 * Checks the driver's work on its data folder that no other node notices if it is left out. The driver drops
 * the log that a snapshot replaces, but keeps a tail for slow followers. It marks how far the log is durable,
 * and records the voters for its next start.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import { logIndex } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { ReplicaStore } from '../../../../src/raft/driver/make-replica.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import { recordBytes } from '../../../../src/raft/storage/records.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

/** The largest overhead of an entry in the log on disk. */
const ENTRY_OVERHEAD_BYTES = recordBytes(1);

export class FolderUpkeep implements DriverCheck {
  readonly #watched: Watched;
  /** The index up to which the core was told to drop its log, and up to which the disk was. */
  #droppedInCore = 0;
  #droppedOnDisk = 0;
  /** The snapshots that were written, and that the core has not been told of yet. */
  readonly #justTaken = new Set<number>();
  #hasUnmarkedWrite = false;
  #recordedVoters: readonly NodeId[] = [];

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  wrapStore(store: ReplicaStore): Pick<ReplicaStore, 'dropUpTo' | 'markEnd'> {
    return {
      dropUpTo: (index) => {
        this.#droppedOnDisk = index;
        store.dropUpTo(index);
      },
      markEnd: () => {
        this.#hasUnmarkedWrite = false;
        store.markEnd();
      },
    };
  }

  onVotersRecorded(voters: readonly NodeId[]): void {
    this.#recordedVoters = voters;
  }

  onEvent(event: RaftEvent): void {
    if (event.kind === 'persisted') this.#hasUnmarkedWrite = true;
    if (event.kind === 'snapshot-taken') this.#justTaken.add(event.index);
  }

  onInput(input: Input, { log }: Raft): void {
    if (input.kind !== 'snapshot-taken') return;
    const { meta, dropUpTo } = input;
    const isForNewSnapshot = this.#justTaken.delete(meta.index);
    if (dropUpTo <= log.baseIndex) return;
    this.#droppedInCore = dropUpTo;

    // More may be dropped at an operator's request, or to get rid of an unreadable entry.
    const { process, settings } = this.#watched;
    if (!isForNewSnapshot || process.node.status().unreadableLogAt !== null) return;

    // The tail is as long as possible if one more entry would not fit.
    const oneMore = logIndex(dropUpTo - 1);
    const bytes = log.bytesBetween(oneMore, meta.index) + (meta.index - oneMore) * ENTRY_OVERHEAD_BYTES;
    if (bytes <= settings.snapshots.trailingBytes)
      this.#watched.fail(
        'A Tail Of The Log Is Kept',
        `drops its log up to ${dropUpTo} after a snapshot at ${meta.index}, though more would fit`,
      );
  }

  unfinished(): string | null {
    if (this.#justTaken.size > 0) return 'a snapshot that its core does not know';
    if (this.#droppedOnDisk < this.#droppedInCore) return `the log up to ${this.#droppedInCore} on its disk`;
    if (this.#hasUnmarkedWrite) return 'a write without a mark';

    const { voterIds } = this.#watched.world.operator;
    return this.#recordedVoters.join() === voterIds.join() ? null : 'other voters recorded in its folder';
  }
}
