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
  word,
  type Field,
  type ValueOf,
} from '../declare/field.ts';
import { added, group, later, oneOf } from '../declare/group.ts';
import { apart, factOf, initially, record, type Of } from '../declare/record.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import { version } from './records.ts';
import type { Fact } from '../declare/state-hash.ts';
import type { ChatState } from './chat-state.ts';

/** A conversation between two accounts, or in a room, as far as its history is kept. */
export type Conversation = Pair | Room;

const side = group('side', {
  account,
  /** Kept here, because the account may be deleted. */
  name: text,
  /** Everything up to this message was read. */
  readUpTo: message,
});
/** Never changed: replaced by another one. */
export type Side = ValueOf<typeof side>;

/**
 * The two accounts, the one with the lower index first; twice the same for notes to oneself. It ends with its last line, or when both accounts are gone.
 * Another side follows a side in snapshots, so later fields of both stand here.
 */
export type Pair = Of<typeof Pair, 'index' | 'kind'>;
export const Pair = record(
  'pair',
  { item: 18, fact: 20, bytes: 800 },
  {
    version,
    index: conversation,
    kind: constant('pair'),
    first: side,
    second: side,
    /** From this message on, the texts of the other one are unread again; 0: the read mark says it. */
    firstUnreadFrom: later(0, messageOrNone),
    secondUnreadFrom: later(0, messageOrNone),
    /** The first line that devices are shown by themselves, if what is before it was imported; 0: all. */
    shownFrom: later(0, messageOrNone),
    origin: later('', text),
    /** The original time of the last line that an import appended behind lines that were written here; 0: none. */
    lateMs: later(0, whole),
  },
);

/** Who may join: everyone, or only invited people. */
const entry = word('open', 'invited');
export type RoomEntry = ValueOf<typeof entry>;
/** What a member may read: what was said since they last joined, or everything. */
const shows = word('joining', 'all');
export type RoomShows = ValueOf<typeof shows>;

/** Who may write: all members, its operators and those whom they let speak, or nobody. */
export const WRITERS = ['all', 'operators', 'nobody'] as const;
export type RoomWriters = (typeof WRITERS)[number];
/** Who may set the topic. */
export const TOPIC_SETTERS = ['all', 'operators'] as const;
export type TopicSetters = (typeof TOPIC_SETTERS)[number];

const RANKS = ['member', 'operator'] as const;
/** The owner makes operators of members. */
export type Rank = (typeof RANKS)[number];

export const place = oneOf('place', {
  /** `since`: the line of their joining. The member with the lowest one has been there longest. */
  member: {
    since: message,
    readUpTo: message,
    rank: later<Rank>('member', word(...RANKS)),
    /** The first message that the member may read, where that is older than their joining; 0: it is not. */
    readsFrom: later(0, messageOrNone),
    /** May write where only operators may. */
    speaks: later(false, flag),
    /** From this message on, the texts of others are unread again; 0: `readUpTo` says it. */
    unreadFrom: later(0, messageOrNone),
    /** Whose invitation they accepted. */
    invitedBy: added(account),
  },
  invited: { by: added(account) },
  /** Removed: they need an invitation to come back. */
  barred: {},
  /** Banned, until an operator of the room lifts it. */
  banned: {},
});
/** What an account is to a room. Never changed: replaced by another one. */
export type Place = ValueOf<typeof place>;

/** Never null where it is written. */
const talkers = list(account) as Field<readonly AccountIndex[] | null>;

/** It ends with its last member. */
export type Room = Of<typeof Room, 'index' | 'kind' | 'places'>;
export const Room = record(
  'room',
  { item: 19, fact: 21, bytes: 2_000 },
  {
    version,
    index: conversation,
    kind: constant('room'),
    /** As it is shown, with its `#`. */
    name: text,
    entry,
    shows,
    owner: account,
    topic: initially('', text),
    members: apart(() => 0),
    places: apart(
      () => new Map<AccountIndex, Place>(),
      (it) => new Map(it),
    ),
    /** From this message on, new members may read what was said before they joined; 0: `shows` says it. */
    opensFrom: later(0, messageOrNone),
    /** The previous name, which still finds the room. */
    formerName: later('', text),
    writes: later<RoomWriters>('all', word(...WRITERS)),
    topics: later<TopicSetters>('all', word(...TOPIC_SETTERS)),
    /** The accounts for which a talk was begun, ascending: it is found by them. Null: a room with a name of its own. */
    talk: later<readonly AccountIndex[] | null>(null, talkers),
    /** Who began a talk: it counts for them as long as it is there. 0: nobody here. */
    begunBy: later<AccountIndex | 0>(0, accountOrNone),
    /** Where an import had it from, which finds it again under any name; empty: it was made here. */
    origin: later('', text),
    /** The same as in a conversation of two. */
    shownFrom: later(0, messageOrNone),
    /** Shown instead of the name, in any letters and without `#`; empty: none. It also finds the room. */
    displayName: later('', text),
    /** The same as in a conversation of two. */
    lateMs: later(0, whole),
  },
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
    'talk',
    'begunBy',
    'origin',
    'shownFrom',
    'displayName',
    'lateMs',
  ],
);

