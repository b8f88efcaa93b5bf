/*
 * Restores the chat from a snapshot. `SnapshotRestore` receives the snapshot in pieces and splits them into
 * items (`snapshot-format.ts`). `StateBuilder` checks the order of the items, and passes each to the builder
 * for its kind. Indexes and counts are not in a snapshot, and are derived at the end.
 */

import { NO_MESSAGE } from '../ids.ts';
import type { Pausing } from '../../base/cold-store.ts';
import { ByteReader, UnreadableBytesError } from '../bytes/byte-reader.ts';
import { UnknownRulesError } from '../versions.ts';
import { nodeId, type StateRestore } from '../../base/ordered-log.ts';
import type { ChatState } from '../state/chat-state.ts';
import { ITEM, ItemSplitter, NEWEST_FORMAT, OLDEST_FORMAT, SnapshotError } from './snapshot-format.ts';
import { limits, newNodeRecord, nodeFact } from '../state/records.ts';
import { AccountBuilder, ClientBuilder, ConnectionBuilder } from './restored-accounts.ts';
import { ConversationBuilder, MessageBuilder } from './restored-conversations.ts';
import { Level, memberOf } from '../state/conversation.ts';
import { Hook, HookRoom } from '../state/settings-and-hooks.ts';
import {
  AuditEntry,
  Departure,
  Invitation,
  MAX_AUDIT_ENTRIES,
  PeopleScalars,
  auditClassCount,
} from '../state/people.ts';

/**
 * Builds a new state from the pieces of a snapshot, next to the live one. All the work is done in small
 * steps; `finish` only swaps it in.
 */
export class SnapshotRestore implements StateRestore {
  readonly #splitter: ItemSplitter;
  readonly #install: (state: ChatState) => void;
  #builder: StateBuilder | null;
  #deriveSteps: Pausing<void> | null = null;

  /**
   * `checkRules` throws for a version of the rules that this release lacks. `install` replaces the live state
   * with the restored one.
   */
  constructor(empty: ChatState, checkRules: (version: number) => void, install: (state: ChatState) => void) {
    const builder = new StateBuilder(empty, checkRules);
    this.#builder = builder;
    this.#splitter = new ItemSplitter((bytes, start, end) => builder.add(bytes, start, end));
    this.#install = install;
  }

  add(piece: Uint8Array): void {
    // Throws if this restore has already failed or finished.
    this.#activeBuilder();

    try {
      this.#splitter.add(piece);
    } catch (error) {
      this.#builder = null;
      if (error instanceof SnapshotError || error instanceof UnknownRulesError) throw error;
      if (error instanceof UnreadableBytesError)
        throw new SnapshotError('an item cannot be read', { cause: error });
      throw error;
    }
  }

  /** Does one short step of building the derived data, after the last piece. */
  derive(): 'more' | 'done' {
    const builder = this.#activeBuilder();

    // A step that throws ends the restore. So the builder is taken away now, and put back after the step.
    this.#builder = null;
    if (!this.#splitter.isEmpty) throw new SnapshotError('it ends within an item');

    this.#deriveSteps ??= builder.derive();
    const { done } = this.#deriveSteps.next();

    this.#builder = builder;
    return done === true ? 'done' : 'more';
  }

  finish(): void {
    while (this.derive() === 'more');
    const builder = this.#activeBuilder();
    this.#builder = null;
    this.#install(builder.finish());
  }

  #activeBuilder(): StateBuilder {
    if (this.#builder === null) throw new SnapshotError('this restore has ended already');
    return this.#builder;
  }
}

/** The section of each kind of item. Sections must appear in ascending order. */
const SECTION: Readonly<Record<number, number>> = {
  [ITEM.head]: 0,
  [ITEM.account]: 1,
  [ITEM.conversations]: 2,
  [ITEM.clock]: 2,
  [ITEM.hour]: 2,
  [ITEM.blocks]: 2,
  [ITEM.pair]: 2,
  [ITEM.room]: 2,
  [ITEM.membership]: 2,
  [ITEM.people]: 3,
  [ITEM.records]: 4,
  [ITEM.mailbox]: 5,
  [ITEM.kept]: 5,
  [ITEM.client]: 6,
  [ITEM.device]: 6,
  [ITEM.result]: 6,
  [ITEM.held]: 6,
  [ITEM.node]: 7,
  [ITEM.connection]: 7,
  [ITEM.inFlight]: 7,
  [ITEM.end]: 8,
};
/** The section with the records of `StoredTables`. */
const TABLES_SECTION = 3;
const HEAD_SECTION = 0;
const LAST_SECTION = 8;
/** Before the head, and for an item of an unknown kind. */
const NO_SECTION = -1;

/**
 * Builds a state from the items of a snapshot, with everything that is derived from them. Throws if they are
 * inconsistent.
 */
class StateBuilder {
  readonly #state: ChatState;
  readonly #reader = new ByteReader();
  readonly #checkRules: (version: number) => void;
  readonly #conversations: ConversationBuilder;
  readonly #messages: MessageBuilder;
  readonly #accounts: AccountBuilder;
  readonly #clients: ClientBuilder;
  readonly #connections: ConnectionBuilder;
  /** The section that is being read. */
  #section = NO_SECTION;
  /** The hash from the snapshot's head, which the restored state must match. */
  #expectedHash = '';

