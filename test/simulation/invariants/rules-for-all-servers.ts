import { BrokenInvariant, type Invariant } from './invariant.ts';

/** How long a response may take once the disk has no pending writes. */
const SLACK_TICKS = 3;

/**
 * A node adopts any later term that it sees (Figure 2, rules for all servers). Vote requests are the
 * exception, because a node with a live leader may ignore them. Every pre-vote gets a response, even a
 * refusal, because the candidate may be behind without knowing it.
 */
export const rulesForAllServers: Invariant = {
  name: 'Rules For All Servers',
  stepped(_history, record, core) {
    if (core.term < record.heardTerm)
      throw new BrokenInvariant(
        this.name,
        `${record.id} has heard of term ${record.heardTerm}, and stays in term ${core.term}`,
      );
  },
  onSendRequested(_history, record, message) {
    const term = record.core?.term ?? message.term;
    if (message.term < term)
      throw new BrokenInvariant(
        this.name,
        `${record.id} is in term ${term}, and says ${message.kind} of term ${message.term}`,
      );
  },
  ticked(_history, record) {
    if (record.issuedAtTick.length > 0) return;
    for (const [asked, atTick] of record.preVotesAsked) {
      if (record.ticks - Math.max(atTick, record.diskBusyUntilTick) > SLACK_TICKS)
        throw new BrokenInvariant(this.name, `${record.id} does not answer the pre-vote of ${asked}`);
    }
  },
};
