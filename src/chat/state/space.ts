/*
 * Measures the space that all users share, and who has taken the last of it. `rules/space.ts` decides by
 * these numbers.
 *
 * The last eighth of each limit is its "rest". Under `whenFull=refuse`, whatever a command takes of a rest is
 * "charged" to its "payer", and whatever it frees there is credited. The charges end once that rest is free.
 */

import type { AccountIndex } from '../ids.ts';
import { accountOrNone, whole, word, type ValueOf } from '../schema/field.ts';
import { record } from '../schema/record.ts';
import type { ChatState } from './chat-state.ts';
import { fileLimits } from './message-metadata.ts';
import { NEARLY_FULL } from './retention.ts';
import { refusesWhenFull } from './when-full.ts';

/** The limits on shared space, under the names that `conclave limits` uses. */
export const SPACE_LIMITS = ['filesMB', 'storedMessages', 'memoryMB'] as const;
export type SpaceLimit = (typeof SPACE_LIMITS)[number];

/** An amount for each limit: lines for `storedMessages`, and bytes for the others. */
export type Space = Readonly<Record<SpaceLimit, number>>;

export function usageOf(state: ChatState, limit: SpaceLimit): number {
  if (limit === 'memoryMB') return state.limitedBytes;
  return limit === 'storedMessages' ? state.messages.live : state.files.bytes;
}

export function sizeOf(state: ChatState, limit: SpaceLimit): number {
  if (limit === 'memoryMB') return state.limits.stateBytes;
  return limit === 'storedMessages' ? state.limits.storedMessages : fileLimits(state).inAll;
}

const measured =
  (measure: typeof usageOf) =>
  (state: ChatState): Space => ({
    memoryMB: measure(state, 'memoryMB'),
    storedMessages: measure(state, 'storedMessages'),
    filesMB: measure(state, 'filesMB'),
  });
export const usedSpace = measured(usageOf);
export const totalSpace = measured(sizeOf);

/** How much of the limit's rest is taken, or would be if the usage were `added` higher. */
export const takenOfRest = (state: ChatState, limit: SpaceLimit, added = 0): number =>
  Math.max(0, usageOf(state, limit) + added - Math.floor(sizeOf(state, limit) * NEARLY_FULL));

/** Whether the chat refuses when it is full, and uses over 7/8 of its memory. */
export const isShortOfMemory = (state: ChatState): boolean =>
  refusesWhenFull(state) && takenOfRest(state, 'memoryMB') > 0;

/** A user, who also pays for their webhooks, or the bot of an operator's webhook, or `VISITORS`. */
export type Payer = AccountIndex | typeof VISITORS;
/** Everybody who is not logged in counts as one payer. */
export const VISITORS = 0;

/**
 * What a payer is charged for. `results` is the memory of the results that are stored for retries. It has its
 * own counter, because a user who only reads causes such results too.
 */
const counter = word('filesMB', 'storedMessages', 'memoryMB', 'results');
export type Counter = ValueOf<typeof counter>;

const limitOf = (it: Counter): SpaceLimit => (it === 'results' ? 'memoryMB' : it);

/**
 * How much a payer has taken of a rest. The record outlives a deleted account, whose webhooks may go on
 * posting. `MAX_CHARGES` bounds its memory.
 */
export type Charge = ValueOf<typeof Charge>;
export const Charge = record(
  'charge',
  { item: 41, fact: 49, bytes: 0 },
  { counter, payer: accountOrNone, amount: whole },
);
export const chargeKey = (it: Omit<Charge, 'amount'>): string => `${it.counter} ${it.payer}`;

/** Bounds the work of ending the charges. Further payers share the record of the visitors. */
const MAX_CHARGES = 5_000;

/** Returns the record that counts for this payer. */
function chargeFor(state: ChatState, counter: Counter, payer: Payer): Charge {
  const stored = state.charges.get(chargeKey({ counter, payer }));
  if (stored !== undefined) return stored;

  const mustShare = payer !== VISITORS && state.chargesByCounter.count(counter) >= MAX_CHARGES;
  return mustShare ? chargeFor(state, counter, VISITORS) : { counter, payer, amount: 0 };
}

/** How much the payer has taken of a rest. A purge or a higher limit can make the record too high. */
export const chargedTo = (state: ChatState, counter: Counter, payer: Payer): number =>
  Math.min(chargeFor(state, counter, payer).amount, takenOfRest(state, limitOf(counter)));

/** Adds to the payer's charge. A negative amount is a credit, which never takes the charge below 0. */
export function addCharge(state: ChatState, counter: Counter, payer: Payer, added: number): void {
  const charge = chargeFor(state, counter, payer);
  const amount = Math.min(charge.amount + added, takenOfRest(state, limitOf(counter)));

  if (amount > 0) state.charges.set({ ...charge, amount });
  else state.charges.delete(chargeKey(charge));
}

/** Ends the charges for each rest that is free again, and all of them under `delete-oldest`. */
export function endSettledCharges(state: ChatState): void {
  if (state.charges.size === 0) return;

  // Decide first. A record's own text takes memory, so the order of the deletions could otherwise matter.
  const settled = state.chargesByCounter
    .fields()
    .filter((it) => !refusesWhenFull(state) || takenOfRest(state, limitOf(it)) === 0);
  for (const it of settled)
    for (const charge of state.chargesByCounter.of(it)) state.charges.delete(chargeKey(charge));
}
