/*
 * Two ways to create a new cluster from existing data. `conclave restore` starts from a backup.
 * `conclave recover` starts from a surviving node's data folder, after a majority has lost its data.
 * Both load the chat's state machine (`chat.machine`), and write it with its files into a draft of one node's
 * folder. That node is the bootstrap node. Only then do they rename the old data folders, and put the draft
 * in place. The other nodes start empty and copy the chat from there.
 */

import { resolve } from 'node:path';
import { existsSync } from 'node:fs';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import {
  endOfFolder,
  createClusterFrom,
  readBackup,
  readNodeFolder,
  type FolderChat,
  type FolderEnd,
} from '../../node/backups/saved-chat.ts';
import { backupFilesFolder, checkBackupFiles } from '../../node/backups/backup-files.ts';
import { findFiles, restoreFiles, type RestoredFiles } from '../../node/backups/restore-files.ts';
import { suspendedWarning } from '../../chat/state/settings-and-hooks.ts';
import type { ChatMachine } from '../../chat/chat-machine.ts';
import {
  nodeInSettingName,
  overridesOf,
  changedByOverrides,
  settingsArguments,
  valueText,
} from '../../config/shared-settings.ts';
import { valuesOfStored } from '../../node/settings/shared-settings.ts';
import {
  CliError,
  EXIT,
  printError,
  configArgument,
  describeChat,
  printLines,
  shellPath,
  formatTime,
} from '../output.ts';
import { queryFromSeeds, type NodeAddress } from '../api/query-cluster.ts';
import { readerCredentials } from '../api/credentials.ts';
import {
  belongsToCluster,
  buildDraft,
  oldFoldersOf,
  publishDraft,
  refuseHalfPublished,
  refuseMountPoint,
  removeDrafts,
  reserveDraft,
} from '../node/folder-draft.ts';
import { isThisMachine, configToStart, type StartOptions } from '../node/preflight.ts';
import { nightlyReminder } from '../setup/nightly-timer.ts';
import { describeRestoredFiles } from './describe-files.ts';
import { backupToRestore } from './last-good-backup.ts';
import { adoptTree } from '../../disk/durable-files.ts';
import { filesFolder } from '../../node/node-files.ts';
import { parseAddress, type Address } from '../../config/address.ts';
import type { ClusterMember } from '../../raft/driver/members-payload.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { DiskError } from '../../disk/disk.ts';
import { lockFolder } from '../../disk/folder-lock.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';

interface RestoreOptions extends StartOptions {
  readonly node?: string;
}

/**
 * `conclave restore FILE`: creates a new cluster from a backup, or from a folder of nightly ones.
 * @throws {CliError} if a data folder on this machine belongs to a cluster.
 */
export async function restoreCommand(source: string, options: RestoreOptions): Promise<number> {
  const folder = process.cwd();
  const config = configToStart(options, folder);
  const bootstrapNode = chooseBootstrapNode(config, options.node);

  const localFolders = localNodeFolders(config);
  assertUnused(localFolders);
  for (const { path } of localFolders) refuseMountPoint(path);
  const inCluster = localFolders.filter(({ path }) => belongsToCluster(path));
  if (inCluster.length > 0) {
    const paths = inCluster.map(({ path }) => shellPath(path, folder)).join(' ');
    throw new CliError(
      `this machine already has cluster data (${paths}). Move it away first, or restore to another folder with --data.`,
    );
  }

  const path = nodeDataDir(config, bootstrapNode);
  // Verifying can take minutes. An empty draft keeps the node from starting without data meanwhile.
  const { file, chat, checked } = await reserveDraft(path, async () => {
    const chosen = await backupToRestore(source);
    const saved = await readBackup(chosen);
    return { file: resolve(chosen), chat: saved, checked: await checkBackupFiles(saved, resolve(chosen)) };
  });
  const summary = describeChat(chat);

  // A restored copy must not send anything to users until an operator allows it. `undecided` lists the
  // services that stay off until then.
  chat.machine.suspendIntegrations();
  const settings = mergeSharedSettings(chat.machine, config, options);
  const externalServices = chat.machine.integrations();
  const suspension = externalServices === null ? null : suspendedWarning(externalServices.undecided);

  const { files } = await replaceFolders(config, path, async (draft) => {
    await createClusterFrom(chat, config, bootstrapNode, draft);
    return restoreFiles(checked, () => backupFilesFolder(file), draft, 'copied');
  });

  printLines(
    `A new cluster is ready to start. It has ${summary}.`,
    ...describeRestoredFiles(files, backupFilesFolder(file)),
    ...(suspension === null ? [] : [`It ${suspension}.`]),
    ...settings,
    ...ACCESS_RIGHTS_REMINDER,
    ...nightlyReminder(config.dataDir),
    nextSteps(config, bootstrapNode),
  );

  await warnIfOldClusterRuns(config, options);
  return files.problem === null ? EXIT.ok : EXIT.failed;
}

