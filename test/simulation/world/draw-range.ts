/*
 * Limits the random numbers of a node. Random delays keep nodes apart only most of the time. If each node
 * draws from its own part of the range, they must do so every time, and a check can rely on that.
 */

import type { Random } from '../../../src/raft/core/random.ts';
import type { Plan } from '../faults/plan.ts';
import type { Stream } from './dice.ts';

/** The lowest and the highest result of a draw, as shares of its bound. */
export interface DrawRange {
  readonly min: number;
  readonly max: number;
}

/** The parts are separated by gaps of their own size. Of two nodes, they are 0 to 1/4, and 1/2 to 3/4. */
export function drawRangeOf({ spreadsDraws, nodes, spares }: Plan, hostIndex: number): DrawRange {
  if (spreadsDraws !== true) return { min: 0, max: 1 };
  const hosts = nodes + spares;
  return { min: hostIndex / hosts, max: (hostIndex + 1 / 2) / hosts };
}

export function randomWithin({ min, max }: DrawRange, stream: Stream): Random {
  return {
    below: (bound) => {
      const lowest = Math.min(bound - 1, Math.ceil(min * bound));
      return lowest + stream.below(Math.max(1, Math.floor(max * bound) - lowest));
    },
  };
}
