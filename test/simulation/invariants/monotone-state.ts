import { BrokenInvariant, type Invariant } from './invariant.ts';
import { isAlone } from './quorum.ts';

/**
 * Terms never decrease, nor do durable terms across restarts. The vote of a term never changes. The commit
 * index never decreases within a process.
 */
export const monotoneState: Invariant = {
  name: 'Monotone State',
  started(history, record, { hardState, entries, base }) {
    const { durableState: was } = record;
    const isEmpty = entries.length === 0 && base.index === 0;
    if (was === null || record.isNewServer || (record.destroyed && isAlone(history, record))) return;
    if (isEmpty && record.durable.length > 0)
      throw new BrokenInvariant(this.name, `${record.id} starts, and has forgotten everything`);
    if (hardState.term < was.term)
      throw new BrokenInvariant(
        this.name,
        `${record.id} was in term ${was.term}, durably, and comes back in term ${hardState.term}`,
      );
    if (hardState.term === was.term && was.votedFor !== null && hardState.votedFor !== was.votedFor) {
      throw new BrokenInvariant(
        this.name,
        `${record.id} voted for ${was.votedFor} in term ${was.term}, durably, and now knows of ${hardState.votedFor}`,
      );
    }
  },
  stepped(_history, record, core) {
    if (core.term < record.term)
      throw new BrokenInvariant(
        this.name,
        `the term of ${record.id} fell from ${record.term} to ${core.term}`,
      );
    if (core.term === record.term && record.votedFor !== null && core.votedFor !== record.votedFor) {
      throw new BrokenInvariant(
        this.name,
        `the vote of ${record.id} in term ${core.term} changed from ${record.votedFor} to ${core.votedFor}`,
      );
    }
    if (core.commitIndex < record.commitIndex)
      throw new BrokenInvariant(
        this.name,
        `the commit index of ${record.id} fell from ${record.commitIndex} to ${core.commitIndex}`,
      );
  },
};
