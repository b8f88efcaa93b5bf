/*
 * Draws the plans of a test. A run costs seconds, and drawing a round almost nothing. So each round is
 * the most novel of many random ones: the one with the most features that no earlier round had.
 */

import fc from 'fast-check';
import { IS_DEEP } from '../support/test-depth.ts';
import { COMMAND_NAMES, roundOf, type CommandName, type Plan, type Round } from './plan.ts';

const CANDIDATES = 30;
/** Runs take turns with these sizes. Three nodes have more that can go wrong. */
const SIZES = [3, 1, 3] as const;

/** To save time, a short test runs these commands only in the plans that start with one node. */
const SHORT_ON_ONE_NODE: readonly CommandName[] = [
  'backup --verify',
  'restore',
  'members replace',
  'snapshot',
];

export class Planner {
  readonly #seeds: Iterator<number>;
  readonly #seen = new Set<string>();
  #runs = 0;

  constructor(seed: number) {
    this.#seeds = fc.sample(fc.noBias(fc.infiniteStream(fc.integer())), { seed, numRuns: 1 })[0]!;
  }

  /** Returns a plan with the commands in any order. In a deep test, it has all of them. */
  next(): Plan {
    const nodes = SIZES[this.#runs % SIZES.length]!;
    this.#runs += 1;

    const orders = fc.shuffledSubarray([...COMMAND_NAMES], { minLength: COMMAND_NAMES.length });
    const [commands = []] = this.#sample(orders, 1);
    const rounds = commands.map((command) => this.#novelRound(command, nodes));
    const isPlayed = ({ command }: Round): boolean =>
      IS_DEEP || nodes === 1 || !SHORT_ON_ONE_NODE.includes(command);
    return { seed: this.#seeds.next().value as number, nodes, rounds: rounds.filter(isPlayed) };
  }

  #novelRound(command: CommandName, nodes: number): Round {
    const newFeaturesOf = (round: Round): readonly string[] =>
      [...featuresOf(round, nodes)].filter((feature) => !this.#seen.has(feature));

    const candidates = this.#sample(roundOf(command), CANDIDATES);
    const best = candidates.reduce((a, b) => (newFeaturesOf(b).length > newFeaturesOf(a).length ? b : a));
    for (const feature of newFeaturesOf(best)) this.#seen.add(feature);
    return best;
  }

  #sample<Value>(arbitrary: fc.Arbitrary<Value>, numRuns: number): readonly Value[] {
    return fc.sample(fc.noBias(arbitrary), { seed: this.#seeds.next().value as number, numRuns });
  }
}

/** A hazard is several features, so the first choice goes to one that no command has met yet. */
function featuresOf(
  { command, choices, troubles, interruptions }: Round,
  nodes: number,
): ReadonlySet<string> {
  const simpleChoices = Object.entries(choices).filter(([, value]) => !Array.isArray(value));
  return new Set([
    ...simpleChoices.map(([name, value]) => `${command}: ${name} is ${String(value)} with ${nodes}`),
    ...troubles.flatMap(({ kind, machine }) => [
      kind,
      `${kind} with ${nodes}`,
      `${command}: ${kind}`,
      `${command}: ${kind} on ${machine === null ? 'the subject' : 'any machine'} with ${nodes}`,
    ]),
    ...interruptions.flatMap(({ kind }) => [kind, `${command}: ${kind}`]),
  ]);
}
