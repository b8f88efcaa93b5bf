import type { Socket } from 'node:net';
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
import { PLAIN, nameOfWay, type Way } from '../../keys/cluster-keys.ts';
import type { PeerTimeouts } from './protocol.ts';
import { OutgoingConnection, Route, type ConnectionEnd, type Place } from './outgoing-connection.ts';

/** The most guests. */
const MAX_GUESTS = 8;

/**
 * The peer network over TCP. Each node dials every other one: what a node sends goes over the connection that it
 * dialled, what it receives comes over those that it accepted. A new connection begins with a greeting of either
 * side; then come length-prefixed frames. While it is backlogged, a `HeartbeatConnection` accompanies it.
 *
 * A node that came in and was admitted, but is not in the list, is a guest: it is dialled at the address that it greets with,
 * for as long as it stays. So a node whose log does not name a new leader yet can answer it.
 */
export class PeerLinks implements PeerNetwork {
  readonly #options: PeerLinksOptions;
  readonly #incoming: IncomingLinks;
  readonly #members = new Map<NodeId, OutgoingLink>();
  readonly #guests = new Map<NodeId, OutgoingLink>();
  #state: 'not-open' | 'open' | 'closed' = 'not-open';
  /** Whom to dial once it is open. */
  #first: readonly PeerAddress[];
  #address: Address;

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#first = options.peers;
    this.#address = options.listenOn;
    this.#incoming = new IncomingLinks(options, {
      cameIn: (greeting) => this.#cameIn(greeting),
      wentOut: (peer) => this.#wentOut(peer),
    });
  }

  /**
   * Listens, then dials every peer. The listener may be called as soon as this has been called; what was sent before is lost.
   * @param listenHosts the IP addresses to listen on, if that is not what the system makes of the host: the first that its name has.
   * @throws {ListenError} if the address cannot be listened on.
   */
  async open(listenHosts: readonly string[] = [this.#options.listenOn.host]): Promise<void> {
    this.#address = await this.#incoming.listen(listenHosts);
    this.#state = 'open';
    this.setPeers(this.#first);
  }

  /** Where it listens, with the port that it really got. */
  get address(): Address {
    return this.#address;
  }

  send(to: NodeId, frames: readonly Uint8Array[]): void {
    (this.#members.get(to) ?? this.#guests.get(to))?.send(frames);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#state === 'not-open') this.#first = peers;
    if (this.#state !== 'open') return;
    const wanted = new Map(
      peers.filter(({ id }) => id !== this.#options.self).map((peer) => [peer.id, peer]),
    );
    this.#incoming.hangUpAllBut(new Set(wanted.keys()));
    for (const id of this.#members.keys()) if (!wanted.has(id)) this.#hangUp(this.#members, id);
    for (const { id, address, places = [address] } of wanted.values()) this.#dial(this.#members, id, places);
    for (const id of this.#guests.keys()) if (wanted.has(id)) this.#hangUp(this.#guests, id);
  }

  /** Call this when `ways` has changed: connections that were made in another way are replaced. */
  waysChanged(): void {
    if (this.#state !== 'open') return;
    const names = new Set((this.#options.ways?.() ?? PLAIN).map(nameOfWay));
    this.#incoming.waysChanged();
    for (const link of [...this.#members.values(), ...this.#guests.values()]) link.waysChanged(names);
  }

  /** Ends all connections and stops listening. The listener is not called any more. */
  async close(): Promise<void> {
    this.#state = 'closed';
    for (const link of [...this.#members.values(), ...this.#guests.values()]) link.close();
    await this.#incoming.close();
  }

  #cameIn(greeting: Greeting): void {
    const { from, address } = greeting;
    this.#options.listener.accepted(from, greeting);
    const member = this.#members.get(from);
    if (member === undefined && address !== null && this.#state === 'open' && this.#guests.size < MAX_GUESTS)
      this.#dial(this.#guests, from, [address]);
    (member ?? this.#guests.get(from))?.cameIn(address);
  }

  #wentOut(peer: NodeId): void {
    if (this.#state !== 'open') return;
    this.#members.get(peer)?.wentOut();
    this.#hangUp(this.#guests, peer);
  }

  /** Dials a peer, unless the same was known of it before, or it is connected where it is likeliest to be. */
  #dial(links: Map<NodeId, OutgoingLink>, peer: NodeId, places: readonly string[]): void {
    // Skips invalid addresses. A node without a known address is dialled once it has connected and sent one.
    const known = places.filter((place) => parseAddress(place) !== undefined);
    const [first] = known;
    const standing = links.get(peer);
    if (standing !== undefined && first !== undefined) {
      if (standing.known.join() === known.join()) return;
      if (standing.standsAt(first)) return standing.know(known);
    }
    standing?.close();
    links.delete(peer);
    if (first !== undefined) links.set(peer, new OutgoingLink(peer, known, this.#options));
  }

  #hangUp(links: Map<NodeId, OutgoingLink>, peer: NodeId): void {
    links.get(peer)?.close();
    links.delete(peer);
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
  /** Bytes of the longest frame that is taken. */
  readonly maxFrameBytes: number;
  /** Bytes that may wait on the connection to one peer; frames above it are dropped. */
  readonly maxQueueBytes: number;
  /** Told of everything worth a line in a log. */
  readonly observe: (event: PeerLinkEvent) => void;
  readonly timeouts?: PeerTimeouts;
  /** How connections are secured: outgoing ones try these ways in order, and incoming ones may use any. At least one. Only plain connections unless given. */
  readonly ways?: () => readonly Way[];
  /** What to do if a node has another secret than the others, or none, as the end of a sentence. Names the secret file of a chat server unless given. */
  readonly secretAdvice?: string;
  /** Serves HTTP on connections that are secured like those of nodes, for the exchange of files. Without it, such a connection is closed. */
  readonly serveHttp?: (socket: Socket) => void;
  /** If given, the nodes tell each other what their clocks say. */
  readonly clocks?: PeerClocks;
}

/** Wall clocks, in milliseconds since 1970. */
interface PeerClocks {
  ownMs(): number;
  /** A peer's clock said this a moment ago. */
  heard(peer: NodeId, wallMs: number, by: 'greeting' | 'receipt'): void;
}

/** What happens on the links between nodes, for logs and tests. Connections and their ends are told to the listener too. */
export type PeerLinkEvent =
  /** A connection to this peer stands. */
  | { readonly kind: 'connected'; readonly peer: NodeId }
  /** It has ended, and will be dialled again. */
  | { readonly kind: 'disconnected'; readonly peer: NodeId; readonly why: string }
  /** Its process seems to be gone: the listener gets `unreachable`. */
  | { readonly kind: 'gone'; readonly peer: NodeId }
  /** Could not reach this peer, at this address or any other that is known. Told once for each new reason, not at each attempt. */
  | { readonly kind: 'unreachable'; readonly peer: NodeId; readonly at: string; readonly why: string }
  /** The peer refused us. Reported once for each new reason. */
  | { readonly kind: 'refused-by'; readonly peer: NodeId; readonly why: string }
  /** We refused the node that answered at the peer's address, or that connected. Reported once for each new reason. */
  | { readonly kind: 'refused'; readonly peer: NodeId; readonly why: string }
  /** A peer came in; we receive from it. */
  | { readonly kind: 'accepted'; readonly peer: NodeId }
  /** A connection that came in was closed by us. `peer` is null before it said who it is. */
  | {
      readonly kind: 'closed-incoming';
      readonly peer: NodeId | null;
      readonly remote: string;
      readonly why: string;
    }
  /** Frames were dropped because too much waits already. Told once until the queue has been empty again. */
  | { readonly kind: 'queue-full'; readonly peer: NodeId };

/** A connection must last this long to count as stable. Otherwise two processes that displace each other would do so in a tight loop. */
const STABLE_MS = 300;

type LinkState =
  | { readonly kind: 'connecting'; readonly connection: OutgoingConnection; readonly place: Place }
  | { readonly kind: 'waiting'; readonly timer: NodeJS.Timeout }
  | { readonly kind: 'closed' };

/** Keeps one connection to a peer, for sending: when it breaks, dials again, for ever. */
class OutgoingLink {
  readonly #peer: NodeId;
  readonly #options: PeerLinksOptions;
  readonly #suspicion: Suspicion;
  readonly #route: Route;
  #state: LinkState;
  #failures = 0;
  #openedAtMs = 0;
  /** What came of this round so far. */
  #failed: ConnectionEnd[] = [];
  /** What was reported last, so that it is not repeated. */
  #told: ReadonlySet<string> = new Set();

  constructor(peer: NodeId, known: readonly string[], options: PeerLinksOptions) {
    this.#route = new Route(known);
    this.#peer = peer;
    this.#options = options;
    this.#suspicion = new Suspicion(() => this.#unreachable());
    this.#state = this.#dial();
  }

  send(frames: readonly Uint8Array[]): void {
    if (this.#state.kind === 'connecting') this.#state.connection.send(frames);
  }

  /** The peer's known addresses, the likeliest first. */
  get known(): readonly string[] {
    return this.#route.known;
  }

  /** Uses these addresses from the next round on. */
  know(known: readonly string[]): void {
    this.#route.known = known;
  }

  /** Whether the connection that stands was made to this address. */
  standsAt(address: string): boolean {
    return (
      this.#state.kind === 'connecting' &&
      this.#state.connection.isOpen &&
      this.#state.place.address === address
    );
  }

  /** The peer has connected to us, and has sent its address. Dial it without waiting. */
  cameIn(address: string | null): void {
    if (address !== null) this.#route.says(address);
    this.#suspicion.refuted();
    this.#dialNow();
  }

  /** The peer's connection to us has ended. If its process is gone, a dial is refused. */
  wentOut(): void {
    if (this.#state.kind === 'closed') return;
    this.#suspicion.begin();
    this.#dialNow();
  }

  /** Only these ways are allowed from now on. A connection that was made in another way is replaced. */
  waysChanged(names: ReadonlySet<string>): void {
    if (this.#state.kind !== 'connecting') return;
    const { connection } = this.#state;
    if (!names.has(connection.way)) connection.breakOff('the keys of the cluster have changed');
  }

  /** Ends the link; the listener hears no more of it. */
  close(): void {
    switch (this.#state.kind) {
      case 'connecting':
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
    this.#suspicion.refuted();
    this.#state = { kind: 'closed' };
  }

  #dialNow(): void {
    if (this.#state.kind !== 'waiting') return;
    clearTimeout(this.#state.timer);
    this.#state = this.#dial();
  }

  #dial(): LinkState {
    const place = this.#route.next();
    const connection = new OutgoingConnection(this.#peer, place, this.#options, {
      opened: (greeting) => this.#opened(greeting, place),
      ended: (end) => this.#ended(end, place),
      queueFull: () => this.#options.observe({ kind: 'queue-full', peer: this.#peer }),
    });
    return { kind: 'connecting', connection, place };
  }

  #opened(greeting: Greeting, place: Place): void {
    this.#openedAtMs = performance.now();
    this.#route.answeredAt(place);
    this.#failed = [];
    this.#told = new Set();
    this.#suspicion.refuted();
    this.#options.observe({ kind: 'connected', peer: this.#peer });
    this.#options.listener.connected(this.#peer, greeting);
  }

  #ended(end: ConnectionEnd, place: Place): void {
    const again = this.#dialAgain(end, place);
    this.#state = again === 'at-once' ? this.#dial() : this.#waitToDial(again);
    if (end.kind === 'lost') this.#tellLost(end.why);
    else this.#failed.push(end);
    if (again !== 'at-once') this.#tellFailed();
  }

  #waitToDial(ms: number): LinkState {
    const timer = setTimeout(() => {
      this.#state = this.#dial();
    }, ms);
    return { kind: 'waiting', timer };
  }

  /** After how many milliseconds to dial again. If a connection stood, at once: it was reset, or its process is gone. */
  #dialAgain({ kind, addresses }: ConnectionEnd, place: Place): number | 'at-once' {
    if (kind === 'lost') {
      this.#suspicion.begin();
      this.#route.beginAnew();
      if (performance.now() - this.#openedAtMs >= STABLE_MS) {
        this.#failures = 0;
        return 'at-once';
      }
    }
    if (this.#suspicion.dialFailed(kind) === 'dial-at-once') {
      this.#route.again(place);
      return 'at-once';
    }
    if (kind !== 'lost') {
      this.#route.failedAt(place, addresses);
      if (!this.#route.isRoundOver) return 'at-once';
    }
    this.#failures += 1;
    return backoffMs(this.#failures, Math.random());
  }

  #unreachable(): void {
    this.#options.observe({ kind: 'gone', peer: this.#peer });
    this.#options.listener.unreachable(this.#peer);
  }

  #tellLost(why: string): void {
    const peer = this.#peer;
    this.#options.observe({ kind: 'disconnected', peer, why });
    this.#options.listener.disconnected(peer, why);
  }

  /** No address has worked, so report it. One wrong address among others is not reported. */
  #tellFailed(): void {
    const peer = this.#peer;
    const before = this.#told;
    const failed = new Map(this.#failed.map((end) => [`${end.kind} ${end.at} ${end.why}`, end]));
    this.#failed = [];
    this.#told = new Set(failed.keys());
    for (const [key, { kind, why, at }] of failed) {
      if (before.has(key)) continue;
      if (kind === 'refused' || kind === 'refused-by') this.#options.observe({ kind, peer, why });
      else this.#options.observe({ kind: 'unreachable', peer, at, why });
      if (kind === 'refused-by') this.#options.listener.refused(peer, why);
    }
  }
}

/** A process that ends resets its connections a moment before or after it stops listening: so a dial is repeated this many times at once. */
const MAX_BROKEN_OFF = 3;
const SHORTEST_MS = 1;
const LONGEST_MS = 4;

/**
 * Detects that a peer's process has ended: an established connection breaks, and a new one is refused at once. A stopped or overloaded process, or a network
 * that drops packets, does not refuse connections, so it is never mistaken for that. After a mere reset the new connection succeeds. Each node waits a few
 * milliseconds of its own before it says so, so that not all of them stand for election in the same instant.
 */
export class Suspicion {
  readonly #confirmed: () => void;
  #state: 'none' | 'to-be-proved' | 'confirmed' = 'none';
  #brokenOff = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param confirmed called when the wait is over, unless `refuted` comes before. */
  constructor(confirmed: () => void) {
    this.#confirmed = confirmed;
  }

  /** A connection that stood has ended. The next dial, to be made at once, is the proof. */
  begin(): void {
    if (this.#state === 'confirmed') return;
    this.#state = 'to-be-proved';
    this.#brokenOff = 0;
  }

  /** The peer was reached, or has come in. */
  refuted(): void {
    clearTimeout(this.#timer);
    this.#state = 'none';
  }

  /** A dial came to nothing. Says whether the next one is to follow at once. */
  dialFailed(end: ConnectionEnd['kind']): 'dial-at-once' | 'dial-later' {
    if (this.#state !== 'to-be-proved' || end === 'lost') return 'dial-later';
    if (end === 'broken-off' && this.#brokenOff < MAX_BROKEN_OFF) {
      this.#brokenOff += 1;
      return 'dial-at-once';
    }
    if (end === 'not-listening') this.#confirm();
    else this.#state = 'none';
    return 'dial-later';
  }

  #confirm(): void {
    this.#state = 'confirmed';
    const waitMs = SHORTEST_MS + Math.random() * (LONGEST_MS - SHORTEST_MS);
    this.#timer = setTimeout(() => {
      this.#state = 'none';
      this.#confirmed();
    }, waitMs);
  }
}

const SHORTEST_WAIT_MS = 50;
const LONGEST_WAIT_MS = 1_000;

/**
 * How long to wait before dialling again after this many failures in a row (from 1): doubles from 50 ms to 1 s, less
 * up to a half by chance, so that nodes that lost each other at once do not dial in step.
 * @param chance from [0, 1)
 */
export function backoffMs(failures: number, chance: number): number {
  const full = Math.min(LONGEST_WAIT_MS, SHORTEST_WAIT_MS * 2 ** Math.min(failures, 16));
  return Math.max(SHORTEST_WAIT_MS, Math.round(full * (1 - chance / 2)));
}
