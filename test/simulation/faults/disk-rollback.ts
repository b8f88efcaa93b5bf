import type { HardState } from '../../../src/raft/core/effect.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import { RECORDS_START, endOfData, sequenceOf } from '../../../src/raft/storage/segments.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import { isDurableOnOthers, mayDestroy } from './budget.ts';
import type { Fault } from './plan.ts';

type GoesBack = Extract<Fault, { kind: 'goes-back' }>;

/** An earlier state of a disk, with the entries, term and vote that were durable then. */
interface DiskImage {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly folderId: string | null;
  readonly entries: readonly Entry[];
  readonly state: HardState | null;
}

/** The time after a node's death within which the others have stored what it sent them. */
const OTHERS_WRITE_MS = 10;

/**
 * Schedules a rollback of a node's disk to an earlier state. A node cannot detect that from its own files,
 * and Raft cannot survive it in general (see docs/raft-internals.md). So it happens only if no term, vote or
 * membership is lost, and a majority without this node has the lost entries. The node must then keep
 * following, or, if its leader notices the loss, stop once and be readmitted.
 */
export function scheduleDiskRollback(world: World, fault: GoesBack, isOver: () => boolean): void {
  const host = world.host(fault.node);
  world.in(Math.max(0, fault.atMs - fault.byMs) * MS, () => {
    const earlier = captureDisk(world, host);
    world.in(fault.byMs * MS, () => {
      if (isOver() || host.process === null || !host.isHealthy || world.plan.budget === 'over') return;
      host.kill('crashed', { of: 'process', keep: 100 }, null, fault.id);
      world.in(OTHERS_WRITE_MS * MS, () => {
        if (!isOver() && host.process === null && mayGoBack(world, host, earlier))
          goBack(world, host, earlier, fault);
        host.restartIn(fault.downMs);
      });
    });
  });
}

function captureDisk(world: World, { id, disk: { sim } }: NodeHost): DiskImage {
  const { durable, durableState } = world.checker.history.record(id);
  return { files: sim.durableFiles(), folderId: folderOf(sim), entries: [...durable], state: durableState };
}

/** Whether the rollback loses no term, vote or membership, and only entries that a majority still has. */
function mayGoBack(world: World, host: NodeHost, { folderId, entries, state }: DiskImage): boolean {
  const { durable, durableState } = world.checker.history.record(host.id);
  const isSameTermAndVote = state?.term === durableState?.term && state?.votedFor === durableState?.votedFor;
  const lost = durable.filter(({ term }, index) => entries[index]?.term !== term);
  const isSameCluster = folderId === folderOf(host.disk.sim) && lost.every(({ kind }) => kind !== 'members');
  return (
    isSameTermAndVote && isSameCluster && mayDestroy(world, host) && isDurableOnOthers(world, host, lost)
  );
}

function goBack(world: World, host: NodeHost, { files, entries }: DiskImage, { what }: GoesBack): void {
  const { sim } = host.disk;
  sim.settleNames();
  const last = [...files.keys()].findLast((name) => isWritten(name, files.get(name)));
  const isRolledBack = (name: string): boolean =>
    what === 'segment' ? name === last : name !== IDENTITY_FILE && !name.startsWith('aside-');
  for (const name of sim.list()) if (isRolledBack(name) && !files.has(name)) sim.destroy(name);
  for (const [name, bytes] of files) if (isRolledBack(name)) sim.plant(name, bytes);

  host.health.goesBack();
  world.checker.history.record(host.id).goesBackTo(entries);
  world.record({ kind: 'fault', what: `the disk of ${host.id} goes back: ${what}` });
}

const isWritten = (name: string, bytes: Uint8Array = new Uint8Array()): boolean =>
  sequenceOf(name) !== null && endOfData(bytes, RECORDS_START) > RECORDS_START;

/** The folder's ID; null if it has none, or if the folder is marked as suspect. */
function folderOf(sim: SimDisk): string | null {
  const identity = sim.list().includes(IDENTITY_FILE) ? readIdentity(sim) : null;
  return identity?.doubt === null ? identity.folderId : null;
}
