/*
 * Assembles a node. Each component is created here and given its dependencies. `startNode` opens the data
 * folder, and `openServices` builds everything else, in the stages that its comments name. Everything that
 * must be closed is added to `resources`, and is closed in reverse order. `pipe` is the server for the chat's
 * own line protocol.
 */

import { randomBytes, randomInt } from 'node:crypto';
import type { Logger } from 'pino';
import { formatAddress, type Address } from '../config/address.ts';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../config/cluster-config.ts';
import { Certificate } from '../secrets/certificate.ts';
import type { NodeId } from '../base/ordered-log.ts';
import { seededRandom } from '../raft/core/random.ts';
import { PEER_PROTOCOL } from '../raft/driver/cluster-node.ts';
import type { UploadSource } from '../transport/http/file-routes.ts';
import { CATCH_UP_TIMEOUT_MS } from '../transport/http/timeouts.ts';
import { startHttpServer } from '../transport/http/http-server.ts';
import type { NodeStatus } from '../status/node-status.ts';
import { publicUrls, siteNodes, type SiteNode } from '../transport/http/http-gate.ts';
import type { IrcContext } from '../transport/irc/irc-context.ts';
import { applyIrcEvents } from '../transport/irc/irc-events.ts';
import { OtherNodes } from '../transport/irc/other-nodes.ts';
import { IrcCounts } from '../transport/irc/irc-counts.ts';
import { LocalClients } from '../transport/irc/local-clients.ts';
import { TopicSetters } from '../transport/irc/topic-setters.ts';
import { ReadMarks } from '../transport/irc/read-marks.ts';
import { GuestList } from '../transport/irc/guest-list.ts';
import { IrcServer } from '../transport/irc/irc-server.ts';
import { RESETS_PATH } from '../transport/mail/pending-resets.ts';
import { PeerLinks } from '../transport/peers/peer-links.ts';
import { PLAIN } from '../secrets/cluster-keys.ts';
import { Alarms, PeerLog, logRecovered } from './monitoring/operator-log.ts';
import { BackupNotes } from './backups/backup-notes.ts';
import { FolderKey, openNodeKeys, warnIfOpen } from './node-keys.ts';
import { Halt, Replication } from './replication.ts';
import {
  DiskWatch,
  EventLoopWatch,
  connectionBounds,
  openFilesLimit,
  ownUnit,
} from './monitoring/process-and-disk.ts';
import { knownMembers } from './members.ts';
import { NodeMetrics } from './monitoring/metrics.ts';
import { diskAlarm, openRaftFolder, type RaftFolder } from '../raft/runtime/raft-folder.ts';
import { sharePasswordHashing } from './peer-hashing.ts';
import { NodeFiles } from './node-files.ts';
import { listenForClients, listenHostsFor, openTlsListeners } from './listeners.ts';
import { statusSource } from './monitoring/node-status-source.ts';
import { SettingsFile } from './settings/settings-file.ts';
import { limitsCommandHint } from './settings/settings.ts';
import { SharedSettings } from './settings/shared-settings.ts';
import type { Release } from './release.ts';
import { type NodeParts, adminSource } from './route-sources.ts';

