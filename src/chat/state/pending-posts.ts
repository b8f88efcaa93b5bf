/*
 * The recent posts that carried a "pending ID", from version 8 of the rules on. A sender chooses that ID for
 * a post, and sends the same one with each retry. The rule answers a retry from this record, and stores
 * nothing.
 *
 * A webhook has at most 180 live records, because its rate limit allows 60 posts at once and 120 more in two
 * minutes. Expired ones are removed by commands that run anyway, so they cause no entry in the log of an idle
 * chat.
 */

import type { AccountIndex } from '../ids.ts';
import {
  account,
  conversation,
  digest,
  message,
  messageOrNone,
  whole,
  type ValueOf,
} from '../schema/field.ts';
import { record } from '../schema/record.ts';
import type { ChatState } from './chat-state.ts';
import type { StoredTables } from './containers/stored-tables.ts';

/** How long a pending ID is remembered. That outlasts a sender's timeout, a failover and a few retries. */
export const PENDING_FOR_MS = 120_000;
/** The most records that one command removes. */
const MAX_DROPS = 16;

type PendingPost = ValueOf<typeof PendingPost>;
const PendingPost = record(
  'pendingPost',
  { item: 39, fact: 47, bytes: 500 },
  {
    /** The webhook's bot. */
    account,
    /** A digest of the sender's ID and the webhook's code. */
    pendingId: digest,
    /** The record has expired from this second of cluster time on. */
    untilSecond: whole,
    /** This field and the following ones are the answer to the post. `message` is its first part. */
    room: conversation,
    message,
    wallTimeMs: whole,
    /** The message that the post replies to; 0: none. */
    about: messageOrNone,
  },
);

const keyOf = ({ account, pendingId }: Pick<PendingPost, 'account' | 'pendingId'>): string =>
  `${account} ${pendingId}`;

export class PendingPosts {
  readonly #table;
  readonly #byExpiry;

  constructor(tables: StoredTables) {
    this.#table = tables.of(PendingPost, keyOf);
    // With an owner, the records are deleted with their bot's account. The index itself is not used here.
    this.#table.indexedByOwner((it) => it.account);
    this.#byExpiry = this.#table.indexedBy((it) => it.untilSecond);
  }

  /** The bot's post with this pending ID, unless it has expired at the cluster time `atMs`. */
  find(bot: AccountIndex, pendingId: string, atMs: number): PendingPost | undefined {
    const post = this.#table.get(keyOf({ account: bot, pendingId }));
    return post !== undefined && atMs < post.untilSecond * 1_000 ? post : undefined;
  }

  /** Also removes expired records, so the table never grows while it has any. */
  add(post: Omit<PendingPost, 'untilSecond'>, atMs: number): void {
    this.expire(atMs);
    this.#table.set(
      PendingPost.create({ ...post, untilSecond: Math.floor((atMs + PENDING_FOR_MS) / 1_000) }),
    );
  }

  /** Removes a bounded number of expired records, the oldest first. */
  expire(atMs: number): void {
    if (this.#table.size === 0) return;

    const expiredSeconds = this.#byExpiry.fields().filter((second) => second * 1_000 <= atMs);
    let drops = 0;
    for (const second of expiredSeconds.sort((a, b) => a - b)) {
      for (const post of this.#byExpiry.of(second)) {
        this.#table.delete(keyOf(post));
        drops += 1;
        if (drops === MAX_DROPS) return;
      }
    }
  }
}

export function rememberPost(
  { pendingPosts, atMs }: ChatState,
  { post }: { post: Omit<PendingPost, 'untilSecond'> },
): void {
  pendingPosts.add(post, atMs);
}
