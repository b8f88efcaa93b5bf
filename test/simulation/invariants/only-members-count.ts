import type { Raft } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';
import { majorityOf, serversAt, type Voter } from './quorum.ts';

/**
 * Recounts each commit from the followers' acknowledgments. A majority of the voters must have accepted the
 * entry, each with the folder that the membership lists. A node with a new folder is a different server.
 */
export const onlyMembersCount: Invariant = {
  name: 'Only Members Count',
  onDriverEvent(_history, record, { kind }) {
    const { core } = record;
    if (kind !== 'commit' || core === null || !leads(record, core)) return;
    const voters = serversAt(core);
    const counted = voters.filter((voter) => hasAccepted(record, core, voter));
    if (counted.length < majorityOf(voters.length))
      throw new BrokenInvariant(
        this.name,
        `${record.id} commits entry ${core.commitIndex} in term ${core.term}, which of ${voters.length} voters only ${counted.length} hold`,
      );
  },
};

/** Whether it leads, and already led this term before the current turn. */
const leads = (record: NodeRecord, core: Raft): boolean =>
  record.role === 'leader' && core.role === 'leader' && record.term === core.term;

function hasAccepted(record: NodeRecord, core: Raft, { id, folderId }: Voter): boolean {
  if (id === record.id) return record.folderId === folderId && record.durable.length >= core.commitIndex;
  const accepted = record.acceptedBy.get(id)?.get(folderId);
  return accepted?.term === core.term && accepted.matchIndex >= core.commitIndex;
}
