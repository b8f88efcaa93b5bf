import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Frame } from '../../../src/raft/driver/frames.ts';
import { decodeMembers, type ClusterMember } from '../../../src/raft/driver/members-payload.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './plan.ts';

const WATCHES_FOR_MS = 600;
/**
 * After their disks resume, the joining nodes report to the leader within this time. No election starts
 * meanwhile.
 */
const HEARD_WITHIN_MS = 8;
/** The time within which the other nodes receive the leader's last entry. */
const HEARD_AFTER_MS = 2;

/** Adds all spare nodes at once, and injects the fault's `fate` while they join. */
export function addSpareNodes(world: World, fault: Extract<Fault, { kind: 'newcomers' }>): void {
  const newcomers = world.operator.addAll();
  switch (fault.fate) {
    case 'together':
      makeReadyTogether(world, newcomers, fault.forMs);
      return;
    case 'unheard':
      leaderDiesPromoting(world, fault);
      return;
    default:
      fault.fate satisfies never;
  }
}

/**
 * Makes the leader find all joining nodes ready to vote at once. When a node learns that its folder is
 * registered, its disk hangs. All disks resume together, and the leader gets no tick until all nodes have
 * reported.
 */
function makeReadyTogether(world: World, newcomers: readonly NodeHost[], forMs: number): void {
  const late = new Set(newcomers.map(({ id }) => id));
  let untilUs: number | null = null;
  watch(world, (from, to, frame) => {
    if (!late.has(to) || typeof memberIn(frame, to)?.folderId !== 'string') return 'continue';
    late.delete(to);
    world.checker.census.counts.heldNewcomers += 1;
    if (untilUs === null) {
      untilUs = world.nowUs + forMs * MS;
      world.at(untilUs, () => {
        world.host(from).ticksStallUntilUs = world.nowUs + HEARD_WITHIN_MS * MS;
      });
    }
    world.host(to).disk.hangsUntilUs = untilUs;
    return late.size === 0 ? 'done' : 'continue';
  });
}

/**
 * The next leader that promotes a learner cannot reach it, and dies after sending the entry to the others.
 * They may then need the vote of a node that does not know that it is a voter.
 */
function leaderDiesPromoting(world: World, { id, forMs }: Extract<Fault, { kind: 'newcomers' }>): void {
  const { mesh } = world;
  watch(world, (from, to, frame) => {
    const votesByItsLog = world.host(to).process?.node.core?.isVoter !== false;
    if (votesByItsLog || memberIn(frame, to)?.role !== 'voter') return 'continue';
    world.checker.census.counts.unheardPromotions += 1;
    mesh.cut(from, to, 1);
    world.in(HEARD_AFTER_MS * MS, () =>
      world.host(from).kill('crashed', { of: 'process', keep: 100 }, 2 * forMs, id),
    );
    world.in((HEARD_AFTER_MS + forMs) * MS, () => mesh.cut(from, to, -1));
    return 'done';
  });
}

/** Passes every frame between nodes to `inspect`, until that returns `done` or the time is up. */
function watch(world: World, inspect: (from: NodeId, to: NodeId, frame: Frame) => 'continue' | 'done'): void {
  const { observers } = world.mesh;
  const observer = (from: NodeId, to: NodeId, frame: Frame): void => {
    if (inspect(from, to, frame) === 'done') observers.delete(observer);
  };
  observers.add(observer);
  world.in(WATCHES_FOR_MS * MS, () => observers.delete(observer));
}

/** This node's record in the last membership entry of the frame, if there is one. */
function memberIn(frame: Frame, node: NodeId): ClusterMember | undefined {
  if (frame.kind !== 'raft' || frame.message.kind !== 'append-entries') return undefined;
  const payload = frame.message.entries.findLast(({ kind }) => kind === 'members')?.payload;
  return payload === undefined ? undefined : decodeMembers(payload).members.find(({ id }) => id === node);
}