export type NewRoom = Pick<Room, 'name' | 'entry' | 'shows' | 'owner'> &
  Partial<Pick<Room, 'topic' | 'writes' | 'talk' | 'begunBy' | 'origin' | 'displayName'>>;

/** Whether an import still brings lines for this room, which nobody is in until it is complete. One that has ended has no origin any more. */
export const isComing = ({ origin, members }: Readonly<Room>): boolean => origin !== '' && members === 0;

/** What its operators may change of a room. */
export type RoomSettings = Partial<
  Pick<
    Room,
    'name' | 'formerName' | 'displayName' | 'entry' | 'shows' | 'opensFrom' | 'topic' | 'writes' | 'topics'
  >
>;

export const copyConversation = (it: Readonly<Conversation>): Conversation =>
  it.kind === 'pair' ? Pair.copy(it) : Room.copy(it);

export const conversationFact = (it: Readonly<Conversation>): Fact =>
  it.kind === 'pair' ? Pair.fact(it) : Room.fact(it);

/** What an account is to a room. */
export const placeFact = factOf('place', { fact: 22, bytes: 150 }, conversation, account, place);

/** The side of this account, if it has one. */
export function sideOf({ first, second }: Readonly<Pair>, account: AccountIndex): Side | null {
  if (first.account === account) return first;
  return second.account === account ? second : null;
}

/** The other account; the same account for notes to oneself. */
export const otherSide = ({ first, second }: Readonly<Pair>, account: AccountIndex): Side =>
  first.account === account ? second : first;

/** Whether the account is an operator or the owner of the room. */
export const isOperatorOf = (room: Readonly<Room>, account: AccountIndex): boolean =>
  room.owner === account || memberOf(room, account)?.rank === 'operator';

export type Member = Extract<Place, { readonly kind: 'member' }>;

export const memberOf = (room: Readonly<Room>, account: AccountIndex): Member | null => {
  const place = room.places.get(account);
  return place?.kind === 'member' ? place : null;
};

/** Whose invitation gave an account its place; undefined if it came otherwise, or before version 6 of the rules. */
export const inviterOf = (place: Place | undefined): AccountIndex | undefined =>
  place?.kind === 'member' ? place.invitedBy : place?.kind === 'invited' ? place.by : undefined;

/** How far an account has read a conversation. */
export interface Marks {
  readonly readUpTo: MessageId;
  /** From this message on, texts of others are unread again; 0: `readUpTo` says it. */
  readonly unreadFrom: MessageId | 0;
}

/** Null if the account takes no part in it. */
export function marksIn(
  conversation: Readonly<Conversation> | undefined,
  account: AccountIndex,
): Marks | null {
  if (conversation?.kind !== 'pair')
    return conversation === undefined ? null : memberOf(conversation, account);
  const { first, second, firstUnreadFrom, secondUnreadFrom } = conversation;
  if (first.account === account) return { readUpTo: first.readUpTo, unreadFrom: firstUnreadFrom };
  return second.account === account ? { readUpTo: second.readUpTo, unreadFrom: secondUnreadFrom } : null;
}

/** The first message that a member may read: the lower of two numbers, one of the room and one of their place. 0: everything. */
export function firstReadable(
  { shows, opensFrom }: Readonly<Room>,
  { since, readsFrom }: Member,
): MessageId | 0 {
  const own = readsFrom === 0 ? since : readsFrom;
  return shows === 'all' && opensFrom < own ? opensFrom : own;
}

/** Which messages of a conversation notify the account: all, mentions, or none. */
export const LEVELS = ['all', 'mentions', 'none'] as const;

/** What an account chose for a conversation, if it is not the default. */
export type Level = ValueOf<typeof Level>;
export const Level = record(
  'level',
  { item: 28, fact: 36, bytes: 80 },
  {
    conversation,
    account,
    level: word(...LEVELS),
    /** The account wants to see it at the top of its list. */
    star: later(false, flag),
  },
);

export const levelKey = (conversation: ConversationIndex, account: AccountIndex): string =>
  `${conversation} ${account}`;

/** The default notification level. */
const usualLevel = (it: Readonly<Conversation>): Level['level'] =>
  it.kind === 'room' && it.talk === null ? 'mentions' : 'all';

