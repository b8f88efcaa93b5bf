/*
 * What the commands that run nodes need before they start one. In order:
 * - loading the configuration and choosing the data folder (`configToStart`, `configToRun`);
 * - checking that the folders are usable and the ports are free (`preflight`);
 * - finding the nodes that already run on this machine, and finding free ports.
 * `dataDirSource` says where the data folder came from: the configuration `file`, the `--data` `option`, or
 * the current `folder`.
 */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { lookup } from 'node:dns/promises';
import { createServer } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { randomInt } from 'node:crypto';
import { shellCommand, shellWord } from '../../base/shell-command.ts';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../../config/cluster-config.ts';
import {
  PROGRAM_FOLDER,
  findDataFolder,
  isBelowNodeModules,
  isWithin,
  programFile,
} from '../../config/folders.ts';
import { isLoopback } from '../../config/ip-address.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import { lastValidConfig } from '../../config/last-valid.ts';
import { CliError, NotYetError, shortPath } from '../output.ts';
import { NODE_ID_PATTERN } from '../../config/cluster-schema.ts';
import { formatAddress, isWildcardHost } from '../../config/address.ts';
import { ConfigError } from '../../config/config-error.ts';
import { ListenError } from '../../transport/listen-error.ts';
import { queryNode } from '../api/query-node.ts';
import { requireSecretOrTrial, tryToListen } from '../../node/settings/start-check.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { refuseUnfinished, releaseDrafts } from './folder-draft.ts';

export interface StartOptions {
  /** The file that `--config` names. */
  readonly config?: string;
  /** The folder that `--data` names. */
  readonly data?: string;
}

/**
 * Loads the configuration for a command that runs in `folder` and starts `nodes` (by default all). The data
 * folder comes from `--data` or from the user's configuration. With the built-in configuration, it is `data`
 * in the current folder.
 * @throws {ConfigError}
 * @throws {CliError} if an older version left these nodes' data inside an installed package, and there is
 *   none here.
 */
export function configToStart(
  options: StartOptions,
  folder: string,
  nodes?: readonly string[],
): ClusterConfig {
  const file = configFilePath(options.config, folder);
  const config = loadConfig(file);
  if (options.data !== undefined) return { ...config, ...resolveDataOption(options.data, folder) };

  const isExplicit = options.config !== undefined || Boolean(process.env['CONCLAVE_CONFIG']);
  const isBuiltIn = !isExplicit && file === programFile('cluster.config.json');
  if (!isBuiltIn) return config;

  // The built-in file decides the data folder only in a clone, or if it was edited to point elsewhere.
  const runsInClone = isWithin(folder, PROGRAM_FOLDER);
  if (runsInClone || !isWithin(config.dataDir, PROGRAM_FOLDER)) return config;

  // Otherwise the data would end up inside the program, so use the same relative path in the current folder.
  const localFolder = resolve(folder, relative(PROGRAM_FOLDER, config.dataDir));
  return withLegacyDataFolder(config, localFolder, folder, nodes ?? config.nodes.map(({ id }) => id));
}

/**
 * Like `configToStart`, but if the file has an error, returns the last valid settings of `node`, or of any
 * node of this machine.
 */
export function configToRun(options: StartOptions, folder: string, node?: string): ClusterConfig {
  try {
    return configToStart(options, folder, node === undefined ? undefined : [node]);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const dataDir = options.data === undefined ? undefined : resolveDataOption(options.data, folder).dataDir;
    const lastValid = lastValidConfig(error, { node, dataDir });
    if (lastValid === null) throw error;
    return lastValid;
  }
}

function resolveDataOption(
  dataOption: string,
  folder: string,
): Pick<ClusterConfig, 'dataDir' | 'dataDirSource' | 'notices'> {
  const found = findDataFolder(dataOption, folder);
  if (found.kind === 'unclear') throw new CliError(`--data ${dataOption}: ${found.why}.`);
  return {
    dataDir: found.path,
    dataDirSource: 'option',
    notices: found.notice === null ? [] : [found.notice],
  };
}

/**
 * Chooses between `localFolder` and the data folder next to the program. Version 0.1.0 always stored data
 * there, and such data must not be ignored.
 */
