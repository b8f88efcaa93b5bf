/*
 * `npx tsx test/mutants/trace-checker-coverage.ts [PREFIX]`: plants each bug of Raft's core, runs random
 * schedules with only the trace checker watching, and prints what caught the bug. It shows what
 * `conclave replay` can see.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { seededRandom } from '../../src/raft/core/random.ts';
import type * as Schedules from '../raft/core/support/random-schedule.ts';
import { FIVE, THREE } from '../raft/core/support/server.ts';
import { PROJECT } from './project-copies.ts';
import { plant, type Mutant } from './mutant.ts';
import { MUTANTS } from './planted/index.ts';

const SCHEDULES = 60;
const MAX_EFFECTS = 20_000;
const CHOICES_EACH = 1_500;

/** Bundles and loads the random schedules with this bug planted, or with none for null. */
async function schedulesWith(mutant: Mutant | null): Promise<typeof Schedules> {
  const { outputFiles } = await build({
    entryPoints: [join(PROJECT, 'test/raft/core/support/random-schedule.ts')],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    plugins: [
      {
        name: 'plant',
        setup: (bundler) =>
          bundler.onLoad({ filter: /core/ }, ({ path }) =>
            mutant !== null && path === join(PROJECT, mutant.file)
              ? { contents: plant(mutant, readFileSync(path, 'utf8')), loader: 'ts' }
              : undefined,
          ),
      },
    ],
  });
  return (await import(
    `data:text/javascript;base64,${Buffer.from(outputFiles[0]!.contents).toString('base64')}`
  )) as typeof Schedules;
}

function verdict({ RandomSchedule, EVENT_KINDS }: typeof Schedules): string {
  let found = 'unseen';
  for (let seed = 0; seed < SCHEDULES; seed += 1) {
    const random = seededRandom(seed);
    const budget = seed % 2 === 0 ? 'none' : 'bearable';
    const schedule =
      seed % 4 === 0
        ? new RandomSchedule(FIVE, [], budget)
        : new RandomSchedule(THREE, FIVE.slice(3, 3 + (seed % 3)), budget);
    // The schedules need this check to learn what is committed. Its failures are swallowed, so that only the
    // trace checker reports.
    const check = schedule.safety.check.bind(schedule.safety);
    schedule.safety.check = () => {
      try {
        check();
      } catch {
        // Not the checker's finding. The schedule no longer knows what is committed, so it must take no more
        // snapshots.
        schedule.cluster.compact = () => undefined;
      }
    };
    // Some bugs make nodes exchange messages forever.
    const { cluster } = schedule;
    const step = cluster.step.bind(cluster);
    cluster.step = (id, input) => {
      if (cluster.effects.length > MAX_EFFECTS) throw new Error('the schedule does not end');
      return step(id, input);
    };
    try {
      schedule.play(Array.from({ length: CHOICES_EACH }, () => random.below(EVENT_KINDS * 1_000)));
      schedule.heal();
    } catch (error) {
      const { name, message } = error as Error;
      if (name === 'TraceRejected') return `checker: ${message}`;
      if (name === 'RaftInvariantError') found = `core assertion: ${message}`;
    }
  }
  return found;
}

const isSelected = (name: string): boolean => name.startsWith(process.argv[2] ?? '');
for (const mutant of [
  null,
  ...MUTANTS.filter(({ file, name }) => file.startsWith('src/raft/core/') && isSelected(name)),
])
  console.log(`${mutant?.name ?? '(no bug)'}\t${verdict(await schedulesWith(mutant))}`);
