/*
 * Compares `FairQueue` with a model that keeps plain lists, and searches them for every decision. After each
 * generated step, both must have dropped the same items, and have the same meter and the same order of turns.
 * `TEST_SEED` selects other runs.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FairQueue, SOURCE_BYTES, type FairQueueOptions, type Source } from '../../src/base/fair-queue.ts';
import { reachableBytes } from '../support/heap.ts';
import { assertCovering } from '../support/assert-covering.ts';

type Rules = Omit<FairQueueOptions<number>, 'onDropped'>;

interface Entry {
  readonly item: number;
  readonly source: Source;
  bytes: number;
  isPinned: boolean;
  line: string | null;
}

const ownerOf = ({ source }: Entry): string => `owner ${source.owner}`;
const flowOf = ({ source }: Entry): string => `flow ${source.owner} ${source.group}`;
/** The names of the flow, the owner and the group that an entry counts for. */
const holdersOf = (entry: Entry): readonly string[] => [
  flowOf(entry),
  ownerOf(entry),
  ...(entry.source.group === undefined ? [] : [`group ${entry.source.group}`]),
];

const sumOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, { bytes }) => sum + bytes, SOURCE_BYTES * new Set(entries.map(flowOf)).size);

function firstLargest<Value>(values: readonly Value[], sizeOf: (value: Value) => number): Value {
  return values.reduce((largest, other) => (sizeOf(other) > sizeOf(largest) ? other : largest));
}

class Model {
  /** Oldest first. */
  entries: Entry[] = [];
  readonly dropped: number[] = [];
  /** The situations that the steps have reached. */
  readonly reached: Set<string>;
  readonly #rules: Rules;
  /** The flows, owners and groups that hold something, longest first. */
  #holders: string[] = [];
  /** The waiting entries. Those of one flow in one line are in the order of their turns. */
  #waiting: Entry[] = [];
  /** The lines, and the owners and flows that wait in each (`LINE NAME`), in the order of their turns. */
  #lines: string[] = [];
  #turns: string[] = [];

  constructor(rules: Rules, reached: Set<string>) {
    this.#rules = rules;
    this.reached = reached;
  }

  add(item: number, source: Source, bytes: number): void {
    const entry = { item, source, bytes, isPinned: false, line: null };
    this.entries.push(entry);
    this.#holders = [...new Set([...this.#holders, ...holdersOf(entry)])];
    this.resize(entry, bytes);
  }

