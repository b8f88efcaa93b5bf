/*
 * Figure 8 of the Raft paper shows that an entry from an earlier term can be overwritten although a majority
 * has stored it. Its servers S1 to S5 are n1 to n5 here.
 */

import { describe, expect, it } from 'vitest';
import { Cluster, type Envelope } from './support/cluster.ts';
import { BYTES_PER_COMMAND, logOf } from './support/entries.ts';
import {
  accepted,
  effectsOf,
  ELECTION_TICKS,
  FIVE,
  HEARTBEAT_TICKS,
  leader,
  n1,
  n2,
  n3,
  n4,
  n5,
} from './support/server.ts';

describe('Figure 8, committing entries from previous terms (§5.4.2)', () => {
  it('does not commit an entry from a previous term by counting replicas', () => {
    // n1 leads term 4. Three of five servers store entry 2, of term 2, but not the no-op entry 3 after it.
    const { server } = leader({ members: FIVE, term: 3, log: logOf(1, 2) });
    server.disk();
    server.receive(n2, accepted(server, 2));
    expect(effectsOf(server.receive(n3, accepted(server, 2)), 'commit')).toEqual([]);
    expect(server.core.commitIndex).toBe(0);
  });

  it('commits an entry from a previous term together with one from the current term', () => {
    const { server } = leader({ members: FIVE, term: 3, log: logOf(1, 2) });
    server.disk();
    server.receive(n2, accepted(server, 3));
    expect(effectsOf(server.receive(n3, accepted(server, 3)), 'commit')).toEqual([
      { kind: 'commit', index: 3 },
    ]);
  });

  it('overwrites an uncommitted entry that a majority had stored, as in (c) and (d)', () => {
    // The logs are those of (b): at index 2, S1 and S2 have an entry of term 2, and S5 has one of term 3.
    const cluster = new Cluster(FIVE, (id) => ({
      term: 3,
      log: logOf(...(id === n5 ? [1, 3] : id === n1 || id === n2 ? [1, 2] : [1])),
      // S1 and S5 have the shortest election timeouts, and each message carries a single entry.
      options: {
        random: { below: (bound) => (id === n1 || id === n5 ? 0 : bound - 1) },
        maxAppendBytes: BYTES_PER_COMMAND - 1,
      },
    }));

    // (c) S1 is reelected, and replicates its entry of term 2 to S3, but no entry of its new term.
    const carriesEntryOfNewTerm = (message: Envelope['message']): boolean =>
      message.kind === 'append-entries' && message.entries.some((entry) => entry.term > 3);
    cluster.delivers = ({ from, to, message }) => from !== n5 && to !== n5 && !carriesEntryOfNewTerm(message);
    cluster.elect(n1);
    cluster.tick(n1, HEARTBEAT_TICKS);
    cluster.deliverAll();
    expect([n1, n2, n3].map((id) => cluster.disk(id).log[1]?.term)).toEqual([2, 2, 2]);
    expect(cluster.core(n1).commitIndex).toBe(0);

    // (d) S1 crashes; S5 wins with the votes of S2, S3 and S4, and overwrites the entry of term 2.
    cluster.crash(n1);
    cluster.heal();
    for (const id of [n2, n3, n4]) cluster.tick(id, ELECTION_TICKS);
    cluster.elect(n5);
    cluster.deliverAll();
    for (const id of [n2, n3, n4]) expect(cluster.terms(id)).toEqual([1, 3, cluster.core(n5).term]);

    // Finally S1 restarts, and follows S5.
    cluster.restart(n1);
    cluster.tick(n5, 2 * HEARTBEAT_TICKS);
    cluster.deliverAll();
    expect(cluster.terms(n1)).toEqual([1, 3, cluster.core(n5).term]);
  });
});
