/*
 * Assesses how well uploaded files are replicated, for `conclave status` and the cluster page. The log only
 * lists the files. Their content is copied between nodes separately, so a node may lack some. Each node
 * reports how many files it knows of (`count`) and how many are `missing` from its disk. Of those, `overdue`
 * ones are older than a minute, and `lost` ones are on no other node either.
 */

import { countWithNoun } from '../base/count-with-noun.ts';
import { conclaveCommand } from '../base/shell-command.ts';
import type { FilesStatus } from './cluster-events.ts';

/** A node that is up and has its data folder. */
interface RunningNode {
  readonly node: string;
  readonly appliedIndex: number;
  readonly files: FilesStatus;
}

/** One node's counts of files. */
type Report = FilesStatus & Pick<RunningNode, 'node' | 'appliedIndex'>;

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
 * certain, because a node reports how many files it lacks, not which. Pure.
 *
 * Files that no node has are ignored. Files of the last minute are usually ignored too, because a majority
 * had them when they were sent, and the rest are still copying them. But they do count once any node lacks
 * older files. That node may have lost its disk, and may have been part of that majority.
 */
export function assessCopies(nodes: readonly RunningNode[]): Copies {
  const reports = nodes.map(({ node, appliedIndex, files }): Report => ({ node, appliedIndex, ...files }));
  if (reports.every(({ count }) => count === 0)) return { spare: null, lacking: [], lost: 0 };

  const lost = countLost(reports);
  const lacking = findLacking(reports, lost);

  // All nodes that have every file can fail, except one.
  const completeNodes = reports.length - lacking.length;
  return { spare: Math.max(0, completeNodes - 1), lacking, lost };
}

/** Counts the files that no node has. */
function countLost(reports: readonly Report[]): number {
  const reportedLost = Math.max(...reports.map(({ lost }) => lost ?? 0));

  // A node reports a file as lost when it knows of no copy, but it may not have heard of one yet. A file that
  // is really lost is missing on every node. So the smallest `missing` of the up-to-date nodes is an upper
  // bound.
  const upToDate = reports.filter(({ isCatchingUp }) => isCatchingUp !== true);
  return Math.min(reportedLost, ...upToDate.map(({ missing }) => missing));
}

/** Lists the nodes that lack files which could still be copied to them. `reports` must not be empty. */
function findLacking(reports: readonly Report[], lost: number): Copies['lacking'] {
  // A node lacks two kinds of files: those that it reports as missing, apart from lost ones, and those that
  // it has not heard of because it is behind in the log. The node that has applied the most knows the total,
  // of which `olderFiles` leaves out the `recent` ones of the last minute. For example, with 100 older files
  // and 1 lost, a node that knows of 90 and misses 5 lacks 4 + 10.
  const newest = reports.reduce((one, other) => (other.appliedIndex > one.appliedIndex ? other : one));
  const olderFiles = newest.count - (newest.recent ?? 0);
  const countLacking = ({ count }: Report, missing: number): number =>
    Math.max(0, missing - lost) + Math.max(0, olderFiles - count);

  // Nothing counts as lacking while all nodes have caught up, and miss only files that are recent or lost. A
  // node's own `overdue` leaves out the files that it considers lost, so the two add up to its old missing
  // files.
  const isSettled = reports.every((report) => {
    const { missing, overdue = missing, lost: lostHere = 0 } = report;
    const missingAndOld = Math.min(missing, overdue + lostHere);
    return report.isCatchingUp !== true && countLacking(report, missingAndOld) === 0;
  });
  if (isSettled) return [];

  // Otherwise recent files count too. A node that is catching up cannot tell how many it lacks.
  return reports.flatMap((report) => {
    if (report.isCatchingUp === true) return [{ node: report.node, files: 0 }];
    const files = countLacking(report, report.missing);
    return files > 0 ? [{ node: report.node, files }] : [];
  });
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

/** Explains why a replaced node is still a member, and how to end that. */
export const lastCopyWaitText = (node: string, files: number): string =>
  `${node} is unreachable, and ${LAST_COPY} of ${filesText(files)}, so its replacement waits. Start ${node}. If it is gone for good, accept the loss with "${conclaveCommand('members remove', [node])}"`;

/** Formats a number of files, as in `1,203 files`. */
export const filesText = (count: number): string => countWithNoun(count, 'file');
