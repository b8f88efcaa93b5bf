import type { NodeId } from '../../../src/base/ordered-log.ts';
import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import {
  RECORDS_START,
  SECTOR_BYTES,
  newestMark,
  readHeader,
  sequenceOf,
} from '../../../src/raft/storage/segments.ts';
import { isSnapshotFileName } from '../../../src/raft/storage/snapshot-file.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import type { Stream } from '../world/dice.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { World } from '../world/world.ts';
import { batchesOf } from './batches.ts';
import { EMPTYING } from './budget.ts';
import { foreignFolder } from './foreign-folder.ts';
import { replaceMachine } from './replaced-machine.ts';
import { foundSecondCluster } from './second-cluster.ts';
import type { Fault } from './plan.ts';

/** Roughly the size of one batch. */
const LAST_BYTES = 150;

/**
 * Kills the node and destroys durable data in its folder. Afterwards the node must either continue with all
 * its data, or claim nothing it cannot know, delete nothing, and be readmitted by the others.
 */
export function damage(world: World, host: NodeHost, fault: Extract<Fault, { kind: 'damage' }>): void {
  if (fault.how === 'replaced') replaceMachine(world, host, fault.id);
  host.kill('crashed', { of: 'process', keep: 100 }, null, fault.id);
  if (fault.how === 'wipe' && world.ids.length === 1 && !host.isSpare) foundSecondCluster(world, fault.id);
  host.health.damage = 'damaged';
  host.health.keepsPart = !EMPTYING.has(fault.how) && fault.how !== 'foreign';

  const stream = world.dice.of('damage', fault.id);
  const { sim } = host.disk;
  sim.settleNames();
  const record = world.checker.history.record(host.id);
  const segments = sim.list().filter((name) => sequenceOf(name) !== null);
  const segment = segments[stream.below(Math.max(1, segments.length))];
  // A new folder has nothing to lose before its node has contacted others.
  const hadContactedPeers = segments.some((name) => holdsRecords(sim, name)) && knowsItsCluster(sim);

  switch (fault.how) {
    case 'flip':
      if (segment !== undefined) flip(sim, segment, 0, stream, markedEnd(sim.readFile(segment)));
      break;
    case 'flip-end': {
      const last = segments.findLast((name) => markedEnd(sim.readFile(name)) > RECORDS_START);
      if (last === undefined) break;
      const end = markedEnd(sim.readFile(last));
      flip(sim, last, Math.max(RECORDS_START, end - LAST_BYTES), stream, end);
      break;
    }
    case 'flip-snapshot':
      for (const name of sim.list().filter(isSnapshotFileName)) flip(sim, name, 0, stream);
      break;
    case 'flip-mark':
      if (segment !== undefined) flip(sim, segment, 0, stream, RECORDS_START);
      break;
    case 'flip-identity':
      if (sim.list().includes(IDENTITY_FILE)) flip(sim, IDENTITY_FILE, 0, stream);
      break;
    case 'cut':
      if (segment !== undefined) sim.destroy(segment);
      break;
    case 'cut-short':
      cutShort(sim, segments, stream);
      break;
    case 'unmarked':
      unmark(sim, segments, stream);
      break;
    case 'wipe':
    case 'replaced':
      empty(sim);
      host.health.isForeign = false;
      break;
    case 'foreign':
      empty(sim);
      // Use the same members. A foreign one-node cluster would run by itself and be indistinguishable from
      // this one.
      for (const [name, bytes] of foreignFolder(host.id, namesIn(world), stream)) sim.plant(name, bytes);
      host.health.isForeign = true;
      break;
    case 'misplaced': {
      const others = world.hosts.filter((other) => other !== host && other.isHealthy);
      if (others.length > 0 && misplace(sim, stream.pick(others).disk.sim, stream)) record.isEmptied = true;
      break;
    }
    default:
      fault.how satisfies never;
  }

  // If no record of its log is left, the node must not start again as the same server.
  record.markDamaged();
  if (hadContactedPeers && record.hadBefore.length > 0 && !sim.list().some((name) => holdsRecords(sim, name)))
    record.isEmptied = true;
  host.restartIn(fault.downMs);
}

