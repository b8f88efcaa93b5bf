/* Compares a scenario's measurements at size N and at 10 N with the bounds of the fairness property. */

import { noCost, type Cost } from './cost.ts';
import type { Measurement } from './measure.ts';
import { LONGEST_POST, isCommand, type RequestName } from './requests.ts';

export const GROWTH = 10;
/** The value of `budgets.turn`. It is small, so that a turn is little more than what cannot be divided. */
export const TURN = 16;

/** No turn takes more. A page of 100 lines needs most of it. */
const MAX_TURN_STEPS = 12_000;
const MAX_TURN_UNITS = 4_096;
/**
 * The one exception. A webhook's longest post has 160 kB, which one command must store whole, and an edit
 * also reads the old text. The same commands with short texts have the usual bounds.
 */
const LONGEST_POST_BOUNDS = { steps: 90_000, units: 50_000 };
const boundsOf = ({ name }: Measurement) =>
  name === LONGEST_POST ? LONGEST_POST_BOUNDS : { steps: MAX_TURN_STEPS, units: MAX_TURN_UNITS };
/**
 * A turn at 10 N may take this many more steps for each added command, which allows for the copy of a flat
 * list of IDs. A loop takes at least one step a round.
 */
const TURN_STEPS_PER_COMMAND = 0.35;
/** It may also be longer by this share, for deeper binary searches and for more lines on the disk. */
const TURN_SHARE = 0.5;
/** A request this short may take any path at either size. */
const SHORT_STEPS = 4_000;

export interface Violation {
  readonly name: RequestName;
  readonly bound: 'growth' | 'turn' | 'total' | 'blocking' | 'counting';
  /** Names the request and both counts. */
  readonly text: string;
}

/** Whether the costs of one request at both sizes break a bound. */
type Check = (small: Cost, large: Cost, request: Measurement, size: number) => boolean;

/** The steps by which a turn may grow from size N to 10 N. */
const slack = (size: number): number => TURN_STEPS_PER_COMMAND * (GROWTH - 1) * size;
const nLogN = (size: number): number => size * Math.log(size);

/** Each row has a bound, the count that it limits, the wording of a violation, and the check. */
const BOUNDS: readonly (readonly [Violation['bound'], keyof Cost, string, Check])[] = [
  [
    'growth',
    'turnSteps',
    'a turn grows with the chat',
    (small, large, _, size) => large.turnSteps > (1 + TURN_SHARE) * small.turnSteps + slack(size),
  ],
  ['turn', 'turnSteps', 'a turn is too long', (_, large, it) => large.turnSteps > boundsOf(it).steps],
  ['turn', 'turnUnits', 'a turn is too long', (_, large, it) => large.turnUnits > boundsOf(it).units],
  [
    'total',
    'totalSteps',
    'the total grows faster than N log N',
    (small, large, { name }, size) =>
      // A command is one turn, which the bounds above cover.
      !isCommand(name) &&
      large.totalSteps > SHORT_STEPS + (small.totalSteps * nLogN(GROWTH * size)) / nLogN(size),
  ],
  [
    'blocking',
    'blockingReads',
    'it blocks on the disk',
    // `apply` may block. A view that cannot yield may read a few lines, or search for one: at 10 N, up to
    // twice its reads at N, and 8 more.
    (small, large, { name, canYield }) =>
      !isCommand(name) && large.blockingReads > (canYield ? 0 : 2 * small.blockingReads + 8),
  ],
  [
    'counting',
    'unchargedSteps',
    'a loop charges nothing to base/work.ts',
    (small, large, _, size) => large.unchargedSteps - small.unchargedSteps > slack(size),
  ],
];

/** The measurements by a key that is the same at both sizes. Of several, the longest turn counts. */
function byRequest(measurements: readonly Measurement[]): ReadonlyMap<string, Measurement> {
  const found = new Map<string, Measurement>();
  for (const it of measurements) {
    const known = found.get(it.key);
    if (known === undefined || it.turnSteps > known.turnSteps) found.set(it.key, it);
  }
  return found;
}

/** Checks each request of the large chat against all bounds, using its counterpart in the small chat. */
export function violationsIn(
  atSize: readonly Measurement[],
  atTenfold: readonly Measurement[],
  size: number,
): readonly Violation[] {
  const smaller = byRequest(atSize);
  return [...byRequest(atTenfold)].flatMap(([key, large]) => {
    const { name, detail, when } = large;
    // A request may have no counterpart. Only a large chat may need the leader's commands, which then count
    // as free in the small one. A query may have been dropped there as a duplicate, and is compared with
    // itself.
    const small = smaller.get(key) ?? (isCommand(name) ? noCost() : large);
    return BOUNDS.filter(([, , , breaks]) => breaks(small, large, large, size)).map(
      ([bound, count, what]) => {
        const counts = `${Math.round(small[count])} at N = ${size}, ${Math.round(large[count])} at 10 N`;
        return { name, bound, text: `${name}: ${what} (${count}: ${counts}), for ${detail} ${when}` };
      },
    );
  });
}
