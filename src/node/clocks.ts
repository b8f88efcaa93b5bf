/*
 * A node's clocks. It has three kinds of time:
 * - A duration within this process uses the monotonic clock.
 * - A label, such as a message's timestamp, or an age that other nodes read, uses `CommonClock.nowMs`.
 * - An act that cannot be undone waits for `CommonClock.settled`.
 *
 * `clockWarnings` and `ClockLog` report nodes whose own clocks differ from the common one. `sharedClock` is
 * separate: a precise local clock for ordering the events of several processes on one machine.
 */

import type { Logger } from 'pino';
import { durationText } from '../base/duration-text.ts';
import type { NodeId } from '../base/ordered-log.ts';
import type { PipeContext } from '../transport/pipe/pipe-context.ts';
import type { FileClock } from '../uploads/file-clock.ts';
import { SettledDate, type DateNote, type SettledDateParts } from './settled-date.ts';

/** A node's wall clock and monotonic clock, both in milliseconds. */
interface OwnClocks {
  readonly wallMs: () => number;
  readonly monotonicMs: () => number;
}

export const OWN_CLOCKS: OwnClocks = { wallMs: () => Date.now(), monotonicMs: () => performance.now() };

/** What the chat's state knows about time. */
interface ChatTimes {
  /** The timestamp of the last message applied on this node; 0 if there is none. */
  readonly lastSentMs: number;
  readonly time: ReturnType<SettledDateParts['chatTime']>;
}

/** The offset of a wrong clock. `aheadMs` is negative if it is behind. */
interface ClockError {
  readonly node: NodeId;
  readonly aheadMs: number;
}

/** What a node knows about a peer's clock. */
interface PeerClock {
  /** The latest readings. A reading is the peer's wall clock minus this process's monotonic clock. */
  readonly readings: readonly number[];
  /** When the burst of the last reading began, by the monotonic clock. */
  readonly burstAtMs: number;
  /** The offset of this node's own wall clock when the last reading arrived. */
  readonly ownOffsetMs: number;
}

/**
 * The number of readings kept per peer. Each is late by its transit time, so the least delayed one is used.
 */
const MAX_READINGS = 8;
/**
 * Readings that arrive within this time count as one. A peer sends them further apart, so they have waited
 * together during a stall, and must not displace all the timely ones.
 */
const BURST_MS = 500;
/**
 * A clock counts as wrong above this offset. Synchronized clocks differ by much less, but a slow machine
 * receives readings late.
 */
const MAX_OFFSET_MS = 2_000;
/**
 * If the common clock is set back, timestamps stand still until it has caught up, but for at most this long.
 * After a larger jump, the earlier timestamps are taken to be wrong, and the new ones do go back.
 */
const MAX_STALL_MS = 600_000;
/** How long the median is cached, because every message needs it. */
const CACHE_MS = 50;

/**
 * The clock that timestamps messages. It is the median of the members' clocks, so a single wrong clock has
 * no effect. Each clock is stored as an offset from this process's monotonic clock, so it keeps running when
 * its node is down.
 */
export class CommonClock {
  readonly settled: SettledDate;
  readonly #self: NodeId;
  readonly #own: OwnClocks;
  readonly #chat: ChatTimes;
  /** Empty until this node knows its cluster. */
  #members: readonly string[] = [];
  readonly #peers = new Map<NodeId, PeerClock>();
  /** The last result of `nowMs`. */
  #latestMs = 0;
  /** The cached offset of the median from the monotonic clock, and when it was computed. */
  #cachedMedian = { offsetMs: 0, atMs: -Infinity };

  constructor(self: NodeId, own: OwnClocks, chat: ChatTimes, note: DateNote) {
    this.#self = self;
    this.#own = own;
    this.#chat = chat;
    this.settled = new SettledDate({
      monotonicMs: () => own.monotonicMs(),
      dateMs: () => this.exactMs(),
      chatTime: () => chat.time,
      note,
    });
  }

  /** Sets the nodes whose clocks count. A removed node may keep running, and keep sending readings. */
  setMembers(members: readonly string[]): void {
    this.#members = members;
    this.#cachedMedian.atMs = -Infinity;
  }

