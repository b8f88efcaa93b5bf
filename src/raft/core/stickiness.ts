import type { NodeId } from './ids.ts';
import type { RaftState } from './state.ts';

/**
 * Leader stickiness (dissertation §4.2.3): whether this node refuses to unseat a live leader. That is so if it leads itself, or had a message from
 * its leader within the shortest election timeout. It does not apply if the leader itself campaigns, and so has stepped down, or is suspected to be
 * down.
 */
export function hasLiveLeader(state: RaftState, campaigner: NodeId): boolean {
  const { role } = state;
  if (role.kind === 'leader') return true;
  if (role.kind !== 'follower' || role.leader === null || role.leader === campaigner) return false;
  if (role.leader === state.suspectedLeader?.id) return false;
  return role.timer.elapsedTicks < state.options.electionTicks;
}
