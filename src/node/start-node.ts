/*
 * Assembles a node. `startNode` opens the data folder, and `openServices` goes through the other stages in
 * order. Each stage creates some components, and passes them on to the later ones. The stage that opens the
 * IRC, HTTP and TLS ports is in `start-servers.ts`.
 *
 * Everything that must be closed is added to `resources`, and is closed in reverse order. `pipe` is the
 * server for the chat's own line protocol.
 */

import { randomBytes, randomInt } from 'node:crypto';
import { dirname } from 'node:path';
import type { Logger } from 'pino';
import { formatAddress, type Address } from '../config/address.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../config/cluster-config.ts';
import type { NodeId } from '../base/ordered-log.ts';
import { seededRandom } from '../raft/core/random.ts';
import { PEER_PROTOCOL } from '../raft/driver/cluster-node.ts';
import type { NodeStatus } from '../status/node-status.ts';
import { publicUrls, siteNodes, type SiteNode } from '../transport/http/http-gate.ts';
import { RESETS_PATH } from '../transport/mail/pending-resets.ts';
import { PeerLinks } from '../transport/peers/peer-links.ts';
import { PlainPorts, hasTlsPort } from '../transport/plain-ports.ts';
import { PLAIN } from '../secrets/cluster-keys.ts';
import { Alarms, PeerLog, logRecovered } from './monitoring/operator-log.ts';
import type { NodeMeters } from './monitoring/node-meters.ts';
import { BackupNotes } from './backups/backup-notes.ts';
import { isMountPoint } from '../disk/mount-point.ts';
import { DiskProbe } from '../disk/disk-probe.ts';
import { StallWatch } from '../disk/stall-watch.ts';
import { NightlyReportWatch } from './backups/nightly-report.ts';
import { FolderKey, NodeKeys } from './node-keys.ts';
import { Halt, Replication } from './replication.ts';
import { peerReach } from './peer-reach.ts';
import {
  DiskWatch,
  EventLoopWatch,
  connectionBounds,
  openFilesLimit,
  type ConnectionBounds,
} from './monitoring/process-and-disk.ts';
import { knownMembers, otherMembers } from './members.ts';
import {
  diskAlarm,
  openRaftFolder,
  type RaftFolder,
  type RaftFolderOptions,
} from '../raft/runtime/raft-folder.ts';
import { compareDisks } from './peer-disks.ts';
import { sharePasswordHashing } from './peer-hashing.ts';
import { OWN_CLOCKS, fileClockOf } from './clocks.ts';
import { ClusterMachines } from './cluster-machines.ts';
import { NodeFiles } from './node-files.ts';
import { listenForClients, listenHostsFor } from './listeners.ts';
import { SettingsFile } from './settings/settings-file.ts';
import { SharedSettings } from './settings/shared-settings.ts';
import type { Release } from './release.ts';
import type { NodeParts } from './route-sources.ts';
import { openServers } from './start-servers.ts';
import { watchTrial } from './trial-watch.ts';
import { copyBeforeUpgrade } from './upgrade-copy.ts';

interface StartNodeOptions {
  readonly config: ClusterConfig;
  /** Reads the settings with which the node would start now, or throws why it would not start. */
  readonly nextConfig?: () => ClusterConfig;
  readonly nodeId: NodeId;
  readonly logger: Logger;
  readonly release: Release;
  /** The last lines that `logger` has written. */
  readonly recentLog?: readonly string[];
  /** How long a node that is alone in its configuration listens before it founds a cluster. Default: 0. */
  readonly listenForMembersMs?: number;
}

/** A node that runs in this process. */
export interface RunningNode {
  /** The bound addresses, with the actual ports. */
  readonly addresses: {
    readonly peer: Address;
    readonly client: Address;
    readonly http: Address;
    /** For IRC clients on this machine, if there is such a port. */
    readonly irc?: Address;
  };
  status(): NodeStatus;
  /** Reads how full its queues and its limits on connections are. */
  meters(): NodeMeters;
  /**
   * Shuts down gracefully. It transfers leadership, answers pending requests, and closes the connections and
   * the data folder.
   */
  stop(): Promise<void>;
  /**
   * Resolves when the node halts itself, because its disk failed or a Raft invariant was violated. Call
   * `stop` in that case too.
   */
  readonly failed: Promise<Error>;
}

/**
 * Assembles and starts a node. Throws errors with a stable `code` and a message for the operator about the
 * folder, its log, an address or the configuration.
 */
