/*
 * The rules by which `conclave status` and the cluster page judge a cluster's health: which node leads, which
 * nodes follow it, and how many more may fail. All functions are pure. The page bundles this file, so it must
 * not import from Node.js.
 */

import { joinWithAnd } from '../base/join-with-and.ts';
import type { FilesStatus, RaftRole } from './cluster-events.ts';

/** What a running node reports about its role, in `/status` or in a sample of `/events`. */
export interface RoleReport {
  readonly node: string;
  readonly role: RaftRole | 'starting';
  /** The state of the node's data. A `recovering` node may have lost some, and does not vote. */
  readonly standing: 'voting' | 'recovering' | 'starting';
  readonly term: number;
  readonly leader: string | null;
  /** A node whose disk hangs still names its leader, but counts as down. */
  readonly diskStalled?: boolean;
}

/** Returns the size of a majority of this many voters. */
export const quorumOf = (voterCount: number): number => Math.floor(voterCount / 2) + 1;

/**
 * Returns the leader with the highest term. Any other node that claims to lead has not seen that term yet.
 */
export function findLeader<Report extends RoleReport>(reports: readonly Report[]): Report | null {
  return reports.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0] ?? null;
}

/**
 * Returns the voters that recognize this leader in its term, including the leader itself. A recovering node
 * does not count, although it replicates.
 */
export function followersOf<Report extends RoleReport>(
  leader: RoleReport | null,
  voters: readonly Report[],
): readonly Report[] {
  if (leader === null) return [];
  return voters.filter(
    ({ standing, diskStalled, term, leader: followed }) =>
      standing !== 'recovering' && diskStalled !== true && term === leader.term && followed === leader.node,
  );
}

/**
 * Returns the summary of a cluster that lacks a majority because disks hang, and otherwise null.
 * @param voters the reports of the voters that respond.
 */
export function stalledMajorityText(voters: readonly RoleReport[], voterCount: number): string | null {
  const stalled = voters.filter(({ diskStalled }) => diskStalled === true).map(({ node }) => node);
  const storingCount = voters.length - stalled.length;
  if (stalled.length === 0 || storingCount >= quorumOf(voterCount)) return null;

  const cause =
    stalled.length === 1 ? `the disk of ${stalled[0]} hangs` : `the disks of ${joinWithAnd(stalled)} hang`;
  if (storingCount === 0) return `no node can store messages: ${cause}`;
  return `only ${storingCount} of ${voterCount} nodes can store messages, need ${quorumOf(voterCount)}: ${cause}`;
}

/** Returns how many followers a leader has beyond a majority. Negative if it has no majority. */
export const countSpareVotes = (followerCount: number, voterCount: number): number =>
  followerCount - quorumOf(voterCount);

/**
 * Returns how many more nodes can fail without stopping the chat or losing the last copy of an uploaded file.
 * @param copies its `spare` is null if there are no files.
 */
export const countSpareNodes = (spareVotes: number, copies: { readonly spare: number | null }): number =>
  Math.min(spareVotes, copies.spare ?? spareVotes);

/** A report that also says how far the node has got. */
export interface ProgressReport extends RoleReport {
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly files: FilesStatus;
  /** Only `/status` has this. */
  readonly diskFull?: boolean;
}

/** Nodes report at different moments, so under load even a healthy one seems some entries behind. */
const MAX_LAG_ENTRIES = 100;

/**
 * Whether the chat would go on at once if any one node were killed. A node that is still catching up does not
 * count, because it cannot acknowledge new entries yet.
 * @param voters the reports of the voters that respond.
 */
export function survivesKill(voters: readonly ProgressReport[], voterCount: number): boolean {
  const leader = findLeader(voters);
  if (leader === null) return false;

  const ready = followersOf(leader, voters).filter(
    ({ appliedIndex, files, diskFull }) =>
      leader.commitIndex - appliedIndex <= MAX_LAG_ENTRIES &&
      files.isCatchingUp !== true &&
      diskFull !== true,
  );
  return countSpareVotes(ready.length, voterCount) > 0;
}
