import { beforeEach, describe, expect, it } from 'vitest';
import { CommonClock, clockWarnings } from '../../src/node/clocks.ts';
import { nodeId } from '../../src/base/ordered-log.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];
const DAY_MS = 86_400_000;
const NOON = Date.UTC(2027, 4, 1, 12);

/** How long the test has lasted, and by how much the clock of n1 is ahead of noon then. */
let passedMs: number;
let aheadMs: number;
let lastSentMs: number;
let clock: CommonClock;

beforeEach(() => {
  passedMs = 0;
  aheadMs = 0;
  lastSentMs = 0;
  const own = { wallMs: () => NOON + passedMs + aheadMs, monotonicMs: () => 5_000 + passedMs };
  clock = new CommonClock(n1, own, () => lastSentMs);
});

describe('the time by which messages are dated', () => {
  it('is that of the own clock while no other is known, also when that is set', () => {
    expect(clock.nowMs()).toBe(NOON);
    aheadMs = DAY_MS;
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + DAY_MS + 1_000);
  });

  it('is not that of one wrong clock among three, be it the own one', () => {
    aheadMs = 400 * DAY_MS;
    clock.recordReading(n2, NOON - 20, 'greeting');
    clock.recordReading(n3, NOON + 10, 'greeting');
    expect(clock.nowMs()).toBe(NOON + 10);
    expect(clock.errors).toEqual([{ node: n1, aheadMs: 400 * DAY_MS - 10 }]);
  });

  it('goes on when the others are gone', () => {
    aheadMs = -400 * DAY_MS;
    clock.recordReading(n2, NOON, 'greeting');
    clock.recordReading(n3, NOON, 'greeting');
    passedMs = DAY_MS;
    expect(clock.nowMs()).toBe(NOON + DAY_MS);
  });

  it('is the earlier one of two clocks, but not earlier than what has been sent', () => {
    aheadMs = DAY_MS;
    clock.recordReading(n2, NOON, 'greeting');
    expect(clock.nowMs()).toBe(NOON);
    lastSentMs = NOON + DAY_MS / 2;
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + DAY_MS + 1_000);
  });

  it('does not fall behind the last message, unless that was dated by a clock that was far wrong', () => {
    lastSentMs = NOON + 700;
    expect(clock.nowMs()).toBe(NOON + 700);
    passedMs = 1_000;
    expect(clock.nowMs()).toBe(NOON + 1_000);
    lastSentMs = NOON + DAY_MS;
    expect(clock.nowMs()).toBe(NOON + 1_000);
  });

  it('does not believe a clock to be slow because its word was slow', () => {
    clock.recordReading(n2, NOON, 'greeting');
    clock.recordReading(n3, NOON, 'greeting');
    clock.recordReading(n2, NOON - 9_000, 'receipt');
    expect(clock.errors).toEqual([]);
    for (let words = 0; words < 8; words += 1) clock.recordReading(n2, NOON - 9_000, 'receipt');
    expect(clock.errors).toEqual([{ node: n2, aheadMs: -9_000 }]);
  });
});

describe('a wrong clock', () => {
  it('is told with the name of its node and the difference', () => {
    const [three] = clockWarnings([{ node: n2, aheadMs: 400 * DAY_MS }], 3);
    expect(three).toBe(
      "the clock of n2 is 400 days ahead. Correct it. Messages are timestamped by the other nodes' clocks",
    );
    expect(clockWarnings([{ node: n2, aheadMs: -90_000 }], 2)[0]).toContain('n2 is 90 seconds behind');
  });
});
