/* `addressRule` returns the error text for an invalid `host:port` value in the configuration file. */

import { describe, expect, it } from 'vitest';
import { addressRule } from '../../src/config/address.ts';

describe('addressRule', () => {
  it.each([
    ['chat.example.com.:7001', '"chat.example.com:7001", without the dot after the host'],
    ['127.0.0.1:6666 ', '"127.0.0.1:6666", without the space'],
    ['bücher.example:16666', '"xn--bcher-kva.example:16666", with the host in ASCII'],
    ['http://127.0.0.1:8001', '"127.0.0.1:8001", without the text before the host'],
    [
      'http://127.0.0.1:8001/',
      '"127.0.0.1:8001", without the text before the host and without the text after the port',
    ],
    ['2001:db8::1:7001', '"[2001:db8::1]:7001", with brackets around the IPv6 address'],
  ])('suggests the corrected address for %j', (written, suggestion) => {
    expect(addressRule(written)).toBe(`must be host:port: ${suggestion}`);
  });

  it.each(['127.0.0.1:166666', '127.0.0.1:65536', 'chat.example:99999'])(
    'reports that the port of %s is too high',
    (written) => {
      expect(addressRule(written)).toBe('must be host:port with a port of at most 65535');
    },
  );

  it.each(['bad host:60000', 'bad host:65535', 'bad host:000080'])(
    'does not blame the port of %s, which is in range',
    (written) => {
      expect(addressRule(written)).toBe('must be host:port, such as "127.0.0.1:6666" or "[::1]:6666"');
    },
  );

  it.each(['6666', 'nowhere', '', 'a b', '192.0.2.14', ':6666', 6666, undefined])(
    'shows an example for %j, which is not an address',
    (written) => {
      expect(addressRule(written)).toBe('must be host:port, such as "127.0.0.1:6666" or "[::1]:6666"');
    },
  );
});
