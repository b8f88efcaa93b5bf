import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningNode } from '../../node/start-node.ts';
import type { NodeStatus } from '../../status/node-status.ts';

const POLL_EVERY_MS = 100;
/**
 * After this time, a node counts as started even without a majority, because only other machines can change
 * that.
 */
const READY_TIMEOUT_MS = 30_000;

/** Resolves once the node is ready, or after `timeoutMs`. It does not keep the process alive. */
export async function untilStarted(
  node: Pick<RunningNode, 'status'>,
  timeoutMs = READY_TIMEOUT_MS,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!isReady(node.status()) && performance.now() < deadlineMs)
    await sleep(POLL_EVERY_MS, undefined, { ref: false });
}

/**
 * The first node of a new cluster counts as ready while it waits (`starting`), because the others are started
 * after it. A restarted node is ready once it votes, knows a leader, and has applied the log entry that
 * records this run (its incarnation). Before that, its commit index may be stale.
 */
const isReady = ({ standing: nodeState, leader, incarnation }: NodeStatus): boolean =>
  nodeState === 'starting' || (nodeState === 'voting' && leader !== null && incarnation !== null);
