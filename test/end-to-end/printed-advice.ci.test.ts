/* Runs a command that Conclave has printed in a real shell, against real nodes. */

import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

it("changes the URL of a banned user's webhook named -h with the printed command", async () => {
  const cluster = await RealCluster.launch();
  onTestFinished(() => cluster.remove());
  const post = async (code: string): Promise<boolean> => {
    const url = `http://${formatAddress(cluster.node('n1').http)}/hooks/${code}`;
    return (await fetch(url, { method: 'POST', body: '{"text":"hello"}' })).ok;
  };
  const codeIn = (text: string): string => /\/hooks\/([\w-]+)/.exec(text)![1]!;

  const ann = await cluster.connect('n1');
  await ann.ask('1|ann|a-long-password');
  await ann.ask('create|#ops');
  const oldCode = 'a'.repeat(32);
  await ann.ask(`hook|#ops|-h|${oldCode}`);
  expect(await post(oldCode)).toBe(true);

  const advice = await conclave(spawned(cluster), 'users', 'ban', 'ann');
  const command = advice.split('\n').find((line) => line.includes('webhooks create'))!;
  const { stdout } = await promisify(exec)(command, { cwd: cluster.folder });

  await until('the new URL posts', () => post(codeIn(stdout)));
  expect(await post(oldCode)).toBe(false);
});
