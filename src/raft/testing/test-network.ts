/// <reference lib="esnext.disposable" preserve="true" />
import { nodeId } from '../../base/ordered-log.ts';
import type { Random } from '../core/random.ts';
import type { PeerNetworkListener } from '../driver/peers.ts';
import type { ReplicaNetwork } from '../library/replica-options.ts';
import type { TestClock } from './test-clock.ts';

const DIAL_EVERY_MS = 20;
/** The resolution of probabilities, because the generator draws only integers. */
const CHANCE_STEPS = 1_000_000;

/** One process's endpoint in the network. */
interface Endpoint {
  readonly listener: PeerNetworkListener;
  /** The connected endpoints, by node name. */
  readonly peers: Map<string, Endpoint>;
}

/**
 * The in-memory network of a `TestCluster`, with configurable loss, delay, duplication and reordering of
 * frames (messages between nodes).
 */
export class TestNetwork {
  /** The chance that a frame is lost, from 0 to 1. */
  loss = 0;
  /** The chance that a frame arrives twice. */
  duplication = 0;
  /** Each frame takes this long, plus a random part of `jitterMs`, which reorders frames. */
  delayMs = 1;
  jitterMs = 0;
  /** Whether frames get from one node to another. Replace it for partitions of any shape. */
  reaches: (from: string, to: string) => boolean = () => true;
  readonly #endpoints = new Map<string, Endpoint>();
  readonly #clock: TestClock;
  readonly #random: Random;

  constructor(clock: TestClock, random: Random) {
    this.#clock = clock;
    this.#random = random;
    this.#dial();
  }

  /** Cuts these nodes off from all others. They still reach each other. */
  isolate(...ids: readonly string[]): void {
    this.reaches = (from, to) => ids.includes(from) === ids.includes(to);
  }

  /** Ends partitions. Also sets `loss` and `duplication` to 0, unless `onlyPartitions` is true. */
  heal(options?: { readonly onlyPartitions?: boolean }): void {
    this.reaches = () => true;
    if (options?.onlyPartitions === true) return;
    this.loss = 0;
    this.duplication = 0;
  }

  /** Creates the `network` option of a node's replica. Only `TestCluster` calls it. */
  attach(id: string, listener: PeerNetworkListener): ReplicaNetwork {
    const own: Endpoint = { listener, peers: new Map() };
    this.#endpoints.set(id, own);
    return {
      send: (to, frames) => {
        for (const frame of frames) this.#send(id, own, to, frame);
      },
      setPeers: () => undefined,
      [Symbol.asyncDispose]: async () => this.#detach(id, own),
    };
  }

  #send(from: string, own: Endpoint, to: string, frame: Uint8Array): void {
    const peer = own.peers.get(to);
    if (peer === undefined || this.#happens(this.loss)) return;

    const copies = this.#happens(this.duplication) ? 2 : 1;
    for (let copy = 0; copy < copies; copy += 1) {
      const delayMs = this.delayMs + this.#random.below(Math.floor(this.jitterMs) + 1);
      this.#clock.after(delayMs, () => {
        // The frame is lost if its connection has ended, or a partition has begun, while it was on its way.
        const isDeliverable = own.peers.get(to) === peer && this.reaches(from, to);
        if (isDeliverable) peer.listener.received(nodeId(from), [frame]);
      });
    }
  }

  #happens(chance: number): boolean {
    return this.#random.below(CHANCE_STEPS) < chance * CHANCE_STEPS;
  }

  /** Ends a process's connections. A newer process may already be attached under the same name. */
  #detach(id: string, own: Endpoint): void {
    if (this.#endpoints.get(id) === own) this.#endpoints.delete(id);
    own.peers.clear();

    for (const { listener, peers } of this.#endpoints.values()) {
      if (peers.get(id) !== own) continue;
      peers.delete(id);
      listener.disconnected(nodeId(id), 'its process ended');
    }
  }

  /** Periodically connects all nodes that can reach each other. */
  #dial(): void {
    this.#clock.after(DIAL_EVERY_MS, () => this.#dial());

    for (const [from, own] of this.#endpoints)
      for (const [to, peer] of this.#endpoints) {
        if (own === peer || own.peers.has(to)) continue;
        if (this.reaches(from, to) && this.reaches(to, from)) this.#connect(from, own, to, peer);
      }
  }

  /**
   * Opens the connection that carries frames from `own` to `peer`. As on the real network, they exchange
   * greetings (handshakes), and each must admit the other.
   */
  #connect(from: string, own: Endpoint, to: string, peer: Endpoint): void {
    const greeting = own.listener.greetingFor(nodeId(to));
    const answer = peer.listener.greetingFor(nodeId(from));

    const admission = peer.listener.admit(greeting);
    if (admission.kind === 'refused') {
      own.listener.refused(nodeId(to), admission.why);
      return;
    }
    if (own.listener.admit(answer).kind !== 'admitted') return;

    own.peers.set(to, peer);
    peer.listener.accepted(nodeId(from), greeting);
    own.listener.connected(nodeId(to), answer);
  }
}
