import { join } from 'node:path';
import { buildProgram } from './build-program.ts';
import { NEXT } from './next-rules.ts';
import { RealCluster, type RealClusterOptions } from './real-cluster.ts';
import { until } from './until.ts';

const PROGRAM = `
  import { main } from './src/cli/main.ts';
  import { THIS_RELEASE } from './src/node/release.ts';
  import { NEXT, NEXT_RULES } from './test/support/next-rules.ts';
  const program = { ...THIS_RELEASE.program, reads: { lowest: 1, highest: NEXT }, behaviour: NEXT };
  await main(process.argv, { ...THIS_RELEASE, program, rules: NEXT_RULES });
`;

/** Bundles `conclave` into a folder, with the unreleased rules switched on. Returns the file to run. */
const buildWithNextRules = (folder: string): Promise<string> => buildProgram(folder, PROGRAM);

/** Starts a new cluster that uses the unreleased rules. `program` restarts its nodes, and runs commands. */
export async function launchWithNextRules(
  options: RealClusterOptions = {},
): Promise<{ readonly cluster: RealCluster; readonly program: string }> {
  const cluster = await RealCluster.prepare(options);
  const program = await buildWithNextRules(join(cluster.folder, 'next'));
  for (const id of cluster.ids) cluster.start(id, program);
  await cluster.untilReady();
  for (const id of cluster.ids)
    await until(
      `${id} uses the next rules`,
      async () => (await cluster.status(id))?.versions.behaviour === NEXT,
    );
  return { cluster, program };
}