function withLegacyDataFolder(
  config: ClusterConfig,
  localFolder: string,
  folder: string,
  nodes: readonly string[],
): ClusterConfig {
  const legacyFolder = config.dataDir;
  const hasNodeData = (dataDir: string): boolean => nodes.some((node) => existsSync(join(dataDir, node)));
  const withLocalFolder: ClusterConfig = { ...config, dataDir: localFolder, dataDirSource: 'folder' };
  if (!hasNodeData(legacyFolder)) return withLocalFolder;

  // Outside node_modules the legacy folder is safe, so it is used unless the local one has data too.
  if (!isBelowNodeModules(legacyFolder)) return hasNodeData(localFolder) ? withLocalFolder : config;

  const warning = `An earlier release stored messages in ${legacyFolder}, where the next install will delete them.`;
  if (hasNodeData(localFolder))
    return { ...withLocalFolder, notices: [`${warning} Move that folder to a safe place.`] };
  const target = shortPath(localFolder, folder);
  // The `*` must stay outside the quotes, so the command is built in two halves.
  const move = `${shellCommand('mv', [`${legacyFolder}/`])}${shellCommand('*', [`${target}/`])}`;
  throw new CliError(
    `${warning} Stop any nodes that use them, then run: ${shellCommand('mkdir -p', [target])} && ${move} (or start without them: --data ${shellWord(target)})`,
  );
}

/** Returns the id if it is valid. @throws CliError that describes a valid id */
export function checkedNodeId(id: string): string {
  if (NODE_ID_PATTERN.test(id)) return id;
  throw new CliError(`invalid node id "${id}": it must be 1 to 16 of the characters a-z, 0-9 and -.`);
}

/**
 * Checks that these nodes can start here, with a secret if they need one, usable data folders and free ports.
 * @throws {ConfigError} with the file and the key; {CliError} for a bad option of a node that is not
 *   configured yet, or if the nodes already run.
 */
export async function preflight(config: ClusterConfig, nodes: readonly NodeConfig[]): Promise<void> {
  for (const node of nodes) {
    // A joining node is not in the configuration yet.
    requireSecretOrTrial({ ...config, nodes: [node, ...config.nodes] }, node.id);

    const folder = nodeDataDir(config, node.id);
    checkDataFolder(config, folder);
    refuseUnfinished(folder);
    releaseDrafts(folder);
  }

  for (const node of nodes) {
    for (const endpoint of ENDPOINTS) {
      const address = node[endpoint];
      if (address === undefined) continue;
      try {
        await tryToListen(address);
      } catch (error) {
        throw (await alreadyRunningError(error, nodes)) ?? withConfigKey(error, config, node);
      }
    }
  }
}

/** Returns a better error if an address is in use because these nodes are already running; else null. */
async function alreadyRunningError(error: unknown, nodes: readonly NodeConfig[]): Promise<CliError | null> {
  if (!(error instanceof ListenError) || error.code !== 'ADDRESS_IN_USE') return null;
  const running = await stillRunning(nodes);
  if (running.length === 0) return null;
  return new CliError(howToStop(running), { cause: error });
}

/**
 * Adds the configuration file and key, or the option, to a `ListenError`. Other errors are returned
 * unchanged.
 */
export function withConfigKey(error: unknown, config: ClusterConfig, node: NodeConfig): unknown {
  if (!(error instanceof ListenError)) return error;
  const endpoint = ENDPOINTS.find((candidate) => {
    const address = node[candidate];
    return address !== undefined && formatAddress(address) === error.address;
  });
  if (endpoint === undefined) return error;

  const index = config.nodes.indexOf(node);
  // The node is not in the configuration, so it is joining, and its addresses come from the command line.
  if (index === -1) return new CliError(`--${endpoint} ${error.message}`, { cause: error });
  const key = `nodes[${index}].${endpoint}`;

  // The built-in configuration of an installed package should not be edited, so suggest a copy.
  if (isBelowNodeModules(config.file)) {
    const copy = shellCommand('cp', [shortPath(config.file, process.cwd()), '.']);
    return new CliError(
      `${error.message} To use other addresses, copy the configuration to this folder (${copy}) and change ${key} there.`,
      { cause: error },
    );
  }
  return new ConfigError({ file: config.file, key, what: error.message }, { cause: error });
}

/** Whether the host resolves to an address of this machine. */
export const canListenOn = (host: string): Promise<boolean> =>
  tryToListen({ host, port: 0 }).then(
    () => true,
    () => false,
  );

/** The first of these nodes whose peer address belongs to this machine. */
export async function nodeOfThisMachine(nodes: readonly NodeConfig[]): Promise<NodeConfig | undefined> {
  const areLocal = await Promise.all(nodes.map(({ peer }) => canListenOn(peer.host)));
  const candidates = nodes.filter((_node, index) => areLocal[index]);
  if (candidates.length < 2) return candidates[0];

  // With `ip_nonlocal_bind`, which is common beside keepalived, a machine can listen on any address.
  const addresses = await Promise.all(candidates.map(({ peer }) => lookup(peer.host).catch(() => null)));
  return candidates.find((_node, index) => isThisMachine(addresses[index]?.address ?? '-'));
}

/**
 * Checks a data folder without changing anything. If it does not exist yet, checks its nearest existing
 * ancestor.
 */
