/*
 * Keeps the messages unread that the user's posts would hide (`model/own-posts.ts`). From version 11 on, the
 * cluster's rules do that. Before it, each post goes through three steps:
 * 1. At the user's Enter, it is added to `ownPosts`. From then on, no read mark passes an unseen message.
 * 2. The cluster confirms it, and the view gets a moment to report what is on the screen.
 * 3. If an unseen message precedes it, the conversation is marked as unread from there. The post is removed.
 *
 * On a good link, the loaded lines show that nothing is hidden, so the check sends no request.
 */

import type { ClientReply } from '../../../client/client-types.ts';
import { readSent } from '../../../client/requests.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { currentName, keyOf } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { readSendLine } from '../model/outgoing.ts';
import { hiddenAmong, hiddenAmongLoaded, type OwnPost } from '../model/own-posts.ts';
import type { ChatSession } from './chat-session.ts';
import { QueuedTask } from './scheduling.ts';

/** The time between a post's confirmation and its check. The view reports new lines in a third of it. */
const CHECK_AFTER_MS = 1_000;
/** Limits the requests of one check. They cover the default length of a conversation's history. */
const MAX_REQUESTS = 200;

type Parts = Pick<ChatSession, 'state' | 'history' | 'lists' | 'marks'>;

/** Returns the posts after the final reply to a command. A post that was refused hides nothing. */
export function postsAfter(posts: readonly OwnPost[], reply: ClientReply): readonly OwnPost[] {
  const post = posts.find(({ line, id }) => id === 0 && line === reply.line);
  if (post === undefined || reply.code === 'kept') return posts;

  const id = reply.code === 'ok' ? readSent(reply).id : 0;
  return id > 0 ? posts.with(posts.indexOf(post), { ...post, id }) : posts.filter((it) => it !== post);
}

export class PostChecker {
  readonly #parts: Parts;
  /** The IDs of the posts whose moment for the view has not passed yet. */
  readonly #recent = new Set<number>();
  readonly #checks = new QueuedTask(() => this.#checkAll());

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call it before a command that sends a message. @param seenUpTo is from the time of the user's Enter. */
  beforeSending(line: string, seenUpTo: number): void {
    // Replies and edits name no conversation, and so are not parsed here. They hide nothing.
    const message = readSendLine(line, {});
    if (message !== undefined) this.#change((posts) => [...posts, { line, to: message.to, seenUpTo, id: 0 }]);
  }

  onReply(reply: ClientReply): void {
    const before = this.#parts.state.value.ownPosts;
    this.#change((posts) => postsAfter(posts, reply));
    this.#checkSoon(this.#parts.state.value.ownPosts.filter((post) => !before.includes(post)));
  }

  /** Takes over the confirmed posts of a closed tab. */
  adopt(adopted: readonly OwnPost[]): void {
    this.#change((posts) => [...posts, ...adopted]);
    this.#checkSoon(adopted);
  }

  /** Checks the confirmed posts. Call it whenever the lists have been loaded on a new connection. */
  check(): void {
    void this.#checks.run();
  }

  #checkSoon(posts: readonly OwnPost[]): void {
    for (const { id } of posts) {
      this.#recent.add(id);
      setTimeout(() => {
        this.#recent.delete(id);
        this.check();
      }, CHECK_AFTER_MS);
    }
  }

  async #checkAll(): Promise<void> {
    const { state, marks } = this.#parts;
    const due = (): readonly OwnPost[] =>
      state.value.ownPosts.filter(({ id }) => id > 0 && !this.#recent.has(id));

    for (const post of due()) {
      const { first, isComplete } = hiddenAmongLoaded(state.value, post);
      if (isComplete && first === undefined) this.#remove(post);
    }

    // Another device may have read the messages, so the marks must be current. If the connection is lost
    // meanwhile, the check begins again on the next one.
    const { upToDate } = marks;
    for (const post of due()) {
      if (upToDate.aborted || !state.value.isLoaded) return;
      if (supports(state.value, 'markAsUnread')) await this.#markHidden(post, upToDate);
      if (upToDate.aborted || state.value.connection.kind === 'stopped') return;
      this.#remove(post);
    }
  }

  /** Marks the first message that a post has hidden as unread, unless its conversation has such a marking. */
  async #markHidden(post: OwnPost, upToDate: AbortSignal): Promise<void> {
    const { state, lists, marks } = this.#parts;
    const first = await this.#findHidden(post);
    const conversation = first && state.value.conversations.get(keyOf(first.conversation));
    if (first === undefined || conversation?.unreadFrom !== 0 || upToDate.aborted) return;

    // The user may have read further during the search.
    if (first.id <= conversation.readUpTo)
      return this.#markHidden({ ...post, seenUpTo: conversation.readUpTo }, upToDate);

    const { code } = await marks.keepUnread(conversation, first.id);
    await lists.loadChats();
    // The message was removed meanwhile, so the next one is marked.
    if (code === 'not-found') await this.#markHidden({ ...post, seenUpTo: first.id }, upToDate);
  }

  async #findHidden(post: OwnPost): Promise<ConversationLine | undefined> {
    const { state, lists } = this.#parts;
    const loaded = hiddenAmongLoaded(state.value, post);
    if (loaded.isComplete) return loaded.first;

    // Where lines are missing, notices of read marks may be missing too.
    const [first] = await Promise.all([this.#searchHistory(post), lists.loadChats()]);
    return first;
  }

  async #searchHistory(post: OwnPost): Promise<ConversationLine | undefined> {
    const { state, history } = this.#parts;
    let oldest: ConversationLine | undefined;
    let before = post.id;
    for (let requests = 0; requests < MAX_REQUESTS; requests += 1) {
      const { lines = [], beyond } = (await history.linesBefore(post.to, before)) ?? {};
      const { first = oldest, isComplete } = hiddenAmong(state.value, post, lines);
      oldest = first;
      if (isComplete || beyond !== 'more' || lines[0] === undefined) break;
      before = lines[0].id;
    }
    return oldest;
  }

  #remove(post: OwnPost): void {
    this.#change((posts) => posts.filter((it) => it !== post));

    // The counts may have been kept for messages that have turned out to be read.
    const { state, marks, lists } = this.#parts;
    const name = currentName(state.value, post.to);
    const { unread = 0, unreadFrom } = state.value.conversations.get(keyOf(name)) ?? {};
    if (unread > 0 && unreadFrom === 0 && !marks.recount(name)) void lists.loadChats();
  }

  #change(change: (posts: readonly OwnPost[]) => readonly OwnPost[]): void {
    this.#parts.state.change((state) => {
      const ownPosts = change(state.ownPosts);
      return ownPosts === state.ownPosts ? state : { ...state, ownPosts };
    });
  }
}
