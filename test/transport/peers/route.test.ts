import { describe, expect, it } from 'vitest';
import { DialOrder } from '../../../src/transport/peers/outgoing-connection.ts';

const at = (address: string, nth = 0) => ({ address, nth });

/** The rest of the round, in which nothing answers. Each name has so many addresses. */
function rest(route: DialOrder, addresses = 1): string[] {
  const places: string[] = [];
  do {
    const place = route.next();
    places.push(`${place.address}/${place.nth}`);
    route.failedAt(place, addresses);
  } while (!route.isRoundOver);
  return places;
}

describe('the way to a peer', () => {
  it('leads to every place once in a round, the likeliest first', () => {
    const route = new DialOrder(['file:1', 'log:1']);
    expect(rest(route)).toEqual(['file:1/0', 'log:1/0']);
    expect(rest(route)).toEqual(['file:1/0', 'log:1/0']);
  });

  it('leads to all addresses of a name', () => {
    expect(rest(new DialOrder(['a:1', 'b:1']), 2)).toEqual(['a:1/0', 'a:1/1', 'b:1/0', 'b:1/1']);
  });

  it('leads at once to where the peer says that it is', () => {
    const route = new DialOrder(['file:1', 'log:1']);
    route.next();
    route.setAdvertised('said:1');
    expect(rest(route)).toEqual(['said:1/0']);
    expect(rest(route)).toEqual(['said:1/0', 'file:1/0', 'log:1/0']);
  });

  it('begins where the peer answered last', () => {
    const route = new DialOrder(['file:1', 'log:1']);
    route.setAdvertised('said:1');
    route.answeredAt(at('log:1'));
    route.restartRound();
    expect(rest(route)).toEqual(['log:1/0', 'said:1/0', 'file:1/0']);
  });
});
