/*
 * IP addresses: which ones are loopback, and which ones share a limit. `node:net` decides whether a text is
 * an address, because `ipaddr.js` also accepts forms such as `127.1` and `0x7f.1`.
 */

import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';

/** Turns `::ffff:192.0.2.7`, as an IPv6 socket reports an IPv4 client, into `192.0.2.7`. Keeps other text. */
export const unmapIPv4 = (address: string): string => address.replace(/^::ffff:(?=\d+\.)/i, '');

/** Whether an address, spelled as a socket reports it, is `::1` or in 127.0.0.0/8. */
export function isLoopback(address: string): boolean {
  if (address === '::1') return true;

  const hasLoopbackPrefix = address.startsWith('127.') || address.startsWith('::ffff:127.');
  return hasLoopbackPrefix && isIPv4(unmapIPv4(address));
}

/** Whether a host in the configuration means loopback. People may also write `localhost` or `127.1`. */
export function isLoopbackHost(host: string): boolean {
  // The URL parser reads numbers as the system does. `127.1` is an address, but `127.0.0.256` would be looked
  // up as a name.
  if (/^127(\.\d+)+$/.test(host)) return URL.canParse(`http://${host}`);
  return /^(localhost|\[?::1\]?)$/i.test(host);
}

/**
 * An IPv6 address has 8 groups. The first 4 are its /64 network, which belongs to one customer, who can use
 * any address in it.
 */
const GROUPS_OF_NETWORK = 4;

/** Returns the key for per-address limits, which is an IPv4 address or the /64 network of an IPv6 address. */
export function rateLimitKey(address: string): string {
  const unmapped = unmapIPv4(address);
  if (!isIPv6(unmapped) || unmapped === '::1') return unmapped;

  // `ipaddr.js` throws for some valid zones, such as that of `fe80::1%eth0.5`.
  const withoutZone = unmapped.replace(/%.*/, '');
  const network = ipaddr.IPv6.parse(withoutZone).parts.slice(0, GROUPS_OF_NETWORK);
  return `${network.map((group) => group.toString(16)).join(':')}::/64`;
}

/**
 * Whether a `rateLimitKey` is that of the operator and of local programs, whom some limits exempt. Other
 * loopback addresses, such as 127.0.0.2, are limited like remote ones.
 */
export const isOwnMachine = (addressKey: string): boolean =>
  addressKey === '127.0.0.1' || addressKey === '::1';
