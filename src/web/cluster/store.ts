/*
 * The cluster page's mutable state. `Store` holds the current view of the cluster, and `History` the data of
 * the charts. Both are fed by the nodes' event streams, whose periodic reports are called samples. The
 * "verdict" sums up the cluster's health, and is `led` while a leader has a majority.
 */

import { useEffect, useState } from 'preact/hooks';
import {
  EMPTY_VIEW,
  Flights,
  applyMessage,
  type ClusterView,
  type PageMessage,
} from './model/cluster-view.ts';
import { summarizeHealth, type Verdict } from './model/verdict.ts';
import type { Sample } from '../../status/cluster-events.ts';

/** The state for one render of the page. */
export interface PageState {
  readonly view: ClusterView;
  readonly verdict: Verdict;
  /** When there last was a leader; null if the page has seen none. */
  readonly lastLeaderAtMs: number | null;
  readonly nowMs: number;
}

const RENDER_EVERY_MS = 100;
/** If this much time passes between two renders, the browser was busy, or had suspended a hidden page. */
const BUSY_MS = 400;

/**
 * Holds the cluster page's state. It receives all stream messages, and the page reads it ten times a second.
 */
export class Store {
  readonly flights = new Flights();
  readonly history = new History();
  #view = EMPTY_VIEW;
  #lastLeaderAtMs: number | null = null;
  #renderedAtMs = 0;

  receive(message: PageMessage): void {
    const nowMs = pageNowMs();
    this.#view = applyMessage(this.#view, message, nowMs);
    this.flights.receive(message, nowMs);
    if (message.kind === 'sample') this.history.add(message, nowMs);
  }

