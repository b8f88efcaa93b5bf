import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

/** By leader process and follower, the last index of the snapshot being sent. */
const snapshotsInFlight = new WeakMap<Raft, Map<NodeId, number>>();

/**
 * While a snapshot is being sent, the leader keeps the entries after it. The follower can then continue from
 * the log instead of needing one snapshot after another.
 */
export const logBehindSnapshot: Invariant = {
  name: 'What Follows A Snapshot On Its Way Stays',
  frameSent(_history, { core }, to, frame) {
    if (core === null || frame.kind !== 'snapshot-chunk') return;
    let ends = snapshotsInFlight.get(core);
    if (ends === undefined) snapshotsInFlight.set(core, (ends = new Map()));
    ends.set(to, Math.max(ends.get(to) ?? 0, frame.chunk.file.index));
  },
  onInput(_history, { core }, input) {
    if (core !== null && input.kind === 'snapshot-not-sent') snapshotsInFlight.get(core)?.delete(input.to);
  },
  stepped(_history, { id: leader }, core, peers) {
    const ends = snapshotsInFlight.get(core);
    if (ends === undefined || ends.size === 0) return;
    for (const [id, end] of ends) {
      const peer = peers.findLast((it) => it.id === id);
      if (peer?.progress !== 'snapshot') ends.delete(id);
      else if (peer.matchIndex >= end && peer.matchIndex < core.log.baseIndex)
        throw new BrokenInvariant(
          this.name,
          `${id} has all of the snapshot up to ${end} that ${leader} sent, and ${leader} has dropped its log up to ${core.log.baseIndex}`,
        );
    }
  },
};
