/*
 * How a node calls each view outside a query: for pushes, marks, Activity, notifications, email, IRC and
 * exports. A new method of these classes does not compile until it is listed here.
 */

import type { Pause } from '../../../src/base/cold-store.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../../../src/chat/ids.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { IntegrationViews } from '../../../src/chat/views/integration-views.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import { n1 } from '../harness.ts';

/** The arguments of one call. */
export interface Call {
  readonly machine: ChatMachine;
  readonly views: ConversationViews;
  readonly integrations: IntegrationViews;
  readonly account: AccountIndex;
  /** Another account, by its name and its index. */
  readonly name: string;
  readonly other: AccountIndex;
  /** A conversation, by its name and its index. */
  readonly place: string;
  readonly index: ConversationIndex;
  readonly id: MessageId;
  /** An ID from which to continue, or 0. */
  readonly after: number;
  readonly of: 'all' | 'rooms';
}

type Methods<Class> = {
  [Name in keyof Class]: Class[Name] extends (...args: never) => unknown ? Name : never;
}[keyof Class];

/** A call, or the reason why none is needed. `in a query` means that its query is measured. */
type Entry = ((call: Call) => unknown) | 'in a query' | 'reads no state';

/** A page of pushed lines, and how far a device may be behind. It is far below the size of a chat. */
const PAGE = 8;

const CONVERSATION_VIEWS = {
  isViewOf: 'reads no state',
  read: 'reads no state',
  takeChanges: ({ views }) => views.takeChanges(n1),
  linesAfter: ({ views, account, after, of }) =>
    views.linesAfter(account, after, { max: PAGE, of, scanBudget: Infinity }),
  contributions: ({ views, account, after }) => views.contributions(account, after, views.last),
  isBehind: ({ views, account, after }) => views.isBehind(account, after, PAGE),
  unreceived: ({ views, account }) => views.unreceived(account),
  unreceivedLines: ({ views, account, after }) =>
    views.read(() => views.unreceivedLines(account, after, views.last, PAGE)),
  conversationsOf: 'in a query',
  chat: ({ views, account, index }) => views.chat(account, index),
  fullChat: ({ views, account, index }) => views.fullChat(account, index, 'unseen'),
  marks: ({ views, account, index }) => views.marks(account, index),
  firstSince: ({ views, account, place, id }) => views.firstSince(account, place, id),
  // IRC reads a page without yielding, so the budget for the scan alone must bound the work.
  page: ({ views, account, place, id }) =>
    withoutYielding(views.page(account, place, { direction: 'before', from: id, max: PAGE }, PAGE)),
  roomCount: ({ views, account }) => views.roomCount(account),
  roomNamesOf: ({ views, account }) => views.roomNamesOf(account),
  later: ({ views, account }) => views.later(account),
  hasLaterItems: ({ views, account }) => views.hasLaterItems(account),
  sections: ({ views, account }) => views.sections(account),
  dueTimers: ({ views }) => views.dueTimers(0, 250),
  leftRooms: ({ views, account }) => views.leftRooms(account),
  roomIndex: ({ views, account, place }) => views.roomIndex(account, place),
  readUpTo: ({ views, account, place }) => views.readUpTo(account, place),
  originOf: ({ views, account, id }) => views.originOf(account, id),
  room: ({ views, account, place }) => views.room(account, place),
  resolveRoom: ({ views, account, place }) => views.resolveRoom(account, `${place}\u200d`),
  lookAlikeRoom: ({ views, account, place }) => views.lookAlikeRoom(account, `${place}\u200d`),
  ownerOf: ({ views, account, place }) => views.ownerOf(account, place),
  shareRoom: ({ views, account, other }) => views.shareRoom(account, other),
  member: ({ views, account, place, name }) => views.member(account, place, name),
  publicProfile: ({ views, account, name }) => views.publicProfile(account, name),
  knows: ({ views, account, name }) => views.knows(account, name),
  namesKnownTo: ({ views, account }) => views.namesKnownTo(account),
  isConfined: ({ views, account }) => views.isConfined(account),
  hasUserGroups: ({ views, account }) => views.hasUserGroups(account),
  activityMatch: ({ views, account, id }) => views.activityMatch(account, id),
  indexActivity: ({ views }) => views.indexActivity(),
  demandActivityIndex: ({ views }) => views.demandActivityIndex(),
  takeActivityDemand: 'reads no state',
  activityMarks: ({ views, account }) => views.activityMarks(account),
  canSeeRoom: ({ views, account, place }) => views.canSeeRoom(account, place),
  seesLine: ({ views, account, id }) => views.seesLine(account, id),
  line: ({ views, account, id }) => views.line(account, id),
  storedEmoji: ({ views, account, id }) => views.storedEmoji(account, id, '👍'),
  reactionsTo: ({ views, account, id }) => views.reactionsTo(account, id),
  pinnedIn: ({ views, account, index }) => views.pinnedIn(account, index),
  staleRange: ({ views, account, index, id }) =>
    views.staleRange(account, {
      index,
      pair: null,
      first: id,
      last: views.last,
      lines: null,
      copies: new Map(),
    }),
  missesEvents: ({ views, account, index, other }) => views.missesEvents(account, index, new Set([other])),
  isMemberOrInvitee: ({ views, account, index }) => views.isMemberOrInvitee(account, index),
  accountName: ({ views, other }) => views.accountName(other),
  privateProfile: ({ views, account }) => views.privateProfile(account),
  isOnline: ({ views, other }) => views.isOnline(other),
  rooms: 'in a query',
  members: 'in a query',
  fileQuota: 'in a query',
  attachedFile: 'in a query',
  outsiders: 'in a query',
  hooks: 'in a query',
  apps: 'in a query',
  signIns: 'in a query',
  administration: 'in a query',
  findPeople: 'in a query',
  thread: 'in a query',
  threadSummaries: 'in a query',
  activity: 'in a query',
  search: 'in a query',
  searchByTime: 'in a query',
  reactions: 'in a query',
  pins: 'in a query',
  blocked: 'in a query',
  userGroups: 'in a query',
  online: 'in a query',
} satisfies Record<Methods<ConversationViews>, Entry>;