  constructor(empty: ChatState, checkRules: (version: number) => void) {
    this.#state = empty;
    this.#conversations = new ConversationBuilder(empty);
    this.#messages = new MessageBuilder(empty, this.#conversations);
    this.#checkRules = checkRules;
    this.#accounts = new AccountBuilder(this.#state, this.#messages);
    this.#clients = new ClientBuilder(this.#state, this.#messages);
    this.#connections = new ConnectionBuilder(this.#state, this.#messages);
  }

  /**
   * Reads the next item, from `start` to `end` (exclusive). Throws a `SnapshotError`, an
   * `UnreadableBytesError`, or what `checkRules` throws.
   */
  add(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader;
    reader.open(bytes, start, end);
    const kind = reader.byte();
    this.#enterSection(this.#sectionOf(kind));

    switch (kind) {
      case ITEM.head:
        this.#readHead(reader);
        break;
      case ITEM.account:
        this.#accounts.readAccount(reader);
        break;
      case ITEM.conversations:
        this.#conversations.readConversations(reader);
        break;
      case ITEM.clock:
        this.#conversations.readClock(reader);
        break;
      case ITEM.hour:
        this.#conversations.readHour(reader);
        break;
      case ITEM.blocks:
        this.#conversations.readBlocks(reader);
        break;
      case ITEM.pair:
        this.#conversations.readPair(reader);
        break;
      case ITEM.room:
        this.#conversations.readRoom(reader);
        break;
      case ITEM.membership:
        this.#conversations.readMembership(reader);
        break;
      case ITEM.device:
        this.#clients.readDevice(reader, this.#conversations);
        break;
      case ITEM.people:
        readPeople(this.#state, reader);
        break;
      case ITEM.records:
        this.#messages.readRecords(reader);
        break;
      case ITEM.mailbox:
        this.#accounts.readMailbox(reader);
        break;
      case ITEM.kept:
        this.#accounts.readMailboxMessages(reader);
        break;
      case ITEM.client:
        this.#clients.readClient(reader);
        break;
      case ITEM.result:
        this.#clients.readResult(reader);
        break;
      case ITEM.held:
        this.#clients.readHeldMessages(reader);
        break;
      case ITEM.node:
        this.#readNode(reader);
        break;
      case ITEM.connection:
        this.#connections.readConnection(reader);
        break;
      case ITEM.inFlight:
        this.#connections.readInFlight(reader);
        break;
      case ITEM.end:
        // This item has no fields.
        break;
      default:
        readRecord(this.#state, kind, reader);
    }

    reader.end();
  }

  /**
   * Builds the derived data that depends on all items. Yields about every millisecond. Throws a
   * `SnapshotError` if items are missing.
   */
  *derive(): Pausing<void> {
    if (this.#section !== LAST_SECTION) throw new SnapshotError('its end is missing');
    this.#messages.checkReferences();
    yield* this.#messages.countUnread();
    yield* this.#conversations.derive();
  }

  /** The complete state. Throws a `SnapshotError` if its hash differs from that of the frozen state. */
  finish(): ChatState {
    const hash = this.#state.hashHex();
    if (hash !== this.#expectedHash) {
      throw new SnapshotError(
        `it makes a state with the hash ${hash}, and was taken of one with ${this.#expectedHash}`,
      );
    }
    return this.#state;
  }

  /** An unknown kind gets `NO_SECTION`, which `#enterSection` rejects as out of order. */
  #sectionOf(kind: number): number {
    const section = SECTION[kind];
    if (section !== undefined) return section;
    return this.#state.tables.withItem(kind) === undefined ? NO_SECTION : TABLES_SECTION;
  }

  #enterSection(section: number): void {
    // Sections ascend, the head comes first, and the head and the end occur only once.
    const isFirstItem = this.#section === NO_SECTION;
    const isHead = section === HEAD_SECTION;
    const isRepeated = (isHead || section === LAST_SECTION) && section === this.#section;
    if (section < this.#section || isFirstItem !== isHead || isRepeated) {
      throw new SnapshotError('an item is of an unknown kind, or not in its place');
    }

    // A client is completed when the next one begins, so the last one has to be completed here.
    if (section > this.#section) this.#clients.finishClient();
    this.#section = section;
  }

  #readHead(reader: ByteReader): void {
    const format = reader.byte();
    if (format < OLDEST_FORMAT || format > NEWEST_FORMAT) {
      throw new SnapshotError(
        `its format is ${format}, and this program reads formats ${OLDEST_FORMAT} to ${NEWEST_FORMAT}`,
      );
    }

    const rules = reader.whole();
    this.#checkRules(rules);

    const state = this.#state;
    state.rules = rules;
    state.limits = limits.read(reader);

    // These count the accounts and messages that were ever created. Later items fill in those that still
    // exist.
    state.nameList.extendTo(reader.whole());
    state.messages.extendTo(reader.whole());

    state.clientUses = reader.whole();
    this.#expectedHash = reader.text();
  }

  #readNode(reader: ByteReader): void {
    const node = nodeId(reader.text());
    const incarnation = reader.whole();
    const { nodes, hash } = this.#state;
    if (nodes.has(node)) throw new SnapshotError(`the node ${node} is in it twice`);

    nodes.set(node, newNodeRecord(incarnation));
    hash.add(nodeFact(node, incarnation));
    this.#connections.beginNode(node);
  }
}

/**
 * Reads the cluster-wide values about users. One of them is `countedFrom`, the ID of the first message that
 * counts against its sender's quota of unread messages. It is 0 in the state until this item is read.
 */
function readPeople({ people, messages, conversations }: ChatState, reader: ByteReader): void {
  if (people.countedFrom !== NO_MESSAGE) throw new SnapshotError('its people begin twice');
  Object.assign(people, PeopleScalars.read(reader));
  // `countedFrom` is at most the next ID to be assigned. The rules gained conversations before they gained
  // this item, so the first message of conversations (`firstLine`) must have been read already.
  const { countedFrom } = people;
  if (countedFrom < 1 || countedFrom > messages.length + 1 || conversations.firstLine === NO_MESSAGE)
    throw new SnapshotError('its people begin at a message that cannot be');
}

/**
 * Checks that a record is consistent with the rest of the state, by item code. Records that refer to nothing
 * but their owner need no entry, because `isConsistent` checks the owner that their table declares.
 */
const RECORD_CHECKS: Readonly<Record<number, (state: ChatState, record: never) => boolean>> = {
  // A departure is an account that is deleted, but has not left all its rooms yet.
  [Departure.item]: ({ accounts }, { account }: Departure) => accounts.get(account) === undefined,
  [Invitation.item]: ({ people }, { number }: Invitation) => number <= people.invitationsEver,
  [AuditEntry.item]: ({ people, rules }, { number }: AuditEntry) =>
    number <= people.auditEntryCount && people.auditLog.size <= MAX_AUDIT_ENTRIES * auditClassCount(rules),
  // A deleted account keeps its notification level in a room until it has left that room.
  [Level.item]: ({ accounts, people, conversations }, { account, conversation }: Level) =>
    (accounts.get(account) !== undefined || people.departures.has(account)) &&
    conversations.of(account).includes(conversation),
  // A webhook's bot is a member of its room, and no other webhook has the same secret code.
  [Hook.item]: ({ conversations, hooksByKey }, { account, room, key }: Hook) => {
    const conversation = conversations.table.get(room);
    const isInRoom = conversation?.kind === 'room' && memberOf(conversation, account) !== null;
    return isInRoom && hooksByKey.count(key) === 1;
  },
  // A further room of a webhook needs that webhook, differs from its first room, and has its bot as a member.
  [HookRoom.item]: ({ conversations, hooks }, { account, room }: HookRoom) => {
    const conversation = conversations.table.get(room);
    const hook = hooks.get(account);
    const isFurtherRoom = hook !== undefined && hook.room !== room;
    return isFurtherRoom && conversation?.kind === 'room' && memberOf(conversation, account) !== null;
  },
};

/** Reads a record of one of the state's `StoredTables`. */
function readRecord(state: ChatState, item: number, reader: ByteReader): void {
  const record = state.tables.withItem(item)?.read(reader) ?? null;
  if (record === null || !isConsistent(state, item, record))
    throw new SnapshotError(`a record of kind ${item} cannot be, or is in it twice`);
}

/** Whether the record fits the state that was read so far. All accounts precede the records. */
function isConsistent(state: ChatState, item: number, record: unknown): boolean {
  const owner = state.tables.withItem(item)?.requiredOwnerOf(record) ?? null;
  if (owner !== null && state.accounts.get(owner) === undefined) return false;

  return RECORD_CHECKS[item]?.(state, record as never) ?? true;
}
