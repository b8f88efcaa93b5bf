import { decodeMembers } from '../../../src/raft/driver/members-payload.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';
import { votersAt, votersOf } from './quorum.ts';

/**
 * A learner never campaigns (dissertation §4.2.1). A candidate is a voter in the latest membership in its
 * log, or in the previous one while the latest is uncommitted (§4.2.2).
 */
export const onlyVotersCampaign: Invariant = {
  name: 'Only Voters Campaign',
  onDriverEvent(_history, record, event) {
    const { core } = record;
    if (event.kind !== 'role-changed' || core === null) return;
    if (event.role !== 'pre-candidate' && event.role !== 'candidate') return;
    if (votersAt(core).includes(record.id) || wasVoterBefore(record, core.commitIndex)) return;
    throw new BrokenInvariant(
      this.name,
      `${record.id} is ${event.role} in term ${core.term}, and votes neither by the latest membership in its log nor by the one before`,
    );
  },
};

/** Whether the latest membership is uncommitted and the node is a voter in the previous one. */
function wasVoterBefore({ id, log }: NodeRecord, commitIndex: number): boolean {
  const latest = log.findLast(({ kind }) => kind === 'members');
  if (latest === undefined || latest.index <= commitIndex) return false;
  const before = log.findLast(({ kind, index }) => kind === 'members' && index < latest.index);
  return before !== undefined && votersOf(decodeMembers(before.payload)).includes(id);
}
