import { describe, expect, it } from 'vitest';
import { DiskForgotError } from '../../../src/raft/core/errors.ts';
import { recordDataLoss } from '../../../src/raft/driver/node-core.ts';
import { bornLab, type LabNode, type NodeLab } from './support/node-lab.ts';

const texts = ({ notes }: LabNode): readonly string[] =>
  notes.bodies.map((one) => Buffer.from(one).toString());

function acknowledge(cluster: NodeLab, node: LabNode, text: string): void {
  const id = cluster.submit(node, text);
  if (!cluster.pass(200, () => node.notes.results.has(id))) throw new Error(`${text} was not acknowledged`);
}

/**
 * Starts three nodes. `lagging` is down when the command 'paid' is acknowledged. Then `forgetful` stops, and
 * its disk loses that entry without any sign of damage.
 */
function clusterWithLostEntry(): {
  readonly cluster: NodeLab;
  readonly leader: LabNode;
  readonly forgetful: LabNode;
  readonly lagging: LabNode;
} {
  const cluster = bornLab(3);
  const leader = cluster.leader!;
  const [forgetful, lagging] = cluster.nodes.filter((node) => node !== leader) as [LabNode, LabNode];
  acknowledge(cluster, leader, 'before');
  cluster.pass(20);
  cluster.kill(lagging);
  acknowledge(cluster, leader, 'paid');
  cluster.pass(20);
  cluster.kill(forgetful);
  forgetful.log.cut(1);
  return { cluster, leader, forgetful, lagging };
}

const startAndExpectDataLoss = (cluster: NodeLab, forgetful: LabNode): void => {
  expect(() => {
    cluster.start(forgetful);
    cluster.pass(60);
  }).toThrow(/the disk has lost entries\. Start the node again/);
  cluster.kill(forgetful);
};

describe('a node whose leader detects that it lost acknowledged entries', () => {
  it('stops, restarts as a non-voter, and votes again once it has the entries', () => {
    const { cluster, leader, forgetful, lagging } = clusterWithLostEntry();
    startAndExpectDataLoss(cluster, forgetful);
    cluster.start(forgetful);
    cluster.pass(60);
    expect(forgetful.node.snapshot()).toMatchObject({ standing: 'recovering' });
    expect(forgetful.node.snapshot().doubt).toContain('the disk has lost entries');
    cluster.start(lagging);
    const isVoting = (): boolean => forgetful.node.snapshot().standing === 'voting';
    expect(cluster.pass(200, () => isVoting() && cluster.isSettled)).toBe(true);
    expect(texts(forgetful)).toEqual(texts(leader));
    expect(texts(forgetful)).toContain('paid');
  });

  it('does not help elect a node that lacks the entries after that leader dies', () => {
    const { cluster, leader, forgetful, lagging } = clusterWithLostEntry();
    startAndExpectDataLoss(cluster, forgetful);
    cluster.kill(leader);
    cluster.start(lagging);
    cluster.start(forgetful);
    expect(cluster.pass(300, () => cluster.leader !== undefined)).toBe(false);
    cluster.start(leader);
    expect(cluster.pass(300, () => cluster.leader !== undefined && cluster.isSettled)).toBe(true);
    acknowledge(cluster, cluster.leader!, 'after');
    cluster.pass(20);
    for (const node of cluster.nodes) expect(texts(node)).toEqual(['before', 'paid', 'after']);
  });

  it('explains what to do if the loss cannot be recorded in the data folder', () => {
    const lossError = new DiskForgotError('the disk has lost entries');
    const failToRecord = (): never => {
      throw new Error('the disk is full');
    };
    expect(() => recordDataLoss(lossError, failToRecord)).toThrow(
      /in its data folder before it votes, and could not \(the disk is full\).*start the node again/,
    );
    expect(() => recordDataLoss(lossError, undefined)).toThrow(lossError);
  });
});
