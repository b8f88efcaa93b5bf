/*
 * The classes that load data from the cluster into the page's state: `ListLoader`, `HistoryLoader` and
 * `ProfileLoader`. They send requests in the pipe protocol (docs/reference/protocol.md).
 * A line is a message or an event in a conversation's history. A conversation holds its newest lines in
 * `pages`, and `older` says whether more exist before them. After a jump to an old line, it also holds an
 * excerpt, which is the range around that line.
 */

import type { ClientReply } from '../../../client/client-types.ts';
import { readPerson, type Person } from '../../../client/people.ts';
import { fieldReader, readChat, readRoom } from '../../../client/rooms.ts';
import { parseConversationLine } from '../../../client/server-line.ts';
import { withBlocked, withChats, withConversation, withRooms, type ChatState } from '../model/chat-state.ts';
import {
  isDirectOrGroup,
  keyOf,
  lacksPreview,
  listedConversations,
  newConversation,
  type Conversation,
} from '../model/conversation.ts';
import { supports, withSupportFor } from '../model/features.ts';
import {
  firstId,
  hasLine,
  hasRow,
  isDeletionByOperator,
  lastId,
  unreadIn,
  withExcerpt,
  withGap,
  withOlderLines,
  extendExcerptForward,
  extendExcerptBack,
  type Excerpt,
  type HistoryRange,
} from '../model/history.ts';
import { readRequest } from '../model/membership.ts';
import { resolverFor } from '../model/names.ts';
import { hasUnreadBefore, lastReadId, othersMessagesAfter } from '../model/reading.ts';
import { ALL_IDS, firstLoadedIn, newestKnownId, withReloaded, type IdRange } from '../model/reloading.ts';
import { isIndexing, queryWithoutWaiting } from './index-queries.ts';
import { QueuedTask } from './scheduling.ts';
import type { Store } from './store.ts';

/** Maximum number of direct and group conversations whose last lines are preloaded for the list. */
const MAX_PREVIEWS = 12;
const PREVIEW_LINES = 5;

/** The conversations whose last messages are loaded for the sidebar. */
export const previewedConversations = (state: ChatState): readonly Conversation[] =>
  listedConversations(state)
    .filter(({ name }) => isDirectOrGroup(state, name))
    .slice(0, MAX_PREVIEWS);

/**
 * Matches a word that can be a room's address, which is its restricted name, such as `#lobby`. It skips
 * `#17`, which is an issue number or the like.
 */
