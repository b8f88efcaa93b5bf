/*
 * Rules (the functions that decide commands) that newer versions have replaced. They must not change, because
 * old logs and clusters that have not upgraded still use them.
 */

import { changeNothing, type Decision, type CommandSource } from './command.ts';
import { refuseIfFull } from './limits.ts';
import type { TextInPlace } from '../bytes/byte-writer.ts';
import type { ChatState } from '../state/chat-state.ts';
import { onlineConnection } from '../state/presence.ts';
import { findAccount } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import { loginChanges } from './logins.ts';
import { NO_MESSAGE, type AccountIndex, type MessageId } from '../ids.ts';
import { blocksOf, isHidden, memberOf } from '../state/conversation.ts';

interface Send {
  readonly to: string;
  readonly wallTimeMs: number;
  readonly text: string | TextInPlace;
}

/**
 * Sends a message under version 1 of the rules, which has no history: the message is removed once it has
 * arrived. The result's `state` is `pushed` if the recipient is online, and `kept` if the message waits in
 * their mailbox.
 */
export function sendByVersion1(
  state: ChatState,
  sender: Readonly<Account>,
  { to, text, wallTimeMs }: Send,
): Decision<never> {
  const recipient = findAccount(state, to);
  if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to });

  const { mailboxMessages, storedMessages } = state.limits;
  if (recipient.mailbox.size + recipient.outstanding >= mailboxMessages) {
    return changeNothing({ kind: 'mailbox-full', recipient: recipient.name, limit: mailboxMessages });
  }
  if (state.messages.live >= storedMessages) {
    return changeNothing({ kind: 'full', what: 'messages', limit: storedMessages });
  }
  const full = refuseIfFull(state);
  if (full !== null) return full;

  const id = state.nextMessage;
  const pushTo = onlineConnection(state, recipient)?.ref ?? null;

  return {
    result: {
      kind: 'sent',
      id,
      sender: sender.name,
      recipient: recipient.name,
      wallTimeMs,
      state: pushTo === null ? 'kept' : 'pushed',
    },
    changes: [
      {
        kind: 'storeMessage',
        account: recipient.index,
        from: sender.name,
        wallTimeMs,
        text,
        pushTo,
      },
    ],
  };
}

/** A login under versions 1 and 2 of the rules, in which no account can be banned. */
export const logInWithoutPerson = (
  state: ChatState,
  source: CommandSource,
  { index, name }: Readonly<Account>,
): Decision<never> => ({
  result: { kind: 'logged-in', name },
  changes: loginChanges(state, source, index),
});

/**
 * Whether the account may read this line, under versions 1 to 3 of the rules. It selects the refusal for
 * changing another user's message. Replicas have stored results that depend on it, so it must not change. The
 * views decide separately what users are shown.
 */
export function mayReadBeforeVersion4(state: ChatState, account: AccountIndex, id: MessageId): boolean {
  const line = state.messages.lineHead(id);
  const conversation = line === undefined ? undefined : state.conversations.table.get(line.conversation);
  if (line === undefined || conversation === undefined) return false;

  // An edit event is hidden once the message that it is about is gone.
  if (
    line.kind === 'edit' &&
    (line.about === NO_MESSAGE || state.messages.lineHead(line.about) === undefined)
  )
    return false;

  if (conversation.kind === 'pair')
    return conversation.first.account === account || conversation.second.account === account;

  const membership = memberOf(conversation, account);
  if (membership === null || (conversation.shows === 'joining' && id < membership.since)) return false;
  return !isHidden(blocksOf(state, account), line.sender, id);
}
