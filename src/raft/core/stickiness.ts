import type { NodeId } from './ids.ts';
import type { RaftState } from './state.ts';

/**
 * Whether this node has a live leader, and so refuses to support `candidate` (leader stickiness, dissertation
 * §4.2.3). True if this node leads, or had a message from its leader within the shortest election timeout.
 * False if that leader is suspected to be down, or is itself the candidate and so has stepped down.
 */
export function hasLiveLeader(state: RaftState, candidate: NodeId): boolean {
  const { role } = state;
  if (role.kind === 'leader') return true;
  if (role.kind !== 'follower' || role.leader === null || role.leader === candidate) return false;
  if (role.leader === state.suspectedLeader?.id) return false;
  return role.timer.elapsedTicks < state.options.electionTicks;
}
