/*
 * Fills one of a node's queues in a generated way, and checks the laws that all of them obey. An adapter
 * (`QueueUnderTest`) offers items to the real component, as a client would, and reports those that were
 * served. So the laws compare the meter with what can be seen from outside.
 *
 * The owners 1, 2, … flood the queue. The "bystander" offers a few small items, before and during that.
 */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, vi } from 'vitest';
import type { QueueMeter } from '../../src/base/meters.ts';

export const MIB = 2 ** 20;
export const BYSTANDER = 0;
const BYSTANDER_BYTES = 10;

export interface Item {
  /** Counts up from 1. */
  readonly id: number;
  readonly owner: number;
  /** The size of what the client sends. The component must hold at least that much while the item waits. */
  readonly bytes: number;
}

/** A component whose other side, such as a mail server or a reader, is stuck. */
export interface OpenQueue {
  meter(): QueueMeter;
  offer(item: Item): unknown;
  /** Lets the other side take up to this many items. With `Infinity`, it resolves when none is left. */
  relieve(count: number): unknown;
  /** Runs the component's periodic work once, if its bound depends on that. */
  sweep?(): unknown;
  /** The bytes that the component certainly holds now, if they can be seen from outside. */
  heldBytes?(): number;
  /** Closes the connections of all clients, if the queue has to notice that. */
  disconnectAll?(): unknown;
  close?(): unknown;
}

export interface QueueUnderTest {
  /** The highest bound that the meter may report. */
  readonly maxLimitBytes: number;
  /** The most that one owner may hold, if that is less. */
  readonly maxOwnerBytes?: number;
  readonly maxItemBytes: number;
  /** About how many of the largest items fit. */
  readonly capacity: number;
  /**
   * Whether the bystander's items are always served, or only if a single owner floods. With `never`, the
   * queue does not know who an item's owner is.
   */
  readonly protectsBystander: 'always' | 'against one' | 'never';
  /** The most items of others that are served while one of the bystander waits, if owners take turns. */
  readonly maxAhead?: number;
  /** The same while a single owner floods, if that is less. */
  readonly maxAheadOfOne?: number;
  /** Set if the items of an owner must be served in their order. */
  readonly keepsOrder?: true;
  /** Set if closing a connection loses several items, and counts as one drop. */
  readonly dropsInBulk?: true;
  /** Set if served items stay in the meter. */
  readonly isTable?: true;
  /** Set if only a deep run fills the whole queue. Other runs fill one owner's share. */
  readonly isCostlyToFill?: true;
  open(onServed: (id: number) => void): OpenQueue | Promise<OpenQueue>;
}

/** A step floods, relieves the queue, or is an offer of the bystander. Amounts are in percent. */
type Step =
  | { readonly kind: 'flood'; readonly owner: number; readonly count: number; readonly size: number }
  | { readonly kind: 'relieve'; readonly count: number }
  | { readonly kind: 'bystander' };

export interface Plan {
  readonly flooders: number;
  readonly steps: readonly Step[];
  /** The size of the items with which all flooders fill the queue at the end, in percent. */
  readonly finalSize: number;
}

const percent = (min: number, max: number) => fc.noBias(fc.integer({ min, max }));

export function plans(flooders: number): fc.Arbitrary<Plan> {
  const owner = fc.integer({ min: 1, max: flooders });
  const flood = fc.record({
    kind: fc.constant('flood'),
    owner,
    count: percent(1, 15),
    size: percent(1, 100),
  });
  const relieve = fc.record({ kind: fc.constant('relieve'), count: percent(1, 20) });
  const step = fc.oneof(flood, flood, relieve, fc.constant({ kind: 'bystander' } as const));

  const steps = fc.array(step, { minLength: 3, maxLength: 6 });
  return fc.record({ flooders: fc.constant(flooders), steps, finalSize: percent(70, 100) });
}

/** One run of a plan, with the record of what was offered and served. */
class Run {
  readonly offered: Item[] = [];
  readonly served: Item[] = [];
  /** For each item, how many had been served when it was offered. */
  readonly servedBefore = new Map<Item, number>();
  peakBytes = 0;
  readonly #subject: QueueUnderTest;
  queue!: OpenQueue;