const ADDRESSES = /(?<![\w&/#])#(?!\d+\b)\w(?:[\w.-]{0,30}\w)?/g;
/** The most addresses that one call of `findRenamedRooms` looks up, because each takes one request. */
const MAX_LOOKUPS = 20;
/** The pause before rough counts of mentions are requested again. */
const RECOUNT_MS = 1_000;

/**
 * Loads the lists of conversations, rooms, and online and blocked people. It runs after each connection,
 * because changes during a disconnection are not reported.
 */
export class ListLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: string) => Promise<ClientReply>;
  readonly #history: HistoryLoader;
  readonly #people: ProfileLoader;
  readonly #allLists = new QueuedTask(() => this.#loadAll());
  readonly #chats = new QueuedTask(() => this.#loadChats());
  readonly #previews = new QueuedTask(() => this.#loadPreviews());
  /** The addresses that `findRenamedRooms` has looked up since the list of rooms was loaded. */
  readonly #lookedUp = new Set<string>();
  readonly #onRecounted: () => void;
  /** Whether the counts of mentions are rough, because the node's index of Activity was not ready. */
  #hasRoughCounts = false;
  #recountTimer: ReturnType<typeof setTimeout> | undefined;

  /** @param onRecounted is called when exact counts of mentions have replaced rough ones. */
  constructor(
    state: Store<ChatState>,
    request: (line: string) => Promise<ClientReply>,
    history: HistoryLoader,
    people: ProfileLoader,
    onRecounted = (): void => undefined,
  ) {
    this.#onRecounted = onRecounted;
    this.#people = people;
    this.#state = state;
    this.#request = request;
    this.#history = history;
  }

  /** Resolves when conversations, rooms and online people are loaded. */
  load(): Promise<void> {
    return this.#allLists.run();
  }

  /** Loads only the list of conversations, which has their unread counts. */
  async loadChats(): Promise<void> {
    await this.#chats.run();
    this.loadPreviews();
  }

  /** Loads the settings and the number of members of one room. */
  async loadRoom(name: string): Promise<void> {
    const [room] = (await this.#request(`rooms|${name}`)).lines.map(readRoom);
    const known = room && this.#state.value.rooms.get(keyOf(room.name));
    if (room === undefined || known === undefined) return;

    const current = { ...room, formerName: known.formerName };
    this.#set({ rooms: new Map(this.#state.value.rooms).set(keyOf(room.name), current) });
  }

  /** Loads the last messages that the sidebar shows, where they are missing. */
  loadPreviews(): void {
    void this.#previews.run();
  }

  /**
   * Finds the rooms that these texts name by a previous address, so that such names still work as links. The
   * list of rooms omits previous addresses, since a room may have been private under its old name. So the
   * unknown addresses are looked up one by one.
   */
  async findRenamedRooms(texts: readonly string[]): Promise<void> {
    const resolve = resolverFor(this.#state.value.rooms);
    const addresses = new Set(texts.flatMap((text) => text.match(ADDRESSES) ?? []).map(keyOf));
    for (const address of [...addresses].filter((it) => resolve(it).length === 0).slice(-MAX_LOOKUPS)) {
      if (this.#lookedUp.has(address)) continue;
      this.#lookedUp.add(address);
      const [room] = (await this.#request(`rooms|${address}`)).lines.map(readRoom);
      if (room === undefined || keyOf(room.name) === address) continue;
      this.#set({
        rooms: new Map(this.#state.value.rooms).set(keyOf(room.name), { ...room, formerName: address }),
      });
    }
  }

  async #loadAll(): Promise<void> {
    // Rooms come first. Without them, a conversation would show neither its display name nor the composer.
    const rooms = await this.#request('rooms');
    if (rooms.code === 'ok') {
      this.#state.change((state) => withRooms(state, rooms.lines.map(readRoom)));
      this.#lookedUp.clear();
    }

    await this.#chats.run();

    // `who|on` subscribes to changes of presence and profiles. It comes first, so that no change during the
    // loading is missed.
    await this.#request('who|on');
    await this.#people.load();
    await this.#people.loadAdministrators();
    const who = await this.#request('who');
    if (who.code === 'ok') this.#set({ online: byKey(who.lines) });

    const blocked = await this.#request('blocked');
    if (blocked.code === 'ok') this.#state.change((state) => withBlocked(state, byKey(blocked.lines)));

    // Older clusters do not announce their version, so this detects the feature by listing the app passwords.
    if (!supports(this.#state.value, 'loginSettings') && (await this.#request('apps')).code === 'ok')
      this.#state.change((state) => withSupportFor(state, 'loginSettings'));

    await this.loadOwnAccount();
    this.loadPreviews();

    // The sidebar shows these profiles, which the first pages of a large chat may not have renewed.
    const { conversations, people } = this.#state.value;
    void this.#people.ensure([...conversations.keys()].filter((name) => people.has(name)));
  }

  async #loadChats(): Promise<void> {
    const stateAtRequest = this.#state.value;
    const chats = await queryWithoutWaiting(this.#request, 'chats');
    if (chats.code === 'ok')
      this.#state.change((state) => withChats(state, chats.lines.map(readChat), stateAtRequest));

    // Rough counts are requested again until exact ones arrive, or the user is signed out.
    const hadRoughCounts = this.#hasRoughCounts;
    if (chats.code === 'ok') this.#hasRoughCounts = isIndexing(chats);
    clearTimeout(this.#recountTimer);
    if (!this.#hasRoughCounts) {
      if (hadRoughCounts) this.#onRecounted();
    } else if (this.#state.value.account !== null && chats.code !== 'not-taken') {
      this.#recountTimer = setTimeout(() => void this.loadChats(), RECOUNT_MS);
    }
  }

  /**
   * Loads the account's private details, which the reply lists as `NAME|key=value;key=value`. The protocol
   * calls the last single sign-on `company`, and its expiry `lapses`.
   */
  async loadOwnAccount(): Promise<void> {
    const { account } = this.#state.value;
    if (!supports(this.#state.value, 'loginSettings') || account === null) return;
    const { code, lines } = await this.#request(`people|@${account.name}`);
    // The request fails without a majority. The known values are kept.
    if (code !== 'ok') return;

    const [, fields = ''] = lines[0]?.split('|') ?? [];
    const field = fieldReader(fields);
    const password = field('password') === 'none' ? 'none' : 'own';
    const ownAccount = {
      mail: field('mail'),
      lastSsoLogin: field('company'),
      ssoExpiry: field('lapses'),
      password,
    } as const;
    this.#set({ quietUntil: field('quiet'), quietHours: field('hours'), ownAccount });
  }

  /**
   * Loads the last messages of the newest direct and group conversations, which the sidebar shows below their
   * names. `older` is `unknown` while nothing of a conversation has been loaded.
   */
  async #loadPreviews(): Promise<void> {
    // Each conversation gets a short request, and a full one if its last lines are only events.
    const tried = new Set<string>();
    const attemptAt = ({ name, older }: Conversation): string => `${keyOf(name)} ${older}`;
    const next = (): Conversation | undefined =>
      previewedConversations(this.#state.value).find((it) => lacksPreview(it) && !tried.has(attemptAt(it)));

    for (let conversation = next(); conversation !== undefined; conversation = next()) {
      tried.add(attemptAt(conversation));
      await this.#history.loadOlder(
        conversation.name,
        conversation.older === 'unknown' ? PREVIEW_LINES : MAX_LINES,
      );
    }
  }

  #set(change: Partial<ChatState>): void {
    this.#state.change((state) => ({ ...state, ...change }));
  }
}

const byKey = (names: readonly string[]): ReadonlyMap<string, string> =>
  new Map(names.map((name) => [keyOf(name), name]));

/** Lines of history per request. This is the most that a node returns. */
const MAX_LINES = 100;
/**
 * Maximum number of requests to reach the first unread line. If it is further back, the conversation opens
 * with an excerpt around the read mark.
 */
const MAX_REQUESTS = 10;
/** Lines to load on each side of a line that the user jumps to. */
const CONTEXT_LINES = 50;

/** Loads the history of a conversation as it is needed. */
export class HistoryLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: string) => Promise<ClientReply>;
  /** Pending requests for history, by conversation and range. */
  readonly #loading = new Map<string, Promise<void>>();
  /** The line that the user last jumped to, by conversation. */
  readonly #jumpTargets = new Map<string, number>();
  /** Counts the calls of `reload`. */
  #reloads = 0;

  constructor(state: Store<ChatState>, request: (line: string) => Promise<ClientReply>) {
    this.#state = state;
    this.#request = request;
  }

  /** Loads the lines before the oldest one shown, or the newest lines if none are loaded. */
  loadOlder(name: string, count = MAX_LINES): Promise<void> {
    const { excerpt, older, pages } = this.#conversation(name);
    if (excerpt !== null)
      return this.#once(name, `excerpt ${firstId(excerpt.pages)}`, () =>
        this.#extendExcerptBack(name, excerpt),
      );

    // The range is `before 17`, or `before false` for the request of the newest lines.
    const range = `before ${older === 'more' && firstId(pages)}`;
    return this.#once(name, range, () => this.#extendNewestBack(name, count));
  }

  /**
   * Loads older lines until they reach the read mark (`readUpTo`, the last line read), and then corrects the
   * unread count.
   * @returns the conversation.
   */
  async loadUnread(name: string): Promise<Conversation> {
    for (let requests = 0; requests < MAX_REQUESTS; requests += 1) {
      const conversation = this.#conversation(name);
      // The user has jumped to another line.
      if (this.#jumpTargets.has(keyOf(name))) return conversation;

      const first = firstId(conversation.pages);
      const reachesReadMark = conversation.older === 'more' && (first ?? 0) <= conversation.readUpTo;
      if (conversation.older === 'nothing' || reachesReadMark) {
        const unread = unreadIn(conversation, this.#state.value.account?.name ?? '');
        if (unread !== null && unread !== conversation.unread)
          this.#change(name, (now) => ({ ...now, unread }));
        return this.#conversation(name);
      }

      await this.loadOlder(name);
      // An unchanged conversation means that the request failed.
      if (this.#conversation(name) === conversation) return conversation;
    }

    const loaded = this.#conversation(name);
    // The read mark was not reached, so this jumps to it, if unread messages may lie before the loaded lines.
    // There may be none, because replies that appear only in their thread do not count.
    if (hasUnreadBefore(loaded, firstId(loaded.pages) ?? 0, this.#state.value.account?.name ?? ''))
      await this.open(name, loaded.readUpTo);
    return this.#conversation(name);
  }

  /** Loads the first unread message, and returns its ID; 0 if there is none. */
  async findUnread(name: string): Promise<number> {
    this.showNewest(name);
    const conversation = await this.loadUnread(name);
    const me = this.#state.value.account?.name ?? '';
    return othersMessagesAfter(conversation, lastReadId(conversation, me), me)[0]?.id ?? 0;
  }

  /** Loads the lines before the newest pages, or the newest lines if none are loaded. */
  async #extendNewestBack(name: string, count: number): Promise<void> {
    const { pages, older } = this.#conversation(name);
    if (older === 'nothing') return;
    const from = older === 'more' ? firstId(pages) : undefined;
    const load = (): Promise<HistoryRange | null> => this.#fetchRange(name, 'before', from, count);
    const outcome = await this.#loadAndApply(name, load, (conversation, range) =>
      withOlderLines(conversation, range.lines, range.beyond),
    );
    if (outcome === 'outdated') await this.#extendNewestBack(name, count);
  }

  /** Loads the lines after the excerpt that is shown. */
  async loadNewer(name: string): Promise<void> {
    const { excerpt } = this.#conversation(name);
    if (excerpt === null) return;
    const last = lastId(excerpt.pages);
    await this.#once(name, `after ${last}`, async () => {
      await this.#loadAndApply(
        name,
        () => this.#fetchRange(name, 'after', last, MAX_LINES),
        (conversation, range) =>
          lastId(conversation.excerpt?.pages ?? []) === last
            ? extendExcerptForward(conversation, range)
            : conversation,
      );
    });
  }

  /** Shows a line with the lines around it. */
  async open(name: string, id: number): Promise<void> {
    const { pages, excerpt } = this.#conversation(name);
    if (hasLine(excerpt?.pages ?? [], id)) return;
    if (hasLine(pages, id)) return this.showNewest(name);

    this.#jumpTargets.set(keyOf(name), id);
    const [lastAtStart, reloadsAtStart] = [this.#conversation(name).last, this.#reloads];
    const load = async (): Promise<readonly [HistoryRange, HistoryRange] | null> => {
      // Asking for the lines before `id + 1` includes the line itself.
      const before = await this.#fetchRange(name, 'before', id + 1, CONTEXT_LINES);
      // It may have expired, or be in a room that the account has left.
      if (before === null || before.lines.length === 0) return null;
      const after = await this.#fetchRange(name, 'after', id, CONTEXT_LINES);
      return after && [before, after];
    };

    await this.#loadAndApply(name, load, (conversation, [before, after]) =>
      // Meanwhile the user may have jumped elsewhere or back to the end, or the newest lines may have arrived
      // and include this one.
      this.#jumpTargets.get(keyOf(name)) === id && !hasLine(conversation.pages, id)
        ? withExcerpt(conversation, before, after)
        : conversation,
    );

    // The first reply has waited for the second, and so has missed any change that came between them.
    const mayHaveChanged = this.#conversation(name).last !== lastAtStart || this.#reloads !== reloadsAtStart;
    if (mayHaveChanged) await this.#readAgain(name, { ...ALL_IDS, last: id });
  }

  /** Loads the lines in a range again, as far as they are loaded, and replaces them where they are. */
  reload(name: string, range: IdRange): Promise<void> {
    this.#reloads += 1;
    return this.#readAgain(name, range);
  }

  async #readAgain(name: string, range: IdRange): Promise<void> {
    let rest = range;
    for (let requests = 0; ; requests += 1) {
      const conversation = this.#conversation(name);
      const first = firstLoadedIn(conversation, rest);
      if (first === null) return;

      // A request returns more than a page. So after this many, the range has far more lines than are loaded,
      // as after an import, and starting afresh is cheaper.
      const pageCount = conversation.pages.length + (conversation.excerpt?.pages.length ?? 0);
      if (requests > pageCount + MAX_REQUESTS) return this.#change(name, withGap);

      // A node may push new lines while it reads the reply from its disk. The reply then lacks them, so it
      // says nothing about lines that are newer than both the request and its own last line.
      const newestAtRequest = newestKnownId(conversation);
      // The ID at which the next request begins. It stays infinite if this reply reaches the newest line.
      let next = Infinity;
      const outcome = await this.#loadAndApply(
        name,
        () => this.#fetchRange(name, 'after', Math.max(0, first - 1), MAX_LINES),
        (now, { lines, beyond }) => {
          const lastRead = lines.at(-1)?.id ?? 0;
          if (beyond === 'more' && lastRead > 0) next = lastRead + 1;
          const last = next === Infinity ? Math.max(lastRead, newestAtRequest) : lastRead;
          return withReloaded(now, { first, last }, lines);
        },
      );
      if (outcome !== 'done' || next === Infinity) return;
      rest = { ...range, first: next };
    }
  }

  /** Closes the excerpt, so that the newest lines are shown again. */
  showNewest(name: string): void {
    this.#jumpTargets.delete(keyOf(name));
    if (this.#conversation(name).excerpt !== null)
      this.#change(name, (conversation) => ({ ...conversation, excerpt: null }));
  }

  async #extendExcerptBack(name: string, { pages, older }: Excerpt): Promise<void> {
    if (older === 'nothing') return;
    const first = firstId(pages);
    await this.#loadAndApply(
      name,
      () => this.#fetchRange(name, 'before', first, MAX_LINES),
      // The user may have opened another excerpt since the request.
      (conversation, range) =>
        firstId(conversation.excerpt?.pages ?? []) === first
          ? extendExcerptBack(conversation, range)
          : conversation,
    );
  }

  /**
   * Runs `load`, and applies its result to the conversation with `change`. The result is dropped in two
   * cases:
   * - `no-answer`: the request failed, or the user has left the conversation or changed the account.
   * - `outdated`: the conversation's loaded lines were discarded meanwhile. Its `gaps` counts how often that
   *   has happened.
   */
  async #loadAndApply<Result>(
    name: string,
    load: () => Promise<Result | null>,
    change: (conversation: Conversation, result: Result) => Conversation,
  ): Promise<'done' | 'outdated' | 'no-answer'> {
    const stateAtRequest = this.#state.value;
    const before = stateAtRequest.conversations.get(keyOf(name));
    const result = await load();

    const { account, conversations } = this.#state.value;
    const now = conversations.get(keyOf(name));
    const isOtherAccount = account?.id !== stateAtRequest.account?.id;
    const hasLeft = before !== undefined && now === undefined;
    if (result === null || isOtherAccount || hasLeft) return 'no-answer';
    if ((now?.gaps ?? 0) !== (before?.gaps ?? 0)) return 'outdated';

    this.#change(name, (conversation) => change(conversation, result));
    return 'done';
  }

  /**
   * Requests `count` lines before or after the ID `from`, or the newest ones if that is undefined. Edits and
   * deletions are not shown as rows, so if a reply has nothing else, it requests the next range instead.
   * Returns null if the request was refused.
   */
  async #fetchRange(
    name: string,
    direction: 'before' | 'after',
    from: number | undefined,
    count: number,
  ): Promise<HistoryRange | null> {
    const where = from === undefined ? '' : `|${direction}|${from}`;
    const reply = await this.#request(
      readRequest(this.#state.value, name, `history|${name}${where}|${count}`),
    );
    if (reply.code !== 'ok' && reply.code !== 'not-found') return null;

    const lines = reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []);
    const beyond = reply.code === 'ok' && reply.text === 'more' ? 'more' : 'nothing';
    const furthest = direction === 'before' ? lines[0] : lines.at(-1);
    if (beyond === 'nothing' || furthest === undefined || lines.some(hasRow)) return { lines, beyond };

    // Of the skipped lines, the page needs those that say who has deleted a message.
    const next = await this.#fetchRange(name, direction, furthest.id, count);
    const kept = lines.filter(isDeletionByOperator);
    return next && { ...next, lines: [...kept, ...next.lines].sort((a, b) => a.id - b.id) };
  }

  /**
   * Runs `load`, unless a load of the same range is running, which it then returns. `range` is any text that
   * identifies the requested lines. A load of another range still starts, because the view asks for each
   * range only once.
   */
  #once(name: string, range: string, load: () => Promise<void>): Promise<void> {
    const key = `${keyOf(name)} ${range}`;
    const running = this.#loading.get(key) ?? load().finally(() => this.#loading.delete(key));
    this.#loading.set(key, running);
    return running;
  }

  #conversation(name: string): Conversation {
    return this.#state.value.conversations.get(keyOf(name)) ?? newConversation(name);
  }

  #change(name: string, change: (conversation: Conversation) => Conversation): void {
    this.#state.change((state) => withConversation(state, name, change));
  }
}

