/* The checks and the progress of the commands that add, remove and replace nodes. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  requireRoomFor,
  requireSafeRemoval,
  warningAboutLastCopy,
} from '../../../src/cli/admin/membership-checks.ts';
import { Progress } from '../../../src/cli/admin/membership-progress.ts';
import { clusterIdOf, withinCluster } from '../../../src/cli/api/one-cluster.ts';
import type { ClusterAnswers } from '../../../src/cli/api/query-cluster.ts';
import { entryToDrop } from '../../../src/cli/setup/new-node.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { memberOf } from './member-fixtures.ts';

const membersUpTo = (count: number) => Array.from({ length: count }, (_, index) => memberOf(index + 1));

/** The answers of n1, n2, …, which n1 leads. Null is a node that is down. */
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

const lacking = (missing: number) => ({ files: { count: 5, bytes: 50, missing } });

describe('the limit of seven nodes', () => {
  it('refuses growth beyond it, and allows replacements at any size', () => {
    expect(() => requireRoomFor(membersUpTo(6), 'new')).not.toThrow();
    for (const count of [7, 9]) {
      expect(() => requireRoomFor(membersUpTo(count), 'new')).toThrow('at most 7 nodes');
      expect(() => requireRoomFor(membersUpTo(count), 'new', 'n1')).not.toThrow();
    }
  });

  it('refuses a second successor for one node, and a successor for a learner that replaces one', () => {
    const members = [...membersUpTo(7), { ...memberOf(8), role: 'learner', replaces: 'n1' } as const];
    expect(() => requireRoomFor(members, 'new', 'n2')).not.toThrow();
    expect(() => requireRoomFor(members, 'new', 'n1')).toThrow('at most 7 nodes');
    expect(() => requireRoomFor(members, 'new', 'n8')).toThrow('at most 7 nodes');
  });
});

describe('the configuration of a joining machine', () => {
  it('keeps the replaced node if it would otherwise list only this machine', () => {
    expect(entryToDrop(['n1'], 'n2', 'n1', ['n1'])).toBeUndefined();
    expect(entryToDrop(['n1', 'n2'], 'n2', 'n1', ['n1'])).toBeUndefined();
    expect(entryToDrop(['n1', 'n2'], 'n3', 'n1', ['n1', 'n2'])).toBe('n1');
  });

  it('drops a former member, or else the last entry, if it is full', () => {
    const ids = membersUpTo(7).map(({ id }) => id);
    expect(entryToDrop(ids, 'n9', undefined, ids.slice(1))).toBe('n1');
    expect(entryToDrop(ids, 'n9', 'n8', [...ids, 'n8'])).toBe('n7');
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

describe('a cluster whose release does not wait for files', () => {
  it('is not asked to remove a node whose files are needed', () => {
    expect(() => requireSafeRemoval(clusterOf(lacking(0)), 'n1', 'replace')).toThrow(
      'Update all nodes first',
    );
    expect(() => requireSafeRemoval(clusterOf(lacking(0), lacking(2)), 'n1', 'remove')).toThrow(
      'before its files',
    );
  });

  it('is asked if the files are safe, or the node is dead', () => {
    expect(() => requireSafeRemoval(clusterOf(lacking(0), lacking(0)), 'n1', 'remove')).not.toThrow();
    expect(() =>
      requireSafeRemoval(clusterOf(lacking(0), lacking(0), lacking(0)), 'n1', 'replace'),
    ).not.toThrow();
    expect(() => requireSafeRemoval(clusterOf(lacking(1), lacking(2), null), 'n3', 'replace')).not.toThrow();
  });

  it('still gets the warning about a last copy', () => {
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

    // A transfer that starts again is no progress.
    expect(progress.report(files(50), 61 * 60_000)).toBeNull();
    expect(progress.report(files(40), 62 * 60_000)).toContain('disk full');
  });

  it('survives a missed response during a long copy of the chat', () => {
    const progress = quietProgress();
    const down = { kind: 'node', text: 'down' } as const;
    progress.report(down, 0);
    for (const nowMs of [1_000, 300_000]) progress.report({ kind: 'chat', text: 'copying' }, nowMs);
    expect(progress.report(down, 301_000)).toBeNull();
  });
});
