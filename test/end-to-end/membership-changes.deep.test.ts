/*
 * Adds, removes and replaces nodes of a running cluster. An `ExtraNode` is a process that the cluster's
 * configuration file does not list.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { createCommandClient } from '../../src/client/create-client.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import { conclave } from '../support/conclave.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { NO_PROBLEMS, checkDelivery } from '../support/delivery-check.ts';
import { NumberedSender, untilNextAcknowledged } from '../support/senders.ts';
import { until } from '../support/until.ts';

/** Shared by all tests. The last one replaces n3 with n5. */
let cluster: RealCluster;
let n4: ExtraNode;
/** The replacement needs a new ID, because n4 has been a member before. */
let n5: ExtraNode;

beforeAll(async () => {
  cluster = await RealCluster.launch({ limits: { mailboxMessages: 1_000_000 } });
  n4 = await ExtraNode.prepare(cluster, 'n4');
  n5 = await ExtraNode.prepare(cluster, 'n5');
});

afterAll(async () => {
  await Promise.all([n4?.kill(), n5?.kill()]);
  await cluster?.remove();
});

describe('joining and removing a node', () => {
  it('copies the state to the new node, promotes it, notifies clients, and survives a restart', async () => {
    const user = await cluster.connect('n1');
    await user.ask('1|wayne');
    // A client that has sent `hello` is told when the list of nodes changes.
    const client = await cluster.connect('n2');
    await client.ask('hello|Zk3nq8w1RtY5uIoP7aSdF2|1');

    n4.start('--join', formatAddress(cluster.node('n2').http), ...n4.addresses);
    await n4.untilMember('voter');
    const notice = await client.nextLine();
    expect(notice).toContain(`n4 ${formatAddress(n4.client)}`);

    const listed = await conclave.exits(0, cluster, 'members');
    expect(listed.stdout).toMatch(/^n4 +voter +voting /m);
    expect(await conclave(cluster, 'members', 'list')).toMatch(/^n4 +voter +voting /m);
    // The configuration file does not list n4, so `status` suggests adding it.
    const status = await conclave.exits(0, cluster, 'status');
    expect(status.stdout).toContain('n4 (');
    expect(status.stdout).toContain('is out of date: add n4 (');

    // n4 restarts without --join, and still has wayne's account.
    await n4.kill();
    n4.start();
    await n4.untilMember('voter');
    expect((await n4.status())?.accounts).toBe(1);

    const removed = await conclave.attempt(cluster, 'members', 'remove', 'n4');
    expect([removed.code, removed.stderr]).toEqual([0, '']);
    await until('n1 lists three members', async () => (await cluster.status('n1'))?.members.length === 3);
    await n4.kill();
  });

  it('explains an unknown or invalid node ID, and an unreachable --join address', async () => {
    const unknown = await conclave.attempt(cluster, 'members', 'remove', 'n9');
    expect([unknown.code, unknown.stdout]).toEqual([1, '']);
    expect(unknown.stderr).toContain('n9 is not a member of this cluster');

    const invalidId = await conclave.exits(2, cluster, 'members', 'remove', 'N 9');
    expect(invalidId.stderr).toContain('invalid node id "N 9"');

    // n4 was stopped in the previous test, so nothing listens at its address.
    const unreachable = await conclave.exits(1, cluster, 'node', 'n4', '--join', formatAddress(n4.http));
    expect(unreachable.stderr).toContain(`--join ${formatAddress(n4.http)}: `);

    const unconfigured = await conclave.exits(2, cluster, 'node', 'n9');
    expect(unconfigured.stderr).toContain('To add a new node, pass --join');
  });
});

describe('replacing a node under load', () => {
  it('removes the old node once the new one votes, and loses or duplicates no message', async () => {
    const setup = await cluster.connect('n1');
    await setup.ask('1|sleeper');
    // The account goes offline, so its messages wait in its mailbox.
    await setup.ask('bye');
    await setup.closed;
    const senders = ['n1', 'n2'].map(
      (node) => new NumberedSender(`program-${node}`, ['sleeper'], cluster, node),
    );
    for (const sender of senders) await sender.createAccount();
    const running = senders.map((sender) => sender.run());
    await untilNextAcknowledged(senders);

    await cluster.kill('n3');
    const replaced = await conclave.attempt(cluster, 'members', 'replace', 'n3', 'n5', ...n5.addresses);
    expect([replaced.code, replaced.stderr]).toEqual([0, '']);
    // No address flags are needed, because `members replace` has stored them.
    n5.start('--join', formatAddress(cluster.node('n1').http));
    await n5.untilMember('voter');
    await until('n3 is no longer a member', async () => {
      const { members = [] } = (await n5.status()) ?? {};
      return members.length === 3 && members.every(({ id }) => id !== 'n3');
    });
    await untilNextAcknowledged(senders);
    for (const sender of senders) sender.stop();
    await Promise.all(running);

    const received: PushedMessage[] = [];
    const recipient = createCommandClient({
      nodes: [{ id: 'n5', ...n5.client }],
      onMessage: (message) => received.push(message),
    });
    await recipient.send('0|sleeper123');
    const sent = senders.reduce((sum, { outcomes }) => sum + outcomes.acknowledged.length, 0);
    await until('all messages have arrived', () => received.length >= sent);
    // No message is lost, duplicated, invented or out of order.
    expect(checkDelivery(senders, 'sleeper', received)).toEqual(NO_PROBLEMS);
    await recipient.close();
    await Promise.all(senders.map((sender) => sender.close()));
  });
});
