/*
 * Tests `PeerLinks` over loopback TCP while peers join, move, restart and exit.
 *
 * The call `connected` is about a connection that the node has dialled, and `accepted` about an incoming one.
 */

import dns from 'node:dns/promises';
import { syncBuiltinESMExports } from 'node:module';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { formatAddress } from '../../../src/config/address.ts';
import { encodeFrames } from '../../../src/transport/peers/protocol.ts';
import { until } from '../../support/until.ts';
import { CLOSED_PORT, RawClient, endpoint, opening, serve } from './link-harness.ts';

function frame(text: string): Uint8Array {
  return encodeFrames([Buffer.from(text)]);
}

describe('PeerLinks with a changing peer list', () => {
  it('dials an added peer, and disconnects a removed one', async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const address2 = await n2.open({});
    const address1 = await n1.open({});
    n1.setPeers({ n2: address2 });
    n2.setPeers({ n1: address1 });
    await n1.untilCall('connected n2 ab');
    await n2.untilCall('connected n1 ab');
    n1.send('n2', 'hello');
    await n2.until(() => n2.texts.length > 0);

    n1.setPeers({});
    await n2.until(() => n2.calls.some((line) => line.startsWith('disconnected n1')));
    n1.send('n2', 'to nobody');
    expect(n2.texts).toEqual(['hello']);
  });

  it('keeps an existing connection when another peer is added', async () => {
    const [n1, n2, n3] = [endpoint('n1'), endpoint('n2'), endpoint('n3')];
    const address2 = await n2.open({ n1: CLOSED_PORT });
    const address3 = await n3.open({ n1: CLOSED_PORT });
    await n1.open({ n2: address2 });
    await n1.untilCall('connected n2 ab');
    n1.setPeers({ n3: address3, n2: address2 });
    await n1.untilCall('connected n3 ab');
    n1.send('n2', 'still the same');
    await n2.until(() => n2.texts.length > 0);
    expect(n1.calls.filter((line) => line === 'connected n2 ab')).toHaveLength(1);
  });

  it('dials the new address of a peer that moved', async () => {
    const [n1, old, moved] = [endpoint('n1'), endpoint('n2'), endpoint('n2')];
    await n1.open({ n2: await old.open({ n1: CLOSED_PORT }) });
    await n1.untilCall('connected n2 ab');
    const address = await moved.open({ n1: CLOSED_PORT });
    n1.setPeers({ n2: address });
    await moved.untilCall('accepted n1 ab');
  });

  it('tries every known address of a peer, and does not report one that belongs to another node', async () => {
    const [n1, n2, n3] = [endpoint('n1'), endpoint('n2'), endpoint('n3')];
    const candidates = [
      CLOSED_PORT,
      await n3.open({ n1: CLOSED_PORT }),
      await n2.open({ n1: CLOSED_PORT }),
    ].map(formatAddress);
    // `places` are the addresses to try. Only the last one is n2's.
    await n1.open({}, { peers: [{ id: n2.id, address: formatAddress(CLOSED_PORT), places: candidates }] });
    await n1.untilCall('connected n2 ab');
    expect(n1.events).toEqual([{ kind: 'connected', peer: 'n2' }]);
  });

  it('dials the address that a peer advertises if the configured one is wrong', async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const address1 = await n1.open({ n2: CLOSED_PORT });
    const address2 = await n2.open({});
    n2.address = formatAddress(address2);
    n2.setPeers({ n1: address1 });
    await n1.untilCall('connected n2 ab');
  });

  it('reaches a peer by host name', async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const { port } = await n2.open({ n1: CLOSED_PORT });
    await n1.open({ n2: { host: 'localhost', port } });
    await n1.untilCall('connected n2 ab');
  });

  it('looks a host name up again after a failure, and tries each of its addresses', async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const { port } = await n2.open({});
    const found = ['::1', '127.0.0.1'].map((address, at) => ({ address, family: [6, 4][at] }));
    const lookup = vi.spyOn(dns, 'lookup').mockRejectedValueOnce(new Error('no such name'));
    lookup.mockResolvedValue(found as never);
    syncBuiltinESMExports();
    onTestFinished(() => void [lookup.mockRestore(), syncBuiltinESMExports()]);

    await n1.open({ n2: { host: 'localhost', port } });
    await n1.untilCall('connected n2 ab');
    expect(n1.events[0]).toMatchObject({ why: 'connection error no such name' });
  });

  it('dials an unlisted peer back at its configured address, if it advertises none', async () => {
    const [n1, n4] = [endpoint('n1'), endpoint('n4')];
    const opened = n1.open({ n3: CLOSED_PORT, n4: await n4.open({}) });
    n1.setPeers({});
    n4.setPeers({ n1: await opened });
    await n1.untilCall('connected n4 ab');
    expect(n1.events.map(({ kind }) => kind)).toEqual(['accepted', 'connected']);
  });

  it('dials an unlisted peer back at its advertised address, also after it restarts', async () => {
    const [n1, n4] = [endpoint('n1'), endpoint('n4')];
    const address1 = await n1.open({});
    const address4 = await n4.open({});
    n4.address = formatAddress(address4);
    n4.setPeers({ n1: address1 });
    await n1.untilCall('connected n4 ab');
    n1.send('n4', 'an answer');
    await n4.until(() => n4.texts.length > 0);
    expect(n4.texts).toEqual(['an answer']);

    await n4.close();
    n1.calls.length = 0;
    const restarted = endpoint('n4');
    restarted.address = formatAddress(address4);
    await restarted.open({ n1: address1 }, { listenOn: address4 });
    await n1.untilCall('connected n4 ab');
  });

  it('refuses a peer with its own node ID', async () => {
    const twin = new RawClient(await endpoint('n1').open({}));
    twin.socket.write(opening('n1', 'n1'));
    expect((await twin.ended).toString()).toContain('every node needs its own id');
  });
});

