/*
 * An open page equals a reloaded page. After any commands of users and operators, and any disconnections, a
 * page that has stayed open shows what a newly loaded one shows.
 *
 * `plan.ts` generates a run, and `world.ts` plays it. `compare.ts` compares the pages, and `check.ts` the
 * open page with the cluster. The word "Exempt" marks each difference that is allowed, with its reason.
 *
 * The page's real session, model and loading hooks run against the real pipe service and chat, in simulated
 * time. A new command is drawn as soon as `all-commands.ts` has its generator. Four runs in five use the
 * last version of the rules, and the others the oldest that a node serves.
 *
 * 1. fast-check generates a run. Its steps are every kind of command in the log, the actions of the page's
 *    user, disconnections, stalls, delays and snapshots.
 * 2. A run has calm stretches and busy ones. In the calm ones, the page is checked against the cluster after
 *    each step, before a later reload can hide a missed change.
 * 3. In the busy ones, the node and the page do none, some, or all of their work after a step. The node also
 *    pauses queries, so replies and pushed lines overtake each other. Three in five busy stretches have a
 *    slow network instead, with its own delay in each direction. Several steps then fall within one round
 *    trip, also while the page is loading.
 * 4. After each busy stretch, the user signs in on a new device, unless a step has signed them out. Both
 *    pages must show the same sidebar, messages, files, quotes, reactions, pins, thread, authors and
 *    Activity. The new page must also equal the cluster's views.
 * 5. At the end, a message is edited and deleted in each place that shows one, such as a pin, a search result
 *    or the composer's quote.
 * 6. Each round also has the user write on a link that breaks, goes silent and returns (`bad-link.ts`).
 *    Some have them read threads until the marks of Activity overflow (`reading-threads.ts`).
 *
 * A failure shrinks the run, and prints its seed, its steps and the lines that differ. The test adds runs
 * until every kind of step, notice and row has occurred, and fails if one never does. Other users' commands,
 * the user's own actions and a disconnection must each occur both with a request in flight and with a reply
 * in flight.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { randomRuns } from '../../../support/test-depth.ts';
import { ACTION_OUTCOMES } from './actions.ts';
import { BAD_LINK_OUTCOMES } from './bad-link.ts';
import { STEP_KINDS, plans } from './plan.ts';
import { THREAD_OUTCOMES } from './reading-threads.ts';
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
  "a thread's summary": /^summary of /,
  'a pin': /^pin /,
  'a reply in the open thread': /^thread .* about=[1-9]/,
  'the name of a room operator who deleted a message': /deleted by/,
  'a deleted author': /^\d+ \S+ \w+~ /,
  'a purge': / clearing /,
  'a rename': / renamed #/,
  'an excerpt': /^an excerpt/,
  'a preview': /^preview/,
  'a badge for mentions': /^#.* notify=mentions.* alerts=[1-9]/,
  'a closed conversation': / closed=true/,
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
  'a sign for an unsent message': /^unsent in /,
  'a search result': /^result /,
};

/** The situations that no run has reached yet. */
function missing(reached: ReadonlySet<string>): readonly string[] {
  const shown = [...reached].flatMap((text) =>
    text.startsWith('shown: ') ? text.slice('shown: '.length) : [],
  );
  return [
    ...[
      ...STEP_KINDS,
      ...NOTICES,
      ...DELAYED,
      ...ACTION_OUTCOMES,
      ...BAD_LINK_OUTCOMES,
      ...THREAD_OUTCOMES,
    ].filter((situation) => !reached.has(situation)),
    ...Object.keys(SHOWN).filter((situation) => !shown.some((text) => SHOWN[situation]!.test(text))),
  ];
}

it('an open page shows what a newly loaded one shows, after any commands, delays and disconnections', async () => {
  const reached = new Set<string>();
  const property = fc.property(plans, (plan) => play(plan, reached));
  // `npm run mutants` needs only the verdict.
  const endOnFailure = process.env['TEST_SHRINKING'] === 'off';

  // Each run has its own seed, so that a failure can be repeated without the runs before it.
  const lastSeed = SEED + RUNS - 1;
  const needsMore = (seed: number): boolean =>
    seed <= lastSeed + MAX_FURTHER_RUNS && missing(reached).length > 0;
  for (let seed = SEED; seed <= lastSeed || needsMore(seed); seed += 1) {
    await fc.assert(property, { seed, numRuns: 1, endOnFailure }).catch((report: Error) => {
      const error = report.cause ?? report;
      if (error instanceof Error) error.message += `\n\nTo repeat it: TEST_SEED=${seed}`;
      throw error;
    });
  }

  expect(missing(reached), 'situations that no run has reached').toEqual([]);
});
