import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import type { Logger } from 'pino';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChatMachine } from '../chat/chat-machine.ts';
import { encodeGenesis } from '../chat/command-codec.ts';
import { limitChat } from '../chat/commands/limits.ts';
import type { ChatLimits } from '../chat/state/records.ts';
import type { ChatResult } from '../chat/state/result.ts';
import { formatAddress } from '../config/address.ts';
import type { NodeConfig } from '../config/cluster-config.ts';
import { hasJoined } from '../config/load-config.ts';
import type { Random } from '../raft/core/random.ts';
import { ClusterNode } from '../raft/driver/cluster-node.ts';
import type { RaftEvent } from '../raft/driver/node-status.ts';
import type { PeerNetwork } from '../raft/driver/peers.ts';
import { PipeServer } from '../transport/pipe/pipe-server.ts';
import type { FileService } from '../transport/pipe/files.ts';
import { PipeService } from '../transport/pipe/pipe-service.ts';
import { ScryptPool } from '../transport/pipe/scrypt-pool.ts';
import { RaftLogLines, reportTo, type Alarms } from './operator-log.ts';
import { ClockLog, CommonClock, sharedClock } from './clocks.ts';
import { ClusterEvents } from './cluster-events.ts';
import { ClusterLog, memberAddresses, reachableNodes, streamMembers } from './members.ts';
import type { EventLoopWatch } from './process-and-disk.ts';
import { RaftCounts } from './counts.ts';
import { letGoOfLog, type RaftFolder } from '../raft/runtime/raft-folder.ts';
import { LogPurge } from './log-purge.ts';
import { NodeHistory } from './node-history.ts';
import type { Release } from './release.ts';
import { LoginsAndMail } from './logins-and-mail.ts';
import { PushSender, PushNotices, mayPushTo } from '../transport/push-notices.ts';
import type { FilesStatus } from '../transport/http/stream-message.ts';
import type { ResetPeers } from '../transport/logins/pending-resets.ts';
import type { SettingsFile } from './settings-file.ts';
import { settingsReplica, type SharedSettings } from './shared-settings.ts';
import { chatLimits, conversationLimits, pipeOptions, raftSettings } from './settings.ts';
import { Ticker, Turns } from '../raft/runtime/ticks-and-turns.ts';

interface ReplicationParts {
  readonly settings: Pick<SettingsFile, 'inForce' | 'whenChanged'>;
  readonly shared: Pick<SharedSettings, 'look'>;
  readonly self: NodeConfig;
  readonly folder: RaftFolder;
  readonly folderPath: string;
  readonly logger: Logger;
  readonly release: Release;
  readonly halt: Halt;
  readonly alarms: Alarms;
  readonly random: Random;
  readonly randomBytes: (count: number) => Uint8Array;
  readonly network: PeerNetwork;
  readonly peers: ResetPeers;
  readonly files: FileService & { readonly status: FilesStatus; look(): void };
  /** Told whenever the node has done something. */
  readonly watch: EventLoopWatch;
  /** How many clients may connect at the moment. */
  readonly maxConnections: () => number;
}

/** How long a graceful end may wait for commands in doubt and for sockets that take nothing. */
const CLOSE_WITHIN_MS = 2_000;
const LEAST_HAND_OVER_MS = 1_000;
const MAX_HAND_OVER_MS = 3_000;
const NOTICES_EVERY_MS = 100;
const POLL_EVERY_MS = 1_000;
const ASK_AGAIN_MS = 500;

/** Settings by which it is known from where people behind a proxy come. */
const PROXIES = ['strangers.httpProxies', 'strangers.trustedProxies'];

