/**
 * A cluster of real replicas in one process, on a simulated network, disks and clock. See
 * docs/reference/raft-library.md.
 */
export { TestCluster } from './test-cluster.ts';
export type { TestClusterOptions, TestReplicaOptions } from './test-cluster.ts';
export type { TestClock } from './test-clock.ts';
export type { TestNetwork } from './test-network.ts';
export { SimDisk } from './sim-disk.ts';
export type { KeepSector, PendingKind, PendingOperation } from './sim-disk.ts';
