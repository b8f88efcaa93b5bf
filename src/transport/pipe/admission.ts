/*
 * Admission control for client connections: connection limits, eviction of idle connections, and the PROXY
 * protocol.
 */

import { isIP } from 'node:net';
import { connectionNumber } from '../../chat/ids.ts';
import { formatReply, nothingDone } from '../../chat/protocol/replies.ts';
import { Networks } from '../../config/limits-schema.ts';
import { Connection, type ConnectionRules } from './connection.ts';
import type { PipeListener, PipeOptions, SocketId } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import { AddressQuotas, isOwnMachine, rateLimitKey } from './rate-limits.ts';
import { EVICTED, NO_PROXY_HEADER, SHUTTING_DOWN } from './failure-reasons.ts';

/**
 * Admits new sockets. It finds the client behind a proxy, refuses connections above the limits, and registers
 * the others.
 */
export class ConnectionLimits {
  readonly #service: PipeService;
  readonly #slots: ConnectionSlots;
  readonly #idle: IdleConnections;
  readonly #proxyHandshakes: ProxyHandshakes;
  readonly #quotas: AddressQuotas;
  readonly #rules: ConnectionRules;
  #state: 'open' | 'closed' = 'open';
  /**
   * The last connection number. It is never reset while the process runs, so a late event of an old
   * connection cannot affect a new one.
   */
  #lastNumber = 0;

  constructor(service: PipeService) {
    this.#service = service;
    const { options } = service.context;
    this.#rules = connectionRulesFrom(options);
    this.#proxyHandshakes = new ProxyHandshakes(options);
    this.#quotas = new AddressQuotas(options);
    this.#slots = new ConnectionSlots(options);
    this.#idle = new IdleConnections(this.#slots);
  }

  /** Refuses all further connections with a shutdown message. */
  close(): void {
    this.#state = 'closed';
  }

  /** Handles a new socket. A trusted proxy must first send a PROXY header. */
  opened(socket: SocketId, listener: PipeListener, address: string): void {
    if (!this.#proxyHandshakes.opened(socket, listener, address)) this.#enter(socket, listener, address);
  }

  /**
   * Handles bytes of a socket that is not admitted yet. Once the PROXY header is complete, returns the bytes
   * after it.
   */
  received(socket: SocketId, bytes: Uint8Array): Uint8Array | null {
    const client = this.#proxyHandshakes.received(socket, bytes);
    if (client === 'none') {
      this.#service.problems.note('no-proxy-header', this.#service.context.clock.nowMs());
      this.#refuse(socket, NO_PROXY_HEADER);
    }
    if (client === null || client === 'none') return null;
    this.#enter(socket, client.listener, client.address);
    return client.rest;
  }

  /** Forgets a socket that has ended or closed. Returns whether its PROXY header was still missing. */
  forget(socket: SocketId): boolean {
    return this.#proxyHandshakes.forget(socket);
  }

  leave({ addressKey }: Connection): void {
    this.#slots.leave(addressKey);
  }

  /** Recomputes the connection's client address and quota after the trusted proxies have changed. */
  refreshAddress(connection: Connection): void {
    const address = connection.listener.from?.();
    if (address === undefined || address === connection.address) return;
    this.#slots.leave(connection.addressKey);
    const addressKey = rateLimitKey(address);
    connection.setAddress(address, this.#quotas.of(addressKey, this.#service.context.clock.nowMs()));
    this.#slots.count(addressKey);
  }

  #enter(socket: SocketId, listener: PipeListener, address: string): void {
    const { context, reports } = this.#service;
    const nowMs = context.clock.nowMs();
    const addressKey = rateLimitKey(address);
    const refusal = this.#state === 'open' ? this.#takeSlot(addressKey, nowMs) : SHUTTING_DOWN;
    if (refusal !== null) {
      if (refusal !== SHUTTING_DOWN) reports.connectionRefused(address, refusal, nowMs);
      this.#refuse(socket, refusal);
      return;
    }
    this.#lastNumber += 1;
    const number = connectionNumber(this.#lastNumber);
    const quota = this.#quotas.of(addressKey, nowMs);
    this.#service.register(new Connection(socket, number, listener, address, quota, this.#rules, nowMs));
  }

  /**
   * Counts a connection and returns null, or returns why it is refused. May evict an idle connection to make
   * room.
   */
  #takeSlot(address: string, nowMs: number): string | null {
    const refusal = this.#slots.enter(address);
    if (refusal === null) return null;
    this.#service.countRefusal();
    const idle = this.#idle.chooseVictim(address, refusal.where, this.#service.all, nowMs);
    if (idle === undefined) return refusal.why;
    this.#service.signOff.begin(idle, formatReply(null, nothingDone(EVICTED)));
    return this.#slots.enter(address)?.why ?? null;
  }

  #refuse(socket: SocketId, why: string): void {
    const text = formatReply(null, nothingDone(why));
    this.#service.context.output.write(socket, text, Buffer.byteLength(text));
    this.#service.context.output.end(socket);
  }
}

