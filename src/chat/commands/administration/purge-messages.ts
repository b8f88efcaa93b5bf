/*
 * Lets an operator purge (remove) the messages of one account, such as a spammer, or all messages from before
 * a day. A large purge takes several commands.
 *
 * How a message is removed depends on how far its delivery has got. An `unread` one is dropped from its
 * mailbox, and a `received` one from the history. One that is `inFlight` to a connection only loses its text
 * for now.
 */

import { changeNothing, defineInternalCommand } from '../../rules/command.ts';
import { account, conversation, flag, list, message, whole } from '../../schema/field.ts';
import { group } from '../../schema/group.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Change } from '../../state/changes/change.ts';
import type { MailboxEntry } from '../../state/changes/mailbox.ts';
import { otherSide, sideOf } from '../../state/conversation.ts';
import type { Account } from '../../state/records.ts';
import { clearingText } from '../../text/room-events.ts';
import { isAuthoredBy } from '../../views/visibility.ts';
import type { ConversationIndex, MessageId } from '../../ids.ts';
import { operatorResult } from '../../state/result.ts';
import { isText } from '../../state/messages/message-codec.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** A conversation whose purge is complete. */
const purgedRange = group('purgedRange', {
  conversation,
  /** A range that covers everything removed from the conversation, by this command and earlier ones. */
  first: message,
  last: message,
  /** Whether some of the removed messages had already been received. */
  isSeen: flag,
});

/**
 * Removes one batch of an account's messages. A node selects them from its own replica, which may be out of
 * date, so messages that are gone or belong to another account are skipped. `ended` lists the conversations
 * whose purge this command completes. If a user may have seen the messages, such a conversation gets a
 * "clearing line", which reports the purge. The log calls the command `unsay`.
 */
export const purgeMessages = defineInternalCommand('unsay', {
  code: 70,
  fields: { account, messages: list(message), ended: list(purgedRange) },
  sender: 'node',
  sinceVersion: VERSION_WITH.purges,
  decide(state, _node, { account: index, messages, ended }) {
    const author = state.accounts.get(index);
    if (author === undefined) return changeNothing(operatorResult('', 0));

    const found = groupByDelivery(state, linesBy(state, author, messages));
    const { unread, inFlight, received, count } = found;

    // Nobody needs to be told about messages that were never shown, because they only waited in a mailbox.
    const conversationsWithSeenMessages = new Set(
      [...inFlight, ...received].map((id) => state.messages.lineHead(id)?.conversation),
    );
    const announced = ended.filter(
      (it) =>
        it.isSeen ||
        conversationsWithSeenMessages.has(it.conversation) ||
        isOtherSideOnline(state, author, it.conversation),
    );

    return {
      result: operatorResult(author.name, count),
      changes: [
        // Add these lines first, because a conversation is deleted when its last line is removed.
        ...announced.map(({ conversation, first, last }) => ({
          kind: 'addClearingLine' as const,
          conversation,
          text: clearingText(author.name, first, last),
        })),
        { kind: 'dropMail', mail: unread },
        ...removeSent(found),
      ],
    };
  },
});

/**
 * Removes one batch of the messages and events from before a time. A node selects them from its own replica,
 * so those that are gone or newer are skipped. As with expiry, no line reports it, and devices get a notice.
 * `mail` has messages from before conversations existed, which are only in a mailbox.
 */
export const deleteBefore = defineInternalCommand('delete-before', {
  code: 98,
  fields: { beforeMs: whole, messages: list(message), mail: list(group('mail', { account, message })) },
  sender: 'node',
  sinceVersion: VERSION_WITH.deletionByDate,
  decide(state, _node, { beforeMs, messages, mail }) {
    const isOld = (id: MessageId): boolean => (state.messages.get(id)?.wallTimeMs ?? Infinity) < beforeMs;
    const found = groupByDelivery(state, messages.filter(isOld));
    const oldMail = mail.filter(
      (it) => isOld(it.message) && state.accounts.get(it.account)?.mailbox.has(it.message),
    );

    return {
      result: operatorResult('', found.count + oldMail.length),
      changes: [{ kind: 'dropMail', mail: [...found.unread, ...oldMail] }, ...removeSent(found)],
    };
  },
});

/** Those of the lines that hold this account's words. */
function* linesBy(
  state: ChatState,
  author: Readonly<Account>,
  ids: readonly MessageId[],
): Generator<MessageId> {
  for (const id of ids) {
    const head = state.messages.lineHead(id);
    if (head === undefined || !isAuthoredBy(head, author.index)) continue;
    yield id;
  }
}

/** The changes for the messages that are in no mailbox. */
export const removeSent = ({ inFlight, received }: ByDelivery): readonly Change[] => [
  { kind: 'eraseTexts', messages: inFlight },
  { kind: 'dropLines', messages: received },
];

interface ByDelivery {
  /** Messages that are still in mailboxes. */
  readonly unread: readonly MailboxEntry[];
  /**
   * Messages that were sent to a connection, but not acknowledged. Their texts are erased now, and the lines
   * are removed later.
   */
  readonly inFlight: readonly MessageId[];
  readonly received: readonly MessageId[];
  /** How many of the messages in all three groups were texts, and not events. */
  readonly count: number;
}

/** Groups the messages by how far their delivery has got. */
export function groupByDelivery(state: ChatState, ids: Iterable<MessageId>): ByDelivery {
  const { messages, conversations, accounts } = state;
  const unread: MailboxEntry[] = [];
  const inFlight: MessageId[] = [];
  const received: MessageId[] = [];
  let count = 0;

  for (const id of new Set(ids)) {
    const head = messages.lineHead(id);
    if (head === undefined) continue;
    if (isText(head.kind)) count += 1;

    if (!messages.isWaiting(id)) {
      received.push(id);
      continue;
    }

    // The message is still waiting for its recipient: either in the mailbox, or on a connection.
    const pair = conversations.table.get(head.conversation);
    const recipient = pair?.kind === 'pair' ? otherSide(pair, head.sender).account : head.sender;
    if (accounts.get(recipient)?.mailbox.has(id) === true) unread.push({ account: recipient, message: id });
    else if (isText(head.kind)) inFlight.push(id);
  }

  return { unread, inFlight, received, count };
}

/**
 * Whether the other user of a direct conversation is online. They may then have seen a message that their
 * device has not acknowledged yet.
 */
function isOtherSideOnline(
  state: ChatState,
  author: Readonly<Account>,
  conversation: ConversationIndex,
): boolean {
  const pair = state.conversations.table.get(conversation);
  if (pair?.kind !== 'pair' || sideOf(pair, author.index) === null) return false;
  return state.presence.online.has(otherSide(pair, author.index).account);
}
