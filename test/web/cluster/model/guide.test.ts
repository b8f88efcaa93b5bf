/* The guide is the line on the cluster page of `conclave up` that says which node to kill or restore next. */

import { expect, it } from 'vitest';
import type { Sample } from '../../../../src/status/cluster-events.ts';
import type { PageMessage } from '../../../../src/web/cluster/model/cluster-view.ts';
import { guideText } from '../../../../src/web/cluster/model/guide.ts';
import { summarizeHealth } from '../../../../src/web/cluster/model/verdict.ts';
import { FAILOVER, RECORDING_END_MS, sampleWith, viewOf } from '../recorded-failover.ts';

const SAMPLES: Readonly<Record<string, Partial<Sample>>> = {
  behind: { appliedIndex: 3 },
  recovering: { standing: 'recovering' },
  replaying: { files: { count: 0, bytes: 0, missing: 0, isCatchingUp: true } },
};

/** The guide's text when n1, n2 and so on are in these states. n1 leads, and has the process 1. */
function textWith(stateList: string, more: readonly PageMessage[] = []): string {
  const nodes = stateList.split(' ').map((state, index) => ({ id: `n${index + 1}`, pid: index + 1, state }));
  const members = nodes.map(
    ({ id, state }) => ({ id, http: '', role: state === 'learner' ? 'learner' : 'voter' }) as const,
  );

  const streams = nodes.flatMap(({ id: node, pid, state }): PageMessage[] => {
    if (state === 'ended') return [{ kind: 'link', node, state: 'closed' }];
    const role = node === 'n1' ? 'leader' : 'follower';
    return [
      { kind: 'about', node, pid, members, version: '', startedAtMs: 0, atMs: RECORDING_END_MS },
      sampleWith({ node, role, leader: 'n1', commitIndex: 900, appliedIndex: 900, ...SAMPLES[state] }),
    ];
  });
  const controls = nodes.map(
    ({ id, pid, state }) =>
      ({ id, pid, state: state === 'ended' || state === 'paused' ? state : 'running' }) as const,
  );

  const view = viewOf([...streams, { kind: 'controls', nodes: controls }, ...more]);
  return guideText(view, summarizeHealth(view, null, RECORDING_END_MS), RECORDING_END_MS);
}

it.each(['up up up', 'up up up learner', 'up up up up behind'])(
  'the guide suggests a kill with %s',
  (states) => {
    expect(textWith(states)).toMatch(/^First step: kill n1, the leader/);
  },
);

it.each([
  ['up', 'A failover needs 3 voting nodes, and this cluster has 1.'],
  ['up up learner', 'A failover needs 3 voting nodes, and this cluster has 2.'],
  ['up up ended', 'Now bring n3 back. Until then, another failure would stop the chat.'],
  ['up up paused learner', 'Now bring n3 back. Until then, another failure would stop the chat.'],
  ['up ended ended', 'Now bring n2 and n3 back. Without a majority (2 of 3), nothing can be saved.'],
  ['up up up up ended', 'Now bring n5 back.'],
  ...Object.keys(SAMPLES).map((state) => [
    `up up ${state}`,
    'The next step needs every node to be back, and to have caught up.',
  ]),
])('the guide suggests no fault with %s', (states, text) => {
  expect(textWith(states)).toBe(text);
});

it('the guide suggests a pause once a killed leader is back', () => {
  expect(
    textWith(
      'up up up',
      FAILOVER.filter(({ kind }) => kind === 'happened'),
    ),
  ).toMatch(/pause the leader/);
});

it('the guide gives a command for a leader that was restarted in another terminal', () => {
  const controls = { kind: 'controls', nodes: [{ id: 'n1', pid: 77, state: 'ended' }] } as const;
  expect(textWith('up up up', [controls])).toContain('“kill -9 1”');
});
