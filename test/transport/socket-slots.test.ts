import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SocketSlots } from '../../src/transport/socket-slots.ts';
import { MemorySocket } from '../queues/memory-socket.ts';

describe('SocketSlots', () => {
  it('closes the oldest socket of an address with the most, whenever a new one exceeds the limit', async () => {
    const addresses = fc.array(fc.constantFrom('192.0.2.1', '192.0.2.2', '192.0.2.3'), { minLength: 10 });

    const property = fc.property(fc.integer({ min: 1, max: 6 }), addresses, (limit, arrivals) => {
      const slots = new SocketSlots(limit);
      let open: readonly MemorySocket[] = [];

      for (const [earlierCount, address] of arrivals.entries()) {
        const all = [...open, new MemorySocket(address)];
        slots.admit(all.at(-1)!.asSocket);
        open = all.filter(({ destroyed }) => !destroyed);

        const count = Math.min(limit, earlierCount + 1);
        expect([open.length, slots.meter]).toEqual([
          count,
          { open: count, limit, dropped: earlierCount + 1 - count },
        ]);

        const siblingsOf = (socket: MemorySocket) =>
          all.filter((it) => it.remoteAddress === socket.remoteAddress);
        for (const closed of all.filter(({ destroyed }) => destroyed)) {
          expect(siblingsOf(closed).indexOf(closed)).toBe(0);
          expect(siblingsOf(closed).length).toBe(Math.max(...all.map((socket) => siblingsOf(socket).length)));
        }
      }
    });

    await fc.assert(property, { numRuns: 120 });
  });
});
