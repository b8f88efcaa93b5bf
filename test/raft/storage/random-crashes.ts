/*
 * Generates scenarios that write to a log on a simulated disk, and interrupt it at random. A `kill` ends only
 * the process. A `crash` is a power failure, which also loses unsynced data.
 */

import * as fc from 'fast-check';
import { expect } from 'vitest';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { seededRandom, type Random } from '../../../src/raft/core/random.ts';
import type { LogPosition } from '../../../src/raft/core/snapshot-meta.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { batchOf, contentsOf, LogFixture, positionOf, type LogContents } from './log-fixture.ts';

/** In `kill, then crash`, the power fails right after the restart. */
type Interruption = 'kill' | 'crash' | 'kill, then crash';

/**
 * `mark` writes the marker that records how far the log is durable. `complete` finishes one pending disk
 * operation. `snapshot` compacts the log, and `reset` replaces it with a snapshot that ends beyond it.
 */
type Step = 'append' | 'mark' | 'complete' | 'snapshot' | 'reset';

/** One run of the process, from opening the log until it is interrupted. */
interface ProcessRun {
  readonly steps: readonly Step[];
  readonly interruption: Interruption;
  /** Each sector whose write was unfinished survives with a probability of `survivors` in 8. */
  readonly survivors: number;
}

interface Scenario {
  readonly seed: number;
  readonly processRuns: readonly ProcessRun[];
  readonly maxPayload: number;
}

/** The mixes of steps. A step that is listed several times is that much more frequent. */
export const WRITES: readonly Step[] = ['append', 'mark', 'complete', 'complete', 'complete', 'complete'];
export const COMPACTIONS: readonly Step[] = [...WRITES, 'append', 'append', 'append', 'snapshot', 'reset'];

const WRITE_SITUATIONS = [
  'an interrupted write',
  'an interrupted sync',
  'an interrupted new segment',
  'several unacknowledged batches',
  'a lost unacknowledged batch',
  'a recovered unacknowledged batch',
  'a truncation',
  'a log of more than three segments',
] as const;
const COMPACTION_SITUATIONS = [
  'an interrupted removal of a segment',
  'an unacknowledged reset',
  'a start with entries on both sides of the snapshot',
] as const;
type Situation = (typeof WRITE_SITUATIONS | typeof COMPACTION_SITUATIONS)[number];

/** Plays at least `runs` scenarios, and fails unless they reach all situations that these steps allow. */
export async function assertRecovers(
  steps: readonly Step[],
  interruptions: readonly Interruption[],
  runs: number,
): Promise<void> {
  const processRun = fc.record({
    steps: fc.array(fc.constantFrom(...steps), { maxLength: 60 }),
    interruption: fc.constantFrom(...interruptions),
    survivors: fc.nat({ max: 8 }),
  });
  const scenarios = fc.record({
    seed: fc.nat(),
    maxPayload: fc.constantFrom(40, 700, 2_000, 6_000),
    processRuns: fc.array(processRun, { minLength: 1, maxLength: 6 }),
  });

  const ofCompactions = steps.includes('snapshot') ? COMPACTION_SITUATIONS : [];
  const situations = new Situations<Situation>(...WRITE_SITUATIONS, ...ofCompactions);
  const property = fc.property(scenarios, (scenario) => play(scenario, situations));
  await assertCovering(property, runs, situations.reached);
}

/** After each restart, the log must contain every acknowledged batch, and nothing that was never written. */
export function play(scenario: Scenario, situations = new Situations<Situation>()): void {
  const log = new InterruptedLog(scenario, situations);
  for (const processRun of scenario.processRuns) {
    for (const step of processRun.steps) log.take(step);
    log.restart(processRun);
  }
}

/** `LogContents` writes its base as "index@term", and each entry starts with the same. */
function positionIn(text: string): LogPosition {
  const [index = 0, term = 0] = text.split(/[@ ]/, 2).map(Number);
  return positionOf(index, term);
}

class InterruptedLog {
  readonly #fixture: LogFixture;
  readonly #random: Random;
  readonly #maxPayload: number;
  readonly #situations: Situations<Situation>;
  #snapshot: LogPosition | null = null;

  constructor({ seed, maxPayload }: Scenario, situations: Situations<Situation>) {
    this.#fixture = new LogFixture(8_192, seed);
    this.#random = seededRandom(seed);
    this.#maxPayload = maxPayload;
    this.#situations = situations;
    this.#fixture.open();
  }