export async function startNode(options: StartNodeOptions): Promise<RunningNode> {
  const { config, nodeId, logger, release, recentLog = [], listenForMembersMs = 0 } = options;
  const ownConfig = config.nodes.find(({ id }) => id === nodeId);
  if (ownConfig === undefined) throw new StartError(`there is no node ${nodeId} in ${config.file}.`);

  const folderPath = nodeDataDir(config, nodeId);
  const halt = new Halt();
  const alarms = new Alarms(logger);
  // `onAlarm` reports writes that fail for now, `onFolder` that the folder has vanished or is back, and
  // `onFailure` a disk error that stops the node.
  const folderOptions: RaftFolderOptions = {
    path: folderPath,
    nodeId,
    segmentBytes: config.storage.segmentBytes,
    configured: config.nodes.map(({ id }) => id),
    onAlarm: (alarm, message) => alarms.setDiskAlarm(diskAlarm(alarm, message)),
    onFolder: (alarm) => alarms.setDiskAlarm(alarm),
    onFailure: (error) => halt.trigger(error),
  };
  const folder = await openRaftFolder(folderOptions, 'of-short-log', async (disk) => {
    const copy = await copyBeforeUpgrade(disk, folderPath, nodeId);
    if (copy !== null) logger.info(`copied the data of an older release to ${copy}, before its upgrade`);
  });
  logRecovered(logger, folder);
  const diskStall = new StallWatch(folder.pendingWrites, new DiskProbe(folderPath));

  const startup: Startup = {
    self: nodeId,
    ownConfig,
    nextConfig: options.nextConfig,
    logger,
    release,
    recentLog,
    listenForMembersMs,
    folder,
    folderPath,
    diskStall,
    halt,
    alarms,
    eventLoopWatch: new EventLoopWatch(),
    resources: [folder, diskStall],
  };

  // If a later stage fails, whatever has been opened by then is closed again.
  try {
    return await openServices(config, startup);
  } catch (error) {
    await closeAll(startup.resources);
    throw error;
  }
}

interface Closeable {
  close(): Promise<void>;
}

/** What exists once the data folder is open. */
interface Startup {
  readonly self: NodeId;
  /** This node's entry in the configuration at startup, with the addresses to listen on. */
  readonly ownConfig: NodeConfig;
  readonly nextConfig: StartNodeOptions['nextConfig'];
  readonly logger: Logger;
  readonly release: Release;
  readonly recentLog: readonly string[];
  readonly listenForMembersMs: number;
  readonly folder: RaftFolder;
  readonly folderPath: string;
  readonly diskStall: StallWatch;
  readonly halt: Halt;
  readonly alarms: Alarms;
  readonly eventLoopWatch: EventLoopWatch;
  /** The resources to close, in the order in which they were opened. */
  readonly resources: Closeable[];
}

/** The components of all stages before `openServers`. */
export interface AssembledNode extends Startup, Configuration, ClusterParts, FolderHelpers, NodeParts {
  /** Looks up the local addresses on which to listen for a configured address. */
  readonly listenHosts: (address: Address) => Promise<readonly string[]>;
  readonly plainPorts: PlainPorts;
}

async function openServices(initialConfig: ClusterConfig, startup: Startup): Promise<RunningNode> {
  const { self, ownConfig, logger, release, folderPath } = startup;

  const configuration = openConfiguration(initialConfig, startup);
  const { config, keys } = configuration;
  const cluster = createClusterParts(startup, configuration);
  const { replication, links } = cluster;

  // The client port opens first.
  const otherHosts = config.nodes.filter(({ id }) => id !== self).map(({ peer }) => peer.host);
  const listenHosts = listenHostsFor(otherHosts, logger);
  const plainPorts = openPlainPorts(startup, config, replication);
  const clientHosts = await listenHosts(ownConfig.client);
  const clientAddress = await listenForClients(replication.pipe, ownConfig.client, clientHosts, plainPorts);

  const parts: AssembledNode = {
    ...startup,
    ...configuration,
    ...cluster,
    ...openFolderHelpers(startup, configuration, cluster),
    ...browserUrlsOf(self, config, replication),
    listenHosts,
    plainPorts,
    operatorKeyOf: (account) => keys?.operatorKeyOf(account),
  };
  const servers = await openServers(parts);

  // The peer port opens last. From then on, other nodes can reach the components above.
  await openPeerPort(parts);
  logger.info(
    { pid: process.pid, config: config.file },
    `Conclave ${release.version} listens for clients at ${formatAddress(clientAddress)}, for HTTP at ${formatAddress(servers.addresses.http)} and for other nodes at ${formatAddress(links.address)}; its data folder is ${folderPath}`,
  );

  await beginBackgroundWork(parts);

  let stopping: Promise<void> | null = null;
  return {
    addresses: { peer: links.address, client: clientAddress, ...servers.addresses },
    status: () => servers.source.status(),
    meters: servers.meters,
    stop: () => (stopping ??= stopNode(parts)),
    failed: startup.halt.reason,
  };
}

