import type { Pause } from '../../base/cold-store.ts';
import { messageId, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { IdList } from '../state/containers/message-lists.ts';
import type { LineHead } from '../state/message-codec.ts';
import { nameKey } from '../state/people.ts';
import { namesIn } from '../text/links.ts';
import { isText } from './who-sees.ts';

/** A text costs one unit of work, plus one for every 200 characters. */
const CHARACTERS_PER_UNIT = 200;
export const scanCost = (text: string): number => 1 + Math.floor(text.length / CHARACTERS_PER_UNIT);

/** Lines read in one turn of the event loop. */
const LINES_PER_TURN = 250;
/** An index begins this many lines before the newest one, which bounds its memory and the time to build it. */
const INDEXED_LINES = 1_000_000;
/** For an account in more threads, all replies are scanned, because merging that many lists would take too long. */
const MANY_THREADS = 500;
/** An index with fewer lines is never rebuilt, even if all of them were removed. */
const FEW_LINES = 10_000;
/** Messages per block of the thread table. A single table would be copied whenever it grows. */
const BLOCK = 1_024;

export interface Thread {
  /** The message that started the thread. */
  readonly first: MessageId;
  readonly replies: IdList;
  /** The first message that each account wrote there. */
  readonly writers: Map<AccountIndex, MessageId>;
}

interface RoomIndex {
  /** Texts that mention an account, or reply to one of its messages. */
  readonly mentions: Map<AccountIndex | 'all', IdList>;
  /** Each account's last text that is not a reply. Everything before it counts as read. */
  readonly wrote: Map<AccountIndex, MessageId>;
}

/** Keeps a node's `ActivityIndex` up to date, and replaces it when most of its lines are gone or too old. */
export class ActivityIndexer {
  readonly #maxLines: number;
  #index: ActivityIndex | null = null;

  constructor(lines = INDEXED_LINES) {
    this.#maxLines = lines;
  }

  /**
   * Indexes the new lines and returns the index, without blocking on the history file. Does not yield if they are few and in memory. All callers
   * share the progress.
   * @returns null if `isLate` stopped it.
   */
  *current(
    state: ChatState,
    {
      upTo = Infinity,
      isLate,
    }: { readonly upTo?: number; readonly isLate?: (() => boolean) | undefined } = {},
  ): Generator<Pause, ActivityIndex | null> {
    const { messages } = state;
    if (
      this.#index === null ||
      this.#index.indexedCount > 2 * Math.min(messages.live, this.#maxLines) + FEW_LINES
    )
      this.#index = new ActivityIndex(lastBefore(state, this.#maxLines));
    const index = this.#index;
    const isBehind = (): boolean => index.upTo < Math.min(upTo, messages.length);
    while (isBehind()) {
      const from = index.upTo;
      const ids = idsAfter(state, from);
      yield* loadWithParents(state, ids);
      if (index.upTo === from) index.read(state, ids);
      if (!isBehind()) break;
      if (isLate?.() === true) return null;
      yield;
    }
    return index;
  }
}

/** Returns the ID just before the newest `lines` stored lines, by binary search. Returns 0 if no more than that many are stored. */
function lastBefore({ messages }: ChatState, lines: number): number {
  if (messages.live <= lines) return 0;
  const countAfter = (id: number): number => messages.countBetween(id + 1, messages.length + 1);
  let [low, high] = [0, messages.length - lines];
  if (countAfter(high) === lines) return high;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (countAfter(middle) >= lines) low = middle;
    else high = middle;
  }
  return low;
}

function idsAfter({ messages }: ChatState, after: number): readonly MessageId[] {
  const ids: MessageId[] = [];
  for (let id = after; id < messages.length && ids.length < LINES_PER_TURN; ids.push(messageId(id)))
    // After a restore, IDs continue hundreds of millions higher.
    id = Math.min(messages.skipGap(messageId(id + 1)), messages.length);
  return ids;
}

/** Loads lines, and the messages that they reply to or edit, from the history file into the cache. */
export function* loadWithParents({ messages }: ChatState, ids: readonly MessageId[]): Generator<Pause, void> {
  if (messages.cold.isEmpty) return;
  yield* messages.cold.load(ids);
  yield* messages.cold.load(ids.flatMap((id) => messages.lineHead(id)?.about || []));
}

/**
 * Indexes the mentions and threads in all rooms, for Activity (a user's feed of mentions and thread replies). It is not part of the replicated state.
 * A node builds it on first use, and then adds new lines. Callers must check each hit, because its text may have changed or be hidden from the
 * account.
 */
export class ActivityIndex {
  /** All lines up to this ID are indexed. */
  upTo: number;
  /** How many room lines were indexed, including those removed since. */
  indexedCount = 0;
  readonly #mentions = new Map<AccountIndex | 'all', IdList>();
  readonly #rooms = new Map<ConversationIndex, RoomIndex>();
  /** The replies of all threads. */
  readonly #replies = new IdList();
  /** Threads by message ID, in blocks. */
  readonly #threads = new Map<number, Thread[]>();
  /** Threads by the accounts that have written in them. */
  readonly #threadsBy = new Map<AccountIndex, Thread[]>();

