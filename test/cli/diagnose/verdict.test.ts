import { describe, expect, it } from 'vitest';
import type { NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { memberOf } from '../admin/some-members.ts';
import { down, unproved, up } from './answers.ts';

const leader = up('n2', { role: 'leader' });

const HELD = { count: 5_000, bytes: 2e9, missing: 0, overdue: 0, lost: 0, recent: 0, mostBytes: 1e10 };
const lacks = (count: number) => ({ files: { ...HELD, missing: count, overdue: count } });
const has = { files: HELD };

describe('what the verdict says of files, of which every node should have a copy', () => {
  const led = (files: object): NodeAnswer => up('n2', { role: 'leader', ...files });

  it.each<[string, readonly NodeAnswer[], string]>([
    ['all have them', [up('n1', has), led(has), up('n3', has)], 'can lose 1 more node'],
    [
      'one fetches them: two others have all',
      [up('n1', lacks(7)), led(has), up('n3', has)],
      'can lose 1 more node',
    ],
    [
      'two fetch them: the third may have the only copy',
      [up('n1', lacks(1_203)), led(lacks(1)), up('n3', has)],
      'cannot lose another node: n1 still lacks 1,203 files, n2 still lacks 1 file',
    ],
    [
      'one fetches them and one is down',
      [up('n1', lacks(1_203)), led(has), down('n3')],
      'cannot lose another node: n1 still lacks 1,203 files',
    ],
    [
      'A lacks one file, B another: nobody can say which',
      [up('n1', lacks(1)), led(lacks(1)), up('n3', has)],
      'cannot lose another node: n1 still lacks 1 file, n2 still lacks 1 file',
    ],
    [
      'release 0.4.0 only says how many are missing',
      [
        up('n1', { files: { count: 5_000, bytes: 9, missing: 4 } }),
        led({ files: { count: 5_000, bytes: 9, missing: 4 } }),
        up('n3', has),
      ],
      'cannot lose another node: n1 still lacks 4 files, n2 still lacks 4 files',
    ],
    [
      'a node with its folder gone has no files, either',
      [up('n1', { ...has, folderGone: true }), led(has), up('n3', lacks(2)), up('n4', has), up('n5', has)],
      'can lose 1 more node',
    ],
    [
      'five nodes, three of them with new disks',
      [up('n1', lacks(2)), led(lacks(3)), up('n3', lacks(4)), up('n4', has), up('n5', has)],
      'can lose 1 more node: n1 still lacks 2 files, n2 still lacks 3 files, n3 still lacks 4 files',
    ],
    [
      'a node has just started and does not know yet what it lacks',
      [
        up('n1', { appliedIndex: 3, files: { ...HELD, count: 0, isCatchingUp: true } }),
        led(lacks(1)),
        up('n3', has),
      ],
      'cannot lose another node: n1 is still catching up, n2 still lacks 1 file',
    ],
  ])('%s', (_, answers, line) => {
    expect(judgeCluster(answers)).toMatchObject({ line: `leader n2, term 7, ${line}`, healthy: true });
  });

  it('leaves out what was sent within the last minute, unless a disk may have been lost meanwhile', () => {
    const arriving = { files: { ...HELD, missing: 2, recent: 2 } };
    const { line, hints } = judgeCluster([up('n1', arriving), led(arriving), up('n3', arriving)]);
    expect([line, hints]).toEqual(['leader n2, term 7, can lose 1 more node', []]);
    expect(judgeCluster([up('n1', arriving), led(has), up('n3', lacks(900))]).line).toBe(
      'leader n2, term 7, cannot lose another node: n1 still lacks 2 files, n3 still lacks 900 files',
    );
  });

  it('asks to wait with the next disk while a node still fetches files', () => {
    const { hints, spare } = judgeCluster([up('n1', lacks(1_203)), led(has), up('n3', has)]);
    expect(hints).toEqual([
      'n1 still lacks 1,203 files. Do not replace another disk or machine until the files are copied',
    ]);
    expect(spare).toBe(1);
  });

  it('warns of files that no node has, and does not wait for them', () => {
    const lost = { files: { ...HELD, missing: 3, lost: 3 } };
    const { line, warnings } = judgeCluster([up('n1', lost), led(lost), up('n3', lost)]);
    expect(line).toBe('leader n2, term 7, can lose 1 more node');
    expect(warnings).toEqual([
      expect.stringMatching(/^no node has 3 files attached to messages\. If you have a backup/),
    ]);
  });

  it('believes that a file is back as soon as one node has it', () => {
    const lost = { files: { ...HELD, missing: 3, lost: 3 } };
    expect(judgeCluster([up('n1', lost), led(has), up('n3', lost)])).toMatchObject({
      line: 'leader n2, term 7, cannot lose another node: n1 still lacks 3 files, n3 still lacks 3 files',
      warnings: [],
    });
  });

  it('does not count a node that is no member any more', () => {
    const members = [memberOf(1), memberOf(2), memberOf(3)];
    const answers = [up('n1', lacks(5)), led({ ...has, members }), up('n3', lacks(5)), up('n4', has)];
    expect(judgeCluster(answers).line).toContain('cannot lose another node');
  });
});

describe('the verdict on a cluster', () => {
  it.each<[string, readonly NodeAnswer[], string, boolean]>([
    ['all are well', [up('n1'), leader, up('n3')], 'leader n2, term 7, can lose 1 more node', true],
    ['one is dead', [up('n1'), leader, down('n3')], 'leader n2, term 7, cannot lose another node', true],
    [
      'five, one dead',
      [up('n1'), leader, down('n3'), up('n4'), up('n5')],
      'leader n2, term 7, can lose 1 more node',
      true,
    ],
    ['one node alone', [leader], 'leader n2, term 7, cannot lose another node', true],
    [
      'two are dead',
      [up('n1', { leader: null }), down('n2'), down('n3')],
      'no majority, 1 of 3 nodes up, need 2 (missing: n2, n3)',
      false,
    ],
    [
      'a majority has not proved what it is, and was not asked',
      [up('n1', { leader: null }), unproved('n2'), unproved('n3')],
      "n2 and n3 rejected this command's key",
      false,
    ],
    [
      'all are dead',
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
      'a first start that is not complete',
      [
        up('n1', { role: 'starting', leader: null, waitingFor: 'n3: a new cluster needs all its nodes' }),
        up('n2', { role: 'starting', leader: null }),
        down('n3'),
      ],
      'no leader yet: 2 of 3 up, n1 is waiting for n3: a new cluster needs all its nodes',
      false,
    ],
    [
      'a leader whose followers are gone but for itself',
      [down('n1'), leader, down('n3')],
      'leader n2, term 7, has no majority: 1 of 3 follow it, need 2',
      false,
    ],
    [
      'an old leader that has not heard of the new one',
      [up('n1', { role: 'leader', leader: 'n1', term: 6 }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'the disk of one is full: it helps to elect, and commits nothing new',
      [up('n1', { diskFull: true }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'the disks of two are full',
      [up('n1', { diskFull: true }), leader, up('n3', { diskFull: true })],
      'leader n2, term 7, read-only: disk full on n1 and n3',
      false,
    ],
    [
      'the data folder of one is gone: it can be lost no more than that one',
      [up('n1', { folderGone: true }), leader, up('n3')],
      'leader n2, term 7, cannot lose another node',
      true,
    ],
    [
      'the data folders of two are gone',
      [up('n1', { folderGone: true, diskFull: true }), leader, up('n3', { folderGone: true })],
      'leader n2, term 7, but the data folder of n1 and n3 is missing, so new messages can be lost',
      false,
    ],
  ])('%s', (_, answers, line, healthy) => {
    expect(judgeCluster(answers)).toMatchObject({ line, healthy });
  });

  it('names leader and term for programs', () => {
    expect(judgeCluster([up('n1'), leader, up('n3')])).toMatchObject({ leader: 'n2', term: 7, warnings: [] });
    expect(judgeCluster([down('n1')])).toMatchObject({ leader: null, term: null });
  });

  it('warns if two replicas differ though they have applied as much', () => {
    expect(judgeCluster([up('n1'), leader, up('n3', { stateHash: 'ffff' })]).warnings).toEqual([
      'the states of n1, n2 and n3 differ at applied index 120',
    ]);
  });

  it('does not warn if one is merely behind', () => {
    expect(
      judgeCluster([up('n1'), leader, up('n3', { stateHash: 'ffff', appliedIndex: 100 })]).warnings,
    ).toEqual([]);
  });

  it('warns of nodes of different clusters, but not of one that has none yet', () => {
    expect(judgeCluster([up('n1', { clusterId: 'aa' }), leader]).warnings).toEqual([
      'the nodes belong to different clusters (n1; n2). A data folder is misplaced, or predates a recover or restore',
    ]);
    expect(judgeCluster([up('n1', { clusterId: null }), leader]).warnings).toEqual([]);
  });

  it('is not well if two clusters live: each gets a part of the messages', () => {
    const other = { clusterId: 'aa', role: 'leader', leader: 'n3' } as const;
    const alarms = ['n3 refuses this node: n1 belongs to another cluster. Move the data folder of n1 away'];
    const { healthy, line, warnings } = judgeCluster([up('n1', { alarms }), leader, up('n3', other)]);
    expect(healthy).toBe(false);
    expect(line).toMatch(
      /^there are 2 clusters, led by n2 and n3\. Keep that of n1 and n2, .* n3\.backup --ask .* on the machine of n3, stop the node/,
    );
    expect(warnings.join()).not.toContain('Move the data folder');
  });

  it('advises copying the secret from the majority, also if that is not this machine', () => {
    expect(judgeCluster([up('n1'), leader, unproved('n3')]).hints).toEqual([
      'copy cluster.secret.json from the machine of n1 to that of n3',
    ]);
    expect(judgeCluster([up('n1'), unproved('n2'), unproved('n3')]).hints).toEqual([
      expect.stringContaining('copy cluster.secret.json here from the machine of n2'),
    ]);
  });

  it('warns when a disk is too full for pictures', () => {
    const disk = { freeBytes: 530e6, sizeBytes: 1e10, shrunk: { bytes: 0, inMs: 0 } };
    expect(judgeCluster([up('n1', { disk }), leader]).warnings).toEqual([
      expect.stringMatching(/^n1: pictures and files are refused, because the disk has only 530 MB free/),
    ]);
  });

  it('does not recommend a restart that would fail', () => {
    const waitingSettings = [{ key: 'secretFile', inForce: null, inFile: '"/s.json"' }];
    const alarms = ['do not restart this node yet, because it would fail to start'];
    expect(judgeCluster([up('n1', { waitingSettings }), leader]).hints).toHaveLength(1);
    expect(judgeCluster([up('n1', { waitingSettings, alarms }), leader]).hints).toEqual([]);
  });

  it('passes on what the nodes are alarmed about', () => {
    expect(judgeCluster([up('n1', { alarms: ['the disk is nearly full'] }), leader]).warnings).toEqual([
      'n1: the disk is nearly full',
    ]);
  });
});
