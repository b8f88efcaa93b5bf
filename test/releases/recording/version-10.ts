/*
 * The part of the recorded scenario that stores what rules version 10 added. It runs once, just before the
 * snapshots. The node without a snapshot keeps its commands in the log.
 */

import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';

const deviceId = (name: string): string => `the-${name}-of-version-10-data`;

/** The chat must have `whenFull=refuse`. */
export async function storeVersion10(cluster: ScenarioCluster): Promise<void> {
  // The laptop is signed out by its ID, and the phone with all other logins.
  const ria = await cluster.connect('n1');
  await expectOk(ria, '1|ria');
  await logInDevice(cluster, 'laptop');
  await expectOk(ria, `sign-out|clients|${deviceId('laptop')}`);
  await logInDevice(cluster, 'phone');
  await expectOk(ria, 'sign-out|others');

  // Deleting its only author keeps an open room.
  await expectOk(await cluster.connect('n2'), '1|noa', 'create|#notes', '3|#notes|only I wrote here');
  await cluster.operate('/people/noa', {}, 'DELETE');

  await cluster.requestBackup();
}

async function logInDevice(cluster: ScenarioCluster, name: string): Promise<void> {
  const device = await cluster.connect('n3');
  await device.askTagged(`#hello|hello|${deviceId(name)}|1|device`);
  await device.askTagged('#1|0|ria123');
}
