import { describe, expect, it } from 'vitest';
import { membersOf } from '../../../src/cli/api/query-node.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, up } from './node-answers.ts';

const three = [memberOf(1), memberOf(2), memberOf(3)];
const four = [...three, memberOf(4)];
const memberIds = (answers: Parameters<typeof membersOf>[0]): readonly string[] =>
  membersOf(answers).map(({ id }) => id);

describe('membersOf', () => {
  it("uses the leader's member list", () => {
    expect(
      memberIds([up('n1', { members: three }), up('n2', { role: 'leader', members: four })]),
    ).toHaveLength(4);
  });

  it('uses the list of the most up-to-date node while there is no leader', () => {
    const behind = up('n1', { members: four, commitIndex: 5 });
    expect(memberIds([behind, up('n2', { members: three, commitIndex: 9 })])).toHaveLength(3);
    expect(
      memberIds([up('n1', { members: four, term: 8 }), up('n2', { members: three, term: 7 })]),
    ).toHaveLength(4);
  });

  it('is empty if no node reports members', () => {
    expect(memberIds([up('n1'), down('n2')])).toEqual([]);
  });
});

describe('judgeCluster after a membership change', () => {
  const leader = up('n2', { role: 'leader', members: four });

  it('counts the members in the log, not the nodes in the configuration file', () => {
    expect(judgeCluster([up('n1'), leader, down('n3')])).toMatchObject({
      healthy: false,
      line: 'leader n2, term 7, has no majority: 2 of 4 follow it, need 3',
    });
  });

  it('does not count a learner or a recovering node towards the majority', () => {
    const members = [...three, { ...memberOf(4), role: 'learner' as const }];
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
