/*
 * Finds all messages and events ("lines") of one account, or from before a time, for an operator who purges
 * them. Operators are not bound by an account's rights, so this reads the store directly.
 */

import type { Pausing } from '../../base/cold-store.ts';
import {
  NO_MESSAGE,
  accountIndex,
  conversationIndex,
  messageId,
  type ConversationIndex,
  type MessageId,
  type AccountIndex,
} from '../ids.ts';
import { Turn, budgets } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { MailboxEntry } from '../state/changes/mailbox.ts';
import { isPinned } from '../state/message-metadata.ts';
import { isText, type LineHead } from '../state/messages/message-codec.ts';
// oxlint-disable-next-line no-restricted-imports -- only operators read these views
import { findAccount, nameKey } from '../state/people.ts';
import { refused, type Refused } from '../state/result.ts';
import { isoTime } from '../text/search-terms.ts';
import { formerNameIn } from '../text/former-author.ts';
import { isAuthoredBy } from './visibility.ts';
import { runsOf } from '../state/time-runs.ts';
import { hasReactionBy, isStoredBy } from '../rules/full-purges.ts';

interface Counts {
  /** How many of the lines are texts, rather than events or deleted messages. */
  texts: number;
  /** How many of those texts have a file, are pinned, or are undelivered. */
  files: number;
  pinned: number;
  undelivered: number;
}

const noCounts = (): Counts => ({ texts: 0, files: 0, pinned: 0, undelivered: 0 });

/** The matching lines of one conversation. */
export interface AuthoredLines extends Readonly<Counts> {
  readonly conversation: ConversationIndex;
  /** The undelivered lines, in ascending order. */
  readonly waiting: readonly MessageId[];
  readonly received: readonly MessageId[];
  /** Messages from before conversations existed. They have an entry of their own, with conversation 0. */
  readonly mail?: readonly MailboxEntry[];
  /**
   * The size in kilobytes of each message that is larger than 1 kB. It tells how much work a removal is,
   * because removing a message reads all of it.
   */
  readonly kilobytes?: ReadonlyMap<MessageId, number>;
}

/** Selects the lines of one account, or everybody's lines in a conversation or from before a time. */
export type WrittenQuery =
  | {
      /** The name or ID of an account. */
      readonly name: string;
      /** Limits the search to this room. Empty for all conversations. */
      readonly room: string;
      /** Limits the search to the lines from this time on. 0 for all times. */
      readonly sinceMs: number;
    }
  /** For a full purge: the lines that this account has stored, or has reacted to. */
  | { readonly storedBy: AccountIndex; readonly sinceMs: number; readonly withoutReactions?: true }
  | { readonly conversation: ConversationIndex }
  | { readonly beforeMs: number };

/** Whether a line is wanted. `stop` means that neither it nor a later line of its conversation is. */
type LineFilter = (id: MessageId, head: LineHead) => boolean | 'stop';

export function totalOf(found: readonly AuthoredLines[]): Counts {
  const total = noCounts();
  for (const lines of found)
    for (const key of Object.keys(total) as (keyof Counts)[]) total[key] += lines[key];
  return total;
}

/**
 * Finds the lines that an account wrote, even in rooms that it has left. There is no index for this, so it
 * scans all lines of the room or of the chat. With `beforeMs`, it finds everybody's older lines.
 */
