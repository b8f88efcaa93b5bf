/*
 * The state's conversations and their lookup indexes (`ConversationTables`). After the class come the
 * functions that resolve a conversation's name, the cluster's wall clock, and the counters of history.
 *
 * A conversation is a room or a `pair`, the direct messages of two users. A group conversation is a room with
 * `groupAccounts`. A "line" is a message or event in a conversation. "Cluster time" is the replicated
 * monotonic clock, and a "fact" is a record's contribution to the state's hash.
 */

import { account, list, message, messageOrNone, node, signed, whole, type ValueOf } from '../schema/field.ts';
import { added, addedWithDefault, group } from '../schema/group.ts';
import { factOf, notInHash, record } from '../schema/record.ts';
import {
  NO_MESSAGE,
  conversationIndex,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type NodeId,
  type MessageIdOrNone,
} from '../ids.ts';
import { CowMap, RecordTable, type FrozenMap } from './containers/copy-on-write.ts';
import { findPartner, isConfined, isOpenTo } from './guests.ts';
import { nameKey } from './people.ts';
import {
  DEFAULT_CONVERSATION_LIMITS,
  conversationLimits,
  copyConversation,
  isBeingImported,
  memberOf,
  membershipIn,
  otherSide,
  type Blocks,
  type Conversation,
  type Room,
} from './conversation.ts';
import { AddedRooms } from './added-rooms.ts';
import { addTo } from './containers/counts.ts';
import { LineIndex } from './containers/message-lists.ts';
import { HistoryUsage } from './history-usage.ts';
import { RoomsBySlackId } from './origins.ts';
import { accountOfShare, isWebhookShare, type Share } from './shares.ts';
import { whenFull, type WhenFull } from './when-full.ts';
import type { ChatState } from './chat-state.ts';
import { copyIntoLarger } from '../../base/memory.ts';
import { MAX_PER_KEY, lookKeys } from '../text/look-alikes.ts';
import { countCopy } from '../../base/work.ts';
import { clampTime } from './clamp-time.ts';

/** The first message of an hour of cluster time. Hours without messages have no record. */
export type Hour = ValueOf<typeof Hour>;
export const Hour = record('hour', { item: 16, fact: 24, bytes: 50 }, { hour: whole, first: message });

/** Hashes how far a node's wall clock is ahead of cluster time. */
export const clockFact = factOf('clock', { fact: 23, bytes: 0 }, node, signed);

export const conversationLimitsFact = factOf(
  'conversationLimits',
  { fact: 27, bytes: 0 },
  conversationLimits,
);

/**
 * Bounds for `pairKey`, which packs two account indexes into one number. Two indexes below `SMALL_INT_LIMIT`
 * fit into a small integer, which is the fastest map key. Below `DOUBLE_LIMIT`, they fit into a double.
 */
const SMALL_INT_LIMIT = 2 ** 15;
const DOUBLE_LIMIT = 2 ** 26;
const INITIAL_CAPACITY = 4_096;
/** An account's list of conversations can get an index of positions above this length. */
const LONG_LIST = 1_024;
/** Indexing the positions of a long list takes about as long as this many scans of it. */
const SCANS_PER_INDEX = 512;
/** The entry in `#owners` for a direct conversation, which has no owner. */
const PAIR = -1;
const NONE: readonly never[] = [];

/**
 * A "flooder" is a share (`shares.ts`) that has more than a quarter of all history. When space runs out, its
 * oldest lines are removed before anyone else's. The mark records the progress: the lines of that account, or
 * of its webhooks, are removed up to the message `trimmedTo`.
 */
export type FloodMark = ValueOf<typeof floodMark>;
const floodMark = group('floodMark', { account, trimmedTo: whole });

