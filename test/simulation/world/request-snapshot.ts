import { BrokenInvariant } from '../invariants/invariant.ts';
import type { NodeProcess } from './node-process.ts';

/**
 * Requests a snapshot, and checks that success means a stored snapshot with every command that the node had
 * applied at the request.
 */
export function requestSnapshot({ node }: NodeProcess, dropLogUpTo = 0): void {
  const status = node.status();
  const required = status.appliedIndex + (node.isMidEntry ? 1 : 0);

  node.administer({ kind: 'take-snapshot', dropLogUpTo }, ({ kind }) => {
    const covered = node.status().snapshot?.index ?? 0;
    if (kind === 'done' && covered < required)
      throw new BrokenInvariant(
        'A Requested Snapshot Covers What Was Applied',
        `${status.node} had applied entry ${required} at the request, and answered with a snapshot at ${covered}`,
      );
  });
}
