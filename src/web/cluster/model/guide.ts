/*
 * The tutorial on the cluster page of `conclave up`, which runs a local cluster. It has the user kill, cut
 * off and restore nodes with buttons. `controls` has the state of each node's process, and is null without
 * buttons. The `Verdict` is the cluster's health, where `led` means that a leader has a majority.
 */

import { quorumOf } from '../../../status/verdict.ts';
import type { ClusterView } from './cluster-view.ts';
import type { Verdict } from './verdict.ts';

/** The steps of the tutorial. A step is complete once its outcome occurs, whatever caused it. */
export type GuideStage = 'kill' | 'cut-off' | 'bring-back' | 'bring-all-back' | 'done';

const isFullyUp = ({ controls }: ClusterView, { kind }: Verdict): boolean =>
  kind === 'led' && controls?.every(({ state }) => state === 'running') === true;

/** Advances the tutorial if the current step is complete. Pure. */
export function stageAfter(stage: GuideStage, view: ClusterView, verdict: Verdict): GuideStage {
  const { controls } = view;
  if (controls === null) return stage;

  const isAnyNodeStopped = controls.some(({ state }) => state !== 'running');
  switch (stage) {
    case 'kill':
      return isAnyNodeStopped && verdict.kind === 'led' ? 'cut-off' : stage;
    case 'cut-off':
      // The user has brought the killed node back instead, so the tutorial starts over.
      if (isFullyUp(view, verdict)) return 'kill';
      return verdict.kind === 'no-quorum' ? 'bring-back' : stage;
    case 'bring-back':
      return verdict.kind === 'led' ? 'bring-all-back' : stage;
    case 'bring-all-back':
      return isFullyUp(view, verdict) ? 'done' : stage;
    case 'done':
      return stage;
    default:
      return stage satisfies never;
  }
}

/**
 * Returns the instruction for a tutorial step; null if there are no buttons or fewer than three voters. Pure.
 */
export function guideText(
  stage: GuideStage,
  { nodes, controls }: ClusterView,
  { leader, spare }: Verdict,
): string | null {
  const voters = nodes.filter(({ member }) => member === 'voter').length;
  if (controls === null || voters < 3) return null;

  // A placeholder keeps the layout stable during an election.
  if (leader === null && (stage === 'kill' || stage === 'cut-off')) return 'The nodes are electing a leader…';

  // These two steps suggest a fault that the cluster should survive. `spare` is the number of nodes that it
  // can lose, which may be 0 while one restarts.
  if (spare === 0 && (stage === 'kill' || stage === 'done'))
    return 'The next step needs every node to be back, and to have caught up.';

  const majority = `${quorumOf(voters)} of ${voters}`;
  switch (stage) {
    case 'kill':
      return `First step: kill ${leader}, the leader. The others will elect a new one.`;
    case 'cut-off':
      return `Now cut off ${leader}, the new leader. Without a majority (${majority}), nothing can be saved.`;
    case 'bring-back':
      return `Now bring one back. With ${majority} nodes there is a leader again, and no saved message is lost.`;
    case 'bring-all-back':
      return 'Bring the others back, too. Each copies its missing entries from the leader.';
    case 'done':
      return 'That is Raft. For a harder test, pause the leader. When it resumes, it still believes that it is the leader.';
    default:
      return stage satisfies never;
  }
}
