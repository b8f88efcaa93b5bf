/*
 * The limit `peers`, for the connections that have greeted a node. Members and other nodes connect, connect
 * again, attach connections for heartbeats, and leave. `TEST_SEED` selects other runs.
 */

import { once } from 'node:events';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { Address } from '../../src/config/address.ts';
import { encodeFrames, encodeOpening } from '../../src/transport/peers/protocol.ts';
import { until } from '../support/until.ts';
import { greetingOf } from '../transport/peers/greetings.ts';
import { Endpoint, RawClient } from '../transport/peers/link-harness.ts';

const NEVER_MS = 3_600_000;
const TIMEOUTS = { openingMs: NEVER_MS, unreadMs: NEVER_MS, receiptMs: NEVER_MS };
const MEMBERS = ['n2', 'n3'];
const MAX_NON_MEMBERS = 32;

/** One peer's current connections. */
interface Peer {
  readonly main: RawClient;
  readonly token: string;
  heartbeats?: RawClient;
}

/** Plays the peers of one node, and knows which of their connections must be open. */
class Peers {
  /** In the order in which they first connected. */
  readonly connected = new Map<string, Peer>();
  evictedCount = 0;
  readonly #clients: RawClient[] = [];
  readonly #node: Endpoint;
  readonly #address: Address;

  constructor(node: Endpoint, address: Address) {
    this.#node = node;
    this.#address = address;
  }

  async greet(name: string): Promise<void> {
    const main = this.#open({ kind: 'greeting', greeting: greetingOf(name, 'n1') });
    const [answer] = await once(main.socket, 'data');
    const [, token = ''] = /"heartbeatToken":"(\w+)"/.exec(String(answer)) ?? [];
    this.connected.set(name, { main, token });

    const nonMembers = [...this.connected.keys()].filter((it) => !MEMBERS.includes(it));
    if (nonMembers.length <= MAX_NON_MEMBERS) return;
    this.connected.delete(nonMembers[0]!);
    this.evictedCount += 1;
  }

  async attach(name: string): Promise<void> {
    const peer = this.connected.get(name);
    if (peer === undefined) return;

    // The node does not answer such a connection, but passes on its frames.
    const count = this.#node.batches.length;
    peer.heartbeats = this.#open({ kind: 'heartbeats', from: nodeId(name), token: peer.token });
    peer.heartbeats.socket.write(encodeFrames([Buffer.from('!')]));
    await this.#node.until(() => this.#node.batches.length > count);
  }

  leave(name: string): void {
    this.connected.get(name)?.main.socket.destroy();
    this.connected.delete(name);
  }

  /** Waits until exactly the current connections are open, and the meter agrees. */
  async check(): Promise<void> {
    const current = [...this.connected.values()].flatMap(({ main, heartbeats }) =>
      [main, heartbeats ?? []].flat(),
    );
    const meter = () => this.#node.links!.meters.admitted;
    const open = () => this.#clients.filter(({ socket }) => !socket.destroyed);
    expect(meter().open).toBeLessThanOrEqual(meter().limit);
    expect(meter().dropped).toBe(this.evictedCount);

    await until('the other connections are closed', () => open().every((it) => current.includes(it)));
    await until('closed connections no longer count', () => meter().open <= current.length);
    expect([open().length, meter().open]).toEqual([current.length, current.length]);
  }

  #open(opening: Parameters<typeof encodeOpening>[0]): RawClient {
    const client = new RawClient(this.#address);
    this.#clients.push(client);
    client.socket.write(encodeFrames([encodeOpening(opening)]));
    return client;
  }
}

describe('the connections of peers', () => {
  it('each count once, and members keep theirs while other nodes exceed the limit', async () => {
    const steps = fc.array(
      fc.tuple(fc.constantFrom('greet', 'attach', 'leave'), fc.constantFrom(...MEMBERS, 'x0', 'x1')),
      { minLength: 6, maxLength: 12 },
    );

    const property = fc.property(steps, async (plan) => {
      // The node does not dial its members, because it has no address for them.
      const node = new Endpoint('n1');
      const members = MEMBERS.map((name) => ({ id: nodeId(name), address: '' }));
      const timeouts = { ...TIMEOUTS, stalledMs: Infinity };
      const peers = new Peers(node, await node.open({}, { peers: members, timeouts }));

      try {
        // The plan begins and ends with peers that have all their connections, and have replaced one.
        const connectAll = [...MEMBERS, 'x0'].flatMap((name) =>
          (['greet', 'attach', 'attach'] as const).map((action) => [action, name] as const),
        );
        for (const [action, name] of [...connectAll, ...plan, ...connectAll]) {
          await peers[action](name);
          await peers.check();
        }

        for (let flooder = 0; flooder <= MAX_NON_MEMBERS; flooder += 1) await peers.greet(`y${flooder}`);
        await peers.check();
        expect(peers.evictedCount).toBeGreaterThan(0);
      } finally {
        await node.close();
      }
    });

    await fc.assert(property, { numRuns: 12, endOnFailure: true });
  });
});
