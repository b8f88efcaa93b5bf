/*
 * Adding, removing and replacing nodes through admin requests. A new node starts as a learner, which does not
 * vote.
 *
 * A voided command will never be applied.
 *
 * `cluster.join(name)` starts a node with an empty folder that waits to be added.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { AdminAnswer, AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import {
  addressesOf,
  startMemoryCluster,
  TEST_SETTINGS,
  type TestNode,
  type MemoryCluster,
} from './support/memory-cluster.ts';

const newMember = (name: string) => ({ ...addressesOf(nodeId(name)), folderId: null });
const rolesOf = ({ node }: TestNode): Record<string, string> =>
  Object.fromEntries(node.status().members.map(({ id, role }) => [id, role]));
/** Sends an admin request. The returned list gets the answer once there is one. */
const administer = (target: TestNode, request: AdminRequest): AdminAnswer[] => {
  const answers: AdminAnswer[] = [];
  target.node.administer(request, (answer) => answers.push(answer));
  return answers;
};

/**
 * Submits one command per tick until the condition holds or `ticks` have passed. Returns whether it holds.
 */
function underLoad(
  cluster: MemoryCluster,
  submitter: TestNode,
  ticks: number,
  until: () => boolean,
): boolean {
  let sent = 0;
  return cluster.runTicks(ticks, () => {
    cluster.submit(submitter, `load ${(sent += 1)}`);
    return until();
  });
}

describe('adding a node', () => {
  it('copies the log to it, promotes it once it has caught up, and lets it serve', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    for (let n = 0; n < 50; n += 1) cluster.submit(leader, `m${n}`);
    cluster.settle();

    const joining = cluster.join('n4');
    cluster.connectAll();
    cluster.runTicks(20);
    expect(joining.node.status().clusterId, 'it is not admitted before it is added').toBeNull();
    expect(joining.node.status().waitingFor).toContain('not a member of this cluster');

    const answers = administer(leader, { kind: 'add-member', member: newMember('n4') });
    expect(cluster.runTicks(20, () => answers.length > 0)).toBe(true);
    expect(answers).toMatchObject([{ kind: 'done' }]);
    expect(rolesOf(leader)).toEqual({ n1: 'voter', n2: 'voter', n3: 'voter', n4: 'learner' });

    // It is promoted although commands keep arriving.
    const promoted = () => cluster.nodes.every((member) => rolesOf(member)['n4'] === 'voter');
    expect(underLoad(cluster, leader, 300, promoted)).toBe(true);
    expect(cluster.runTicks(100, () => cluster.isInSync && joining.node.status().incarnation !== null)).toBe(
      true,
    );
    expect(joining.node.status().standing).toBe('voting');

    const id = cluster.submit(joining, 'mine');
    expect(cluster.runTicks(50, () => joining.machine.results.has(id))).toBe(true);

    // The leader has reported both steps, and keeps a connection to the new node.
    expect(leader.events.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['member-added', 'member-promoted']),
    );
    expect(leader.dials.map(({ id }) => id)).toContain('n4');
  });

  it.each(['the same leader', 'a new leader'])(
    'is not promoted by %s while it is connected but silent',
    (who) => {
      const cluster = startMemoryCluster(2);
      const joining = cluster.join('n3');
      cluster.shouldDeliver = ({ from }) => from !== joining.id;
      administer(cluster.leader!, { kind: 'add-member', member: newMember('n3') });
      cluster.runTicks(50);
      if (who === 'a new leader') cluster.leader!.node.transfer(null);
      expect(cluster.runTicks(50, () => rolesOf(cluster.at(0))['n3'] !== 'learner')).toBe(false);

      cluster.shouldDeliver = () => true;
      expect(cluster.runTicks(50, () => rolesOf(joining)['n3'] === 'voter')).toBe(true);
    },
  );

  it('sends it a snapshot if the start of the log was dropped', () => {
    const cluster = startMemoryCluster(3, {
      settings: { ...TEST_SETTINGS, snapshots: { ...TEST_SETTINGS.snapshots, everyLogBytes: 10_000 } },
    });
    const leader = cluster.leader!;
    for (let n = 0; n < 100; n += 1) {
      cluster.submit(leader, `m${n}`.padEnd(400));
      cluster.settle();
    }

    const joining = cluster.join('n4');
    cluster.connectAll();
    administer(leader, { kind: 'add-member', member: newMember('n4') });
    expect(cluster.runTicks(400, () => rolesOf(joining)['n4'] === 'voter' && cluster.isInSync)).toBe(true);
    expect(joining.machine.bodies).toHaveLength(100);
    expect(joining.node.status().standing).toBe('voting');
  });

  it('is refused for an existing member, for a peer address in use, and at a follower', () => {
    const cluster = startMemoryCluster(3);
    const follower = cluster.nodes.find((member) => member !== cluster.leader)!;

    const alreadyMember = administer(cluster.leader!, { kind: 'add-member', member: newMember('n2') });
    const peer = addressesOf(nodeId('n2')).peer;
    const sameAddress = administer(cluster.leader!, {
      kind: 'add-member',
      member: { ...newMember('n4'), peer },
    });
    const atFollower = administer(follower, { kind: 'add-member', member: newMember('n4') });
    expect(
      cluster.runTicks(30, () => alreadyMember.length > 0 && sameAddress.length > 0 && atFollower.length > 0),
    ).toBe(true);

    expect(sameAddress).toMatchObject([
      { kind: 'refused', why: `n2 already uses the peer address ${peer}; give n4 another one` },
    ]);
    expect(alreadyMember).toMatchObject([
      { kind: 'refused', why: expect.stringContaining('n2 is already a member') },
    ]);
    expect(atFollower).toEqual([{ kind: 'not-leader', leader: cluster.leader!.id }]);
  });
});

