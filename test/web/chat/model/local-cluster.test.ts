/* Tests what the chat page concludes from the `/status` of the nodes of `conclave up`. */

import { expect, it } from 'vitest';
import { assessCluster, type NodeReport } from '../../../../src/web/chat/model/local-cluster.ts';

const ALL = ['n1', 'n2', 'n3'];

/** The reports of the running nodes, of which the first one leads. */
const reportsOf = (running: readonly string[], voters = ALL): NodeReport[] =>
  running.map((node, index) => ({
    node,
    pid: 100 + index,
    role: index === 0 ? 'leader' : 'follower',
    standing: 'voting',
    term: 2,
    leader: running[0] ?? null,
    commitIndex: 9,
    appliedIndex: 9,
    files: { count: 0, bytes: 0, missing: 0 },
    members: ALL.map((id) => ({ id, role: voters.includes(id) ? 'voter' : 'learner' })),
    peers: ALL.filter((id) => id !== node).map((id) => ({ id, connected: running.includes(id) })),
  }));

const HEALTHY = assessCluster(null, reportsOf(ALL), []);

it('a killed node is down until it is back, and no kill is suggested meanwhile', () => {
  const killed = assessCluster(HEALTHY, reportsOf(['n2', 'n3']), ['n1']);
  expect(killed).toMatchObject({ down: ['n1'], back: [], leader: 'n2', pidToKill: null });

  const restarted = assessCluster(killed, reportsOf(['n2', 'n3', 'n1']), []);
  expect(restarted).toMatchObject({ down: [], back: ['n1'], pidToKill: 100 });
});

it.each([
  ['the browser is offline', [], ALL],
  ['only the browser cannot reach it', reportsOf(ALL).slice(0, 2), ['n3']],
  ['its request has timed out', reportsOf(['n1', 'n2']), []],
  ['it has handed over leadership', reportsOf(['n2', 'n1', 'n3']), []],
  ['it is no member', reportsOf(ALL), ['n4']],
])('a node is not down if %s', (_, reports, failed) => {
  expect(assessCluster(HEALTHY, reports, failed)).toMatchObject({ down: [], back: [], lacksMajority: false });
});

it('the last node of three does not count as the leader', () => {
  expect(assessCluster(HEALTHY, reportsOf(['n1']), ['n2', 'n3'])).toMatchObject({
    leader: null,
    lacksMajority: true,
  });
});

it('no kill is suggested if one of three nodes is a learner', () => {
  expect(assessCluster(null, reportsOf(ALL, ['n1', 'n2']), []).pidToKill).toBeNull();
});
