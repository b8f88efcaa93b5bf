import { expect, it, onTestFinished, vi } from 'vitest';
import { createClient, NodeConnection } from '../../../src/client/create-client.ts';
import { DEATHS, takeDown } from '../../support/deaths.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { fakeTerminal } from './fake-terminal.ts';

it.each(DEATHS)('an interactive terminal that only reads leaves a %s node', async (death) => {
  const cluster = await RealCluster.launch();
  onTestFinished(() => cluster.remove());
  const write = vi.spyOn(NodeConnection.prototype, 'write');
  onTestFinished(() => write.mockRestore());

  const ben = createClient({ nodes: cluster.clientNodes('n2').slice(0, 1) });
  onTestFinished(async () => void (await ben.close(0)));
  await ben.createAccount('ann');
  await ben.createAccount('ben');
  const options = { nodes: cluster.clientNodes('n1'), begin: 'with-the-first' };
  const terminal = fakeTerminal(options);
  await terminal.logIn('ann');

  await takeDown(cluster, 'n1', death);
  await ben.send('ann', '<1>');
  await terminal.shows('<1>');
  await terminal.quit();

  expect(terminal.texts()).toEqual(['<1>']);
  expect(write).toHaveBeenCalledWith(death === 'silent' ? '#1|reach|n1\n' : 'beats|on\n');
});
