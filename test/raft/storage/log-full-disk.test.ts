/*
 * The log reserves each segment file in advance. `roomBytes` is how many bytes of new commands it can accept,
 * and `reserveBytes` how many it can still accept from a new leader. Part of the last segment is kept for
 * votes, so that elections work on a full disk.
 *
 * The alarm 'room-again' ends the alarm 'no-space'.
 */

import { describe, expect, it } from 'vitest';
import { batchOf, entryOf, LogFixture, hardStateOf } from './log-fixture.ts';

const SEGMENT_BYTES = 32_768;

/**
 * Tries to append `count` commands, skipping those that do not fit, as the driver does. Returns how many were
 * appended.
 */
const fill = (fixture: LogFixture, count: number): number => {
  let appended = 0;
  for (let i = 0; i < count; i += 1) {
    const entry = entryOf((fixture.states.at(-1)?.entries.length ?? 0) + 1, 1, 'x'.repeat(900));
    if (fixture.store.roomBytes < entry.bytes.byteLength + 200) continue;
    fixture.append(batchOf({ entries: [entry] }));
    fixture.disk.completeAll();
    appended += 1;
  }
  return appended;
};

const logWithVote = (): LogFixture => {
  const fixture = new LogFixture(SEGMENT_BYTES);
  fixture.open();
  fixture.appendDurably(batchOf({ hardState: hardStateOf(1, 'n1') }));
  return fixture;
};

/** A log that is writing commands while its next segment is not yet reserved. */
const logWithPendingWrite = (): LogFixture => {
  const fixture = new LogFixture(SEGMENT_BYTES);
  fixture.open();
  fixture.append(batchOf({ hardState: hardStateOf(1, 'n1') }));
  // Completing the newest operation each time leaves the older reservation pending.
  while (fixture.acknowledged === 0) fixture.disk.complete(fixture.disk.pending.length - 1);
  fixture.append(batchOf({ entries: [entryOf(1, 1, 'x'.repeat(12_000))] }));
  return fixture;
};

describe('roomBytes of the log', () => {
  it('is 0 until the first segment is reserved, and then exceeds one segment', () => {
    const fixture = new LogFixture(SEGMENT_BYTES);
    fixture.open();
    expect(fixture.store.roomBytes).toBe(0);
    fixture.disk.completeAll();
    expect(fixture.store.roomBytes).toBeGreaterThan(SEGMENT_BYTES);
  });

  it('is at most three quarters of the segment while the next one is being reserved', () => {
    const fixture = new LogFixture(SEGMENT_BYTES);
    fixture.open();
    fixture.append(batchOf({ hardState: hardStateOf(1, 'n1') }));
    while (fixture.acknowledged === 0) fixture.disk.complete(fixture.disk.pending.length - 1);
    expect(fixture.disk.pending.map(({ kind }) => kind)).toEqual(['reserve']);
    expect(fixture.store.roomBytes).toBeGreaterThan(0);
    // A quarter of the segment is withheld from commands, and its records start only at byte 4096.
    expect(fixture.store.roomBytes).toBeLessThanOrEqual((SEGMENT_BYTES * 3) / 4 - 4096);
  });

  it('shrinks by the size of pending writes', () => {
    const fixture = logWithVote();
    fixture.append(batchOf({ entries: [entryOf(1, 1)] }));
    // While nothing is queued, there is no limit. The second batch waits for the first.
    fixture.append(batchOf({ entries: [entryOf(2, 1)] }));
    const before = fixture.store.roomBytes;
    expect(before).toBeLessThan(SEGMENT_BYTES);

    // The headers of the entry and its batch take less than 200 bytes.
    fixture.append(batchOf({ entries: [entryOf(3, 1, 'x'.repeat(5000))] }));
    expect(before - fixture.store.roomBytes).toBeGreaterThanOrEqual(5000);
    expect(before - fixture.store.roomBytes).toBeLessThan(5200);
  });
});

