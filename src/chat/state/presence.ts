/*
 * Who is connected, and whom a node must update. In this order: lookups between connections, clients and
 * accounts; `Presence`, which tracks who is online; marking connections as "dirty", which means that they may
 * have new output; and `PendingChanges`, which collects other updates for clients.
 *
 * A "client" has identified itself with `hello`. A "device" is a client that receives all its account's
 * conversations. An account's "session" is its one login that is not a device. A "line" is a message or event
 * in a conversation.
 */

import {
  NO_MESSAGE,
  type AccountIndex,
  type ClientKey,
  type ConversationIndex,
  type MessageId,
  type NodeId,
} from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import type { Account, Client, Connection } from './records.ts';
import { memberOf } from './conversation.ts';
import { addStaleLine, type StaleLine, type StaleLines } from './stale-lines.ts';

/** The connection's client, unless that client has moved to another connection, or was evicted. */
export function currentClient(
  state: ChatState,
  connection: Readonly<Connection> | undefined,
): Readonly<Client> | undefined {
  return connection?.clientStatus.kind === 'current'
    ? state.clients.get(connection.clientStatus.client)
    : undefined;
}

/** The account that this connection, or its client, is logged in as. */
export function loginOf(state: ChatState, connection: Readonly<Connection> | undefined): AccountIndex | null {
  return loginOfClient(currentClient(state, connection), connection);
}

/** Like `loginOf`, for a caller that has already looked up the connection's client. */
export function loginOfClient(
  client: Readonly<Client> | undefined,
  connection: Readonly<Connection> | undefined,
): AccountIndex | null {
  if (connection === undefined) return null;
  return connection.clientStatus.kind === 'current' ? (client?.account ?? null) : connection.account;
}

/** The open connection of the account's session, if it has one. Devices are not considered. */
export function onlineConnection(
  state: ChatState,
  account: Readonly<Account>,
): Readonly<Connection> | undefined {
  const { session } = account;
  if (session === null) return undefined;
  const at = session.kind === 'connection' ? session.at : state.clients.get(session.client)?.connection;
  return at === null || at === undefined ? undefined : state.connection(at);
}

/**
 * The `count` clients to evict first. Idle clients come before connected ones, and within each group the
 * least recently used comes first.
 */
export function oldestClients(
  state: ChatState,
  candidateKeys: Iterable<ClientKey>,
  count: number,
): readonly ClientKey[] {
  if (count <= 0) return [];
  const candidates = new Set(candidateKeys);
  const chosen: ClientKey[] = [];
  // `count` is nearly always 1, so finding the minimum is cheaper than sorting.
  while (chosen.length < count) {
    const oldest = oldestOf(state, candidates);
    if (oldest === undefined) break;
    candidates.delete(oldest.key);
    chosen.push(oldest.key);
  }
  return chosen;
}

function oldestOf(state: ChatState, candidateKeys: ReadonlySet<ClientKey>): Readonly<Client> | undefined {
  let oldest: Readonly<Client> | undefined;
  for (const key of candidateKeys) {
    const client = state.clients.get(key);
    if (client !== undefined && (oldest === undefined || isOlder(client, oldest))) oldest = client;
  }
  return oldest;
}

function isOlder(a: Readonly<Client>, b: Readonly<Client>): boolean {
  const aIsIdle = a.connection === null;
  const bIsIdle = b.connection === null;
  return aIsIdle === bIsIdle ? a.lastUse < b.lastUse : aIsIdle;
}

/**
 * An account's unreceived messages, in order. They are in its mailbox, in flight to connections, or held by
 * clients' stored results.
 */
export function unreceivedBy(state: ChatState, index: AccountIndex): readonly MessageId[] {
  const account = state.accounts.get(index);
  if (account === undefined) return [];
  const inMailbox = account.mailbox.after(0, Infinity);
  // `outstanding` counts the messages that are in flight or held. Finding them scans all connections and
  // clients, but there rarely are any: only while another connection is reading the mailbox.
  return account.outstanding === 0
    ? inMailbox
    : [...inMailbox, ...outstandingOf(state, index)].sort((a, b) => a - b);
}

