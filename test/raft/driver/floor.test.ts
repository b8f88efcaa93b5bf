/*
 * `WITH_FLOOR` is a release that runs only under version 2, and a `program` of undefined one that knows only
 * version 1. The test state machine returns the number of commands applied so far, times ten under version 2.
 */

import { describe, expect, it } from 'vitest';
import type { SupportedVersions } from '../../../src/raft/driver/versions.ts';
import { NEXT_PROGRAM, programOf } from '../../support/next-program.ts';
import { MemoryCluster, startMemoryCluster, type TestNode } from './support/memory-cluster.ts';

const WITH_FLOOR: SupportedVersions = { ...NEXT_PROGRAM, floor: 2 };

function start(cluster: MemoryCluster, nodes: readonly TestNode[], program = WITH_FLOOR): void {
  for (const node of nodes) {
    node.program = program;
    cluster.start(node);
  }
}

/** Returns a stopped cluster whose log has one command under version 1. */
function stoppedCluster(): MemoryCluster {
  const cluster = startMemoryCluster(3);
  cluster.submit(cluster.leader!, 'old');
  cluster.runTicks(20);
  for (const node of cluster.nodes) cluster.kill(node);
  return cluster;
}

const versionsOf = ({ running }: MemoryCluster) =>
  running.map(({ node }) => node.status().versions.behaviour);
const versionEntriesOf = ({ log }: TestNode): number =>
  log.entries.filter(({ kind }) => kind === 'version').length;
const textsOf = ({ machine }: TestNode) => machine.bodies.map((body) => Buffer.from(body).toString());

function expectAtFloor(cluster: MemoryCluster): void {
  cluster.runTicks(400, () => cluster.isInSync && versionsOf(cluster).every((version) => version === 2));
  expect(versionsOf(cluster)).toEqual(cluster.running.map(() => 2));
  expect(cluster.isInSync).toBe(true);
}

describe('a release with a floor', () => {
  it('raises an older cluster with only a majority, and the last node follows', () => {
    const cluster = stoppedCluster();
    start(cluster, cluster.nodes.slice(1));
    expectAtFloor(cluster);

    start(cluster, [cluster.at(0)]);
    expectAtFloor(cluster);
    expect(cluster.nodes.map(textsOf)).toEqual([['old'], ['old'], ['old']]);
  });

  it('raises it to the floor only, although it supports a newer version', () => {
    const cluster = stoppedCluster();
    start(cluster, cluster.nodes, { ...programOf(3), floor: 2 });
    cluster.runTicks(200);
    expectAtFloor(cluster);
  });

  it('appends one entry, and no other after a restart that replays version 1', () => {
    const cluster = stoppedCluster();
    start(cluster, cluster.nodes);
    expectAtFloor(cluster);

    for (const node of cluster.nodes) cluster.kill(node);
    start(cluster, cluster.nodes);
    cluster.runTicks(200);
    expectAtFloor(cluster);
    expect(cluster.nodes.map(versionEntriesOf)).toEqual([1, 1, 1]);
  });

  it.each([
    ['keeps it before the switch, if the old leader is in the first majority', 0, ['old', 'uncommitted']],
    ['drops it everywhere, if the old leader starts last', 1, ['old']],
  ])('with an uncommitted command, %s', (_, firstToStart, texts) => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    cluster.submit(leader, 'old');
    cluster.runTicks(20);
    const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
    for (const node of nodes.slice(1)) cluster.kill(node);
    cluster.submit(leader, 'uncommitted');
    cluster.runTicks(1);
    cluster.kill(leader);

    start(cluster, nodes.slice(firstToStart, firstToStart + 2));
    expectAtFloor(cluster);
    start(
      cluster,
      nodes.filter(({ isUp }) => !isUp),
    );
    expectAtFloor(cluster);

    for (const node of nodes) {
      expect(textsOf(node)).toEqual(texts);
      expect(node.log.entries.findLast(({ kind }) => kind === 'commands' || kind === 'version')?.kind).toBe(
        'version',
      );
    }
  });

  it('reaches the floor whichever step of the switch its leader dies at', () => {
    const entriesAtDeath = new Set<string>();
    for (let steps = 0, isSwitchOver = false; !isSwitchOver; steps += 1) {
      const cluster = stoppedCluster();
      start(cluster, cluster.nodes);

      // Step by step to the first election, and then this many steps further.
      while (cluster.leader === undefined)
        if (!cluster.step()) for (const { node } of cluster.running) node.tick();
      const { leader } = cluster;
      for (let step = 0; step < steps; step += 1)
        if (!cluster.step()) for (const { node } of cluster.running) node.tick();

      isSwitchOver = versionsOf(cluster).every((version) => version === 2);
      entriesAtDeath.add(`${cluster.nodes.filter(versionEntriesOf).length} logs`);
      cluster.kill(leader);
      expectAtFloor(cluster);
      start(cluster, [leader]);
      expectAtFloor(cluster);
      expect(cluster.nodes.map(textsOf)).toEqual([['old'], ['old'], ['old']]);
    }

    expect([...entriesAtDeath]).toEqual(expect.arrayContaining(['0 logs', '1 logs', '3 logs']));
  });

  it('raises a new cluster too', () => {
    const cluster = new MemoryCluster(3, { program: WITH_FLOOR });
    cluster.connectAll();
    expectAtFloor(cluster);
  });

  it('refuses a peer that cannot read the floor, and leaves its log alone', () => {
    const cluster = stoppedCluster();
    const old = cluster.at(0);
    const entries = [...old.log.entries];
    cluster.start(old);
    start(cluster, cluster.nodes.slice(1));
    cluster.runTicks(200);

    expect(versionsOf(cluster)).toEqual([1, 2, 2]);
    expect(old.log.entries).toEqual(entries);
    expect(old.node.linkProblems).toContainEqual({
      kind: 'refused',
      peer: 'n2',
      why: '"n1" reads data format 1 at most, and "n2" needs 2; upgrade "n1"',
    });
  });

  it('does not raise a cluster whose majority still runs the older release', () => {
    const cluster = stoppedCluster();
    for (const node of cluster.nodes.slice(1)) cluster.start(node);
    start(cluster, [cluster.at(0)]);
    cluster.runTicks(200);

    expect(cluster.leader).toBeDefined();
    expect(cluster.nodes.map(versionEntriesOf)).toEqual([0, 0, 0]);
  });
});
