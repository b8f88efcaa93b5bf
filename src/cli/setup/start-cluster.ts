/* `conclave init --start` after its files are written: it copies them, and starts the cluster. */

import { setTimeout as sleep } from 'node:timers/promises';
import { shellCommand } from '../../base/shell-command.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { copyCommands } from '../admin/keys.ts';
import { queryCluster } from '../api/query-cluster.ts';
import { judgeCluster } from '../diagnose/cluster-health.ts';
import { fetchWaysIn } from '../diagnose/exposure.ts';
import { nameOf, type HttpsPlan } from '../https/https-plan.ts';
import { startHttps } from '../https/start-https.ts';
import { printLines, systemdTemplate } from '../output.ts';
import { closingLines, firstPageUrl } from './first-visit.ts';
import { NIGHTLY_NOTE, startNightlyBackupsOn } from './nightly-timer.ts';
import { StepError, isHere, runStep } from './system.ts';

const STARTUP_TIMEOUT_MS = 60_000;
const POLL_EVERY_MS = 200;

/**
 * Every step can be repeated, so the same command resumes.
 * @param files the configuration and the secret.
 * @param advice warnings about the chosen machines, as lines.
 * @throws {StepError}
 */
export async function startCluster(
  config: ClusterConfig,
  files: readonly string[],
  plan: HttpsPlan | null,
  advice: readonly string[],
): Promise<void> {
  const { nodes } = config;
  const hosts = nodes.map(({ peer }) => peer.host);

  const others = nodes.filter(({ peer }) => !isHere(peer.host));
  for (const command of copyCommands(others, files)) runStep('localhost', command);
  for (const { id, peer } of nodes)
    runStep(peer.host, shellCommand('systemctl enable --now', [`${systemdTemplate()}${id}`]));
  const verdict = await untilComplete(config);

  startNightlyBackupsOn(hosts);
  const https = plan === null ? [] : await startHttps(plan, hosts, { config: config.file });

  const url = plan === null ? firstPageUrl(nodes) : `https://${nameOf(plan)}`;
  printLines(
    '',
    `The cluster is running: ${verdict}`,
    ...https,
    ...advice,
    ...NIGHTLY_NOTE,
    ...(await closingLines(config, url)),
  );
}

/** Waits until all nodes follow a leader, and the chat has its first settings. @returns the verdict. */
async function untilComplete({ file, nodes }: ClusterConfig): Promise<string> {
  const deadlineMs = performance.now() + STARTUP_TIMEOUT_MS;
  for (;;) {
    const { healthy, followers, line } = judgeCluster((await queryCluster({ config: file })).answers);
    // `followers` counts the leader too. A node serves the sign-up mode only once the defaults are stored.
    const isComplete = healthy && followers >= nodes.length;
    if (isComplete && (await fetchWaysIn({ config: file })).registration !== undefined) return line;

    if (performance.now() > deadlineMs)
      throw new StepError(
        `the nodes have started, but the cluster is incomplete (${line}). To see why: npx --no conclave status`,
      );
    await sleep(POLL_EVERY_MS);
  }
}
