/*
 * `conclave recover` creates a new cluster from one node's data folder. It is needed after a majority has
 * lost its data, or if a log entry triggers a bug that stops every node.
 */

import { conclaveCommand } from '../../base/shell-command.ts';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import {
  endOfFolder,
  createClusterFrom,
  readNodeFolder,
  type FolderChat,
  type FolderEnd,
} from '../../node/backups/saved-chat.ts';
import { faultyFiles, filesOf, findFiles } from '../../node/backups/backup-files.ts';
import { asStored } from '../../node/backups/saved-views.ts';
import { restoreFiles } from '../../node/backups/restore-files.ts';
import {
  CliError,
  EXIT,
  locationOptions,
  describeChat,
  printLines,
  shellPath,
  formatTime,
} from '../output.ts';
import { queryFromSeeds, type NodeAddress } from '../api/query-cluster.ts';
import { readerCredentials } from '../api/credentials.ts';
import { oldFoldersOf, refuseHalfPublished, refuseMountPoint } from '../node/folder-draft.ts';
import { isThisMachine, configToStart, type StartOptions } from '../node/preflight.ts';
import { describeExpectedLoss, describeRestoredFiles, throwNotCopied } from './describe-files.ts';
import { accessRightsReminder, describeReopened } from './reopened-accounts.ts';
import { adoptTree } from '../../disk/durable-files.ts';
import { filesFolder } from '../../node/node-files.ts';
import { parseAddress, type Address } from '../../config/address.ts';
import type { ClusterMember } from '../../raft/driver/members-payload.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { bugSiteOf } from '../../node/bug-site.ts';
import { explainBug } from '../node/explain-bug.ts';
import {
  assertUnused,
  chooseBootstrapNode,
  localNodeFolders,
  nextSteps,
  replaceFolders,
  type NodeFolder,
} from './new-cluster.ts';
import { assertCanStopBefore, describeDropped, warnUnlessFailsAt } from './recover-before.ts';

export interface RecoverOptions extends StartOptions {
  readonly yes?: boolean;
  /** Recover even if this machine lacks uploaded files. */
  readonly acceptLoss?: boolean;
  /** The comma-separated nodes to abandon. */
  readonly without?: string;
  /** The index of the first log entry to drop. */
  readonly before?: number;
}

const LOST_FILES_ADVICE =
  'If another machine or a backup has those files, copy them into that folder first. --accept-loss recovers without them.';

/**
 * `conclave recover [ID]`: creates a new cluster from one node's data. Without `--yes`, it only reports what
 * that data holds and what may be missing.
 * @throws {CliError} if the old cluster still works, or this machine has no data.
 */
export async function recoverCommand(id: string | undefined, options: RecoverOptions): Promise<number> {
  const folder = process.cwd();
  const config = configToStart(options, folder);
  // The result is not needed. The call throws if the configuration does not list this node.
  if (id !== undefined) chooseBootstrapNode(config, id);

  const configuredAnswers = await queryLeaderlessNodes(config.nodes, options);
  const localFolders = localNodeFolders(config);
  assertUnused(localFolders);
  for (const configured of config.nodes) refuseHalfPublished(nodeDataDir(config, configured.id));
  const foldersWithData = await readLogEnds(localFolders);
  const source = chooseFolder(foldersWithData, id, config);
  const { node, path, end } = source;

  const reported = await loadAndReport(source, config, options.before).catch((error: unknown) => {
    throw explainBug(error, node, locationOptions(config, options)) ?? error;
  });
  for (const other of foldersWithData) {
    if (other.node !== node)
      printLines(`The data of ${other.node}, also on this machine, is ${describeAge(other.end, end)}.`);
  }

  // Other voters may still have their data. The operator must abandon each of them by name.
  const laterMembers = unqueriedMembers(configuredAnswers, reported.members);
  const answers = [...configuredAnswers, ...(await queryLeaderlessNodes(laterMembers, options))];
  const localNodes = localFolders.map((other) => other.node);
  const survivors = possibleSurvivors(reported.members, answers, localNodes);
  for (const survivor of survivors) printLines(`${survivor.node} ${survivor.what}.`);

  // The newest log may refer to files that only another node of this machine has. An interrupted attempt may
  // already have renamed that node's folder.
  const otherFolders = config.nodes
    .map((configured) => nodeDataDir(config, configured.id))
    .flatMap((nodeFolder) => [nodeFolder, ...oldFoldersOf(nodeFolder)])
    .filter((other) => other !== path);
  const found = await findFiles(filesOf(reported), filesFolder(path), otherFolders.map(filesFolder));
  const losesFiles = faultyFiles(found.checked).length > 0;
  if (losesFiles) printLines(...describeExpectedLoss(found.checked, filesFolder(path)), LOST_FILES_ADVICE);

  // A dry run has now reported the data, and must not advise a command that would be refused.
  for (const local of localFolders) refuseMountPoint(local.path);

  const isConfirmed = options.yes === true && areAllAbandoned(survivors, options.without);
  if (!isConfirmed || (losesFiles && options.acceptLoss !== true)) {
    const condition =
      options.before === undefined
        ? 'a majority of the nodes has permanently lost its data'
        : 'you cannot wait for a corrected version';
    printLines(
      '',
      `Nothing was changed. If ${condition}, create a new cluster from the data of ${node}:`,
      `  ${confirmationCommand(node, survivors, config, { ...options, acceptLoss: losesFiles })}`,
      ...withoutFlagWarning(survivors),
      'The old data folders are renamed, not deleted. On other machines, move the old data folders away before you start the nodes.',
    );
    return EXIT.failed;
  }

  // The new cluster begins in the data's version. If that is below the floor, its first leader raises it.
  const chat = await asStored(reported, () => readChat(path, options.before));

  // Link the uploaded files from the old folders into the new one, which gets the old one's owner.
  const oldPaths = await replaceFolders(config, path, async (draft) => {
    await createClusterFrom(chat, config, node, draft);
    await restoreFiles(found, draft, 'linked').catch(throwNotCopied);
    adoptTree(draft, path);

    // Check that a node can load the result. The memory may not suffice for two copies of the chat.
    chat.machine.discardState();
    await readNodeFolder(draft);
  }).catch((error: unknown) => {
    if (bugSiteOf(error) === null) throw error;
    throw new CliError(
      'a bug keeps a new cluster from starting with this data, so nothing was changed. Install a corrected version of Conclave, drop more entries with --before, or restore a backup: npx --no conclave restore FILE',
    );
  });

  printLines(
    '',
    `A new cluster is ready to start with the data of ${node}. The old data is in ${oldPaths.map((old) => shellPath(old, folder)).join(', ')}.`,
    ...describeRestoredFiles(found.checked, 'the old data'),
    ...accessRightsReminder(`the data of ${node}`),
    nextSteps(config, node),
  );
  return EXIT.ok;
}

