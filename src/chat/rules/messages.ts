/*
 * Rules that several message commands share: adding a line (a message or event) to a conversation, editing or
 * deleting a message ("rewriting" it), and blocking users. A conversation is a room or a `pair`, the direct
 * messages of two users. A device is a client that receives all its account's conversations.
 */

import { indexAbove } from '../state/containers/message-lists.ts';
import {
  blocksOf,
  isBlocked,
  memberOf,
  otherSide,
  sideOf,
  type Block,
  type Conversation,
} from '../state/conversation.ts';
import { timeOfLine, type NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { done, isRefusal, refuse, type Decision } from './command.ts';
import { refuseIfFull } from './limits.ts';
import {
  latestDirectLineMs,
  latestLineMs,
  refuseHookBot,
  roomLine,
  roomToWriteIn,
  refusePosting,
} from './rooms.ts';
import { NO_MESSAGE, messageId, type AccountIndex, type MessageId } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { VERSION_WITH } from '../version-table.ts';
import { mayReadBeforeVersion4 } from './older-rules.ts';

/**
 * Adds a line to a room or a direct conversation. `to` is `#room`, or the name or ID of an account. In a
 * direct conversation, the line goes only to devices, and not to the mailbox. `action` selects the reply
 * text. Every client shows a line of the kind `room` as the sender's name followed by the text.
 */
export function addLineTo<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  to: string,
  { kind, text }: Pick<NewLine, 'kind' | 'text'>,
  action: Action,
): Decision<Action> {
  const id = state.nextMessage;

  if (to.startsWith('#')) {
    const room = roomToWriteIn(state, caller, to);
    if (isRefusal(room)) return room;
    const wallTimeMs = timeOfLine(state, latestLineMs(state, room));
    return done(action, { subject: room.name, id, wallTimeMs }, [roomLine(room.index, caller, kind, text)]);
  }

  const person = findAccount(state, to);
  if (person === undefined) return refuse('no-person', to);
  const botRefusal = refuseHookBot(state, person);
  if (botRefusal !== null) return botRefusal;
  if (isBlocked(state, person.index, caller.index)) return refuse('blocked-by', person.name);

  const wallTimeMs = timeOfLine(state, latestDirectLineMs(state, caller.index, person.index));
  return done(action, { subject: person.name, id, wallTimeMs }, [
    {
      kind: 'sendToDevices',
      to: person.index,
      line: { kind, sender: caller.index, from: caller.name, about: NO_MESSAGE, text },
    },
  ]);
}

/** Whether the account can see a message of another account. */
type VisibilityCheck = (state: ChatState, account: Readonly<Account>, id: MessageId) => boolean;

const seesByEarlierRules: VisibilityCheck = (state, { index }, id) => mayReadBeforeVersion4(state, index, id);

/** An edit or a deletion of a message. */
interface Rewrite<Action extends string> {
  /** Selects the reply text. */
  readonly action: Action;
  /** The kind that the message has afterwards. */
  readonly newKind: 'edited' | 'deleted';
  /** The kind of the new line that announces the change. */
  readonly announcement: 'edit' | 'deletion';
  readonly text: string;
}

/**
 * Edits or deletes the text of one of the caller's own messages. The stored message changes in place, and a
 * new line announces that to the devices that already have the old text.
 */
export function rewrite<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  { action, newKind, announcement, text }: Rewrite<Action>,
  canSee = seesByEarlierRules,
): Decision<Action> {
  const found = findOwnMessage(state, caller, id, canSee);
  if (isRefusal(found)) return found;
  const { conversation, isNotice } = found;
  const refusal = refuseRewrite(state, caller, conversation, newKind);
  if (refusal !== null) return refusal;

  // An edited notice keeps its kind, which tells bots not to answer it.
  const storedKind = isNotice && newKind === 'edited' ? 'notice' : newKind;
  const changes: Change[] = [{ kind: 'rewrite', message: id, newKind: storedKind, text }];

  // Announce the change. A deleted direct message that still waits in a mailbox is not delivered any more.
  const line = { kind: announcement, sender: caller.index, from: caller.name, about: id, text: '' };
  if (isThirdAuthor(state, conversation, caller.index)) {
    changes.push({ kind: 'sendToBothSides', conversation: conversation.index, line });
  } else if (conversation.kind === 'pair') {
    const other = otherSide(conversation, caller.index);
    changes.push({ kind: 'sendToDevices', to: other.account, line });
    if (newKind === 'deleted') changes.push({ kind: 'removeFromMailbox', from: other.account, message: id });
  } else {
    changes.push({ kind: 'addRoomLine', room: conversation.index, line });
  }

  const wallTimeMs = timeOfLine(state, state.conversations.lines.latestMs(conversation.index));
  return done(action, { subject: `${id}`, id: messageId(state.nextMessage), wallTimeMs }, changes);
}

/**
 * Whether this is a direct conversation of two other accounts. An import can put a third account's lines
 * there. Before version 8, that author is mistaken for the second side.
 */
const isThirdAuthor = (
  { rules }: ChatState,
  conversation: Readonly<Conversation>,
  author: AccountIndex,
): boolean =>
  rules >= VERSION_WITH.editsInPlace && conversation.kind === 'pair' && sideOf(conversation, author) === null;

/** Looks up a message that the caller wrote and that still has its text, or returns a refusal. */
function findOwnMessage(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  canSee: VisibilityCheck,
): { readonly conversation: Readonly<Conversation>; readonly isNotice: boolean } | Decision<never> {
  const noMessage = refuse('no-message', `${id}`);
  const original = state.messages.line(id);
  if (original === undefined) return noMessage;

  // A room ends with its last member, but its lines are only removed later.
  const conversation = state.conversations.table.get(original.conversation);
  const isRoomGone = conversation?.kind === 'room' && conversation.members === 0;
  if (conversation === undefined || isRoomGone) return noMessage;

  // A direct conversation ends in the same way, when both sides are deleted.
  const isThird = isThirdAuthor(state, conversation, caller.index);
  if (isThird && state.conversations.ended.includes(conversation.index)) return noMessage;

  // To an account that may not read it, the message does not exist.
  if (original.sender !== caller.index)
    return canSee(state, caller, id) ? refuse('not-your-message', `${id}`) : noMessage;

  // The other kinds are events, such as a join, and messages that are deleted already.
  const isNotice = original.kind === 'notice';
  const hasText = original.kind === 'text' || original.kind === 'edited' || isNotice;
  return hasText ? { conversation, isNotice } : noMessage;
}

/**
 * The refusal if the caller may not change their message in this conversation; null if they may. An edit
 * shows others a new text, so it needs the right to write there. A deletion does not.
 */
function refuseRewrite(
  state: ChatState,
  caller: Readonly<Account>,
  conversation: Readonly<Conversation>,
  newKind: 'edited' | 'deleted',
): Decision<never> | null {
  const isEdit = newKind === 'edited';
  if (conversation.kind === 'pair') {
    const readers = isThirdAuthor(state, conversation, caller.index)
      ? [conversation.first, conversation.second]
      : [otherSide(conversation, caller.index)];
    const blocker = readers.find(({ account }) => isBlocked(state, account, caller.index));
    return isEdit && blocker !== undefined ? refuse('blocked-by', blocker.name) : null;
  }

  if (memberOf(conversation, caller.index) === null) return refuse('not-a-member', conversation.name);
  return isEdit ? refusePosting(conversation, caller) : null;
}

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
  if (person === undefined) return refuse('no-person', name);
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
