/* Real nodes whose disks hang and return. No client is connected at first, so the chat writes nothing. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { savedSharedFile } from '../../src/config/saved-shared-settings.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

async function launch(nodes = 3): Promise<RealCluster> {
  const cluster = await RealCluster.launch({ nodes, faultyDisks: true });
  onTestFinished(() => cluster.remove());

  // A new node writes these files with blocking calls. A hang during those freezes it instead.
  const notes = cluster.ids
    .map((id) => cluster.dataDir(id))
    .flatMap((folder) => [savedSharedFile(folder), join(folder, 'notes', 'settled-date.json')]);
  await until('the nodes have written their notes', () => notes.every((file) => existsSync(file)));
  await cluster.hashesAtOneIndex();
  return cluster;
}

const request = (cluster: RealCluster, node: string, path: string, init?: RequestInit): Promise<Response> =>
  within(
    `${node} responds to ${path}`,
    fetch(`http://${formatAddress(cluster.node(node).http)}${path}`, init),
  );

const untilStalled = (cluster: RealCluster, node: string): Promise<boolean> =>
  until(`${node} reports its disk`, async () => (await cluster.status(node))?.diskStalled);

const untilSummary = (cluster: RealCluster, summary: RegExp): Promise<boolean> =>
  until(`status says ${summary}`, async () => summary.test(await conclave.report(cluster, 'status')));

async function createUser(cluster: RealCluster, node: string, name: string): Promise<LineClient> {
  const client = await cluster.connect(node);
  await client.ask(`1|${name}`);
  await client.ask(`create|#${name}`);
  return client;
}

const ticketFor = (client: LineClient): Promise<string> =>
  until('the node issues a ticket', async () => /ticket=([\w.-]+)/.exec(await client.ask('upload|7'))?.[1]);

const upload = (cluster: RealCluster, node: string, ticket: string): Promise<Response> =>
  request(cluster, node, `/files?name=a.txt&ticket=${ticket}`, { method: 'POST', body: 'invoice' });

describe('a node whose disk hangs', () => {
  it.each(['follower', 'leader'] as const)('counts as down until the disk returns, as a %s', async (role) => {
    const cluster = await launch();
    const node = await cluster[role]();
    const release = cluster.disks.hang(node);
    await untilStalled(cluster, node);

    // From here on, a request that touched the data folder would never end.
    const releaseLookups = cluster.disks.hang(node, 'lookups');
    for (const path of ['/readyz', '/readyz?election=ok']) {
      const response = await request(cluster, node, path);
      expect([response.status, await response.text()]).toEqual([503, expect.stringContaining('disk hangs')]);
    }
    const metrics = await (await request(cluster, node, '/metrics')).text();
    expect(metrics).toMatch(/^conclave_raft_in_quorum 0$/m);
    expect(metrics).toMatch(/^conclave_disk_stalled 1$/m);

    await untilSummary(cluster, new RegExp(`^degraded: leader (?!${node}).* cannot lose another node`));
    expect(await conclave.report(cluster, 'status')).toMatch(new RegExp(`^${node} +down .*disk hangs`, 'm'));
    expect((await conclave.exits(1, cluster, 'doctor')).stdout).toContain(`${node}: the disk hangs`);

    releaseLookups();
    release();
    await untilSummary(cluster, /^ok: .* can lose 1 more node/);
    await cluster.untilReady();
    await createUser(cluster, node, 'ann');
    expect(cluster.linesOf(node).filter((line) => line.includes('"alarm":"disk-stalled"'))).toEqual([
      expect.stringContaining('the disk hangs'),
      expect.stringContaining('the disk responds again'),
    ]);
  });

  it('keeps another node from being removed, and the cluster is down without that one', async () => {
    const cluster = await launch();
    const [hung = '', other = ''] = cluster.others(await cluster.leader());
    cluster.disks.hang(hung);
    await untilStalled(cluster, hung);

    const { stderr } = await conclave.exits(2, cluster, 'members', 'remove', other);
    expect(stderr).toContain(`the disk of ${hung} hangs`);

    await cluster.kill(other);
    const { stdout } = await conclave.exits(1, cluster, 'status');
    expect(stdout).toMatch(new RegExp(`^down: .*the disk of ${hung} hangs`));
  });

  it('is down if it is the only node', async () => {
    const cluster = await launch(1);
    const release = cluster.disks.hang('n1');
    await untilSummary(cluster, /^down: .*the disk of n1 hangs/);
    await until('its check fails', async () => (await request(cluster, 'n1', '/readyz')).status === 503);

    release();
    await untilSummary(cluster, /^ok: /);
    await createUser(cluster, 'n1', 'ann');
  });

  it('gives up an upload, which another node then accepts with the same ticket', async () => {
    const cluster = await launch();
    const leader = await cluster.leader();
    const hung = await cluster.follower();
    const ticket = await ticketFor(await createUser(cluster, leader, 'ann'));
    await cluster.hashesAtOneIndex();

    cluster.disks.hang(hung);
    const refused = await upload(cluster, hung, ticket);
    expect([refused.status, await refused.json()]).toMatchObject([503, { code: 'stalled' }]);
    expect((await upload(cluster, leader, ticket)).status).toBe(200);
  });
});

describe('an upload to a healthy node', () => {
  it.each(['hang', 'nearlyFill'] as const)('does not wait for a peer after %s', async (fault) => {
    const cluster = await launch();
    const [faulty = '', healthy = ''] = cluster.others(await cluster.leader());
    const ann = await createUser(cluster, healthy, 'ann');

    // The fault lasts until the file is sent, so any wait for that peer would fail.
    const repair = cluster.disks[fault](faulty);
    const { id } = (await (await upload(cluster, healthy, await ticketFor(ann))).json()) as { id: string };
    await ann.ask(`file|#ann|${id}|`);
    expect((await ann.askAll('history|#ann')).join()).toContain(id);
    await untilSummary(cluster, new RegExp(`${faulty}: (the disk hangs|pictures and files are refused)`));

    repair();
    await until('the peer has the file', async () => {
      const files = (await cluster.status(faulty))?.files;
      return files?.count === 1 && files.missing === 0;
    });
  });
});
