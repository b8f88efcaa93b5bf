/*
 * The damage budget: decides whether a fault may destroy durable data without exceeding what the cluster must
 * survive.
 */

import type { NodeId } from '../../../src/base/ordered-log.ts';
import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import { readIdentity } from '../../../src/raft/storage/folder-identity.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { majorityOf, votersOf } from '../invariants/quorum.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { Damage } from './plan.ts';
import type { World } from '../world/world.ts';

/** Kinds of damage that leave a folder effectively empty. */
export const EMPTYING: ReadonlySet<Damage> = new Set(['wipe', 'replaced', 'misplaced', 'flip-identity']);

/** Nodes whose damaged disks still count against the budget, because they have not rejoined and caught up. */
const damagedNodes = ({ hosts }: World): readonly NodeId[] =>
  hosts.filter(({ isHealthy }) => !isHealthy).map(({ id }) => id);

/** The voters of the committed membership. */
function committedVoters(world: World): readonly NodeId[] {
  const committed = world.checker.history.memberships.at(-1);
  return committed === undefined ? world.ids : votersOf(committed);
}

/** The voters of each membership that some node uses, and that may still be committed. */
function votersInForce(world: World): readonly (readonly NodeId[])[] {
  return world.hosts.flatMap(({ process }) => {
    const core = process?.node.core ?? null;
    return core === null || core.membership.members.length === 0 ? [] : [votersOf(core.membership)];
  });
}

const voterSets = (world: World): readonly (readonly NodeId[])[] => [
  committedVoters(world),
  ...votersInForce(world),
];

/**
 * Whether the cluster is a single node whose folder lists no other voter. A joining node is recorded there
 * first.
 */
export const isAlone = (world: World): boolean =>
  voterSets(world).every(({ length }) => length === 1) && world.hosts.every(listsNoOtherVoter);

function listsNoOtherVoter({ disk: { sim }, isHealthy }: NodeHost): boolean {
  if (!isHealthy || !sim.list().includes(IDENTITY_FILE)) return true;
  return (readIdentity(sim)?.voters.length ?? 0) <= 1;
}

const isMinority = (hit: readonly NodeId[], voters: readonly NodeId[]): boolean =>
  voters.filter((voter) => hit.includes(voter)).length <= (voters.length - 1) / 2;

/**
 * Whether only this disk may know of the bootstrap. Destroying it would correctly lead to a second bootstrap.
 */
const isBootstrapUncommitted = ({ checker: { history } }: World, { id }: NodeHost): boolean =>
  history.committed.length === 0 && history.record(id).durable.length > 0;

/**
 * Whether durable data on this node may be destroyed. The node loses its identity, so a majority must remain.
 */
export function mayDestroy(world: World, host: NodeHost): boolean {
  const hit = [...damagedNodes(world), host.id];
  if (world.plan.budget === 'over') return !host.isSpare && world.ids.some((id) => !hit.includes(id));
  return !isBootstrapUncommitted(world, host) && voterSets(world).every((voters) => isMinority(hit, voters));
}

/**
 * Whether a majority of the other voters has intact disks. A leader cannot know that of a node that just
 * died.
 */
export const othersHaveIntactMajority = (world: World, id: NodeId): boolean =>
  world.plan.operatorKnowsDisks !== true ||
  isMinority(
    damagedNodes(world),
    committedVoters(world).filter((voter) => voter !== id),
  );

/** Whether these entries are durable on a majority without this node, in every membership in use. */
export function isDurableOnOthers(world: World, { id }: NodeHost, entries: readonly Entry[]): boolean {
  const has = (voter: NodeId): boolean => {
    const { durable } = world.checker.history.record(voter);
    return entries.every(({ index, term }) => durable[index - 1]?.term === term);
  };
  return voterSets(world).every(
    (voters) => voters.filter((voter) => voter !== id && has(voter)).length >= majorityOf(voters.length),
  );
}

/**
 * Changes the kind of damage so that an empty and a foreign folder never exist together. A node with an empty
 * folder joins the first cluster that contacts it, which could be the foreign one.
 */
export function withCompatibleDamage<T extends { readonly how: Damage }>(world: World, fault: T): T {
  const hasForeignFolder = world.hosts.some(({ health }) => health.isForeign);
  const hasEmptyFolder = world.hosts.some(
    ({ health }) => health.damage === 'damaged' && !health.keepsPart && !health.isForeign,
  );
  if (hasForeignFolder && EMPTYING.has(fault.how)) return { ...fault, how: 'flip' };
  if (hasEmptyFolder && fault.how === 'foreign') return { ...fault, how: 'wipe' };
  return fault;
}

/**
 * Whether these disks may lose the batch being written but keep the mark that confirms it. The batch was
 * never acknowledged, but such a node loses its identity unless it is the only one.
 */
export function mayLoseBatch(world: World, nodes: readonly NodeId[]): boolean {
  const hit = [...damagedNodes(world), ...nodes];
  return (
    world.plan.budget === 'over' ||
    (isAlone(world) && world.hosts.every(({ health }) => health.damage !== 'damaged')) ||
    voterSets(world).every((voters) => isMinority(hit, voters))
  );
}