  resize(grown: Entry, bytes: number): void {
    const { limitBytes, ownerLimitBytes = limitBytes } = this.#rules;
    grown.bytes = bytes;
    if (sumOf([grown]) > Math.min(limitBytes, ownerLimitBytes)) return this.#drop(grown, 'too large');

    const mayLose = (entry: Entry): boolean => !entry.isPinned || entry === grown;
    for (;;) {
      const isOwnerOver = sumOf(this.#heldBy(ownerOf(grown))) > ownerLimitBytes;
      if (!isOwnerOver && sumOf(this.entries) <= limitBytes) return;

      const losers = this.#holders.filter((holder) => this.#heldBy(holder).some(mayLose));
      const sizeOf = (holder: string): number => sumOf(this.#heldBy(holder));
      const shares = losers.filter((holder) => !holder.startsWith('flow'));
      const share = isOwnerOver ? ownerOf(grown) : firstLargest(shares, sizeOf);
      const flows = losers.filter((holder) => this.#heldBy(share).map(flowOf).includes(holder));
      const candidates = this.#heldBy(firstLargest(flows, sizeOf)).filter(mayLose);

      const victim = {
        oldest: candidates[0]!,
        newest: candidates.at(-1)!,
        largest: firstLargest(candidates, (entry) => entry.bytes),
      }[this.#rules.drops];
      if (victim.isPinned) this.reached.add('a pinned item outgrew the queue');
      if (victim.line !== null) this.reached.add('a waiting item was dropped');
      this.#drop(victim, isOwnerOver ? "over its owner's bound" : `of the largest ${share.split(' ')[0]}`);
    }
  }

  delete(entry: Entry): void {
    this.#leaveLine(entry);
    this.entries = this.entries.filter((other) => other !== entry);
    this.#holders = this.#holders.filter((holder) => this.#heldBy(holder).length > 0);
  }

  enqueue(entry: Entry, line: string, place: 'first' | 'last'): void {
    this.#leaveLine(entry);
    entry.line = line;
    this.#waiting = place === 'first' ? [entry, ...this.#waiting] : [...this.#waiting, entry];
    this.#lines = [...new Set([...this.#lines, line])];
    this.#turns = [...new Set([...this.#turns, ...turnsOf(entry)])];
  }

  next(): number | undefined {
    const line = this.#lines.find((name) => this.#waiting.some((entry) => entry.line === name));
    if (line === undefined) return undefined;

    this.#lines = [...this.#lines.filter((name) => name !== line), line];
    return this.nextIn(line, () => true);
  }

  /** Gives a turn to the first flow whose first entry may start. */
  nextIn(line: string, mayStart: (entry: Entry) => boolean): number | undefined {
    const waiting = this.#waiting.filter((entry) => entry.line === line);
    const heads = waiting.filter((entry) => waiting.find((it) => flowOf(it) === flowOf(entry)) === entry);
    const place = (entry: Entry, level: number): number => this.#turns.indexOf(turnsOf(entry)[level]!);
    const [entry] = heads
      .filter(mayStart)
      .toSorted((one, other) => place(one, 0) - place(other, 0) || place(one, 1) - place(other, 1));
    if (entry === undefined) return undefined;

    if (heads.length > 2) this.reached.add('several sources took turns');
    const served = turnsOf(entry);
    this.#turns = [...this.#turns.filter((name) => !served.includes(name)), ...served];
    this.#leaveLine(entry);
    return entry.item;
  }

  #leaveLine(entry: Entry): void {
    entry.line = null;
    this.#waiting = this.#waiting.filter((other) => other !== entry);
    this.#turns = this.#turns.filter((name) => this.#waiting.some((other) => turnsOf(other).includes(name)));
  }

  #heldBy(holder: string): readonly Entry[] {
    return this.entries.filter((entry) => holdersOf(entry).includes(holder));
  }

  #drop(entry: Entry, why: string): void {
    this.reached.add(`dropped an item ${why}`);
    this.dropped.push(entry.item);
    this.delete(entry);
  }
}

const turnsOf = (entry: Entry): readonly string[] =>
  [ownerOf(entry), flowOf(entry)].map((name) => `${entry.line} ${name}`);

// ---- the generated steps ----

/** Sizes are multiples of this, so that ties are frequent. */
const UNIT = SOURCE_BYTES / 2;
const units = (min: number, max: number) => fc.integer({ min, max }).map((count) => count * UNIT);

const rules: fc.Arbitrary<Rules> = fc.record(
  {
    limitBytes: units(12, 60),
    ownerLimitBytes: units(8, 30),
    drops: fc.constantFrom('oldest', 'newest', 'largest'),
  },
  { requiredKeys: ['limitBytes', 'drops'] },
);

/** Owners and groups have the same names, which the queue must not confuse. */
const source: fc.Arbitrary<Source> = fc.record(
  { owner: fc.constantFrom('a', 'b', 'c', 'd', 'e'), group: fc.constantFrom('a', 'b') },
  { requiredKeys: ['owner'] },
);

/** A step uses the fields that its action needs. `pick` selects one of the items in the queue. */
const step = fc.record({
  action: fc.constantFrom(
    ...(['add', 'add', 'add and wait', 'add and wait', 'add and wait', 'resize', 'pin', 'unpin'] as const),
    ...(['delete', 'wait', 'next', 'next of a source', 'turns'] as const),
  ),
  source,
  bytes: fc.oneof({ weight: 9, arbitrary: units(0, 4) }, { weight: 1, arbitrary: units(5, 30) }),
  pick: fc.nat(1_000),
  line: fc.constantFrom('x', 'x', 'y'),
  place: fc.constantFrom('first', 'last'),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Runs a step on both, and compares what it returns. `item` is the name for a new item. */
function play(queue: FairQueue<number>, model: Model, item: number, step: Step): void {
  const { action, source, bytes, pick, line, place } = step;
  const isOfSource = (entry: Entry): boolean =>
    entry.source.owner === source.owner && entry.source.group === source.group;

  if (action === 'next') return expect(queue.next()).toBe(model.next());
  if (action === 'next of a source') {
    const waiting = model.entries.filter((entry) => entry.line === line && isOfSource(entry));
    expect(queue.countWaiting(source, line)).toBe(waiting.length);
    return expect(queue.nextOf(source, line)).toBe(model.nextIn(line, isOfSource));
  }
  if (action === 'turns') {
    // A third of the items may not start, and the caller stops after three turns.
    const mayStart = (waiting: number): boolean => (waiting + pick) % 3 !== 0;
    const turns = queue.turns(line, mayStart);
    for (let turn = 0; turn < 3; turn += 1)
      expect(turns.next().value).toBe(model.nextIn(line, (entry) => mayStart(entry.item)));
    return;
  }

  if (action === 'add' || action === 'add and wait') {
    model.add(item, source, bytes);
    expect(queue.add(item, source, bytes)).toBe(!model.dropped.includes(item));
    if (action === 'add') return;

    queue.enqueue(item, line, place);
    const added = model.entries.find((entry) => entry.item === item);
    return added === undefined ? undefined : model.enqueue(added, line, place);
  }

  const entry = model.entries[pick % model.entries.length];
  if (entry === undefined)
    return expect([queue.delete(item), queue.resize(item, bytes)]).toEqual([false, false]);
  if (action === 'resize') {
    model.resize(entry, bytes);
    expect(queue.resize(entry.item, bytes)).toBe(model.entries.includes(entry));
  } else if (action === 'delete') {
    model.delete(entry);
    expect(queue.delete(entry.item)).toBe(true);
  } else if (action === 'wait') {
    model.enqueue(entry, line, place);
    queue.enqueue(entry.item, line, place);
  } else {
    entry.isPinned = action === 'pin';
    queue.setPinned(entry.item, entry.isPinned);
  }
}

const SITUATIONS = [
  'a pinned item outgrew the queue',
  'a waiting item was dropped',
  'dropped an item of the largest group',
  'dropped an item of the largest owner',
  "dropped an item over its owner's bound",
  'dropped an item too large',
  'several sources took turns',
];

describe('FairQueue', () => {
  it('drops the same items as the model, and gives the same turns', async () => {
    const reached = new Set<string>();
    const steps = fc.array(step, { maxLength: 80, size: 'max' });

    const property = fc.property(rules, steps, (limits, all) => {
      const dropped: number[] = [];
      const queue = new FairQueue<number>({ ...limits, onDropped: (item) => dropped.push(item) });
      const model = new Model(limits, reached);

      for (const [item, one] of all.entries()) {
        play(queue, model, item, one);
        const { bytes, dropped: droppedCount } = queue.meter;
        expect([dropped, droppedCount, bytes].join(' ')).toBe(
          [model.dropped, model.dropped.length, sumOf(model.entries)].join(' '),
        );
      }

      // What is left comes in the announced order, and deleting it frees everything.
      expect([...queue.items()]).toEqual(model.entries.map(({ item }) => item));
      for (const item of queue.inOrder())
        expect([queue.isAnyWaiting, queue.next(), model.next()]).toEqual([true, item, item]);
      expect([queue.isAnyWaiting, model.next()]).toEqual([false, undefined]);
      for (const item of queue.items()) queue.delete(item);
      expect(queue.meter.bytes).toBe(0);
    });

    await assertCovering(property, 900, () =>
      Object.fromEntries(SITUATIONS.map((name) => [name, reached.has(name)])),
    );
  });

  it('takes no more memory than its meter, after many sources were added and removed', async () => {
    const limitBytes = 16 * 2 ** 20;
    const queue = new FairQueue<number>({ limitBytes, drops: 'oldest', onDropped: () => undefined });
    const before = await reachableBytes();

    for (let item = 0; item < 60_000; item += 1) {
      queue.add(item, { owner: `address ${item}`, group: `room ${item}` }, 200);
      queue.enqueue(item);
    }

    const { heap } = await reachableBytes();
    expect(heap - before.heap).toBeLessThan(queue.meter.bytes);
  });
});