/** Whether the account has this one at the top of its list. */
export const isStarred = ({ levels }: ChatState, conversation: ConversationIndex, account: AccountIndex) =>
  levels.size > 0 && levels.get(levelKey(conversation, account))?.star === true;

/** The account's notification level in a conversation. */
export const levelOf = (
  { levels }: ChatState,
  conversation: Readonly<Conversation>,
  account: AccountIndex,
): Level['level'] =>
  (levels.size === 0 ? undefined : levels.get(levelKey(conversation.index, account))?.level) ??
  usualLevel(conversation);

/** The account's other devices are told to ask again. */
export function setLevel(state: ChatState, level: Level): void {
  const conversation = state.conversations.table.get(level.conversation);
  if (conversation === undefined) return;
  if (level.level === usualLevel(conversation) && !level.star)
    dropLevel(state, level.conversation, level.account);
  else state.levels.set(level);
  state.news.renamed(level.account);
}

/** The account has left the conversation, or chose the default. */
export function dropLevel(
  { levels }: ChatState,
  conversation: ConversationIndex,
  account: AccountIndex,
): void {
  if (levels.size > 0) levels.delete(levelKey(conversation, account));
}

/**
 * One account blocks another: it gets no direct messages from it, and does not see its lines in rooms. The block covers a range of messages, so whether a
 * line is hidden never changes, on any device.
 */
export type Block = ValueOf<typeof block>;
export const block = group('block', {
  whom: account,
  /** The last message before it. */
  after: whole,
  /** The last message before the block ended; null: it is active. Ended blocks are only kept if they hide a message, so this is never 0. */
  upTo: orNone(whole),
});

export const blockFact = factOf('block', { fact: 25, bytes: 50 }, account, block);

/** All active and ended blocks of one account. */
export interface Blocks {
  readonly account: AccountIndex;
  /** In the order in which they began. Never empty. */
  readonly blocks: readonly Block[];
}

const NONE: readonly Block[] = [];

export const blocksOf = ({ conversations }: ChatState, account: AccountIndex): readonly Block[] =>
  conversations.blocks.get(account)?.blocks ?? NONE;

/** Lists of blocks are replaced and never changed, so the index of a list is always right. */
const indexes = new WeakMap<readonly Block[], ReadonlyMap<AccountIndex, readonly Block[]>>();

/** The blocks in this list that are against one account. */
export function against(blocks: readonly Block[], whom: AccountIndex): readonly Block[] {
  if (blocks.length === 0) return NONE;
  const known = indexes.get(blocks);
  if (known !== undefined) return known.get(whom) ?? NONE;
  const index = new Map<AccountIndex, Block[]>();
  for (const it of blocks) {
    const same = index.get(it.whom);
    if (same === undefined) index.set(it.whom, [it]);
    else same.push(it);
  }
  indexes.set(blocks, index);
  return index.get(whom) ?? NONE;
}

/** Whether the first account blocks the second now. */
export const isBlocked = (state: ChatState, account: AccountIndex, by: AccountIndex): boolean =>
  // Blocks are rare.
  state.conversations.blocks.size > 0 &&
  against(blocksOf(state, account), by).some(({ upTo }) => upTo === null);

/** Whether the block was active when the sender wrote this line. */
export function isHidden(blocks: readonly Block[], sender: AccountIndex, id: number): boolean {
  // Blocks against one account are ascending and do not overlap. There may be thousands.
  const own = against(blocks, sender);
  for (let low = 0, high = own.length; low < high;) {
    const middle = (low + high) >>> 1;
    const { after = 0, upTo = null } = own[middle] ?? {};
    if (id <= after) high = middle;
    else if (id <= (upTo ?? Infinity)) return true;
    else low = middle + 1;
  }
  return false;
}

/** Limits of what conversations may take. Part of the state, like the others, and changed by a command of an operator. */
export type ConversationLimits = ValueOf<typeof conversationLimits>;
export const conversationLimits = group('conversationLimits', {
  rooms: whole,
  /** Of one room. As many more may be invited or barred. */
  roomMembers: whole,
  /** Rooms that one account is in. */
  roomsOfAccount: whole,
  /** Accounts that one account blocks. */
  blocked: whole,
  /** Lines that are kept of one conversation. */
  historyLines: whole,
  /** Days for which they are kept, by cluster time. */
  historyDays: whole,
});

/** In force until an operator changes them. */
export const FIRST_CONVERSATION_LIMITS: ConversationLimits = {
  rooms: 1_000,
  roomMembers: 2_000,
  roomsOfAccount: 500,
  blocked: 1_000,
  historyLines: 20_000,
  historyDays: 365,
};
