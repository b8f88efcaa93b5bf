/*
 * Draws the plans of a test. A run costs seconds, and drawing a round almost nothing. So each round is
 * the most novel of many random ones: the one with the most features that no earlier round had. A round also
 * aims at the required situations that are still missing.
 */

import * as fc from 'fast-check';
import { draw } from '../support/draw.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import {
  COMMAND_NAMES,
  SHARED_LAYOUTS,
  roundOf,
  type CommandName,
  type Layout,
  type Plan,
  type Round,
} from './plan.ts';
import { ANY_COMMAND, aimAt, firstWithRecipe } from './situations.ts';

const CANDIDATES = 60;
/** A required situation that no run has reached counts as this many new features. */
const MISSING_WEIGHT = 4;

/** Runs take turns with these layouts. */
const LAYOUTS: readonly Layout[] = ['aaa', 'abc', 'a', 'aba'];
/** These commands change the layout. In this order, each finds at least three nodes. */
const CHANGING_MEMBERS: readonly CommandName[] = ['members replace', 'join', 'members remove'];
/** These commands care little where the nodes run. To save time, only a deep run has them in every layout. */
const ON_ONE_MACHINE: readonly CommandName[] = ['backup --nightly', 'import', 'export', 'users export'];

export class Planner {
  readonly #seeds: Iterator<number>;
  readonly #seen = new Set<string>();
  #runs = 0;

  constructor(seed: number) {
    this.#seeds = draw(fc.noBias(fc.iterator(fc.integer(), { minLength: Infinity })), {
      seed,
      numRuns: 1,
    })[0]!;
  }

  /**
   * Returns the plan of the next run.
   * @param missing the required situations that no run has reached.
   * @param commands by default, all of them.
   */
  next(missing: readonly string[], commands?: readonly CommandName[]): Plan {
    const layout = LAYOUTS[this.#runs % LAYOUTS.length]!;
    // The turns through the layouts alternate. In the first, a cluster keeps its layout for most rounds.
    const keepsLayout = layout !== 'a' && Math.floor(this.#runs / LAYOUTS.length) % 2 === 0;
    this.#runs += 1;

    const names = [...(commands ?? allCommands(layout))];
    const [shuffled = []] = this.#sample(fc.shuffledSubarray(names, { minLength: names.length }), 1);
    const ordered = keepsLayout
      ? shuffled.toSorted((a, b) => CHANGING_MEMBERS.indexOf(a) - CHANGING_MEMBERS.indexOf(b))
      : shuffled;

    const wanted = new Set(missing);
    const rounds = ordered.map((command) => this.#novelRound(command, layout, wanted));
    return { seed: this.#seeds.next().value as number, layout, rounds };
  }

  /** Draws a round, and removes the situations that it aims at from `wanted`. */
  #novelRound(command: CommandName, layout: Layout, wanted: Set<string>): Round {
    const scoreOf = (round: Round): number => {
      const features = [...featuresOf(round, layout)];
      const unseen = features.filter((feature) => !this.#seen.has(feature));
      return unseen.length + MISSING_WEIGHT * features.filter((feature) => wanted.has(feature)).length;
    };

    const aim = firstWithRecipe([...wanted], command, layout);
    if (aim !== undefined) wanted.delete(aim);

    const drawn = this.#sample(roundOf(command, layout), CANDIDATES);
    const candidates = aim === undefined ? drawn : drawn.map((round) => aimAt(aim, round));
    const best = candidates.reduce((a, b) => (scoreOf(b) > scoreOf(a) ? b : a));
    for (const feature of featuresOf(best, layout)) {
      this.#seen.add(feature);
      wanted.delete(feature);
    }
    return best;
  }

  #sample<Value>(arbitrary: fc.Arbitrary<Value>, numRuns: number): readonly Value[] {
    return draw(fc.noBias(arbitrary), { seed: this.#seeds.next().value as number, numRuns });
  }
}

/** A second backup meets the first. On a shared machine, `recover` has many ways to choose wrongly. */
function allCommands(layout: Layout): readonly CommandName[] {
  const hasOneMachine = new Set(layout).size === 1;
  const names = COMMAND_NAMES.filter((name) => IS_DEEP || hasOneMachine || !ON_ONE_MACHINE.includes(name));
  return SHARED_LAYOUTS.includes(layout) ? [...names, 'backup', 'recover', 'recover'] : [...names, 'backup'];
}

/** A hazard is several features, so the first choice goes to one that no command has met yet. */
function featuresOf(
  { command, choices, troubles, interruptions }: Round,
  layout: Layout,
): ReadonlySet<string> {
  const simpleChoices = Object.entries(choices).filter(([, value]) => !Array.isArray(value));
  return new Set([
    ...simpleChoices.map(([name, value]) => `${command}: ${name} is ${String(value)} in ${layout}`),
    ...troubles.flatMap(({ kind, node }) => [
      `${ANY_COMMAND} meets ${kind}`,
      `${kind} in ${layout}`,
      `${command} meets ${kind}`,
      `${command}: ${kind} on ${node === null ? 'the subject' : 'any node'} in ${layout}`,
    ]),
    ...interruptions.flatMap(({ kind }) => [`${ANY_COMMAND} meets ${kind}`, `${command} meets ${kind}`]),
  ]);
}
