/*
 * `conclave node ID` runs one node in this process. The file has two parts:
 * - finding the node's configuration, and running the node until it stops (`configFor`, `runNode`);
 * - the IPC channel to the parent process, if `conclave up` or `demo` started the node (`ParentChannel`).
 */

import type { Logger } from 'pino';
import module from 'node:module';
import { getHeapStatistics } from 'node:v8';
import { type CommandOptions } from '../../base/shell-command.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../../config/cluster-config.ts';
import { LISTEN_FOR_MEMBERS_MS } from '../../node/lone-founder.ts';
import { RecentLog } from '../../node/monitoring/recent-log.ts';
import { THIS_RELEASE, type Release } from '../../node/release.ts';
import type { RunningNode } from '../../node/start-node.ts';
import { signUpVariableFault } from '../../config/sign-up-variable.ts';
import { SecretNeededError } from '../../config/trial.ts';
import { nodeId } from '../../base/ordered-log.ts';
import { CliError, EXIT, NotYetError, printError, explainError, locationOptions } from '../output.ts';
import { STOP_TIMEOUT_MS, onStopSignals, stopInTime, makeTerminalNonBlocking } from '../process-end.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { createSecretIfMissing, writeAddressFile } from './container.ts';
import { explainBug } from './explain-bug.ts';
import { joinCluster, type AddressOptions } from './join-cluster.ts';
import { NetworkCable } from './network-cable.ts';
import { checkedNodeId, configToRun, configToStart, preflight, withConfigKey } from './preflight.ts';
import { optimizeEarly } from './node-flags.ts';
import { refuseChangedId } from './other-chats.ts';
import { openNodeLog } from './node-log.ts';
import { feedWatchdog, journalPrefix, notifyReady } from './systemd.ts';
import { untilStarted } from './until-started.ts';
import { DiskError } from '../../disk/disk.ts';
import { ListenError } from '../../transport/listen-error.ts';
import type { Address } from '../../config/address.ts';
import { configAtRestart, configOfNode, refuseMisspelledDataDir } from './node-config.ts';

export interface NodeOptions extends AddressOptions {
  readonly config?: string;
  readonly pretty?: boolean;
  /** HTTP address of a member of the cluster that this node is to join. */
  readonly join?: string;
  /** With `join`: the member that this node replaces. */
  readonly replace?: string;
  /** The folder that holds the node's folder, instead of the configuration's `dataDir`. */
  readonly data?: string;
  /** Creates the secret of a single node if it is missing. */
  readonly createSecret?: boolean;
}

/**
 * `conclave node ID`: runs one node in this process until it is asked to stop.
 * @param release the version to run. Another one can be passed to simulate the next version.
 * @returns the exit code: 0 after a clean stop, 1 if a restart may help, 2 if the operator has to change
 *   something first.
 */
export async function nodeCommand(
  id: string,
  options: NodeOptions,
  release: Release = THIS_RELEASE,
): Promise<number> {
  const parent = openParentChannel();
  makeTerminalNonBlocking();
  try {
    const variableFault = signUpVariableFault();
    if (variableFault !== null) throw new CliError(variableFault);

    const { config, node, sentences: startupMessages } = await configFor(id, options, release);
    if (options.join === undefined) {
      refuseMisspelledDataDir(config, node.id);
      refuseChangedId(config);
    }
    const secretMessage = options.createSecret === true ? createSecretIfMissing(config) : null;
    await preflight(config, [node]);

    const isPretty = options.pretty === true || (process.stdout.isTTY && parent === null);
    const recentLog = new RecentLog();
    const logger = openNodeLog(config, node.id, isPretty ? 'lines' : 'json', recentLog);
    for (const sentence of startupMessages) logger.info(sentence);
    if (secretMessage !== null) logger.info(secretMessage);
    const location = locationOptions(config, options);
    const nextConfig = (): ClusterConfig => configAtRestart(options, node.id);
    return await runNode({ config, nextConfig, node, logger, recent: recentLog, release, location }, parent);
  } catch (error) {
    return reportError(error, parent);
  }
}

interface NodeSetup {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  /** Messages for the operator, which are logged at startup. */
  readonly sentences: readonly string[];
}