export function* writtenBy(state: ChatState, query: WrittenQuery): Pausing<readonly AuthoredLines[]> {
  const timeOf = (id: MessageId): number => state.messages.get(id)?.wallTimeMs ?? Infinity;

  if ('conversation' in query) return yield* findLines(state, query.conversation, () => true);

  if ('beforeMs' in query) {
    const isOld = (id: MessageId): boolean => timeOf(id) < query.beforeMs;
    const lines = yield* findLines(state, null, (id, { conversation }) => {
      if (isOld(id)) return true;
      // Times ascend within a run, so only another run can have further old lines.
      return runsOf(state, conversation).length === 1 ? 'stop' : false;
    });
    const mail = yield* findMail(state, isOld);
    return [...lines, ...mail];
  }

  const isRecent = (id: MessageId): boolean => query.sinceMs === 0 || timeOf(id) >= query.sinceMs;
  if ('storedBy' in query) {
    const { storedBy, withoutReactions = false } = query;
    const hasReacted = (id: MessageId): boolean =>
      !withoutReactions && hasReactionBy(state.messageMetadata.get(id)?.reactions ?? [], storedBy);
    return yield* findLines(
      state,
      null,
      (id, head) => (isStoredBy(head, storedBy) || hasReacted(id)) && isRecent(id),
    );
  }

  const { name, room } = query;
  const author = findAccount(state, name)?.index;
  const roomIndex = room === '' ? null : state.conversations.findRoom(room);
  if (author === undefined || roomIndex === undefined) return [];

  return yield* findLines(state, roomIndex, (id, head) => isAuthoredBy(head, author) && isRecent(id));
}

/** An account that has a certain name, or had it. */
export interface Author {
  readonly account: AccountIndex;
  readonly name: string;
  readonly isDeleted: boolean;
  /** How many stored lines it has sent, and the time of the last. */
  readonly lineCount: number;
  readonly lastMs: number;
}

/**
 * The accounts that have this name or had it, newest first. `eve~17` selects the one with that index. Only
 * its lines record the name of a deleted account, so all lines are scanned.
 */
export function* authorsNamed(state: ChatState, typedName: string): Pausing<readonly Author[]> {
  const plainName = formerNameIn(typedName) ?? typedName;
  const current = findAccount(state, plainName);

  const sent = new Map<AccountIndex, { lineCount: number; last: number }>();
  if (current !== undefined) sent.set(current.index, { lineCount: 0, last: NO_MESSAGE });
  yield* findLines(state, null, (id, { sender }) => {
    const isDeleted = sender !== 0 && state.accounts.get(sender) === undefined;
    if (!isDeleted && sender !== current?.index) return false;

    const { lineCount = 0, last = id } = sent.get(sender) ?? {};
    sent.set(sender, { lineCount: lineCount + 1, last: Math.max(last, id) });
    return false;
  });

  const authors: Author[] = [];
  const turn = new Turn();
  for (const [account, { lineCount, last }] of sent) {
    while (turn.isOver()) yield;
    if (typedName !== plainName && typedName !== `${plainName}~${account}`) continue;

    const line = last === NO_MESSAGE ? undefined : state.messages.line(messageId(last));
    const isDeleted = account !== current?.index;
    const name = (isDeleted ? line?.from : current?.name) ?? '';
    if (nameKey(name) === nameKey(current?.name ?? plainName))
      authors.push({ account, name, isDeleted, lineCount, lastMs: line?.wallTimeMs ?? 0 });
  }
  return authors.sort((a, b) => b.account - a.account);
}

const MAX_LISTED_AUTHORS = 10;

/** The refusal of a purge by a name that several accounts have had. It lists them. */
export function refuseSeveralAuthors(authors: readonly Author[]): Refused {
  const choices = authors.slice(0, MAX_LISTED_AUTHORS).map(describeAuthor).join(', ');
  return refused('several-accounts', choices, authors.length);
}

function describeAuthor({ account, name, isDeleted, lineCount, lastMs }: Author): string {
  const lines = lineCount === 1 ? '1 line' : `${lineCount} lines`;
  const until = lineCount === 0 ? '' : ` until ${isoTime(lastMs)}`;
  return `${name}~${account} (${isDeleted ? 'deleted' : 'current'}, ${lines}${until})`;
}

/** Scans one room, or all conversations if `roomIndex` is null. */
function* findLines(
  state: ChatState,
  roomIndex: ConversationIndex | null,
  matches: LineFilter,
): Pausing<readonly AuthoredLines[]> {
  const first = roomIndex ?? 1;
  const last = roomIndex ?? state.conversations.createdCount;
  const written: AuthoredLines[] = [];
  const turn = new Turn();

  for (let index = first; index <= last; index += 1) {
    const found = yield* scanConversation(state, conversationIndex(index), matches, turn);
    while (turn.isOver()) yield;

    const { conversation, waiting, received, counts, kilobytes } = found;
    if (waiting.length + received.length === 0) continue;
    written.push({ conversation, waiting, received, ...counts, ...(kilobytes.size > 0 && { kilobytes }) });
  }

  return written;
}

