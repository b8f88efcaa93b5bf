/*
 * The functions that store and remove history that is imported from another chat's export, and that find
 * where an interrupted import resumes. A "line" is a message or event in a conversation. An import identifies
 * lines by their times, which strictly increase among a conversation's imported lines. Its `shownFrom` is
 * the first ID after its imported lines.
 *
 * An export knows no IDs of this chat, so a reply names its parent by the parent's time (`answersMs`). The
 * stored line names it by its ID (`about`).
 */

import { textInPlace, type TextInPlace } from '../../bytes/byte-writer.ts';
import {
  NO_MESSAGE,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../../ids.ts';
import type { ChatState } from '../chat-state.ts';
import {
  addLine,
  alterConversation,
  dropLine,
  endConversation,
  recordHour,
  trimToLineLimit,
} from './lines.ts';
import { setMembership, storeMembership } from './conversations.ts';
import { countAsHistory } from '../conversation-tables.ts';
import { memberOf, type Side } from '../conversation.ts';
import {
  MAX_PINS,
  MessageMetadata,
  pinsOf,
  setMetadata,
  setPins,
  type Reaction,
  type StoredFile,
} from '../message-metadata.ts';
import { FLAG, type LineKind } from '../messages/message-codec.ts';
import { markDevicesDirty } from '../presence.ts';
import { unpin } from '../retention.ts';
import { markStale } from '../stale-lines.ts';
import { firstLineSince } from '../time-runs.ts';

/** The `answersMs` of a line that has no parent. */
const NOT_A_REPLY = 0;

/** A line from an export, with its reactions, file and pin. */
export interface ImportedLine {
  readonly kind: Extract<LineKind, 'text' | 'edited' | 'notice'>;
  /** 0: the author has no account here. */
  readonly sender: AccountIndex;
  readonly from: string;
  /** Must be later than the time of the previous line. */
  readonly wallTimeMs: number;
  /** The time of the line that this one replies to, or `NOT_A_REPLY`. */
  readonly answersMs: number;
  readonly text: string | TextInPlace;
  readonly reactions: readonly Reaction[];
  readonly file: StoredFile | null;
  readonly isPinned: boolean;
  readonly isComment: boolean;
}

/**
 * The flags of an imported line. A comment is a reply that is shown only in its thread. That needs a stored
 * parent, and only rooms support it.
 */
function flagsOf(
  state: ChatState,
  index: ConversationIndex,
  parent: MessageIdOrNone,
  isComment: boolean,
): number {
  const staysInThread =
    isComment && parent !== NO_MESSAGE && state.conversations.table.get(index)?.kind === 'room';
  return staysInThread ? FLAG.thread : 0;
}

/** Stores the reactions and the file of an imported line, if it has any. */
function importMetadata(state: ChatState, id: MessageId, line: ImportedLine): void {
  const { file } = line;
  const reactions = line.reactions.filter(({ by }) => by.length > 0);
  if (reactions.length === 0 && file === null) return;

  setMetadata(state, { metadata: { ...MessageMetadata.create({ message: id }), reactions, file } });
}

/**
 * Appends imported lines with their original times. Nobody is notified, and a read mark at the end of the
 * conversation stays at the end.
 */
export function importLines(
  state: ChatState,
  { conversation, lines: imported }: { conversation: ConversationIndex; lines: readonly ImportedLine[] },
): void {
  const { conversations, messages, hash } = state;
  const { lines, limits } = conversations;
  if (!lines.isOpen(conversation) || imported.length === 0) return;

  /** Lines of this command, by their times. */
  const idsByTime = new Map<number, MessageId>();

  /** Returns `NO_MESSAGE` also if the parent is not stored. */
  const parentOf = ({ answersMs }: ImportedLine): MessageIdOrNone => {
    if (answersMs === NOT_A_REPLY) return NO_MESSAGE;
    // The parent is in this command, or an earlier command has stored it.
    return idsByTime.get(answersMs) ?? lineAt(state, conversation, answersMs);
  };

  const first = state.nextMessage;
  const lastBeforeImport = lines.lastId(conversation);
  const pinned = [...pinsOf(state, conversation)];

  for (const line of imported) {
    const { kind, sender, from, wallTimeMs, text } = line;
    const id = state.nextMessage;
    const about = parentOf(line);
    const flags = flagsOf(state, conversation, about, line.isComment);

    // `addLine` would give the line the current time, so it is stored here.
    const head = { kind, conversation, sender, about, flags, share: sender };
    hash.add(messages.appendLine(head, from, wallTimeMs, textInPlace(text), 'received'));
    countAsHistory(state, conversation, sender, id);
    lines.add(conversation, id, wallTimeMs);
    state.replies.set(id, head);
    // The line is never pushed, so a device that has loaded this conversation lacks it.
    markStale(state, id, head);

    idsByTime.set(wallTimeMs, id);
    importMetadata(state, id, line);
    if (line.isPinned) pinned.push(id);
  }

  // For retention, the lines' age counts from now, whatever their original times are.
  recordHour(state, first);

  if (pinned.length > 0) setPins(state, { conversation, messages: pinned });
  // Keep only the newest `MAX_PINS` pins. Pins never expire, and each one makes every later line of the
  // conversation slower to add.
  for (const id of pinned.slice(0, -MAX_PINS)) unpin(state, { conversation, message: id });

  // If the conversation is over its line limit, remove up to two old lines for each imported one, as
  // `addLine` does. One makes room for the new line, and the other lets a conversation shrink that was too
  // long before.
  trimToLineLimit(state, conversation, limits.historyLines, 2 * imported.length);

  skipImportedLines(state, conversation, lastBeforeImport, messageId(state.messages.length));
}

/**
 * Appends imported lines after those that users wrote in this chat, as new unread lines with the current
 * time. The conversation's `lateMs` records the original time of the last one.
 */
export function appendLateLines(
  state: ChatState,
  { conversation: index, lines }: { conversation: ConversationIndex; lines: readonly ImportedLine[] },
): void {
  const { importedMs } = importedEnd(state, index);
  /** Lines of this command, by their original times. */
  const idsByTime = new Map<number, MessageId>();

  // Only the lines up to `importedMs` have kept their original times, by which they can be found. A late
  // line has lost its time, so only replies in the same command find it.
  const parentOf = ({ answersMs }: ImportedLine): MessageIdOrNone => {
    const repliesToEarlierImport = answersMs > 0 && answersMs <= importedMs;
    if (repliesToEarlierImport) return lineAt(state, index, answersMs);
    return idsByTime.get(answersMs) ?? NO_MESSAGE;
  };

  for (const line of lines) {
    const { kind, sender, from, text } = line;
    const about = parentOf(line);
    const flags = flagsOf(state, index, about, line.isComment);
    const id = addLine(state, index, { kind, sender, from, about, text, flags });
    if (id === null) return;

    idsByTime.set(line.wallTimeMs, id);
    importMetadata(state, id, line);
  }

  alterConversation(state, index, (it) => {
    it.lateMs = lines.at(-1)?.wallTimeMs ?? it.lateMs;
  });

  // Unlike other imported lines, these are pushed to the readers.
  const conversation = state.conversations.table.get(index);
  if (conversation?.kind === 'room') state.roomsWithNewLines.add(index);
  else if (conversation !== undefined)
    for (const { account } of [conversation.first, conversation.second]) markDevicesDirty(state, account);
}

/** Removes the account from the room, and prompts its devices to reload their rooms. */
export function revokeMembership(
  state: ChatState,
  { room, account }: { room: ConversationIndex; account: AccountIndex },
): void {
  setMembership(state, { room, account, membership: null });
  state.pendingChanges.listChanged(account);
}

/** The kinds of line that record events, as opposed to messages. */
const EVENT_KINDS: ReadonlySet<LineKind> = new Set(['joined', 'left', 'topic', 'owner', 'room']);
/** With more lines than this after an import, the conversation counts as being in use, whatever they are. */
const MAX_EVENTS = 256;

/** The point at which an import resumes in a conversation that it created. */
export interface ImportedEnd {
  /** The time of the last imported line; 0: none is stored any more. */
  readonly importedMs: number;
  /**
   * The time of the last line. It equals `importedMs` unless a user has written in this chat since. Events
   * such as joins do not count.
   */
  readonly lastMs: number;
  /** The event lines that were ignored for `lastMs`. */
  readonly eventLines: readonly MessageId[];
}

/** Finds the last imported line of a conversation, and whether users have written since. */
export function importedEnd({ conversations, messages }: ChatState, index: ConversationIndex): ImportedEnd {
  const { shownFrom = NO_MESSAGE } = conversations.table.get(index) ?? {};
  const lines = conversations.lines.of(index);
  const [last] = lines.before(shownFrom, 1);
  const importedMs = last === undefined ? 0 : (messages.line(last)?.wallTimeMs ?? 0);

  // Look at the lines from `shownFrom` on. Taking one more than `MAX_EVENTS` shows whether there are too
  // many.
  const linesAfter = lines.after(shownFrom - 1, MAX_EVENTS + 1);
  const hasOnlyEvents =
    linesAfter.length <= MAX_EVENTS &&
    linesAfter.every((id) => EVENT_KINDS.has(messages.lineHead(id)?.kind ?? 'text'));

  return hasOnlyEvents
    ? { importedMs, lastMs: importedMs, eventLines: linesAfter }
    : { importedMs, lastMs: conversations.lines.latestMs(index), eventLines: [] };
}

/**
 * Removes an imported conversation. A room ends at once. A direct conversation loses up to `max` lines per
 * call, and ends with its last line.
 */
export function removeImported(
  state: ChatState,
  { conversation: index, max }: { conversation: ConversationIndex; max: number },
): void {
  const conversation = state.conversations.table.get(index);

  if (conversation?.kind === 'pair') {
    for (const id of state.conversations.lines.of(index).after(0, max)) dropLine(state, id);
    for (const { account } of [conversation.first, conversation.second])
      state.pendingChanges.listChanged(account);
    return;
  }

  // Losing its last member may only abandon the room, and one whose import is incomplete has no members.
  const accounts = [...(conversation?.memberships.keys() ?? [])];
  for (const account of accounts) revokeMembership(state, { room: index, account });
  endConversation(state, index);
}

/** The line that was written at this time, if there is one. */
function lineAt(state: ChatState, index: ConversationIndex, wallTimeMs: number): MessageIdOrNone {
  const id = firstLineSince(state, index, wallTimeMs);
  return state.messages.line(messageId(id))?.wallTimeMs === wallTimeMs ? messageId(id) : NO_MESSAGE;
}

/** Makes devices start after the imported lines. Read marks that were at the old end move to the new end. */
function skipImportedLines(
  state: ChatState,
  index: ConversationIndex,
  oldLast: number,
  newLast: MessageId,
): void {
  const moved = (side: Side): Side => (side.readUpTo >= oldLast ? { ...side, readUpTo: newLast } : side);
  alterConversation(state, index, (it) => {
    it.shownFrom = messageId(newLast + 1);
    if (it.kind !== 'pair') return;
    it.first = moved(it.first);
    it.second = moved(it.second);
  });

  // A room has its read marks in its memberships.
  const room = state.conversations.table.write(index);
  if (room?.kind !== 'room') return;
  for (const account of room.memberships.keys()) {
    const membership = memberOf(room, account);
    if (membership === null || membership.readUpTo < oldLast) continue;
    storeMembership(state, room, account, { ...membership, readUpTo: newLast });
  }
}
