/*
 * The part of the recorded scenario that moves the nodes' clocks. It stores what needs an hour of cluster
 * time, or a date that is corrected. The date is right and settled again afterwards.
 *
 * It restarts the nodes, so it runs while no other part has a connection.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '../../../src/base/units.ts';
import { SETTLING_MS } from '../../../src/chat/lasting-offset.ts';
import { SEED, codeAt } from '../../support/authenticator.ts';
import { until } from '../../support/until.ts';
import { expectOk, visit } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { PASSWORD } from './version-7.ts';

/**
 * The first skip starts a scan for missed messages, and the others add up to a user's hour of absence. Only
 * the last one may take a node past its first hour. It begins to purge its log then, and a further skip would
 * make it take a snapshot.
 */
const SKIPS_MS = [2, 21, 21, 21].map((minutes) => minutes * MINUTE_MS);
/** The leader looks for missed messages once a second, and shows that nowhere. */
const SCAN_MS = 4_000;

export async function storeWrongClocks(cluster: ScenarioCluster): Promise<void> {
  await visit(cluster, 'n1', '1|cy');
  await visit(cluster, 'n1', '1|cleo', 'create|#clocks', '3|cy|are you there?');
  await skipUntilEmailed(cluster, 'cy');
  await visit(cluster, 'n1', '0|cleo123', '3|cy|ahead', '3|#clocks|ahead');

  // The clocks go back too far, by the time that the date needs to settle. The restart cancels the purges.
  const errorMs = -SKIPS_MS.reduce((sum, ms) => sum + ms, SETTLING_MS);
  await cluster.restartWithClockError(errorMs);

  // The log marks a code that arrives before the date has settled.
  await cluster.untilDateIs('unsettled');
  await visit(cluster, 'n1', `enrol|${SEED}|${codeAt(Date.now() - SETTLING_MS)}|1|cora|${PASSWORD}`);
  await cluster.skipTime(SETTLING_MS);
  await cluster.untilDateIs('settled');

  // Each conversation gets a line that is dated before the one that it follows.
  const cleo = await cluster.connect('n1');
  await expectOk(cleo, '0|cleo123');
  await until('the chat has the corrected date', async () => {
    const [, at = ''] = /at=([^;|]+)/.exec((await cleo.ask('3|#clocks|corrected')).join()) ?? [];
    return Date.parse(at) < Date.now() + MINUTE_MS;
  });
  await expectOk(cleo, '3|cy|corrected', 'bye');
}

/** Lets time pass until the user gets an email about missed messages. */
async function skipUntilEmailed(cluster: ScenarioCluster, name: string): Promise<void> {
  const server = await cluster.openMailServer();
  await cluster.operate(`/people/${name}/address`, { mail: `${name}@example.com` });
  await cluster.operate('/mail', { server: server.address, from: 'chat@example.com' });

  for (const skipMs of SKIPS_MS) {
    await sleep(SCAN_MS);
    await cluster.skipTime(skipMs);
  }
  await until(`${name} has an email`, () => server.mails.length > 0);

  await cluster.operate('/mail', { server: 'off' });
}
