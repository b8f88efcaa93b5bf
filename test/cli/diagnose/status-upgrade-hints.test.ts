/*
 * In a rolling upgrade, the operator installs the new release on each node, and the cluster later switches to
 * its rules. In a node's `versions`, `behaviour` is the version in use, and `highestReadable` the newest that
 * the node supports. A node's `incarnation` is null until the log has registered its current run.
 */

import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import { stepsBeforeUpgrade } from '../../../src/cli/admin/change-cluster.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { examine } from '../../../src/cli/diagnose/examine.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import type { SwitchStatus } from '../../../src/status/rules-switch.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, keyRejected, up } from './node-answers.ts';

const members = [memberOf(1), memberOf(2), memberOf(3)];
const READY: SwitchStatus = {
  version: 13,
  waitMs: 0,
  isHeld: false,
  failure: null,
  retryMs: 0,
  backup: null,
};
const OFF = 'the protections in version 13 of the rules are off, because';
const SWITCH_NOW = 'To switch now, run npx --no conclave backup FILE && npx --no conclave upgrade';

type Node = Partial<SwitchStatus> | '1.2.0' | 'down';

/** What `status` says about three nodes on 22 November 2026. The first one leads. */
function report(nodes: readonly Node[], versionInUse = 12, changes: Partial<NodeStatus> = {}) {
  const answers = nodes.map((it, index) => {
    const node = `n${index + 1}`;
    if (it === 'down') return down(node);

    const versions = {
      writes: versionInUse,
      behaviour: versionInUse,
      highestReadable: it === '1.2.0' ? 12 : 13,
    };
    const role = index === 0 ? 'leader' : 'follower';
    const rulesSwitch = it === '1.2.0' ? {} : { rulesSwitch: { ...READY, ...it } };
    return up(node, { role, members, versions, ...rulesSwitch, ...changes });
  });
  const { hints, warnings, rulesSwitch } = judgeCluster(answers);
  return { hints, warnings, rulesSwitch };
}

describe('status hints for a rolling upgrade', () => {
  it('are empty before any node is upgraded, and after the switch', () => {
    expect(report(['1.2.0', '1.2.0', 'down'])).toEqual({ hints: [], warnings: [] });
    expect(report([{}, {}, 'down'], 13)).toEqual({ hints: [], warnings: [] });
  });

  it('are empty while newly started nodes have not yet applied the finished upgrade', () => {
    expect(report([{}, {}, {}], 12, { incarnation: null })).toEqual({ hints: [], warnings: [] });

    const versions = { writes: 12, behaviour: 12, highestReadable: 13 };
    const starting = { members, versions, rulesSwitch: READY, incarnation: null };
    const upgraded = { ...starting, versions: { ...versions, writes: 13, behaviour: 13 }, incarnation: 4 };
    const answers = [up('n1', upgraded), up('n2', { ...starting, role: 'leader' }), up('n3', starting)];
    expect(judgeCluster(answers)).toMatchObject({ hints: [], warnings: [] });
  });

  it('name the day of the member with the longest wait, without a warning', () => {
    expect(report([{}, { waitMs: 3 * DAY_MS }, { waitMs: DAY_MS }])).toEqual({
      hints: [
        `the cluster switches to version 13 of the rules on 2026-11-25 (in 3 days), and then cannot go back. To postpone that, run npx --no conclave upgrade --hold. ${SWITCH_NOW}`,
      ],
      warnings: [],
      rulesSwitch: { kind: 'waiting', version: 13, waitMs: 3 * DAY_MS, day: '2026-11-25' },
    });
  });

  it('warn of members that are outdated or down, also under an outdated leader', () => {
    expect(report(['1.2.0', {}, 'down'])).toEqual({
      hints: [],
      warnings: [
        `${OFF} n1 runs an older release, and n3 does not respond. The cluster switches once all members have run the new release for seven days`,
      ],
      rulesSwitch: { kind: 'blocked', version: 13, outdated: ['n1'], down: ['n3'] },
    });
  });

  it("warn of the leader's failed backup, but not of a former leader's", () => {
    const failed = { failure: 'disk', retryMs: 4 * HOUR_MS } as const;
    expect(report([failed, {}, {}]).warnings).toEqual([
      `${OFF} n1 has too little disk space for a backup. It tries again in 4 hours. ${SWITCH_NOW}`,
    ]);
    expect(report([{}, failed, {}])).toMatchObject({ warnings: [], rulesSwitch: { kind: 'due' } });
  });

  it('show a hold, as a warning if it keeps newer rules off', () => {
    const held = { isHeld: true };
    const remedy = 'is on hold. To end the hold, run npx --no conclave upgrade --resume';
    expect(report([held, held, held]).warnings).toEqual([`${OFF} the switch ${remedy}`]);
    expect(report([held, held, held], 13)).toEqual({
      hints: [`the switch to later rules ${remedy}`],
      warnings: [],
    });
  });

  it('name the place and the last day of the backup from before the switch', () => {
    const backup = { path: '/data/n2/before-switch/chat.backup', keepMs: 7 * DAY_MS };
    expect(report([{}, { backup }, {}], 13).hints).toEqual([
      `n2 keeps the backup from before the switch until 2026-11-29: ${backup.path}`,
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

describe('conclave doctor before the switch', () => {
  it.each([
    ['known', false],
    ['toDo', true],
  ] as const)('lists it under %s if the hold is %s', (section, isHeld) => {
    const rulesSwitch = { ...READY, waitMs: DAY_MS, isHeld };
    const answers = members.map(({ id }) => up(id, { members, rulesSwitch }));
    const findings = examine({ answers, members, config: null, settings: [], nowMs: 0 });

    const sections = Object.entries(findings).filter(([, lines]) => lines.join().includes('version 13'));
    expect(sections.map(([name]) => name)).toEqual([section]);
  });
});
