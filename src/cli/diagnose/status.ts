import { EXIT, alignTable, coloursFor, printError, printLines, formatSize, type Colours } from '../output.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { filesText, assessCopies, lackingText, type Copies } from '../../status/cluster-events.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';
import { historyReport } from './history.ts';
import { countSpareNodes, countSpareVotes, findLeader, followersOf, quorumOf } from '../../status/verdict.ts';
import { LOG_RESERVE_BYTES } from '../../uploads/file-folder.ts';
import { joinWithAnd } from '../../base/in-words.ts';
import { compareSecrets, restartHints, secretHints, upgradeHints } from './status-hints.ts';

export { compareSecrets, restartHints, upgradeHints };

export interface StatusOptions extends ClusterOptions {
  readonly json?: boolean;
}

/**
 * `conclave status`: prints the status of every node.
 * @returns the exit code: 0 if there is a leader that a majority follows, else 1.
 */
export async function statusCommand(options: StatusOptions): Promise<number> {
  const faults: string[] = [];
  const { answers } = await queryCluster({ ...options, onFault: ({ message }) => faults.push(message) });
  const verdict = judgeCluster(answers);
  const text =
    options.json === true
      ? JSON.stringify({ verdict, nodes: answers }, null, 2)
      : renderStatus(answers, verdict, coloursFor(process.stdout));
  printLines(text);
  for (const fault of unreported(faults, answers)) printError(`warning: ${fault}`);
  return verdict.healthy ? EXIT.ok : EXIT.failed;
}

/** The errors in the local configuration that no node reports itself. */
export const unreported = (faults: readonly string[], answers: readonly NodeAnswer[]): readonly string[] =>
  faults.filter((fault) =>
    answers.every((it) => it.kind === 'down' || !it.status.alarms.some((alarm) => alarm.includes(fault))),
  );

const HEADINGS = [
  'NODE',
  'ROLE',
  'TERM',
  'LEADER',
  'COMMIT',
  'APPLIED',
  'LAST',
  'LAG',
  'CONN',
  'HASH',
  'PID',
  'NOTE',
];
/** The numeric columns, which are right-aligned. */
const NUMERIC_COLUMNS = new Set(['TERM', 'COMMIT', 'APPLIED', 'LAST', 'LAG', 'CONN', 'PID']);
const HASH_LENGTH = 8;

/** Renders the summary line, a table of all nodes, and then hints and warnings. Pure. */
export function renderStatus(answers: readonly NodeAnswer[], verdict: Verdict, paint: Colours): string {
  const commit = Math.max(
    0,
    ...answers.map((answer) => (answer.kind === 'up' ? answer.status.commitIndex : 0)),
  );
  const [head = '', ...body] = alignTable(
    HEADINGS,
    answers.map((answer) => nodeRow(answer, commit)),
    NUMERIC_COLUMNS,
  );
  const state = overallState(answers, verdict);
  return [
    paint(STYLES[state], `${state}: ${verdict.line}`),
    '',
    paint('bold', head),
    ...body.map((line, index) => paint(answers[index]?.kind === 'down' ? 'red' : 'dim', line)),
    '',
    ...verdict.hints,
    ...historyReport(answers).map((line) => paint('dim', line)),
    ...verdict.warnings.map((warning) => paint('yellow', `warning: ${warning}`)),
  ]
    .join('\n')
    .trimEnd();
}

const STYLES = { ok: 'green', degraded: 'yellow', down: 'red', unknown: 'red' } as const;

/** Returns the first word of the summary. `degraded` means that the cluster works, but tolerates fewer failures than its size allows, or has a member that stores nothing. */
function overallState(
  answers: readonly NodeAnswer[],
  { healthy, spare, followers, leader }: Verdict,
): keyof typeof STYLES {
  if (!healthy) return rejectedKeyLine(answers) === null ? 'down' : 'unknown';
  const voters = votersAmong(answers).size;
  const storing = answers.filter((it) => it.kind === 'up' && storesFor(leader, it.status));
  // Learners count too. After `recover` or `restore`, all nodes but one are learners.
  const lacksCopy = membersOf(answers).some(({ id }) => !storing.some(({ node }) => node === id));
  return lacksCopy || followers < voters || spare < voters - quorumOf(voters) ? 'degraded' : 'ok';
}

/** Whether a node has intact data, and stores the new entries of this leader. */
const storesFor = (leader: string | null, status: NodeStatus): boolean =>
  status.leader === leader && status.standing === 'voting' && !status.diskFull && !status.folderGone;

function nodeRow(answer: NodeAnswer, commit: number): readonly string[] {
  // A node that rejected this command's key did not report its status, so it may be healthy.
  const role = answer.kind === 'down' && answer.isUnproved === true ? 'unknown' : 'down';
  if (answer.kind === 'down') return [answer.node, role, ...HEADINGS.slice(3).map(() => '-'), answer.why];
  const { status } = answer;
  return [
    status.node,
    status.role,
    String(status.term),
    status.leader ?? '-',
    String(status.commitIndex),
    String(status.appliedIndex),
    String(status.lastIndex),
    String(Math.max(0, commit - status.appliedIndex)),
    String(status.connections),
    status.stateHash.slice(0, HASH_LENGTH) || '-',
    String(status.pid),
    noteOf(status),
  ];
}

