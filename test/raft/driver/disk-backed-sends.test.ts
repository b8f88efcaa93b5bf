/* When a slow read makes a leader step down. `unreadable-entries.ci.test.ts` has whole clusters. */

import { expect, it } from 'vitest';
import { withoutContent } from '../../../src/raft/core/entry.ts';
import type { NodeId } from '../../../src/raft/core/ids.ts';
import { DiskBackedSends } from '../../../src/raft/driver/disk-backed-sends.ts';
import { entryOf } from '../core/support/entries.ts';
import {
  accepted,
  appendEntries,
  ELECTION_TICKS,
  FIVE,
  heartbeatResponse,
  leader,
  n2,
  n3,
  n4,
  n5,
} from '../core/support/server.ts';

/** Whether a leader that commits nothing steps down while its read of entry 1 for `reader` hangs. */
function stepsDown(reader: NodeId): boolean {
  // n2 has the entry, n3 lacks it, n4 is silent, and n5 is no member.
  const { server } = leader({ members: FIVE.slice(0, 4) });
  server.receiveDurably(n2, accepted(server, 1));
  const sends = new DiskBackedSends(
    { readEntries: () => undefined },
    () => undefined,
    () => undefined,
  );
  sends.queueIfNeeded(reader, appendEntries(1, { index: 0, term: 0 }, [withoutContent(entryOf(1, 1))]));

  let isAsked = false;
  for (let ticks = 0; ticks < 3 * ELECTION_TICKS; ticks += 1) {
    server.tick();
    for (const id of [n2, n3]) server.receive(id, heartbeatResponse(server));
    sends.tick(server.core, ELECTION_TICKS, () => (isAsked = true));
  }
  return isAsked;
}

it('a hanging read makes a leader step down only if a responsive member needs its entries', () => {
  expect([n2, n3, n4, n5].filter(stepsDown)).toEqual([n3]);
});
