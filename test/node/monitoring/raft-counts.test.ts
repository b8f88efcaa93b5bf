import { expect, it } from 'vitest';
import { RaftCounts } from '../../../src/node/monitoring/counts.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { term } from '../../../src/raft/core/ids.ts';

it('RaftCounts counts at most one election and one leader for each term', () => {
  const counts = new RaftCounts(() => 0);
  const n1 = nodeId('n1');
  const roleChange = { kind: 'role-changed', leader: null, reason: 'election-won' } as const;
  counts.onEvent({ ...roleChange, role: 'pre-candidate', term: term(1) });
  counts.onEvent({ ...roleChange, role: 'candidate', term: term(2) });
  counts.onEvent({ ...roleChange, role: 'candidate', term: term(3) });
  counts.onEvent({ ...roleChange, role: 'leader', term: term(3), leader: n1 });
  counts.onEvent({ ...roleChange, role: 'follower', term: term(3) });
  counts.onEvent({ ...roleChange, role: 'follower', term: term(3), leader: n1 });
  // Terms 2 and 3 had an election, and a pre-vote is none. The leader of term 3 was seen twice.
  expect([counts.elections, counts.leaders]).toEqual([2, 1]);
});
