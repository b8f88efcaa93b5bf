import type { IncomingMessage } from 'node:http';
import { describe, expect, it } from 'vitest';
import { HttpGate, isAllowedHost } from '../../../src/transport/http/http-gate.ts';

describe('whether a Host header is ours', () => {
  it.each([undefined, '', ':8001', '[::1', 'localhost:port'])('%j is not', (header) => {
    expect(isAllowedHost(header, [])).toBe(false);
  });

  it('the address that was connected to is, also in its IPv6 spelling', () => {
    expect(isAllowedHost('192.0.2.11:8001', ['::ffff:192.0.2.11'])).toBe(true);
    expect(isAllowedHost('[fe80::1]:8001', ['fe80::1'])).toBe(true);
  });

  it('a configured name is, in any case', () => {
    expect(isAllowedHost('Chat.Example', ['chat.example'])).toBe(true);
  });
});

it('a page that was opened before the nodes had a public name may go on at another node', () => {
  const nodes = [{ id: 'n1', url: 'https://chat.example.com', isPublic: true }] as const;
  const gate = new HttpGate(
    [],
    () => nodes,
    () => ['http://192.0.2.12:8001', 'http://'],
  );
  const isFromUs = (origin: string): boolean =>
    gate.hasAllowedOrigin({ headers: { origin, host: '192.0.2.11:8001' } } as IncomingMessage);
  expect(isFromUs('http://192.0.2.12:8001')).toBe(true);
  expect(isFromUs('https://chat.example.com')).toBe(true);
  expect(['http://192.0.2.12', 'http://chat.example.com', 'null', 'http://'].filter(isFromUs)).toEqual([]);
});

it("a node's own HTTPS name is allowed next to a publicUrl", () => {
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
