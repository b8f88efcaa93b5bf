/*
 * The guide is the tutorial on the cluster page of `conclave up`. It tells the user which node to kill or
 * restore next. The verdict is the page's summary of the cluster's health.
 */

import { expect, it } from 'vitest';
import type { ProcessState } from '../../../../src/status/cluster-events.ts';
import { guideText, stageAfter, type GuideStage } from '../../../../src/web/cluster/model/guide.ts';
import { summarizeHealth } from '../../../../src/web/cluster/model/verdict.ts';
import { FAILOVER, RECORDING_END_MS, sampleWith, viewOf } from '../recorded-failover.ts';

/** The messages that describe the three nodes, from a recording of a real cluster. */
const NODE_DESCRIPTIONS = FAILOVER.filter(({ kind }) => kind === 'about');

/** The page's view and verdict when n1, n2 and n3 are in these states. n2 leads if it runs, otherwise n3. */
function pageWith(...states: readonly ProcessState[]) {
  const leader = states[1] === 'running' ? 'n2' : 'n3';
  const ids = ['n1', 'n2', 'n3'];
  const pidOf = (id: string): number =>
    NODE_DESCRIPTIONS.flatMap((about) => (about.kind === 'about' && about.node === id ? about.pid : []))[0] ??
    0;
  const view = viewOf([
    ...NODE_DESCRIPTIONS,
    ...ids.map((node) => sampleWith({ node, leader, role: node === leader ? 'leader' : 'follower' })),
    { kind: 'controls', nodes: ids.map((id, index) => ({ id, pid: pidOf(id), state: states[index]! })) },
  ]);
  return { view, verdict: summarizeHealth(view, null, RECORDING_END_MS) };
}

it('the guide steps through killing, cutting off and restoring nodes', () => {
  const steps = [
    pageWith('running', 'running', 'running'),
    pageWith('running', 'ended', 'running'),
    pageWith('running', 'ended', 'cut-off'),
    pageWith('running', 'ended', 'running'),
    pageWith('running', 'running', 'running'),
  ];
  let stage: GuideStage = 'kill';
  const texts = steps.map(({ view, verdict }) => {
    stage = stageAfter(stage, view, verdict);
    return guideText(stage, view, verdict);
  });
  expect(texts.map((text) => text?.slice(0, 32))).toEqual([
    'First step: kill n2, the leader.',
    'Now cut off n3, the new leader. ',
    'Now bring one back. With 2 of 3 ',
    'Bring the others back, too. Each',
    'That is Raft. For a harder test,',
  ]);
});

it.each(['kill', 'done'] as const)('the guide suggests no fault while no node can be lost (%s)', (stage) => {
  // The process of a restarted node runs before the node follows the leader.
  const { view, verdict } = pageWith('running', 'running', 'running');
  expect(guideText(stage, view, verdict)).toMatch(/kill|pause/);
  expect(guideText(stage, view, { ...verdict, spare: 0 })).toMatch(/^The next step needs every node/);
});

it('the guide is hidden on a page without controls, which shows a production cluster', () => {
  const { view, verdict } = pageWith('running', 'running', 'running');
  expect(guideText('kill', { ...view, controls: null }, verdict)).toBeNull();
});