/**
 * Pages of 100 profiles to load at the start. Other people are loaded when they are searched for, or write
 * something.
 */
const MAX_PAGES = 3;

/** Loads and caches people's profiles: display names, statuses and away messages. */
export class ProfileLoader {
  /** Whether `load` has read all profiles of the chat, so that no search can find more. */
  isComplete = false;
  readonly #state: Store<ChatState>;
  readonly #request: (line: string) => Promise<ClientReply>;
  /**
   * The names that were loaded or looked up since the last `expire`. `ensure` does not request them again,
   * even if they have no profile. Other cached profiles may be stale.
   */
  readonly #current = new Set<string>();
  /** The last `!paused` notice for each name. A profile that is applied after it may be older. */
  readonly #pauses = new Map<string, boolean>();
  /** Once loaded, profiles are kept current by notices while the page is connected. */
  #isLoaded = false;
  /** Incremented with each connection, to detect stale replies from an earlier one. */
  #generation = 0;

  constructor(state: Store<ChatState>, request: (line: string) => Promise<ClientReply>) {
    this.#state = state;
    this.#request = request;
  }

  /** Loads the first pages of profiles, and detects whether the cluster supports profiles. */
  async load(): Promise<void> {
    if (!this.#isLoaded) await this.reload();
  }

  /** Like `load`, even if the profiles are loaded. No notice reports a new account that is offline. */
  async reload(): Promise<void> {
    const generation = this.#generation;
    const unlisted = new Set(this.#state.value.people.keys());
    let cursor = '';
    for (let page = 0; page < MAX_PAGES; page += 1) {
      const reply = await this.#request(`people|${cursor}`);
      if (reply.code !== 'ok') return;
      const found = reply.lines.map(readPerson);
      this.#cache(found);
      // If `expire` was called during the request, the profiles must be loaded once more.
      this.#isLoaded = generation === this.#generation;
      for (const { name } of found) unlisted.delete(keyOf(name));

      // A complete list lacks only the accounts that were deleted.
      const next = /^more\|(\d+)/.exec(reply.text)?.[1];
      this.isComplete = next === undefined;
      if (this.isComplete) return this.#drop(unlisted);
      cursor = `|${next}`;
    }
  }

  /**
   * Reloads the profiles of those who have become administrators, or no longer are. A large chat's first
   * pages of profiles may lack them.
   */
  async loadAdministrators(): Promise<void> {
    if (!supports(this.#state.value, 'administrators')) return;
    const { code, lines } = await this.#request('administration');
    if (code !== 'ok') return;

    const known = [...this.#state.value.people.values()].flatMap((it) => (it.isAdministrator ? it.name : []));
    for (const name of new Set([...lines, ...known]))
      if (lines.includes(name) !== known.includes(name)) await this.refresh(name);
  }

  /** Marks the profiles for reloading, because changes may have been missed. */
  expire(): void {
    this.#isLoaded = false;
    this.#generation += 1;
    this.#current.clear();
    this.#pauses.clear();
  }

  /** Handles a `!paused` notice. It needs no request, because many quiet hours begin in the same minute. */
  onPaused(name: string, isPaused: boolean): void {
    this.#pauses.set(keyOf(name), isPaused);
    this.#state.change((state) => {
      const person = state.people.get(keyOf(name));
      return person
        ? { ...state, people: new Map(state.people).set(keyOf(name), this.#withPause(person)) }
        : state;
    });
  }

  /** Lets `ensure` look a name up again, because an account has it now. */
  noteExists(name: string): void {
    if (!this.#state.value.people.has(keyOf(name))) this.#current.delete(keyOf(name));
  }

  /** Drops the profile of a deleted account. */
  forget(name: string): void {
    this.#pauses.delete(keyOf(name));
    this.#current.delete(keyOf(name));
    this.#drop(new Set([keyOf(name)]));
  }

  /** Searches for people with these words in one of their names. */
  async find(words: string): Promise<readonly Person[]> {
    const reply = await this.#request(`people|${words.replaceAll(/[|@]/g, '')}`);
    const found = reply.code === 'ok' ? reply.lines.map(readPerson) : [];
    this.#cache(found);
    return found;
  }

  /** Reloads one profile. */
  async refresh(name: string): Promise<void> {
    const reply = await this.#request(`people|@${name}`);
    if (reply.code !== 'ok') return;
    const found = reply.lines.map(readPerson);
    this.#cache(found);
    // No profile means that the account was deleted.
    if (found.length === 0) this.#drop(new Set([keyOf(name)]));
  }

  /**
   * Loads the profiles of these people, unless they are current. A name with `~` belongs to a deleted
   * account, which has none.
   */
  async ensure(names: readonly string[]): Promise<void> {
    for (const name of new Set(names.map(keyOf))) {
      if (!supports(this.#state.value, 'profiles')) return;
      if (this.#current.has(name) || name.includes('~')) continue;
      this.#current.add(name);
      await this.refresh(name);
    }
  }

  #withPause({ isPaused: wasPaused, ...person }: Person): Person {
    const isPaused = this.#pauses.get(keyOf(person.name)) ?? wasPaused;
    return isPaused === true ? { ...person, isPaused } : person;
  }

  #drop(keys: ReadonlySet<string>): void {
    this.#state.change((state) => {
      const kept = [...state.people].filter(([key]) => !keys.has(key));
      return kept.length === state.people.size ? state : { ...state, people: new Map(kept) };
    });
  }

  #cache(found: readonly Person[]): void {
    for (const { name } of found) this.#current.add(keyOf(name));
    this.#state.change((state) => {
      const people = new Map(state.people);
      for (const person of found) people.set(keyOf(person.name), this.#withPause(person));
      return withSupportFor({ ...state, people }, 'profiles');
    });
  }
}
