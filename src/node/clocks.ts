import type { Logger } from 'pino';
import type { NodeId } from '../base/ordered-log.ts';

/** A node's wall clock, and a clock that is never set. Both in milliseconds. */
interface OwnClocks {
  wallMs(): number;
  monotonicMs(): number;
}

/** A clock that is wrong, by so many milliseconds; ahead if it is more than 0. */
interface ClockError {
  readonly node: NodeId;
  readonly aheadMs: number;
}

/** What a clock said on its way here is late by the time that it took: of so many words the least late one counts. */
const WORDS = 8;
/** Clocks that are kept right by the network differ by much less, and a slow machine hears late. */
const WRONG_FROM_MS = 2_000;
/** Dates stand still rather than fall, but for no longer than that: then they were wrong before. */
const MAY_STAND_MS = 600_000;
/** For so long what the clocks say together is not worked out anew: it is asked for with each message. */
const KEPT_MS = 50;
/** No clock is right that says less. */
const EARLIEST_MS = Date.UTC(2026, 0, 1);

/**
 * The time that messages are dated with: that of the middle one of all clocks of the cluster, so that a single wrong clock misdates nothing.
 * Every clock is kept as its distance from the monotonic one of this process, and goes on counting when its node is gone.
 */
export class CommonClock {
  readonly #self: NodeId;
  readonly #own: OwnClocks;
  /** When the message was sent that was applied last here; 0 if none was. */
  readonly #lastSentMs: () => number;
  readonly #heard = new Map<NodeId, readonly number[]>();
  #latestMs = 0;
  /** The common time as a distance from the monotonic clock, and when it was worked out. */
  #common = { distance: 0, atMs: -Infinity };

  constructor(self: NodeId, own: OwnClocks, lastSentMs: () => number) {
    this.#self = self;
    this.#own = own;
    this.#lastSentMs = lastSentMs;
  }

  /** Another node has said what its clock says. With a greeting it may have been set since the last time. */
  heard(node: NodeId, wallMs: number, by: 'greeting' | 'receipt'): void {
    const before = by === 'greeting' ? [] : (this.#heard.get(node) ?? []);
    this.#heard.set(node, [...before, wallMs - this.#own.monotonicMs()].slice(-WORDS));
    this.#common.atMs = -Infinity;
  }

  /** Does not fall, nor is it earlier than the last message that this node knows, unless that was dated by a clock that was far wrong. */
  nowMs(): number {
    const now = Math.floor(this.#own.monotonicMs() + this.#distance());
    const floor = Math.max(this.#latestMs, this.#lastSentMs());
    this.#latestMs = floor - now > MAY_STAND_MS ? now : Math.max(floor, now);
    return this.#latestMs;
  }

  /** How many clocks are known, this node's own included. */
  get known(): number {
    return this.#heard.size + 1;
  }

  /** Whose clocks are wrong. If there are only two and they differ, there is no telling which. */
  get errors(): readonly ClockError[] {
    const common = this.#distance();
    return [...this.#distances()]
      .map(([node, distance]) => ({ node, aheadMs: Math.round(distance - common) }))
      .filter(({ aheadMs }) => Math.abs(aheadMs) > WRONG_FROM_MS);
  }

  #distance(): number {
    const nowMs = this.#own.monotonicMs();
    if (nowMs - this.#common.atMs > KEPT_MS) this.#common = { distance: this.#middle(nowMs), atMs: nowMs };
    return this.#common.distance;
  }

  #middle(nowMs: number): number {
    const distances = [...this.#distances().values()].toSorted((a, b) => a - b);
    const [lower = 0, upper = lower] = distances.slice(Math.ceil(distances.length / 2) - 1);
    // Of two in the middle the earlier one, unless it says that the last message has not been sent yet.
    const isEven = distances.length % 2 === 0;
    const isBehind = nowMs + lower < Math.max(EARLIEST_MS, this.#lastSentMs() - WRONG_FROM_MS);
    return isEven && isBehind ? upper : lower;
  }

  #distances(): ReadonlyMap<NodeId, number> {
    const others = [...this.#heard].map(([node, words]) => [node, Math.max(...words)] as const);
    return new Map([[this.#self, this.#own.wallMs() - this.#own.monotonicMs()], ...others]);
  }
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

/** `400 days`, `3 hours`: in the largest unit of which there are two. */
export function durationText(ms: number): string {
  const [unit, size] = UNITS.find(([, length]) => ms >= 2 * length) ?? UNITS[3];
  const count = Math.round(ms / size);
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}

/** What to do about wrong clocks, a sentence each. `known`: of how many nodes the clocks are known, this one included. Pure. */
export function clockTexts(errors: readonly ClockError[], known: number): readonly string[] {
  return errors.map(({ node, aheadMs }) => {
    const by = `${durationText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    return known > 2
      ? `the clock of ${node} is ${by}. Correct it. Messages are timestamped by the other nodes' clocks`
      : `the clock of ${node} is ${by}${aheadMs > 0 ? ' of' : ''} the other node's clock, which timestamps messages. Correct whichever is wrong`;
  });
}

/** After so many looks that found it right, a clock is right again: one on the edge is not told of over and over. */
const SURE_AFTER_LOOKS = 60;

/** Writes into the log whose clocks are wrong, once. */
export class ClockLog {
  readonly #clock: CommonClock;
  readonly #logger: Logger;
  /** Those that were told of, and how many looks in a row found them right since. */
  readonly #told = new Map<NodeId, number>();

  constructor(clock: CommonClock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** To be called now and then. */
  look(): void {
    const { errors, known } = this.#clock;
    for (const error of errors) {
      if (!this.#told.has(error.node)) this.#logger.warn({ of: error.node }, clockTexts([error], known)[0]);
      this.#told.set(error.node, 0);
    }
    for (const [node, looks] of this.#told) {
      if (errors.some((error) => error.node === node)) continue;
      this.#told.set(node, looks + 1);
      if (looks + 1 < SURE_AFTER_LOOKS) continue;
      this.#told.delete(node);
      this.#logger.info({ of: node }, `the clock of ${node} is correct again`);
    }
  }
}

/**
 * Milliseconds since 1970, with fractions, by a clock that never goes back and is the same in all processes of a machine: who granted a vote must not seem
 * to have done so after the election. `performance.timeOrigin` is milliseconds off in a process that had to wait for a core when it began.
 */
export function sharedClock(wallMs: () => number, monotonicMs: () => number): () => number {
  let originMs = -Infinity;
  return () => {
    const nowMs = monotonicMs();
    // The wall clock leaves the fraction out, so the latest origin is the nearest.
    originMs = Math.max(originMs, wallMs() - nowMs);
    return originMs + nowMs;
  };
}
