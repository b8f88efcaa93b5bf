import * as fc from 'fast-check';
import { generateRun, type Scenario } from './generate-run.ts';
import { formatRun, type Run } from './run.ts';

/** How far shrinking has got. It removes the `size` steps before `end`, and then tries earlier ones. */
interface Progress {
  readonly size: number;
  readonly end: number;
  /** How many more steps may be played. It bounds the time that a failing test takes. */
  readonly stepsLeft: number;
}

const MAX_STEPS_PLAYED = 60_000;

/** Generates runs, and shrinks them by removing ever smaller groups of steps. */
class RunArbitrary extends fc.Arbitrary<Run> {
  readonly #scenario: Scenario;

  constructor(scenario: Scenario) {
    super();
    this.#scenario = scenario;
  }

  generate(random: fc.Random): fc.Value<Run> {
    return valueOf(generateRun(this.#scenario, random.nextInt(0, 2 ** 31 - 1)), undefined);
  }

  canShrinkWithoutContext(_value: unknown): _value is Run {
    return false;
  }

  shrink(run: Run, context: unknown): IteratorObject<fc.Value<Run>> {
    const { length } = run.steps;
    const start = { size: Math.ceil(length / 2), end: length, stepsLeft: MAX_STEPS_PLAYED };
    return smallerRuns(run, (context as Progress | undefined) ?? start);
  }
}

function* smallerRuns(run: Run, { size, end, stepsLeft }: Progress): Generator<fc.Value<Run>> {
  while (size >= 1) {
    for (; end > 0 && stepsLeft > 0; end -= size) {
      const start = Math.max(0, end - size);
      const steps = run.steps.toSpliced(start, end - start);
      stepsLeft -= steps.length;
      yield valueOf({ ...run, steps }, { size, end: start, stepsLeft });
    }

    // Start again from the last step, with groups of half the size.
    size >>= 1;
    end = run.steps.length;
  }
}

const valueOf = (run: Run, progress: Progress | undefined): fc.Value<Run> =>
  new fc.Value(Object.assign(run, { [fc.toStringMethod]: () => formatRun(run) }), progress);

export const runs = (scenario: Scenario): fc.Arbitrary<Run> => new RunArbitrary(scenario);
