/*
 * Tests `judgeCluster`, which turns the nodes' answers into the summary line, warnings and hints of
 * `conclave status`. `up`, `down` and `keyRejected` build the answer of a node to a status query. By default,
 * `up` is a healthy follower of n2 in term 7, with its log applied up to index 120.
 *
 * Among a node's uploaded `files`, `missing` ones are not on its disk, `overdue` ones should have arrived by
 * now, `lost` ones are on no node, and `recent` ones were sent in the last minute. `spare` is the number of
 * nodes that can be lost.
 */

import { describe, expect, it } from 'vitest';
import type { NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, keyRejected, up } from './node-answers.ts';

const leader = up('n2', { role: 'leader' });

const ALL_FILES = { count: 5_000, bytes: 2e9, missing: 0, overdue: 0, lost: 0, recent: 0, mostBytes: 1e10 };
const lacks = (count: number) => ({ files: { ...ALL_FILES, missing: count, overdue: count } });
const hasAll = { files: ALL_FILES };

describe('judgeCluster with uploaded files, which every node should have a copy of', () => {
  const leaderWith = (files: object): NodeAnswer => up('n2', { role: 'leader', ...files });

  it.each<[string, readonly NodeAnswer[], string]>([
    [
      'all nodes have all files',
      [up('n1', hasAll), leaderWith(hasAll), up('n3', hasAll)],
      'can lose 1 more node',
    ],
    [
      'one node is fetching files that both others have',
      [up('n1', lacks(7)), leaderWith(hasAll), up('n3', hasAll)],
      'can lose 1 more node',
    ],
    [
      'two nodes are fetching files, so the third may have the only copy',
      [up('n1', lacks(1_203)), leaderWith(lacks(1)), up('n3', hasAll)],
      'cannot lose another node: n1 still lacks 1,203 files, n2 still lacks 1 file',
    ],
    [
      'one node is fetching files and one is down',
      [up('n1', lacks(1_203)), leaderWith(hasAll), down('n3')],
      'cannot lose another node: n1 still lacks 1,203 files',
    ],
    [
      'two nodes each lack one file, which may be the same one',
      [up('n1', lacks(1)), leaderWith(lacks(1)), up('n3', hasAll)],
      'cannot lose another node: n1 still lacks 1 file, n2 still lacks 1 file',
    ],
    [
      'a node has lost its data folder, and with it its files',
      [
        up('n1', { ...hasAll, folderGone: true }),
        leaderWith(hasAll),
        up('n3', lacks(2)),
        up('n4', hasAll),
        up('n5', hasAll),
      ],
      'can lose 1 more node',
    ],
    [
      'three of five nodes have new disks',
      [up('n1', lacks(2)), leaderWith(lacks(3)), up('n3', lacks(4)), up('n4', hasAll), up('n5', hasAll)],
      'can lose 1 more node: n1 still lacks 2 files, n2 still lacks 3 files, n3 still lacks 4 files',
    ],
    [
      'a node has just started and does not know yet what it lacks',
      [
        up('n1', { appliedIndex: 3, files: { ...ALL_FILES, count: 0, isCatchingUp: true } }),
        leaderWith(lacks(1)),
        up('n3', hasAll),
      ],
      'cannot lose another node: n1 is still catching up, n2 still lacks 1 file',
    ],
  ])('reports how many nodes can be lost when %s', (_, answers, line) => {
    expect(judgeCluster(answers)).toMatchObject({ line: `leader n2, term 7, ${line}`, healthy: true });
  });

  it('ignores files uploaded in the last minute, unless a disk may have been lost', () => {
    const arriving = { files: { ...ALL_FILES, missing: 2, recent: 2 } };
    const { line, hints } = judgeCluster([up('n1', arriving), leaderWith(arriving), up('n3', arriving)]);
    expect([line, hints]).toEqual(['leader n2, term 7, can lose 1 more node', []]);

    // n3 lacks older files, as after the loss of a disk. So the recent files that n1 lacks count too.
    expect(judgeCluster([up('n1', arriving), leaderWith(hasAll), up('n3', lacks(900))]).line).toBe(
      'leader n2, term 7, cannot lose another node: n1 still lacks 2 files, n3 still lacks 900 files',
    );
  });

  it('advises against replacing another disk while a node is still fetching files', () => {
    const { hints, spare } = judgeCluster([up('n1', lacks(1_203)), leaderWith(hasAll), up('n3', hasAll)]);
    expect(hints).toEqual([
      'n1 still lacks 1,203 files. Do not replace another disk or machine until the files are copied',
    ]);
    expect(spare).toBe(1);
  });

  it('warns about files that no node has, without lowering the fault tolerance', () => {
    const lost = { files: { ...ALL_FILES, missing: 3, lost: 3 } };
    const { line, warnings } = judgeCluster([up('n1', lost), leaderWith(lost), up('n3', lost)]);
    expect(line).toBe('leader n2, term 7, can lose 1 more node');
    expect(warnings).toEqual([
      expect.stringMatching(/^no node has 3 files attached to messages\. If you have a backup/),
    ]);
  });

  it('stops reporting a file as lost as soon as one node has it', () => {
    const lost = { files: { ...ALL_FILES, missing: 3, lost: 3 } };
    expect(judgeCluster([up('n1', lost), leaderWith(hasAll), up('n3', lost)])).toMatchObject({
      line: 'leader n2, term 7, cannot lose another node: n1 still lacks 3 files, n3 still lacks 3 files',
      warnings: [],
    });
  });

  it('does not count copies on a node that is no longer a member', () => {
    const members = [memberOf(1), memberOf(2), memberOf(3)];
    const answers = [
      up('n1', lacks(5)),
      leaderWith({ ...hasAll, members }),
      up('n3', lacks(5)),
      up('n4', hasAll),
    ];
    expect(judgeCluster(answers).line).toContain('cannot lose another node');
  });
});