describe('the log on a full disk', () => {
  it('refuses commands but keeps storing votes, also after a restart', () => {
    const fixture = logWithVote();
    fixture.disk.freeBytes = 0;
    // 200 commands of 900 bytes are far more than the reserved segments hold.
    fill(fixture, 200);
    expect(fixture.alarms).toEqual(['no-space']);
    expect(fixture.store.roomBytes).toBe(0);
    expect(fill(fixture, 10)).toBe(0);

    // The full log still stores the votes of many elections.
    for (let inTerm = 2; inTerm <= 60; inTerm += 1)
      fixture.appendDurably(batchOf({ hardState: hardStateOf(inTerm, 'n2') }));
    expect(fixture.acknowledged, 'every batch is acknowledged').toBe(fixture.states.length - 1);

    // After a restart, the log is complete and full again, and it stores another vote.
    const expected = fixture.states.at(-1);
    fixture.disk.crash(() => false);
    fixture.open();
    expect(fixture.states[0]).toEqual(expected);
    expect(fixture.store.roomBytes, 'only the rest of the current segment').toBeLessThan(SEGMENT_BYTES);
    fixture.disk.completeAll();
    expect(fixture.store.roomBytes).toBe(0);
    fixture.appendDurably(batchOf({ hardState: hardStateOf(61, null) }));
    expect(fixture.acknowledged).toBe(1);
    expect(fixture.failures).toEqual([]);
  });

  it('has room for a vote after all the commands that queued up behind a slow write', () => {
    const fixture = logWithPendingWrite();
    expect(fixture.disk.pending.map(({ kind }) => kind)).toEqual(['reserve', 'write']);

    // Queue commands until no further one fits.
    for (let index = 2; fixture.store.roomBytes > 1200; index += 1)
      fixture.append(batchOf({ entries: [entryOf(index, 1, 'x'.repeat(900))] }));

    fixture.disk.freeBytes = 0;
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space']);

    fixture.appendDurably(batchOf({ hardState: hardStateOf(2, 'n2') }));
    expect(fixture.acknowledged, 'every batch is acknowledged').toBe(fixture.states.length - 1);
  });

  it('reports the same roomBytes during and after a write', () => {
    const fixture = logWithPendingWrite();
    const before = fixture.store.roomBytes;
    expect(before).toBeGreaterThan(1000);
    while (fixture.acknowledged === 1) fixture.disk.complete(fixture.disk.pending.length - 1);
    expect(fixture.disk.pending.map(({ kind }) => kind)).toEqual(['reserve']);
    expect(fixture.store.roomBytes).toBe(before);
  });

  it('accepts a new leader’s entries up to reserveBytes, and still stores votes', () => {
    const fixture = logWithVote();
    fixture.disk.freeBytes = 0;
    fill(fixture, 200);
    expect(fixture.store.roomBytes).toBe(0);

    let appended = 0;
    for (;;) {
      const entry = entryOf((fixture.states.at(-1)?.entries.length ?? 0) + 1, 1, 'x'.repeat(900));
      if (fixture.store.reserveBytes < entry.bytes.byteLength) break;
      fixture.appendDurably(batchOf({ entries: [entry] }));
      appended += 1;
    }
    expect(appended).toBeGreaterThan(10);

    for (let inTerm = 2; inTerm <= 60; inTerm += 1)
      fixture.appendDurably(batchOf({ hardState: hardStateOf(inTerm, 'n2') }));
    expect(fixture.acknowledged, 'every batch is acknowledged').toBe(fixture.states.length - 1);
  });

  it('stays full while it retries reserving a segment', () => {
    const fixture = logWithVote();
    fixture.disk.freeBytes = 0;
    fill(fixture, 200);
    const full = [0, 'space']; // `roomBytes` and `lacks`
    for (let tries = 0; tries < 2; tries += 1) {
      fixture.store.retryReserve();
      expect(fixture.disk.pending.map(({ kind }) => kind)).toEqual(['reserve']);
      expect([fixture.store.roomBytes, fixture.store.lacks]).toEqual(full);
      fixture.disk.completeAll();
      expect([fixture.store.roomBytes, fixture.store.lacks]).toEqual(full);
    }
  });

  it('reports a lack of space only once a reservation fails, not while it is slow', () => {
    const fixture = logWithPendingWrite();

    for (let index = 2; fixture.store.roomBytes > 1200; index += 1)
      fixture.append(batchOf({ entries: [entryOf(index, 1, 'x'.repeat(900))] }));
    expect(fixture.store.lacks).toBe('nothing');

    fixture.disk.freeBytes = 0;
    fixture.disk.completeAll();
    expect(fixture.store.lacks).toBe('space');
  });

  it('accepts commands again after space is freed and the reservation is retried', () => {
    const fixture = logWithVote();
    fixture.disk.freeBytes = 0;
    fill(fixture, 200);
    fixture.disk.freeBytes = 10 * SEGMENT_BYTES;
    expect(fixture.store.roomBytes).toBe(0);

    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space', 'room-again']);
    expect(fill(fixture, 10)).toBe(10);
  });

  it('has room again after compaction deletes segments', () => {
    const fixture = logWithVote();
    fixture.disk.freeBytes = 3 * SEGMENT_BYTES;
    fill(fixture, 400);
    expect(fixture.store.roomBytes).toBe(0);
    const last = entryOf(1, 1).index + (fixture.states.at(-1)?.entries.length ?? 0) - 1;

    fixture.store.dropUpTo(entryOf(last, 1).index);
    fixture.disk.completeAll();
    fixture.store.retryReserve();
    fixture.disk.completeAll();
    expect(fixture.alarms).toEqual(['no-space', 'room-again']);
    expect(fixture.store.roomBytes).toBeGreaterThan(0);
  });
});