/** Loads the chat of a folder, and prints what it has and lacks. */
async function loadAndReport(
  { node, path, end }: FolderWithLog,
  config: ClusterConfig,
  before: number | undefined,
): Promise<FolderChat> {
  if (before !== undefined) assertCanStopBefore(before, node, end);
  const warnings = before === undefined ? [] : await warnUnlessFailsAt(before, node, path);

  const chat = await readChat(path, before);
  printLines(
    `${node} has ${describeChat(chat)}.`,
    ...describeLoss(chat, config),
    // A deposed leader can have the latest time and the longest log, and still lack acknowledged messages.
    `Its log ends in term ${end.term}, at entry ${end.index}. The newest data has the highest term, and then the highest entry, whatever its time.`,
    ...(before === undefined ? [] : describeDropped(before, end, chat.dropped)),
    ...warnings,
    ...describeReopened(chat),
  );
  return chat;
}

async function readChat(path: string, before: number | undefined): Promise<FolderChat> {
  const chat = await readNodeFolder(path, before);
  if (chat === null) throw new CliError(`${shellPath(path, process.cwd())} contains no messages.`);
  return chat;
}

/** A data folder, with the term and index at which its log ends. */
type FolderWithLog = NodeFolder & { readonly end: FolderEnd };

async function readLogEnds(folders: readonly NodeFolder[]): Promise<readonly FolderWithLog[]> {
  const found: FolderWithLog[] = [];
  for (const folder of folders) {
    const end = await endOfFolder(folder.path);
    if (end !== null) found.push({ ...folder, end });
  }
  return found;
}

/** Returns the named node's folder, or else the most up-to-date one, comparing logs as Raft does (§5.4.1). */
function chooseFolder(
  folders: readonly FolderWithLog[],
  id: string | undefined,
  config: ClusterConfig,
): FolderWithLog {
  const [newest] = folders.toSorted((a, b) => (isBefore(a.end, b.end) ? 1 : -1));
  const folder = id === undefined ? newest : folders.find(({ node }) => node === id);
  if (folder !== undefined) return folder;
  throw new CliError(
    `found no data of ${id ?? 'any node'} in ${config.dataDir}. Run this on a machine that still has data, or restore a backup: npx --no conclave restore FILE`,
  );
}

const isBefore = (a: FolderEnd, b: FolderEnd): boolean =>
  a.term === b.term ? a.index < b.index : a.term < b.term;

/** Describes a log in relation to the chosen one. It can be newer if the operator has named a node. */
function describeAge(other: FolderEnd, chosen: FolderEnd): string {
  if (isBefore(other, chosen)) return 'older';
  return isBefore(chosen, other) ? 'newer' : 'just as recent';
}

/**
 * Reports up to what time the data is complete. `atMs` is the time of the log's last entry, and messages that
 * were acknowledged earlier precede that entry. But a leader that was cut off may have kept writing after
 * another took over, and then lacks its successor's messages. So two election timeouts are subtracted.
 */
