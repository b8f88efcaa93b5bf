/*
 * `statusSource` builds the answers of `/status` and `/readyz` from the Raft status and other parts of a
 * node.
 *
 * Field names: `standing` is the voting status, `shortOfRoom` lists the nodes with a full disk, and `twins`
 * reports duplicate processes. `incarnation` numbers this run of the node, and is null until the cluster
 * admits it.
 */

import { describe, expect, it } from 'vitest';
import { BoundedCache } from '../../../src/base/caches.ts';
import type { SuspendedFeatures } from '../../../src/chat/state/settings-and-hooks.ts';
import type { IntegrationViews } from '../../../src/chat/views/integration-views.ts';
import { statusSource, type StatusParts } from '../../../src/node/monitoring/node-status-source.ts';
import { HEALTH } from '../../transport/http/stub-status.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { emptyStatus, type NodeSnapshot } from '../../../src/raft/driver/node-status.ts';
import { initialMember } from '../../../src/raft/driver/members-payload.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId) as [
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
];
const members = [n1, n2, n3].map((id) =>
  initialMember({ id, peer: '', client: '', http: '' }, 'ab'.repeat(16)),
);

const viewsWith = (changes: Partial<StatusParts['views']>): StatusParts['views'] =>
  ({
    counts: () => ({ accounts: 1, messages: 2 }),
    memoryUse: () => ({ usedBytes: 1, limitBytes: 100 }),
    integrations: () => ({ undecided: { push: false, webhooks: 0 } }),
    ...changes,
  }) as StatusParts['views'];

/** Creates the status source of a healthy n1, with overrides for its Raft status and its other parts. */
function source(
  raftStatus: Partial<NodeSnapshot>,
  changes: Partial<StatusParts> = {},
): ReturnType<typeof statusSource> {
  const self = {
    id: n1,
    folderId: 'ab'.repeat(16),
    nodes: [],
    joining: false,
    forgotCluster: false,
  };
  const fullStatus = {
    ...emptyStatus(self, '00', null, FLOOR),
    versions: { writes: FLOOR, behaviour: FLOOR, highestReadable: FLOOR },
    clusterId: 'cd',
    members,
    leader: n2,
    incarnation: 1,
    ...raftStatus,
  };
  return statusSource({
    version: '1.2.3',
    raftStatus: () => fullStatus,
    views: viewsWith({}),
    isContactInDoubt: () => false,
    isContactLost: () => false,
    connections: () => 3,
    ircConnections: () => 1,
    alarms: { list: ['look at this'] },
    membershipMonitor: { disagreement: null, ignoredLimits: null, snapshotAt: null },
    watch: { longestPauseMs: 5 },
    clock: { nowMs: () => 0, errors: [], settled: { nowMs: () => 0, warnings: [] }, knownCount: 3 },
    unreached: { list: [] },
    folder: { aside: () => ({ files: 0, bytes: 0 }), isGone: () => false },
    diskStall: { shouldStepBack: false, isStalled: false },
    keys: () => null,
    health: () => HEALTH,
    tickMs: 10,
    electionTimeoutMs: 300,
    ...changes,
  });
}

/** Returns the warnings (`alarms` in `/status`), without the fixture's own "look at this". */
const warningsFor = (
  raftStatus: Partial<NodeSnapshot>,
  changes: Partial<StatusParts> = {},
): readonly string[] => source(raftStatus, changes).status().alarms.slice(1);

describe('statusSource caches', () => {
  it('adds the bytes and the bound of each cache to the sums', () => {
    const before = source({}).status().caches;
    const cache = new BoundedCache<string, number>('test', 1_000, (bytes) => bytes);
    cache.set('key', 300);
    expect(source({}).status().caches).toEqual({
      usedBytes: before.usedBytes + 300,
      limitBytes: before.limitBytes + 1_000,
    });
  });
});

