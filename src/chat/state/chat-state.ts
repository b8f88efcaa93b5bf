/*
 * `ChatState` holds all tables of the replicated state. `FrozenState` is a copy-on-write view of it, from
 * which a snapshot is written while commands continue. The functions at the end recompute the hash and the
 * memory estimate from scratch, to check the values that are maintained incrementally.
 *
 * A "fact" is one record's contribution to that hash and estimate. A "client" has identified itself with
 * `hello`, and a "dirty" connection may have new output.
 */

import {
  Account,
  Client,
  Connection,
  countersFact,
  deviceFact,
  heldFact,
  inFlightFact,
  mailboxFact,
  limitsFact,
  messageFact,
  messageFactBytes,
  nodeFact,
  ordinalFact,
  resultFact,
  rulesFact,
  type ChatLimits,
  type ConnectionRef,
  type NodeRecord,
} from './records.ts';
import {
  NO_MESSAGE,
  accountIndex,
  messageId,
  type AccountIndex,
  type ClientKey,
  type ConversationIndex,
  type ConnectionNumber,
  type MessageId,
  type NodeId,
} from '../ids.ts';
import {
  ConversationScalars,
  ConversationTables,
  Hour,
  clockFact,
  conversationLimitsFact,
  type FrozenConversations,
} from './conversation-tables.ts';
import { PendingChanges, Presence } from './presence.ts';
import { AppPassword, PeopleScalars, PeopleTables, appKey, nameKey } from './people.ts';
import { StoredTables, type FrozenTable } from './containers/stored-tables.ts';
import {
  ChunkedList,
  CowMap,
  RecordTable,
  type FrozenList,
  type FrozenMap,
} from './containers/copy-on-write.ts';
import { FileIndex, MessageMetadata, Pins, newReactionCache } from './message-metadata.ts';
import { ActivityMarks, Picture } from './activity-marks-and-pictures.ts';
import { UserGroupMember, userGroupMemberKey } from './user-groups.ts';
import { LeftRooms } from './left-rooms.ts';
import { MAX_EXEMPT_FACTOR } from './retention.ts';
import { NewWebhooks } from './new-webhooks.ts';
import { PendingPosts } from './pending-posts.ts';
import { ReservedNames } from './reserved-names.ts';
import { Charge, chargeKey } from './space.ts';
import { SpentUploads } from './spent-uploads.ts';
import { Hook, HookRoom, Setting, Subscription, hookRoomKey } from './settings-and-hooks.ts';
import { Level, blockFact, conversationFact, levelKey, membershipFact } from './conversation.ts';
import { MessageStore, type FrozenMessages } from './messages/message-store.ts';
import { ReplyIndex } from './reply-index.ts';
import { StateHash, type Fact } from '../schema/state-hash.ts';
import { refusesWhenFull } from './when-full.ts';
import type { ColdStore } from '../../base/cold-store.ts';
import { asBytes } from '../bytes/byte-writer.ts';
import { VERSION_WITH } from '../version-table.ts';
import { Alarm, AlarmNotice, alarmKey, noticeKey } from './alarms.ts';
import { SecondFactor } from './second-factors.ts';
import { LaterItem, NEVER, laterKey } from './later.ts';

/** The limits before the cluster is created, which allow nothing. */
const NO_LIMITS: ChatLimits = {
  mailboxMessages: 0,
  storedMessages: 0,
  accounts: 0,
  clientsPerAccount: 0,
  clientsWithoutAccount: 0,
  outstandingPerClient: 0,
  stateBytes: 0,
};

/**
 * The replicated state of the chat, which consists of its tables and their hash. The hash is the sum of the
 * hashes of all facts, such as an account or a message (`records.ts`). Only the functions that apply a
 * `Change` modify the tables, and they must update the hash.
 */
