/*
 * The checks and the progress of the commands that add, remove and replace nodes.
 *
 * `requireRoomFor(members, newNode, replacedNode)` throws if the change must not be made.
 * `Progress.report(stage, nowMs)` returns why a change is stuck, or null.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { MIB } from '../../../src/base/units.ts';
import {
  checkHeapOf,
  requireRoomFor,
  warningAboutLastCopy,
} from '../../../src/cli/admin/membership-checks.ts';
import { Progress, removalStage } from '../../../src/cli/admin/membership-progress.ts';
import { clusterIdOf, withinCluster } from '../../../src/cli/api/one-cluster.ts';
import type { ClusterAnswers } from '../../../src/cli/api/query-cluster.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { entryToDrop } from '../../../src/cli/setup/new-node.ts';
import type { NodeStatus, PostponedRemoval } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { memberOf } from './member-fixtures.ts';

const membersUpTo = (count: number) => Array.from({ length: count }, (_, index) => memberOf(index + 1));

/**
 * The answers of n1, n2, …, which n1 leads. Each argument is how a node's status differs from the default.
 * Null is a node that is down.
 */
function clusterOf(...nodes: readonly (Partial<NodeStatus> | null)[]): ClusterAnswers {
  const members = membersUpTo(nodes.length);
  const answers = nodes.map((fields, index) => {
    const node = nodeId(`n${index + 1}`);
    const role = index === 0 ? 'leader' : 'follower';
    if (fields === null) return { kind: 'down', node, why: 'does not answer' } as const;
    return {
      kind: 'up',
      node,
      status: statusWith({ node, role, members, clusterId: 'ours', ...fields }),
    } as const;
  });
  return { answers, members, credentials: [] };
}

/** The status of a node that lacks this many of the chat's five files. */
const lacking = (missing: number) => ({ files: { count: 5, bytes: 50, missing } });

describe('the limit of seven nodes', () => {
  it('refuses growth beyond it, and allows replacements at any size', () => {
    expect(() => requireRoomFor(membersUpTo(6), 'new')).not.toThrow();
    for (const count of [7, 9]) {
      expect(() => requireRoomFor(membersUpTo(count), 'new')).toThrow('at most 7 nodes');
      expect(() => requireRoomFor(membersUpTo(count), 'new', 'n1')).not.toThrow();
    }
  });

  it('refuses a second successor for one node, but not a successor for a learner that replaces one', () => {
    const members = [...membersUpTo(7), { ...memberOf(8), role: 'learner', replaces: 'n1' } as const];

    expect(() => requireRoomFor(members, 'new', 'n2')).not.toThrow();
    expect(() => requireRoomFor(members, 'new', 'n1')).toThrow('at most 7 nodes');
    expect(() => requireRoomFor(members, 'new', 'n8')).not.toThrow();
  });
});

/** The node that leaves a configuration with the `listed` nodes when `id` joins a cluster of `members`. */
function dropped({
  listed,
  id,
  replaces,
  members,
}: {
  readonly listed: readonly string[];
  readonly id: string;
  readonly replaces?: string;
  readonly members: readonly string[];
}): string | undefined {
  return entryToDrop(listed, id, replaces, members);
}

describe('the configuration of a joining machine', () => {
  it('keeps the replaced node if it would otherwise list only this machine', () => {
    expect(dropped({ listed: ['n1'], id: 'n2', replaces: 'n1', members: ['n1'] })).toBeUndefined();
    expect(dropped({ listed: ['n1', 'n2'], id: 'n2', replaces: 'n1', members: ['n1'] })).toBeUndefined();
    expect(dropped({ listed: ['n1', 'n2'], id: 'n3', replaces: 'n1', members: ['n1', 'n2'] })).toBe('n1');
  });

  it('drops a former member, or else the last entry, if it is full', () => {
    const ids = membersUpTo(7).map(({ id }) => id);
    expect(dropped({ listed: ids, id: 'n9', members: ids.slice(1) })).toBe('n1');
    expect(dropped({ listed: ids, id: 'n9', replaces: 'n8', members: [...ids, 'n8'] })).toBe('n7');
  });
});

