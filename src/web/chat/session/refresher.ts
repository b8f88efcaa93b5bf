/*
 * The page keeps copies of lines (messages and events), and pushed lines keep most of them current. This file
 * handles the rest. A copy is "stale" if it may have changed without such a line: the cluster has removed or
 * imported lines, the page was disconnected, or what the user may read has changed.
 *
 * Stale lines on the screen are loaded again and replaced where they are. Others are dropped, and loaded when
 * they are next shown. The work is done in rounds, so a long deletion causes few requests.
 */

import { roomEventIn } from '../../../chat/text/room-events.ts';
import { clearingIn, type ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  isDirectOrGroup,
  isRoom,
  isText,
  keyOf,
  lineInHistory,
  linesOf,
  type Conversation,
} from '../model/conversation.ts';
import { withGap } from '../model/history.ts';
import { ALL_IDS, NO_IDS, firstLoadedIn, isWithin, type IdRange } from '../model/reloading.ts';
import { membershipsKey } from '../model/user-groups.ts';
import type { ChatSession } from './chat-session.ts';
import { previewedConversations } from './list-loader.ts';
import { inBatches, paced } from './scheduling.ts';

/** The least time between two rounds. */
const ROUND_PAUSE_MS = 1_000;
/**
 * The least time between two requests for unread counts. At a limit of the history, every new message removes
 * an old one, and counting costs a node more than listing lines.
 */
const COUNTS_PAUSE_MS = 5_000;

type Parts = Pick<ChatSession, 'state' | 'history' | 'annotations' | 'activity' | 'lists' | 'marks'>;

/** What the next round has to load again. */
interface Stale {
  isEverything: boolean;
  /** By `keyOf` the name of a conversation. */
  readonly lines: Map<string, IdRange>;
  /** The rooms whose members, owner or topic have changed. */
  readonly rooms: Set<string>;
  /** Whether reactions to any message may have changed. */
  hasReactions: boolean;
  /** Whether unread counts may have changed. */
  hasCounts: boolean;
  /** The entries of Activity from this ID on; Infinity for none. */
  activityFrom: number;
}

const nothingStale = (): Stale => ({
  isEverything: false,
  lines: new Map(),
  rooms: new Set(),
  hasReactions: false,
  hasCounts: false,
  activityFrom: Infinity,
});

/** Collects what is stale, and has the loaders load it again. */
export class Refresher {
  readonly #parts: Parts;
  #stale = nothingStale();
  readonly #scheduleRound = paced(ROUND_PAUSE_MS, () => this.#runRound());
  readonly #scheduleCounts = paced(COUNTS_PAUSE_MS, () => this.#loadCounts());

  constructor(parts: Parts) {
    this.#parts = parts;

    let before = parts.state.value;
    parts.state.listen(() => {
      const now = parts.state.value;
      if (before.isLoaded && now.isLoaded) this.#onRightsChange(before, now);
      before = now;
    });
  }

  /** Marks all copies outside Activity as stale, because any change may have been missed. */
  markEverything(): void {
    this.#stale.isEverything = true;
    this.#scheduleRound();
  }

  /** Marks all lines of a conversation as stale. It may also have lines that were hidden before. */
  markConversation(name: string): void {
    this.#markLines(name, ALL_IDS, 'may-be-new');
  }

  /** Marks the settings of a room and its number of members as stale. */
  markRoom(name: string): void {
    this.#stale.rooms.add(name);
    this.#scheduleRound();
  }

  /** Marks the reactions to all messages as stale. */
  markReactions(): void {
    this.#stale.hasReactions = true;
    this.#scheduleRound();
  }

  /** Handles a `!reload` notice. */
  onNotice(name: string, range: IdRange): void {
    // Lines above the last known one were imported, or removed before they could be pushed. One of them may
    // have reported a new member or topic.
    const { last = 0 } = this.#conversation(name) ?? {};
    this.#markLines(name, range, range.last > last ? 'may-be-new' : 'known');
    if (range.last > last && isRoom(name)) this.markRoom(name);
  }

