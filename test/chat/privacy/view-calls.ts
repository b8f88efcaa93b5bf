/*
 * Calls every method of the views that serve one account. Transports may send a user any of these results,
 * so twins must agree on them all. A new method does not compile until it has a call or an exemption here.
 */

import { ADMINISTRATION_LISTS } from '../../../src/chat/views/administration.ts';
import type { Pause } from '../../../src/base/cold-store.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { accountIndex, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../../../src/chat/ids.ts';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { IntegrationViews } from '../../../src/chat/views/integration-views.ts';
import type { ViewArguments } from './run.ts';

interface Arguments extends Omit<ViewArguments, 'message'> {
  readonly account: AccountIndex;
  readonly other: AccountIndex;
  readonly message: MessageId;
  /** `message`, and the IDs after it. */
  readonly messages: readonly MessageId[];
  /** The first conversations of the chat, whoever takes part in them. */
  readonly indexes: readonly ConversationIndex[];
  readonly conversations: ConversationViews;
  /** Runs a generator to its end. */
  readonly finish: <Result>(view: Generator<Pause, Result>) => Result;
}

/** For each method, a call or the reason why it needs none. Getters are read without arguments. */
type Calls<Views> = {
  readonly [Method in keyof Views]:
    | (Views[Method] extends (...args: never[]) => unknown
        ? (views: Views, args: Arguments) => unknown
        : 'getter')
    | { readonly exempt: string };
};

const late = (): boolean => true;
const DIRECTIONS = ['before', 'after'] as const;
/** Their order depends on the entries that were removed, and no reply shows it. */
const ownIndexes = (views: ConversationViews, account: AccountIndex): readonly ConversationIndex[] =>
  views.conversationsOf(account).toSorted((a, b) => a - b);

