/*
 * What a user cannot read has no effect on what they receive. Each generated run is played twice, and the
 * second twin differs only in the content that the reference model hides from one user, the observer.
 * `TEST_SEED` and `PRIVACY_ROUNDS` select other runs.
 *
 * Suppose that a private room says "apple" in one twin and "lemon" in the other, and the observer searches
 * for "apple". Any difference between the replies is a leak, even in a count or a cursor.
 *
 * 1. fast-check generates a run: commands from `all-commands.ts`, queries from `all-queries.ts`, and changes
 *    to the observer's rights. Texts and search words come from one small vocabulary, so that searches often
 *    match. Each query has its own small `budgets` of work, so that it yields and returns cursors even in a
 *    small chat.
 * 2. One in-process node plays the run with a fixed clock, in memory or with a history file. The "reference
 *    model", a much simpler implementation of the chat, executes the same commands. It finds the content that
 *    it never lets the observer read.
 * 3. A second node plays the twin, in which that content is replaced. The length in bytes stays the same,
 *    because sizes count against limits that all users share.
 * 4. Everything that the observer receives must be equal, and so must the results of the "views", the methods
 *    of `ConversationViews` and `IntegrationViews`. Some queries stay unfinished while the chat changes.
 *    Their replies may differ, but must not quote hidden text.
 *
 * The query `preview` shows an open room to a user who hasn't joined it. In runs with that query, the
 * observer may therefore read such rooms. In the others, their content counts as hidden, so that no other
 * query can reveal it. `test/chat/views/preview.ci.test.ts` compares the previews of open rooms with a twin
 * that joins.
 *
 * Some runs begin to compare late. Content that the observer could read only earlier then counts as hidden
 * too. That finds, for example, a cache that still shows a room after the observer's removal. A failure
 * shrinks the run, and prints its steps and the first line that differs. The test also fails if the runs miss
 * a role, a storage, or a kind of output, even after 20 further runs.
 *
 * A reaction counts as hidden if the observer cannot read its message from then on. In some runs, deleted
 * accounts are still leaving their rooms while new ones have their names, and the observer repeats hidden
 * texts as guesses.
 *
 * The Activity index is always up to date, because its lag is timing. Imports have no group conversations,
 * replies, or pins, which the reference model lacks.
 *
 * Extending the test:
 * - A new command or query needs a generator. A query with a cursor also needs an entry in `queries.ts`.
 * - A command that stores a text needs a rule in the reference model, or its text counts as hidden. Only
 *   fields named `text` or `topic` vary.
 * - A new method of the views needs a call or an exemption in `view-calls.ts`.
 *
 * `downloads/` generates runs of its own for the files of messages.
 *
 * `test/transport/pipe/visible-pauses.test.ts` has twins that differ only in the end, the hours, or the time
 * zone of a pause. Another user must receive the same replies and notices in both.
 */

import process from 'node:process';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { QUERIES } from '../../../src/chat/commands/index.ts';
import { NEXT } from '../../support/next-rules.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { compareTwins } from './compare-twins.ts';
import { Coverage } from './coverage.ts';
import type { Scenario } from './generate-run.ts';
import { ROLES } from './hidden-content.ts';
import { runs } from './run-arbitrary.ts';
import type { Run } from './run.ts';
import { Twin } from './twin.ts';
import { forgottenMethods } from './view-calls.ts';
import { SEED } from '../../support/seed.ts';

/** Multiplies the runs of each scenario. */
const ROUNDS = Number(process.env['PRIVACY_ROUNDS'] ?? (IS_DEEP ? 9 : 1));

/**
 * `storage` is where the messages are kept. `past` is what precedes the observation: an upgrade from older
 * rules, a deleted account with the observer's name, or neither. `count` is the number of runs in a round.
 */
const SCENARIOS: readonly (Scenario & { readonly count: number })[] = [
  { storage: 'history file', past: 'none or its own', count: 5 },
  { storage: 'history file', past: 'older rules', count: 2 },
  { storage: 'history file', past: 'predecessor', count: 2 },
  { storage: 'memory', past: 'none or its own', count: 1 },
  { storage: 'memory', past: 'older rules', count: 1 },
  { storage: 'memory', past: 'predecessor', count: 1 },
];
const PREVIEW_SCENARIOS: typeof SCENARIOS = [
  { storage: 'history file', past: 'none or its own', hasPreviews: true, count: 3 },
  { storage: 'memory', past: 'none or its own', hasPreviews: true, count: 1 },
];
const ADMINISTRATOR_SCENARIOS: typeof SCENARIOS = [
  { storage: 'memory', past: 'none or its own', isAdministrator: true, count: 2 },
];
const SLOW_DELETION_SCENARIOS: typeof SCENARIOS = [
  { storage: 'memory', past: 'predecessor', hasSlowDeletions: true, count: 1 },
];
const STORAGES = ['memory', 'history file'];

