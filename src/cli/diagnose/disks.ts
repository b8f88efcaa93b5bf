/* The checks of `conclave doctor` on free space and uploaded files. */

import { durationText } from '../../base/duration-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { HOUR_MS, MIB } from '../../base/units.ts';
import { filesText, lackingText } from '../../status/file-copies.ts';
import type { DiskStatus, NodeStatus } from '../../status/node-status.ts';
import { formatSize } from '../output.ts';
import { groupByMessage, type Verdict } from './cluster-health.ts';
import type { Findings } from './findings.ts';

/** The minimum period for a disk usage trend. Shorter ones are distorted by snapshots and log compaction. */
const MIN_TREND_MS = HOUR_MS;
const DISK_FULL_NOTICE_MS = 28 * 24 * HOUR_MS;
/** The free space needed for the log and whatever else is on that disk. */
const MIN_FREE_BYTES = 1e9;

/** Checks each node's free disk space, and estimates when it will run out. Pure. */
export function checkDisks(up: readonly NodeStatus[]): Findings {
  const withoutTrend = up
    .filter(({ disk }) => disk && disk.shrunk.inMs < MIN_TREND_MS)
    .map(({ node }) => node);
  return {
    toDo: groupByMessage(up, (status) => (status.disk ? lowDiskSpace(status.disk, status) : [])),
    unknown:
      withoutTrend.length === 0
        ? []
        : [`when the disks of ${joinWithAnd(withoutTrend)} will be full (needs an hour of data)`],
  };
}

/**
 * Warns if the disk is filling fast or has too little space. Its free space has fallen by `shrunk.bytes` in
 * the last `shrunk.inMs` milliseconds.
 */
function lowDiskSpace(
  { freeBytes, shrunk }: DiskStatus,
  { snapshot, diskFull, history }: NodeStatus,
): readonly string[] {
  // The node already warns about this.
  if (diskFull) return [];

  const remainingMs = fullInMs(freeBytes, shrunk);
  const free = `the disk has ${formatSize(freeBytes)} free`;
  if (remainingMs !== null && remainingMs < DISK_FULL_NOTICE_MS)
    return [
      `${free}, ${formatSize(shrunk.bytes)} less than ${durationText(shrunk.inMs)} ago. It will be full in about ${durationText(remainingMs)}. Free up space, or use a larger disk`,
    ];

  // Allow for a second copy of both: the previous snapshot is kept while a new one is written, and the old
  // history file while a snapshot is loaded.
  const needed = MIN_FREE_BYTES + 2 * (snapshot?.bytes ?? 0) + (history?.fileBytes ?? 0);
  return freeBytes < needed ? [`${free}, but needs ${formatSize(needed)}. Free up space`] : [];
}

/** Estimates the time until the disk is full; null if it is not filling, or if there is too little data. */
function fullInMs(freeBytes: number, { bytes, inMs }: DiskStatus['shrunk']): number | null {
  return bytes <= 0 || inMs < MIN_TREND_MS ? null : (freeBytes / bytes) * inMs;
}

/** The fraction by which uploaded files may exceed their limit until older ones are deleted. */
const OVERSHOOT = 1 / 8;

/**
 * Checks that all nodes have all uploaded files, and reports their size and the remaining allowance. Pure.
 */
export function checkFiles(up: readonly NodeStatus[], { copies, spare, healthy }: Verdict): Findings {
  const fileStatuses = up.map(({ files }) => files);
  const [first] = fileStatuses;
  if (first === undefined || fileStatuses.every(({ count }) => count === 0)) return { toDo: [], unknown: [] };

  const fullest = fileStatuses.reduce((one, other) => (other.count > one.count ? other : one), first);
  // `mostBytes` is the limit for all uploaded files.
  const remainingBytes = (fullest.mostBytes ?? fullest.bytes) - fullest.bytes;
  const effect = up.some(({ whenFull }) => whenFull === 'refuse') ? 'are refused' : 'replace the oldest';
  const allowanceText =
    remainingBytes <= 0
      ? `The limit is reached, so new files ${effect}`
      : `The limit allows ${formatSize(remainingBytes)} more`;

  const caution = spare === 0 ? 'Do not stop another node' : 'Do not replace another disk or machine';
  const toDo: string[] = [];
  if (copies.lacking.length > 0)
    toDo.push(
      `${caution} yet: ${lackingText(copies)}. Missing files are copied from the other nodes. If the number does not fall, check the log and start any nodes that are down`,
    );

  return {
    toDo,
    // The fix is to change a limit, which only a healthy cluster can do.
    toSetUp: healthy ? groupByMessage(up, diskTooSmall) : [],
    unknown: [],
    known: [`Each node stores ${filesText(fullest.count)} (${formatSize(fullest.bytes)}). ${allowanceText}`],
  };
}

/** Warns if the disk will be full before the limit for files is reached. */
function diskTooSmall({ files: fileStatus, disk, whenFull }: NodeStatus): readonly string[] {
  if (fileStatus.mostBytes === undefined || !disk) return [];
  // `mostBytes` is the limit for all uploaded files, and `bytes` their present size.
  const remainingBytes = fileStatus.mostBytes * (1 + OVERSHOOT) - fileStatus.bytes;
  if (disk.freeBytes >= remainingBytes) return [];

  // Files can use what they have now and the free space, less the log's share. The largest limit that fits
  // leaves room for the overshoot within that, and is rounded down to a multiple of 100 MB.
  const fitsMB =
    100 * Math.floor((fileStatus.bytes + disk.freeBytes - MIN_FREE_BYTES) / (1 + OVERSHOOT) / MIB / 100);
  const effect = whenFull === 'refuse' ? 'refuse all new files' : 'delete the oldest files';
  const fix =
    fitsMB * MIB > fileStatus.bytes
      ? `, or lower the limit: ${conclaveCommand('limits', [`filesMB=${fitsMB}`])}`
      : ` or free up space. A limit that fits this disk would ${effect}`;
  return [
    `the disk has ${formatSize(disk.freeBytes)} free, but the file limit allows ${formatSize(remainingBytes)} more. Use a larger disk${fix}`,
  ];
}