/** Finds the node's configuration: the file that lists it, or the settings that it saved when it joined. */
async function configFor(id: string, options: NodeOptions, release: Release): Promise<NodeSetup> {
  if (options.join === undefined) {
    const loaded = configToRun(options, process.cwd(), id);
    return setupFrom(configOfNode(loaded, id), id, loaded.notices ?? []);
  }

  // A join writes new settings, so it needs a valid file, and cannot fall back as `configToRun` does.
  const config = configToStart(options, process.cwd(), [id]);
  const { dataDir, dataDirSource, notices = [], secretFile = null, tls = null, site } = config;
  const local = {
    dataDir,
    configured: findNode(config, id),
    reads: release.program.reads,
    heapBytes: getHeapStatistics().heap_size_limit,
    keys: { secretFile, tls, site },
    credentials: operatorCredentials(options),
    checkCanStart: (joining: NodeConfig): Promise<void> => preflight(config, [joining]),
  };
  const joined = await joinCluster(nodeId(checkedNodeId(id)), { ...options, join: options.join }, local);
  return setupFrom({ ...joined.config, dataDirSource }, id, [...notices, ...joined.sentences]);
}

function setupFrom(config: ClusterConfig, id: string, startupMessages: readonly string[]): NodeSetup {
  const node = findNode(config, id);
  if (node !== undefined) return { config, node, sentences: startupMessages };
  const nodeIds = config.nodes.map((candidate) => candidate.id).join(', ');
  throw new CliError(
    `unknown node "${id}" in ${config.file} (nodes: ${nodeIds}). To add a new node, pass --join with the HTTP address of any member.`,
  );
}

function findNode(config: ClusterConfig, id: string): NodeConfig | undefined {
  return config.nodes.find((candidate) => candidate.id === id);
}

interface RunContext {
  readonly config: ClusterConfig;
  readonly nextConfig: () => ClusterConfig;
  readonly node: NodeConfig;
  readonly logger: Logger;
  readonly recent: RecentLog;
  readonly release: Release;
  /** The arguments with which a suggested command finds this cluster. */
  readonly location: CommandOptions;
}

/** Starts the node, and resolves with the exit code once it has been stopped or has failed. */
async function runNode(context: RunContext, parent: ParentChannel | null): Promise<number> {
  const { logger } = context;
  let running: RunningNode | null = null;
  const stopKeepAlives = feedWatchdog(logger);

  // The node ends in one of two ways. Either a signal or its parent's exit stops it, or it fails.
  const stopCleanly = async (reason: string): Promise<number> => {
    stopKeepAlives();
    logger.info({ reason }, 'stopping');
    // `running` is null during the start. Abandoning that is safe, because a node tolerates a crash at any
    // moment. `in-order` means that the shutdown finished in time.
    if (running === null || (await stopInTime(running.stop())) === 'in-order') {
      logger.info('stopped');
      return EXIT.ok;
    }
    logger.error(`the shutdown did not finish within ${STOP_TIMEOUT_MS / 1_000} s; exiting anyway`);
    return EXIT.failed;
  };

  // Only a parent process can request a simulated network outage.
  const cable = parent === null ? null : new NetworkCable();
  const startAndRun = async (): Promise<number> => {
    running = await startConfiguredNode(context, parent);

    // When Conclave runs from a Git clone, Node.js caches the compiled code. It would write that cache only
    // at the exit, which a killed process never reaches.
    (module as { flushCompileCache?(): void }).flushCompileCache?.();

    const { http } = running.addresses;
    writeAddressFile(http, logger);
    parent?.onParentMessage(({ state }) => (state === 'off' ? cable?.unplug(http.port) : cable?.plugIn()));
    await parent?.send({ kind: 'started', addresses: running.addresses });
    void notifyReady(running, logger);

    // Tune V8 once the node is ready. This rejects if the node fails first, which is reported below.
    untilStarted(running).then(
      () => optimizeEarly(),
      () => undefined,
    );

    const error = await running.failed;
    const failure = explainBug(error, context.node.id, context.location) ?? error;
    logger.fatal({ err: failure }, 'the node stopped because of an error');
    // A supervisor's restart does not bring a secret.
    const exitCode = error instanceof SecretNeededError ? EXIT.unusable : EXIT.failed;
    await reportFailure(failure.message, exitCode, parent);
    return exitCode;
  };

  const stopped = new Promise<number>((resolve, reject) => {
    const stop = (reason: string): void => void stopCleanly(reason).then(resolve, reject);
    onStopSignals({ stop, stopNow: () => resolve(EXIT.failed) });
    parent?.onParentGone(() => stop('the parent process exited'));
  });

  const code = await Promise.race([stopped, startAndRun()]);
  if (running !== null) context.recent.save(nodeDataDir(context.config, context.node.id));
  return code;
}

