/*
 * The driver counts a peer as running from `connected` until `disconnected`. Here n1's link to n2 closes in
 * every possible way, over TCP. n2 is either in n1's peer list, or is unlisted and was dialled back.
 *
 * The driver must be notified before any new connection.
 */

import { describe, expect, it } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';
import { CLOSED_PORT, KEY, NEVER_MS, RawClient, endpoint, opening, proxyTo } from './link-harness.ts';

/** `out` is a proxy on n1's outgoing connection, and `back` one on its incoming connection. */
async function linked(standing: 'listed' | 'unlisted') {
  const [n1, n2] = [endpoint('n1'), endpoint('n2')];
  const credentials = [...PLAIN];
  const timeouts = { openingMs: NEVER_MS, unreadMs: 20, receiptMs: 5 };
  const direct = await n2.open({}, { timeouts });
  const out = await proxyTo(direct);
  const peers = standing === 'listed' ? { n2: out.at } : {};
  const back = await proxyTo(await n1.open(peers, { timeouts, credentials: () => credentials }));

  n2.address = formatAddress(out.at);
  n2.setPeers({ n1: back.at });
  await Promise.all([n1.untilCall('connected n2 ab'), n2.untilCall('connected n1 ab')]);
  const changes = () => n1.calls.flatMap((call) => /^(dis)?connected n2/.exec(call)?.[0] ?? []);
  return { n1, n2, direct, out, back, credentials, changes };
}

type Way = [
  what: string,
  outcome: 'stays closed' | 'reopens',
  (link: Awaited<ReturnType<typeof linked>>) => void,
];

const ANY_PEER: Way[] = [
  ['the peer stops', 'stays closed', ({ n2 }) => n2.close()],
  ['the connection is closed', 'reopens', ({ out }) => out.sockets[0]!.end()],
  ['the connection is reset', 'reopens', ({ out }) => out.sockets[0]!.resetAndDestroy()],
  ['the peer stops reading', 'reopens', ({ n1, out }) => [out.sockets[0]!.pause(), n1.send('n2', 'hello')]],
  ['the peer is left out of a new list', 'reopens', ({ n1 }) => n1.setPeers({})],
  ['the peer is listed at another address', 'reopens', ({ n1, direct }) => n1.setPeers({ n2: direct })],
  ['the peer is listed at a dead address', 'reopens', ({ n1 }) => n1.setPeers({ n2: CLOSED_PORT })],
  [
    'the peer is listed without an address',
    'stays closed',
    ({ n1, n2 }) => n1.links!.setPeers([{ id: n2.id, address: '' }]),
  ],
  [
    'its key is retired',
    'stays closed',
    ({ n1, credentials }) => {
      credentials[0] = KEY[0];
      queueMicrotask(() => n1.links!.credentialsChanged());
    },
  ],
];

const UNLISTED_PEER: Way[] = [
  ['its incoming connection ends', 'reopens', ({ back }) => back.sockets[0]!.destroy()],
  ['the peer is listed at the same address', 'reopens', ({ n1, out }) => n1.setPeers({ n2: out.at })],
  [
    'the peer connects from another address',
    'reopens',
    ({ back }) => Object.assign(endpoint('n2'), { address: '127.0.0.1:9' }).open({ n1: back.at }),
  ],
  [
    'other unlisted nodes displace the peer',
    'reopens',
    ({ back }) => {
      for (let n = 0; n < 32; n += 1) new RawClient(back.at).socket.write(opening(`x${n}`, 'n1'));
    },
  ],
];

describe.each([
  ['listed', ANY_PEER],
  ['unlisted', [...ANY_PEER, ...UNLISTED_PEER]],
] as const)('the link to a peer that is %s', (standing, ways) => {
  it.each(ways)('is reported as disconnected when %s, and %s', async (_, outcome, close) => {
    const link = await linked(standing);
    const { n1, changes } = link;

    close(link);
    expect(changes(), 'the listener is not called within send or setPeers').toEqual(['connected n2']);

    const expected = ['connected n2', 'disconnected n2', ...(outcome === 'reopens' ? ['connected n2'] : [])];
    await n1.until(() => changes().length >= expected.length);
    expect(changes()).toEqual(expected);
  });

  it('is not reported once the network is closed', async () => {
    const { n1, changes } = await linked(standing);
    n1.setPeers({});
    await n1.close();
    expect(changes()).toEqual(['connected n2']);
  });
});
