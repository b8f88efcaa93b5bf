/*
 * When the main connection to a peer has a backlog, urgent frames such as heartbeats use a second connection.
 * In these tests, frames that start with `!` are urgent.
 *
 * The answer to the main connection's greeting carries a token, with which the second connection identifies
 * itself.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Address } from '../../../src/config/address.ts';
import { PLAIN, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { BACKLOG_BYTES } from '../../../src/transport/peers/heartbeat-connection.ts';
import { decodeOpening, encodeFrames, encodeOpening } from '../../../src/transport/peers/protocol.ts';
import { until, within } from '../../support/until.ts';
import { greetingOf } from './greetings.ts';
import { KEY, NEVER_MS, RawClient, endpoint, proxyTo, serve } from './link-harness.ts';

/** A frame large enough to count as a backlog. */
const LONG = 'x'.repeat(BACKLOG_BYTES);
const TIMEOUTS = { unreadMs: NEVER_MS, receiptMs: 750, stalledMs: NEVER_MS };

/** Opens a node. Returns its endpoint (`end`) and its address (`at`). */
async function open(id: string, peers: Record<string, Address>, credentials = PLAIN, stalledMs = NEVER_MS) {
  const end = endpoint(id);
  const openingMs = vi.isFakeTimers() ? 1_000 : NEVER_MS;
  return {
    end,
    at: await end.open(peers, {
      credentials: () => credentials,
      timeouts: { ...TIMEOUTS, openingMs, stalledMs },
    }),
  };
}

/**
 * n1 sends to n2 through a proxy, which holds back the `main` connection until it is resumed. `sockets` are
 * the proxy's connections: the main one, and then those for heartbeats.
 */
async function backlogged(credentials: readonly Credentials[] = PLAIN) {
  const { end: n2, at } = await open('n2', {}, credentials);
  const proxy = await proxyTo(at);
  const { end: n1 } = await open('n1', { n2: proxy.at }, credentials);
  await within('n1 is connected', n1.untilCall('connected n2 ab'));
  const main = proxy.sockets[0]!.pause();
  // Keeps sending a large frame and this urgent text, until the text has arrived past the backlog.
  const overtake = (text: string) =>
    until(`${text} has overtaken`, () => {
      n1.send('n2', LONG, text);
      return n2.texts.includes(text);
    });
  return { n1, n2, main, sockets: proxy.sockets, overtake };
}

/**
 * Plays n1 with raw sockets. `greet` opens a main connection to n2 and returns the heartbeat token. `second`
 * opens a heartbeat connection, sends one frame and closes it.
 */
async function rawPeer(stalledMs?: number) {
  const { end: n2, at } = await open('n2', {}, PLAIN, stalledMs);
  const greet = async () => {
    const { socket } = new RawClient(at);
    socket.write(encodeFrames([encodeOpening({ kind: 'greeting', greeting: greetingOf('n1', 'n2') })]));
    const answer = await within('n2 answers', new Promise<Buffer>((resolve) => socket.once('data', resolve)));
    // Skip the four bytes of the frame's length.
    const opening = decodeOpening(answer.subarray(4, 4 + answer.readUInt32LE(0)));
    return opening?.kind === 'greeting' ? opening.heartbeatToken! : '';
  };
  const second = async (token: string, text: string) => {
    const { socket, ended } = new RawClient(at);
    socket.end(
      encodeFrames([encodeOpening({ kind: 'heartbeats', from: nodeId('n1'), token }), Buffer.from(text)]),
    );
    await within('n2 closes the heartbeat connection', ended);
  };
  return { n2, at, greet, second };
}

describe('the heartbeat connection', () => {
  it.each([
    ['without a secret', PLAIN],
    ['with a secret', KEY],
  ] as const)('carries only urgent frames past a backlog, %s', async (_, credentials) => {
    const { n1, n2, main, overtake } = await backlogged(credentials);
    // There is no backlog yet, so even the urgent frame takes the main connection.
    n1.send('n2', 'first', '!first');
    await overtake('!beat');
    expect(new Set(n2.texts)).toEqual(new Set(['!beat']));
    main.resume();
    await until('the backlog has arrived', () => n2.texts.includes(LONG));
    expect(n2.texts.filter((text) => text.endsWith('first'))).toEqual(['first', '!first']);
  });

  it('is redialled when it breaks, without notifying the listener', async () => {
    const { n1, n2, sockets, overtake } = await backlogged();
    await overtake('!before');
    sockets[1]!.resetAndDestroy();
    await overtake('!after');
    expect(n1.calls).toEqual(['connected n2 ab']);
    expect(n2.events).toEqual([{ kind: 'accepted', peer: 'n1' }]);
  });

  it('stays open as long as the backlog lasts, and then closes', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const { sockets, overtake } = await backlogged();
    for (const second of [0, 2, 4, 6]) {
      await overtake(`!${second}`);
      vi.advanceTimersByTime(2_000);
    }
    expect(sockets).toHaveLength(2);

    vi.advanceTimersByTime(2_000);
    await until('the heartbeat connection is closed', () => sockets[1]!.destroyed);
  });

  it('closes with the main connection', async () => {
    const { main, sockets, overtake } = await backlogged();
    await overtake('!beat');
    main.destroy();
    await until('the heartbeat connection is closed', () => sockets[1]!.destroyed);
    expect(sockets[1]!.destroyed).toBe(true);
  });

  it('is ignored while the main connection delivers no bytes', async () => {
    // With a limit of 0 ms, the main connection counts as stalled at once.
    const { n2, greet, second } = await rawPeer(0);
    await second(await greet(), '!beat');
    expect(n2.texts).toEqual([]);
    expect(n2.events).toEqual([{ kind: 'accepted', peer: 'n1' }]);
  });

  it('is refused with the token of a connection that was replaced', async () => {
    const { n2, greet, second } = await rawPeer();
    await second('ab'.repeat(16), '!of no connection');
    const [older, newer] = [await greet(), await greet()];
    await second(older, '!of an earlier process');
    await second(newer, '!of this process');
    expect(n2.texts).toEqual(['!of this process']);
  });

  it('delivers the frames behind its opening, and replaces the older one with its token', async () => {
    const { n2, at, greet } = await rawPeer();
    const opening = encodeOpening({ kind: 'heartbeats', from: nodeId('n1'), token: await greet() });
    let older: RawClient | undefined;

    for (const texts of [['!a'], ['!a', '!b'], ['!a', '!b', '!c']]) {
      n2.forget();
      const newer = new RawClient(at);
      newer.socket.write(encodeFrames([opening, ...texts.map((text) => Buffer.from(text))]));
      await within(
        'n2 has replaced the older one',
        Promise.all([n2.untilCall('received from n1'), older?.ended]),
      );
      expect([n2.texts, n2.links!.meters.admitted.open]).toEqual([texts, 2]);
      older = newer;
    }
  });

  it('is not opened to a peer that sends no token', async () => {
    let bytes = 0;
    const old = await serve((socket) => {
      socket.on('data', (chunk: Buffer) => (bytes += chunk.length));
      socket.write(encodeFrames([encodeOpening({ kind: 'greeting', greeting: greetingOf('n2', 'n1') })]));
    });
    const { end: n1 } = await open('n1', { n2: old.at });
    await within('n1 is connected', n1.untilCall('connected n2 ab'));
    for (const round of [1, 2]) {
      n1.send('n2', LONG, '!beat');
      await until('the frames have arrived', () => bytes > round * LONG.length);
    }
    expect(old.sockets).toHaveLength(1);
  });
});