/** Returns the rules that all connections share. The getters always read the current options. */
export const connectionRulesFrom = (options: PipeOptions): ConnectionRules => ({
  lines: {
    get maxLineBytes() {
      return options.maxLineBytes;
    },
    unframedAfterMs: 0,
  },
  guesses: {
    get maxLineBytes() {
      return options.maxLineBytes;
    },
    get unframedAfterMs() {
      return options.unframedAfterMs;
    },
  },
  pace: {
    get perSecond() {
      return options.commandsPerSecond;
    },
    get atOnce() {
      return options.commandBurst;
    },
  },
});

/**
 * Extra slots are reserved for addresses without a connection. Their number is `RESERVED_SLOTS`, or
 * `RESERVED_SHARE` of the limit if that is less.
 */
const RESERVED_SLOTS = 64;
const RESERVED_SHARE = 1 / 16;

/** Why a connection is refused. */
interface Refusal {
  /** Which limit is reached. */
  readonly where: 'node' | 'address';
  readonly why: string;
}

/** The total number of connection slots, including the reserved ones. */
export const slotsFor = (maxConnections: number): number =>
  maxConnections + Math.min(RESERVED_SLOTS, Math.floor(maxConnections * RESERVED_SHARE));

/** Counts connections, in total and by address, and refuses those above a limit. */
class ConnectionSlots {
  readonly #options: PipeOptions;
  readonly #byAddress = new Map<string, number>();
  #connections = 0;

  constructor(options: PipeOptions) {
    this.#options = options;
  }

  countOf(address: string): number {
    return this.#byAddress.get(address) ?? 0;
  }

  /** Counts the connection and returns null, or returns why it is refused. */
  enter(address: string): Refusal | null {
    const { maxConnections, connectionsPerAddress, ownMachine } = this.#options;
    const fromAddress = this.countOf(address);
    const slots = fromAddress === 0 ? slotsFor(maxConnections) : maxConnections;
    if (this.#connections >= slots) {
      return {
        where: 'node',
        why: `this node has ${maxConnections} connections already, try another node or later`,
      };
    }
    const isBounded = ownMachine === 'as-others' || !isOwnMachine(address);
    if (isBounded && fromAddress >= connectionsPerAddress) {
      return {
        where: 'address',
        why: `your address has ${connectionsPerAddress} connections to this node already`,
      };
    }
    this.count(address);
    return null;
  }

  /** Counts an admitted connection without checking the limits. */
  count(address: string): void {
    this.#connections += 1;
    this.#byAddress.set(address, this.countOf(address) + 1);
  }

  leave(address: string): void {
    const fromAddress = this.countOf(address);
    this.#connections -= 1;
    if (fromAddress > 1) this.#byAddress.set(address, fromAddress - 1);
    else this.#byAddress.delete(address);
  }
}

/** How long a new connection cannot be evicted, so that a person can read the greeting and begin to type. */
const EVICTION_GRACE_MS = 60_000;
/**
 * The shortest interval between searches through all connections, which take some milliseconds if there are
 * many.
 */
const POLL_EVERY_MS = 1_000;

/**
 * Chooses the connection to evict when all slots are taken. Candidates have been open for a minute and are
 * not logged in. It prefers the address with the most connections, and then the oldest connection.
 */
class IdleConnections {
  readonly #slots: ConnectionSlots;
  /** Cached candidates, in eviction order. */
  #candidates: Connection[] = [];
  #searchedAtMs = Number.NEGATIVE_INFINITY;

  constructor(slots: ConnectionSlots) {
    this.#slots = slots;
  }

