import { hasDeferred } from './replication-leader.ts';
import type { Candidate, Follower, Leader, PreCandidate } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * A server's current timer, in ticks. A follower or candidate waits for its election timeout, and a leader
 * for its next heartbeat (§5.2).
 */
export interface TimerView {
  readonly elapsedTicks: number;
  readonly timeoutTicks: number;
}

/** Returns the current timer, for monitoring. Pure. */
export function timerOf({ role, options }: Pick<RaftState, 'role' | 'options'>): TimerView {
  if (role.kind === 'leader')
    return { elapsedTicks: role.ticksSinceHeartbeat, timeoutTicks: options.heartbeatTicks };
  const { elapsedTicks, timeoutTicks } = role.timer;
  return { elapsedTicks, timeoutTicks };
}

/**
 * Returns the number of ticks, at least 1, until this server may have work to do. Earlier ticks only advance
 * counters, so a driver may sleep and then deliver them together. Every input may change the result.
 */
export function ticksUntilDue(state: RaftState): number {
  const { role } = state;
  const ticks = role.kind === 'leader' ? ticksUntilLeaderIsDue(state, role) : ticksUntilTimeout(state, role);
  return Math.max(1, ticks);
}

/**
 * A non-leader's deadlines are its election timeout, and the timeout of the oldest read that it has
 * forwarded.
 */
function ticksUntilTimeout({ options }: RaftState, role: Follower | PreCandidate | Candidate): number {
  const untilElection = role.timer.timeoutTicks - role.timer.elapsedTicks;
  if (role.kind !== 'follower') return untilElection;

  // A map keeps the order of insertion, so the oldest read is the first.
  const [oldestRead] = role.reads.values();
  if (oldestRead === undefined) return untilElection;
  return Math.min(untilElection, options.electionTicks - oldestRead.waitedTicks);
}

function ticksUntilLeaderIsDue(state: RaftState, role: Leader): number {
  const { electionTicks, heartbeatTicks } = state.options;

  // Entries that the leader has held back for a follower are sent on the next tick.
  for (const peer of role.peers.values()) if (hasDeferred(state, peer)) return 1;

  const untilHeartbeat = role.peers.size === 0 ? Infinity : heartbeatTicks - role.ticksSinceHeartbeat;
  // A leadership transfer is aborted after an election timeout. Without a transfer, this value is a whole
  // election timeout, which is then the longest sleep.
  const untilTransferFails = electionTicks - (role.transfer?.elapsedTicks ?? 0);
  // The leader steps down once its oldest unconfirmed write has waited for twice `electionTicks`.
  const untilDiskCountsAsStalled = 2 * electionTicks - state.durability.oldestWaitTicks;
  // It also steps down if no majority responds, and a follower stops counting after `electionTicks` of
  // silence. Followers that have been silent for longer set no deadline.
  const untilEachIsSilent = [...role.peers.values()]
    .map(({ ticksSinceHeard }) => electionTicks - ticksSinceHeard)
    .filter((ticks) => ticks > 0);
  return Math.min(untilHeartbeat, untilTransferFails, untilDiskCountsAsStalled, ...untilEachIsSilent);
}
