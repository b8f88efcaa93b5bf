/*
 * One outgoing connection to another node (`OutgoingConnection`), the order in which that node's addresses
 * are tried (`DialOrder`), and their DNS lookup.
 *
 * A connection begins with a *greeting* from each side, which identifies the node. After that this side sends
 * frames, and the peer sends back only *receipts*, which show that it is reading. *Credentials* are a shared
 * key for TLS, or `plain` for no authentication.
 */

import { connect, type LookupFunction, type Socket } from 'node:net';
import { lookup } from 'node:dns/promises';
import { parseAddress } from '../../config/address.ts';
import {
  PLAIN,
  connectPsk,
  credentialName,
  credentialsToTry,
  type Credentials,
} from '../../secrets/cluster-keys.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { Greeting } from '../../raft/driver/peers.ts';
import {
  FrameParser,
  KEEP_ALIVE_AFTER_MS,
  MAX_GREETING_BYTES,
  PEER_TIMEOUTS,
  clockIn,
  decodeOpening,
  encodeFrames,
  encodeOpening,
  checkGreeting,
  wireBytes,
  wirePieces,
} from './protocol.ts';
import { HeartbeatConnection } from './heartbeat-connection.ts';
import type { PeerLinksOptions } from './peer-links.ts';

/** How the reason begins if an open connection has timed out. */
export const HAS_NOT_READ = 'has not read from the connection';

/** Describes how an outgoing connection, or the attempt to open it, has ended. */
export interface ConnectionEnd {
  readonly kind:
    /** An established connection has ended. */
    | 'lost'
    /** Opening failed, because nothing listens at the address. */
    | 'not-listening'
    /** Opening failed, because the connection was closed or reset before a greeting arrived. */
    | 'broken-off'
    /** Opening failed for any other reason. */
    | 'unreachable'
    /** The peer refused us. */
    | 'refused-by'
    /** We refused the node that answered. */
    | 'refused';
  readonly why: string;
  /** The address for log messages: `host:port`, with the IP address that the name resolved to. */
  readonly at: string;
  /** How many IP addresses the host's name has. */
  readonly addresses: number;
}

interface OutgoingConnectionEvents {
  /** Both sides have accepted the other's greeting, so frames can be sent. */
  opened(greeting: Greeting): void;
  /** Called exactly once, except after `close`. */
  ended(end: ConnectionEnd): void;
  queueFull(): void;
}

const SECRET_MISMATCH = 'has a different cluster secret, or none';
const COMPARE_SECRETS = 'compare the files cluster.secret.json of both machines';

/**
 * One attempt to reach a peer. It dials, exchanges greetings, and then sends frames until the connection
 * breaks.
 */
export class OutgoingConnection {
  readonly #peer: NodeId;
  readonly #options: PeerLinksOptions;
  readonly #events: OutgoingConnectionEvents;
  readonly #target: DialTarget;
  #socket: Socket;
  #credential: Credentials;
  /** The credentials to try next if the peer rejects the current ones. */
  readonly #untried: Iterator<Credentials, undefined>;
  readonly #parser = new FrameParser({ firstFrameBytes: MAX_GREETING_BYTES, frameBytes: MAX_GREETING_BYTES });
  #state: 'opening' | 'open' | 'over' = 'opening';
  #greetedAtMs = 0;
  /** Ends the connection if opening takes too long, or later if sent frames get no receipt in time. */
  #deadline: NodeJS.Timeout | undefined;
  /** A second connection, on which heartbeats overtake a backlog. Null if the peer does not support it. */
  #heartbeats: HeartbeatConnection | null = null;
  #reportedQueueFull = false;
  /** The `at` and the `addresses` of `ConnectionEnd`. The DNS lookup updates both. */
  #addressLabel: string;
  #addressCount = 1;

  constructor(peer: NodeId, target: DialTarget, options: PeerLinksOptions, events: OutgoingConnectionEvents) {
    this.#peer = peer;
    this.#addressLabel = target.address;
    this.#options = options;
    this.#events = events;
    this.#target = target;
    this.#untried = credentialsToTry(() => options.credentials?.() ?? PLAIN);
    this.#credential = this.#untried.next().value ?? { kind: 'plain' };
    this.#socket = this.#dial();
  }

  /** Whether greetings were exchanged and the connection has not ended. */
  get isOpen(): boolean {
    return this.#state === 'open';
  }