/** The settings, the keys and the connection limits. */
interface Configuration {
  readonly settings: SettingsFile;
  readonly sharedSettings: SharedSettings;
  /** The settings in force. This object is updated in place when the file changes. */
  readonly config: ClusterConfig;
  /** Null if the cluster has no secret. */
  readonly keys: NodeKeys | null;
  /** The process's limit on open files; null if unlimited or unknown. */
  readonly maxOpenFiles: number | null;
  readonly connectionLimits: () => ConnectionBounds;
}

function openConfiguration(initialConfig: ClusterConfig, startup: Startup): Configuration {
  const { self, logger, alarms, folderPath, resources } = startup;

  const settings = new SettingsFile(initialConfig, self, logger, alarms, startup.nextConfig);
  resources.push(settings);
  const sharedSettings = new SharedSettings({ node: self, folder: folderPath, file: settings, logger });
  const config = settings.inForce;

  const keys = config.secretFile ? new NodeKeys(config.secretFile, logger, alarms) : null;
  if (keys !== null) resources.push(keys);

  const maxOpenFiles = openFilesLimit();
  const connectionLimits = () => connectionBounds(config.limits.connections, maxOpenFiles);
  warnAboutFileLimit(logger, config, connectionLimits());

  // A reload can change which warnings apply. `strangers` is the configuration's section for abuse limits.
  settings.whenChanged((changedKeys) => {
    if (changedKeys.has('limits.connections')) warnAboutFileLimit(logger, config, connectionLimits());
    if (changedKeys.has('strangers.httpProxies')) alarms.proxiesChanged();
  });

  return { settings, sharedSettings, config, keys, maxOpenFiles, connectionLimits };
}

/** If fewer clients than this can connect, the operator is warned. */
const FEW_CONNECTIONS = 1_000;

function warnAboutFileLimit(logger: Logger, { limits }: ClusterConfig, { clients }: ConnectionBounds): void {
  if (clients >= limits.connections) return;

  const level = clients < FEW_CONNECTIONS ? 'warn' : 'debug';
  logger[level](
    `accepting at most ${clients} client connections instead of ${limits.connections} (limits.connections), because of the limit on open files (ulimit -n)`,
  );
}

/** The components that work with the other nodes. None of them has opened a port yet. */
interface ClusterParts {
  /** Uploaded files, and the HTTP requests between nodes that carry them. */
  readonly files: NodeFiles;
  /** The connections that carry Raft's messages. */
  readonly links: PeerLinks;
  readonly peerLog: PeerLog;
  readonly replication: Replication;
}

function createClusterParts(startup: Startup, configuration: Configuration): ClusterParts {
  const { self, ownConfig, logger, release, folder, folderPath, halt, alarms, resources } = startup;
  const { settings, sharedSettings, config, keys, connectionLimits } = configuration;
  // Without a secret, nodes connect to each other with neither authentication nor encryption (`PLAIN`).
  const credentials = () => keys?.credentials ?? PLAIN;

  const clock = fileClockOf(() => replication.clock);
  const files = new NodeFiles({ self, folderPath, logger, credentials, clock, diskStall: startup.diskStall });
  resources.push(files);

  // `links` and `replication` need each other. The links use `replication` only once their port is open, so
  // they can be created first, and reach it through a getter and a callback.
  const peerLog = new PeerLog(logger, alarms);
  const otherNodes = config.nodes.filter(({ id }) => id !== self);
  const links = new PeerLinks({
    self,
    listenOn: ownConfig.peer,
    peers: otherNodes.map(({ id, peer }) => ({ id, address: formatAddress(peer) })),
    versions: PEER_PROTOCOL,
    get listener() {
      return replication.node;
    },
    serveHttp: files.peerServer.serve,
    maxFrameBytes: config.limits.peerFrameBytes,
    maxQueueBytes: config.limits.peerQueueBytes,
    observe: (event) => peerLog.onEvent(event),
    credentials,
    clocks: {
      ownMs: OWN_CLOCKS.wallMs,
      onPeerClock: (peer, wallMs, readingSource) =>
        replication.clock.recordReading(peer, wallMs, readingSource),
    },
  });

  const others = (): readonly NodeId[] => otherMembers(replication.node, self);
  const replication: Replication = new Replication({
    settings,
    shared: sharedSettings,
    self: ownConfig,
    folder,
    folderPath,
    logger,
    release,
    halt,
    alarms,
    random: seededRandom(randomInt(2 ** 31)),
    randomBytes,
    network: links,
    peers: { others, send: (...message) => files.peers.sendMessage(...message) },
    reachPeer: peerReach({ others, request: (peer) => files.peers.heapOf(peer) }),
    files,
    diskStall: startup.diskStall,
    watch: startup.eventLoopWatch,
    listenForMembersMs: startup.listenForMembersMs,
    maxConnections: () => connectionLimits().clients,
  });
  resources.push(replication);
  if (keys === null) resources.push(watchTrial(config, replication, halt));

  // Nodes also share password hashing, the state of their disks, and requests for password resets.
  sharePasswordHashing(self, replication, files);
  compareDisks(startup.diskStall, others, files);
  files.peerServer.messageHandlers.set(RESETS_PATH, (body) =>
    replication.ssoAndMail.accountMail.resets.receive(body),
  );

  return { files, links, peerLog, replication };
}

