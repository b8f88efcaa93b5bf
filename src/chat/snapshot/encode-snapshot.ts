/*
 * Writes a snapshot of the chat. A snapshot is a stream of "items" (a kind byte and its fields), cut into
 * "pieces" of a fixed size. The `write…` generators put one item at a time into a shared writer, and each
 * bare `yield` means "the writer now holds a complete item". `snapshotPieces` then copies it into the current
 * piece.
 */

import { ByteWriter } from '../bytes/byte-writer.ts';
import { inFlightEntry } from '../state/containers/message-lists.ts';
import { Account, Client, Connection, limits } from '../state/records.ts';
import { PeopleScalars } from '../state/people.ts';
import { NO_MESSAGE, type MessageId } from '../ids.ts';
import type { FrozenState } from '../state/chat-state.ts';
import type { FrozenMessages } from '../state/messages/message-store.ts';
import { chatResult } from '../state/result.ts';
import { ITEM_TARGET_BYTES, ITEM, PIECE_BYTES } from './snapshot-format.ts';
import { snapshotFormatOf } from '../version-table.ts';
import { signed } from '../schema/field.ts';
import { Pair, Room, block, membershipField } from '../state/conversation.ts';
import { ConversationScalars, Hour, type FrozenConversations } from '../state/conversation-tables.ts';

/**
 * Encodes a frozen state into snapshot pieces on demand. Each piece is valid until the next is requested. The
 * state must not change meanwhile.
 */
export function* snapshotPieces(state: FrozenState): Generator<Uint8Array, undefined> {
  const writer = new ByteWriter();
  const filler = new PieceFiller();
  for (const _ of writeItems(state, writer)) yield* filler.add(writer.view());
  yield* filler.flush();
}

/** Writes each item of the snapshot, in the order that `snapshot-format.ts` describes. */
function* writeItems(state: FrozenState, writer: ByteWriter): Generator<void> {
  beginItem(writer, ITEM.head);
  writeHead(writer, state);
  yield;

  for (const account of state.accounts.values()) {
    beginItem(writer, ITEM.account);
    Account.write(writer, account);
    yield;
  }

  // Each of these two features records its first message when the cluster's rules gain it. Until then, its
  // items are left out, so that older releases can read the snapshot.
  const hasConversations = state.conversations.firstLine !== NO_MESSAGE;
  const hasPeople = state.people.countedFrom !== NO_MESSAGE;
  if (hasConversations) yield* writeConversations(state.conversations, writer);
  if (hasPeople) {
    beginItem(writer, ITEM.people);
    PeopleScalars.write(writer, state.people);
    yield;
  }

  for (const table of state.tables) yield* table.writeItems(writer);
  yield* writeMessages(state.messages, writer);

  // An undelivered message is in a mailbox, held by a client's stored result, or in flight to a node's
  // connection. These items refer to messages by ID, so they come after the messages.
  yield* writeMailboxes(state, writer);
  yield* writeClients(state, writer);
  yield* writeNodes(state, writer);

  beginItem(writer, ITEM.end);
  yield;
}

/** Writes each mailbox that is not empty. The `kept` items after it list its messages. */
function* writeMailboxes({ accounts }: FrozenState, writer: ByteWriter): Generator<void> {
  for (const { index, mailbox } of accounts.values()) {
    if (mailbox.size === 0) continue;

    beginItem(writer, ITEM.mailbox);
    writer.whole(index);
    yield;

    yield* writeIds(ITEM.kept, mailbox.lists, writer);
  }
}

/** In a `result` item, this stands for the mailbox's owner if the result holds no mail. */
const NO_ACCOUNT = 0;

/** Writes each client, followed by the stored results of its requests. */
function* writeClients({ clients }: FrozenState, writer: ByteWriter): Generator<void> {
  for (const client of clients.values()) {
    beginItem(writer, ITEM.client);
    Client.write(writer, client);
    yield;

    // Only a device (a client that receives all its account's conversations) has `receivedUpTo`.
    if (client.receivedUpTo !== null) {
      beginItem(writer, ITEM.device);
      writer.whole(client.receivedUpTo);
      yield;
    }

    for (const [number, { fingerprint, result }] of client.results) {
      // A request that read a mailbox "holds" those messages until the client acknowledges the reply.
      const held = client.held.get(number);

      beginItem(writer, ITEM.result);
      writer.whole(number);
      writer.digest(fingerprint);
      writer.whole(held?.account ?? NO_ACCOUNT);
      chatResult.write(writer, result);
      yield;

      yield* writeIds(ITEM.held, [held?.messages ?? []], writer);
    }
  }
}

