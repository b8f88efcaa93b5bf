/*
 * In a rolling upgrade, the operator installs the new release on each node, then runs `conclave upgrade` to
 * switch the data format. In a node's `versions`, `writes` is the format in use, and `highestReadable` the
 * newest that the node supports. A node's `incarnation` is null until the log has registered its current run.
 */

import { describe, expect, it } from 'vitest';
import { stepsBeforeUpgrade } from '../../../src/cli/admin/change-cluster.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, keyRejected, up } from './node-answers.ts';

const members = [memberOf(1), memberOf(2), memberOf(3)];

/**
 * The status hints for three nodes, given the highest data format that each supports. Null means that it is
 * down.
 */
function hints(...readable: readonly (number | null)[]): readonly string[] {
  const answers = readable.map((highestReadable, index) => {
    const node = `n${index + 1}`;
    const versions = { writes: 12, behaviour: 12, highestReadable: highestReadable ?? 0 };
    const role = index === 0 ? 'leader' : 'follower';
    return highestReadable === null ? down(node) : up(node, { role, members, versions });
  });
  return judgeCluster(answers).hints;
}

describe('status hints for a rolling upgrade', () => {
  it('are empty before any node is upgraded', () => {
    expect(hints(12, 12, 12)).toEqual([]);
    expect(hints(12, 12, null)).toEqual([]);
  });

  it('list which nodes support the new format and which do not, and the next step', () => {
    const nextStep =
      'Once all nodes support it, run npx --no conclave backup FILE && npx --no conclave upgrade';
    expect(hints(12, 13, 12)).toEqual([
      `an upgrade is in progress: n2 supports data format 13, n1 and n3 do not. ${nextStep}`,
    ]);
    expect(hints(13, 13, null)).toEqual([
      `an upgrade is in progress: n1 and n2 support data format 13, n3 is down. ${nextStep}`,
    ]);
  });

  it('are empty while newly started nodes have not yet applied the finished upgrade', () => {
    const versions = { writes: 12, behaviour: 12, highestReadable: 13 };
    const starting = { members, versions, incarnation: null };
    const startingNodes = [up('n1', starting), up('n2', { ...starting, role: 'leader' }), up('n3', starting)];
    expect(judgeCluster(startingNodes).hints).toEqual([]);

    const upgradedNode = up('n1', { members, versions: { ...versions, writes: 13 } });
    expect(judgeCluster([upgradedNode, ...startingNodes.slice(1)]).hints).toEqual([]);
  });

  it('suggest "upgrade" once all nodes support a newer format than the one in use', () => {
    expect(hints(13, 13, 13)).toEqual([
      'all nodes support data format 13, but still use format 12. To switch, run npx --no conclave backup FILE && npx --no conclave upgrade',
    ]);
  });

  it('list the commands that fix outdated and unreachable nodes after a refused upgrade', () => {
    const supporting = (highestReadable: number) => ({
      members,
      versions: { writes: 12, behaviour: 12, highestReadable },
    });
    const unit = 'conclave@n1.service';
    expect(
      stepsBeforeUpgrade([up('n1', { ...supporting(13), unit }), up('n2', supporting(12)), down('n3')]),
    ).toEqual([
      'Install the new version on the machine of n2, then restart the node: systemctl restart conclave@n2',
      'To keep n3, start it on its machine: systemctl start conclave@n3',
      'If it is permanently lost, remove it: npx --no conclave members remove n3',
    ]);
    expect(
      stepsBeforeUpgrade([up('n1', supporting(13)), up('n2', supporting(13)), keyRejected('n3')]),
    ).toEqual(["n3: 127.0.0.1:8003 rejected this command's key"]);
  });
});
