/*
 * Follows a membership change to its end, and prints its progress. Copying files may take hours, so there is
 * no limit on the total time. A command gives up when one stage has stopped advancing.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { formatSize } from '../../base/size-text.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { LAST_COPY, filesText } from '../../status/file-copies.ts';
import { findLeader } from '../../status/verdict.ts';
import { foreignNodeError, isForeign, runningNodes, withinCluster } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import {
  TWO_VOTERS_ADVICE,
  groupByMessage,
  judgeCluster,
  uploadSpaceWarnings,
  votersAmong,
} from '../diagnose/cluster-health.ts';
import { printLines } from '../output.ts';
import { warningAboutLastCopy } from './membership-checks.ts';

/** What a change is waiting for. */
export interface Stage {
  /**
   * An admission passes through these in order: the new `node` responds, there is a `leader`, and the node
   * copies the `chat`. Before an old node leaves, the leader runs a `check` of who has which uploaded files,
   * the missing `files` are copied, the nodes `verify` their copies, and the `removal` is committed. An
   * unreachable old node stays while it may have a `last-copy`.
   */
  readonly kind: 'node' | 'leader' | 'chat' | 'check' | 'files' | 'verify' | 'last-copy' | 'removal';
  /** The progress line. */
  readonly text: string;
  /** The explanation if the stage gets stuck. By default, the progress line. */
  readonly cause?: string;
  /** The work that is left, if it can be measured. */
  readonly left?: number;
}

/** Longer than a node pauses between two attempts to fetch a file. */
const STALL_MS = 75_000;
/** A snapshot of the chat arrives without visible progress. */
const CHAT_STALL_MS = 600_000;
/** The shortest interval between two lines about one stage. */
const PRINT_EVERY_MS = 5_000;
const POLL_EVERY_MS = 500;

/** Prints the stages of a change, and notices when it is stuck. */
export class Progress {
  /** The least work that was left in each stage so far. Returning to an earlier stage is no progress. */
  readonly #least = new Map<Stage['kind'], number>();
  /** The time spent in each stage since the last progress. */
  readonly #stalledMs = new Map<Stage['kind'], number>();
  /** When `report` was last called. */
  #reportedAtMs = 0;
  /** The stage of the last printed line, and when that was printed. */
  #printed: { readonly stage: Stage; readonly atMs: number } | null = null;

  /** @returns why the change is stuck; null if it is not. */
  report(stage: Stage, nowMs: number = performance.now()): string | null {
    this.#print(stage, nowMs);

    const { kind, text, cause = text } = stage;
    const limitMs = kind === 'chat' ? CHAT_STALL_MS : STALL_MS;
    const stalledMs = this.#countStall(stage, nowMs);
    return stalledMs > limitMs ? `no progress for ${limitMs / 1_000} s: ${cause}` : null;
  }

  #print(stage: Stage, nowMs: number): void {
    const { kind, text } = stage;
    const last = this.#printed;
    const isNewStage = last?.stage.kind !== kind;
    if (isNewStage || (last.stage.text !== text && nowMs - last.atMs >= PRINT_EVERY_MS)) {
      printLines(`${text}…`);
      this.#printed = { stage, atMs: nowMs };
    }
  }

  /** Returns the time spent in this stage since the last progress. */
  #countStall({ kind, left = 0 }: Stage, nowMs: number): number {
    // Progress means that less work is left than ever before in this stage. So the first visit to a stage
    // is progress too, even if its work cannot be measured.
    if (left < (this.#least.get(kind) ?? Infinity)) {
      this.#least.set(kind, left);
      this.#stalledMs.clear();
      this.#reportedAtMs = nowMs;
    }

    // A node that restarts verifies its files from the beginning, so progress counts from there.
    if (kind === 'verify') this.#least.set(kind, left);

    // The time since the previous report counts against the current stage.
    const stalledMs = (this.#stalledMs.get(kind) ?? 0) + nowMs - this.#reportedAtMs;
    this.#stalledMs.set(kind, stalledMs);
    this.#reportedAtMs = nowMs;
    return stalledMs;
  }
}

/** A node that is being added, possibly in place of another. */
export interface Admission {
  readonly clusterId: string | null;
  readonly id: string;
  readonly replacedId: string | undefined;
}

type Outcome =
  | { readonly kind: 'done'; readonly cluster: ClusterAnswers }
  | { readonly kind: 'stuck'; readonly why: string };

/**
 * Prints each stage until the node votes and the replaced node is gone.
 * @throws {CliError} if the node turns out to belong to another cluster.
 */
export async function untilAdmitted(
  admission: Admission,
  query: () => Promise<ClusterAnswers>,
): Promise<Outcome> {
  const { clusterId, id } = admission;
  const progress = new Progress();
  for (;;) {
    const answers = await query();
    if (runningNodes(answers).some((status) => status.node === id && isForeign(status, clusterId)))
      throw foreignNodeError(id);

    const cluster = withinCluster(answers, clusterId);
    const stage = admissionStage(admission, cluster);
    if (stage === null) return { kind: 'done', cluster };

    const why = progress.report(stage);
    if (why !== null) return { kind: 'stuck', why: withAlarms(why, cluster) };
    await sleep(POLL_EVERY_MS);
  }
}

