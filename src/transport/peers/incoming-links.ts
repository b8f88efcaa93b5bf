/*
 * Accepts, authenticates and reads the connections that other nodes open to this one. A connection passes
 * through three stages:
 * 1. `secureConnection` authenticates it by TLS with a shared key, unless `plain` connections are allowed.
 * 2. `IncomingConnection` reads its *greeting*, the first frame, which identifies the node.
 * 3. Once it is admitted, `IncomingLinks` makes it that peer's current connection, and its frames go to the
 *    *listener*, which is the Raft node.
 *
 * Two other kinds of connection arrive at the same port, and differ from stage 2 on. A *heartbeat connection*
 * carries copies of a peer's short frames past a backlog on its main connection. An HTTP connection exchanges
 * files. A *credential name* says which key a connection has used, or is `plain`.
 */

import { randomBytes } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { ConnectionMeter } from '../../base/meters.ts';
import type { Address } from '../../config/address.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { Greeting } from '../../raft/driver/peers.ts';
import { listen } from '../listen.ts';
import type { PeerLinksOptions } from './peer-links.ts';
import {
  FrameParser,
  KEEP_ALIVE_AFTER_MS,
  MAX_GREETING_BYTES,
  PEER_TIMEOUTS,
  decodeOpening,
  encodeFrames,
  encodeOpening,
  encodeReceipt,
  checkGreeting,
  type HeartbeatOpening,
} from './protocol.ts';
import { PLAIN, acceptPsk, findKey, includesName, type Credentials } from '../../secrets/cluster-keys.ts';

/**
 * The limit for connections that are not identified yet. Above it the oldest is closed, because a real node
 * identifies itself quickly.
 */
const MAX_UNGREETED = 64;
/**
 * The limit for admitted peers that this node does not know as members, such as ones that were just added or
 * removed. Above it the oldest is closed.
 */
const MAX_NON_MEMBERS = 32;

const CREDENTIALS_REVOKED = 'used a secret that is no longer accepted, or none';

interface IncomingLinksEvents {
  /** A peer has connected and was admitted. Its frames follow. */
  onIncomingOpened(greeting: Greeting): void;
  /** The newest connection of this peer has ended. */
  onIncomingClosed(peer: NodeId): void;
}

/** A connection that has not authenticated yet. */
interface Unauthenticated {
  /** The other end's `address:port`, for the log. */
  readonly remote: string;
  /** Closes the connection if it takes too long. */
  readonly timer: NodeJS.Timeout;
}

/** An admitted peer's incoming connection. */
interface AdmittedPeer {
  readonly connection: IncomingConnection;
  /** The name of the credentials that it used. See `credentialName`. */
  readonly credentialName: string;
  /** Its sequence number among all incoming connections. A connection accepted later has a higher one. */
  readonly sequence: number;
}

/** Listens for the other nodes, and keeps only the newest incoming connection from each. */
export class IncomingLinks {
  readonly #options: PeerLinksOptions;
  readonly #events: IncomingLinksEvents;
  readonly #servers: Server[] = [];
  /** The unauthenticated connections, oldest first. */
  readonly #unauthenticated = new Map<Socket, Unauthenticated>();
  /**
   * The authenticated connections that have not been admitted yet. A peer identifies itself with a greeting,
   * its first frame.
   */
  readonly #ungreeted = new Set<IncomingConnection>();
  readonly #peers = new Map<NodeId, AdmittedPeer>();
  /** The connections that were passed to `serveHttp`, with the names of their credentials. */
  readonly #httpSockets = new Map<Socket, string>();
  #members: ReadonlySet<NodeId> = new Set();
  #lastSequence = 0;
  #evictedCount = 0;
  #evictedPeerCount = 0;

  constructor(options: PeerLinksOptions, events: IncomingLinksEvents) {
    this.#options = options;
    this.#events = events;
  }

