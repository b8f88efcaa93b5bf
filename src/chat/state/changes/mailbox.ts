/*
 * The functions that move direct messages which were not received yet. Each such message is in exactly one of
 * three places:
 * - in the recipient's mailbox;
 * - in flight to a connection, under an ordinal, which is a sequence number of that connection;
 * - "held" by the stored result of a client's request, until the client acknowledges the reply.
 * Messages in the last two places are "outstanding". Each placement is one "fact" in the state's hash.
 *
 * A message can also be received by a "device", a client that reads all its account's conversations by
 * position.
 *
 * A message of a conversation (a "line") is also marked as "waiting" in the message store, wherever it is.
 * Once it is received, it loses that mark and stays as history.
 */

import { textInPlace, type TextInPlace } from '../../bytes/byte-writer.ts';
import { NO_MESSAGE, messageId, type AccountIndex, type ClientKey, type MessageId } from '../../ids.ts';
import type { ChatState } from '../chat-state.ts';
import {
  heldFact,
  inFlightFact,
  mailboxFact,
  messageFactBytes,
  ordinalFact,
  type Account,
  type Connection,
  type ConnectionRef,
} from '../records.ts';
import type { InFlightEntry } from '../containers/message-lists.ts';
import { onlineConnection } from '../presence.ts';
import { dropLine, isExpired, uncountAsUnread, uncountOnReceipt } from './lines.ts';
import { decodeLineHead, type LineHead } from '../messages/message-codec.ts';

/** A message as it is about to be stored. */
export interface NewMail {
  /** The account whose mailbox it is for. */
  readonly account: AccountIndex;
  /** The sender's name. */
  readonly from: string;
  /** When it was sent. */
  readonly wallTimeMs: number;
  readonly text: string | TextInPlace;
  /** The connection to push it to; null: it goes into the mailbox. */
  readonly pushTo: ConnectionRef | null;
}

/** Stores the next message, in flight to the connection or in the mailbox. */
export function storeMessage(state: ChatState, { account, from, wallTimeMs, text, pushTo }: NewMail): void {
  const id = state.nextMessage;
  state.hash.add(state.messages.append(from, wallTimeMs, textInPlace(text)));
  deliverNew(state, account, id, pushTo);
}

/** Sends a message that was just stored to the connection, or into the mailbox. */
export function deliverNew(
  state: ChatState,
  account: AccountIndex,
  id: MessageId,
  pushTo: ConnectionRef | null,
): void {
  if (pushTo !== null) {
    putInFlight(state, account, [id], pushTo, 'push');
    return;
  }
  state.accounts.write(account)?.mailbox.add(id);
  state.hash.add(mailboxFact(account, id));
}

/** Puts the whole mailbox in flight to a connection. */
export function flushMailbox(
  state: ChatState,
  account: AccountIndex,
  to: ConnectionRef,
  by: InFlightEntry['by'],
): void {
  putInFlight(state, account, takeMailbox(state, account), to, by);
}

/** Puts the whole mailbox in flight to the connection that fetches it with `collect`. */
export function collectMailbox(
  state: ChatState,
  { account, at }: { account: AccountIndex; at: ConnectionRef },
): void {
  // Creates the connection's record if it has none.
  state.alterConnection(at, () => {});
  flushMailbox(state, account, at, 'collect');
}

/** Moves the whole mailbox into the stored result of the client's request with this number. */
export function holdMailbox(
  state: ChatState,
  { account, client, number }: { account: AccountIndex; client: ClientKey; number: number },
): void {
  const owner = state.accounts.write(account);
  const clientRecord = state.clients.write(client);
  if (owner === undefined || clientRecord === undefined) return;

  const held = { account, messages: takeMailbox(state, account) };
  clientRecord.held.set(number, held);
  state.hash.add(heldFact(client, number, held));
  owner.outstanding += held.messages.length;
}

/**
 * Marks the messages in flight to the connection, up to an ordinal, as delivered. `by` selects those pushed,
 * those fetched (`collect`), or both.
 */
export function deliver(
  state: ChatState,
  { at, upTo, by }: { at: ConnectionRef; upTo: number; by: InFlightEntry['by'] | 'either' },
): void {
  const connection = state.writeConnection(at);
  if (connection === undefined) return;

  const queue = connection.inFlight;
  const isSelected = (entry: InFlightEntry) => entry.ordinal <= upTo && (by === 'either' || entry.by === by);

  // Usually the selected entries are at the front. The whole queue is scanned only if an entry of the
  // other kind is in the way.
  let first = queue.first;
  while (first !== undefined && isSelected(first)) {
    queue.dropFirst();
    completeDelivery(state, at, first);
    first = queue.first;
  }

  if (by === 'either' || first === undefined || first.ordinal > upTo) return;
  for (const entry of queue.extract(isSelected)) completeDelivery(state, at, entry);
}

/** Marks all of one account's messages in flight to this connection as delivered. */
export function deliverAllOf(state: ChatState, account: AccountIndex, at: ConnectionRef): void {
  const connection = state.writeConnection(at);
  if (connection === undefined) return;
  for (const entry of connection.inFlight.extract((it) => it.account === account))
    completeDelivery(state, at, entry);
}

