/*
 * Finds the undelivered direct messages ("mail") that the operator command `clear` deletes. Those to an
 * account are simply its mailbox. Those from an account are spread over other mailboxes, so they are found by
 * scanning its direct conversations ("pairs").
 */

import { otherSide } from '../state/conversation.ts';
import { NO_MESSAGE, type ConversationIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';
import type { MailboxEntry } from '../state/changes/mailbox.ts';
import { VERSION_WITH } from '../version-table.ts';

/**
 * Selects an account's undelivered direct messages: those in its mailbox (`kept`), or those that it sent to
 * others (`sent`).
 */
export const UNREAD_MAIL = ['kept', 'sent'] as const;
export type UnreadMail = (typeof UNREAD_MAIL)[number];

/** The maximum number of messages that one command removes. The command is repeated to remove more. */
export const MAX_CLEARED = 5_000;
/** The smaller limit that replaces `MAX_CLEARED` from the rules version `VERSION_WITH.departures` on. */
const MAX_CLEARED_IN_STEPS = 500;
/** A command scans no further conversation once it has scanned this many lines. */
const MAX_SCANNED = 50_000;
const LINES_AT_A_TIME = 256;

/** Finds undelivered messages to the account (`kept`), or from it (`sent`, oldest conversation first). */
export function unreadOf(
  state: ChatState,
  account: Readonly<Account>,
  direction: UnreadMail,
): readonly MailboxEntry[] {
  const max = state.rules < VERSION_WITH.departures ? MAX_CLEARED : MAX_CLEARED_IN_STEPS;
  if (direction === 'kept')
    return account.mailbox.after(NO_MESSAGE, max).map((message) => ({ account: account.index, message }));

  const mail: MailboxEntry[] = [];
  let scanned = 0;
  // Sorted, so that all replicas agree.
  for (const index of state.conversations.ascendingOf(account.index)) {
    scanned += 1 + collectUnreadSent(state, account, index, mail);
    if (mail.length >= max || scanned >= MAX_SCANNED) break;
  }
  return mail.slice(0, max);
}

/**
 * Adds the account's messages in this conversation that are in the recipient's mailbox to `into`. Returns how
 * many lines it scanned.
 *
 * An undelivered message is "waiting". It is either in the mailbox, or in flight to one of the recipient's
 * connections. The state counts each sender's waiting messages of both kinds, so the scan stops once it has
 * met that many.
 */
function collectUnreadSent(
  state: ChatState,
  { index: sender }: Readonly<Account>,
  conversation: ConversationIndex,
  into: MailboxEntry[],
): number {
  const { conversations, messages, accounts, people } = state;
  const pair = conversations.isPair(conversation) ? conversations.table.get(conversation) : undefined;
  if (pair?.kind !== 'pair') return 0;

  const { account: to } = otherSide(pair, sender);
  let remaining = people.unreadBySender.messagesTo(sender, to, conversation);
  if (remaining === 0) return 0;
  const recipient = accounts.get(to);
  if (recipient === undefined) return 0;

  let scanned = 0;
  // Scan backwards, because undelivered messages are usually at the end.
  let scanBelowId = Infinity;
  while (remaining > 0) {
    const ids = conversations.lines.of(conversation).before(scanBelowId, LINES_AT_A_TIME);
    if (ids.length === 0) break;
    for (const id of ids) {
      scanBelowId = id;
      scanned += 1;
      // `countedFrom` is the ID of the first message after the rules began to count waiting messages. Older
      // ones are not part of `remaining`, so the scan ends here even if that has not reached 0.
      if (id < people.countedFrom) return scanned;

      if (!messages.isWaiting(id)) continue;

      // A message in the recipient's mailbox is from `sender`. Another one can be only if the recipient has
      // messages in flight (`outstanding`), which is cheaper to check than its header.
      const isInMailbox = recipient.mailbox.has(id);
      const isFromSender =
        isInMailbox || (recipient.outstanding !== 0 && messages.lineHead(id)?.sender === sender);
      if (!isFromSender) continue;

      // `remaining` counts both kinds of waiting messages, but only those in the mailbox are deleted.
      remaining -= 1;
      if (isInMailbox) into.push({ account: recipient.index, message: id });
    }
  }
  return scanned;
}