/** The cluster-wide values that concern conversations. */
export type ConversationScalars = ValueOf<typeof ConversationScalars>;
export const ConversationScalars = record(
  'conversations',
  { item: 14, fact: 28, bytes: 0 },
  {
    limits: notInHash(DEFAULT_CONVERSATION_LIMITS, conversationLimits),
    /** The first message that belongs to a conversation; 0: the cluster's rules have no conversations yet. */
    firstLine: whole,
    /** How many conversations were ever created. */
    createdCount: whole,
    /**
     * History is removed up to this message. Earlier messages that still wait for their recipient are removed
     * once received.
     */
    trimmedTo: whole,
    /** The next conversation to shorten after the line limit was lowered; 0: none exceeds the limit. */
    nextToShorten: whole,
    /** Added to cluster time, it gives the wall-clock time that users see. */
    offsetMs: signed,
    /**
     * From this message on, `MessageMetadata` records hold a message's last edit; 0: the cluster's rules have
     * no metadata yet.
     */
    metadataFrom: addedWithDefault(0, messageOrNone),
    /** The marks of the most recent flooders, the newest last. Unset until the first flood. */
    floodMarks: added(list(floodMark)),
    /** Such marks for the shares of users' webhooks. With a list of their own, they push out no account's. */
    webhookFloodMarks: added(list(floodMark)),
    whenFull: addedWithDefault<WhenFull>('delete-oldest', whenFull),
  },
);

/** All conversations of the state, and what is derived from them. */
export class ConversationTables implements ConversationScalars {
  readonly table = new RecordTable<ConversationIndex, Conversation>(copyConversation);
  readonly blocks = new CowMap<AccountIndex, Blocks>();
  limits = DEFAULT_CONVERSATION_LIMITS;
  firstLine = NO_MESSAGE;
  createdCount = 0;
  trimmedTo = 0;
  nextToShorten = 0;
  offsetMs = 0;
  metadataFrom: MessageIdOrNone = NO_MESSAGE;
  floodMarks: readonly FloodMark[] | undefined = undefined;
  webhookFloodMarks: readonly FloodMark[] | undefined = undefined;
  whenFull: WhenFull = 'delete-oldest';
  /** How far each node's wall clock is ahead of cluster time, as last reported. */
  clocks: ReadonlyMap<NodeId, number> = new Map();
  /** The first message of each hour, ascending. */
  hours: readonly Hour[] = [];

  /* The fields below are derived, and are not in snapshots. */

