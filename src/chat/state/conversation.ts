/*
 * The records of conversations, with small functions that read them. In this order: direct conversations
 * (`Pair`), rooms and memberships, read marks, notification levels, blocks, and the limits.
 *
 * A "line" is a message or event in a conversation, and a "device" is a client that receives all its
 * account's conversations. In `record`, `item` and `fact` are the type's codes in snapshots and in the
 * state's hash, and `bytes` estimates its memory use. `added` and `addedWithDefault` mark a field that older
 * snapshots lack, and which is then undefined or has the default. A `word` field holds one of the listed
 * strings, and a `whole` field a whole number.
 */

import { CountedMap } from '../../base/work.ts';
import {
  account,
  accountOrNone,
  constant,
  conversation,
  flag,
  list,
  message,
  messageOrNone,
  orNone,
  text,
  whole,
  withMemoryCost,
  word,
  type Field,
  type ValueOf,
} from '../schema/field.ts';
import { added, group, addedWithDefault, oneOf } from '../schema/group.ts';
import { derived, factOf, initially, record, type MutableRecord } from '../schema/record.ts';
import {
  NO_MESSAGE,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../ids.ts';
import { version } from './records.ts';
import type { Fact } from '../schema/state-hash.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';

/** A direct conversation or a room. */
export type Conversation = Pair | Room;

const side = group('side', {
  account,
  /** Kept here, because the account may be deleted. */
  name: text,
  /** Everything up to this message was read. */
  readUpTo: message,
});
/** One participant of a direct conversation. Immutable. */
export type Side = ValueOf<typeof side>;

/** The cast is safe, because null is the field's default, and a default is never written. */
const setbacksField = list(withMemoryCost(8, message)) as Field<readonly MessageId[] | null>;

/**
 * A direct conversation. The account with the lower index is `first`; for notes to oneself, both sides are
 * the same account. It is removed with its last line, or when both accounts are deleted. In snapshots,
 * `second` directly follows `first`, so fields added later belong here and not in `side`.
 */
export type Pair = MutableRecord<typeof Pair, 'index' | 'kind'>;
export const Pair = record(
  'pair',
  { item: 18, fact: 20, bytes: 800 },
  {
    version,
    index: conversation,
    kind: constant('pair'),
    first: side,
    second: side,
    /**
     * From this message on, the other side's messages are marked unread again; 0: only the read mark applies.
     */
    firstUnreadFrom: addedWithDefault(0, messageOrNone),
    secondUnreadFrom: addedWithDefault(0, messageOrNone),
    /**
     * The first line that is pushed to devices, if the earlier lines were imported; 0: all lines are pushed.
     */
    shownFrom: addedWithDefault(0, messageOrNone),
    /** The conversation's identity in the export that it was imported from; empty: not imported. */
    origin: addedWithDefault('', text),
    /**
     * An imported line is "late" if it had to be appended after lines written in this chat. This is the
     * original time of the last late line; 0: none.
     */
    lateMs: addedWithDefault(0, whole),
    /** The lines at which the time goes back, ascending (`time-runs.ts`). Never empty. */
    setbacks: addedWithDefault<readonly MessageId[] | null>(null, setbacksField),
  },
);

/** Who may join: everyone, or only invited people. */
const entry = word('open', 'invited');
export type RoomEntry = ValueOf<typeof entry>;
/** The history that a member may read: the lines since they last joined, or all. */
const shows = word('joining', 'all');
export type HistoryVisibility = ValueOf<typeof shows>;

/** Who may write: all members, only room operators and members with `speaks`, or nobody. */
export const WRITERS = ['all', 'operators', 'nobody'] as const;
export type RoomWriters = (typeof WRITERS)[number];
/** Who may set the topic. */
export const TOPIC_SETTERS = ['all', 'operators'] as const;
export type TopicSetters = (typeof TOPIC_SETTERS)[number];

const RANKS = ['member', 'operator'] as const;
/** A member's rank. The owner can promote members to room operators. */
export type Rank = (typeof RANKS)[number];

export const membershipField = oneOf('membership', {
  /** `since` is the line that records the join. The member with the lowest one has been there longest. */
  member: {
    since: message,
    readUpTo: message,
    rank: addedWithDefault<Rank>('member', word(...RANKS)),
    /** The first message that the member may read, if that is older than their join; otherwise 0. */
    readsFrom: addedWithDefault(0, messageOrNone),
    /** Whether the member may write in a room where otherwise only operators may. */
    speaks: addedWithDefault(false, flag),
    /** From this message on, other users' messages are marked unread again; 0: only `readUpTo` applies. */
    unreadFrom: addedWithDefault(0, messageOrNone),
    /** The user whose invitation the member accepted, or who added the member. */
    invitedBy: added(account),
    /** Set if the member was added. The room is `unopened` until the member reads it or writes there. */
    addition: added(word('unopened', 'opened')),
  },
  invited: {
    by: added(account),
    /**
     * How many bans of the inviter had been lifted when they invited; unset for none. A different count later
     * shows that they were banned in between, which voids the invitation.
     */
    inviterLiftedBans: added(whole),
    /** Set if the invitee was `barred` before. */
    wasBarred: added(flag),
  },
  /** Removed from the room, and needs an invitation to come back. */
  barred: {},
  /** Banned, until an operator of the room lifts it. */
  banned: {},
});
/** An account's status in a room: member, invited, barred or banned. Immutable. */
export type RoomMembership = ValueOf<typeof membershipField>;

/**
 * The accounts of a group conversation. The cast is safe, because null is the field's default, and a default
 * is never written.
 */
const groupAccountsField = list(account) as Field<readonly AccountIndex[] | null>;

/** A room or a group conversation. It ends, or is abandoned, when its last member leaves. */
export type Room = MutableRecord<typeof Room, 'index' | 'kind' | 'memberships'>;
export const Room = record(
  'room',
  { item: 19, fact: 21, bytes: 2_000 },
  {
    version,
    index: conversation,
    kind: constant('room'),
    /** The name in its original case, including the `#`. */
    name: text,
    /** Who may join. */
    entry,
    /** How much history members may read. */
    shows,
    /** 0 for a group conversation, during an import, and if only guests could have inherited the room. */
    owner: account,
    topic: initially('', text),
    /** The number of members. */
    members: derived(() => 0),
    /** The status of each account that is a member, invited, barred or banned. */
    memberships: derived(
      (): Map<AccountIndex, RoomMembership> => new CountedMap(),
      (it) => new CountedMap(it),
    ),
    /**
     * While `shows` is `all`, the first message that members may read from before they joined; 0: they may
     * read everything.
     */
    opensFrom: addedWithDefault(0, messageOrNone),
    /** The previous name, which still finds the room. */
    formerName: addedWithDefault('', text),
    /** Who may post. */
    writes: addedWithDefault<RoomWriters>('all', word(...WRITERS)),
    /** Who may set the topic. */
    topics: addedWithDefault<TopicSetters>('all', word(...TOPIC_SETTERS)),
    /**
     * The accounts for which a group conversation was created, ascending. They are its lookup key. Null: a
     * named room.
     */
    groupAccounts: addedWithDefault<readonly AccountIndex[] | null>(null, groupAccountsField),
    /**
     * The creator of a group conversation. It counts against their limit for as long as it exists. 0: no
     * local account.
     */
    createdBy: addedWithDefault<AccountIndex | 0>(0, accountOrNone),
    /** The room's identity in the export, by which imports find it under any name; empty: not imported. */
    origin: addedWithDefault('', text),
    /**
     * The first line that is pushed to devices, if the earlier lines were imported; 0: all lines are pushed.
     */
    shownFrom: addedWithDefault(0, messageOrNone),
    /**
     * Shown instead of the name, in any script and without `#`; empty: none. The room can be looked up by it
     * too.
     */
    displayName: addedWithDefault('', text),
    /**
     * An imported line is "late" if it had to be appended after lines written in this chat. This is the
     * original time of the last late line; 0: none.
     */
    lateMs: addedWithDefault(0, whole),
    /** The room's name in the export, without `#`; empty: none is stored. Only webhooks find it by that. */
    oldName: addedWithDefault('', text),
    /** The lines at which the time goes back, ascending (`time-runs.ts`). Never empty. */
    setbacks: addedWithDefault<readonly MessageId[] | null>(null, setbacksField),
    /** The wall-clock time at which the room was abandoned; 0: it is not. */
    abandonedMs: addedWithDefault(0, whole),
    /** Whether the room had another name before it was restored, which clears `formerName`. */
    hadOtherName: addedWithDefault(false, flag),
  },
  // The order in which the fields are hashed, which differs from their order in snapshots.
  [
    'index',
    'name',
    'entry',
    'shows',
    'topic',
    'owner',
    'opensFrom',
    'formerName',
    'writes',
    'topics',
    'groupAccounts',
    'createdBy',
    'origin',
    'shownFrom',
    'displayName',
    'lateMs',
    'oldName',
    'setbacks',
    'abandonedMs',
    'hadOtherName',
  ],
);

/** Slack allows 80 characters, each of which can take two UTF-16 units. Mattermost allows 64. */
export const MAX_OLD_NAME_LENGTH = 160;

export type NewRoom = Pick<Room, 'name' | 'entry' | 'shows' | 'owner'> &
  Partial<Pick<Room, 'topic' | 'writes' | 'groupAccounts' | 'createdBy' | 'origin' | 'displayName'>>;

/**
 * Whether the room is still being imported. It has no members until the import is complete. A room that has
 * ended has no origin any more.
 */
export const isBeingImported = ({ origin, members }: Readonly<Room>): boolean =>
  origin !== '' && members === 0;

/** Whether this is a room that is kept without members (`changes/abandoned-rooms.ts`). */
export const isAbandoned = (it: Readonly<Conversation>): boolean =>
  it.kind === 'room' && it.abandonedMs !== 0;

/** The settings that room operators may change, and `oldName`, which an import sets. */
export type RoomSettings = Partial<
  Pick<
    Room,
    | 'name'
    | 'formerName'
    | 'displayName'
    | 'entry'
    | 'shows'
    | 'opensFrom'
    | 'topic'
    | 'writes'
    | 'topics'
    | 'oldName'
  >
>;

export const copyConversation = (it: Readonly<Conversation>): Conversation =>
  it.kind === 'pair' ? Pair.copy(it) : Room.copy(it);

export const conversationFact = (it: Readonly<Conversation>): Fact =>
  it.kind === 'pair' ? Pair.fact(it) : Room.fact(it);

/** Hashes an account's status in a room, as one fact of the state's hash. */
export const membershipFact = factOf(
  'membership',
  { fact: 22, bytes: 150 },
  conversation,
  account,
  membershipField,
);

/** The side of this account, if it has one. */
export function sideOf({ first, second }: Readonly<Pair>, account: AccountIndex): Side | null {
  if (first.account === account) return first;
  return second.account === account ? second : null;
}

/** The other participant's side. For notes to oneself, it has the same account. */
export const otherSide = ({ first, second }: Readonly<Pair>, account: AccountIndex): Side =>
  first.account === account ? second : first;

/** Whether the account is an operator or the owner of the room. 0 is no account, and owns nothing. */
export const isOperatorOf = (room: Readonly<Room>, account: AccountIndex): boolean =>
  (room.owner === account && account !== 0) || memberOf(room, account)?.rank === 'operator';

export type Member = Extract<RoomMembership, { readonly kind: 'member' }>;

export const memberOf = (room: Readonly<Room>, account: AccountIndex): Member | null => {
  const membership = room.memberships.get(account);
  return membership?.kind === 'member' ? membership : null;
};

/**
 * The user who invited this member or invitee; undefined if there was no invitation, or it was before version
 * 6 of the rules.
 */
export function inviterOf(membership: RoomMembership | undefined): AccountIndex | undefined {
  if (membership?.kind === 'member') return membership.invitedBy;
  return membership?.kind === 'invited' ? membership.by : undefined;
}

export type RoomInvitation = Extract<RoomMembership, { readonly kind: 'invited' }>;

/** The invitee's status once the invitation is withdrawn; undefined for none. */
export const withoutInvitation = ({ wasBarred }: RoomInvitation): RoomMembership | undefined =>
  wasBarred === true ? { kind: 'barred' } : undefined;

/** Whether the account was removed from the room, and has not been a member since. It may be invited. */
export const isBarred = (membership: RoomMembership | undefined): boolean =>
  membership?.kind === 'invited' ? membership.wasBarred === true : membership?.kind === 'barred';

/**
 * The account's status in the room. An invitation is void if its sender has been banned or deleted since.
 * Its record stays, because a ban cannot visit all rooms in one command.
 */
export function membershipIn(
  { rules, accounts, people }: ChatState,
  room: Readonly<Room>,
  account: AccountIndex,
): RoomMembership | undefined {
  const membership = room.memberships.get(account);
  if (membership?.kind !== 'invited' || membership.by === undefined || rules < VERSION_WITH.withdrawals)
    return membership;

  // A ban voids the invitation even after it is lifted. The sender's count of lifted bans then differs from
  // the one in the invitation.
  const { ban, liftedBans } = people.personOf(membership.by);
  const isSenderActive = accounts.get(membership.by) !== undefined && ban === null;
  const isValid = isSenderActive && liftedBans === (membership.inviterLiftedBans ?? 0);
  return isValid ? membership : withoutInvitation(membership);
}

/** Whether the room's owner is banned, deleted or missing. A group conversation needs no owner. */
export const lacksActiveOwner = ({ accounts, people }: ChatState, room: Readonly<Room>): boolean =>
  room.groupAccounts === null &&
  !isBeingImported(room) &&
  (accounts.get(room.owner) === undefined || people.personOf(room.owner).ban !== null);

/** How far an account has read a conversation. */
export interface Marks {
  readonly readUpTo: MessageId;
  /** From this message on, other users' messages are marked unread again. `NO_MESSAGE` if none are. */
  readonly unreadFrom: MessageIdOrNone;
}

/** The account's read marks; null if it is not a participant. */
export function marksIn(
  conversation: Readonly<Conversation> | undefined,
  account: AccountIndex,
): Marks | null {
  if (conversation === undefined) return null;
  if (conversation.kind === 'room') return memberOf(conversation, account);

  const { first, second, firstUnreadFrom, secondUnreadFrom } = conversation;
  if (first.account === account) return { readUpTo: first.readUpTo, unreadFrom: firstUnreadFrom };
  return second.account === account ? { readUpTo: second.readUpTo, unreadFrom: secondUnreadFrom } : null;
}

/**
 * The first message that a member may read; 0 means everything. The member's own bound is their join
 * (`since`), or the earlier `readsFrom` if that is set. A room that shows all its history lowers the bound to
 * its `opensFrom`.
 */
export function firstReadable(
  { shows, opensFrom }: Readonly<Room>,
  { since, readsFrom }: Member,
): MessageIdOrNone {
  const memberBound = readsFrom === NO_MESSAGE ? since : readsFrom;
  return shows === 'all' && opensFrom < memberBound ? opensFrom : memberBound;
}

/** Which messages of a conversation notify the account: all, mentions, or none. */
export const LEVELS = ['all', 'mentions', 'none'] as const;

/**
 * An account's notification level, star and section for a conversation. The record is stored only if one of
 * them differs from its default.
 */
export type Level = ValueOf<typeof Level>;
export const Level = record(
  'level',
  { item: 28, fact: 36, bytes: 80 },
  {
    conversation,
    account,
    level: word(...LEVELS),
    /** The conversation is starred, and shown at the top of the account's list. */
    star: addedWithDefault(false, flag),
    /** The name of its section in the account's sidebar; empty: none. */
    section: addedWithDefault('', text),
    /** The account has closed the conversation, which stays so until it has a message after this line. */
    closedAt: added(messageOrNone),
  },
);

export const levelKey = (conversation: ConversationIndex, account: AccountIndex): string =>
  `${conversation} ${account}`;

/** By default, a named room notifies only of mentions, and other conversations of all messages. */
const defaultLevel = (it: Readonly<Conversation>): Level['level'] =>
  it.kind === 'room' && it.groupAccounts === null ? 'mentions' : 'all';

/** The account's record for a conversation, or one with the defaults. */
export const preferencesOf = (
  { levels }: ChatState,
  it: Readonly<Conversation>,
  account: AccountIndex,
): Level =>
  levels.get(levelKey(it.index, account)) ??
  Level.create({ conversation: it.index, account, level: defaultLevel(it) });

/** The account's notification level in a conversation. */
export const levelOf = (
  { levels }: ChatState,
  conversation: Readonly<Conversation>,
  account: AccountIndex,
): Level['level'] =>
  (levels.size === 0 ? undefined : levels.get(levelKey(conversation.index, account))?.level) ??
  defaultLevel(conversation);

/** Stores a level, and prompts the account's other devices to reload their conversations. */
export function setLevel(state: ChatState, { level }: { level: Level }): void {
  const conversation = state.conversations.table.get(level.conversation);
  if (conversation === undefined) return;
  const isPlain = !level.star && level.section === '' && level.closedAt === undefined;
  if (isPlain && level.level === defaultLevel(conversation))
    dropNotificationLevel(state, level.conversation, level.account);
  else state.levels.set(level);
  state.pendingChanges.listChanged(level.account);
}

/** Removes the account's `Level`, because it has left the conversation or chosen the default. */
export function dropNotificationLevel(
  { levels }: ChatState,
  conversation: ConversationIndex,
  account: AccountIndex,
): void {
  if (levels.size > 0) levels.delete(levelKey(conversation, account));
}

/**
 * One account's block against another. The blocker gets no direct messages from that account, and does not
 * see its lines in rooms. A block covers a range of message IDs, so whether a line is hidden never changes,
 * on any device.
 */
export type Block = ValueOf<typeof block>;
export const block = group('block', {
  blocked: account,
  /** The last message before the block began. */
  after: whole,
  /**
   * The last message before the block ended; null: it is active. Ended blocks are only kept if they hide a
   * message, so this is never 0.
   */
  upTo: orNone(whole),
});

export const blockFact = factOf('block', { fact: 25, bytes: 50 }, account, block);

/** All active and ended blocks of one account. */
export interface Blocks {
  readonly account: AccountIndex;
  /** In the order in which they began. Never empty. */
  readonly blocks: readonly Block[];
}

const NO_BLOCKS: readonly Block[] = [];

export const blocksOf = ({ conversations }: ChatState, account: AccountIndex): readonly Block[] =>
  conversations.blocks.get(account)?.blocks ?? NO_BLOCKS;

/**
 * Each list of blocks, sorted by the blocked account. The lists are immutable, so a copy is never stale. It
 * takes 8 bytes a block, and is freed with its list.
 */
const sortedBlocks = new WeakMap<readonly Block[], readonly Block[]>();

/** The last block against an account that began before the line with this ID was written. */
export function lastBlock(blocks: readonly Block[], blocked: AccountIndex, id = Infinity): Block | undefined {
  if (blocks.length === 0) return undefined;

  let sorted = sortedBlocks.get(blocks);
  // The sort is stable, so the blocks against one account stay in the order in which they began.
  if (sorted === undefined)
    sortedBlocks.set(blocks, (sorted = blocks.toSorted((a, b) => a.blocked - b.blocked)));

  // A binary search, because there may be thousands. `low` ends at the first block that is against a later
  // account, or that began too late. So the block before it is the candidate.
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    const { blocked: other = 0, after = 0 } = sorted[middle] ?? {};
    if (other < blocked || (other === blocked && after < id)) low = middle + 1;
    else high = middle;
  }

  return low > 0 && sorted[low - 1]?.blocked === blocked ? sorted[low - 1] : undefined;
}

