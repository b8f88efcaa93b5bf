/*
 * Kills two of three nodes, and checks the replies of the survivor. A plain command is a bare line, which
 * fails if there is no leader. The client library sends numbered commands, which it retries and the cluster
 * applies only once. The tests share one cluster.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FLOOR } from '../../src/chat/version-table.ts';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;
let client: CommandClient | undefined;

beforeAll(async () => {
  cluster = await RealCluster.launch({ timings: { commandTimeoutMs: 500 } });
});

afterAll(async () => {
  await client?.close(0);
  await cluster?.remove();
});

describe('a cluster without a majority', () => {
  it('never reports a command as not done if it is applied later', async () => {
    const leader = await cluster.leader();
    const dead = cluster.others(leader);
    const offlineUser = await cluster.connect(leader);
    await offlineUser.ask('1|ann');
    await offlineUser.ask('bye');
    const plain = await cluster.connect(leader);
    await plain.ask('1|bob');

    await Promise.all(dead.map((id) => cluster.kill(id)));
    const reply = await plain.ask('3|ann|taken?');
    expect(reply).toMatch(/^The service is unavailable, /);

    for (const id of dead) cluster.start(id);
    await cluster.untilReady();
    expect(await plain.ask('3|ann|later')).toBe("message from bob has been delivered to ann's mailbox");

    const [, ...mailbox] = await plain.askAll('4|ann123');
    expect(mailbox.at(-1)).toBe('bob sends: later');
    const earlierMessages = mailbox.slice(0, -1);
    // The message "taken?" may have been committed. If it was, the reply must have allowed for that.
    if (earlierMessages.length > 0) {
      expect(earlierMessages).toEqual(['bob sends: taken?']);
      expect(reply).toContain('the command may still be carried out');
    }
  });

  it('refuses plain commands, then resumes and applies a pending numbered command once', async () => {
    const survivor = await cluster.follower();
    const dead = cluster.others(survivor);
    const offlineUser = await cluster.connect(survivor);
    await offlineUser.ask('1|wayne');
    await offlineUser.ask('bye');
    const plain = await cluster.connect(survivor);
    await plain.ask('1|mason');
    // This client knows only the survivor, so it cannot fail over.
    client = createCommandClient({
      nodes: cluster.clientNodes(survivor).slice(0, 1),
      limits: { maxInFlight: 1 },
    });
    await client.send('1|program');

    await Promise.all(dead.map((id) => cluster.kill(id)));
    await until('the survivor has no leader', async () => (await cluster.status(survivor))?.leader === null);
    const numbered = client.send('3|wayne|numbered');
    for (const command of ['1|late', '3|wayne|lost', '2', '4|mason123']) {
      expect(await plain.ask(command)).toMatch(/^The service is unavailable, nothing was done: no leader/);
    }
    // The numbered command is not refused. It waits for a leader.
    expect(client.unanswered).toBe(1);

    for (const id of dead) cluster.start(id);
    await cluster.untilReady();
    expect((await numbered).code).toBe('ok');
    expect(await plain.ask('3|wayne|hello')).toBe("message from mason has been delivered to wayne's mailbox");
    // ann and bob are from the previous test. The refused `late` is missing, and so is the message "lost".
    expect(await plain.ask('2')).toBe('Showing all accounts: ann,bob,wayne,mason,program');
    expect(await plain.askAll('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'program sends: numbered',
      'mason sends: hello',
    ]);

    await Promise.all(dead.map((id) => cluster.kill(id)));
    expect(await cluster.kill(survivor, 'SIGTERM'), 'it can be stopped all the same').toEqual({
      code: 0,
      signal: null,
    });
  });
});

describe('a node that restarts alone, and has applied nothing', () => {
  beforeAll(async () => {
    await cluster.killAll();
    cluster.start('n1');
    const { versions } = await until('n1 responds', () => cluster.status('n1'));
    expect(versions.behaviour).toBeLessThan(FLOOR);
  });

  it('refuses commands of users and operators, and does not present its empty chat', async () => {
    const plain = await cluster.connect('n1');
    for (const command of ['1|late', '2', '0|ann123'])
      expect(await plain.ask(command)).toMatch(/^The service is unavailable, nothing was done/);

    const read = await conclave.exits(2, cluster, 'users', 'list');
    const change = await conclave.exits(1, cluster, 'settings', 'openAccounts=nowhere');
    for (const { stderr } of [read, change]) expect(stderr).toContain('the node is still starting');
  });

  it('reports its settings to doctor', async () => {
    await conclave.report(cluster, 'doctor', '--bundle');
    const bundle = readFileSync(join(cluster.folder, 'conclave-bundle.txt'), 'utf8');
    expect(bundle).toMatch(/n1: settings[^]*"commandTimeoutMs": 500/);
  });

  it('accepts the link that conclave replay prints', async () => {
    const [link = ''] = /http\S+/.exec(await conclave(cluster, 'replay', '--link')) ?? [];
    expect((await fetch(link, { redirect: 'manual' })).status).toBe(303);
  });
});
