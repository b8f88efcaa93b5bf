import { NO_INDEX } from './ids.ts';
import { reachedByMajority } from './quorum.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * Commits what a majority of the voters has on disk. Only an entry of the leader's own term is committed by
 * counting replicas. Earlier entries are committed with it (§5.4.2, Figure 8).
 *
 * The leader counts only its own durable entries, so its followers may commit an entry before its own write
 * finishes (dissertation §10.2.1). A leader that is no longer a voter does not count itself (dissertation
 * §4.2.2).
 */
export function advanceCommitIndex(state: RaftState, role: Leader): void {
  const durableIndexes = state.membership.inForce.voters.map((voter) => {
    if (voter === state.id) return state.durability.durableIndex;
    return role.peers.get(voter)?.matchIndex ?? NO_INDEX;
  });
  const durableOnMajority = reachedByMajority(durableIndexes);
  if (durableOnMajority <= state.commitIndex) return;

  if (state.log.termAt(durableOnMajority) === role.term) state.commitTo(durableOnMajority);

  // Remember which voters had these entries on disk first. The leader sends new entries to them at once, and
  // may batch those for the other followers.
  role.quickest = state.membership.inForce.voters.filter(
    (_, position) => (durableIndexes[position] ?? NO_INDEX) >= durableOnMajority,
  );
}