function* outstandingOf(state: ChatState, index: AccountIndex): Generator<MessageId> {
  for (const { connections } of state.nodes.values())
    for (const { inFlight } of connections.values())
      for (const it of inFlight) if (it.account === index) yield it.message;
  for (const { held } of state.clients.values())
    for (const it of held.values()) if (it.account === index) yield* it.messages;
}

/**
 * Tracks who is online, and in which rooms, so that a line in a room costs nothing for offline members.
 * Derived from logins and connections. Group conversations are not tracked, because they have few members,
 * and a login would have to update thousands of them.
 */
export class Presence {
  readonly #online = new Set<AccountIndex>();
  readonly #inRoom = new Map<ConversationIndex, Set<AccountIndex>>();
  /** Accounts whose logins have changed since the last check. */
  readonly #dirty = new Set<AccountIndex>();

  get online(): ReadonlySet<AccountIndex> {
    return this.#online;
  }

  /** The members of a room or group conversation who are online. */
  inRoom({ conversations }: ChatState, room: ConversationIndex): Iterable<AccountIndex> {
    const record = conversations.table.get(room);
    if (record?.kind !== 'room' || record.groupAccounts === null) return this.#inRoom.get(room) ?? [];

    // It has `groupAccounts`, so it is a group conversation, whose few members are checked one by one.
    return [...record.memberships.keys()].filter(
      (it) => this.#online.has(it) && memberOf(record, it) !== null,
    );
  }

  /** Marks the account for the next `flush`, because its logins may have changed. */
  markDirty(account: AccountIndex): void {
    this.#dirty.add(account);
  }