export class ChatState {
  limits = NO_LIMITS;
  /** The version of the rules by which commands are decided. */
  rules = 1;
  readonly hash = new StateHash();
  readonly accounts = new RecordTable<AccountIndex, Account>(Account.copy);
  /**
   * Accounts by the key of their name. IDs need no index, because an ID is the name plus a three-digit
   * suffix.
   */
  readonly accountByNameKey = new CowMap<string, AccountIndex>();
  /** A cache of recent account lookups by name; not part of the state. `findAccount` limits its size. */
  readonly nameCache = new Map<string, AccountIndex>();
  /** Names in order of creation. An account's name is at position `index - 1`. */
  readonly nameList = new ChunkedList<string>();
  readonly messages: MessageStore;
  readonly clients = new RecordTable<ClientKey, Client>(Client.copy);
  /**
   * The clients that are bound to no account, in no particular order. A login binds a client to its account.
   */
  readonly unboundClients = new Set<ClientKey>();
  readonly nodes = new Map<NodeId, NodeRecord>();
  /**
   * The nodes with connections that were marked as dirty since `ChatMachine.takeConcerned` was last called. A
   * "hint" like this only tells a node where to look for new output. It is not part of the state.
   */
  readonly dirtyNodes = new Set<NodeId>();
  /**
   * The rooms with new lines whose readers' connections have not been marked as dirty yet. A hint, not part
   * of the state.
   */
  readonly roomsWithNewLines = new Set<ConversationIndex>();
  /** A logical clock that counts the uses of clients, so that clients can be ordered by their last use. */
  clientUses = 0;
  readonly conversations = new ConversationTables();
  /**
   * The registry of the tables whose hashing and snapshot encoding follow from their record declarations.
   * `tables.of(Type, keyOf)` creates such a table, and `indexedBy` adds a lookup by another field.
   *
   * With `ownedByAccount` or `indexedByOwner`, each record is "owned" by an account, and is deleted together
   * with that account.
   */
  readonly tables = new StoredTables(this.hash);
  readonly people = new PeopleTables(this.tables);
  /** The reactions, last edit and file of each message that has any. */
  readonly messageMetadata = this.tables.of(MessageMetadata, (it) => it.message);
  /** The views' cache of summarized reactions, keyed by a message's stored ones. Not part of the state. */
  readonly reactionCache = newReactionCache();
  /** Derived: the files of messages. */
  readonly files = new FileIndex();
  /** Derived: the replies to each message. */
  readonly replies = new ReplyIndex();
  readonly pins = this.tables.of(Pins, (it) => it.conversation);
  /**
   * Notification levels and stars, per conversation and account. A record is removed when its account leaves
   * the conversation. A deleted account may need several more commands to leave all its rooms, so these
   * records are not declared as owned.
   */
  readonly levels = this.tables.of(Level, (it) => levelKey(it.conversation, it.account));
  /** Those of an account's `levels` that name a section. */
  readonly sectionsOf = this.levels.indexedBy((it) => (it.section === '' ? null : it.account));
  /** Webhooks, by their bot accounts. The next two index them by first room and by their code's digest. */
  readonly hooks = this.tables.ownedByAccount(Hook);
  readonly hooksIn = this.hooks.indexedBy((it) => it.room);
  readonly hooksByKey = this.hooks.indexedBy((it) => it.key);
  /** The further rooms of webhooks. */
  readonly hookRooms = this.tables.of(HookRoom, (it) => hookRoomKey(it));
  readonly hookRoomsOf = this.hookRooms.indexedByOwner((it) => it.account);
  readonly hookRoomsIn = this.hookRooms.indexedBy((it) => it.room);
  /** How many webhooks each user has created lately. */
  readonly newWebhooks = this.tables.ownedByAccount(NewWebhooks);
  /** Browsers' subscriptions to push notifications. */
  readonly subscriptions = this.tables.of(Subscription, (it) => it.address);
  readonly subscriptionsOf = this.subscriptions.indexedByOwner((it) => it.account);
  readonly settings = this.tables.of(Setting, (it) => it.name);
  /** App passwords. */
  readonly apps = this.tables.of(AppPassword, appKey);
  readonly appsOf = this.apps.indexedByOwner((it) => it.account);
  readonly secondFactors = this.tables.ownedByAccount(SecondFactor);
  readonly activityMarks = this.tables.ownedByAccount(ActivityMarks);
  readonly pictures = this.tables.ownedByAccount(Picture);
  readonly picturesByFile = this.pictures.indexedBy((it) => it.file.id);
  /** The members of user groups. The next two index them by account, and by the `nameKey` of the name. */
  readonly userGroupMembers = this.tables.of(UserGroupMember, userGroupMemberKey);
  readonly userGroupsByAccount = this.userGroupMembers.indexedByOwner((it) => it.account);
  readonly userGroupsByName = this.userGroupMembers.indexedBy((it) => nameKey(it.name));
  readonly leftRooms = this.tables.ownedByAccount(LeftRooms);
  readonly later = this.tables.of(LaterItem, (it) => laterKey(it));
  readonly laterOf = this.later.indexedByOwner((it) => it.account);
  /** A period in which no timer of `later` is due. A hint, not part of the state. */
  timersIdle = NEVER;
  readonly alarms = this.tables.of(Alarm, (it) => alarmKey(it));
  readonly alarmNotices = this.tables.of(AlarmNotice, (it) => noticeKey(it));
  readonly alarmNoticesOf = this.alarmNotices.indexedByOwner((it) => it.account);
  readonly spentUploads = new SpentUploads(this.tables);
  readonly pendingPosts = new PendingPosts(this.tables);
  readonly reservedNames = new ReservedNames(this.tables);
  /** What each user has taken of the last eighth of a limit. */
  readonly charges = this.tables.of(Charge, (it) => chargeKey(it));
  readonly chargesByCounter = this.charges.indexedBy((it) => it.counter);
  /** Derived: who is online. */
  readonly presence = new Presence();
  /** Derived: how many devices are logged in, all accounts together. */
  deviceLogins = 0;
  /** Derived: the part of `bytes` that the records of open connections take. */
  connectionBytes = 0;
  /** The changes that nodes still have to push to their connections. A hint, not part of the state. */
  readonly pendingChanges = new PendingChanges();
  /** The cluster time of the entry that is being applied. Not part of the state. */
  atMs = 0;
  /** How many changes this replica has applied. It invalidates caches of views, and is not replicated. */
  revision = 0;

