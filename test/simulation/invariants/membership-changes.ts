import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { Membership } from '../../../src/raft/core/membership.ts';

/**
 * The majorities of consecutive memberships overlap, because at most one voter is added or removed
 * (dissertation §4.1). A node with a new folder counts as a different voter. Also, the leader must first
 * commit an entry of its own term (the 2015 bug in single-server changes).
 */
export const membershipChanges: Invariant = {
  name: 'Consecutive Majorities Meet',
  committed(history, index) {
    const { memberships, committed } = history;
    const after = memberships.at(-1);
    const before = memberships.at(-2);
    if (after?.index !== index || before === undefined) return;
    const [now, then] = [serversOf(after), serversOf(before)];
    const changedVoters = [
      ...now.filter((id) => !then.includes(id)),
      ...then.filter((id) => !now.includes(id)),
    ];
    if (changedVoters.length > 1)
      throw new BrokenInvariant(
        this.name,
        `entry ${index} makes ${now.join(' ')} of ${then.join(' ')} in one step`,
      );
    const term = committed[index - 1]?.entry.term;
    if (committed[index - 2]?.entry.term !== term)
      throw new BrokenInvariant(
        'No Change Before A Commit Of Its Term',
        `entry ${index} changes the membership, and is the first of term ${term}`,
      );
  },
};

const serversOf = ({ members }: Membership): readonly string[] =>
  members.filter(({ role }) => role === 'voter').map(({ id, folderId }) => `${id}/${folderId}`);
