/*
 * Judges a cluster's health from the status of its nodes, and words the summary and the warnings. Throughout,
 * `up` is the status of each node that responded. How many more nodes can be lost ("spare") depends on two
 * things: the votes that a majority needs, and the copies of uploaded files, which nodes replicate outside
 * the log.
 */

import { formatSize } from '../../base/size-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import {
  assessCopies,
  filesText,
  lackingText,
  lastCopyWaitText,
  type Copies,
} from '../../status/file-copies.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import {
  countSpareNodes,
  countSpareVotes,
  findLeader,
  followersOf,
  quorumOf,
  stalledMajorityText,
} from '../../status/verdict.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';
import { withTooOldAsDown } from '../api/too-old.ts';
import { differentClusters, splitClusterAdvice } from './split-clusters.ts';
import { compareSecrets, restartHints, secretHints } from './status-hints.ts';
import { reportSwitch, type PendingSwitch } from './switch-report.ts';
import { OF_ANOTHER_CLUSTER } from '../../base/released-phrases.ts';

/** The health of the cluster, computed from the status of all nodes. */
export interface Verdict {
  /** Whether a majority follows a leader, and the cluster accepts writes. */
  readonly healthy: boolean;
  /** The summary, such as `leader n2, term 7, can lose 1 more node`. */
  readonly line: string;
  /** How many more nodes can fail without stopping the chat or losing a file. */
  readonly spare: number;
  /** How well the uploaded files are replicated. */
  readonly copies: Copies;
  readonly leader: string | null;
  readonly term: number | null;
  /** How many voters follow the leader, including the leader. */
  readonly followers: number;
  /** Present while a node supports newer rules than those in use. */
  readonly rulesSwitch?: PendingSwitch;
  /** Information for the operator, one line each. */
  readonly hints: readonly string[];
  /** Problems for the operator to look at, one sentence each. */
  readonly warnings: readonly string[];
}

/** A majority of two is both, so two voters stop more often than one. */
export const TWO_VOTERS_ADVICE =
  'With two voting nodes, the chat stops if either one does. Add a third, on a new machine: npx --no conclave join HOST';

/** Computes the cluster's health from the nodes' status. Pure. */
export function judgeCluster(all: readonly NodeAnswer[]): Verdict {
  const answers = withTooOldAsDown(all);
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const leader = findLeader(up);
  const voters = votersAmong(answers);
  const votersUp = up.filter(({ node }) => voters.has(node));
  const followers = followersOf(leader, votersUp);

  // The cluster works if a majority both follows the leader and can store new entries.
  const writable = followers.filter(({ diskFull, folderGone }) => !diskFull && !folderGone);
  const splitAdvice = splitClusterAdvice(up);
  const spareVotes = countSpareVotes(writable.length, voters.size);
  const healthy = splitAdvice === null && leader !== null && spareVotes >= 0;
  // Nodes of another cluster would seem to lack files, and the advice to keep them running would be wrong.
  const copies = copiesAmong(splitAdvice === null ? answers : []);

  const summaryLine = (): string => {
    // A split, a rejected key or an old release explains a failure better than the count of votes does.
    if (splitAdvice !== null) return splitAdvice;
    const unreadable = rejectedKeyLine(answers) ?? tooOldLine(answers);
    if (!healthy && unreadable !== null) return unreadable;

    const stalled = stalledMajorityText(votersUp, voters.size);
    if (stalled !== null) return stalled;

    if (leader === null) return lineWithoutLeader(voters, up);
    const unwritable = unwritableReason(voters.size, leader, followers);
    return unwritable ?? `leader ${leader.node}, term ${leader.term}, ${toleranceText(spareVotes, copies)}`;
  };

  // If missing copies limit the spare nodes, the summary line already names them.
  const needsCopiesHint = copies.lacking.length > 0 && !isLimitedByFileCopies(spareVotes, copies);
  const rulesSwitch = reportSwitch(answers);

  return {
    healthy,
    line: summaryLine(),
    spare: healthy ? countSpareNodes(spareVotes, copies) : 0,
    copies,
    leader: leader?.node ?? null,
    term: leader?.term ?? null,
    followers: followers.length,
    ...(rulesSwitch.pending !== null && { rulesSwitch: rulesSwitch.pending }),
    hints: [
      ...secretHints(answers),
      ...rulesSwitch.hints,
      ...compareSecrets(up).hints,
      ...restartHints(up),
      ...clusterTimeHint(up),
      ...(needsCopiesHint ? [partialCopiesHint(copies)] : []),
      ...removalHints(leader),
    ],
    warnings: [
      ...collectWarnings(up),
      ...lostFileWarnings(copies),
      ...lastCopyWarnings(leader, voters, spareVotes),
      ...rulesSwitch.warnings,
    ],
  };
}

/**
 * Returns a summary of the nodes that failed authentication, or null if none did. They were not queried, and
 * may be healthy.
 */
function rejectedKeyLine(answers: readonly NodeAnswer[]): string | null {
  const nodes = answers.flatMap((answer) =>
    answer.kind === 'down' && answer.isUnproved === true ? [answer.node] : [],
  );
  if (nodes.length === 0) return null;
  return `${joinWithAnd(nodes)} rejected this command's key`;
}

