/*
 * Two builders that restore conversations and messages from a snapshot, which is a stream of items
 * (`snapshot-format.ts`). Each `read…` method reads one item, and adds its record's "fact" to the state's
 * hash, which must match the snapshot's at the end.
 *
 * A "line" is a message or event in a conversation's history, and a "pair" is the direct conversation of two
 * users. `firstLine` is the ID from which messages belong to conversations; it is 0 in a state whose rules
 * have none. A line is "waiting" until its recipient has received it.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { ByteReader } from '../bytes/byte-reader.ts';
import { signed } from '../schema/field.ts';
import {
  Pair,
  Room,
  block,
  conversationFact,
  isBeingImported,
  membershipField,
  membershipFact,
  type Block,
  type Conversation,
  isAbandoned,
} from '../state/conversation.ts';
import { RestoredMetadata } from '../state/message-metadata.ts';
import { setBlocks } from '../state/changes/conversations.ts';
import { ConversationScalars, Hour, clockFact } from '../state/conversation-tables.ts';
import { deviceFact, type Account, type Client } from '../state/records.ts';
import { NO_MESSAGE, accountIndex, messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { nodeId } from '../../base/ordered-log.ts';
import type { ChatState } from '../state/chat-state.ts';
import { checkMessage, type CheckedLine } from '../state/messages/message-codec.ts';
import { SnapshotError } from './snapshot-format.ts';
import { countAsUnread } from '../state/changes/lines.ts';
import { avalanche } from '../schema/state-hash.ts';
import { nameKey } from '../state/people.ts';
import { canTakePart } from '../state/posting-bots.ts';

/** Restores conversations, and the lists of their lines. */
export class ConversationBuilder {
  /** The metadata of the restored messages. */
  readonly metadata: RestoredMetadata;
  readonly #state: ChatState;
  /** Lines that were read after newer ones of their conversations. */
  readonly #outOfOrderLines = new Map<ConversationIndex, MessageId[]>();
  readonly #rooms: Room[] = [];
  /** The room that was read last. The membership items that follow belong to it. */
  #room: Room | null = null;

  constructor(state: ChatState) {
    this.#state = state;
    this.metadata = new RestoredMetadata(state);
  }

  readConversations(reader: ByteReader): void {
    const { conversations, messages } = this.#state;
    if (conversations.firstLine !== NO_MESSAGE) throw new SnapshotError('its conversations begin twice');
    Object.assign(conversations, ConversationScalars.read(reader));
    // `firstLine` is at most the next ID to be assigned. `trimmedTo`, up to which old history is removed, is
    // at most the last ID.
    const { firstLine, trimmedTo } = conversations;
    if (firstLine < 1 || firstLine > messages.length + 1 || trimmedTo > messages.length)
      throw new SnapshotError('its conversations begin at a message that cannot be');
  }

  readClock(reader: ByteReader): void {
    const { conversations, hash } = this.#state;
    const node = nodeId(reader.text());
    const offsetMs = signed.read(reader);
    conversations.clocks = new Map([...conversations.clocks, [node, offsetMs]]);
    hash.add(clockFact(node, offsetMs));
  }

  /** Reads the first message ID of one hour. Retention uses these to tell a message's age. */
  readHour(reader: ByteReader): void {
    const { conversations, hash } = this.#state;
    const hour = Hour.read(reader);
    if (hour.hour <= (conversations.hours.at(-1)?.hour ?? -1))
      throw new SnapshotError('its hours are out of order');
    conversations.hours = [...conversations.hours, hour];
    hash.add(Hour.fact(hour));
  }

