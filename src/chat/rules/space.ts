/*
 * Decides whether there is space for something under `whenFull=refuse`.
 *
 * Up to 7/8 of a limit, anybody may store. The last eighth is the "rest". Each payer (`state/space.ts`) may
 * take an "allowance" from it, which is 1/32 of the limit.
 *
 * With `storedMessages=3200`, eve can flood the chat up to 2,900 lines. Three other users can then add 100
 * each, before everybody is refused.
 */

import { MIB } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { fileLimits } from '../state/message-metadata.ts';
import type { Change } from '../state/changes/change.ts';
import { refused, type Refused } from '../state/result.ts';
import { shareOfNewLine } from '../state/settings-and-hooks.ts';
import type { Share } from '../state/shares.ts';
import {
  SPACE_LIMITS,
  chargedTo,
  sizeOf,
  takenOfRest,
  usageOf,
  type Payer,
  type Space,
  type SpaceLimit,
} from '../state/space.ts';
import { refusesWhenFull } from '../state/when-full.ts';
import { payerOfSender } from './charges.ts';
import { RECORD_BYTES, demandOf } from './demand.ts';
import { RESERVE } from './limits.ts';

/** How much of the rest one payer may take, as a fraction of the whole limit. */
export const ALLOWANCE = 1 / 32;

/** How far a command may go, as fractions of a limit: `allowance` for its payer, `ceiling` for the chat. */
interface Bounds {
  readonly allowance: number;
  readonly ceiling: number;
}
export const USUAL_BOUNDS: Bounds = { allowance: ALLOWANCE, ceiling: 1 };
export const WIDER_BOUNDS: Bounds = { allowance: 1.5 * ALLOWANCE, ceiling: 1 + RESERVE };

/** The refusal if these changes take too much space. Without a payer, no allowance applies. */
export function refusalOfChanges(
  state: ChatState,
  changes: readonly Change[],
  bounds: Bounds,
  payer: Payer | null,
): Refused | null {
  const demand = demandOf(state, changes);
  return (
    refusalOfOwnFiles(state, demand.fileShare, demand.filesMB) ??
    refusalOfDemand(state, demand, bounds, payer)
  );
}

/** The refusal that a message of this user or bot would get now, if its files have this size in all. */
export function refusalOfUpload(state: ChatState, sender: AccountIndex, bytes: number): Refused | null {
  if (!refusesWhenFull(state)) return null;

  // Besides its line, the message has metadata, and a record of the spent upload.
  const demand = { filesMB: bytes, storedMessages: 1, memoryMB: 3 * RECORD_BYTES };
  return (
    refusalOfOwnFiles(state, shareOfNewLine(state, sender), bytes) ??
    refusalOfDemand(state, demand, USUAL_BOUNDS, payerOfSender(state, sender))
  );
}

function refusalOfOwnFiles(state: ChatState, share: Share | null, bytes: number): Refused | null {
  if (share === null) return null;

  const { ofSender } = fileLimits(state);
  if (state.files.bytesOf(share) + bytes <= ofSender) return null;
  return refused('own-files-full', 'filesOfSenderMB', Math.ceil(ofSender / MIB));
}

/**
 * A demand for memory is an estimate, and one line can start a new page of the index. So commands stop this
 * many bytes before the limit.
 */
const MEMORY_MARGIN = 2_500;

function refusalOfDemand(
  state: ChatState,
  demand: Space,
  bounds: Bounds,
  payer: Payer | null,
): Refused | null {
  for (const limit of SPACE_LIMITS) {
    // Nearly every command ends here.
    const amount = demand[limit];
    if (amount === 0 || takenOfRest(state, limit, amount) === 0) continue;

    const size = sizeOf(state, limit);
    const shownSize = limit === 'storedMessages' ? size : Math.floor(size / MIB);
    const margin = limit === 'memoryMB' ? MEMORY_MARGIN : 0;
    if (usageOf(state, limit) + amount + margin > size * bounds.ceiling)
      return refused(limit === 'filesMB' ? 'file-space-full' : 'chat-full', limit, shownSize);

    if (payer !== null && !isWithinAllowance(state, payer, limit, amount, size * bounds.allowance))
      return refused(limit === 'filesMB' ? 'file-allowance-used' : 'allowance-used', limit, shownSize);
  }
  return null;
}

function isWithinAllowance(
  state: ChatState,
  payer: Payer,
  limit: SpaceLimit,
  amount: number,
  allowance: number,
): boolean {
  const charged = chargedTo(state, limit, payer);
  const newCharge = takenOfRest(state, limit, amount) - takenOfRest(state, limit);
  if (charged + newCharge <= allowance) return true;

  // Under a small limit, one ordinary file can exceed the allowance, and a flood would stop all uploads. So
  // a payer's first charge may be larger, if it leaves as much to the others.
  const left = sizeOf(state, limit) - usageOf(state, limit) - amount;
  return charged === 0 && newCharge <= left;
}
