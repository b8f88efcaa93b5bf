import * as fc from 'fast-check';
import { draw } from '../../support/draw.ts';
import {
  BYSTANDER,
  HOSTILE,
  INGREDIENTS,
  describeShape,
  floods,
  shapes,
  type Flood,
  type Shape,
} from './hostile-chats.ts';

/** Everything about a trial except its size. */
export interface Scenario {
  readonly shape: Shape;
  /** Arrives after the first requests have built the caches. */
  readonly later: Flood;
  readonly storage: 'memory' | 'a history file';
  /** Who sends every command at the end, if anyone. Both send the queries. */
  readonly sender: typeof HOSTILE | typeof BYSTANDER | null;
  /** Draws the requests. */
  readonly seed: number;
}

export const scenarios: fc.Arbitrary<Scenario> = fc.record({
  shape: shapes,
  later: floods,
  storage: fc.constantFrom('memory', 'a history file'),
  sender: fc.constantFrom(HOSTILE, BYSTANDER),
  seed: fc.noShrink(fc.noBias(fc.nat(2 ** 30))),
});

export const describeScenario = ({ shape, later, storage }: Scenario): string =>
  `${describeShape(shape)}; later ${later.action} (${later.text}); in ${storage}`;

/** Long runs of lines in one conversation reach the most code, and without commands they are cheap. */
const readsInOneRoom = scenarios
  .filter(({ shape }) => shape.floods.length === 2)
  .map((it): Scenario => ({ ...it, shape: { ...it.shape, place: 'one room' }, sender: null }));

/** These add to a direct conversation, and to its recipient's mailbox. */
const SENDING: readonly Flood['action'][] = [
  'messages',
  'comments',
  'a chain of replies',
  'threads',
  'files',
];
const sending = floods.filter(({ action }) => SENDING.includes(action));

/** A direct conversation differs from a room in that its messages wait, or have been received. */
const readsInDirect = fc
  .tuple(scenarios, fc.constantFrom('is offline', 'has received some'), sending, sending)
  .map(([it, bystander, first, later]): Scenario => {
    const shape: Shape = { place: 'one direct conversation', floods: [first, it.later], bystander };
    return { ...it, shape, later, sender: null };
  });

/**
 * Labels for what a scenario exercises. Most faults show only with one of the `main` traits, and some only
 * with one of the `pairs`, which combine two ingredients.
 */
function traitsOf({ shape: { place, floods: first, bystander }, later, storage, sender }: Scenario) {
  const isHidden = ['blocks eve', 'joins late', 'is banned'].includes(bystander);
  // Many views begin at the newest line, so they see only the last flood.
  const newest = [first.at(-1)!, later];
  const actions = [...first, later].map(({ action }) => action);
  return {
    main: [
      `${place} ${storage}`,
      `${place} ${sender}`,
      bystander,
      ...(sender === HOSTILE ? actions : []),
      ...(sender === null ? [`${bystander} ${storage}`] : []),
      ...(sender !== null || isHidden
        ? []
        : newest.flatMap(({ action, text }, at) => [action, `${at} ${text}`])),
      ...(sender === null && !isHidden ? [`later ${later.action}`] : []),
    ],
    pairs: newest.flatMap(({ action, text }) =>
      [place, bystander, storage, text].map((other) => `${action} ${other}`).concat(`${text} ${bystander}`),
    ),
  };
}

const CANDIDATES = 400;
const MAIN_WEIGHT = 10;

/** Generates scenarios, and greedily picks those that add the most new traits. */
function mostVaried(from: fc.Arbitrary<Scenario>, count: number, seed: number): readonly Scenario[] {
  const candidates = draw(fc.noBias(from), { numRuns: CANDIDATES, seed }).map((scenario) => {
    const { main, pairs } = traitsOf(scenario);
    return { scenario, main: new Set(main), pairs: new Set(pairs) };
  });
  const scoreOf = ({ main, pairs }: (typeof candidates)[number]) => MAIN_WEIGHT * main.size + pairs.size;

  return Array.from({ length: count }, () => {
    const best = candidates.reduce((a, b) => (scoreOf(b) > scoreOf(a) ? b : a));
    candidates.splice(candidates.indexOf(best), 1);
    for (const { main, pairs } of candidates) {
      for (const trait of best.main) main.delete(trait);
      for (const trait of best.pairs) pairs.delete(trait);
    }
    return best.scenario;
  });
}

interface ScenarioCounts {
  readonly inOneRoom: number;
  readonly direct: number;
  readonly anywhere: number;
}

export const variedScenarios = (counts: ScenarioCounts, seed: number): readonly Scenario[] => [
  ...mostVaried(readsInOneRoom, counts.inOneRoom, seed),
  ...mostVaried(readsInDirect, counts.direct, seed),
  ...mostVaried(scenarios, counts.anywhere, seed),
];

const ingredientsOf = ({ shape, later, storage, sender }: Scenario): readonly (string | null)[] => [
  shape.place,
  shape.bystander,
  storage,
  sender,
  ...[...shape.floods, later].flatMap(({ action, text }) => [action, text]),
];

/** Adds scenarios until each place, flood, text, bystander, storage and sender occurs, or else throws. */
export function withEveryIngredient(first: readonly Scenario[], seed: number): readonly Scenario[] {
  const required = [...Object.values(INGREDIENTS).flat(), 'memory', 'a history file', HOSTILE, BYSTANDER];
  const candidates = draw(fc.noBias(scenarios), { numRuns: CANDIDATES, seed });
  const chosen = [...first];

  for (;;) {
    const missing = required.filter((it) => !chosen.flatMap(ingredientsOf).includes(it));
    if (missing.length === 0) return chosen;

    const gainOf = (scenario: Scenario): number =>
      missing.filter((it) => ingredientsOf(scenario).includes(it)).length;
    const best = candidates.reduce((a, b) => (gainOf(b) > gainOf(a) ? b : a));
    if (gainOf(best) === 0) throw new Error(`No scenario has these ingredients: ${missing.join(', ')}`);
    chosen.push(best);
  }
}