function describeLoss({ atMs, problem }: FolderChat, { timings }: ClusterConfig): readonly string[] {
  const lost = problem === null ? [] : [`Anything later is lost from its disk: ${problem}`];
  if (atMs === null) return lost;

  const completeUntilMs = atMs - 2 * timings.electionTimeoutMs;
  const completeness =
    completeUntilMs > Date.now()
      ? 'That time is in the future, so a clock is or was wrong. Recent messages may be missing.'
      : `All messages sent before ${formatTime(completeUntilMs)} are there, if the clocks were right. Later ones may be missing.`;
  return [completeness, ...lost];
}

/** Whether `--without` names every node that could continue the old cluster. */
const areAllAbandoned = (survivors: readonly Survivor[], without = ''): boolean => {
  const given = without.split(',').map((name) => name.trim());
  return survivors.every(({ node }) => given.includes(node));
};

function confirmationCommand(
  node: string,
  survivors: readonly Survivor[],
  config: ClusterConfig,
  options: RecoverOptions,
): string {
  const without = survivors.length === 0 ? undefined : survivors.map((survivor) => survivor.node).join(',');
  return conclaveCommand('recover', [node], {
    before: options.before,
    yes: true,
    without,
    ...locationOptions(config, options),
    'accept-loss': options.acceptLoss,
  });
}

/** Explains the risk of passing the `--without` option. */
function withoutFlagWarning(survivors: readonly Survivor[]): readonly string[] {
  if (survivors.length === 0) return [];
  const names = joinWithAnd(survivors.map(({ node }) => node));
  return [
    `--without confirms that ${names} will never return with the old data. Check those machines first. If they are only unreachable, the old cluster ` +
      'keeps running next to the new one, and users are split between the two.',
  ];
}

/**
 * Returns the addresses of members that were not queried yet, because they joined later and are not in the
 * local configuration.
 */
const unqueriedMembers = (
  queried: readonly NodeAnswer[],
  members: readonly ClusterMember[],
): readonly NodeAddress[] =>
  members
    .filter(({ id }) => queried.every(({ node }) => node !== id))
    .flatMap(({ id, http }) => {
      const address = parseAddress(http);
      return address === undefined ? [] : [{ id, http: address }];
    });

/**
 * Fetches the nodes' status, and throws if there is a leader. Such a cluster needs no recovery, because it
 * readmits emptied nodes by itself.
 */
async function queryLeaderlessNodes(
  addresses: readonly NodeAddress[],
  { config: file, before }: RecoverOptions,
): Promise<readonly NodeAnswer[]> {
  const { answers } = await queryFromSeeds(
    addresses,
    readerCredentials(file === undefined ? {} : { config: file }),
  );
  const leader = answers.find((answer) => answer.kind === 'up' && answer.status.role === 'leader');
  if (leader === undefined) return answers;

  // Nodes that keep restarting have a leader for a moment, until it reaches the entry that stops it.
  if (before !== undefined)
    throw new CliError(
      `${leader.node} is still running, and is the leader. If the chat works, no recovery is needed. Otherwise, stop all nodes first.`,
    );
  throw new CliError(
    `no recovery is needed: the cluster works, and ${leader.node} is its leader. Start any node that has lost its data, and it will copy everything from the others.`,
  );
}

/**
 * A voter of the old cluster that may still have its data, and so could keep the old cluster running next to
 * the new one.
 */
interface Survivor {
  readonly node: NodeId;
  /** The node's state, as the end of a sentence that begins with its name. */
  readonly what: string;
}

/**
 * Returns the voters that might continue the old cluster. Nodes that do not respond count too, because they
 * may only be cut off from this machine and still serve users. `localNodes` lists the nodes whose folders are
 * on this machine and not in use. Pure.
 */
export function possibleSurvivors(
  members: readonly ClusterMember[],
  answers: readonly NodeAnswer[],
  localNodes: readonly NodeId[],
): readonly Survivor[] {
  return members
    .filter(({ id, role }) => role === 'voter' && !localNodes.includes(id))
    .flatMap(({ id, http }): readonly Survivor[] => {
      const answer = answers.find(({ node }) => node === id);
      if (answer?.kind === 'up') {
        const { standing, lastIndex } = answer.status;
        // A node that may have lost data stops voting, and so cannot continue the old cluster.
        const lacksData = standing !== 'voting' || lastIndex === 0;
        return lacksData
          ? []
          : [{ node: id, what: `is still running, and its log ends at entry ${lastIndex}` }];
      }

      if (isLocalAddress(parseAddress(http))) return [];
      return [{ node: id, what: `does not answer (${answer?.why ?? 'its address is not known'})` }];
    });
}

/**
 * Whether an address belongs to this machine. A local node that neither responds nor has a data folder is
 * gone for good.
 */
const isLocalAddress = (http: Address | undefined): boolean => http !== undefined && isThisMachine(http.host);
