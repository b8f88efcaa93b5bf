/*
 * A machine without power closes no connection. Here a peer goes silent in each state of a link.
 *
 * The link must be replaced, whatever the state of its connection and of its queue.
 */

import { Socket } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';
import { encodeReceipt } from '../../../src/transport/peers/protocol.ts';
import { until, within } from '../../support/until.ts';
import { KEY, NEVER_MS, RawClient, endpoint, opening, serve } from './link-harness.ts';

const NOTHING = new Uint8Array();

describe.each([
  ['before its greeting', PLAIN, NOTHING],
  ['within its greeting', PLAIN, opening('n2', 'n1').subarray(0, 20)],
  ['before the TLS handshake', KEY, NOTHING],
  ['within the TLS handshake', KEY, Uint8Array.of(0x16, 3, 3, 1, 0)],
])('a peer that goes silent %s', (_, credentials, lastBytes) => {
  const options = {
    credentials: () => credentials,
    timeouts: { openingMs: 20, unreadMs: NEVER_MS, receiptMs: 5 },
  };

  it('is dialled again, and is not reported as exited', async () => {
    const { at, sockets } = await serve((socket) => socket.resume().write(lastBytes));
    const n1 = endpoint('n1');
    await n1.open({ n2: at }, options);
    await until('n1 has replaced the connection', () => sockets.length > 1 && sockets[0]!.destroyed);
    expect([n1.calls, n1.events[0]?.kind]).toEqual([[], 'unreachable']);
  });

  it('loses its incoming connection', async () => {
    const n1 = endpoint('n1');
    const n2 = new RawClient(await n1.open({}, options));
    n2.socket.write(lastBytes);
    await within('n1 closes the connection', n2.ended);
    expect(n1.links!.meters.handshakes.open).toBe(0);
  });

  it('is displaced by newer connections, and is forgotten after a reset', async () => {
    const n1 = endpoint('n1');
    const at = await n1.open({}, { ...options, timeouts: { ...options.timeouts, openingMs: NEVER_MS } });
    const sockets = Array.from({ length: 65 }, () => new RawClient(at).socket);
    for (const socket of sockets) socket.write(lastBytes);
    await until('n1 closes one', () => sockets.some(({ destroyed }) => destroyed));
    expect(n1.links!.meters.handshakes).toEqual({ open: 64, limit: 64, dropped: 1 });

    for (const socket of sockets) if (!socket.destroyed) socket.resetAndDestroy();
    await until('n1 has forgotten all', () => n1.links!.meters.handshakes.open === 0);
  });
});

describe.each([
  ['empty', 0, 1_000],
  ['backlogged', 30_000_000, 60_000_000],
  ['full', 30_000_000, 1_000],
])('an open link whose queue is %s', (_, queuedBytes, maxQueueBytes) => {
  it.each(['before', 'after'])('is replaced if the peer goes silent %s its first receipt', async (when) => {
    const { at, sockets } = await serve((socket) => socket.write(opening('n2', 'n1')));
    const n1 = endpoint('n1');
    await n1.open(
      { n2: at },
      { maxQueueBytes, timeouts: { openingMs: NEVER_MS, unreadMs: 50, receiptMs: 5 } },
    );
    await n1.untilCall('connected n2 ab');

    if (queuedBytes > 0) n1.send('n2', 'x'.repeat(queuedBytes));
    expect(n1.links!.meters.frames.dropped, 'an empty queue takes a frame of any size').toBe(0);
    if (when === 'after') sockets[0]!.write(encodeReceipt(undefined));

    // Heartbeats go on, and must not extend the deadline.
    const heartbeats = setInterval(() => n1.send('n2', 'heartbeat'), 1);
    await n1.until(() => n1.calls.length > 2).finally(() => clearInterval(heartbeats));
    expect(n1.calls.slice(1)).toEqual([
      'disconnected n2: has not read from the connection for 50 ms',
      'connected n2 ab',
    ]);
  });
});

it('both ends of an idle link have the kernel probe it after seconds, not after its default of hours', async () => {
  const setKeepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive');
  onTestFinished(() => setKeepAlive.mockRestore());
  const n1 = endpoint('n1');
  const timeouts = { openingMs: NEVER_MS, unreadMs: NEVER_MS, receiptMs: 5 };
  await n1.open({ n2: await endpoint('n2').open({}, { timeouts }) }, { timeouts });
  await n1.untilCall('connected n2 ab');
  expect(setKeepAlive.mock.calls.filter(([isOn, ms]) => isOn && ms === 10_000)).toHaveLength(2);
});
