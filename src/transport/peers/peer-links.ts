/*
 * The TCP network between a cluster's nodes. `PeerLinks` owns all connections, and has one `OutgoingLink` for
 * each peer, which redials with backoff. `ExitDetector` infers from a refused redial that the peer's process
 * has exited.
 *
 * A *frame* is one message. A *greeting* is a connection's first frame, which identifies its sender. The
 * *listener* is the Raft node that receives the frames and the connection events.
 */

import type { Socket } from 'node:net';
import type { ConnectionMeter, QueueMeter } from '../../base/meters.ts';
import { parseAddress, type Address } from '../../config/address.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type {
  Greeting,
  PeerAddress,
  PeerNetwork,
  PeerNetworkListener,
  VersionRange,
} from '../../raft/driver/peers.ts';
import { IncomingLinks } from './incoming-links.ts';
import type { PeerLinkEvent } from './link-event.ts';
import { PLAIN, credentialName, type Credentials } from '../../secrets/cluster-keys.ts';
import type { PeerTimeouts } from './protocol.ts';
import { OutgoingConnection, DialOrder, type ConnectionEnd, type DialTarget } from './outgoing-connection.ts';

export type { PeerLinkEvent };

/** The maximum number of connected nodes outside the peer list that are dialled back. */
const MAX_UNLISTED = 8;

/**
 * The peer network over TCP. Each node dials every other one. It sends over the connections that it dialled,
 * and receives over those that it accepted. A connection starts with a greeting from each side, followed by
 * length-prefixed frames. While it is backlogged, a `HeartbeatConnection` accompanies it.
 *
 * An admitted node may be missing from the peer list. While it stays connected, it is dialled at the address
 * in its greeting. That lets a node respond to a new leader that its log does not name yet.
 */