  /** Updates the verdict, and returns the state to render. */
  update(): PageState {
    const nowMs = pageNowMs();
    // After a stall of the browser, the silence of nodes is measured only from `awakeSinceMs` on.
    if (nowMs - this.#renderedAtMs > BUSY_MS) this.#view = { ...this.#view, awakeSinceMs: nowMs };
    this.#renderedAtMs = nowMs;

    const verdict = summarizeHealth(this.#view, this.#lastLeaderAtMs, nowMs);
    if (verdict.kind === 'led') this.#lastLeaderAtMs = nowMs;
    return { view: this.#view, verdict, lastLeaderAtMs: this.#lastLeaderAtMs, nowMs };
  }
}

/** Milliseconds since 1970, on a monotonic clock. */
export const pageNowMs = (): number => performance.timeOrigin + performance.now();

export function usePageState(store: Store): PageState {
  const [state, setState] = useState(() => store.update());
  useEffect(() => {
    const timer = setInterval(() => setState(store.update()), RENDER_EVERY_MS);
    return () => clearInterval(timer);
  }, [store]);
  return state;
}

/** The time span of one point in a chart. Short enough to show a failover, which takes less than a second. */
const STEP_MS = 500;
const MAX_POINTS = 600;

/** The data of the charts. Each array has one value per element of `seconds`, or null for a gap. */
export interface Columns {
  /** Timestamps, in seconds since 1970. */
  readonly seconds: readonly number[];
  /** Commands per second that the leader accepted. */
  readonly rate: readonly (number | null)[];
  /** The median time to commit a command. */
  readonly commitMs: readonly (number | null)[];
  readonly slowestCommitMs: readonly (number | null)[];
  /** The number of log entries by which each node is behind the leader. */
  readonly lag: ReadonlyMap<string, readonly (number | null)[]>;
  /** The slowest write to disk of each node. */
  readonly syncMs: ReadonlyMap<string, readonly (number | null)[]>;
}

/** The samples of one interval of `STEP_MS`, aggregated. */
interface Point {
  /** The number of the interval, which is its start time divided by `STEP_MS`. */
  readonly step: number;
  commands: number;
  /** The time that the leader's samples cover, for computing the rate. */
  leaderMs: number;
  commitMs: number | null;
  slowestCommitMs: number | null;
  readonly lag: Map<string, number>;
  readonly syncMs: Map<string, number>;
}

/** Collects samples for the last five minutes of the charts. */
export class History {
  readonly #points: Point[] = [];
  /** The last log index of each node. */
  readonly #lastIndexes = new Map<string, number>();

  add(sample: Sample, atMs: number): void {
    const { node, role, meters, peers, lastIndex } = sample;
    this.#lastIndexes.set(node, lastIndex);
    const point = this.#pointAt(Math.floor(atMs / STEP_MS));
    if (point === undefined) return;

    // The meters cover the `overMs` since the node's previous sample. In each of them, `most` is the maximum.
    if (meters.syncMs !== null) keepMax(point.syncMs, node, meters.syncMs.most);
    if (role !== 'leader') return;

    // The rate, the latency and the lag come from the leader alone.
    point.commands += meters.commands;
    point.leaderMs += meters.overMs;
    if (meters.commitMs !== null) {
      point.commitMs = Math.max(point.commitMs ?? 0, meters.commitMs.median);
      point.slowestCommitMs = Math.max(point.slowestCommitMs ?? 0, meters.commitMs.most);
    }

    keepMax(point.lag, node, 0);
    for (const { id, matchIndex } of peers) {
      // `matchIndex` is the last entry that the leader knows a follower to have. A new leader lacks it until
      // the follower responds, so the follower's own report is used meanwhile.
      const followerIndex = matchIndex === null || matchIndex === 0 ? this.#lastIndexes.get(id) : matchIndex;
      if (followerIndex !== undefined) keepMax(point.lag, id, Math.max(0, lastIndex - followerIndex));
    }
  }

  /** Returns the chart data up to now. Periods without a leader are gaps. */
  columns(nowMs: number): Columns {
    // The current interval is still filling, so the charts end with the one before it.
    const last = Math.floor(nowMs / STEP_MS) - 1;
    const first = Math.max(last - MAX_POINTS + 1, this.#points[0]?.step ?? last);
    const byStep = new Map(this.#points.map((point) => [point.step, point]));
    const steps = Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);

    const column = (value: (point: Point) => number | null): readonly (number | null)[] =>
      steps.map((step) => {
        const point = byStep.get(step);
        return point === undefined ? null : value(point);
      });
    const names = [...new Set(this.#points.flatMap(({ lag, syncMs }) => [...lag.keys(), ...syncMs.keys()]))];
    const perNode = (valuesOf: (point: Point) => ReadonlyMap<string, number>) =>
      new Map(names.sort().map((name) => [name, column((point) => valuesOf(point).get(name) ?? null)]));

    return {
      seconds: steps.map((step) => (step * STEP_MS) / 1_000),
      rate: column(({ commands, leaderMs }) => (leaderMs === 0 ? null : (commands * 1_000) / leaderMs)),
      commitMs: column(({ commitMs }) => commitMs),
      slowestCommitMs: column(({ slowestCommitMs }) => slowestCommitMs),
      lag: perNode(({ lag }) => lag),
      syncMs: perNode(({ syncMs }) => syncMs),
    };
  }

  /**
   * Returns the point of an interval, and creates it if needed. Returns undefined for a missing interval
   * before the newest one.
   */
  #pointAt(step: number): Point | undefined {
    const known = this.#points.findLast((point) => point.step === step);
    const last = this.#points.at(-1);
    if (known !== undefined || (last !== undefined && step < last.step)) return known;

    const point: Point = {
      step,
      commands: 0,
      leaderMs: 0,
      commitMs: null,
      slowestCommitMs: null,
      lag: new Map(),
      syncMs: new Map(),
    };
    this.#points.push(point);
    if (this.#points.length > MAX_POINTS) this.#points.shift();
    return point;
  }
}

/** Stores the value if it is the largest so far for this name. */
function keepMax(values: Map<string, number>, name: string, value: number): void {
  values.set(name, Math.max(values.get(name) ?? 0, value));
}
