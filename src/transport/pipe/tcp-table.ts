/*
 * Reads the state of connections from Linux's TCP tables, because Node does not expose it. It serves two
 * purposes: closing connections whose peer has vanished, and finding out how many sent bytes a peer has not
 * acknowledged yet.
 *
 * A table has one line per connection. Its columns begin with: index, local address:port, remote
 * address:port, state, unacknowledged:unread bytes, timer, retransmissions, user ID, and window probes. All
 * but the index and the last two are hexadecimal. This connection has 32 unacknowledged bytes, and has
 * retransmitted them 7 times:
 *
 *     4: 0100007F:1A0A 0100007F:C350 01 00000020:00000000 01:00000A00 00000007  1000        0 ...
 */

import { createReadStream, readFileSync } from 'node:fs';
import { SocketAddress, type Socket } from 'node:net';

/** Linux lists each connection's unacknowledged bytes and unanswered retransmissions in these files. */
const TABLES = { IPv4: '/proc/net/tcp', IPv6: '/proc/net/tcp6' };
/**
 * Retransmissions before a connection counts as dead. The interval doubles each time, so this takes half a
 * minute on a near network and a minute on a far one.
 */
const MAX_RETRANSMISSIONS = 7;

/**
 * Matches an open connection (state 01 or 08) that has retransmissions or window probes. The lookahead skips
 * lines in which both counts are zero. Captures the local port, the remote address and port, and both counts.
 */
const RETRANSMITTING_LINE =
  /^ *\d+: \w+:(\w{4}) (\w+):(\w{4}) 0[18] \w+:\w+ \w+:\w+ (?!00000000 +\d+ +0 )(\w{8}) +\d+ +(\d+) /gm;

/**
 * Closes sockets whose other end has vanished while data was on its way. Keep-alives do not detect that,
 * because the system retransmits instead, for 13 to 30 minutes. Does nothing on systems without this table.
 */
export async function closeDeadConnections(sockets: Iterable<Socket>): Promise<void> {
  const vanished = new Set<string>();
  for (const table of Object.values(TABLES)) {
    try {
      for await (const key of unansweredIn(table)) vanished.add(key);
    } catch {
      // The system is not Linux, or has no IPv6.
    }
  }

  if (vanished.size === 0) return;
  for (const socket of sockets) if (vanished.has(keyOf(socket))) socket.destroy();
}

/** Streams a table, and yields the keys of its unresponsive connections. */
async function* unansweredIn(table: string): AsyncGenerator<string> {
  let partialLine = '';
  for await (const chunk of createReadStream(table, { encoding: 'latin1' })) {
    const text = partialLine + String(chunk);
    const end = text.lastIndexOf('\n') + 1;
    yield* unanswered(text.slice(0, end));
    partialLine = text.slice(end);
  }
}

/**
 * Parses whole lines of a TCP table, and returns the keys of connections that have long been unresponsive.
 */
export function unanswered(lines: string): readonly string[] {
  const keys: string[] = [];
  for (const match of lines.matchAll(RETRANSMITTING_LINE)) {
    const [, localPort = '', address = '', port = '', retransmissions = '', probes = ''] = match;
    const isUnresponsive =
      parseHex(retransmissions) >= MAX_RETRANSMISSIONS || Number(probes) >= MAX_RETRANSMISSIONS;
    if (isUnresponsive) keys.push(keyOfColumns(localPort, address, port));
  }
  return keys;
}

/** The number of bytes that the peer has not acknowledged, and whether the peer has closed its side. */
interface Unacknowledged {
  readonly bytes: number;
  readonly hasEnded: boolean;
}

/**
 * Reads the kernel's entries for these sockets, keyed by `keyOf`. Returns null on systems without these
 * tables.
 */
export function unacknowledgedBy(sockets: readonly Socket[]): ReadonlyMap<string, Unacknowledged> | null {
  const ports = new Set(sockets.map(({ remotePort }) => remotePort));
  const families = new Set(sockets.map(({ remoteFamily }) => remoteFamily));
  const tables = Object.entries(TABLES).filter(([family]) => families.has(family));
  try {
    // Linux returns four kilobytes at a time, so asynchronous reads would cost this thread more.
    return new Map(tables.flatMap(([, table]) => unacknowledged(readFileSync(table, 'latin1'), ports)));
  } catch {
    return null;
  }
}

/**
 * Matches a connection in state ESTABLISHED (1) or CLOSE_WAIT (8). Captures the local port, the remote
 * address and port, the state, and the unacknowledged bytes.
 */
const OPEN_LINE = /^ *\d+: \w+:(\w{4}) (\w+):(\w{4}) 0([18]) (\w{8}):/gm;

/** The state of a connection whose peer has closed its side. */
const CLOSE_WAIT = '8';

/** Parses a TCP table, and returns the entries whose remote port is in `ports`. */
export function unacknowledged(
  table: string,
  ports: ReadonlySet<number | undefined>,
): readonly (readonly [key: string, Unacknowledged])[] {
  const entries: [key: string, Unacknowledged][] = [];
  for (const match of table.matchAll(OPEN_LINE)) {
    const [, localPort = '', address = '', port = '', state, bytes = ''] = match;
    if (!ports.has(parseHex(port))) continue;

    const key = keyOfColumns(localPort, address, port);
    entries.push([key, { bytes: parseHex(bytes), hasEnded: state === CLOSE_WAIT }]);
  }
  return entries;
}

const parseHex = (digits: string): number => Number.parseInt(digits, 16);

/** A connection's key, from the hexadecimal columns of its line. */
const keyOfColumns = (localPort: string, address: string, port: string): string =>
  connectionKey(parseHex(localPort), parseHexAddress(address), parseHex(port));

const connectionKey = (localPort = 0, address = '', port = 0): string => `${localPort} ${address} ${port}`;

/** A socket's key in the results of this file. The table omits the zone of a link-local address. */
export const keyOf = ({ localPort, remoteAddress, remotePort }: Socket): string =>
  connectionKey(localPort, remoteAddress?.split('%', 1)[0], remotePort);

/** Parses an IPv4 or IPv6 address, which the table has in hexadecimal, as little-endian 32-bit words. */
function parseHexAddress(hex: string): string {
  // Each word has its four bytes in reverse, so `0100007F` is 127.0.0.1.
  const bytes = [...hex.matchAll(/(..)(..)(..)(..)/g)].flatMap(([, a, b, c, d]) => [d, c, b, a]);
  if (bytes.length === 4) return bytes.map((byte) => parseHex(byte ?? '')).join('.');

  // IPv6 has a colon after every second byte but the last. `SocketAddress` gives the short form, which is the
  // one that sockets report.
  const address = bytes.map((byte, index) => `${byte}${index % 2 === 1 && index < 15 ? ':' : ''}`).join('');
  return new SocketAddress({ family: 'ipv6', address }).address;
}