  take(step: Step): void {
    const { disk, store } = this.#fixture;
    if (step === 'append') this.#append();
    else if (step === 'mark') store.markEnd();
    else if (step === 'snapshot') this.#compact();
    else if (step === 'reset') this.#reset();
    else if (disk.pending.length > 0) disk.complete(this.#random.below(disk.pending.length));
  }

  restart({ interruption, survivors }: ProcessRun): void {
    const fixture = this.#fixture;
    const allowed = fixture.states.slice(fixture.acknowledged).map((state) => this.#beyondSnapshot(state));
    this.#noteInterruption();

    fixture.disk[interruption === 'crash' ? 'crash' : 'kill'](() => this.#random.below(8) < survivors);
    const found = this.#open();
    expect(allowed, 'the log is at or after the last acknowledged batch').toContain(found);
    this.#situations.note('a lost unacknowledged batch', found !== allowed.at(-1));
    this.#situations.note('a recovered unacknowledged batch', found !== allowed[0]);

    // The node may act on whatever it has recovered, so all of that must be durable by now.
    if (interruption !== 'kill, then crash') return;
    fixture.disk.crash(() => false);
    expect(this.#open(), 'the log after a power failure right after its recovery').toBe(found);
  }

  /** The last index that the snapshot covers. */
  get #covered(): number {
    return this.#snapshot?.index ?? 0;
  }

  /** The part of a log that must survive, as one text. */
  #beyondSnapshot({ hardState: { term, votedFor, standing }, entries }: LogContents): string {
    const needed = entries.filter((entry) => Number.parseInt(entry, 10) > this.#covered);
    return [`term ${term}, voted for ${votedFor}, ${standing}`, ...needed].join('\n');
  }

  #open(): string {
    const recovered = this.#fixture.open(this.#snapshot);
    const { base, entries } = recovered;
    expect(base.index, 'the log leaves no gap after the snapshot').toBeLessThanOrEqual(this.#covered);
    expect(this.#fixture.failures).toEqual([]);

    const spansSnapshot = base.index < this.#covered && this.#covered < base.index + entries.length;
    this.#situations.note('a start with entries on both sides of the snapshot', spansSnapshot);
    return this.#beyondSnapshot(contentsOf(recovered));
  }

  #append(): void {
    const batch = this.#fixture.randomBatch(this.#random, this.#maxPayload);
    // Entries that a snapshot covers are committed, so they are never truncated.
    if (batch.truncateFrom !== null && batch.truncateFrom <= this.#covered) return;

    this.#situations.note('a truncation', batch.truncateFrom !== null);
    this.#fixture.append(batch);
  }

  /** Takes a snapshot of the whole log. Compaction may spare its last few entries. */
  #compact(): void {
    const end = this.#finishWrites();
    if (end.index <= this.#covered) return;

    this.#snapshot = end;
    this.#fixture.store.dropUpTo(logIndex(Math.max(0, end.index - this.#random.below(4))));
  }

  #reset(): void {
    const end = this.#finishWrites();
    const term = Math.max(end.term, this.#fixture.states.at(-1)!.hardState.term);
    this.#snapshot = positionOf(end.index + 1 + this.#random.below(20), term);
    this.#fixture.append(batchOf({ reset: this.#snapshot }));
  }

  /** Completes all disk operations, and returns the position of the last entry. */
  #finishWrites(): LogPosition {
    const fixture = this.#fixture;
    fixture.disk.completeAll();
    expect(fixture.acknowledged, 'acknowledged batches on an idle disk').toBe(fixture.states.length - 1);

    const { entries, base } = fixture.states.at(-1)!;
    return positionIn(entries.at(-1) ?? base);
  }

  #noteInterruption(): void {
    const { disk, states, acknowledged } = this.#fixture;
    const situations = this.#situations;
    const pending = new Set(disk.pending.map(({ kind }) => kind));

    situations.note('an interrupted write', pending.has('write'));
    situations.note('an interrupted sync', pending.has('sync'));
    situations.note('an interrupted new segment', pending.has('reserve'));
    situations.note('an interrupted removal of a segment', pending.has('remove'));
    situations.note('several unacknowledged batches', states.length - 1 - acknowledged > 1);
    situations.note('an unacknowledged reset', states[acknowledged]?.base !== states.at(-1)?.base);
    situations.note('a log of more than three segments', disk.list().length > 3);
  }
}