  /**
   * Handles a pushed line whose effect the page cannot work out itself. Call it before the line is applied.
   */
  onLine(line: ConversationLine): void {
    const { kind, conversation: name, about } = line;
    const state = this.#parts.state.value;

    // A reply, or an edit or a deletion of one, may belong to a thread that begins in an excerpt.
    if (about > 0) this.#parts.annotations.summaries.markStale(name);

    // A purge removes one author's lines. It has only the name, and another account may have had that too.
    const purgedRange = clearingIn(line);
    if (purgedRange !== null) this.#markLines(name, purgedRange, 'known');

    // A deleted account leaves its rooms in steps, so a new account with its name may have written first.
    if (kind === 'left' && line.isAuthorGone === true)
      this.#markLines(name, { first: 0, last: line.id }, 'known');

    // A message is hidden if it was edited while its author was blocked. A later edit can show it again.
    const target = kind === 'edit' ? lineInHistory(state, name, about) : undefined;
    const mayUnhide = kind === 'edit' && (target === undefined || !isText(target));
    if (mayUnhide) this.#markLines(name, { first: about, last: about }, 'may-be-new');

    // Deleting an unread message changes the counts. So can an edit, by adding or removing a mention, and the
    // page counts those itself only in rooms.
    const changesCounts = kind === 'deletion' || (kind === 'edit' && !isRoom(name));
    if (changesCounts && about > (this.#conversation(name)?.readUpTo ?? 0)) this.#scheduleCounts();

    // The user may have left and joined again unnoticed, and then reads other lines than before.
    if (kind === 'joined' && keyOf(line.from) === keyOf(state.account?.name ?? ''))
      this.markConversation(name);

    // A list of rooms that is on its way may be older or newer than this line, and an owner who leaves has a
    // successor.
    if (kind === 'joined' || kind === 'left' || kind === 'owner' || kind === 'topic') this.markRoom(name);

    // While the page was disconnected, the two names may have passed to other rooms.
    const event = kind === 'room' ? roomEventIn(line.text) : null;
    if (event?.kind === 'renamed') for (const it of [event.from, name]) this.markConversation(it);
  }

  /** Finds the changes of the state after which the user has other lines, reactions or mentions. */
  #onRightsChange(before: ChatState, now: ChatState): void {
    // `@all` does not mention bots.
    const isBot = ({ people, account }: ChatState) => people.get(keyOf(account?.name ?? ''))?.isBot === true;
    if (now.blocked !== before.blocked || isBot(now) !== isBot(before)) {
      this.markEverything();
      this.#stale.activityFrom = 0;
      this.#stale.hasCounts = true;
    }

    if (
      now.userGroups !== before.userGroups &&
      membershipsKey(now.userGroups) !== membershipsKey(before.userGroups)
    ) {
      // A node replies in order, so a first page of Activity that is still to come is current.
      if (now.activity !== null) this.#stale.activityFrom = 0;
      this.#stale.hasCounts = true;
      this.#scheduleRound();
    }

    if (now.conversations === before.conversations) return;
    // A room that the user has left stays as an empty conversation while it has a refused message.
    const isOwn = (it: Conversation | undefined): boolean => it !== undefined && !it.isPreview && it.last > 0;
    for (const key of new Set([...before.conversations.keys(), ...now.conversations.keys()])) {
      const wasOwn = isOwn(before.conversations.get(key));
      const current = now.conversations.get(key);
      // An import can give a previewed room's name to an empty room of the user.
      const hasJoinedPreview = before.conversations.get(key)?.isPreview && current && !current.isPreview;
      if (wasOwn === isOwn(current) && !hasJoinedPreview) continue;

      // A new direct conversation has no earlier lines.
      const isNewDirect = !wasOwn && !isRoom(key);
      if (!isNewDirect) this.markConversation(key);
    }
  }

  /** @param lines `may-be-new` if the range may have lines that the user could not see before. */
  #markLines(name: string, range: IdRange, lines: 'known' | 'may-be-new'): void {
    const stale = this.#stale;
    const { first, last } = stale.lines.get(keyOf(name)) ?? range;
    stale.lines.set(keyOf(name), { first: Math.min(first, range.first), last: Math.max(last, range.last) });

    // Summaries also count the replies that are not loaded.
    this.#parts.annotations.summaries.markStale(name);

    // Activity (the user's mentions and replies) is stale from its oldest entry in the range. If a room may
    // have new lines, any of them could add an entry.
    const entries = this.#parts.state.value.activity?.lines ?? [];
    const oldestEntry = entries.findLast(
      (it) => keyOf(it.conversation) === keyOf(name) && isWithin(it.id, range),
    );
    const mayAddEntries = lines === 'may-be-new' && isRoom(name);
    const activityFrom = mayAddEntries ? range.first : (oldestEntry?.id ?? Infinity);
    stale.activityFrom = Math.min(stale.activityFrom, activityFrom);
    this.#scheduleRound();

    // The list of conversations depends on the unread lines, on the last line, and on whom those reply to.
    const { readUpTo = 0, last: lastLine = 0, mentions = 0 } = this.#conversation(name) ?? {};
    const reachesUnreadOrLast = range.last > readUpTo || range.last >= lastLine;
    const hasDirectMentions = mentions > 0 && !isRoom(name);
    // A last line that is not loaded may be an edit, which is removed with its message.
    const mayEndWithEdit = lineInHistory(this.#parts.state.value, name, lastLine) === undefined;
    if (reachesUnreadOrLast || hasDirectMentions || mayEndWithEdit || this.#mayCloseAgain(name, range))
      stale.hasCounts = true;
  }

  /** Whether the range may have the last message, without which a conversation is closed again. */
  #mayCloseAgain(name: string, range: IdRange): boolean {
    const conversation = this.#conversation(name);
    if (conversation === undefined || !isDirectOrGroup(this.#parts.state.value, name)) return false;
    return range.last >= (linesOf(conversation).findLast(isText)?.id ?? 0);
  }

  async #loadCounts(): Promise<void> {
    if (this.#parts.state.value.isLoaded) await this.#parts.lists.loadChats();
  }

  async #runRound(): Promise<void> {
    const { activity, annotations, history, lists, marks } = this.#parts;
    const stale = this.#stale;
    this.#stale = nothingStale();
    const rangeIn = (name: string) => (stale.isEverything ? ALL_IDS : stale.lines.get(keyOf(name)));

    if (stale.activityFrom < Infinity && this.#parts.state.value.isLoaded)
      void activity.load(stale.activityFrom);
    if (stale.isEverything || stale.lines.size > 0) activity.markThreadsStale();
    void lists.loadRooms(stale.rooms);

    const { shown, dropped } = this.#dropHidden(rangeIn);
    await inBatches(shown, ([name, range]) => history.reload(name, range));
    lists.loadPreviews();

    // The page corrects the cluster's counts with the loaded lines, so those must be current first.
    // After a reconnection the list precedes the lines, so stale ones may have overruled its counts already.
    if (stale.hasCounts || marks.hasRecounted) this.#scheduleCounts();
    marks.hasRecounted = false;

    // Quotes are taken from the history where it has them, so they come after it.
    const isStale = ({ id, conversation }: ConversationLine): boolean =>
      isWithin(id, rangeIn(conversation) ?? NO_IDS);
    // A quote is null if the user could not see it. Its conversation is then unknown, so any range counts.
    const mayBeStale = (id: number): boolean =>
      stale.isEverything || [...stale.lines.values()].some((range) => isWithin(id, range));

    // A conversation that is wholly stale may be gone, and must not count as loaded when it returns.
    const whollyStale = [...stale.lines].flatMap(([key, { last }]) => (last === Infinity ? key : []));
    if (stale.isEverything || stale.hasReactions) annotations.reload();
    else
      for (const name of new Set([...shown.keys(), ...dropped, ...whollyStale].map(keyOf)))
        annotations.reload(name);
    await Promise.all([
      annotations.reloadQuotes((id, quote) => (quote === null ? mayBeStale(id) : isStale(quote))),
      this.#reloadResults(isStale),
    ]);
  }

  /**
   * Finds the conversations with stale lines or pins, and drops those that are not on the screen. Returns the
   * stale range of each of the others, and the names of the dropped ones.
   */
  #dropHidden(rangeIn: (name: string) => IdRange | undefined): {
    readonly shown: ReadonlyMap<string, IdRange>;
    readonly dropped: readonly string[];
  } {
    const { state, annotations } = this.#parts;
    // The sidebar shows the last message of these conversations, so short ones count as on the screen.
    const previews = previewedConversations(state.value).filter(({ pages }) => pages.length <= 1);
    const onScreen = new Set(
      [annotations.openConversation ?? '', ...previews.map(({ name }) => name)].map(keyOf),
    );

    const shown = new Map<string, IdRange>();
    const dropped = new Map<string, Conversation>();
    for (const [key, conversation] of state.value.conversations) {
      const range = rangeIn(key);
      if (range === undefined || !hasCopiesIn(conversation, range)) continue;
      if (onScreen.has(key)) shown.set(conversation.name, range);
      else dropped.set(key, { ...withGap(conversation), pins: [] });
    }

    if (dropped.size > 0)
      state.change((now) => ({ ...now, conversations: new Map([...now.conversations, ...dropped]) }));
    return { shown, dropped: [...dropped.keys()] };
  }

  /** Loads the stale search results again, and drops those that are gone. */
  async #reloadResults(isStale: (line: ConversationLine) => boolean): Promise<void> {
    const { state, annotations } = this.#parts;
    await inBatches(state.value.found?.filter(isStale) ?? [], async ({ id }) => {
      // The user may have ended the search.
      if (state.value.found === null) return;
      const current = await annotations.find(id);
      state.change((now) => ({
        ...now,
        found: now.found && now.found.flatMap((line) => (line.id === id ? (current ?? []) : line)),
      }));
    });
  }

  #conversation(name: string): Conversation | undefined {
    return this.#parts.state.value.conversations.get(keyOf(name));
  }
}

/** Whether a conversation has loaded lines, pins, or pushed deletions in a range. */
const hasCopiesIn = (conversation: Conversation, range: IdRange): boolean =>
  firstLoadedIn(conversation, range) !== null ||
  [...conversation.pins, ...conversation.deletions.values()].some(({ id }) => isWithin(id, range));