/** Small components that watch the data folder, or keep a file in it. */
interface FolderHelpers {
  /** Authenticates operators if the cluster has no secret. Otherwise null. */
  readonly folderKey: FolderKey | null;
  readonly disk: DiskWatch;
  readonly backupNotes: BackupNotes;
  readonly nightlyReports: NightlyReportWatch;
  readonly folderIsMountPoint: boolean;
}

function openFolderHelpers(
  { folderPath, resources }: Startup,
  { keys }: Configuration,
  { replication }: ClusterParts,
): FolderHelpers {
  const folderKey = keys === null ? new FolderKey(folderPath) : null;
  if (folderKey !== null) resources.push(folderKey);

  const disk = new DiskWatch(folderPath);
  resources.push(disk);

  const backupNotes = new BackupNotes(folderPath, () => replication.clock.nowMs());
  resources.push(backupNotes);

  const nightlyReports = new NightlyReportWatch(dirname(folderPath));
  resources.push(nightlyReports);

  return { folderKey, disk, backupNotes, nightlyReports, folderIsMountPoint: isMountPoint(folderPath) };
}

function openPlainPorts(
  { ownConfig, resources, alarms }: Startup,
  config: ClusterConfig,
  { node }: Replication,
): PlainPorts {
  // A cluster without TLS treats all machines alike, and so needs no lookups.
  const machines = new ClusterMachines(() =>
    config.nodes.some(hasTlsPort) ? knownMembers(node.status().members, config) : [],
  );
  resources.push(machines);
  return new PlainPorts(ownConfig, config, machines, (sender) => alarms.plainRequestRefused(sender));
}

/** Returns the lookups of the nodes' URLs for browsers, which change with the members and the settings. */
function browserUrlsOf(
  self: NodeId,
  config: ClusterConfig,
  { node }: Replication,
): Pick<NodeParts, 'site' | 'nodesOfSite'> {
  const nodesOfSite = (): readonly SiteNode[] => {
    const members = knownMembers(node.status().members, config);
    return siteNodes(members, publicUrls(config, members));
  };
  const site = (): string | null => nodesOfSite().find(({ id }) => id === self)?.url ?? null;
  return { site, nodesOfSite };
}

async function openPeerPort({
  links,
  files,
  keys,
  ownConfig,
  listenHosts,
  resources,
}: AssembledNode): Promise<void> {
  // Registered before opening, because one address may already be bound when the next one fails.
  resources.push(links);
  await links.open(await listenHosts(ownConfig.peer));

  if (keys === null) return;
  keys.onCredentialsChanged = () => {
    links.credentialsChanged();
    files.peers.credentialsChanged();
  };
}

/** Starts the timers, Raft's ticks and the copying of files. All ports are open by now. */
async function beginBackgroundWork(parts: AssembledNode): Promise<void> {
  const { settings, replication, files, site, eventLoopWatch } = parts;
  settings.begin();
  replication.begin();
  await files.begin({
    views: replication.machine,
    raftStatus: () => replication.node.status(),
    isCurrent: () => replication.isCurrent,
    site,
  });

  // Measure pauses only from now on, so that the start does not count as one.
  setImmediate(() => eventLoopWatch.begin());
}

/** Stops gracefully, unless the node has halted after a fatal error, and closes everything. */
async function stopNode({ halt, replication, resources }: AssembledNode): Promise<void> {
  if (!halt.halted) await replication.shutDown();
  await closeAll(resources);
}

async function closeAll(resources: readonly Closeable[]): Promise<void> {
  for (const part of resources.toReversed()) await part.close();
}

/** The configuration has no such node. The message is a sentence for an operator. */
class StartError extends Error {
  override readonly name = 'StartError';
  readonly code = 'UNKNOWN_NODE';
}
