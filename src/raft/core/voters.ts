import type { NodeId } from './ids.ts';
import { majorityOf } from './quorum.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';

/** Whether these votes are a majority of the voters (§5.2). Votes of other nodes do not count. */
export function isElectedBy({ membership: { inForce } }: RaftState, votes: ReadonlySet<NodeId>): boolean {
  return inForce.voters.filter((voter) => votes.has(voter)).length >= majorityOf(inForce.voters.length);
}

/**
 * Whether this node may campaign. Voters may. So may a voter whose removal is not committed yet, because it
 * may be the only node that has that entry (dissertation §4.2.2, Figure 4.6).
 */
export function mayCampaign({ membership, membershipCommitted, id }: RaftState): boolean {
  if (membership.isVoter(id)) return true;

  // `fallback` is the membership before the current one.
  return !membershipCommitted && membership.fallback?.voters.includes(id) === true;
}

/** Counts the voters that have responded within an election timeout. The leader itself always counts. */
export function countResponsive(state: RaftState, role: Leader, voters: readonly NodeId[]): number {
  const isResponsive = (voter: NodeId): boolean => {
    if (voter === state.id) return true;
    const peer = role.peers.get(voter);
    return peer !== undefined && peer.ticksSinceHeard < state.options.electionTicks;
  };
  return voters.filter(isResponsive).length;
}