async function warnIfOldClusterRuns(config: ClusterConfig, options: StartOptions): Promise<void> {
  const { answers } = await queryFromSeeds(
    config.nodes,
    readerCredentials(options.config === undefined ? {} : { config: options.config }),
  );
  const running = answers.filter((answer) => answer.kind === 'up' && answer.status.clusterId !== null);
  if (running.length > 0)
    printError(
      `warning: the old cluster is still running (${joinWithAnd(running.map(({ node }) => node))}). Stop all its nodes and move their data folders away before you start the new one.`,
    );
}

/**
 * Merges the shared settings, which the cluster stores for all its nodes. Values in the configuration file
 * override those of the backup, as in any new cluster. Returns the lines to print.
 */
function mergeSharedSettings(
  machine: ChatMachine,
  config: ClusterConfig,
  options: StartOptions,
): readonly string[] {
  // The backup's shared settings. Null if its cluster did not store any yet.
  const stored = valuesOfStored(machine.people()?.sharedSettings ?? null);
  if (stored === null) return [];

  // The state machine keeps each value as JSON, and null resets a setting.
  const overrides = overridesOf(config, stored);
  machine.overrideSharedSettings(
    new Map(
      Object.entries(overrides).map(([name, value]) => [name, value === null ? null : JSON.stringify(value)]),
    ),
  );

  const unchanged = Object.entries(stored).flatMap(([name, value]) =>
    name in overrides ? [] : `${name}=${valueText(value)}`,
  );
  const keptLine = `It keeps these settings of the backup: ${unchanged.join(' ')}. To change them, use npx --no conclave settings.`;
  return [
    ...(unchanged.length === 0 ? [] : [keptLine]),
    ...describeReplaced(changedByOverrides(overrides, stored), config, options),
  ];
}

/**
 * Lists the backup's settings that the configuration file has overridden, with the command that restores
 * them.
 */
export function describeReplaced(
  replaced: ReturnType<typeof changedByOverrides>,
  config: ClusterConfig,
  options: StartOptions,
): readonly string[] {
  // `conclave settings` would refuse a per-node setting of a node that the new cluster lacks.
  const canBeSet = (name: string): boolean => {
    const node = nodeInSettingName(name);
    const isPerNode = node !== null;
    return !isPerNode || config.nodes.some(({ id }) => id === node);
  };
  const undo = replaced
    .filter(({ name }) => canBeSet(name))
    .map(({ name, before }) => [name, before] as const);
  if (undo.length === 0) return [];

  const restoresUrl = undo.some(([name, value]) => name.endsWith('publicUrl') && value !== '');
  return [
    `${config.file} has replaced these settings of the backup:`,
    ...replaced.map(
      ({ name, before, after }) => `  ${name} is now ${after || 'not set'} (backup: ${before || 'not set'})`,
    ),
    "To get the backup's values back, run this once all nodes have started:",
    `  npx --no conclave ${settingsArguments(undo)}${locationArguments(config, options)}`,
    ...(restoresUrl ? ['Skip that in a rehearsal, or its page can connect to the real chat.'] : []),
  ];
}

