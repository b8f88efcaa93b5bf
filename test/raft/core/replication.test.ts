/*
 * Log replication (§5.3). The leader keeps each follower in a progress state: probe, optimistic or replicate.
 */

import { describe, expect, it } from 'vitest';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { Cluster } from './support/cluster.ts';
import { script } from './support/script.ts';
import { command } from './support/entries.ts';
import { HEARTBEAT_TICKS, leader, n1, n2, THREE } from './support/server.ts';

describe('proposals', () => {
  it('are refused by a follower, with the leader’s ID if it is known', () => script`
    follower term=1
    propose
    > proposal-refused reason=not-leader
    n3: heartbeat
    propose
    > proposal-refused reason=not-leader leader=n3
  `);

  it('are refused while the uncommitted entries exceed maxUncommittedBytes', () => script`
    leader maxUncommittedBytes=20
    # Entries 2 and 3 reach the limit without exceeding it, so entry 4 is still accepted.
    propose 10,10
    propose
    propose
    > proposal-refused reason=too-much-uncommitted leader=n1
    n2: append-entries-accepted matchIndex=4
    disk
    propose
    > persist entries=1/5
    > n2: append-entries prevLogIndex=4 prevLogTerm=1 entries=1/5 leaderCommit=4
  `);

  it('get a cluster time that never decreases from one entry to the next', () => {
    const { server } = leader();
    server.propose({ ...command(), clusterTimeMs: 50 }, { ...command(), clusterTimeMs: 40 });
    server.propose({ ...command(), clusterTimeMs: 45 });

    // Entry 1 is the leader's no-op.
    const times = [1, 2, 3, 4].map((index) => server.core.log.entryAt(logIndex(index)).clusterTimeMs);
    expect(times).toEqual([0, 50, 50, 50]);
  });
});

/** In these scripts n3's vote arrived after the election was won, so n3 starts in the probe state. */
describe('the probe state, in which the follower’s last matching entry is unknown', () => {
  it('allows only one AppendEntries in flight', () => script`
    leader
    propose
    > persist entries=1/2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    = n3 progress=probe
  `);

  it('repeats the probe, without entries, on a heartbeat response', () => script`
    leader
    n3: heartbeat-response
    > n3: append-entries
  `);

  it('changes to replicate on an acknowledgement, and sends the waiting entries', () => script`
    leader
    propose
    n3: append-entries-accepted matchIndex=1
    > n3: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    = n3 progress=replicate
  `);

  it('does not end on a late acknowledgement of earlier entries', () => script`
    leader term=1 log=1,1,1
    n2: append-entries-rejected prevLogIndex=3 conflictIndex=3
    n2: append-entries-accepted matchIndex=1
    > nothing
    = n2 progress=probe
  `);

  it('resumes after the leader’s last entry of the conflicting term, if it has that term', () => script`
    leader log=1,2,2,4,4
    # The entry of n3 at index 5 has term 2, and its first entry of that term is at index 2.
    n3: append-entries-rejected prevLogIndex=5 conflictTerm=2 conflictIndex=2
    > n3: append-entries prevLogIndex=3 prevLogTerm=2 entries=4/4,4/5,5/6:noop
  `);

  it('skips the follower’s whole conflicting term if the leader lacks that term', () => script`
    leader log=1,2,4,4,4
    n3: append-entries-rejected prevLogIndex=5 conflictTerm=3 conflictIndex=3
    > n3: append-entries prevLogIndex=2 prevLogTerm=2 entries=4/3,4/4,4/5,5/6:noop
  `);

  it('ignores a rejection of any probe but the latest', () => script`
    leader log=1,1,1
    n3: append-entries-rejected prevLogIndex=2 conflictIndex=1
    > nothing
    n3: append-entries-rejected prevLogIndex=3 conflictIndex=2
    > n3: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,2/4:noop
    n3: append-entries-rejected prevLogIndex=3 conflictIndex=2
    > nothing
    = n3 nextIndex=2
  `);
});

