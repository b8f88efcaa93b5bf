/* The rule that `block` and `unblock` share. */

import { indexAbove } from '../state/containers/message-lists.ts';
import { blocksOf, isBlocked, type Block } from '../state/conversation.ts';
import type { ChatState } from '../state/chat-state.ts';
// oxlint-disable-next-line no-restricted-imports -- `setBlock` checks `isPartner` itself
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { done, refuse, type Decision } from './command.ts';
import { refuseIfFull } from './limits.ts';
import type { AccountIndex, MessageId } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import { isPartner } from '../state/guests.ts';

/**
 * Blocks or unblocks a person. A block covers the message IDs above `after` and up to `upTo`, which is null
 * while it is active. Unblocking only ends the block. If ann blocks ben after message 10 and unblocks him
 * after message 20, the record stays, and goes on hiding what he wrote among the messages 11 to 20.
 *
 * An account's active blocks are limited by `limits.blocked`. The bound on its ended ones depends on the
 * version of the rules:
 * - Up to version 5, the oldest ended blocks are dropped, which shows their messages again.
 * - From version 6 on, no block that still hides a message is dropped. A new block is refused instead, once
 *   there are too many in total.
 */
export function setBlock<const Action extends 'blocked' | 'unblocked'>(
  state: ChatState,
  caller: Readonly<Account>,
  name: string,
  action: Action,
): Decision<Action> {
  const person = findAccount(state, name);

  // A guest may no longer know a user whom they have blocked, and must still be able to lift that.
  const isKnown =
    person !== undefined &&
    (isPartner(state, caller.index, person.index) || isBlocked(state, caller.index, person.index));
  if (!isKnown) return refuse('no-person', name);
  if (person.index === caller.index) return refuse('not-yourself', person.name);

  // A deleted account has no name by which it could be unblocked, so its block ends now.
  const isDeleted = (account: AccountIndex): boolean => state.accounts.get(account) === undefined;
  const oldBlocks = endBlocks(state, blocksOf(state, caller.index), isDeleted);

  const activeLimit = state.conversations.limits.blocked;
  const active = oldBlocks.filter(isActive);
  const isNewBlock = action === 'blocked' && !active.some(({ blocked }) => blocked === person.index);
  if (isNewBlock && active.length >= activeLimit) return refuse('too-many-blocked', person.name, activeLimit);

  let newBlocks = oldBlocks;
  if (isNewBlock)
    newBlocks = [...oldBlocks, { blocked: person.index, after: state.messages.length, upTo: null }];
  if (action === 'unblocked') newBlocks = endBlocks(state, oldBlocks, (account) => account === person.index);

  // Bound the ended blocks: by dropping the oldest, or from version 6 on by refusing a new block.
  const keepsEndedBlocks = state.rules >= VERSION_WITH.lastingBlocks;
  const maxEnded = keepsEndedBlocks ? Infinity : activeLimit;
  const blocks = pruneBlocks(state, newBlocks, maxEnded);
  const refusal =
    keepsEndedBlocks && isNewBlock ? refuseIfTooManyBlocks(state, blocks.length, activeLimit) : null;
  if (refusal !== null) return refusal;

  return done(action, { subject: person.name }, [{ kind: 'setBlocks', account: caller.index, blocks }]);
}

const isActive = ({ upTo }: Block): boolean => upTo === null;

/** Ends the active blocks against the selected accounts, as of the last message. */
const endBlocks = (
  { messages }: ChatState,
  blocks: readonly Block[],
  isSelected: (account: AccountIndex) => boolean,
): readonly Block[] =>
  blocks.map((it) => (isActive(it) && isSelected(it.blocked) ? { ...it, upTo: messages.length } : it));

/**
 * From version 6 of the rules on, a block is kept while it hides a message. Active and ended blocks together
 * are limited to this multiple of the limit for active ones.
 */
const TOTAL_BLOCKS_FACTOR = 10;

/**
 * The refusal if an account may not have this many blocks, active and ended; null if it may. Up to
 * `activeLimit` of them are allowed even while the state is full.
 */
function refuseIfTooManyBlocks(state: ChatState, count: number, activeLimit: number): Decision<never> | null {
  if (count <= activeLimit) return null;

  const max = TOTAL_BLOCKS_FACTOR * activeLimit;
  return count > max ? refuse('too-many-blocks', '', max) : refuseIfFull(state);
}

/**
 * Drops the ended blocks that no longer hide a stored message. Of the other ended ones, it keeps the newest
 * `maxEnded`. Active blocks are always kept.
 */
function pruneBlocks(state: ChatState, blocks: readonly Block[], maxEnded: number): readonly Block[] {
  const { trimmedTo } = state.conversations;
  let pinned: readonly MessageId[] | undefined;
  const needed = blocks.filter(({ after, upTo }) => {
    if (upTo === null) return true;
    // No message was written while this block was active.
    if (upTo <= after) return false;
    // History has been removed up to the message `trimmedTo`, so a part of this range is still stored.
    if (upTo > trimmedTo) return true;
    // The block's range was trimmed from history, so only a pinned message can still be in it. Check whether
    // the first pin above `after` is within the range.
    pinned ??= pinsBeforeHistory(state);
    const firstPin = pinned[indexAbove(pinned, 0, pinned.length, after)];
    return firstPin !== undefined && firstPin <= upTo;
  });

  // A shortcut: if so few blocks are left in all, the ended ones among them cannot be too many.
  if (needed.length <= maxEnded) return needed;

  const newestEnded = new Set(needed.filter((it) => !isActive(it)).slice(-maxEnded));
  return needed.filter((it) => isActive(it) || newestEnded.has(it));
}

/** Returns the pinned messages that are older than the remaining history, in ascending order. */
function pinsBeforeHistory({ pins, conversations }: ChatState): readonly MessageId[] {
  const ids: MessageId[] = [];
  for (const { messages } of pins.values())
    ids.push(...messages.filter((id) => id <= conversations.trimmedTo));
  return ids.sort((a, b) => a - b);
}