  /** Updates all accounts whose logins have changed. Call this after each command. */
  flush(state: ChatState): void {
    if (this.#dirty.size === 0) return;
    // Presence is tracked only once the cluster's rules have conversations, which sets `firstLine`.
    if (state.conversations.firstLine !== NO_MESSAGE)
      for (const account of this.#dirty) this.#refresh(state, account);
    this.#dirty.clear();
  }

  /** Updates the room's set of online members after the account has joined or left. */
  roomChanged(state: ChatState, room: ConversationIndex, account: AccountIndex): void {
    const record = state.conversations.table.get(room);
    if (record?.kind !== 'room' || record.groupAccounts !== null) return;
    if (memberOf(record, account) !== null && this.#online.has(account)) this.#enter(room, account);
    else this.#leave(room, account);
  }

  #refresh(state: ChatState, account: AccountIndex): void {
    const isOnline = isAccountOnline(state, account);
    if (isOnline === this.#online.has(account)) return;
    if (isOnline) this.#online.add(account);
    else this.#online.delete(account);
    state.pendingChanges.presence(account);
    for (const room of state.conversations.joinedRooms(account))
      if (isOnline) this.#enter(room, account);
      else this.#leave(room, account);
  }

  #enter(room: ConversationIndex, account: AccountIndex): void {
    const present = this.#inRoom.get(room);
    if (present === undefined) this.#inRoom.set(room, new Set([account]));
    else present.add(account);
  }

  #leave(room: ConversationIndex, account: AccountIndex): void {
    const present = this.#inRoom.get(room);
    if (present?.delete(account) === true && present.size === 0) this.#inRoom.delete(room);
  }
}

/** Whether the account has an open connection, of a device or of any other client. */
function isAccountOnline(state: ChatState, index: AccountIndex): boolean {
  const account = state.accounts.get(index);
  if (account === undefined) return false;
  if (onlineConnection(state, account) !== undefined) return true;
  return account.devices.some((key) => (state.clients.get(key)?.connection ?? null) !== null);
}

/**
 * Marks the connections of the account's devices as dirty, so that their nodes check for something to send.
 */
export function markDevicesDirty(state: ChatState, account: AccountIndex): void {
  const devices = state.accounts.get(account)?.devices ?? [];
  for (const key of devices) {
    const at = state.clients.get(key)?.connection ?? null;
    if (at !== null) state.markConnectionDirty(at);
  }
}

/**
 * Marks all connections that show the account's rooms as dirty. They are those of its devices and of its
 * session.
 */
export function markReaderDirty(state: ChatState, account: AccountIndex): void {
  markDevicesDirty(state, account);
  const record = state.accounts.get(account);
  const at = record === undefined ? undefined : onlineConnection(state, record);
  if (at !== undefined) state.markConnectionDirty(at.ref);
}

/**
 * Marks the readers of all rooms with new lines as dirty. Runs once for many commands, so that a line costs
 * the same in a room of any size.
 */
export function markReadersDirty(state: ChatState): void {
  if (state.roomsWithNewLines.size === 0) return;
  const readers = new Set<AccountIndex>();
  for (const room of state.roomsWithNewLines)
    for (const account of state.presence.inRoom(state, room)) readers.add(account);
  state.roomsWithNewLines.clear();
  for (const account of readers) markReaderDirty(state, account);
}

/**
 * The changes besides new lines that a node may have to push to its connections. A hint, not part of the
 * state.
 */
export interface ChangeSet {
  /** Accounts that went online or offline. */
  readonly presence: ReadonlySet<AccountIndex>;
  /**
   * Per account, the conversations in which its read mark or membership has changed, or in which others have
   * received its messages.
   */
  readonly marks: ReadonlyMap<AccountIndex, ReadonlySet<ConversationIndex>>;
  /**
   * Accounts whose devices must reload their list of conversations, such as after an account was deleted or a
   * room has changed.
   */
  readonly listChanged: ReadonlySet<AccountIndex>;
  /** Accounts whose items of Later have changed. */
  readonly later: ReadonlySet<AccountIndex>;
  /** Messages whose reactions have changed. */
  readonly reactions: ReadonlySet<MessageId>;
  /** Conversations whose pinned messages have changed. */
  readonly pins: ReadonlySet<ConversationIndex>;
  /** Per conversation, the lines that have changed although no pushed line reports it. */
  readonly staleLines: ReadonlyMap<ConversationIndex, StaleLines>;
  /**
   * Per room, the accounts that have caused an event there, such as a join. A block hides these lines too.
   */
  readonly roomEvents: ReadonlyMap<ConversationIndex, ReadonlySet<AccountIndex>>;
  /** Rooms whose name or settings have changed. */
  readonly roomSettings: ReadonlySet<ConversationIndex>;
  /** The names of deleted accounts, each with the ID of the chat's last line at that time. */
  readonly deletedAccounts: ReadonlyMap<string, number>;
  /** Accounts whose profile has changed, with the names of the changed fields. */
  readonly profiles: ReadonlyMap<AccountIndex, ReadonlySet<string>>;
  /** Accounts whose marks in Activity have changed. */
  readonly activityMarks: ReadonlySet<AccountIndex>;
  /** The history limits or the version of the rules have changed. */
  readonly history: boolean;
  /** A user group has gained or lost a member. */
  readonly userGroups: boolean;
  /** The state was restored from a snapshot, so anything may have changed. */
  readonly everything: boolean;
}

/** The mutable form of `ChangeSet`, used while changes are collected. */
interface MutableChangeSet extends ChangeSet {
  readonly presence: Set<AccountIndex>;
  readonly marks: Map<AccountIndex, Set<ConversationIndex>>;
  readonly listChanged: Set<AccountIndex>;
  readonly later: Set<AccountIndex>;
  readonly reactions: Set<MessageId>;
  readonly pins: Set<ConversationIndex>;
  readonly staleLines: Map<ConversationIndex, StaleLines>;
  readonly roomEvents: Map<ConversationIndex, Set<AccountIndex>>;
  readonly roomSettings: Set<ConversationIndex>;
  readonly deletedAccounts: Map<string, number>;
  readonly profiles: Map<AccountIndex, Set<string>>;
  readonly activityMarks: Set<AccountIndex>;
  history: boolean;
  userGroups: boolean;
}

export const emptyChangeSet = (): MutableChangeSet => ({
  presence: new Set(),
  marks: new Map(),
  listChanged: new Set(),
  later: new Set(),
  reactions: new Set(),
  pins: new Set(),
  staleLines: new Map(),
  roomEvents: new Map(),
  roomSettings: new Set(),
  deletedAccounts: new Map(),
  profiles: new Map(),
  activityMarks: new Set(),
  history: false,
  userGroups: false,
  everything: false,
});

/**
 * Collects the changes that nodes must push. Each method but `take` records one change in the `ChangeSet`
 * field that it is named after. There is one set for each node that has called `take` before, which is nearly
 * always just the local node.
 */
export class PendingChanges {
  readonly #pending = new Map<NodeId, MutableChangeSet>();