describe('the optimistic state, for a follower that just voted for the leader (dissertation §10.2.2)', () => {
  it('sends new entries after the no-op without waiting for an acknowledgement', () => script`
    candidate log=1,1
    n2: request-vote-response granted=true
    > persist entries=2/3:noop
    > role-changed role=leader leader=n1 reason=election-won
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=2/3:noop
    > n3: append-entries prevLogIndex=2 prevLogTerm=1 entries=2/3:noop
    propose
    > persist entries=2/4
    > n2: append-entries prevLogIndex=3 prevLogTerm=2 entries=2/4
    = n2 progress=optimistic matchIndex=0 nextIndex=5
  `);

  it('changes to replicate on the first acknowledgement', () => script`
    leader log=1,1
    propose
    n2: append-entries-accepted matchIndex=3
    = n2 progress=replicate matchIndex=3 nextIndex=5
  `);

  it('changes to probe on a rejection, and resends the entries', () => script`
    leader log=1,1,1
    propose
    n2: append-entries-rejected prevLogIndex=3 conflictIndex=2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,2/4:noop,2/5
    = n2 progress=probe
    n2: append-entries-rejected prevLogIndex=4 conflictIndex=2
    > nothing
  `);

  it('keeps at most maxInflightBytes in flight', () => script`
    leader log=1,1 maxInflightBytes=20
    propose 10,10,10,10
    > persist entries=2/4,2/5,2/6,2/7
    > n2: append-entries prevLogIndex=3 prevLogTerm=2 entries=2/4,2/5
    propose
    > persist entries=2/8
    = n2 nextIndex=6
  `);

  it('sends an empty AppendEntries if a heartbeat response precedes any acknowledgement', () => script`
    leader log=1,1
    propose
    n2: heartbeat-response
    > n2: append-entries prevLogIndex=4 prevLogTerm=2
  `);
});

describe('the replicate state, in which entries are pipelined', () => {
  it('sends entries without waiting for acknowledgements', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose
    > persist entries=1/2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    propose
    > persist entries=1/3
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3
    propose
    > persist entries=1/4
    > n2: append-entries prevLogIndex=3 prevLogTerm=1 entries=1/4
    = n2 matchIndex=1 nextIndex=5
  `);

  it('keeps at most maxInflightBytes in flight, and sends more after an acknowledgement', () => script`
    leader maxInflightBytes=30
    n2: append-entries-accepted matchIndex=1
    propose 10,10,10,10,10
    > persist entries=1/2,1/3,1/4,1/5,1/6
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,1/4
    n2: append-entries-accepted matchIndex=3
    > n2: append-entries prevLogIndex=4 prevLogTerm=1 entries=1/5,1/6
  `);

  it('limits a message to maxAppendBytes, but always includes one entry', () => script`
    leader maxAppendBytes=20
    n2: append-entries-accepted matchIndex=1
    propose 10,10,10,50,10
    > persist entries=1/2,1/3,1/4,1/5,1/6
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3
    > n2: append-entries prevLogIndex=3 prevLogTerm=1 entries=1/4
    > n2: append-entries prevLogIndex=4 prevLogTerm=1 entries=1/5
    > n2: append-entries prevLogIndex=5 prevLogTerm=1 entries=1/6
  `);

  it('sends an entry larger than maxInflightBytes when nothing else is in flight', () => script`
    leader maxInflightBytes=10
    n2: append-entries-accepted matchIndex=1
    propose 10,50
    > persist entries=1/2,1/3
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    n2: append-entries-accepted matchIndex=2
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3
  `);

  it('changes to probe on a rejection, and resends from the first missing entry', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose
    propose
    n2: append-entries-rejected prevLogIndex=2 conflictIndex=2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3
    = n2 progress=probe
  `);

  it('sends one entry at a time to a follower that keeps storing none, as on a full disk', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose 10,10,10
    # After the first rejection, the leader still resends all three entries.
    n2: append-entries-rejected prevLogIndex=4 conflictIndex=2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,1/4
    n2: append-entries-accepted matchIndex=1
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2,1/3,1/4
    # n2 has again stored none of them, so from now on it is sent only one.
    n2: append-entries-rejected prevLogIndex=4 conflictIndex=2
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    n2: append-entries-accepted matchIndex=1
    > n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    propose
    > persist entries=1/5
    # Once it has stored that one, it is sent the rest together.
    n2: append-entries-accepted matchIndex=2
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3,1/4,1/5
  `);

  it('never lowers nextIndex to matchIndex or below on a late or duplicate rejection', () => script`
    leader log=1,1,1
    n2: append-entries-accepted matchIndex=4
    n2: append-entries-rejected prevLogIndex=3 conflictIndex=1
    > nothing
    propose
    n2: append-entries-rejected prevLogIndex=5 conflictIndex=1
    n2: append-entries-rejected prevLogIndex=4 conflictIndex=1
    = n2 matchIndex=4 nextIndex=5
  `);

  it('never lowers matchIndex', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose
    n2: append-entries-accepted matchIndex=2
    n2: append-entries-accepted matchIndex=1
    = n2 matchIndex=2 nextIndex=3
  `);

  it('ignores an acknowledgement and a rejection from a server that is not a member', () => script`
    leader
    disk
    n4: append-entries-accepted matchIndex=1
    > nothing
    n4: append-entries-rejected
    > nothing
  `);

  it('ignores an acknowledgement from an earlier term', () => script`
    leader term=4 log=4
    n2: append-entries-accepted term=4 matchIndex=2
    > nothing
    = n2 matchIndex=0
  `);

  it('resends the last entries if their message was lost', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(2);

    // Every message that carries the command, entry 2, is lost.
    cluster.delivers = ({ message }) => message.kind !== 'append-entries' || message.entries.length === 0;
    cluster.propose(n1);
    cluster.deliverAll();

    cluster.heal();
    cluster.advance(4 * HEARTBEAT_TICKS);
    expect(THREE.map((id) => cluster.core(id).commitIndex)).toEqual([2, 2, 2]);
  });

  it('does not resend entries to a follower whose disk is slow', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(2);

    // The command, entry 2, reaches both followers, but no disk completes its write.
    cluster.autoCompleteWrites = false;
    cluster.propose(n1);
    cluster.deliverAll();

    const entriesSent = (): number =>
      cluster.effects.filter(
        ({ effect }) =>
          effect.kind === 'send' &&
          effect.message.kind === 'append-entries' &&
          effect.message.entries.length > 0,
      ).length;
    const before = entriesSent();
    cluster.advance(8);
    expect(entriesSent()).toBe(before);

    // Once the writes complete, the entry commits everywhere.
    for (const id of THREE) cluster.save(id);
    cluster.deliverAll();
    expect(THREE.map((id) => cluster.core(id).commitIndex)).toEqual([2, 2, 2]);
  });

  it('catches up a follower that restarts with a shorter log', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(2);

    cluster.crash(n2);
    for (let n = 0; n < 20; n += 1) cluster.propose(n1);
    cluster.advance(6);

    // n2 catches up on the 20 commands that follow the no-op entry.
    cluster.restart(n2);
    cluster.advance(4 * HEARTBEAT_TICKS);
    expect(cluster.core(n2).commitIndex).toBe(21);
  });
});

