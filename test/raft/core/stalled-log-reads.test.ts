/*
 * `reads-stalled` is the driver's report that reading old entries from the disk hangs, so the leader cannot
 * catch up a follower.
 */

import { describe, it } from 'vitest';
import { script } from './support/script.ts';
import { ELECTION_TICKS } from './support/server.ts';

describe('stalled log reads', () => {
  it('make a leader step down, and wait four more election timeouts before it campaigns', () => script`
    leader
    disk
    reads-stalled
    > role-changed role=follower reason=disk-stalled
    tick ${5 * ELECTION_TICKS - 1}
    = role=follower term=1
    tick
    = role=pre-candidate
  `);

  it('leave the usual election timeout in force once another node leads', () => script`
    leader
    disk
    reads-stalled
    n2: heartbeat term=2
    disk
    tick ${ELECTION_TICKS}
    = role=pre-candidate
  `);

  // The ticks add up to one election timeout, after which the silent n3 counts as unresponsive. n2 answers
  // just before, so that the leader keeps its quorum. But n2 alone is no majority to elect a successor.
  it('do not make a leader step down if no responsive majority remains without it', () => script`
    leader
    disk
    tick ${ELECTION_TICKS - 1}
    n2: heartbeat-response
    tick
    reads-stalled
    > nothing
    = role=leader
  `);

  it('change nothing on a follower', () => script`
    follower
    reads-stalled
    > nothing
  `);
});
