/*
 * A node accepts only its own names in the Host and Origin headers, against DNS rebinding and cross-site
 * requests. `HttpGate` takes the node's own host names, the nodes' URLs for browsers, and their direct URLs.
 */

import type { IncomingMessage } from 'node:http';
import { describe, expect, it } from 'vitest';
import { HttpGate, isAllowedHost } from '../../../src/transport/http/http-gate.ts';

describe('isAllowedHost', () => {
  it.each([undefined, '', ':8001', '[::1', 'localhost:port'])(
    'rejects the malformed Host header %j',
    (header) => {
      expect(isAllowedHost(header, [])).toBe(false);
    },
  );

  it('accepts the local address of the connection, also in IPv6 notation', () => {
    expect(isAllowedHost('192.0.2.11:8001', ['::ffff:192.0.2.11'])).toBe(true);
    expect(isAllowedHost('[fe80::1]:8001', ['fe80::1'])).toBe(true);
  });

  it('accepts a configured name regardless of case', () => {
    expect(isAllowedHost('Chat.Example', ['chat.example'])).toBe(true);
  });
});

it('HttpGate accepts the direct origin of another node as well as the public URL', () => {
  const nodes = [{ id: 'n1', url: 'https://chat.example.com', isPublic: true }] as const;
  const gate = new HttpGate(
    [],
    () => nodes,
    () => ['http://192.0.2.12:8001', 'http://'],
  );
  const isAllowedOrigin = (origin: string): boolean =>
    gate.hasAllowedOrigin({ headers: { origin, host: '192.0.2.11:8001' } } as IncomingMessage);
  expect(isAllowedOrigin('http://192.0.2.12:8001')).toBe(true);
  expect(isAllowedOrigin('https://chat.example.com')).toBe(true);
  expect(['http://192.0.2.12', 'http://chat.example.com', 'null', 'http://'].filter(isAllowedOrigin)).toEqual(
    [],
  );
});

it("HttpGate accepts a node's own HTTPS name as well as the public URL", () => {
  const gate = new HttpGate(
    [],
    () => [{ id: 'n1', url: 'https://chat.example.com', isPublic: true }],
    () => ['https://oslo.example.com:8443'],
  );
  const isAllowed = (host: string): boolean =>
    gate.hasAllowedHost({ headers: { host }, socket: {} } as never);
  expect(['chat.example.com', 'oslo.example.com:8443', 'other.example.com'].map(isAllowed)).toEqual([
    true,
    true,
    false,
  ]);
});
