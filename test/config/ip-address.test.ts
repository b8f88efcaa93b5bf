import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isLoopback, rateLimitKey } from '../../src/config/ip-address.ts';

describe('isLoopback', () => {
  it.each(['127.0.0.1', '127.9.9.9', '::1', '::ffff:127.0.0.1'])('accepts %s', (address) => {
    expect(isLoopback(address)).toBe(true);
  });

  it.each([
    '128.0.0.1',
    '10.127.0.1',
    '::',
    '127.0.0.1.evil.example',
    '127.0.0.256',
    '127.1',
    '0x7f.1',
    '::127.0.0.1',
    '',
  ])('rejects %j', (address) => {
    expect(isLoopback(address)).toBe(false);
  });
});

describe('rateLimitKey', () => {
  it.each([
    ['192.0.2.7', '192.0.2.7'],
    ['::FFFF:192.0.2.7', '192.0.2.7'],
    ['::1', '::1'],
    ['2001:0DB8::1', '2001:db8:0:0::/64'],
    ['2001:db8::1:2:3:192.0.2.7', '2001:db8:0:1::/64'],
    ['fe80::1%eth0.5', 'fe80:0:0:0::/64'],
  ])('counts %s as %s', (address, key) => {
    expect(rateLimitKey(address)).toBe(key);
  });

  it.each(['', 'unknown', '127.1', '0x7f.1', '1::2::3'])('keeps %j, which is not an address', (text) => {
    expect(rateLimitKey(text)).toBe(text);
  });

  it('gives an IPv6 address the same key as its shortest spelling', async () => {
    const property = fc.property(fc.ipV6(), (address) => {
      const shortest = new URL(`http://[${address}]`).hostname.slice(1, -1);
      // Loopback and IPv4-mapped addresses have keys of their own.
      fc.pre(shortest !== '::1' && !shortest.startsWith('::ffff:'));
      expect(rateLimitKey(address)).toBe(rateLimitKey(shortest));
    });
    await fc.assert(property);
  });
});