/** The replicated heart of a node: Raft, the chat state and the pipe service, joined, and driven by ticks and turns. */
export class Replication {
  readonly machine: ChatMachine;
  readonly history: NodeHistory;
  readonly node: ClusterNode<ChatResult>;
  readonly clusterLog: ClusterLog;
  /** For web pages. */
  readonly events: ClusterEvents;
  readonly pipe: PipeServer;
  readonly scrypt: ScryptPool;
  /** The clock by which messages are dated. */
  readonly clock: CommonClock;
  /** For metrics. */
  readonly raftCounts = new RaftCounts(() => performance.now());
  readonly #clockLog: ClockLog;
  readonly #raftLog: RaftLogLines;
  readonly #pushNotices: PushNotices;
  /** Logins at a company, and mail. */
  readonly loginsAndMail: LoginsAndMail;
  readonly #parts: ReplicationParts;
  readonly #newest: NewestVersion;
  readonly #purge: LogPurge;
  readonly #turns = new Turns(() => this.#turn());
  /** Made together with `node`: each needs the other. */
  #service!: PipeService;
  #ticker: Ticker | null = null;
  #noticesAtMs = 0;
  #lookedAtMs = 0;
  #isLeaving = false;
  #awaited: { readonly isSo: () => boolean; readonly resolve: () => void } | null = null;
  /** Whether the members are to be looked at when the turn is over: at the start, whenever they change, and when this node has caught up. */
  #members: 'to-be-looked-at' | 'seen' = 'to-be-looked-at';

