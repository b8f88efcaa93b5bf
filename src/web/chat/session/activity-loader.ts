import type { ClientReply } from '../../../client/client-types.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import {
  mergeReadEntries,
  initialReadEntries,
  entriesOf,
  isUnreadEntry,
  mayAffectActivity,
  readEntry,
  withMentionCounts,
  withChange,
  withOpened,
  type Activity,
  type Entry,
} from '../model/activity.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, isText } from '../model/conversation.ts';
import { MAX_MARKS, MarkStorage, isMarksKey, type Marks } from './activity-marks.ts';
import { browserStorage } from './device-storage.ts';
import type { Store } from './store.ts';

/** Whether the page is connected and has loaded the rooms' unread counts. */
const isReady = ({ link, isLoaded }: ChatState): boolean => link.kind === 'connected' && isLoaded;

/** A page of entries or threads. */
export interface EntryPage {
  readonly lines: readonly Entry[];
  /** Older entries may exist below this message ID; 0 if there are none. */
  readonly downTo: number;
}

/** Loads the user's mentions and thread replies from all rooms, and keeps them up to date. */
export class ActivityLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: string) => Promise<ClientReply>;
  readonly #marks: MarkStorage;
  /** Whether the node pushes new entries. A node of an earlier release is queried after each reply and mention instead. */
  #isPushed = true;
  #isSignedOut = false;
  #loading: Promise<void> = Promise.resolve();
  #loadingAgain: Promise<void> | null = null;

  constructor(
    state: Store<ChatState>,
    request: (line: string) => Promise<ClientReply>,
    storage = browserStorage('localStorage'),
  ) {
    this.#state = state;
    this.#request = request;
    this.#marks = new MarkStorage(storage, request);
    let before = state.value;
    state.listen(() => {
      const wasReady = isReady(before);
      before = state.value;
      if (wasReady || !isReady(before)) return;
      // Changes during a disconnection are not reported, and this may be another node.
      this.#isPushed = true;
      void this.load();
    });
    // Picks up the marks that another tab has stored.
    globalThis.addEventListener?.('storage', ({ key }) => isMarksKey(key) && this.#mergeMarks());
  }

  /** Resolves when the pending calls of `load` have finished. */
  get isLoaded(): Promise<void> {
    return this.#loadingAgain ?? this.#loading;
  }

  /** Loads the newest entries. A call during a request queues one more request, so that its result is not stale. */
  load(): Promise<void> {
    this.#loadingAgain ??= this.#loading.then(() => {
      this.#loadingAgain = null;
      this.#loading = this.#load(0);
      return this.#loading;
    });
    return this.#loadingAgain;
  }

  /** Loads the next page of older entries. */
  loadOlder(): Promise<void> {
    return this.#load(this.#state.value.activity?.downTo ?? 0);
  }

  /** Loads a page of the user's threads below a message ID, or the newest page; null if the node does not list threads. */
  async threads(below = 0): Promise<EntryPage | null> {
    const listed = await this.#list('threads', below, readEntry);
    return typeof listed === 'string' ? null : listed;
  }

  /** Handles a new line, which may add or change an entry. */
  onLine(line: ConversationLine): void {
    if (this.#state.value.activity === null || !isRoom(line.conversation)) return;
    if (!isText(line)) this.#change((activity) => withChange(activity, line));
    if (mayAffectActivity(this.#state.value, line, this.#isPushed)) void this.load();
  }

  /** Handles an `!activity` notice. Its text is a new entry, or empty if the list must be reloaded. */
  onEntry(text: string): void {
    const entry = readEntry(text);
    if (entry === undefined || this.#state.value.activity === null) return void this.load();
    this.#change((activity) => ({ ...activity, lines: merged([entry], activity.lines) }));
  }

  /** Handles an `!activity-marks` notice. The first one moves the marks that the browser has stored to the cluster. */
  onMarks(text: string): void {
    const isUpgrade = !this.#marks.isShared;
    this.#marks.onNotice(text);
    this.#mergeMarks();
    if (isUpgrade) this.#updateMarks(() => ({}));
  }

  /** Marks the matching entries as read, because they are on screen in their room or thread. */
  markRead(isSeen: (line: Entry) => boolean): void {
    const { activity } = this.#state.value;
    const seen = activity?.lines.filter((line) => isUnreadEntry(activity.done, line) && isSeen(line)) ?? [];
    if (seen.length === 0) return;
    const lines = entriesOf(this.#state.value);
    this.#updateMarks(({ downTo, done }) => ({
      done: seen.reduce((now, { id }) => withOpened({ lines, downTo, done: now }, id), done),
    }));
  }

  /** Mutes or unmutes the thread that starts with this message. */
  mute(thread: number, isMuted: boolean): void {
    this.#updateMarks(({ muted }) => ({
      muted: [...muted.filter((id) => id !== thread), ...(isMuted ? [thread] : [])].slice(-MAX_MARKS),
    }));
    this.#state.change(withMentionCounts);
    if (!isMuted) void this.load();
  }

  /** Removes the marks from the browser's storage at sign-out. */
  forget(): void {
    this.#isSignedOut = true;
    this.#marks.forget(this.#account);
  }

  /** Marks all entries as read. */
  readAll(): void {
    this.#updateMarks(({ lines, done }) => ({
      done: mergeReadEntries(done, { upTo: lines[0]?.id ?? 0, also: [] }),
    }));
  }

  async #load(below: number): Promise<void> {
    const stateAtRequest = this.#state.value;
    let listed = this.#isPushed ? await this.#list('activity|watch', below, readEntry) : 'invalid';
    if (listed === 'invalid') {
      this.#isPushed = false;
      listed = await this.#list('activity', below, parseLegacyEntry);
    }
    // A cluster of an earlier version does not support this request.
    if (typeof listed === 'string' || this.#state.value.account?.id !== stateAtRequest.account?.id) return;
    const { lines: found, downTo: foundDownTo } = listed;
    const isFirst = this.#state.value.activity === null;
    const newest = stateAtRequest.activity?.lines[0]?.id ?? 0;
    this.#state.change((state) => {
      const known = state.activity;
      // Keeps the entries that are newer than this reply, such as those pushed during the request.
      const newer = known?.lines.filter(({ id }) => id >= (below || newest + 1)) ?? [];
      // Keeps older entries only if they connect to this reply. After a long absence, there may be a gap between them.
      const older = newest >= foundDownTo ? (known?.lines.filter(({ id }) => id < foundDownTo) ?? []) : [];
      const lines = merged(found, [...newer, ...older]);
      const downTo = older.length > 0 ? (known?.downTo ?? 0) : foundDownTo;
      const { done, muted } = known ?? this.#marks.load(this.#account);
      const activity = { lines, downTo, done: done ?? initialReadEntries(state, lines, downTo), muted };
      return withMentionCounts({ ...state, activity });
    });
    // Saves the initial marks. Otherwise a reload would derive them from the rooms' read marks again.
    if (isFirst) this.#updateMarks(() => ({}));
  }

  /** Requests pages until one has lines, because a node that is still scanning the history returns none. On a refusal, returns its code. */
  async #list(question: string, below: number, read: typeof readEntry): Promise<EntryPage | string> {
    const { code, lines, text } = await this.#request(below === 0 ? question : `${question}|${below}`);
    if (code !== 'ok') return code;
    const downTo = Number(/^more\|(\d+)/.exec(text)?.[1] ?? 0);
    if (lines.length === 0 && downTo > 0) return this.#list(question, downTo, read);
    return { lines: lines.flatMap((fields) => read(fields) ?? []), downTo };
  }

  /** Merges the marks that another tab or device has changed. */
  #mergeMarks(): void {
    const { done, muted } = this.#marks.load(this.#account);
    const wasMuted = this.#state.value.activity?.muted ?? [];
    this.#change((activity) => ({
      ...activity,
      done: mergeReadEntries(activity.done, done ?? activity.done),
      muted,
    }));
    this.#state.change(withMentionCounts);
    if (wasMuted.some((id) => !muted.includes(id))) void this.load();
  }

  #updateMarks(change: (activity: Activity) => Partial<Marks>): void {
    this.#change((activity) => ({ ...activity, ...change(activity) }));
    const { activity } = this.#state.value;
    if (activity !== null && !this.#isSignedOut) this.#marks.save(this.#account, activity);
  }

  #change(change: (activity: Activity) => Activity): void {
    this.#state.change((state) =>
      state.activity === null ? state : { ...state, activity: change(state.activity) },
    );
  }

  get #account(): string {
    return this.#state.value.account?.name ?? '';
  }
}

/** Merges two lists of entries, newest first and without duplicates. */
const merged = (fresh: readonly Entry[], known: readonly Entry[]): readonly Entry[] =>
  [...new Map([...known, ...fresh].map((line) => [line.id, line])).values()].sort((a, b) => b.id - a.id);

/**
 * Parses an entry from a node of an earlier release, which does not name the thread. It assumes that a reply answers the thread's first message, as
 * most do.
 */
function parseLegacyEntry(fields: string): Entry | undefined {
  const line = parseConversationLine(fields);
  return line && { ...line, thread: line.about };
}
