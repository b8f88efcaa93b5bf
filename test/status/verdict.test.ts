/*
 * These functions judge a cluster's health from the reports of its nodes. "Spare" is the number of nodes that
 * may still fail: without losing the majority (votes), or the last copy of an uploaded file. In a report,
 * `standing` is the node's voting status.
 */

import { describe, expect, it } from 'vitest';
import {
  countSpareNodes,
  countSpareVotes,
  findLeader,
  followersOf,
  type RoleReport,
} from '../../src/status/verdict.ts';

/** A voting follower of n1 in term 2, unless `changes` says otherwise. */
const report = (node: string, changes: Partial<RoleReport> = {}): RoleReport => ({
  node,
  role: 'follower',
  standing: 'voting',
  term: 2,
  leader: 'n1',
  ...changes,
});
const LEADER = report('n1', { role: 'leader' });

describe('findLeader', () => {
  it('returns null if no node is a leader', () => {
    expect(findLeader([report('n2'), report('n3', { role: 'candidate', term: 3 })])).toBeNull();
  });

  it('prefers the leader with the highest term, wherever it is listed', () => {
    const deposed = report('n2', { role: 'leader', term: 1, leader: 'n2' });
    expect(findLeader([deposed, LEADER])).toBe(LEADER);
    expect(findLeader([LEADER, deposed])).toBe(LEADER);
  });
});

describe('followersOf', () => {
  it('includes the leader itself', () => {
    expect(followersOf(LEADER, [LEADER, report('n2')])).toEqual([LEADER, report('n2')]);
  });

  it.each<[string, Partial<RoleReport>]>([
    ['is recovering', { standing: 'recovering' }],
    ['is in an older term', { term: 1 }],
    ['is in a newer term', { term: 3 }],
    ['knows no leader', { leader: null }],
    ['follows another leader', { leader: 'n3' }],
  ])('excludes a node that %s', (_label, changes) => {
    expect(followersOf(LEADER, [LEADER, report('n2', changes)])).toEqual([LEADER]);
  });

  it('is empty without a leader', () => {
    expect(followersOf(null, [report('n2', { leader: null })])).toEqual([]);
  });
});

describe('countSpareVotes', () => {
  it.each([
    { followers: 1, voters: 1, spare: 0 },
    { followers: 3, voters: 3, spare: 1 },
    { followers: 1, voters: 3, spare: -1 },
    { followers: 3, voters: 4, spare: 0 },
    { followers: 5, voters: 5, spare: 2 },
  ])('is $spare if $followers of $voters voters follow the leader', ({ followers, voters, spare }) => {
    expect(countSpareVotes(followers, voters)).toBe(spare);
  });
});

describe('countSpareNodes', () => {
  it('equals the spare votes if there are no files', () => {
    expect(countSpareNodes(2, { spare: null })).toBe(2);
  });

  it('is the lower of the spare votes and the spare file copies', () => {
    expect(countSpareNodes(2, { spare: 0 })).toBe(0);
    expect(countSpareNodes(1, { spare: 2 })).toBe(1);
  });
});
