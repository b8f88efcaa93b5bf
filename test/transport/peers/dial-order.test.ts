/*
 * `DialOrder` decides in which order the known addresses of a peer are tried. One pass through them is a
 * round.
 *
 * An address comes from the configuration (`file:1`), from the Raft log (`log:1`), or is advertised by the
 * peer (`said:1`). `nth` selects one of the IP addresses of a host name.
 */

import { describe, expect, it } from 'vitest';
import { DialOrder } from '../../../src/transport/peers/outgoing-connection.ts';

const targetAt = (address: string, nth = 0) => ({ address, nth });

/**
 * Fails every remaining attempt of the round, and returns the attempts as `address/nth`. Each host name
 * resolves to `ipsPerName` IP addresses.
 */
function failRestOfRound(dialOrder: DialOrder, ipsPerName = 1): string[] {
  const attempts: string[] = [];
  do {
    const target = dialOrder.next();
    attempts.push(`${target.address}/${target.nth}`);
    dialOrder.failedAt(target, ipsPerName);
  } while (!dialOrder.isRoundOver);
  return attempts;
}

describe('DialOrder', () => {
  it('tries every address once in each round, in the given order', () => {
    const dialOrder = new DialOrder(['file:1', 'log:1']);
    expect(failRestOfRound(dialOrder)).toEqual(['file:1/0', 'log:1/0']);
    expect(failRestOfRound(dialOrder)).toEqual(['file:1/0', 'log:1/0']);
  });

  it('tries every IP address of a host name', () => {
    expect(failRestOfRound(new DialOrder(['a:1', 'b:1']), 2)).toEqual(['a:1/0', 'a:1/1', 'b:1/0', 'b:1/1']);
  });

  it('tries a newly advertised address at once, and first in later rounds', () => {
    const dialOrder = new DialOrder(['file:1', 'log:1']);
    dialOrder.next();
    dialOrder.setAdvertised('said:1');
    expect(failRestOfRound(dialOrder)).toEqual(['said:1/0']);
    expect(failRestOfRound(dialOrder)).toEqual(['said:1/0', 'file:1/0', 'log:1/0']);
  });

  it('starts with the address that answered last', () => {
    const dialOrder = new DialOrder(['file:1', 'log:1']);
    dialOrder.setAdvertised('said:1');
    dialOrder.answeredAt(targetAt('log:1'));
    dialOrder.restartRound();
    expect(failRestOfRound(dialOrder)).toEqual(['log:1/0', 'said:1/0', 'file:1/0']);
  });
});
