/*
 * Counts what the pages of a team add to the log. The pages, the pipe service and the chat are real, and the
 * clock is virtual. This log has an entry for each command, while Raft puts simultaneous ones into one entry.
 * So these counts are upper bounds.
 */

import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Team } from '../../../bench/team/team.ts';
import { defaultLimits } from '../../../src/client/client-types.ts';
import { DEFAULT_PIPE_OPTIONS } from '../../../src/transport/pipe/pipe-context.ts';
import { HOLD_MARK_MS } from '../../../src/web/chat/session/read-marks.ts';
import { Dice } from '../../chat/privacy/dice.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { Browser } from '../chat/reload/browser.ts';
import { Cluster, START_MS } from '../chat/reload/cluster.ts';
import { Page } from '../chat/reload/page.ts';

const PAGES = 50;
const VIEWERS = 10;
const MISSED_LINES = 20;
/** A page acknowledges a room's lines once in this many. */
const LINES = defaultLimits.ackAfterRoomLines;
/** Long enough for every page to send whatever it has postponed, and to ping after that. */
const REST_MS = HOLD_MARK_MS + defaultLimits.pingMs;
/** Bytes move after each step of the clock. A step must be shorter than a page waits for a reply. */
const STEP_MS = defaultLimits.silenceMs / 2;
const MAX_STEPS = 100;

/** The times between two messages. At the slow pace, each page pings between two lines. */
const FAST_MS = 200;
const USUAL_MS = 3_000;
const SLOW_MS = defaultLimits.pingMs + USUAL_MS;

/** The leader submits `trim` this often, so a shorter phase has at most one. */
const TRIM_EVERY_MS = 600_000;
const MAX_TRIMS = 1;

let cluster: Cluster;
let browser: Browser;
let team: Team;

async function pass(ms: number): Promise<void> {
  await browser.exchange();
  for (let leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
    await browser.pass(Math.min(leftMs, STEP_MS));
    cluster.pipe.cluster.timeMs = cluster.pipe.nowMs;
    cluster.pipe.n1.service.tick();
    await browser.exchange();
  }
}

async function until(what: string, isTrue: () => boolean): Promise<void> {
  await browser.exchange();
  for (let steps = 0; !isTrue(); steps += 1) {
    if (steps === MAX_STEPS) throw new Error(`Gave up waiting until ${what}.`);
    await pass(STEP_MS);
  }
}

/** Returns how many entries the action adds to the log, with those that follow it late. */
async function entriesOf(action: () => Promise<unknown>): Promise<number> {
  const before = cluster.pipe.cluster.applied;
  await action();
  await pass(REST_MS);
  return cluster.pipe.cluster.applied - before;
}

beforeAll(async () => {
  cluster = new Cluster();
  const { clock, options } = cluster.pipe.n1.service.context;
  // The node would report a wall clock that stands still, and would skip lines sooner than a real one.
  Object.assign(clock, { wallTimeMs: () => START_MS + cluster.pipe.nowMs });
  Object.assign(options, { maxLinesBehind: DEFAULT_PIPE_OPTIONS.maxLinesBehind });

  browser = new Browser(cluster, new Dice(1));
  team = new Team({ load: (_user, storages) => Page.load(storages), pass, until });
  await team.gather(PAGES);
  await pass(REST_MS);
});
afterEach(() => team.assertExactlyOnce());
afterAll(async () => {
  team.close();
  await browser.runTasks();
  browser.restore();
});

// The tests follow each other as the phases of one day.
describe('the log of a team with fifty open pages', () => {
  it("gets only the leader's recurring command while nobody writes", async () => {
    const idleMs = IS_DEEP ? 6 * TRIM_EVERY_MS : TRIM_EVERY_MS;
    expect(await entriesOf(() => pass(idleMs - REST_MS))).toBe(idleMs / TRIM_EVERY_MS);
  });

  it.each(IS_DEEP ? [FAST_MS, USUAL_MS, SLOW_MS] : [USUAL_MS])(
    'gets at most two entries for a line in the room, with a line every %i ms',
    async (paceMs) => {
      const entries = await entriesOf(() => team.chat(LINES, paceMs));
      expect(entries).toBeGreaterThanOrEqual(LINES + PAGES);
      expect(entries).toBeLessThanOrEqual(2 * LINES);
    },
  );

  it('gets three entries for a direct message, which both pages acknowledge at once', async () => {
    const messages = 10;
    const entries = await entriesOf(() => team.sendDirect(messages, USUAL_MS));
    expect(entries).toBeGreaterThanOrEqual(3 * messages);
    expect(entries).toBeLessThanOrEqual(3 * messages + MAX_TRIMS);
  });

  describe('with ten viewers of the room', () => {
    beforeAll(async () => {
      await team.view(VIEWERS);
      await pass(REST_MS);
    });

    it('gets at most two entries for a line at a fast pace', async () => {
      expect(await entriesOf(() => team.chat(LINES, FAST_MS))).toBeLessThanOrEqual(2 * LINES);
    });

    it("adds a viewer's read mark only once in the time for which a page holds it", async () => {
      const marks = VIEWERS * Math.ceil((LINES * USUAL_MS) / HOLD_MARK_MS);
      expect(await entriesOf(() => team.chat(LINES, USUAL_MS))).toBeLessThanOrEqual(2 * LINES + marks);
    });
  });

  it('gets a greeting and a read mark of each page in the morning', async () => {
    await team.leave(MISSED_LINES);
    await pass(REST_MS);

    const entries = await entriesOf(() => team.comeBack());
    expect(entries).toBeGreaterThanOrEqual(2 * PAGES);
    expect(entries).toBeLessThanOrEqual(2 * PAGES + MAX_TRIMS);
  });
});