/** Zeroes the end of the log, from a random point in its last third. */
function cutShort(sim: SimDisk, segments: readonly string[], stream: Stream): void {
  const ends = segments.map((name) => markedEnd(sim.readFile(name)));
  const written = ends.map((end) => end - RECORDS_START);
  let left = Math.floor(written.reduce((sum, bytes) => sum + bytes, 0) * stream.next() * 0.34);
  for (const [index, name] of [...segments.entries()].toReversed()) {
    const cut = Math.min(written[index] ?? 0, left);
    const from = (ends[index] ?? 0) - cut;
    // The range may be empty if the log was already cut and the node has not started since.
    const bytes = Math.max(0, endOfBytes(sim.readFile(name)) - from);
    if (cut > 0) sim.overwrite(name, from, new Uint8Array(bytes));
    left -= cut;
  }
}

/**
 * Erases the end of the last segment and both its marks. Three batches stay, or the segment would look new.
 */
function unmark(sim: SimDisk, segments: readonly string[], stream: Stream): void {
  const last = segments.findLast((name) => holdsRecords(sim, name));
  if (last === undefined) return;
  const file = sim.readFile(last);
  const batches = batchesOf(file);

  // `kept` is the last batch that stays: the third or a later one.
  const kept = batches[2 + stream.below(Math.max(1, batches.length - 3))];
  if (kept === undefined) return;
  sim.overwrite(last, kept.end, new Uint8Array(Math.max(0, endOfBytes(file) - kept.end)));
  // The two marks are in the two sectors after the header.
  sim.overwrite(last, SECTOR_BYTES, new Uint8Array(2 * SECTOR_BYTES));
}

/**
 * The position up to which a segment's mark declares it durable. A batch is marked shortly after its sync,
 * and a loss in between is undetectable, so only marked data is damaged.
 */
function markedEnd(file: Uint8Array): number {
  const found = readHeader(file);
  if (found.kind !== 'header') return endOfBytes(file);
  return newestMark(file, found.header.identity)?.position ?? RECORDS_START;
}

/** Flips one bit between `from` and the end of the written data. */
function flip(sim: SimDisk, file: string, from: number, stream: Stream, upTo = Infinity): void {
  const bytes = sim.readFile(file);
  const end = Math.min(upTo, endOfBytes(bytes));
  if (end <= from) return;
  const at = stream.between(from, end - 1);
  sim.overwrite(file, at, Uint8Array.of((bytes[at] ?? 0) ^ (1 << stream.below(8))));
}

/** Replaces the folder, or only its log, with that of another node. Returns whether any data was copied. */
function misplace(sim: SimDisk, other: SimDisk, stream: Stream): boolean {
  const whole = stream.chance(0.5);
  for (const name of sim.list()) if (whole || sequenceOf(name) !== null) sim.destroy(name);
  for (const name of other.list())
    if (whole || sequenceOf(name) !== null) sim.plant(name, other.readFile(name));
  return (
    whole ||
    other.list().some((name) => sequenceOf(name) !== null && endOfBytes(other.readFile(name)) > RECORDS_START)
  );
}

const namesIn = ({ ids, operator }: World): readonly NodeId[] => [
  ...new Set([...ids, ...operator.memberIds]),
];

/** Deletes all files. */
export function empty(sim: SimDisk): void {
  for (const name of sim.list()) sim.destroy(name);
}

/** Whether the file is a log segment with at least one record. */
const holdsRecords = (sim: SimDisk, file: string): boolean =>
  sequenceOf(file) !== null && endOfBytes(sim.readFile(file)) > RECORDS_START;

/** Whether the cluster ID is stored. A node stores it before it first contacts the others. */
function knowsItsCluster(sim: SimDisk): boolean {
  try {
    return readIdentity(sim)?.clusterId !== null;
  } catch {
    // The identity file was damaged earlier, and the node has not started since.
    return true;
  }
}

const endOfBytes = (bytes: Uint8Array): number => bytes.findLastIndex((byte) => byte !== 0) + 1;
