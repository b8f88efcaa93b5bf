import type { HardState } from '../../../src/raft/core/effect.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import { RECORDS_START, endOfData, sequenceOf } from '../../../src/raft/storage/segments.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import { haveOthers, mayDestroy } from './budget.ts';
import type { Fault } from './plan.ts';

type GoesBack = Extract<Fault, { kind: 'goes-back' }>;

/** A disk as it was, and what its node had promised by then. */
interface Earlier {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly folderId: string | null;
  readonly entries: readonly Entry[];
  readonly state: HardState | null;
}

/** So long after the node has died the others have on their disks what it had sent them. */
const OTHERS_WRITE_MS = 10;

/**
 * Its own files do not tell a node that its disk went back in time. So this strikes only where nobody needs what is forgotten: no term, no vote and no membership,
 * and entries that a majority has without this node. More no Raft can bear: see docs/raft.md. What is wanted is that the node follows on, or, if its leader knows
 * better, is told, stops once, and is taken in again.
 */
export function planToGoBack(world: World, fault: GoesBack, isOver: () => boolean): void {
  const host = world.host(fault.node);
  world.in(Math.max(0, fault.atMs - fault.byMs) * MS, () => {
    const earlier = asItIs(world, host);
    world.in(fault.byMs * MS, () => {
      if (isOver() || host.process === null || !host.isWell || world.plan.budget === 'over') return;
      host.kill('crashed', { of: 'process', keep: 100 }, null, fault.id);
      world.in(OTHERS_WRITE_MS * MS, () => {
        if (!isOver() && host.process === null && mayGoBack(world, host, earlier))
          goBack(world, host, earlier, fault);
        host.restartIn(fault.downMs);
      });
    });
  });
}

function asItIs(world: World, { id, disk: { sim } }: NodeHost): Earlier {
  const { durable, durableState } = world.checker.history.record(id);
  return { files: sim.durableFiles(), folderId: folderOf(sim), entries: [...durable], state: durableState };
}

function mayGoBack(world: World, host: NodeHost, { folderId, entries, state }: Earlier): boolean {
  const { durable, durableState } = world.checker.history.record(host.id);
  const isSamePromise = state?.term === durableState?.term && state?.votedFor === durableState?.votedFor;
  const lost = durable.filter(({ term }, place) => entries[place]?.term !== term);
  const isSameCluster = folderId === folderOf(host.disk.sim) && lost.every(({ kind }) => kind !== 'members');
  return isSamePromise && isSameCluster && mayDestroy(world, host) && haveOthers(world, host, lost);
}

function goBack(world: World, host: NodeHost, { files, entries }: Earlier, { what }: GoesBack): void {
  const { sim } = host.disk;
  sim.settleNames();
  const last = [...files.keys()].findLast((name) => isWritten(name, files.get(name)));
  const concerned = (name: string): boolean =>
    what === 'segment' ? name === last : name !== IDENTITY_FILE && !name.startsWith('aside-');
  for (const name of sim.list()) if (concerned(name) && !files.has(name)) sim.destroy(name);
  for (const [name, bytes] of files) if (concerned(name)) sim.plant(name, bytes);
  host.health.goesBack();
  world.checker.history.record(host.id).goesBackTo(entries);
  world.tell({ kind: 'fault', what: `the disk of ${host.id} goes back: ${what}` });
}

const isWritten = (name: string, bytes: Uint8Array = new Uint8Array()): boolean =>
  sequenceOf(name) !== null && endOfData(bytes, RECORDS_START) > RECORDS_START;

function folderOf(sim: SimDisk): string | null {
  const identity = sim.list().includes(IDENTITY_FILE) ? readIdentity(sim) : null;
  return identity?.doubt === null ? identity.folderId : null;
}
