import { expect, it } from 'vitest';
import { RaftCounts } from '../../../src/node/monitoring/counts.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { term } from '../../../src/raft/core/ids.ts';

it('RaftCounts counts at most one election and one leader for each term', () => {
  const counts = new RaftCounts(() => 0);
  const n1 = nodeId('n1');
  const changed = { kind: 'role-changed', leader: null, reason: 'election-won' } as const;
  counts.onEvent({ ...changed, role: 'pre-candidate', term: term(1) });
  counts.onEvent({ ...changed, role: 'candidate', term: term(2) });
  counts.onEvent({ ...changed, role: 'candidate', term: term(3) });
  counts.onEvent({ ...changed, role: 'leader', term: term(3), leader: n1 });
  counts.onEvent({ ...changed, role: 'follower', term: term(3) });
  counts.onEvent({ ...changed, role: 'follower', term: term(3), leader: n1 });
  expect([counts.elections, counts.leaders]).toEqual([2, 1]);
});
