/*
 * Tests `PeerLinks`, the connections between nodes, over loopback TCP.
 *
 * A connection opens with a greeting, and the receiver sends receipts for what it reads. The event `refused`
 * means that this node rejected a peer, and `refused-by` the reverse.
 */

import { describe, expect, it } from 'vitest';
import type { Address } from '../../../src/config/address.ts';
import { encodeFrames, encodeOpening, encodeReceipt } from '../../../src/transport/peers/protocol.ts';
import type { PeerLinksOptions } from '../../../src/transport/peers/peer-links.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';
import { until } from '../../support/until.ts';
import { greetingOf } from './greetings.ts';
import { CLOSED_PORT, RawClient, endpoint, opening, serve, type Endpoint } from './link-harness.ts';

/** Opens two endpoints, and n1 dials n2. n2 has a wrong address for n1, so it cannot dial back. */
async function oneWay(
  changes: Partial<PeerLinksOptions> = {},
): Promise<{ n1: Endpoint; n2: Endpoint; at: Address }> {
  const n2 = endpoint('n2');
  const n1 = endpoint('n1');
  const at = await n2.open({ n1: CLOSED_PORT }, changes);
  await n1.open({ n2: at }, changes);
  return { n1, n2, at };
}

describe('PeerLinks between two nodes', () => {
  it('delivers the frames of one send in order, as one batch', async () => {
    const { n1, n2 } = await oneWay();
    await n1.untilCall('connected n2 ab');
    n1.send('n2', 'a', 'b', 'c');
    await n2.until(() => n2.texts.length === 3);
    expect(n2.batches).toEqual([['a', 'b', 'c']]);
    expect(n2.events).toContainEqual({ kind: 'accepted', peer: 'n1' });
  });

  it('delivers frames far larger than a packet', async () => {
    const { n1, n2 } = await oneWay();
    await n1.untilCall('connected n2 ab');
    const large = 'x'.repeat(900_000);
    n1.send('n2', large, 'after');
    await n2.until(() => n2.texts.length === 2);
    expect(n2.texts).toEqual([large, 'after']);
  });

  it('drops frames sent before the connection is up, or to an unknown peer', async () => {
    const { n1, n2 } = await oneWay();
    n1.send('n2', 'too early');
    n1.send('n9', 'to nobody');
    await n1.untilCall('connected n2 ab');
    n1.send('n2', 'in time');
    await n2.until(() => n2.texts.length > 0);
    expect(n2.texts).toEqual(['in time']);
  });

  it('reports an unreachable peer once, not at every attempt', async () => {
    const n1 = endpoint('n1');
    // The peer reads the greeting before it closes, so that every attempt fails for the same reason.
    let attempts = 0;
    const { at } = await serve((socket) => {
      attempts += 1;
      socket.once('data', () => socket.end());
    });
    await n1.open({ n2: CLOSED_PORT, n3: at });

    // The fourth attempt begins only after three have failed.
    await until('n1 has dialled n3 four times', () => attempts >= 4);
    await n1.until(() => n1.events.some((event) => event.peer === 'n2'));
    expect(n1.events.map(({ kind, peer }) => `${kind} ${peer}`).toSorted()).toEqual([
      'unreachable n2',
      'unreachable n3',
    ]);
    expect(n1.calls).toEqual([]);
  });

  it('does not call the listener after close', async () => {
    const { n1, n2 } = await oneWay();
    await n1.untilCall('connected n2 ab');
    await n1.close();
    const callCount = n1.calls.length;
    await n2.close();
    n1.send('n2', 'x');
    expect(n1.calls).toHaveLength(callCount);
  });

  it('fails with a clear message if its port is in use', async () => {
    const { at } = await oneWay();
    const failure = await endpoint('n3')
      .open({}, { listenOn: at })
      .catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(ListenError);
    expect((failure as Error).message).toContain(`127.0.0.1:${at.port} is already in use`);
  });
});