/**
 * Starts the node. If it cannot listen on an address, the error names that address's key in the
 * configuration.
 */
async function startConfiguredNode(
  { config, nextConfig, node, logger, recent: recentLog, release, location }: RunContext,
  parent: ParentChannel | null,
): Promise<RunningNode> {
  // `conclave up`, the parent, should start at once. It relies on the marker file of `LoneFounderGuard`.
  const listenForMembersMs = parent === null ? LISTEN_FOR_MEMBERS_MS : 0;

  const { startNode } = await import('../../node/start-node.ts');
  try {
    return await startNode({
      config,
      nextConfig,
      nodeId: node.id,
      logger,
      release,
      recentLog: recentLog.lines,
      listenForMembersMs,
    });
  } catch (error) {
    throw explainBug(error, node.id, location) ?? withConfigKey(error, config, node);
  }
}

async function reportError(error: unknown, parent: ParentChannel | null): Promise<number> {
  const { sentence, exitCode } = explainError(error);
  // A supervisor restarts a node that exits with `EXIT.failed`, which suits a transient error. Under
  // `conclave up`, a person reads the error instead.
  const code = parent === null && isTransient(error) ? EXIT.failed : exitCode;
  await reportFailure(sentence, code, parent);
  return code;
}

/** Sends a failure to the parent process, which prints it. Without a parent, prints it directly. */
async function reportFailure(
  sentence: string,
  exitCode: number,
  parent: ParentChannel | null,
): Promise<void> {
  // 50 is the log level `error`, and 2 is standard error.
  if (parent === null) printError(`${journalPrefix(50, 2)}conclave: ${sentence}`);
  else await parent.send({ kind: 'failed', sentence, exitCode });
}

/**
 * Whether a startup error may be transient, so that the supervisor should restart the node. After a power
 * cut, a machine may boot before its network, DNS or volumes are ready, and another process may still be
 * exiting.
 */
export function isTransient(error: unknown): boolean {
  if (error instanceof NotYetError) return true;
  // Permission errors do not resolve by themselves.
  if (error instanceof ListenError) return codeOf(error.cause) !== 'EACCES';
  if (error instanceof DiskError) return error.code !== 'not-allowed';
  return error instanceof Error && error.cause !== undefined && isTransient(error.cause);
}

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException | undefined)?.code;

/** An IPC message from a node to the `up` or `demo` process that started it. */
export type NodeMessage =
  | { readonly kind: 'started'; readonly addresses: NodeAddresses }
  /** The node could not start, or had to stop. It exits with this code next. */
  | { readonly kind: 'failed'; readonly sentence: string; readonly exitCode: number };

/** The addresses that a node actually listens on. */
export interface NodeAddresses {
  readonly peer: Address;
  readonly client: Address;
  readonly http: Address;
  /** The address for local IRC clients; absent if there is none. */
  readonly irc?: Address;
}

/** An IPC message from `up` to a node, which disconnects it from the network or reconnects it. */
export interface ParentMessage {
  readonly kind: 'network';
  readonly state: 'off' | 'on';
}

/** The channel to the process that started this node; there is none if it was started by hand. */
interface ParentChannel {
  /** Resolves once the message is sent, or if the parent is gone. */
  send(message: NodeMessage): Promise<void>;
  /** Registers a callback for the parent's messages. */
  onParentMessage(callback: (message: ParentMessage) => void): void;
  /** Registers a callback for when the parent exits, for any reason. */
  onParentGone(callback: () => void): void;
}

/** @returns null if this process has no channel to a parent. */
function openParentChannel(): ParentChannel | null {
  if (process.send === undefined) return null;
  return {
    send: (message) =>
      new Promise((resolve) => {
        if (process.send === undefined || !process.connected) resolve();
        else process.send(message, undefined, {}, () => resolve());
      }),
    onParentMessage: (callback) => {
      process.on('message', (message) => callback(message as ParentMessage));
    },
    onParentGone: (callback) => {
      if (process.connected) process.once('disconnect', callback);
      else callback();
    },
  };
}
