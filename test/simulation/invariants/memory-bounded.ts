import { logIndex } from '../../../src/raft/core/ids.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

/** Tolerance for one entry, and for what is committed between two checks. */
const SLACK_BYTES = 4_096;

/**
 * Committed, durable entries use a bounded amount of memory, however slowly a node applies them. Entries that
 * are not durable yet stay in memory, bounded by the in-flight limit.
 */
export const memoryIsBounded: Invariant = {
  name: 'Memory Is Bounded',
  stepped({ limits }, record, core) {
    // A process starts with a short log in memory and evicts during turns. So check only after the commit
    // index moved.
    if (core !== record.core || core.commitIndex === record.commitIndex) return;
    const { log, commitIndex, durableIndex, bytesInMemory } = core;
    const settled = logIndex(Math.max(log.baseIndex, Math.min(commitIndex, durableIndex)));
    // Eviction may wait for a pending write, so the log from the start stays in memory until that is done.
    const exemptUpTo = logIndex(
      record.issuedAtTick.length > 0 ? Math.min(record.recoveredIndex, settled) : 0,
    );
    const held = Math.min(
      bytesInMemory - log.bytesBetween(settled, log.lastIndex),
      log.bytesBetween(exemptUpTo, settled),
    );
    const { keptLogBytes = 0, waitingLogBytes = 0, maxInflightBytes, maxUncommittedBytes } = limits;
    const allowed = 2 * keptLogBytes + waitingLogBytes + maxInflightBytes + maxUncommittedBytes + SLACK_BYTES;
    if (held > allowed)
      throw new BrokenInvariant(
        this.name,
        `${record.id} has ${held} bytes of committed entries in memory, ${allowed} are allowed; ${record.appliedIndex} of ${commitIndex} are applied`,
      );
  },
};
