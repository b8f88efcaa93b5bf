import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterNode } from '../raft/driver/cluster-node.ts';

/** What `handOver` needs from a node that may be the leader. */
export interface HandoverSource {
  readonly isLeader: boolean;
  /** Asks another node to take over. Resolves once the request is sent, or if there is no candidate. */
  transfer(): Promise<'asked' | 'none-to-ask'>;
  /** Resolves when there is another leader, or the transfer has been abandoned. */
  waitForTransfer(): Promise<void>;
}

/**
 * Tries to transfer leadership within the timeout. A target that does not take over within an election
 * timeout is abandoned, and another is tried.
 */
export async function handOver(node: HandoverSource, timeoutMs: number): Promise<void> {
  const timeout = sleep(timeoutMs, 'time-is-up' as const, { ref: false });
  while (node.isLeader) {
    if ((await Promise.race([node.transfer(), timeout])) !== 'asked') return;
    if ((await Promise.race([node.waitForTransfer(), timeout])) === 'time-is-up') return;
  }
}

/** The bounds of the time that a graceful shutdown allows for transferring leadership. */
const MIN_HAND_OVER_MS = 1_000;
const MAX_HAND_OVER_MS = 3_000;

/** The time for transferring leadership: three attempts of one election timeout each, within fixed bounds. */
export const handOverTimeoutMs = (electionTimeoutMs: number): number =>
  Math.min(MAX_HAND_OVER_MS, Math.max(MIN_HAND_OVER_MS, 3 * electionTimeoutMs));

/** @param waitUntil resolves after the node's first turn in which the condition holds. */
export function handoverSourceOf<Result>(
  node: ClusterNode<Result>,
  waitUntil: (condition: () => boolean) => Promise<void>,
): HandoverSource {
  // A transfer is over once another node is the leader, or this node has abandoned it.
  const isTransferOver = (): boolean =>
    node.core?.role === 'leader' ? node.core.transferTarget === null : node.leader() !== null;

  return {
    get isLeader() {
      return node.core?.role === 'leader';
    },
    // The promise resolves in the turn that handles the request, which may not be the next one. Without a
    // target, Raft chooses the new leader, and refuses if there is no candidate.
    transfer: () =>
      new Promise((resolve) => {
        node.administer({ kind: 'transfer', to: null }, ({ kind }) =>
          resolve(kind === 'refused' ? 'none-to-ask' : 'asked'),
        );
      }),
    waitForTransfer: () => waitUntil(isTransferOver),
  };
}
