/*
 * Finds all messages and events ("lines") of one account, or from before a time, for an operator who purges
 * them. Operators are not bound by an account's rights, so this reads the store directly.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { accountIndex, conversationIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import { Turn, budgets } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { MailboxEntry } from '../state/changes/mailbox.ts';
import { isPinned } from '../state/message-metadata.ts';
import { isText, type LineHead } from '../state/messages/message-codec.ts';
import { findAccount } from '../state/people.ts';
import { isAuthoredBy } from './visibility.ts';

interface Counts {
  /** How many of the lines are texts, rather than events or deleted messages. The others count such texts. */
  texts: number;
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
  /** The size in kilobytes of each message that has more than one. Removing a message reads all of it. */
  readonly kilobytes?: ReadonlyMap<MessageId, number>;
}

export type WrittenQuery =
  | {
      /** The name or ID of an account. */
      readonly name: string;
      /** Limits the search to this room. Empty for all conversations. */
      readonly room: string;
      readonly sinceMs: number;
    }
  | { readonly beforeMs: number };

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

  if ('beforeMs' in query) {
    const isOld = (id: MessageId): boolean => timeOf(id) < query.beforeMs;
    // Times ascend within a conversation.
    const lines = yield* findLines(state, null, (id) => isOld(id) || 'stop');
    return [...lines, ...(yield* findMail(state, isOld))];
  }

  const { name, room, sinceMs } = query;
  const author = findAccount(state, name)?.index;
  const roomIndex = room === '' ? null : state.conversations.findRoom(room);
  if (author === undefined || roomIndex === undefined) return [];
  return yield* findLines(
    state,
    roomIndex,
    (id, head) => isAuthoredBy(head, author) && (sinceMs === 0 || timeOf(id) >= sinceMs),
  );
}

/** Scans one room, or all conversations. `stop` skips the rest of a conversation. */
function* findLines(
  state: ChatState,
  roomIndex: ConversationIndex | null,
  matches: (id: MessageId, head: LineHead) => boolean | 'stop',
): Pausing<readonly AuthoredLines[]> {
  const { conversations, messages } = state;
  const written: AuthoredLines[] = [];
  const turn = new Turn();
  const last = roomIndex ?? conversationIndex(conversations.createdCount);
  for (let index = roomIndex ?? conversationIndex(1); index <= last; index = conversationIndex(index + 1)) {
    const waiting: MessageId[] = [];
    const received: MessageId[] = [];
    const kilobytes = new Map<MessageId, number>();
    const counts = noCounts();
    scan: for (let batch = linesAfter(state, index, 0); batch.length > 0;) {
      yield* messages.cold.load(batch);
      for (const id of batch) {
        while (turn.isOver()) yield;
        const head = messages.lineHead(id);
        const match = head !== undefined && matches(id, head);

        if (match === 'stop') break scan;
        if (head === undefined || !match) continue;
        (messages.isWaiting(id) ? waiting : received).push(id);
        recordSize(messages, id, kilobytes);
        if (!isText(head.kind)) continue;
        counts.texts += 1;
        if (state.messageMetadata.get(id)?.file) counts.files += 1;
        if (isPinned(state, index, id)) counts.pinned += 1;
        if (messages.isWaiting(id)) counts.undelivered += 1;
      }
      batch = linesAfter(state, index, batch.at(-1) ?? Infinity);
    }

    while (turn.isOver()) yield;
    if (waiting.length + received.length === 0) continue;
    written.push({
      conversation: index,
      waiting,
      received,
      ...counts,
      ...(kilobytes.size > 0 && { kilobytes }),
    });
  }
  return written;
}

/** Finds the matching messages from before conversations existed, which are only in mailboxes. */
function* findMail(
  { accounts, conversations, messages, nameList }: ChatState,
  matches: (id: MessageId) => boolean,
): Pausing<readonly AuthoredLines[]> {
  const mail: MailboxEntry[] = [];
  const kilobytes = new Map<MessageId, number>();
  const turn = new Turn();

  for (let account = accountIndex(1); account <= nameList.length; account++)
    for (let after = 0; ;) {
      while (turn.isOver()) yield;
      const [message] = accounts.get(account)?.mailbox.after(after, 1) ?? [];
      if (message === undefined || message >= conversations.firstLine) break;
      yield* messages.cold.load([message]);
      after = message;
      if (!matches(message)) continue;
      mail.push({ account, message });
      recordSize(messages, message, kilobytes);
    }

  const counts = { ...noCounts(), texts: mail.length, undelivered: mail.length };
  return mail.length === 0
    ? []
    : [{ conversation: conversationIndex(0), waiting: [], received: [], mail, kilobytes, ...counts }];
}

function recordSize(messages: ChatState['messages'], id: MessageId, kilobytes: Map<MessageId, number>): void {
  const { start = 0, end = 0 } = messages.bytesOf(id) ?? {};
  if (end - start > 1_000) kilobytes.set(id, Math.ceil((end - start) / 1_000));
}

const linesAfter = ({ conversations }: ChatState, index: ConversationIndex, after: number) =>
  conversations.lines.of(index).after(after, budgets.batchLines);
