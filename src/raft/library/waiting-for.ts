/* Explains why a replica is not ready, or has no leader. Each text completes the words "waiting for …". */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { majorityOf } from '../core/quorum.ts';
import { WAITING_TO_JOIN, isRefusalByEmptyNode } from '../driver/bootstrap.ts';
import { nodeNameProblem } from '../driver/node-name.ts';
import type { NodeSnapshot } from '../driver/node-status.ts';
import type { LinkProblem } from '../driver/peers.ts';

/** Whether the replica still runs, which its node does not know. */
export type RunState =
  { readonly kind: 'running' | 'stopped' } | { readonly kind: 'failed'; readonly error: Error };

/** A node gets an incarnation once it has caught up, and the log has recorded this run of its process. */
export const isReady = (own: NodeSnapshot, state: RunState): boolean =>
  state.kind === 'running' && own.incarnation !== null && !own.removed;

/** A replica cannot tell a cluster that is down from one that nobody has founded. */
const JOINING_ADVICE =
  'its folder is empty and joining is on, so it needs a running leader (only a cluster that has never existed needs foundCluster)';

/** Returns null only for a replica that is ready and knows a leader. */
export function waitingFor(own: NodeSnapshot, state: RunState, links: readonly LinkProblem[]): string | null {
  if (state.kind === 'failed') return `a restart, because it has failed: ${state.error.message}`;
  if (state.kind === 'stopped') return 'a restart, because it was stopped';
  if (isReady(own, state) && own.leader !== null) return null;

  const nameProblem = nodeNameProblem(own.node);
  if (nameProblem !== null) return `another name, because ${nameProblem}`;

  const step = own.waitingFor ?? nextStep(own);

  // Add the peers that may hold it up. With an empty folder, `step` already quotes one refusal.
  const unmentioned = links.filter(({ why }) => !step.includes(why));
  const unexplained = own.peers.filter(
    ({ id, connected }) => !connected && !links.some((it) => it.peer === id),
  );

  return [
    step,
    ...(step === WAITING_TO_JOIN ? [JOINING_ADVICE] : []),
    ...unmentioned.map(describeLink),
    ...unexplained.map(({ id }) => `${id} is not connected`),
    ...own.shortOfRoom.map((id) => `the disk of ${id} is full`),
  ].join('; ');
}

/** The first step toward being ready that the replica has not taken. */
function nextStep(own: NodeSnapshot): string {
  const { leader, appliedIndex, commitIndex, durableIndex, lastIndex } = own;
  if (own.clusterId === null) return 'a cluster, because its folder is empty';
  if (own.removed) return 'a membership that lists it, because it was removed or has not finished joining';
  if (own.members.length === 0) return 'the leader to send it the log';
  if (leader === null) return electionOf(own);

  if (appliedIndex < commitIndex)
    return `its state to catch up (${appliedIndex} of ${commitIndex} entries applied)`;
  if (durableIndex < lastIndex)
    return `its disk to store the log (${durableIndex} of ${lastIndex} entries stored)`;
  return `the leader ${leader} to bring it up to date, and to commit its start`;
}

function electionOf({ members }: NodeSnapshot): string {
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  return `a leader, which needs a majority of the voters (${majorityOf(voters.length)} of ${joinWithAnd(voters)})`;
}

export function describeLink({ kind, peer, why }: LinkProblem): string {
  switch (kind) {
    case 'refused':
      // Joining replicas list only themselves in `nodes`, so two empty ones always refuse each other.
      return isRefusalByEmptyNode(why) ? `${peer} has an empty folder` : `${peer} refuses this node: ${why}`;
    case 'unreachable':
      return `${peer} cannot be reached: ${why}`;
    case 'other-cluster':
      return `${peer} belongs to another cluster`;
    default:
      return kind satisfies never;
  }
}