/** The NOTE column of a running node. */
function noteOf(status: NodeStatus): string {
  const member = status.members.find(({ id }) => id === status.node);
  const { snapshot, ircConnections = 0 } = status;
  const { missing = 0, lost = 0 } = status.files ?? {};
  const pendingFiles = missing - lost;
  return [
    status.standing === 'recovering' ? 'recovering' : '',
    member?.role === 'learner' ? 'learner' : '',
    status.members.length > 0 && member === undefined ? 'not a member' : '',
    status.waitingFor === null ? '' : `waiting for ${status.waitingFor}`,
    ircConnections === 0 ? '' : `${ircConnections} on IRC`,
    pendingFiles === 0 ? '' : `fetching ${filesText(pendingFiles)}`,
    snapshot === null ? '' : `snapshot at ${snapshot.index}, log from ${status.firstIndex}`,
  ]
    .filter((note) => note !== '')
    .join('; ');
}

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
  /** Information for the operator, one line each. */
  readonly hints: readonly string[];
  /** Problems for the operator to look at, one sentence each. */
  readonly warnings: readonly string[];
}

/** Computes the cluster's health from the nodes' status. Pure. */
export function judgeCluster(answers: readonly NodeAnswer[]): Verdict {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const leader = findLeader(up);
  const voters = votersAmong(answers);
  const followers = followersOf(
    leader,
    up.filter(({ node }) => voters.has(node)),
  );
  const writable = followers.filter(({ diskFull, folderGone }) => !diskFull && !folderGone);
  const split = splitClusterAdvice(up);
  const spareVotes = countSpareVotes(writable.length, voters.size);
  const healthy = split === null && leader !== null && spareVotes >= 0;
  const copies = copiesAmong(answers);
  const line =
    leader === null
      ? lineWithoutLeader(voters, up)
      : (unwritableReason(voters.size, leader, followers) ??
        `leader ${leader.node}, term ${leader.term}, ${toleranceText(spareVotes, copies)}`);
  return {
    healthy,
    line: healthy ? line : (split ?? rejectedKeyLine(answers) ?? line),
    spare: healthy ? countSpareNodes(spareVotes, copies) : 0,
    copies,
    leader: leader?.node ?? null,
    term: leader?.term ?? null,
    followers: followers.length,
    hints: [
      ...secretHints(answers),
      ...upgradeHints(answers),
      ...compareSecrets(up).hints,
      ...restartHints(up),
      ...clusterTimeHint(up),
      ...(copies.lacking.length === 0 || isLimitedByFileCopies(spareVotes, copies)
        ? []
        : [partialCopiesHint(copies)]),
    ],
    warnings: [...collectWarnings(up), ...lostFileWarnings(copies)],
  };
}

/** Returns a summary of the nodes that failed authentication, or null if none did. They were not queried, and may be healthy. */
function rejectedKeyLine(answers: readonly NodeAnswer[]): string | null {
  const nodes = answers.flatMap((answer) =>
    answer.kind === 'down' && answer.isUnproved === true ? [answer.node] : [],
  );
  if (nodes.length === 0) return null;
  return `${joinWithAnd(nodes)} rejected this command's key`;
}

/** Returns a hint with the cluster time, if the nodes' clocks disagree. */
function clusterTimeHint(up: readonly NodeStatus[]): readonly string[] {
  const reporter = up.find(({ wrongClocks }) => wrongClocks.length > 0);
  return reporter === undefined ? [] : [`the cluster's time, used for messages, is ${reporter.time}`];
}

/** Detects several clusters with a leader each, whose chats can never be merged. Returns advice, or null if there is at most one. */
export function splitClusterAdvice(up: readonly NodeStatus[]): string | null {
  const leaders = new Map(
    up.filter(({ role }) => role === 'leader').map(({ clusterId, node }) => [clusterId, node]),
  );
  if (leaders.size < 2) return null;
  const nodesOf = (id: string | null): readonly string[] =>
    up.filter(({ clusterId }) => clusterId === id).map(({ node }) => node);
  // Every machine must recommend keeping the same cluster, so the choice does not depend on load.
  const [kept = null, ...others] = [...leaders.keys()].toSorted(
    (a, b) => nodesOf(b).length - nodesOf(a).length || (String(a) < String(b) ? -1 : 1),
  );
  const backups = others.map((id) => {
    const { node, members = [] } = up.find((it) => it.node === leaders.get(id)) ?? {};
    return `npx --no conclave backup ${node}.backup --ask ${members.find((it) => it.id === node)?.http ?? 'ADDRESS'}`;
  });
  const emptied = others.flatMap(nodesOf);
  return `there are ${leaders.size} clusters, led by ${joinWithAnd([...leaders.values()])}. Keep that of ${joinWithAnd(nodesOf(kept))}, and change nothing there. Back up the other (${backups.join('; ')}). Then, on the ${emptied.length === 1 ? 'machine' : 'machines'} of ${joinWithAnd(emptied)}, stop the node, move its data folder away, and start it`;
}