/** Returns a summary of the nodes that are too old, or null if none is. They may form a working cluster. */
function tooOldLine(answers: readonly NodeAnswer[]): string | null {
  const nodes = answers.filter((it) => it.kind === 'down' && it.isTooOld === true).map(({ node }) => node);
  if (nodes.length === 0) return null;
  return `${joinWithAnd(nodes)} ${nodes.length === 1 ? 'is' : 'are'} too old for this release`;
}

/** Returns a hint with the cluster time, if the nodes' clocks disagree. */
function clusterTimeHint(up: readonly NodeStatus[]): readonly string[] {
  const reporter = up.find(({ wrongClocks }) => wrongClocks.length > 0);
  return reporter === undefined ? [] : [`the cluster's time, used for messages, is ${reporter.time}`];
}

/** Returns the voters according to the log, or all queried nodes while the members are unknown. */
export function votersAmong(answers: readonly NodeAnswer[]): ReadonlySet<string> {
  const voters = membersOf(answers).filter(({ role }) => role === 'voter');
  return new Set(voters.length > 0 ? voters.map(({ id }) => id) : answers.map(({ node }) => node));
}

/**
 * Checks the copies of uploaded files on all running members, including learners. A node that has lost its
 * folder has no files, and one whose disk hangs serves none.
 */
function copiesAmong(answers: readonly NodeAnswer[]): Copies {
  const members = new Set(membersOf(answers).map(({ id }) => id));
  return assessCopies(
    answers.flatMap((answer) => {
      if (answer.kind === 'down' || answer.status.folderGone || answer.status.diskStalled === true) return [];
      const { node, appliedIndex, files } = answer.status;
      return members.size === 0 || members.has(node) ? [{ node, appliedIndex, files }] : [];
    }),
  );
}

/**
 * Formats how many more nodes can be lost. File copies count as well as votes, so that an operator does not
 * remove a file's last copy.
 */
function toleranceText(spareVotes: number, copies: Copies): string {
  const loss = lossText(countSpareNodes(spareVotes, copies));
  return isLimitedByFileCopies(spareVotes, copies) ? `${loss}: ${lackingText(copies)}` : loss;
}

const lossText = (spare: number): string =>
  spare <= 0 ? 'cannot lose another node' : `can lose ${spare} more ${spare === 1 ? 'node' : 'nodes'}`;

/**
 * Whether missing file copies limit how many nodes can be lost, in which case the summary line mentions them.
 */
function isLimitedByFileCopies(spareVotes: number, { spare: spareCopies, lacking }: Copies): boolean {
  if (lacking.length === 0 || spareCopies === null) return false;

  const neitherAllowsLoss = spareCopies === 0 && spareVotes === 0;
  return spareCopies < spareVotes || neitherAllowsLoss;
}

const partialCopiesHint = (copies: Copies): string =>
  `${lackingText(copies)}. Do not replace another disk or machine until the files are copied`;

const lostFileWarnings = ({ lost }: Copies): readonly string[] =>
  lost === 0
    ? []
    : [
        `no node has ${filesText(lost)} attached to messages. If you have a backup, copy the contents of its .files folder into files/ in any node's data folder`,
      ];

/** Says what each removal waits for, unless `lastCopyWarnings` does. */
function removalHints(leader: NodeStatus | null): readonly string[] {
  return (leader?.postponedRemovals ?? []).flatMap(({ why, unverifiedBytes, lastCopies }) => {
    if (lastCopies !== undefined) return [];
    return unverifiedBytes === undefined ? why : `${why}: ${formatSize(unverifiedBytes)} left`;
  });
}

/** Warns about each replaced node that stays a member until it returns, or until an operator removes it. */
function lastCopyWarnings(
  leader: NodeStatus | null,
  voters: ReadonlySet<string>,
  spareVotes: number,
): readonly string[] {
  return (leader?.postponedRemovals ?? []).flatMap(({ node, lastCopies }) => {
    if (lastCopies === undefined) return [];

    const wait = lastCopyWaitText(node, lastCopies);
    if (!voters.has(node)) return wait;
    return `${wait}. Until then it counts as a voter, so the chat needs ${quorumOf(voters.size)} of ${voters.size} nodes, and ${lossText(spareVotes)}`;
  });
}

/** Returns why the cluster accepts no writes although it has a leader; null if it does accept them. */
function unwritableReason(
  voterCount: number,
  { node, term }: NodeStatus,
  followers: readonly NodeStatus[],
): string | null {
  const quorum = quorumOf(voterCount);
  if (followers.length < quorum)
    return `leader ${node}, term ${term}, has no majority: ${followers.length} of ${voterCount} follow it, need ${quorum}`;

  // A majority follows, but those whose folder is gone or whose disk is full cannot store new entries.
  const gone = followers.filter(({ folderGone }) => folderGone).map((status) => status.node);
  const full = followers
    .filter(({ diskFull, folderGone }) => diskFull && !folderGone)
    .map((status) => status.node);
  const spare = countSpareVotes(followers.length - full.length - gone.length, voterCount);
  if (spare >= 0) return null;

  if (gone.length > 0)
    return `leader ${node}, term ${term}, but the data folder of ${joinWithAnd(gone)} is missing, so new messages can be lost`;
  return `leader ${node}, term ${term}, read-only: disk full on ${joinWithAnd(full)}`;
}

