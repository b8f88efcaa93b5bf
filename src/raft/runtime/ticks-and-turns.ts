/*
 * Drives a Raft node from Node's event loop. `Ticker` delivers *ticks*, the node's units of time. `Turns`
 * schedules *turns*, in which the node processes its queued inputs.
 */

/** The longest delay that a Node timer supports. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Delivers ticks so that a stalled event loop cannot bunch them up. Node runs timers before it reads sockets.
 * After a stall, an overdue tick would precede the heartbeats waiting in the socket, and depose a healthy
 * leader. So the timer only marks the tick as due, and `setImmediate` delivers it once the sockets have been
 * read. At most one tick is pending.
 */
export class Ticker {
  readonly #tickMs: number;
  readonly #tick: () => void;
  readonly #nextMs: () => number | null;
  #timer: NodeJS.Timeout | null = null;
  /** The time that the timer was requested for, by `performance.now`, or null if there is no timer. */
  #requestedAtMs: number | null = null;
  /** When the timer is due to fire. It is the requested time, but at least 1 ms after the timer was set. */
  #firesAtMs = 0;
  /** `due` lasts from the moment that the timer fires until the tick is delivered. */
  #state: 'idle' | 'due' | 'stopped' = 'idle';
  #lateMs = 0;

  /**
   * `nextMs` returns when the next tick is needed, by `performance.now`, or null to tick every `tickMs`. Call
   * `look` to reschedule when its result may have changed.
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

    // After a pause there may be much to read, so let the event loop read the sockets twice.
    if (this.#lateMs < this.#tickMs) setImmediate(() => this.#deliver());
    else setImmediate(() => setImmediate(() => this.#deliver()));
  }

  #deliver(): void {
    if (this.#state !== 'due') return;
    this.#state = 'idle';

    // With a fixed interval (`nextMs` returns null), the next timer can be set now. Otherwise the tick may
    // change when the next one is needed, so `look` sets the timer afterwards. Setting it now and postponing
    // it then would wake the process for nothing.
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
  #scheduledTurn: NodeJS.Immediate | null = null;
  /**
   * The follow-up turn that the last turn requested while it ran, or null. `runNow` compares it with
   * `#scheduledTurn`, to tell such a turn from one that an input has requested.
   */
  #continuation: NodeJS.Immediate | null = null;
  #delayTimer: NodeJS.Timeout | null = null;
  #state: 'running' | 'stopped' = 'running';

  constructor(turn: () => void) {
    this.#turn = turn;
  }

  readonly schedule = (): void => {
    if (this.#state === 'running') this.#scheduledTurn ??= setImmediate(() => this.#run());
  };

  /** Schedules a turn in a millisecond, unless another turn runs first. */
  readonly scheduleLater = (): void => {
    if (this.#state === 'running') this.#delayTimer ??= setTimeout(this.schedule, MAX_DELAY_MS);
  };

  /**
   * Runs the scheduled turn at once, if there is one. It is for callers that run after the waiting inputs
   * were read anyway, such as a tick. A follow-up turn, which the last turn requested itself, is left to run
   * later. Otherwise two long turns would run without any I/O between them.
   */
  runNow(): void {
    if (this.#scheduledTurn !== null && this.#scheduledTurn !== this.#continuation) this.#run();
  }

  #run(): void {
    this.#cancelScheduled();
    this.#turn();
    this.#continuation = this.#scheduledTurn;
  }

  stop(): void {
    this.#state = 'stopped';
    this.#cancelScheduled();
  }

  #cancelScheduled(): void {
    if (this.#scheduledTurn !== null) clearImmediate(this.#scheduledTurn);
    if (this.#delayTimer !== null) clearTimeout(this.#delayTimer);
    this.#scheduledTurn = null;
    this.#delayTimer = null;
  }
}
