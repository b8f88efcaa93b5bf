/* Compares the nodes' inventories, to find the files that the removal of a member would put at risk. */

import type { NodeId } from '../base/ordered-log.ts';
import type { Inventory } from './file-inventory.ts';
import type { ReferencedFile } from './upload.ts';

/** What the reachable members have, at about one moment. */
export interface FileSurvey {
  /** The files that messages refer to. */
  readonly files: readonly Pick<ReferencedFile, 'id' | 'bytes'>[];
  /** The IDs of the files that messages referred to when the wait for the removal began. */
  readonly earlier: ReadonlySet<string>;
  readonly inventories: ReadonlyMap<NodeId, Inventory>;
}

export interface RemovalRisk {
  /** Files that a reachable node has, and too few of the remaining voters. */
  readonly files: number;
  /** The bytes of those files that the remaining voters still lack, added up over all of them. */
  readonly missingBytes: number;
  /** The remaining voters that lack some of those files, and how many. An unreachable voter lacks all. */
  readonly lacking: ReadonlyMap<NodeId, number>;
  /** The remaining voters that must still verify copies, and how many bytes each has left to read. */
  readonly verifying: ReadonlyMap<NodeId, number>;
  /** Files that no reachable node has. */
  readonly unavailable: number;
  /** The unavailable files that an unreachable node may have, because they are not known to be lost. */
  readonly lastCopies: number;
}

/**
 * Finds the files that must be copied or verified before only `voters` remain. Pure.
 *
 * A file needs verified copies on a majority of those voters. The exception is a file that was sent while the
 * removal was waiting: in a busy chat some new file is always on its way to the last voter, so the wait might
 * never end. A majority of the current voters verified such a file on arrival, and it is enough that one of
 * its copies remains.
 */
export function assessRemoval(
  { files, earlier, inventories }: FileSurvey,
  voters: readonly NodeId[],
): RemovalRisk {
  const majority = Math.floor(voters.length / 2) + 1;
  const reachable = [...inventories.keys()];
  const lost = new Set([...inventories.values()].flatMap(({ beyondRepair }) => beyondRepair));
  const risk = {
    files: 0,
    missingBytes: 0,
    lacking: new Map<NodeId, number>(),
    verifying: new Map<NodeId, number>(),
    unavailable: 0,
    lastCopies: 0,
  };

  for (const { id, bytes } of files) {
    const has = (node: NodeId): boolean => inventories.get(node)?.held.get(id) === bytes;
    if (!reachable.some(has)) {
      risk.unavailable += 1;
      if (!lost.has(id)) risk.lastCopies += 1;
      continue;
    }

    const lacking = voters.filter((voter) => !has(voter));
    const copies = voters.length - lacking.length;
    const neededCopies = earlier.has(id) ? majority : 1;

    const unverified = voters.filter((voter) => has(voter) && inventories.get(voter)?.unverified?.has(id));
    if (earlier.has(id) && copies - unverified.length < neededCopies) {
      for (const voter of unverified) {
        const bytesLeft = inventories.get(voter)?.unverified?.get(id) ?? 0;
        risk.verifying.set(voter, (risk.verifying.get(voter) ?? 0) + bytesLeft);
      }
    }
    if (copies >= neededCopies) continue;

    risk.files += 1;
    for (const voter of lacking) {
      risk.lacking.set(voter, (risk.lacking.get(voter) ?? 0) + 1);
      risk.missingBytes += Math.max(0, bytes - (inventories.get(voter)?.arriving.get(id) ?? 0));
    }
  }
  return risk;
}
