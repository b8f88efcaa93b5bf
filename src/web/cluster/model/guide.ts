/*
 * What the cluster page suggests next under `conclave up`, which runs a local cluster. The suggestion follows
 * from the cluster's state alone, so it is the same after a reload. It never is a fault that would stop the
 * chat.
 */

import { joinWithAnd } from '../../../base/join-with-and.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { quorumOf, survivesKill } from '../../../status/verdict.ts';
import { presenceOf, type ClusterView } from './cluster-view.ts';
import { failoversIn } from './failovers.ts';
import type { Verdict } from './verdict.ts';

/** A smaller cluster stops when a voter dies. */
const MIN_VOTERS = 3;

/** Returns the next step. There always is a text, which keeps the layout stable. Pure. */
export function guideText(view: ClusterView, { kind, leader, spare }: Verdict, nowMs: number): string {
  if (kind === 'opening' || view.nodes.every(({ info }) => info === null)) return 'Waiting for the nodes…';

  const voters = view.nodes.filter(({ member }) => member === 'voter');
  const votersThatAre = (...presences: readonly string[]) =>
    voters.filter((node) => presences.includes(presenceOf(view, node, nowMs)));
  const samples = votersThatAre('up').flatMap(({ sample }) => sample ?? []);
  const hasSpareVoter = survivesKill(samples, voters.length);

  // Each fault is repaired before the next one is suggested.
  const stopped = votersThatAre('down', 'paused', 'cut-off').map(({ id }) => id);
  if (stopped.length > 0) {
    const repair = `Now bring ${joinWithAnd(stopped)} back.`;
    if (kind === 'no-quorum')
      return `${repair} Without a majority (${quorumOf(voters.length)} of ${voters.length}), nothing can be saved.`;
    return hasSpareVoter ? repair : `${repair} Until then, another failure would stop the chat.`;
  }

  if (voters.length < MIN_VOTERS)
    return `A failover needs ${MIN_VOTERS} voting nodes, and this cluster has ${voters.length}.`;
  if (kind === 'electing') return 'The nodes are electing a leader…';
  // `spare` is also 0 while one node has the only copy of a file.
  if (!hasSpareVoter || spare === 0)
    return 'The next step needs every node to be back, and to have caught up.';

  // `up` has buttons only for the processes that it started, and only on its own page.
  const pid = voters.find(({ id }) => id === leader)?.info?.pid;
  const hasButtons = view.controls?.some((node) => node.pid === pid) === true;
  if (!hasButtons)
    return `Kill the leader, ${leader}, with “${shellCommand('kill -9', [pid ?? 'PID'])}”. The others will elect a new one.`;

  return failoversIn(view.events).some(({ cause }) => cause === 'died')
    ? 'That is Raft. For a harder test, pause the leader. When it resumes, it still believes that it is the leader.'
    : `First step: kill ${leader}, the leader. The others will elect a new one.`;
}
