import { join } from 'node:path';
import { unpackProgram } from '../releases/stored-release.ts';
import { RealCluster, type RealClusterOptions } from './real-cluster.ts';
import { until } from './until.ts';

/** The last release whose newest rules are of each version. */
const LAST_RELEASE_WITH = { 5: '0.5.1', 7: '0.7.1', 8: '0.8.1', 11: '1.1.0' } as const;

/**
 * Starts one node of the current release that still uses an older version of the rules. An older release
 * bootstraps the cluster, and `conclave upgrade` is not run.
 */
export async function launchWithRules(
  version: keyof typeof LAST_RELEASE_WITH,
  options: RealClusterOptions = {},
): Promise<RealCluster> {
  const release = LAST_RELEASE_WITH[version];
  const cluster = await RealCluster.prepare({ ...options, nodes: 1 });
  cluster.start('n1', unpackProgram(release, join(cluster.folder, 'old')));
  await cluster.untilReady();
  await until(
    `${release} uses its newest rules`,
    async () => (await cluster.status('n1'))?.versions.behaviour === version,
  );

  await cluster.kill('n1', 'SIGTERM');
  cluster.start('n1');
  await cluster.untilReady();
  return cluster;
}
