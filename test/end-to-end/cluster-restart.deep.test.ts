/* Stops or kills all three nodes, restarts them, and checks that the chat's data is still there. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

/**
 * Creates accounts and undelivered messages through all three nodes. `suffix` keeps each test's names unique.
 */
async function createData(suffix: string): Promise<void> {
  const [wayne, mason, eve] = [`wayne-${suffix}`, `mason-${suffix}`, `eve-${suffix}`];
  const [one, two, three] = [
    await cluster.connect('n1'),
    await cluster.connect('n2'),
    await cluster.connect('n3'),
  ];
  const storedReply = (from: string) => `message from ${from} has been delivered to ${wayne}'s mailbox`;
  await one.ask(`1|${wayne}`);
  await one.ask('bye');
  await two.ask(`1|${mason}|a secret`);
  await three.ask(`1|${eve}`);
  expect(await two.ask(`3|${wayne}|one`)).toBe(storedReply(mason));
  expect(await three.ask(`3|${wayne}|two | with a bar`)).toBe(storedReply(eve));
  expect(await two.ask(`3|${wayne}|three ☃`)).toBe(storedReply(mason));
  expect(await three.ask(`5|${eve}123`)).toBe('Your account has been deleted');
}

/** Checks that everything from `createData` is there, and that all nodes have the same state. */
async function expectData(suffix: string): Promise<void> {
  const [wayne, mason] = [`wayne-${suffix}`, `mason-${suffix}`];
  const client = await cluster.connect('n3');
  expect(await client.ask(`2|.*-${suffix}`)).toBe(`Account matched: ${wayne},${mason}`);
  expect(await client.ask(`0|${mason}123|not it`)).toContain('is not recognized in the system');
  expect(await client.ask(`0|${mason}123|a secret`)).toBe(`user : ${mason} is now logged in`);
  expect(await client.ask(`4|${mason}123`)).toBe('No new messages');
  // wayne's account has no password, so anyone may read its mailbox.
  expect(await client.ask(`4|${wayne}123`)).toBe(`undelivered message for user ID ${wayne}123: `);
  expect([await client.nextLine(), await client.nextLine(), await client.nextLine()]).toEqual([
    `${mason} sends: one`,
    `eve-${suffix} sends: two | with a bar`,
    `${mason} sends: three ☃`,
  ]);
  expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
}

describe('a restart of the whole cluster', () => {
  it('keeps accounts, mailboxes and messages after a clean stop', async () => {
    await createData('stopped');
    expect(await cluster.killAll('SIGTERM')).toEqual(cluster.ids.map(() => ({ code: 0, signal: null })));
    cluster.startAll();
    await cluster.untilReady();
    await expectData('stopped');
  });

  it('keeps the data after all nodes are killed at once', async () => {
    await createData('killed');
    await cluster.killAll('SIGKILL');
    cluster.startAll();
    await cluster.untilReady();
    await expectData('killed');
  });

  it('serves the data with two nodes, and the third catches up later', async () => {
    await createData('two');
    await cluster.killAll('SIGKILL');
    cluster.start('n2');
    cluster.start('n3');
    await cluster.untilReady();
    const early = await cluster.connect('n2');
    expect(await early.ask('2|.*-two')).toBe('Account matched: wayne-two,mason-two');
    cluster.start('n1');
    await cluster.untilReady();
    await expectData('two');
  });
});
