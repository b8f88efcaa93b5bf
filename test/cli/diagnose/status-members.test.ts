/*
 * Tests how `conclave status` determines the members, and judges the cluster's health from them. `up`, `down`
 * and `keyRejected` build the answer of a node to a status query. By default, `up` is a healthy follower of
 * n2 in term 7, with its log applied up to index 120. `standing` says whether a node may vote yet, `doubt` is
 * its warning about its log, and `disagreement` its warning about its configuration file.
 */

import { describe, expect, it } from 'vitest';
import { membersOf } from '../../../src/cli/api/query-node.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, up } from './node-answers.ts';

const threeMembers = [memberOf(1), memberOf(2), memberOf(3)];
const fourMembers = [...threeMembers, memberOf(4)];
const memberIds = (answers: Parameters<typeof membersOf>[0]): readonly string[] =>
  membersOf(answers).map(({ id }) => id);

describe('membersOf', () => {
  it("uses the leader's member list", () => {
    expect(
      memberIds([up('n1', { members: threeMembers }), up('n2', { role: 'leader', members: fourMembers })]),
    ).toHaveLength(4);
  });

  it('uses the list of the most up-to-date node while there is no leader', () => {
    const behind = up('n1', { members: fourMembers, commitIndex: 5 });
    expect(memberIds([behind, up('n2', { members: threeMembers, commitIndex: 9 })])).toHaveLength(3);
    // A higher term counts as more up to date too.
    expect(
      memberIds([up('n1', { members: fourMembers, term: 8 }), up('n2', { members: threeMembers, term: 7 })]),
    ).toHaveLength(4);
  });

  it('is empty if no node reports members', () => {
    expect(memberIds([up('n1'), down('n2')])).toEqual([]);
  });
});

describe('judgeCluster after a membership change', () => {
  const leader = up('n2', { role: 'leader', members: fourMembers });

  it('counts the members in the log, not the nodes in the configuration file', () => {
    expect(judgeCluster([up('n1'), leader, down('n3')])).toMatchObject({
      healthy: false,
      line: 'leader n2, term 7, has no majority: 2 of 4 follow it, need 3',
    });
  });

  it('does not count a learner or a recovering node towards the majority', () => {
    const members = [...threeMembers, { ...memberOf(4), role: 'learner' as const }];
    // Of the three voters, only n2 and n3 count, which is exactly a majority.
    const answers = [
      up('n1', { standing: 'recovering' }),
      up('n2', { role: 'leader', members }),
      up('n3'),
      up('n4'),
    ];
    const { line, warnings } = judgeCluster(answers);
    expect(line).toBe('leader n2, term 7, cannot lose another node');
    expect(warnings).toEqual(['n1: recovering, and not voting until the other nodes readmit it']);
  });

  it("repeats a node's own warnings about its log and its configuration file", () => {
    const answers = [
      up('n1', { standing: 'recovering', doubt: 'its log was cut' }),
      leader,
      up('n3', { disagreement: 'the file differs' }),
    ];
    expect(judgeCluster(answers).warnings).toEqual(['n1: its log was cut', 'n3: the file differs']);
  });

  it('merges identical warnings of several nodes', () => {
    const disagreement = 'the file differs';
    const answers = [up('n1', { disagreement }), leader, up('n3', { disagreement, alarms: ['look'] })];
    expect(judgeCluster(answers).warnings).toEqual(['n1 and n3: the file differs', 'n3: look']);
  });
});
