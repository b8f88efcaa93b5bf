/*
 * Times the walk of test/end-to-end/worst-case, which runs every command and route against the worst chat.
 * It measures the processor time of the main thread in each turn, and allows 50 ms.
 *
 * The walk's test counts entries and bytes instead. Only this benchmark sees the work that is not counted:
 * - parsing requests, the bodies of webhooks, and the JSON of imports
 * - matching patterns in `2|…`, `WHO` and `LIST`
 * - building HTTP responses, and the bytes of files, snapshots and backups
 * - cryptography for passwords, email, push notifications and single sign-on
 * - the sum of several callbacks in one iteration of the event loop, such as those of 100 HTTP requests
 *
 * A step's best attempt counts. Most steps get three, with different accounts. If all exceed the limit, a
 * repeatable step gets up to nine.
 */

import { ITINERARY } from '../../test/end-to-end/worst-case/itinerary.ts';
import { anonymously, type Step } from '../../test/end-to-end/worst-case/steps.ts';
import { Walk } from '../../test/end-to-end/worst-case/walk.ts';
import { ACTORS } from '../../test/end-to-end/worst-case/worst-chat.ts';
import { PauseNotes } from '../pauses/pause-notes.ts';
import { SINGLE_ATTEMPT, UNREPEATABLE } from './unrepeatable-steps.ts';
import { LONGEST_TURN_MS, type TimedStep } from './worst-case-report.ts';

/**
 * A garbage collection, the compiler or a busy cache can lengthen any turn. None of them can shorten one, so
 * the best attempt counts.
 */
const ATTEMPTS_PER_ACTOR = 3;
const SLOW_COMMAND = new URL('slow-command.js', import.meta.url);
const SLOW_STEP = anonymously(1, () => 'planted-slow-command', /^invalid/);

/** Returns each step's longest turns. Throws if the measurement misses a deliberately slow command. */
export async function runWorstCase(say: (line: string) => void): Promise<readonly TimedStep[]> {
  say('building the chat');
  const notes = new PauseNotes();
  try {
    const variables = { NODE_OPTIONS: `${process.env['NODE_OPTIONS']} --import=${SLOW_COMMAND.href}` };
    const walk = await Walk.start({ variables });
    try {
      const results: TimedStep[] = [];
      for (const [title, step] of ITINERARY) {
        const turnsMs = await timeAttempts(walk, notes, title, step);
        say(`${title}: ${turnsMs.map(Math.round).join(', ')} ms`);
        results.push({ title, turnsMs });
      }
      if (Math.min(...(await timeAttempts(walk, notes, 'the slow command', SLOW_STEP))) <= LONGEST_TURN_MS)
        throw new Error('The measurement missed a command of 60 ms. Check bench/pauses/pause-probe.js.');
      return results;
    } finally {
      await walk.end();
    }
  } finally {
    notes.remove();
  }
}

/**
 * Repeats the step, rotating through the actors, until one attempt stays within the limit. Returns the
 * longest turn of each attempt. Every actor makes at least one, because a later step may be repeated by any
 * of them, and needs what this step creates, such as a webhook.
 */
async function timeAttempts(walk: Walk, notes: PauseNotes, title: string, step: Step): Promise<number[]> {
  const turnsMs: number[] = [];
  const attemptsPerActor = UNREPEATABLE.has(title) ? 1 : ATTEMPTS_PER_ACTOR;
  const attempts = SINGLE_ATTEMPT.has(title) ? 1 : ACTORS.length * attemptsPerActor;
  const needsAnother = (): boolean =>
    turnsMs.length < ACTORS.length || Math.min(...turnsMs) > LONGEST_TURN_MS;
  while (turnsMs.length < attempts && needsAnother()) {
    await walk.prepare(step, turnsMs.length);
    const notedBefore = notes.read().length;
    await walk.attempt(step, turnsMs.length);
    const pauses = notes.read().slice(notedBefore);
    turnsMs.push(Math.max(0, ...pauses.map(({ workedMs }) => workedMs)));
  }
  return turnsMs;
}
