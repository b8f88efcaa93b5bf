import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { portsForTest } from '../support/ports-for-test.ts';

let clusterToRemove: RealCluster | undefined;
let second: Command | undefined;

afterEach(async () => {
  second?.kill();
  await second?.ended;
  await clusterToRemove?.remove();
  second = undefined;
  clusterToRemove = undefined;
});

/** Starts a second n3 as if on another machine, with its own ports and an empty data folder. */
async function startSecond({ folder, config }: RealCluster): Promise<Command> {
  const [peer, client, http] = (await portsForTest(3)).map((port) => `127.0.0.1:${port}`);
  const nodes = config.nodes.map((node) =>
    node.id === 'n3'
      ? { id: node.id, peer, client, http }
      : {
          id: node.id,
          peer: formatAddress(node.peer),
          client: formatAddress(node.client),
          http: formatAddress(node.http),
        },
  );
  const file = join(folder, 'second.config.json');
  writeFileSync(file, JSON.stringify({ dataDir: './second', nodes }));
  return new Command(['node', 'n3', '--config', file], folder);
}

describe('a second process with the same node ID', () => {
  it('is refused with a reason, the other nodes warn, and the first process keeps voting', async () => {
    clusterToRemove = await RealCluster.launch();
    const cluster = clusterToRemove;
    second = await startSecond(cluster);
    await second.untilPrinted(/refuses this node: another process runs as n3/);
    await until('n1 and n2 warn of the duplicate', async () => {
      const statuses = await Promise.all(['n1', 'n2'].map((id) => cluster.status(id)));
      return statuses.every((status) =>
        status?.alarms.some((alarm) => alarm.startsWith('two processes run as n3')),
      );
    });

    // The first n3 is not affected.
    const client = await cluster.connect('n3');
    await until('n3 serves clients', async () => !(await client.ask('2')).includes('unavailable'));
    const { standing } = (await cluster.status('n3')) ?? {};
    expect(standing).toBe('voting');
  });
});
