/* Divides the deep run into shards. */

import { projectOf, tierOf } from './test-files.ts';

/** Raise these when a shard nears ten minutes on two cores, and extend the matrix in deep.yml. */
const SHARDS_IN_ONE_PROCESS = 10;
const SHARDS_WITH_CLUSTERS = 10;

const hasRealClusters = (file: string): boolean => ['processes', 'web'].includes(projectOf(file));

/** Returns the files of each shard. Real clusters never run beside simulations, so they have their own. */
export function shardsOf(files: readonly string[]): readonly (readonly string[])[] {
  const withClusters = files.filter(hasRealClusters);
  const others = files.filter((file) => !withClusters.includes(file));
  return [...deal(others, SHARDS_IN_ONE_PROCESS), ...deal(withClusters, SHARDS_WITH_CLUSTERS)];
}

/** Deals the files like cards, tier by tier, so that each shard gets its share of the slow ones. */
function deal(files: readonly string[], count: number): readonly (readonly string[])[] {
  const byTier = files.toSorted((a, b) => tierOf(a).localeCompare(tierOf(b)));
  return Array.from({ length: count }, (_, shard) => byTier.filter((_file, at) => at % count === shard));
}
