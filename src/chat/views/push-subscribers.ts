/*
 * Finds the accounts whose browsers may need a push notification about a message. It reads where and by whom
 * lines were written, and no text. A `pair` is the direct conversation of two users.
 */

import { BoundedCache } from '../../base/caches.ts';
import { MIB } from '../../base/units.ts';
import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Room } from '../state/conversation.ts';
import { isBuiltIn } from '../state/posting-bots.ts';
import { accountOfShare } from '../state/shares.ts';

/** A cheap preselection of the accounts whose browsers may need a push notification about a message. */
export function pushCandidates(
  state: ChatState,
  subscribers: Subscribers,
  id: MessageId,
): readonly AccountIndex[] {
  const { messages, conversations, subscriptionsOf } = state;
  if (subscriptionsOf.size === 0) return [];

  const head = messages.lineHead(id);
  const conversation = head === undefined ? undefined : conversations.table.get(head.conversation);
  if (head === undefined || conversation === undefined) return [];

  const isRecipient = (user: AccountIndex): boolean =>
    user !== head.sender && subscriptionsOf.count(user) > 0;
  if (conversation.kind === 'pair')
    return [conversation.first.account, conversation.second.account].filter(isRecipient);
  return subscribers.in(state, conversation).filter((user) => user !== head.sender);
}

/**
 * A node's queue of push notifications is shared out among senders and conversations. This names the two
 * whose shares a message uses.
 */
export interface PushSource {
  /** The message's author. For a webhook that a user made, it is that user, and for a reminder its owner. */
  readonly sender: AccountIndex;
  readonly conversation: ConversationIndex;
}

export function pushSource(state: ChatState, id: MessageId): PushSource | null {
  const head = state.messages.lineHead(id);
  if (head === undefined) return null;
  if (isBuiltIn(state, head.sender))
    return { sender: accountOfShare(head.share), conversation: head.conversation };

  // `maker` is the user who created the sending webhook. It is 0 for an ordinary sender and for an operator's
  // webhook, which both use their own share.
  const maker = state.hooks.get(head.sender)?.maker ?? 0;
  return { sender: maker === 0 ? head.sender : maker, conversation: head.conversation };
}

/** The cached subscribers of a room. */
interface CachedSubscribers {
  /** The version of the subscriptions' index. It rises when an account gets its first subscription. */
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
    4 * MIB,
    // An entry's estimated size in bytes.
    ({ accounts }) => 400 + 12 * accounts.length,
  );

  /** Returns a room's subscribers. The entry counts against the room owner's share of the cache. */
  in(state: ChatState, { index, memberships, owner }: Readonly<Room>): readonly AccountIndex[] {
    const { subscriptionsOf, conversations } = state;
    const { version } = subscriptionsOf;
    const cached = this.#cache.get(index, owner);
    const lines = conversations.lines.of(index);

    // If there is no new subscriber in the chat, the list can only lack those who have joined the room since.
    if (cached?.version === version) {
      const newerLines = lines.after(cached.upTo, MAX_LINES_FOR_JOINS);
      if (newerLines.length < MAX_LINES_FOR_JOINS) {
        addJoinedSubscribers(state, cached, newerLines);
        this.#cache.set(index, cached, owner);
        return cached.accounts;
      }
    }

    // Otherwise, build the list from all accounts that have subscriptions.
    const accounts = subscriptionsOf.fields().filter((account) => memberships.has(account));
    this.#cache.set(index, { version, accounts, upTo: lines.last ?? NO_MESSAGE }, owner);
    return accounts;
  }
}

/** Extends a room's list with the subscribers whose joins are among these lines. */
function addJoinedSubscribers(
  { messages, subscriptionsOf }: ChatState,
  cached: CachedSubscribers,
  lines: readonly MessageId[],
): void {
  for (const id of lines) {
    cached.upTo = id;
    const head = messages.lineHead(id);
    if (head?.kind !== 'joined') continue;

    const isSubscriber = subscriptionsOf.count(head.sender) > 0;
    if (isSubscriber && !cached.accounts.includes(head.sender)) cached.accounts.push(head.sender);
  }
}
