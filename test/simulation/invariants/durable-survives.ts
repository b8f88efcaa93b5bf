import { BrokenInvariant, type Invariant } from './invariant.ts';
import { isAlone } from './quorum.ts';
import { sameBytes } from './same-bytes.ts';

/**
 * Entries that the disk confirmed survive every crash. A node that lost any must return with a new folder ID,
 * unless it is the only node.
 */
export const durableSurvives: Invariant = {
  name: 'Durable Survives',
  started(history, record, { base, entries }) {
    if (record.isNewServer || (record.destroyed && isAlone(history, record))) return;
    // A snapshot from the leader has replaced a diverged log.
    if (base.index > 0 && record.durable[base.index - 1]?.term !== base.term) return;
    for (const [offset, entry] of record.durable.entries()) {
      if (offset < base.index) continue;
      const found = entries[offset - base.index];
      if (found !== undefined && found.term === entry.term && sameBytes(found, entry)) continue;
      // A pending truncation may have reached the disk, followed by other entries.
      if (found !== undefined && found.term > entry.term) return;
      if (found === undefined && record.truncating > 0 && offset + 1 >= record.truncating) return;
      throw new BrokenInvariant(
        this.name,
        `${record.id} had entry ${entry.index} of term ${entry.term} on its disk, and comes back ${found === undefined ? `with a log that ends at ${base.index + entries.length}` : `with another one, of term ${found.term}`}`,
      );
    }
  },
};
