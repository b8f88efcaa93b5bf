import { BrokenInvariant, type Invariant } from './invariant.ts';

/**
 * At most `trailingBytes` of log are kept before a snapshot. A leader may keep more while it sends a
 * snapshot.
 */
export const logIsDropped: Invariant = {
  name: 'The Log Behind A Snapshot Is Dropped',
  onInput({ limits }, { id, core }, input) {
    if (core === null || core.role === 'leader' || input.kind !== 'snapshot-taken') return;
    const { meta, dropUpTo } = input;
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
