import { encodeGenesis } from '../../../src/chat/command-codec.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { LogListener, NodeId, OrderedLog } from '../../../src/base/ordered-log.ts';
import type { Random } from '../../../src/raft/core/random.ts';
import { ClusterNode } from '../../../src/raft/driver/cluster-node.ts';
import { decodeMembers, type MemberAddresses } from '../../../src/raft/driver/members-payload.ts';
import type { AdminDone, AdminRequest } from '../../../src/raft/driver/membership-policy.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import type { PeerNetwork } from '../../../src/raft/driver/peers.ts';
import type { ReplicaStore } from '../../../src/raft/driver/make-replica.ts';
import { UNKNOWN_FILE_INFO } from '../../../src/uploads/upload.ts';
import type { Disk } from '../../../src/disk/disk.ts';
import type { DiskLogStore, LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';
import { openFolder, type OpenedFolder } from '../../../src/raft/storage/open-folder.ts';
import type { PipeService } from '../../../src/transport/pipe/pipe-service.ts';
import type { PipeContext, PipeOutput } from '../../../src/transport/pipe/pipe-context.ts';
import { clientKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ChatViews } from '../../../src/chat/views/chat-views.ts';
import { PICTURE, accountOfLink } from '../clients/workload.ts';
import type { DriverChecks } from '../oracle/driver/driver-checks.ts';
import { checkedBelowFloor } from '../oracle/floor-check.ts';
import type { Stream } from './dice.ts';
import type { HistoryDisk } from './history-disk.ts';
import type { LogReads } from './log-reads.ts';
import { withAllCommands } from './whole-log.ts';
import type { Release } from '../../../src/node/release.ts';
import { RecordingMachine, type MachineEvents } from './recording-machine.ts';
import { TICK_MS, type WorldSettings } from './settings.ts';
import { WatchedService, type ReadEvents } from './watched-service.ts';

export interface ProcessParts {
  readonly id: NodeId;
  /** The nodes listed in this node's configuration. */
  readonly nodes: readonly MemberAddresses[];
  readonly joining: boolean;
  readonly release: Release;
  readonly disk: Disk;
  readonly history: HistoryDisk;
  readonly logReads: LogReads;
  readonly settings: WorldSettings;
  /** `chance` gives the node's IDs, and `random` its timeouts and delays. */
  readonly chance: Stream;
  readonly random: Random;
  readonly network: PeerNetwork;
  readonly output: PipeOutput;
  /** Chooses the observer by the folder's contents, because a foreign folder is not checked. */
  readonly eventsOf: (folder: OpenedFolder) => ProcessEvents;
  readonly checksOf: (process: NodeProcess) => DriverChecks;
  readonly diskFailed: () => void;
  readonly schedule: () => void;
  readonly scheduleLater: () => void;
  readonly nowMs: () => number;
  readonly wallTimeMs: () => number;
}

export interface ProcessEvents extends MachineEvents, ReadEvents {
  recovered(log: RecoveredLog, folderId: string): void;
  issued(batch: LogBatch): void;
  durable(batch: LogBatch): void;
  raft(event: RaftEvent): void;
}

/** One run of a node's process, assembled from the real components as in production. */
export class NodeProcess {
  readonly node: ClusterNode<ChatResult>;
  readonly machine: RecordingMachine;
  readonly store: DiskLogStore;
  readonly folder: OpenedFolder;
  /** The incarnations that this process has had. */
  readonly incarnations: number[] = [];
  readonly checks: DriverChecks;
  #service: PipeService | null = null;

  /** Throws what the product throws when it refuses to start. */
  constructor(parts: ProcessParts) {
    const { id, nodes, joining, release, disk, settings, chance, network, nowMs } = parts;
    const { schedule, scheduleLater, diskFailed, random } = parts;
    const randomBytes = (count: number): Uint8Array => chance.bytes(count);
    const folder = openFolder({
      disk,
      nodeId: id,
      segmentBytes: settings.segmentBytes,
      randomBytes,
      configured: nodes.map((node) => node.id),
      onAlarm: () => undefined,
      onFailure: diskFailed,
      keptCommands: settings.keptCommands,
    });

    const { folderId, forgotCluster, store } = folder;
    const events = parts.eventsOf(folder);
    events.recovered(withAllCommands(folder, disk), folderId);
    this.folder = folder;
    this.store = store;
    const checks = parts.checksOf(this);
    this.checks = checks;

    const cold =
      settings.historyFiles === true
        ? parts.history.open(
            () => this.machine,
            () => this.node.isSnapshotOpen,
          )
        : null;
    const commandApplied: MachineEvents['commandApplied'] = (command, result, hash) => {
      events.commandApplied(command, result, hash);
      checks.submissions.onCommandApplied(command);
    };
    this.machine = new RecordingMachine({ ...events, commandApplied }, release.rules, cold);

    this.node = new ClusterNode<ChatResult>(
      {
        ...folder,
        clusterId: clusterOf(folder),
        self: { id, folderId, nodes, joining, forgotCluster },
        store: watched(store, events, parts.logReads, checks),
        snapshots: checks.snapshotFiles.wrapStore(folder.snapshots),
        ...(checks.gate !== null && { membershipGate: checks.gate }),
        rememberVoters: (voters) => {
          checks.upkeep.onVotersRecorded(voters);
          return folder.rememberVoters(voters);
        },
        machine: this.machine,
        genesis: encodeGenesis(settings.chat),
        network,
        observer: (event) => {
          if (event.kind === 'incarnation-began') this.incarnations.push(event.incarnation);
          events.raft(event);
          checks.onEvent(event);
        },
        settings: settings.raft,
        tickMs: TICK_MS,
        program: release.program,
        random,
        randomBytes,
        schedule,
        scheduleLater,
        nowMs,
      },
      (log) => this.#listener(log, parts, events),
    );
  }

  get service(): PipeService {
    if (this.#service === null) throw new Error('the node did not ask for its listener');
    return this.#service;
  }

  /** The node's ordered log. Commands and reads must go through this, and not to `node`, to be checked. */
  get log(): OrderedLog {
    return this.checks.submissions.wrapLog(this.node);
  }

  /** Makes an operator's request, and checks its answer. */
  administer(request: AdminRequest, done: AdminDone = () => undefined): void {
    this.node.administer(request, this.checks.requests.watch(request, done));
  }

  #listener(
    log: OrderedLog,
    { id, nodes, settings, output, nowMs, wallTimeMs }: ProcessParts,
    events: ProcessEvents,
  ): LogListener<ChatResult> {
    const { submissions, notices } = this.checks;
    const clock = { nowMs, wallTimeMs };
    const context = {
      node: id,
      log: submissions.wrapLog(log),
      views: this.machine,
      options: settings.pipe,
      output: checkedBelowFloor(output, () => this.machine.rulesVersion),
      clock,
      nodes,
      ...fakeExternalServices(this.machine),
    };
    const service = new WatchedService(context, events);
    this.#service = service;
    return { ...submissions.wrapListener(service), ...notices.wrapListener(service) };
  }
}

const PICTURE_INFO = { type: 'image/png', width: 64, height: 64 };

/**
 * Fakes of the external services: files, the identity provider and email. Every shared account exists at the
 * provider and has a password reset link.
 */
const fakeExternalServices = (views: ChatViews): Pick<PipeContext, 'sso' | 'accountMail' | 'files'> => ({
  // All nodes have every file at once. `../files` simulates their replication.
  files: {
    site: null,
    makeKey: () => 'key',
    issueUploadTicket: (_account, _bytes, done) => done({ ticket: 'ticket' }),
    ensureReplicated: (id, account, done) =>
      done({
        ...(id.startsWith(PICTURE) ? PICTURE_INFO : UNKNOWN_FILE_INFO),
        id,
        account,
        clusterMs: views.files().ticketClusterMs,
        name: 'notes',
        bytes: 300,
        checksum: 'f'.repeat(64),
      }),
  },
  sso: {
    verifyLoginTicket: (ticket) => ({
      company: clientKeyOf(ticket),
      mail: `${ticket}@example.com`,
      name: ticket,
      displayName: '',
    }),
  },
  accountMail: {
    confirm: () => 'sent',
    requestPasswordReset: () => 'sent',
    invite: () => 'sent',
    verifyResetTicket: (typed) => views.credentialById(`${accountOfLink(typed) ?? ''}123`) ?? null,
  },
});

/**
 * Finds the cluster ID as `openRaftFolder` does. A process may have died after the first log entry but before
 * storing the ID.
 */
function clusterOf(folder: OpenedFolder): string | null {
  const { clusterId, recovered, snapshots } = folder;
  const payload =
    recovered.entries.findLast(({ kind }) => kind === 'members')?.payload ?? snapshots.newest?.meta.members;
  const loggedId = payload === undefined ? null : decodeMembers(payload).clusterId;
  if (clusterId === null && loggedId !== null) folder.rememberCluster(loggedId);
  return clusterId ?? loggedId;
}

/** Wraps the store to report each batch when it is issued and when it is durable. */
function watched(
  store: DiskLogStore,
  events: ProcessEvents,
  reads: LogReads,
  checks: DriverChecks,
): ReplicaStore {
  return {
    ...checks.upkeep.wrapStore(store),
    append: (batch, done) => {
      events.issued(batch);
      store.append(batch, () => {
        events.durable(batch);
        done();
      });
    },
    readEntries: (wanted, done) => reads.read(wanted, done, () => store.readEntries?.(wanted, done)),
    get roomBytes() {
      return store.roomBytes;
    },
    get reserveBytes() {
      return store.reserveBytes;
    },
    get lacks() {
      return store.lacks;
    },
  };
}
