import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, votersAt } from './quorum.ts';

/** When an entry is committed, it is on the disks of a majority, counting those of crashed nodes. */
export const durableOnQuorum: Invariant = {
  name: 'Committed Is Durable On A Quorum',
  committed(history, index) {
    const committed = history.committed[index - 1];
    if (committed === undefined) return;
    const { entry, by } = committed;
    const voters = votersBehind(history, by);
    const disks = voters.filter((id) => history.records.get(id)?.has(entry) === true).length;
    if (disks < majorityOf(voters.length))
      throw new BrokenInvariant(
        this.name,
        `${by} takes entry ${index} of term ${entry.term} for committed, but it is on ${disks} disks of ${voters.length} voters`,
      );
  },
};

/** The voters in the membership of the node that first saw the commit, which is the leader. */
function votersBehind(history: History, by: NodeId): readonly NodeId[] {
  const core = history.records.get(by)?.core ?? null;
  return core === null ? [...history.records.keys()] : votersAt(core);
}