  readBlocks(reader: ByteReader): void {
    const account = accountIndex(reader.whole());
    const blocks: Block[] = [];
    while (reader.leftBytes > 0) blocks.push(block.read(reader));
    setBlocks(this.#state, { account, blocks });
  }

  readPair(reader: ByteReader): void {
    const pair = Pair.read(reader);
    this.#add(pair);
    this.#index(pair);
    this.#room = null;
  }

  readRoom(reader: ByteReader): void {
    const room: Room = Room.read(reader);
    this.#add(room);
    this.#rooms.push(room);
    this.#room = room;
  }

  /** Reads one account's membership, invitation or ban in the room that was read last. */
  readMembership(reader: ByteReader): void {
    const room = this.#room;
    if (room === null) throw new SnapshotError('somebody has a place in no room');
    const account = accountIndex(reader.whole());
    const membership = membershipField.read(reader);
    if (room.memberships.has(account)) throw new SnapshotError(`account ${account} is in ${room.name} twice`);

    room.memberships.set(account, membership);
    if (membership.kind === 'member') this.#state.conversations.countMember(room, account, 1);
    this.#state.conversations.added.count(account, membership, 1);
    this.#state.hash.add(membershipFact(room.index, account, membership));
    this.#state.conversations.addForAccount(account, room.index);
  }

  /**
   * Reads up to which message a device (a client that receives all its account's conversations) has received.
   */
  readDevice(reader: ByteReader, client: Client): void {
    client.receivedUpTo = messageId(reader.whole());
    this.#state.hash.add(deviceFact(client.key, client.receivedUpTo));
  }

  /** Adds a restored message to the conversation that it names, if any. */
  addMessage(id: MessageId, line: CheckedLine | null): void {
    const { firstLine, lines } = this.#state.conversations;
    // Every message from `firstLine` on belongs to a conversation, and no earlier one does.
    const isBeforeConversations = firstLine === NO_MESSAGE || id < firstLine;
    if ((line === null) !== isBeforeConversations)
      throw new SnapshotError(`message ${id} is of a conversation, and cannot be, or is of none`);
    if (line === null) return;

    const { conversation, wallTimeMs } = line;
    if (!lines.isOpen(conversation)) throw new SnapshotError(`conversation ${conversation} is not in it`);
    this.#state.replies.set(id, line);

    if (id > lines.lastId(conversation)) {
      lines.add(conversation, id, wallTimeMs);
      return;
    }

    // Messages come in storage order, in which an edited or compacted one follows newer ones. Such lines are
    // inserted together at the end.
    const outOfOrder = this.#outOfOrderLines.get(conversation);
    if (outOfOrder === undefined) this.#outOfOrderLines.set(conversation, [id]);
    else outOfOrder.push(id);
  }

  /** Builds the derived data once all items have been read. Yields about every millisecond. */
  *derive(): Pausing<void> {
    const state = this.#state;
    const { conversations } = state;
    if (conversations.firstLine === NO_MESSAGE) return;

    for (const [index, ids] of this.#outOfOrderLines) {
      conversations.lines.addOlder(index, ids);
      yield;
    }

    for (const room of this.#rooms) {
      this.#index(room);
      yield;
    }

    // Direct conversations precede the item that names the built-in account, so its own are checked again.
    const { builtInAccount } = state.people;
    for (const index of builtInAccount === 0 ? [] : conversations.of(builtInAccount).slice()) {
      const pair = conversations.table.get(index);
      if (pair === undefined || isReadable(state, pair)) continue;
      conversations.unindex(pair);
      this.#index(pair);
      yield;
    }

    yield* this.#deriveMetadata();
    conversations.ended = conversations.ended.toSorted((a, b) => a - b);

    // Find out who is online. `flush` checks the connections of the accounts that were marked as dirty.
    for (const { index, session, devices } of state.accounts.values()) {
      const isLoggedIn = session !== null || devices.length > 0;
      if (isLoggedIn) state.presence.markDirty(index);
      state.presence.flush(state);
      if (isLoggedIn || index % 1_000 === 0) yield;
    }
  }

  /**
   * Checks that metadata (a "margin" in the error) and pins refer to stored messages. They precede the
   * messages in a snapshot, so this cannot be checked earlier.
   */
  *#deriveMetadata(): Pausing<void> {
    const state = this.#state;
    const missing = yield* this.metadata.finish();
    if (missing !== undefined) throw new SnapshotError(`message ${missing} has a margin, and is not in it`);
    for (const { conversation, messages } of state.pins.values()) {
      if (messages.some((it) => state.messages.lineHead(it)?.conversation !== conversation))
        throw new SnapshotError(`conversation ${conversation} has a pinned message that is not in it`);
      yield;
    }
  }

  /**
   * Indexes a conversation, or lists it as ended if nobody can read it. A room's members must have been read
   * first.
   */
  #index(conversation: Readonly<Conversation>): void {
    if (isAbandoned(conversation)) return;

    const { conversations } = this.#state;
    if (isReadable(this.#state, conversation)) conversations.index(conversation);
    else conversations.ended = [...conversations.ended, conversation.index];
  }

  #add(conversation: Conversation): void {
    const { index } = conversation;
    const { table, createdCount } = this.#state.conversations;
    if (index < 1 || index > createdCount || table.get(index) !== undefined)
      throw new SnapshotError(`conversation ${index} cannot be, or is in it twice`);
    this.#state.conversations.table.add(conversation.index, conversation);
    this.#state.conversations.lines.open(conversation.index);
    this.#state.hash.add(conversationFact(conversation));
  }
}

/** Whether anyone can still read the conversation. */
function isReadable(state: ChatState, it: Readonly<Conversation>): boolean {
  if (it.kind === 'room') return it.members > 0 || isBeingImported(it);
  return [it.first, it.second].some(({ account }) => canTakePart(state, account));
}

/**
 * `countUnread` yields after `WORK_PER_YIELD` units of work. Skipping an ID costs 1, and a waiting line costs
 * `WORK_PER_LINE`, because it may have to be read from the disk.
 */
const WORK_PER_LINE = 100;
const WORK_PER_YIELD = 20_000;

/**
 * Stores the messages of a snapshot, and checks the references to undelivered ones. Each undelivered message
 * must have exactly one reference, from a mailbox, an in-flight queue or a client's result.
 */