const INTEGRATION_VIEWS = {
  isViewOf: 'reads no state',
  hook: ({ integrations, place, index, id }) => {
    const hook = integrations.hook('k1');
    const names = hook?.names();
    const rooms = [hook?.ownRooms(), hook?.findRoom(place, index), hook?.findRoom('#gone', index, 'acme')];
    return [...rooms, names?.person('U1'), names?.room('C1'), hook?.findMessage(index, id)];
  },
  roomTitle: ({ integrations, account, place }) => integrations.roomTitle(account, place),
  hasAccount: ({ integrations, name }) => integrations.hasAccount(name),
  pushCandidates: ({ integrations, id }) => integrations.pushCandidates(id),
  partsOf: ({ integrations, id }) => integrations.partsOf(id),
  pushSource: ({ integrations, id }) => integrations.pushSource(id),
  noticeFor: ({ integrations, account, id }) => integrations.noticeFor(account, id),
  quietUntilMs: ({ integrations, account }) => integrations.quietUntilMs(account, 0),
  subscriptions: ({ integrations, account }) => integrations.subscriptions(account),
} satisfies Record<Methods<IntegrationViews>, Entry>;

const OTHER_VIEWS = {
  *exportPage({ machine, views, account, after }: Call): Generator<Pause, unknown> {
    const people = machine.people();
    const person = people.at(account)!;
    return yield* exportPage(person, views, people.webhooksBy(person.name), after);
  },
  writtenBy: ({ machine, name }) => machine.people().writtenBy({ name, room: '', sinceMs: 1 }),
  takeChangedConnections: ({ machine }) => machine.takeChangedConnections(n1),
} satisfies Record<string, Entry>;

const ENTRIES = { ...CONVERSATION_VIEWS, ...INTEGRATION_VIEWS, ...OTHER_VIEWS };

export type ViewName = keyof typeof ENTRIES;

export const VIEW_CALLS = Object.entries<Entry>(ENTRIES).flatMap(([name, call]) =>
  typeof call === 'function' ? [{ name: name as ViewName, call }] : [],
);
