/*
 * The subcommands that inspect or change a running cluster: `members list`, `transfer`, `upgrade` and
 * `snapshot`. Most fetch every node's status (one `NodeAnswer` each), and then send a request to the admin
 * API. There is also `stop`, which only explains how to stop nodes.
 *
 * To add a subcommand, follow `transferCommand`:
 * 1. Declare it in `buildProgram` (`cli/commands.ts`) with `CONFIG_OPTION` and `ASK_OPTION`, and import its
 *    code lazily, so that others start quickly.
 * 2. Name it in `HELP_GROUPS`, in the same file, which gives it its place in `conclave help`.
 * 3. Use `queryCluster` for the nodes' status, and `runRequest` for a route that changes something. Print
 *    with `printLines`, return an `EXIT` code, and throw a `CliError` with the fix.
 * 4. Build a longer text in a pure function such as `renderMembers`, and test that without a cluster.
 * 5. Run `npm run reference`, and add the subcommand to CHANGELOG.md.
 */
import { conclaveCommand } from '../../base/shell-command.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import {
  CliError,
  EXIT,
  alignTable,
  coloursFor,
  commandToRestart,
  commandToStart,
  printLines,
  type Colours,
} from '../output.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import {
  sendAdminRequest,
  sendToCluster,
  printReply,
  runRequest,
  noNodeReason,
} from '../api/admin-request.ts';
import { historyReport } from '../diagnose/history.ts';
import { howToStop, stillRunning } from '../node/preflight.ts';
import type { MemberStatus } from '../../status/node-status.ts';
import type { NodeAnswer } from '../api/query-node.ts';

/** `conclave members`: lists the members. @returns the exit code: 0 if a node could list them. */
export async function listMembers(options: ClusterOptions & { readonly json?: boolean }): Promise<number> {
  const { answers, members } = await queryCluster(options);
  if (members.length === 0) {
    const why = answers.map(
      (answer) => `${answer.node}: ${answer.kind === 'down' ? answer.why : 'is not in a cluster yet'}`,
    );
    throw new CliError(`no node could list the members (${why.join('; ')}).`);
  }

  const text =
    options.json === true
      ? JSON.stringify(members, null, 2)
      : renderMembers(members, answers, coloursFor(process.stdout));
  printLines(text);
  return EXIT.ok;
}

const HEADINGS = ['ID', 'ROLE', 'STANDING', 'MATCH', 'FOLDER', 'PEER', 'CLIENT', 'HTTP', 'NOTE'];
const NUMERIC_COLUMNS = new Set(['MATCH']);
const FOLDER_ID_LENGTH = 8;

/**
 * Renders a table of the cluster's members. ROLE is voter or learner, STANDING is the state that the node
 * itself reports, MATCH is Raft's match index, and FOLDER is the start of its data folder's ID. Pure.
 */
export function renderMembers(
  members: readonly MemberStatus[],
  answers: readonly NodeAnswer[],
  paint: Colours,
): string {
  const [head = '', ...body] = alignTable(
    HEADINGS,
    members.map((member) => memberRow(member, answers)),
    NUMERIC_COLUMNS,
  );
  const isDown = (index: number): boolean => statusIfUp(members[index]?.id, answers) === undefined;
  const rows = body.map((line, index) => paint(isDown(index) ? 'red' : 'dim', line));
  return [paint('bold', head), ...rows].join('\n');
}

function memberRow(member: MemberStatus, answers: readonly NodeAnswer[]): readonly string[] {
  const orDash = (text: string): string => (text === '' ? '-' : text);
  return [
    member.id,
    member.role,
    statusIfUp(member.id, answers)?.standing ?? 'down',
    matchIndexText(member.id, answers),
    orDash(member.folderId.slice(0, FOLDER_ID_LENGTH)),
    orDash(member.peer),
    orDash(member.client),
    orDash(member.http),
    notesOf(member, answers).join('; '),
  ];
}

/**
 * Returns a member's match index according to the leader. For the leader itself, returns its durable index.
 */
function matchIndexText(id: string, answers: readonly NodeAnswer[]): string {
  const leader = leaderOf(answers);
  if (leader === undefined) return '-';
  const match =
    leader.node === id ? leader.durableIndex : leader.peers.find((peer) => peer.id === id)?.matchIndex;
  return match === null || match === undefined ? '-' : String(match);
}

function notesOf(member: MemberStatus, answers: readonly NodeAnswer[]): readonly string[] {
  const answer = answers.find(({ node }) => node === member.id);

  const notes: string[] = [];
  if (leaderOf(answers)?.node === member.id) notes.push('leads');
  if (member.role === 'learner' && member.promote) notes.push('becomes a voter once it has caught up');
  if (member.replaces !== null) notes.push(`replaces ${member.replaces}`);
  if (answer?.kind === 'down') notes.push(answer.why);
  return notes;
}

function leaderOf(answers: readonly NodeAnswer[]) {
  return answers.flatMap((answer) =>
    answer.kind === 'up' && answer.status.role === 'leader' ? [answer.status] : [],
  )[0];
}

