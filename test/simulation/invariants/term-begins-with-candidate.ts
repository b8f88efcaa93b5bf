import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

const FIRST_TERM = 1;
const highestIn = new WeakMap<History, number>();

/**
 * A term begins with a candidate that votes for itself (§5.2). Nothing else raises it, not even a pre-vote
 * (dissertation §9.6).
 */
export const termBeginsWithCandidate: Invariant = {
  name: 'A Term Begins With A Candidate',
  stepped(history, record, core) {
    const highest = highestIn.get(history) ?? FIRST_TERM;
    if (core.term <= highest) return;
    highestIn.set(history, core.term);
    // The term was already on the disk, so it began in the other cluster that used this folder.
    if (core.term === record.term) return;
    if (core.votedFor !== record.id)
      throw new BrokenInvariant(
        this.name,
        `${record.id} is the first in term ${core.term}, as ${core.role}, and its vote is ${core.votedFor ?? 'nobody'}'s`,
      );
  },
};
