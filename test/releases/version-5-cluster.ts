import { join } from 'node:path';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { unpackProgram } from './stored-release.ts';

/**
 * Starts one node of the current version that still uses rules version 5. Release 0.5.1 bootstraps the
 * cluster, and `conclave upgrade` is not run.
 */
export async function launchWithVersion5Rules(
  options: Parameters<typeof RealCluster.prepare>[0] = {},
): Promise<RealCluster> {
  const cluster = await RealCluster.prepare({ ...options, nodes: 1 });
  cluster.start('n1', unpackProgram('0.5.1', join(cluster.folder, 'old')));
  await cluster.untilReady();
  await until(
    '0.5.1 uses its newest rules',
    async () => (await cluster.status('n1'))?.versions.behaviour === 5,
  );
  await cluster.kill('n1', 'SIGTERM');
  cluster.start('n1');
  await cluster.untilReady();
  return cluster;
}
