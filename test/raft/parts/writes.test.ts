/* The parts of Raft that merge writes or track them, each against a disk that does one write at a time. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Durability } from '../../../src/raft/core/durability.ts';
import { logIndex, NO_INDEX, writeSeq } from '../../../src/raft/core/ids.ts';
import { PersistBatcher, type Persist } from '../../../src/raft/driver/persist-batcher.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { EMPTY_DISK, withWrite, type Disk } from '../core/support/disk.ts';
import { entryOf } from '../core/support/entries.ts';
import { hardStateOf, positionOf } from '../storage/log-fixture.ts';

const RUNS = { numRuns: randomRuns(12_000) };

/** One step of a core. It may vote, then reset or cut its log, and then append. */
const anySteps = fc.array(
  fc.record({
    votes: fc.boolean(),
    drops: fc.constantFrom('nothing', 'nothing', 'tail', 'all'),
    by: fc.nat(3),
    appends: fc.nat(3),
    endsBatch: fc.boolean(),
  }),
  { minLength: 2, maxLength: 8 },
);
type Step = (typeof anySteps extends fc.Arbitrary<infer Steps> ? Steps : never)[number];

const lastIndexOf = ({ base, log }: Disk): number => base.index + log.length;

/** The write of a step. Its entries have its `number` as their term, so no two writes have an equal entry. */
function writeOf({ votes, drops, by, appends }: Step, number: number, before: Disk): Persist {
  const reset = drops === 'all' ? positionOf(before.base.index + 1 + by, number) : null;
  const cut = drops === 'tail' && by < before.log.length ? lastIndexOf(before) - by : null;
  const first = reset === null ? (cut ?? lastIndexOf(before) + 1) : reset.index + 1;
  return {
    kind: 'persist',
    ticket: writeSeq(number),
    hardState: votes || appends === 0 ? hardStateOf(number, 'n2') : null,
    reset,
    truncateFrom: cut === null ? null : logIndex(cut),
    entries: Array.from({ length: appends }, (_, at) => entryOf(number, first + at)),
  };
}

it('a merged batch leaves the disk as its writes would, one after the other', async () => {
  const property = fc.property(anySteps, (steps) => {
    const batcher = new PersistBatcher();
    let [naive, merged] = [EMPTY_DISK, EMPTY_DISK];

    for (const [at, step] of steps.entries()) {
      const write = writeOf(step, at + 1, naive);
      naive = withWrite(naive, write);
      batcher.add(write);
      if (!step.endsBatch && at < steps.length - 1) continue;

      const { batch, ticket } = batcher.take()!;
      expect(batch.truncateFrom ?? 0, 'a cut lies within the stored log').toBeLessThanOrEqual(
        lastIndexOf(merged) + 1,
      );
      merged = withWrite(merged, { kind: 'persist', ticket, ...batch });
      expectEqual([merged, ticket, batcher.take()], [naive, write.ticket, null]);
    }
  });
  await fc.assert(property, RUNS);
});

it('an entry counts as durable exactly when the disk has it, and no pending write will drop it', async () => {
  const property = fc.property(anySteps, (steps) => {
    const durability = new Durability(EMPTY_DISK.hardState, NO_INDEX);
    const pending: Persist[] = [];
    let [memory, disk] = [EMPTY_DISK, EMPTY_DISK];

    for (const [at, step] of steps.entries()) {
      const write = writeOf(step, at + 1, memory);
      memory = withWrite(memory, write);
      if (write.hardState !== null) durability.stageHardState(write.hardState);
      if (write.reset !== null) durability.stageReset(write.reset);
      if (write.truncateFrom !== null) durability.stageTruncation(write.truncateFrom);
      durability.stageEntries(write.entries);
      expectEqual(durability.takeStaged(), write);
      pending.push(write);

      // The disk confirms its oldest writes, and may confirm some a second time.
      const done = pending.splice(0, step.endsBatch ? 1 + (step.by % 2) : 0);
      disk = done.reduce(withWrite, disk);
      for (const { ticket } of done.toReversed()) durability.confirm(ticket);

      const safeUpTo = pending.map(({ reset, truncateFrom }) =>
        reset === null ? (truncateFrom ?? Infinity) - 1 : 0,
      );
      expectEqual(durability.durableIndex, Math.min(lastIndexOf(disk), ...safeUpTo));
      for (const { index, term } of memory.log.filter((entry) => entry.index > durability.durableIndex))
        expectEqual(durability.ticketFor(index), term, 'an entry waits for its own write');
      expectEqual(durability.voteTicket, memory.hardState.term);
    }
  });
  await fc.assert(property, RUNS);
});
