import { BrokenInvariant, type Invariant } from './invariant.ts';

/** Cluster time never decreases along the committed log, even across leaders. */
export const clusterTimeNeverFalls: Invariant = {
  name: 'Cluster Time Never Falls',
  committed(history, index) {
    const before = history.committed[index - 2]?.entry;
    const entry = history.committed[index - 1]?.entry;
    if (before === undefined || entry === undefined || entry.clusterTimeMs >= before.clusterTimeMs) return;
    throw new BrokenInvariant(
      this.name,
      `entry ${index} is stamped ${entry.clusterTimeMs} ms, and the one before it ${before.clusterTimeMs} ms`,
    );
  },
};
