/*
 * The part of the recorded scenario that stores what rules version 13 added. It runs once, just before the
 * snapshots. The node without a snapshot keeps its commands in the log.
 *
 * It raises no alarm, because a running leader would end that one during the tests. `scenes-13.ts` does.
 */

import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { PASSWORD } from './version-7.ts';

export async function storeVersion13(cluster: ScenarioCluster): Promise<void> {
  // The connection stays open, and remembers the repeated password.
  const vera = await cluster.connect('n1');
  await expectOk(vera, `1|vera|${PASSWORD}`, `verify|${PASSWORD}`);

  // The names of a deleted room and a deleted account are reserved.
  await expectOk(vera, 'create|#short-lived', 'leave|#short-lived');
  await expectOk(await cluster.connect('n2'), `1|quinn|${PASSWORD}`, '5|quinn123');

  // The device remembers that an operator has ended its login.
  const device = await cluster.connect('n3');
  await device.askTagged('#hello|hello|the-tablet-of-version-13-data|1|device');
  await device.askTagged('#1|1|rex');
  await cluster.operate('/people/rex/logout');
}