describe('PeerLinks with a restarted peer', () => {
  it('drops frames from the old connection once a newer one is accepted', async () => {
    const n2 = endpoint('n2');
    const address = await n2.open({ n1: CLOSED_PORT });
    const older = new RawClient(address);
    older.socket.write(Buffer.concat([opening('n1', 'n2', 'aa'), frame('from the first life')]));
    await n2.until(() => n2.texts.length === 1);
    const newer = new RawClient(address);
    newer.socket.write(opening('n1', 'n2', 'bb'));
    await n2.untilCall('accepted n1 bb');
    older.socket.write(frame('late'));
    await older.ended;
    newer.socket.write(frame('from the second life'));
    await n2.until(() => n2.texts.length > 1);
    expect(n2.texts).toEqual(['from the first life', 'from the second life']);
    expect(n2.calls.filter((line) => !line.startsWith('received'))).toEqual([
      'accepted n1 aa',
      'accepted n1 bb',
    ]);
    newer.socket.destroy();
  });

  it('closes the old connection if its greeting arrives after that of a newer one', async () => {
    const n2 = endpoint('n2');
    const address = await n2.open({ n1: CLOSED_PORT });
    const older = new RawClient(address);
    await new Promise((resolve) => older.socket.once('connect', resolve));
    const newer = new RawClient(address);
    newer.socket.write(opening('n1', 'n2', 'bb'));
    await n2.untilCall('accepted n1 bb');
    older.socket.write(Buffer.concat([opening('n1', 'n2', 'aa'), frame('late')]));
    await older.ended;
    newer.socket.write(frame('here'));
    await n2.until(() => n2.texts.length > 0);
    expect(n2.texts).toEqual(['here']);
    expect(n2.calls).toEqual(['accepted n1 bb', 'received from n1']);
    newer.socket.destroy();
  });
});

describe('PeerLinks after a lost connection', () => {
  it('reports the peer as gone if its port refuses a new connection', async () => {
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    await n1.open({ n2: await n2.open({ n1: CLOSED_PORT }) });
    await n1.untilCall('connected n2 ab');
    await n2.close();
    await n1.untilCall('unreachable n2');
    expect(n1.events).toContainEqual({ kind: 'gone', peer: 'n2' });
  });

  it('reports the peer as unreachable even if only the incoming connection existed', async () => {
    const n1 = endpoint('n1');
    const address = await n1.open({ n2: CLOSED_PORT });
    const n2 = new RawClient(address);
    n2.socket.write(opening('n2', 'n1'));
    await n1.untilCall('accepted n2 ab');
    n2.socket.destroy();
    await n1.untilCall('unreachable n2');
  });

  it('does not report the peer as unreachable if it accepts a new connection', async () => {
    let resets = 0;
    const { at } = await serve((socket) => {
      socket.once('data', () => {
        socket.write(opening('n2', 'n1'));
        if (resets < 3) setImmediate(() => socket.resetAndDestroy());
        resets += 1;
      });
    });
    const n1 = endpoint('n1');
    await n1.open({ n2: at });
    // The server greets as n2, and resets the first three connections. The fourth stays open.
    await n1.until(() => n1.calls.filter((line) => line === 'connected n2 ab').length === 4);
    expect(n1.calls.filter((line) => line.startsWith('unreachable'))).toEqual([]);
    await n1.close();
  });
});

describe('PeerLinks clock exchange', () => {
  it("reports the peer's clock from its answer to a greeting and from receipts, even on an idle link", async () => {
    const readings: string[] = [];
    const clocksOf = (id: string, wallMs: number) => ({
      ownMs: () => wallMs,
      onPeerClock: (peer: string, ms: number, source: string) =>
        readings.push(`${id}: ${peer} ${ms} ${source}`),
    });
    const timeouts = { openingMs: 3_000, unreadMs: 3_000, receiptMs: 400, clockMs: 5 };
    const [n1, n2] = [endpoint('n1'), endpoint('n2')];
    const address = await n2.open({ n1: CLOSED_PORT }, { clocks: clocksOf('n2', 2_000), timeouts });
    await n1.open({ n2: address }, { clocks: clocksOf('n1', 1_000), timeouts });
    await until('a receipt has arrived', () => readings.includes('n1: n2 2000 receipt'));

    // n2 cannot tell how long the greeting of n1 has waited for it.
    expect([...new Set(readings)]).toEqual(['n1: n2 2000 greeting', 'n1: n2 2000 receipt']);
  });
});
