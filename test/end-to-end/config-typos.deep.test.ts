/* Tests how real nodes and commands handle a typo in the configuration file. */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

it('node and up start with the last valid settings, and status and doctor report the typo once', async () => {
  // With the secret, new accounts need a password, which shows that the last valid settings are in use.
  const cluster = await RealCluster.launch({ nodes: 1, secret: newSecret() });
  onTestFinished(() => cluster.remove());
  const { file } = cluster.config;
  const valid = readFileSync(file, 'utf8').replace('{', '{"log":{"level":"debug"},');
  writeFileSync(file, valid);
  await cluster.untilLogged('n1', 'log.level');
  await cluster.killAll();

  // First typo: a missing comma.
  writeFileSync(file, valid.replace('"debug"},', '"debug"} '));
  cluster.start('n1');
  await cluster.untilReady();
  expect(await (await cluster.connect('n1')).ask('1|ann')).toContain('password');
  for (const command of ['status', 'doctor']) {
    const { stdout, stderr } = await conclave.exits(command === 'doctor' ? 1 : 0, cluster, command);
    expect(stdout).toMatch(/n1: .* a comma is missing .* The last valid settings are in use/);
    expect(`${stdout}${stderr}`.match(/a comma is missing/g)).toHaveLength(1);
  }
  await cluster.killAll();

  // Second typo: a wrong data folder. Here the node must refuse to start.
  writeFileSync(file, JSON.stringify({ ...(JSON.parse(valid) as object), dataDir: './dtaa' }));
  expect((await conclave.exits(2, cluster, 'node', 'n1')).stderr).toMatch(
    /dtaa\/n1 does not exist, and n1 has data in .* Correct dataDir/,
  );

  // Third typo: a secret file that does not exist.
  writeFileSync(file, valid.replace('cluster.secret', 'cluster.secrt'));
  const up = new Command(['up'], cluster.folder);
  onTestFinished(async () => {
    up.signal('SIGTERM');
    await up.ended;
  });
  await up.untilPrinted(/Conclave is up/);
  await up.untilPrinted(/secretFile in .* The last valid settings are in use/);
});
