/*
 * Loads the history of conversations into the page's state.
 * A line is a message or an event in a conversation's history. A conversation holds its newest lines in
 * `pages`, and `older` says whether more exist before them. After a jump to an old line, it also holds an
 * excerpt, which is the range around that line.
 */

import type { ClientReply } from '../../../client/client-types.ts';
import { historyLine, type RequestLine } from '../../../client/request-lines.ts';
import { parseConversationLine } from '../../../client/server-line.ts';
import { withQuoted, withConversation, type ChatState } from '../model/chat-state.ts';
import { lineInHistory, isRoom, keyOf, newConversation, type Conversation } from '../model/conversation.ts';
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
import { hasUnreadBefore, lastReadId, othersMessagesAfter } from '../model/reading.ts';
import { firstLoadedIn, newestKnownId, splitRange, withReloaded, type IdRange } from '../model/reloading.ts';
import { inBatches } from './scheduling.ts';
import type { Store } from './store.ts';

/** Lines of history per request. This is the most that a node returns. */
export const MAX_LINES = 100;
/**
 * Maximum number of requests to reach the first unread line. If it is further back, the conversation opens
 * with an excerpt around the read mark.
 */
const MAX_REQUESTS = 10;
/** Loaded lines that one request reads again. The rest of its reply is for edits, which the page drops. */
const LINES_PER_PART = 80;
/** Lines to load on each side of a line that the user jumps to. */
const CONTEXT_LINES = 50;

/** Loads the history of a conversation as it is needed. */
export class HistoryLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: RequestLine) => Promise<ClientReply>;
  /** Pending requests for history, by conversation and range. */
  readonly #loading = new Map<string, Promise<void>>();
  /** The line that the user last jumped to, by conversation. */
  readonly #jumpTargets = new Map<string, number>();
  /** Counts the calls of `reload`. */
  #reloads = 0;

  constructor(state: Store<ChatState>, request: (line: RequestLine) => Promise<ClientReply>) {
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
      const [before, after] = await Promise.all([
        this.#fetchRange(name, 'before', id + 1, CONTEXT_LINES),
        this.#fetchRange(name, 'after', id, CONTEXT_LINES),
      ]);
      // It may have expired, or be in a room that the account has left.
      if (before === null || before.lines.length === 0) return null;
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
    const excerptEnd = lastId(this.#conversation(name).excerpt?.pages ?? []) ?? Infinity;
    if (!mayHaveChanged) return;
    await this.#readAgain(name, { first: 0, last: Math.max(id, excerptEnd) });

    // Quotes have been copied from the stale lines meanwhile.
    this.#state.change((state) => {
      const current = [...state.quoted.keys()].flatMap(
        (quoteId) => lineInHistory(state, name, quoteId) ?? [],
      );
      return withQuoted(state, current);
    });
  }

  /** Loads the lines in a range again, as far as they are loaded, and replaces them where they are. */
  reload(name: string, range: IdRange): Promise<void> {
    this.#reloads += 1;
    const parts = splitRange(this.#conversation(name), range, LINES_PER_PART);
    return inBatches(parts, (part) => this.#readAgain(name, part));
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
   * - `no-answer`: the request failed, or the user has left the room or changed the account.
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

    const { account, conversations, isLoaded } = this.#state.value;
    const now = conversations.get(keyOf(name));
    const isOtherAccount = account?.id !== stateAtRequest.account?.id;
    // A room can be requested before the first list of conversations shows that the user is not in it.
    const wasAssumed = isRoom(name) && isLoaded && !stateAtRequest.isLoaded;
    const hasLeft = (before !== undefined || wasAssumed) && now === undefined;
    if (result === null || isOtherAccount) return 'no-answer';
    // A direct conversation loses its name when the other account is deleted, but its view stays open.
    if (hasLeft) return isRoom(name) ? 'no-answer' : 'outdated';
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
    const reply = await this.#request(
      readRequest(this.#state.value, name, historyLine(name, direction, from, count)),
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