interface StartNodeOptions {
  readonly config: ClusterConfig;
  readonly nodeId: NodeId;
  readonly logger: Logger;
  readonly release: Release;
  /** The last lines that `logger` has written. */
  readonly recentLog?: readonly string[];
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
 * Assembles and starts a node. This is the only place that depends on all components. Throws errors with a
 * stable `code` and a message for the operator about the folder, its log, an address or the configuration.
 */
export async function startNode(options: StartNodeOptions): Promise<RunningNode> {
  const { config, nodeId, logger } = options;
  const self = config.nodes.find(({ id }) => id === nodeId);
  if (self === undefined) throw new StartError(`there is no node ${nodeId} in ${config.file}.`);

  const halt = new Halt();
  const alarms = new Alarms(logger);
  const folder = await openRaftFolder({
    path: nodeDataDir(config, nodeId),
    nodeId,
    segmentBytes: config.storage.segmentBytes,
    configured: config.nodes.map(({ id }) => id),
    onAlarm: (alarm, message) => alarms.setDiskAlarm(diskAlarm(alarm, message)),
    onFolder: (alarm) => alarms.setDiskAlarm(alarm),
    onFailure: (error) => halt.trigger(error),
  });
  logRecovered(logger, folder);

  // If a later step fails, whatever has been opened by then is closed again.
  const eventLoopWatch = new EventLoopWatch();
  const resources: Closeable[] = [folder];
  try {
    return await openServices(options, self, { folder, halt, alarms, watch: eventLoopWatch, resources });
  } catch (error) {
    await closeAll(resources);
    throw error;
  }
}

interface Closeable {
  close(): Promise<void>;
}

/** The components that are opened before the services. */
interface BaseComponents {
  readonly folder: RaftFolder;
  readonly halt: Halt;
  readonly alarms: Alarms;
  readonly watch: EventLoopWatch;
  /** The resources to close, in the order in which they were opened. */
  readonly resources: Closeable[];
}

/** The route on the peer port through which nodes exchange IRC events. */
const IRC_EVENTS_PATH = '/irc-news';
/** If fewer clients than this can connect, the operator is warned. */
const FEW_CONNECTIONS = 1_000;

async function openServices(
  { config: initialConfig, logger, release, recentLog = [] }: StartNodeOptions,
  self: NodeConfig,
  { folder, halt, alarms, watch: eventLoopWatch, resources }: BaseComponents,
): Promise<RunningNode> {
  // Settings, keys and connection limits.
  const settings = new SettingsFile(initialConfig, self.id, logger, alarms);
  resources.push(settings);
  const folderPath = nodeDataDir(initialConfig, self.id);
  const sharedSettings = new SharedSettings({ node: self.id, folder: folderPath, file: settings, logger });
  // This object is updated in place when the file changes.
  const config = settings.inForce;
  const keys = openNodeKeys(config, logger, alarms);
  if (keys !== null) resources.push(keys);
  const peerLog = new PeerLog(logger, alarms);
  const otherNodes = config.nodes.filter(({ id }) => id !== self.id);
  const maxOpenFiles = openFilesLimit();
  const connectionLimits = () => connectionBounds(config.limits.connections, maxOpenFiles);
  const warnAboutFileLimit = (): void => {
    const { clients } = connectionLimits();
    if (clients < config.limits.connections)
      logger[clients < FEW_CONNECTIONS ? 'warn' : 'debug'](
        `accepting at most ${clients} client connections instead of ${config.limits.connections} (limits.connections), because of the limit on open files (ulimit -n)`,
      );
  };
  warnAboutFileLimit();
  settings.whenChanged((changedKeys) => {
    if (changedKeys.has('limits.connections')) warnAboutFileLimit();
    // `strangers` is the configuration's section for abuse limits.
    if (changedKeys.has('strangers.httpProxies')) alarms.proxiesChanged();
    if (keys === null) warnIfOpen(config, alarms);
  });
  // Attached files, peer connections and replication.
  const files = new NodeFiles({
    self: self.id,
    folderPath,
    logger,
    credentials: () => keys?.credentials ?? PLAIN,
  });
  resources.push(files);
  const links = new PeerLinks({
    self: self.id,
    listenOn: self.peer,
    peers: otherNodes.map(({ id, peer }) => ({ id, address: formatAddress(peer) })),
    versions: PEER_PROTOCOL,
    // A getter, because `links` and `replication` need each other.
    get listener() {
      return replication.node;
    },
    serveHttp: files.peerServer.serve,
    maxFrameBytes: config.limits.peerFrameBytes,
    maxQueueBytes: config.limits.peerQueueBytes,
    observe: (event) => peerLog.onEvent(event),
    credentials: () => keys?.credentials ?? PLAIN,
    clocks: {
      ownMs: () => Date.now(),
      onPeerClock: (peer, wallMs, readingSource) =>
        replication.clock.recordReading(peer, wallMs, readingSource),
    },
  });
  const replication: Replication = new Replication({
    settings,
    shared: sharedSettings,
    self,
    folder,
    folderPath,
    logger,
    release,
    halt,
    alarms,
    random: seededRandom(randomInt(2 ** 31)),
    randomBytes,
    network: links,
    peers: {
      others: () => otherMembers(replication, self.id),
      send: (...message) => files.peers.sendMessage(...message),
    },
    files,
    watch: eventLoopWatch,
    maxConnections: () => connectionLimits().clients,
  });
  resources.push(replication);
  const { node, pipe, service } = replication;
  sharePasswordHashing(self.id, replication, files);

  // The client port, and the sources of `/status`.
  const listenHosts = listenHostsFor(
    otherNodes.map(({ peer }) => peer.host),
    logger,
  );
  const clientAddress = await listenForClients(pipe, self.client, await listenHosts(self.client));
  const folderKey = keys === null ? new FolderKey(folderPath) : null;
  if (folderKey !== null) resources.push(folderKey);
  const disk = new DiskWatch(folderPath);
  resources.push(disk);
  const backupNotes = new BackupNotes(folderPath);
  resources.push(backupNotes);
  // Both are created further down. The status reads them only when it is requested.
  let certificate: Certificate | undefined;
  let irc: IrcServer | undefined;
  const statusProvider = statusSource({
    version: release.version,
    unit: ownUnit(),
    snapshot: () => node.snapshot(),
    views: replication.machine,
    connections: () => service.connections,
    ircConnections: () => irc?.connections ?? 0,
    alarms: {
      get list() {
        return [...alarms.list, ...replication.history.failures.warnings(Date.now())];
      },
    },
    clock: replication.clock,
    membershipMonitor: replication.membershipMonitor,
    unreached: peerLog.unreached,
    folder,
    watch: eventLoopWatch,
    keys: () => keys?.status ?? null,
    settings: {
      get waiting() {
        return settings.waiting;
      },
      get commandHint() {
        const inForce = { ...replication.machine.conversations()?.limits, ...replication.chatLimits };
        return limitsCommandHint(config, settings.started.limits, inForce);
      },
    },
    tickMs: config.timings.tickMs,
    electionTimeoutMs: config.timings.electionTimeoutMs,
    health: () => ({
      disk: disk.status,
      slowSyncMs: replication.raftCounts.syncs.p99Ms,
      certificateEndsAt: certificate?.expiresAt.toISOString() ?? null,
      certificateDoubt: certificate?.chainWarning ?? null,
      openFiles: { limit: maxOpenFiles, clients: connectionLimits().clients },
      backupAt: backupNotes.lastAt,
      backupsKnownSince: backupNotes.since,
      files: files.status,
      postponedRemovals: replication.membershipChanges.postponedRemovals,
      history: replication.history.status,
    }),
  });
  const nodesOfSite = (): readonly SiteNode[] => {
    const members = knownMembers(node.snapshot().members, config);
    return siteNodes(members, publicUrls(config, members));
  };
  const ownSite = (): string | null => nodesOfSite().find(({ id }) => id === self.id)?.url ?? null;
  const parts: NodeParts = {
    settings,
    config,
    self: self.id,
    logger,
    release,
    replication,
    files,
    site: ownSite,
    nodesOfSite,
    operatorKeyOf: (account) => keys?.operatorKeyOf(account),
  };
  files.peerServer.messageHandlers.set(RESETS_PATH, (body) =>
    replication.ssoAndMail.accountMail.resets.receive(body),
  );
  // The IRC, HTTP and TLS listeners.
  const ircContext = ircContextOf(parts);
  files.peerServer.messageHandlers.set(IRC_EVENTS_PATH, (body) => applyIrcEvents(ircContext, body));
  irc = new IrcServer({
    context: ircContext,
    pipe,
    get openAccounts() {
      return config.openAccounts;
    },
    isLeader: () => node.leader() === self.id,
  });
  const uploads: UploadSource = {
    store: files.store,
    views: () => replication.machine.files(),
    mayUpload: (account) => replication.machine.people()?.at(account)?.ban === null,
  };
  const http = await startHttpServer({
    address: self.http,
    listenHosts: await listenHosts(self.http),
    extraHosts: self.https === undefined ? [] : await listenHosts(self.https),
    source: statusProvider,
    admin: {
      ...adminSource(parts, folder, backupNotes),
      recentLog: () => recentLog,
    },
    metrics: new NodeMetrics({
      raft: replication.raftCounts,
      pipe: service.counts,
      irc: ircContext.counts,
      passwordHashes: replication.scrypt.counts,
      status: () => statusProvider.status(),
      disk,
    }),
    events: replication.events,
    hooks: {
      views: () => replication.machine.integrations(),
      isCurrentWithin: (ms) => replication.isCurrentWithin(ms),
      nodeCommands: service.nodeCommands,
      files: {
        ...uploads,
        service: files,
        publicUrl: () => nodesOfSite().find(({ id, isPublic }) => id === self.id && isPublic)?.url,
      },
    },
    files: { ...uploads, untilCurrent: () => replication.isCurrentWithin(CATCH_UP_TIMEOUT_MS) },
    logins: replication.ssoAndMail.logins,
    mail: replication.ssoAndMail,
    findOperator: (keys ?? folderKey)?.findOperator,
    operatorKeySource: keys === null ? 'folder' : 'secret',
    maxConnections: connectionLimits().http,
    nodes: nodesOfSite,
    origins: () => [
      ...knownMembers(node.snapshot().members, config).map(({ http }) => `http://${http}`),
      ...config.nodes.flatMap(({ https }) => (https === undefined ? [] : `https://${formatAddress(https)}`)),
    ],
    pipe,
    irc,
    proxies: {
      get httpProxies() {
        return config.strangers.httpProxies;
      },
      get publicUrls() {
        return config.nodes.flatMap(({ publicUrl = [] }) => publicUrl);
      },
      isShared: () => config.shared !== undefined,
      onTrouble: (proxy, why) => alarms.httpProxy(proxy, why),
    },
    onProxied: () => alarms.proxiedWithoutSecret(),
  });
  resources.push(http);
  resources.push(irc);
  const ircAddress =
    self.irc === undefined ? undefined : await irc.listen(self.irc, await listenHosts(self.irc), 'loopback');
  const tlsListeners = await openTlsListeners({
    settings,
    self,
    logger,
    alarms,
    pipe,
    http,
    irc,
    listenHosts,
  });
  resources.push(...tlsListeners);
  certificate = tlsListeners.find((part) => part instanceof Certificate);
  // Registered before opening, because one address may already be bound when the next one fails.
  resources.push(links);
  await links.open(await listenHosts(self.peer));
  if (keys !== null) keys.onCredentialsChanged = () => links.credentialsChanged();
  logger.info(
    { pid: process.pid, config: config.file },
    `Conclave ${release.version} listens for clients at ${formatAddress(clientAddress)}, for HTTP at ${formatAddress(http.address)} and for other nodes at ${formatAddress(links.address)}; its data folder is ${folderPath}`,
  );
  // All ports are open, so start the background work.
  settings.begin();
  replication.begin();
  await files.begin({
    views: replication.machine,
    snapshot: () => node.snapshot(),
    isCurrent: () => replication.isCurrent,
    site: ownSite,
  });
  // Measure pauses only from now on, so that the start does not count as one.
  setImmediate(() => eventLoopWatch.begin());

  let stopping: Promise<void> | null = null;
  const stop = async (): Promise<void> => {
    if (!halt.halted) await replication.shutDown();
    await closeAll(resources);
  };
  return {
    addresses: {
      peer: links.address,
      client: clientAddress,
      http: http.address,
      ...(ircAddress === undefined ? {} : { irc: ircAddress }),
    },
    status: () => statusProvider.status(),
    stop: () => (stopping ??= stop()),
    failed: halt.reason,
  };
}

/** Creates the context that all IRC connections of this node share. */
function ircContextOf({ config, self, logger, release, replication, files, site }: NodeParts): IrcContext {
  const otherNodes = new OtherNodes({
    others: () => otherMembers(replication, self),
    send: (to, body) => files.peers.sendMessage(to, IRC_EVENTS_PATH, body),
    nowMs: () => performance.now(),
  });

  return {
    chat: replication.machine,
    isCurrent: () => replication.isCurrent,
    newId: () => randomBytes(16).toString('hex'),
    clock: { nowMs: () => performance.now(), wallTimeMs: () => replication.clock.nowMs() },
    server: `${self}.conclave`,
    version: release.version,
    startedAtMs: Date.now(),
    get page() {
      return config.nodes.find(({ id }) => id === self)?.publicUrl ?? null;
    },
    get site() {
      return site();
    },
    guestList: new GuestList(),
    topics: new TopicSetters(),
    readMarks: new ReadMarks(),
    localClients: new LocalClients(),
    otherNodes,
    counts: new IrcCounts(),
    failed: (error) =>
      logger.error({ err: error }, 'closed the connection of an IRC client because of an error in Conclave'),
  };
}

const otherMembers = ({ node }: Replication, self: NodeId): readonly NodeId[] =>
  node.snapshot().members.flatMap(({ id }) => (id === self ? [] : id));

async function closeAll(resources: readonly Closeable[]): Promise<void> {
  for (const part of resources.toReversed()) await part.close();
}

/** The configuration has no such node. The message is a sentence for an operator. */
class StartError extends Error {
  override readonly name = 'StartError';
  readonly code = 'UNKNOWN_NODE';
}
