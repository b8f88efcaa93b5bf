import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

/** Node reports garbage collections with a delay. */
const REPORT_DELAY_MS = 200;

interface Collection {
  readonly startTime: number;
  readonly detail: { readonly kind: number };
}

/** Counts this process's major garbage collections within given time spans. */
export class CollectorWatch {
  readonly #collections: Collection[] = [];
  readonly #spans: (readonly [number, number])[] = [];
  readonly #observer = new PerformanceObserver((list) => {
    this.#collections.push(...(list.getEntries() as unknown as readonly Collection[]));
  });

  constructor() {
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** Adds a span to count in, by `performance.now()`. */
  span(fromMs: number, toMs: number): void {
    this.#spans.push([fromMs, toMs]);
  }

  /** Stops observing, and returns the count for all spans. */
  async majorCollections(): Promise<number> {
    await sleep(REPORT_DELAY_MS);
    this.#observer.disconnect();
    return this.#collections.filter(
      ({ startTime, detail }) =>
        detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR &&
        this.#spans.some(([from, to]) => startTime >= from && startTime <= to),
    ).length;
  }
}
