/// <reference lib="esnext.disposable" preserve="true" />
import { nodeId } from '../../base/ordered-log.ts';
import type { Random } from '../core/random.ts';
import type { PeerNetworkListener } from '../driver/peers.ts';
import type { ReplicaNetwork } from '../library/replica-options.ts';
import type { TestClock } from './test-clock.ts';

const DIAL_EVERY_MS = 20;
const CHANCE_STEPS = 1_000_000;

/** One process's endpoint in the network. */
interface Port {
  readonly listener: PeerNetworkListener;
  /** The connected endpoints, by node name. */
  readonly peers: Map<string, Port>;
}

/** An in-memory network with configurable loss, delay, duplication and reordering of frames. */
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
  readonly #ports = new Map<string, Port>();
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

  /** Ends partitions, loss and duplication. */
  heal(): void {
    this.reaches = () => true;
    this.loss = 0;
    this.duplication = 0;
  }

  /** Creates the `network` option of a node's replica. Only `TestCluster` calls it. */
  attach(id: string, listener: PeerNetworkListener): ReplicaNetwork {
    const port: Port = { listener, peers: new Map() };
    this.#ports.set(id, port);
    return {
      send: (to, frames) => {
        for (const frame of frames) this.#send(id, port, to, frame);
      },
      setPeers: () => undefined,
      [Symbol.asyncDispose]: async () => this.#detach(id, port),
    };
  }

  #send(from: string, port: Port, to: string, frame: Uint8Array): void {
    const peer = port.peers.get(to);
    if (peer === undefined || this.#happens(this.loss)) return;
    for (let copies = this.#happens(this.duplication) ? 2 : 1; copies > 0; copies -= 1)
      this.#clock.after(this.delayMs + this.#random.below(Math.floor(this.jitterMs) + 1), () => {
        if (port.peers.get(to) === peer && this.reaches(from, to))
          peer.listener.received(nodeId(from), [frame]);
      });
  }

  #happens(chance: number): boolean {
    return this.#random.below(CHANCE_STEPS) < chance * CHANCE_STEPS;
  }

  #detach(id: string, port: Port): void {
    if (this.#ports.get(id) === port) this.#ports.delete(id);
    port.peers.clear();
    for (const { listener, peers } of this.#ports.values())
      if (peers.get(id) === port && peers.delete(id)) listener.disconnected(nodeId(id), 'its process ended');
  }

  /**
   * Periodically connects all nodes that can reach each other, with the same exchange of greetings as the
   * real network.
   */
  #dial(): void {
    this.#clock.after(DIAL_EVERY_MS, () => this.#dial());
    for (const [from, port] of this.#ports)
      for (const [to, peer] of this.#ports) {
        if (port === peer || port.peers.has(to) || !this.reaches(from, to) || !this.reaches(to, from))
          continue;
        const greeting = port.listener.greetingFor(nodeId(to));
        const answer = peer.listener.greetingFor(nodeId(from));
        const admission = peer.listener.admit(greeting);
        if (admission.kind === 'refused') port.listener.refused(nodeId(to), admission.why);
        else if (port.listener.admit(answer).kind === 'admitted') {
          port.peers.set(to, peer);
          peer.listener.accepted(nodeId(from), greeting);
          port.listener.connected(nodeId(to), answer);
        }
      }
  }
}
