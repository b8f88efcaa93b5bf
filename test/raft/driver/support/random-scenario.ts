/* Whatever faults occur, every command whose result a node has reported must end up on all members, once. */

import { expect } from 'vitest';
import { seededRandom } from '../../../../src/raft/core/random.ts';
import { statusOfNode, unexplained } from '../../library/explains-itself.ts';
import {
  addressesOf,
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './memory-cluster.ts';

const settings = {
  ...TEST_SETTINGS,
  snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 3_000, trailingBytes: 500, windowBytes: 4_096 },
};
const STEPS = 60;
const textsOf = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

/**
 * Subjects a cluster to seeded random events: kills, lost frames, lost data folders, snapshots and leadership
 * transfers.
 */
class RandomScenario {
  readonly cluster: MemoryCluster;
  readonly acknowledged = new Set<string>();
  readonly #random: { below(limit: number): number };
  /** For each node, the text of the commands submitted to its current process, by submission ID. */
  readonly #waiting = new Map<TestNode, Map<number, string>>();
  /**
   * Nodes whose data folder has changed. They count as different servers until the cluster makes them voters
   * again.
   */
  readonly #replaced = new Set<TestNode>();
  #submittedCount = 0;

  constructor(seed: number) {
    // For every third seed the clock runs fast, so that a turn cannot process all pending input.
    this.cluster = startMemoryCluster(3, { settings, clockStepMs: seed % 3 === 0 ? 3 : 0 });
    this.#random = seededRandom(seed);
  }

