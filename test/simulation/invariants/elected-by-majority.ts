import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, serversAt } from './quorum.ts';

/** By candidate and term, whose votes it has been told of, and with which folder each was given. */
const heardIn = new WeakMap<History, Map<string, Map<NodeId, string | null>>>();

/**
 * Whoever leads a term has been told of the votes of a majority in it, its own included (§5.2): of voters with the very folders that the
 * membership names. A vote that is still on its way does not count.
 */
export const electedByMajority: Invariant = {
  name: 'Elected By A Majority',
  hears(history, record, from, message) {
    if (message.kind === 'request-vote-response' && message.granted)
      heard(history, record.server, message.term).set(from, history.record(from).folderId);
  },
  stepped(history, record, core) {
    if (core.role !== 'leader' || (record.role === 'leader' && record.term === core.term)) return;
    const voters = serversAt(core);
    // Its own vote is seen when it asks for those of others, of whom there may be none.
    if (voters.length === 1 && voters[0]?.id === record.id) return;
    const votes = new Map(heard(history, record.server, core.term));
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

function heard(history: History, candidate: string, term: number): Map<NodeId, string | null> {
  let all = heardIn.get(history);
  if (all === undefined) heardIn.set(history, (all = new Map()));
  const key = `${candidate}@${term}`;
  const votes = all.get(key) ?? new Map<NodeId, string | null>();
  all.set(key, votes);
  return votes;
}
