import type { RealCluster } from '../support/real-cluster.ts';
import { within } from '../support/until.ts';

/**
 * Starts a node, and waits until it listens or has exited. A test can pause its load for that long, because
 * the node takes no part in the cluster before.
 */
export async function startAndListen(cluster: RealCluster, id: string, program?: string): Promise<void> {
  const { started, exited } = cluster.start(id, program);
  await within(`${id} listens`, Promise.race([started, exited]));
}
