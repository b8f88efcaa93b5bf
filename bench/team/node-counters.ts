/* Counts from outside what the nodes of a cluster do, through their `/metrics` and what Linux reports. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { formatAddress, type Address } from '../../src/config/address.ts';
import { processorTimeUs } from '../system/proc-stat.ts';

const SECTOR_BYTES = 512;
/** The position of the sectors written among the fields of a block device's `stat`. */
const SECTORS_WRITTEN_FIELD = 6;

/** All but `entries` and `diskBytes` are sums over the nodes. */
export interface Counters {
  /** Entries of the log, which each node stores. */
  readonly entries: number;
  /** Batches of the log that were synced to a disk. */
  readonly syncs: number;
  /**
   * What the disk under the data folders has stored, for any process. NaN if the folders are on no single
   * block device.
   */
  readonly diskBytes: number;
  /**
   * The nodes' `write_bytes`, which is an upper bound of their share of `diskBytes`. Linux counts each unit
   * of its cache that a write changes, and such a unit of the log can have 256 KiB. Yet ext4 stores only the
   * changed blocks of 4 KiB.
   */
  readonly dirtiedBytes: number;
  readonly processorMs: number;
}

/** The nodes of a cluster on this machine. */
export interface CountedNodes {
  readonly http: readonly Address[];
  readonly pids: readonly number[];
  /** Contains the data folders. */
  readonly folder: string;
}

export async function readCounters({ http, pids, folder }: CountedNodes): Promise<Counters> {
  const metrics = await Promise.all(http.map(fetchMetrics));
  const io = pids.map((pid) => readFileSync(`/proc/${pid}/io`, 'latin1'));
  return {
    entries: Math.max(...metrics.map((text) => numberAfter('conclave_raft_last_index', text))),
    syncs: sum(metrics.map((text) => numberAfter('conclave_disk_sync_duration_seconds_count', text))),
    diskBytes: bytesWrittenToDiskOf(folder),
    dirtiedBytes: sum(io.map((text) => numberAfter('write_bytes:', text))),
    processorMs: sum(pids.map(processorTimeUs)) / 1_000,
  };
}

export function countedBetween(before: Counters, after: Counters): Counters {
  return {
    entries: after.entries - before.entries,
    syncs: after.syncs - before.syncs,
    diskBytes: after.diskBytes - before.diskBytes,
    dirtiedBytes: after.dirtiedBytes - before.dirtiedBytes,
    processorMs: after.processorMs - before.processorMs,
  };
}

async function fetchMetrics(http: Address): Promise<string> {
  const response = await fetch(`http://${formatAddress(http)}/metrics`);
  return response.text();
}

/** Returns the number in the line `NAME NUMBER`. */
function numberAfter(name: string, text: string): number {
  const line = text.split('\n').find((it) => it.startsWith(`${name} `));
  if (line === undefined) throw new Error(`A node does not report ${name}.`);
  return Number(line.slice(name.length));
}

function bytesWrittenToDiskOf(folder: string): number {
  // A device's number has 8 low bits of its minor number, 12 bits of its major one, and the minor's rest.
  const { dev } = statSync(folder);
  const major = (dev >>> 8) & 0xfff;
  const minor = (dev & 0xff) | ((dev >>> 20) << 8);

  const file = `/sys/dev/block/${major}:${minor}/stat`;
  if (!existsSync(file)) return Number.NaN;
  return Number(readFileSync(file, 'latin1').trim().split(/\s+/)[SECTORS_WRITTEN_FIELD]) * SECTOR_BYTES;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
