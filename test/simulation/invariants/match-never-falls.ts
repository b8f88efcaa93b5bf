import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** A follower and its match index. A node with a new folder counts as a different server. */
interface Server {
  readonly id: string;
  readonly folderId: string | undefined;
  readonly matchIndex: number;
}

/** The followers of a leader as of its previous step. */
const knownOf = new WeakMap<NodeRecord, { readonly term: number; readonly servers: readonly Server[] }>();

/**
 * Within a leader's term, a follower's match index never decreases (Figure 2, matchIndex: "increases
 * monotonically").
 */
export const matchNeverFalls: Invariant = {
  name: 'Match Never Falls',
  stepped(_history, record, core, peers) {
    if (core.role !== 'leader') {
      knownOf.delete(record);
      return;
    }

    const known = knownOf.get(record);
    const previous = known?.term === core.term ? known.servers : [];
    const { members } = core.membership;
    const servers: Server[] = [];
    for (const { id, matchIndex, leaving } of peers) {
      // Forget removed members, because they start from zero if they are added again.
      if (leaving) continue;
      const folderId = members.find((member) => member.id === id)?.folderId;
      const before = previous.findLast((it) => it.id === id && it.folderId === folderId)?.matchIndex ?? 0;
      if (matchIndex < before)
        throw new BrokenInvariant(
          this.name,
          `${record.id}, leader of term ${core.term}, knew that ${id} has entry ${before}, and now that it has ${matchIndex}`,
        );
      servers.push({ id, folderId, matchIndex });
    }
    knownOf.set(record, { term: core.term, servers });
  },
};
