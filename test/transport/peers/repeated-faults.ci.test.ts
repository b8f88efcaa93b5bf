/*
 * A link handles a fault in the same way whatever came before, also the same fault. n1 is linked with two
 * peers in both directions, and lives through every pair of *episodes*. Each episode hits both of n1's
 * outgoing connections, which pass through proxies. The clock stands still unless the test advances it.
 */

import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { newSecret, peerKey, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { BACKLOG_BYTES } from '../../../src/transport/peers/heartbeat-connection.ts';
import { PEER_TIMEOUTS } from '../../../src/transport/peers/protocol.ts';
import { until } from '../../support/until.ts';
import { NEVER_MS, endpoint, proxyTo } from './link-harness.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => vi.useRealTimers());

const timeouts = { ...PEER_TIMEOUTS, openingMs: NEVER_MS, stalledMs: NEVER_MS, clockMs: NEVER_MS };
const [FIRST_BACKOFF_MS, MAX_BACKOFF_MS] = [100, 1_000];
const LONG = 'x'.repeat(BACKLOG_BYTES);
const secret = (): Credentials => ({ kind: 'proved', key: peerKey(newSecret()) });

/** All nodes have the first of `shared`, which a rotation swaps. n1 first tries the `unknown` ones. */
async function linked(shared: Credentials[], unknown: Credentials[]) {
  const lists = { own: [...unknown, shared[0]!], peers: [shared[0]!] };
  const receiptAtMs = new Map<string, number>();
  const clocks = {
    ownMs: () => performance.now(),
    onPeerClock: (id: string, ms: number) => receiptAtMs.set(id, ms),
  };

  const n1 = endpoint('n1');
  const at = await n1.open({}, { timeouts, clocks, credentials: () => lists.own });
  const open = async (id: string) => {
    const end = endpoint(id);
    const options = { timeouts, clocks: { ...clocks, onPeerClock: () => undefined } };
    const proxy = await proxyTo(await end.open({ n1: at }, { ...options, credentials: () => lists.peers }));
    await end.untilCall('connected n1 ab');
    const live = () => proxy.sockets.filter(({ destroyed }) => !destroyed);
    /** What n1's listener was told about its link to this peer, without the reasons of disconnects. */
    const reports = () =>
      n1.calls
        .filter((call) => call.includes(` ${id}`) && !/^(accepted|received)/.test(call))
        .map((call) => /^((dis)?connected|unreachable)/.exec(call)?.[0] ?? call.replace(` by ${id}:`, ''));
    return { id, end, proxy, live, reports };
  };
  const peers = [await open('n2'), await open('n3')];

  const listPeers = () => n1.setPeers(Object.fromEntries(peers.map(({ id, proxy }) => [id, proxy.at])));
  const each = (act: (peer: (typeof peers)[0]) => unknown) => Promise.all(peers.map(act));
  const untilAll = (what: string, holds: (peer: (typeof peers)[0]) => boolean) =>
    until(what, () => peers.every(holds));
  const reported = (count: number) => n1.until(() => peers.every(({ reports }) => reports().length >= count));
  const cut = () => each(({ live }) => live().map((socket) => socket.destroy()));

  listPeers();
  await reported(1);
  return { n1, peers, shared, unknown, lists, receiptAtMs, listPeers, each, untilAll, reported, cut };
}

type World = Awaited<ReturnType<typeof linked>>;

/** Sends a frame behind all that are queued, and waits for it. */
async function flush({ n1, each }: World, text: string): Promise<void> {
  await each(({ id }) => n1.send(id, text));
  await each(({ end }) => end.until(() => end.texts.includes(text)));
}

const REOPENED = ['disconnected', 'connected'];

/** Each episode returns what n1's listener must have been told about each peer. */
const EPISODES: Record<string, (world: World) => Promise<string[]>> = {
  async 'a lost connection'({ cut, reported }) {
    await cut();
    await reported(2);
    return REOPENED;
  },

  async 'two lost connections in a row'({ cut, reported }) {
    await cut();
    await reported(2);
    await cut();
    await reported(3);
    vi.advanceTimersByTime(FIRST_BACKOFF_MS);
    await reported(4);
    return [...REOPENED, ...REOPENED];
  },

  async 'a silent peer'({ n1, peers, each, reported }) {
    const paused = peers.map(({ live }) => live()[0]!.pause());
    await each(({ id }) => n1.send(id, 'unread'));
    vi.advanceTimersByTime(timeouts.unreadMs);
    await reported(2);
    for (const socket of paused) socket.destroy();
    return REOPENED;
  },

  async 'an exit'({ n1, each, cut, reported }) {
    await each(({ proxy }) => proxy.server.close());
    await cut();
    await n1.until(() => n1.events.filter(({ kind }) => kind === 'unreachable').length === 2);
    vi.advanceTimersByTime(10);

    await each(({ proxy: { server, at } }) => once(server.listen(at.port, at.host), 'listening'));
    vi.advanceTimersByTime(FIRST_BACKOFF_MS);
    await reported(3);
    return ['disconnected', 'unreachable', 'connected'];
  },

  async 'refusals with changing reasons'({ each, cut, untilAll, reported }) {
    for (const [round, why] of ['a', 'a', 'b', 'a'].entries()) {
      await each(({ end }) => (end.admission = { kind: 'refused', why }));
      if (round === 0) await cut();
      else vi.advanceTimersByTime(MAX_BACKOFF_MS);
      await untilAll('n1 was refused', ({ end, live }) => {
        return end.events.filter(({ kind }) => kind === 'refused').length > round && live().length === 0;
      });
    }

    await each(({ end }) => (end.admission = { kind: 'admitted' }));
    vi.advanceTimersByTime(MAX_BACKOFF_MS);
    await reported(5);
    return ['disconnected', 'refused a', 'refused b', 'refused a', 'connected'];
  },

  async 'a removal and a return'({ n1, each, listPeers, reported }) {
    n1.setPeers({});
    await reported(1);
    await each(({ end }) => end.untilCall('connected n1 ab'));
    listPeers();
    await reported(2);
    return REOPENED;
  },

  async 'a rotation'({ n1, shared, unknown, lists, each, reported }) {
    lists.peers = [...shared];
    shared.push(shared.shift()!);
    const next = shared[0]!;
    lists.own = [...unknown, next];
    n1.links!.credentialsChanged();
    await each(({ end }) => end.untilCall('connected n1 ab'));
    await reported(2);
    lists.peers = [next];
    return REOPENED;
  },

  async 'a backlog'(world) {
    const { n1, peers, untilAll } = world;
    const paused = peers.map(({ live }) => live()[0]!.pause());
    await world.each(({ id }) => n1.send(id, LONG));
    await untilAll('the urgent frames have overtaken', ({ id, end }) => {
      n1.send(id, '!one', 'patient', '!two');
      return end.texts.includes('!two');
    });
    for (const { end } of peers) expect(new Set(end.texts)).toEqual(new Set(['!one', '!two']));

    for (const socket of paused) socket.resume();
    return [];
  },

  async 'a full queue'(world) {
    const { n1, peers } = world;
    const dropped = () => n1.links!.meters.frames.dropped;

    // Nothing is read meanwhile, so the queue overflows as soon as the kernel's buffer is full.
    const queued = peers.map(({ id }) => {
      const before = dropped();
      let sends = 0;
      for (; dropped() === before && sends < 400; sends += 1) n1.send(id, `${sends}`, LONG);
      n1.send(id, 'dropped too', LONG);
      expect(dropped() - before).toBe(4);
      return Array.from({ length: sends - 1 }, (_, n) => [`${n}`, 'long']).flat();
    });
    const { bytes, limitBytes } = n1.links!.meters.frames;
    expect(bytes).toSatisfy((it: number) => it > limitBytes - 4 * LONG.length && it <= limitBytes);
    expect(n1.events).toEqual(peers.map(({ id }) => ({ kind: 'queue-full', peer: id })));

    await until('the queues are empty', () => n1.links!.meters.frames.bytes === 0);
    await flush(world, 'last');
    const arrived = peers.map(({ end }) => end.texts.map((text) => (text === LONG ? 'long' : text)));
    expect(arrived).toEqual(queued.map((texts) => [...texts, 'last']));
    return [];
  },
};

/** Checks that frames and receipts flow, and that only the main connections outlast a long pause. */
async function comeToRest(world: World): Promise<void> {
  const { n1, each, untilAll, receiptAtMs } = world;
  const sentAtMs = performance.now();
  await flush(world, 'may get a receipt at once');
  await flush(world, 'gets a later one');
  vi.advanceTimersByTime(timeouts.unreadMs - 1);
  await untilAll('the receipts have arrived', ({ id }) => receiptAtMs.get(id)! > sentAtMs);

  vi.advanceTimersByTime(10_000);
  await untilAll('one connection is left', ({ end, live }) => {
    const { handshakes, admitted } = end.links!.meters;
    return live().length === 1 && admitted.open === 1 && handshakes.open === 0;
  });

  // The peers' frames get their receipts at once, after this pause.
  await each(({ id, end }) => end.send('n1', `received from ${id}`));
  await n1.until(() => n1.texts.length === 2);
  expect(n1.calls.filter((call) => call.startsWith('received'))).toEqual(n1.texts);
}

/** A sequence in which each name follows each name, itself included. */
const allPairsOf = (names: string[]): string[] => [
  ...names.flatMap((first, at) => [first, ...names.slice(at + 1).flatMap((second) => [first, second])]),
  names[0]!,
];

describe('the links to two peers', () => {
  it.each([
    ['with plaintext or a secret', [{ kind: 'plain' } as const, secret()], []],
    ['with their second secret', [secret(), secret()], [secret()]],
  ])('report and survive each fault, whichever came before, %s', async (_, shared, unknown) => {
    const world = await linked(shared, unknown);
    await comeToRest(world);

    let previous = 'the start';
    for (const name of allPairsOf(Object.keys(EPISODES))) {
      for (const end of [world.n1, ...world.peers.map((peer) => peer.end)]) end.forget();
      for (const { proxy } of world.peers) proxy.recorded.length = 0;

      try {
        const expected = await EPISODES[name]!(world);
        await comeToRest(world);
        expect(world.peers.map(({ reports }) => reports())).toEqual([expected, expected]);
      } catch (cause) {
        throw new Error(`${name}, after ${previous}: ${String(cause)}`, { cause });
      }
      previous = name;
    }
  });
});
