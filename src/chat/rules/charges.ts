/* Applies a command under `whenFull=refuse`, and charges its growth to its payer (`state/space.ts`). */

import type { AccountIndex } from '../ids.ts';
import { applyChange, type Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { shareOfNewLine } from '../state/settings-and-hooks.ts';
import { accountOfShare } from '../state/shares.ts';
import {
  VISITORS,
  addCharge,
  endSettledCharges,
  takenOfRest,
  type Counter,
  type Payer,
  type SpaceLimit,
} from '../state/space.ts';

/**
 * Nobody pays for connections, clients and upkeep, which have their own bounds. A connection opens as a
 * visitor's and closes as a user's, so that user would otherwise gain a credit with each one.
 */
const UNCHARGED: ReadonlySet<Change['kind']> = new Set([
  'createClient',
  'makeDevice',
  'moveClient',
  'forgetClient',
  'expireClient',
  'markExpired',
  'beginSession',
  'endSession',
  'beginDeviceLogin',
  'endDeviceLogin',
  'setApp',
  'endConnection',
  'trim',
]);

/** Who pays for what this user or bot sends. */
export const payerOfSender = (state: ChatState, sender: AccountIndex): Payer =>
  accountOfShare(shareOfNewLine(state, sender));

/** Applies the changes of a command, and measures each. */
export function applyAndCharge(state: ChatState, payer: Payer | null, changes: readonly Change[]): void {
  for (const change of changes) {
    const { limitedBytes } = state;
    const lines = state.messages.live;
    const fileBytes = state.files.bytes;
    applyChange(state, change);
    if (payer === null || UNCHARGED.has(change.kind)) continue;

    if (change.kind === 'storeResult' || change.kind === 'raiseFloor') {
      const owner = state.clients.get(change.client)?.boundTo ?? VISITORS;
      chargeGrowth(state, owner, 'memoryMB', state.limitedBytes - limitedBytes, 'results');
      continue;
    }

    chargeGrowth(state, payer, 'memoryMB', state.limitedBytes - limitedBytes);
    chargeGrowth(state, payer, 'storedMessages', state.messages.live - lines);
    chargeGrowth(state, payer, 'filesMB', state.files.bytes - fileBytes);
  }

  endSettledCharges(state);
}

/** Charges the part of a change in usage that lies in the limit's last eighth. `growth` may be negative. */
function chargeGrowth(
  state: ChatState,
  payer: Payer,
  limit: SpaceLimit,
  growth: number,
  counter: Counter = limit,
): void {
  if (growth === 0) return;

  const amount = takenOfRest(state, limit) - takenOfRest(state, limit, -growth);
  if (amount !== 0) addCharge(state, counter, payer, amount);
}
