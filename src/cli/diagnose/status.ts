/*
 * `conclave status` prints one summary line, a table with a row for each node, and then hints and warnings.
 * cluster-health.ts judges the cluster's health (the `Verdict`), and this file renders it.
 */

import { filesText } from '../../status/file-copies.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { quorumOf } from '../../status/verdict.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { isUnreadable, membersOf, type NodeAnswer } from '../api/query-node.ts';
import { withTooOldAsDown } from '../api/too-old.ts';
import { EXIT, alignTable, coloursFor, printError, printLines, type Colours } from '../output.ts';
import { judgeCluster, votersAmong, type Verdict } from './cluster-health.ts';
import { historyReport } from './history.ts';
import { fetchSpaceUsers, nearLimits } from './near-limits.ts';

export interface StatusOptions extends ClusterOptions {
  readonly json?: boolean;
}

/**
 * `conclave status`: prints the status of every node.
 * @returns the exit code: 0 if there is a leader that a majority follows, else 1.
 */
export async function statusCommand(options: StatusOptions): Promise<number> {
  const faults: string[] = [];
  const cluster = await queryCluster({ ...options, onFault: ({ message }) => faults.push(message) });
  const answers = withTooOldAsDown(cluster.answers);

  // A full chat is only a warning, because the exit code tells whether the cluster works.
  const health = judgeCluster(answers);
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const limitWarnings = nearLimits(up, await fetchSpaceUsers({ ...cluster, answers }));
  const verdict = { ...health, warnings: [...health.warnings, ...limitWarnings] };

  const text =
    options.json === true
      ? JSON.stringify({ verdict, nodes: cluster.answers }, null, 2)
      : renderStatus(answers, verdict, coloursFor(process.stdout));
  printLines(text);
  for (const fault of unreportedFaults(faults, answers)) printError(`warning: ${fault}`);
  return verdict.healthy ? EXIT.ok : EXIT.failed;
}

/** The errors in the local configuration that no node reports itself. */
export function unreportedFaults(
  faults: readonly string[],
  answers: readonly NodeAnswer[],
): readonly string[] {
  const alarms = answers.flatMap((answer) => (answer.kind === 'up' ? answer.status.alarms : []));
  return faults.filter((fault) => !alarms.some((alarm) => alarm.includes(fault)));
}

/**
 * COMMIT, APPLIED and LAST are log indexes. LAG is how far APPLIED is behind the cluster's highest COMMIT.
 * CONN counts client connections, and HASH is the start of the state machine's hash.
 */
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
  const highestCommit = Math.max(
    0,
    ...answers.map((answer) => (answer.kind === 'up' ? answer.status.commitIndex : 0)),
  );
  const [head = '', ...body] = alignTable(
    HEADINGS,
    answers.map((answer) => nodeRow(answer, highestCommit)),
    NUMERIC_COLUMNS,
  );

  const state = overallState(answers, verdict);
  return [
    paint(STYLES[state], `${state}: ${verdict.line}`),
    '',
    paint('bold', head),
    ...body.map((line, index) => paint(isDown(answers[index]) ? 'red' : 'dim', line)),
    '',
    ...verdict.hints,
    ...new Set(answers.flatMap((answer) => (answer.kind === 'up' ? (answer.status.notices ?? []) : []))),
    ...historyReport(answers).map((line) => paint('dim', line)),
    ...verdict.warnings.map((warning) => paint('yellow', `warning: ${warning}`)),
  ]
    .join('\n')
    .trimEnd();
}

const STYLES = { ok: 'green', degraded: 'yellow', down: 'red', unknown: 'red' } as const;

/**
 * Returns the first word of the summary. `degraded` means that the cluster works, but tolerates fewer
 * failures than its size allows, or has a member that stores nothing.
 */
function overallState(
  answers: readonly NodeAnswer[],
  { healthy, spare, followers, leader }: Verdict,
): keyof typeof STYLES {
  // Nodes that reject this command's key, or are too old for it, may still form a working cluster.
  if (!healthy) return answers.some(isUnreadable) ? 'unknown' : 'down';

  const voters = votersAmong(answers).size;
  const storing = answers.filter((it) => it.kind === 'up' && storesFor(leader, it.status));
  // Learners count too. After `recover` or `restore`, all nodes but one are learners.
  const lacksCopy = membersOf(answers).some(({ id }) => !storing.some(({ node }) => node === id));
  // At full strength, a cluster can lose all voters beyond its quorum, such as 2 of 5.
  const fullSpare = voters - quorumOf(voters);
  const isDegraded = lacksCopy || followers < voters || spare < fullSpare;
  return isDegraded ? 'degraded' : 'ok';
}

/** Whether a node has intact data, and stores the new entries of this leader. */
const storesFor = (leader: string | null, status: NodeStatus): boolean =>
  status.leader === leader &&
  status.standing === 'voting' &&
  !status.diskFull &&
  status.diskStalled !== true &&
  !status.folderGone;

const isDown = (answer: NodeAnswer | undefined): boolean =>
  answer?.kind !== 'up' || answer.status.diskStalled === true;

function nodeRow(answer: NodeAnswer, highestCommit: number): readonly string[] {
  if (answer.kind === 'down') {
    const role = isUnreadable(answer) ? 'unknown' : 'down';
    // Dashes fill all columns except NODE, ROLE and NOTE.
    return [answer.node, role, ...HEADINGS.slice(3).map(() => '-'), answer.why];
  }

  const { status } = answer;
  return [
    status.node,
    isDown(answer) ? 'down' : status.role,
    String(status.term),
    status.leader ?? '-',
    String(status.commitIndex),
    String(status.appliedIndex),
    String(status.lastIndex),
    String(Math.max(0, highestCommit - status.appliedIndex)),
    String(status.connections),
    status.stateHash.slice(0, HASH_LENGTH) || '-',
    String(status.pid),
    noteOf(status),
  ];
}

/** The NOTE column of a running node. */
function noteOf(status: NodeStatus): string {
  const member = status.members.find(({ id }) => id === status.node);
  const { snapshot, ircConnections } = status;
  const { missing, lost = 0 } = status.files;
  // Of the uploaded files that this node lacks, the `lost` ones exist on no node and cannot be fetched.
  const pendingFiles = missing - lost;
  return [
    status.diskStalled === true ? 'its disk hangs' : '',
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