  constructor(cold: ColdStore | null = null) {
    this.messages = new MessageStore(cold);
  }

  get nextAccount(): AccountIndex {
    return accountIndex(this.nameList.length + 1);
  }

  get nextMessage(): MessageId {
    return messageId(this.messages.length + 1);
  }

  /** The highest ID that was assigned to a message. */
  get lastMessage(): MessageId {
    return messageId(this.messages.length);
  }

  connection(ref: ConnectionRef): Readonly<Connection> | undefined {
    return this.nodes.get(ref.node)?.connections.get(ref.number);
  }

  /** Returns the connection for writing. It is copied first if a frozen state shares it. */
  writeConnection(ref: ConnectionRef): Connection | undefined {
    return this.nodes.get(ref.node)?.connections.write(ref.number);
  }

  /** Marks the connection as dirty, because its view may have changed. */
  markConnectionDirty(ref: ConnectionRef): void {
    this.nodes.get(ref.node)?.dirtyConnections.add(ref.number);
    this.dirtyNodes.add(ref.node);
  }

  /** Runs `alter` on the writable account, and updates the hash. */
  alterAccount(index: AccountIndex, alter: (account: Account) => void): void {
    const account = this.accounts.write(index);
    if (account === undefined) return;
    this.hash.remove(Account.fact(account));
    alter(account);
    this.hash.add(Account.fact(account));
    this.presence.markDirty(index);
  }

  /** Runs `alter` on the writable client, and updates the hash. */
  alterClient(key: ClientKey, alter: (client: Client) => void): void {
    const client = this.clients.write(key);
    if (client === undefined) return;
    this.hash.remove(Client.fact(client));
    if (client.account !== null) this.presence.markDirty(client.account);
    alter(client);
    if (client.account !== null) this.presence.markDirty(client.account);
    this.hash.add(Client.fact(client));
  }

  /**
   * Runs `alter` on the writable connection, updates the hash, and marks the connection as dirty. Creates its
   * record if there is none yet.
   */
  alterConnection(ref: ConnectionRef, alter: (connection: Connection) => void): void {
    const connection = this.writeConnection(ref) ?? this.#createConnection(ref);
    if (connection === undefined) return;
    this.removeConnectionFact(Connection.fact(connection));
    alter(connection);
    this.addConnectionFact(Connection.fact(connection));
    this.markConnectionDirty(ref);
  }

