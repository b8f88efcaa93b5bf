/*
 * The latest refusals for lack of space that one node has seen. They are no part of the replicated state.
 * Usage alone does not reveal them, because a file of 600 kB is refused at 60% of a limit of 1 MB.
 *
 * Every node sees the refusal of a command. An upload is refused before it becomes one, by a single node.
 */

import { DAY_MS } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { ChatResult } from '../state/result.ts';
import { shareOfNewLine } from '../state/settings-and-hooks.ts';
import type { Share } from '../state/shares.ts';
import { measureLimit, type LimitUsage, type RefusingLimit } from './limit-usage.ts';

/** A refusal, with the usage of its limit at that time. */
export interface SpaceRefusal extends LimitUsage {
  readonly name: RefusingLimit;
  /** For `filesOfSenderMB`, whose files are meant. Null for the other limits. */
  readonly share: Share | null;
  readonly refusedAt: string;
  /** The name of the refused sender, if it is a webhook's bot. Its posts outlast the webhook. */
  readonly bot: string | null;
}

export interface RefusalWatcher {
  /** `nowMs` is monotonic. */
  readonly clock: { nowMs(): number; wallTimeMs(): number };
  /** `sender` is the name of the refused user or bot; null if nobody was logged in. */
  onRefusal(refusal: SpaceRefusal, sender: string | null): void;
}

const MAX_REMEMBERED_SHARES = 20;
/** The usage of memory varies a little without anybody having freed space. */
const TOLERANCE_PERCENT = 1;

const LIMITS_OF_FULL = { accounts: 'accounts', messages: 'storedMessages', bytes: 'memoryMB' } as const;

/** The limit that caused this result; null unless it is a refusal for lack of space. */
export function refusingLimit(result: ChatResult): RefusingLimit | null {
  if (result.kind === 'full') return LIMITS_OF_FULL[result.what];
  if (result.kind !== 'refused') return null;

  switch (result.why) {
    case 'chat-full':
    case 'allowance-used':
      return result.subject === 'memoryMB' ? 'memoryMB' : 'storedMessages';
    case 'file-space-full':
    case 'file-allowance-used':
    case 'files-full':
      return 'filesMB';
    case 'own-files-full':
      return 'filesOfSenderMB';
    case 'too-many-rooms':
      return 'rooms';
    default:
      return null;
  }
}

export class SpaceRefusals {
  /** Nothing is recorded while this is null, so a node sets it once it has replayed its log. */
  watcher: RefusalWatcher | null = null;
  /** The latest refusal for each limit and share, oldest first. */
  #latest: readonly { readonly refusal: SpaceRefusal; readonly atMs: number }[] = [];

  /** Records the result if it is a refusal for lack of space. */
  note(state: ChatState, result: ChatResult, sender: AccountIndex | null): void {
    const name = refusingLimit(result);
    if (name === null || this.watcher === null) return;

    const share = name === 'filesOfSenderMB' && sender !== null ? shareOfNewLine(state, sender) : null;
    const refusedAt = new Date(this.watcher.clock.wallTimeMs()).toISOString();
    const senderName = (sender === null ? null : state.accounts.get(sender)?.name) ?? null;
    const bot = sender !== null && state.hooks.has(sender) ? senderName : null;
    const refusal = { ...measureLimit(state, name, share), name, share, refusedAt, bot };

    // A limit of 0 turns a feature off on purpose.
    if (refusal.limit === 0) return;

    // Senders displace only each other, so that they cannot hide a limit of the whole chat.
    const others = this.#latest.filter((it) => it.refusal.name !== name || it.refusal.share !== share);
    const all = [...others, { refusal, atMs: this.watcher.clock.nowMs() }];
    const displaced = all.filter((it) => it.refusal.share !== null).at(-MAX_REMEMBERED_SHARES - 1);
    this.#latest = all.filter((it) => it !== displaced);

    this.watcher.onRefusal(refusal, senderName);
  }

  /** The refusals of the last day, unless their limit was raised or space was freed since. */
  unresolved(state: ChatState): readonly SpaceRefusal[] {
    const nowMs = this.watcher?.clock.nowMs() ?? 0;

    this.#latest = this.#latest.filter(({ refusal, atMs }) => {
      const { limit, percent } = measureLimit(state, refusal.name, refusal.share);
      const hasMoreSpace = limit > refusal.limit || percent < refusal.percent - TOLERANCE_PERCENT;
      return !hasMoreSpace && nowMs - atMs < DAY_MS;
    });
    return this.#latest.map(({ refusal }) => refusal);
  }
}
