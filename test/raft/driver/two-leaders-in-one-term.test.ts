/*
 * Raft assumes that a disk never loses a vote. If one does, two nodes can lead the same term, and the cluster
 * must still end up with a single log.
 */

import { describe, expect, it } from 'vitest';
import { startMemoryCluster, type TestNode, type MemoryCluster } from './support/memory-cluster.ts';

const appliedTexts = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

interface TwoLeaders {
  readonly cluster: MemoryCluster;
  /** Leads the term with a vote that the voter's disk has lost. */
  readonly first: TestNode;
  /** Leads the same term with the voter's second vote. Its log survives. */
  readonly second: TestNode;
  readonly voter: TestNode;
  readonly term: number;
}

const leads = ({ node }: TestNode, term: number): boolean =>
  node.core?.role === 'leader' && node.core.term === term;

/**
 * Rolls a voter's disk back undetectably, so that it votes twice and two of three nodes lead the same term.
 * Both leaders accept commands, and are partitioned from each other.
 */
function createTwoLeaders(): TwoLeaders {
  const cluster = startMemoryCluster(3);
  const second = cluster.leader!;
  const others = cluster.nodes.filter((node) => node !== second);
  cluster.runTicks(10);

  // `second` leads now. It is cut off, and the other two elect `first` in the next term and commit 'paid'.
  let isolated = second;
  // No frame passes between `isolated` and the other nodes.
  cluster.shouldDeliver = ({ from, to }) => (from === isolated.id) === (to === isolated.id);
  const diskBackups = new Map(
    others.map(({ id, log }) => [id, { hardState: log.hardState, entries: [...log.entries] }]),
  );
  const successor = (): TestNode | undefined => others.find(({ node }) => node.core?.role === 'leader');
  expect(cluster.runTicks(200, () => successor() !== undefined)).toBe(true);
  const first = successor()!;
  const voter = others.find((node) => node !== first)!;
  const { term } = first.node.core!;
  const id = cluster.submit(first, 'paid');
  expect(cluster.runTicks(100, () => first.machine.results.has(id))).toBe(true);

  // The voter's disk goes back to before that vote. `first` is now the one cut off, so the voter votes again.
  cluster.kill(voter);
  Object.assign(voter.log, diskBackups.get(voter.id));
  isolated = first;
  cluster.start(voter);
  // The first leader gets no ticks meanwhile, or it would step down.
  for (let n = 0; n < 60 && !leads(second, term); n += 1) {
    for (const { node } of [second, voter]) node.tick();
    cluster.settle();
  }
  expect([leads(first, term), leads(second, term)]).toEqual([true, true]);
  cluster.submit(second, 'other');
  return { cluster, first, second, voter, term };
}

/**
 * Runs for `ticks`, and restarts any node that throws, as a service manager would. Returns the error
 * messages.
 */
function runWithRestarts(cluster: MemoryCluster, ticks: number): readonly string[] {
  const errors: string[] = [];
  for (let n = 0; n < ticks; n += 1) {
    for (const member of cluster.running) {
      member.node.tick();
      try {
        member.node.turn();
      } catch (error) {
        errors.push(`${member.id}: ${(error as Error).message}`);
        cluster.kill(member);
        cluster.start(member);
      }
    }
    try {
      cluster.settle();
    } catch {
      // Restart the node that threw, which has recorded its data loss.
      for (const member of cluster.running) if (member.dataLoss !== null) cluster.restart(member);
    }
    if (n % 10 === 9) cluster.connectAll();
  }
  return errors;
}

/** Ends the partition, and expects both leaders to end up with the same commands, and all nodes to vote. */
function healAndExpectConvergence({ cluster, first, second }: TwoLeaders): void {
  cluster.shouldDeliver = () => true;
  runWithRestarts(cluster, 300);
  expect(cluster.runTicks(400, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
  expect(appliedTexts(first)).toEqual(appliedTexts(second));
  expect(cluster.nodes.map(({ node }) => node.status().standing)).toEqual(['voting', 'voting', 'voting']);
}

// `first` has committed 'paid', and `second` has accepted 'other'. Only 'other' survives. Where 15 ticks pass
// first, which is more than an election timeout, `first` steps down before the partition ends.
describe('two leaders in one term, after a disk lost a vote', () => {
  it('converge on the log of the leader that kept the voter', () => {
    const scenario = createTwoLeaders();
    scenario.cluster.runTicks(15);
    healAndExpectConvergence(scenario);
    expect(appliedTexts(scenario.first)).toEqual(['other']);
  });

  it('converge if they reconnect while both still lead', () => {
    const scenario = createTwoLeaders();
    healAndExpectConvergence(scenario);
    expect(appliedTexts(scenario.first)).toEqual(['other']);
  });

  it('converge after the leader that lost the voter restarts', () => {
    const scenario = createTwoLeaders();
    scenario.cluster.runTicks(15);
    scenario.cluster.restart(scenario.first);
    healAndExpectConvergence(scenario);
    expect(appliedTexts(scenario.first)).toEqual(['other']);
  });

  it('converge if they reconnect in a later term', () => {
    const scenario = createTwoLeaders();
    const { cluster, voter, second, term } = scenario;
    cluster.runTicks(15);
    second.node.transfer(voter.id);
    expect(
      cluster.runTicks(100, () => voter.node.core?.role === 'leader' && voter.node.core.term > term),
    ).toBe(true);
    healAndExpectConvergence(scenario);
    expect(appliedTexts(scenario.first)).toEqual(['other']);
  });
});