  constructor(subject: QueueUnderTest) {
    this.#subject = subject;
  }

  async offer(owner: number, size: number): Promise<void> {
    const bytes =
      owner === BYSTANDER ? BYSTANDER_BYTES : Math.ceil((this.#subject.maxItemBytes * size) / 100);
    const item = { id: this.offered.length + 1, owner, bytes: Math.min(bytes, this.#subject.maxItemBytes) };
    this.offered.push(item);
    this.servedBefore.set(item, this.served.length);
    await this.queue.offer(item);
  }

  async take(step: Step): Promise<void> {
    const count = step.kind === 'bystander' ? 1 : Math.ceil((this.#subject.capacity * step.count) / 100);
    if (step.kind === 'bystander') await this.offer(BYSTANDER, 0);
    else if (step.kind === 'relieve') await this.queue.relieve(count);
    else for (let done = 0; done < count; done += 1) await this.offer(step.owner, step.size);
    await this.checkBound();
  }

  /** Lets all flooders offer items in rounds, until the queue drops some and has stopped growing. */
  async fill({ flooders, finalSize }: Plan): Promise<void> {
    const { capacity } = this.#subject;
    const maxOffered = this.offered.length + 3 * capacity + 5 * flooders;
    const perRound = flooders * Math.ceil(capacity / 20 / flooders);

    for (let before = this.queue.meter(); ; before = this.queue.meter()) {
      for (let done = 0; done < perRound; done += 1) await this.offer(1 + (done % flooders), finalSize);
      const { bytes, dropped } = await this.checkBound();
      if (dropped > before.dropped && bytes <= before.bytes) return;
      expect(this.offered.length, 'items offered, and the queue is still not full').toBeLessThan(maxOffered);
    }
  }

  /** Takes the space that is left with ever smaller items, so that the bystander's does not simply fit. */
  async topUp(): Promise<void> {
    for (const size of [50, 12, 3, 0.01]) {
      const { dropped } = this.queue.meter();
      for (let count = 0; count < 4 && this.queue.meter().dropped === dropped; count += 1)
        await this.offer(1, size);
    }
  }

  async checkBound(): Promise<QueueMeter> {
    await this.queue.sweep?.();
    const meter = this.queue.meter();
    this.peakBytes = Math.max(this.peakBytes, meter.bytes);

    expect(meter.limitBytes, 'the bound').toBeLessThanOrEqual(this.#subject.maxLimitBytes);
    expect(meter.bytes, 'the meter, against its bound').toBeLessThanOrEqual(meter.limitBytes);
    expect(meter.bytes, 'the meter, against what is held').toBeGreaterThanOrEqual(
      this.queue.heldBytes?.() ?? 0,
    );
    return meter;
  }
}

/** Plays a plan, and throws if a law is broken. Timeouts never fire unless the adapter advances the time. */
export async function checkLaws(subject: QueueUnderTest, plan: Plan): Promise<void> {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  const run = new Run(subject);
  try {
    run.queue = await subject.open((id) => run.served.push(run.offered[id - 1]!));
    try {
      await play(subject, plan, run);
    } finally {
      await run.queue.close?.();
    }
  } finally {
    vi.useRealTimers();
  }
}

async function play(subject: QueueUnderTest, plan: Plan, run: Run): Promise<void> {
  const { queue, offered, served } = run;

  // The generated steps come first. Then the bystander uses the full queue, while the flood goes on.
  const bystander = { kind: 'bystander' } as const;
  for (const step of [...plan.steps, bystander]) await run.take(step);
  await run.fill(plan);
  if (subject.protectsBystander !== 'never') await run.topUp();
  await run.take(bystander);
  await run.take({ kind: 'flood', owner: 1, count: 5, size: 100 });

  // Whatever is served from now on was in the queue, so the meter must have counted it.
  const full = queue.meter();
  const servedEarlier = served.length;
  await queue.relieve(Infinity);
  const waitingBytes = served.slice(servedEarlier).reduce((sum, { bytes }) => sum + bytes, 0);
  expect(full.bytes, 'the meter, against the items that waited').toBeGreaterThanOrEqual(waitingBytes);

  // Nothing is left, and each item was either served once, or counted as dropped.
  const { bytes, dropped } = await run.checkBound();
  if (subject.isTable !== true) expect(bytes, 'the meter of the empty queue').toBe(0);
  expect(new Set(served).size, 'distinct items among those served').toBe(served.length);
  const lostCount = offered.length - served.length;
  if (subject.dropsInBulk === true)
    expect(dropped, 'drops, against lost items').toBeLessThanOrEqual(lostCount);
  else expect(dropped, 'drops, against lost items').toBe(lostCount);

  checkFairness(subject, plan, run);
  if (subject.isTable !== true) await checkRefill(subject, plan, run);
  if (queue.disconnectAll !== undefined) await checkDisconnections(plan, run);
}

/** A queue that has overflowed and drained must fill up and drain again, and still serve each item once. */
async function checkRefill(subject: QueueUnderTest, plan: Plan, run: Run): Promise<void> {
  const servedEarlier = run.served.length;
  await run.fill(plan);
  await run.queue.relieve(Infinity);

  expect((await run.checkBound()).bytes, 'the meter, after a refill has drained').toBe(0);
  expect(new Set(run.served).size, 'distinct items among those served').toBe(run.served.length);

  // Closing the flooders' connections may have lost all of their items.
  if (subject.dropsInBulk === true) return;
  expect(run.served.length, 'served items, after a refill').toBeGreaterThan(servedEarlier);
}

/** Each poll lets the component do some work, so even a very busy machine needs far fewer. */
export const MAX_POLLS = 2_000;

/** The flooders offer some more items, and leave while those wait. */
async function checkDisconnections({ flooders }: Plan, run: Run): Promise<void> {
  const { queue } = run;
  for (let count = 0; count < 3 * flooders; count += 1) await run.offer(1 + (count % flooders), 10);
  expect((await run.checkBound()).bytes, 'the meter, before the clients leave').toBeGreaterThan(0);

  await queue.disconnectAll?.();
  for (let polls = 0; polls < MAX_POLLS && queue.meter().bytes > 0; polls += 1) {
    await queue.relieve(Infinity);
    await sleep(5);
  }
  expect(queue.meter().bytes, 'the meter, after all clients have left').toBe(0);
}

function checkFairness(subject: QueueUnderTest, { flooders }: Plan, run: Run): void {
  const { protectsBystander, maxOwnerBytes = Infinity, maxAheadOfOne } = subject;
  const maxAhead = (flooders === 1 ? maxAheadOfOne : undefined) ?? subject.maxAhead ?? Infinity;
  const { offered, served } = run;

  if (flooders === 1) expect(run.peakBytes, "one flooder's bytes").toBeLessThanOrEqual(maxOwnerBytes + MIB);

  if (protectsBystander === 'always' || (protectsBystander === 'against one' && flooders === 1)) {
    for (const item of offered.filter(({ owner }) => owner === BYSTANDER)) {
      expect(served.includes(item), `the bystander's item ${item.id} was served`).toBe(true);
      const aheadCount = served.indexOf(item) - run.servedBefore.get(item)!;
      expect(aheadCount, `items served before the bystander's ${item.id}`).toBeLessThanOrEqual(maxAhead);
    }
  }

  for (let owner = 0; subject.keepsOrder === true && owner <= flooders; owner += 1) {
    const ids = served.filter((item) => item.owner === owner).map(({ id }) => id);
    expect(ids, `the order of owner ${owner}`).toEqual(ids.toSorted((one, other) => one - other));
  }
}

// ---- for adapters ----

/** The address of an owner. */
export const addressOf = (owner: number): string => `10.0.${owner >> 8}.${owner & 255}`;

/** Lets the event loop run until everything has happened that needs no timer and no I/O. */
export async function settle(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

/** An outside service that answers only when the test lets it. */
export class Gate {
  readonly #waiting: (() => void)[] = [];

  get waitingCount(): number {
    return this.#waiting.length;
  }

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Answers up to `count` calls, oldest first. That includes calls that these answers cause. */
  async release(count: number): Promise<void> {
    for (let left = count; left > 0 && this.#waiting.length > 0;) {
      const answered = this.#waiting.splice(0, left);
      left -= answered.length;
      for (const answer of answered) answer();
      await settle();
    }
  }
}