/** Writes each node, followed by its connections and the messages that are in flight to each. */
function* writeNodes({ nodes }: FrozenState, writer: ByteWriter): Generator<void> {
  for (const { node, incarnation, connections } of nodes) {
    beginItem(writer, ITEM.node);
    writer.text(node);
    writer.whole(incarnation);
    yield;

    for (const connection of connections.values()) {
      beginItem(writer, ITEM.connection);
      Connection.write(writer, connection);
      yield;

      for (const entry of connection.inFlight) {
        beginItem(writer, ITEM.inFlight);
        inFlightEntry.write(writer, entry);
        yield;
      }
    }
  }
}

/**
 * Writes the stored records of the messages unchanged, many per item. An item of one byte has only its kind,
 * and is left out.
 */
function* writeMessages(messages: FrozenMessages, writer: ByteWriter): Generator<void> {
  beginItem(writer, ITEM.records);
  for (const run of messages.runs()) {
    writer.copyUncounted(run);
    if (writer.writtenBytes < ITEM_TARGET_BYTES) continue;
    yield;
    beginItem(writer, ITEM.records);
  }
  if (writer.writtenBytes > 1) yield;
}

/** Writes message IDs, many per item. An item of one byte has only its kind, and is left out. */
function* writeIds(
  kind: number,
  lists: readonly (readonly MessageId[])[],
  writer: ByteWriter,
): Generator<void> {
  beginItem(writer, kind);
  for (const ids of lists) {
    for (const id of ids) {
      writer.whole(id);
      if (writer.writtenBytes < ITEM_TARGET_BYTES) continue;
      yield;
      beginItem(writer, kind);
    }
  }
  if (writer.writtenBytes > 1) yield;
}

function beginItem(writer: ByteWriter, kind: number): void {
  writer.clear();
  writer.byte(kind);
}

function writeHead(writer: ByteWriter, state: FrozenState): void {
  const { rules, limits: chatLimits, nameList, messages, clientUses, hash } = state;
  writer.byte(snapshotFormatOf(rules));
  writer.whole(rules);
  limits.write(writer, chatLimits);
  writer.whole(nameList.length);
  writer.whole(messages.length);
  writer.whole(clientUses);
  writer.text(hash);
}

/** Writes the items of all conversations. Yields whenever `writer` holds a complete item. */
function* writeConversations(it: FrozenConversations, writer: ByteWriter): Generator<void> {
  const begin = (kind: number): void => beginItem(writer, kind);
  begin(ITEM.conversations);
  ConversationScalars.write(writer, it);
  yield;

  for (const [node, offsetMs] of it.clocks) {
    begin(ITEM.clock);
    writer.text(node);
    signed.write(writer, offsetMs);
    yield;
  }

  for (const hour of it.hours) {
    begin(ITEM.hour);
    Hour.write(writer, hour);
    yield;
  }

  for (const { account, blocks } of it.blocks.values()) {
    begin(ITEM.blocks);
    writer.whole(account);
    for (const it of blocks) block.write(writer, it);
    yield;
  }

  for (const conversation of it.table.values()) {
    if (conversation.kind === 'pair') {
      begin(ITEM.pair);
      Pair.write(writer, conversation);
      yield;
      continue;
    }

    begin(ITEM.room);
    Room.write(writer, conversation);
    yield;
    for (const [account, membership] of conversation.memberships) {
      begin(ITEM.membership);
      writer.whole(account);
      membershipField.write(writer, membership);
      yield;
    }
  }
}

/**
 * Concatenates items and cuts the result into pieces. One buffer is reused for all pieces, because allocating
 * costs more than filling.
 */
class PieceFiller {
  readonly #piece = new Uint8Array(PIECE_BYTES);
  #filledBytes = 0;

  /** Appends an item. Yields each full piece, which is valid until the next is requested. */
  *add(item: Uint8Array): Generator<Uint8Array> {
    // The item's length comes first, as a varint: seven bits a byte, with the high bit set in all but the
    // last. Any byte can fill the piece, and `#putByte` then returns true.
    let length = item.length;
    while (length >= 0x80) {
      if (this.#putByte((length & 0x7f) | 0x80)) yield this.#piece;
      length >>>= 7;
    }
    if (this.#putByte(length)) yield this.#piece;

    for (let from = 0; from < item.length;) {
      const to = Math.min(item.length, from + PIECE_BYTES - this.#filledBytes);
      this.#piece.set(item.subarray(from, to), this.#filledBytes);
      this.#filledBytes += to - from;
      from = to;
      if (this.#startNextIfFull()) yield this.#piece;
    }
  }

  /** Yields the last, partly filled piece, if there is one. */
  *flush(): Generator<Uint8Array> {
    if (this.#filledBytes > 0) yield this.#piece.subarray(0, this.#filledBytes);
  }

  #putByte(byte: number): boolean {
    this.#piece[this.#filledBytes++] = byte;
    return this.#startNextIfFull();
  }

  /** Returns whether the piece is full, and if so, starts the next one. */
  #startNextIfFull(): boolean {
    if (this.#filledBytes < PIECE_BYTES) return false;
    this.#filledBytes = 0;
    return true;
  }
}
