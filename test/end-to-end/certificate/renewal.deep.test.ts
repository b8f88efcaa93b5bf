/* The cluster's certificate over time, on real nodes. Where expiry matters, certificates last seconds. */

import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HOUR_MS } from '../../../src/base/units.ts';
import { conclave } from '../../support/conclave.ts';
import { ExtraNode } from '../../support/extra-node.ts';
import { until } from '../../support/until.ts';
import { NAME, launchSite, servedAt } from './site-cluster.ts';

/** Starts an authority that only misbehaves, and returns the request that chooses it. */
async function fakeAuthority(respond: RequestListener) {
  const read = (file: string) => readFileSync(new URL(`../../support/certificates/${file}`, import.meta.url));
  const server = createServer({ cert: read('first.pem'), key: read('first.key.pem') }, respond);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return { source: 'acme', directory: `https://127.0.0.1:${(server.address() as AddressInfo).port}/dir` };
}

describe("the cluster's certificate", () => {
  it("is renewed with a challenge at each node, and after the leader's death", async () => {
    const { cluster, pebble, address, choose, untilShared } = await launchSite(3, 20);
    await pebble.start();
    await choose('n1');
    let fingerprint = await untilShared(cluster.ids);

    for (const id of ['n2', 'n3']) {
      address.holder = id;
      fingerprint = await untilShared(cluster.ids, fingerprint);
    }

    const leader = await cluster.leader();
    address.holder = await cluster.follower();
    await cluster.kill(leader);
    await untilShared(cluster.others(leader), fingerprint);
    expect(pebble.orderCount).toBe(4);
  });

  it('stays in use while the authority is down, and is replaced without help after it has expired', async () => {
    const { cluster, pebble, choose, statusOf, alarmsOf, untilShared, untilFailed } = await launchSite(3, 30);
    await pebble.start();
    await choose('n1');
    const old = await untilShared(cluster.ids);
    await pebble.stop();

    const failure = await untilFailed('n2');
    expect(failure.cause).toBe('authority');
    expect(await statusOf('n2')).toMatchObject({ fingerprint: old, isValid: true });
    await expect.poll(() => alarmsOf('n2')).toContain('the certificate expired at');
    expect(await cluster.status('n2')).toMatchObject({
      renewalFailure: expect.stringContaining('was not renewed'),
      siteCertificate: { isValid: false },
    });

    // A restart of all nodes keeps the back-off.
    await cluster.killAll();
    cluster.startAll();
    await cluster.untilReady();
    expect((await statusOf('n3'))?.order).toEqual(failure);

    await pebble.start();
    const renewed = await untilShared(cluster.ids, old);
    expect(await servedAt(cluster.node('n3').https, await pebble.root())).toBe(renewed);
    expect(await cluster.status('n2')).not.toHaveProperty('renewalFailure');
    expect(await alarmsOf('n2')).not.toContain('certificate');
  });

  it('is ordered by the next leader if the first one dies during its order', async () => {
    const { cluster, pebble, address, choose, untilShared } = await launchSite(3);
    await pebble.start();

    // A frozen node never answers the challenge, so the order is still running when its leader dies.
    const leader = await cluster.leader();
    const [frozen = '', other = ''] = cluster.others(leader);
    address.holder = frozen;
    cluster.signal(frozen, 'SIGSTOP');
    await choose(leader);
    await until('the authority has the order', () => pebble.orderCount === 1);
    await cluster.kill(leader);

    cluster.signal(frozen, 'SIGCONT');
    await untilShared([frozen, other]);
    expect(pebble.orderCount).toBe(2);
  });

  it('reaches a node that joins, and is ordered again for a new name', async () => {
    const { cluster, pebble, choose, statusOf, untilShared } = await launchSite(1);
    await pebble.start();
    await choose('n1');
    const fingerprint = await untilShared(['n1']);

    // With `--join`, the node would open the site's fixed ports. So it gets an entry in the file.
    const edit = (change: object): void =>
      writeFileSync(cluster.config.file, JSON.stringify({ ...settings, ...change }));
    const settings = JSON.parse(readFileSync(cluster.config.file, 'utf8')) as { nodes: object[] };
    const n2 = await ExtraNode.prepare(cluster, 'n2');
    onTestFinished(() => n2.kill());
    const ports = [n2.peer.port, n2.client.port, n2.http.port, ...(await cluster.ports.take(4))];
    const keys = ['peer', 'client', 'http', 'https', 'clientTls', 'ircTls', 'redirect'];
    const entry = Object.fromEntries(keys.map((key, index) => [key, `127.0.0.1:${ports[index]}`]));
    edit({ nodes: [...settings.nodes, { id: 'n2', ...entry }] });
    n2.start();
    await conclave(cluster, 'members', 'add', 'n2', ...n2.addresses);

    await expect.poll(async () => (await n2.status())?.siteCertificate?.fingerprint).toBe(fingerprint);
    expect(await servedAt({ host: NAME, port: ports[3] ?? 0 }, await pebble.root())).toBe(fingerprint);
    expect(pebble.orderCount).toBe(1);

    await conclave(cluster, 'members', 'remove', 'n2');
    await cluster.kill('n1', 'SIGTERM');
    edit({ site: { name: 'new.example.test' } });
    cluster.start('n1');
    await untilShared(['n1'], fingerprint);
    expect(await statusOf('n1')).toMatchObject({ order: null });
  });

  it('is not part of a restored cluster, which orders nothing', async () => {
    const { cluster, pebble, choose, alarmsOf, untilShared } = await launchSite(1);
    await pebble.start();
    await choose('n1');
    await untilShared(['n1']);

    const backup = join(cluster.folder, 'saved');
    await conclave(cluster, 'backup', backup);
    await cluster.killAll('SIGTERM');
    rmSync(cluster.config.dataDir, { recursive: true });
    await conclave(cluster, 'restore', backup, '--node', 'n1');
    cluster.startAll();

    await expect.poll(() => alarmsOf('n1')).toContain('has no certificate');
    expect(pebble.orderCount).toBe(1);
  });

  it("keeps to an authority's Retry-After, and limits its responses", async () => {
    const { post, choose, statusOf, untilFailed } = await launchSite(1);

    let requests = 0;
    const limited = await fakeAuthority((_, response) => {
      requests += 1;
      const problem = { type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too\nmany \u001B[31m' };
      response.writeHead(429, { 'retry-after': '7200' }).end(JSON.stringify(problem));
    });
    await choose('n1', limited);
    const failure = await untilFailed('n1');
    expect(failure).toMatchObject({
      cause: 'authority',
      why: expect.stringContaining('429 (too many [31m)'),
    });
    expect(Date.parse(failure.retryAt) - Date.parse(failure.at)).toBe(2 * HOUR_MS);

    expect((await post('n1', limited)).message).toContain(`the next order is at ${failure.retryAt}`);
    expect((await statusOf('n1'))?.order).toEqual(failure);
    expect(requests).toBe(1);

    await choose('n1', await fakeAuthority((_, response) => response.end('x'.repeat(100_000))));
    expect((await untilFailed('n1')).why).toContain('too large');
    await choose('n1', await fakeAuthority((_, response) => response.end('<html>')));
    expect((await untilFailed('n1')).why).toContain('ACME directory');
    await choose('n1', await fakeAuthority(() => undefined));
    expect((await untilFailed('n1')).why).toContain('did not respond in time');
  });
});
