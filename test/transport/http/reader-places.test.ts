import { expect, it } from 'vitest';
import { takeSlot, type EventStream } from '../../../src/transport/http/event-routes.ts';

/** Has readers come to a new stream, and keeps count of who was ended. */
function newStream() {
  const stream: EventStream = { subscribe: () => () => undefined };
  const ended: string[] = [];
  const come = (address: string): boolean => takeSlot(stream, address, () => ended.push(address)) !== null;
  return { ended, come };
}

it('one address cannot keep others from the live view', () => {
  const { ended, come } = newStream();
  for (let n = 0; n < 64; n += 1) expect(come('198.51.100.1')).toBe(true);
  expect(come('198.51.100.1')).toBe(false);
  // Addresses of one network are one customer's.
  for (const address of ['203.0.113.1', '2001:db8::1', '2001:db8::2', '127.0.0.1'])
    expect(come(address)).toBe(true);
  expect(ended).toEqual(Array.from({ length: 4 }, () => '198.51.100.1'));
});

it("many addresses cannot keep out the node's own machine", () => {
  const { ended, come } = newStream();
  for (let n = 0; n < 64; n += 1) expect(come(`198.51.100.${n}`)).toBe(true);
  expect(come('203.0.113.1')).toBe(false);
  expect([come('127.0.0.1'), come('127.0.0.1')]).toEqual([true, true]);
  expect(ended).toEqual(['198.51.100.0', '198.51.100.1']);
});
