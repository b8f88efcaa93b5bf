import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { nodeDataDir, type NodeConfig } from '../../src/config/cluster-config.ts';
import type { ClusterSystem } from './cluster-system.ts';
import { processorTimeUs } from './proc-stat.ts';

/** The cost of starting a node on a folder with data. */
export interface Restart {
  readonly dataBytes: number;
  /** Until it listens. */
  readonly listensAfterMs: number;
  /** Until it has read its data, has caught up, and answers clients. */
  readonly readyAfterMs: number;
  /** CPU time of all its threads until it is ready. */
  readonly cpuMs: number;
}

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

/** Kills a follower and starts it again. */
export async function restartFollower(system: ClusterSystem): Promise<Restart> {
  const follower = await pickFollower(system);
  await kill(system, follower);
  const dataBytes = dataBytesOf(system, follower);
  const beganAtMs = performance.now();
  const again = system.cluster.start(follower);
  await again.started;
  const listensAfterMs = performance.now() - beganAtMs;
  await system.leader();
  const readyAfterMs = performance.now() - beganAtMs;
  return { dataBytes, listensAfterMs, readyAfterMs, cpuMs: processorTimeUs(again.pid) / 1_000 };
}

/** The size of all files in a node's folder. The node may be writing to it. */
export function dataBytesOf({ config }: ClusterSystem, node: NodeConfig): number {
  const folder = nodeDataDir(config, node.id);
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { name }) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}
