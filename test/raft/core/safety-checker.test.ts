/*
 * The random schedules rely on `SafetyChecker`. These tests show that it accepts a legal history that looks
 * wrong, and rejects one that is wrong.
 */

import { describe, expect, it } from 'vitest';
import { term as termOf } from '../../../src/raft/core/ids.ts';
import type { Log } from '../../../src/raft/core/log.ts';
import { Cluster } from './support/cluster.ts';
import { SafetyChecker } from './support/safety-checker.ts';
import { n1, n2, n3 } from './support/server.ts';

describe('the check of Leader Completeness', () => {
  it('accepts a leader that a late vote elects for a term before that of the commit (Figure 3)', () => {
    const cluster = new Cluster([n1, n2, n3]);
    const safety = new SafetyChecker(cluster);

    // n1 campaigns, and the votes for it stay in the network.
    const lateVotes = [];
    while (lateVotes.length === 0) {
      cluster.tick(n1);
      for (let next = cluster.inTransit.shift(); next !== undefined; next = cluster.inTransit.shift()) {
        if (next.message.kind === 'request-vote-response') lateVotes.push(next);
        else cluster.deliver(next);
      }
    }

    // The other two elect n2 for the next term, and commit its first entry.
    cluster.isolate(n1);
    cluster.elect(n2);
    safety.check();
    expect(safety.committed.at(-1)?.term).toBe(cluster.core(n1).term + 1);

    cluster.heal();
    for (const vote of lateVotes) cluster.deliver(vote);
    expect(cluster.leaders).toEqual([n1, n2]);
    expect(() => safety.check()).not.toThrow();
  });

  it('rejects a leader that lacks an entry that was committed in an earlier term', () => {
    const cluster = new Cluster([n1, n2, n3]);
    const safety = new SafetyChecker(cluster);
    cluster.isolate(n3);
    cluster.elect(n1);
    safety.check();

    // Raft would never elect n3, so the test reports the election itself.
    const term = termOf(cluster.core(n1).term + 1);
    cluster.effects.push({
      node: n3,
      effect: { kind: 'role-changed', role: 'leader', term, leader: n3, reason: 'election-won' },
    });
    expect(() => safety.check()).toThrow(`leader n3 of term ${term} lacks committed`);
  });
});

describe('the check of Leader Append-Only', () => {
  /** n1 leads, and no other node has its last entry. */
  function isolatedLeader() {
    const cluster = new Cluster([n1, n2, n3]);
    const safety = new SafetyChecker(cluster);
    cluster.elect(n1);
    cluster.isolate(n1);
    cluster.propose(n1);
    cluster.deliverAll();
    safety.check();

    // The core offers only a read-only view of its log. The cast lets a test plant a bug.
    const log = cluster.core(n1).log as Log;
    return { cluster, safety, log, last: log.entryAt(log.lastIndex) };
  }

  it('rejects a leader that deletes an uncommitted entry', () => {
    const { cluster, safety, log, last } = isolatedLeader();

    log.truncateFrom(last.index, cluster.core(n1).commitIndex);

    expect(() => safety.check()).toThrow(`Append-Only is violated: leader n1 deleted entry ${last.index}`);
  });

  it('rejects a leader that overwrites an entry with another of the same term', () => {
    const { cluster, safety, log, last } = isolatedLeader();

    log.truncateFrom(last.index, cluster.core(n1).commitIndex);
    log.append([{ ...last, payload: Uint8Array.of(99) }]);

    expect(() => safety.check()).toThrow(`Append-Only is violated: leader n1 overwrote entry ${last.index}`);
  });

  it("accepts a deposed leader whose entry the next leader's log replaces", () => {
    const { cluster, safety, log, last } = isolatedLeader();

    cluster.advance(100);
    cluster.heal();
    cluster.advance(100);

    expect(log.termAt(last.index)).toBeGreaterThan(last.term);
    expect(() => safety.check()).not.toThrow();
  });
});
