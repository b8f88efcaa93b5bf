import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../src/base/units.ts';
import { SettledDate, dateNoteIn } from '../../src/node/settled-date.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const NOON = Date.UTC(2027, 4, 1, 12);

/** One node of a chat that began at `NOON`. */
class Node {
  trueMs = NOON;
  /** How far the median of the clocks is ahead. */
  errorMs = 0;
  chat: { clusterMs: number; dateMs: number | null } = { clusterMs: 0, dateMs: null };
  notedMs: number | null = null;
  writes = 0;
  hasLeader = true;
  date = this.start();

  /** Starts a new process, which has caught up unless `isAlone`. */
  start({ isAlone = false } = {}): SettledDate {
    const startedMs = this.trueMs;
    this.date = new SettledDate({
      monotonicMs: () => this.trueMs - startedMs,
      dateMs: () => this.trueMs + this.errorMs,
      chatTime: () => this.chat,
      note: {
        read: () => this.notedMs,
        write: (offsetMs) => {
          this.notedMs = offsetMs;
          this.writes += 1;
        },
      },
    });
    if (!isAlone) this.date.begin();
    return this.date;
  }

  poll(): void {
    this.date.poll({ hasLeader: this.hasLeader });
  }

  /** Runs without a command. */
  idle(ms: number): void {
    this.poll();
    this.trueMs += ms;
    this.poll();
  }

  /** Runs, and ends with a command, which the chat dates by the clocks. */
  run(ms: number): void {
    this.poll();
    this.runOthers(ms);
    this.poll();
  }

  /** The other nodes run while this one is down. */
  runOthers(ms: number): void {
    this.trueMs += ms;
    this.chat = { clusterMs: this.chat.clusterMs + ms, dateMs: this.trueMs + this.errorMs };
  }

  /** All nodes stop for this long, so cluster time stands still. */
  reboot(outageMs: number, errorMs = 0): void {
    this.trueMs += outageMs;
    this.errorMs = errorMs;
    this.start();
  }
}

/** No error, and two that differ from it and from each other by more than an ordinary restart can hide. */
const clockErrors = fc
  .uniqueArray(fc.oneof(fc.integer({ min: -9_000, max: 72_000 }), fc.constantFrom(-1, 1, -NOON / HOUR_MS)), {
    minLength: 2,
    maxLength: 2,
  })
  .filter((hours) => !hours.includes(0))
  .map((hours) => [0, ...hours.map((it) => it * HOUR_MS)]);

