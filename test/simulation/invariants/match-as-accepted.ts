import { BrokenInvariant, type Invariant } from './invariant.ts';

/** A leader's match index never exceeds what the follower acknowledged in the current term. */
export const matchAsAccepted: Invariant = {
  name: 'Match As Accepted In This Term',
  stepped(_history, record, core) {
    if (core.role !== 'leader') return;
    for (const { id, matchIndex } of core.peers) {
      const accepted = record.acceptedBy.get(id);
      const acknowledged = accepted?.term === core.term ? accepted.matchIndex : 0;
      if (matchIndex > acknowledged)
        throw new BrokenInvariant(
          this.name,
          `${record.id}, leader of term ${core.term}, takes ${id} for matched up to ${matchIndex}, which has accepted up to ${acknowledged} in this term`,
        );
    }
  },
};