export function checkDataFolder(config: ClusterConfig, folder: string): void {
  const nearest = nearestExisting(folder);
  const refuse = (problem: string, cause?: unknown): never => {
    // Point to whatever has chosen the folder.
    if (config.dataDirSource === 'file')
      throw new ConfigError({ file: config.file, key: 'dataDir', what: problem }, { cause });
    if (config.dataDirSource === 'option') throw new CliError(`--data: ${problem}`, { cause });
    throw new CliError(`${problem} To choose a folder, pass --data FOLDER.`, { cause });
  };

  if (isBelowNodeModules(folder))
    refuse(
      `${config.dataDir} is inside a node_modules folder, where the next install may delete it. Move the data to another folder.`,
    );
  if (!statSync(nearest).isDirectory())
    refuse(`${nearest} is not a folder. Choose another location for the data.`);

  try {
    accessSync(nearest, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    // A file system is often remounted read-only after an error. The node's supervisor should keep trying
    // until it is repaired.
    if (code === 'EROFS')
      throw new NotYetError(
        `the data folder ${nearest} is on a read-only file system. Check the disk (dmesg) and remount it, or correct dataDir. Under systemd, a folder outside /var/lib/conclave needs ReadWritePaths= under [Service], and RequiresMountsFor= under [Unit].`,
      );
    refuse(
      `this user cannot read and write the folder ${nearest} (${code}). Change its permissions, or choose another folder.`,
      cause,
    );
  }
}

function nearestExisting(path: string): string {
  let candidate = path;
  // An inaccessible path counts as missing, and the check of its parent then reports the reason.
  while (!existsSync(candidate) && dirname(candidate) !== candidate) candidate = dirname(candidate);
  return candidate;
}

/** A running node and its process. */
interface RunningProcess {
  readonly id: string;
  readonly pid: number;
  /** The systemd unit that runs it. */
  readonly unit?: string;
}

/**
 * Whether the host is certainly this machine. DNS aliases are not recognized; the slower `canListenOn`
 * handles those.
 */
export function isThisMachine(host: string): boolean {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  const name = hostname().toLowerCase();
  const lowerHost = host.toLowerCase();
  return (
    isWildcardHost(host) ||
    own.includes(host) ||
    isLoopback(host) ||
    lowerHost === 'localhost' ||
    lowerHost === name ||
    lowerHost.split('.')[0] === name
  );
}

/**
 * Returns those of the nodes that run on this machine, however they were started. Remote nodes are left out,
 * because their PIDs are meaningless here.
 */
export async function stillRunning(nodes: readonly NodeConfig[]): Promise<readonly RunningProcess[]> {
  const answers = await Promise.all(
    nodes.map(async ({ id, peer, http }) => ((await canListenOn(peer.host)) ? queryNode(id, http) : null)),
  );
  return answers.flatMap((answer) => {
    if (answer?.kind !== 'up') return [];
    const { pid, unit } = answer.status;
    return [{ id: answer.node, pid, ...(unit === undefined ? {} : { unit }) }];
  });
}

/** Returns a message that lists the running nodes and how to stop them. Pure. */
export function howToStop(running: readonly RunningProcess[]): string {
  const names = joinWithAnd(running.map(({ id }) => id));
  const isOne = running.length === 1;
  const stillRun = `${names} ${isOne ? 'is' : 'are'} still running`;
  const toStop = `To stop ${isOne ? 'it' : 'them'}`;

  const units = running.flatMap(({ unit }) => (unit === undefined ? [] : [unit.replace(/\.service$/, '')]));
  if (units.length === running.length)
    return `${stillRun}. ${toStop}, run: ${shellCommand('systemctl stop', units)}`;

  const pids = running.map(({ pid }) => String(pid));
  return `${stillRun} (process${isOne ? '' : 'es'} ${joinWithAnd(pids)}), perhaps in another terminal. ${toStop}, press Ctrl-C there, or run: ${shellCommand('kill', pids)}`;
}

/** The ports to try are below most systems' ephemeral range, so outgoing connections will not take them. */
const LOWEST_PORT = 20_000;
const HIGHEST_PORT = 32_000;
const MAX_TRIES = 1_000;

/** Finds different ports of 127.0.0.1 that are free at the moment. They are not reserved. */
export async function findFreePorts(count: number): Promise<readonly number[]> {
  const found = new Set<number>();
  for (let tries = 0; found.size < count; tries += 1) {
    if (tries === MAX_TRIES)
      throw new Error(`cannot find ${count} free ports from ${LOWEST_PORT} to ${HIGHEST_PORT}`);
    const port = randomInt(LOWEST_PORT, HIGHEST_PORT);
    if (!found.has(port) && (await isFree(port))) found.add(port);
  }
  return [...found];
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
      .once('error', () => resolve(false))
      .listen({ host: '127.0.0.1', port }, () => server.close(() => resolve(true)));
  });
}
