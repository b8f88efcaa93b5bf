/*
 * Submits the commands of a webhook's post or edit within the rate limits, and turns every failure into a
 * `HookError` with what was posted. Before version 8 of the rules, each part of a long post is a command
 * of its own, so a post can fail halfway.
 */

import { REPEATED } from '../../chat/commands/webhooks/post.ts';
import type { Done } from '../../chat/state/result.ts';
import { MAX_BURST } from '../../chat/state/settings-and-hooks.ts';
import { outcomeWithin } from '../callback-timeouts.ts';
import type { ExternalCommand, TaskDone } from '../pipe/submissions.ts';
import type { CreatorLimits, PostSize } from './creator-limits.ts';
import { HookError, refusalError, unreachable } from './webhook-errors.ts';
import type { HookSenders, HookSource, Sender } from './webhook-senders.ts';
import { markSubmitted } from '../http/route-exceptions.ts';

/** A command, with the size of each part that it stores. */
export interface PostCommand {
  readonly body: Extract<ExternalCommand, { readonly kind: 'post' | 'edit-post' }>;
  readonly sizes: readonly PostSize[];
}

/**
 * What became of a command. `result` is undefined if this node did not see it. `isLogged` is set if the
 * command entered the replicated log, and the chat refused it there.
 */
type Fate =
  | { readonly kind: 'stored'; readonly result: Done | undefined }
  | { readonly kind: 'failed'; readonly error: HookError; readonly isLogged: boolean }
  | { readonly kind: 'in-doubt' };

/** The log had accepted the command, but dropped it with all later ones. It will never run. */
const DROPPED = 'dropped';

/**
 * The time for all commands of a post together. It is shorter than Alertmanager's timeout. Gitea gives up
 * after 5 s and never retries, but its message is still posted.
 */
const POST_TIMEOUT_MS = 6_000;

/** The one refusal for every message that a code may not edit, whether or not it exists. */
export const noSuchPost = (): HookError =>
  new HookError(
    'no-post',
    'Nothing was changed: this code has no such post. Send the ID from the response to one of its posts, or post a new message.',
  );

export class PostSubmitter {
  readonly #source: HookSource;
  readonly #senders: HookSenders;
  readonly #creators: CreatorLimits;
  /** By webhook, the parts that wait for their outcome here. The state's rate limit lacks them so far. */
  readonly #waitingParts = new Map<string, number>();

  constructor(source: HookSource, senders: HookSenders, creators: CreatorLimits) {
    this.#source = source;
    this.#senders = senders;
    this.#creators = creators;
  }

  /**
   * Resolves with the first command's result, once a majority has all commands on disk.
   * @param isLikelyRepeat skips this node's rate limits, because a repeated post needs no space in them.
   */
  async submit(
    sender: Sender,
    commands: readonly PostCommand[],
    isLikelyRepeat = false,
  ): Promise<Done | undefined> {
    const sizes = commands.flatMap((it) => it.sizes);
    if (!isLikelyRepeat) this.#checkRateLimit(sender, sizes.length);

    // The creator's limits admit or refuse the post as a whole, so only its first part is checked.
    const refunds = sizes.map((size, at) =>
      at === 0 && !isLikelyRepeat
        ? this.#creators.charge(sender, size)
        : this.#creators.chargeUnchecked(sender, size),
    );

    this.#countWaiting(sender, sizes.length);
    const fates = await this.#run(sender, commands).finally(() => this.#countWaiting(sender, -sizes.length));

    // A post that is in doubt may have been stored, so one part of it stays charged. With more, the retries
    // of one webhook during an outage would use up its creator's limits.
    const storedCount = commands.filter((_, at) => isNewlyStored(fates[at])).flatMap((it) => it.sizes).length;
    const chargedCount = storedCount + (fates.some(({ kind }) => kind === 'in-doubt') ? 1 : 0);
    for (const refund of refunds.slice(chargedCount)) refund();

    // A part that the chat refuses, or has already, counts against no limit on posts, but every node has
    // written it to its log. So it counts as a request. The first one is the request itself.
    const wastedCount = commands.filter((_, at) => isWasted(fates[at])).flatMap((it) => it.sizes).length;
    if (wastedCount > 1) this.#senders.countRequests(sender, wastedCount - 1);

    const [first] = fates;
    if (first?.kind === 'stored' && fates.every(({ kind }) => kind === 'stored')) return first.result;
    throw errorFor(fates, commands.length);
  }

  /**
   * Refuses a long post that the webhook's rate limit would refuse, or would admit only in part. A short one
   * is left to the rule, which knows the time exactly.
   */
  #checkRateLimit(sender: Sender, partCount: number): void {
    if (partCount === 1) return;

