import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, serversAt } from './quorum.ts';

/** By candidate and term, the nodes that granted a pre-vote, each with its folder ID. */
const preVotesByRun = new WeakMap<History, Map<string, Map<NodeId, string | null>>>();

/**
 * A node campaigns only with pre-votes from a majority, except in a leadership transfer (dissertation §9.6,
 * §3.10).
 */
export const preVoteMajority: Invariant = {
  name: 'A Majority Has Promised',
  sent(history, record, to, message) {
    let preVotes = preVotesByRun.get(history);
    if (preVotes === undefined) preVotesByRun.set(history, (preVotes = new Map()));
    if (message.kind === 'pre-vote-response' && message.granted) {
      const key = `${to}@${message.nextTerm}`;
      preVotes.set(
        key,
        (preVotes.get(key) ?? new Map<NodeId, string | null>()).set(record.id, record.folderId),
      );
    }
    if (message.kind !== 'request-vote' || message.reason !== 'timeout' || record.core === null) return;
    const grantedBy = preVotes.get(`${record.id}@${message.term}`);
    const voters = serversAt(record.core);
    const granted = voters.filter(({ id, folderId }) =>
      id === record.id ? record.folderId === folderId : grantedBy?.get(id) === folderId,
    );
    if (granted.length < majorityOf(voters.length))
      throw new BrokenInvariant(
        this.name,
        `${record.id} campaigns in term ${message.term}, and of ${voters.length} voters ${granted.length} have promised their votes`,
      );
  },
};