/** Whether `account` currently blocks `other`, so that its last block against `other` has no end yet. */
export const isBlocked = (state: ChatState, account: AccountIndex, other: AccountIndex): boolean =>
  // Blocks are rare.
  state.conversations.blocks.size > 0 && lastBlock(blocksOf(state, account), other)?.upTo === null;

/** Whether one of these blocks against the sender was active when the line with this ID was written. */
export function isHidden(blocks: readonly Block[], sender: AccountIndex, id: number): boolean {
  // Blocks against one account do not overlap.
  const block = lastBlock(blocks, sender, id);
  return block !== undefined && id <= (block.upTo ?? Infinity);
}

/** The limits for conversations. They are part of the state, and an operator's command changes them. */
export type ConversationLimits = ValueOf<typeof conversationLimits>;
export const conversationLimits = group('conversationLimits', {
  rooms: whole,
  /** Members of one room. The same number of further accounts may be invited or barred. */
  roomMembers: whole,
  /** Rooms that one account has joined. It can be added to the same number of further rooms. */
  roomsOfAccount: whole,
  /** Accounts that one account blocks. */
  blocked: whole,
  /** Lines that are kept per conversation. */
  historyLines: whole,
  /** Days for which lines are kept, in cluster time. */
  historyDays: whole,
});

/** The defaults, which apply until an operator changes them. */
export const DEFAULT_CONVERSATION_LIMITS: ConversationLimits = {
  rooms: 1_000,
  roomMembers: 2_000,
  roomsOfAccount: 500,
  blocked: 1_000,
  historyLines: 20_000,
  historyDays: 365,
};
