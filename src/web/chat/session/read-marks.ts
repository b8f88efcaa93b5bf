import type { ClientReply } from '../../../client/client-types.ts';
import { withTalk, type ChatState } from '../model/chat-state.ts';
import { unreadLines, withRead } from '../model/history.ts';
import { hasUnreadBefore, textsAfter, type Seen } from '../model/reading.ts';
import { callsMe, keyOf, type Talk } from '../model/talk.ts';
import type { Store } from './store.ts';

/** Moves the account's read marks, and keeps the counts of unread messages in step with them. */
export class ReadMarks {
  readonly #state: Store<ChatState>;
  readonly #ask: (line: string) => Promise<ClientReply>;
  readonly #loadCounts: () => Promise<void>;
  /** By conversation: the command to send next; null while one is in flight and none follows it. */
  readonly #next = new Map<string, string | null>();
  /** The conversation that the user opened after marking it as unread. Other marked conversations stay unread, even on the screen. */
  #reopened: string | null = null;

  /** @param loadCounts reloads the counts from the cluster, which include messages that are not loaded here. */
  constructor(
    state: Store<ChatState>,
    ask: (line: string) => Promise<ClientReply>,
    loadCounts: () => Promise<void>,
  ) {
    this.#state = state;
    this.#ask = ask;
    this.#loadCounts = loadCounts;
  }

  /** Records which conversation the user has opened; null if the user has left it. */
  opened(talk: Talk | null): void {
    this.#reopened = talk !== null && talk.unreadFrom > 0 ? keyOf(talk.name) : null;
  }

  /** Marks the lines on screen as read, unless an unread message precedes them. */
  see(name: string, { from, last }: Seen): void {
    const talk = this.#talk(name);
    if (talk === undefined || !this.#state.value.isLoaded) return;
    const isHeld = talk.unreadFrom > 0 && this.#reopened !== keyOf(name);
    if (isHeld || last <= talk.readUpTo || hasUnreadBefore(talk, from, this.#me)) return;
    if (talk.unreadFrom === 0) return this.#move(talk, last, `read|${name}|${last}`);
    // The cluster's read mark is further on already, so `read` would end the marking for all lines.
    const next = textsAfter(talk, last, this.#me)[0]?.id ?? (talk.excerpt === null ? 0 : last);
    if (next === 0) this.#reopened = null;
    this.#move(talk, last, next === 0 ? `read|${name}|${last}|seen` : `unread|${next}`, next);
  }

  /** Marks the whole conversation as read. */
  readAll(name: string): void {
    const talk = this.#talk(name);
    if (talk !== undefined && talk.last > 0) this.#move(talk, talk.last, `read|${name}|${talk.last}|seen`);
  }

  /** The cluster reports the account's read mark, which any device may have moved. */
  reported(name: string, id: number): void {
    // A notice about a conversation that has been left must not bring it back.
    const talk = this.#talk(name);
    // The read mark does not cover messages that were marked as unread again.
    if (talk === undefined || talk.unreadFrom > 0) return;
    this.#state.change((state) => withTalk(state, name, () => withRead(talk, id, this.#me)));
    if (!this.recount(name) && (this.#talk(name)?.unread ?? 0) > 0) void this.#loadCounts();
  }

  /**
   * Counts unread messages and mentions among the loaded lines.
   * @param when Only a check of the screen raises the count: until then, the newest lines may be about to be seen.
   * @returns false if some of them are not loaded.
   */
  recount(name: string, when: 'after-check' | 'other' = 'other'): boolean {
    const talk = this.#talk(name);
    const lines = talk === undefined || !this.#state.value.isLoaded ? null : unreadLines(talk, this.#me);
    if (talk === undefined || lines === null) return false;
    const unread = when === 'after-check' ? lines.length : Math.min(lines.length, talk.unread);
    const mentions = Math.min(unread, lines.filter((line) => callsMe(this.#state.value, line)).length);
    if (unread !== talk.unread || mentions !== talk.mentions)
      this.#state.change((state) => withTalk(state, name, () => ({ ...talk, unread, mentions })));
    return true;
  }

  #move(talk: Talk, id: number, command: string, unreadFrom = 0): void {
    const { name } = talk;
    this.#state.change((state) =>
      withTalk(state, name, () => ({ ...withRead(talk, id, this.#me), unreadFrom })),
    );
    this.recount(name);
    const isInFlight = this.#next.has(name);
    this.#next.set(name, command);
    if (!isInFlight) void this.#send(name);
  }

  /** In a busy room the mark moves with every line. Only the latest one is sent, so that other commands are not delayed. */
  async #send(name: string): Promise<void> {
    for (let line = this.#next.get(name); typeof line === 'string'; line = this.#next.get(name)) {
      this.#next.set(name, null);
      await this.#ask(line);
    }
    this.#next.delete(name);
  }

  #talk(name: string): Talk | undefined {
    return this.#state.value.talks.get(keyOf(name));
  }

  get #me(): string {
    return this.#state.value.account?.name ?? '';
  }
}
