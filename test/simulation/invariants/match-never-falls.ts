import type { PeerProgress } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

interface Known {
  readonly term: number;
  readonly match: Map<string, number>;
}

const knownOf = new WeakMap<NodeRecord, Known>();

/**
 * Within a leader's term, a follower's match index never decreases (Figure 2, matchIndex: "increases
 * monotonically").
 */
export const matchNeverFalls: Invariant = {
  name: 'Match Never Falls',
  stepped(_history, record, core) {
    if (core.role !== 'leader') {
      knownOf.delete(record);
      return;
    }
    let known = knownOf.get(record);
    if (known?.term !== core.term) knownOf.set(record, (known = { term: core.term, match: new Map() }));
    // A node with a new folder counts as a different server.
    const serverOf = ({ id }: PeerProgress): string =>
      `${id}/${core.membership.members.find((member) => member.id === id)?.folderId}`;
    // Forget removed members, because they start from zero if they are added again.
    const members = core.peers.filter(({ leaving }) => !leaving);
    for (const server of known.match.keys())
      if (!members.some((peer) => serverOf(peer) === server)) known.match.delete(server);
    for (const peer of members) {
      const { id, matchIndex } = peer;
      const server = serverOf(peer);
      const before = known.match.get(server) ?? 0;
      if (matchIndex < before)
        throw new BrokenInvariant(
          this.name,
          `${record.id}, leader of term ${core.term}, knew that ${id} has entry ${before}, and now that it has ${matchIndex}`,
        );
      known.match.set(server, matchIndex);
    }
  },
};
