import { withoutYielding } from '../../../src/base/work.ts';
import type { AccountIndex, ConversationIndex } from '../../../src/chat/ids.ts';
import { nameKey } from '../../../src/chat/state/people.ts';
import { newestFirst, type PageQuery } from '../../../src/chat/views/conversation-types.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';

/** Wraps the views that yield, so that a test gets their results at once. */
export function blocking(views: ConversationViews): BlockingViews {
  return new BlockingViews(views);
}

class BlockingViews {
  readonly #views: ConversationViews;

  constructor(views: ConversationViews) {
    this.#views = views;
  }

  linesAfter(account: AccountIndex, after: number, max: number, of: 'all' | 'rooms') {
    return withoutYielding(this.#views.linesAfter(account, after, { max, of, scanBudget: Infinity })).lines;
  }

  page(account: AccountIndex, conversation: string, query: PageQuery) {
    return withoutYielding(this.#views.page(account, conversation, query));
  }

  /** The summaries of all the account's conversations, newest first. */
  chats(account: AccountIndex) {
    return this.#views
      .conversationsOf(account)
      .flatMap((index) => this.chat(account, index) ?? [])
      .sort(newestFirst);
  }

  /** One summary, by the account's name for the conversation. */
  chatByName(account: AccountIndex, name: string) {
    return this.chats(account).find((chat) => nameKey(chat.name) === nameKey(name)) ?? null;
  }

  chat(account: AccountIndex, conversation: ConversationIndex) {
    return withoutYielding(this.#views.chat(account, conversation));
  }

  marks(account: AccountIndex, conversation: ConversationIndex) {
    return withoutYielding(this.#views.marks(account, conversation));
  }

  rooms(account: AccountIndex) {
    return withoutYielding(this.#views.rooms(account));
  }

  members(account: AccountIndex, room: string) {
    return withoutYielding(this.#views.members(account, room));
  }

  outsiders(account: AccountIndex, room: string) {
    return withoutYielding(this.#views.outsiders(account, room));
  }

  blocked(account: AccountIndex) {
    return withoutYielding(this.#views.blocked(account));
  }

  online(account: AccountIndex) {
    return withoutYielding(this.#views.online(account));
  }
}
