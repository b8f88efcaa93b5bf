/* Tests the timers of `PeerLinks` over TCP. The clock stands still unless the test advances it. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';
import { PEER_TIMEOUTS, encodeFrames } from '../../../src/transport/peers/protocol.ts';
import { until } from '../../support/until.ts';
import { CLOSED_PORT, KEY, RawClient, endpoint, opening, proxyTo, serve } from './link-harness.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => vi.useRealTimers());

const passAllDeadlines = () => vi.advanceTimersByTime(2 * PEER_TIMEOUTS.unreadMs);

describe.each([
  ['without a secret', PLAIN],
  ['with a secret', KEY],
])('a link %s', { timeout: 120_000 }, (_, credentials) => {
  async function linked() {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    // When n2 sent its latest receipt.
    const seen = { greeting: 0, receipt: 0 };
    const onPeerClock = (_peer: string, ms: number, by: keyof typeof seen) => (seen[by] = ms);
    const options = {
      credentials: () => credentials,
      clocks: { ownMs: () => performance.now(), onPeerClock },
    };
    const timeouts = { ...PEER_TIMEOUTS, clockMs: 1e9 };
    const proxy = await proxyTo(await n2.open({}, { ...options, timeouts }));
    const at = await n1.open({ n2: proxy.at }, options);
    n1.send('n2', 'too early');
    await n1.untilCall('connected n2 ab');
    return { n1, n2, at, proxy, seen };
  }

  it('stays open while idle, while its frames are read, and through changes that do not affect it', async () => {
    const { n1, n2, proxy, seen } = await linked();
    passAllDeadlines();
    const sentMs = performance.now();
    n1.send('n2', 'gets a receipt at once');
    await until('the first receipt has arrived', () => seen.receipt === sentMs);
    n1.send('n2', 'gets a later one');
    await n2.until(() => n2.texts.length === 2);
    vi.advanceTimersByTime(PEER_TIMEOUTS.unreadMs - 1);
    await until('the second receipt has arrived', () => seen.receipt > sentMs);

    passAllDeadlines();
    n1.links!.setPeers([{ id: n2.id, address: '', places: [proxy.at, CLOSED_PORT].map(formatAddress) }]);
    n2.setPeers({ n1: CLOSED_PORT });
    for (const { links } of [n1, n2]) links!.credentialsChanged();
    n1.send('n2', 'last');
    await until('the third receipt has arrived', () => seen.receipt === performance.now());
    expect(n1.calls).toEqual(['connected n2 ab']);
    expect(Buffer.concat(proxy.recorded).includes('too early')).toBe(false);
  });

  it('is redialled at once if it was stable, and else after a pause that ends when the peer connects', async () => {
    const { n1, n2, at, proxy } = await linked();
    passAllDeadlines();
    proxy.sockets[0]!.destroy();
    await n1.until(() => n1.calls.length === 3);

    proxy.sockets[1]!.destroy();
    await n1.until(() => n1.calls.length === 4);
    n2.setPeers({ n1: at });
    await n1.until(() => n1.calls.length === 6);
    expect(n1.calls.slice(4)).toEqual(['accepted n2 ab', 'connected n2 ab']);
  });

  it('reports an exit if the peer resets one more connection before it stops listening', async () => {
    const { n1, proxy } = await linked();
    proxy.server.on('connection', (socket) => [socket.resetAndDestroy(), proxy.server.close()]);
    passAllDeadlines();
    proxy.sockets[0]!.destroy();
    await n1.untilEvent('unreachable');
    vi.advanceTimersByTime(10);
    expect(n1.calls.at(-1)).toBe('unreachable n2');
  });

  it('leaves no connection or timer when it is closed while open, opening or waiting', async () => {
    const { n1, n2, proxy } = await linked();
    const silent = await serve((socket) => socket.resume());
    n1.setPeers({ n2: proxy.at, n3: silent.at, n4: CLOSED_PORT });
    await until('n1 has dialled all', () => silent.sockets.length > 0 && n1.events.length > 1);
    n1.links!.credentialsChanged();

    await n1.links!.close();
    n1.setPeers({ n5: CLOSED_PORT });
    await until('its sockets are closed', () => proxy.sockets[0]!.destroyed && silent.sockets[0]!.destroyed);
    await n2.close();
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe('an outgoing connection', { timeout: 120_000 }, () => {
  it("ignores the clock in a peer's greeting that it reads only after a stall", async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const sources: string[] = [];
    const onPeerClock = (_peer: string, _ms: number, source: string) => sources.push(source);
    // Time passes after n2 has read its clock. As in a stalled process, no timer ends the connection.
    const ownMs = (): number => {
      vi.spyOn(performance, 'now').mockReturnValue(60_000);
      return 1_000;
    };

    const at = await n2.open({}, { clocks: { ownMs, onPeerClock: () => undefined } });
    await n1.open({ n2: at }, { clocks: { ownMs: () => 1_000, onPeerClock } });
    await n1.untilCall('connected n2 ab');
    n1.send('n2', 'gets a receipt');
    await until('the receipt has arrived', () => sources.includes('receipt'));
    expect(sources).not.toContain('greeting');
  });
});

describe('an incoming connection', { timeout: 120_000 }, () => {
  it('gets receipts while a long frame is still arriving', async () => {
    const { socket } = new RawClient(await endpoint('n1').open({}));
    socket.write(opening('n2', 'n1'));
    await until('n1 has answered', () => socket.bytesRead > 0);
    for (const byte of encodeFrames([new Uint8Array(1_000)]).subarray(0, 6)) {
      const { bytesRead } = socket;
      vi.advanceTimersByTime(PEER_TIMEOUTS.receiptMs);
      socket.write(Uint8Array.of(byte));
      await until('a receipt has arrived', () => socket.bytesRead > bytesRead);
    }
  });

  it('loses its deadline when it is handed over to HTTP', async () => {
    const [n1, read] = [endpoint('n1'), [] as string[]];
    const at = await n1.open(
      {},
      { serveHttp: (socket) => socket.on('data', (bytes) => read.push(String(bytes))) },
    );
    const { socket } = new RawClient(at);
    socket.write('GET /');
    await until('the request has begun', () => read.length > 0);
    expect([read, vi.getTimerCount(), n1.links!.meters.handshakes.open]).toEqual([['GET /'], 0, 0]);
    socket.destroy();
  });
});
