import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterSystem } from '../system/cluster-system.ts';

/** The node whose syncs are delayed. Followers are numbered by their position after the leader. */
export const SLOW_DISKS = ['none', 'leader', 'follower 1', 'follower 2'] as const;
export type SlowDisk = (typeof SLOW_DISKS)[number];

const PROBE = fileURLToPath(new URL('slow-disk-probe.js', import.meta.url));
const SIGNAL_DELAY_MS = 50;

/** The environment variables that let a node's disk be slowed by `slowMs`. */
export const slowDiskEnvironment = (slowMs: number): Readonly<Record<string, string>> => ({
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${PROBE}`.trim(),
  CONCLAVE_BENCH_SLOW_MS: String(slowMs),
});

/** Slows one node's disk while the action runs. */
export async function withSlowDisk<T>(
  system: ClusterSystem,
  slowDisk: SlowDisk,
  action: () => Promise<T>,
): Promise<T> {
  if (slowDisk === 'none') return action();
  const { nodes } = system.config;
  const node = nodes[((await system.leader()) + SLOW_DISKS.indexOf(slowDisk) - 1) % nodes.length];
  const toggle = async (): Promise<void> => {
    if (node !== undefined) system.cluster.process(node.id)?.signal('SIGUSR2');
    await sleep(SIGNAL_DELAY_MS);
  };
  await toggle();
  try {
    return await action();
  } finally {
    await toggle();
  }
}