describe('removing a node', () => {
  it('marks it as removed, ends its incarnation, and keeps the leader', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const removed = cluster.nodes.find((member) => member !== leader)!;

    const answers = administer(leader, { kind: 'remove-member', id: removed.id });
    expect(cluster.runTicks(50, () => answers.length > 0)).toBe(true);
    expect(answers).toMatchObject([{ kind: 'done' }]);

    expect(cluster.runTicks(100, () => removed.node.status().removed)).toBe(true);
    const ended = () =>
      leader.events.some((event) => event.kind === 'incarnation-ended' && event.node === removed.id);
    expect(cluster.runTicks(50, ended)).toBe(true);

    cluster.runTicks(200);
    expect(cluster.leader, 'the removed node causes no election').toBe(leader);
    cluster.submit(leader, 'after');
    expect(cluster.runTicks(20, () => leader.machine.resultCount === 1)).toBe(true);
  });

  it('stays connected to it for a while, and lets it rejoin after it has learned of its removal', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const removed = cluster.nodes.find((member) => member !== leader)!;
    const isDialled = () => leader.dials.some(({ id }) => id === removed.id);
    administer(leader, { kind: 'remove-member', id: removed.id });
    expect(cluster.runTicks(TEST_SETTINGS.electionTicks, () => !isDialled())).toBe(false);
    expect(cluster.runTicks(50, () => !isDialled())).toBe(true);

    cluster.restart(removed);
    cluster.runTicks(20);
    administer(leader, { kind: 'add-member', member: newMember(removed.id) });
    expect(cluster.runTicks(100, () => rolesOf(removed)[removed.id] === 'voter')).toBe(true);
    expect([removed.node.isRemoved, isDialled()]).toEqual([false, true]);
  });

  it('is refused for a node that is not a member, and so is its replacement', () => {
    const cluster = startMemoryCluster(1);
    const removal = administer(cluster.at(0), { kind: 'remove-member', id: nodeId('n9') });
    const other = administer(cluster.at(0), {
      kind: 'replace-member',
      old: nodeId('n9'),
      member: newMember('n2'),
    });
    cluster.runTicks(5);
    expect([...removal, ...other]).toMatchObject([{ kind: 'refused' }, { kind: 'refused' }]);
  });

  it('sets `isLeftOut`, which is never set while the node is joining', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const fourth = cluster.join('n4');
    cluster.connectAll();
    administer(leader, { kind: 'add-member', member: newMember('n4') });

    // The run would stop at the first tick at which the flag is set, so it was not set at any of them.
    const isLeftOut = () => fourth.node.isLeftOut;
    cluster.runTicks(100, isLeftOut);
    expect(isLeftOut()).toBe(false);
    expect(rolesOf(fourth)).toMatchObject({ n4: 'voter' });

    administer(leader, { kind: 'remove-member', id: fourth.id });
    expect(cluster.runTicks(100, isLeftOut)).toBe(true);
    expect(cluster.nodes.filter(({ node }) => node.isLeftOut)).toEqual([fourth]);
  });

  it('informs a node that was down at the time when it restarts', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const removed = cluster.nodes.find((member) => member !== leader)!;
    cluster.kill(removed);
    administer(leader, { kind: 'remove-member', id: removed.id });
    cluster.runTicks(50);
    expect(Object.keys(rolesOf(leader))).not.toContain(removed.id);

    cluster.start(removed);
    expect(cluster.runTicks(50, () => removed.node.status().removed)).toBe(true);
    cluster.runTicks(200);
    expect(cluster.leader).toBe(leader);
  });

  it('informs a node that has missed its removal, although no connection has broken', () => {
    const cluster = startMemoryCluster(3);
    const removed = cluster.nodes.find((member) => member !== cluster.leader)!;
    cluster.shouldDeliver = ({ to }) => to !== removed.id;
    administer(cluster.leader!, { kind: 'remove-member', id: removed.id });
    cluster.runTicks(50);

    cluster.shouldDeliver = () => true;
    expect(cluster.runTicks(50, () => removed.node.isLeftOut)).toBe(true);
  });

  it('makes a removed leader step down once the change is committed', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const answers = administer(leader, { kind: 'remove-member', id: leader.id });
    const others = cluster.nodes.filter((member) => member !== leader);
    const hasNewLeader = () =>
      others.some(({ node }) => node.core?.role === 'leader') && leader.node.core?.role !== 'leader';
    expect(cluster.runTicks(200, hasNewLeader)).toBe(true);
    expect(answers).toMatchObject([{ kind: 'done' }]);

    // The other two carry on as the only members.
    const id = cluster.submit(others[0]!, 'after');
    expect(cluster.runTicks(100, () => others[0]!.machine.results.has(id))).toBe(true);
    expect(rolesOf(others[0]!)).toEqual(Object.fromEntries(others.map((member) => [member.id, 'voter'])));
  });

  it('is refused for the last voter', () => {
    const cluster = startMemoryCluster(1);
    const answers = administer(cluster.at(0), { kind: 'remove-member', id: cluster.at(0).id });
    expect(cluster.runTicks(20, () => answers.length > 0)).toBe(true);
    expect(answers).toMatchObject([{ kind: 'refused', why: expect.stringContaining('the last voter') }]);
  });
});

