import { onTestFinished, vi } from 'vitest';
import { contentsOf, unpackData } from '../releases/stored-release.ts';
import { RealCluster, type RealClusterOptions } from './real-cluster.ts';

/** A module that is preloaded into the nodes. It redirects the stored peer addresses to the test's ports. */
const MOVED_PEERS = new URL('../releases/moved-peers.js', import.meta.url).href;

/**
 * Prepares three nodes on the data that a release stored (test/releases), without starting them. The cluster
 * is removed when the test ends.
 */
export async function prepareOnStoredData(
  release: string,
  options: Omit<RealClusterOptions, 'nodes'> = {},
): Promise<RealCluster> {
  const cluster = await RealCluster.prepare(options);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await cluster.remove();
  });
  unpackData(release, cluster.folder);

  const moved = contentsOf(release).nodes.map(({ id, peer }) => [peer, cluster.node(id).peer]);
  vi.stubEnv('NODE_OPTIONS', `--import ${MOVED_PEERS}`);
  vi.stubEnv('MOVED_PEERS', JSON.stringify(Object.fromEntries(moved)));
  return cluster;
}