describe('statusSource warnings', () => {
  it('include those raised by other parts of the node', () => {
    expect(source({}).status().alarms).toEqual(['look at this']);
  });

  it('report a full disk on another node, and read-only mode if a majority is full', () => {
    expect(warningsFor({ shortOfRoom: [n1] })).toEqual([]);
    expect(warningsFor({ shortOfRoom: [n3] })).toEqual(['the disk of n3 is full']);
    expect(warningsFor({ shortOfRoom: [n1, n3] })).toEqual([
      'the disks of n1 and n3 are full. The cluster is read-only until a majority has free space',
    ]);
  });

  it('report a corrupt snapshot', () => {
    expect(warningsFor({ damagedSnapshotAt: 12 })[0]).toContain('the snapshot at index 12 is corrupt');
  });

  it('report an unreadable log', () => {
    expect(warningsFor({ unreadableLogAt: 12 })[0]).toContain('at or before index 12');
  });

  it('report a lagging learner', () => {
    expect(warningsFor({ lagging: [n3] })[0]).toContain('n3 cannot become a voter yet');
  });

  it('report two processes with the same node ID', () => {
    expect(warningsFor({ twins: ['two processes run as n3'] })).toEqual(['two processes run as n3']);
  });

  it('report files that a repair set aside', () => {
    expect(
      warningsFor({}, { folder: { aside: () => ({ files: 2, bytes: 16_800_000 }), isGone: () => false } })[0],
    ).toContain('2 files that were set aside during a repair use 16.8 MB');
  });

  it('report an event loop pause of two election timeouts or more', () => {
    // The fixture's election timeout is 300 ms.
    expect(warningsFor({}, { watch: { longestPauseMs: 599 } })).toEqual([]);
    expect(warningsFor({}, { watch: { longestPauseMs: 600 } })[0]).toContain('froze for 600 ms');
  });

  it('report memory use from 90% of the limit, if there is a limit', () => {
    const memoryUse = (usedBytes: number, limitBytes: number): Partial<StatusParts> => ({
      views: viewsWith({ memoryUse: () => ({ usedBytes, limitBytes }) }),
    });
    expect(warningsFor({}, memoryUse(89, 100))).toEqual([]);
    expect(warningsFor({}, memoryUse(0, 0))).toEqual([]);
    expect(warningsFor({}, memoryUse(90, 100))[0]).toContain('the chat uses 90% of its memory limit');
  });

  it('list the outbound features that are suspended after a restore', () => {
    const afterRestore = (undecided: SuspendedFeatures): readonly string[] =>
      warningsFor({}, { views: viewsWith({ integrations: () => ({ undecided }) as IntegrationViews }) });
    expect(afterRestore({ push: false, webhooks: 0 })).toEqual([]);
    expect(afterRestore({ push: true, webhooks: 2 })).toEqual([
      'this chat was restored from a backup. In case this is a rehearsal, push notifications are off and 2 webhooks are off. To decide, run npx --no conclave push on (or off) and npx --no conclave webhooks on (or off)',
    ]);
    expect(afterRestore({ push: false, webhooks: 1 })[0]).not.toContain('push');
    expect(afterRestore({ push: false, webhooks: 1, login: true, mail: true })[0]).toContain(
      '1 webhook is off, single sign-on is off and email is off. To decide',
    );
  });

  it('report that the node was removed', () => {
    expect(warningsFor({ removed: true })[0]).toContain('n1 is no longer in the cluster');
  });
});

describe('statusSource readiness', () => {
  const BELOW_FLOOR = { versions: { writes: 5, behaviour: 5, highestReadable: FLOOR } };

  it.each<[string, Partial<NodeSnapshot>, string]>([
    ['before bootstrap', { clusterId: null, waitingFor: 'n3' }, 'waiting for n3'],
    ['without a leader', { leader: null }, 'no leader is known'],
    [
      'while only this node has the data',
      { leader: null, waitingFor: 'n2: n1 alone remembers' },
      'waiting for n2: n1 alone remembers',
    ],
    [
      'while it recovers',
      { standing: 'recovering' },
      'recovering: the others have not readmitted this node yet',
    ],
    ['while it catches up', { commitIndex: 9, appliedIndex: 7 }, 'catching up: 7 of 9 applied'],
    ['before it is admitted', { incarnation: null }, 'not yet admitted by the cluster'],
    ['below the floor', BELOW_FLOOR, expect.stringContaining(`switch from data format 5 to ${FLOOR}`)],
  ])('is false, with the reason, %s', (_, raftStatus, why) => {
    expect(source(raftStatus).ready()).toEqual({ ready: false, why });
  });

  it('is false while a leader is known, but does not respond', () => {
    expect(source({}, { isContactInDoubt: () => true }).ready()).toEqual({
      ready: false,
      why: 'the leader does not respond to this node',
    });
  });

  it('stays true during an election, if the caller accepts one', () => {
    expect(source({ leader: null }, { isContactInDoubt: () => true }).ready('ok').ready).toBe(true);
  });

  it.each<[string, Partial<NodeSnapshot>, boolean]>([
    ['once the contact is lost', {}, true],
    ['before the node is admitted', { incarnation: null }, false],
    ['below the floor', BELOW_FLOOR, false],
    ['while it recovers', { standing: 'recovering' }, false],
  ])('is false %s, even if the caller accepts an election', (_, raftStatus, isLost) => {
    const contact = { isContactInDoubt: () => isLost, isContactLost: () => isLost };
    expect(source(raftStatus, contact).ready('ok').ready).toBe(false);
  });

  it('is true for a healthy node', () => {
    expect(source({}).ready().ready).toBe(true);
  });
});

describe('statusSource voting status', () => {
  it('is "starting" without a cluster ID, because the data folder may have been wiped', () => {
    expect(source({ clusterId: null }).status().standing).toBe('starting');
    expect(source({ standing: 'recovering' }).status().standing).toBe('recovering');
    expect(source({}).status().standing).toBe('voting');
  });
});