  constructor(after: number) {
    this.upTo = after;
  }

  /** Indexes these lines in order. Stops early once one turn's work is done, which happens if they are long. */
  read(state: ChatState, ids: readonly MessageId[]): void {
    let scanned = 0;
    for (const id of ids) {
      const head = state.messages.lineHead(id);
      const isInRoom =
        head !== undefined && state.conversations.table.get(head.conversation)?.kind === 'room';
      scanned += isInRoom ? this.#indexLine(state, id, head) : 1;
      this.upTo = id;
      if (scanned >= LINES_PER_TURN) return;
    }
  }

  /** Lists of candidates for the account's Activity. They may include other lines. */
  listsFor(account: AccountIndex): readonly IdList[] {
    const lists = [this.#mentions.get(account), this.#mentions.get('all'), ...this.repliesFor(account)];
    return lists.filter((it) => it !== undefined);
  }

  /** Returns the replies in all threads in which an account has written. Beyond `MANY_THREADS`, returns the replies of every thread. */
  repliesFor(account: AccountIndex): readonly IdList[] {
    const threads = this.#threadsBy.get(account) ?? [];
    return threads.length > MANY_THREADS ? [this.#replies] : threads.map((it) => it.replies);
  }

  /** Texts of one room that may mention the account or reply to it, and the last text that it wrote there. */
  mentionsIn(
    room: ConversationIndex,
    account: AccountIndex,
  ): { readonly lists: readonly IdList[]; readonly wrote: number } {
    const { mentions, wrote } = this.#room(room);
    const lists = [mentions.get(account), mentions.get('all')].filter((it) => it !== undefined);
    return { lists, wrote: wrote.get(account) ?? 0 };
  }

  /** Returns `answer` for a reply in a thread that the account had written in, and `naming` for a mention. */
  relevanceTo(account: AccountIndex, id: MessageId): 'answer' | 'naming' | 'no' {
    const own = this.threadOf(id)?.writers.get(account);
    if (own !== undefined && own < id) return 'answer';
    const isNamed =
      this.#mentions.get(account)?.has(id) === true || this.#mentions.get('all')?.has(id) === true;
    return isNamed ? 'naming' : 'no';
  }

  /** Indexes one line. @returns the units of work that it took. */
  #indexLine(state: ChatState, id: MessageId, { kind, about, sender, conversation }: LineHead): number {
    this.indexedCount += 1;
    const room = this.#room(conversation);
    // An edit may add mentions.
    if (kind === 'edit') return about === 0 ? 1 : this.#indexMentions(state, room, about);
    // A deleted reply stays in its thread, because others may have replied to it.
    if (about !== 0 && (isText(kind) || kind === 'deleted')) {
      const thread = this.threadOf(about) ?? this.#createThread(state, about);
      this.#setThread(id, thread);
      thread.replies.add(id);
      this.#replies.add(id);
      this.#addWriter(sender, thread, id);
      const parentAuthor = state.messages.lineHead(about)?.sender;
      if (parentAuthor !== undefined) addTo(room.mentions, parentAuthor, id);
    } else if (isText(kind) || kind === 'deleted') room.wrote.set(sender, id);
    return isText(kind) ? this.#indexMentions(state, room, id) : 1;
  }

  #room(index: ConversationIndex): RoomIndex {
    const room = this.#rooms.get(index) ?? { mentions: new Map(), wrote: new Map() };
    this.#rooms.set(index, room);
    return room;
  }

  threadOf(id: MessageId): Thread | undefined {
    return this.#threads.get(Math.floor(id / BLOCK))?.[id % BLOCK];
  }

  #setThread(id: MessageId, thread: Thread): void {
    const block = this.#threads.get(Math.floor(id / BLOCK)) ?? [];
    this.#threads.set(Math.floor(id / BLOCK), block);
    block[id % BLOCK] = thread;
  }

  #createThread(state: ChatState, first: MessageId): Thread {
    const thread = { first, replies: new IdList(), writers: new Map<AccountIndex, MessageId>() };
    this.#setThread(first, thread);
    const author = state.messages.lineHead(first)?.sender;
    if (author !== undefined) this.#addWriter(author, thread, first);
    return thread;
  }

  #addWriter(account: AccountIndex, thread: Thread, by: MessageId): void {
    if (thread.writers.has(account)) return;
    thread.writers.set(account, by);
    const threads = this.#threadsBy.get(account) ?? [];
    this.#threadsBy.set(account, threads);
    threads.push(thread);
  }

  #indexMentions(state: ChatState, room: RoomIndex, id: MessageId): number {
    const text = state.messages.line(id)?.text ?? '';
    for (const name of namesIn(text)) {
      const named = name === 'all' ? name : state.accountByNameKey.get(nameKey(name));
      if (named === undefined) continue;
      addTo(this.#mentions, named, id);
      addTo(room.mentions, named, id);
    }
    return scanCost(text);
  }
}

function addTo<Key>(lists: Map<Key, IdList>, key: Key, id: MessageId): void {
  const list = lists.get(key) ?? new IdList();
  lists.set(key, list);
  if ((list.last ?? 0) < id) list.add(id);
  else if (!list.has(id)) list.insertAll([id]);
}
