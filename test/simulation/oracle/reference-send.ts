import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { RefAccount, RefConnection, ReferenceState } from './reference-state.ts';
import { knownAccountCalled } from './reference-guests.ts';
import { deliver } from './reference-mailboxes.ts';
import { loginOf } from './reference-sessions.ts';
import { isOnline } from './reference-reading.ts';
import { isBlockedBy, storeFullRefusal, sendToRoom } from './reference-rooms.ts';
import type { ReferenceConversations } from './reference-conversations.ts';

/** The model's `send` command from version 2 of the rules on, to a room or as a direct message. */
export function sendMessage(
  state: ReferenceState,
  conversations: ReferenceConversations,
  node: string,
  login: number | null,
  { to, text, wallTimeMs }: Extract<CommandBody, { readonly kind: 'send' }>,
): ChatResult {
  const sender = login === null ? undefined : state.accounts.get(login);
  if (sender === undefined) return { kind: 'not-logged-in' };
  const undoClock = conversations.recordClockTentatively(node, wallTimeMs);
  const result = to.startsWith('#')
    ? (storeFullRefusal(state, conversations) ?? sendToRoom(conversations, sender, to, plainText(text)))
    : sendDirectByName(state, conversations, sender, to, plainText(text));
  if (result.kind !== 'sent' && result.kind !== 'done') undoClock();
  return result;
}

function sendDirectByName(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  to: string,
  text: string,
): ChatResult {
  const recipient = knownAccountCalled(state, conversations, sender.index, to);
  return recipient === undefined
    ? { kind: 'no-recipient', to }
    : sendDirect(state, conversations, sender, recipient, 0, text);
}

/**
 * Sends a direct message. `about`: the message that it replies to, or 0. `more`: further lines of the same
 * message.
 */
export function sendDirect(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  recipient: RefAccount,
  about: number,
  text: string,
  more: readonly string[] = [],
): ChatResult {
  const { name, index } = recipient;
  if (conversations.hooks.has(index)) return { kind: 'refused', why: 'only-posts', subject: name, limit: 0 };
  if (recipient === state.timers?.builtIn)
    return { kind: 'refused', why: 'built-in-account', subject: name, limit: 0 };
  if (isBlockedBy(conversations, index, sender.index))
    return { kind: 'refused', why: 'blocked-by', subject: name, limit: 0 };
  const limit = state.limits.mailboxMessages;
  if (recipient.mailbox.length + recipient.outstanding >= limit)
    return { kind: 'mailbox-full', recipient: name, limit };
  const full = storeFullRefusal(state, conversations);
  if (full !== null) return full;
  const refusal = state.quotas?.overShare(sender, recipient) ?? null;
  if (refusal !== null) return refusal;
  if (recipient.mailbox.length + recipient.outstanding + more.length >= limit)
    return { kind: 'mailbox-full', recipient: name, limit };

  const pair = conversations.pairOf(sender.index, index) ?? conversations.openPair(sender.index, index);
  const line = { sender: sender.index, from: sender.name, kind: 'text', about, text };
  const { id, wallTimeMs } = conversations.add(pair, line, index);
  deliver(state, recipient, id);
  for (const it of more) deliver(state, recipient, conversations.add(pair, { ...line, text: it }, index).id);
  const reached = isOnline(state, index) ? 'pushed' : 'kept';
  return { kind: 'sent', id, sender: sender.name, recipient: name, wallTimeMs, state: reached };
}

/** Applies a node's own `clock`, `configure` or `trim` command. Connections may not submit these. */
export function applyHousekeeping(
  conversations: ReferenceConversations,
  node: string,
  connection: number,
  body: CommandBody,
): ChatResult {
  if (connection !== 0) return { kind: 'unreadable' };
  if (body.kind === 'clock') conversations.recordClock(node, body.wallTimeMs);
  if (body.kind === 'configure') conversations.configure(body.limits);
  if (body.kind === 'trim' && conversations.needsTrimming) conversations.trim();
  return { kind: 'noted' };
}

/** The model's `send` command before there were conversations. */
export function sendInVersion1(
  state: ReferenceState,
  from: RefConnection | undefined,
  to: string,
  text: string,
  wallTimeMs: number,
): ChatResult {
  const login = loginOf(state, from);
  const sender = login === null ? undefined : state.accounts.get(login);
  if (sender === undefined) return { kind: 'not-logged-in' };
  const recipient = state.accountCalled(to);
  if (recipient === undefined) return { kind: 'no-recipient', to };
  const limit = state.limits.mailboxMessages;
  if (recipient.mailbox.length + recipient.outstanding >= limit)
    return { kind: 'mailbox-full', recipient: recipient.name, limit };
  if (state.stored.size >= state.limits.storedMessages)
    return { kind: 'full', what: 'messages', limit: state.limits.storedMessages };
  const id = (state.messages.length + 1) as MessageId;
  state.messages.push({ id, from: sender.name, wallTimeMs, text, account: recipient.index });
  state.stored.add(id);
  const isPushed = deliver(state, recipient, id);
  return {
    kind: 'sent',
    id,
    sender: sender.name,
    recipient: recipient.name,
    wallTimeMs,
    state: isPushed ? 'pushed' : 'kept',
  };
}