  /** Returns the connection to evict for a new one from `address`. `where` is the limit that was reached. */
  chooseVictim(
    address: string,
    where: 'node' | 'address',
    connections: Iterable<Connection>,
    nowMs: number,
  ): Connection | undefined {
    // A client may evict connections of its own address or, if the node is full, of an address that has more
    // connections.
    const isEvictable = (idle: Connection): boolean =>
      idle.addressKey === address ||
      (where === 'node' && this.#slots.countOf(idle.addressKey) > this.#slots.countOf(address));
    const known = this.#candidates.find((idle) => isIdle(idle, nowMs) && isEvictable(idle));
    if (known !== undefined || nowMs - this.#searchedAtMs < POLL_EVERY_MS) return known;
    this.#searchedAtMs = nowMs;
    this.#candidates = [...connections]
      .filter((connection) => isIdle(connection, nowMs))
      .toSorted(
        (one, other) =>
          this.#slots.countOf(other.addressKey) - this.#slots.countOf(one.addressKey) ||
          one.openedAtMs - other.openedAtMs,
      );
    return this.#candidates.find(isEvictable);
  }
}

const isIdle = ({ phase, isLoggedIn, openedAtMs }: Connection, nowMs: number): boolean =>
  phase.kind === 'open' && !isLoggedIn && nowMs - openedAtMs >= EVICTION_GRACE_MS;

/** A proxy connection whose PROXY header is incomplete. */
interface PendingProxy {
  readonly listener: PipeListener;
  /** The proxy's own address. */
  readonly address: string;
  bytes: Buffer;
}

/** The client for which a proxy has opened a connection, and the bytes after the header. */
interface ProxiedClient {
  readonly listener: PipeListener;
  readonly address: string;
  readonly rest: Uint8Array;
}

/** Connections of trusted proxies whose header is not complete yet. */
class ProxyHandshakes {
  readonly #proxies: Networks;
  readonly #waiting = new Map<SocketId, PendingProxy>();

  constructor(options: Pick<PipeOptions, 'clientLimits'>) {
    this.#proxies = new Networks(() => options.clientLimits.trustedProxies);
  }

  /** Returns whether the socket comes from a trusted proxy, and if so waits for its header. */
  opened(socket: SocketId, listener: PipeListener, address: string): boolean {
    const plain = address.replace(/^::ffff:(?=\d+\.)/i, '');
    // WebSockets use an HTTP header instead.
    if (listener.framing !== 'guess' || !this.#proxies.has(plain)) return false;
    this.#waiting.set(socket, { listener, address: rateLimitKey(plain), bytes: Buffer.alloc(0) });
    return true;
  }

  /**
   * Returns the client of the connection; `none` if the header is invalid; null if it is incomplete, or if
   * the socket was refused or has ended.
   */
  received(socket: SocketId, bytes: Uint8Array): ProxiedClient | 'none' | null {
    const waiting = this.#waiting.get(socket);
    if (waiting === undefined) return null;
    waiting.bytes = Buffer.concat([waiting.bytes, bytes]);
    const header = readProxyHeader(waiting.bytes);
    if (header.kind === 'unfinished') return null;
    this.#waiting.delete(socket);
    if (header.kind === 'none') return 'none';
    const { listener, address } = waiting;
    return { listener, address: header.address ?? address, rest: waiting.bytes.subarray(header.length) };
  }

  /** Forgets a socket that has ended. Returns whether its header was still missing. */
  forget(socket: SocketId): boolean {
    return this.#waiting.delete(socket);
  }
}

/** The maximum length of a version 1 header, such as `PROXY TCP4 192.0.2.7 192.0.2.1 50000 6666`. */
const MAX_TEXT_BYTES = 107;
const TEXT_HEADER = /^PROXY (?:UNKNOWN\b.*|TCP[46] (\S+) \S+ \d+ \d+)$/;
const BINARY_SIGNATURE = Buffer.from('0d0a0d0a000d0a515549540a', 'hex');
const BINARY_HEAD_BYTES = 16;

type ProxyHeader =
  /** More bytes are to come. */
  | { readonly kind: 'unfinished' }
  /**
   * `address` is null if the connection is the proxy's own. `length` is the offset of the client's first
   * byte.
   */
  | { readonly kind: 'header'; readonly address: string | null; readonly length: number }
  | { readonly kind: 'none' };

/** Reads the PROXY protocol's header, version 1 or 2, from the first bytes of a connection. */
function readProxyHeader(bytes: Buffer): ProxyHeader {
  const looksBinary = BINARY_SIGNATURE.subarray(0, bytes.length).equals(
    bytes.subarray(0, BINARY_SIGNATURE.length),
  );
  return looksBinary && bytes.length > 0 ? readBinaryHeader(bytes) : readTextHeader(bytes);
}

function readTextHeader(bytes: Buffer): ProxyHeader {
  const end = bytes.indexOf('\r\n');
  if (end === -1)
    return bytes.length < MAX_TEXT_BYTES && 'PROXY '.startsWith(bytes.toString('latin1', 0, 6))
      ? { kind: 'unfinished' }
      : { kind: 'none' };
  const match = end < MAX_TEXT_BYTES ? TEXT_HEADER.exec(bytes.toString('latin1', 0, end)) : null;
  const address = match?.[1] ?? null;
  if (match === null || (address !== null && isIP(address) === 0)) return { kind: 'none' };
  return { kind: 'header', address, length: end + 2 };
}

function readBinaryHeader(bytes: Buffer): ProxyHeader {
  if (bytes.length < BINARY_HEAD_BYTES) return { kind: 'unfinished' };
  const version = bytes.readUInt8(12) >> 4;
  const command = bytes.readUInt8(12) & 0x0f;
  const family = bytes.readUInt8(13) >> 4;
  const length = BINARY_HEAD_BYTES + bytes.readUInt16BE(14);
  if (version !== 2) return { kind: 'none' };
  if (bytes.length < length) return { kind: 'unfinished' };
  const body = bytes.subarray(BINARY_HEAD_BYTES, length);
  // Command 1 is a proxied connection. Family 1 is IPv4, and 2 is IPv6. The client's address comes first.
  if (command === 1 && family === 1 && body.length >= 12)
    return { kind: 'header', address: [...body.subarray(0, 4)].join('.'), length };
  if (command === 1 && family === 2 && body.length >= 36) {
    const groups = Array.from({ length: 8 }, (_, at) => body.readUInt16BE(2 * at).toString(16));
    return { kind: 'header', address: groups.join(':'), length };
  }
  return { kind: 'header', address: null, length };
}