export class MessageBuilder {
  readonly #state: ChatState;
  readonly #conversations: ConversationBuilder;
  /** How many messages belong to no conversation, and how many references to such messages were read. */
  #storedCount = 0;
  #referencedCount = 0;
  /**
   * Checksums over the IDs of those messages, and over the referenced IDs. Each is a 32-bit sum of the
   * scrambled IDs (`avalanche`), so the order in which they are read does not matter.
   */
  #storedChecksum = 0;
  #referencedChecksum = 0;
  /** The lowest and highest ID of the conversation lines that are still undelivered. */
  #firstWaiting = Infinity;
  #lastWaiting = 0;

  constructor(state: ChatState, conversations: ConversationBuilder) {
    this.#state = state;
    this.#conversations = conversations;
  }

  /** Reads message records up to the end of the item, and stores them unchanged. */
  readRecords(reader: ByteReader): void {
    const { messages, hash } = this.#state;
    messages.restoreRun(reader.part(reader.leftBytes), (record, fact) => {
      // The file's checksums guarantee that the texts are unchanged, and so valid UTF-8. Validating them
      // again would take a tenth of the startup time.
      const line = checkMessage(record);
      this.#register(record.id, line);
      hash.add(fact);
      if (line !== null) this.#state.conversations.history.add(line.conversation, line.share, fact.bytes);
      this.#conversations.metadata.message(record.id, record);
      return line;
    });
  }

  /** Records that a mailbox, a connection's in-flight queue, or a client's result refers to this message. */
  addReference(id: MessageId): void {
    const { firstLine } = this.#state.conversations;
    if (firstLine !== NO_MESSAGE && id >= firstLine) {
      this.#markWaiting(id);
      return;
    }
    this.#referencedCount += 1;
    this.#referencedChecksum = (this.#referencedChecksum + avalanche(id)) | 0;
  }

  /**
   * Throws unless each message outside a conversation has exactly one reference. The checksums show that the
   * IDs match. Looking up every message would take longer than the rest of the restore.
   */
  checkReferences(): void {
    if (this.#storedCount !== this.#referencedCount)
      throw new SnapshotError(
        `${this.#storedCount} messages are in it, and ${this.#referencedCount} places for them`,
      );
    if (this.#storedChecksum !== this.#referencedChecksum)
      throw new SnapshotError('it has places for other messages than are in it');
  }

  /**
   * Moves the undelivered lines from the history's count to their senders' counts of unread messages.
   * `readRecords` counted every line as history, because the references are read later. Iterates by ID,
   * because mailbox order would read each page of the history file many times.
   */
  *countUnread(): Pausing<void> {
    const { messages, conversations } = this.#state;
    let work = 0;
    for (let next = this.#firstWaiting; next <= this.#lastWaiting; next += 1) {
      const id = messages.skipGap(messageId(next));
      next = id;

      const head = messages.isWaiting(id) ? messages.lineHead(id) : undefined;
      if (head !== undefined) {
        conversations.history.remove(head.conversation, head.share, messages.factOf(id)?.bytes ?? 0);
        countAsUnread(this.#state, id);
      }

      work += head === undefined ? 1 : WORK_PER_LINE;
      if (work < WORK_PER_YIELD) continue;
      work = 0;
      yield;
    }
  }

  /**
   * Returns the account with this index for writing, and throws if the snapshot lacks it. Use it immediately.
   */
  writableAccount(index: number): Account {
    const account = this.#state.accounts.write(accountIndex(index));
    if (account === undefined) throw new SnapshotError(`it names account ${index}, which is not in it`);
    return account;
  }

  /**
   * Interns a text. If it is an account's name, returns the account's own string, so that it is in memory
   * only once.
   */
  internName(text: string): string {
    const index = this.#state.accountByNameKey.get(nameKey(text));
    const name = index === undefined ? undefined : this.#state.accounts.get(index)?.name;
    return name === text ? name : text;
  }

  /** Marks a line as not yet received by its recipient. */
  #markWaiting(id: MessageId): void {
    if (!this.#state.messages.tryMarkWaiting(id))
      throw new SnapshotError(`message ${id} is not in it, or has two places`);
    this.#firstWaiting = Math.min(this.#firstWaiting, id);
    this.#lastWaiting = Math.max(this.#lastWaiting, id);
  }

  /**
   * Validates the ID of a restored message, and adds it to its conversation or to the checksum of stored
   * messages.
   */
  #register(id: MessageId, line: CheckedLine | null): void {
    const { messages } = this.#state;
    if (!Number.isInteger(id) || id < 1 || id > messages.length || messages.has(id))
      throw new SnapshotError(`message ${id} cannot be, or is in it twice`);

    this.#conversations.addMessage(id, line);
    if (line !== null) return;
    this.#storedCount += 1;
    this.#storedChecksum = (this.#storedChecksum + avalanche(id)) | 0;
  }
}
