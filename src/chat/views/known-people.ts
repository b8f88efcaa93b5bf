import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import type { AccountIndex } from '../ids.ts';
import { Turn } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf, otherSide } from '../state/conversation.ts';
import { isGuest } from '../state/guests.ts';
import { hasFeature } from '../version-table.ts';
import { mapInSteps, sortInSteps } from './in-steps.ts';

/**
 * The accounts that a guest `knows`, the oldest first. Some may be deleted. They are collected from the
 * guest's conversations, so that neither the work nor a cursor depends on strangers.
 */
export function* accountsKnownTo(
  state: ChatState,
  guest: AccountIndex,
  isWanted: (account: AccountIndex) => boolean = () => true,
): Pausing<readonly AccountIndex[]> {
  const { conversations } = state;
  const known = new Set([guest]);
  // Another guest counts only in a room, because the two may be separated in any other conversation.
  const addPartner = (account: AccountIndex): void => {
    if (!hasFeature(state.rules, 'separatedGuests') || !isGuest(state, account)) known.add(account);
  };
  const turn = new Turn();

  for (const index of conversations.of(guest).slice()) {
    while (turn.isOver()) yield;
    countEntries(1);

    const conversation = conversations.table.get(index);
    if (conversation?.kind === 'pair') addPartner(otherSide(conversation, guest).account);
    if (conversation?.kind !== 'room' || memberOf(conversation, guest) === null) continue;

    for (const account of Array.from(conversation.memberships.keys())) {
      while (turn.isOver()) yield;
      countEntries(1);
      if (memberOf(conversation, account) === null) continue;
      if (conversation.groupAccounts === null) known.add(account);
      else addPartner(account);
    }
  }

  const wanted = yield* mapInSteps(known, (account) => (isWanted(account) ? account : null));
  return yield* sortInSteps(wanted, (a, b) => a - b);
}
