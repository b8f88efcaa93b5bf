import { messageId, type AccountIndex, type ConversationIndex, type MessageId, type NodeId } from '../ids.ts';
import { blocksOf, type ConversationLimits } from '../state/conversation.ts';
import type { ChatState } from '../state/chat-state.ts';
import { findConversation, isRoomVisible } from '../state/conversation-tables.ts';
import type { StoredFile } from '../state/message-metadata.ts';
import type { AppPassword } from '../state/people.ts';
import { activityMarksOf, type ActivityMarks } from '../state/activity-marks-and-pictures.ts';
import { unreceivedBy, type ChangeSet } from '../state/presence.ts';
import type { Refusal } from '../state/result.ts';
import { needsTrimming } from '../state/retention.ts';
import {
  activityOf,
  activityMatchOf,
  withCommentMentions,
  withOlderMentions,
  withoutHereMentions,
  type Activity,
  type ActivityQuery,
  type ActivityMatch,
} from './activity.ts';
import { AccountLines, type LinesQuery, type NextLines } from './next-lines.ts';
import {
  publicProfileByName,
  findPeople,
  privateProfile,
  type PublicProfile,
  type FoundPeople,
  type PrivateProfile,
  type PeopleQuery,
} from './people-views.ts';
import { ViewCaches, firstSince, loadPage, marksOf, pageOf, summaryOf } from './history-views.ts';
import { threadOf, type Thread, type ThreadQuery } from './thread-views.ts';
import {
  buildSearchQuery,
  searchStep,
  shortlistFor,
  type SearchQuery,
  type SearchStep,
} from './search-views.ts';
import type { Pause } from '../../base/cold-store.ts';
import type { Shortlist } from '../state/messages/cold-messages.ts';
import {
  hooksIn,
  memberByName,
  membersOf,
  outsidersOf,
  ownerOf,
  pinnedIn,
  pinnedLines,
  reactionsIn,
  reactionsTo,
  roomFor,
  roomCountFor,
  roomsFor,
  roomNamesOf,
  roomsInSteps,
  shareRoom,
  storedEmoji,
} from './room-views.ts';
import type { SearchTerms } from '../text/search-terms.ts';
import { visibleLine, sees, viewerIn } from './visibility.ts';
import {
  type Line,
  type Page,
  type PageQuery,
  type ChatMarks,
  type ChatSummary,
  newestFirst,
  type RoomSummary,
  type MemberSummary,
  type MessageReactions,
  type ReactionPage,
  type ReactionStep,
  type PinnedMessages,
  type OutsiderSummary,
  type HookSummary,
} from './conversation-types.ts';

/**
 * Read-only access to the current conversations, for the code that serves connections. It is a facade: most
 * methods pass the state and this node's caches to a function of the same folder.
 *
 * A "line" is one item of a conversation's history, and a "chat" is a conversation's summary in an account's
 * list. A `Refusal` is a string that names why the account gets no result. Methods that are generators yield
 * so that the event loop can run, and the state may change at each `yield`.
 */
export class ConversationViews {
  readonly #state: ChatState;
  readonly #caches = new ViewCaches();

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** Whether this view belongs to `state`. */
  isViewOf(state: ChatState): boolean {
    return this.#state === state;
  }

  /** The cluster's current version of the rules, the code that decides commands. */
  get rules(): number {
    return this.#state.rules;
  }

  get limits(): ConversationLimits {
    return this.#state.conversations.limits;
  }

