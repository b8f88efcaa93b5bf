/*
 * The checks that keep the chat within its limits. The first part guards the cluster-wide limits on memory
 * and stored lines. The second part has the quotas, which stop one account from using up a shared resource:
 * undelivered messages, rooms and group conversations.
 *
 * Under `whenFull=refuse`, the checks of memory and lines in this file pass, and `space.ts` decides instead.
 */

import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { ChatResult } from '../state/result.ts';
import { changeNothing, refuse, type Decision } from './command.ts';
import type { AccountIndex } from '../ids.ts';
import type { Account } from '../state/records.ts';
import { needsTrimming } from '../state/retention.ts';
import { VERSION_WITH } from '../version-table.ts';
import { refusesWhenFull } from '../state/when-full.ts';
import { isBuiltIn } from '../state/posting-bots.ts';
import { MAX_NOTE_BYTES } from '../text/later.ts';

/**
 * The fraction by which the state may exceed its limit, so that commands that free space can still store
 * their connections, logins and results.
 */
export const RESERVE = 1 / 8;

/**
 * The fraction by which the state may exceed a limit while it has history, which is the lines that no
 * recipient is waiting for. Storing something new then removes old history, so the excess does not last.
 */
const HISTORY_OVERSHOOT = 1 / 16;

/** The refusal if the state has reached its byte limit; null if there is space. */
export function refuseIfFull(state: ChatState): Decision<never> | null {
  return hasSpace(state, state.limitedBytes, state.limits.stateBytes) ? null : byteLimitRefusal(state);
}

/** The refusal if no further line can be stored; null if one can. */
export function refuseIfNoSpaceForLine(state: ChatState): Decision<never> | null {
  const limit = state.limits.storedMessages;
  if (!hasSpace(state, state.messages.live, limit))
    return changeNothing({ kind: 'full', what: 'messages', limit });
  return refuseIfFull(state);
}

/** The refusal if no further account can be stored; null if one can. */
export function refuseIfNoSpaceForAccount(state: ChatState): Decision<never> | null {
  const limit = state.limits.accounts;
  if (state.accounts.size >= limit) return changeNothing({ kind: 'full', what: 'accounts', limit });
  return refuseIfFull(state);
}

/** The refusal if the recipient's mailbox has no space for `count` more messages; null if it has. */
export function refuseIfMailboxFull(
  state: ChatState,
  recipient: Readonly<Account>,
  count = 1,
): Decision<never> | null {
  if (spaceInMailbox(state, recipient) >= count) return null;
  return changeNothing({
    kind: 'mailbox-full',
    recipient: recipient.name,
    limit: state.limits.mailboxMessages,
  });
}

/** How many more messages a mailbox can hold. Those in flight (`outstanding`) take space in it too. */
const spaceInMailbox = ({ limits }: ChatState, { mailbox, outstanding }: Readonly<Account>): number =>
  limits.mailboxMessages - mailbox.size - outstanding;

/** Whether there is space below this limit, or will be once history has been removed. */
function hasSpace(state: ChatState, amount: number, limit: number): boolean {
  if (refusesWhenFull(state)) return true;

  const { history } = state.conversations;
  return amount < limit || (history.messages > 0 && amount < limit * (1 + HISTORY_OVERSHOOT));
}

/**
 * The refusal if the reserve is used up too, so that not even a result can be remembered; null if there is
 * space.
 */
export function refuseIfReserveFull(state: ChatState): Decision<never> | null {
  return !refusesWhenFull(state) && isReserveUsedUp(state) ? byteLimitRefusal(state) : null;
}

export const isReserveUsedUp = ({ limitedBytes, limits }: ChatState): boolean =>
  limitedBytes >= limits.stateBytes * (1 + RESERVE);

/** Whether these changes free more space than storing their result takes. */
export const freesSpace = (changes: readonly Change[]): boolean =>
  changes.some(({ kind }) => kind === 'deliver' || kind === 'deleteAccount' || kind === 'receive');

/**
 * Whether the result reports that the byte limit is reached. Such a result is not stored, so the client can
 * retry with the same request number.
 */
export const isFullOfBytes = (result: ChatResult): boolean =>
  result.kind === 'full' && result.what === 'bytes';

const byteLimitRefusal = ({ limits }: ChatState): Decision<never> =>
  changeNothing({ kind: 'full', what: 'bytes', limit: limits.stateBytes });

/**
 * The factors of an account's quota of a shared resource, which is `factor * left² / limit`. The quota falls
 * with the square of what is left, so something always remains for others. After a hundred accounts have
 * taken all they can, about one hundredth is left.
 *
 * An account that is alone stops when its share `x` equals `factor * (1 - x)²`. With the factor 2, that is
 * half of a mailbox. With 1/4, it is about a sixth of the message store, or of all rooms.
 */
