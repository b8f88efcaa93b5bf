/*
 * No request may block a node's event loop for long. This runs the walk (walk.ts), and limits the counted
 * work of each turn (counted-turns.ts). The walk runs the most expensive known use of every command and
 * route, one step each, on a node whose chat is near its limits. A turn is one callback of the event loop.
 *
 * A unit of work is one entry of the store, a table or an index, or eight bytes of a message or a reply.
 * Within a turn, the node's clock advances only by counted work, so a slow machine does as much in a turn as
 * a fast one. Only the benchmark sees uncounted work (bench/worst-case/run-worst-case.ts). The last tests
 * plant a slow command, and fail unless they find it.
 *
 * To print the longest turn of each step:
 *
 *     SHOW_TURNS=1 npm test -- longest-turn.deep.test.ts --reporter=default
 *
 * The steps that require or remove a second factor run last, so their turns can include work that scheduled
 * posts have left behind.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { buildProgram } from '../../support/build-program.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { ITINERARY } from './itinerary.ts';
import { anonymously, type Step } from './steps.ts';
import { Walk } from './walk.ts';

/** A turn can hold the budgets of applying, answers and pushes, and one indivisible step beyond them. */
const MAX_UNITS = 100_000;

/** The further work that a released rule may do in one command, by the title of its step. */
const ALLOWANCES: Readonly<Record<string, number>> = {
  // One command delivers the whole mailbox, here 1,000 messages of 8 kB. `mailboxMessages` caps it.
  collect: 1_000_000,
  // One command visits all conversations of the account. The limits on its rooms and on accounts cap it.
  'DELETE /people/:name': 50_000,
  // One command ends all logins that lack a factor, here 17,000. The limits on accounts and clients cap it.
  'requiring a second factor of all accounts': 350_000,
};

/** The speed of the node's clock in a step that mostly waits for it. */
const PACED_SPEED = 10;

/** The entry point of a node that writes the work of its turns to this file. */
const countingNode = (file: string): string => `
  import { main } from './src/cli/main.ts';
  import { countTurns } from './test/end-to-end/worst-case/counted-turns.ts';
  import { plantCommands } from './test/end-to-end/worst-case/planted-commands.ts';
  plantCommands(countTurns(${JSON.stringify(file)}));
  await main(process.argv);
`;

/**
 * A step with a command that only this test's node has (planted-commands.ts). With the word `speed`, it sets
 * the speed of the node's clock. Otherwise it does `number` units of work, and the word says how it pauses.
 */
const planted = (word: string, number: number): Step =>
  anonymously(1, () => `planted|${word}|${number}`, /^invalid/);

describe(`in the worst chat, no turn does more than ${MAX_UNITS} units of work`, () => {
  const folder = temporaryFolder();
  let walk: Walk;
  let turnsRead = 0;
  let speed = 1;

  beforeAll(async () => {
    const file = join(folder, 'turns');
    writeFileSync(file, '');
    walk = await Walk.start({ program: await buildProgram(folder, countingNode(file)) });
    // Loading the snapshot belongs to no step.
    longestNewTurn();
  });

  afterAll(async () => {
    await walk.end();
  });

  /** Returns the work of the longest turn since the previous call. */
  function longestNewTurn(): number {
    const turns = readFileSync(join(folder, 'turns'), 'latin1').split('\n').slice(turnsRead, -1);
    turnsRead += turns.length;
    return turns.reduce((longest, units) => Math.max(longest, Number(units)), 0);
  }

  async function longestTurnOf(step: Step): Promise<number> {
    const wantedSpeed = step.isPaced === true ? PACED_SPEED : 1;
    if (speed !== wantedSpeed) await walk.attempt(planted('speed', wantedSpeed), 0);
    speed = wantedSpeed;
    await walk.prepare(step, 0);
    await walk.attempt(step, 0);
    return longestNewTurn();
  }

  it.each(ITINERARY)('%s', async (title, step) => {
    const units = await longestTurnOf(step);
    if (process.env['SHOW_TURNS'] !== undefined) process.stdout.write(`${units} units: ${title}\n`);
    expect(units).toBeLessThanOrEqual(MAX_UNITS + (ALLOWANCES[title] ?? 0));
  });

  describe('a planted command with more work than that', () => {
    it.each([
      ['never pauses', 'none'],
      ['only awaits resolved promises', 'promise'],
      ['only waits for `process.nextTick`', 'tick'],
    ])('is detected if it %s', async (_, pause) => {
      expect(await longestTurnOf(planted(pause, MAX_UNITS + 1))).toBeGreaterThan(MAX_UNITS);
    });

    it('passes if it yields to the event loop', async () => {
      expect(await longestTurnOf(planted('turn', MAX_UNITS + 1))).toBeLessThanOrEqual(MAX_UNITS);
    });
  });
});