  /** The name of the credentials that it uses. See `credentialName`. */
  get credentialName(): string {
    return credentialName(this.#credential);
  }

  /** The bytes that the socket has not accepted yet. */
  get bufferedBytes(): number {
    return this.#socket.writableLength;
  }

  /**
   * Sends frames in one write. Drops them if the connection is not open, or if its queue is full.
   * @returns how many did not fit.
   */
  send(frames: readonly Uint8Array[]): number {
    if (this.#state !== 'open' || frames.length === 0) return 0;

    // The peer must send a receipt in time, even if the queue is too full for these frames. Further frames do
    // not extend a deadline that is running.
    if (this.#deadline === undefined) {
      const { unreadMs } = this.#timeouts;
      this.#setDeadline(unreadMs, `${HAS_NOT_READ} for ${unreadMs} ms`);
    }

    const { bufferedBytes } = this;
    const queued = bufferedBytes + wireBytes(frames);
    this.#heartbeats?.copy(frames, queued, this.#mayOvertake);
    // An empty queue accepts frames of any size.
    if (bufferedBytes > 0 && queued > this.#options.maxQueueBytes) {
      this.#reportQueueFull();
      return frames.length;
    }

    const pieces = wirePieces(frames);
    // Corking combines several pieces into one system call.
    if (pieces.length > 1) this.#socket.cork();
    for (const piece of pieces) this.#socket.write(piece);
    if (pieces.length > 1) this.#socket.uncork();
    return 0;
  }

  readonly #mayOvertake = (frame: Uint8Array): boolean =>
    this.#options.listener.mayOvertake?.(frame) === true;

  /** Ends the connection without calling the events. */
  close(): void {
    this.#state = 'over';
    clearTimeout(this.#deadline);
    this.#heartbeats?.close();
    this.#socket.destroy();
  }

  /** Ends the connection as if it had been lost, so that it is redialled. */
  breakOff(why: string): void {
    this.#end(why);
  }

  #dial(): Socket {
    this.#setDeadline(this.#timeouts.openingMs, 'does not answer');

    const { host, port } = parseAddress(this.#target.address) ?? { host: '', port: 0 };
    const lookup = lookupNth(this.#target.nth, (ip, addresses) => {
      this.#addressLabel = `${this.#target.address} (${ip})`;
      this.#addressCount = addresses;
    });
    const socket = connect({ host, port, noDelay: true, autoSelectFamily: false, lookup });
    socket.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);

    // Without a key, the greeting follows the TCP handshake. With one, the TLS handshake comes between them.
    const credential = this.#credential;
    if (credential.kind === 'plain') return this.#attachHandlers(socket.on('connect', () => this.#greet()));
    return socket
      .on('error', (error) => {
        // Once the TLS handshake has begun, the TLS socket reports the errors.
        if (this.#socket === socket) this.#failed(error);
      })
      .once('connect', () => {
        if (this.#state === 'opening')
          this.#socket = this.#awaitHandshake(connectPsk(socket, credential.key));
      });
  }

  /**
   * Waits for the TLS handshake, which proves that both sides have the secret, and then sends the greeting.
   */
  #awaitHandshake(socket: Socket): Socket {
    const onHandshakeFailed = (error?: Error): void => {
      if (this.#socket === socket) this.#handshakeFailed(error);
    };
    return socket
      .on('error', onHandshakeFailed)
      .on('close', onHandshakeFailed)
      .once('secureConnect', () => {
        if (socket.destroyed) return;
        this.#attachHandlers(socket).off('error', onHandshakeFailed).off('close', onHandshakeFailed);
        this.#greet();
      });
  }

  #attachHandlers(socket: Socket): Socket {
    return socket
      .on('data', (chunk: Buffer) => this.#read(chunk))
      .on('drain', () => {
        this.#reportedQueueFull = false;
      })
      .on('error', (error) => this.#failed(error))
      .on('end', () => this.#closedByPeer('closed the connection'))
      .on('close', () => this.#closedByPeer('closed the connection'));
  }

  /**
   * The TCP connection succeeded, but the TLS handshake failed. Redials with the next credentials, if there
   * are any.
   */
  #handshakeFailed(error: Error | undefined): void {
    if (this.#state === 'over') return;

    const next = this.#untried.next().value;
    if (next === undefined) {
      const { code = '' } = (error ?? {}) as NodeJS.ErrnoException;
      const why = `${SECRET_MISMATCH}: ${this.#options.secretAdvice ?? COMPARE_SECRETS}`;
      // Without a TLS error, the peer's process may simply have exited.
      return code.startsWith('ERR_SSL') ? this.#end(why, 'refused-by') : this.#closedByPeer(why);
    }

    this.#credential = next;
    this.#socket.destroy();
    this.#socket = this.#dial();
  }

  #greet(): void {
    if (this.#state !== 'opening') return;
    const greeting = this.#options.listener.greetingFor(this.#peer);
    this.#greetedAtMs = performance.now();
    this.#socket.write(encodeFrames([encodeOpening({ kind: 'greeting', greeting })]));
    this.#setDeadline(this.#timeouts.openingMs, 'sent no greeting');
  }

  #read(chunk: Uint8Array): void {
    switch (this.#state) {
      case 'opening':
        return this.#readOpening(chunk);
      case 'open':
        // An open connection receives only receipts, which show that the peer is reading.
        this.#clearDeadline();
        return this.#readReceipts(chunk);
      case 'over':
        return;
      default:
        return this.#state satisfies never;
    }
  }

  #readOpening(chunk: Uint8Array): void {
    const parsed = this.#parser.push(chunk);
    if (parsed.kind === 'broken')
      return this.#end(`answered with ${parsed.why}, so it is not a Conclave node`, 'refused');
    const [frame] = parsed.frames;
    if (frame === undefined) return;

    const opening = decodeOpening(frame);
    if (opening === null || opening.kind === 'heartbeats')
      return this.#end(
        'answered with something other than a greeting, so it is not a Conclave node',
        'refused',
      );

    switch (opening.kind) {
      case 'refusal':
        return this.#end(opening.why, 'refused-by');
      case 'greeting':
        return this.#handleGreeting(opening.greeting, opening.clockMs, opening.heartbeatToken);
      default:
        return opening satisfies never;
    }
  }

  /** A receipt may carry the peer's wall clock. Passes on the newest one, if the nodes exchange clocks. */
  #readReceipts(chunk: Uint8Array): void {
    const { clocks } = this.#options;
    if (clocks === undefined) return;
    const parsed = this.#parser.push(chunk);
    const clockMs = parsed.kind === 'frames' ? parsed.frames.map(clockIn).at(-1) : undefined;
    if (clockMs !== undefined) clocks.onPeerClock(this.#peer, clockMs, 'receipt');
  }

  /**
   * Checks the peer's greeting, and opens or ends the connection. `clockMs` is the peer's wall clock, and
   * `token` allows a heartbeat connection to it. A peer may send neither.
   */
  #handleGreeting(greeting: Greeting, clockMs: number | undefined, token: string | undefined): void {
    const { self, versions, listener, clocks } = this.#options;
    const greetingCheck = checkGreeting(greeting, { self, from: this.#peer, versions });
    const admission = greetingCheck.kind === 'admitted' ? listener.admit(greeting) : greetingCheck;
    if (admission.kind === 'refused') return this.#end(admission.why, 'refused');

    this.#clearDeadline();
    this.#state = 'open';
    if (token !== undefined)
      this.#heartbeats = new HeartbeatConnection(this.#socket, this.#credential, {
        kind: 'heartbeats',
        from: self,
        token,
      });

    // If this process was stalled, the peer's clock has aged in the socket. The next receipt has a newer one.
    const isTimely = performance.now() - this.#greetedAtMs <= this.#timeouts.openingMs;
    if (clockMs !== undefined && isTimely) clocks?.onPeerClock(this.#peer, clockMs, 'greeting');
    this.#events.opened(greeting);
  }

  #reportQueueFull(): void {
    if (this.#reportedQueueFull) return;
    this.#reportedQueueFull = true;
    this.#events.queueFull();
  }

  #failed(error: Error): void {
    const { code } = error as NodeJS.ErrnoException;
    const why = describeSocketError(error);
    if (this.#state === 'opening' && code === 'ECONNREFUSED') this.#end(why, 'not-listening');
    else if (code === 'ECONNRESET' || code === 'EPIPE') this.#closedByPeer(why);
    else this.#end(why);
  }

  #closedByPeer(why: string): void {
    this.#end(why, this.#state === 'open' ? 'lost' : 'broken-off');
  }

  #end(why: string, kind: ConnectionEnd['kind'] = this.#state === 'open' ? 'lost' : 'unreachable'): void {
    if (this.#state === 'over') return;
    this.close();
    this.#events.ended({ kind, why, at: this.#addressLabel, addresses: this.#addressCount });
  }

  get #timeouts() {
    return this.#options.timeouts ?? PEER_TIMEOUTS;
  }

  #setDeadline(afterMs: number, why: string): void {
    clearTimeout(this.#deadline);
    const deadline = setTimeout(() => {
      // Timers run before sockets are read. After this process was blocked, the answer may already be there.
      // Two `setImmediate` let the sockets be read first, which clears or replaces the deadline.
      const endIfStillDue = (): void => {
        if (this.#deadline === deadline) this.#end(why);
      };
      setImmediate(() => setImmediate(endIfStillDue));
    }, afterMs);
    this.#deadline = deadline;
  }

  #clearDeadline(): void {
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
  }
}

/** One address to try for a peer. */
export interface DialTarget {
  /** `host:port`, as it was given. */
  readonly address: string;
  /** The index among the IP addresses that the host name resolves to. */
  readonly nth: number;
}

/** The most IP addresses to try for one host name. */
const MAX_PER_NAME = 8;

/**
 * Orders the addresses to try for a peer: where it last answered, then the address that it advertises, then
 * all others. A *round* is one pass through all of them. The answering node must identify itself as that
 * peer, so a wrong address only costs a moment. Does no I/O.
 */
export class DialOrder {
  /** The known addresses, most likely first. Never empty. */
  known: readonly string[];
  #advertised: string | null = null;
  #answered: DialTarget | null = null;
  /** Still to be tried in this round. */
  #untried: DialTarget[] = [];

