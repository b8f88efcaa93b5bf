import type { IncomingHttpHeaders } from 'node:http';
import { describe, expect, it } from 'vitest';
import { ClientAddresses, senderOf } from '../../../src/transport/http/http-gate.ts';

const troubles: string[] = [];
const addresses = new ClientAddresses({
  httpProxies: ['10.0.0.7', '203.0.113.64/28', '2001:db8:1::/48'],
  publicUrls: ['https://chat.example.com'],
  onTrouble: (proxy, why) => troubles.push(`${proxy} ${why}`),
});

const addressOf = (remoteAddress: string, headers: IncomingHttpHeaders, localAddress = '127.0.0.1'): string =>
  addresses.of({ socket: { remoteAddress, localAddress }, headers, httpVersion: '1.1' });

describe('whose connection it is', () => {
  it.each([
    ['a proxy that is named', '10.0.0.7', '203.0.113.9', '203.0.113.9'],
    ['one of a named network, with a public address', '203.0.113.70', '198.51.100.1', '198.51.100.1'],
    ['a proxy with IPv6', '2001:db8:1::5', '2001:db8::1', '2001:db8::1'],
    ["one on the node's own machine", '::ffff:127.0.0.1', '2001:db8::1', '2001:db8::1'],
    ['the last address that no proxy of ours wrote', '10.0.0.7', '192.0.2.1, 203.0.113.9', '203.0.113.9'],
    ['through two proxies of ours', '127.0.0.1', '192.0.2.1, 203.0.113.9, 10.0.0.7', '203.0.113.9'],
    ['with a port', '10.0.0.7', '203.0.113.2:40001', '203.0.113.2'],
    ['IPv6 with brackets and a port', '10.0.0.7', '[2001:db8::1]:40001', '2001:db8::1'],
    ['IPv6 with brackets', '10.0.0.7', '[2001:db8::1]', '2001:db8::1'],
    ['IPv4 written as IPv6', '10.0.0.7', '::ffff:203.0.113.2', '203.0.113.2'],
    ['in quotes', '10.0.0.7', '"203.0.113.2:1"', '203.0.113.2'],
  ])('is told by %s', (_, proxy, forwarded, address) => {
    expect(addressOf(proxy, { 'x-forwarded-for': forwarded })).toBe(address);
  });

  it.each([
    ['a neighbour', '10.0.0.8'],
    ['a stranger', '198.51.100.5'],
  ])('is not told by %s, who may write what he likes', (_, address) => {
    troubles.length = 0;
    expect(addressOf(address, { 'x-forwarded-for': '127.0.0.1' })).toBe(address);
    expect(troubles).toEqual([expect.stringMatching(`^${address} is not named in strangers.httpProxies`)]);
  });

  it('names the command that adds a proxy once the log has the settings', () => {
    const said: string[] = [];
    const rules = { httpProxies: ['10.0.0.7'], publicUrls: ['https://a.example'], isShared: () => true };
    new ClientAddresses({ ...rules, onTrouble: (_, why) => said.push(why) }).of({
      socket: { remoteAddress: '10.0.0.8' },
      headers: { 'x-forwarded-for': '192.0.2.1' },
      httpVersion: '1.1',
    });
    expect(said).toEqual([expect.stringMatching(/settings strangers\.httpProxies=10\.0\.0\.7,10\.0\.0\.8$/)]);
  });

  it('takes little memory for as long as a connection is open', () => {
    const headers = { 'x-forwarded-for': `${'192.0.2.1, '.repeat(1_000)}203.0.113.9` };
    const sender = senderOf({ socket: { remoteAddress: '10.0.0.7' }, headers, httpVersion: '1.1' });
    expect(sender.forwarded).toHaveLength(1_000);
    expect(addresses.find(sender)).toBe('203.0.113.9');
  });

  it("is nobody's whose address is not known: not that of the node's own machine, which has no limits", () => {
    troubles.length = 0;
    expect(addressOf('127.0.0.1', { 'x-forwarded-for': '_hidden' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { 'x-real-ip': '203.0.113.2' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { host: 'chat.example.com' })).toBe('unknown');
    expect(addressOf('127.0.0.1', { host: '127.0.0.1:8001', origin: 'https://chat.example.com' })).toBe(
      'unknown',
    );
    expect(addressOf('10.0.0.7', { 'x-forwarded-for': 'nonsense' })).toBe('10.0.0.7');
    expect(troubles).toHaveLength(5);
    expect(troubles[0]).toContain('no address can be read: "_hidden"');
    expect(troubles[1]).toContain('Have it send X-Forwarded-For');
  });

  it("is this machine's where no proxy is in between", () => {
    troubles.length = 0;
    expect(addressOf('127.0.0.1', { host: 'localhost:8001', origin: 'http://localhost:8001' })).toBe(
      '127.0.0.1',
    );
    expect(addressOf('10.0.0.7', {})).toBe('10.0.0.7');
    expect(troubles).toEqual([]);
  });
});
