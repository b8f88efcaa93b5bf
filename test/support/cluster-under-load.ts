import { expect } from 'vitest';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import { RealCluster, type RealClusterOptions } from './real-cluster.ts';
import { NO_PROBLEMS, checkDelivery } from './delivery-check.ts';
import {
  NumberedSender,
  PlainSender,
  startUnderLoad,
  untilNextAcknowledged,
  whilePaused,
  type TestSender,
} from './senders.ts';
import { until } from './until.ts';

/** The two recipients. The listener is online throughout, and the sleeper is offline until the end. */
const [LISTENER, SLEEPER] = ['listener', 'sleeper'] as const;

interface Reader {
  readonly client: CommandClient;
  readonly received: PushedMessage[];
}

/**
 * A real cluster with two senders on each node, which keep sending messages to one online and one offline
 * recipient.
 */
export class ClusterUnderLoad {
  readonly cluster: RealCluster;
  readonly #numbered: readonly NumberedSender[];
  readonly #senders: readonly TestSender[];
  readonly #listener: Reader;
  #running: readonly Promise<void>[] = [];

  private constructor(cluster: RealCluster) {
    const recipients = [LISTENER, SLEEPER];
    this.cluster = cluster;
    this.#listener = this.#createReader('n2');
    this.#numbered = cluster.ids.map(
      (node) => new NumberedSender(`program-${node}`, recipients, cluster, node),
    );
    this.#senders = [
      ...this.#numbered,
      ...cluster.ids.map((node) => new PlainSender(`person-${node}`, recipients, cluster, node)),
    ];
  }

  /** Starts the cluster and the senders. */
  static async launch(options: RealClusterOptions = {}): Promise<ClusterUnderLoad> {
    const cluster = await RealCluster.launch({ limits: { mailboxMessages: 1_000_000 }, ...options });
    try {
      const load = new ClusterUnderLoad(cluster);
      await load.#begin();
      return load;
    } catch (error) {
      await cluster.remove();
      throw error;
    }
  }

  async #begin(): Promise<void> {
    await this.#listener.client.send(`1|${LISTENER}`);
    const setup = await this.cluster.connect('n1');
    await setup.ask(`1|${SLEEPER}`);
    setup.destroy();
    for (const sender of this.#senders) await (sender as NumberedSender | PlainSender).createAccount();
    this.#running = this.#senders.map((sender) => sender.run());
    await this.untilProgress();
  }

  /** Waits until a message that was sent after this call is acknowledged. */
  untilProgress(): Promise<void> {
    return untilNextAcknowledged(this.#senders);
  }

  /** Pauses all senders while `act` runs. */
  whilePaused(act: () => Promise<void>): Promise<void> {
    return whilePaused(this.#senders, act);
  }

  /** Starts a node. The senders pause while its program loads, and it then catches up under load. */
  start(id: string, program?: string): Promise<void> {
    return startUnderLoad(this.#senders, this.cluster, id, program);
  }

  /** Checks that all nodes have the same state hash at the same log index. */
  expectEqualStates(): Promise<void> {
    return this.whilePaused(async () => {
      expect(new Set(await this.cluster.hashesAtOneIndex()).size).toBe(1);
    });
  }

  /** Stops the senders, and checks that the recipients got every acknowledged message once and in order. */
  async expectNothingLost(): Promise<void> {
    for (const sender of this.#senders) sender.stop();
    await Promise.all(this.#running);
    const sleeper = this.#createReader('n2');
    await sleeper.client.send(`0|${SLEEPER}123`);
    for (const [name, { client, received }] of [
      [LISTENER, this.#listener],
      [SLEEPER, sleeper],
    ] as const) {
      const last = { to: name, text: `${name} may go 1000000` };
      await this.#numbered[0]?.send(last);
      await until(`${name} has read everything`, () => received.some(({ text }) => text === last.text));
      expect(checkDelivery(this.#senders, name, received)).toEqual(NO_PROBLEMS);
      await client.close();
    }
    await Promise.all(this.#numbered.map((sender) => sender.close()));
    expect(new Set(await this.cluster.hashesAtOneIndex()).size).toBe(1);
  }

  /** Stops the senders and removes the cluster, also after a failed test. */
  async remove(): Promise<void> {
    for (const sender of this.#senders) sender.stop();
    await Promise.all([this.#listener.client, ...this.#numbered].map((one) => one.close(0)));
    await this.cluster.remove();
  }

  #createReader(node: string): Reader {
    const received: PushedMessage[] = [];
    const client = createCommandClient({
      nodes: this.cluster.clientNodes(node),
      onMessage: (message) => received.push(message),
    });
    return { client, received };
  }
}