  step(): void {
    const { cluster } = this;
    const target = cluster.nodes[this.#random.below(cluster.nodes.length)]!;
    // Five of the twelve values submit commands. Each of the others injects a fault, or repairs one.
    const action = this.#random.below(12);
    if (action < 5) for (let n = this.#random.below(8); n >= 0; n -= 1) this.#submit(target);
    else if (action === 5) this.#kill(target);
    else if (action === 6 && !target.isUp) cluster.start(target);
    else if (action === 7 && this.#othersAreIntact(target)) this.#swapFolder(target);
    else if (action === 8 && this.#othersAreIntact(target))
      this.#restartWithFolder(target, { kind: 'suspect', lost: this.#random.below(6) });
    else if (action === 9 && target.isUp) target.node.administer({ kind: 'take-snapshot' }, () => undefined);
    else if (action === 10 && target.isUp) target.node.transfer(null);
    else if (action === 11 && this.#random.below(4) === 0) this.#powerCut();
    else if (action === 11) this.#replaceRandomMember();

    // Then 1 to 15 ticks pass. In one step of three, the network loses 30% of the frames meanwhile.
    const lossPercent = this.#random.below(3) === 0 ? 30 : 0;
    cluster.shouldDeliver = () => this.#random.below(100) >= lossPercent;
    cluster.runTicks(1 + this.#random.below(15));
    this.#collectAcknowledged();
    this.#compareStateHashes();
    for (const { node } of cluster.running) expect(unexplained(statusOfNode(node))).toBeNull();
  }

  /** Restarts all nodes and repairs the network. Returns whether all members then converge and vote. */
  heal(): boolean {
    const { cluster } = this;
    cluster.shouldDeliver = () => true;
    for (const target of cluster.nodes) if (!target.isUp) cluster.start(target);
    const isHealthy = () =>
      this.members.length >= 3 &&
      cluster.isInSyncAmong(this.members) &&
      this.members.every(({ node }) => node.status().standing === 'voting');
    const healed = cluster.runTicks(1_500, isHealthy);
    this.#collectAcknowledged();
    return healed;
  }

  /** The members according to the leader. Empty if there is no leader. */
  get members(): readonly TestNode[] {
    const ids = this.cluster.leader?.node.status().members.map(({ id }) => id) ?? [];
    return this.cluster.nodes.filter(({ id }) => ids.includes(id));
  }

  /** Replaces a random member, running or not, with a new node. */
  #replaceRandomMember(): void {
    const { cluster, members } = this;
    const old = members[this.#random.below(Math.max(1, members.length))];
    if (old === undefined || cluster.nodes.length > 6 || !members.every((member) => this.#isIntact(member)))
      return;
    const joining = cluster.join(`n${cluster.nodes.length + 1}`);
    cluster.connectAll();
    const member = { ...addressesOf(joining.id), folderId: null };
    cluster.leader?.node.administer({ kind: 'replace-member', old: old.id, member }, () => undefined);
  }

  #submit(target: TestNode): void {
    if (!target.isUp) return;
    const text = `text ${(this.#submittedCount += 1)} `.padEnd(100, '.');
    const answer = target.node.submit(Buffer.from(text));
    if (answer.kind === 'refused') return;
    const waiting = this.#waiting.get(target) ?? new Map<number, string>();
    this.#waiting.set(target, waiting.set(answer.id, text));
  }

  /** Records the commands acknowledged so far, which must never be lost. */
  #collectAcknowledged(): void {
    for (const [target, waiting] of this.#waiting) {
      for (const id of target.machine.results.keys()) {
        const text = waiting.get(id);
        if (text !== undefined) this.acknowledged.add(text);
      }
    }
  }

  /** Checks that nodes with the same applied index have the same state. */
  #compareStateHashes(): void {
    const hashes = new Map<number, string>();
    for (const { node, id } of this.cluster.running) {
      const { appliedIndex, stateHash } = node.status();
      if (appliedIndex === 0) continue;
      expect(hashes.get(appliedIndex) ?? stateHash, `${id} at ${appliedIndex}`).toBe(stateHash);
      hashes.set(appliedIndex, stateHash);
    }
  }

  /** Unmounts the node's volume, or mounts it again after the node has used another folder. */
  #swapFolder(target: TestNode): void {
    this.#restartWithFolder(target, { kind: target.unmountedFolder === null ? 'emptied' : 'remounted' });
  }

  /** Whether the node has the data folder with which the cluster knows it as a voter. */
  #isIntact(target: TestNode): boolean {
    if (target.clusterId === null) return false;
    if (!this.#replaced.has(target)) return true;

    // A changed folder counts only once it is a voter in the log of every member. Equal applied indexes do
    // not show that, because the leader uses a membership before it is committed. If only the leader n3 has
    // the promotion of n1, and loses its disk, the voters are still n2 and n3, and n2 is no majority.
    const { cluster, members } = this;
    const knowsAsVoter = ({ node }: TestNode): boolean => {
      const known = node.status().members.find(({ id }) => id === target.id);
      return known?.folderId === target.folderId && known.role === 'voter';
    };
    const haveConverged =
      members.length > 0 && members.every(({ isUp }) => isUp) && cluster.isInSyncAmong(members);
    if (haveConverged && members.every(knowsAsVoter)) this.#replaced.delete(target);
    return !this.#replaced.has(target);
  }

  #kill(target: TestNode): void {
    if (!target.isUp) return;
    this.#collectAcknowledged();
    this.#waiting.delete(target);
    this.cluster.kill(target);
  }

  #restartWithFolder(target: TestNode, folder: Parameters<MemoryCluster['start']>[1]): void {
    this.#kill(target);
    this.cluster.start(target, folder);
    this.#replaced.add(target);
  }

  /** Kills and restarts all nodes. Pending writes are lost, and completed ones survive. */
  #powerCut(): void {
    for (const target of this.cluster.nodes) this.#kill(target);
    for (const target of this.cluster.nodes) this.cluster.start(target);
  }

  /** Safety is guaranteed only if at most one disk has lost data at a time. */
  #othersAreIntact(target: TestNode): boolean {
    return this.cluster.nodes.every((other) => other === target || this.#isIntact(other));
  }
}

/** Plays the scenario of this seed, lets the cluster recover, and checks the commands of every member. */
export function playRandomScenario(seed: number): RandomScenario {
  const scenario = new RandomScenario(seed);
  for (let n = 0; n < STEPS; n += 1) scenario.step();
  expect(scenario.heal(), 'the cluster recovers').toBe(true);

  for (const target of scenario.members) {
    const texts = textsOf(target);
    expect(new Set(texts).size, `twice at ${target.id}`).toBe(texts.length);
    const applied = new Set(texts);
    expect(
      [...scenario.acknowledged].filter((text) => !applied.has(text)),
      `missing at ${target.id}`,
    ).toEqual([]);
  }
  return scenario;
}
