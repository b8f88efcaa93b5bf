import { hasDeferred } from './replication-leader.ts';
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
  const { role, options, durability } = state;
  const { electionTicks, heartbeatTicks } = options;

  if (role.kind !== 'leader') {
    // A non-leader's deadlines are its election timeout, and the timeout of the oldest read that it has
    // forwarded. That read is the first in the map.
    const [oldestRead] = role.kind === 'follower' ? role.reads.values() : [];
    const readTicks = oldestRead === undefined ? Infinity : electionTicks - oldestRead.waitedTicks;
    return Math.max(1, Math.min(role.timer.timeoutTicks - role.timer.elapsedTicks, readTicks));
  }

  // Entries that the leader has held back for a follower are sent on the next tick.
  for (const peer of role.peers.values()) if (hasDeferred(state, peer)) return 1;

  // A leader's deadlines are the next heartbeat, the transfer timeout, a stalled disk write, and each
  // follower's silence reaching an election timeout.
  const ticksUntilSilent = [...role.peers.values()]
    .map(({ ticksSinceHeard }) => electionTicks - ticksSinceHeard)
    .filter((ticks) => ticks > 0);
  return Math.max(
    1,
    Math.min(
      role.peers.size === 0 ? Infinity : heartbeatTicks - role.ticksSinceHeartbeat,
      electionTicks - (role.transfer?.elapsedTicks ?? 0),
      2 * electionTicks - durability.oldestWaitTicks,
      ...ticksUntilSilent,
    ),
  );
}
