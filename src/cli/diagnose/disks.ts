/* The checks of `conclave doctor` on free space and uploaded files. */

import { formatSize } from '../../base/size-text.ts';
import { durationText } from '../../base/duration-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { HOUR_MS, MIB } from '../../base/units.ts';
import { filesText, lackingText } from '../../status/file-copies.ts';
import type { DiskStatus, NodeStatus } from '../../status/node-status.ts';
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

/** The disk's free space has fallen by `shrunk.bytes` in the last `shrunk.inMs`. */
function lowDiskSpace(
  { freeBytes, shrunk }: DiskStatus,
  { snapshot, diskFull, history }: NodeStatus,
): readonly string[] {
  // The node already warns about this.
  if (diskFull) return [];

  const isFilling = shrunk.bytes > 0 && shrunk.inMs >= MIN_TREND_MS;
  const remainingMs = (freeBytes / shrunk.bytes) * shrunk.inMs;
  const free = `the disk has ${formatSize(freeBytes)} free`;
  if (isFilling && remainingMs < DISK_FULL_NOTICE_MS)
    return [
      `${free}, ${formatSize(shrunk.bytes)} less than ${durationText(shrunk.inMs)} ago. It will be full in about ${durationText(remainingMs)}. Free up space, or use a larger disk`,
    ];

  // Allow for a second copy of both: the previous snapshot is kept while a new one is written, and the old
  // history file while a snapshot is loaded.
  const needed = MIN_FREE_BYTES + 2 * (snapshot?.bytes ?? 0) + (history?.fileBytes ?? 0);
  return freeBytes < needed ? [`${free}, but needs ${formatSize(needed)}. Free up space`] : [];
}

/** The fraction by which uploaded files may exceed their limit until older ones are deleted. */
const OVERSHOOT = 1 / 8;

/** Checks that every node has every uploaded file, and reports how much more their limit allows. Pure. */
export function checkFiles(up: readonly NodeStatus[], { copies, spare, healthy }: Verdict): Findings {
  const [fullest] = up.map(({ files }) => files).toSorted((a, b) => b.count - a.count);
  if (fullest === undefined || fullest.count === 0) return { toDo: [], unknown: [] };

  // `mostBytes` is the limit for all uploaded files. A starting node omits it.
  const remainingBytes = fullest.mostBytes === undefined ? 0 : fullest.mostBytes - fullest.bytes;
  const effect = up.some(({ whenFull }) => whenFull === 'refuse') ? 'are refused' : 'replace the oldest';
  const allowanceText =
    remainingBytes <= 0
      ? `The limit is reached, so new files ${effect}`
      : `The limit allows ${formatSize(remainingBytes)} more`;

  // `spare` is how many more nodes can fail without stopping the chat or losing a file.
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
function diskTooSmall({ files, disk, whenFull }: NodeStatus): readonly string[] {
  const { mostBytes: limitBytes, bytes: usedBytes } = files;
  if (limitBytes === undefined || !disk) return [];

  const remainingBytes = limitBytes * (1 + OVERSHOOT) - usedBytes;
  if (disk.freeBytes >= remainingBytes) return [];

  // The largest limit that fits this disk, rounded down to a multiple of 100 MB.
  const spaceForFiles = usedBytes + disk.freeBytes - MIN_FREE_BYTES;
  const fitsMB = 100 * Math.floor(spaceForFiles / (1 + OVERSHOOT) / MIB / 100);

  const effect = whenFull === 'refuse' ? 'refuse all new files' : 'delete the oldest files';
  const fix =
    fitsMB * MIB > usedBytes
      ? `, or lower the limit: ${conclaveCommand('limits', [`filesMB=${fitsMB}`])}`
      : ` or free up space. A limit that fits this disk would ${effect}`;
  return [
    `the disk has ${formatSize(disk.freeBytes)} free, but the file limit allows ${formatSize(remainingBytes)} more. Use a larger disk${fix}`,
  ];
}
