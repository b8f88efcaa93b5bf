/*
 * `DialOrder` decides in which order the known addresses of a peer are tried. One pass through them is a
 * round.
 *
 * An address comes from the configuration (`file:1`), from the Raft log (`log:1`), or is advertised by the
 * peer (`said:1`). `nth` selects one of the IP addresses of a host name.
 */

import { describe, expect, it } from 'vitest';
import { DialOrder } from '../../../src/transport/peers/outgoing-connection.ts';

const targetAt = (address: string) => ({ address, nth: 0 });

/**
 * Fails every remaining attempt of the round, and returns the attempts as `address/nth`. Each host name
 * resolves to `ipsPerName` IP addresses.
 */
function failRestOfRound(dialOrder: DialOrder, ipsPerName: number): string[] {
  const attempts: string[] = [];
  do {
    const target = dialOrder.next();
    attempts.push(`${target.address}/${target.nth}`);
    dialOrder.failedAt(target, ipsPerName);
  } while (!dialOrder.isRoundOver && attempts.length < 100);
  return attempts;
}

/** What a link may learn about its peer. */
const NEWS = ['advertises said:1', 'advertises said:2', 'answers log:1', 'answers said:1'];

describe('DialOrder', () => {
  it.each([1, 2, 3])(
    'tries the last answer, the last advertisement and the rest, with %i IP addresses each',
    (ips) => {
      const attemptsAt = (addresses: string[]): string[] =>
        addresses.flatMap((address) => Array.from({ length: ips }, (_, nth) => `${address}/${nth}`));

      for (const history of NEWS.flatMap((a) => NEWS.flatMap((b) => NEWS.map((c) => [a, b, c])))) {
        const dialOrder = new DialOrder(['file:1', 'log:1']);
        const last = new Map<string, string>();

        for (const news of history) {
          const [kind, address] = news.split(' ') as [string, string];
          const isNew = last.get(kind) !== address;
          last.set(kind, address);

          // The news interrupts a round. A new advertisement is tried at once.
          dialOrder.next();
          if (kind === 'answers') dialOrder.answeredAt(targetAt(address));
          else dialOrder.setAdvertised(address);
          if (kind === 'advertises' && isNew)
            expect(failRestOfRound(dialOrder, ips)).toEqual(attemptsAt([address]));
          else dialOrder.restartRound();

          const order = [last.get('answers') ?? [], last.get('advertises') ?? [], 'file:1', 'log:1'].flat();
          expect(failRestOfRound(dialOrder, ips)).toEqual(attemptsAt([...new Set(order)]));
        }
      }
    },
  );
});
