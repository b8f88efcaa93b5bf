import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, serversAt } from './quorum.ts';

/** By candidate and term, the votes that it received, each with the voter's folder ID. */
const votesByRun = new WeakMap<History, Map<string, Map<NodeId, string | null>>>();

/**
 * A leader has received the votes of a majority in its term, including its own (§5.2). Each vote must come
 * from the folder that the membership lists. A vote still in flight does not count.
 */
export const electedByMajority: Invariant = {
  name: 'Elected By A Majority',
  onReceive(history, record, from, message) {
    if (message.kind === 'request-vote-response' && message.granted)
      receivedVotes(history, record.server, message.term).set(from, record.peerFolderIds.get(from) ?? null);
  },
  stepped(history, record, core) {
    if (core.role !== 'leader' || (record.role === 'leader' && record.term === core.term)) return;
    const voters = serversAt(core);
    // Its own vote is recorded when it requests others, which a sole voter never does.
    if (voters.length === 1 && voters[0]?.id === record.id) return;
    const votes = new Map(receivedVotes(history, record.server, core.term));
    if (history.votes.get(`${record.server}@${core.term}`) === record.id)
      votes.set(record.id, record.folderId);
    const granted = voters.filter(({ id, folderId }) => votes.get(id) === folderId);
    if (granted.length < majorityOf(voters.length))
      throw new BrokenInvariant(
        this.name,
        `${record.id} leads term ${core.term} with the votes of ${granted.length} of ${voters.length} voters`,
      );
  },
};

function receivedVotes(history: History, candidate: string, term: number): Map<NodeId, string | null> {
  let all = votesByRun.get(history);
  if (all === undefined) votesByRun.set(history, (all = new Map()));
  const key = `${candidate}@${term}`;
  const votes = all.get(key) ?? new Map<NodeId, string | null>();
  all.set(key, votes);
  return votes;
}