export class PeerLinks implements PeerNetwork {
  readonly #options: PeerLinksOptions;
  readonly #incoming: IncomingLinks;
  /** The links to the nodes in the peer list, and to the admitted nodes outside it that are dialled back. */
  readonly #members = new Map<NodeId, OutgoingLink>();
  readonly #unlisted = new Map<NodeId, OutgoingLink>();
  /** The address in the greeting of each open incoming connection. */
  readonly #advertised = new Map<NodeId, string | null>();
  #state: 'not-open' | 'open' | 'closed' = 'not-open';
  /** The peers to dial when it opens. */
  #initialPeers: readonly PeerAddress[];
  #address: Address;
  #droppedFrames = 0;

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#initialPeers = options.peers;
    this.#address = options.listenOn;
    this.#incoming = new IncomingLinks(options, {
      onIncomingOpened: (greeting) => this.#onIncomingOpened(greeting),
      onIncomingClosed: (peer) => this.#onIncomingClosed(peer),
    });
  }

  /**
   * Listens, then dials every peer. The listener may be called from this call on. Frames sent earlier are
   * lost.
   * @param listenHosts the IP addresses to listen on. By default, the first address that the host name
   *   resolves to.
   * @throws {ListenError} if the address cannot be listened on.
   */
  async open(listenHosts: readonly string[] = [this.#options.listenOn.host]): Promise<void> {
    this.#address = await this.#incoming.listen(listenHosts);
    this.#state = 'open';
    this.setPeers(this.#initialPeers);
  }

  /** The listening address, with the port that was actually bound. */
  get address(): Address {
    return this.#address;
  }

  /** The meters of the frames that wait to be sent, and of the incoming connections. */
  get meters(): { frames: QueueMeter; handshakes: ConnectionMeter; admitted: ConnectionMeter } {
    const links = [...this.#members.values(), ...this.#unlisted.values()];
    const bytes = links.reduce((sum, link) => sum + link.bufferedBytes, 0);

    // An empty queue also accepts a frame that is larger than its bound.
    const { maxQueueBytes, maxFrameBytes } = this.#options;
    const limitBytes = links.length * Math.max(maxQueueBytes, maxFrameBytes);

    const { handshakes, admitted } = this.#incoming;
    return { frames: { bytes, limitBytes, dropped: this.#droppedFrames }, handshakes, admitted };
  }

  send(to: NodeId, frames: readonly Uint8Array[]): void {
    this.#droppedFrames += (this.#members.get(to) ?? this.#unlisted.get(to))?.send(frames) ?? 0;
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#state === 'not-open') this.#initialPeers = peers;
    if (this.#state !== 'open') return;

    const listed = new Map(
      peers.filter(({ id }) => id !== this.#options.self).map((peer) => [peer.id, peer]),
    );
    this.#incoming.closeAllExcept(new Set(listed.keys()));
    for (const id of this.#members.keys())
      if (!listed.has(id)) this.#hangUp(this.#members, id, 'is no longer a member');

    // A peer's optional `places` lists all the addresses at which it may be.
    for (const { id, address, places: addresses = [address] } of listed.values())
      this.#dial(this.#members, id, addresses);

    // A node that has become a member no longer needs the link that was dialled back to it.
    for (const id of this.#unlisted.keys())
      if (listed.has(id)) this.#hangUp(this.#unlisted, id, 'has become a member');
  }

  /** Call this when the credentials have changed. Connections that used removed ones are replaced. */
  credentialsChanged(): void {
    if (this.#state !== 'open') return;
    const names = new Set((this.#options.credentials?.() ?? PLAIN).map(credentialName));
    this.#incoming.credentialsChanged();
    for (const link of [...this.#members.values(), ...this.#unlisted.values()])
      link.credentialsChanged(names);
  }

  /** Ends all connections and stops listening. The listener is not called any more. */
  async close(): Promise<void> {
    this.#state = 'closed';
    for (const link of [...this.#members.values(), ...this.#unlisted.values()]) link.close();
    await this.#incoming.close();
  }

  /** Called when an incoming connection was admitted. */
  #onIncomingOpened(greeting: Greeting): void {
    const { from, address } = greeting;
    this.#advertised.set(from, address);
    this.#options.listener.accepted(from, greeting);

    // A node outside the peer list is dialled back at the address in its greeting. The library's nodes
    // announce none, so theirs is the configured one. Such a node may be the leader, while this one still
    // copies an old membership.
    const backAddress = address ?? this.#options.peers.find(({ id }) => id === from)?.address;
    const member = this.#members.get(from);
    const mayDialBack = this.#state === 'open' && this.#unlisted.size < MAX_UNLISTED;
    if (member === undefined && backAddress !== undefined && mayDialBack)
      this.#dial(this.#unlisted, from, [backAddress]);

    const link = member ?? this.#unlisted.get(from);
    link?.onIncomingOpened(address);

    // No dial fails for a peer without an address, so nothing else would explain why it gets no answer.
    if (link === undefined && backAddress === undefined)
      this.#options.listener.dialFailed?.(from, 'this node has no address for it');
  }

  /** Called when a peer's incoming connection has ended. */
  #onIncomingClosed(peer: NodeId): void {
    this.#advertised.delete(peer);
    if (this.#state !== 'open') return;
    this.#members.get(peer)?.onIncomingClosed();
    this.#hangUp(this.#unlisted, peer, 'is not a member, and its own connection has ended');
  }

  /** Dials a peer, unless its addresses are unchanged or it is already connected at the first of them. */
  #dial(links: Map<NodeId, OutgoingLink>, peer: NodeId, addresses: readonly string[]): void {
    // Skips invalid addresses. A node without a known address is dialled once it has connected and sent one.
    const known = addresses.filter((target) => parseAddress(target) !== undefined);
    const [first] = known;

    const existing = links.get(peer);
    if (existing !== undefined && first !== undefined) {
      if (existing.known.join() === known.join()) return;
      if (existing.isConnectedTo(first)) return existing.setAddresses(known);
    }

    this.#hangUp(links, peer, 'has another address');
    if (first === undefined) return;
    const link = new OutgoingLink(peer, known, this.#options);
    links.set(peer, link);

    // The new addresses may be wrong, and a peer that stays connected does not advertise its own again.
    const advertised = this.#advertised.get(peer);
    if (advertised !== undefined) link.onIncomingOpened(advertised);
  }

  /** Removes the link to a peer. If it was connected, the listener is notified. */
  #hangUp(links: Map<NodeId, OutgoingLink>, peer: NodeId, why: string): void {
    const link = links.get(peer);
    const wasConnected = link?.isConnected === true;
    link?.close();
    links.delete(peer);
    if (!wasConnected) return;

    // `setPeers` must not call the listener. A microtask still runs before a new link can connect.
    queueMicrotask(() => {
      if (this.#state === 'open') this.#options.listener.disconnected(peer, why);
    });
  }
}

export interface PeerLinksOptions {
  readonly self: NodeId;
  /** Where this node listens for the others. Port 0 takes any free one. */
  readonly listenOn: Address;
  /** The other nodes, until `setPeers` is called. */
  readonly peers: readonly PeerAddress[];
  /** Which versions of the peer protocol this node speaks. */
  readonly versions: VersionRange;
  readonly listener: PeerNetworkListener;
  /** The size of the largest frame that is accepted. */
  readonly maxFrameBytes: number;
  /** The limit for bytes queued on the connection to one peer. Frames beyond it are dropped. */
  readonly maxQueueBytes: number;
  /** Called with every event that is worth logging. */
  readonly observe: (event: PeerLinkEvent) => void;
  readonly timeouts?: PeerTimeouts;
  /**
   * The credentials, at least one. Outgoing connections try them in order, and incoming ones may use any. By
   * default, connections are plain.
   */
  readonly credentials?: () => readonly Credentials[];
  /**
   * The advice that ends the error message when a node has a different secret, or none. By default, it names
   * the chat server's secret file.
   */
  readonly secretAdvice?: string;
  /**
   * Serves HTTP on connections that are secured like those of nodes, for the exchange of files. Without it,
   * such a connection is closed.
   */
  readonly serveHttp?: (socket: Socket) => void;
  /** If given, the nodes exchange their wall-clock times. */
  readonly clocks?: PeerClocks;
}

/** Wall clocks, in milliseconds since 1970. */
interface PeerClocks {
  ownMs(): number;
  /** Reports the wall-clock time that a peer has just sent. */
  onPeerClock(peer: NodeId, wallMs: number, by: 'greeting' | 'receipt'): void;
}

/**
 * A connection must last this long to count as stable. Otherwise two processes that displace each other would
 * do so in a tight loop.
 */
const STABLE_MS = 300;

/** The ways in which a connection can fail to open. Only one that was open can be `lost`. */
type DialFailure = Exclude<ConnectionEnd['kind'], 'lost'>;

type LinkState =
  /** It has a connection, which is either being opened or open (`connection.isOpen`). */
  | { readonly kind: 'dialled'; readonly connection: OutgoingConnection; readonly target: DialTarget }
  /** It has no connection, and the timer dials the next one. */
  | { readonly kind: 'waiting'; readonly timer: NodeJS.Timeout }
  | { readonly kind: 'closed' };

/**
 * Maintains the outgoing connection to one peer, and redials indefinitely when it breaks.
 *
 * It dials in *rounds*. A round tries each of the peer's addresses, without a pause between them. If none
 * works, the link reports the failures, and waits before the next round, longer each time. For example, when
 * the process of a peer with two addresses exits:
 * 1. The connection is lost. The link redials at once, at the address where the peer last answered.
 * 2. Nothing listens there, from which `ExitDetector` concludes that the process has exited.
 * 3. The second address fails too. That ends the round, and the next one begins after 50 to 100 ms.
 */
class OutgoingLink {
  readonly #peer: NodeId;
  readonly #options: PeerLinksOptions;
  readonly #exitDetector: ExitDetector;
  readonly #dialOrder: DialOrder;
  #state: LinkState;
  #failedRounds = 0;
  #openedAtMs = 0;
  /** The failed attempts of this round. A round tries the peer's addresses in turn. */
  #roundFailures: ConnectionEnd[] = [];
  /** The failures reported for the last round, so that they are not repeated. */
  #reportedFailures: ReadonlySet<string> = new Set();

  constructor(peer: NodeId, known: readonly string[], options: PeerLinksOptions) {
    this.#dialOrder = new DialOrder(known);
    this.#peer = peer;
    this.#options = options;
    this.#exitDetector = new ExitDetector(() => this.#reportExit());
    this.#state = this.#dial();
  }

  /** Returns how many frames were dropped, because the queue is full. */
  send(frames: readonly Uint8Array[]): number {
    return this.#state.kind === 'dialled' ? this.#state.connection.send(frames) : 0;
  }

  get bufferedBytes(): number {
    return this.#state.kind === 'dialled' ? this.#state.connection.bufferedBytes : 0;
  }

  /** The peer's known addresses, the likeliest first. */
  get known(): readonly string[] {
    return this.#dialOrder.known;
  }

  /** Uses these addresses from the next round on. */
  setAddresses(known: readonly string[]): void {
    this.#dialOrder.known = known;
  }

  get isConnected(): boolean {
    return this.#state.kind === 'dialled' && this.#state.connection.isOpen;
  }

  /** Whether the connection is open, and was made to this address. */
  isConnectedTo(address: string): boolean {
    return this.#state.kind === 'dialled' && this.isConnected && this.#state.target.address === address;
  }

  /**
   * Called when the peer has connected to us, with the address that it advertised. Dials it without waiting.
   */
  onIncomingOpened(address: string | null): void {
    if (address !== null) this.#dialOrder.setAdvertised(address);
    this.#exitDetector.clear();
    this.#dialNow();
  }

  /**
   * Called when the peer's connection to us has ended. Dials now, because a refused connection shows that its
   * process has exited.
   */
  onIncomingClosed(): void {
    if (this.#state.kind === 'closed') return;
    this.#exitDetector.begin();
    this.#dialNow();
  }

  /** Allows only the named credentials from now on. A connection that used others is replaced. */
  credentialsChanged(names: ReadonlySet<string>): void {
    if (this.#state.kind !== 'dialled') return;
    const { connection } = this.#state;
    if (!names.has(connection.credentialName)) connection.breakOff('the keys of the cluster have changed');
  }

  /** Closes the link without notifying the listener. */
  close(): void {
    switch (this.#state.kind) {
      case 'dialled':
        this.#state.connection.close();
        break;
      case 'waiting':
        clearTimeout(this.#state.timer);
        break;
      case 'closed':
        break;
      default:
        this.#state satisfies never;
    }
    this.#exitDetector.clear();
    this.#state = { kind: 'closed' };
  }

  #dialNow(): void {
    if (this.#state.kind !== 'waiting') return;
    clearTimeout(this.#state.timer);
    this.#state = this.#dial();
  }

  #dial(): LinkState {
    const target = this.#dialOrder.next();
    const connection = new OutgoingConnection(this.#peer, target, this.#options, {
      opened: (greeting) => this.#opened(greeting, target),
      ended: (end) => this.#ended(end, target),
      queueFull: () => this.#options.observe({ kind: 'queue-full', peer: this.#peer }),
    });
    return { kind: 'dialled', connection, target };
  }

  #opened(greeting: Greeting, target: DialTarget): void {
    this.#openedAtMs = performance.now();
    this.#dialOrder.answeredAt(target);
    this.#roundFailures = [];
    this.#reportedFailures = new Set();
    this.#exitDetector.clear();

    this.#options.observe({ kind: 'connected', peer: this.#peer });
    this.#options.listener.connected(this.#peer, greeting);
  }

  /** Called when the connection was lost, or could not be opened. */
  #ended(end: ConnectionEnd, target: DialTarget): void {
    // Set the next state before any report, because the listener may call back into this link.
    const delay =
      end.kind === 'lost'
        ? this.#delayAfterLoss()
        : this.#delayAfterFailedDial(end.kind, target, end.addresses);
    this.#state = delay === 'at-once' ? this.#dial() : this.#waitToDial(delay);

    if (end.kind === 'lost') this.#reportLost(end.why);
    else this.#roundFailures.push(end);

    // The link waits only between two rounds.
    const isRoundOver = delay !== 'at-once';
    if (isRoundOver) this.#reportFailed();
  }

  #waitToDial(ms: number): LinkState {
    const timer = setTimeout(() => {
      this.#state = this.#dial();
    }, ms);
    return { kind: 'waiting', timer };
  }

  /**
   * Begins a new round after an open connection was lost. Returns the delay in milliseconds before its first
   * dial.
   */
  #delayAfterLoss(): number | 'at-once' {
    this.#exitDetector.begin();
    this.#dialOrder.restartRound();

    // A connection that broke right after it opened counts as a failed round.
    const wasStable = performance.now() - this.#openedAtMs >= STABLE_MS;
    if (!wasStable) return this.#backOff();

    // Only a new dial can distinguish a reset from an exited process, and a failover waits for that answer.
    this.#failedRounds = 0;
    return 'at-once';
  }

  /**
   * Chooses the next target after a failed dial. Returns the delay in milliseconds before it is dialled.
   * `addresses` is the number of IP addresses that the failed target's host name has.
   */
  #delayAfterFailedDial(kind: DialFailure, target: DialTarget, addresses: number): number | 'at-once' {
    // A reset just after a loss may come from a process that is still exiting. The same target is tried
    // again, to see whether it has stopped listening by now.
    if (this.#exitDetector.dialFailed(kind) === 'dial-at-once') {
      this.#dialOrder.retryNext(target);
      return 'at-once';
    }

    // Otherwise the round goes on with its next address, if one is left.
    this.#dialOrder.failedAt(target, addresses);
    return this.#dialOrder.isRoundOver ? this.#backOff() : 'at-once';
  }

  /** Counts a failed round, and returns the delay in milliseconds before the next one. */
  #backOff(): number {
    this.#failedRounds += 1;
    return backoffMs(this.#failedRounds, Math.random());
  }

  #reportExit(): void {
    this.#options.observe({ kind: 'gone', peer: this.#peer });
    this.#options.listener.unreachable(this.#peer);
  }

  #reportLost(why: string): void {
    const peer = this.#peer;
    this.#options.observe({ kind: 'disconnected', peer, why });
    this.#options.listener.disconnected(peer, why);
  }

  /**
   * Reports the new failures of a round in which no address worked. Failures are not reported if another
   * address works.
   */
  #reportFailed(): void {
    const peer = this.#peer;
    const alreadyReported = this.#reportedFailures;
    const failed = new Map(this.#roundFailures.map((end) => [`${end.kind} ${end.at} ${end.why}`, end]));
    this.#roundFailures = [];
    this.#reportedFailures = new Set(failed.keys());

    for (const [key, { kind, why, at }] of failed) {
      if (alreadyReported.has(key)) continue;
      if (kind === 'refused' || kind === 'refused-by') this.#options.observe({ kind, peer, why });
      else this.#options.observe({ kind: 'unreachable', peer, at, why });
      if (kind === 'refused-by') this.#options.listener.refused(peer, why);
    }

    // A refusal at one address says more than a failure at another.
    const ends = [...failed.values()];
    if (ends.length > 0 && ends.every(({ kind }) => kind !== 'refused-by'))
      this.#options.listener.dialFailed?.(peer, ends.map(({ at, why }) => `${at} (${why})`).join(' or '));
  }
}

/**
 * An exiting process resets its connections just before or after it stops listening. So a dial that is reset
 * is retried at once, up to this many times.
 */
const MAX_RESET_RETRIES = 3;
/** The range of the random delay before an exit is reported. */
const MIN_REPORT_DELAY_MS = 1;
const MAX_REPORT_DELAY_MS = 4;

/**
 * Detects that a peer's process has exited. The evidence is that an established connection breaks, and a new
 * one is refused immediately. A paused or overloaded process, or a network that drops packets, does not
 * refuse connections, so it is never reported as exited. After a mere reset, the new connection succeeds.
 *
 * Each node waits a random few milliseconds before it reports an exit, so that the nodes do not all campaign
 * at the same instant.
 */
export class ExitDetector {
  readonly #onExit: () => void;
  #state: 'none' | 'suspected' | 'confirmed' = 'none';
  #resetRetries = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param onExit called after the random wait, unless `clear` is called first. */
  constructor(onExit: () => void) {
    this.#onExit = onExit;
  }

  /**
   * Call this when an established connection has ended, and redial immediately. The result of that dial
   * confirms or clears the suspicion.
   */
  begin(): void {
    if (this.#state === 'confirmed') return;
    this.#state = 'suspected';
    this.#resetRetries = 0;
  }

  /** Clears the suspicion, because the peer was reached or has connected. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#state = 'none';
  }

  /**
   * Records a failed dial, and returns whether to dial again immediately. `broken-off` is a reset during the
   * handshake, and `not-listening` a refused connection, which confirms the exit.
   */
  dialFailed(end: DialFailure): 'dial-at-once' | 'dial-later' {
    if (this.#state !== 'suspected') return 'dial-later';

    if (end === 'broken-off' && this.#resetRetries < MAX_RESET_RETRIES) {
      this.#resetRetries += 1;
      return 'dial-at-once';
    }

    if (end === 'not-listening') this.#confirm();
    else this.#state = 'none';
    return 'dial-later';
  }

  #confirm(): void {
    this.#state = 'confirmed';
    const waitMs = MIN_REPORT_DELAY_MS + Math.random() * (MAX_REPORT_DELAY_MS - MIN_REPORT_DELAY_MS);
    this.#timer = setTimeout(() => {
      this.#state = 'none';
      this.#onExit();
    }, waitMs);
  }
}

const MIN_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 1_000;

/**
 * Returns the delay before redialling after this many consecutive failures (from 1). It is 100 ms after the
 * first, and doubles up to 1 s. Jitter reduces it by up to half, so that nodes that disconnected together do
 * not dial in step.
 * @param random a random number in [0, 1)
 */
export function backoffMs(failures: number, random: number): number {
  const full = Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS * 2 ** Math.min(failures, 16));
  return Math.max(MIN_BACKOFF_MS, Math.round(full * (1 - random / 2)));
}
