/* What a replica reports and accepts after its removal, on a simulated cluster. */

import { describe, expect, it } from 'vitest';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';

async function startAndRemove(role: 'leader' | 'follower') {
  const cluster = await TestCluster.start({ machine: () => new ListMachine() });
  const id = cluster.running.find((it) => (it === cluster.leader) === (role === 'leader'))!;
  const replica = cluster.replica(id);
  const removed = replica.waitFor((it) => it.removed);
  const removal = cluster.replica(cluster.leader!).removeMember(id);
  const [status] = await cluster.until(Promise.all([removed, removal]));
  return { cluster, id, replica, status };
}

describe.each(['follower', 'leader'] as const)('a removed %s', (role) => {
  it('is not ready', async () => {
    const { cluster, replica, status } = await startAndRemove(role);
    expect(status.ready).toBe(false);
    await cluster.advance(5_000);
    expect(replica.status().ready).toBe(false);
  });

  it('rejects commands and reads at once with NOT_DONE', async () => {
    const { replica, status } = await startAndRemove(role);
    expect(status.leader === null, 'it has forgotten its leader').toBe(role === 'leader');

    // The cluster does not run, so a call that waits loses this race.
    const stillWaiting = new Promise((resolve) => setImmediate(resolve, 'still waiting'));
    const calls = [replica.propose(Uint8Array.of(1)), replica.read()].map((it) => it.catch((error) => error));
    for (const call of calls)
      expect(await Promise.race([call, stillWaiting])).toMatchObject({ code: 'NOT_DONE' });
  });

  it('works again after it is added again', async () => {
    const { cluster, id, replica } = await startAndRemove(role);
    await cluster.advance(5_000);
    await cluster.until(cluster.replica(cluster.leader!).addMember(id));
    await cluster.until(replica.waitFor((it) => it.ready));
    expect(await cluster.until(replica.propose(Uint8Array.of(1)))).toBe(1);
  });
});

describe('a joining replica', () => {
  it('keeps a command while it copies memberships that lack it', async () => {
    const cluster = await TestCluster.start({ machine: () => new ListMachine() });
    await cluster.until(cluster.replica(cluster.leader!).addMember('n4'));
    await cluster.restart('n4');
    expect(await cluster.until(cluster.replica('n4').propose(Uint8Array.of(1)))).toBe(1);
  });
});