  /** Adds a fact that ends with its connection to the hash. */
  addConnectionFact(fact: Fact): void {
    this.connectionBytes += fact.bytes;
    this.hash.add(fact);
  }

  removeConnectionFact(fact: Fact): void {
    this.connectionBytes -= fact.bytes;
    this.hash.remove(fact);
  }

  /**
   * The state's hash, as 16 hex digits. It is the running sum of the facts, plus a few values that are
   * cheaper to add here than to keep updated.
   */
  hashHex(): string {
    return withScalars(this.hash, {
      rules: this.rules,
      limits: this.limits,
      accountsEver: this.nameList.length,
      messagesEver: this.messages.length,
      clientUses: this.clientUses,
      conversations: this.conversations,
      people: this.people,
    });
  }

  /** The approximate memory of the state. Calculated from the facts, so it is the same on every replica. */
  get bytes(): number {
    return this.hash.bytes + this.messages.chunkBytes + this.nameList.chunkBytes;
  }

  /**
   * The part of `bytes` that does not count against `limits.stateBytes`: the stored messages of history
   * (`history.lineBytes`), which nodes keep on disk. It is capped at `MAX_EXEMPT_FACTOR` times the limit. The
   * index of history and the messages' metadata always count.
   */
  get exemptBytes(): number {
    if (this.rules < VERSION_WITH.historyOnDisk) return 0;
    return Math.min(this.conversations.history.lineBytes, MAX_EXEMPT_FACTOR * this.limits.stateBytes);
  }

  /**
   * The bytes that count against `limits.stateBytes`. Under `whenFull=refuse`, connections do not. Logging in
   * is never refused there, so one user's connections could fill the chat. Each node limits their number.
   */
  get limitedBytes(): number {
    return this.bytes - this.exemptBytes - (refusesWhenFull(this) ? this.connectionBytes : 0);
  }

  /** An immutable view of the present state. Later changes copy what they touch. */
  freeze(): FrozenState {
    return {
      hash: this.hashHex(),
      rules: this.rules,
      limits: this.limits,
      accounts: this.accounts.freeze(),
      nameList: this.nameList.freeze(),
      messages: this.messages.freeze(),
      clients: this.clients.freeze(),
      nodes: Array.from(this.nodes, ([node, { incarnation, connections }]) => ({
        node,
        incarnation,
        connections: connections.freeze(),
      })),
      clientUses: this.clientUses,
      conversations: this.conversations.freeze(),
      people: this.people.freeze(),
      tables: this.tables.freeze(),
    };
  }

  #createConnection(ref: ConnectionRef): Connection | undefined {
    const connections = this.nodes.get(ref.node)?.connections;
    if (connections === undefined) return undefined;
    const connection = Connection.create({ ref });
    connections.add(ref.number, connection);
    this.addConnectionFact(Connection.fact(connection));
    this.addConnectionFact(ordinalFact(connection));
    return connection;
  }
}

/** What the hash covers besides the facts that are summed. */
interface Scalars {
  readonly rules: number;
  readonly limits: ChatLimits;
  readonly accountsEver: number;
  readonly messagesEver: number;
  readonly clientUses: number;
  readonly conversations: ConversationScalars;
  readonly people: PeopleScalars;
}

/** Combines the sum of the facts with the scalars into the state's hash. */
function withScalars(sum: StateHash, it: Scalars): string {
  const hash = sum.copy();
  hash.add(rulesFact(it.rules));
  hash.add(limitsFact(it.limits));
  hash.add(countersFact(it.accountsEver, it.messagesEver, it.clientUses));

  // A feature's values enter the hash only once the rules have it, so that older states keep their hashes.
  // `firstLine` is the first message that belongs to a conversation, and `countedFrom` the first that counts
  // against its sender's quota. Each is `NO_MESSAGE` until the rules gain that feature.
  const { conversations } = it;
  if (conversations.firstLine !== NO_MESSAGE) {
    hash.add(conversationLimitsFact(conversations.limits));
    hash.add(ConversationScalars.fact(conversations));
  }
  if (it.people.countedFrom !== NO_MESSAGE) hash.add(PeopleScalars.fact(it.people));

  return hash.toHex();
}

