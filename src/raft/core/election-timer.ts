/*
 * Randomized election timeouts, in ticks of the core's clock. There is the ordinary timeout, and two shorter
 * ones for a quick failover while the leader is *suspected* to be down. A leader is suspected when its
 * connection was reset and a new one was refused.
 */

import type { RaftOptions } from './options.ts';

/** The election timer, which runs while a node is not the leader (§5.2). */
export interface ElectionTimer {
  elapsedTicks: number;
  readonly timeoutTicks: number;
}

/**
 * Returns a new timer with a random timeout in [electionTicks, 2 * electionTicks), so that split votes are
 * rare (§5.2).
 */
export function drawElectionTimer({ electionTicks, random }: RaftOptions): ElectionTimer {
  return { elapsedTicks: 0, timeoutTicks: electionTicks + random.below(electionTicks) };
}

/** The shortest interval between pre-vote rounds while the leader is suspected. */
const RETRY_TICKS = 2;
/** The number of rounds after which that interval starts to double. */
const QUICK_ROUNDS = 4;

/**
 * Returns the timer for retrying a pre-vote while the leader is suspected. The first retries are quick,
 * because other nodes may not suspect the leader yet. After that there is probably no majority, so the wait
 * doubles with each round, up to an election timeout.
 */
export function drawRetryTimer(options: RaftOptions, earlierRounds: number): ElectionTimer {
  const ticks = RETRY_TICKS * 2 ** Math.max(0, earlierRounds - QUICK_ROUNDS);
  if (ticks >= options.electionTicks) return drawElectionTimer(options);
  return { elapsedTicks: 0, timeoutTicks: ticks + options.random.below(ticks) };
}

/**
 * Returns a candidate's timer while the leader is suspected to be down. It starts short, so that a split vote
 * between two candidates is retried quickly. Each failed election doubles it, up to an election timeout,
 * because with distant voters or slow disks a short election is never won.
 */
export function drawSuspicionTimer(options: RaftOptions, failedElections: number): ElectionTimer {
  const { heartbeatTicks, electionTicks, random } = options;
  const ticks = heartbeatTicks * 2 ** failedElections;
  if (ticks >= electionTicks) return drawElectionTimer(options);
  return { elapsedTicks: 0, timeoutTicks: ticks + random.below(ticks) };
}