/** What must occur in some run, or equal twins would prove little. */
const REQUIRED = [
  ...['send', 'reply', 'comment', 'edit', 'notice', 'topic', 'file', 'files', 'answer', 'post'].map(
    (kind) => `hidden ${kind}`,
  ),
  // `file-key` reads no content, and refuses the plain connections that send these queries.
  ...QUERIES.filter(({ kind }) => !['preview', 'administration', 'file-key'].includes(kind)).map(
    ({ kind }) => `results of ${kind}`,
  ),
  ...['search', 'find', 'activity', 'threads', 'thread', 'history'].map((kind) => `cursor of ${kind}`),
  'reply to a command',
  'plain connection',
  'device line',
  'device !activity',
  'device !reactions',
  'device !pins',
  'IRC message',
  'push notification',
  'email',
  'export',
  ...STORAGES.flatMap((storage) => ROLES.map((role) => `${role}, ${storage}`)),
  'hidden bring',
  'cursor of reactions',
  'device !gap',
  'device !reload',
];

/** If this many further runs miss a situation, the generator no longer produces it. */
const MAX_FURTHER_RUNS = 120;

/**
 * The deep run repeats this file with a history file behind every chat that has none. That changes only the
 * scenarios in memory. The first pass plays the same runs of the others, and checks the coverage.
 */
let isSecondPass = false;

/** Plays the runs of these scenarios, which must cover the `required` situations. */
async function expectTwinsToAgree(scenarios: typeof SCENARIOS, required: readonly string[]): Promise<void> {
  const coverage = new Coverage();
  const twinsAgree = async (run: Run): Promise<void> => {
    const comparison = await compareTwins(run);
    coverage.add(run, comparison);
    if (comparison.leak !== null) throw new Error(comparison.leak);
  };

  const play = (scenario: Scenario, seed: number, numRuns: number): Promise<void> =>
    fc.assert(fc.property(runs(scenario), twinsAgree), {
      seed,
      numRuns,
      plugins: [fc.defaultReporter({ includeErrorInReport: true })],
      // Shrinking takes minutes, and `npm run mutants` needs only the verdict.
      endOnFailure: process.env['TEST_SHRINKING'] === 'off',
    });

  for (const [at, { count, ...scenario }] of scenarios.entries()) {
    if (isSecondPass && scenario.storage === 'history file') continue;
    await play(scenario, SEED * scenarios.length + at, count * ROUNDS);
  }
  if (isSecondPass && scenarios.some(({ storage }) => storage === 'history file')) return;

  // Each new command changes what the seeds draw, so a rare situation may need further runs.
  const missing = (): readonly string[] => required.filter((label) => !coverage.has(label));
  for (let further = 0; further < MAX_FURTHER_RUNS && missing().length > 0; further += 1)
    await play(scenarios[further % scenarios.length]!, (SEED + 1) * scenarios.length + further, 1);

  expect(missing(), 'no run covers these').toEqual([]);
}

describe('privacy', () => {
  beforeEach(({ task }) => {
    isSecondPass = task.file.projectName === 'history-file';
  });

  it('content that a user may not read has no effect on what they receive', async () => {
    await expectTwinsToAgree(SCENARIOS, REQUIRED);
  });

  it('content that joining would not show has no effect on what a user receives with preview', async () => {
    const required = ['results of preview', 'cursor of preview', 'visitor', 'banned member', ...STORAGES];
    await expectTwinsToAgree(PREVIEW_SCENARIOS, required);
  });

  it('an administrator receives nothing that depends on content which a member may not read', async () => {
    const required = ['results of administration', 'hidden send', 'hidden topic'];
    await expectTwinsToAgree(ADMINISTRATOR_SCENARIOS, required);
  });

  it('hidden content has no effect while deletions are unfinished, even on a user who guesses it', async () => {
    await expectTwinsToAgree(SLOW_DELETION_SCENARIOS, [
      'unfinished departure',
      'successor of a name',
      'former reader',
    ]);
  });

  it('every method of the views is compared between twins, or has an exemption', () => {
    const { machine } = new Twin({ storage: 'memory', slabBytes: 400, firstRules: NEXT, variation: 'blank' });
    expect(forgottenMethods(machine)).toEqual([]);
  });
});
