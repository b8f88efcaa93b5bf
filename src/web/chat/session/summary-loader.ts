/*
 * Asks a node for the reply summaries ("3 replies") of the open conversation, where the loaded lines may lack
 * replies (`model/reply-summaries.ts`). Nodes push no summaries, so they are requested again after a change.
 */

import type { ClientReply } from '../../../client/client-types.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { readThreadSummaries, type ThreadSummary } from '../../../client/thread-summaries.ts';
import { withConversation, type ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { readRequest } from '../model/membership.ts';
import { ALL_IDS, isWithin, type IdRange } from '../model/reloading.ts';
import { rangeForNode } from '../model/reply-summaries.ts';
import { paced } from './scheduling.ts';
import type { Store } from './store.ts';

/** The least time between two requests for summaries that were loaded already. */
const RELOAD_PAUSE_MS = 1_000;

/** Maintains `summariesFromNode` in the open conversation. */
export class SummaryLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: RequestLine) => Promise<ClientReply>;
  #openConversation: string | null = null;
  /** The range of the open conversation whose summaries were requested; null if it needs none. */
  #requested: IdRange | null = null;
  readonly #scheduleReload = paced(RELOAD_PAUSE_MS, () => this.#reload());

  constructor(state: Store<ChatState>, request: (line: RequestLine) => Promise<ClientReply>) {
    this.#state = state;
    this.#request = request;
  }

  /** Loads the summaries that are missing, when a conversation is opened or shows other lines. */
  load(name: string): void {
    const conversation = this.#state.value.conversations.get(keyOf(name));
    const needed = conversation === undefined ? null : rangeForNode(conversation);
    const loaded = this.#isOpen(name) ? this.#requested : null;
    this.#openConversation = name;
    this.#requested = needed;

    // Only the requested range is kept current, so any summaries from an earlier visit may be stale.
    if (loaded === null || needed === null) {
      this.#replace(name, ALL_IDS, []);
      if (needed !== null) void this.#fetch(name, needed);
      return;
    }

    // Fetches what is needed before and after the loaded range.
    if (needed.first < loaded.first)
      void this.#fetch(name, { first: needed.first, last: Math.min(needed.last, loaded.first - 1) });
    if (needed.last > loaded.last)
      void this.#fetch(name, { first: Math.max(needed.first, loaded.last + 1), last: needed.last });
  }

  /** Loads the summaries again, because replies may have changed in this conversation. */
  markStale(name: string): void {
    if (this.#requested !== null && this.#isOpen(name)) this.#scheduleReload();
  }

  async #reload(): Promise<void> {
    const name = this.#openConversation;
    if (name === null) return;

    // The range may have changed, as when the user has left the view of older history.
    this.load(name);
    if (this.#requested !== null) await this.#fetch(name, this.#requested);
  }

  #isOpen(name: string): boolean {
    return keyOf(name) === keyOf(this.#openConversation ?? '');
  }

  async #fetch(name: string, { first, last }: IdRange): Promise<void> {
    for (let from: number | null = first; from !== null;) {
      const query = readRequest(this.#state.value, name, requestLine('replies', name, from, last));
      const reply = await this.#request(query);
      if (!this.#isOpen(name) || this.#requested === null) return;

      // A node of an older release does not know the query. The loaded lines are then all that is known.
      if (reply.code !== 'ok') return this.#replace(name, { first: from, last }, []);

      const { threads, next } = readThreadSummaries(reply);
      this.#replace(name, { first: from, last: next === null ? last : next - 1 }, threads);
      from = next;
    }
  }

  /** Replaces the summaries in a range, and drops those of lines that are no longer shown. */
  #replace(name: string, range: IdRange, threads: readonly ThreadSummary[]): void {
    const before = this.#state.value.conversations.get(keyOf(name))?.summariesFromNode;
    if (before === undefined || before.size + threads.length === 0) return;

    const kept = [...before].filter(([id]) => !isWithin(id, range));
    const all = [...kept, ...threads.map((it) => [it.id, it] as const)];
    const summariesFromNode = new Map(all.filter(([id]) => isWithin(id, this.#requested ?? ALL_IDS)));
    this.#state.change((state) => withConversation(state, name, (it) => ({ ...it, summariesFromNode })));
  }
}
