import { BrokenInvariant, type Invariant } from './invariant.ts';

/**
 * A server votes for at most one candidate per term, across crashes (§5.2). Its own candidacy counts as a
 * vote.
 */
export const oneVoteATerm: Invariant = {
  name: 'One Vote A Term',
  sent(history, record, to, message) {
    const votes =
      message.kind === 'request-vote' || (message.kind === 'request-vote-response' && message.granted);
    if (!votes) return;
    const candidate = message.kind === 'request-vote' ? record.id : to;
    const key = `${record.server}@${message.term}`;
    const known = history.votes.get(key);
    if (known !== undefined && known !== candidate) {
      throw new BrokenInvariant(
        this.name,
        `${record.id} gave its vote of term ${message.term} to ${known} and to ${candidate}`,
      );
    }
    history.votes.set(key, candidate);
  },
};
