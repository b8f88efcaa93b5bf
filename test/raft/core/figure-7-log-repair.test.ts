/*
 * A new leader repairs the logs of its followers. A log is written as the terms of its entries.
 *
 * A cluster's `delivers` decides which messages arrive, `heal` lets all of them through again, and `advance`
 * passes that many ticks.
 */

import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../../src/raft/core/ids.ts';
import { Cluster } from './support/cluster.ts';
import { logOf } from './support/entries.ts';
import { n1, n2, n3 } from './support/server.ts';

/** The terms of the leader's entries in Figure 7 of the Raft paper. */
const LEADER = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];

/** The logs of followers (a) to (f) in that figure. */
const FOLLOWERS = {
  a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
  b: [1, 1, 1, 4],
  c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
  d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
  e: [1, 1, 1, 4, 4, 4, 4],
  f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
};

describe('Figure 7, log inconsistencies (§5.3)', () => {
  it.each(Object.entries(FOLLOWERS))(
    'the leader of term 8 makes follower (%s) with log %j match its own log',
    (_, log) => {
      const logs = new Map<NodeId, readonly number[]>([
        [n1, LEADER],
        [n2, log],
        [n3, [1]],
      ]);
      const cluster = new Cluster([n1, n2, n3], (id) => ({ term: 7, log: logOf(...(logs.get(id) ?? [])) }));

      // Elect n1 with n3's vote only, because some of the six followers have a more up-to-date log and would
      // deny theirs.
      cluster.delivers = ({ from, to }) => from !== n2 && to !== n2;
      cluster.elect(n1);

      cluster.heal();
      cluster.advance(4);

      // n2 has the leader's ten entries, and its no-op entry of term 8 at index 11.
      expect(cluster.core(n1).term).toBe(8);
      expect(cluster.terms(n2)).toEqual([...LEADER, 8]);
      expect(cluster.core(n2).commitIndex).toBe(11);
      expect(cluster.core(n1).peers[0]).toMatchObject({ matchIndex: 11, progress: 'replicate' });
    },
  );
});

describe('fast backtracking (end of §5.3)', () => {
  it('skips a whole conflicting term with each rejected AppendEntries', () => {
    const repeatTerm = (count: number, term: number): readonly number[] =>
      Array.from({ length: count }, () => term);

    // The logs agree only on entry 1. After it, the followers have 60 entries of two terms that n1 lacks.
    const cluster = new Cluster([n1, n2, n3], (id) => ({
      term: 7,
      log: logOf(
        ...(id === n1 ? [1, ...repeatTerm(60, 4), 6] : [1, ...repeatTerm(30, 2), ...repeatTerm(30, 3)]),
      ),
    }));

    // n1 is elected without n2, so that n2's repair starts only when the messages are counted.
    cluster.delivers = ({ from, to }) => from !== n2 && to !== n2;
    cluster.elect(n1);
    cluster.heal();

    const probedIndexes: number[] = [];
    cluster.delivers = ({ to, message }) => {
      if (to === n2 && message.kind === 'append-entries') probedIndexes.push(message.prevLogIndex);
      return true;
    };
    cluster.advance(2);

    expect(cluster.terms(n2)).toEqual(cluster.terms(n1));
    // Going back one entry at a time would take about 60 messages.
    expect(probedIndexes.length).toBeLessThanOrEqual(6);
  });
});