  constructor(parts: ReplicationParts) {
    this.#parts = parts;
    this.#raftLog = new RaftLogLines(parts.self.id, parts.logger);
    const { settings, self, folder, logger, release, random, randomBytes, network } = parts;
    const config = settings.inForce;
    const heapBytes = getHeapStatistics().heap_size_limit;
    const optionsNow = () => ({
      ...pipeOptions(config, parts.maxConnections(), heapBytes),
      ircAddress: ircAddressOf(self),
    });
    const options = optionsNow();
    this.scrypt = new ScryptPool(options.passwordsAtOnce);
    this.pipe = new PipeServer({
      scrypt: this.scrypt,
      closeWithinMs: CLOSE_WITHIN_MS,
      get maxConnections() {
        return options.maxConnections;
      },
    });
    settings.whenChanged((changed) => {
      Object.assign(options, optionsNow());
      if (PROXIES.some((key) => changed.has(key))) this.#service.proxiesChanged();
      // Clients are told where the nodes are.
      this.#members = 'to-be-looked-at';
      this.#turns.schedule();
    });
    this.history = new NodeHistory({
      folderPath: parts.folderPath,
      machine: () => this.machine,
      isSnapshotOpen: () => this.node.isSnapshotOpen,
      alarms: parts.alarms,
      halt: (error) => parts.halt.because(error),
    });
    this.machine = new ChatMachine({ rules: release.rules, cold: this.history.file });
    const ownClocks = { wallMs: () => Date.now(), monotonicMs: () => performance.now() };
    this.clock = new CommonClock(self.id, ownClocks, () => this.machine.lastSentMs);
    this.#pushNotices = new PushNotices({
      views: this.machine,
      sender: new PushSender(),
      submit: (body) => this.#service.nodeCommands.submit(body, () => undefined),
      warn: (why) => logger.warn(`a push notification was not delivered: ${why}`),
      nowMs: () => performance.now(),
      wallTimeMs: () => this.clock.nowMs(),
    });
    this.loginsAndMail = new LoginsAndMail({
      node: self.id,
      views: this.machine,
      logger,
      wallTimeMs: () => this.clock.nowMs(),
      site: () => parts.files.site,
      submit: (body, done) => this.#service.nodeCommands.submit(body, done),
      peers: parts.peers,
    });
    this.#clockLog = new ClockLog(this.clock, logger);
    this.events = new ClusterEvents({
      node: self.id,
      version: release.version,
      tickMs: config.timings.tickMs,
      uncountedMs: () => this.node.uncountedMs,
      countCommands: (payload) => release.program.batches.decode(payload).count,
      core: () => this.node.core,
      appliedIndex: () => this.node.snapshot().appliedIndex,
      connections: () => this.#service.connections,
      files: () => parts.files.status,
      members: () => streamMembers(this.node.snapshot().members, config),
      nowMs: sharedClock(ownClocks.wallMs, ownClocks.monotonicMs),
    });
    this.node = new ClusterNode<ChatResult>(
      {
        ...folder,
        self: {
          id: self.id,
          folderId: folder.folderId,
          nodes: config.nodes.map(memberAddresses),
          joining: hasJoined(config, self.id),
          forgotCluster: folder.forgotCluster,
        },
        machine: this.machine,
        genesis: encodeGenesis(chatLimits(config, heapBytes)),
        network,
        observer: (event) => this.#observe(event),
        settings: raftSettings(config),
        tickMs: config.timings.tickMs,
        program: release.program,
        random,
        randomBytes,
        schedule: this.#turns.schedule,
        scheduleLater: this.#turns.scheduleLater,
        nowMs: () => performance.now(),
      },
      (log) => {
        this.#service = new PipeService({
          node: self.id,
          log,
          views: this.machine,
          options,
          output: this.pipe,
          clock: { nowMs: () => performance.now(), wallTimeMs: () => this.clock.nowMs() },
          nodes: reachableNodes(config.nodes.map(memberAddresses), config.nodes),
          files: parts.files,
          companyLogins: this.loginsAndMail.logins,
          accountMail: this.loginsAndMail.accountMail,
          mayPushTo,
          report: reportTo(logger),
          onSaid: (id) => this.#pushNotices.said(id),
        });
        this.pipe.serve(this.#service);
        return this.#service;
      },
    );
    letGoOfLog(folder);
    this.#purge = new LogPurge({ store: folder.store, node: this.node, jitter: random.below(1_000) / 1_000 });
    this.#newest = new NewestVersion(this.node, () =>
      this.#service.nodeCommands.limitConversations(conversationLimits(config), () => undefined),
    );
    this.clusterLog = new ClusterLog({
      config,
      self: self.id,
      logger,
      members: () => this.node.snapshot().members,
      isRemoved: () => this.node.snapshot().removed,
      places: () => this.node.snapshot().peers.flatMap(({ place }) => (place === null ? [] : [place])),
      limits: () => this.machine.limits,
      canLimit: () => this.chatLimits !== null,
      isCurrent: () => this.isCurrent,
      tellClients: (members) => this.#service.nodesChanged(reachableNodes(members, config.nodes)),
    });
  }

  /** What serves the clients of this node. */
  get service(): PipeService {
    return this.#service;
  }

  /** The limits of the whole chat; null while the rules have no way to change them. */
  get chatLimits(): ChatLimits | null {
    return this.machine.rulesVersion < limitChat.since ? null : this.machine.limits;
  }

  /** Whether this node's replica is known, within so long, to hold everything that was answered before the call. */
  isCurrentWithin(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      let isOver = false;
      const settle = (isCurrent: boolean): void => {
        isOver = true;
        clearTimeout(timeIsUp);
        clearInterval(again);
        resolve(isCurrent);
      };
      const ask = (): void => {
        this.#service.whenCurrent(
          () => isOver,
          () => settle(true),
        );
      };
      // Without a leader an answer may never come, and one that has just changed forgets whom it was to answer.
      const again = setInterval(ask, ASK_AGAIN_MS);
      const timeIsUp = setTimeout(settle, ms, false);
      ask();
    });
  }

  /** The log says that this very process has begun: so all that was in it before the process has been applied. */
  get isCurrent(): boolean {
    const { incarnation, standing } = this.node.snapshot();
    return incarnation !== null && standing === 'voting';
  }

  /** Time begins to pass. */
  begin(): void {
    const { tickMs } = this.#parts.settings.inForce.timings;
    this.#ticker = new Ticker(
      tickMs,
      () => this.#tick(),
      () => this.node.nextTickMs,
    );
    this.#turns.schedule();
  }

  /**
   * Leaves the cluster's service in good order: leadership first, then the connections, then this node's incarnation. One after the other: while there
   * is no leader all clients wait, and other work of this node would slow down the election.
   */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    await handOver(this.#asLeader(), this.#handOverWithinMs);
    this.#parts.logger.info({ connections: this.#service.connections }, 'closing connections');
    await this.pipe.close();
    const stopped = this.#once(() => this.node.stopped);
    this.node.stop();
    await Promise.race([stopped, this.#parts.halt.reason]);
  }

  #asLeader(): MayLead {
    const { node } = this;
    return {
      get leads() {
        return node.core?.role === 'leader';
      },
      // Answered in the turn that takes the wish up, which need not be the next one. Who leads no longer may wait for the one that does.
      transfer: () =>
        new Promise((resolve) => {
          node.administer({ kind: 'transfer', to: null }, ({ kind }) =>
            resolve(kind === 'refused' ? 'none-to-ask' : 'asked'),
          );
        }),
      tried: () => this.#once(() => this.#transferIsOver),
    };
  }

  /** Enough for three tries, within what a stop may take. */
  get #handOverWithinMs(): number {
    const { electionTimeoutMs } = this.#parts.settings.inForce.timings;
    return Math.min(MAX_HAND_OVER_MS, Math.max(LEAST_HAND_OVER_MS, 3 * electionTimeoutMs));
  }

  /** Another node leads, or this one still does and has given that one up. */
  get #transferIsOver(): boolean {
    const { core } = this.node;
    return core?.role === 'leader' ? core.transferTarget === null : this.node.leader() !== null;
  }

  /** Resolves after the first turn that finds it so. */
  #once(isSo: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#awaited = { isSo, resolve };
    });
  }

  /** Ends at once. */
  async close(): Promise<void> {
    this.#ticker?.stop();
    this.#turns.stop();
    await this.pipe.close();
    await this.history.close();
  }

  #tick(): void {
    this.#parts.watch.look(this.#ticker?.lateMs);
    this.node.tick();
    this.#turns.runNow();
    this.#look();
  }

  /** Does what is to be done now and then, when the node is awake anyway. */
  #look(): void {
    if (this.#parts.halt.halted) return;
    const nowMs = performance.now();
    this.#parts.watch.look();
    this.#newest.look(nowMs);
    if (nowMs - this.#noticesAtMs < NOTICES_EVERY_MS) return;
    this.#noticesAtMs = nowMs;
    if (!this.#isLeaving) this.#pushNotices.look();
    if (!this.#isLeaving) this.#service.nodeCommands.continueDepartures();
    this.#parts.files.look();
    this.#parts.shared.look(settingsReplica(this), nowMs);
    if (nowMs - this.#lookedAtMs < POLL_EVERY_MS) return;
    this.#lookedAtMs = nowMs;
    this.#parts.folder.tend();
    this.history.look(nowMs);
    this.#purge.look(nowMs);
    this.#parts.alarms.clients((trouble) => this.#service.has(trouble));
    if (!this.#isLeaving) this.loginsAndMail.look(this.node.core?.role === 'leader' ? 'leader' : 'other');
    this.#clockLog.look();
    this.clusterLog.sayIfRemoved();
    if (this.node.core !== null && !this.#isLeaving) this.#raftLog.look(this.node.leader());
  }

  #turn(): void {
    const { halt } = this.#parts;
    if (halt.halted) return;
    try {
      this.node.turn();
      this.pipe.flush();
    } catch (error) {
      // A broken invariant, or a log that cannot be read: to go on would be to guess. Or the disk failed before this node was whole.
      return halt.because(error);
    }
    if (this.#members === 'to-be-looked-at') {
      this.#members = 'seen';
      this.clusterLog.look();
    }
    if (this.#awaited?.isSo() === true) this.#awaited.resolve();
    this.#look();
    this.#ticker?.look();
  }

  #observe(event: RaftEvent): void {
    this.raftCounts.tell(event);
    this.#raftLog.tell(event);
    this.events.tell(event);
    switch (event.kind) {
      case 'membership-changed':
      case 'incarnation-began':
      case 'standing-changed':
      case 'peer-connected':
        this.#members = 'to-be-looked-at';
        return;
      case 'cluster-founded':
        this.#members = 'to-be-looked-at';
        this.#newest.founded();
        return this.clusterLog.tell(event);
      case 'snapshot-taken':
      case 'snapshot-installed':
        return this.clusterLog.tell(event);
      default:
      // All others are for the log alone.
    }
  }
}

/** Where IRC clients connect: with TLS if there is a port for it, as others than this machine may ask. */
function ircAddressOf({ irc, ircTls }: NodeConfig): string | null {
  if (ircTls !== undefined) return `${formatAddress(ircTls)} with TLS`;
  return irc === undefined ? null : formatAddress(irc);
}

/** A node that may lead, as far as it matters to one that leaves. */
export interface MayLead {
  readonly leads: boolean;
  /** Asks another node to take over. Resolves once it was asked, or if there is none to ask. */
  transfer(): Promise<'asked' | 'none-to-ask'>;
  /** Resolves when there is another leader, or the one that was asked has been given up. */
  tried(): Promise<void>;
}

/** Makes another node lead, if one can, within this time. One that does not take over is given up after an election timeout, and another is tried. */
export async function handOver(node: MayLead, withinMs: number): Promise<void> {
  const timeIsUp = sleep(withinMs, 'time-is-up' as const, { ref: false });
  while (node.leads) {
    if ((await Promise.race([node.transfer(), timeIsUp])) !== 'asked') return;
    if ((await Promise.race([node.tried(), timeIsUp])) === 'time-is-up') return;
  }
}

/** How long to wait between two tries: a new cluster has just elected its first leader. */
const RETRY_MS = 200;

/**
 * A cluster begins by the first version of everything, which any program reads. One that was founded a moment ago, while this process ran, has
 * no node with an older program: its leader raises it to the newest version at once.
 */
class NewestVersion {
  readonly #node: Pick<ClusterNode<unknown>, 'core' | 'administer'>;
  readonly #onRaised: () => void;
  #phase: 'to-be-raised' | 'asked' | 'settled' = 'settled';
  #askedAtMs = Number.NEGATIVE_INFINITY;

  /** `onRaised`: this node, which leads, has done it. */
  constructor(node: Pick<ClusterNode<unknown>, 'core' | 'administer'>, onRaised: () => void) {
    this.#node = node;
    this.#onRaised = onRaised;
  }

  founded(): void {
    this.#phase = 'to-be-raised';
  }

  /** To be called as often as the node does anything. */
  look(nowMs: number): void {
    if (this.#phase !== 'to-be-raised' || this.#node.core?.role !== 'leader') return;
    if (nowMs - this.#askedAtMs < RETRY_MS) return;
    this.#askedAtMs = nowMs;
    this.#phase = 'asked';
    this.#node.administer({ kind: 'raise-version' }, ({ kind }) => {
      this.#phase = kind === 'done' ? 'settled' : 'to-be-raised';
      if (kind === 'done') this.#onRaised();
    });
  }
}

/** The one way in which a node stops by itself: once, with the first reason. */
export class Halt {
  readonly reason: Promise<Error>;
  #resolve: (reason: Error) => void = () => undefined;
  #halted = false;

  constructor() {
    this.reason = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  get halted(): boolean {
    return this.#halted;
  }

  because(reason: unknown): void {
    this.#halted = true;
    this.#resolve(reason instanceof Error ? reason : new Error(String(reason)));
  }
}