const CONVERSATION_CALLS: Calls<ConversationViews> = {
  isViewOf: { exempt: 'It compares two states.' },
  takeChanges: { exempt: 'A call would take the changes from the node. Devices receive what it returns.' },
  staleRange: { exempt: 'Its argument comes from `takeChanges`. Devices receive what it returns.' },
  missesEvents: (views, { account, other, indexes }) =>
    indexes.map((index) => views.missesEvents(account, index, new Set([other]))),
  isMemberOrInvitee: (views, { account, indexes }) =>
    indexes.map((index) => views.isMemberOrInvitee(account, index)),
  read: { exempt: 'It returns the result of other methods.' },
  rules: 'getter',
  teamName: 'getter',
  hasUserGroups: (views, { account }) => views.hasUserGroups(account),
  hasGuests: 'getter',
  isConfined: (views, { account }) => views.isConfined(account),
  knows: (views, { account, name }) => views.knows(account, name),
  namesKnownTo: (views, { account, finish }) => finish(views.namesKnownTo(account)),
  whenFull: 'getter',
  limits: 'getter',
  activityBacklog: 'getter',
  indexActivity: { exempt: 'It returns nothing.' },
  demandActivityIndex: { exempt: 'It returns whether `activityBacklog` is 0.' },
  hasSpaceToFree: 'getter',
  takeActivityDemand: { exempt: 'Only the node learns its result.' },
  needsTrimming: 'getter',
  hasDepartures: 'getter',
  last: 'getter',
  onlineCount: 'getter',

  linesAfter: (views, { account, message, max, finish }) => [
    finish(views.linesAfter(account, message, { max, of: 'rooms', scanBudget: Infinity })).lines,
    ...[max, 30].map((scanBudget) =>
      finish(views.linesAfter(account, message, { max, of: 'all', scanBudget, characters: 100 })),
    ),
  ],
  contributions: { exempt: 'Only an export has its result, and twins compare their exports.' },
  isBehind: (views, { account, message, max, finish }) => finish(views.isBehind(account, message, max)),
  unreceived: (views, { account }) => views.unreceived(account),
  unreceivedLines: (views, { account, max }) => views.unreceivedLines(account, 0, Infinity, max, 100),
  page: (views, { account, conversation, room, message, max, finish }) => [
    ...DIRECTIONS.map((direction) =>
      finish(views.page(account, conversation, { direction, from: message, max }, 5)),
    ),
    finish(views.page(account, room, { direction: 'before', from: Infinity, max })),
  ],
  firstSince: (views, { account, conversation, timeMs }) => views.firstSince(account, conversation, timeMs),
  line: (views, { account, messages }) => messages.map((id) => views.line(account, id)),
  seesLine: (views, { account, messages }) => messages.map((id) => views.seesLine(account, id)),
  originOf: (views, { account, messages }) => messages.map((id) => views.originOf(account, id)),
  thread: (views, { account, message, finish }) => finish(views.thread(account, { message, after: 0 })),
  threadSummaries: (views, { account, conversation, finish }) =>
    finish(views.threadSummaries(account, { conversation, first: 1, last: views.last })),
  search: (views, { account, word, conversation, finish }) =>
    finish(views.search(account, { terms: searchTerms(word), conversation, below: Infinity, isLate: late })),
  searchByTime: (views, { account, word, conversation, finish }) => {
    const query = { terms: searchTerms(word), hasLink: false, conversation, before: null, isLate: late };
    return finish(views.searchByTime(account, query));
  },

  conversationsOf: (views, { account }) => views.conversationsOf(account),
  chat: (views, { account, indexes, finish }) =>
    [...indexes, ...ownIndexes(views, account)].flatMap((it) => finish(views.chat(account, it)) ?? []),
  fullChat: (views, { account, indexes, finish }) =>
    indexes.map((it) => [finish(views.fullChat(account, it)), finish(views.fullChat(account, it, 'unseen'))]),
  readUpTo: (views, { account, conversation }) => views.readUpTo(account, conversation),

  activity: (views, { account, finish }) =>
    (['entries', 'unread', 'threads'] as const).map((of) =>
      finish(views.activity(account, { of, below: Infinity })),
    ),
  activityMatch: (views, { account, messages, finish }) =>
    messages.map((id) => finish(views.activityMatch(account, id))),
  activityMarks: (views, { account }) => views.activityMarks(account),

  storedEmoji: (views, { account, message }) => views.storedEmoji(account, message, '👍'),
  reactionsTo: (views, { account, messages }) => messages.map((id) => views.reactionsTo(account, id)),
  reactions: (views, { account, conversation, finish }) =>
    finish(views.reactions(account, conversation, { first: 1, last: views.last })),
  pins: (views, { account, conversation, finish }) => finish(views.pins(account, conversation)),
  pinnedIn: (views, { account, indexes }) => indexes.map((index) => views.pinnedIn(account, index)),

  rooms: (views, { account, finish }) => finish(views.rooms(account)),
  roomCount: (views, { account }) => views.roomCount(account),
  roomNamesOf: (views, { account }) => views.roomNamesOf(account).toSorted(),
  roomIndex: (views, { account, room }) => views.roomIndex(account, room),
  room: (views, { account, room }) => views.room(account, room),
  resolveRoom: (views, { account, room }) =>
    [room.toUpperCase(), `${room}\u200d`].map((it) => views.resolveRoom(account, it)),
  lookAlikeRoom: (views, { account, room }) => views.lookAlikeRoom(account, room.replace('l', '1')),
  canSeeRoom: (views, { account, room }) => views.canSeeRoom(account, room),
  ownerOf: (views, { account, room }) => views.ownerOf(account, room),
  shareRoom: (views, { account, other }) => views.shareRoom(account, other),
  member: (views, { account, room, name }) => views.member(account, room, name),
  hooks: (views, { account, room }) => views.hooks(account, room),

  apps: (views, { account }) => views.apps(account),
  signIns: (views, { account }) => views.signIns(account),
  administration: (views, { account, room, finish }) =>
    ADMINISTRATION_LISTS.map((list) => finish(views.administration(account, { list, room }))),
  findPeople: (views, { account, finish }) => finish(views.findPeople(account, { words: '', after: 0 })),
  publicProfile: (views, { account, name }) => views.publicProfile(account, name),
  privateProfile: (views, { account }) => views.privateProfile(account),
  marks: (views, { account, indexes, finish }) =>
    [...indexes, ...ownIndexes(views, account)].flatMap((it) => finish(views.marks(account, it)) ?? []),
  members: (views, { account, room, finish }) => finish(views.members(account, room)),
  attachedFile: (views, { account, messages }) => messages.map((id) => views.attachedFile(account, id)),
  fileQuota: (views, { account }) => views.fileQuota(account),
  outsiders: (views, { account, room, finish }) => finish(views.outsiders(account, room)),
  later: (views, { account }) => views.later(account),
  hasLaterItems: (views, { account }) => views.hasLaterItems(account),
  sections: (views, { account }) => views.sections(account),
  dueTimers: { exempt: 'only the leader reads it, to fire timers' },
  leftRooms: (views, { account, finish }) => finish(views.leftRooms(account)),
  blocked: (views, { account, finish }) => finish(views.blocked(account)),
  userGroups: (views, { account, finish }) => finish(views.userGroups(account)),
  online: (views, { account, finish }) => finish(views.online(account)),
  accountName: (views, { other }) => views.accountName(other),
  isOnline: (views, { other }) => views.isOnline(other),
};

