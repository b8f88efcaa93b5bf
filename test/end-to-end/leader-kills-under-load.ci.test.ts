/*
 * Takes one leader after another down while six clients send messages, and compares what was acknowledged
 * with what arrived. A `NumberedSender` uses the client library, which retries and fails over. A
 * `PlainSender` acts like a user with `nc`.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import { randomRuns } from '../support/test-depth.ts';
import { DEATHS_BY_DEPTH, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { NO_PROBLEMS, checkDelivery } from '../support/delivery-check.ts';
import { NumberedSender, PlainSender, startUnderLoad, untilNextAcknowledged } from '../support/senders.ts';
import { until } from '../support/until.ts';

const ROUNDS = { killed: randomRuns(20), silent: 5 };
/** `listener` is online throughout. `sleeper` is offline until the end. */
const RECIPIENTS = ['listener', 'sleeper'] as const;

let clusterToRemove: RealCluster | undefined;
let listeners: Listener[] = [];

afterEach(async () => {
  await Promise.all(listeners.map(({ client }) => client.close(0)));
  listeners = [];
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

interface Listener {
  readonly client: CommandClient;
  readonly received: PushedMessage[];
}

/** Connects a client to a node, and collects the messages that are pushed to it. */
function listen(cluster: RealCluster, node: string): Listener {
  const received: PushedMessage[] = [];
  const client = createCommandClient({
    nodes: cluster.clientNodes(node),
    beats: true,
    onMessage: (message) => received.push(message),
  });
  listeners.push({ client, received });
  return { client, received };
}

describe('the death of the leader under load', () => {
  it.each(DEATHS_BY_DEPTH)('loses, duplicates and reorders no acknowledged message: %s', async (death) => {
    const cluster = await RealCluster.launch({ limits: { mailboxMessages: 1_000_000 } });
    clusterToRemove = cluster;
    const listener = listen(cluster, 'n2');
    await listener.client.send('1|listener');
    const setup = await cluster.connect('n1');
    await setup.ask('1|sleeper');
    setup.destroy();

    const numbered = cluster.ids.map(
      (node) => new NumberedSender(`program-${node}`, RECIPIENTS, cluster, node),
    );
    const plain = cluster.ids.map((node) => new PlainSender(`person-${node}`, RECIPIENTS, cluster, node));
    const senders = [...numbered, ...plain];
    for (const sender of senders) await sender.createAccount();
    const running = senders.map((sender) => sender.run());
    await until('every sender has reached every recipient', () =>
      senders.every(({ outcomes }) =>
        RECIPIENTS.every((name) => outcomes.acknowledged.some(({ to }) => to === name)),
      ),
    );

    for (let kill = 1; kill <= ROUNDS[death]; kill += 1) {
      const leader = await cluster.leader();
      await takeDown(cluster, leader, death);
      await untilNextAcknowledged(senders);
      if (death === 'silent') {
        // The library's clients must move by themselves. A plain one waits until its connection ends.
        for (const sender of numbered) await untilNextAcknowledged([sender]);
        await cluster.kill(leader);
      }
      await startUnderLoad(senders, cluster, leader);
      await cluster.untilNodeReady(leader);
    }

    for (const sender of senders) sender.stop();
    await Promise.all(running);

    const sleeper = listen(cluster, 'n3');
    await sleeper.client.send('0|sleeper123');
    for (const [name, { received }] of [
      ['listener', listener],
      ['sleeper', sleeper],
    ] as const) {
      // A final message marks the end. Texts must end in a rising sequence number, hence the large one.
      const last = { to: name, text: `${name} may go 1000000` };
      await numbered[0]?.send(last);
      await until(`${name} has read everything`, () => received.some(({ text }) => text === last.text));
      expect(checkDelivery(senders, name, received)).toEqual(NO_PROBLEMS);
      // Every sender got messages through, so the check above covered all of them.
      expect(new Set(received.map(({ from }) => from))).toEqual(
        new Set(senders.map((sender) => sender.name)),
      );
    }

    await Promise.all(numbered.map((sender) => sender.close()));
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });
});
