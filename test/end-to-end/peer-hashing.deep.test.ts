import { describe, expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { RealCluster } from '../support/real-cluster.ts';

describe('password hashing in a real cluster with a secret', () => {
  it('spreads the hashing of one busy node to the others', async () => {
    const cluster = await RealCluster.launch({ secret: newSecret(), timings: { commandTimeoutMs: 120_000 } });
    onTestFinished(() => cluster.remove());
    const hashesForPeers = async (id: string): Promise<number> => {
      const metrics = await (await fetch(`http://${formatAddress(cluster.node(id).http)}/metrics`)).text();
      return Number(/^conclave_password_hashes_total\{origin="peer"\} (\d+)$/m.exec(metrics)?.[1]);
    };
    const names = Array.from({ length: 12 }, (_, at) => `user${at}x`);
    const sendForEachName = (id: string, line: (name: string) => string): Promise<string[]> =>
      Promise.all(names.map(async (name) => (await cluster.connect(id)).ask(line(name))));
    await sendForEachName('n1', (name) => `1|${name}|the password of ${name}`);
    const replies = await sendForEachName('n2', (name) => `0|${name}123|the password of ${name}`);
    expect(replies).toEqual(names.map((name) => `user : ${name} is now logged in`));
    expect(Math.max(...(await Promise.all(cluster.ids.map(hashesForPeers))))).toBeGreaterThan(0);
  });
});
