/*
 * `--dry-run` of `users purge`, `users delete` and `users delete-messages`, on a real node. Most tests run
 * the real command afterwards, and compare what it did with the prediction.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;
let bob: LineClient;
let userCount = 0;

async function request(user: LineClient, ...lines: readonly string[]): Promise<string> {
  let reply = '';
  for (const line of lines) {
    reply = String(await user.askAll(`#q|${line}`));
    expect(reply, line).toContain('#q|ok');
  }
  return reply;
}

/**
 * Creates a user with rooms named after them. They have written 109 messages, and their webhook 1. They are
 * the last member of all rooms except `shared`.
 */
async function userWithRooms(): Promise<string> {
  const name = `user${++userCount}`;
  const user = await cluster.connect('n1');
  const rooms = ['own', 'long', 'others', 'hooked', 'shared'].map((room) => `#${name}-${room}`);
  const [, long, others, hooked, shared] = rooms;

  await request(user, `1|${name}`, `create|#${name}-empty`);
  for (const room of rooms) await request(user, `create|${room}`, `3|${room}|hello`);
  await request(user, ...Array.from({ length: 104 }, (_, i) => `3|${long}|note ${i}`));
  await request(bob, `join|${others}`, `3|${others}|from bob`, `leave|${others}`, `join|${shared}`);

  // A purge removes the reaction, but not its message.
  await request(bob, `3|${shared}|from bob`);
  const [, id] = /\+\|(\d+)\|[^,]*from bob/.exec(await request(user, `history|${shared}`)) ?? [];
  await request(user, `react|${id}|👍`, `hook|${hooked}|${name}-ci|the-code-of-the-webhook-${name}`);
  const url = `http://${formatAddress(cluster.node('n1').http)}/hooks/the-code-of-the-webhook-${name}`;
  expect((await fetch(url, { method: 'POST', body: 'built' })).status).toBe(200);
  return name;
}

/** All that an operator can see of the accounts, rooms and messages. */
const everything = async (): Promise<readonly unknown[]> => [
  (await cluster.status('n1'))?.messages,
  await conclave.quietly(cluster, 'audit', 'list'),
  await conclave.quietly(cluster, 'rooms', 'list'),
  await conclave.quietly(cluster, 'webhooks', 'list'),
  (await conclave.quietly(cluster, 'users', 'list')).match(/^\w+|banned/gm),
];

const PHRASES = { stays: 'would stay', abandoned: 'would be kept', deleted: 'would be deleted' };

async function phraseFor(room: string): Promise<string> {
  if ((await conclave.quietly(cluster, 'rooms', 'list')).includes(room)) return PHRASES.stays;
  return (await conclave.quietly(cluster, 'rooms', 'list', '--abandoned')).includes(room)
    ? PHRASES.abandoned
    : PHRASES.deleted;
}

describe.each(['delete-oldest', 'refuse'])('a dry run with whenFull=%s', (whenFull) => {
  beforeAll(async () => {
    cluster = await RealCluster.launch({ nodes: 1, limits: { whenFull } });
    await cluster.untilNewestRules();
    await until('the mode is set', async () => (await cluster.status('n1'))?.whenFull === whenFull);
    bob = await cluster.connect('n1');
    await request(bob, '1|bob');
  });
  afterAll(() => cluster?.remove());

  it.each([
    ['delete', 109],
    ['delete --with-messages', 109],
    ['delete-messages', 109],
    ['delete-messages --in NAME-own', 1],
    ['delete-messages --since 2999-01-01', 0],
    ['purge', 110],
    ['purge --since 2020-01-01', 110],
  ])('of users %s changes nothing, and predicts the count and the rooms', async (command, count) => {
    const name = await userWithRooms();
    const args = ['users', ...command.replace('NAME', name).split(' '), name];
    const before = await everything();

    const preview = await conclave.quietly(cluster, ...args, '--dry-run');
    expect(await everything()).toEqual(before);
    expect(preview).toMatch(new RegExp(` ${count} messages? from ${name}`));
    expect(preview).toContain(`#${name}-others (2 messages)`);
    expect(preview).not.toContain('-shared');

    const reply = await conclave.quietly(cluster, ...args);
    if (command !== 'delete' && count > 0) expect(reply).toContain(`Deleted ${count} message`);
    for (const room of ['empty', 'own', 'long', 'others', 'hooked'].map((it) => `#${name}-${it}`))
      expect(preview).toMatch(new RegExp(`${room} \\(.*\\) ${await phraseFor(room)}`));
  });

  it("of the purge of a webhook's creator names the purge of its bot, which counts only the posts", async () => {
    const name = await userWithRooms();

    const advice = `users purge ${name}-ci-bot --dry-run`;
    expect(await conclave.quietly(cluster, 'users', 'purge', name, '--dry-run')).toContain(advice);
    expect(await conclave.quietly(cluster, ...advice.split(' '))).toMatch(
      /^Would delete 1 message .*\n.*saved messages.*\n.*not the last member/,
    );
  });

  it("of a bot's deletion reports that its webhook stops, which a purge leaves working", async () => {
    const bot = `${await userWithRooms()}-ci-bot`;

    expect(await conclave.quietly(cluster, 'users', 'delete', bot, '--dry-run')).toContain(
      'webhook would stop working',
    );
    expect(await conclave.quietly(cluster, 'users', 'purge', bot)).toContain('That webhook still works');
  });

  it('finds a deleted account for a purge, and refuses what the real command refuses', async () => {
    const name = await userWithRooms();
    await conclave.quietly(cluster, 'users', 'delete', name);
    expect(await conclave.quietly(cluster, 'users', 'purge', name, '--dry-run')).toMatch(
      /^Would delete \d+ message/,
    );
    await request(await cluster.connect('n1'), `1|${name}`);

    for (const command of [
      `purge ${name}`,
      'purge nobody',
      'delete nobody',
      'delete-messages bob --in nowhere',
      'delete-messages bob --since yesterday',
    ]) {
      const args = ['users', ...command.split(' ')];
      const { code, stderr } = await conclave.attempt(cluster, ...args, '--dry-run');
      expect([code, stderr], command).toEqual([1, (await conclave.exits(1, cluster, ...args)).stderr]);
    }
  });
});
