import { logIndex } from '../../../src/raft/core/ids.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

/** By leader and follower, the next index as of the previous step. */
const sentBy = new WeakMap<Raft, Map<string, number>>();

/** At most `maxInflightBytes`, or a single entry, are in flight to a follower. */
export const inflightIsBounded: Invariant = {
  name: 'Bytes On Their Way Are Bounded',
  stepped({ limits }, record, core, peers) {
    if (core.role !== 'leader') return;
    let sent = sentBy.get(core);
    if (sent === undefined) sentBy.set(core, (sent = new Map()));
    for (const { id, progress, matchIndex, nextIndex } of peers) {
      const before = sent.get(id);
      sent.set(id, nextIndex);
      if (progress !== 'replicate' || nextIndex <= (before ?? 0) || nextIndex <= matchIndex + 2) continue;
      const bytes = core.log.bytesBetween(matchIndex, logIndex(nextIndex - 1));
      if (bytes > limits.maxInflightBytes)
        throw new BrokenInvariant(
          this.name,
          `${record.id} has sent ${bytes} bytes to ${id} that it has not acknowledged, ${limits.maxInflightBytes} are allowed`,
        );
    }
  },
};
