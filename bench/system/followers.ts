import type { NodeConfig } from '../../src/config/cluster-config.ts';
import type { ClusterSystem } from './cluster-system.ts';

/** The follower that comes `offset` positions after the leader in the configuration. */
export async function pickFollower(system: ClusterSystem, offset = 1): Promise<NodeConfig> {
  const { nodes } = system.config;
  const follower = nodes[((await system.leader()) + offset) % nodes.length];
  if (follower === undefined) throw new Error('there is no follower');
  return follower;
}

/** Kills a node and waits for its exit. */
export async function kill({ cluster }: ClusterSystem, { id }: NodeConfig): Promise<void> {
  const process = cluster.process(id);
  process?.signal('SIGKILL');
  await process?.exited;
}
