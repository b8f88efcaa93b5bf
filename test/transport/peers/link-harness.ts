import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { formatAddress, type Address } from '../../../src/config/address.ts';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import type { Greeting, PeerAddress, PeerNetworkListener } from '../../../src/raft/driver/peers.ts';
import { newSecret, peerKey } from '../../../src/secrets/cluster-keys.ts';
import {
  PeerLinks,
  type PeerLinkEvent,
  type PeerLinksOptions,
} from '../../../src/transport/peers/peer-links.ts';
import { encodeFrames, encodeOpening } from '../../../src/transport/peers/protocol.ts';
import { within } from '../../support/until.ts';
import { greetingOf } from './greetings.ts';

/** An address where nothing listens. A node that has it for a peer cannot dial that peer. */
export const CLOSED_PORT: Address = { host: '127.0.0.1', port: 9 };
/** The credentials of a cluster with a secret. */
export const KEY = [{ kind: 'proved', key: peerKey(newSecret()) }] as const;
export const NEVER_MS = 3_600_000;

/** Creates an endpoint that is closed after the test. */
export function endpoint(id: string): Endpoint {
  const end = new Endpoint(id);
  onTestFinished(() => end.close());
  return end;
}

/** The first frame of a connection. `folder` is the start of the sender's folder ID. */
export function opening(from: string, to: string, folder = 'ab'): Uint8Array {
  const greeting = { ...greetingOf(from, to), folderId: folder.repeat(16) };
  return encodeFrames([encodeOpening({ kind: 'greeting', greeting })]);
}

/** Runs a TCP server during the test. Returns its address and the list of connections that it accepts. */
export async function serve(accept: (socket: Socket) => void) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    accept(socket);
  });
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { at: { host: '127.0.0.1', port: (server.address() as AddressInfo).port }, sockets, server };
}

/** Runs a proxy to `to`, which records what the dialling side sends. A paused socket forwards nothing. */
export async function proxyTo(to: Address) {
  const recorded: Buffer[] = [];
  const server = await serve((near) => {
    const far = connect(to.port, to.host).on('error', () => undefined);
    near.on('data', (bytes: Buffer) => recorded.push(bytes));
    near.on('data', (bytes) => far.write(bytes)).on('close', () => far.destroy());
    far.on('close', () => near.end()).pipe(near);
  });
  return { ...server, recorded };
}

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
  /** Called after every listener call and link event. */
  onProgress = (): void => undefined;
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
    this.links = links;
    await links.open(listenHosts);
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

  /** Forgets the calls, events and frames so far. */
  forget(): void {
    for (const list of [this.calls, this.events, this.batches]) list.length = 0;
  }

  /** Everything received so far, in order. */
  get texts(): string[] {
    return this.batches.flat();
  }

  /** Resolves once the condition holds. It is checked after every listener call and link event. */
  until(condition: () => boolean): Promise<void> {
    const holds = new Promise<void>((resolve) => {
      const check = (): void => {
        if (condition()) resolve();
        else this.#waiters.push(check);
      };
      check();
    });
    return within(`${this.id} reaches ${condition.toString()}`, holds);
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
    this.onProgress();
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
