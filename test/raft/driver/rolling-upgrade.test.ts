/*
 * `NEXT_PROGRAM` simulates a future release, and a `program` of undefined is the current one. The test state
 * machine returns the number of commands applied so far. Once the cluster's version is raised to 2, nodes
 * write batches in format 200 instead of 1 (`writes`), and the results are ten times as large (`behaviour`).
 */

import { describe, expect, it } from 'vitest';
import type { AdminAnswer } from '../../../src/raft/driver/membership-policy.ts';
import {
  DEFAULT_SUPPORTED_VERSIONS,
  VersionError,
  type SupportedVersions,
} from '../../../src/raft/driver/versions.ts';
import { NEXT_PROGRAM } from '../../support/next-program.ts';
import {
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

/** Submits a command through every node, waits until all state hashes match, and returns the results. */
function submitEverywhere(cluster: MemoryCluster, text: string): readonly number[] {
  const ids = cluster.running.map(
    (member) => [member, cluster.submit(member, `${text} at ${member.id}`)] as const,
  );
  const done = () => ids.every(([member, id]) => member.machine.results.has(id)) && cluster.isInSync;
  if (!cluster.runTicks(400, done)) throw new Error(`${text}: the nodes did not converge`);
  return ids.map(([member, id]) => member.machine.results.get(id)!);
}
/** Restarts a node with this release, and waits until it accepts commands again. */
function restartWith(cluster: MemoryCluster, node: TestNode, program: SupportedVersions | undefined): void {
  cluster.kill(node);
  node.program = program;
  cluster.start(node);
  const ready = () =>
    cluster.leader !== undefined && node.node.status().incarnation !== null && cluster.isInSync;
  if (!cluster.runTicks(400, ready)) throw new Error(`${node.id} did not come back`);
}
function raiseVersion(cluster: MemoryCluster): AdminAnswer {
  const answers: AdminAnswer[] = [];
  cluster.leader!.node.administer({ kind: 'raise-version' }, (answer) => answers.push(answer));
  cluster.runTicks(20, () => answers.length > 0);
  return answers[0]!;
}
/** The formats of the batches in a node's log. The format is the first byte of a batch. */
const formatsIn = ({ log }: TestNode): Set<number> =>
  new Set(log.entries.filter(({ kind }) => kind === 'commands').map(({ payload }) => payload[0]!));

describe('a rolling upgrade', () => {
  it('switches format and rules on all nodes only when the version is raised', () => {
    const cluster = startMemoryCluster(3);
    const results = [...submitEverywhere(cluster, 'old')];

    // Upgrade one node at a time. The attempt to raise the version before each upgrade must change nothing.
    for (const member of cluster.nodes) {
      const before = raiseVersion(cluster);
      expect(before.kind).not.toBe('not-leader');
      restartWith(cluster, member, NEXT_PROGRAM);
      results.push(...submitEverywhere(cluster, `upgraded ${member.id}`));
    }

    // Four rounds of three commands ran under the old rules, and were written in the old format.
    expect(results.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, n) => n + 1));
    for (const member of cluster.nodes) expect([...formatsIn(member)]).toEqual([1]);

    expect(raiseVersion(cluster).kind).toBe('done');
    cluster.runTicks(10);
    // Commands 13 to 15, under the new rules.
    expect(submitEverywhere(cluster, 'new').toSorted((a, b) => a - b)).toEqual([130, 140, 150]);
    for (const member of cluster.nodes) {
      expect([...formatsIn(member)]).toEqual([1, 200]);
      expect(member.node.status().versions).toEqual({ writes: 2, behaviour: 2, highestReadable: 2 });
    }

    for (const member of cluster.nodes) {
      cluster.restart(member);
      cluster.runTicks(50);
    }
    expect(
      cluster.runTicks(300, () => cluster.leader !== undefined && cluster.isInSync),
      'old entries replay under the old rules',
    ).toBe(true);
    submitEverywhere(cluster, 'again');
  });

  it('cannot raise the version while a member runs the old release or is unreachable', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const [member, other] = cluster.nodes.filter((node) => node !== leader) as [TestNode, TestNode];

    // The leader and one follower are upgraded. The leader may have lost its role by restarting, and gets it
    // back.
    restartWith(cluster, member, NEXT_PROGRAM);
    restartWith(cluster, leader, NEXT_PROGRAM);
    cluster.leader!.node.transfer(leader.id);
    expect(cluster.runTicks(300, () => leader.node.core?.role === 'leader' && cluster.isInSync)).toBe(true);

    expect(raiseVersion(cluster)).toMatchObject({
      kind: 'refused',
      why: `${other.id} runs a program that does not read version 2: upgrade there first`,
    });

    cluster.kill(other);
    expect(raiseVersion(cluster)).toMatchObject({
      kind: 'refused',
      why: expect.stringContaining('cannot be reached'),
    });
    expect(cluster.leader!.node.status().versions.writes).toBe(1);
  });

  it('cannot raise the version while the leader runs the old release', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const others = cluster.nodes.filter((node) => node !== leader);
    expect(raiseVersion(cluster)).toEqual({ kind: 'done', what: 'the cluster writes version 1 already' });

    for (const member of others) restartWith(cluster, member, NEXT_PROGRAM);
    cluster.leader!.node.transfer(leader.id);
    expect(cluster.runTicks(300, () => leader.node.core?.role === 'leader' && cluster.isInSync)).toBe(true);

    const ids = others.map(({ id }) => id).join(' and ');
    expect(raiseVersion(cluster)).toEqual({
      kind: 'refused',
      why: `${ids} run newer programs, which read version 2; the leader, ${leader.id}, reads only up to version 1: upgrade ${leader.id} first`,
    });
  });

  it('raises only the rules once every member supports them, whichever node leads', () => {
    const cluster = startMemoryCluster(3);
    const newRules = { ...DEFAULT_SUPPORTED_VERSIONS, behaviour: 2 };
    for (const upgraded of cluster.nodes) {
      restartWith(cluster, upgraded, newRules);
      for (const leader of cluster.nodes) {
        cluster.leader!.node.transfer(leader.id);
        cluster.runTicks(300, () => cluster.leader === leader && cluster.isInSync);
        expect(raiseVersion(cluster).kind).toBe(upgraded === cluster.at(2) ? 'done' : 'refused');
      }
    }

    expect(submitEverywhere(cluster, 'new').toSorted((a, b) => a - b)).toEqual([10, 20, 30]);
  });

  it('is in doubt if a new leader refuses it while an inherited entry may still raise the version', () => {
    const cluster = startMemoryCluster(3, { program: NEXT_PROGRAM });
    const old = cluster.leader!;
    old.node.administer({ kind: 'raise-version' }, () => undefined);
    cluster.step();
    cluster.kill(old);

    // The next leader is asked before it has committed anything, and cannot reach the old one.
    while (cluster.leader === undefined)
      if (!cluster.step()) for (const { node } of cluster.running) node.tick();
    expect(raiseVersion(cluster)).toMatchObject({ kind: 'refused', inDoubt: true });
    cluster.runTicks(20);
    expect(cluster.leader.node.status().versions.writes).toBe(2);
  });

  it('can be rolled back before the version is raised', () => {
    const cluster = startMemoryCluster(3);
    for (const member of cluster.nodes) restartWith(cluster, member, NEXT_PROGRAM);
    submitEverywhere(cluster, 'upgraded');
    for (const member of cluster.nodes) restartWith(cluster, member, undefined);
    submitEverywhere(cluster, 'taken back');
    expect(cluster.at(0).node.status().versions.highestReadable).toBe(1);
  });

  it('stops the old release from starting after the version is raised', () => {
    const cluster = startMemoryCluster(3);
    for (const member of cluster.nodes) restartWith(cluster, member, NEXT_PROGRAM);
    expect(raiseVersion(cluster).kind).toBe('done');
    submitEverywhere(cluster, 'new');

    const [member] = cluster.nodes as [TestNode];
    cluster.kill(member);
    member.program = undefined;
    expect(() => cluster.start(member)).toThrow(VersionError);
    expect(() => cluster.start(member)).toThrow(
      'The cluster writes version 2 (rules 2); this program reads version 1 (rules up to 1)',
    );
  });

  it('stops the old release from starting if only the snapshot records the raised version', () => {
    const cluster = startMemoryCluster(1, {
      settings: { ...TEST_SETTINGS, snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 1_000 } },
    });
    const [member] = cluster.nodes as [TestNode];
    restartWith(cluster, member, NEXT_PROGRAM);
    expect(raiseVersion(cluster).kind).toBe('done');

    // These commands cause snapshots, which drop the entry that raised the version from the log.
    for (let n = 0; n < 20; n += 1) submitEverywhere(cluster, `new ${n}`.padEnd(100));
    expect(member.log.entries.every(({ kind }) => kind !== 'version')).toBe(true);

    cluster.kill(member);
    member.program = undefined;
    expect(() => cluster.start(member)).toThrow(VersionError);
  });

  it('passes the raised version to a wiped node through a snapshot', () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 1_000 } },
    });
    for (const member of cluster.nodes) restartWith(cluster, member, NEXT_PROGRAM);
    expect(raiseVersion(cluster).kind).toBe('done');
    cluster.runTicks(5);

    // These commands cause snapshots, so the wiped node cannot get the version from the log.
    const wiped = cluster.nodes.find((member) => member !== cluster.leader)!;
    for (let n = 0; n < 20; n += 1) submitEverywhere(cluster, `new ${n}`.padEnd(100));
    cluster.restart(wiped, { kind: 'emptied' });
    expect(cluster.runTicks(300, () => cluster.isInSync && wiped.node.status().incarnation !== null)).toBe(
      true,
    );

    // Its results are multiples of ten, as the new rules demand.
    expect(wiped.node.status().versions).toMatchObject({ writes: 2, behaviour: 2 });
    expect(submitEverywhere(cluster, 'end').every((result) => result % 10 === 0)).toBe(true);
  });
});
