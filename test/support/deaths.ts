/*
 * The two ways in which a node dies. The kernel closes the connections of a killed process. A silent one
 * (SIGSTOP) closes nothing, like a machine without power, so its clients have to notice by themselves.
 */

import type { RealCluster } from './real-cluster.ts';
import { IS_DEEP } from './test-depth.ts';

export const DEATHS = ['killed', 'silent'] as const;
/** Silence takes seconds to notice, so most tests leave it to the deep run. */
export const DEATHS_BY_DEPTH = IS_DEEP ? DEATHS : DEATHS.slice(0, 1);

export async function takeDown(
  cluster: RealCluster,
  id: string,
  death: (typeof DEATHS)[number],
): Promise<void> {
  if (death === 'killed') await cluster.kill(id);
  else cluster.signal(id, 'SIGSTOP');
}

/** Starts a node afresh after either death, and waits until it votes. */
export async function restart(cluster: RealCluster, id: string): Promise<void> {
  await cluster.kill(id);
  cluster.start(id);
  await cluster.untilVoting(id);
}
