import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Greeting } from '../../../src/raft/driver/peers.ts';

/** The greeting that a node of an established cluster sends to a peer. */
export function greetingOf(from: string, to: string): Greeting {
  return {
    versions: { lowest: 1, highest: 1 },
    reads: { lowest: 1, highest: 1 },
    from: nodeId(from),
    to: nodeId(to),
    folderId: 'ab'.repeat(16),
    formerFolderIds: [],
    clusterId: 'cd'.repeat(16),
    address: null,
  };
}