/** Returns the voters according to the log, or all queried nodes while the members are unknown. */
function votersAmong(answers: readonly NodeAnswer[]): ReadonlySet<string> {
  const voters = membersOf(answers).filter(({ role }) => role === 'voter');
  return new Set(voters.length > 0 ? voters.map(({ id }) => id) : answers.map(({ node }) => node));
}

/** Checks the copies of uploaded files on all running members, including learners. A node that has lost its folder has no files. */
function copiesAmong(answers: readonly NodeAnswer[]): Copies {
  const members = new Set(membersOf(answers).map(({ id }) => id));
  return assessCopies(
    answers.flatMap((answer) => {
      if (answer.kind === 'down' || answer.status.folderGone) return [];
      const { node, appliedIndex, files = null } = answer.status;
      return members.size === 0 || members.has(node) ? [{ node, appliedIndex, files }] : [];
    }),
  );
}

/** Formats how many more nodes can be lost. File copies count as well as votes, so that an operator does not remove a file's last copy. */
function toleranceText(spareVotes: number, copies: Copies): string {
  const spare = countSpareNodes(spareVotes, copies);
  const loss =
    spare === 0 ? 'cannot lose another node' : `can lose ${spare} more ${spare === 1 ? 'node' : 'nodes'}`;
  return isLimitedByFileCopies(spareVotes, copies) ? `${loss}: ${lackingText(copies)}` : loss;
}

/** Whether missing file copies limit how many nodes can be lost, in which case the summary line mentions them. */
const isLimitedByFileCopies = (spareVotes: number, { spare, lacking }: Copies): boolean =>
  lacking.length > 0 && spare !== null && (spare < spareVotes || (spare === 0 && spareVotes === 0));

const partialCopiesHint = (copies: Copies): string =>
  `${lackingText(copies)}. Do not replace another disk or machine until the files are copied`;

const lostFileWarnings = ({ lost }: Copies): readonly string[] =>
  lost === 0
    ? []
    : [
        `no node has ${filesText(lost)} attached to messages. If you have a backup, copy the contents of its .files folder into files/ in any node's data folder`,
      ];

/** Returns why the cluster accepts no writes although it has a leader; null if it does accept them. */
function unwritableReason(
  voterCount: number,
  { node, term }: NodeStatus,
  followers: readonly NodeStatus[],
): string | null {
  const quorum = quorumOf(voterCount);
  if (followers.length < quorum)
    return `leader ${node}, term ${term}, has no majority: ${followers.length} of ${voterCount} follow it, need ${quorum}`;
  const gone = followers.filter(({ folderGone }) => folderGone).map((status) => status.node);
  const full = followers
    .filter(({ diskFull, folderGone }) => diskFull && !folderGone)
    .map((status) => status.node);
  const spare = countSpareVotes(followers.length - full.length - gone.length, voterCount);
  if (spare < 0 && gone.length > 0)
    return `leader ${node}, term ${term}, but the data folder of ${joinWithAnd(gone)} is missing, so new messages can be lost`;
  return spare < 0 ? `leader ${node}, term ${term}, read-only: disk full on ${joinWithAnd(full)}` : null;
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
    ...groupByMessage(up, ({ disagreement }) => (disagreement === null ? [] : [disagreement])),
    ...groupByMessage(up, (status) => unreachablePeerWarnings(status, up)),
    ...groupByMessage(up, ({ alarms }) =>
      splitClusterAdvice(up) === null ? alarms : alarms.filter(isNotAboutSplit),
    ),
    ...groupByMessage(up, uploadSpaceWarnings),
  ];
}

/** Filters out the nodes' own warnings about a second cluster. Each side advises emptying the other, and following both would delete everything. */
const isNotAboutSplit = (alarm: string): boolean => !alarm.includes('belongs to another cluster');

const uploadSpaceWarnings = ({ disk, diskFull }: NodeStatus): readonly string[] =>
  !disk || diskFull || disk.freeBytes >= LOG_RESERVE_BYTES
    ? []
    : [
        `pictures and files are refused, because the disk has only ${formatSize(disk.freeBytes)} free and ${formatSize(LOG_RESERVE_BYTES)} are reserved for messages. Free up space`,
      ];

/**
 * Collects the nodes' messages, and prefixes each distinct one with the nodes that report it. Nodes with the same configuration file report the same
 * errors.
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

/** Returns why this node cannot reach peers that are up. Peers that are down already show as such in the table. */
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

function differentClusters(up: readonly NodeStatus[]): readonly string[] {
  const nodesByCluster = new Map<string, string[]>();
  for (const { clusterId, node } of up)
    if (clusterId !== null) nodesByCluster.set(clusterId, [...(nodesByCluster.get(clusterId) ?? []), node]);
  if (nodesByCluster.size < 2) return [];
  const groups = [...nodesByCluster.values()].map((nodes) => joinWithAnd(nodes));
  return [
    `the nodes belong to different clusters (${groups.join('; ')}). A data folder is misplaced, or predates a recover or restore`,
  ];
}

/** Warns if replicas differ at the same applied index. One of them is wrong, but this check cannot determine which. */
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
