/*
 * Annotations are what is shown with a message besides its text: reactions, pins, and the message that it
 * quotes as a reply. A line is one item of a conversation's history, and lines are loaded in pages. A reply
 * of the server that ends in `more|ID` continues at that ID.
 */

import type { ClientReply } from '../../../client/client-types.ts';
import { readReactions } from '../../../client/messages.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import { unknownQuotes, withReactions, withConversation, type ChatState } from '../model/chat-state.ts';
import { keyOf, linesOf } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { firstId, lastId, type Page } from '../model/history.ts';
import { readRequest } from '../model/membership.ts';
import type { Store } from './store.ts';

/**
 * Loads the annotations of the messages that are shown. The server pushes changes, but not those during a
 * disconnection.
 */
export class AnnotationLoader {
  readonly #state: Store<ChatState>;
  readonly #request: (line: string) => Promise<ClientReply>;
  /**
   * What was requested since the last `reload`, so that it is requested only once. `#lobby pins` stands for a
   * conversation's pins, and `#lobby 17` for the reactions of its page with the key 17.
   */
  #requestedKeys = new Set<string>();
  /** The IDs of the quoted messages that are being loaded. */
  readonly #loadingQuotes = new Set<number>();
  #openConversation: string | null = null;

  constructor(state: Store<ChatState>, request: (line: string) => Promise<ClientReply>) {
    this.#state = state;
    this.#request = request;
  }

  /** Loads the annotations of a conversation when it is opened, or when more of its lines are loaded. */
  load(name: string): void {
    this.#openConversation = name;
    const conversation = this.#state.value.conversations.get(keyOf(name));
    if (conversation === undefined || !this.#isSupported) return;
    // After a jump, an excerpt of older history is shown instead of the newest pages.
    const { pages } = conversation.excerpt ?? conversation;
    void this.#loadPinsOnce(name);
    this.loadPages(name, pages);
  }

  /** Loads the reactions and quoted messages of these pages. */
  loadPages(name: string, pages: readonly Page[]): void {
    void this.#loadReactions(name, pages);
    void this.#loadQuotes(pages);
  }

  /** Reloads the annotations of the open conversation, because changes may have been missed. */
  reload(): void {
    this.#requestedKeys = new Set();
    if (this.#openConversation !== null) this.load(this.#openConversation);
  }

  /**
   * Loads the message that a new line replies to, whose ID is `about`. If the user wrote that message, the
   * new line counts as a mention.
   */
  async loadQuote({
    kind,
    about,
    conversation,
  }: Pick<ConversationLine, 'kind' | 'about' | 'conversation'>): Promise<void> {
    const { quoted, conversations } = this.#state.value;
    if (kind !== 'text' || about === 0 || !this.#isSupported || quoted.has(about)) return;
    // A message that is already loaded is used at once, so that the layout does not shift.
    const target = conversations.get(keyOf(conversation));
    await this.#loadQuote(about, (target && linesOf(target).findLast(({ id }) => id === about)) ?? null);
  }

  async loadPins(name: string): Promise<void> {
    const reply = await this.#request(readRequest(this.#state.value, name, `pins|${name}`));
    if (reply.code !== 'ok') return;
    const pins = reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []);
    this.#state.change((state) =>
      state.conversations.has(keyOf(name))
        ? withConversation(state, name, (conversation) => ({ ...conversation, pins }))
        : state,
    );
  }

  /** Loads a message by its ID, from any conversation or open room; null if the account cannot see it. */
  async find(id: number): Promise<ConversationLine | null> {
    const own = await this.#request(`show|${id}`);
    // `preview|` extends the request to the open rooms that the user has not joined.
    const reply = own.code === 'not-found' ? await this.#request(`preview|show|${id}`) : own;
    return reply.code === 'ok' ? (parseConversationLine(reply.lines[0] ?? '') ?? null) : null;
  }

  get #isSupported(): boolean {
    return supports(this.#state.value, 'repliesAndReactions');
  }

  async #loadPinsOnce(name: string): Promise<void> {
    if (this.#markRequested(`${keyOf(name)} pins`)) await this.loadPins(name);
  }

  async #loadReactions(name: string, pages: readonly Page[]): Promise<void> {
    const newPages = pages.filter(({ key }) => this.#markRequested(`${keyOf(name)} ${key}`));
    let from = firstId(newPages);
    const to = lastId(newPages) ?? 0;

    while (from !== undefined) {
      const query = readRequest(this.#state.value, name, `reactions|${name}|${from}|${to}`);
      const reply: ClientReply = await this.#request(query);
      // The user may have left the room, or closed its preview.
      if (reply.code !== 'ok' || !this.#state.value.conversations.has(keyOf(name))) return;

      // Each line of the reply is a message's ID, a `|`, and its reactions.
      const found = reply.lines.map((fields) => {
        const [id = ''] = fields.split('|', 1);
        return [Number(id), readReactions(fields.slice(id.length + 1))] as const;
      });
      this.#state.change((state) =>
        withConversation(state, name, (conversation) => withReactions(conversation, found)),
      );

      const next = /^more\|(\d+)/.exec(reply.text)?.[1];
      from = next === undefined ? undefined : Number(next);
    }
  }

  async #loadQuotes(pages: readonly Page[]): Promise<void> {
    const lines = pages.flatMap((page) => page.lines);
    const known = new Map(lines.map((line) => [line.id, line]));
    for (const id of unknownQuotes(this.#state.value.quoted, lines))
      await this.#loadQuote(id, known.get(id) ?? null);
  }

  async #loadQuote(id: number, known: ConversationLine | null): Promise<void> {
    if (this.#loadingQuotes.has(id)) return;
    this.#loadingQuotes.add(id);
    const line = known ?? (await this.find(id));
    this.#loadingQuotes.delete(id);
    this.#state.change((state) => ({ ...state, quoted: new Map(state.quoted).set(id, line) }));
  }

  /** Records a request key, and returns whether it was new. */
  #markRequested(key: string): boolean {
    const isNew = !this.#requestedKeys.has(key);
    this.#requestedKeys.add(key);
    return isNew;
  }
}
