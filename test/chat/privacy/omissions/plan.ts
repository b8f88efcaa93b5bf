/* A "plan" is the input of the property: who observes, and one seed for each round of the run. */

import * as fc from 'fast-check';
import type { NumberedKind } from '../run.ts';

export interface User {
  readonly kind: 'user';
  /** How its clients log in. */
  readonly credential: 'password' | 'app password' | 'no password';
  readonly client: NumberedKind;
  /** If set, it has the role for most of the run. */
  readonly isAdministrator: boolean;
  /** If set, it is a guest: by an invitation, or by `make-guest` after a life as a member. */
  readonly guest?: 'invited' | 'converted';
}

/** A `holder` has no account, and knows the code of one webhook. */
export type Observer = User | { readonly kind: 'holder' };

export const isGuest = (observer: Observer): boolean => observer.kind === 'user' && 'guest' in observer;

/** The ways in which a user's membership of a room ends. */
export const EXITS = ['banned', 'removed', 'left'] as const;
export type Exit = (typeof EXITS)[number];

/**
 * The imported rooms at which a holder aims all routes. Its own room has the same old ID and name as a
 * private room of others.
 */
export const HOLDER_TARGETS = ['a private room', 'an open room', 'its own room'] as const;

export interface Scenario {
  readonly observer: Observer;
  /** The version of the chat's rules. */
  readonly rules: number;
  /** Whether another account has the observer's name first. */
  readonly hasPredecessor: boolean;
  /** What happens while the observer has its access, in any order: keys of `MOVES` or `GUEST_MOVES`. */
  readonly moves: readonly string[];
  /** If set, a user then aims one request of every kind at a hidden room. This is its past there. */
  readonly sweep: 'never in it' | Exit | null;
  /** If set, a holder then sends each name and ID of such a room to each route. */
  readonly target?: (typeof HOLDER_TARGETS)[number];
  /** How the observer loses its access in the end, if it does. It is a key of `LOCKOUTS`. */
  readonly lockout: string | null;
}

export interface Plan extends Omit<Scenario, 'moves'> {
  readonly rounds: readonly { readonly move: string; readonly seed: number }[];
  /** The seed of the steps before and after the rounds. */
  readonly seed: number;
}

const seeds = fc.noShrink(fc.noBias(fc.nat()));
/** A seed that is as good as always present, and shrinks to null. */
const optionalSeeds = fc.noBias(fc.option(seeds, { freq: Number.MAX_SAFE_INTEGER }));

/** Generates plans with one round for each move. They shrink by losing rounds. */
export function plans({ moves, ...scenario }: Scenario): fc.Arbitrary<Plan> {
  const order = fc.noShrink(fc.noBias(fc.shuffledSubarray([...moves], { minLength: moves.length })));
  return fc
    .tuple(order, fc.tuple(...moves.map(() => optionalSeeds)), seeds)
    .map(([shuffled, drawn, seed]) => ({
      ...scenario,
      rounds: shuffled.flatMap((move, at) => (drawn[at] === null ? [] : { move, seed: drawn[at]! })),
      seed,
    }));
}