/** The `AuthoredLines` of a conversation while they are collected. */
interface FoundLines {
  readonly conversation: ConversationIndex;
  readonly waiting: MessageId[];
  readonly received: MessageId[];
  readonly kilobytes: Map<MessageId, number>;
  readonly counts: Counts;
}

/** Collects the matching lines of one conversation, oldest first. It loads them from the disk in batches. */
function* scanConversation(
  state: ChatState,
  conversation: ConversationIndex,
  matches: LineFilter,
  turn: Turn,
): Pausing<FoundLines> {
  const { messages } = state;
  const found: FoundLines = {
    conversation,
    waiting: [],
    received: [],
    kilobytes: new Map(),
    counts: noCounts(),
  };

  let batch = linesAfter(state, conversation, NO_MESSAGE);
  while (batch.length > 0) {
    yield* messages.cold.load(batch);

    for (const id of batch) {
      while (turn.isOver()) yield;
      const head = messages.lineHead(id);
      if (head === undefined) continue;

      const match = matches(id, head);
      if (match === 'stop') return found;
      if (match) addLine(state, found, id, head);
    }

    batch = linesAfter(state, conversation, batch.at(-1) ?? Infinity);
  }

  return found;
}

function addLine(state: ChatState, found: FoundLines, id: MessageId, { kind }: LineHead): void {
  const { messages, messageMetadata } = state;
  const { conversation, counts } = found;

  if (messages.isWaiting(id)) found.waiting.push(id);
  else found.received.push(id);
  recordSize(messages, id, found.kilobytes);

  if (!isText(kind)) return;
  counts.texts += 1;
  if (messageMetadata.get(id)?.file) counts.files += 1;
  if (isPinned(state, conversation, id)) counts.pinned += 1;
  if (messages.isWaiting(id)) counts.undelivered += 1;
}

/** Finds the matching messages from before conversations existed, which are only in mailboxes. */
function* findMail(
  { accounts, conversations, messages, nameList }: ChatState,
  matches: (id: MessageId) => boolean,
): Pausing<readonly AuthoredLines[]> {
  const mail: MailboxEntry[] = [];
  const kilobytes = new Map<MessageId, number>();
  const turn = new Turn();

  for (let account = accountIndex(1); account <= nameList.length; account++) {
    // The mailbox may change during a yield, so each message is looked up after the previous one.
    let after = NO_MESSAGE;
    for (;;) {
      while (turn.isOver()) yield;
      const [message] = accounts.get(account)?.mailbox.after(after, 1) ?? [];

      // From `firstLine` on, messages belong to conversations, where `findLines` finds them.
      if (message === undefined || message >= conversations.firstLine) break;
      yield* messages.cold.load([message]);
      after = message;

      if (!matches(message)) continue;
      mail.push({ account, message });
      recordSize(messages, message, kilobytes);
    }
  }
  if (mail.length === 0) return [];

  const counts = { ...noCounts(), texts: mail.length, undelivered: mail.length };
  return [{ conversation: conversationIndex(0), waiting: [], received: [], mail, kilobytes, ...counts }];
}

/** Adds the message's size to `kilobytes` if it is larger than 1 kB. */
function recordSize(messages: ChatState['messages'], id: MessageId, kilobytes: Map<MessageId, number>): void {
  const { start = 0, end = 0 } = messages.bytesOf(id) ?? {};
  if (end - start > 1_000) kilobytes.set(id, Math.ceil((end - start) / 1_000));
}

const linesAfter = ({ conversations }: ChatState, index: ConversationIndex, after: number) =>
  conversations.lines.of(index).after(after, budgets.batchLines);
