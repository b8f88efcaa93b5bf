import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, serversAt } from './quorum.ts';

/** By candidate and term, who has promised it a vote there, and with which folder. */
const promisesIn = new WeakMap<History, Map<string, Map<NodeId, string | null>>>();

/** Nobody campaigns whom a majority has not promised a vote, but for whom the leader has named (dissertation §9.6, §3.10). */
export const preVoteMajority: Invariant = {
  name: 'A Majority Has Promised',
  sent(history, record, to, message) {
    let promises = promisesIn.get(history);
    if (promises === undefined) promisesIn.set(history, (promises = new Map()));
    if (message.kind === 'pre-vote-response' && message.granted) {
      const key = `${to}@${message.nextTerm}`;
      promises.set(
        key,
        (promises.get(key) ?? new Map<NodeId, string | null>()).set(record.id, record.folderId),
      );
    }
    if (message.kind !== 'request-vote' || message.reason !== 'timeout' || record.core === null) return;
    const promised = promises.get(`${record.id}@${message.term}`);
    const voters = serversAt(record.core);
    const granted = voters.filter(({ id, folderId }) =>
      id === record.id ? record.folderId === folderId : promised?.get(id) === folderId,
    );
    if (granted.length < majorityOf(voters.length))
      throw new BrokenInvariant(
        this.name,
        `${record.id} campaigns in term ${message.term}, and of ${voters.length} voters ${granted.length} have promised their votes`,
      );
  },
};
