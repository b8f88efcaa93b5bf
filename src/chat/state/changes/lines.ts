/*
 * The functions that add, edit and remove lines, which are the messages and events of a conversation. Lines
 * of both kinds have a `MessageId`, and are stored in `state.messages`. A *fact* is a record's contribution
 * to the state's hash, with its size. Each change removes the old fact from the hash, and adds the new one.
 *
 * The functions also keep two sets of counters. A direct message is `waiting` (in a mailbox) until its
 * recipient has received it. The sender's quota limits such messages, and calls them "unread". Every other
 * line counts as history, which the retention limits apply to. Waiting messages are counted from the ID
 * `people.countedFrom` on, and not at all while that is 0.
 */

import { HOUR_MS } from '../../../base/units.ts';
import { Hour, countAsHistory, uncountAsHistory } from '../conversation-tables.ts';
import {
  conversationFact,
  dropNotificationLevel,
  otherSide,
  type Conversation,
  isAbandoned,
} from '../conversation.ts';
import { textInPlace, type TextInPlace } from '../../bytes/byte-writer.ts';
import { dropMetadata, dropPin, pinsOf } from '../message-metadata.ts';
import { shareOfNewLine } from '../settings-and-hooks.ts';
import type { Share } from '../shares.ts';
import { markStale } from '../stale-lines.ts';
import { isProtected, linesPinnedWith, protectedLines } from '../pinned-lines.ts';
import {
  NO_MESSAGE,
  accountIndex,
  conversationIndex,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../../ids.ts';
import { indexAbove } from '../containers/message-lists.ts';
import type { ChatState } from '../chat-state.ts';
import type { LineHead, LineKind } from '../messages/message-codec.ts';
import { clampTime } from '../clamp-time.ts';
import { MAX_LEAD_MS, MAX_SETBACKS, neededSetbacks } from '../time-runs.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { refusesWhenFull } from '../when-full.ts';

/**
 * The header of the line that `addLine` is storing. One object is reused for all lines, because it is written
 * out immediately.
 */
const head: { -readonly [Key in keyof LineHead]: LineHead[Key] } = {
  kind: 'text',
  conversation: conversationIndex(0),
  sender: accountIndex(0),
  about: NO_MESSAGE,
  flags: 0,
  share: accountIndex(0),
};

/** A line as it is about to be added to a conversation. */
export interface NewLine {
  readonly kind: LineKind;
  readonly sender: AccountIndex;
  /** The sender's name. */
  readonly from: string;
  /** The message that it replies to, edits or deletes, if any. */
  readonly about: MessageIdOrNone;
  readonly text: string | TextInPlace;
  /** Bits of `FLAG`. */
  readonly flags?: number;
  /**
   * Whose share of the history it counts against when space runs out. The default follows from the sender.
   */
  readonly share?: Share;
}

/**
 * The time of a new line. It is cluster time (`atMs`) converted to wall-clock time by `offsetMs`. It is later
 * than the conversation's previous line, unless a wrong clock dated that line.
 * @param index undefined if the conversation does not exist yet.
 */
export function timeOfLine(
  state: ChatState,
  index: ConversationIndex | undefined,
  offsetMs = state.conversations.offsetMs,
): number {
  const nowMs = Math.max(state.atMs + offsetMs, 0);
  const latestMs = index === undefined ? 0 : state.conversations.lines.latestMs(index);

  const isCorrected = latestMs > nowMs + MAX_LEAD_MS && state.rules >= VERSION_WITH.correctedClocks;
  const isSetback = isCorrected && index !== undefined && neededSetbacks(state, index).length < MAX_SETBACKS;
  return clampTime(state, isSetback ? nowMs : Math.max(nowMs, latestMs + 1));
}

/**
 * Adds a line, and returns its ID, or null if there is no such conversation. A `waiting` line has not reached
 * its recipient yet.
 */
export function addLine(
  state: ChatState,
  index: ConversationIndex,
  { kind, sender, from, about, text, flags = 0, share }: NewLine,
  status: 'waiting' | 'received' = 'received',
): MessageId | null {
  const { conversations, messages } = state;
  const { lines } = conversations;
  if (!lines.isOpen(index)) return null;

  const id = state.nextMessage;
  const latestMs = lines.latestMs(index);
  const wallTimeMs = timeOfLine(state, index);
  if (wallTimeMs < latestMs) recordSetback(state, index, id);

  head.kind = kind;
  head.conversation = index;
  head.sender = sender;
  head.about = about;
  head.flags = flags;
  head.share = share ?? shareOfNewLine(state, sender);
  state.hash.add(messages.appendLine(head, from, wallTimeMs, textInPlace(text), status));

  if (status === 'received') countAsHistory(state, index, head.share, id);
  lines.add(index, id, wallTimeMs);
  state.replies.set(id, head);
  recordHour(state, id);

  const { historyLines } = conversations.limits;
  // Removing up to two lines for each new one lets an overlong conversation shrink.
  if (lines.size(index) > historyLines) trimToLineLimit(state, index, historyLines, 2);
  return id;
}

/**
 * Shortens a conversation to `limit` lines, by removing at most `max` of its oldest. It stops at a line that
 * is still waiting. Pinned lines stay, and do not count. Returns `longer` if there are more lines to remove.
 */
export function trimToLineLimit(
  state: ChatState,
  index: ConversationIndex,
  limit: number,
  max: number,
): 'longer' | 'short-enough' {
  const { lines } = state.conversations;
  // Checked first, because finding the protected lines may need the disk.
  if (lines.size(index) <= limit || refusesWhenFull(state)) return 'short-enough';

  const pinned = protectedLines(state, index);
  for (let dropped = 0; lines.size(index) > limit + pinned.length; dropped++) {
    const ids = lines.of(index);
    // Among the oldest `pinned.length + 1` lines, at least one is not pinned.
    const first =
      pinned.length === 0 ? ids.first : ids.after(0, pinned.length + 1).find((id) => !pinned.includes(id));

    if (first === undefined || state.messages.isWaiting(first)) return 'short-enough';
    if (dropped === max) return 'longer';
    dropLine(state, first);
  }
  return 'short-enough';
}

/** The kind of a message after an edit. A notice stays a notice, so that no bot replies to it. */
export type Rewritten = 'edited' | 'deleted' | 'notice';

/** Replaces the text of a stored line after an edit or a deletion. */
export function rewrite(
  state: ChatState,
  { message, newKind, text }: { message: MessageId; newKind: Rewritten; text: string },
): void {
  const line = state.messages.line(message);
  const oldFact = state.messages.factOf(message);
  if (line === undefined || oldFact === undefined) return;

  // The line's size changes, so it leaves its counters before the change, and enters them again afterwards.
  const isHistory = !state.messages.isWaiting(message);
  if (isHistory) uncountAsHistory(state, line.conversation, line.share, message);
  else uncountAsUnread(state, message);
  state.hash.remove(oldFact);
  const rewritten = { ...line, kind: newKind };
  state.hash.add(state.messages.rewrite(rewritten, textInPlace(text)));
  state.replies.set(message, rewritten);
  if (isHistory) countAsHistory(state, line.conversation, line.share, message);
  else countAsUnread(state, message);

  if (newKind === 'deleted') dropMetadata(state, message);

  // Views compare this count, to notice that what they have cached about the conversation is outdated.
  const { rewrites } = state.conversations;
  rewrites.set(line.conversation, (rewrites.get(line.conversation) ?? 0) + 1);
}

/** Erases the texts of messages whose lines cannot be removed yet. No line reports that. */
export function eraseTexts(state: ChatState, { messages }: { messages: readonly MessageId[] }): void {
  for (const message of messages) {
    rewrite(state, { message, newKind: 'deleted', text: '' });
    markStale(state, message, state.messages.lineHead(message));
  }
}

/** Removes lines that are not waiting, and leaves no deletion marker. */
export function dropLines(state: ChatState, { messages }: { messages: readonly MessageId[] }): void {
  for (const id of messages) dropLine(state, id);
}

/**
 * Whether the line is due for removal: retention has already removed its share's history up to this ID, and
 * no pin protects it. Such a line still exists only because it was waiting or pinned at the time.
 */
export const isExpired = (state: ChatState, id: MessageId, { conversation, share }: LineHead): boolean =>
  id <= state.conversations.trimmedToOf(share) && !isProtected(state, conversation, id);

/** Removes those of these lines that have expired and are not waiting. Call it after they have lost a pin. */
export function dropExpired(state: ChatState, ids: readonly MessageId[]): void {
  for (const id of ids) {
    const line = state.messages.lineHead(id);
    if (line !== undefined && !state.messages.isWaiting(id) && isExpired(state, id, line))
      dropLine(state, id);
  }
}

/**
 * Removes a line. A message with several files has one line for each, and a pin on any of them protects all.
 * Removing one of its lines can end that protection for the others, which are then removed too if they have
 * expired.
 */
export function dropLine(state: ChatState, id: MessageId): void {
  const line = state.messages.lineHead(id);
  if (line === undefined || !isProtected(state, line.conversation, id)) return removeLine(state, id, line);

  // The line is protected by a pin, so the cached list of protected lines becomes wrong.
  const parts = linesPinnedWith(state, id);
  state.conversations.protectedByPins.delete(pinsOf(state, line.conversation));
  removeLine(state, id, line);
  dropExpired(state, parts);
}

/** Removes one line. A conversation is removed with its last line, except for a room that has members. */
function removeLine(state: ChatState, id: MessageId, line: LineHead | undefined): void {
  markStale(state, id, line);

  const index = line?.conversation;
  if (line !== undefined && !state.messages.isWaiting(id))
    uncountAsHistory(state, line.conversation, line.share, id);
  if (index !== undefined) {
    dropMetadata(state, id);
    dropPin(state, index, id);
  }

  const fact = state.messages.remove(id);
  if (fact !== undefined) state.hash.remove(fact);
  if (line !== undefined) state.replies.remove(id, line);

  const { lines, table } = state.conversations;
  const conversation = index === undefined ? undefined : table.get(index);
  if (conversation === undefined) return;

  // Remove it from its conversation.
  const wasLast = lines.of(conversation.index).last === id;
  lines.remove(conversation.index, id);
  if (wasLast) lines.setLatest(conversation.index, latestTimeOf(state, conversation.index));

  if (lines.size(conversation.index) > 0) return;
  if (conversation.kind === 'pair' || conversation.members === 0) removeConversation(state, conversation);
}

/** The time of a conversation's last line; 0 if it has none. */
function latestTimeOf({ conversations, messages }: ChatState, index: ConversationIndex): number {
  const { last } = conversations.lines.of(index);
  return last === undefined ? 0 : (messages.line(last)?.wallTimeMs ?? 0);
}

/**
 * Removes the conversation's record and index entries and, for a direct conversation (`pair`), both sides'
 * notification levels.
 */
function removeConversation(state: ChatState, conversation: Readonly<Conversation>): void {
  const { conversations, hash } = state;

  // An ended or abandoned conversation has left the indexes already, and another may have its name by now.
  const position = conversations.ended.indexOf(conversation.index);
  if (position !== -1) conversations.ended = conversations.ended.toSpliced(position, 1);
  else if (!isAbandoned(conversation)) conversations.unindex(conversation);

  hash.remove(conversationFact(conversation));
  if (conversation.kind === 'pair')
    for (const { account } of [conversation.first, conversation.second])
      dropNotificationLevel(state, conversation.index, account);

  conversations.table.remove(conversation.index);
  conversations.rewrites.delete(conversation.index);
  conversations.lines.close(conversation.index);
}

/**
 * Ends a conversation that nobody can read any more. Its lines are removed step by step (`retention.ts`), and
 * then the conversation itself.
 */
export function endConversation(state: ChatState, index: ConversationIndex): void {
  const { conversations } = state;
  const conversation = conversations.table.get(index);
  if (conversation === undefined || conversations.ended.includes(index)) return;

  if (conversations.lines.size(index) === 0) {
    removeConversation(state, conversation);
    return;
  }

  if (isAbandoned(conversation))
    alterConversation(state, index, (it) => Object.assign(it, { abandonedMs: 0 }));
  else conversations.unindex(conversation);

  const { ended } = conversations;
  const sortedPosition = indexAbove(ended, 0, ended.length, index);
  conversations.ended = ended.toSpliced(sortedPosition, 0, index);

  // Clears the origin, or a restore would mistake the room for one that is still being imported.
  if (conversation.origin !== '')
    alterConversation(state, index, (it) => {
      it.origin = '';
    });
}

/** Runs `alter` on a writable copy of the conversation, and updates the state's hash. */
export function alterConversation(
  state: ChatState,
  index: ConversationIndex,
  alter: (conversation: Conversation) => void,
): void {
  const conversation = state.conversations.table.write(index);
  if (conversation === undefined) return;
  state.hash.remove(conversationFact(conversation));
  alter(conversation);
  state.conversations.indexOwner(conversation);
  state.hash.add(conversationFact(conversation));
}

/** Records that this line is dated before the one that it follows. */
function recordSetback(state: ChatState, index: ConversationIndex, id: MessageId): void {
  alterConversation(state, index, (it) => {
    it.setbacks = [...neededSetbacks(state, index), id];
  });
}

/** Records the first message of the current hour, so that retention can convert days to message IDs. */
export function recordHour({ conversations, hash, atMs }: ChatState, first: MessageId): void {
  const hour = Math.floor(atMs / HOUR_MS);
  const last = conversations.hours.at(-1);
  if (last !== undefined && last.hour >= hour) return;

  const entry = { hour, first: messageId(first) };
  conversations.hours = [...conversations.hours, entry];
  hash.add(Hour.fact(entry));
}

/** Counts a waiting message against its sender's quota. */
export const countAsUnread = (state: ChatState, id: MessageId): void => updateUnreadCount(state, id, 'begin');

/** Like `countAsUnread`, for the message that was just stored, whose fields the caller already has. */
export function countLatestAsUnread(
  { people, messages }: ChatState,
  sender: AccountIndex,
  recipient: AccountIndex,
  conversation: ConversationIndex,
): void {
  if (people.countedFrom === NO_MESSAGE) return;
  people.unreadBySender.begin(sender, recipient, conversation, messages.latestBytes);
}

/** Stops counting a message against its sender's quota, because this recipient is receiving it. */
export function uncountOnReceipt(
  { people }: ChatState,
  recipient: AccountIndex,
  id: MessageId,
  { sender, conversation }: LineHead,
  bytes: number,
): void {
  if (people.countedFrom === NO_MESSAGE || id < people.countedFrom) return;
  people.unreadBySender.end(sender, recipient, conversation, bytes);
}

/**
 * Stops counting a message against its sender's quota. Call this before the message is changed or removed.
 */
export const uncountAsUnread = (state: ChatState, id: MessageId): void => updateUnreadCount(state, id, 'end');

function updateUnreadCount(
  { people, messages, conversations }: ChatState,
  id: MessageId,
  step: 'begin' | 'end',
): void {
  if (people.countedFrom === NO_MESSAGE || id < people.countedFrom) return;

  const head = messages.lineHead(id);
  const pair = head === undefined ? undefined : conversations.table.get(head.conversation);
  if (head === undefined || pair?.kind !== 'pair') return;

  const { account: recipient } = otherSide(pair, head.sender);
  people.unreadBySender[step](head.sender, recipient, head.conversation, messages.factOf(id)?.bytes ?? 0);
}
