/* Runs the node and the page of a release, and records what the page leaves in the browser. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { PROGRAM } from '../../releases/stored-release.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { saveRecording } from './recording.ts';
import { leaveActivityMarks, leaveUnsentWork } from './scenario.ts';

/** The smallest allowed size, because each segment is preallocated in full. */
const SEGMENT_BYTES = 65_536;

/** The last version of the rules under which browsers stored the marks of Activity. */
const LAST_WITHOUT_MARKS = 5;

export async function main(argv: readonly string[]): Promise<void> {
  await new Command('record')
    .description("record what a release's page stores in the browser")
    .argument('<checkout>', 'the folder of that release, after npm ci')
    .option('--creator <program>', 'bin/conclave.js of 0.5.1, to record the marks of Activity too')
    .action(async (checkout: string, { creator }: { creator?: string }) => {
      console.log(await record(resolve(checkout), creator === undefined ? null : resolve(creator)));
    })
    .parseAsync([...argv]);
}

/** Returns the path of the recording. */
async function record(checkout: string, creator: string | null): Promise<string> {
  const program = join(checkout, PROGRAM);
  const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string };
  const browser = await startChromium();
  const cluster = await RealCluster.prepare({ nodes: 1, storage: { segmentBytes: SEGMENT_BYTES } });

  try {
    if (creator !== null) await createWithOldRules(cluster, creator);
    cluster.start('n1', program);
    await cluster.untilReady();
    const cleo = creator === null ? null : await leaveActivityMarks(cluster, browser);

    execFileSync(process.execPath, [program, 'upgrade'], { cwd: cluster.folder });
    const { ann, hasTimers } = await leaveUnsentWork(cluster, browser);
    return saveRecording(version, { closedAtMs: Date.now(), ann, hasTimers, cleo }, cluster.folder);
  } finally {
    await browser.close();
    await cluster.remove();
  }
}

async function createWithOldRules(cluster: RealCluster, creator: string): Promise<void> {
  cluster.start('n1', creator);
  await cluster.untilReady();
  await until(
    'the creator uses its newest rules',
    async () => (await cluster.status('n1'))?.versions.behaviour === LAST_WITHOUT_MARKS,
  );
  await cluster.kill('n1', 'SIGTERM');
}
