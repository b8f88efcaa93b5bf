/*
 * Admission control for client connections. `ConnectionLimits` is the entry point. It uses `ProxyHandshakes`
 * to learn the client's address behind a proxy, `ConnectionSlots` to count connections against the limits,
 * and `IdleConnections` to make room by eviction. Limits are counted by "address key", which is a client's
 * IPv4 address or the /64 network of its IPv6 address. The last two classes only ever see such keys.
 */

import { connectionNumber } from '../../chat/ids.ts';
import { formatReply, nothingDone } from '../../chat/protocol/replies.ts';
import { isOwnMachine, rateLimitKey } from '../../config/ip-address.ts';
import { Connection, type ConnectionRules } from './connection.ts';
import type { PipeListener, PipeOptions, SocketId } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import { ProxyHandshakes, type ProxiedClient } from './proxy-protocol.ts';
import { AddressQuotas } from './abuse-limits.ts';
import { EVICTED, HIT_A_BUG, NO_PROXY_HEADER, SHUTTING_DOWN, notEncrypted } from './failure-reasons.ts';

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
    if (!this.#proxyHandshakes.opened(socket, listener, address)) this.#admit(socket, listener, address);
  }

  /**
   * Handles bytes of a socket that is not admitted yet. Once the PROXY header is complete, returns the bytes
   * after it.
   */
  received(socket: SocketId, bytes: Uint8Array): Uint8Array | null {
    const client = this.#readProxyHeader(socket, bytes);
    // `none` means that the header is invalid, and null that there is nothing to admit yet.
    if (client === 'none') {
      this.#service.problems.note('no-proxy-header', this.#service.context.clock.nowMs());
      this.#refuse(socket, NO_PROXY_HEADER);
    }
    if (client === null || client === 'none') return null;
    this.#admit(socket, client.listener, client.address);
    return client.rest;
  }

  #readProxyHeader(socket: SocketId, bytes: Uint8Array): ProxiedClient | 'none' | null {
    try {
      return this.#proxyHandshakes.received(socket, bytes);
    } catch (error) {
      this.#service.exceptions.contain(error, 'the parser of PROXY headers');
      this.forget(socket);
      this.#refuse(socket, HIT_A_BUG);
      return null;
    }
  }

  /** Forgets a socket that has ended or closed. Returns whether its PROXY header was still missing. */
  forget(socket: SocketId): boolean {
    return this.#proxyHandshakes.forget(socket);
  }

  /** Frees the slot of a connection that has closed. */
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

  #admit(socket: SocketId, listener: PipeListener, address: string): void {
    const { context, reports } = this.#service;
    const nowMs = context.clock.nowMs();
    const addressKey = rateLimitKey(address);

    const refusal =
      this.#state === 'open'
        ? (tlsRefusal(listener, context.options) ?? this.#takeSlot(addressKey, nowMs))
        : SHUTTING_DOWN;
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

    // The victim is not logged in, so it normally closes at once and frees its slot for a second attempt.
    this.#service.signOff.begin(idle, formatReply(null, nothingDone(EVICTED)));
    return this.#slots.enter(address)?.why ?? null;
  }

  #refuse(socket: SocketId, why: string): void {
    const text = formatReply(null, nothingDone(why));
    this.#service.context.output.write(socket, text, Buffer.byteLength(text));
    this.#service.context.output.end(socket);
  }
}

/**
 * Refuses a client that must use TLS. Where accounts need no password, it is admitted for the original
 * protocol, and `validate` refuses its other requests.
 */
const tlsRefusal = ({ tlsAdvice }: PipeListener, { openAccounts }: PipeOptions): string | null =>
  tlsAdvice === undefined || openAccounts === 'everywhere' ? null : notEncrypted(tlsAdvice);

/**
 * Returns the framing and rate settings that all connections share. The getters always read the current
 * options. With `lines` only a newline ends a command. With `guesses`, so does a pause of `unframedAfterMs`.
 */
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

  /**
   * Counts the connection and returns null, or returns why it is refused. An address without a connection may
   * use the reserved slots.
   */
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

    // `as-others` means that loopback is limited like any other address.
    const isAddressLimited = ownMachine === 'as-others' || !isOwnMachine(address);
    if (isAddressLimited && fromAddress >= connectionsPerAddress) {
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
const SEARCH_EVERY_MS = 1_000;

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

    // Try the result of the last search first. Its candidates may have logged in or left since.
    const cached = this.#candidates.find((idle) => isIdle(idle, nowMs) && isEvictable(idle));
    if (cached !== undefined || nowMs - this.#searchedAtMs < SEARCH_EVERY_MS) return cached;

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
