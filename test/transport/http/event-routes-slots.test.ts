/*
 * The event stream has 64 reader slots. When all are taken, `takeSlot` may evict a reader to admit a new one.
 */

import { expect, it } from 'vitest';
import { takeSlot, type EventStream } from '../../../src/transport/http/event-routes.ts';

/**
 * Creates a stream. `connect` returns whether a reader got a slot, and `evicted` lists the addresses of
 * evicted readers.
 */
function newStream() {
  const stream: EventStream = { subscribe: () => () => undefined };
  const evicted: string[] = [];
  const connect = (address: string): boolean =>
    takeSlot(stream, address, () => evicted.push(address)) !== null;
  return { evicted, connect };
}

it('takeSlot evicts readers of an address that holds every slot, to admit other addresses', () => {
  const { evicted, connect } = newStream();
  for (let n = 0; n < 64; n += 1) expect(connect('198.51.100.1')).toBe(true);
  expect(connect('198.51.100.1')).toBe(false);
  // IPv6 addresses in the same network count as one client.
  for (const address of ['203.0.113.1', '2001:db8::1', '2001:db8::2', '127.0.0.1'])
    expect(connect(address)).toBe(true);
  expect(evicted).toEqual(Array.from({ length: 4 }, () => '198.51.100.1'));
});

it('takeSlot admits loopback readers even when 64 different addresses hold the slots', () => {
  const { evicted, connect } = newStream();
  for (let n = 0; n < 64; n += 1) expect(connect(`198.51.100.${n}`)).toBe(true);
  expect(connect('203.0.113.1')).toBe(false);
  expect([connect('127.0.0.1'), connect('127.0.0.1')]).toEqual([true, true]);
  expect(evicted).toEqual(['198.51.100.0', '198.51.100.1']);
});