const MAILBOX_FACTOR = 2;
const STORE_FACTOR = 1 / 4;
const ROOMS_FACTOR = 1 / 4;

/**
 * Checks the sender's quotas for undelivered messages, first in the recipient's mailbox and then in the whole
 * message store.
 */
export function checkUnreadQuota(
  state: ChatState,
  sender: AccountIndex,
  recipient: Readonly<Account>,
): Decision<never> | null {
  const { limits, people, conversations, messages } = state;

  const pair = conversations.pairOf(sender, recipient.index);
  const unread = pair === undefined ? 0 : people.unreadBySender.messagesTo(sender, recipient.index, pair);
  const leftInMailbox = spaceInMailbox(state, recipient);
  if (isUsedUp(unread, quota(leftInMailbox, limits.mailboxMessages, MAILBOX_FACTOR)))
    return refuse('unread-by', recipient.name, unread);

  // The next quota shrinks as the chat fills, so under `refuse` a flood would use up everybody's.
  if (refusesWhenFull(state)) return null;

  // The built-in account has this quota for each recipient. Otherwise one user could stop all reminders.
  const [unreadInAll, unreadBytes] = isBuiltIn(state, sender)
    ? [unread, unread * MAX_NOTE_BYTES]
    : [people.unreadBySender.messagesOf(sender), people.unreadBySender.bytesOf(sender)];

  // History counts as free space here, because it is removed when space is needed.
  const { history } = conversations;
  const leftMessages = limits.storedMessages - (messages.live - history.messages);
  const leftBytes = limits.stateBytes - (state.bytes - history.bytes);
  const isStoreUsedUp =
    isUsedUp(unreadInAll, quota(leftMessages, limits.storedMessages, STORE_FACTOR)) ||
    isUsedUp(unreadBytes, quota(leftBytes, limits.stateBytes, STORE_FACTOR));
  return isStoreUsedUp ? refuse('unread-in-all', '', unreadInAll) : null;
}

/**
 * Returns a refusal if the account may not own another room, or null. `pendingRooms` is the number of rooms
 * that the same command already creates.
 */
export function checkRoomQuota(
  state: ChatState,
  account: AccountIndex,
  name: string,
  pendingRooms = 0,
): Decision<never> | null {
  const { conversations } = state;
  const owned = pendingRooms + conversations.countOwnedBy(account);
  const { rooms: limit } = conversations.limits;
  const left = limit - conversations.rooms - pendingRooms;
  return isUsedUp(owned, quota(left, limit, ROOMS_FACTOR)) ? refuse('rooms-owned', name, owned) : null;
}

/**
 * Group conversations have their own limits, which are this multiple of the limits for rooms. Refusals call
 * them `talks`.
 */
export const GROUPS_PER_ROOM = 10;

/**
 * The refusal if the account may not create another group conversation; null if it may. There are three
 * checks: the cluster's limit, from version 6 on a fixed limit for each account, and the account's quota.
 *
 * Only the conversations that the account created count, not those that others added it to. They still count
 * after it has left them, because it could otherwise use up the cluster's limit.
 */
export function checkGroupQuota(
  { conversations, rules }: ChatState,
  account: AccountIndex,
): Decision<never> | null {
  const limit = GROUPS_PER_ROOM * conversations.limits.rooms;
  if (conversations.groupCount >= limit) return refuse('too-many-talks', '', limit);

  const createdCount = conversations.groupsCreatedBy(account);
  const isAtLimit =
    rules >= VERSION_WITH.groupLimitByCreator &&
    createdCount >= GROUPS_PER_ROOM * conversations.limits.roomsOfAccount;
  const isQuotaUsedUp = isUsedUp(createdCount, quota(limit - conversations.groupCount, limit, ROOMS_FACTOR));

  return isAtLimit || isQuotaUsedUp ? refuse('too-many-talks-begun', '', createdCount) : null;
}

/**
 * One account's quota of a resource, of which `left` out of `limit` is still free. For a mailbox of 1,000
 * messages, it is 2,000 while the mailbox is empty, 500 once it is half full, and 20 with 100 places left.
 */
const quota = (left: number, limit: number, factor: number): number => (factor * left * left) / limit;

/** Whether an account has used up its quota. Its first message or room is always allowed. */
const isUsedUp = (used: number, quota: number): boolean => used > 0 && used >= quota;

/** Adds a step that removes a bounded amount of old history to the decision, if any is due. */
export const withTrim = <Action extends string>(
  state: ChatState,
  decision: Decision<Action>,
): Decision<Action> =>
  needsTrimming(state)
    ? { result: decision.result, changes: [...decision.changes, { kind: 'trim' }] }
    : decision;
