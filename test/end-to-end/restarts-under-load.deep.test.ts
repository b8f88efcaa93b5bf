/*
 * Restarts nodes while clients keep sending messages (`ClusterUnderLoad`). `untilProgress` waits until new
 * messages are acknowledged again.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterUnderLoad } from '../support/cluster-under-load.ts';
import { conclave } from '../support/conclave.ts';
import { until } from '../support/until.ts';

let load: ClusterUnderLoad;

beforeAll(async () => {
  // Small limits make the nodes take snapshots and truncate their logs constantly.
  load = await ClusterUnderLoad.launch({
    storage: { segmentBytes: 65_536, snapshotBytes: 65_536, trailingBytes: 0 },
  });
});

afterAll(() => load?.remove());

// The tests share one cluster and its senders, and run in order. The last one checks the messages of all of
// them.
describe('a cluster under load', () => {
  it('transfers leadership to each node in turn', async () => {
    const { cluster } = load;
    for (const id of cluster.ids) {
      const { code, stderr } = await conclave.attempt(cluster, 'transfer', id);
      expect([code, stderr]).toEqual([0, '']);
      await until(`${id} leads`, async () => (await cluster.status('n1'))?.leader === id);
      await load.untilProgress();
    }
  });

  it("keeps a stopping leader's connections open until another node leads", async () => {
    const { cluster } = load;
    const leader = await cluster.leader();
    await cluster.kill(leader, 'SIGTERM');
    // The old leader's log must have these four messages, in this order.
    const positions = ['elected leader', 'stopping', 'following ', 'closing connections'].map((text) =>
      cluster.linesOf(leader).findLastIndex((line) => line.includes(`"msg":"${text}`)),
    );
    expect(positions).toEqual(positions.toSorted((a, b) => a - b));
    expect(positions).not.toContain(-1);
    await load.start(leader);
    await cluster.untilNodeReady(leader);
  });

  it('keeps serving during a rolling restart', async () => {
    const { cluster } = load;
    for (const id of cluster.ids) {
      expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
      await load.untilProgress();
      await load.start(id);
      await cluster.untilNodeReady(id);
    }
  });

  it('sends a snapshot to a node that has fallen behind the start of the log', async () => {
    const { cluster } = load;
    await cluster.kill('n3');
    const { lastIndex = 0 } = (await cluster.status('n1')) ?? {};
    await until('n1 and n2 have deleted the entries that n3 needs', async () => {
      const statuses = await Promise.all(['n1', 'n2'].map((id) => cluster.status(id)));
      return statuses.every((status) => status !== undefined && status.firstIndex > lastIndex + 1);
    });
    const logStart = cluster.linesOf('n3').length;
    await load.start('n3');
    await cluster.untilNodeReady('n3');
    await cluster.untilLogged('n3', 'loaded a snapshot at', logStart);
  });

  it('loses no acknowledged message when all nodes are killed at once', async () => {
    await load.cluster.killAll('SIGKILL');
    load.cluster.startAll();
    await load.cluster.untilReady();
    await load.untilProgress();
    await load.expectNothingLost();
  });
});
