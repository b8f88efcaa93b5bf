import type { NodeId } from './ids.ts';
import type { Peer } from './progress.ts';
import type { Leader } from './role.ts';
import type { RaftState } from './state.ts';

/**
 * Leadership transfer (dissertation §3.10): refuse proposals, bring the target up to date, then send it
 * TimeoutNow. `transfer.wished` is the target that the caller requested, or null if any voter will do.
 */

/** Starts a transfer. Does nothing if this node does not lead, or if `to` is not another voter. */
export function startTransfer(state: RaftState, to: NodeId | null): void {
  const { role } = state;
  if (role.kind !== 'leader' || isTransferringTo(role, to)) return;

  const target = to ?? mostUpToDateVoter(state, role)?.id;
  if (target === undefined || !isOtherVoter(state, target)) return;

  role.transfer = { wished: to, target, elapsedTicks: 0 };
  continueTransfer(state, role);
}

/**
 * Sends TimeoutNow once the target has the whole log. If no node was requested, the target is the first voter
 * that has it, and does not change after that.
 */
export function continueTransfer(state: RaftState, role: Leader): void {
  const { transfer } = role;
  if (transfer === null) return;

  const hasWholeLog = (id: NodeId): boolean => role.peers.get(id)?.matchIndex === state.log.lastIndex;
  if (transfer.wished === null && !hasWholeLog(transfer.target))
    transfer.target = mostUpToDateVoter(state, role)?.id ?? transfer.target;

  if (!hasWholeLog(transfer.target)) return;
  state.send(transfer.target, { kind: 'timeout-now', term: role.term });
}

/**
 * Aborts the transfer after an election timeout, so that proposals are accepted again. The target may be
 * down, or the message lost.
 */
export function tickTransfer(state: RaftState, role: Leader): void {
  if (role.transfer === null) return;
  role.transfer.elapsedTicks += 1;
  if (role.transfer.elapsedTicks >= state.options.electionTicks) role.transfer = null;
}

/** Whether a transfer to `to` is already in progress. Any transfer satisfies a request that names no node. */
function isTransferringTo({ transfer }: Leader, to: NodeId | null): boolean {
  return transfer !== null && (to === null || to === transfer.wished);
}

const isOtherVoter = ({ membership }: RaftState, id: NodeId): boolean => membership.otherVoters.includes(id);

/** Returns the reachable voter with the highest `matchIndex`. The most recent response breaks ties. */
export function mostUpToDateVoter(state: RaftState, role: Leader): Peer | undefined {
  const reachable = [...role.peers.values()].filter(
    (peer) => peer.ticksSinceHeard < state.options.electionTicks && isOtherVoter(state, peer.id),
  );
  const byProgress = (a: Peer, b: Peer): number =>
    b.matchIndex - a.matchIndex || a.ticksSinceHeard - b.ticksSinceHeard;
  return reachable.toSorted(byProgress)[0];
}
