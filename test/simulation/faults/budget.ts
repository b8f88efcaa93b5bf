import type { NodeId } from '../../../src/base/ordered-log.ts';
import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { majorityOf, votersOf } from '../invariants/quorum.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { Damage } from './plan.ts';
import type { World } from '../world/world.ts';

/** After these a folder is empty, or is as good as. */
export const EMPTYING: ReadonlySet<Damage> = new Set(['wipe', 'misplaced', 'flip-identity']);

/** Disks that were hit count until their nodes are well again: members by their present folders, and with all that is committed. */
const unwell = ({ hosts }: World): readonly NodeId[] =>
  hosts.filter(({ isWell }) => !isWell).map(({ id }) => id);

/** The voters of the committed membership. */
function committedVoters(world: World): readonly NodeId[] {
  const committed = world.checker.history.memberships.at(-1);
  return committed === undefined ? world.ids : votersOf(committed);
}

/** Those of every membership that some node goes by, and that may be committed yet. */
function votersInForce(world: World): readonly (readonly NodeId[])[] {
  return world.hosts.flatMap(({ process }) => {
    const core = process?.node.core ?? null;
    return core === null || core.membership.members.length === 0 ? [] : [votersOf(core.membership)];
  });
}

const electorates = (world: World): readonly (readonly NodeId[])[] => [
  committedVoters(world),
  ...votersInForce(world),
];

/** Whether one node is all of the cluster, and its folder knows of nobody else: one that is about to join is noted there first. */
export const isAlone = (world: World): boolean =>
  electorates(world).every(({ length }) => length === 1) && world.hosts.every(knowsNobodyElse);

function knowsNobodyElse({ disk: { sim }, isWell }: NodeHost): boolean {
  if (!isWell || !sim.list().includes(IDENTITY_FILE)) return true;
  return (readIdentity(sim)?.voters.length ?? 0) <= 1;
}

const isMinority = (hit: readonly NodeId[], voters: readonly NodeId[]): boolean =>
  voters.filter((voter) => hit.includes(voter)).length <= (voters.length - 1) / 2;

/** Its disk alone may know of the cluster's birth, of which nothing was told to anybody: without it another one is born, which is as it should be. */
const isUncertainlyBorn = ({ checker: { history } }: World, { id }: NodeHost): boolean =>
  history.committed.length === 0 && history.record(id).durable.length > 0;

/** Whether something durable on this node's disk may be destroyed: the server that it was is gone then, and a majority must be left. */
export function mayDestroy(world: World, host: NodeHost): boolean {
  const hit = [...unwell(world), host.id];
  if (world.plan.budget === 'over') return !host.isSpare && world.ids.some((id) => !hit.includes(id));
  return !isUncertainlyBorn(world, host) && electorates(world).every((voters) => isMinority(hit, voters));
}

/** Whether a majority of the other voters has whole disks. A leader cannot know that of a node that has just died. */
export const isLeftWell = (world: World, id: NodeId): boolean =>
  world.plan.operatorKnowsDisks !== true ||
  isMinority(
    unwell(world),
    committedVoters(world).filter((voter) => voter !== id),
  );

/** Whether a majority without this node has all these entries on its disks, by every membership that anybody goes by. */
export function haveOthers(world: World, { id }: NodeHost, entries: readonly Entry[]): boolean {
  const has = (voter: NodeId): boolean => {
    const { durable } = world.checker.history.record(voter);
    return entries.every(({ index, term }) => durable[index - 1]?.term === term);
  };
  return electorates(world).every(
    (voters) => voters.filter((voter) => voter !== id && has(voter)).length >= majorityOf(voters.length),
  );
}

/** Whoever comes with an empty folder joins the cluster that speaks to it first; one of the same names must not be about. */
export function asMayBe<T extends { readonly how: Damage }>(world: World, fault: T): T {
  const isForeignAbout = world.hosts.some(({ health }) => health.isElsewhere);
  const isEmptyAbout = world.hosts.some(
    ({ health }) => health.hurt === 'damaged' && !health.keepsPart && !health.isElsewhere,
  );
  if (isForeignAbout && EMPTYING.has(fault.how)) return { ...fault, how: 'flip' };
  if (isEmptyAbout && fault.how === 'foreign') return { ...fault, how: 'wipe' };
  return fault;
}

/**
 * Whether these disks may lose the batch that they were writing, and keep the mark that confirms it: nobody was told of it, but each server is gone that has
 * such a disk, unless it is alone.
 */
export function mayLoseBatch(world: World, nodes: readonly NodeId[]): boolean {
  const hit = [...unwell(world), ...nodes];
  return (
    world.plan.budget === 'over' ||
    (isAlone(world) && world.hosts.every(({ health }) => health.hurt !== 'damaged')) ||
    electorates(world).every((voters) => isMinority(hit, voters))
  );
}