/** Appends the nodes' own warnings, which may name a cause that the stage lacks, such as a full disk. */
export function withAlarms(why: string, cluster: ClusterAnswers): string {
  const alarms = groupByMessage(runningNodes(cluster), (status) => [
    ...status.alarms,
    ...uploadSpaceWarnings(status),
  ]);
  return [why, ...alarms.map((alarm) => alarm.replace(/\.$/, ''))].join('. ');
}

/** Describes what the admission is waiting for. Returns null once it is complete. */
function admissionStage({ id, replacedId }: Admission, cluster: ClusterAnswers): Stage | null {
  const { answers, members } = cluster;
  const ownAnswer = answers.find(({ node }) => node === id);
  if (ownAnswer?.kind === 'down') return { kind: 'node', text: `Waiting for ${id} (${ownAnswer.why})` };
  if (ownAnswer === undefined || !members.some((member) => member.id === id))
    return { kind: 'node', text: `Waiting for ${id} (not a member)` };

  const { standing, waitingFor } = ownAnswer.status;
  if (waitingFor !== null) return { kind: 'chat', text: `${id} is waiting for ${waitingFor}` };

  const leader = findLeader(runningNodes(cluster));
  if (leader === null) return waitingForLeader(cluster);

  // Both the cluster and the node itself must list it as a voter.
  const isVoter = [members, ownAnswer.status.members].every((memberList) =>
    memberList.some((member) => member.id === id && member.role === 'voter'),
  );
  if (standing !== 'voting' || !isVoter) return { kind: 'chat', text: `${id} is copying the chat` };

  if (replacedId === undefined) return null;
  const isRemoved = leader.membershipCommitted && !leader.members.some((member) => member.id === replacedId);
  return isRemoved ? null : removalStage(replacedId, cluster);
}

/** Describes what the removal of a member is waiting for. */
export function removalStage(id: string, cluster: ClusterAnswers): Stage {
  const leader = findLeader(runningNodes(cluster));
  if (leader === null) return waitingForLeader(cluster);

  // The leader lists a removal as postponed while it waits for files. Its counts are null until it has them.
  const removal = leader.postponedRemovals.find(({ node }) => node === id);
  if (removal === undefined) {
    const cause = `${id} is still a member (${judgeCluster(cluster.answers).line})`;
    return { kind: 'removal', text: `Removing ${id}`, cause };
  }

  const { why, files, missingBytes, unverifiedBytes, lastCopies } = removal;
  if (files !== null && missingBytes !== null) {
    const text = `Copying files before ${id} is removed: ${filesText(files)} left (${formatSize(missingBytes)})`;
    return { kind: 'files', text, cause: why, left: missingBytes };
  }
  if (unverifiedBytes !== undefined) {
    const text = `Verifying files before ${id} is removed: ${formatSize(unverifiedBytes)} left`;
    return { kind: 'verify', text, cause: why, left: unverifiedBytes };
  }
  if (lastCopies !== undefined) return { kind: 'last-copy', text: why };
  return { kind: 'check', text: `Checking the files before ${id} is removed`, cause: why };
}

const waitingForLeader = ({ answers }: ClusterAnswers): Stage => ({
  kind: 'leader',
  text: 'Waiting for a leader',
  cause: judgeCluster(answers).line,
});

/** The advice for a stuck replacement. The successor may already vote, so a majority may need both nodes. */
export const keepBothRunning = (old: string, id: string): string =>
  `Keep ${old} and ${id} running. To cancel the replacement, run "${conclaveCommand('members remove', [id])}" before you stop ${id}.`;

/** Returns a warning about the last copy of a file, unless the leader's reply has given one already. */
export function lastCopyLines(cluster: ClusterAnswers, old: string, reply: string): readonly string[] {
  const warning = reply.includes(LAST_COPY) ? null : warningAboutLastCopy(cluster, old);
  return warning === null ? [] : [`Warning: ${warning}`];
}

/** The last lines of a completed admission. `reply` is the leader's answer to the request. */
export function admissionSummary(
  { id, replacedId }: Admission,
  cluster: ClusterAnswers,
  reply: string,
): readonly string[] {
  const { line, copies } = judgeCluster(cluster.answers);
  const removed = replacedId === undefined ? '' : `, and ${replacedId} has been removed`;
  const lastCopy = replacedId === undefined ? [] : lastCopyLines(cluster, replacedId, reply);

  // The node may lack files although the removal was safe, because a majority has them without it.
  // Files that no node has (`lost`) can never be copied, so they do not count.
  const missing = runningNodes(cluster).find(({ node }) => node === id)?.files.missing ?? 0;
  const lacking = missing - copies.lost;
  const stillCopying = `${id} still lacks ${filesText(lacking)}. Do not replace a disk until conclave status shows that they are copied.`;

  const hasTwoVoters = votersAmong(cluster.answers).size === 2;
  return [
    `${id} is a voter${removed}: ${line}`,
    ...(hasTwoVoters ? [`${TWO_VOTERS_ADVICE}.`] : []),
    ...(lacking > 0 ? [stillCopying] : []),
    ...lastCopy,
  ];
}