describe('SettledDate', () => {
  it('accepts the first date of a new cluster', () => {
    expect(new Node().date.nowMs()).toBe(NOON);
  });

  it('has no date, and counts no wait, until its node has caught up', () => {
    const node = new Node();
    node.errorMs = DAY_MS;
    node.start({ isAlone: true });
    node.idle(HOUR_MS);
    expect([node.date.nowMs(), node.date.warnings]).toEqual([null, []]);

    node.date.begin();
    expect(node.date.nowMs()).toBeNull();
  });

  it('gives another date exactly once it has lasted five minutes, whatever came before', async () => {
    const step = fc.record({
      clock: fc.nat(2),
      restarts: fc.constantFrom(false, false, true),
      lastsMs: fc.oneof(fc.nat(6 * MINUTE_MS), fc.constantFrom(5 * MINUTE_MS - 1, 5 * MINUTE_MS)),
    });
    await fc.assert(
      fc.property(fc.nat(10 * MINUTE_MS), clockErrors, fc.array(step), (quietMs, errorsMs, steps) => {
        const node = new Node();
        node.idle(quietMs);
        let [settledErrorMs, sinceMs] = [0, node.trueMs];

        for (const { clock, restarts, lastsMs } of steps) {
          const errorMs = errorsMs[clock]!;
          if (restarts || errorMs !== node.errorMs) sinceMs = node.trueMs;
          node.errorMs = errorMs;
          if (restarts) node.start();

          for (const ms of [0, lastsMs]) {
            node.run(ms);
            const isPlausible = node.trueMs + errorMs >= Date.UTC(2026, 0, 1);
            if (isPlausible && node.trueMs - sinceMs >= 5 * MINUTE_MS) settledErrorMs = errorMs;
            expect(node.date.nowMs()).toBe(errorMs === settledErrorMs ? node.trueMs + errorMs : null);
          }
        }
      }),
    );
  });

  it('never waits after any series of ordinary restarts, of this node or of all', async () => {
    const step = fc.record({
      busyMs: fc.nat(DAY_MS),
      quietMs: fc.nat(10 * MINUTE_MS),
      outageMs: fc.nat(4 * MINUTE_MS),
      absentMs: fc.option(fc.nat(100 * DAY_MS)),
    });
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const node = new Node();
        for (const { busyMs, quietMs, outageMs, absentMs } of steps) {
          node.run(busyMs);
          if (absentMs === null) node.idle(quietMs);
          else node.runOthers(absentMs);

          node.reboot(absentMs === null ? outageMs : 0);
          expect(node.date.nowMs()).toBe(node.trueMs);
        }
      }),
    );
  });

  it('waits five minutes after a long outage, and not again after the next restart', () => {
    const node = new Node();
    node.reboot(DAY_MS);
    node.idle(5 * MINUTE_MS - 1);
    expect(node.date.nowMs()).toBeNull();

    node.idle(1);
    expect(node.date.nowMs()).toBe(node.trueMs);
    node.reboot(MINUTE_MS);
    expect(node.date.nowMs()).toBe(node.trueMs);
  });

  it('follows a step of 15 minutes at once, and waits after a larger one', () => {
    const node = new Node();
    node.errorMs = 15 * MINUTE_MS;
    expect(node.date.nowMs()).toBe(NOON + 15 * MINUTE_MS);
    node.errorMs = -1;
    expect(node.date.nowMs()).toBeNull();
  });

  it('does not count the time without a leader', () => {
    const node = new Node();
    node.reboot(DAY_MS);
    node.idle(4 * MINUTE_MS);
    node.hasLeader = false;
    node.idle(HOUR_MS);

    node.hasLeader = true;
    node.idle(MINUTE_MS - 1);
    expect(node.date.nowMs()).toBeNull();
    node.idle(1);
    expect(node.date.nowMs()).toBe(node.trueMs);
  });

  it.each([-DAY_MS, DAY_MS])('gives the later date for stored times after a jump of %d ms', (errorMs) => {
    const node = new Node();
    node.reboot(0, errorMs);
    expect(node.date.latestMs()).toBe(NOON + Math.max(0, errorMs));
    node.idle(5 * MINUTE_MS);
    expect(node.date.latestMs()).toBe(node.trueMs + errorMs);
  });

  it('never settles on an implausible date', () => {
    const node = new Node();
    node.reboot(0, -NOON);
    node.idle(HOUR_MS);
    expect(node.date.nowMs()).toBeNull();
    expect(node.date.warnings).toEqual([
      'reminders and scheduled posts wait, because the date is 1970-01-01 01:00 UTC. Correct the clocks',
    ]);
  });

  it("starts from the chat's date without a note, and only once", () => {
    const node = new Node();
    node.run(DAY_MS);
    node.notedMs = null;

    node.reboot(MINUTE_MS, 2 * HOUR_MS);
    node.run(MINUTE_MS);
    node.reboot(MINUTE_MS, 2 * HOUR_MS);
    expect(node.date.nowMs()).toBeNull();
    node.errorMs = 0;
    expect(node.date.nowMs()).toBe(node.trueMs);
  });

  it('writes its note only when the date has moved against cluster time', () => {
    const node = new Node();
    for (let round = 0; round < 10; round += 1) node.run(HOUR_MS);
    node.idle(10 * MINUTE_MS);
    expect(node.writes).toBe(1);
  });

  it('names the jump and the remaining wait', () => {
    const node = new Node();
    node.reboot(0, 2 * HOUR_MS);
    node.idle(MINUTE_MS);
    expect(node.date.warnings).toEqual([
      expect.stringContaining(
        '4 minutes, because the date has jumped forward by 2 hours, to 2027-05-01 14:01',
      ),
    ]);

    node.errorMs = 0;
    expect(node.date.warnings).toEqual([]);
  });
});

describe('dateNoteIn', () => {
  it('reads what it wrote, and treats a missing or damaged file as no note', () => {
    const folder = temporaryFolder();
    const note = dateNoteIn(folder);

    note.write(1);
    expect(note.read()).toBeNull();

    mkdirSync(join(folder, 'notes'));
    note.write(NOON);
    expect(dateNoteIn(folder).read()).toBe(NOON);

    writeFileSync(join(folder, 'notes', 'settled-date.json'), '{"offsetMs":');
    expect(note.read()).toBeNull();
  });
});
