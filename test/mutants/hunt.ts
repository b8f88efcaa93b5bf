import type { Copies } from './project-copies.ts';
import { CopyRunner } from './copy-runner.ts';
import { checkWithTestFile } from './test-file-check.ts';
import type { Mutant } from './mutant.ts';
import type { RunOutcome, RunRequest } from './serve-runs.ts';

/** The result of searching for one planted bug. */
export type Verdict =
  | {
      readonly kind: 'caught';
      /** The invariant that failed, and how. */
      readonly what: string;
      readonly seed: number;
      readonly runs: number;
      /** Simulator events in all runs together. */
      readonly events: number;
      /** CPU time. */
      readonly seconds: number;
    }
  /** Caught by the test file `by`. `what` is its first failing test. */
  | { readonly kind: 'held'; readonly by: string; readonly what: string }
  | { readonly kind: 'survived'; readonly runs: number; readonly events: number; readonly seconds: number }
  /** The test file could not be run, or also fails without the bug. */
  | { readonly kind: 'unchecked'; readonly why: string };

export interface HuntOptions {
  readonly firstSeed: number;
  /** CPU time for each bug. */
  readonly budgetSeconds: number;
  /** A simulator run that uses more CPU time than this counts as hanging. */
  readonly runLimitMs: number;
}

/**
 * The control group, which runs seeds on the unchanged source. A seed that fails there too proves nothing
 * about a bug. Its process starts on first use.
 */
export class Control {
  readonly #copies: Copies;
  #runner: CopyRunner | null = null;
  readonly #outcomes = new Map<string, Promise<RunOutcome>>();

  constructor(copies: Copies) {
    this.#copies = copies;
  }

  async fails(request: RunRequest, limitMs: number): Promise<boolean> {
    const key = `${request.seed} ${request.theme}`;
    this.#runner ??= new CopyRunner(this.#copies.take(null));
    const runner = this.#runner;
    let outcome = this.#outcomes.get(key);
    if (outcome === undefined) {
      // Queued, because the process runs one seed at a time.
      const before = Promise.allSettled(this.#outcomes.values());
      outcome = before.then(() => runner.run(request, limitMs));
      this.#outcomes.set(key, outcome);
    }
    return (await outcome).failure !== null;
  }

  async stop(): Promise<void> {
    await this.#runner?.stop();
  }
}

/** Checks whether a bug is caught, by its test file if it names one, and otherwise by the simulator. */
export async function hunt(
  mutant: Mutant,
  copies: Copies,
  control: Control,
  options: HuntOptions,
): Promise<Verdict> {
  const { heldBy } = mutant;
  if (heldBy === undefined) return huntBySeeds(mutant, copies, control, options);

  // One broken test file must not end a run of hours.
  try {
    const hold = await checkWithTestFile(mutant, heldBy, copies);
    if (hold.kind === 'held') return { kind: 'held', by: heldBy, what: hold.what };
    return { kind: 'survived', runs: 1, events: 0, seconds: 0 };
  } catch (error) {
    return { kind: 'unchecked', why: String(error) };
  }
}

/** Runs one seed after another until the bug is caught or its budget is spent. */
async function huntBySeeds(
  mutant: Mutant,
  copies: Copies,
  control: Control,
  options: HuntOptions,
): Promise<Verdict> {
  const runner = new CopyRunner(copies.take(mutant));
  const theme = mutant.theme ?? null;
  let seconds = 0;
  let runs = 0;
  let events = 0;
  try {
    for (let seed = options.firstSeed; runs === 0 || seconds < options.budgetSeconds; seed += 1) {
      const outcome = await runner.run({ seed, theme }, options.runLimitMs);
      runs += 1;
      events += outcome.events;
      seconds += outcome.cpuSeconds;
      if (outcome.failure === null || (await control.fails({ seed, theme }, options.runLimitMs))) continue;
      return { kind: 'caught', what: outcome.failure.what, seed, runs, events, seconds };
    }
    return { kind: 'survived', runs, events, seconds };
  } finally {
    await runner.stop();
  }
}