  presence(account: AccountIndex): void {
    for (const it of this.#pending.values()) it.presence.add(account);
  }

  marks(account: AccountIndex, conversation: ConversationIndex): void {
    for (const { marks } of this.#pending.values()) {
      const changed = marks.get(account);
      if (changed === undefined) marks.set(account, new Set([conversation]));
      else changed.add(conversation);
    }
  }

  listChanged(account: AccountIndex): void {
    for (const it of this.#pending.values()) it.listChanged.add(account);
  }

  later(account: AccountIndex): void {
    for (const it of this.#pending.values()) it.later.add(account);
  }

  reactions(message: MessageId): void {
    for (const it of this.#pending.values()) it.reactions.add(message);
  }

  pins(conversation: ConversationIndex): void {
    for (const it of this.#pending.values()) it.pins.add(conversation);
  }

  staleLines(index: ConversationIndex, pair: StaleLines['pair'], line: StaleLine): void {
    for (const { staleLines } of this.#pending.values()) {
      // `first` and `last` bound the conversation's stale lines, and `addStaleLine` widens that range.
      const stale = staleLines.get(index) ?? {
        index,
        pair,
        first: Infinity,
        last: 0,
        lines: [],
        copies: new Map(),
      };
      staleLines.set(index, stale);
      addStaleLine(stale, line);
    }
  }

  roomEvents(room: ConversationIndex, sender: AccountIndex): void {
    for (const { roomEvents } of this.#pending.values())
      roomEvents.set(room, (roomEvents.get(room) ?? new Set()).add(sender));
  }

  roomSettings(room: ConversationIndex): void {
    for (const it of this.#pending.values()) it.roomSettings.add(room);
  }

  deletedAccounts(name: string, lastLine: number): void {
    for (const it of this.#pending.values()) it.deletedAccounts.set(name, lastLine);
  }

  profile(account: AccountIndex, parts: readonly string[]): void {
    for (const { profiles } of this.#pending.values())
      profiles.set(account, new Set([...(profiles.get(account) ?? []), ...parts]));
  }

  activityMarks(account: AccountIndex): void {
    for (const it of this.#pending.values()) it.activityMarks.add(account);
  }

  historyLimits(): void {
    for (const it of this.#pending.values()) it.history = true;
  }

  userGroups(): void {
    for (const it of this.#pending.values()) it.userGroups = true;
  }

  /**
   * Returns and resets the changes since the node's last call; null if there are none. The first call reports
   * that anything may have changed.
   */
  take(node: NodeId): ChangeSet | null {
    const collected = this.#pending.get(node);
    if (collected === undefined) {
      this.#pending.set(node, emptyChangeSet());
      return { ...emptyChangeSet(), everything: true };
    }

    // Each field is a flag, a set or a map.
    const isEmpty = Object.values(collected).every((it: boolean | { readonly size: number }) =>
      typeof it === 'boolean' ? !it : it.size === 0,
    );
    if (isEmpty) return null;

    this.#pending.set(node, emptyChangeSet());
    return collected;
  }
}
