import type { ClientReply } from '../../../client/client-types.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import {
  doneAtFirst,
  isNewTo,
  mayConcern,
  withCalls,
  withChange,
  withOpened,
  type Activity,
  type Done,
} from '../model/activity.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, isText, keyOf } from '../model/talk.ts';
import { browserStorage } from './device-storage.ts';
import type { Store } from './store.ts';

/** Before the name of an account: what it has dealt with. The cluster has no place for that yet. */
const DONE = 'conclave.activity.';

/** What is unread in the rooms is known, too. */
const isReady = ({ link, isLoaded }: ChatState): boolean => link.kind === 'connected' && isLoaded;

/** Loads what concerns the user in all rooms. */
export class ActivityLoader {
  readonly #state: Store<ChatState>;
  readonly #ask: (line: string) => Promise<ClientReply>;
  readonly #storage = browserStorage('localStorage');
  #isForgotten = false;
  #loading: Promise<void> = Promise.resolve();
  #loadingAgain: Promise<void> | null = null;

  constructor(state: Store<ChatState>, ask: (line: string) => Promise<ClientReply>) {
    this.#state = state;
    this.#ask = ask;
    let before = state.value;
    state.listen(() => {
      const wasReady = isReady(before);
      before = state.value;
      // Changes during a disconnection are not reported.
      if (!wasReady && isReady(before)) void this.load();
    });
    // Of another tab.
    globalThis.addEventListener?.('storage', ({ key }) => {
      const done = key === this.#key ? this.#stored() : null;
      if (done !== null) this.#change((activity) => ({ ...activity, done }));
    });
  }

  /** Whatever was asked for has arrived. */
  get isLoaded(): Promise<void> {
    return this.#loadingAgain ?? this.#loading;
  }

  /** Loads the newest. A call during a request waits for a further request, so that its answer is not outdated. */
  load(): Promise<void> {
    this.#loadingAgain ??= this.#loading.then(() => {
      this.#loadingAgain = null;
      this.#loading = this.#load(0);
      return this.#loading;
    });
    return this.#loadingAgain;
  }

  loadOlder(): Promise<void> {
    return this.#load(this.#state.value.activity?.downTo ?? 0);
  }

  /** A new line has arrived. It may add an entry, or change one. */
  heard(line: ConversationLine): void {
    if (this.#state.value.activity === null || !isRoom(line.conversation)) return;
    if (!isText(line)) this.#change((activity) => withChange(activity, line));
    if (mayConcern(this.#state.value, line)) void this.load();
  }

  /** The entries that match are on the screen, in their room or thread. */
  see(isSeen: (line: ConversationLine) => boolean): void {
    const { activity } = this.#state.value;
    const seen = activity?.lines.filter((line) => isNewTo(activity.done, line) && isSeen(line)) ?? [];
    for (const { id } of seen) this.open(id);
  }

  /** The user has seen this message in its place. */
  open(id: number): void {
    this.#keep((activity) => withOpened(activity, id));
  }

  /** The account signs out. */
  forget(): void {
    this.#isForgotten = true;
    this.#storage.removeItem(this.#key);
  }

  finish(): void {
    this.#keep(({ lines, done }) => ({ upTo: Math.max(done.upTo, lines[0]?.id ?? 0), also: [] }));
  }

  async #load(below: number): Promise<void> {
    const asked = this.#state.value.account;
    const { code, lines, text } = await this.#ask(below === 0 ? 'activity' : `activity|${below}`);
    // A cluster of an earlier version does not know the question.
    if (code !== 'ok' || this.#state.value.account?.id !== asked?.id) return;
    const found = lines.flatMap((fields) => parseConversationLine(fields) ?? []);
    const foundDownTo = Number(/^more\|(\d+)/.exec(text)?.[1] ?? 0);
    const isFirst = this.#state.value.activity === null;
    this.#state.change((state) => {
      const known = state.activity;
      const newer = below === 0 ? [] : (known?.lines.filter(({ id }) => id >= below) ?? []);
      // After a long absence, entries may be missing between this answer and the known ones.
      const isJoined = (known?.lines[0]?.id ?? 0) >= foundDownTo;
      const older = isJoined ? (known?.lines.filter(({ id }) => id < foundDownTo) ?? []) : [];
      const all = [...newer, ...found, ...older];
      const downTo = older.length > 0 ? (known?.downTo ?? 0) : foundDownTo;
      const done = known?.done ?? this.#stored() ?? doneAtFirst(state, all, downTo);
      return withCalls({ ...state, activity: { lines: all, downTo, done } });
    });
    // Otherwise a reload would start from the rooms' read marks again.
    if (isFirst) this.#keep(({ done }) => done);
  }

  #keep(change: (activity: Activity) => Done): void {
    this.#change((activity) => ({ ...activity, done: change(activity) }));
    const { activity } = this.#state.value;
    try {
      if (activity !== null && !this.#isForgotten)
        this.#storage.setItem(this.#key, JSON.stringify(activity.done));
    } catch {
      // The browser's storage is full: after a reload, some of it is new again.
    }
  }

  #change(change: (activity: Activity) => Activity): void {
    this.#state.change((state) =>
      state.activity === null ? state : { ...state, activity: change(state.activity) },
    );
  }

  get #key(): string {
    return DONE + keyOf(this.#state.value.account?.name ?? '');
  }

  #stored(): Done | null {
    try {
      const { upTo, also } = JSON.parse(this.#storage.getItem(this.#key) ?? '{}') as Partial<Done>;
      return typeof upTo === 'number' && Array.isArray(also) ? { upTo, also } : null;
    } catch {
      return null;
    }
  }
}
