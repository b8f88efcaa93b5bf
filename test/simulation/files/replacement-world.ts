/*
 * A cluster in which a node is replaced. Raft's driver, `RemovalGuard` and `FileKeeper` are the real ones.
 * Disks, transfers and inventories are simulated, and a damaged copy is repaired by fetching it again.
 */

import { expect } from 'vitest';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import { RemovalGuard } from '../../../src/node/removal-guard.ts';
import type { MembershipGate } from '../../../src/raft/driver/membership-gate.ts';
import type { AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import type { PostponedRemoval } from '../../../src/status/node-status.ts';
import type { Inventory, InventoryCheck } from '../../../src/uploads/file-inventory.ts';
import { FileKeeper } from '../../../src/uploads/file-keeper.ts';
import {
  addressesOf,
  startMemoryCluster,
  type MemoryCluster,
} from '../../raft/driver/support/memory-cluster.ts';

export type Copy = 'intact' | 'damaged' | 'absent';

/** The node that is replaced. */
export const OLD = nodeId('n1');
const NEW = nodeId('new');

const STEP_MS = 1_000;
/** `runTicks` retries refused connections at every fifth tick. */
const TICKS_PER_STEP = 5;
const FILE_BYTES = 10;

interface Fetch {
  readonly id: string;
  readonly from: NodeId;
}

/** What a node loses when it restarts. */
interface Process {
  readonly guard: RemovalGuard;
  readonly keeper: FileKeeper;
  readonly fetches: Fetch[];
  readonly verified: Set<string>;
}

export class ReplacementWorld {
  /** While this is false, every transfer of an intact copy is interrupted. */
  canCopy = false;
  /** Whether an operator has asked to remove the old node, and so has given up its last copies. */
  #isLossAccepted = false;
  #nowMs = 0;
  readonly #cluster: MemoryCluster;
  /** The copies of each file, by its ID and the node. */
  readonly #files: ReadonlyMap<string, Map<NodeId, Copy>>;
  readonly #processes = new Map<NodeId, Process>();

  /** @param files the copies of each file on n1, n2, and so on. */
  constructor(size: number, files: readonly (readonly Copy[])[]) {
    const byNode = (copies: readonly Copy[]) =>
      new Map(copies.map((copy, at) => [nodeId(`n${at + 1}`), copy]));
    this.#files = new Map(files.map((copies, at) => [`file ${at}`, byNode(copies)]));
    this.#cluster = startMemoryCluster(size, { gateOf: (node) => this.#startProcess(node) });
  }

  get nodes(): readonly NodeId[] {
    return this.#cluster.nodes.map(({ id }) => id);
  }

  get leader(): NodeId | undefined {
    return this.#cluster.leader?.id;
  }

  /** Whether the leader's log has the removal of the old node. */
  get isRemoved(): boolean {
    return this.#cluster.leader?.node.status().members.every(({ id }) => id !== OLD) === true;
  }

  /** What the leader reports about the removal. */
  get postponed(): PostponedRemoval | undefined {
    return this.leader && this.#processes.get(this.leader)!.guard.postponed[0];
  }

  /** The nodes with an intact copy, for each file. */
  get holders(): readonly (readonly NodeId[])[] {
    return [...this.#files.keys()].map((id) =>
      this.nodes.filter((node) => this.#copy(id, node) === 'intact'),
    );
  }

  isUp(node: NodeId): boolean {
    return this.#cluster.get(node).isUp;
  }

  stop(node: NodeId): void {
    if (this.isUp(node)) this.#cluster.kill(this.#cluster.get(node));
  }

  start(node: NodeId): void {
    if (!this.isUp(node)) this.#cluster.start(this.#cluster.get(node));
  }

  transferTo(node: NodeId): void {
    this.#administer({ kind: 'transfer', to: node });
  }

  async beginReplacement(): Promise<void> {
    this.#cluster.join(NEW);
    this.#cluster.connectAll();
    this.#administer({ kind: 'replace-member', old: OLD, member: { ...addressesOf(NEW), folderId: null } });
    await this.run(1);
    this.#cluster.connectAll();
  }

  /** Does what `conclave members remove` does once. */
  requestRemoval(): void {
    this.#isLossAccepted = true;
    this.#administer({ kind: 'remove-member', id: OLD });
  }

  /** Runs this many steps, or until the condition holds. Stops at the removal, and checks the copies then. */
  async run(steps: number, until: () => boolean = () => false): Promise<void> {
    for (let step = 0; step < steps && !this.isRemoved && !until(); step += 1) {
      this.#nowMs += STEP_MS;
      for (const { id } of this.#cluster.running) this.#fetchFiles(id);
      this.#cluster.runTicks(TICKS_PER_STEP);

      // Lets a survey finish.
      await new Promise(setImmediate);
    }
    if (this.isRemoved) this.#checkCopies();
  }

  /** Each file that the old node takes with it must be intact on a majority of the others. */
  #checkCopies(): void {
    for (const holders of this.holders.filter((nodes) => nodes.includes(OLD))) {
      const copiesLeft = holders.length - 1;
      if (copiesLeft === 0 && this.#isLossAccepted) continue;
      expect(copiesLeft, 'intact copies after the removal').toBeGreaterThan((this.nodes.length - 1) / 2);
    }
  }

  #administer(request: AdminRequest): void {
    this.#cluster.leader?.node.administer(request, () => undefined);
  }

  #copy(id: string, node: NodeId): Copy {
    return this.#files.get(id)!.get(node) ?? 'absent';
  }

  #startProcess(self: NodeId): MembershipGate {
    const ids = [...this.#files.keys()];
    const fetches: Fetch[] = [];
    const keeper = new FileKeeper(self, (task) => task.kind === 'fetch' && fetches.push(task));
    for (const id of ids) if (this.#copy(id, self) !== 'absent') keeper.addHeld(id, 0, this.#nowMs);
    keeper.setReferenced(ids);

    const guard = new RemovalGuard({
      source: {
        referencedFiles: () => ids.map((id) => ({ id, bytes: FILE_BYTES })),
        inventoryOf: async (node, check) => this.#inventoryOf(node, check),
      },
      term: () => this.#cluster.get(self).node.core?.term ?? 0,
      catchUp: async () => true,
      isAlive: (node) => this.isUp(node),
      nowMs: () => this.#nowMs,
    });

    this.#processes.set(self, { guard, keeper, fetches, verified: new Set() });
    return {
      objectionToAddition: () => null,
      objectionToRemoval: (...question) => guard.objection(...question),
    };
  }

  /** Ends the node's fetches, and lets it begin the next ones. */
  #fetchFiles(node: NodeId): void {
    const { keeper, fetches } = this.#processes.get(node)!;
    for (const { id, from } of fetches.splice(0)) {
      const outcome = this.isUp(from) ? this.#read(id, from) : 'failed';
      if (outcome !== 'intact') keeper.onFetchFailed(id, outcome, this.#nowMs);
      else if (!this.canCopy) keeper.onFetchFailed(id, 'interrupted', this.#nowMs);
      else {
        this.#files.get(id)!.set(node, 'intact');
        keeper.addHeld(id, this.#nowMs, this.#nowMs);
        keeper.onFetched(id, this.#nowMs);
      }
    }

    keeper.setMembers(this.#cluster.get(node).node.status().members);
    keeper.tick(this.#nowMs, true);
  }

  /** Reads a copy, which is how its node notices damage. */
  #read(id: string, node: NodeId): Copy {
    const copy = this.#copy(id, node);
    if (copy === 'damaged') this.#processes.get(node)!.keeper.removeHeld(id);
    return copy;
  }

  #inventoryOf(node: NodeId, check: InventoryCheck): Inventory {
    if (!this.isUp(node)) throw new Error('connection refused');

    const { keeper, verified } = this.#processes.get(node)!;
    const held = new Map(Array.from(keeper.held, (id) => [id, FILE_BYTES]));
    const inventory = { held, arriving: new Map(), beyondRepair: keeper.beyondRepair, problem: null };
    if (check === 'sizes') return inventory;

    // The node verifies one copy between two surveys.
    const unverified = new Map([...held].filter(([id]) => !verified.has(id)));
    const [next] = unverified.keys();
    if (next !== undefined && this.#read(next, node) === 'intact') verified.add(next);
    return { ...inventory, unverified };
  }
}
