import { logIndex, term } from '../../../src/raft/core/ids.ts';
import {
  encodeMark,
  markOffset,
  newestMark,
  readHeader,
  sequenceOf,
} from '../../../src/raft/storage/segments.ts';
import { batchesOf } from '../faults/batches.ts';
import type { Loss } from '../faults/plan.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

/** Applies a crash to the disk. `survives` decides for each unsynced sector. */
export function lose(sim: SimDisk, loss: Loss, survives: () => boolean): void {
  if (loss.of === 'process') {
    sim.kill(survives);
    return;
  }
  const before = sim.list().map((name) => [name, sim.readFile(name)] as const);
  sim.crash(survives);
  if (loss.of !== 'power-and-batch') return;
  for (const [name, seen] of before)
    if (sequenceOf(name) !== null && sim.list().includes(name)) confirmWhatWasLost(sim, name, seen);
}

/** If the last batch was lost, writes a mark that declares it durable anyway. */
function confirmWhatWasLost(sim: SimDisk, name: string, seen: Uint8Array): void {
  const last = batchesOf(seen).at(-1);
  const file = sim.readFile(name);
  const header = readHeader(file);
  if (last === undefined || header.kind !== 'header') return;
  if ((batchesOf(file).at(-1)?.batch ?? 0) >= last.batch) return;
  const { identity } = header.header;
  const newest = newestMark(file, identity) ?? { counter: 0, term: term(0), index: logIndex(0), cutTo: 0 };
  const mark = {
    ...newest,
    counter: newest.counter + 1,
    sealed: false,
    position: last.end,
    batch: last.batch,
  };
  sim.overwrite(name, markOffset(mark.counter), encodeMark(identity, mark));
}