  /** The connections that are not identified yet. */
  get handshakes(): ConnectionMeter {
    const open = this.#ungreeted.size + this.#unauthenticated.size;
    return { open, limit: MAX_UNGREETED, dropped: this.#evictedCount };
  }

  /** The connections of admitted peers. Each has a main one, and may have one for heartbeats. */
  get admitted(): ConnectionMeter {
    const withHeartbeats = [...this.#peers.values()].filter(({ connection }) => connection.hasHeartbeats);
    const limit = 2 * (this.#members.size + MAX_NON_MEMBERS);
    return { open: this.#peers.size + withHeartbeats.length, limit, dropped: this.#evictedPeerCount };
  }

  /**
   * Starts listening.
   * @returns the address, with the port that was actually bound.
   * @throws {ListenError}
   */
  async listen(listenHosts: readonly string[]): Promise<Address> {
    const { listenOn } = this.#options;
    let { port } = listenOn;
    for (const host of listenHosts) {
      const server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
      this.#servers.push(server);
      port = await listen(server, { host, port }, listenOn);
    }
    return { host: listenOn.host, port };
  }

  /** Sets the members, and closes the connections of other peers. If one reconnects, it is checked again. */
  closeAllExcept(peers: ReadonlySet<NodeId>): void {
    this.#members = peers;
    for (const [peer, { connection }] of this.#peers)
      if (!peers.has(peer)) connection.close('is not a member of the cluster');
  }

  /** Call this when the accepted credentials have changed. Connections that used removed ones are closed. */
  credentialsChanged(): void {
    for (const { connection, credentialName: credential } of this.#peers.values())
      if (!this.#isAccepted(credential)) connection.close(CREDENTIALS_REVOKED);
    for (const [socket, credential] of this.#httpSockets) if (!this.#isAccepted(credential)) socket.destroy();
  }

  /** Stops listening and ends every connection. */
  async close(): Promise<void> {
    const closed = this.#servers.map(
      (server) => new Promise<void>((resolve) => server.close(() => resolve())),
    );
    const peers = [...this.#peers.values()].map(({ connection }) => connection);
    for (const connection of [...this.#ungreeted, ...peers]) connection.close(null);
    for (const socket of this.#unauthenticated.keys()) socket.destroy();
    await Promise.all(closed);
  }

  /** Authenticates a new connection, and then passes it to `#adopt`. */
  #accept(socket: Socket): void {
    socket.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);
    const remote = `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
    if (this.handshakes.open >= MAX_UNGREETED) this.#evictOldest();
    this.#lastSequence += 1;
    const sequence = this.#lastSequence;

    // Until it has authenticated, the connection ends by a timeout, by eviction, or by its other end.
    const { openingMs } = this.#options.timeouts ?? PEER_TIMEOUTS;
    const onTimeout = (): void => this.#drop(socket, `did not authenticate within ${openingMs} ms`);
    const onClose = (): void => this.#drop(socket, 'disconnected before it authenticated');
    const timer = setTimeout(onTimeout, openingMs);
    this.#unauthenticated.set(socket, { remote, timer });
    socket.once('close', onClose);

    secureConnection(socket, this.#credentials, needsSecretText(this.#options.secretAdvice), (secured) => {
      clearTimeout(timer);
      socket.off('close', onClose);
      this.#unauthenticated.delete(socket);
      this.#adopt(secured, sequence, remote);
    });
  }

  /** Closes a connection that has not authenticated. Only the first reason is reported. */
  #drop(socket: Socket, why: string): void {
    const connection = this.#unauthenticated.get(socket);
    if (connection !== undefined) {
      clearTimeout(connection.timer);
      this.#unauthenticated.delete(socket);
      this.#options.observe({ kind: 'closed-incoming', peer: null, remote: connection.remote, why });
    }
    socket.destroy();
  }

  /** Closes the oldest unauthenticated connection or, if there is none, the oldest one without a greeting. */
  #evictOldest(): void {
    const why = 'too many unauthenticated connections';
    this.#evictedCount += 1;
    const [unauthenticated] = this.#unauthenticated.keys();
    const [ungreeted] = this.#ungreeted;
    if (unauthenticated !== undefined) this.#drop(unauthenticated, why);
    else ungreeted?.close(why);
  }

  /** Begins to read an authenticated connection, which must now send its greeting. */
  #adopt({ socket, credentialName: credential }: SecuredConnection, sequence: number, remote: string): void {
    const connection: IncomingConnection = new IncomingConnection(socket, this.#options, {
      outdatedReason: (peer) =>
        this.#isAccepted(credential) ? this.#outdatedReason(peer, sequence) : CREDENTIALS_REVOKED,
      admitted: (greeting) => this.#admitted(greeting, { connection, sequence, credentialName: credential }),
      mainOf: ({ from }) => {
        this.#ungreeted.delete(connection);
        const main = this.#peers.get(from);
        return main?.credentialName === credential ? main.connection : undefined;
      },
      admitHttp: () => {
        if (!this.#isAccepted(credential)) return false;
        this.#httpSockets.set(socket, credential);
        socket.once('close', () => this.#httpSockets.delete(socket));
        return true;
      },
      ended: (peer, why) => {
        this.#ungreeted.delete(connection);
        if (why !== null) this.#options.observe({ kind: 'closed-incoming', peer, remote, why });
        // A connection that was never admitted, or was replaced, leaves the peer's current one in place.
        if (peer === null || this.#peers.get(peer)?.connection !== connection) return;
        this.#peers.delete(peer);
        this.#events.onIncomingClosed(peer);
      },
    });

    this.#ungreeted.add(connection);
  }

  readonly #credentials = () => this.#options.credentials?.() ?? PLAIN;

  #isAccepted(credential: string): boolean {
    return includesName(this.#credentials(), credential);
  }

  /**
   * Returns a reason if this connection is older than the peer's current one, because greetings may be read
   * out of order. An older connection was abandoned, or belongs to an earlier process of the peer. Its
   * remaining frames must not be mixed with the newer connection's.
   */
  #outdatedReason(peer: NodeId, sequence: number): string | null {
    const existing = this.#peers.get(peer);
    return existing === undefined || existing.sequence < sequence
      ? null
      : "is older than the same node's current connection";
  }

  /**
   * Registers an admitted connection. It replaces any earlier one of that peer, which the peer has already
   * abandoned.
   */
  #admitted(greeting: Greeting, accepted: AdmittedPeer): void {
    const peer = greeting.from;
    this.#ungreeted.delete(accepted.connection);
    const older = this.#peers.get(peer);
    this.#peers.set(peer, accepted);
    older?.connection.close('was replaced by a newer connection');
    this.#limitNonMembers();

    this.#options.observe({ kind: 'accepted', peer });
    this.#events.onIncomingOpened(greeting);
  }

  #limitNonMembers(): void {
    const [oldest, ...others] = [...this.#peers].filter(([peer]) => !this.#members.has(peer));
    if (oldest === undefined || others.length < MAX_NON_MEMBERS) return;

    const [, { connection }] = oldest;
    this.#evictedPeerCount += 1;
    connection.close('too many nodes that are not members are connected');
  }
}

interface IncomingConnectionEvents {
  /**
   * Returns the reason why this peer's connection is outdated; null if it is not. Called before the greeting
   * is answered.
   */
  outdatedReason(peer: NodeId): string | null;
  /** The other end was admitted as a peer. Its frames follow. */
  admitted(greeting: Greeting): void;
  /**
   * Called for a heartbeat connection. Returns its peer's main connection, if both used the same credentials.
   */
  mainOf(opening: HeartbeatOpening): IncomingConnection | undefined;
  /** Called for an HTTP connection. Returns false if its credentials were retired since its handshake. */
  admitHttp(): boolean;
  /** Called exactly once. `why` is null if the other end closed the connection. */
  ended(peer: NodeId | null, why: string | null): void;
}

type State =
  /** It has not identified itself yet. */
  | { readonly kind: 'unidentified' }
  /** It was refused, and has some time to read the reason. */
  | { readonly kind: 'refused' }
  | { readonly kind: 'peer'; readonly id: NodeId }
  /** A second connection of the peer, on which heartbeats overtake a backlog on its main connection. */
  | { readonly kind: 'heartbeats'; readonly main: IncomingConnection }
  | { readonly kind: 'over' };

/** How often a receipt is sent even without traffic, because it also carries this node's wall clock. */
const CLOCK_INTERVAL_MS = 10_000;
/**
 * A main connection that delivers nothing for this long counts as stalled. That is longer than TCP takes to
 * retransmit a lost packet.
 */
const STALLED_MS = 500;
/** Without further incoming data, a pending receipt is sent after this multiple of `receiptMs`. */
const RECEIPT_DELAY_FACTOR = 1.5;

/**
 * One incoming connection. It must send a greeting in time, and its later frames go to the listener. In the
 * other direction it sends receipts, which show the peer that its data is being read.
 */
class IncomingConnection {
  readonly #socket: Socket;
  readonly #options: PeerLinksOptions;
  readonly #events: IncomingConnectionEvents;
  readonly #parser: FrameParser;
  #state: State = { kind: 'unidentified' };
  /** Before admission, the greeting timeout. Afterwards, the timer for a pending receipt. */
  #timer: NodeJS.Timeout | undefined;
  /** When the last receipt was sent. */
  #receiptAtMs = 0;
  /** Sends our clock to the peer, even while it sends nothing. */
  #clockTimer: NodeJS.Timeout | undefined;
  /**
   * The token that a heartbeat connection must present. It ties that connection to the process and data
   * folder named in this one's greeting.
   */
  #heartbeatToken: string | undefined;
  /** The heartbeat connection that has presented the token, if any. */
  #heartbeats: IncomingConnection | undefined;
  /** When the admitted peer's bytes were last read from this connection. */
  #readAtMs = -Infinity;

  constructor(socket: Socket, options: PeerLinksOptions, events: IncomingConnectionEvents) {
    this.#socket = socket;
    this.#options = options;
    this.#events = events;
    this.#parser = new FrameParser({
      firstFrameBytes: MAX_GREETING_BYTES,
      frameBytes: options.maxFrameBytes,
    });
    const { openingMs } = this.#timeouts;
    this.#timer = setTimeout(() => this.close(`sent no greeting within ${openingMs} ms`), openingMs);
    socket
      .on('data', this.#onData)
      .on('error', this.#onClose)
      .on('end', this.#onClose)
      .on('close', this.#onClose);
  }

  get hasHeartbeats(): boolean {
    return this.#heartbeats !== undefined && this.#heartbeats.#state.kind !== 'over';
  }

  /** Closes the connection. `why` is null if there is nothing to report. */
  close(why: string | null): void {
    if (this.#state.kind === 'over') return;
    const peer = this.#state.kind === 'peer' ? this.#state.id : null;
    this.#state = { kind: 'over' };
    clearTimeout(this.#timer);
    clearInterval(this.#clockTimer);
    this.#heartbeats?.close(null);
    this.#socket.destroy();
    this.#events.ended(peer, why);
  }

  readonly #onData = (chunk: Uint8Array): void => this.#read(chunk);
  readonly #onClose = (): void => this.close(null);

  #read(chunk: Uint8Array): void {
    const { serveHttp } = this.#options;
    if (this.#state.kind === 'unidentified' && serveHttp !== undefined && beginsHttp(chunk))
      return this.#handOverToHttp(chunk, serveHttp);
    if (this.#state.kind === 'refused' || this.#state.kind === 'over') return;

    const parsed = this.#parser.push(chunk);
    if (parsed.kind === 'broken') {
      // A peer with a secret begins with TLS, which this node does not speak if it has none. The answer makes
      // that peer's handshake fail with a TLS error. A bare close would look as if this process had exited.
      if (this.#state.kind === 'unidentified' && beginsTls(chunk))
        this.#socket.write(encodeFrames([encodeOpening({ kind: 'refusal', why: HAS_NO_SECRET })]));
      return this.close(`sent ${parsed.why}`);
    }

    // The opening frame changes the state, which then decides where the other frames go.
    const frames = this.#state.kind === 'unidentified' ? this.#readOpening(parsed.frames) : parsed.frames;
    if (this.#state.kind === 'heartbeats') return this.#state.main.#receiveHeartbeatCopies(frames);
    if (this.#state.kind !== 'peer') return;

    this.#readAtMs = performance.now();
    this.#scheduleReceipt();
    const { id } = this.#state;
    if (frames.length > 0) this.#options.listener.received(id, frames);
    if (this.#parser.isMidFrame) this.#options.listener.arriving?.(id);
  }

  /**
   * Heartbeat copies are accepted only while this connection delivers bytes. Otherwise a leader whose entries
   * cannot arrive would stay leader.
   */
  #receiveHeartbeatCopies(frames: readonly Uint8Array[]): void {
    const isStalled = performance.now() - this.#readAtMs > (this.#timeouts.stalledMs ?? STALLED_MS);
    if (this.#state.kind === 'peer' && !isStalled && frames.length > 0)
      this.#options.listener.received(this.#state.id, frames);
  }

  /** Makes this the heartbeat connection of the main one that issued the token. */
  #attachAsHeartbeats(opening: HeartbeatOpening): void {
    const main = this.#events.mainOf(opening);
    if (main === undefined || main.#heartbeatToken !== opening.token)
      return this.close('sent the heartbeat token of no open connection');
    clearTimeout(this.#timer);
    main.#heartbeats?.close(null);
    main.#heartbeats = this;
    this.#state = { kind: 'heartbeats', main };
  }

  /** Passes an HTTP connection to `serve`, including the bytes already read. */
  #handOverToHttp(first: Uint8Array, serve: (socket: Socket) => void): void {
    if (!this.#events.admitHttp()) return this.close(CREDENTIALS_REVOKED);

    const socket = this.#socket;
    this.#state = { kind: 'over' };
    clearTimeout(this.#timer);
    socket.off('data', this.#onData).off('end', this.#onClose).off('close', this.#onClose);
    this.#events.ended(null, null);

    socket.pause();
    socket.unshift(first);
    serve(socket);
    socket.resume();
  }

  /** Processes the opening frame, if it has arrived. Returns the frames after it, for the listener. */
  #readOpening([first, ...rest]: readonly Uint8Array[]): readonly Uint8Array[] {
    if (first === undefined) return [];

    const opening = decodeOpening(first);
    if (opening?.kind === 'heartbeats') {
      this.#attachAsHeartbeats(opening);
      return rest;
    }
    if (opening?.kind !== 'greeting') {
      this.close('sent something other than a greeting');
      return [];
    }

    this.#handleGreeting(opening.greeting);
    return rest;
  }

  /** Admits the peer and answers its greeting, or refuses it. */
  #handleGreeting(greeting: Greeting): void {
    const { self, versions, listener } = this.#options;
    const outdatedReason = this.#events.outdatedReason(greeting.from);
    if (outdatedReason !== null) return this.close(outdatedReason);

    // The greeting must be valid, from any node (`from: null`). Then the listener decides about that node.
    const greetingCheck = checkGreeting(greeting, { self, from: null, versions });
    const admission = greetingCheck.kind === 'admitted' ? listener.admit(greeting) : greetingCheck;
    if (admission.kind === 'refused') return this.#refuse(greeting.from, admission.why);

    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#state = { kind: 'peer', id: greeting.from };

    // Answer with this node's greeting, and a token with which the peer may add a heartbeat connection.
    const answer = listener.greetingFor(greeting.from);
    const { clocks } = this.#options;
    this.#heartbeatToken = randomBytes(16).toString('hex');
    const opening = encodeOpening({
      kind: 'greeting',
      greeting: answer,
      clockMs: clocks?.ownMs(),
      heartbeatToken: this.#heartbeatToken,
    });
    this.#socket.write(encodeFrames([opening]));

    if (clocks !== undefined)
      this.#clockTimer = setInterval(() => this.#writeReceipt(), this.#timeouts.clockMs ?? CLOCK_INTERVAL_MS);
    this.#events.admitted(greeting);
  }

  /** Sends the reason, and gives the other end time to read it. Closing at once might lose it. */
  #refuse(from: NodeId, why: string): void {
    this.#state = { kind: 'refused' };
    this.#options.observe({ kind: 'refused', peer: from, why });
    this.#socket.end(encodeFrames([encodeOpening({ kind: 'refusal', why })]));
  }

  /**
   * Sends a receipt if the last one is `receiptMs` old, and otherwise schedules one. The timer is longer than
   * that, so under steady traffic incoming data triggers the receipt first, and no timer wakes the process.
   */
  #scheduleReceipt(): void {
    const { receiptMs } = this.#timeouts;
    if (this.#readAtMs - this.#receiptAtMs >= receiptMs) this.#writeReceipt();
    else this.#timer ??= setTimeout(() => this.#writeReceipt(), RECEIPT_DELAY_FACTOR * receiptMs);
  }

  #writeReceipt(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#receiptAtMs = performance.now();
    this.#socket.write(encodeReceipt(this.#options.clocks?.ownMs()));
  }

  get #timeouts() {
    return this.#options.timeouts ?? PEER_TIMEOUTS;
  }
}

/** A greeting cannot start like an HTTP request, because its length prefix would be far above the limit. */
const beginsHttp = (chunk: Uint8Array): boolean =>
  /^(?:GET|PUT|HEAD) /.test(
    Buffer.from(chunk.buffer, chunk.byteOffset, Math.min(5, chunk.byteLength)).toString('latin1'),
  );

const HAS_NO_SECRET = 'this node has no secret';
const NEEDS_SECRET = 'this cluster requires a secret';
const COPY_SECRET =
  'Copy the file cluster.secret.json of another node to this machine, and name it in the configuration: "secretFile": "./cluster.secret.json"';

/** The refusal for a node that connects without a secret. */
const needsSecretText = (advice: string | undefined): string =>
  advice === undefined ? `${NEEDS_SECRET}. ${COPY_SECRET}` : `${NEEDS_SECRET}: ${advice}`;

/** A connection that may send its greeting now. */
interface SecuredConnection {
  /** The stream to use. */
  readonly socket: Socket;
  /** The name of the credentials that it used. See `credentialName`. */
  readonly credentialName: string;
}

/**
 * Authenticates an incoming connection with one of the accepted credentials. Of an unauthenticated
 * connection, only the first bytes are read, to detect a node without a secret and send it a refusal.
 * @param needsSecret the text of that refusal.
 * @param onSecured called once, or never if the socket is closed first.
 */
function secureConnection(
  socket: Socket,
  credentials: () => readonly Credentials[],
  needsSecret: string,
  onSecured: (secured: SecuredConnection) => void,
): void {
  if (credentials().every(({ kind }) => kind === 'plain'))
    return onSecured({ socket, credentialName: 'plain' });

  // The first bytes show whether the other end uses TLS. They are put back for the next reader.
  socket.on('error', () => undefined);
  socket.once('data', (first: Buffer) => {
    socket.pause();
    socket.unshift(first);

    if (beginsTls(first))
      return acceptPsk(
        socket,
        (identity) => findKey(credentials(), identity),
        (proof) => onSecured({ socket: proof.socket, credentialName: proof.identity }),
      );

    if (credentials().some(({ kind }) => kind === 'plain')) onSecured({ socket, credentialName: 'plain' });
    else socket.end(encodeFrames([encodeOpening({ kind: 'refusal', why: needsSecret })]));
    socket.resume();
  });
}

/**
 * Detects a TLS handshake by its record type (0x16) and version (3.1 or later). A greeting cannot start like
 * one, because those bytes, read as its length prefix, would be above the limit for greetings.
 */
const beginsTls = ([first, second, third = 0]: Uint8Array): boolean =>
  first === 0x16 && second === 0x03 && third > 0;
