/** The longest delay that a Node timer supports. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Delivers ticks, the Raft core's units of time, so that a stalled event loop cannot bunch them up. Timers
 * run before sockets are read. After a stall, an overdue tick would precede the heartbeats waiting in the
 * socket, and depose a healthy leader. So the timer only marks the tick as due, and it is delivered after one
 * more poll. At most one tick is pending.
 */
export class Ticker {
  readonly #tickMs: number;
  readonly #tick: () => void;
  readonly #nextMs: () => number | null;
  #timer: NodeJS.Timeout | null = null;
  /** The time that the timer was requested for, by `performance.now`, or null if there is no timer. */
  #requestedAtMs: number | null = null;
  /** When the timer is due to fire. */
  #firesAtMs = 0;
  #state: 'idle' | 'due' | 'stopped' = 'idle';
  #lateMs = 0;

  /**
   * `nextMs` returns when the next tick is needed, by `performance.now`, or null for every `tickMs`. Call
   * `look` when its result may have changed.
   */
  constructor(tickMs: number, tick: () => void, nextMs: () => number | null = () => null) {
    this.#tickMs = tickMs;
    this.#tick = tick;
    this.#nextMs = nextMs;
    this.#sleepUntil(nextMs() ?? performance.now() + tickMs);
  }

  /** How late the last tick's timer fired, in milliseconds, because the process was paused or busy. */
  get lateMs(): number {
    return this.#lateMs;
  }

  /** Resets the timer if the result of `nextMs` has changed. */
  look(): void {
    const nextMs = this.#nextMs();
    if (this.#state === 'idle' && nextMs !== null && nextMs !== this.#requestedAtMs) this.#sleepUntil(nextMs);
  }

  stop(): void {
    this.#state = 'stopped';
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #sleepUntil(atMs: number): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    const nowMs = performance.now();
    this.#requestedAtMs = atMs;
    this.#firesAtMs = Math.max(atMs, nowMs + 1);
    this.#timer = setTimeout(() => this.#onTimer(), Math.min(this.#firesAtMs - nowMs, MAX_TIMER_MS));
  }

  #onTimer(): void {
    this.#state = 'due';
    this.#lateMs = Math.max(0, performance.now() - this.#firesAtMs);
    this.#requestedAtMs = null;
    // After a pause there may be much to read, so allow a second poll.
    if (this.#lateMs < this.#tickMs) setImmediate(() => this.#deliver());
    else setImmediate(() => setImmediate(() => this.#deliver()));
  }

  #deliver(): void {
    if (this.#state !== 'due') return;
    this.#state = 'idle';
    // Postponing a timer still wakes the process. So with `nextMs`, the timer is set only after the tick,
    // when the length of the sleep is known.
    if (this.#nextMs() === null) this.#sleepUntil(performance.now() + this.#tickMs);
    this.#tick();
    this.look();
  }
}

/** How long `scheduleLater` waits for an input, at most. */
const MAX_DELAY_MS = 1;

/**
 * Schedules turns, in which a node processes its queued inputs. Any number of requests lead to one turn,
 * which runs after the inputs that are already waiting.
 */
export class Turns {
  readonly #turn: () => void;
  #immediate: NodeJS.Immediate | null = null;
  /** The turn that the last turn has scheduled, if any. */
  #continuation: NodeJS.Immediate | null = null;
  #delayTimer: NodeJS.Timeout | null = null;
  #state: 'running' | 'stopped' = 'running';

  constructor(turn: () => void) {
    this.#turn = turn;
  }

  readonly schedule = (): void => {
    if (this.#state === 'running') this.#immediate ??= setImmediate(() => this.#run());
  };

  /** Schedules a turn in a millisecond, unless another turn runs first. */
  readonly scheduleLater = (): void => {
    if (this.#state === 'running') this.#delayTimer ??= setTimeout(this.schedule, MAX_DELAY_MS);
  };

  /**
   * Runs the scheduled turn at once, if there is one. For callers that already run after the waiting inputs,
   * such as a tick. A turn that the last one has scheduled is not moved forward, because two long turns would
   * then run without I/O between them.
   */
  runNow(): void {
    if (this.#immediate !== null && this.#immediate !== this.#continuation) this.#run();
  }

  #run(): void {
    this.#cancelScheduled();
    this.#turn();
    this.#continuation = this.#immediate;
  }

  stop(): void {
    this.#state = 'stopped';
    this.#cancelScheduled();
  }

  #cancelScheduled(): void {
    if (this.#immediate !== null) clearImmediate(this.#immediate);
    if (this.#delayTimer !== null) clearTimeout(this.#delayTimer);
    this.#immediate = null;
    this.#delayTimer = null;
  }
}
