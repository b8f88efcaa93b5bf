import { BrokenInvariant, type Invariant } from './invariant.ts';

/** A leader's match index never exceeds what the follower's folder acknowledged in the current term. */
export const matchAsAccepted: Invariant = {
  name: 'Match As Accepted In This Term',
  stepped(_history, record, core, peers) {
    if (core.role !== 'leader') return;
    for (const { id, matchIndex } of peers) {
      const member = core.membership.members.find((it) => it.id === id);
      let acknowledged = 0;
      // The membership no longer lists the folder of a follower that is being removed.
      for (const [folderId, accepted] of record.acceptedBy.get(id) ?? [])
        if (accepted.term === core.term && (member === undefined || member.folderId === folderId))
          acknowledged = Math.max(acknowledged, accepted.matchIndex);
      if (matchIndex > acknowledged)
        throw new BrokenInvariant(
          this.name,
          `${record.id}, leader of term ${core.term}, takes ${id} for matched up to ${matchIndex}, which has accepted up to ${acknowledged} in this term`,
        );
    }
  },
};