describe('PeerLinks refusals', () => {
  it('reports a refusal by the accepting node on both sides', async () => {
    const n2 = endpoint('n2');
    n2.admission = { kind: 'refused', why: 'its folder is foreign' };
    const n1 = endpoint('n1');
    await n1.open({ n2: await n2.open({ n1: CLOSED_PORT }) });
    await n1.untilEvent('refused-by');
    expect(n1.events).toContainEqual({ kind: 'refused-by', peer: 'n2', why: 'its folder is foreign' });
    expect(n2.events).toContainEqual({ kind: 'refused', peer: 'n1', why: 'its folder is foreign' });
    expect(n1.calls).toEqual(['refused by n2: its folder is foreign']);
  });

  it('does not report a connection that the dialling node refuses as connected', async () => {
    const n1 = endpoint('n1');
    n1.admission = { kind: 'refused', why: 'another cluster' };
    const n2 = endpoint('n2');
    await n1.open({ n2: await n2.open({ n1: CLOSED_PORT }) });
    await n1.untilEvent('refused');
    expect(n1.calls).toEqual([]);
  });

  it('refuses a connection meant for another node', async () => {
    const n3 = endpoint('n3');
    const n1 = endpoint('n1');
    await n1.open({ n2: await n3.open({ n1: CLOSED_PORT }) });
    await n1.untilEvent('refused-by');
    expect(n1.events).toContainEqual({
      kind: 'refused-by',
      peer: 'n2',
      why: 'this is node "n3", not "n2"; compare the peer addresses in the configurations',
    });
  });

  it('refuses a peer with no common protocol version', async () => {
    const n2 = endpoint('n2');
    const n1 = endpoint('n1');
    await n1.open({ n2: await n2.open({ n1: CLOSED_PORT }, { versions: { lowest: 2, highest: 4 } }) });
    await n1.untilEvent('refused-by');
    expect(n1.events).toContainEqual({
      kind: 'refused-by',
      peer: 'n2',
      why: '"n1" speaks peer protocol 1 and "n2" 2 to 4; upgrade the older node',
    });
  });
});

describe('PeerLinks incoming connections', () => {
  const closeReasons = (end: Endpoint): string[] =>
    end.events.flatMap((event) => (event.kind === 'closed-incoming' ? [event.why] : []));

  // The first four bytes are read as the length of a frame, and the first frame may have 4,096 bytes.
  it.each([
    [
      'a web browser',
      Buffer.from('GET / HTTP/1.1\r\n\r\n'),
      'sent a frame of 542393671 bytes, longer than 4096',
    ],
    [
      'a frame of 2^31 bytes',
      Buffer.from([0, 0, 0, 0x80]),
      'sent a frame of 2147483648 bytes, longer than 4096',
    ],
    ['an empty frame', Buffer.from([0, 0, 0, 0]), 'sent an empty frame'],
    ['a frame of rubbish', encodeFrames([Buffer.from('rubbish')]), 'sent something other than a greeting'],
    [
      'ten megabytes of rubbish',
      Buffer.alloc(10_000_000, 0x5a),
      'sent a frame of 1515870810 bytes, longer than 4096',
    ],
  ])('closes the connection of %s, and keeps serving its peer', async (_, bytes, why) => {
    const { n1, n2, at } = await oneWay();
    await n1.untilCall('connected n2 ab');
    const client = new RawClient(at);
    client.socket.write(bytes);
    expect((await client.ended).length).toBe(0);
    expect(closeReasons(n2)).toEqual([why]);
    n1.send('n2', 'still here');
    await n2.until(() => n2.texts.length > 0);
  });

  it('reports a long frame as arriving before it is complete', async () => {
    const { n1, n2 } = await oneWay();
    await n1.untilCall('connected n2 ab');
    n1.send('n2', 'short');
    await n2.until(() => n2.texts.length === 1);
    // `unfinished` lists the peers from which a partial frame was reported.
    expect([...n2.unfinished]).toEqual([]);
    n1.send('n2', 'x'.repeat(1_000_000));
    await n2.until(() => n2.texts.length === 2);
    expect([...n2.unfinished]).toEqual(['n1']);
  });

  it('closes a connection that sends no greeting in time', async () => {
    const timeouts = { openingMs: 20, unreadMs: 5_000, receiptMs: 500 };
    const n2 = endpoint('n2');
    const client = new RawClient(await n2.open({ n1: CLOSED_PORT }, { timeouts }));
    await client.ended;
    expect(closeReasons(n2)).toEqual(['sent no greeting within 20 ms']);
  });

  it('sends the reason to a node that is not admitted, and ignores its frames', async () => {
    const n2 = endpoint('n2');
    n2.admission = { kind: 'refused', why: 'n9 is not a member of this cluster' };
    const client = new RawClient(await n2.open({ n1: CLOSED_PORT }));
    const greeting = encodeOpening({ kind: 'greeting', greeting: greetingOf('n9', 'n2') });
    client.socket.write(encodeFrames([greeting, Buffer.from('a vote, say')]));
    expect((await client.ended).toString()).toContain('is not a member of this cluster');
    expect(n2.texts).toEqual([]);
  });

  it('accepts a peer during a flood of unauthenticated connections', async () => {
    const n2 = endpoint('n2');
    const at = await n2.open({ n1: CLOSED_PORT });
    // At most 64 connections may wait for their greeting, so 16 are closed.
    const idleClients = Array.from({ length: 80 }, () => new RawClient(at));
    await n2.until(() => closeReasons(n2).length >= 16);
    expect(closeReasons(n2)).toContain('too many unauthenticated connections');
    const n1 = endpoint('n1');
    await n1.open({ n2: at });
    await n1.untilCall('connected n2 ab');
    for (const client of idleClients) client.socket.destroy();
  });
});

