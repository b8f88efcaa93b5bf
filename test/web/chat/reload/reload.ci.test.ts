/*
 * An open page equals a reloaded page. After any commands of users and operators, and any disconnections, a
 * page that has stayed open shows what a newly loaded one shows. docs/testing.md describes the test.
 *
 * `plan.ts` generates a run, and `world.ts` plays it. `compare.ts` compares the pages, and `check.ts` the
 * open page with the cluster. The word "Exempt" marks each difference that is allowed, with its reason.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { randomRuns } from '../../../support/test-depth.ts';
import { STEP_KINDS, plans } from './plan.ts';
import { play } from './world.ts';
import { SEED } from '../../../support/seed.ts';

const RUNS = Number(process.env['PAGE_RUNS'] ?? randomRuns(48));
/** If this many further runs miss a situation, the generator no longer produces it. */
const MAX_FURTHER_RUNS = 100;

/** The notices that the page acts on. One that ends in `|` has no fields. */
const NOTICES = [
  'read',
  'received',
  'changed|',
  'reactions',
  'pins',
  'activity',
  'activity-marks',
  'gap',
  'reload',
  'reload|',
  'deleted',
  'profile',
  'paused',
  'online',
  'offline',
  'logged-out',
].map((name) => `!${name}`);

/** Commands of others, actions of the user and a fault, each of which must meet both kinds of delay. */
const DELAYED = ['send', 'edit', 'write', 'send a command', 'open a conversation', 'disconnect'].flatMap(
  (kind) => ['a request', 'a reply'].map((what) => `${kind} while ${what} is under way`),
);

/** What the comparisons must have seen, as patterns for the texts of `shown.ts`. */
const SHOWN: Readonly<Record<string, RegExp>> = {
  'an edited message': / edited/,
  'an edited post of a webhook': /-bot \S+ notice\S*\+edited/,
  'a file': /\[file \S+\]/,
  'an evicted file': /\[file \S+ gone\]/,
  'a forwarded file that is gone': / forwarded .*\[file \S+ gone\]/,
  'a message with several files': /\+continued/,
  'a quote': /\[quotes \d/,
  'a hidden quote': /\[quotes hidden/,
  'a reaction': /\[reaction /,
  'a pin': /^pin /,
  'a reply in the open thread': /^thread .* about=[1-9]/,
  'the name of a room operator who deleted a message': /deleted by/,
  'a deleted author': /^\d+ \S+ \w+~ /,
  'a purge': / clearing /,
  'a rename': / renamed #/,
  'an excerpt': /^an excerpt/,
  'a preview': /^preview/,
  'a badge for mentions': /^#.* notify=mentions.* alerts=[1-9]/,
  'a blocked user': /^blocked: \w/,
  'a new entry of Activity': /^entry new/,
  'a list of threads': /^a list of threads/,
  'a followed thread': /^followed threads: \d/,
  'an undelivered message': /is not delivered/,
  'an invitation': /^invited to/,
  'an unopened room': /^unopened #/,
  'a pause of notifications': /^quiet until=\d/,
  'a user whose notifications are paused': /^profile .*"isPaused":true/,
  'a quote in the composer': /^the composer quotes/,
  'a quote that the composer has lost': /^the composer has lost/,
  'a search result': /^result /,
};

/** The situations that no run has reached yet. */
function missing(reached: ReadonlySet<string>): readonly string[] {
  const shown = [...reached].flatMap((text) =>
    text.startsWith('shown: ') ? text.slice('shown: '.length) : [],
  );
  return [
    ...[...STEP_KINDS, ...NOTICES, ...DELAYED].filter((situation) => !reached.has(situation)),
    ...Object.keys(SHOWN).filter((situation) => !shown.some((text) => SHOWN[situation]!.test(text))),
  ];
}

it('an open page shows what a newly loaded one shows, after any commands, delays and disconnections', async () => {
  const reached = new Set<string>();
  const property = fc.asyncProperty(plans, (plan) => play(plan, reached));
  // `npm run mutants` needs only the verdict.
  const endOnFailure = process.env['TEST_SHRINKING'] === 'off';

  // Each run has its own seed, so that a failure can be repeated without the runs before it.
  const lastSeed = SEED + RUNS - 1;
  const needsMore = (seed: number): boolean =>
    seed <= lastSeed + MAX_FURTHER_RUNS && missing(reached).length > 0;
  for (let seed = SEED; seed <= lastSeed || needsMore(seed); seed += 1) {
    const { failed, errorInstance } = await fc.check(property, { seed, numRuns: 1, endOnFailure });
    if (failed) {
      if (errorInstance instanceof Error) errorInstance.message += `\n\nTo repeat it: TEST_SEED=${seed}`;
      throw errorInstance;
    }
  }

  expect(missing(reached), 'situations that no run has reached').toEqual([]);
});
