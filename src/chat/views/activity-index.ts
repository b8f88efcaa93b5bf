/*
 * The index behind Activity, a user's feed of mentions and thread replies. `ActivityIndex` holds it, and
 * `ActivityIndexer` feeds it new lines and rebuilds it.
 *
 * A "line" is one item of a conversation's history, and a "text" is a line that is a message. A line's
 * `about` is the message that it replies to or edits, or 0. `cold` is the part of history that is on disk.
 * The index is shared by all accounts, so it reads the store directly, and its scans apply a reader's rights.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { meterFor } from '../../base/caches.ts';
import { MIB } from '../../base/units.ts';
import { countEntries } from '../../base/work.ts';
import {
  NO_MESSAGE,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../ids.ts';
import { activityMarksOf, findFollow, type ActivityMarks } from '../state/activity-marks-and-pictures.ts';
import { SCAN_COMPLETE, Turn, budgets } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { Column, PairIndex, type MemoryMeter } from '../state/containers/columns.ts';
import { isCrossed, isText, type LineHead, type TextOrigin } from '../state/messages/message-codec.ts';
import { nameKey } from '../state/people.ts';
import { userGroupsOf } from '../state/user-groups.ts';
import { mentionedNames } from '../text/mentions.ts';
import { loadWithParents, type MessageReader } from './message-reader.ts';

/**
 * An index begins this many lines before the newest one, which bounds its memory and the time to build it.
 */
const INDEXED_LINES = 1_000_000;
/** An index is rebuilt above this size. A line takes 40 to 112 bytes, so `INDEXED_LINES` always fit. */
const MAX_BYTES = 124 * MIB;
/** The most that one batch of lines adds: a chunk of each column, and all buckets. */
const BATCH_BYTES = 4 * MIB;
/** An index with fewer lines is never rebuilt, even if all of them were removed. */
const MIN_LINES_FOR_REBUILD = 10_000;
/** A request indexes this many lines itself in a few milliseconds, so it need not wait for a build. */
export const MAX_LINES_BEHIND = 4_096;
/** A stand-in for the sender in `#posters`. Its entry holds the room's last row, whoever sent it. */
const ANY_SENDER = -1;

/** One step of a scan of the index. */
export interface Candidates {
  /** The messages that may match, newest first. */
  readonly ids: readonly MessageId[];
  /** Everything from this ID up was scanned. `SCAN_COMPLETE` in the last step. */
  readonly downTo: number;
}

/** Keeps a node's `ActivityIndex` up to date, and replaces it when most of its lines are gone or too old. */
export class ActivityIndexer {
  readonly #maxLines: number;
  readonly #maxBytes: number;
  readonly #meter: MemoryMeter;
  #index: ActivityIndex | null = null;

  constructor(lines = INDEXED_LINES, maxBytes = MAX_BYTES) {
    this.#maxBytes = maxBytes;
    this.#maxLines = lines;
    this.#meter = meterFor(this, 'Activity', maxBytes + BATCH_BYTES);
  }

