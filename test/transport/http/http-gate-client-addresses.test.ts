/*
 * `ClientAddresses` finds the address of a client, and trusts X-Forwarded-For only from configured or local
 * proxies.
 *
 * Trusted proxies are listed in the setting `strangers.httpProxies`.
 */

import type { IncomingHttpHeaders } from 'node:http';
import { describe, expect, it } from 'vitest';
import { ClientAddresses, senderOf } from '../../../src/transport/http/http-gate.ts';

const warnings: string[] = [];
const addresses = new ClientAddresses({
  httpProxies: ['10.0.0.7', '203.0.113.64/28', '2001:db8:1::/48'],
  publicUrls: ['https://chat.example.com'],
  onTrouble: (proxy, why) => warnings.push(`${proxy} ${why}`),
});

const addressOf = (remoteAddress: string, headers: IncomingHttpHeaders, localAddress = '127.0.0.1'): string =>
  addresses.of({ socket: { remoteAddress, localAddress }, headers, httpVersion: '1.1' });

describe('ClientAddresses', () => {
  // Each row is a label, the socket's address, the X-Forwarded-For header, and the expected client address.
  it.each([
    ['from a listed proxy', '10.0.0.7', '203.0.113.9', '203.0.113.9'],
    ['from a proxy in a listed public network', '203.0.113.70', '198.51.100.1', '198.51.100.1'],
    ['from an IPv6 proxy', '2001:db8:1::5', '2001:db8::1', '2001:db8::1'],
    ['from a proxy on loopback', '::ffff:127.0.0.1', '2001:db8::1', '2001:db8::1'],
    ['up to the last untrusted address', '10.0.0.7', '192.0.2.1, 203.0.113.9', '203.0.113.9'],
    ['through two trusted proxies', '127.0.0.1', '192.0.2.1, 203.0.113.9, 10.0.0.7', '203.0.113.9'],
    ['with a port', '10.0.0.7', '203.0.113.2:40001', '203.0.113.2'],
    ['with a bracketed IPv6 address and a port', '10.0.0.7', '[2001:db8::1]:40001', '2001:db8::1'],
    ['with a bracketed IPv6 address', '10.0.0.7', '[2001:db8::1]', '2001:db8::1'],
    ['with an IPv4-mapped IPv6 address', '10.0.0.7', '::ffff:203.0.113.2', '203.0.113.2'],
    ['in quotes', '10.0.0.7', '"203.0.113.2:1"', '203.0.113.2'],
  ])('reads X-Forwarded-For %s', (_, proxy, forwarded, address) => {
    expect(addressOf(proxy, { 'x-forwarded-for': forwarded })).toBe(address);
  });

  it.each([
    ['an unlisted private address', '10.0.0.8'],
    ['an unlisted public address', '198.51.100.5'],
  ])('ignores X-Forwarded-For from %s, and warns', (_, address) => {
    warnings.length = 0;
    expect(addressOf(address, { 'x-forwarded-for': '127.0.0.1' })).toBe(address);
    expect(warnings).toEqual([expect.stringMatching(`^${address} is not named in strangers.httpProxies`)]);
  });

  it('suggests the `settings` command for an unlisted proxy once settings are shared', () => {
    const sharedWarnings: string[] = [];
    const rules = { httpProxies: ['10.0.0.7'], publicUrls: ['https://a.example'], isShared: () => true };
    new ClientAddresses({ ...rules, onTrouble: (_, why) => sharedWarnings.push(why) }).of({
      socket: { remoteAddress: '10.0.0.8' },
      headers: { 'x-forwarded-for': '192.0.2.1' },
      httpVersion: '1.1',
    });
    expect(sharedWarnings).toEqual([
      expect.stringMatching(/settings strangers\.httpProxies=10\.0\.0\.7,10\.0\.0\.8$/),
    ]);
  });

  it('keeps only the last 1,000 characters of a long X-Forwarded-For', () => {
    const headers = { 'x-forwarded-for': `${'192.0.2.1, '.repeat(1_000)}203.0.113.9` };
    const sender = senderOf({ socket: { remoteAddress: '10.0.0.7' }, headers, httpVersion: '1.1' });
    expect(sender.forwarded).toHaveLength(1_000);
    expect(addresses.find(sender)).toBe('203.0.113.9');
  });

  it('does not treat a proxied client of unknown address as loopback, which has no limits', () => {
    warnings.length = 0;
    // Each of these headers shows that a proxy on loopback passed the request on.
    expect(addressOf('127.0.0.1', { 'x-forwarded-for': '_hidden' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { 'x-real-ip': '203.0.113.2' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { host: 'chat.example.com' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { host: '127.0.0.1:8001', origin: 'https://chat.example.com' })).toBe(
      'unknown',
    );
    // A proxy on another host has limits itself, so its own address is used.
    expect(addressOf('10.0.0.7', { 'x-forwarded-for': 'nonsense' })).toBe('10.0.0.7');

    // Each of the five requests caused a warning.
    expect(warnings).toHaveLength(5);
    expect(warnings[0]).toContain('no address can be read: "_hidden"');
    expect(warnings[1]).toContain('Have it send X-Forwarded-For');
  });

  it('uses the socket address if there is no proxy', () => {
    warnings.length = 0;
    expect(addressOf('127.0.0.1', { host: 'localhost:8001', origin: 'http://localhost:8001' })).toBe(
      '127.0.0.1',
    );
    expect(addressOf('10.0.0.7', {})).toBe('10.0.0.7');
    expect(warnings).toEqual([]);
  });
});
