/*
 * Tests the headline of the cluster page. A sample is a node's periodic status message. By default,
 * `sampleWith` gives a healthy follower of n2 in term 5. The current time is always `RECORDING_END_MS`.
 */

import { expect, it } from 'vitest';
import { presenceOf, type PageMessage } from '../../../../src/web/cluster/model/cluster-view.ts';
import { summarizeHealth } from '../../../../src/web/cluster/model/verdict.ts';
import { FAILOVER, RECORDING_END_MS, sampleWith, viewOf } from '../recorded-failover.ts';

/** The messages that describe the three nodes, from a recording of a real cluster. */
const NODE_DESCRIPTIONS = FAILOVER.filter(({ kind }) => kind === 'about');
const n1 = sampleWith({ node: 'n1' });
const n2 = sampleWith({ node: 'n2', role: 'leader' });
const n3 = sampleWith({ node: 'n3' });
/** The message that the page has lost its stream from this node. */
const down = (node: string): PageMessage => ({ kind: 'link', node, state: 'closed' });
/**
 * The page's headline after these messages. `ledAtMs` is when the cluster last had a leader: by default 40 ms
 * ago, and null if the page has never seen one.
 */
const headline = (messages: readonly PageMessage[], ledAtMs: number | null = RECORDING_END_MS - 40): string =>
  summarizeHealth(viewOf([...NODE_DESCRIPTIONS, ...messages]), ledAtMs, RECORDING_END_MS).text;

it('summarizeHealth reports the leader and fault tolerance, an election, or a lost majority', () => {
  expect(headline([n1, n2, n3])).toBe('leader n2, term 5, can lose 1 more node');
  expect(headline([n1, n2, n3, down('n3')])).toBe("leader n2, term 5, can't lose another node");
  expect(headline([n1, n2, n3, down('n2')])).toBe('electing, 40 ms');
  expect(headline([n1, n2, n3, down('n1'), down('n3')])).toBe(
    'no majority for 40 ms: 1 of 3 nodes up, need 2',
  );
  expect(headline([n1, n2, n3, down('n1'), down('n3')], null)).toBe('no majority: 1 of 3 nodes up, need 2');
  expect(headline([])).toBe('connecting to the nodes');
});

it('a node whose disk hangs counts as down', () => {
  const hung = sampleWith({ node: 'n1', diskStalled: true });
  expect(headline([hung, n2, n3])).toBe("leader n2, term 5, can't lose another node");
  expect(headline([hung, n2, n3, down('n3')])).toBe(
    'only 1 of 3 nodes can store messages, need 2: the disk of n1 hangs',
  );
});

it('a node that still lacks files does not count towards fault tolerance', () => {
  const complete = { count: 5_000, bytes: 2e9, missing: 0, overdue: 0, lost: 0, recent: 0 };
  const incomplete = { ...complete, missing: 1_203, overdue: 1_203 };
  const samples = [incomplete, complete, incomplete].map((fileCounts, index) =>
    sampleWith({ node: `n${index + 1}`, role: index === 1 ? 'leader' : 'follower', files: fileCounts }),
  );
  expect(headline(samples)).toBe(
    "leader n2, term 5, can't lose another node: n1 still lacks 1,203 files, n3 still lacks 1,203 files",
  );
});

it('a deposed leader without followers is not reported as the leader', () => {
  const deposed = sampleWith({ node: 'n1', role: 'leader', leader: 'n1', term: 4 });
  expect(headline([deposed, n2, n3])).toBe("leader n2, term 5, can't lose another node");

  // If the others follow nobody, the old leader's claim does not count either.
  const leaderless = sampleWith({ node: 'n3', leader: null });
  expect(headline([deposed, sampleWith({ node: 'n2', leader: null }), leaderless])).toBe('electing, 40 ms');
});

it('a node that is recovering or cut off does not count towards fault tolerance', () => {
  expect(headline([n1, n2, sampleWith({ node: 'n3', standing: 'recovering' })])).toBe(
    "leader n2, term 5, can't lose another node",
  );

  // A 'controls' message reports what the buttons of `conclave up` did to a node's process.
  const { pid } = NODE_DESCRIPTIONS.find(({ node }) => node === 'n3') as { pid: number };
  expect(headline([n1, n2, n3, { kind: 'controls', nodes: [{ id: 'n3', pid, state: 'cut-off' }] }])).toBe(
    "leader n2, term 5, can't lose another node",
  );
});

it('silence from all nodes is blamed on the browser or its machine, not on the nodes', () => {
  // All messages arrived five seconds ago.
  const stale = viewOf([...NODE_DESCRIPTIONS, n1, n2, n3], () => RECORDING_END_MS - 5_000);
  expect(summarizeHealth(stale, null, RECORDING_END_MS).text).toBe(
    'no response from any node for 5.0 s. Is this machine busy?',
  );

  // If the browser had suspended the page until 100 ms ago, the silence is ignored, and the leader is shown.
  expect(
    summarizeHealth({ ...stale, awakeSinceMs: RECORDING_END_MS - 100 }, null, RECORDING_END_MS).kind,
  ).toBe('led');

  const unreachable = viewOf([...NODE_DESCRIPTIONS, n1, n2, n3, down('n1'), down('n2'), down('n3')]);
  expect(summarizeHealth(unreachable, null, RECORDING_END_MS).text).toBe(
    'no node can be reached from this browser',
  );
});

it('a restarted node is shown as starting until its first sample', () => {
  const view = viewOf([
    ...NODE_DESCRIPTIONS,
    n1,
    down('n1'),
    // `conclave up` reports a new process for n1.
    { kind: 'controls', nodes: [{ id: 'n1', pid: 99, state: 'running' }] },
  ]);
  expect(presenceOf(view, view.nodes[0]!, RECORDING_END_MS)).toBe('starting');
});