function lineWithoutLeader(voters: ReadonlySet<string>, running: readonly NodeStatus[]): string {
  const voterCount = voters.size;
  const quorum = quorumOf(voterCount);
  const up = running.filter((status) => voters.has(status.node));
  if (up.length < quorum) {
    const missing = [...voters].filter((voter) => !up.some(({ node }) => node === voter));
    return `no majority, ${up.length} of ${voterCount} nodes up, need ${quorum} (missing: ${missing.join(', ')})`;
  }

  const stuck = up.filter((status) => status.waitingFor !== null);
  // A node with an empty folder only waits for the others, so prefer another node's reason.
  const waiting = stuck.find(({ role }) => role !== 'starting') ?? stuck[0];
  const reason =
    waiting === undefined
      ? `election in progress, term ${Math.max(...up.map((status) => status.term))}`
      : `${waiting.node} is waiting for ${waiting.waitingFor ?? ''}`;
  return `no leader yet: ${up.length} of ${voterCount} up, ${reason}`;
}

function collectWarnings(up: readonly NodeStatus[]): readonly string[] {
  return [
    ...differentClusters(up),
    ...differentStates(up),
    ...compareSecrets(up).warnings,
    ...groupByMessage(up, recoveryWarnings),
    // `disagreement` describes how a node's configuration file differs from the cluster.
    ...groupByMessage(up, ({ disagreement }) => (disagreement === null ? [] : [disagreement])),
    ...groupByMessage(up, (status) => unreachablePeerWarnings(status, up)),
    // `alarms` are the warnings that a node raises itself.
    ...groupByMessage(up, ({ alarms }) =>
      splitClusterAdvice(up) === null ? alarms : alarms.filter(isNotAboutSplit),
    ),
    ...groupByMessage(up, uploadSpaceWarnings),
  ];
}

/**
 * Filters out the nodes' own warnings about a second cluster. Each side advises moving the other's data
 * away, and following both would leave no chat.
 */
const isNotAboutSplit = (alarm: string): boolean => !alarm.includes(OF_ANOTHER_CLUSTER);

/** Warns about a disk that is nearly or just full, but has not failed a write of the log. */
export const uploadSpaceWarnings = ({ disk, diskFull }: NodeStatus): readonly string[] =>
  !disk || diskFull || disk.freeBytes >= LOG_RESERVE_BYTES
    ? []
    : [
        `pictures and files are refused, because the disk has only ${formatSize(disk.freeBytes)} free and ${formatSize(LOG_RESERVE_BYTES)} are reserved for messages. Free up space`,
      ];

/**
 * Collects the nodes' messages, and prefixes each distinct one with the nodes that report it. Nodes with the
 * same configuration file report the same errors.
 */
export function groupByMessage(
  up: readonly NodeStatus[],
  sentencesOf: (status: NodeStatus) => readonly string[],
): readonly string[] {
  const nodesByMessage = new Map<string, string[]>();
  for (const status of up)
    for (const sentence of sentencesOf(status))
      nodesByMessage.set(sentence, [...(nodesByMessage.get(sentence) ?? []), status.node]);
  return [...nodesByMessage].map(([sentence, nodes]) => `${joinWithAnd(nodes)}: ${sentence}`);
}

/**
 * Returns why this node cannot reach peers that are up. Peers that are down already show as such in the
 * table.
 */
function unreachablePeerWarnings({ unreached }: NodeStatus, up: readonly NodeStatus[]): readonly string[] {
  return unreached.filter(({ node }) => up.some((other) => other.node === node)).map(({ why }) => why);
}

/**
 * Returns the warning for a node that doubts its own data (`doubt` is its explanation), or that is recovering
 * and may not vote.
 */
function recoveryWarnings({ standing, doubt }: NodeStatus): readonly string[] {
  if (doubt !== null) return [doubt];
  return standing === 'recovering' ? ['recovering, and not voting until the other nodes readmit it'] : [];
}

/**
 * Warns if replicas differ at the same applied index. One of them is wrong, but this check cannot determine
 * which.
 */
function differentStates(up: readonly NodeStatus[]): readonly string[] {
  const byIndex = new Map<number, NodeStatus[]>();
  // The hash is only sent to operators, and a node without a cluster has none to compare.
  for (const status of up.filter(({ stateHash, clusterId }) => stateHash !== '' && clusterId !== null))
    byIndex.set(status.appliedIndex, [...(byIndex.get(status.appliedIndex) ?? []), status]);
  return [...byIndex]
    .filter(([, statuses]) => new Set(statuses.map((status) => status.stateHash)).size > 1)
    .map(
      ([index, statuses]) =>
        `the states of ${joinWithAnd(statuses.map((status) => status.node))} differ at applied index ${index}`,
    );
}