function statusIfUp(id: string | undefined, answers: readonly NodeAnswer[]) {
  return answers.flatMap((answer) => (answer.kind === 'up' && answer.node === id ? [answer.status] : []))[0];
}

/** `conclave transfer [ID]`: transfers leadership to that node, or to the first one that is up to date. */
export function transferCommand(id: string | undefined, options: ClusterOptions): Promise<number> {
  return runRequest(options, { method: 'POST', path: '/transfer', body: { to: id ?? null } });
}

export interface UpgradeOptions extends ClusterOptions {
  readonly hold?: boolean;
  readonly resume?: boolean;
}

/**
 * `conclave upgrade`: switches the cluster to the newest data format that all its nodes can read. This cannot
 * be undone.
 */
export async function upgradeCommand(options: UpgradeOptions): Promise<number> {
  if (options.hold === true) return changeHold('POST', options);
  if (options.resume === true) return changeHold('DELETE', options);

  const exitCode = await runRequest(options, { method: 'POST', path: '/upgrade' }, stepsBeforeUpgrade);
  if (exitCode !== EXIT.ok) return exitCode;

  const { answers } = await queryCluster(options);
  for (const line of historyReport(answers, 'deletions')) printLines(line);
  return exitCode;
}

/** Sets or ends the hold on the automatic switch. Any node can do that, unless it runs release 1.2.0. */
async function changeHold(method: 'POST' | 'DELETE', options: ClusterOptions): Promise<number> {
  const credentials = operatorCredentials(options);
  const cluster = await queryCluster(options, credentials);

  const answers = cluster.answers.filter((it) => it.kind === 'down' || it.status.rulesSwitch !== undefined);
  if (answers.length < cluster.answers.length && answers.every(({ kind }) => kind === 'down'))
    throw new CliError(
      'nothing was done: the nodes run an older release, which never switches by itself. Run this again once a node has the new release.',
    );

  return printReply(
    await sendToCluster({ ...cluster, answers }, { method, path: '/upgrade/hold' }, credentials),
  );
}

/**
 * Returns the steps needed before an upgrade: start or remove nodes that are down, and update nodes with
 * older versions. Pure.
 */
export function stepsBeforeUpgrade(answers: readonly NodeAnswer[]): readonly string[] {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const newestFormat = Math.max(...up.map(({ versions }) => versions.highestReadable));
  return answers.flatMap((answer) => {
    const { node } = answer;
    if (answer.kind === 'up') {
      const isOutdated = answer.status.versions.highestReadable < newestFormat;
      if (!isOutdated) return [];
      return [
        `Install the new version on the machine of ${node}, then restart the node: ${commandToRestart(node, up)}`,
      ];
    }

    // `isUnproved`: the node runs, but authentication failed. `why` explains how.
    if (answer.isUnproved === true) return [`${node}: ${answer.why}`];
    return [
      `To keep ${node}, start it on its machine: ${commandToStart(node, up)}`,
      `If it is permanently lost, remove it: ${conclaveCommand('members remove', [node])}`,
    ];
  });
}

/**
 * `conclave snapshot [ID…]`: takes a snapshot on each of these nodes in turn, by default on all that respond.
 * @returns the exit code: 0 if all succeeded.
 */
export async function snapshotCommand(ids: readonly string[], options: ClusterOptions): Promise<number> {
  const credentials = operatorCredentials(options);
  const { answers, members } = await queryCluster(options, credentials);
  if (members.length === 0) throw new CliError(`nothing was done: ${noNodeReason(answers)}.`);

  const unknown = ids.find((id) => members.every((member) => member.id !== id));
  if (unknown !== undefined)
    throw new CliError(`unknown node ${unknown} (nodes: ${members.map(({ id }) => id).join(', ')}).`);

  const up = answers.filter(({ kind }) => kind === 'up').map(({ node }): string => node);
  const chosenIds = ids.length === 0 ? up : ids;

  const request = { method: 'POST', path: '/snapshot' } as const;
  let exitCode: number = EXIT.ok;
  for (const { id, http } of members.filter(({ id }) => chosenIds.includes(id))) {
    const { code, message } = await sendAdminRequest(http, request, credentials);
    const output = code === 'done' ? process.stdout : process.stderr;
    output.write(`${id}: ${message}\n`);
    if (code !== 'done') exitCode = EXIT.failed;
  }
  return exitCode;
}

/**
 * `conclave stop` exists because people try it. Nodes must be stopped where they were started.
 * @throws {CliError} always, with instructions.
 */
export async function stopCommand(options: { readonly config?: string }): Promise<never> {
  const { nodes } = loadConfig(configFilePath(options.config, process.cwd()));
  const running = await stillRunning(nodes);
  throw new CliError(
    running.length === 0
      ? 'no node of this configuration is running on this machine.'
      : `nothing was stopped: ${howToStop(running)}`,
  );
}
