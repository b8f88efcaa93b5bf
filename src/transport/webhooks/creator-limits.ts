/*
 * Limits how fast all webhooks of one user can post through this node. Usage is kept by creator, so deleting
 * a webhook resets nothing. Operators' webhooks are exempt.
 *
 * Before version 8 of the rules, each webhook has a share of history and files to itself, so a user with many
 * webhooks could displace everybody's data. These limits slow that down. From version 8 on, the rules bound
 * the total, and files need no limit here. The other limits still bound the load on the cluster.
 */

import { BoundedCache } from '../../base/caches.ts';
import { DAY_MS, MIB } from '../../base/units.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import { MAX_BURST } from '../../chat/state/settings-and-hooks.ts';
import { MAX_PART_BYTES } from '../../chat/text/split-text.ts';
import type { HookView } from '../../chat/views/hook-view.ts';
import { TokenBucket, type RateLimit } from '../rate-limits.ts';
import { HookError } from './webhook-errors.ts';

/*
 * A webhook can post `MAX_BURST` messages at once, and then one a second. A creator gets at least twice that,
 * so one busy webhook keeps its rate, and does not silence the others.
 */
const POSTS: RateLimit = { atOnce: 4 * MAX_BURST, perSecond: 2 };
const TEXT_BYTES: RateLimit = { atOnce: 2 * MAX_BURST * MAX_PART_BYTES, perSecond: 2 * MAX_PART_BYTES };

/** In this period, a creator's webhooks can add as many bytes of files as one account can keep. */
const FILE_PERIOD_MS = DAY_MS;
/** The most webhooks of one creator that can post files in one period. It bounds the size of `Usage`. */
const MAX_BOTS = 1_000;
/** The usage of about 5,000 creators, at 800 bytes each. The least recently active one is dropped. */
const MAX_CACHE_BYTES = 4 * MIB;

/**
 * Each webhook posts as an account of its own, its `bot`. `creator` is null if an operator created it.
 * `hasCreatorShares` is true from version 8 on, so its files count as 0 bytes here.
 */
type Webhook = Pick<HookView, 'bot' | 'creator' | 'hasCreatorShares'>;

/** The size of a post, or of one part of a long post. Each part counts like a post. */
export interface PostSize {
  readonly textBytes: number;
  readonly fileBytes: number;
}

/** What one creator's webhooks have posted. */
interface Usage {
  readonly posts: TokenBucket;
  readonly textBytes: TokenBucket;
  /** The bytes of files in the present period, also of deleted bots. Null before the first file. */
  files: { readonly untilMs: number; readonly bytesByBot: Map<AccountIndex, number> } | null;
}

export class CreatorLimits {
  readonly #fileQuota: () => number;
  readonly #nowMs: () => number;
  readonly #usage = new BoundedCache<AccountIndex, Usage>(
    "limits of webhooks' creators",
    MAX_CACHE_BYTES,
    ({ files }) => 800 + 80 * (files?.bytesByBot.size ?? 0),
  );

  /** @param fileQuota returns how many bytes of files one account can keep (the limit `filesOfSenderMB`). */
  constructor(fileQuota: () => number, nowMs: () => number = () => performance.now()) {
    this.#fileQuota = fileQuota;
    this.#nowMs = nowMs;
  }

  /**
   * Refuses an upload that could not be posted now, and would only take space.
   * @param bytes 0 if the size is unknown. It then counts as one byte, so that the limit for files is
   * checked.
   * @throws {HookError}
   */
  checkUpload({ bot, creator, hasCreatorShares }: Webhook, bytes: number): void {
    const fileBytes = hasCreatorShares ? 0 : Math.max(bytes, 1);
    if (creator !== null) this.#check(this.#usageOf(creator), bot.index, fileBytes);
  }

  /**
   * Counts a post before it is submitted, so that concurrent posts cannot pass the limits together. Returns a
   * function that takes it back, for a post that the chat refuses.
   * @throws {HookError}
   */
  charge(webhook: Webhook, size: PostSize): () => void {
    const { bot, creator, hasCreatorShares } = webhook;
    if (creator !== null)
      this.#check(this.#usageOf(creator), bot.index, hasCreatorShares ? 0 : size.fileBytes);
    return this.chargeUnchecked(webhook, size);
  }

  /** Like `charge`, but refuses nothing. Later posts wait until what exceeds a limit is made up for. */
  chargeUnchecked({ bot, creator, hasCreatorShares }: Webhook, size: PostSize): () => void {
    if (creator === null) return () => undefined;
    const fileBytes = hasCreatorShares ? 0 : size.fileBytes;
    const usage = this.#usageOf(creator);

    // The first file begins a period. A refund goes to this period, even if another has begun by then.
    if (fileBytes > 0) usage.files ??= { untilMs: this.#nowMs() + FILE_PERIOD_MS, bytesByBot: new Map() };
    const bytesByBot = usage.files?.bytesByBot;

    // The URLs of files can make a post longer than the longest text. A post is charged at most the bytes
    // that the bucket regains in a second, so that one webhook can still post once a second.
    const countedTextBytes = Math.min(size.textBytes, TEXT_BYTES.perSecond);

    /** Charges the post with 1, and refunds it with -1. */
    const count = (sign: 1 | -1): void => {
      usage.posts.take(sign);
      usage.textBytes.take(sign * countedTextBytes);

      const botBytes = (bytesByBot?.get(bot.index) ?? 0) + sign * fileBytes;
      if (botBytes > 0) bytesByBot?.set(bot.index, botBytes);
      else bytesByBot?.delete(bot.index);
    };

    count(1);
    this.#usage.set(creator, usage);
    return () => count(-1);
  }

  /** The creator's usage so far. Files are forgotten when their period has ended. */
  #usageOf(creator: AccountIndex): Usage {
    const nowMs = this.#nowMs();
    const usage = this.#usage.get(creator) ?? {
      posts: new TokenBucket(POSTS, nowMs),
      textBytes: new TokenBucket(TEXT_BYTES, nowMs),
      files: null,
    };
    if (usage.files !== null && nowMs >= usage.files.untilMs) usage.files = null;
    return usage;
  }

  #check(usage: Usage, bot: AccountIndex, fileBytes: number): void {
    const nowMs = this.#nowMs();
    if (usage.posts.isEmpty(nowMs) || usage.textBytes.isEmpty(nowMs))
      throw new HookError(
        'rate-limited',
        "Nothing was posted: this webhook and its creator's others are posting too fast. Wait a moment.",
      );

    if (fileBytes > 0 && !this.#hasSpaceForFiles(usage, bot, fileBytes))
      throw new HookError(
        'rate-limited',
        "Nothing was posted: this webhook and its creator's others have reached their daily limit for files. Wait up to a day, or ask an operator to create the webhook.",
      );
  }

  /**
   * Whether the files of all the creator's bots, with `fileBytes` more for `bot`, fit one account's quota.
   */
  #hasSpaceForFiles({ files }: Usage, bot: AccountIndex, fileBytes: number): boolean {
    const quota = this.#fileQuota();

    // A bot's bytes are counted within two bounds. The upper one is the quota, because beyond that a bot
    // displaces only its own files. So one bot alone always has space. The lower one is the quota divided by
    // `MAX_BOTS`, so that no more bots than that fit.
    const counted = (bytes: number): number => Math.min(Math.max(bytes, quota / MAX_BOTS), quota);

    let total = counted((files?.bytesByBot.get(bot) ?? 0) + fileBytes);
    for (const [other, bytes] of files?.bytesByBot ?? []) if (other !== bot) total += counted(bytes);
    return total <= quota;
  }
}
