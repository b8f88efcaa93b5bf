/* The previous release admitted guests to a welcome room, and they stay there after an upgrade. */

import { expect, it, onTestFinished } from 'vitest';
import { Dialogue } from '../releases/dialogue.ts';
import { expectOk } from '../releases/recording/conversations.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { unpackPreviousProgram } from './stored-cluster.ts';

const PASSWORD = 'correct horse battery';

it('doctor names the guests of a welcome room, unless it is private, and new members skip it', async () => {
  const cluster = await RealCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const old = { folder: cluster.folder, nextProgram: unpackPreviousProgram(cluster) };
  const type = async (...lines: readonly string[]) =>
    expectOk(new Dialogue(await cluster.connect('n1')), ...lines);

  cluster.start('n1', old.nextProgram);
  await cluster.untilReady();
  await cluster.untilNewestRules();
  for (const name of ['ann', 'gus', 'rita']) await type(`1|${name}|${PASSWORD}`);
  await conclave(old, 'users', 'registration', 'invited');
  for (const name of ['gus', 'rita']) await conclave(old, 'users', 'make-guest', name);
  await type(`0|ann123|${PASSWORD}`, 'create|#lobby', 'add|#lobby|gus', 'invite|#lobby|rita');
  await conclave(old, 'rooms', 'welcome', '#lobby');

  await cluster.kill('n1', 'SIGTERM');
  cluster.start('n1');
  await cluster.untilReady();
  await conclave(cluster, 'upgrade');
  expect(await conclave.report(cluster, 'doctor')).toContain(
    'Every new member joins #lobby, and meets its guests: gus and rita (invited).',
  );

  await type(`0|ann123|${PASSWORD}`, 'room|#lobby|entry|invited');
  expect(await conclave.report(cluster, 'doctor')).not.toContain('#lobby');
});
