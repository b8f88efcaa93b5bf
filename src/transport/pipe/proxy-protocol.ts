/*
 * The PROXY protocol, with which a load balancer passes on its client's address. The proxy sends a header
 * before the client's first byte, as text (version 1) or in binary (version 2). Only the proxies that the
 * configuration trusts may do so, and they must.
 */

import { isIP } from 'node:net';
import { rateLimitKey, unmapIPv4 } from '../../config/ip-address.ts';
import { Networks } from '../../config/limits-schema.ts';
import type { PipeListener, PipeOptions, SocketId } from './pipe-context.ts';

/** A proxy connection whose PROXY header is incomplete. */
interface PendingHandshake {
  readonly listener: PipeListener;
  /** The proxy's own address. */
  readonly address: string;
  bytes: Buffer;
}

/** The client for which a proxy has opened a connection, and the bytes after the header. */
export interface ProxiedClient {
  readonly listener: PipeListener;
  readonly address: string;
  readonly rest: Uint8Array;
}

/** Connections of trusted proxies whose header is not complete yet. */
export class ProxyHandshakes {
  readonly #proxies: Networks;
  readonly #waiting = new Map<SocketId, PendingHandshake>();

  constructor(options: Pick<PipeOptions, 'clientLimits'>) {
    this.#proxies = new Networks(() => options.clientLimits.trustedProxies);
  }

  /** Returns whether the socket comes from a trusted proxy, and if so waits for its header. */
  opened(socket: SocketId, listener: PipeListener, address: string): boolean {
    const unmapped = unmapIPv4(address);
    // Only plain TCP listeners (`guess` framing) use the PROXY protocol. WebSockets use an HTTP header
    // instead.
    if (listener.framing !== 'guess' || !this.#proxies.has(unmapped)) return false;
    this.#waiting.set(socket, { listener, address: rateLimitKey(unmapped), bytes: Buffer.alloc(0) });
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
/** Captures the client's address. A proxy that has none to pass on sends `UNKNOWN`. */
const TEXT_HEADER = /^PROXY (?:UNKNOWN\b.*|TCP[46] (\S+) \S+ \d+ \d+)$/;
/** A version 2 header has a head, which begins with this signature, and a body with the addresses. */
const BINARY_SIGNATURE = Buffer.from('0d0a0d0a000d0a515549540a', 'hex');
const BINARY_HEAD_BYTES = 16;

/** The head's `command` for a client's connection. Otherwise the connection is the proxy's own. */
const PROXIED_CONNECTION = 1;
/** The values of the head's address `family`. */
const IPV4_FAMILY = 1;
const IPV6_FAMILY = 2;
/**
 * The body begins with the client's address, the address that it called, and their two ports. That makes
 * 4 + 4 + 2 + 2 bytes for IPv4, and 16 + 16 + 2 + 2 for IPv6.
 */
const IPV4_BODY_BYTES = 12;
const IPV6_BODY_BYTES = 36;

type ProxyHeader =
  /** More bytes are to come. */
  | { readonly kind: 'unfinished' }
  /**
   * `address` is null if the connection is the proxy's own. `length` is the offset of the client's first
   * byte.
   */
  | { readonly kind: 'header'; readonly address: string | null; readonly length: number }
  /** The bytes are not a valid header. */
  | { readonly kind: 'none' };

/** Reads the PROXY protocol's header, version 1 or 2, from the first bytes of a connection. */
function readProxyHeader(bytes: Buffer): ProxyHeader {
  // The signature may be incomplete, so compare only as many of its bytes as have arrived.
  const looksBinary = BINARY_SIGNATURE.subarray(0, bytes.length).equals(
    bytes.subarray(0, BINARY_SIGNATURE.length),
  );
  return looksBinary && bytes.length > 0 ? readBinaryHeader(bytes) : readTextHeader(bytes);
}

function readTextHeader(bytes: Buffer): ProxyHeader {
  const end = bytes.indexOf('\r\n');
  if (end === -1) {
    const mayBecomeHeader =
      bytes.length < MAX_TEXT_BYTES && 'PROXY '.startsWith(bytes.toString('latin1', 0, 6));
    return mayBecomeHeader ? { kind: 'unfinished' } : { kind: 'none' };
  }

  const match = end < MAX_TEXT_BYTES ? TEXT_HEADER.exec(bytes.toString('latin1', 0, end)) : null;
  const address = match?.[1] ?? null;
  if (match === null || (address !== null && isIP(address) === 0)) return { kind: 'none' };
  return { kind: 'header', address, length: end + 2 };
}

function readBinaryHeader(bytes: Buffer): ProxyHeader {
  if (bytes.length < BINARY_HEAD_BYTES) return { kind: 'unfinished' };

  // After the 12 bytes of the signature come four bits each for the version, the command, the address family
  // and the transport, and then two bytes for the length of the body.
  const version = bytes.readUInt8(12) >> 4;
  const command = bytes.readUInt8(12) & 0x0f;
  const family = bytes.readUInt8(13) >> 4;
  const length = BINARY_HEAD_BYTES + bytes.readUInt16BE(14);
  if (version !== 2) return { kind: 'none' };
  if (bytes.length < length) return { kind: 'unfinished' };

  const body = bytes.subarray(BINARY_HEAD_BYTES, length);
  const isProxied = command === PROXIED_CONNECTION;
  if (isProxied && family === IPV4_FAMILY && body.length >= IPV4_BODY_BYTES)
    return { kind: 'header', address: [...body.subarray(0, 4)].join('.'), length };
  if (isProxied && family === IPV6_FAMILY && body.length >= IPV6_BODY_BYTES) {
    const groups = Array.from({ length: 8 }, (_, at) => body.readUInt16BE(2 * at).toString(16));
    return { kind: 'header', address: groups.join(':'), length };
  }
  return { kind: 'header', address: null, length };
}
