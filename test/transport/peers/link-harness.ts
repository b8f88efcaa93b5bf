import { connect, type Socket } from 'node:net';
import { formatAddress, type Address } from '../../../src/config/address.ts';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import type { Greeting, PeerAddress, PeerNetworkListener } from '../../../src/raft/driver/peers.ts';
import {
  PeerLinks,
  type PeerLinkEvent,
  type PeerLinksOptions,
} from '../../../src/transport/peers/peer-links.ts';
import { greetingOf } from './greetings.ts';

/**
 * One node's `PeerLinks` under test. Records every listener call and link event, and lets a test wait for
 * them.
 */
export class Endpoint implements PeerNetworkListener {
  readonly id: NodeId;
  /**
   * One line for each listener call, such as `connected n2 ab`. `ab` is the start of the peer's folder ID.
   */
  readonly calls: string[] = [];
  readonly events: PeerLinkEvent[] = [];
  /** One array for each call of `received`. */
  readonly batches: string[][] = [];
  admission: ReturnType<PeerNetworkListener['admit']> = { kind: 'admitted' };
  /** The address that it advertises in its greeting. */
  address: string | null = null;
  links: PeerLinks | null = null;
  #waiters: (() => void)[] = [];

  /** The peers from which a partial frame has arrived. */
  readonly unfinished = new Set<NodeId>();

  constructor(id: string) {
    this.id = nodeId(id);
  }

  arriving(from: NodeId): void {
    this.unfinished.add(from);
  }

  /** Texts that start with `!` are urgent. */
  mayOvertake(frame: Uint8Array): boolean {
    return frame[0] === '!'.codePointAt(0);
  }

  /** Opens the links to these peers, and returns the address on which this node listens. */
  async open(
    peers: Readonly<Record<string, Address>>,
    { listenHosts, ...changes }: Partial<PeerLinksOptions> & { listenHosts?: readonly string[] } = {},
  ): Promise<Address> {
    const links = new PeerLinks({
      self: this.id,
      listenOn: { host: '127.0.0.1', port: 0 },
      peers: peersOf(peers),
      versions: { lowest: 1, highest: 1 },
      listener: this,
      maxFrameBytes: 1_048_576,
      maxQueueBytes: 1_048_576,
      observe: (event) => {
        this.events.push(event);
        this.#wake();
      },
      ...changes,
    });
    await links.open(listenHosts);
    this.links = links;
    return links.address;
  }

  async close(): Promise<void> {
    await this.links?.close();
    this.links = null;
  }

  setPeers(peers: Readonly<Record<string, Address>>): void {
    this.links?.setPeers(peersOf(peers));
  }

  send(to: string, ...texts: string[]): void {
    this.links?.send(
      nodeId(to),
      texts.map((text) => Buffer.from(text)),
    );
  }

  /** Everything received so far, in order. */
  get texts(): string[] {
    return this.batches.flat();
  }

  /** Resolves once the condition holds. It is checked after every listener call and link event. */
  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (condition()) resolve();
        else this.#waiters.push(check);
      };
      check();
    });
  }

  untilCall(line: string): Promise<void> {
    return this.until(() => this.calls.includes(line));
  }

  untilEvent(kind: PeerLinkEvent['kind']): Promise<void> {
    return this.until(() => this.events.some((event) => event.kind === kind));
  }

  greetingFor(peer: NodeId): Greeting {
    return { ...greetingOf(this.id, peer), address: this.address };
  }

  admit(): ReturnType<PeerNetworkListener['admit']> {
    return this.admission;
  }

  connected(peer: NodeId, greeting: Greeting): void {
    this.calls.push(`connected ${peer} ${greeting.folderId.slice(0, 2)}`);
    this.#wake();
  }

  disconnected(peer: NodeId, why: string): void {
    this.calls.push(`disconnected ${peer}: ${why}`);
    this.#wake();
  }

  accepted(peer: NodeId, greeting: Greeting): void {
    this.calls.push(`accepted ${peer} ${greeting.folderId.slice(0, 2)}`);
    this.#wake();
  }

  unreachable(peer: NodeId): void {
    this.calls.push(`unreachable ${peer}`);
    this.#wake();
  }

  refused(peer: NodeId, why: string): void {
    this.calls.push(`refused by ${peer}: ${why}`);
    this.#wake();
  }

  received(from: NodeId, frames: readonly Uint8Array[]): void {
    this.batches.push(frames.map((frame) => Buffer.from(frame).toString()));
    this.calls.push(`received from ${from}`);
    this.#wake();
  }

  #wake(): void {
    for (const waiter of this.#waiters.splice(0)) waiter();
  }
}

function peersOf(peers: Readonly<Record<string, Address>>): readonly PeerAddress[] {
  return Object.entries(peers).map(([name, address]) => ({
    id: nodeId(name),
    address: formatAddress(address),
  }));
}

/** A raw TCP client. `ended` resolves with all received bytes when the connection closes. */
export class RawClient {
  readonly socket: Socket;
  readonly ended: Promise<Buffer>;

  constructor(address: Address) {
    const parts: Buffer[] = [];
    this.socket = connect(address.port, address.host);
    this.ended = new Promise((resolve) => {
      this.socket
        .on('data', (part: Buffer) => parts.push(part))
        .on('error', () => undefined)
        .on('close', () => resolve(Buffer.concat(parts)));
    });
  }
}