/** Returns the `--config` and `--data` arguments that a later command needs to find this cluster. */
const locationArguments = (config: ClusterConfig, { data }: StartOptions): string =>
  configArgument(config, process.cwd()) +
  (data === undefined ? '' : ` --data ${shellPath(config.dataDir, process.cwd())}`);

/**
 * The reminder that is printed after a restore. It omits operator keys and node settings, which are in
 * separate files that a restore does not touch.
 */
const ACCESS_RIGHTS_REMINDER = [
  'Access rights are as of the backup. Before users connect, repeat any later changes:',
  '  bans, deleted accounts, password changes, sign-outs, removals from rooms, revoked invitations and webhooks, closed registration.',
];

export interface RecoverOptions extends StartOptions {
  readonly yes?: boolean;
  /** The comma-separated nodes to abandon. */
  readonly without?: string;
}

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

  const configuredAnswers = await queryLeaderlessNodes(config.nodes, options.config);
  const localFolders = localNodeFolders(config);
  assertUnused(localFolders);
  for (const configured of config.nodes) refuseHalfPublished(nodeDataDir(config, configured.id));
  const foldersWithData = await readLogEnds(localFolders);
  const { node, path, end } = chooseFolder(foldersWithData, id, config);

  const chat = await readNodeFolder(path);
  if (chat === null) throw new CliError(`${shellPath(path, folder)} contains no messages.`);
  const summary = describeChat(chat);
  printLines(`${node} has ${summary}.`, ...describeLoss(chat, config));
  for (const other of foldersWithData) {
    if (other.node !== node)
      printLines(`The data of ${other.node}, also on this machine, is ${describeAge(other.end, end)}.`);
  }

  // Other voters may still have their data. The operator must abandon each of them by name.
  const laterMembers = unqueriedMembers(configuredAnswers, chat.members);
  const answers = [...configuredAnswers, ...(await queryLeaderlessNodes(laterMembers, options.config))];
  const localNodes = localFolders.map((other) => other.node);
  const survivors = possibleSurvivors(chat.members, answers, localNodes);
  for (const survivor of survivors) printLines(`${survivor.node} ${survivor.what}.`);

  if (options.yes !== true || !areAllAbandoned(survivors, options.without)) {
    printLines(
      '',
      `Nothing was changed. If a majority of the nodes has permanently lost its data, create a new cluster from the data of ${node}:`,
      `  ${confirmationCommand(node, survivors, config, options)}`,
      ...withoutFlagWarning(survivors),
      'The old data folders are renamed, not deleted. On other machines, move the old data folders away before you start the nodes.',
    );
    return EXIT.failed;
  }

  for (const local of localFolders) refuseMountPoint(local.path);

  // The newest log may refer to files that only another node of this machine has. An interrupted attempt may
  // already have renamed that node's folder.
  const otherFolders = config.nodes
    .map((configured) => nodeDataDir(config, configured.id))
    .flatMap((nodeFolder) => [nodeFolder, ...oldFoldersOf(nodeFolder)])
    .filter((other) => other !== path);

  // Link the uploaded files from the old folders into the new one, which gets the old one's owner.
  const { files, oldPaths } = await replaceFolders(config, path, async (draft) => {
    await createClusterFrom(chat, config, node, draft);
    const { checked, folderOf } = await findFiles(chat, filesFolder(path), otherFolders.map(filesFolder));
    const linked = await restoreFiles(checked, folderOf, draft, 'linked');
    adoptTree(draft, path);
    return linked;
  });

  printLines(
    '',
    `A new cluster is ready to start with the data of ${node}. The old data is in ${oldPaths.map((old) => shellPath(old, folder)).join(', ')}.`,
    ...describeRestoredFiles(files, 'the old data'),
    nextSteps(config, node),
  );
  return files.problem === null ? EXIT.ok : EXIT.failed;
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
  const completeUntil = formatTime(atMs - 2 * timings.electionTimeoutMs);
  return [`All messages sent before ${completeUntil} are there. Later ones may be missing.`, ...lost];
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
  const without =
    survivors.length === 0 ? '' : ` --without ${survivors.map((survivor) => survivor.node).join(',')}`;
  return `npx --no conclave recover ${node} --yes${without}${locationArguments(config, options)}`;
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
  file: string | undefined,
): Promise<readonly NodeAnswer[]> {
  const { answers } = await queryFromSeeds(
    addresses,
    readerCredentials(file === undefined ? {} : { config: file }),
  );
  const leader = answers.find((answer) => answer.kind === 'up' && answer.status.role === 'leader');
  if (leader === undefined) return answers;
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

/** A node's data folder on this machine. */
interface NodeFolder {
  readonly node: NodeId;
  readonly path: string;
}

/** Returns the configured nodes' data folders that exist on this machine. */
function localNodeFolders(config: ClusterConfig): readonly NodeFolder[] {
  return config.nodes
    .map(({ id }) => ({ node: id, path: nodeDataDir(config, id) }))
    .filter(({ path }) => existsSync(path));
}

/** @throws {CliError} if a running node holds the lock on one of the folders. */
function assertUnused(folders: readonly NodeFolder[]): void {
  for (const { node, path } of folders) {
    try {
      lockFolder(path).release();
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'locked') throw error;
      const message = `${node} is still running (its data is in ${path}). Stop all nodes first.`;
      throw new CliError(message, { cause: error });
    }
  }
}

