import { setTimeout as sleep } from 'node:timers/promises';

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
