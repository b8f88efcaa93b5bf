/*
 * Up to release 0.5.1 (version 5 of the chat rules), each node reads all settings from its own file. The
 * upgrade moves the shared ones into the cluster. `strangers.wrongPasswords`, an abuse limit, serves as the
 * example.
 */

import { afterAll, describe, expect, it } from 'vitest';
import { launchWithVersion5Rules } from '../releases/version-5-cluster.ts';
import { conclave } from '../support/conclave.ts';
import type { RealCluster } from '../support/real-cluster.ts';

describe('conclave upgrade from 0.5.1', () => {
  let cluster: RealCluster;
  afterAll(() => cluster?.remove());

  it('lists the settings that it moves into the cluster; an outdated file causes no warning', async () => {
    cluster = await launchWithVersion5Rules({ strangers: { wrongPasswords: 7 } });
    expect(await conclave(cluster, 'upgrade')).toContain(
      '  strangers.wrongPasswords=7\nRemove them from the configuration file on every machine.',
    );
    expect(await conclave(cluster, 'upgrade')).not.toContain('wrongPasswords');

    const note = 'Remove strangers.wrongPasswords from the file of n1.';
    expect((await conclave.exits(0, cluster, 'settings', 'strangers.wrongPasswords=4')).stderr).toContain(
      note,
    );
    await cluster.untilLogged('n1', 'is outdated');
    expect((await cluster.status('n1'))?.alarms).toEqual([]);
    const stdout = await conclave.report(cluster, 'doctor');
    expect(stdout).toContain(note);
    expect(stdout).not.toContain('wrongPasswords=7');
  });
});
