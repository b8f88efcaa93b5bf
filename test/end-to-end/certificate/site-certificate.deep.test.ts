/* The cluster's certificate on real nodes, against Pebble. The deep test has the cases that wait for time. */

import { X509Certificate } from 'node:crypto';
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { readRecordFile, recordPath } from '../../../src/node/certificate/record-file.ts';
import { conclave } from '../../support/conclave.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { NAME, launchSite, servedAt } from './site-cluster.ts';

const given = (days: number, name = NAME) => {
  const made = issueCertificate({
    name,
    startsAtMs: Date.now() - DAY_MS,
    endsAtMs: Date.now() + days * DAY_MS,
  });
  return {
    ...made,
    body: { source: 'given', pem: made.pem },
    fingerprint: new X509Certificate(made.cert).fingerprint256,
  };
};

describe("the cluster's certificate", () => {
  it('is ordered once at the first start, served by all nodes, and kept out of logs and backups', async () => {
    const { cluster, pebble, address, choose, statusOf, alarmsOf, untilShared } = await launchSite(3);
    await pebble.start();
    const root = await pebble.root();

    expect(await statusOf('n1')).toEqual({ source: 'none', fingerprint: null, isValid: false, order: null });
    await expect.poll(() => alarmsOf('n1')).toContain('conclave https --accept-terms');
    await expect(servedAt(cluster.node('n1').https, root)).rejects.toMatchObject({ code: 'ECONNRESET' });

    // Neither the request nor the challenge reaches the leader.
    address.holder = await cluster.follower();
    await choose(address.holder);
    const fingerprint = await untilShared(cluster.ids);

    const challengeAnswers = new Set<string>();
    for (const { id, https, clientTls, ircTls, redirect } of cluster.config.nodes) {
      for (const port of [https, clientTls, ircTls]) expect(await servedAt(port, root)).toBe(fingerprint);
      expect(await alarmsOf(id)).not.toContain('certificate');
      const response = await fetch(`http://127.0.0.1:${redirect?.port}/.well-known/acme-challenge/abc`);
      challengeAnswers.add(await response.text());
    }
    expect([...challengeAnswers]).toEqual([expect.stringMatching(/^abc\.[\w-]{43}$/)]);

    await choose('n1');
    expect(await statusOf('n2')).toEqual({
      source: 'acme',
      directory: pebble.directory,
      fingerprint,
      isValid: true,
      order: null,
    });
    expect(pebble.orderCount).toBe(1);

    // The second line of each key has a part of its secret number.
    const file = recordPath(cluster.dataDir('n1'));
    const secrets = [
      ...(readRecordFile(file) ?? '').matchAll(/BEGIN PRIVATE KEY-----\\n.{64}\\n(.{24})/g),
    ].map(([, part = '']) => part);
    expect(secrets).toHaveLength(2);
    expect(statSync(file).mode & 0o777).toBe(0o600);

    await conclave(cluster, 'backup', join(cluster.folder, 'saved'));
    await cluster.killAll('SIGTERM');
    const holders = readdirSync(cluster.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .filter((path) => secrets.some((secret) => readFileSync(path).includes(secret)));
    expect(holders.toSorted()).toEqual(cluster.ids.map((id) => recordPath(cluster.dataDir(id))));
    expect(cluster.ids.flatMap((id) => cluster.linesOf(id)).join()).not.toContain('PRIVATE KEY');
  });

  it('names the authority, DNS or port 80 as the cause of a failed order, and retries on request', async () => {
    const { cluster, pebble, address, choose, alarmsOf, untilFailed, untilShared } = await launchSite(3);

    await choose('n1');
    expect(await untilFailed('n2')).toMatchObject({
      cause: 'authority',
      why: expect.stringContaining('ECONNREFUSED'),
    });

    await pebble.start();
    await pebble.setDns(NAME, 'failing');
    await choose('n2');
    expect(await untilFailed('n3')).toMatchObject({ cause: 'dns' });

    await pebble.setDns(NAME, 'working');
    address.holder = null;
    await choose('n3');
    expect(await untilFailed('n1')).toMatchObject({
      cause: 'port-80',
      why: expect.stringContaining('acme-challenge'),
    });
    expect(await alarmsOf('n1')).toContain('the authority can reach port 80');

    address.holder = 'n3';
    await choose('n1');
    await untilShared(cluster.ids);
    expect(pebble.orderCount).toBe(3);
  });

  it('is replaced by a given one that expires earlier, also on a node that was down or lost its file', async () => {
    const { cluster, post, choose, untilShared } = await launchSite(3);
    const [first, second, foreign] = [given(300), given(30), given(30, 'other.test')];

    await choose('n1', first.body);
    expect(await untilShared(cluster.ids)).toBe(first.fingerprint);
    expect(await post('n2', foreign.body)).toEqual({
      code: 'refused',
      message: `The certificate is not valid for ${NAME}.`,
    });

    await cluster.kill('n3');
    await choose('n2', second.body);
    await cluster.kill('n2');
    expect(await post('n1', first.body)).toMatchObject({
      code: 'refused',
      message: expect.stringContaining('majority'),
    });

    writeFileSync(recordPath(cluster.dataDir('n2')), 'damaged');
    for (const id of ['n2', 'n3']) cluster.start(id);
    expect(await untilShared(cluster.ids)).toBe(second.fingerprint);
    expect(await servedAt(cluster.node('n3').https, second.cert)).toBe(second.fingerprint);

    await cluster.untilReady();
    expect(await conclave(cluster, 'audit')).toMatch(/certificate.*given/);
  });
});