  constructor(known: readonly string[]) {
    this.known = known;
  }

  /** Whether all addresses of this round have been tried. */
  get isRoundOver(): boolean {
    return this.#untried.length === 0;
  }

  /** Returns the address to try next. */
  next(): DialTarget {
    if (this.#untried.length === 0) this.#untried = this.#newRound();
    return this.#untried.shift() ?? { address: this.known[0] ?? '', nth: 0 };
  }

  /** Records the address that the peer advertised when it connected to us. A new address is tried next. */
  setAdvertised(address: string): void {
    if (address === this.#advertised) return;
    this.#advertised = address;
    this.#untried = [{ address, nth: 0 }];
  }

  /** Records where the peer answered. After a disconnect, the next round starts there. */
  answeredAt(target: DialTarget): void {
    this.#answered = target;
  }

  /** Restarts from the most likely address. */
  restartRound(): void {
    this.#untried = [];
  }

  /**
   * Records a failed attempt, and queues the host name's next IP address. `addresses` is the number of its IP
   * addresses.
   */
  failedAt({ address, nth }: DialTarget, addresses: number): void {
    if (nth + 1 < Math.min(addresses, MAX_PER_NAME)) this.#untried.unshift({ address, nth: nth + 1 });
  }

  /** Queues this target to be retried next. */
  retryNext(target: DialTarget): void {
    this.#untried.unshift(target);
  }

  #newRound(): DialTarget[] {
    const targets = [this.#advertised, ...this.known].flatMap((address) =>
      address === null ? [] : [{ address, nth: 0 }],
    );
    const all = this.#answered === null ? targets : [this.#answered, ...targets];
    const isFirstOccurrence = ({ address, nth }: DialTarget, at: number): boolean =>
      all.findIndex((other) => other.address === address && other.nth === nth) === at;
    return all.filter(isFirstOccurrence);
  }
}

type Addresses = Awaited<ReturnType<typeof lookupAll>>;

const lookupAll = (name: string) => lookup(name, { all: true });

/**
 * The DNS lookups in progress, so that a name is never looked up twice at once. Each lookup blocks a thread
 * of the pool that disk I/O needs too.
 */
const pendingLookups = new Map<string, Promise<Addresses>>();

/** Resolves all IP addresses of a name, in the system's order. Rejects with the system's error. */
export function addressesOf(name: string): Promise<Addresses> {
  const pending = pendingLookups.get(name) ?? lookupAll(name).finally(() => pendingLookups.delete(name));
  pendingLookups.set(name, pending);
  return pending;
}

/**
 * A `lookup` for `connect` that picks a name's nth address, or its last if it has fewer. `onResolved`
 * receives that address and the total count.
 */
function lookupNth(nth: number, onResolved: (address: string, count: number) => void): LookupFunction {
  return (name, _options, callback) => {
    addressesOf(name).then(
      (addresses) => {
        const chosen = addresses[Math.min(nth, addresses.length - 1)];
        if (chosen === undefined) return callback(new Error('has no address'), '');
        onResolved(chosen.address, addresses.length);
        callback(null, chosen.address, chosen.family);
      },
      (error: NodeJS.ErrnoException) => callback(error, ''),
    );
  };
}

/** Describes a socket error, to follow the peer's name or address and a colon. */
function describeSocketError(error: Error): string {
  const code = (error as NodeJS.ErrnoException).code ?? error.message;
  switch (code) {
    case 'ECONNREFUSED':
      return 'nothing is listening there';
    case 'ECONNRESET':
    case 'EPIPE':
      return 'reset the connection';
    case 'ETIMEDOUT':
      return 'does not answer';
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return 'no route to that address';
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return 'the host name cannot be resolved';
    default:
      return `connection error ${code}`;
  }
}