const INTEGRATION_CALLS: Calls<IntegrationViews> = {
  isViewOf: { exempt: 'It compares two states.' },
  isPushEnabled: 'getter',
  isPushDecided: 'getter',
  undecided: 'getter',
  key: 'getter',
  contact: 'getter',
  services: 'getter',
  hookKeys: { exempt: 'Only the node reads it, to list refused posts for operators.' },
  // The other fields are for the holder of the secret code.
  hook: (views) => views.hook('k1') !== null,
  roomTitle: (views, { account, room }) => views.roomTitle(account, room),
  hasAccount: (views, { name }) => views.hasAccount(name),
  pushCandidates: { exempt: 'It only preselects accounts for `noticeFor`.' },
  partsOf: { exempt: 'It only lists the messages for `noticeFor`.' },
  pushSource: { exempt: 'It only orders the queue of notifications, and no user gets it.' },
  noticeFor: (views, { account, messages, conversations, finish }) =>
    messages.map((id) => views.noticeFor(account, id, finish(conversations.activityMatch(account, id))!)),
  quietUntilMs: (views, { account, timeMs }) => views.quietUntilMs(account, timeMs),
  subscriptions: (views, { account }) => views.subscriptions(account),
};

const NO_SUCH_ACCOUNT = accountIndex(1_000);
const INDEXES = Array.from({ length: 10 }, (_, at) => conversationIndex(at + 1));

/** Yields the name and the result of each method. */
export function* callViews(
  machine: ChatMachine,
  account: AccountIndex,
  drawn: ViewArguments,
  finish: Arguments['finish'],
): Generator<readonly [method: string, result: unknown]> {
  const conversations = machine.conversations();
  const args: Arguments = {
    ...drawn,
    account,
    other: machine.credentialById(`${drawn.name}123`)?.account ?? NO_SUCH_ACCOUNT,
    message: messageId(drawn.message),
    messages: Array.from({ length: drawn.count }, (_, at) => messageId(drawn.message + at)),
    indexes: INDEXES,
    conversations,
    finish,
  };
  yield* callAll(conversations, CONVERSATION_CALLS, args);
  const integrations = machine.integrations();
  if (integrations !== null) yield* callAll(integrations, INTEGRATION_CALLS, args);
}

function* callAll<Views>(views: Views, calls: Calls<Views>, args: Arguments) {
  for (const method of Object.keys(calls) as (keyof Views & string)[]) {
    const call: unknown = calls[method];
    if (call === 'getter') yield [method, views[method]] as const;
    else if (typeof call === 'function') yield [method, call(views, args) as unknown] as const;
  }
}

/** The methods of these views that have neither a call nor an exemption. Tests run without a type check. */
export const forgottenMethods = (machine: ChatMachine): readonly string[] => [
  ...methodsOf(machine.conversations()).filter((method) => !(method in CONVERSATION_CALLS)),
  ...methodsOf(machine.integrations()).filter((method) => !(method in INTEGRATION_CALLS)),
];

const methodsOf = (views: object | null): readonly string[] =>
  Object.getOwnPropertyNames(Object.getPrototypeOf(views));