  /**
   * Records a reading of a peer's clock, as an offset from the monotonic clock. Peers send one when they
   * accept a connection (`greeting`), and with their acknowledgements (`receipt`). A greeting replaces
   * earlier readings, because the clock may have been set since.
   */
  recordReading(node: NodeId, wallMs: number, source: 'greeting' | 'receipt'): void {
    const nowMs = this.#own.monotonicMs();
    const reading = wallMs - nowMs;
    const known = source === 'greeting' ? undefined : this.#peers.get(node);

    const isInBurst = known !== undefined && nowMs - known.burstAtMs < BURST_MS;
    const readings = isInBurst
      ? [...known.readings.slice(0, -1), Math.max(reading, ...known.readings.slice(-1))]
      : [...(known?.readings ?? []), reading].slice(-MAX_READINGS);
    const burstAtMs = isInBurst ? known.burstAtMs : nowMs;
    this.#peers.set(node, { readings, burstAtMs, ownOffsetMs: this.#ownOffset() });

    // Invalidate the cache.
    this.#cachedMedian.atMs = -Infinity;
  }

  /**
   * The current time. It never goes back or precedes the last known message, unless an earlier timestamp was
   * far in the future.
   */
  nowMs(): number {
    const now = this.exactMs();
    const earliestMs = Math.max(this.#latestMs, this.#chat.lastSentMs);
    const wasEarliestWrong = earliestMs - now > MAX_STALL_MS;
    this.#latestMs = wasEarliestWrong ? now : Math.max(earliestMs, now);
    return this.#latestMs;
  }

  /** The median itself. Unlike `nowMs`, it keeps no error from before the other clocks were known. */
  exactMs(): number {
    return Math.floor(this.#own.monotonicMs() + this.#offset());
  }

  forPipe(): PipeContext['clock'] {
    return {
      nowMs: () => this.#own.monotonicMs(),
      wallTimeMs: () => this.nowMs(),
      exactWallTimeMs: () => this.exactMs(),
      latestTimeMs: () => this.settled.latestMs(),
      settledTimeMs: () => this.settled.nowMs(),
    };
  }

  /** How far this clock is ahead of the node's own, for a library that reads `Date` itself. */
  get skewMs(): number {
    return this.nowMs() - this.#own.wallMs();
  }

  /** How many clocks are known, this node's own included. */
  get knownCount(): number {
    return this.#offsets().size;
  }

  /** The wrong clocks. If only two are known and they differ, either may be the wrong one. */
  get errors(): readonly ClockError[] {
    // The monotonic clock stands still while the machine sleeps, so all earlier readings then seem behind.
    // That looks like a jump of the own clock, and only newer readings show the difference.
    const ownOffsetMs = this.#ownOffset();
    const offsets = [...this.#offsets()];
    const current = offsets.filter(([node]) => {
      const jumpMs = ownOffsetMs - (this.#peers.get(node)?.ownOffsetMs ?? ownOffsetMs);
      return jumpMs <= MAX_OFFSET_MS;
    });
    const isMedianCurrent = 2 * current.length > offsets.length;
    if (!isMedianCurrent) return [];

    const common = this.#offset();
    return current
      .map(([node, offsetMs]) => ({ node, aheadMs: Math.round(offsetMs - common) }))
      .filter(({ aheadMs }) => Math.abs(aheadMs) > MAX_OFFSET_MS);
  }

  /** The common clock's offset from the monotonic clock. */
  #offset(): number {
    const nowMs = this.#own.monotonicMs();
    if (nowMs - this.#cachedMedian.atMs > CACHE_MS)
      this.#cachedMedian = { offsetMs: this.#median(nowMs), atMs: nowMs };
    return this.#cachedMedian.offsetMs;
  }

  #median(nowMs: number): number {
    const offsets = [...this.#offsets().values()].toSorted((a, b) => a - b);
    // Of 3 clocks, `lower` is the second. Of 4, `lower` is the second and `upper` the third.
    const middle = Math.ceil(offsets.length / 2) - 1;
    const [lower = 0, upper = lower] = offsets.slice(middle);
    if (offsets.length % 2 === 1) return lower;

    // An even number of clocks has two medians. Use the earlier one, unless it is far behind the last settled
    // date. It stays if only the later one has jumped, because that may have dated the last message.
    const [lowerPosition, upperPosition] = [lower, upper].map((it) => this.settled.compare(nowMs + it));
    if (lowerPosition === 'behind') return upper;
    if (lowerPosition !== upperPosition) return lower;

    return nowMs + lower < this.#chat.lastSentMs - MAX_OFFSET_MS ? upper : lower;
  }

  /** Returns each known clock's offset. A peer's largest reading is its least delayed one. */
  #offsets(): ReadonlyMap<NodeId, number> {
    const others = [...this.#peers]
      .filter(([node]) => this.#members.length === 0 || this.#members.includes(node))
      .map(([node, { readings }]) => [node, Math.max(...readings)] as const);
    return new Map([[this.#self, this.#ownOffset()], ...others]);
  }

  #ownOffset(): number {
    return this.#own.wallMs() - this.#own.monotonicMs();
  }
}

/** The clock of the file store, which is created before the common clock, and reads no date until then. */
export const fileClockOf = (common: () => CommonClock): FileClock => ({
  monotonicMs: OWN_CLOCKS.monotonicMs,
  dateMs: () => common().exactMs(),
  settledMs: () => common().settled.nowMs(),
  dateToStoreMs: () => common().settled.latestMs(),
});

/** Returns a warning for each wrong clock. `knownClocks` includes this node's. Pure. */
export function clockWarnings(errors: readonly ClockError[], knownClocks: number): readonly string[] {
  return errors.map(({ node, aheadMs }) => {
    const offsetText = `${durationText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    if (knownClocks > 2)
      return `the clock of ${node} is ${offsetText}. Correct it. Messages are timestamped by the other nodes' clocks`;

    // Of only two clocks, either may be the wrong one.
    const comparison = aheadMs > 0 ? `${offsetText} of` : offsetText;
    return `the clock of ${node} is ${comparison} the other node's clock, which timestamps messages. Correct whichever is wrong`;
  });
}

/**
 * A clock counts as correct again after this many good checks in a row, so that a borderline one is not
 * logged repeatedly.
 */
const CLEAR_AFTER_CHECKS = 60;

/** Logs once when a clock becomes wrong, and once when it is correct again. */
export class ClockLog {
  readonly #clock: CommonClock;
  readonly #logger: Logger;
  /** The nodes whose clocks were logged as wrong, with the number of consecutive good checks since. */
  readonly #reported = new Map<NodeId, number>();

  constructor(clock: CommonClock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Call this periodically. */
  check(): void {
    const { errors, knownCount: knownClocks } = this.#clock;

    for (const error of errors) {
      if (!this.#reported.has(error.node))
        this.#logger.warn({ of: error.node }, clockWarnings([error], knownClocks)[0]);
      this.#reported.set(error.node, 0);
    }

    for (const [node, goodChecks] of this.#reported) {
      if (errors.some((error) => error.node === node)) continue;
      this.#reported.set(node, goodChecks + 1);
      if (goodChecks + 1 < CLEAR_AFTER_CHECKS) continue;
      this.#reported.delete(node);
      this.#logger.info({ of: node }, `the clock of ${node} is correct again`);
    }
  }
}

/**
 * Returns a clock in fractional milliseconds since 1970 that never goes back, and agrees across the processes
 * of a machine. Otherwise their merged events could show a vote after the election that it decided.
 * `performance.timeOrigin` is not used, because it is milliseconds off in a process that waited for a core at
 * startup.
 */
export function sharedClock(wallMs: () => number, monotonicMs: () => number): () => number {
  let originMs = -Infinity;
  return () => {
    const nowMs = monotonicMs();
    // The origin is the wall-clock time at which the monotonic clock was 0. The wall clock is rounded down to
    // whole milliseconds, so each estimate is up to 1 ms too low, and the largest is the most accurate.
    originMs = Math.max(originMs, wallMs() - nowMs);
    return originMs + nowMs;
  };
}
