import { describe, expect, it } from 'vitest';
import type { SuspendedFeatures } from '../../../src/chat/state/settings-and-hooks.ts';
import type { OutsideViews } from '../../../src/chat/views/outside-views.ts';
import { statusSource, type StatusParts } from '../../../src/node/monitoring/node-status-source.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { emptyStatus, type NodeSnapshot } from '../../../src/raft/driver/node-status.ts';
import { foundingMember } from '../../../src/raft/driver/members-payload.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId) as [
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
];
const members = [n1, n2, n3].map((id) =>
  foundingMember({ id, peer: '', client: '', http: '' }, 'ab'.repeat(16)),
);

const viewsWith = (changes: Partial<StatusParts['views']>): StatusParts['views'] =>
  ({
    counts: () => ({ accounts: 1, messages: 2 }),
    room: () => ({ usedBytes: 1, limitBytes: 100 }),
    outside: () => null,
    ...changes,
  }) as StatusParts['views'];

function source(
  snapshot: Partial<NodeSnapshot>,
  changes: Partial<StatusParts> = {},
): ReturnType<typeof statusSource> {
  const self = {
    id: n1,
    folderId: 'ab'.repeat(16),
    nodes: [],
    joining: false,
    forgotCluster: false,
  };
  const whole = {
    ...emptyStatus(self, '00', null, 1),
    clusterId: 'cd',
    members,
    leader: n2,
    incarnation: 1,
    ...snapshot,
  };
  return statusSource({
    version: '1.2.3',
    snapshot: () => whole,
    views: viewsWith({}),
    connections: () => 3,
    ircConnections: () => 1,
    alarms: { list: ['look at this'] },
    membershipMonitor: { disagreement: null, ignoredLimits: null, snapshotAt: null },
    watch: { longestPauseMs: 5 },
    clock: { nowMs: () => 0, errors: [], knownCount: 3 },
    unreached: { list: [] },
    folder: { aside: () => ({ files: 0, bytes: 0 }), isGone: () => false },
    keys: () => null,
    tickMs: 10,
    electionTimeoutMs: 300,
    ...changes,
  });
}

const alarmsOf = (snapshot: Partial<NodeSnapshot>, changes: Partial<StatusParts> = {}): readonly string[] =>
  source(snapshot, changes).status().alarms.slice(1);

describe('what a node raises an alarm about', () => {
  it('is, of its own, what its parts have raised', () => {
    expect(source({}).status().alarms).toEqual(['look at this']);
  });

  it('is a full disk of another node, and that nothing can be written when most are full', () => {
    expect(alarmsOf({ shortOfRoom: [n1] })).toEqual([]);
    expect(alarmsOf({ shortOfRoom: [n3] })).toEqual(['the disk of n3 is full']);
    expect(alarmsOf({ shortOfRoom: [n1, n3] })).toEqual([
      'the disks of n1 and n3 are full. The cluster is read-only until a majority has free space',
    ]);
  });

  it('is a snapshot that has rotted', () => {
    expect(alarmsOf({ damagedSnapshotAt: 12 })[0]).toContain('the snapshot at index 12 is corrupt');
  });

  it('is a log that the disk does not give back', () => {
    expect(alarmsOf({ unreadableLogAt: 12 })[0]).toContain('at or before index 12');
  });

  it('is a learner that does not keep up', () => {
    expect(alarmsOf({ lagging: [n3] })[0]).toContain('n3 cannot become a voter yet');
  });

  it('is a name under which two processes run', () => {
    expect(alarmsOf({ twins: ['two processes run as n3'] })).toEqual(['two processes run as n3']);
  });

  it('is what was set aside in its folder, until somebody removes it', () => {
    expect(
      alarmsOf({}, { folder: { aside: () => ({ files: 2, bytes: 16_800_000 }), isGone: () => false } })[0],
    ).toContain('2 files that were set aside during a repair use 16.8 MB');
  });

  it('is a pause after which all others have given it up', () => {
    expect(alarmsOf({}, { watch: { longestPauseMs: 599 } })).toEqual([]);
    expect(alarmsOf({}, { watch: { longestPauseMs: 600 } })[0]).toContain('froze for 600 ms');
  });

  it('is that the memory is nearly used up, but not before there is a limit', () => {
    const room = (usedBytes: number, limitBytes: number): Partial<StatusParts> => ({
      views: viewsWith({ room: () => ({ usedBytes, limitBytes }) }),
    });
    expect(alarmsOf({}, room(89, 100))).toEqual([]);
    expect(alarmsOf({}, room(0, 0))).toEqual([]);
    expect(alarmsOf({}, room(90, 100))[0]).toContain('the chat uses 90% of its memory limit');
    const versions = { writes: 5, behaviour: 5, highestReadable: 5 };
    expect(alarmsOf({ versions }, room(95 * 2 ** 20, 100 * 2 ** 20))[0]).toMatch(
      /To raise the limit of 100 MB: npx --no conclave limits memoryMB=150$/,
    );
  });

  it('is that an operator has to decide on what reaches out of a restored chat', () => {
    const since = (undecided: SuspendedFeatures): readonly string[] =>
      alarmsOf({}, { views: viewsWith({ outside: () => ({ undecided }) as OutsideViews }) });
    expect(since({ push: false, webhooks: 0 })).toEqual([]);
    expect(since({ push: true, webhooks: 2 })).toEqual([
      'this chat was restored from a backup. In case this is a rehearsal, push notifications are off and 2 webhooks are off. To decide, run npx --no conclave people push on (or off) and npx --no conclave people hooks on (or off)',
    ]);
    expect(since({ push: false, webhooks: 1 })[0]).not.toContain('push');
    expect(since({ push: false, webhooks: 1, login: true, mail: true })[0]).toContain(
      '1 webhook is off, single sign-on is off and email is off. To decide',
    );
  });

  it('is that it was removed', () => {
    expect(alarmsOf({ removed: true })[0]).toContain('n1 is no longer in the cluster');
  });
});

describe('a node is ready', () => {
  it.each<[string, Partial<NodeSnapshot>, string]>([
    ['while its cluster is not born', { clusterId: null, waitingFor: 'n3' }, 'waiting for n3'],
    ['without a leader', { leader: null }, 'no leader is known'],
    [
      'while it alone remembers',
      { leader: null, waitingFor: 'n2: n1 alone remembers' },
      'waiting for n2: n1 alone remembers',
    ],
    [
      'while it recovers',
      { standing: 'recovering' },
      'recovering: the others have not readmitted this node yet',
    ],
    ['while it catches up', { commitIndex: 9, appliedIndex: 7 }, 'catching up: 7 of 9 applied'],
    ['before it is taken in', { incarnation: null }, 'not yet admitted by the cluster'],
  ])('not %s, and says so', (_, snapshot, why) => {
    expect(source(snapshot).ready()).toEqual({ ready: false, why });
  });

  it('otherwise', () => {
    expect(source({}).ready().ready).toBe(true);
  });
});

describe('a node whose folder knows of no cluster yet', () => {
  it('is not said to vote: it may have been emptied', () => {
    expect(source({ clusterId: null }).status().standing).toBe('starting');
    expect(source({ standing: 'recovering' }).status().standing).toBe('recovering');
    expect(source({}).status().standing).toBe('voting');
  });
});