describe('PeerLinks connection handling', () => {
  it('delivers the frames behind each greeting, and replaces the older connection of that peer', async () => {
    const n2 = endpoint('n2');
    const at = await n2.open({ n1: CLOSED_PORT });
    let older: RawClient | undefined;

    for (const texts of [[], ['a'], ['a', 'b'], ['a', 'b', 'c']]) {
      n2.forget();
      const newer = new RawClient(at);
      const frames = encodeFrames(texts.map((text) => Buffer.from(text)));
      newer.socket.write(Buffer.concat([opening('n1', 'n2'), frames]));
      await Promise.all([n2.untilCall('accepted n1 ab'), older?.ended]);

      newer.socket.write(encodeFrames([Buffer.from('last')]));
      await n2.until(() => n2.texts.includes('last'));
      expect([n2.texts, n2.links!.meters.admitted.open]).toEqual([[...texts, 'last'], 1]);
      older = newer;
    }
  });

  it("reports the newest of the peer's clocks, however many receipts arrive at once", async () => {
    const { at, sockets } = await serve((socket) => socket.write(opening('n2', 'n1')));
    const n1 = endpoint('n1');
    let reading = Promise.withResolvers<number>();
    const clocks = { ownMs: () => 0, onPeerClock: (_peer: string, ms: number) => reading.resolve(ms) };
    await n1.open({ n2: at }, { clocks });
    await n1.untilCall('connected n2 ab');

    for (const clocksMs of [[1], [2, 3], [4, 5, 6]]) {
      reading = Promise.withResolvers();
      sockets[0]!.write(Buffer.concat(clocksMs.map(encodeReceipt)));
      expect(await reading.promise).toBe(clocksMs.at(-1));
    }
  });

  it.each([
    ['HTTP', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
    ['another frame than a greeting', encodeFrames([Buffer.from('rubbish')])],
    ['the greeting of another node', opening('n3', 'n1')],
  ])('refuses a server that answers with %s', async (_, answer) => {
    const n1 = endpoint('n1');
    const { at } = await serve((socket) => socket.write(answer));
    await n1.open({ n2: at });
    await n1.untilEvent('refused');
    expect(n1.calls).toEqual([]);
  });

  it("keeps the connection after a local stall if the peer's receipt is waiting in the socket", async () => {
    const timeouts = { openingMs: 3_000, unreadMs: 30, receiptMs: 5 };
    let stalled: () => void = () => undefined;
    const { at } = await serve((socket) => {
      socket.once('data', () => {
        socket.write(opening('n2', 'n1'));
        socket.on('data', () => {
          // Send a receipt, then block the event loop, which n1 shares, for twice the `unreadMs` timeout.
          socket.write(encodeFrames([Buffer.from([1])]));
          for (const begun = performance.now(); performance.now() - begun < 60;);
          stalled();
        });
      });
    });
    const n1 = endpoint('n1');
    await n1.open({ n2: at }, { timeouts });
    await n1.untilCall('connected n2 ab');

    // Each frame causes a stall. A second listener call would be a disconnect, and ends the wait too.
    for (let round = 1; round <= 5; round += 1) {
      const stall = new Promise<void>((resolve) => {
        stalled = resolve;
      });
      n1.send('n2', 'hello');
      await Promise.race([stall, n1.until(() => n1.calls.length > 1)]);
      for (let turns = 0; turns < 10; turns += 1) await new Promise((resolve) => setImmediate(resolve));
    }
    expect(n1.calls).toEqual(['connected n2 ab']);
  });
});
