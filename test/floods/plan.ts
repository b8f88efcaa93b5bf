/* Generates floods, and picks those that together reach the most situations. */

import * as fc from 'fast-check';
import { draw } from '../support/draw.ts';
import { GROUPS } from './entries/index.ts';
import { times, type Flood, type Group } from './flood.ts';

const floodsOf = (group: Group): fc.Arbitrary<Flood> =>
  fc.record({
    group: fc.constant(group),
    focus: fc.oneof(fc.constant(null), fc.constantFrom(null, ...group.entries([]).map(({ name }) => name))),
    credential: fc.oneof(fc.constant(group.credentials[0]!), fc.constantFrom(...group.credentials)),
    body: fc.constantFrom(...group.bodies),
    pace: fc.constantFrom(...group.paces),
    senders: fc.constantFrom(...group.senders),
    trouble: fc.constantFrom(...group.troubles),
    // Push notifications would be retried all the while, which takes too long.
    lingers: group.calls === 'push' ? fc.constant(false) : fc.boolean(),
    seed: fc.nat(2 ** 20),
  });

/** How much a situation counts when floods are picked. Each rank outweighs many of the next. */
const WEIGHTS = { main: 1_000, entry: 100, pair: 5, detail: 1 };

/**
 * The situations that a flood reaches. One choice can hide another: a body is parsed only if the request is
 * admitted and finished, and a timeout is checked only if the client lingers.
 */
function situationsOf(flood: Flood): ReadonlyMap<string, number> {
  const { group, focus, credential, body, pace, senders, trouble, lingers } = flood;
  const isAdmitted = credential === group.credentials[0];
  const isFinished = pace !== 'never finished';
  const isWellFormed = body !== 'oversized' && body !== 'dense';
  // With these paces, every request gets an answer, whatever became of the one before it.
  const isAnswered = ['one each', 'slow'].includes(pace) || !group.paces.includes('one each');

  const situations = new Map<string, number>();
  const add = (rank: keyof typeof WEIGHTS, isReached: boolean, ...choices: readonly unknown[]): void => {
    if (isReached) situations.set([group.name, ...choices].join(), WEIGHTS[rank]);
  };

  add('entry', focus !== null && isAdmitted && isFinished && isWellFormed, focus);
  if (focus === null) {
    add('main', isFinished && isWellFormed, credential);
    add('main', isAdmitted && isAnswered && trouble === group.troubles[0], body);
    add('main', isAdmitted && isWellFormed && (isFinished || lingers), pace);
    add('main', isAdmitted && isWellFormed && isFinished, senders);
    // A service's many troubles are not each worth a flood for every kind of senders.
    add('main', isAdmitted && isWellFormed && isFinished, trouble, group.calls ?? senders);
  }

  add('pair', focus === null, credential, body, pace);
  add('pair', isAdmitted && isFinished, body, pace, trouble);
  add('pair', isAdmitted, pace, senders, lingers);
  add('detail', true, focus, pace);
  add('detail', true, focus, body);
  return situations;
}

const CANDIDATES = 600;

const sample = (group: Group, numRuns: number, seed: number): readonly Flood[] =>
  draw(fc.noBias(floodsOf(group)), { numRuns, seed });

/** The floods with a group's hardest choices. A choice that could hide them has its plainest value. */
function hardestOf(group: Group, seed: number): readonly Flood[] {
  const plain = {
    focus: null,
    credential: group.credentials[0]!,
    body: 'ordinary',
    trouble: group.troubles[0]!,
    lingers: false,
  } as const;
  return group.hardest.map((choices, at) => ({ ...sample(group, at + 1, seed)[at]!, ...plain, ...choices }));
}

/** Returns the hardest floods, then `count` generated ones that each add the most new situations. */
export function planFloods(count: number, seed: number): readonly Flood[] {
  const hardest = GROUPS.flatMap((group) => hardestOf(group, seed));
  const reached = new Set(hardest.flatMap((flood) => [...situationsOf(flood).keys()]));

  const candidates = GROUPS.flatMap((group) => (count === 0 ? [] : sample(group, CANDIDATES, seed))).map(
    (flood) => ({ flood, situations: [...situationsOf(flood)] }),
  );
  const gainOf = ({ situations }: (typeof candidates)[number]): number =>
    situations.reduce((gain, [name, weight]) => gain + (reached.has(name) ? 0 : weight), 0);

  const picked = times(count, () => {
    const gains = candidates.map(gainOf);
    const best = candidates[gains.indexOf(Math.max(...gains))]!;
    for (const [name] of best.situations) reached.add(name);
    return best.flood;
  });
  return [...hardest, ...picked];
}

/** The choices of the groups that none of these floods has made. */
export const untriedChoices = (floods: readonly Flood[]): readonly string[] =>
  GROUPS.flatMap((group) => {
    const { name, credentials, bodies, paces, senders, troubles } = group;
    const own = floods.filter((flood) => flood.group === group && flood.focus === null);
    const tried = new Set(own.flatMap((it) => [it.credential, it.body, it.pace, it.senders, it.trouble]));

    const choices = [...credentials, ...bodies, ...paces, ...senders, ...troubles];
    return choices.filter((choice) => !tried.has(choice)).map((choice) => `${name}: ${choice}`);
  });
