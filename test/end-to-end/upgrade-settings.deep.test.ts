/*
 * Up to release 0.5.1, each node read all settings from its own file. The first leader on such data copies
 * the shared ones into the cluster. `strangers.wrongPasswords`, an abuse limit, serves as the example.
 */

import { expect, it, onTestFinished } from 'vitest';
import { conclave } from '../support/conclave.ts';
import { until } from '../support/until.ts';
import { prepareStoredCluster, removeStoredCluster } from './stored-cluster.ts';

it("the data of 0.5.1 adopts the file's settings, and an outdated file causes no warning", async () => {
  // The data was recorded with this limit, which a file cannot change.
  const limits = { clientsPerAccount: 2 };
  const stored = await prepareStoredCluster('0.5.1', { limits, strangers: { wrongPasswords: 7 } });
  onTestFinished(() => removeStoredCluster(stored));
  const { cluster } = stored;

  cluster.startAll();
  await cluster.untilReady();
  await until('the cluster stores the setting', async () =>
    (await conclave.attempt(cluster, 'settings')).stdout.includes('strangers.wrongPasswords=7'),
  );

  const note = 'Remove strangers.wrongPasswords from the files of n1, n2 and n3.';
  expect((await conclave.exits(0, cluster, 'settings', 'strangers.wrongPasswords=4')).stderr).toContain(note);
  // A follower's only warning is about the copy of the old data. The leader also reports the data's age.
  const follower = await cluster.follower();
  await cluster.untilLogged(follower, 'is outdated');
  expect((await cluster.status(follower))?.alarms).toEqual([expect.stringMatching(/^before-upgrade-/)]);

  const stdout = await conclave.report(cluster, 'doctor');
  expect(stdout).toContain(note);
  expect(stdout).not.toContain('wrongPasswords=7');
});