/** Marks the messages that the result of this request holds as delivered. */
export function deliverHeld(state: ChatState, client: ClientKey, number: number): void {
  const held = takeHeld(state, client, number);
  if (held === undefined) return;
  for (const message of held.messages) receiveOutstanding(state, held.account, message);
}

/** Returns the messages that the result of this request holds to the mailbox. */
export function returnHeld(state: ChatState, client: ClientKey, number: number): void {
  const held = takeHeld(state, client, number);
  if (held !== undefined) putBack(state, held.account, held.messages);
}

/** Returns the messages that were pushed to a connection, but not delivered, to their mailboxes. */
export function returnPushes(state: ChatState, at: ConnectionRef): void {
  returnEntries(state, at, (entry) => entry.by === 'push');
}

/** Returns a connection's undelivered pushes, and what it has fetched of this account, to the mailboxes. */
export function returnPushesAndReads(state: ChatState, at: ConnectionRef, account: AccountIndex): void {
  returnEntries(state, at, (entry) => entry.by === 'push' || entry.account === account);
}

/** Returns all messages in flight to a connection to their mailboxes. */
export function returnAll(state: ChatState, at: ConnectionRef): void {
  returnEntries(state, at, () => true);
}

function returnEntries(state: ChatState, at: ConnectionRef, filter: (entry: InFlightEntry) => boolean): void {
  const connection = state.writeConnection(at);
  if (connection === undefined || connection.inFlight.size === 0) return;

  const byAccount = new Map<AccountIndex, MessageId[]>();
  for (const entry of connection.inFlight.extract(filter)) {
    state.removeConnectionFact(inFlightFact(at, entry));
    const ids = byAccount.get(entry.account);
    if (ids === undefined) byAccount.set(entry.account, [entry.message]);
    else ids.push(entry.message);
  }

  state.markConnectionDirty(at);
  for (const [account, ids] of byAccount) putBack(state, account, ids);
}

/**
 * Puts outstanding messages back into the mailbox, in their old order, except those that a device has
 * received meanwhile. If the account's session is a connected client, they are pushed to it at once.
 */
function putBack(state: ChatState, index: AccountIndex, ids: readonly MessageId[]): void {
  const account = state.accounts.write(index);
  if (account === undefined) return;
  account.outstanding -= ids.length;

  const receivedUpTo = account.devices.length === 0 ? NO_MESSAGE : furthestDevicePosition(state, account);
  const returning = ids.filter((id) => id > receivedUpTo);
  account.mailbox.insertAll(returning);
  for (const id of returning) state.hash.add(mailboxFact(index, id));
  for (const id of ids) if (id <= receivedUpTo) onReceived(state, index, id);

  const online = account.session?.kind === 'client' ? onlineConnection(state, account) : undefined;
  if (online !== undefined) flushMailbox(state, index, online.ref, 'push');
}

/** The highest message ID that any of the account's devices has received. */
const furthestDevicePosition = (state: ChatState, { devices }: Readonly<Account>): number =>
  Math.max(...devices.map((key) => state.clients.get(key)?.receivedUpTo ?? NO_MESSAGE));

function takeMailbox(state: ChatState, account: AccountIndex): readonly MessageId[] {
  const ids = state.accounts.write(account)?.mailbox.takeAll() ?? [];
  for (const id of ids) state.hash.remove(mailboxFact(account, id));
  return ids;
}

function putInFlight(
  state: ChatState,
  account: AccountIndex,
  ids: readonly MessageId[],
  to: ConnectionRef,
  by: InFlightEntry['by'],
): void {
  const connection = state.writeConnection(to);
  const owner = state.accounts.write(account);
  if (connection === undefined || owner === undefined || ids.length === 0) return;

  owner.outstanding += ids.length;
  state.removeConnectionFact(ordinalFact(connection));
  for (const message of ids) putOneInFlight(state, connection, { account, message, by });
  state.addConnectionFact(ordinalFact(connection));
  state.markConnectionDirty(to);
}

function putOneInFlight(
  state: ChatState,
  connection: Connection,
  { account, message, by }: Omit<InFlightEntry, 'ordinal'>,
): void {
  connection.lastOrdinal += 1;
  const entry: InFlightEntry = { ordinal: connection.lastOrdinal, by, message, account };
  connection.inFlight.add(entry);
  state.addConnectionFact(inFlightFact(connection.ref, entry));
}

function takeHeld(state: ChatState, client: ClientKey, number: number) {
  const record = state.clients.write(client);
  const held = record?.held.get(number);
  if (record === undefined || held === undefined) return undefined;
  record.held.delete(number);
  state.hash.remove(heldFact(client, number, held));
  return held;
}

/** Completes the delivery of an in-flight message that has reached its connection's socket or client. */
function completeDelivery(state: ChatState, at: ConnectionRef, entry: InFlightEntry): void {
  state.removeConnectionFact(inFlightFact(at, entry));
  receiveOutstanding(state, entry.account, entry.message);
}

