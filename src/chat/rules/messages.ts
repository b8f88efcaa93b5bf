/*
 * Rules that several message commands share: adding a line (a message or event) to a conversation, editing or
 * deleting a message ("rewriting" it), and blocking users. A conversation is a room or a `pair`, the direct
 * messages of two users. A device is a client that receives all its account's conversations.
 */

import { indexAbove } from '../state/containers/message-lists.ts';
import { blocksOf, isBlocked, memberOf, otherSide, type Block } from '../state/conversation.ts';
import { timeOfLine, type NewLine } from '../state/changes/lines.ts';
import type { ChatState } from '../state/chat-state.ts';
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { done, isRefusal, refuse, type Decision } from './command.ts';
import { refuseIfFull } from './limits.ts';
import { latestLineMs, refuseHookBot, roomLine, roomToWriteIn, refusePosting } from './rooms.ts';
import { messageId, type MessageId } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { VERSION_WITH_COMMENTS } from '../newest-version.ts';
import { mayReadBeforeVersion4 } from './older-rules.ts';

/**
 * Adds a line to a room, or to a direct conversation, where only devices receive it. `to` is `#room`, or the
 * name or ID of an account. Every client shows a line of the kind `room` as the sender's name followed by the
 * text.
 */
export function addLineTo<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  to: string,
  { kind, text }: Pick<NewLine, 'kind' | 'text'>,
  action: Action,
): Decision<Action> {
  const { nextMessage: id, conversations } = state;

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

  const pair = conversations.pairOf(caller.index, person.index);
  const wallTimeMs = timeOfLine(state, pair === undefined ? 0 : conversations.lines.latestMs(pair));
  return done(action, { subject: person.name, id, wallTimeMs }, [
    {
      kind: 'sendToDevices',
      to: person.index,
      line: { kind, sender: caller.index, from: caller.name, about: 0, text },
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

/** Edits or deletes the text of one of the caller's own messages. */
export function rewrite<const Action extends string>(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
  { action, newKind, announcement, text }: Rewrite<Action>,
  canSee = seesByEarlierRules,
): Decision<Action> {
  const noMessage = refuse('no-message', `${id}`);
  const original = state.messages.line(id);
  const conversation =
    original === undefined ? undefined : state.conversations.table.get(original.conversation);
  const isRoomGone = conversation?.kind === 'room' && conversation.members === 0;
  if (original === undefined || conversation === undefined || isRoomGone) return noMessage;
  // To an account that may not read it, the message does not exist.
  if (original.sender !== caller.index)
    return canSee(state, caller, id) ? refuse('not-your-message', `${id}`) : noMessage;
  const isNotice = original.kind === 'notice';
  if (original.kind !== 'text' && original.kind !== 'edited' && !isNotice) return noMessage;
  const line = { kind: announcement, sender: caller.index, from: caller.name, about: id, text: '' };
  const changes: Change[] = [
    { kind: 'rewrite', message: id, newKind: isNotice && newKind === 'edited' ? 'notice' : newKind, text },
  ];
  if (conversation.kind === 'pair') {
    const other = otherSide(conversation, caller.index);
    if (newKind === 'edited' && isBlocked(state, other.account, caller.index))
      return refuse('blocked-by', other.name);
    changes.push({ kind: 'sendToDevices', to: other.account, line });
    if (newKind === 'deleted') changes.push({ kind: 'removeFromMailbox', from: other.account, message: id });
  } else {
    if (memberOf(conversation, caller.index) === null) return refuse('not-a-member', conversation.name);
    const refusal = newKind === 'edited' ? refusePosting(conversation, caller) : null;
    if (refusal !== null) return refusal;
    changes.push({ kind: 'addRoomLine', room: conversation.index, line });
  }
  const wallTimeMs = timeOfLine(state, state.conversations.lines.latestMs(conversation.index));
  return done(action, { subject: `${id}`, id: messageId(state.nextMessage), wallTimeMs }, changes);
}

/**
 * Blocks or unblocks a person. A block covers the message IDs above `after` and up to `upTo`, which is null
 * while it is active.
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
  const lastMessage = state.messages.length;
  const limit = state.conversations.limits.blocked;
  const oldBlocks = blocksOf(state, caller.index).map((it): Block => {
    // A deleted account has no name by which it could be unblocked.
    const isOfDeletedAccount = it.upTo === null && state.accounts.get(it.blocked) === undefined;
    return isOfDeletedAccount ? { ...it, upTo: lastMessage } : it;
  });
  const active = oldBlocks.filter(({ upTo }) => upTo === null);
  const isAlreadyBlocked = active.some(({ blocked }) => blocked === person.index);
  if (action === 'blocked' && !isAlreadyBlocked && active.length >= limit)
    return refuse('too-many-blocked', person.name, limit);
  let updated: readonly Block[] = oldBlocks;
  if (action === 'unblocked')
    updated = oldBlocks.map((it) =>
      it.blocked === person.index && it.upTo === null ? { ...it, upTo: lastMessage } : it,
    );
  else if (!isAlreadyBlocked)
    updated = [...oldBlocks, { blocked: person.index, after: lastMessage, upTo: null }];
  // From version 6 on, ended blocks are not dropped to stay within the limit. A new block is refused instead.
  const keepsEndedBlocks = state.rules >= VERSION_WITH_COMMENTS;
  const blocks = pruneBlocks(state, updated, keepsEndedBlocks ? Infinity : limit);
  if (keepsEndedBlocks && updated.length > oldBlocks.length && blocks.length > limit) {
    const max = TOTAL_BLOCKS_FACTOR * limit;
    const refusal = blocks.length > max ? refuse('too-many-blocks', '', max) : refuseIfFull(state);
    if (refusal !== null) return refusal;
  }
  return done(action, { subject: person.name }, [{ kind: 'setBlocks', account: caller.index, blocks }]);
}

/**
 * From version 6 of the rules on, a block is kept while it hides a message. Active and ended blocks together
 * are limited to this multiple of the limit for active ones.
 */
const TOTAL_BLOCKS_FACTOR = 10;

/**
 * Drops blocks that no longer matter. Keeps the active ones, and the newest ended ones that still hide stored
 * messages.
 */
function pruneBlocks(state: ChatState, blocks: readonly Block[], limit: number): readonly Block[] {
  const { trimmedTo } = state.conversations;
  let pinned: readonly MessageId[] | undefined;
  const needed = blocks.filter(({ after, upTo }) => {
    if (upTo === null) return true;
    // No message was written while this block was active.
    if (upTo <= after) return false;
    if (upTo > trimmedTo) return true;
    // The block's range was trimmed from history, so only a pinned message can still be in it. Check whether
    // the first pin above `after` is within the range.
    pinned ??= pinsBeforeHistory(state);
    return (pinned[indexAbove(pinned, 0, pinned.length, after)] ?? Infinity) <= upTo;
  });

  // Too many are left, so keep only the newest `limit` of the ended ones.
  if (needed.length <= limit) return needed;
  const newestEnded = new Set(needed.filter(({ upTo }) => upTo !== null).slice(-limit));
  return needed.filter((it) => it.upTo === null || newestEnded.has(it));
}

/** Returns the pinned messages that are older than the remaining history, in ascending order. */
function pinsBeforeHistory({ pins, conversations }: ChatState): readonly MessageId[] {
  const ids: MessageId[] = [];
  for (const { messages } of pins.values())
    ids.push(...messages.filter((id) => id <= conversations.trimmedTo));
  return ids.sort((a, b) => a - b);
}
