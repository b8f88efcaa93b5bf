/*
 * Tests the table that `conclave status` prints. `up`, `down` and `keyRejected` build the answer of a node to
 * a status query. By default, `up` is a healthy follower of n2 in term 7, with its log applied up to index
 * 120.
 */

import { describe, expect, it } from 'vitest';
import { withoutColours } from '../../../src/cli/output.ts';
import type { NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { renderStatus } from '../../../src/cli/diagnose/status.ts';
import { down, keyRejected, up } from './node-answers.ts';

const render = (answers: readonly NodeAnswer[]): string =>
  `\n${renderStatus(answers, judgeCluster(answers), withoutColours)}\n`;

// LAG is the number of committed entries that a node has not applied. HASH is the start of its state's hash.
it('prints the summary first, then a row for every node, including one that is down', () => {
  expect(
    render([
      up('n1', { appliedIndex: 118, stateHash: '00ff00ff00ff', connections: 12 }),
      up('n2', { role: 'leader', pid: 99 }),
      down('n3'),
    ]),
  ).toBe(`
degraded: leader n2, term 7, cannot lose another node

NODE  ROLE      TERM  LEADER  COMMIT  APPLIED  LAST  LAG  CONN  HASH       PID  NOTE
n1    follower     7  n2         120      118   121    2    12  00ff00ff  4711
n2    leader       7  n2         120      120   121    0     2  9f86d081    99
n3    down         -  -            -        -     -    -     -  -            -  127.0.0.1:8003 refuses connections
`);
});

it('shows what a starting node waits for, and prints warnings after the table', () => {
  expect(
    render([
      up('n1', { role: 'starting', leader: null, term: 0, waitingFor: 'n3', alarms: ['look at me'] }),
      down('n2'),
      down('n3'),
    ]),
  ).toBe(`
down: no majority, 1 of 3 nodes up, need 2 (missing: n2, n3)

NODE  ROLE      TERM  LEADER  COMMIT  APPLIED  LAST  LAG  CONN  HASH       PID  NOTE
n1    starting     0  -          120      120   121    0     2  9f86d081  4711  waiting for n3
n2    down         -  -            -        -     -    -     -  -            -  127.0.0.1:8003 refuses connections
n3    down         -  -            -        -     -    -     -  -            -  127.0.0.1:8003 refuses connections

warning: n1: look at me
`);
});

it('shows a node that rejects the key as unknown, not as down', () => {
  expect(render([up('n1'), keyRejected('n2')])).toMatch(/\nn2 +unknown .* rejected this command's key\n/);
});

describe('the summary of a cluster with one voter and a learner, as after recover', () => {
  const member = { folderId: '', peer: '', client: '', http: '', promote: true, replaces: null };
  const members = [
    { ...member, id: 'n2', role: 'voter' },
    { ...member, id: 'n1', role: 'learner' },
  ] as const;
  const leader = up('n2', { role: 'leader', members });

  it.each([
    ['is down', down('n1')],
    ['is recovering', up('n1', { members, standing: 'recovering' })],
    ['has an empty folder', up('n1', { members: [], standing: 'starting', leader: null })],
    ['has a full disk', up('n1', { members, diskFull: true })],
    ['has lost its folder', up('n1', { members, folderGone: true })],
  ])('is degraded, with exit code 0, if the learner %s', (_what, learner) => {
    expect(render([leader, learner])).toMatch(/^\ndegraded: leader n2/);
    expect(judgeCluster([leader, learner]).healthy).toBe(true);
  });

  it('is ok if the learner follows the leader, even if a non-member does not', () => {
    expect(render([leader, up('n1', { members }), up('n3', { members, leader: null })])).toMatch(/^\nok: /);
  });
});