/** Marks an outstanding message as received. */
function receiveOutstanding(state: ChatState, account: AccountIndex, id: MessageId): void {
  const owner = state.accounts.write(account);
  if (owner !== undefined) owner.outstanding -= 1;
  onReceived(state, account, id);
}

/** Removes the messages up to this one from the mailbox, because a device has received them. */
export function receiveMailboxUpTo(state: ChatState, account: AccountIndex, upTo: MessageId): void {
  const mailbox = state.accounts.write(account)?.mailbox;
  for (let id = mailbox?.first; id !== undefined && id <= upTo; id = mailbox?.first) {
    mailbox?.remove(id);
    state.hash.remove(mailboxFact(account, id));
    onReceived(state, account, id);
  }
}

/** Removes an unread message from the mailbox, if it is there. */
export function removeFromMailbox(
  state: ChatState,
  { from, message }: { from: AccountIndex; message: MessageId },
): void {
  const mailbox = state.accounts.write(from)?.mailbox;
  const size = mailbox?.size;
  mailbox?.remove(message);
  if (mailbox?.size === size) return;

  state.hash.remove(mailboxFact(from, message));
  onReceived(state, from, message);
}

/**
 * Handles a received message. It stays stored if it belongs to a conversation, as all from the ID `firstLine`
 * on do, and is removed otherwise.
 */
function onReceived(state: ChatState, recipient: AccountIndex, id: MessageId): void {
  const { firstLine } = state.conversations;
  if (firstLine !== NO_MESSAGE && id >= firstLine) {
    onLineReceived(state, recipient, id);
    return;
  }

  const fact = state.messages.remove(id);
  if (fact !== undefined) state.hash.remove(fact);
}

/**
 * Handles the receipt of a conversation's line. It stops counting against its sender's quota, and becomes
 * history. If it expired while it was waiting, it is removed instead.
 */
function onLineReceived(state: ChatState, recipient: AccountIndex, id: MessageId): void {
  const encoded = state.messages.bytesOf(id);
  const head = encoded && decodeLineHead(encoded);
  if (!head) return;

  const bytes = messageFactBytes(encoded.end - encoded.start);
  uncountOnReceipt(state, recipient, id, head, bytes);
  if (state.deviceLogins > 0) notifySender(state, head);

  if (isExpired(state, id, head)) {
    dropLine(state, id);
    return;
  }

  state.messages.mark(id, 'received');
  // History is limited by conversation and by `share`, which for a direct message is usually its sender.
  state.conversations.history.add(head.conversation, head.share, bytes);
}

/** Lets the sender's online devices show that the message was received. */
function notifySender(state: ChatState, { sender, conversation }: LineHead): void {
  if (!state.presence.online.has(sender)) return;

  // Their nodes then send the conversation's "marks": how far it has been read and received.
  if ((state.accounts.get(sender)?.devices.length ?? 0) > 0) state.pendingChanges.marks(sender, conversation);
}

/** A message in a mailbox. */
export interface MailboxEntry {
  readonly account: AccountIndex;
  readonly message: MessageId;
}

/** Removes messages from their mailboxes and conversations, as if they had not been sent. */
export function dropMail(state: ChatState, { mail }: { mail: readonly MailboxEntry[] }): void {
  for (const { account, message } of mail) dropUnread(state, account, message);
}

/** Removes the message from its mailbox and conversation, unless it was read meanwhile. */
function dropUnread(state: ChatState, account: AccountIndex, id: MessageId): void {
  // Two kinds of message are not marked as waiting. A line that was received meanwhile is in no mailbox, and
  // stays. A message from before conversations existed is removed by taking it out of its mailbox.
  if (!state.messages.isWaiting(id)) return removeFromMailbox(state, { from: account, message: id });

  const mailbox = state.accounts.write(account)?.mailbox;
  if (mailbox?.has(id) !== true) return;
  mailbox.remove(id);
  state.hash.remove(mailboxFact(account, id));

  uncountAsUnread(state, id);
  dropLine(state, id);
}

/** Marks all of the account's undelivered messages as received, wherever they are. */
export function emptyMailbox(state: ChatState, { account }: { account: AccountIndex }): void {
  for (const at of connectionsWith(state, account)) deliverAllOf(state, account, at);
  for (const [client, number] of heldBy(state, account)) deliverHeld(state, client, number);
  receiveMailboxUpTo(state, account, messageId(state.messages.length));
}

/** The connections that have messages of this account in flight. */
function connectionsWith({ nodes }: ChatState, account: AccountIndex): readonly ConnectionRef[] {
  const found: ConnectionRef[] = [];
  for (const { connections } of nodes.values())
    for (const { ref, inFlight } of connections.values())
      if (inFlight.hasMessagesFor(account)) found.push(ref);
  return found;
}

/** The clients whose results hold mail of this account, each with the request number. */
function heldBy({ clients }: ChatState, account: AccountIndex): readonly (readonly [ClientKey, number])[] {
  const found: (readonly [ClientKey, number])[] = [];
  for (const { key, held } of clients.values())
    for (const [number, it] of held) if (it.account === account) found.push([key, number]);
  return found;
}
