/*
 * Asks a node for the reply summaries of the open conversation, while the loaded lines may lack replies
 * (`model/reply-summaries.ts`). Nodes push no summaries, so they are requested again after a change.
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
    const range = conversation === undefined ? null : rangeForNode(conversation);
    const known = this.#isOpen(name) ? this.#requested : null;
    this.#openConversation = name;
    this.#requested = range;

    // Summaries that were not kept current must not be shown again.
    if (known === null || range === null) this.#replace(name, ALL_IDS, []);
    if (range === null) return;
    if (known === null) return void this.#fetch(name, range);

    if (range.first < known.first)
      void this.#fetch(name, { first: range.first, last: Math.min(range.last, known.first - 1) });
    if (range.last > known.last)
      void this.#fetch(name, { first: Math.max(range.first, known.last + 1), last: range.last });
  }

  /** Loads the summaries again, because replies may have changed in this conversation. */
  markStale(name: string): void {
    if (this.#requested !== null && this.#isOpen(name)) this.#scheduleReload();
  }

  async #reload(): Promise<void> {
    const name = this.#openConversation;
    if (name === null) return;

    // The user may have left the conversation's view, which closes its excerpt.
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
