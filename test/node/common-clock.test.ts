/*
 * `CommonClock` timestamps messages. It combines the local clock with readings of the other nodes' clocks, so
 * that one wrong clock does no harm.
 *
 * `recordReading(node, timeMs, source)` passes on a peer's time, which came with the greeting that opens a
 * connection or with a later receipt. `errors` lists the clocks that are wrong.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { CommonClock, clockWarnings } from '../../src/node/clocks.ts';
import { nodeId } from '../../src/base/ordered-log.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];
const DAY_MS = 86_400_000;
const NOON = Date.UTC(2027, 4, 1, 12);

/** Time since the test began at `NOON`. The wall clock of n1 is `aheadMs` ahead of the true time. */
let passedMs: number;
let aheadMs: number;
let chat: { lastSentMs: number; time: { clusterMs: number; dateMs: null } };
let clock: CommonClock;

beforeEach(() => {
  passedMs = 0;
  aheadMs = 0;
  chat = { lastSentMs: 0, time: { clusterMs: 0, dateMs: null } };
  const localClock = { wallMs: () => NOON + passedMs + aheadMs, monotonicMs: () => 5_000 + passedMs };
  clock = new CommonClock(n1, localClock, chat, { read: () => NOON, write: () => undefined });
});

describe('CommonClock', () => {
  it('follows the local clock, even if it jumps, while no other clock is known', () => {
    expect(clock.nowMs()).toBe(NOON);
    aheadMs = DAY_MS;
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + DAY_MS + 1_000);
  });

  it('ignores one wrong clock of three, even the local one', () => {
    aheadMs = 400 * DAY_MS;
    // The median of the three clocks is that of n3.
    clock.recordReading(n2, NOON - 20, 'greeting');
    clock.recordReading(n3, NOON + 10, 'greeting');
    expect(clock.nowMs()).toBe(NOON + 10);
    // The offset is measured from the median.
    expect(clock.errors).toEqual([{ node: n1, aheadMs: 400 * DAY_MS - 10 }]);
  });

  it('checks codes by the median at once, while timestamps wait for it', () => {
    aheadMs = 300_000;
    clock.nowMs();
    for (const peer of [n2, n3]) clock.recordReading(peer, NOON, 'greeting');
    expect([clock.exactMs(), clock.nowMs()]).toEqual([NOON, NOON + aheadMs]);
  });

  it('keeps advancing when no more readings arrive', () => {
    aheadMs = -400 * DAY_MS;
    clock.recordReading(n2, NOON, 'greeting');
    clock.recordReading(n3, NOON, 'greeting');
    passedMs = DAY_MS;
    expect(clock.nowMs()).toBe(NOON + DAY_MS);
  });

  it('uses the earlier of two clocks, unless that is before the last message', () => {
    aheadMs = DAY_MS;
    clock.recordReading(n2, NOON, 'greeting');
    expect(clock.nowMs()).toBe(NOON);

    chat.lastSentMs = NOON + DAY_MS / 2;
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + DAY_MS + 1_000);
  });

  it('uses the later of two clocks if the earlier is far before the last settled date', () => {
    aheadMs = -30 * DAY_MS;
    clock.recordReading(n2, NOON, 'greeting');
    clock.settled.begin();
    passedMs = 1_000;
    expect(clock.settled.nowMs()).toBe(NOON + 1_000);
  });

  it('uses the earlier of two clocks if only that is near the last settled date, whatever dated a message', () => {
    clock.recordReading(n2, NOON + DAY_MS, 'greeting');
    clock.settled.begin();
    chat.lastSentMs = NOON + DAY_MS;
    passedMs = 1_000;
    expect(clock.settled.nowMs()).toBe(NOON + 1_000);
  });

  it('ignores the clock of a removed node, even if that keeps sending readings', () => {
    clock.recordReading(n2, NOON, 'greeting');
    clock.setMembers([n1]);
    clock.recordReading(n2, NOON, 'receipt');

    aheadMs = DAY_MS;
    expect([clock.nowMs(), clock.errors, clock.knownCount]).toEqual([NOON + DAY_MS, [], 1]);
  });

  it('does not fall behind the last message, unless its timestamp is far in the future', () => {
    chat.lastSentMs = NOON + 700;
    expect(clock.nowMs()).toBe(NOON + 700);
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + 1_000);

    chat.lastSentMs = NOON + DAY_MS;
    expect(clock.nowMs()).toBe(NOON + 1_000);
  });

  it('reports a clock as slow only after repeated readings, not after one delayed reading', () => {
    clock.recordReading(n2, NOON, 'greeting');
    clock.recordReading(n3, NOON, 'greeting');
    clock.recordReading(n2, NOON - 9_000, 'receipt');
    expect(clock.errors).toEqual([]);

    // The clock keeps the last 8 readings of a node, so these replace the correct one.
    for (let readings = 0; readings < 8; readings += 1) {
      passedMs += 750;
      clock.recordReading(n2, NOON + passedMs - 9_000, 'receipt');
    }
    expect(clock.errors).toEqual([{ node: n2, aheadMs: -9_000 }]);
  });

  it('keeps the time and reports no clock when the receipts of a long stall arrive at once', () => {
    for (const peer of [n2, n3]) clock.recordReading(peer, NOON, 'greeting');

    // The peers have sent a receipt every ten seconds, the last one nine seconds ago.
    passedMs = 309_000;
    for (let sentMs = 10_000; sentMs < passedMs; sentMs += 10_000)
      for (const peer of [n2, n3]) clock.recordReading(peer, NOON + sentMs, 'receipt');
    expect([clock.exactMs(), clock.errors]).toEqual([NOON + passedMs, []]);
  });

  it('reports no clock after its machine has slept, which stops only the monotonic clock', () => {
    for (const peer of [n2, n3]) clock.recordReading(peer, NOON, 'greeting');
    aheadMs = DAY_MS;
    passedMs = 1_000;
    expect(clock.errors).toEqual([]);

    for (const peer of [n2, n3]) {
      clock.recordReading(peer, NOON + DAY_MS + passedMs, 'receipt');
      expect(clock.errors).toEqual([]);
    }
  });

  it.each([DAY_MS, -DAY_MS])('reports a jump of the local clock by %d ms at the next reading', (jumpMs) => {
    for (const peer of [n2, n3]) clock.recordReading(peer, NOON, 'greeting');
    aheadMs = jumpMs;
    passedMs = 1_000;
    clock.recordReading(n2, NOON + passedMs, 'receipt');
    expect(clock.errors).toEqual([{ node: n1, aheadMs: jumpMs }]);
  });
});

describe('clockWarnings', () => {
  it('names the node and the offset of a wrong clock', () => {
    // The second argument is the number of known clocks.
    const [warningWithThreeClocks] = clockWarnings([{ node: n2, aheadMs: 400 * DAY_MS }], 3);
    expect(warningWithThreeClocks).toBe(
      "the clock of n2 is 400 days ahead. Correct it. Messages are timestamped by the other nodes' clocks",
    );
    expect(clockWarnings([{ node: n2, aheadMs: -90_000 }], 2)[0]).toContain('n2 is 90 seconds behind');
  });
});