/** An immutable view of the whole state at one moment, from which a snapshot is written. */
export interface FrozenState {
  /** The maintained hash at that moment. */
  readonly hash: string;
  /** The version of the rules. */
  readonly rules: number;
  readonly limits: ChatLimits;
  readonly accounts: FrozenMap<AccountIndex, Readonly<Account>>;
  readonly nameList: FrozenList<string>;
  readonly messages: FrozenMessages;
  readonly clients: FrozenMap<ClientKey, Readonly<Client>>;
  readonly nodes: readonly FrozenNode[];
  readonly clientUses: number;
  readonly conversations: FrozenConversations;
  readonly people: PeopleScalars;
  readonly tables: readonly FrozenTable[];
}

interface FrozenNode {
  readonly node: NodeId;
  readonly incarnation: number;
  readonly connections: FrozenMap<ConnectionNumber, Readonly<Connection>>;
}

/** Computes a state's hash from all of its facts. The maintained hash must equal it. */
export function recomputeHash(state: FrozenState): string {
  return withScalars(sumOfFacts(state), {
    rules: state.rules,
    limits: state.limits,
    accountsEver: state.nameList.length,
    messagesEver: state.messages.length,
    clientUses: state.clientUses,
    conversations: state.conversations,
    people: state.people,
  });
}

/** Computes a state's `limitedBytes` from all of its facts. The maintained number must equal it. */
export function recomputeBytes(state: FrozenState): number {
  const { messages, conversations, rules } = state;
  const bytes = sumOfFacts(state).bytes + messages.chunkBytes + state.nameList.chunkBytes;
  if (rules < VERSION_WITH.historyOnDisk || conversations.firstLine === NO_MESSAGE) return bytes;

  // Recompute `exemptBytes`, for which the live state has the running total `history.lineBytes`. History is
  // every message that belongs to a conversation (from the ID `firstLine` on), except the direct messages
  // that still wait for their recipient.
  let historyBytes = 0;
  for (const { id, start, end } of messages.records())
    if (id >= conversations.firstLine && !messages.isWaiting(id))
      historyBytes += messageFactBytes(end - start);

  const connections = new StateHash();
  if (conversations.whenFull === 'refuse') addConnectionFacts(connections, state);
  return bytes - connections.bytes - Math.min(historyBytes, MAX_EXEMPT_FACTOR * state.limits.stateBytes);
}

function sumOfFacts(state: FrozenState): StateHash {
  const sum = new StateHash();
  for (const account of state.accounts.values()) {
    sum.add(Account.fact(account));
    for (const message of account.mailbox) sum.add(mailboxFact(account.index, message));
  }

  for (const record of state.messages.records()) sum.add(messageFact(record.id, asBytes(record)));

  for (const client of state.clients.values()) {
    sum.add(Client.fact(client));
    if (client.receivedUpTo !== null) sum.add(deviceFact(client.key, client.receivedUpTo));
    for (const [number, stored] of client.results) sum.add(resultFact(client.key, number, stored));
    for (const [number, held] of client.held) sum.add(heldFact(client.key, number, held));
  }

  addConversationFacts(sum, state.conversations);
  for (const table of state.tables) table.addToHash(sum);

  for (const { node, incarnation } of state.nodes) sum.add(nodeFact(node, incarnation));
  addConnectionFacts(sum, state);
  return sum;
}

function addConnectionFacts(sum: StateHash, { nodes }: FrozenState): void {
  for (const { connections } of nodes) {
    for (const connection of connections.values()) {
      sum.add(Connection.fact(connection));
      sum.add(ordinalFact(connection));
      for (const entry of connection.inFlight) sum.add(inFlightFact(connection.ref, entry));
    }
  }
}

function addConversationFacts(sum: StateHash, it: FrozenConversations): void {
  for (const conversation of it.table.values()) {
    sum.add(conversationFact(conversation));
    if (conversation.kind === 'pair') continue;
    for (const [account, membership] of conversation.memberships)
      sum.add(membershipFact(conversation.index, account, membership));
  }

  for (const { account, blocks } of it.blocks.values())
    for (const block of blocks) sum.add(blockFact(account, block));
  for (const [node, offsetMs] of it.clocks) sum.add(clockFact(node, offsetMs));
  for (const hour of it.hours) sum.add(Hour.fact(hour));
}
