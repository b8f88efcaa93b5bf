/*
 * Log compaction (§7). In a script, `snapshot 2/6 dropUpTo=4` reports a snapshot up to entry 2/6, and
 * discards the log up to index 4. `not-sent n3` reports that sending a snapshot to n3 failed.
 */

import { describe, expect, it } from 'vitest';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { Cluster } from './support/cluster.ts';
import { logOf } from './support/entries.ts';
import { membersPayload, snapshotOf, voter } from './support/memberships.ts';
import { script } from './support/script.ts';
import { accepted, heartbeat, leader, n1, n2, n3, Server, THREE } from './support/server.ts';

const MEMBERS = THREE.map((id) => voter(id));
const snapshotAt = (index: number, inTerm: number) => snapshotOf(index, inTerm, MEMBERS);

/**
 * A leader of term 2 with five entries of term 1 and its no-op entry 2/6, all committed. It has taken a
 * snapshot of all six, and discarded its log up to `dropUpTo`.
 */
function compactedLeader(dropUpTo: number): Server {
  const { server } = leader({ log: logOf(1, 1, 1, 1, 1), term: 1 });
  server.disk();
  server.receive(n2, accepted(server, 6));
  server.step({ kind: 'snapshot-taken', meta: snapshotAt(6, 2), dropUpTo: logIndex(dropUpTo) });
  return server;
}

describe('log compaction (§7)', () => {
  it('discards entries up to dropUpTo, and keeps the index and term of the last one', () => {
    const { core } = compactedLeader(4);
    expect([core.log.firstIndex, core.log.lastIndex]).toEqual([5, 6]);
    expect([core.log.termAt(logIndex(4)), core.log.termAt(logIndex(3))]).toEqual([1, undefined]);
    expect(core.base).toEqual({ index: 4, term: 1 });
  });

  it('continues the log after the snapshot when every entry is discarded', () => script`
    leader term=1 log=1,1,1,1,1
    disk
    n2: append-entries-accepted matchIndex=6
    snapshot 2/6 dropUpTo=6
    propose
    > persist entries=2/7
    > n2: append-entries prevLogIndex=6 prevLogTerm=2 entries=2/7 leaderCommit=6
    > send-snapshot to=n3 meta=2/6
  `);

  it('throws on a snapshot of uncommitted entries, or on discarding beyond the snapshot', () => {
    const { server } = leader({ log: logOf(1, 1), term: 1 });

    // Neither follower has acknowledged anything, so the commit index is still 0.
    const takeSnapshot = (index: number, dropUpTo: number) => () =>
      server.step({ kind: 'snapshot-taken', meta: snapshotAt(index, 1), dropUpTo: logIndex(dropUpTo) });
    expect(takeSnapshot(2, 1)).toThrow(/only 0 is committed/);

    // This leader is told to discard up to entry 7, although the snapshot ends at entry 4.
    const other = compactedLeader(3);
    expect(() =>
      other.step({ kind: 'snapshot-taken', meta: snapshotAt(4, 1), dropUpTo: logIndex(7) }),
    ).toThrow(/beyond/);
  });

  it('keeps a leader’s snapshot when its own, older one becomes durable afterwards', () => {
    const server = new Server({ log: logOf(1, 1) });
    server.receive(n2, heartbeat(1, 2));
    server.step({ kind: 'snapshot-received', from: n2, term: term(1), meta: snapshotAt(9, 1) });

    server.step({ kind: 'snapshot-taken', meta: snapshotAt(2, 1), dropUpTo: logIndex(2) });
    expect(server.core.snapshot).toEqual(snapshotAt(9, 1));
  });

  it('sends entries instead of a snapshot to a follower that needs only retained entries', () => script`
    leader term=1 log=1,1,1,1,1
    disk
    n2: append-entries-accepted matchIndex=6
    snapshot 2/6 dropUpTo=3
    n3: append-entries-rejected prevLogIndex=5 conflictIndex=4
    > n3: append-entries prevLogIndex=3 prevLogTerm=1 entries=1/4,1/5,2/6:noop leaderCommit=6
  `);
});

/** A leader that has discarded its first four entries, some of which n3 still needs. */
const LAGGING = `
  leader term=1 log=1,1,1,1,1
  disk
  n2: append-entries-accepted matchIndex=6
  snapshot 2/6 dropUpTo=4
  n3: append-entries-rejected prevLogIndex=5 conflictIndex=2`;