  readonly lines = new LineIndex();
  readonly history = new HistoryUsage();
  readonly added = new AddedRooms();
  readonly bySlackId = new RoomsBySlackId();
  /** The cache of `protectedLines`, by a conversation's list of pins. An entry is freed with that list. */
  readonly protectedByPins = new WeakMap<readonly MessageId[], readonly MessageId[]>();
  readonly #pairs = new Map<number | string, ConversationIndex>();
  /** The last lookup of `pairOf`. Setting `a` to 0 invalidates it. */
  readonly #lastPair = {
    a: 0 as AccountIndex | 0,
    b: 0 as AccountIndex | 0,
    index: undefined as ConversationIndex | undefined,
  };
  readonly #rooms = new Map<string, ConversationIndex>();
  /** Rooms by their previous name. No other room can take it. */
  readonly #formerRooms = new Map<string, ConversationIndex>();
  /** Rooms by `#` and their display name. No other room can take that as a name. */
  readonly #displayedRooms = new Map<string, ConversationIndex>();
  /**
   * Rooms by the `lookKeys` of their names, of which look-alikes such as `#general` and `#generaI` share
   * one. Nodes check it before they submit a command; no decision depends on it.
   */
  readonly #roomsByLook = new Map<string, readonly ConversationIndex[]>();
  /** Imported conversations by their origin, which is their identity in the export. */
  readonly #byOrigin = new Map<string, ConversationIndex>();
  /** Group conversations by their accounts. Imports can create several for the same accounts. */
  readonly #groups = new Map<string, readonly ConversationIndex[]>();
  #groupCount = 0;
  /** How many group conversations each account has created. */
  readonly #groupsByCreator = new Map<AccountIndex | 0, number>();
  /** The rooms that each account is a member of, and the number of its group conversations. */
  readonly #joinedRooms = new Map<AccountIndex, ConversationIndex[]>();
  readonly #joinedGroups = new Map<AccountIndex, number>();
  /** Each account's direct conversations, and the rooms in which it is a member, invited or banned. */
  readonly #conversationsByAccount = new Map<AccountIndex, ConversationIndex[]>();
  /**
   * For a few accounts, each conversation's position in the account's list in `#conversationsByAccount`. It
   * makes removals from a long list fast, since leaving all conversations would otherwise take quadratic
   * time.
   */
  readonly #positions = new Map<AccountIndex, Map<ConversationIndex, number>>();
  /**
   * How many removals have had to scan a long list, of any account. It decides when to build `#positions`.
   */
  #longScans = 0;
  /**
   * Each conversation's owner, or `PAIR`, by the conversation's index. A scan of this array is a hundred
   * times as fast as a lookup of each record.
   */
  #owners = new Float64Array(INITIAL_CAPACITY);
  /** Conversations that nobody can read any more, ascending. Their lines are removed step by step. */
  ended: readonly ConversationIndex[] = [];

  /**
   * Per direct conversation and sender, the ID up to which all of the sender's messages were received. A
   * cache for views; no decision depends on it. The key is the conversation's index for its first account,
   * and `~index` (a negative number) for its second.
   */
  readonly receipts = new Map<number, MessageIdOrNone>();

  /**
   * How often texts of a conversation were changed or deleted. For caches of views; no decision depends on
   * it.
   */
  readonly rewrites = new Map<ConversationIndex, number>();

  /** The index that the next new conversation gets. */
  get next(): ConversationIndex {
    return conversationIndex(this.createdCount + 1);
  }

  /**
   * The message up to which this share's history is removed, by the chat's retention or as a flooder's.
   * Earlier lines stay only while they are pinned, or wait for their recipient.
   */
  trimmedToOf(share: Share): number {
    const marks = isWebhookShare(share) ? this.webhookFloodMarks : this.floodMarks;
    const mark = marks?.find((it) => it.account === accountOfShare(share));
    return Math.max(this.trimmedTo, mark?.trimmedTo ?? NO_MESSAGE);
  }

  /** The number of rooms, excluding group conversations. */
  get rooms(): number {
    return this.#rooms.size - this.#groupCount;
  }

  /** The number of group conversations. */
  get groupCount(): number {
    return this.#groupCount;
  }

  /** The oldest group conversation that was created for these accounts, which must be in ascending order. */
  findGroup(accounts: readonly AccountIndex[]): ConversationIndex | undefined {
    return this.#groups.get(accounts.join())?.[0];
  }

  /** How many existing group conversations this account has created, including those that it has left. */
  groupsCreatedBy(account: AccountIndex): number {
    return this.#groupsByCreator.get(account) ?? 0;
  }

  /** The number of group conversations that the account is a member of. */
  countGroupsOf(account: AccountIndex): number {
    return this.#joinedGroups.get(account) ?? 0;
  }

  /** How many rooms count against `limits.roomsOfAccount`. Those that others added the account to do not. */
  countChosenRooms(account: AccountIndex): number {
    return this.joinedRooms(account).length - this.added.countOf(account);
  }

  /** The rooms that the account is a member of, without group conversations. In no particular order. */
  joinedRooms(account: AccountIndex): readonly ConversationIndex[] {
    return counted(this.#joinedRooms.get(account) ?? NONE);
  }

  /** Updates the member counts after the account has joined (1) or left (-1) the room. */
  countMember(room: Room, account: AccountIndex, delta: 1 | -1): void {
    room.members += delta;
    if (room.groupAccounts !== null) return addTo(this.#joinedGroups, account, delta);

    // No list is stored empty. So an account without one is joining its first room, and a list is deleted
    // when the account leaves its last.
    const joined = this.#joinedRooms.get(account);
    if (joined === undefined) this.#joinedRooms.set(account, [room.index]);
    else if (delta === 1) joined.push(room.index);
    else if (joined.length === 1) this.#joinedRooms.delete(account);
    else joined.splice(counted(joined).indexOf(room.index), 1);
  }

  /**
   * The conversation of these two accounts, in any order. The last result is cached, because a decision and
   * its changes both look it up.
   */
  pairOf(a: AccountIndex, b: AccountIndex): ConversationIndex | undefined {
    const last = this.#lastPair;
    if (last.a === a && last.b === b) return last.index;

    last.a = a;
    last.b = b;
    last.index = this.#pairs.get(pairKey(a, b));
    return last.index;
  }

  /** Finds a room by its present, previous or display name, including `#`, in any case. */
  findRoom(name: string): ConversationIndex | undefined {
    const key = nameKey(name);
    return this.#rooms.get(key) ?? this.#formerRooms.get(key) ?? this.#displayedRooms.get(key);
  }

  /** The rooms whose present, previous or display name may look like this one, which includes `#`. */
  roomsLike(name: string): readonly ConversationIndex[] {
    return [...new Set(lookKeys(name).flatMap((key) => this.#roomsByLook.get(key) ?? NONE))];
  }

  /** The conversation that was imported from this origin. */
  findByOrigin(origin: string): ConversationIndex | undefined {
    return this.#byOrigin.get(origin);
  }

  /** The indexes of all rooms, in no particular order. */
  roomIndexes(): Iterable<ConversationIndex> {
    return this.#rooms.values();
  }

  /**
   * The account's direct conversations, and the rooms in which it is a member, invited or banned. In no
   * particular order.
   */
  of(account: AccountIndex): readonly ConversationIndex[] {
    return counted(this.#conversationsByAccount.get(account) ?? NONE);
  }

  /** Like `of`, in ascending order. */
  ascendingOf(account: AccountIndex): Iterable<ConversationIndex> {
    // A typed array is sorted natively, which is ten times as fast.
    return new Float64Array(this.of(account)).sort() as Iterable<number> as Iterable<ConversationIndex>;
  }

  /** Whether one of the conversations that `of` returns is a direct conversation. */
  isPair(conversation: ConversationIndex): boolean {
    return this.#owners[conversation] === PAIR;
  }

  /**
   * How many rooms count against the account's quota as their owner. A room whose owner has not opened it
   * counts against the user who added that owner. Otherwise one user could pass rooms on to others, and so
   * use up their quotas and evade their own.
   */
  countOwnedBy(account: AccountIndex): number {
    let owned = this.added.countPassedOnBy(account);
    for (const index of this.of(account))
      if (this.#owners[index] === account && !this.added.hasUnawareOwner(index)) owned += 1;
    return owned;
  }

  /** Updates the index of owners after the conversation was added or changed. */
  indexOwner(it: Readonly<Conversation>): void {
    if (it.index >= this.#owners.length)
      this.#owners = copyIntoLarger(this.#owners, new Float64Array(2 * it.index));
    this.#owners[it.index] = it.kind === 'room' ? it.owner : PAIR;
    if (it.kind === 'room') this.added.indexOwner(it);
  }

  /** Adds the conversation to the lookup indexes. */
  index(conversation: Readonly<Conversation>): void {
    this.indexOwner(conversation);
    this.#lastPair.a = 0;
    if (conversation.origin !== '') this.#byOrigin.set(conversation.origin, conversation.index);

    if (conversation.kind === 'room') {
      this.#rooms.set(nameKey(conversation.name), conversation.index);
      if (conversation.formerName !== '')
        this.#formerRooms.set(nameKey(conversation.formerName), conversation.index);
      if (conversation.displayName !== '')
        this.#displayedRooms.set(nameKey(`#${conversation.displayName}`), conversation.index);
      this.bySlackId.add(conversation);
      this.#indexGroup(conversation);
      this.#updateLookAlikes(conversation, 'add');
      return;
    }

    const { first, second, index } = conversation;
    this.#pairs.set(pairKey(first.account, second.account), index);
    this.addForAccount(first.account, index);
    if (second.account !== first.account) this.addForAccount(second.account, index);
  }

  /** Removes the conversation from the lookup indexes. */
  unindex(conversation: Readonly<Conversation>): void {
    this.#lastPair.a = 0;
    if (conversation.origin !== '') this.#byOrigin.delete(conversation.origin);

    if (conversation.kind === 'room') {
      this.#rooms.delete(nameKey(conversation.name));
      if (conversation.formerName !== '') this.#formerRooms.delete(nameKey(conversation.formerName));
      if (conversation.displayName !== '')
        this.#displayedRooms.delete(nameKey(`#${conversation.displayName}`));
      this.bySlackId.remove(conversation);
      this.#unindexGroup(conversation);
      this.#updateLookAlikes(conversation, 'remove');
      return;
    }

    const { first, second, index } = conversation;
    this.#pairs.delete(pairKey(first.account, second.account));
    for (const key of [index, ~index]) this.receipts.delete(key);
    this.removeForAccount(first.account, index);
    this.removeForAccount(second.account, index);
  }

  /**
   * Adds the room to `#roomsByLook` under each of its names, or removes it. Imports and older versions allow
   * any number of rooms with one key. The key keeps the first ones, so that no later room can push one out.
   */
  #updateLookAlikes(room: Readonly<Room>, change: 'add' | 'remove'): void {
    if (room.groupAccounts !== null) return;

    const names = [room.name, room.formerName, room.displayName && `#${room.displayName}`];
    for (const key of new Set(names.filter((it) => it !== '').flatMap(lookKeys))) {
      const rooms = this.#roomsByLook.get(key)?.filter((it) => it !== room.index) ?? [];
      if (change === 'add') rooms.push(room.index);

      if (rooms.length === 0) this.#roomsByLook.delete(key);
      else this.#roomsByLook.set(key, rooms.slice(0, MAX_PER_KEY));
    }
  }

  #countGroup(createdBy: AccountIndex | 0, delta: 1 | -1): void {
    this.#groupCount += delta;
    addTo(this.#groupsByCreator, createdBy, delta);
  }

  /** A group conversation that is still being imported is counted, but not indexed. */
  #indexGroup(room: Readonly<Room>): void {
    const { index, groupAccounts, createdBy } = room;
    if (groupAccounts === null) return;
    this.#countGroup(createdBy, 1);
    if (isBeingImported(room)) return;

    const same = this.#groups.get(groupAccounts.join()) ?? NONE;
    this.#groups.set(
      groupAccounts.join(),
      [...same, index].sort((a, b) => a - b),
    );
  }

  #unindexGroup({ index, groupAccounts, createdBy }: Readonly<Room>): void {
    if (groupAccounts === null) return;
    this.#countGroup(createdBy, -1);
    const others = this.#groups.get(groupAccounts.join())?.filter((it) => it !== index) ?? NONE;
    if (others.length === 0) this.#groups.delete(groupAccounts.join());
    else this.#groups.set(groupAccounts.join(), others);
  }

  /** Adds the conversation to the list that `of` returns for the account. */
  addForAccount(account: AccountIndex, conversation: ConversationIndex): void {
    const list = this.#conversationsByAccount.get(account);
    if (list === undefined) return void this.#conversationsByAccount.set(account, [conversation]);
    this.#positions.get(account)?.set(conversation, list.length);
    list.push(conversation);
  }

  /** Removes the conversation from the account's list, by moving the last element into its position. */
  removeForAccount(account: AccountIndex, conversation: ConversationIndex): void {
    const list = this.#conversationsByAccount.get(account);
    if (list === undefined) return;

    this.#indexPositionsIfDue(account, list);
    const positions = this.#positions.get(account);
    const at = positions === undefined ? scanFor(list, conversation) : (positions.get(conversation) ?? -1);
    if (at === -1) return;

    // Fill the gap with the last element, unless that was the one to remove.
    const last = list.pop();
    positions?.delete(conversation);
    if (list.length === 0) {
      this.#conversationsByAccount.delete(account);
      this.#positions.delete(account);
    } else if (last !== undefined && at < list.length) {
      list[at] = last;
      positions?.set(last, at);
    }
  }

  /**
   * Builds `#positions` for the account if its list is long, and scans have cost as much as an index would.
   * One counter serves all accounts, so every `SCANS_PER_INDEX`-th scan of any long list indexes that list.
   * An account that leaves thousands of conversations causes most scans, and so soon gets its index.
   */
  #indexPositionsIfDue(account: AccountIndex, list: readonly ConversationIndex[]): void {
    if (list.length <= LONG_LIST || this.#positions.has(account)) return;

    this.#longScans += 1;
    if (this.#longScans % SCANS_PER_INDEX === 0)
      this.#positions.set(account, new Map(list.map((it, position) => [it, position])));
  }

  freeze(): FrozenConversations {
    return {
      ...ConversationScalars.copy(this),
      table: this.table.freeze(),
      blocks: this.blocks.freeze(),
      clocks: this.clocks,
      hours: this.hours,
    };
  }
}

/** An immutable view of the conversation tables. */
export interface FrozenConversations extends ConversationScalars {
  readonly table: FrozenMap<ConversationIndex, Readonly<Conversation>>;
  readonly blocks: FrozenMap<AccountIndex, Blocks>;
  readonly clocks: ReadonlyMap<NodeId, number>;
  readonly hours: readonly Hour[];
}

/** The conversation's position in the list, or -1. Counts the entries that it passes as work. */
function scanFor(list: readonly ConversationIndex[], conversation: ConversationIndex): number {
  const at = list.indexOf(conversation);
  countCopy(at === -1 ? list.length : at + 1);
  return at;
}

/** Counts one pass over a list as work (`base/work.ts`), because the caller may scan or copy it. */
function counted(list: readonly ConversationIndex[]): readonly ConversationIndex[] {
  countCopy(list.length);
  return list;
}

/**
 * The map key of two accounts in any order. It has three forms, by the size of the higher index: a small
 * integer, a double, or a string. Small integers are negated, so that none equals the double of another pair.
 */
function pairKey(a: AccountIndex, b: AccountIndex): number | string {
  const [low, high] = a < b ? [a, b] : [b, a];
  if (high < SMALL_INT_LIMIT) return -(low * SMALL_INT_LIMIT + high);
  return high < DOUBLE_LIMIT ? low * DOUBLE_LIMIT + high : `${low} ${high}`;
}

/** Separates the name of a deleted account from its number. */
const DELETED_SEPARATOR = '~';

/**
 * An account's name for a conversation, which is `#room` or the other user's name. If that user's account is
 * deleted, it is `name~number`, because another account may have the name by now.
 */
export function nameFor(
  state: ChatState,
  account: AccountIndex,
  conversation: Readonly<Conversation>,
): string {
  if (conversation.kind === 'room') return conversation.name;
  const { account: other, name } = otherSide(conversation, account);
  return state.accounts.get(other) === undefined ? `${name}${DELETED_SEPARATOR}${other}` : name;
}

/** Finds a conversation by this account's name for it, or returns the reason why there is none. */
export function findConversation(
  state: ChatState,
  account: AccountIndex,
  name: string,
): Readonly<Conversation> | 'no-room' | 'not-a-member' | 'no-person' | 'no-conversation' {
  const { conversations } = state;

  if (name.startsWith('#')) {
    const index = conversations.findRoom(name);
    const room = index === undefined ? undefined : conversations.table.get(index);
    if (room?.kind !== 'room') return 'no-room';
    return memberOf(room, account) === null ? 'not-a-member' : room;
  }

  const other = findPartner(state, account, name)?.index ?? deletedAccount(state, account, name);
  if (other === null) return 'no-person';
  const index = conversations.pairOf(account, other);
  return (index === undefined ? undefined : conversations.table.get(index)) ?? 'no-conversation';
}

/** Resolves `name~number` to the deleted account that this account has a direct conversation with. */
function deletedAccount(state: ChatState, account: AccountIndex, name: string): AccountIndex | null {
  if (!name.includes(DELETED_SEPARATOR)) return null;
  const other = Number(name.slice(name.lastIndexOf(DELETED_SEPARATOR) + 1)) as AccountIndex;
  const index = state.conversations.pairOf(account, other);
  const pair = index === undefined ? undefined : state.conversations.table.get(index);
  return pair !== undefined && nameFor(state, account, pair) === name ? other : null;
}

/** Whether the room exists and is visible to the account. */
export function isRoomVisible(state: ChatState, account: AccountIndex, name: string): boolean {
  const { conversations } = state;
  const index = conversations.findRoom(name);
  const room = index === undefined ? undefined : conversations.table.get(index);
  return room?.kind === 'room' && knowsOfRoom(state, account, room);
}

/**
 * Invitation-only rooms are hidden unless the account is a member, invited, removed or banned. A guest can be
 * banned from a room that nobody has admitted them to, so for them only the first two count.
 */
export function knowsOfRoom(state: ChatState, account: AccountIndex, room: Readonly<Room>): boolean {
  if (isOpenTo(state, room, account)) return true;

  const status = membershipIn(state, room, account)?.kind;
  return isConfined(state, account) ? status === 'member' || status === 'invited' : status !== undefined;
}

/** Converts cluster time, the replicated monotonic clock, to wall-clock time. */
export const wallTimeOf = (state: ChatState, timeMs: number): number =>
  clampTime(state, Math.max(0, Math.floor(timeMs + state.conversations.offsetMs)));

/** The wall-clock time of the command that is being decided. */
export const wallTimeNow = (state: ChatState): number => wallTimeOf(state, state.atMs);

type Clocks = ConversationTables['clocks'];

/**
 * The nodes' clocks after this node reports how far it is ahead of cluster time. `null`: the node has ended.
 */
export function withClock(
  { clocks }: Pick<ConversationTables, 'clocks'>,
  node: NodeId,
  offsetMs: number | null,
): Clocks {
  const updated = new Map(clocks);
  updated.delete(node);
  if (offsetMs !== null) updated.set(node, offsetMs);
  return updated;
}

/**
 * The offset from cluster time to wall-clock time. It is the median of the nodes' offsets, so that one wrong
 * clock has no effect.
 */
export function wallClockOffset(clocks: Clocks): number {
  const sorted = [...clocks.values()].sort((a, b) => a - b);
  return sorted[(sorted.length - 1) >> 1] ?? 0;
}

/** Sets or removes a node's clock offset. If no clock is left, the last median stays in use. */
export function setClock(
  { conversations, hash }: ChatState,
  { node, offsetMs }: { node: NodeId; offsetMs: number | null },
): void {
  const before = conversations.clocks.get(node);
  if (before !== undefined) hash.remove(clockFact(node, before));
  if (offsetMs !== null) hash.add(clockFact(node, offsetMs));
  conversations.clocks = withClock(conversations, node, offsetMs);

  if (conversations.clocks.size > 0) conversations.offsetMs = wallClockOffset(conversations.clocks);
}

/**
 * Adds a stored line to the history's counts of messages and bytes, which retention compares with its limits.
 */
export function countAsHistory(
  { conversations: { history }, messages }: ChatState,
  conversation: ConversationIndex,
  share: Share,
  id: MessageId,
): void {
  const fact = messages.factOf(id);
  if (fact !== undefined) history.add(conversation, share, fact.bytes);
}

/** Removes a line from the history's counts. Call this before the line changes. */
export function uncountAsHistory(
  { conversations: { history }, messages }: ChatState,
  conversation: ConversationIndex,
  share: Share,
  id: MessageId,
): void {
  const fact = messages.factOf(id);
  if (fact !== undefined) history.remove(conversation, share, fact.bytes);
}
