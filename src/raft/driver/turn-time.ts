/**
 * The time budget of a turn (one pass of a replica over its queued inputs) in milliseconds, so that
 * heartbeats and sockets are not starved. A limit in bytes is not enough, because a freshly started process
 * may need ten times as long for the same bytes.
 */
const TURN_MS = 8;
/** The part of `TURN_MS` for processing inputs. The rest is for the work that they cause. */
const INPUT_MS = 4;
/**
 * The minimum for each later part of a turn. Without it, a process that competes for a CPU could take in more
 * than it applies.
 */
const MIN_PART_MS = 2;

/**
 * The time budget that the parts of a turn share. Each part does some work before it checks the budget, so
 * all of them make progress.
 */
export class TurnTime {
  readonly #nowMs: () => number;
  #beganMs = 0;
  #deadlineMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Starts a turn with the budget for its inputs, and returns the start time. */
  begin(): number {
    this.#beganMs = this.#nowMs();
    this.#deadlineMs = this.#beganMs + INPUT_MS;
    return this.#beganMs;
  }

  /** Starts the next part of the turn. */
  nextPart(): void {
    this.#deadlineMs = Math.max(this.#beganMs + TURN_MS, this.#nowMs() + MIN_PART_MS);
  }

  /** Whether the current part has time left. */
  get hasTimeLeft(): boolean {
    return this.#nowMs() < this.#deadlineMs;
  }
}
