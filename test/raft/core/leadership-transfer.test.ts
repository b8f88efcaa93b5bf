/*
 * Leadership transfer. In a script, `transfer n2` names a target, and a bare `transfer` lets the leader
 * choose.
 */

import { describe, expect, it } from 'vitest';
import { Cluster } from './support/cluster.ts';
import { script } from './support/script.ts';
import {
  effectsOf,
  ELECTION_TICKS,
  heartbeatResponse,
  leader,
  n1,
  n2,
  n3,
  Server,
  THREE,
} from './support/server.ts';

describe('leadership transfer (dissertation §3.10)', () => {
  it('makes an up-to-date follower the leader of the next term, despite leader stickiness', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    cluster.advance(1);
    cluster.step(n1, { kind: 'transfer', to: n3 });
    cluster.deliverAll();
    expect(cluster.leaders).toEqual([n3]);
    expect(cluster.core(n3).term).toBe(2);

    const reasons = cluster.effects.flatMap(({ node, effect }) =>
      node === n1 && effect.kind === 'role-changed' ? [effect.reason] : [],
    );
    expect(reasons).toContain('handed-over');
  });

  it('picks the most up-to-date follower if no target is given', () => script`
    leader
    n3: append-entries-accepted matchIndex=1
    transfer
    > n3: timeout-now
    = transferTarget=n3
  `);

  it('picks no learner, although it is the most up to date', () => script`
    settled-leader
    change n1,n2,n3,~n4
    n4: append-entries-accepted matchIndex=2
    transfer
    = transferTarget=n2
  `);

  it('picks no voter that has stopped responding, although it is the most up to date', () => script`
    leader
    n3: append-entries-accepted matchIndex=1
    tick 5
    n2: heartbeat-response
    tick 5
    transfer
    = transferTarget=n2
  `);

  it('settles on the first follower to catch up if no target is given', () => script`
    leader
    # n2 is ahead of n3, so it is the first choice, but it lacks entry 2.
    n2: append-entries-accepted matchIndex=1
    propose
    transfer
    > nothing
    = transferTarget=n2
    # n3 catches up first, and becomes the target.
    n3: append-entries-accepted matchIndex=2
    > n3: timeout-now
    > n2: heartbeat commitIndex=1
    > n3: heartbeat commitIndex=1
    > commit index=1
    = transferTarget=n3
    # Neither a second request nor n2's catching up changes the target again.
    transfer
    n2: append-entries-accepted matchIndex=2
    > n3: timeout-now
    > n2: heartbeat commitIndex=2
    > n3: heartbeat commitIndex=2
    > commit index=2
    = transferTarget=n3
  `);

  it('waits for the given target even if another follower catches up first', () => script`
    leader
    propose
    transfer
    transfer n2
    n3: append-entries-accepted matchIndex=2
    > nothing
    = transferTarget=n2
    n2: append-entries-accepted matchIndex=2
    > n2: timeout-now
    > n2: heartbeat commitIndex=2
    > n3: heartbeat commitIndex=2
    > commit index=2
  `);

  it('refuses proposals while it is in progress', () => script`
    leader
    transfer n2
    propose
    > proposal-refused reason=transferring leader=n1
  `);

  it('brings the target up to date before sending TimeoutNow', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    propose
    transfer n2
    > nothing
    n2: append-entries-accepted matchIndex=2
    > n2: timeout-now
  `);

  it('is aborted after an election timeout, and proposals are accepted again', () => {
    const { server } = leader();
    server.disk();
    server.step({ kind: 'transfer', to: n2 });

    // The target n2 stays silent. The responses of n3 keep the leader in contact with a majority.
    for (let n = 0; n < ELECTION_TICKS; n += 1) {
      server.tick();
      server.receive(n3, heartbeatResponse(server));
    }

    expect([server.core.role, server.core.transferTarget]).toEqual(['leader', null]);
    expect(effectsOf(server.propose(), 'proposal-refused')).toEqual([]);
  });

  it.each(['transfer', 'transfer n3'])(
    'is aborted in time although "%s" is repeated',
    (request) => script`
    leader
    transfer n3
    tick 5
    n2: heartbeat-response
    ${request}
    tick 5
    = role=leader transferTarget=none
  `,
  );

  it('repeats TimeoutNow with each heartbeat', () => script`
    leader
    n2: append-entries-accepted matchIndex=1
    transfer n2
    > n2: timeout-now
    tick 2
    > n2: heartbeat
    > n3: heartbeat
    > n2: timeout-now
  `);

  it('makes the target campaign at once, without a pre-vote and with reason=transfer', () => script`
    follower term=1
    n2: heartbeat
    n2: timeout-now
    > persist term=2 votedFor=n1
    > role-changed role=candidate reason=asked-to-take-over
    disk
    > n2: request-vote reason=transfer
    > n3: request-vote reason=transfer
  `);

  it('makes a target campaign that has not yet heard from the leader of its term', () => script`
    follower term=1
    n2: timeout-now
    = role=candidate term=2
  `);

  it('ignores TimeoutNow unless it comes from the leader of the current term', () => script`
    follower term=2
    n2: heartbeat
    n3: timeout-now
    > nothing
    n2: timeout-now term=1
    > nothing
    = role=follower
  `);

  it('switches to a second target, and ignores a transfer to itself or on a follower', () => {
    const { server } = leader();
    server.step({ kind: 'transfer', to: n2 });
    server.step({ kind: 'transfer', to: n3 });
    expect(server.core.transferTarget).toBe(n3);

    // This leader is n1 itself.
    const other = leader().server;
    expect(other.step({ kind: 'transfer', to: n1 })).toEqual([]);
    expect(other.core.transferTarget).toBeNull();

    // A new server is a follower.
    expect(new Server().step({ kind: 'transfer', to: n2 })).toEqual([]);
  });

  it('works several times in a row, also back to a former leader', () => {
    const cluster = new Cluster(THREE);
    cluster.elect(n1);
    for (const to of [n2, n1, n3]) {
      const [from] = cluster.leaders;
      cluster.advance(2);
      cluster.step(from ?? n1, { kind: 'transfer', to });
      cluster.deliverAll();
      expect(cluster.leaders).toEqual([to]);
    }
  });
});
