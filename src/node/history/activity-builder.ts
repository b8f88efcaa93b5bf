/*
 * Builds the index of Activity (a user's feed of mentions and thread replies) in the background. The index is
 * only in memory, so it is missing after a start and after a snapshot has replaced the state. It also falls
 * behind when many lines arrive and nobody asks for it, as in an import.
 *
 * The progress is in the index, and requests share it. So a build can be dropped at any pause, and a later
 * one continues from there. The builder has no timer. While the index is current, a poll only compares
 * numbers.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';

const SECOND_MS = 1_000;
/** A node that stores more lines than this in a second is busy, and builds only for a client that waits. */
const BUSY_LINES_PER_SECOND = 200;
/** A node still counts as busy for this long, so that a pause between two bursts starts no build. */
const BUSY_FOR_MS = 1_000;
/** A client counts as waiting for this long after its request. The web page asks again sooner. */
const DEMAND_LASTS_MS = 2_000;
/** A turn of the event loop is used for at most this long, and for at most this many of the index's steps. */
const TURN_MS = 2;
export const STEPS_PER_TURN = 4;

export interface ActivityBuilderParts {
  /** The views of the current state. They are another object after a snapshot has replaced the state. */
  readonly views: () => ConversationViews;
  /** Whether the node has applied the log up to its own start. */
  readonly hasCaughtUp: () => boolean;
  readonly nowMs: () => number;
  /** Runs the function in a later turn of the event loop. */
  readonly nextTurn: (run: () => void) => void;
  /** Gets what a build has thrown, such as a failed read of the history file. The builder has stopped. */
  readonly onError: (error: unknown) => void;
}

/** A build in progress, and the state that it reads. */
interface Build {
  readonly views: ConversationViews;
  readonly steps: Pausing<unknown>;
}

/** What the previous poll saw. */
interface Sample {
  /** Weak, so that a state which a snapshot has replaced can be freed. */
  readonly views: WeakRef<ConversationViews>;
  /** The ID of the newest line. */
  readonly last: number;
  readonly atMs: number;
}

/** Decides when the index is built, and runs the build in short turns. */
export class ActivityBuilder {
  readonly #parts: ActivityBuilderParts;
  #build: Build | null = null;
  /** Null until the node has caught up, because replaying the log is no load from clients. */
  #sample: Sample | null = null;
  #busyUntilMs = -Infinity;
  #demandedUntilMs = -Infinity;
  #isStopped = false;

  constructor(parts: ActivityBuilderParts) {
    this.#parts = parts;
  }

  /** Starts or drops a build. Call this about ten times a second. */
  poll(): void {
    if (this.#isStopped) return;
    const views = this.#parts.views();

    const nowMs = this.#parts.nowMs();
    if (views.takeActivityDemand()) this.#demandedUntilMs = nowMs + DEMAND_LASTS_MS;
    if (this.#sample !== null || this.#parts.hasCaughtUp()) this.#measureLoad(views, nowMs);

    // Messages and the log come first, unless a client waits for the index.
    const hasSpareTime = this.#sample !== null && nowMs >= this.#busyUntilMs;
    if (!hasSpareTime && nowMs >= this.#demandedUntilMs) {
      this.#build = null;
      return;
    }

    // Start a build, unless one is running on this state, or the index lacks no lines.
    if (this.#build?.views === views || views.activityBacklog === 0) return;
    this.#build = { views, steps: views.indexActivity() };
    this.#continueLater(this.#build);
  }

  /** Ends the build for good. The state is not used again. */
  stop(): void {
    this.#isStopped = true;
    this.#build = null;
  }

  /** Marks the node as busy if many lines have arrived since the last poll, other than in a snapshot. */
  #measureLoad(views: ConversationViews, nowMs: number): void {
    const before = this.#sample;
    this.#sample = { views: new WeakRef(views), last: views.last, atMs: nowMs };
    if (before?.views.deref() !== views) return;

    const maxLines = (BUSY_LINES_PER_SECOND * (nowMs - before.atMs)) / SECOND_MS;
    if (views.last - before.last > maxLines) this.#busyUntilMs = nowMs + BUSY_FOR_MS;
  }

  #continueLater(build: Build): void {
    this.#parts.nextTurn(() => {
      try {
        if (this.#build === build) this.#runTurn(build);
      } catch (error) {
        this.stop();
        this.#parts.onError(error);
      }
    });
  }

  /** Runs the build until it ends, waits for the disk, or has used up its turn. */
  #runTurn(build: Build): void {
    const { views, nowMs } = this.#parts;
    if (views() !== build.views) {
      this.#build = null;
      return;
    }

    const endsAtMs = nowMs() + TURN_MS;
    for (let count = 0; count < STEPS_PER_TURN && nowMs() < endsAtMs; count += 1) {
      const step = build.steps.next();
      if (step.done === true) {
        this.#build = null;
        return;
      }

      // A step that needs the disk yields its reads. The build continues when they are done.
      if (step.value?.isDone === false) return step.value.whenDone(() => this.#continueLater(build));
    }
    this.#continueLater(build);
  }
}