describe('judgeCluster', () => {
  it.each<[string, readonly NodeAnswer[], string, boolean]>([
    ['all nodes are healthy', [up('n1'), leader, up('n3')], 'leader n2, term 7, can lose 1 more node', true],
    [
      'one of three nodes is down',
      [up('n1'), leader, down('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'one of five nodes is down',
      [up('n1'), leader, down('n3'), up('n4'), up('n5')],
      'leader n2, term 7, can lose 1 more node',
      true,
    ],
    ['it has a single node', [leader], 'leader n2, term 7, cannot lose another node', true],
    [
      'two of three nodes are down',
      [up('n1', { leader: null }), down('n2'), down('n3')],
      'no majority, 1 of 3 nodes up, need 2 (missing: n2, n3)',
      false,
    ],
    [
      'a majority rejects the key',
      [up('n1', { leader: null }), keyRejected('n2'), keyRejected('n3')],
      "n2 and n3 rejected this command's key",
      false,
    ],
    [
      'all nodes are down',
      [down('n1'), down('n2'), down('n3')],
      'no majority, 0 of 3 nodes up, need 2 (missing: n1, n2, n3)',
      false,
    ],
    [
      'the leader died a moment ago',
      [up('n1'), down('n2'), up('n3')],
      'no leader yet: 2 of 3 up, election in progress, term 7',
      false,
    ],
    [
      'its first start is waiting for a node',
      [
        up('n1', { role: 'starting', leader: null, waitingFor: 'n3: a new cluster needs all its nodes' }),
        up('n2', { role: 'starting', leader: null }),
        down('n3'),
      ],
      'no leader yet: 2 of 3 up, n1 is waiting for n3: a new cluster needs all its nodes',
      false,
    ],
    [
      'the leader has lost all its followers',
      [down('n1'), leader, down('n3')],
      'leader n2, term 7, has no majority: 1 of 3 follow it, need 2',
      false,
    ],
    [
      'a stale leader has not noticed the new one',
      [up('n1', { role: 'leader', leader: 'n1', term: 6 }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'one disk is full, so that its node votes but stores nothing',
      [up('n1', { diskFull: true }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'two disks are full',
      [up('n1', { diskFull: true }), leader, up('n3', { diskFull: true })],
      'leader n2, term 7, read-only: disk full on n1 and n3',
      false,
    ],
    [
      'one disk hangs',
      [up('n1', { diskStalled: true }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'one disk hangs, and another node is down',
      [up('n1', { diskStalled: true }), leader, down('n3')],
      'only 1 of 3 nodes can store messages, need 2: the disk of n1 hangs',
      false,
    ],
    [
      'two disks hang, so that no leader can be elected',
      [up('n1', { diskStalled: true }), up('n2', { diskStalled: true }), up('n3', { leader: null })],
      'only 1 of 3 nodes can store messages, need 2: the disks of n1 and n2 hang',
      false,
    ],
    [
      'one data folder is missing',
      [up('n1', { folderGone: true }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'two data folders are missing',
      [up('n1', { folderGone: true, diskFull: true }), leader, up('n3', { folderGone: true })],
      'leader n2, term 7, but the data folder of n1 and n3 is missing, so new messages can be lost',
      false,
    ],
  ])('summarizes the cluster when %s', (_, answers, line, healthy) => {
    expect(judgeCluster(answers)).toMatchObject({ line, healthy });
  });

  it('returns the leader and the term as separate fields', () => {
    expect(judgeCluster([up('n1'), leader, up('n3')])).toMatchObject({ leader: 'n2', term: 7, warnings: [] });
    expect(judgeCluster([down('n1')])).toMatchObject({ leader: null, term: null });
  });

  it('warns if state hashes differ at the same applied index', () => {
    expect(judgeCluster([up('n1'), leader, up('n3', { stateHash: 'ffff' })]).warnings).toEqual([
      'the states of n1, n2 and n3 differ at applied index 120',
    ]);
  });

  it('does not warn about the state hash of a node that is only behind', () => {
    expect(
      judgeCluster([up('n1'), leader, up('n3', { stateHash: 'ffff', appliedIndex: 100 })]).warnings,
    ).toEqual([]);
  });

  it('warns about different cluster IDs, but not about a node that has none yet', () => {
    expect(judgeCluster([up('n1', { clusterId: 'aa' }), leader]).warnings).toEqual([
      'the nodes belong to different clusters (n1: 5 accounts and 9 messages; n2: 5 accounts and 9 messages). A data folder is misplaced, or predates a recover or restore',
    ]);
    expect(judgeCluster([up('n1', { clusterId: null }), leader]).warnings).toEqual([]);
  });

  it('is unhealthy if two clusters each have a leader, and advises which one to keep', () => {
    const other = { clusterId: 'aa', role: 'leader', leader: 'n3' } as const;
    const alarms = ['n3 refuses this node: n1 belongs to another cluster. Move the data folder of n1 away'];
    const { healthy, line, warnings } = judgeCluster([up('n1', { alarms }), leader, up('n3', other)]);
    expect(healthy).toBe(false);
    expect(line).toMatch(
      // The advice is to keep the larger cluster, to back up the other one, and then to stop its node.
      /^there are 2 clusters, led by n2 and n3\. Keep that of n1 and n2, .* n3\.backup --ask .* on the machine of n3, stop the node/,
    );
    // n1's own warning would have the operator discard the data of the cluster that is to be kept.
    expect(warnings.join()).not.toContain('Move the data folder');
  });

  it('advises copying the secret from the majority, also if that is not this machine', () => {
    expect(judgeCluster([up('n1'), leader, keyRejected('n3')]).hints).toEqual([
      'copy cluster.secret.json from the machine of n1 to that of n3',
    ]);
    expect(judgeCluster([up('n1'), keyRejected('n2'), keyRejected('n3')]).hints).toEqual([
      expect.stringContaining('copy cluster.secret.json here from the machine of n2'),
    ]);
  });

  it('warns when a disk is too full for pictures', () => {
    // A node reserves 512 MiB (537 MB) for messages.
    const disk = { freeBytes: 530e6, sizeBytes: 1e10, shrunk: { bytes: 0, inMs: 0 } };
    expect(judgeCluster([up('n1', { disk }), leader]).warnings).toEqual([
      expect.stringMatching(/^n1: pictures and files are refused, because the disk has only 530 MB free/),
    ]);
  });

  it('does not recommend a restart that would fail', () => {
    // A changed setting normally causes one hint, which is to restart the node.
    const waitingSettings = [{ key: 'secretFile', inForce: null, inFile: '"/s.json"' }];
    const alarms = ['do not restart this node yet, because it would fail to start'];
    expect(judgeCluster([up('n1', { waitingSettings }), leader]).hints).toHaveLength(1);
    expect(judgeCluster([up('n1', { waitingSettings, alarms }), leader]).hints).toEqual([]);
  });

  it("includes the nodes' own warnings", () => {
    expect(judgeCluster([up('n1', { alarms: ['the disk is nearly full'] }), leader]).warnings).toEqual([
      'n1: the disk is nearly full',
    ]);
  });
});
