/*
 * What a command checks before it adds or removes a node. The leader has the last word, but `join` must know
 * before it starts a node, and a leader of release 0.7.0 or earlier checks none of this.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { TOO_MANY_NODES, growsTooLarge } from '../../config/cluster-size.ts';
import { smallHeapWarning } from '../../node/settings/heap.ts';
import { lastCopyWarning } from '../../status/file-copies.ts';
import type { MemberStatus, NodeStatus } from '../../status/node-status.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { judgeCluster } from '../diagnose/cluster-health.ts';
import { CliError, printError } from '../output.ts';

/** @throws {CliError} if the new node would make the cluster too large. */
export function requireRoomFor(members: readonly MemberStatus[], id: string, replaces?: string): void {
  const isMember = (node: string): boolean => members.some((member) => member.id === node);
  if (isMember(id)) return;
  // An unknown node to replace has an error of its own.
  if (replaces !== undefined && !isMember(replaces)) return;

  if (growsTooLarge(members, [...members, { id, replaces: replaces ?? null }]))
    throw new CliError(TOO_MANY_NODES);
}

/**
 * Prints a warning if the chat may outgrow the heap of a new node. It never refuses the node, because the
 * chat's size is an estimate, and includes buffers outside the heap.
 */
export function checkHeapOf({ node, heap }: NodeStatus, cluster: ClusterAnswers): void {
  const [newest] = runningNodes(cluster).toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  if (heap === undefined || newest === undefined) return;

  const warning = smallHeapWarning(node, heap, newest.room.limitBytes);
  if (warning !== null) printError(`warning: ${warning}, and restart it.`);
}

/** The number of the chat's files that the node has. */
const storedFileCount = ({ files }: NodeStatus): number => (files?.count ?? 0) - (files?.missing ?? 0);

/**
 * Whether this node, as the leader, would remove a member without waiting for its files. Only the releases
 * that wait report `postponedRemovals`.
 */
const ignoresFiles = ({ postponedRemovals }: NodeStatus): boolean => postponedRemovals === undefined;

/**
 * Protects the uploaded files of the node that is `leaving`. Any voter may be the leader by then, and
 * one that runs a release before 0.7.1 removes a member without waiting until its files are copied.
 * @param change `replace` if a new voter takes the node's place. That voter has no files at first.
 * @throws {CliError} if an older node may remove a running node whose files are still needed.
 */
export function requireSafeRemoval(
  cluster: ClusterAnswers,
  leaving: string,
  change: 'remove' | 'replace',
): void {
  const voters = cluster.members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  const running = runningNodes(cluster).filter(({ node }) => voters.includes(node));
  const olderNodes = running.filter(ignoresFiles).map(({ node }) => node);
  const leavingHasFiles = running.some((status) => status.node === leaving && storedFileCount(status) > 0);
  // After a replacement, the new voter keeps the number the same.
  const remainingVoters = change === 'remove' ? voters.length - 1 : voters.length;
  if (olderNodes.length === 0 || !leavingHasFiles || remainingVoters === 0) return;

  // As the leader, an older node would remove it at once. That is safe only if a majority of the voters
  // that remain already has all files.
  const { lacking } = judgeCluster(cluster.answers).copies;
  const complete = running.filter(({ node }) => node !== leaving && !lacking.some((it) => it.node === node));
  const majorityHasFiles = 2 * complete.length > remainingVoters;
  if (majorityHasFiles) return;

  const firstStep = change === 'replace' ? 'add the new node without replacing one, ' : '';
  throw new CliError(
    `nothing was done, because the release on ${joinWithAnd(olderNodes)} would remove ${leaving} before its files are copied. Update all nodes first. Or ${firstStep}wait until conclave status shows that no node lacks files, and then run: npx --no conclave members remove ${leaving}`,
  );
}

/** Warns if a node that is down may have files that every running member lacks; otherwise null. */
export function warningAboutLastCopy(cluster: ClusterAnswers, leaving: string): string | null {
  const running = runningNodes(cluster);
  // A member gets its folder ID when it first connects. Until then, it can have no files.
  const hasNeverConnected = cluster.members.some(({ id, folderId }) => id === leaving && folderId === '');
  if (hasNeverConnected || running.some(({ node }) => node === leaving)) return null;

  // Nodes report how many files they lack, not which. No more than the smallest number can be missing on all.
  const missing = running.flatMap(({ files }) =>
    files === undefined || files.isCatchingUp === true || files.count === 0 ? [] : [files.missing],
  );
  const missingOnAll = missing.length === 0 ? 0 : Math.min(...missing);
  return missingOnAll === 0 ? null : lastCopyWarning(leaving, missingOnAll);
}
