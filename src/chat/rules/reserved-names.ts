/* The checks of commands that take a name. A deleted one stays reserved (`state/reserved-names.ts`). */

import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { RESERVED_DAYS, isReservedForAccount, isReservedForRoom } from '../state/reserved-names.ts';
import { VERSION_WITH } from '../version-table.ts';
import { changeNothing, refuse, type Decision } from './command.ts';

/** Sign-ups stop once `limits.accounts` names are reserved, but never before this many are. */
const MIN_RESERVED_ACCOUNTS = 10_000;

/** The refusal if a user may not give this name to an account, a bot or a user group; otherwise null. */
export const refuseReservedName = (state: ChatState, name: string): Decision<never> | null =>
  isReservedForAccount(state, name) ? refuse('name-used-recently', name, RESERVED_DAYS) : null;

/**
 * The refusal if a user may not sign up with this name; otherwise null. A deletion always reserves its name,
 * so only stopping sign-ups can bound the reservations. An operator lifts that by raising `limits.accounts`.
 */
export function refuseSignUp(state: ChatState, name: string): Decision<never> | null {
  const limit = Math.max(state.limits.accounts, MIN_RESERVED_ACCOUNTS);
  if (state.reservedNames.count('account') >= limit)
    return changeNothing({ kind: 'full', what: 'accounts', limit });
  return refuseReservedName(state, name);
}

/** The refusal if the user may not give this name to a room; otherwise null. */
export const refuseReservedRoomName = (
  state: ChatState,
  name: string,
  user: AccountIndex,
): Decision<never> | null =>
  isReservedForRoom(state, name, user) ? refuse('name-used-recently', name, RESERVED_DAYS) : null;

/** The changes that reserve the names which a room loses through this user. Empty names are skipped. */
export function reserveRoomNames(
  { rules, accounts }: ChatState,
  names: readonly string[],
  holder: AccountIndex,
): readonly Change[] {
  // Without a password, anybody could have taken over the holder and the room, so its name needs no
  // protection. A deleted holder, who may still be leaving rooms, counts as having had a password.
  if (rules < VERSION_WITH.reservedNames || accounts.get(holder)?.passwordHash === null) return [];

  return names.filter((name) => name !== '').map((name) => ({ kind: 'reserveRoomName', name, holder }));
}