    const waitingCount = this.#waitingParts.get(sender.key) ?? 0;
    const { posts } = this.#senders.current(sender);
    if (posts.admits(waitingCount + partCount, this.#source.wallTimeMs())) return;
    throw new HookError(
      'rate-limited',
      `Nothing was posted: this text needs ${partCount} messages, and a webhook may post ${MAX_BURST} at once, and then one a second. Wait ${partCount} seconds.`,
    );
  }

  #countWaiting({ key }: Sender, change: number): void {
    const count = (this.#waitingParts.get(key) ?? 0) + change;
    if (count === 0) this.#waitingParts.delete(key);
    else this.#waitingParts.set(key, count);
  }

  /** Submits the commands in rounds, until one fails. Returns the fates of those that it tried, in order. */
  async #run(sender: Sender, commands: readonly PostCommand[]): Promise<readonly Fate[]> {
    const deadlineMs = performance.now() + POST_TIMEOUT_MS;
    const fates: Fate[] = [];
    while (fates.length < commands.length && fates.every(({ kind }) => kind === 'stored')) {
      const timeoutMs = Math.max(0, deadlineMs - performance.now());
      const round = await Promise.all(this.#startRound(sender, commands.slice(fates.length), timeoutMs));

      // A node that returns from a cut can pass a health check just before it learns that the cluster has
      // ended its incarnation. It then drops its commands, so the next round submits them again.
      fates.push(...round.filter((fate) => fate !== DROPPED));
    }
    return fates;
  }

  /**
   * Submits as many of the commands as it can, and at least one. They enter the node's queue together, which
   * keeps their order, and lets no other command of this node come between them.
   */
  #startRound(
    sender: Sender,
    commands: readonly PostCommand[],
    timeoutMs: number,
  ): readonly Promise<Fate | typeof DROPPED>[] {
    const fates: Promise<Fate | typeof DROPPED>[] = [];
    for (const { body } of commands) {
      // `submit` runs synchronously, and can fail in two ways before it returns. The promise `answer` reports
      // both, but too late to hold back the next command. So each has a flag:
      // - A full queue calls back at once with `refused`.
      // - An exception skips the line that clears `hasThrown`.
      let isRefusedAtOnce = false;
      let hasThrown = true;
      const answer = outcomeWithin(timeoutMs, (done) => {
        this.#source.nodeCommands.submit(body, (outcome, result) => {
          isRefusedAtOnce = outcome === 'refused';
          done(outcome, result);
        });
        markSubmitted(sender.request);
        hasThrown = false;
      });

      // If earlier commands of this round have filled the queue, the next round tries this one again.
      if (isRefusedAtOnce && fates.length > 0) break;
      const isAccepted = !isRefusedAtOnce;
      fates.push(answer.then((it) => (isAccepted && it[0] === 'refused' ? DROPPED : fateOf(body, it))));

      // The chat may refuse the files and accept the later parts, so these wait for the next round.
      const hasFiles = body.kind === 'post' && body.parts !== undefined;
      if (isRefusedAtOnce || hasThrown || hasFiles) break;
    }
    return fates;
  }
}

/** The outcome shows whether the cluster ran the command, and the result whether the chat accepted it. */
function fateOf({ kind }: PostCommand['body'], [outcome, result]: Parameters<TaskDone>): Fate {
  if (outcome === 'refused') return { kind: 'failed', error: unreachable(), isLogged: false };
  if (outcome === 'in-doubt') return { kind: 'in-doubt' };
  if (result === undefined || result.kind === 'done') return { kind: 'stored', result };

  const isPostGone = kind === 'edit-post' && result.kind === 'refused' && result.why === 'no-message';
  return { kind: 'failed', error: isPostGone ? noSuchPost() : refusalError(result), isLogged: true };
}

const isNewlyStored = (fate: Fate | undefined): boolean =>
  fate?.kind === 'stored' && fate.result?.action !== REPEATED;

/** Whether the command is in the log, but has stored nothing. */
function isWasted(fate: Fate | undefined): boolean {
  if (fate?.kind === 'failed') return fate.isLogged;

  // A repeated post counts as `stored`, although it adds nothing.
  return fate?.kind === 'stored' && !isNewlyStored(fate);
}

/** The error for a post of `commandCount` commands, of which at least one was not stored for certain. */
function errorFor(fates: readonly Fate[], commandCount: number): HookError {
  const storedCount = fates.filter(({ kind }) => kind === 'stored').length;
  const stored = `${storedCount} of this post's ${commandCount} parts ${storedCount === 1 ? 'was' : 'were'} posted`;

  const failure = fates.find((it) => it.kind === 'failed');
  if (failure === undefined || fates.some(({ kind }) => kind === 'in-doubt')) {
    const text =
      storedCount === 0
        ? 'It is not known whether this was posted.'
        : `At least ${stored}, and perhaps more.`;
    return new HookError('unavailable', text);
  }

  // The error keeps its status and its reason.
  const { error } = failure;
  if (storedCount > 0) error.message = error.message.replace('Nothing was posted', `Only ${stored}`);
  return error;
}