describe('replacing a node', () => {
  it('removes the old node once the new one votes, under load', () => {
    const cluster = startMemoryCluster(3);
    const leader = cluster.leader!;
    const old = cluster.nodes.find((member) => member !== leader)!;
    cluster.kill(old);
    cluster.join('n4');
    cluster.connectAll();
    administer(leader, { kind: 'replace-member', old: old.id, member: newMember('n4') });

    const replaced = () => {
      const roles = rolesOf(leader);
      return roles['n4'] === 'voter' && roles[old.id] === undefined;
    };
    expect(underLoad(cluster, leader, 400, replaced)).toBe(true);
    expect(cluster.runTicks(200, () => cluster.isInSync)).toBe(true);
    expect(leader.machine.voidedIds).toEqual([]);
  });

  it('loses no command when all nodes are replaced one by one', () => {
    const cluster = startMemoryCluster(3);
    for (let n = 0; n < 20; n += 1) cluster.submit(cluster.leader!, `m${n}`);
    cluster.settle();

    for (const [old, name] of [
      ['n1', 'n4'],
      ['n2', 'n5'],
      ['n3', 'n6'],
    ] as const) {
      cluster.join(name);
      cluster.connectAll();
      expect(cluster.runTicks(200, () => cluster.leader !== undefined)).toBe(true);
      const leader = cluster.leader!;
      const answers = administer(leader, {
        kind: 'replace-member',
        old: nodeId(old),
        member: newMember(name),
      });

      const done = () =>
        cluster.leader !== undefined &&
        rolesOf(cluster.leader)[old] === undefined &&
        rolesOf(cluster.leader)[name] === 'voter';
      expect(cluster.runTicks(500, done), `${old} by ${name}: ${JSON.stringify(answers)}`).toBe(true);
      cluster.runTicks(50);
      cluster.kill(cluster.get(nodeId(old)));
    }

    expect(cluster.runTicks(200, () => cluster.leader !== undefined && cluster.isInSync)).toBe(true);
    expect(cluster.at(3).voters, 'its folder records the new voters').toEqual(['n4', 'n5', 'n6']);
    expect(cluster.running.map(({ id }) => id)).toEqual(['n4', 'n5', 'n6']);
    for (const member of cluster.running) expect(member.machine.bodies).toHaveLength(20);
  });
});