describe('a leader whose follower needs discarded entries', () => {
  it('sends the newest snapshot, and no entries in the meantime', () => script`
    ${LAGGING}
    > send-snapshot to=n3 meta=2/6
    propose
    > persist entries=2/7
    > n2: append-entries prevLogIndex=6 prevLogTerm=2 entries=2/7 leaderCommit=6
    = n3 progress=snapshot snapshotIndex=6
  `);

  it('keeps sending heartbeats, with a commitIndex no higher than the follower’s matchIndex', () => script`
    ${LAGGING}
    # A heartbeat is due every two ticks. That to n3 has commitIndex 0, as n3 has acknowledged nothing.
    tick 2
    > n2: heartbeat commitIndex=6
    > n3: heartbeat
    > n3: append-entries prevLogIndex=6 prevLogTerm=2 leaderCommit=6
    n3: heartbeat-response
    > nothing
  `);

  it('resumes sending entries once the follower acknowledges the snapshot', () => script`
    ${LAGGING}
    propose
    n3: append-entries-accepted matchIndex=6
    > n3: append-entries prevLogIndex=6 prevLogTerm=2 entries=2/7 leaderCommit=6
  `);

  it('resumes sending entries once the follower acknowledges the last discarded entry', () => script`
    ${LAGGING}
    n3: append-entries-accepted matchIndex=4
    > n3: append-entries prevLogIndex=4 prevLogTerm=1 entries=1/5,2/6:noop leaderCommit=6
  `);

  it('does not restart the snapshot on a late acknowledgement or rejection', () => script`
    ${LAGGING}
    n3: append-entries-accepted
    > nothing
    n3: append-entries-rejected prevLogIndex=1 conflictIndex=1
    > nothing
    = n3 progress=snapshot
  `);

  it('ignores the failure of a snapshot that is no longer needed', () => script`
    ${LAGGING}
    n3: append-entries-accepted matchIndex=6
    not-sent n3
    = n3 progress=replicate
    not-sent n4
    > nothing
  `);

  it('sends a newer snapshot if the log was compacted again in the meantime', () => script`
    ${LAGGING}
    propose
    disk
    n2: append-entries-accepted matchIndex=7
    snapshot 2/7 dropUpTo=7
    n3: append-entries-accepted matchIndex=6
    > send-snapshot to=n3 meta=2/7
    > n3: heartbeat commitIndex=6
  `);

  it('retries a snapshot that could not be sent only after the follower’s next response', () => script`
    ${LAGGING}
    not-sent n3
    > nothing
    n3: heartbeat-response
    > send-snapshot to=n3 meta=2/6
  `);

  it('probes for the snapshot with each heartbeat, in case the acknowledgement was lost', () => script`
    ${LAGGING}
    tick 2
    > n2: heartbeat commitIndex=6
    > n3: heartbeat
    > n3: append-entries prevLogIndex=6 prevLogTerm=2 leaderCommit=6
    n3: append-entries-rejected prevLogIndex=6 conflictIndex=2
    > nothing
    n3: append-entries-accepted matchIndex=6
    = n3 progress=replicate
  `);

  it('keeps probing at the index of the sent snapshot after compacting beyond it', () => script`
    ${LAGGING}
    propose
    disk
    n2: append-entries-accepted matchIndex=7
    snapshot 2/7 dropUpTo=7
    tick 2
    > n2: heartbeat commitIndex=7
    > n3: heartbeat
    > n3: append-entries prevLogIndex=6 prevLogTerm=2 leaderCommit=7
  `);

  it('sends a snapshot on a heartbeat response if the log was compacted during a probe', () => script`
    leader term=1 log=1,1,1
    n3: append-entries-rejected prevLogIndex=3 conflictIndex=2
    disk
    n2: append-entries-accepted matchIndex=4
    snapshot 2/4 dropUpTo=4
    n3: heartbeat-response
    > send-snapshot to=n3 meta=2/4
  `);

  it('brings the follower up to date with a single snapshot', () => {
    // n3 misses 20 commands, and the leader then discards all entries but the last two.
    const cluster = new Cluster(THREE);
    cluster.isolate(n3);
    cluster.elect(n1);
    for (let n = 0; n < 20; n += 1) cluster.propose(n1, n);
    cluster.deliverAll();
    cluster.compact(n1, membersPayload(MEMBERS), 2);

    cluster.heal();
    cluster.advance(6);
    expect(
      cluster.effects.filter(({ node, effect }) => node === n3 && effect.kind === 'install-snapshot'),
    ).toHaveLength(1);
    expect(cluster.core(n3).commitIndex).toBe(cluster.core(n1).commitIndex);

    // The snapshot and the log also survive a restart of n3.
    cluster.crash(n3);
    cluster.restart(n3);
    expect(cluster.core(n3).log.lastIndex).toBe(cluster.core(n1).log.lastIndex);
  });
});

/** A follower whose four entries exist only in its snapshot. */
const COMPACTED = `
  follower term=1 log=1,1,1,1
  n2: heartbeat commitIndex=4
  snapshot 1/4 dropUpTo=4`;

describe('a follower that receives AppendEntries for a compacted part of its log', () => {
  it('accepts it, and reports the snapshot’s index as matchIndex', () => script`
    ${COMPACTED}
    n2: append-entries prevLogIndex=1 prevLogTerm=1
    > n2: append-entries-accepted matchIndex=4
  `);

  it('skips the compacted entries and appends the rest', () => script`
    ${COMPACTED}
    n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3,1/4,1/5
    > persist entries=1/5
    disk
    > n2: append-entries-accepted matchIndex=5
  `);

  it('does not truncate committed entries because of a stale message', () => script`
    ${COMPACTED}
    n2: append-entries entries=1/1,1/2
    = lastIndex=4
  `);
});
