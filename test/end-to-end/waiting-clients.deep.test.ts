/* Clients connect to two nodes of a new cluster, and wait there until the third has started. */

import { expect, it, onTestFinished } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const NAMES = ['ann', 'ben', 'cleo', 'dora', 'eva', 'finn'];

it.each(['starts', 'starts and restarts'])(
  'waiting clients receive rooms after the last node %s',
  async (how) => {
    const cluster = await RealCluster.prepare();
    onTestFinished(() => cluster.remove());
    for (const id of ['n1', 'n2']) cluster.start(id);
    for (const id of ['n1', 'n2']) await until(`${id} listens`, () => cluster.status(id));

    const heardBy = new Set<string>();
    const clients = NAMES.map((name) =>
      createClient({
        nodes: cluster.clientNodes('n1'),
        as: 'device',
        ownMessages: true,
        limits: { backoffMinMs: 5, backoffMaxMs: 20 },
        onMessage: ({ text }) => void (text === 'two\nlines' && heardBy.add(name)),
      }),
    );
    onTestFinished(async () => void (await Promise.all(clients.map((it) => it.close(0)))));
    const signUps = Promise.all(clients.map((it, at) => it.createAccount(NAMES[at]!)));

    cluster.start('n3');
    if (how === 'starts and restarts') {
      await until('the cluster is bootstrapped', async () => (await cluster.status('n1'))?.clusterId);
      await cluster.kill('n3');
      cluster.start('n3');
    }
    await signUps;

    const [ann, ...others] = clients;
    await ann!.createRoom('#lobby');
    await Promise.all(others.map((it) => it.joinRoom('#lobby')));
    // Only a device can send a line break.
    await Promise.all(clients.map((it) => it.send('#lobby', 'two\nlines')));
    await until('all have received it', () => heardBy.size === NAMES.length);
    expect([...heardBy].sort()).toEqual(NAMES);
  },
);
