import type { Raft } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

/** By process, the snapshots that it took while it did not lead, and that its core has not been told of. */
const takenWithoutLeading = new WeakMap<Raft, Set<number>>();

/**
 * At most `trailingBytes` of log are kept before a new snapshot. A leader may keep more while it sends a
 * snapshot. The role counts at the time of the snapshot, because a leader can step down while the core's
 * input is queued.
 */
export const logIsDropped: Invariant = {
  name: 'The Log Behind A Snapshot Is Dropped',
  onDriverEvent(_history, { core }, event) {
    if (core === null || core.role === 'leader' || event.kind !== 'snapshot-taken') return;
    takenWithoutLeading.set(core, (takenWithoutLeading.get(core) ?? new Set()).add(event.index));
  },
  onInput({ limits }, { id, core }, input) {
    if (core === null || input.kind !== 'snapshot-taken') return;
    const { meta, dropUpTo } = input;
    if (takenWithoutLeading.get(core)?.delete(meta.index) !== true) return;

    const bytes = core.log.bytesBetween(dropUpTo, meta.index);
    if (bytes > limits.snapshots.trailingBytes)
      throw new BrokenInvariant(
        this.name,
        `${id} keeps ${bytes} bytes of log behind its snapshot at ${meta.index}, and ${limits.snapshots.trailingBytes} are allowed`,
      );
  },
};

/** An undamaged disk returns every entry that a follower lacks. */
export const logCanBeRead: Invariant = {
  name: 'What Is Durable Can Be Read',
  onDriverEvent(_history, record, event) {
    if (event.kind === 'log-damaged' && !record.destroyed && event.index < record.unreadableFrom)
      throw new BrokenInvariant(
        this.name,
        `${record.id} does not find an entry up to ${event.index} on its disk, which has lost nothing`,
      );
  },
};
