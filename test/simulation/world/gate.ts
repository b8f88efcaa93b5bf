/*
 * The membership gate of a simulated node. It has the two objections of a real node: the cluster must not
 * grow too large, and a member must stay until its files are copied. It remembers its answers, so that a
 * check can compare them with the changes that the leader makes.
 */

import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { ClusterMember } from '../../../src/raft/driver/members-payload.ts';
import type { MembershipGate } from '../../../src/raft/driver/membership-gate.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

export interface GateSettings {
  /** How many members the cluster may have beyond its initial nodes. */
  readonly maxGrowth: number;
  /** How long a member must stay after a leader has first asked about its removal. */
  readonly copyMs: number;
}

export const TOO_MANY_MEMBERS = 'the cluster would have too many members';
export const FILES_NOT_COPIED = 'the files of this member are not copied yet';

export class SimulatedGate implements MembershipGate {
  /** The nodes whose addition or removal the gate allowed when it was last asked. */
  readonly mayJoin = new Set<NodeId>();
  readonly mayLeave = new Set<NodeId>();
  readonly #world: World;
  readonly #settings: GateSettings;
  readonly #copiedAtUs = new Map<NodeId, number>();

  constructor(world: World, settings: GateSettings) {
    this.#world = world;
    this.#settings = settings;
  }

  objectionToAddition(members: readonly ClusterMember[], next: readonly ClusterMember[]): string | null {
    const added = next.filter(({ id }) => !members.some((member) => member.id === id));
    const isTooLarge = added.length > 0 && next.length > this.#world.plan.nodes + this.#settings.maxGrowth;

    for (const { id } of added) record(this.mayJoin, id, !isTooLarge);
    return isTooLarge ? TOO_MANY_MEMBERS : null;
  }

  objectionToRemoval(members: readonly ClusterMember[], id: NodeId): string | null {
    const { nowUs, checker } = this.#world;
    const copiedAtUs = this.#copiedAtUs.get(id) ?? nowUs + this.#settings.copyMs * MS;
    this.#copiedAtUs.set(id, copiedAtUs);

    const isCopied = nowUs >= copiedAtUs;
    record(this.mayLeave, id, isCopied);
    if (isCopied) return null;

    const isReplaced = members.some(({ role, replaces }) => role === 'voter' && replaces === id);
    if (isReplaced) checker.census.counts.postponedRemovals += 1;
    return FILES_NOT_COPIED;
  }
}

function record(allowed: Set<NodeId>, id: NodeId, isAllowed: boolean): void {
  if (isAllowed) allowed.add(id);
  else allowed.delete(id);
}
