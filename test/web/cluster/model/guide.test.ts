import { expect, it } from 'vitest';
import type { ProcessState } from '../../../../src/status/cluster-events.ts';
import { guideText, stageAfter, type GuideStage } from '../../../../src/web/cluster/model/guide.ts';
import { summarizeHealth } from '../../../../src/web/cluster/model/verdict.ts';
import { FAILOVER, OVER_MS, sampleWith, viewOf } from '../support.ts';

const ABOUT = FAILOVER.filter(({ kind }) => kind === 'about');

/** How the page stands when the nodes are like this, and n2 leads if it runs, else n3. */
function stand(...states: readonly ProcessState[]) {
  const leader = states[1] === 'running' ? 'n2' : 'n3';
  const ids = ['n1', 'n2', 'n3'];
  const pidOf = (id: string): number =>
    ABOUT.flatMap((about) => (about.kind === 'about' && about.node === id ? about.pid : []))[0] ?? 0;
  const view = viewOf([
    ...ABOUT,
    ...ids.map((node) => sampleWith({ node, leader, role: node === leader ? 'leader' : 'follower' })),
    { kind: 'controls', nodes: ids.map((id, place) => ({ id, pid: pidOf(id), state: states[place]! })) },
  ]);
  return { view, verdict: summarizeHealth(view, null, OVER_MS) };
}

it('leads a learner from the first kill to a whole cluster', () => {
  const steps = [
    stand('running', 'running', 'running'),
    stand('running', 'ended', 'running'),
    stand('running', 'ended', 'cut-off'),
    stand('running', 'ended', 'running'),
    stand('running', 'running', 'running'),
  ];
  let stage: GuideStage = 'kill';
  const said = steps.map(({ view, verdict }) => {
    stage = stageAfter(stage, view, verdict);
    return guideText(stage, view, verdict);
  });
  expect(said.map((text) => text?.slice(0, 32))).toEqual([
    'First step: kill n2, the leader.',
    'Now cut off n3, the new leader. ',
    'Now bring one back. With 2 of 3 ',
    'Bring the others back, too. Each',
    'That is Raft. For a harder test,',
  ]);
});

it('has no advice where there are no buttons: that is somebody’s chat', () => {
  const { view, verdict } = stand('running', 'running', 'running');
  expect(guideText('kill', { ...view, controls: null }, verdict)).toBeNull();
});
