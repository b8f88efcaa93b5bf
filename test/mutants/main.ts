import { availableParallelism } from 'node:os';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { Copies } from './project-copies.ts';
import { Control, hunt, type HuntOptions } from './hunt.ts';
import type { Mutant } from './mutant.ts';
import { MUTANTS } from './planted/index.ts';
import { listOf, verdictLine } from './report.ts';

const HELP = `npm run mutants -- [--only NAME]... [--budget SECONDS] [--seed N] [--jobs N] [--list]

Plants known bugs in copies of the source, one at a time. The simulator must catch each one, or else the test
file that the bug names.
  --only NAME       only this bug, or those whose name begins so; may be given more than once
  --budget SECONDS  how long to try each bug, in seconds of one core (default 180)
  --seed N          the first seed (default 1)
  --jobs N          how many bugs at a time (default: one a core)
  --list            only list the bugs: what each breaks, where it comes from, and where it is looked for
Exit code 1 if one was not caught, 2 if there is none of that name.
`;
/** CPU time, far longer than a run takes. */
const RUN_LIMIT_MS = 90_000;
const EXIT_INTERRUPTED = 130;
const EXIT_MISUSE = 2;

/** Returns the exit code. */
export async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', multiple: true },
      budget: { type: 'string', default: '180' },
      seed: { type: 'string', default: '1' },
      jobs: { type: 'string', default: String(availableParallelism()) },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(HELP);
    return 0;
  }

  const only = values.only ?? [];
  const unknown = only.find((name) => !MUTANTS.some((mutant) => mutant.name.startsWith(name)));
  if (unknown !== undefined) {
    console.error(`Unknown planted bug "${unknown}". List the bugs with: npm run mutants -- --list`);
    return EXIT_MISUSE;
  }

  const wanted = MUTANTS.filter(({ name }) => only.length === 0 || only.some((it) => name.startsWith(it)));
  if (values.list) {
    console.log(listOf(wanted));
    return 0;
  }

  const options: HuntOptions = {
    firstSeed: Number(values.seed),
    budgetSeconds: Number(values.budget),
    runLimitMs: RUN_LIMIT_MS,
  };
  const missed = await huntAll(wanted, options, Number(values.jobs));

  console.log(`\n${wanted.length - missed.length} of ${wanted.length} planted bugs were caught.`);
  if (missed.length === 0) return 0;
  console.error(`Not caught: ${missed.join(', ')}`);
  return 1;
}

/** Checks `jobs` bugs at a time, and prints each result. Returns the names of those that were not caught. */
async function huntAll(
  mutants: readonly Mutant[],
  options: HuntOptions,
  jobs: number,
): Promise<readonly string[]> {
  const copies = new Copies();
  const control = new Control(copies);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      copies.remove();
      process.exit(EXIT_INTERRUPTED);
    });
  }

  const queue = [...mutants];
  const missed: string[] = [];
  const worker = async (): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const verdict = await hunt(mutant, copies, control, options);
      console.log(verdictLine(mutant, verdict));
      if (verdict.kind !== 'caught' && verdict.kind !== 'held') missed.push(mutant.name);
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));

  await control.stop();
  copies.remove();
  return missed;
}
