/*
 * Assesses how well uploaded files are replicated, for `conclave status` and the cluster page. The log only
 * lists the files. Their content is copied between nodes separately, so a node may lack some. Each node
 * reports how many files it knows of (`count`) and how many are `missing` from its disk. Of those, `overdue`
 * ones are older than a minute, and `lost` ones are on no other node either.
 */

import type { FilesStatus } from './cluster-events.ts';

/** A node that is up and has its data folder. */
interface RunningNode {
  readonly node: string;
  readonly appliedIndex: number;
  /** Null if the node does not report it. */
  readonly files: FilesStatus | null;
}

/** How well files are replicated, according to all nodes. */
export interface Copies {
  /** How many nodes can certainly fail without losing a file. Null if there are no known files. */
  readonly spare: number | null;
  /** Nodes that lack files, and how many. The count is 0 for a node that is still catching up. */
  readonly lacking: readonly { readonly node: string; readonly files: number }[];
  /** Files that no node has. */
  readonly lost: number;
}

/**
 * Assesses how well files are replicated, by counting the nodes that have every file. Nothing more is
 * certain, because a node reports how many files it lacks, not which.
 *
 * Files that no node has are ignored. So are those of the last minute, which a majority had when they were
 * sent and which are still being copied. But once a node lacks older files, recent ones count too, because it
 * may have been in that majority and lost its disk since. This function is pure.
 */
export function assessCopies(nodes: readonly RunningNode[]): Copies {
  const reports = nodes.flatMap(({ node, appliedIndex, files }) =>
    files === null ? [] : [{ node, appliedIndex, ...files }],
  );
  const [first] = reports;
  if (first === undefined || reports.every(({ count }) => count === 0))
    return { spare: null, lacking: [], lost: 0 };
  const newest = reports.reduce((one, other) => (other.appliedIndex > one.appliedIndex ? other : one), first);
  // Counts the files that a lagging node has no record of yet, without those of the last minute.
  const countUnknownFiles = ({ count }: FilesStatus): number =>
    Math.max(0, newest.count - (newest.recent ?? 0) - count);
  // A file that one node has is not lost, even if the others do not know of that copy yet.
  const lost = Math.min(
    Math.max(...reports.map((files) => files.lost ?? 0)),
    ...reports.filter(({ isCatchingUp }) => isCatchingUp !== true).map(({ missing }) => missing),
  );
  // How many files a node lacks that could still be copied to it.
  const countLacking = (files: FilesStatus, missing: number): number =>
    Math.max(0, missing - lost) + countUnknownFiles(files);
  // True if all nodes have caught up, and lack only files that are recent or lost.
  const isSettled = reports.every((files) => {
    const { missing, overdue = missing, lost: lostHere = 0 } = files;
    return files.isCatchingUp !== true && countLacking(files, Math.min(missing, overdue + lostHere)) === 0;
  });
  const lacking = isSettled
    ? []
    : reports
        .filter((files) => files.isCatchingUp === true || countLacking(files, files.missing) > 0)
        .map((files) => ({
          node: files.node,
          files: files.isCatchingUp === true ? 0 : countLacking(files, files.missing),
        }));
  // All nodes that have every file can fail, except one.
  return { spare: Math.max(0, reports.length - lacking.length - 1), lacking, lost };
}

/** Formats the nodes that lack files, as in `n1 still lacks 1,203 files, n2 still lacks 12 files`. */
export const lackingText = ({ lacking }: Copies): string =>
  lacking
    .map(
      ({ node, files }) =>
        `${node} ${files === 0 ? 'is still catching up' : `still lacks ${filesText(files)}`}`,
    )
    .join(', ');

/** The words by which a command recognizes `lastCopyWarning` in a reply. */
export const LAST_COPY = 'may hold the last copy';

/** Warns that a node which is being removed may have files that no reachable node has. */
export const lastCopyWarning = (node: string, files: number): string =>
  `${node} is unreachable, and ${LAST_COPY} of ${filesText(files)}. Keep its data folder. If you can still read it, copy the contents of its files/ folder into files/ in any node's data folder`;

/** Formats a number of files, as in `1,203 files`. */
export const filesText = (count: number): string =>
  count === 1 ? '1 file' : `${count.toLocaleString('en')} files`;