describe('AppendEntries on a follower', () => {
  it('does not truncate later entries when it arrives late', () => script`
    follower term=1
    n2: append-entries entries=1/1,1/2,1/3
    n2: append-entries entries=1/1
    = log=1,1,1
  `);

  it('is acknowledged up to the last entry that it matched, not the end of the log', () => script`
    follower term=2 log=1,1,1
    n2: append-entries prevLogIndex=1 prevLogTerm=1
    > role-changed role=follower leader=n2 reason=leader-found
    > n2: append-entries-accepted matchIndex=1
  `);

  it('commits no entry beyond the last one that it matched', () => script`
    follower term=2 log=1,1,1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 leaderCommit=3
    = commitIndex=1
  `);

  it('produces the same log when messages arrive out of order', () => script`
    follower term=1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    = log=
    n2: append-entries entries=1/1
    n2: append-entries prevLogIndex=1 prevLogTerm=1 entries=1/2
    = log=1,1
  `);
});

describe('an input that only a leader needs', () => {
  it.each(['hurry n2', 'guests n4', 'not-sent n2'])(
    'is ignored by a follower: %s',
    (input) => script`
    follower
    ${input}
    > nothing
  `,
  );
});

describe('commit index propagation', () => {
  it('sends an idle follower one immediate heartbeat when the commit index advances', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    disk
    propose
    disk
    n2: append-entries-accepted matchIndex=2
    > n2: heartbeat commitIndex=2
    > commit index=2
    n2: heartbeat-response
    > nothing
  `);

  it('never sends a follower a commit index above its matchIndex', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    disk
    = commitIndex=1
    tick 2
    > n2: heartbeat commitIndex=1
    > n3: heartbeat
  `);

  it('uses AppendEntries instead of a heartbeat if entries are sent in the same step', () => script`
    leader maxInflightBytes=10
    n2: append-entries-accepted matchIndex=1
    propose 10,10
    disk
    n2: append-entries-accepted matchIndex=2
    > n2: append-entries prevLogIndex=2 prevLogTerm=1 entries=1/3 leaderCommit=2
    > commit index=2
  `);
});