/**
 * Lets `fill` build a new data folder for `path`, and puts it in place. Resolves with the result of `fill`,
 * and the new paths of this machine's old folders.
 * @throws {CliError} if a node has started meanwhile.
 */
async function replaceFolders(
  config: ClusterConfig,
  path: string,
  fill: (draft: string) => Promise<RestoredFiles>,
): Promise<{ readonly files: RestoredFiles; readonly oldPaths: readonly string[] }> {
  const files = await buildDraft(path, async (draft) => {
    const restored = await fill(draft);
    assertUnused(localNodeFolders(config));
    return restored;
  });

  const oldFolders = localNodeFolders(config).map((folder) => folder.path);
  const oldPaths = publishDraft(path, oldFolders);

  // An earlier attempt may have chosen another node, which its draft would keep from starting.
  for (const { id } of config.nodes) removeDrafts(nodeDataDir(config, id));
  return { files, oldPaths };
}

/**
 * Returns the first node of the new cluster: the named one, or else the first configured node on this
 * machine.
 */
function chooseBootstrapNode(config: ClusterConfig, requestedId: string | undefined): NodeId {
  const nodes = config.nodes.map(({ id }) => id).join(', ');

  if (requestedId === undefined) {
    const local = config.nodes.find(({ peer }) => isThisMachine(peer.host));
    if (local !== undefined) return local.id;
    throw new CliError(`no node in ${config.file} is on this machine. Choose one of ${nodes} with --node.`);
  }

  const requested = config.nodes.find(({ id }) => id === requestedId);
  if (requested !== undefined) return requested.id;
  throw new CliError(`unknown node ${requestedId} in ${config.file} (nodes: ${nodes}).`);
}

/** Returns the instructions for starting the new cluster. */
function nextSteps(config: ClusterConfig, bootstrapNode: NodeId): string {
  const others = config.nodes.filter(({ id }) => id !== bootstrapNode);
  if (others.every(({ peer }) => isThisMachine(peer.host))) return 'Now start the nodes as usual.';
  const names = joinWithAnd(others.map(({ id }) => id));
  return `Now start ${bootstrapNode} here. Then start ${names} with empty data folders, and they will copy everything from ${bootstrapNode}. Until then, this is the only copy.`;
}
