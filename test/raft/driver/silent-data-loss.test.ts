/* A disk loses acknowledged entries and leaves no trace of it, so only the leader can notice. */

import { describe, expect, it } from 'vitest';
import { DiskForgotError } from '../../../src/raft/core/errors.ts';
import { recordDataLoss } from '../../../src/raft/driver/node-core.ts';
import { startMemoryCluster, type TestNode, type MemoryCluster } from './support/memory-cluster.ts';

const appliedTexts = ({ machine }: TestNode): readonly string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

function commitCommand(cluster: MemoryCluster, node: TestNode, text: string): void {
  const id = cluster.submit(node, text);
  if (!cluster.runTicks(200, () => node.machine.results.has(id)))
    throw new Error(`${text} was not acknowledged`);
}

/**
 * Starts three nodes. `lagging` is down when the command 'paid' is acknowledged. Then `forgetful` stops, and
 * its disk loses that entry without any sign of damage.
 */
function clusterWithLostEntry(): {
  readonly cluster: MemoryCluster;
  readonly leader: TestNode;
  readonly forgetful: TestNode;
  readonly lagging: TestNode;
} {
  const cluster = startMemoryCluster(3);
  const leader = cluster.leader!;
  const [forgetful, lagging] = cluster.nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  commitCommand(cluster, leader, 'before');
  cluster.runTicks(20);
  cluster.kill(lagging);
  commitCommand(cluster, leader, 'paid');
  cluster.runTicks(20);
  cluster.kill(forgetful);
  forgetful.log.cut(1);
  return { cluster, leader, forgetful, lagging };
}

/** Starts the node, expects it to throw when the leader's messages reveal the loss, and ends its process. */
const startAndExpectDataLoss = (cluster: MemoryCluster, forgetful: TestNode): void => {
  expect(() => {
    cluster.start(forgetful);
    cluster.runTicks(60);
  }).toThrow(/the disk has lost entries\. Start the node again/);
  cluster.kill(forgetful);
};

describe('a node whose leader detects that it lost acknowledged entries', () => {
  it('stops, restarts as a non-voter, and votes again once it has the entries', () => {
    const { cluster, leader, forgetful, lagging } = clusterWithLostEntry();
    startAndExpectDataLoss(cluster, forgetful);

    // The leader alone is no majority, so the node cannot be readmitted until `lagging` is back.
    cluster.start(forgetful);
    cluster.runTicks(60);
    expect(forgetful.node.status()).toMatchObject({ standing: 'recovering' });
    expect(forgetful.node.status().doubt).toContain('the disk has lost entries');

    cluster.start(lagging);
    const isVoting = (): boolean => forgetful.node.status().standing === 'voting';
    expect(cluster.runTicks(200, () => isVoting() && cluster.isInSync)).toBe(true);
    expect(appliedTexts(forgetful)).toEqual(appliedTexts(leader));
    expect(appliedTexts(forgetful)).toContain('paid');
  });

  it('does not help elect a node that lacks the entries after that leader dies', () => {
    const { cluster, leader, forgetful, lagging } = clusterWithLostEntry();
    startAndExpectDataLoss(cluster, forgetful);

    // Neither of the two running nodes has 'paid'.
    cluster.kill(leader);
    cluster.start(lagging);
    cluster.start(forgetful);
    expect(cluster.runTicks(300, () => cluster.leader !== undefined)).toBe(false);

    cluster.start(leader);
    expect(cluster.runTicks(300, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
    commitCommand(cluster, cluster.leader!, 'after');
    cluster.runTicks(20);
    for (const node of cluster.nodes) expect(appliedTexts(node)).toEqual(['before', 'paid', 'after']);
  });

  it('explains what to do if the loss cannot be recorded in the data folder', () => {
    const lossError = new DiskForgotError('the disk has lost entries');
    const failToRecord = (): never => {
      throw new Error('the disk is full');
    };

    expect(() => recordDataLoss(lossError, failToRecord)).toThrow(
      /in its data folder before it votes, and could not \(the disk is full\).*start the node again/,
    );

    // Without a function to record the loss, the original error is thrown.
    expect(() => recordDataLoss(lossError, undefined)).toThrow(lossError);
  });
});