  /** Whether the leader should submit a `trim` command, which deletes history beyond the limits. */
  get needsTrimming(): boolean {
    return needsTrimming(this.#state);
  }

  /**
   * Whether the leader should submit a `depart` command, which continues the cleanup after deleted accounts.
   */
  get hasDepartures(): boolean {
    return this.#state.people.departures.size > 0;
  }

  /** The ID of the newest message. */
  get last(): MessageId {
    return messageId(this.#state.messages.length);
  }

  /** Returns what may have changed since this node's last call, except for new lines. */
  takeChanges(node: NodeId): ChangeSet | null {
    return this.#state.pendingChanges.take(node);
  }

  /**
   * Returns the next lines above `after` that the account may read, in order, of all conversations or only of
   * rooms.
   */
  linesAfter(account: AccountIndex, after: number, max: number, of: 'all' | 'rooms'): readonly Line[] {
    return this.nextLines(account, after, { max, of, scanBudget: Infinity }).lines;
  }

  /**
   * Like `linesAfter`, but scans at most `query.scanBudget` lines, including those that the account may not
   * see.
   */
  nextLines(account: AccountIndex, after: number, query: LinesQuery): NextLines {
    return this.#linesOf(account).after(after, query);
  }

  /** Like `nextLines`, but yields while it reads from the disk or skips hidden lines. */
  loadLines(account: AccountIndex, after: number, query: LinesQuery): Generator<Pause, NextLines> {
    return this.#linesOf(account).load(after, query);
  }

  /**
   * Runs `view`, a function that calls this class's synchronous methods. If they need history that is on disk
   * (`cold`), it yields while that loads, so `view` may run several times.
   */
  read<Result>(view: () => Result): Generator<Pause, Result> {
    return this.#state.messages.cold.read(view);
  }

  /**
   * Whether more than `max` visible lines follow `after`, or more than five times as many including hidden
   * ones.
   */
  isBehind(account: AccountIndex, after: number, max: number): Generator<Pause, boolean> {
    return this.#linesOf(account).isBehind(after, max);
  }

  /** The IDs of all direct messages that the account has not received yet, in order. */
  unreceived(account: AccountIndex): readonly MessageId[] {
    return unreceivedBy(this.#state, account);
  }

  /**
   * Returns at most `max` unreceived direct messages above `after` and up to `upTo`, in order. Stops once
   * their texts have this many `characters`.
   */
  unreceivedLines(
    account: AccountIndex,
    after: number,
    upTo: number,
    max: number,
    characters = Infinity,
  ): readonly Line[] {
    const lines: Line[] = [];
    let length = 0;
    for (const id of unreceivedBy(this.#state, account)) {
      if (id > upTo || lines.length >= max || length >= characters) break;
      const line = id > after ? this.#linesOf(account).read(id) : null;
      if (line !== null) lines.push(line);
      length += line?.text.length ?? 0;
    }
    return lines;
  }

  /** Returns a page of history. `scanBudget` is roughly the most hidden lines to skip. */
  page(account: AccountIndex, conversation: string, query: PageQuery, scanBudget?: number): Page | Refusal {
    return pageOf(this.#state, this.#caches, account, conversation, query, scanBudget);
  }

  /** Reads the lines of a page from the disk, so that `page` does not block. */
  loadPage(account: AccountIndex, conversation: string, query: PageQuery): Generator<Pause, void> {
    return loadPage(this.#state, account, conversation, query);
  }

  /** The conversations that the account takes part in, as the state has them now. */
  conversationsOf(account: AccountIndex): readonly ConversationIndex[] {
    return this.#state.conversations.of(account).slice();
  }

  /** The account's conversations with their unread counts, newest first. Like `chat`, it never yields. */
  chats(account: AccountIndex): readonly ChatSummary[] {
    return this.conversationsOf(account)
      .flatMap((index) => this.chat(account, index) ?? [])
      .sort(newestFirst);
  }

  /**
   * One conversation's summary. It counts all unread messages without yielding, so a node uses `loadChat` or
   * `marks` instead.
   */
  chat(account: AccountIndex, conversation: ConversationIndex): ChatSummary | null {
    const loading = this.loadChat(account, conversation);
    for (let step = loading.next(); ; step = loading.next()) if (step.done === true) return step.value;
  }

  /** Like `chat`, but yields about every millisecond. */
  loadChat(account: AccountIndex, conversation: ConversationIndex): Generator<Pause, ChatSummary | null> {
    return summaryOf(this.#state, this.#caches, account, conversation);
  }

  /** How far the account has read a conversation, and how far others have received its messages. */
  marks(account: AccountIndex, conversation: ConversationIndex): ChatMarks | null {
    return marksOf(this.#state, account, conversation);
  }

  /**
   * Like `loadChat`, which looks only at the newest 100 unread messages, but also counts the mentions in
   * older ones.
   * @param counts `unseen` is for email reminders. It adds mentions in thread-only replies, and leaves out
   * `@here` and messages that were marked as unread again.
   */
  *fullChat(
    account: AccountIndex,
    conversation: ConversationIndex,
    counts: 'unread' | 'unseen' = 'unread',
  ): Generator<Pause, ChatSummary | null> {
    const chat = yield* summaryOf(this.#state, this.#caches, account, conversation, counts);
    const full = chat && (yield* withOlderMentions(this.#state, this.#caches, account, conversation, chat));
    if (full === null || counts === 'unread') return full;
    const withoutHere = yield* withoutHereMentions(this.#state, this.#caches, account, conversation, full);
    return yield* withCommentMentions(this.#state, this.#caches, account, conversation, withoutHere);
  }

  /** Like `chat`, by the account's name for the conversation. */
  chatByName(account: AccountIndex, conversation: string): ChatSummary | null {
    const found = findConversation(this.#state, account, conversation);
    return typeof found === 'string' ? null : this.chat(account, found.index);
  }

  /** Like `marks`, by the account's name for the conversation. */
  marksByName(account: AccountIndex, conversation: string): ChatMarks | null {
    const found = findConversation(this.#state, account, conversation);
    return typeof found === 'string' ? null : this.marks(account, found.index);
  }

  /**
   * Returns the conversation's first message at or after this time, even if the account may not see it. If
   * there is none, the result is above all IDs.
   */
  firstSince(account: AccountIndex, conversation: string, wallTimeMs: number): number {
    return firstSince(this.#state, account, conversation, wallTimeMs);
  }

  /** Open rooms, and rooms that the account is in or invited to, sorted by name. */
  rooms(account: AccountIndex): readonly RoomSummary[] {
    return roomsFor(this.#state, account);
  }

  /** Like `rooms`, but yields about every millisecond. */
  roomsInSteps(account: AccountIndex): Generator<undefined, readonly RoomSummary[]> {
    return roomsInSteps(this.#state, account);
  }

  roomCount(account: AccountIndex): number {
    return roomCountFor(this.#state, account);
  }

  /** The names of the rooms that the account is a member of, in no particular order. */
  roomNamesOf(account: AccountIndex): readonly string[] {
    return roomNamesOf(this.#state, account);
  }

  /** One room, by its current or previous name. Null if it does not exist or is hidden from the account. */
  room(account: AccountIndex, name: string): RoomSummary | null {
    return roomFor(this.#state, account, name);
  }

  /** The name of a room's owner; null if there is no such room for the account. */
  ownerOf(account: AccountIndex, room: string): string | null {
    return ownerOf(this.#state, account, room);
  }

  /** Whether the two accounts share a room. */
  shareRoom(account: AccountIndex, other: AccountIndex): boolean {
    return shareRoom(this.#state, account, other);
  }

  members(account: AccountIndex, room: string): readonly MemberSummary[] | Refusal {
    return membersOf(this.#state, account, room);
  }

  /** One member of a room, by name. Null if there is none, or if the account may not see the members. */
  member(account: AccountIndex, room: string, name: string): MemberSummary | null {
    return memberByName(this.#state, account, room, name);
  }

  /** People who are invited to a room, and, for its operators, those who were removed or banned. */
  outsiders(account: AccountIndex, room: string): readonly OutsiderSummary[] | Refusal {
    return outsidersOf(this.#state, account, room);
  }

  /** The webhooks of a room, for its members. */
  hooks(account: AccountIndex, room: string): readonly HookSummary[] | Refusal {
    return hooksIn(this.#state, account, room);
  }

  /** The account's app passwords, the oldest first. */
  apps(account: AccountIndex): readonly AppPassword[] {
    return this.#state.appsOf.of(account).toSorted((a, b) => a.createdMs - b.createdMs);
  }

  /** Searches for people by a part of their name. */
  findPeople(query: PeopleQuery): Generator<undefined, FoundPeople> {
    return findPeople(this.#state, query);
  }

  /** Returns a user's public profile, by name or ID. */
  publicProfile(name: string): PublicProfile | null {
    return publicProfileByName(this.#state, name);
  }

  /** A message and its replies. Null if the account does not see it. Yields about every millisecond. */
  thread(account: AccountIndex, query: ThreadQuery): Generator<Pause, Thread | null> {
    return threadOf(this.#state, this.#caches.edits, account, query);
  }

  /**
   * Lists the account's Activity (mentions and thread replies) in all its rooms. Yields about every
   * millisecond.
   */
  activity(account: AccountIndex, query: ActivityQuery): Generator<Pause, Activity> {
    return activityOf(this.#state, this.#caches, account, query);
  }

  /**
   * Whether one line belongs to the account's Activity. Yields only if the node has to read other lines
   * first.
   */
  activityMatch(account: AccountIndex, id: MessageId): Generator<Pause, ActivityMatch> {
    return activityMatchOf(this.#state, this.#caches, account, id);
  }

  /** What the account has read in its Activity, and which threads it has muted. */
  activityMarks(account: AccountIndex): ActivityMarks {
    return activityMarksOf(this.#state, account);
  }

  /** Builds a search query from parsed terms. Yields about every millisecond. */
  buildSearchQuery(
    account: AccountIndex,
    terms: SearchTerms,
    conversation: string | null,
  ): Generator<undefined, Omit<SearchQuery, 'below'> | Refusal> {
    return buildSearchQuery(this.#state, account, terms, conversation);
  }

  /**
   * Preselects the next lines that may match and loads them from the disk, so that `search` does not block.
   * Undefined if all lines are in memory.
   */
  shortlist(account: AccountIndex, query: SearchQuery): Generator<Pause, Shortlist | undefined> {
    return shortlistFor(this.#state, this.#caches, account, query);
  }

  /** Scans at most `scanBudget` lines, newest first, and fewer if they are long. */
  search(account: AccountIndex, query: SearchQuery, scanBudget: number): SearchStep | Refusal {
    return searchStep(this.#state, this.#caches, account, query, scanBudget);
  }

  /**
   * Whether the room exists and is visible to the account. An invitation-only room is hidden from accounts
   * that have no membership record in it, such as an invitation or a ban.
   */
  canSeeRoom(account: AccountIndex, room: string): boolean {
    return isRoomVisible(this.#state, account, room);
  }

  /** Whether the account can see any of this line, if it exists. */
  seesLine(account: AccountIndex, id: MessageId): boolean {
    const head = this.#state.messages.lineHead(id);
    const viewer =
      head === undefined ? null : viewerIn(this.#state, this.#caches.edits, account, head.conversation);
    return head !== undefined && viewer !== null && sees(viewer, id, head);
  }

  /** The line with this ID as the account sees it, or null. */
  line(account: AccountIndex, id: MessageId): Line | null {
    const index = this.#state.messages.lineHead(id)?.conversation;
    const viewer = index === undefined ? null : viewerIn(this.#state, this.#caches.edits, account, index);
    return viewer === null ? null : visibleLine(viewer, id);
  }

  /** The file with this ID, as long as its message exists. Anyone who knows its address may open it. */
  file(id: string): StoredFile | null {
    const message = this.#state.files.messageWith(id);
    return message === undefined ? null : (this.#state.messageMetadata.get(message)?.file ?? null);
  }

  /**
   * Returns the encoding with which an emoji is stored in a message's reactions. `account` is the user who
   * reacts.
   */
  storedEmoji(account: AccountIndex | null, message: MessageId, emoji: string): string {
    return storedEmoji(this.#state, account, message, emoji);
  }

  /** The reactions to one message. Null if the account does not see the message. */
  reactionsTo(account: AccountIndex, message: MessageId): MessageReactions | null {
    return reactionsTo(this.#state, this.#caches.edits, account, message);
  }

  /** Returns the reactions to a range of message IDs, or to the newest messages if `between` is null. */
  reactions(
    account: AccountIndex,
    conversation: string,
    between: { readonly first: number; readonly last: number } | null,
    step?: ReactionStep,
  ): ReactionPage | Refusal {
    return reactionsIn(this.#state, this.#caches.edits, account, conversation, between, step);
  }

  pins(account: AccountIndex, conversation: string): readonly Line[] | Refusal {
    return pinnedLines(this.#state, this.#caches.edits, account, conversation);
  }

  /** The IDs of a conversation's pinned messages. Null if the account does not take part in it. */
  pinnedIn(account: AccountIndex, conversation: ConversationIndex): PinnedMessages | null {
    return pinnedIn(this.#state, this.#caches.edits, account, conversation);
  }

  /** The names of the users whom the account currently blocks. */
  blocked(account: AccountIndex): readonly string[] {
    // A block that was lifted stays on record, with its end in `upTo`.
    const active = blocksOf(this.#state, account).filter(({ upTo }) => upTo === null);
    return active.flatMap(({ blocked }) => this.accountName(blocked) ?? []);
  }

  get onlineCount(): number {
    return this.#state.presence.online.size;
  }

  online(): readonly string[] {
    return Array.from(this.#state.presence.online, (account) => this.accountName(account) ?? '').sort();
  }

  accountName(account: AccountIndex): string | null {
    return this.#state.accounts.get(account)?.name ?? null;
  }

  privateProfile(account: AccountIndex): PrivateProfile {
    return privateProfile(this.#state, account);
  }

  isOnline(account: AccountIndex): boolean {
    return this.#state.presence.online.has(account);
  }

  #linesOf(account: AccountIndex): AccountLines {
    return new AccountLines(this.#state, this.#caches.edits, account);
  }
}
