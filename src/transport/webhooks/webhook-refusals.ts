/*
 * Makes it known that a webhook's post was refused for its destination. Many senders ignore the response, so
 * an alert could otherwise vanish unnoticed. The webhook's own room gets a notice. The node's log and
 * `conclave doctor` report the refusal too, even if no room can take the notice.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { runView } from '../../base/run-view.ts';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import { REFUSAL_NOTICE } from '../../chat/views/refusal-notices.ts';
import { outcomeWithin } from '../callback-timeouts.ts';
import { CATCH_UP_TIMEOUT_MS } from '../http/timeouts.ts';
import { pendingIdOf } from '../pipe/secret-hashes.ts';
import type { HookSource, Sender } from './webhook-senders.ts';

/** A webhook that had a post refused within the last day. */
export interface RefusedWebhook {
  readonly bot: string;
  /** Its first room, without the `#`. */
  readonly room: string;
  readonly agoMs: number;
}

/** What this node remembers of one webhook. The times are 0 for never. */
interface Refusals {
  refusedMs: number;
  loggedMs: number;
  noticeMs: number;
  isAnnouncing: boolean;
}

/**
 * The chat drops a post that repeats a recent ID, so several nodes that announce at once cause one notice.
 * The empty string stands in for a webhook's key. No real key is empty, so no sender can use this ID.
 */
const NOTICE_ID = pendingIdOf('', 'refusal');
const NOTICE_TIMEOUT_MS = 3_000;
/** The retries outlast an election, and the rate limit of a webhook in a burst of alerts. */
const MAX_RETRIES = 30;
const RETRY_DELAY_MS = 1_000;

export class HookRefusals {
  readonly #source: HookSource;
  readonly #byBot = new Map<AccountIndex, Refusals>();
  /** Resolves once the running scan and the queued one have ended. */
  #scansEnded: Promise<unknown> = Promise.resolve();
  /** The scan that waits for the running one. Null once it has begun. */
  #queuedScan: Promise<readonly RefusedWebhook[]> | null = null;

  constructor(source: HookSource) {
    this.#source = source;
  }

  /** Records a refusal. If a notice is due, it awaits the first attempt, and leaves retries running. */
  async report({ key, bot }: Sender): Promise<void> {
    const refusals = this.#refusalsOf(bot.index);
    refusals.refusedMs = this.#source.wallTimeMs();

    // The warning does not quote the channel, which a broken script may fill with any text.
    if (!this.#isWithin(HOUR_MS, refusals.loggedMs)) {
      refusals.loggedMs = refusals.refusedMs;
      this.#source.warn?.(
        'webhook-refused',
        `refused a post of ${bot.name} for a room or a person that its webhook cannot post to. Correct the sender's channel, or add that room to the webhook`,
      );
    }

    if (refusals.isAnnouncing || this.#isWithin(HOUR_MS, refusals.noticeMs)) return;
    await new Promise<void>((resolve) => void this.#announce(key, refusals, resolve));
  }

  /**
   * Lists what this node has refused, and what the notices show of other nodes and earlier runs. Scans run
   * one at a time, because several would add up within one turn. Calls during a scan share the next one.
   */
  list(): Promise<readonly RefusedWebhook[]> {
    this.#queuedScan ??= this.#scansEnded.then(() => {
      this.#queuedScan = null;
      return this.#scan();
    });
    this.#scansEnded = this.#queuedScan.catch(() => undefined);
    return this.#queuedScan;
  }

  async #scan(): Promise<readonly RefusedWebhook[]> {
    const found: RefusedWebhook[] = [];
    for (const key of this.#source.views().hookKeys) {
      await nextTurn();
      const hook = this.#source.views().hook(key);
      if (hook === null) continue;

      const nowMs = this.#source.wallTimeMs();
      const room = hook.ownRooms()[0]?.name ?? '';
      const noticeMs = await runView(hook.posts.lastRefusalNotice(nowMs - DAY_MS));
      const atMs = Math.max(noticeMs, this.#byBot.get(hook.bot.index)?.refusedMs ?? 0);
      if (this.#isWithin(DAY_MS, atMs))
        found.push({ bot: hook.bot.name, room, agoMs: Math.max(0, nowMs - atMs) });
    }
    return found;
  }

  /** Finds or creates a bot's record. Creating one drops those of deleted webhooks, which bounds the map. */
  #refusalsOf(bot: AccountIndex): Refusals {
    const known = this.#byBot.get(bot);
    if (known !== undefined) return known;

    const views = this.#source.views();
    const bots = new Set(views.hookKeys.map((key) => views.hook(key)?.bot.index));
    for (const other of this.#byBot.keys()) if (!bots.has(other)) this.#byBot.delete(other);

    const refusals = { refusedMs: 0, loggedMs: 0, noticeMs: 0, isAnnouncing: false };
    this.#byBot.set(bot, refusals);
    return refusals;
  }

  /** Posts the notice, with retries. If all fail, the webhook's next refusal starts again. */
  async #announce(key: string, refusals: Refusals, onAttempt: () => void): Promise<void> {
    refusals.isAnnouncing = true;
    try {
      for (let retries = 0; retries <= MAX_RETRIES; retries += 1) {
        if ((await this.#postNotice(key, refusals)) === 'over') return;
        onAttempt();
        await sleep(RETRY_DELAY_MS, undefined, { ref: false });
      }
    } catch (error) {
      this.#source.warn?.('webhook-refused', `no notice: ${String(error)}`);
    } finally {
      refusals.isAnnouncing = false;
      onAttempt();
    }
  }

  /** `over` means that the room has a notice, or that no retry would get one there. */
  async #postNotice(key: string, refusals: Refusals): Promise<'over' | 'retry'> {
    // Another node may have posted the notice, or this one before a restart.
    if (!(await this.#source.isCurrentWithin(CATCH_UP_TIMEOUT_MS))) return 'retry';
    const hook = this.#source.views().hook(key);
    if (hook === null) return 'over';
    refusals.noticeMs = await runView(hook.posts.lastRefusalNotice(this.#source.wallTimeMs() - HOUR_MS));
    if (this.#isWithin(HOUR_MS, refusals.noticeMs)) return 'over';

    const room = hook.ownRooms().find(({ isArchived }) => !isArchived);
    if (room === undefined) return 'over';

    const notice = { key, roomIndex: room.index, text: REFUSAL_NOTICE, pendingId: NOTICE_ID };
    const [outcome, result] = await outcomeWithin(NOTICE_TIMEOUT_MS, (done) =>
      this.#source.nodeCommands.submit({ kind: 'post', ...notice }, done),
    );
    if (result?.kind === 'done') refusals.noticeMs = this.#source.wallTimeMs();

    const isBusy = result?.kind === 'refused' && result.why === 'hook-busy';
    return outcome !== 'done' || isBusy ? 'retry' : 'over';
  }

  /** A time far ahead comes from a wrong clock, and must not silence the notices until then. */
  #isWithin(periodMs: number, atMs: number): boolean {
    return atMs > 0 && Math.abs(this.#source.wallTimeMs() - atMs) < periodMs;
  }
}