  /**
   * An upper bound on the lines that remain to be indexed, or 0 if that is at most `MAX_LINES_BEHIND`. It
   * takes constant time, and depends on no text.
   */
  backlog(state: ChatState): number {
    const { length, live } = state.messages;
    const index = this.#usableIndex(state);
    const lines = Math.min(live, index === null ? this.#maxLines : length - index.upTo);
    return lines > MAX_LINES_BEHIND ? lines : 0;
  }

  /**
   * Indexes the new lines, at least those up to the ID `upTo`, and returns the index. All callers share the
   * progress.
   * @returns null if `isLate`, the caller's deadline check, stopped it. It is called after each batch of
   *   lines, whatever they contain.
   */
  *current(
    state: ChatState,
    {
      upTo = Infinity,
      isLate,
    }: { readonly upTo?: number; readonly isLate?: (() => boolean) | undefined } = {},
  ): Pausing<ActivityIndex | null> {
    const isBehind = (index: ActivityIndex): boolean => index.upTo < Math.min(upTo, state.messages.length);
    const turn = new Turn();

    for (;;) {
      const index = yield* this.#withinLimits(state);
      if (!isBehind(index)) return index;

      const ids = idsAfter(state, index.upTo);
      yield* loadWithParents(state, ids);
      for (const id of ids) {
        while (turn.isOver()) yield;
        // Another caller may have indexed the line meanwhile.
        if (id > index.upTo) index.add(state, id);
        this.#meter.bytes = index.memory.bytes;
      }

      if (!isBehind(index)) return index;
      if (isLate?.() === true) return null;
    }
  }

  /**
   * Like `current`, for a build in the background. If no room has a new line, it reads nothing. A flood of
   * direct messages would otherwise be read back from the history file, only to be left out.
   */
  *catchUp(state: ChatState): Pausing<void> {
    const index = yield* this.#withinLimits(state);
    const newest = state.messages.length;
    if (!(yield* hasRoomLinesAfter(state, index.upTo))) index.upTo = Math.max(index.upTo, newest);

    yield* this.current(state);
  }

  /** Returns the index. Null if there is none, it is too large, or most of its lines are gone or too old. */
  #usableIndex(state: ChatState): ActivityIndex | null {
    const index = this.#index;
    if (index === null) return null;

    // A new index would have at most `#maxLines` of the stored lines. With over twice as many, most lines of
    // this one are gone or too old.
    const maxIndexed = 2 * Math.min(state.messages.live, this.#maxLines) + MIN_LINES_FOR_REBUILD;
    return index.memory.bytes <= this.#maxBytes && index.indexedCount <= maxIndexed ? index : null;
  }

  /** Returns the index, after replacing it with an empty one if it is not usable. */
  *#withinLimits(state: ChatState): Pausing<ActivityIndex> {
    const usable = this.#usableIndex(state);
    if (usable !== null) return usable;

    const index = this.#index;
    const after = yield* idBeforeNewest(state, this.#maxLines);
    // Another caller may have replaced the index meanwhile.
    if (this.#index === null || this.#index === index) this.#index = new ActivityIndex(after);
    return this.#index;
  }
}

/**
 * Returns the ID just before the newest `lines` stored lines, by binary search. Returns `NO_MESSAGE` if no
 * more than that many are stored.
 */
function* idBeforeNewest({ messages }: ChatState, lines: number): Pausing<number> {
  if (messages.live <= lines) return NO_MESSAGE;

  // At least `lines` stored lines follow `low`. At most that many follow `high`: exactly that many if none of
  // the newest IDs was removed, and otherwise fewer.
  const countAfter = (id: number): number => messages.countBetween(id + 1, messages.length + 1);
  let low = 0;
  let high = messages.length - lines;
  if (countAfter(high) === lines) return high;

  while (high - low > 1) {
    // Each count visits all pages of the store's index.
    yield;
    const middle = Math.floor((low + high) / 2);
    if (countAfter(middle) >= lines) low = middle;
    else high = middle;
  }
  return low;
}

/** Whether any room has a line above this ID. Lines that arrive during the check may be missed. */
function* hasRoomLinesAfter({ conversations }: ChatState, id: number): Pausing<boolean> {
  const turn = new Turn();
  for (const room of conversations.roomIndexes()) {
    countEntries(1);
    if ((conversations.lines.of(room).last ?? NO_MESSAGE) > id) return true;
    while (turn.isOver()) yield;
  }
  return false;
}

/** The next batch of IDs to index. */
function idsAfter({ messages }: ChatState, after: number): readonly MessageId[] {
  const ids: MessageId[] = [];
  for (let id = after; id < messages.length && ids.length < budgets.batchLines;) {
    // Skip unused IDs. After a restore from a backup, IDs continue hundreds of millions higher.
    id = Math.min(messages.skipGap(messageId(id + 1)), messages.length);
    ids.push(messageId(id));
  }
  return ids;
}

/**
 * Indexes the mentions and threads in all rooms. It is not part of the replicated state. A node builds it in
 * the background (`node/history/activity-builder.ts`), and each request adds the lines that it still lacks.
 *
 * It is a table with one `Column` (an array of numbers) per field. Each text has one row of a fixed size,
 * however many people it names, and an edit overwrites that row. Row 0 means "none". A `PairIndex` gives each
 * key, or pair of keys, a number from 1, which indexes the columns declared below it.
 *
 * The mentioned names are a Bloom filter of 64 bits, so callers must check each candidate's text. Rights are
 * checked during a scan, because people who join a room later may read its earlier lines. Followed threads
 * are looked up then too, so following changes nothing in the index. The filter is made of the names as
 * typed, so it does not depend on which accounts and user groups existed when a row was added.
 */
export class ActivityIndex {
  /** All lines up to this ID are indexed. */
  upTo: number;
  /** How many room lines were indexed, including those removed since. */
  indexedCount = 0;
  readonly memory: MemoryMeter = { bytes: 0 };

  /** The number of rows. They are numbered from 1, in the order of their IDs. */
  #rowCount = 0;
  readonly #ids = new Column(this.memory, Float64Array);
  readonly #rooms = new Column(this.memory);
  readonly #senders = new Column(this.memory);
  /** The row of the previous text in the same room. It lets a scan visit one room only. */
  readonly #previousInRoom = new Column(this.memory);
  /**
   * The two 32-bit halves of the filter of mentioned names. A name sets `bitsOf(hash)` in the low half, and
   * `bitsOf(~hash)` in the high one. `@all` sets every bit.
   */
  readonly #namesLow = new Column(this.memory);
  readonly #namesHigh = new Column(this.memory);
  /** For a reply: its thread, the row of the previous reply there, and the author of its parent. */
  readonly #threadOfRow = new Column(this.memory);
  readonly #previousReplies = new Column(this.memory);
  readonly #parentAuthors = new Column(this.memory);

  /**
   * `#threads` numbers the threads, by the ID of their first message. For each thread, `#lastReplies` has the
   * row of its last reply, and `#writerBits` a Bloom filter of the accounts that wrote in it.
   */
  readonly #threads = new PairIndex(this.memory);
  readonly #lastReplies = new Column(this.memory);
  readonly #writerBits = new Column(this.memory);
  /**
   * `#writers` numbers the pairs of a thread and an account that wrote in it. For each pair, `#writersSince`
   * has the row of the account's first reply (0 for the thread's author), and `#writersUntil` that of its
   * last reply that is not crossed.
   */
  readonly #writers = new PairIndex(this.memory);
  readonly #writersSince = new Column(this.memory);
  readonly #writersUntil = new Column(this.memory);
  /**
   * `#posters` numbers the pairs of a room and an account that wrote in it. For each pair, `#lastPosts` has
   * the row of the account's last text that is neither a reply nor crossed. The pair of a room and
   * `ANY_SENDER` has the room's last row of any kind.
   */
  readonly #posters = new PairIndex(this.memory);
  readonly #lastPosts = new Column(this.memory);

  constructor(after: number) {
    this.upTo = after;
  }

  /** Indexes the next line. */
  add(state: ChatState, id: MessageId): void {
    const head = state.messages.lineHead(id);
    if (head !== undefined && state.conversations.table.get(head.conversation)?.kind === 'room')
      this.#indexLine(state, id, head);
    this.upTo = id;
  }

  /** Yields the candidates for the reader's Activity whose IDs are less than `below`, and above `after`. */
  entriesFor(reader: MessageReader, below: number, after: number = NO_MESSAGE): Generator<Candidates> {
    const marks = activityMarksOf(reader.state, reader.account);
    const isOwnThread = (row: number): boolean => this.#isReplyInOwnThread(reader.account, row);
    const isOwnEntry = this.#readableMatches(reader, isOwnThread);
    const [from, above] = [this.#rowBelow(below), this.#rowBelow(after + 1)];
    if (marks.followed === undefined) return this.#scan(from, above, null, isOwnEntry);

    // The filter of a thread knows only its writers, so followed threads need a test of their own.
    const isFollowedEntry = (row: number): boolean => {
      if (!this.#isReplyInFollowedThread(marks, row)) return false;
      const id = messageId(this.#ids.get(row));
      return reader.mayRead(id, this.#originOf(row)) && reader.isStored(id);
    };
    return this.#scan(from, above, null, (row) => isOwnEntry(row) || isFollowedEntry(row));
  }

  /**
   * Yields the last reply of each thread that the account has written in or follows, if its ID is less than
   * `below`. That depends on no text.
   */
  lastRepliesFor({ state, account }: MessageReader, below: number): Generator<Candidates> {
    const marks = activityMarksOf(state, account);
    return this.#scan(this.#rowBelow(below), 0, null, (row) => {
      const thread = this.#threadOfRow.get(row);
      if (thread === 0 || this.#lastReplies.get(thread) !== row) return false;
      return (
        this.#writers.find(thread, account) !== 0 ||
        findFollow(marks, this.#firstMessageOf(row)) !== undefined
      );
    });
  }

  /** Yields the texts of one room, with IDs above `after`, that may mention the reader or reply to it. */
  mentionsIn(reader: MessageReader, room: ConversationIndex, after: number): Generator<Candidates> {
    const matches = this.#readableMatches(reader, (row) => this.#parentAuthors.get(row) === reader.account);
    const last = this.#lastPosts.get(this.#posters.find(room, ANY_SENDER));
    return this.#scan(last, this.#rowBelow(after + 1), this.#previousInRoom, matches);
  }

  /** The account's last text in a room that reads everything before it, or 0. */
  lastPostIn(room: ConversationIndex, account: AccountIndex): number {
    return this.#ids.get(this.#lastPosts.get(this.#posters.find(room, account)));
  }

  /** Whether the account has written a later reply in the thread that this message starts or belongs to. */
  isAnsweredBy(account: AccountIndex, id: MessageId): boolean {
    // A reply has its thread in its row. The message that starts a thread is that thread's key instead.
    const thread = this.#threadOfRow.get(this.#rowOf(id)) || this.#threads.find(id);
    const lastOwnReplyRow = this.#writersUntil.get(this.#writers.find(thread, account));
    return this.#ids.get(lastOwnReplyRow) > id;
  }

  /**
   * Returns `answer` for a reply in a thread that the account had written in or was following, and `naming`
   * for a likely mention.
   */
  relevanceTo({ state, account }: MessageReader, id: MessageId): 'answer' | 'naming' | 'no' {
    const row = this.#rowOf(id);
    if (this.#isReplyInOwnThread(account, row)) return 'answer';
    if (this.#isReplyInFollowedThread(activityMarksOf(state, account), row)) return 'answer';
    return this.#mayMention(namesOf(state, account), row) ? 'naming' : 'no';
  }

  /** The first message of a reply's thread; 0 for any other line. */
  threadOf(id: MessageId): MessageIdOrNone {
    return this.#firstMessageOf(this.#rowOf(id));
  }

  /** Up to `max` replies of a thread that end with this one, oldest first. */
  repliesUpTo(id: MessageId, max: number): readonly MessageId[] {
    const ids: MessageId[] = [];
    for (let row = this.#rowOf(id); row !== 0 && ids.length < max; row = this.#previousReplies.get(row))
      ids.unshift(messageId(this.#ids.get(row)));
    return ids;
  }

  /**
   * Visits the rows from `from` down to `above` (exclusive), and yields the wanted ones in batches. `links`
   * gives the next row to visit after each row. With 0 and null, it visits every row down to the first.
   */
  *#scan(
    from: number,
    above: number,
    links: Column | null,
    matches: (row: number) => boolean,
  ): Generator<Candidates> {
    const { indexRows, indexCandidates } = budgets;
    for (let row = from; row > above;) {
      const ids: MessageId[] = [];
      for (let left = indexRows; left > 0 && row > above && ids.length < indexCandidates; left--) {
        if (matches(row)) ids.push(messageId(this.#ids.get(row)));
        row = links === null ? row - 1 : links.get(row);
      }
      yield { ids, downTo: row > above ? this.#ids.get(row) + 1 : SCAN_COMPLETE };
    }
  }

  /**
   * Builds the test for rows that the reader may read, and that may mention it or pass `isReplyToReader`. The
   * rights come first, so that not even the work of a scan depends on a hidden text.
   */
  #readableMatches(
    reader: MessageReader,
    isReplyToReader: (row: number) => boolean,
  ): (row: number) => boolean {
    const names = namesOf(reader.state, reader.account);
    const bits = bitsOf(reader.account);
    const mayBeInOwnThread = (row: number): boolean =>
      hasAll(this.#writerBits.get(this.#threadOfRow.get(row)), bits);

    return (row) => {
      const id = messageId(this.#ids.get(row));
      return (
        reader.mayRead(id, this.#originOf(row)) &&
        (this.#mayMention(names, row) || (mayBeInOwnThread(row) && isReplyToReader(row))) &&
        reader.isStored(id)
      );
    };
  }

  #originOf(row: number): TextOrigin {
    return {
      conversation: this.#rooms.get(row) as ConversationIndex,
      sender: this.#senders.get(row) as AccountIndex,
    };
  }

  /** Whether a row may mention one of these names. */
  #mayMention(names: readonly NameBits[], row: number): boolean {
    const low = this.#namesLow.get(row);
    if (low === 0) return false;

    const high = this.#namesHigh.get(row);
    return names.some((it) => hasAll(low, it.low) && hasAll(high, it.high) && this.#ids.get(row) > it.since);
  }

  /** Whether a row is a reply in a thread that the account had written in. */
  #isReplyInOwnThread(account: AccountIndex, row: number): boolean {
    const writer = this.#writers.find(this.#threadOfRow.get(row), account);
    return writer !== 0 && this.#writersSince.get(writer) < row;
  }

  /** Whether a row is a reply in a thread that was followed by then. */
  #isReplyInFollowedThread(marks: ActivityMarks, row: number): boolean {
    if (this.#threadOfRow.get(row) === 0) return false;
    const follow = findFollow(marks, this.#firstMessageOf(row));
    return follow !== undefined && follow.after < this.#ids.get(row);
  }

  /** The first message of the thread in which a row is a reply; 0 for any other row. */
  #firstMessageOf(row: number): MessageIdOrNone {
    return messageId(this.#threads.keys.get(this.#threadOfRow.get(row)));
  }

  /** The last row whose ID is below this one, by binary search; 0 if there is none. */
  #rowBelow(id: number): number {
    let low = 0;
    let high = this.#rowCount;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#ids.get(middle) < id) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The row of a message; 0 if it has none. All columns are 0 there. */
  #rowOf(id: MessageId): number {
    const row = this.#rowBelow(id + 1);
    return this.#ids.get(row) === id ? row : 0;
  }

  #indexLine(state: ChatState, id: MessageId, head: LineHead): void {
    const { kind, about, sender, conversation } = head;
    this.indexedCount += 1;
    if (kind === 'edit' || kind === 'deletion') return this.#indexNames(state, this.#rowOf(messageId(about)));
    // A deleted reply stays in its thread, because others may have replied to it.
    if (!isText(kind) && kind !== 'deleted') return;

    const row = (this.#rowCount += 1);
    const room = this.#posters.add(conversation, ANY_SENDER);
    this.#ids.set(row, id);
    this.#rooms.set(row, conversation);
    this.#senders.set(row, sender);
    this.#previousInRoom.set(row, this.#lastPosts.get(room));
    this.#lastPosts.set(room, row);

    if (about !== NO_MESSAGE) this.#indexReply(row, head, about, state.messages.lineHead(about)?.sender);
    else if (!isCrossed(head)) this.#lastPosts.set(this.#posters.add(conversation, sender), row);
    this.#indexNames(state, row);
  }

  /** Adds a reply to its parent's thread. The first reply creates the thread. */
  #indexReply(row: number, head: LineHead, parent: MessageId, parentAuthor?: AccountIndex): void {
    // If the parent is a reply, this reply joins its thread. Otherwise the parent is the thread's first
    // message.
    const thread = this.#threadOfRow.get(this.#rowOf(parent)) || this.#threads.add(parent);
    const previous = this.#lastReplies.get(thread);

    // At the first reply, the thread's author becomes a writer too. Row 0 puts that before all replies.
    if (previous === 0 && parentAuthor !== undefined) this.#addWriter(thread, parentAuthor, 0);
    this.#addWriter(thread, head.sender, row);
    if (!isCrossed(head)) this.#writersUntil.set(this.#writers.find(thread, head.sender), row);

    this.#threadOfRow.set(row, thread);
    this.#previousReplies.set(row, previous);
    this.#parentAuthors.set(row, parentAuthor ?? 0);
    this.#lastReplies.set(thread, row);
  }

  #addWriter(thread: number, account: AccountIndex, since: number): void {
    if (this.#writers.find(thread, account) !== 0) return;
    this.#writersSince.set(this.#writers.add(thread, account), since);
    this.#writerBits.set(thread, this.#writerBits.get(thread) | bitsOf(account));
  }

  /** Sets a row's names from its current text. */
  #indexNames(state: ChatState, row: number): void {
    if (row === 0) return;
    const text = state.messages.line(messageId(this.#ids.get(row)))?.text ?? '';

    let low = 0;
    let high = 0;
    for (const name of mentionedNames(text)) {
      const hash = hashOf(name);
      // -1 has all bits set.
      low |= name === 'all' ? -1 : bitsOf(hash);
      high |= name === 'all' ? -1 : bitsOf(~hash);
    }

    this.#namesLow.set(row, low);
    this.#namesHigh.set(row, high);
  }
}

/** A name's bits in the two halves of a row's filter. It counts only in messages above the ID `since`. */
interface NameBits {
  readonly low: number;
  readonly high: number;
  readonly since: number;
}

/** The names that mention an account: its own, and those of its user groups. */
function namesOf(state: ChatState, account: AccountIndex): readonly NameBits[] {
  const own = { name: state.accounts.get(account)?.name ?? '', since: NO_MESSAGE };
  return [own, ...userGroupsOf(state, account)].map(({ name, since }) => {
    const hash = hashOf(nameKey(name));
    return { low: bitsOf(hash), high: bitsOf(~hash), since };
  });
}

/** The FNV-1a hash of a name in lower case. */
function hashOf(name: string): number {
  let hash = 0x811c_9dc5;
  for (let at = 0; at < name.length; at += 1) hash = Math.imul(hash ^ name.charCodeAt(at), 0x0100_0193);
  return hash;
}

const hasAll = (filter: number, bits: number): boolean => (filter & bits) === bits;

/**
 * The bits that stand for a number in a Bloom filter of 32 bits. The number is scrambled, and three groups of
 * five bits of the result each select one bit. (A shift uses only the lowest five bits of its count.) Two
 * groups may select the same bit.
 */
function bitsOf(value: number): number {
  const mixed = Math.imul(value, 0x9e37_79b1);
  const hash = Math.imul(mixed ^ (mixed >>> 15), 0x85eb_ca6b);
  return (1 << (hash >>> 27)) | (1 << (hash >>> 22)) | (1 << (hash >>> 17));
}