/** Four voters, of which n4 is down and waits for its removal. */
function waitingFor(fields: Partial<PostponedRemoval>): ClusterAnswers {
  const removal = { node: 'n4', why: 'the reason', files: null, missingBytes: null, ...fields };
  return clusterOf({ postponedRemovals: [removal] }, {}, {}, null);
}

describe('a postponed removal', () => {
  it('is a warning with the node, the command and the tolerance, if a last copy is out of reach', () => {
    const cluster = waitingFor({ lastCopies: 2 });
    expect(judgeCluster(cluster.answers).warnings.join()).toMatch(
      /n4 is unreachable.* 2 files.*members remove n4.*needs 3 of 4 nodes, and cannot lose another node/,
    );
    expect(removalStage('n4', cluster).text).toBe('the reason');
  });

  it('shows how much is left to verify, and is not stuck when a node starts over', () => {
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    expect(judgeCluster(waitingFor({ unverifiedBytes: 500 }).answers).hints.join()).toMatch(
      /reason: .* left/,
    );

    const progress = new Progress();
    const isStuck = [100, 900, 800, 700, 700, 700].map(
      (unverifiedBytes, minute) =>
        progress.report(removalStage('n4', waitingFor({ unverifiedBytes })), minute * 60_000) !== null,
    );
    expect(isStuck).toEqual([false, false, false, false, false, true]);
  });
});

describe('nodes of different clusters', () => {
  it('are refused if each has a leader', () => {
    expect(() => clusterIdOf(clusterOf({}, { role: 'leader', clusterId: 'other' }))).toThrow(
      'different clusters',
    );
  });

  it('count as down if they are members with an outdated folder, whatever their term', () => {
    const cluster = clusterOf({}, {}, { clusterId: 'other', term: 99, members: [memberOf(3)] });
    const { answers, members } = withinCluster(cluster, clusterIdOf(cluster));
    expect([answers[2]?.kind, members.length]).toEqual(['down', 3]);
  });
});

describe('warningAboutLastCopy', () => {
  it('warns if every running node lacks files', () => {
    // n1 and n2 each lack a file, which may be the same one. If n1 has all files, none is at risk.
    expect(warningAboutLastCopy(clusterOf(lacking(1), lacking(2), null), 'n3')).toContain(
      'last copy of 1 file',
    );
    expect(warningAboutLastCopy(clusterOf(lacking(0), lacking(2), null), 'n3')).toBeNull();
  });
});

describe('Progress', () => {
  const files = (left: number) =>
    ({ kind: 'files', text: `${left} left`, cause: 'disk full', left }) as const;

  const quietProgress = (): Progress => {
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    return new Progress();
  };

  it('waits as long as work gets done, and then fails with the cause', () => {
    const progress = quietProgress();
    for (let minute = 0; minute <= 60; minute += 1)
      expect(progress.report(files(100 - minute), minute * 60_000)).toBeNull();

    // The best so far is 40 files left, at minute 60. A transfer that starts again is no progress until it
    // beats that. The change counts as stuck after 75 seconds without progress.
    expect(progress.report(files(50), 61 * 60_000)).toBeNull();
    expect(progress.report(files(40), 62 * 60_000)).toContain('disk full');
  });

  it('survives a missed response during a long copy of the chat', () => {
    const progress = quietProgress();
    const down = { kind: 'node', text: 'down' } as const;
    progress.report(down, 0);
    for (const nowMs of [1_000, 300_000]) progress.report({ kind: 'chat', text: 'copying' }, nowMs);

    // The five minutes of copying do not count as time in which the node was down.
    expect(progress.report(down, 301_000)).toBeNull();
  });
});

describe('the heap of a new node', () => {
  const newNode = statusWith({ node: 'n4', heap: { limitBytes: 100 * MIB, maxChatBytes: 45 * MIB } });
  const check = (usedMB: number, limitMB: number): void =>
    checkHeapOf(newNode, clusterOf({ room: { usedBytes: usedMB * MIB, limitBytes: limitMB * MIB } }));

  it('causes a warning only if the chat may outgrow it', () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());

    check(1, 45);
    expect(write).not.toHaveBeenCalled();
    check(150, 200);
    expect(write.mock.calls.join()).toContain('may use 200 MB, but n4 can hold only 45 MB');
  });
});
