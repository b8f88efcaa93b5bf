/*
 * Finds the accounts whose browsers may need a push notification about a message. It reads where and by whom
 * lines were written, and no text. A `pair` is the direct conversation of two users.
 */

import { BoundedCache } from '../../base/caches.ts';
import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Room } from '../state/conversation.ts';

/** A cheap preselection of the accounts whose browsers may need a push notification about a message. */
export function pushCandidates(
  state: ChatState,
  subscribers: Subscribers,
  id: MessageId,
): readonly AccountIndex[] {
  const { messages, conversations, subscriptionsOf } = state;
  const head = subscriptionsOf.size === 0 ? undefined : messages.lineHead(id);
  const conversation = head === undefined ? undefined : conversations.table.get(head.conversation);
  if (head === undefined || conversation === undefined) return [];

  const isRecipient = (user: AccountIndex): boolean =>
    user !== head.sender && subscriptionsOf.count(user) > 0;
  if (conversation.kind === 'pair')
    return [conversation.first.account, conversation.second.account].filter(isRecipient);
  return subscribers.in(state, conversation).filter((user) => user !== head.sender);
}

/** Whose share of a node's queue the notifications of a message use. */
export interface PushSource {
  /** The message's author. For a webhook that a user made, it is that user. */
  readonly sender: AccountIndex;
  readonly conversation: ConversationIndex;
}

export function pushSource({ messages, hooks }: ChatState, id: MessageId): PushSource | null {
  const head = messages.lineHead(id);
  if (head === undefined) return null;

  // The maker of an operator's webhook is 0, and each of those has its own share.
  const maker = hooks.get(head.sender)?.maker ?? 0;
  return { sender: maker === 0 ? head.sender : maker, conversation: head.conversation };
}

/** The cached subscribers of a room. */
interface CachedSubscribers {
  /** The version of all subscriptions when these accounts were found. */
  readonly version: number;
  readonly accounts: AccountIndex[];
  /** Includes everyone who joined up to this line. */
  upTo: number;
}

/** The most new lines scanned for joins. With more, the room's list is rebuilt. */
const MAX_LINES_FOR_JOINS = 64;

/**
 * Caches the members of each room who have push subscriptions, so that a message needs no scan of all
 * members. Some may have left since.
 */
export class Subscribers {
  readonly #cache = new BoundedCache<ConversationIndex, CachedSubscribers>(
    'push subscribers',
    4 * 2 ** 20,
    ({ accounts }) => 400 + 12 * accounts.length,
  );

  /**
   * Returns a room's subscribers. The cached list is extended with new joins, and rebuilt if any subscription
   * changed.
   */
  in(state: ChatState, { index, memberships, owner }: Readonly<Room>): readonly AccountIndex[] {
    const { subscriptionsOf, conversations, messages } = state;
    const cached = this.#cache.get(index, owner);
    const lines = conversations.lines.of(index);
    const newerLines =
      cached?.version === subscriptionsOf.version ? lines.after(cached.upTo, MAX_LINES_FOR_JOINS) : null;
    if (cached === undefined || newerLines === null || newerLines.length === MAX_LINES_FOR_JOINS) {
      const accounts = subscriptionsOf.fields().filter((account) => memberships.has(account));
      this.#cache.set(
        index,
        { version: subscriptionsOf.version, accounts, upTo: lines.last ?? NO_MESSAGE },
        owner,
      );
      return accounts;
    }

    for (const id of newerLines) {
      cached.upTo = id;
      const head = messages.lineHead(id);
      if (
        head?.kind === 'joined' &&
        subscriptionsOf.count(head.sender) > 0 &&
        !cached.accounts.includes(head.sender)
      )
        cached.accounts.push(head.sender);
    }

    this.#cache.set(index, cached, owner);
    return cached.accounts;
  }
}
