/*
 * A node of a Raft cluster without I/O. It uses `bootstrap.ts` until it belongs to a cluster, and
 * `replica.ts` from then on.
 *
 * The *core* is the Raft algorithm inside the replica. A *greeting* is the handshake on a peer connection,
 * and a *frame* is any later message. A *folder ID* identifies a node's data folder, and changes if the
 * folder is wiped.
 */

import {
  readId,
  type LogListener,
  type NodeId,
  type OrderedLog,
  type ReadId,
  type SubmissionId,
  type SubmitAnswer,
} from '../../base/ordered-log.ts';
import type { QueueMeter } from '../../base/meters.ts';
import { CodecError } from '../codec/bytes.ts';
import type { HardState } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import { DiskForgotError, RaftInvariantError } from '../core/errors.ts';
import { NO_INDEX, NO_TERM } from '../core/ids.ts';
import type { Raft } from '../core/raft.ts';
import type { AdminDone, AdminRequest } from './membership-policy.ts';
import type { Applier } from './applier.ts';
import {
  DuplicateNodes,
  admitToCluster,
  admitToBootstrap,
  discoverCluster,
  decideBootstrap,
  firstEntryOf,
  duplicateRefusal,
  frameForEmptyNode,
  type Admission,
} from './bootstrap.ts';
import { LostMajorityWatch, recordDataLoss, recoveringReason } from './node-core.ts';
import { encodeFrame, mayOvertake } from './frames.ts';
import { makeReplica, type ClusterNodeParts, type ReplicaInput, type ReplicaStart } from './make-replica.ts';
import { nodeNameProblem } from './node-name.ts';
import { emptyStatus, replicaStatus, type NodeSnapshot } from './node-status.ts';
import { PassedTicks } from './passed-ticks.ts';
import { ForeignCallers, clusterIdIn, isRefusalOfOtherCluster } from './other-clusters.ts';
import { Peers, type Greeting, type LinkProblem, type PeerNetworkListener } from './peers.ts';
import { DEFAULT_SUPPORTED_VERSIONS, type SupportedVersions } from './versions.ts';
import { outdatedPeerReason } from './version-upgrade.ts';
import type { Replica } from './replica.ts';
import { replacedMachineText, successorOf } from './retired-folders.ts';
import { Submitter } from './submitter.ts';

export type { ClusterNodeParts, RaftSettings } from './make-replica.ts';

/** The supported versions of the peer protocol, which defines greetings and frames. */
export const PEER_PROTOCOL = { lowest: 1, highest: 1 } as const;

/**
 * How long the status warns of a second process under a member's name, in multiples of `silenceTicks`. That
 * setting is the time after which a leader gives up on a silent node.
 */
const DUPLICATE_MEMORY_TIMEOUTS = 10;

/**
 * A node with an empty folder passes through these phases in order. A node with a log starts in `running`.
 */
type Phase<Result> =
  | { readonly kind: 'bootstrapping'; waitingFor: string | null }
  /** The cluster's first record is being written to disk. */
  | { readonly kind: 'storing-first-entry' }
  | {
      readonly kind: 'running';
      readonly clusterId: string;
      readonly replica: Replica<Result>;
      readonly applier: Applier<Result>;
    };

/**
 * One node of a cluster, and the ordered log that the chat is built on. It bootstraps a cluster, joins an
 * existing one, or resumes from its log.
 *
 * It does no I/O itself. It queues its inputs, and processes them in *turns*. Call `turn` whenever it has
 * called your `schedule` callback. `library/start-replica.ts` shows how to assemble one. `replicaSettings()`
 * returns the settings of `startReplica`, and `PromisedLog` turns its results into promises.
 *
 * Given the option `tickMs`, it sleeps while nothing is due. Call `tick` at the time `nextTickMs`, which each
 * `turn` may change. A `Ticker` does that if you give it `() => node.nextTickMs`, and call `Ticker.look`
 * after each `turn` so that it rereads that time.
 *
 * If a later release of your program applies commands differently, declare the versions that it supports in
 * the option `program`. Once all members support the new version and an operator requests `raise-version`,
 * the state machine's `behaviourChanged` is called at the same index everywhere.
 */
export class ClusterNode<Result> implements OrderedLog, PeerNetworkListener {
  readonly #parts: ClusterNodeParts<Result>;
  readonly #supportedVersions: SupportedVersions;
  readonly #listener: LogListener<Result>;
  /** The queue of this node's own commands. It accepts them even before the node has a cluster. */
  readonly #submitter: Submitter;
  readonly #peers = new Peers();
  readonly #duplicates: DuplicateNodes;
  readonly #foreignCallers = new ForeignCallers(() => this.#parts.nowMs());
  readonly #processId: string;
  /** Why the log cannot store this node's name, or null if it can. */
  readonly #nameProblem: string | null;
  readonly #lostMajority: LostMajorityWatch;
  /** The peers whose unfinished large frame was already reported to the core in this tick. */
  readonly #arriving = new Set<NodeId>();
  /** Reads that were started before the node had a cluster. The next turn reports their failure. */
  #failedReads: ReadId[] = [];
  #phase: Phase<Result> = { kind: 'bootstrapping', waitingFor: null };
  /** Why this node did not join a new cluster that lists it as an initial member. */
  #configMismatch: string | null = null;
  /** A disk error from storing the cluster ID, which the next turn throws. Null if there was none. */
  #startFailure: unknown = null;
  #nextReadId = 1;
  #stopping = false;
  /**
   * An idle node sleeps through several *ticks* (the core's units of time). This object counts how many must
   * be delivered to the core when a message or the timer wakes the node.
   */
  readonly #passedTicks: PassedTicks;
  #ticksUntilAnnounce = 0;

  /** Throws `CodecError` if the log cannot be read, and `VersionError` if it needs a later release. */
  constructor(parts: ClusterNodeParts<Result>, createListener: (log: OrderedLog) => LogListener<Result>) {
    this.#parts = parts;
    this.#supportedVersions = parts.program ?? DEFAULT_SUPPORTED_VERSIONS;
    this.#submitter = new Submitter(parts.self.id, parts.settings.submitter);
    this.#duplicates = new DuplicateNodes(DUPLICATE_MEMORY_TIMEOUTS * parts.settings.silenceTicks);
    this.#processId = Buffer.from(parts.randomBytes(16)).toString('hex');
    this.#nameProblem = nodeNameProblem(parts.self.id);
    this.#lostMajority = new LostMajorityWatch(parts.recoverWords);
    this.#passedTicks = new PassedTicks(parts.tickMs, parts.nowMs());
    this.#listener = createListener(this);

    // A node with an empty folder stays in the phase `bootstrapping`.
    const { recovered, clusterId, snapshots } = parts;
    const { hardState, base, entries: log } = recovered;
    const belongsToCluster = log.length > 0 || snapshots.newest !== null || clusterId !== null;
    if (belongsToCluster) this.#startReplica(clusterId, { hardState, base, log });

    // In the first turn, a single node bootstraps its cluster, and a node of a larger one reports what it
    // waits for.
    parts.schedule();
  }

  // The ordered log, for the services built on it.

  /**
   * Submits a command. If the log cannot store this node's name, the refusal has the reason `stopping`, and
   * the real cause in `why`.
   */
  submit(command: Uint8Array): SubmitAnswer & { readonly why?: string } {
    if (this.#nameProblem !== null) return { kind: 'refused', reason: 'stopping', why: this.#nameProblem };
    if (this.#stopping) return { kind: 'refused', reason: 'stopping' };
    if (this.#replica?.diskSpace.isMajorityFull === true) return { kind: 'refused', reason: 'no-room' };

    const answer = this.#submitter.submit(command);
    this.#parts.schedule();
    return answer;
  }

  withdraw(id: SubmissionId): 'withdrawn' | 'in-doubt' {
    return this.#submitter.withdraw(id);
  }

  /** Starts a linearizable read. The listener later gets `readSafe` or `readFailed` with the returned ID. */
  read(): ReadId {
    const id = readId(this.#nextReadId);
    this.#nextReadId += 1;

    // Without a cluster, the read fails in the next turn. By then the caller knows its ID.
    if (this.#phase.kind === 'running') this.#phase.replica.enqueue({ kind: 'read', id });
    else this.#failedReads.push(id);
    this.#parts.schedule();
    return id;
  }

  /** How full the queue of this node's own commands is, from 0 to 1. At 1 the next command is refused. */
  get pressure(): number {
    return this.#submitter.pressure;
  }

  /** The memory of this node's own commands that are not applied yet. */
  get commandsMeter(): QueueMeter {
    return this.#submitter.meter;
  }

  leader(): NodeId | null {
    return this.#replica?.core.leader ?? null;
  }

  /*
   * The next two getters have released names that sound alike. They differ for a node that is joining:
   *
   *                                               isRemoved   isLeftOut
   *   a member                                    false       false
   *   joining, and copying older memberships      true        false
   *   removed, and no longer served by a leader   true        true
   */

  /** True once this node's removal has taken full effect, so that commands and reads would wait forever. */
  get isLeftOut(): boolean {
    return this.#replica?.membershipNotifier.isRemovalComplete === true;
  }

  /** True if the newest committed membership that this node knows does not list it. */
  get isRemoved(): boolean {
    return this.#replica?.membershipNotifier.isMissingFromMembership === true;
  }

  /** The core, for inspection. Null until this node has joined a cluster. */
  get core(): Raft | null {
    return this.#replica?.core ?? null;
  }

  /**
   * The last inputs of the core, as JSON for `conclave replay`; null before this node has joined a cluster.
   */
  get recording(): string | null {
    return this.#replica === null ? null : this.#recordingOf(this.#replica, null);
  }

  /**
   * Whether the last turn ended between two commands of a log entry, which the setting `splitsEntries`
   * allows. The state then belongs to no log index.
   */
  get isMidEntry(): boolean {
    return this.#replica?.isMidEntry === true;
  }

  /** Whether a snapshot is being taken or loaded. */
  get isSnapshotOpen(): boolean {
    return this.#replica?.snapshots.isBusy === true;
  }

  /** The peers that refuse this node, cannot be reached, or belong to another cluster, sorted by name. */
  get linkProblems(): readonly LinkProblem[] {
    const { refusals, dialFailures } = this.#peers;
    const problems = new Map<NodeId, LinkProblem>();
    for (const [peer, why] of dialFailures) problems.set(peer, { kind: 'unreachable', peer, why });
    for (const [peer, why] of refusals) {
      const kind = isRefusalOfOtherCluster(this.#parts.self.id, why) ? 'other-cluster' : 'refused';
      problems.set(peer, { kind, peer, why });
    }

    // Only members are redialled, so what is known about other nodes would never be updated.
    const members = this.#replica?.members.inForce?.members;
    for (const peer of problems.keys()) if (members?.every(({ id }) => id !== peer)) problems.delete(peer);

    for (const peer of this.#foreignCallers.names)
      problems.set(peer, { kind: 'other-cluster', peer, why: 'it has another cluster ID' });
    return [...problems.values()].toSorted((a, b) => (a.peer < b.peer ? -1 : 1));
  }

  // The peer network's inputs.

  /** Builds the handshake that this node sends to a peer. */
  greetingFor(peer: NodeId): Greeting {
    const { id, folderId, nodes } = this.#parts.self;

    // An address that is not configured is not announced.
    const { peer: address = '', client, http } = nodes.find((node) => node.id === id) ?? {};
    return {
      versions: PEER_PROTOCOL,
      reads: this.#supportedVersions.reads,
      behaviour: this.#supportedVersions.behaviour,
      from: id,
      to: peer,
      folderId,
      formerFolderIds: [],
      process: this.#processId,
      clusterId: this.#phase.kind === 'running' ? this.#phase.clusterId : null,
      address: address === '' ? null : address,
      client,
      http,
      timings: this.#timings,
      listedAt: this.#replica?.members.indexIfListed(folderId),
    };
  }

  /**
   * The timings as text, which peers compare with their own. Undefined if this node does not compare them.
   */
  get #timings(): string | undefined {
    const { tickMs, settings, timingsDiffer } = this.#parts;
    if (tickMs === undefined || timingsDiffer === undefined) return undefined;
    return `electionTimeoutMs ${settings.electionTicks * tickMs} and heartbeatMs ${settings.heartbeatTicks * tickMs}`;
  }

  /** Decides whether to accept the connection of the peer that sent this greeting. */
  admit(greeting: Greeting): Admission {
    const outdated = outdatedPeerReason(this.#supportedVersions, greeting);
    if (outdated !== null) return { kind: 'refused', why: outdated };

    if (this.#phase.kind !== 'running') return admitToBootstrap(this.#parts.self, greeting);

    if (this.#peers.isOtherCluster(greeting.clusterId)) this.#foreignCallers.record(greeting.from);

    const { clusterId, replica } = this.#phase;
    const admission = admitToCluster(clusterId, replica.members.inForce?.members ?? null, greeting);
    if (admission.kind === 'refused') return admission;
    return this.#refusalIfReplaced(replica, greeting) ?? this.#admitUnlessDuplicate(replica, greeting);
  }

  /** Called when this node's outgoing connection to the peer is established. */
  connected(peer: NodeId, greeting: Greeting): void {
    this.#peers.connected(peer, greeting);
    this.#parts.observer({ kind: 'peer-connected', peer });

    if (greeting.timings !== undefined && greeting.timings !== this.#timings)
      this.#parts.timingsDiffer?.(
        `${peer} runs with ${greeting.timings}, and ${greeting.to} with ${this.#timings}. Use the same on all nodes, or they may hold needless elections.`,
      );

    if (this.#phase.kind === 'running') {
      this.#announceToEmptyNodes(this.#phase.replica);
      this.#phase.replica.connected(peer);
    }
    this.#parts.schedule();
  }

  /** Called when the peer's incoming connection has been admitted. */
  accepted(peer: NodeId, greeting: Greeting): void {
    this.#peers.recordIncoming(peer, greeting);
    this.#foreignCallers.forget(peer);
    this.#duplicates.recordAccepted(greeting);
    this.#parts.schedule();
  }

  /** Called when the peer has refused this node's connection. */
  refused(peer: NodeId, why: string): void {
    this.#peers.refused(peer, why);
    this.#parts.schedule();
  }

  dialFailed(peer: NodeId, why: string): void {
    this.#peers.dialFailed(peer, why);
    this.#parts.schedule();
  }

  disconnected(peer: NodeId, why: string): void {
    this.#peers.disconnected(peer);
    this.#parts.observer({ kind: 'peer-disconnected', peer, why });
    this.#parts.schedule();
  }

  /** Called when the peer's process seems to be gone, which matters if it is the leader. */
  unreachable(peer: NodeId): void {
    this.#enqueue({ kind: 'leader-suspected', leader: peer });
  }

  received(from: NodeId, frames: readonly Uint8Array[]): void {
    this.#runTicks(this.#passedTicks.takeBeforeMessage(this.#parts.nowMs()));

    // The phase is checked for each frame, because a frame can end the bootstrapping. Any frame also shows
    // that its sender has joined the cluster, even if it greeted with an empty folder.
    const folderId = this.#peers.incomingFolder(from);
    for (const bytes of frames) {
      // Read the sender's cluster in every phase, and at once. A new cluster's node sends its first entry
      // before any Raft message, but may never repeat it.
      const clusterId = clusterIdIn(bytes);
      if (clusterId !== null) this.#peers.recordCluster(from, clusterId);
      if (this.#peers.isForeignSender(from)) return this.#foreignCallers.record(from);

      if (this.#phase.kind === 'running') {
        this.#peers.joined(from, this.#phase.clusterId);
        this.#phase.replica.enqueue({ kind: 'frame', from, folderId, bytes });
      } else if (this.#phase.kind === 'bootstrapping') this.#onFrameWhileBootstrapping(from, bytes);
    }
  }

  /** Called while a large frame is still arriving, which shows that its sender is alive. */
  arriving(from: NodeId): void {
    this.#runTicks(this.#passedTicks.takeBeforeMessage(this.#parts.nowMs()));
    if (this.#arriving.has(from) || this.#peers.isForeignSender(from)) return;
    this.#arriving.add(from);
    this.#enqueue({ kind: 'arriving', from });
  }

  /** Tells the network which frames are short and urgent, so that it may send them ahead of queued ones. */
  readonly mayOvertake = mayOvertake;

  /** Call this on every tick or, if `tickMs` is set, when `nextTickMs` is reached. */
  tick(): void {
    this.#runTicks(this.#passedTicks.takeDue(this.#parts.nowMs()));
  }

  /**
   * When `tick` is to be called next, by the clock of `nowMs`; null without `tickMs`. Each turn may change
   * it.
   */
  get nextTickMs(): number | null {
    return this.#passedTicks.nextMs;
  }

  /** Milliseconds since the last tick that was delivered to the core. */
  get uncountedMs(): number {
    return this.#passedTicks.uncountedMs(this.#parts.nowMs());
  }

  #runTicks(ticks: number): void {
    for (let left = ticks; left > 0; left -= 1) this.#tick();
  }

  #tick(): void {
    this.#duplicates.tick();
    if (this.#arriving.size > 0) this.#arriving.clear();

    // An objection can end without any input.
    if (this.#phase.kind === 'bootstrapping' && this.#parts.bootstrapObjection !== undefined)
      this.#parts.schedule();

    if (this.#phase.kind !== 'running') return;
    this.#phase.replica.enqueue({ kind: 'tick' });

    // Once per election timeout, invite empty nodes, and check whether a majority has lost its data.
    this.#ticksUntilAnnounce -= 1;
    if (this.#ticksUntilAnnounce > 0) return;
    this.#ticksUntilAnnounce = this.#parts.settings.electionTicks;
    this.#announceToEmptyNodes(this.#phase.replica);
    this.#reportLostMajority(this.#phase.replica);
    this.#announceToOtherClusters(this.#phase.replica);
  }

  /** Sends the membership, which has the cluster ID, to nodes that may still take this one for empty. */
  #announceToOtherClusters({ members: { payload } }: Replica<Result>): void {
    if (payload === null) return;

    // No node adopts a membership with this commit index.
    const report = { commitIndex: NO_INDEX, members: payload };
    for (const peer of this.#peers.foreignRecipients)
      this.#parts.network.send(peer, [encodeFrame({ kind: 'cluster', report })]);
  }

  /** Tells the operator if no leader can be elected, because most voters came back with other folders. */
  #reportLostMajority({ core, members }: Replica<Result>): void {
    const { self, observer } = this.#parts;
    const folderOf = (node: NodeId): string | undefined =>
      node === self.id ? self.folderId : this.#peers.outgoingFolder(node);

    const why = this.#lostMajority.check(core.leader, members.inForce?.members ?? [], folderOf);
    if (why !== null) observer({ kind: 'waiting', for: why });
  }

  /** Transfers leadership to the given node, or with null to the first voter that is up to date. */
  transfer(to: NodeId | null): void {
    this.#enqueue({ kind: 'transfer', to });
  }

  /**
   * Runs an operator's request. `done` is called once, in a later turn, when the request is committed or
   * refused, or when a long one has started.
   */
  administer(request: AdminRequest, done: AdminDone): void {
    if (this.#phase.kind === 'running') this.#phase.replica.enqueue({ kind: 'administer', request, done });
    else done({ kind: 'refused', why: 'this node does not belong to a cluster yet' });
  }

  /**
   * Starts a graceful stop. It transfers leadership, lets pending commands finish, and records in the log
   * that this process has ended. See `stopped`.
   */
  stop(): void {
    this.#stopping = true;
    this.#replica?.stop();
    this.#parts.schedule();
  }

  get stopped(): boolean {
    return this.#stopping && (this.#replica === null || this.#replica.stopped);
  }

  /**
   * Runs one turn. Throws `RaftInvariantError`, `CodecError`, `VersionError` or `DiskError` when the node
   * must stop. After a `DiskForgotError`, a kind of `RaftInvariantError`, it may be restarted, because the
   * folder records the problem.
   */
  turn(): void {
    if (this.#startFailure !== null) throw this.#startFailure;

    const failedReads = this.#failedReads;
    this.#failedReads = [];
    for (const id of failedReads) this.#listener.readFailed(id, 'no-leader');

    this.#runTicks(this.#passedTicks.takeBeforeMessage(this.#parts.nowMs()));
    if (this.#phase.kind === 'bootstrapping') this.#tryBootstrap(this.#phase);
    if (this.#phase.kind === 'running') this.#runReplica(this.#phase.replica);

    // The node may sleep until its next work is due.
    this.#passedTicks.plan(this.#replica?.ticksUntilDue ?? this.#parts.settings.heartbeatTicks);
  }

  /** Returns this node's role, leader, indexes and members. */
  status(): NodeSnapshot {
    const { self, machine, snapshots, doubt } = this.#parts;
    if (this.#phase.kind !== 'running') {
      const waitingFor = this.#phase.kind === 'bootstrapping' ? this.#phase.waitingFor : 'its disk';
      return emptyStatus(self, machine.stateHash(), waitingFor, this.#supportedVersions.reads.highest);
    }

    const { replica, applier, clusterId } = this.#phase;
    return replicaStatus({
      self,
      clusterId,
      replica,
      applier,
      peers: this.#peers,
      twins: this.#duplicates.messages,
      snapshot: snapshots.newest,
      doubt: recoveringReason(replica.membershipNotifier.votingStatus, doubt?.what ?? null, self),
      waitingFor: this.#lostMajority.reason,
      highestReadable: this.#supportedVersions.reads.highest,
    });
  }

  get #replica(): Replica<Result> | null {
    return this.#phase.kind === 'running' ? this.#phase.replica : null;
  }

  #runReplica(replica: Replica<Result>): void {
    try {
      replica.turn();
    } catch (error) {
      if (!(error instanceof RaftInvariantError)) throw error;

      // The node stops. First save the evidence: the core's last inputs, and any proof of lost data.
      const file = this.#parts.keepRecording?.(this.#recordingOf(replica, error.message)) ?? null;
      if (error instanceof DiskForgotError) recordDataLoss(error, this.#parts.noteForgotten);
      if (file !== null) error.message += `. Attach ${file} to a bug report; conclave replay --from shows it`;
      throw error;
    }
  }

  #recordingOf({ core }: Replica<Result>, error: string | null): string {
    // Recorded times come from the monotonic clock. The difference converts them to wall-clock time.
    const dateMs = this.#parts.wallTimeMs?.() ?? performance.timeOrigin + performance.now();
    return JSON.stringify(core.recorder.recording(dateMs - this.#parts.nowMs(), error));
  }

  #enqueue(input: ReplicaInput): void {
    this.#replica?.enqueue(input);
  }

  /** Refuses a replaced machine, even while its successor is down. Returns null for any other sender. */
  #refusalIfReplaced({ core, members }: Replica<Result>, greeting: Greeting): Admission | null {
    const successor = members.inForce === null ? null : successorOf(greeting, members.inForce);
    if (successor === null) return null;

    // An uncommitted replacement may be undone, and the sender may even be the next leader. A node that has
    // just started does not know what is committed, but a successor is only promoted after that commit.
    if (!core.membershipCommitted && successor.role !== 'voter') return null;

    // The folder may have rejoined while this node was down, and may even be the only possible leader.
    const { from, listedAt = 0 } = greeting;
    if (listedAt > core.membershipIndex) return null;

    const why = replacedMachineText(greeting, successor);
    const what = this.#duplicates.recordWarning(from, `two processes run as ${from}: ${why}`);
    if (what !== null) this.#parts.observer({ kind: 'twins-seen', node: from, what });
    return { kind: 'refused', why };
  }

  /**
   * Refuses a second process while the member of that name is connected. Otherwise the two would displace
   * each other forever. Events and the status call such processes `twins`.
   */
  #admitUnlessDuplicate(replica: Replica<Result>, greeting: Greeting): Admission {
    const { from, folderId } = greeting;
    const memberFolderId = replica.members.inForce?.members.find(({ id }) => id === from)?.folderId;
    if (memberFolderId === undefined) return { kind: 'admitted' };
    if (!this.#isDuplicate(replica, greeting, memberFolderId)) return { kind: 'admitted' };

    const message = this.#duplicates.recordRejected(from, memberFolderId, folderId);
    if (message !== null) this.#parts.observer({ kind: 'twins-seen', node: from, what: message });
    return { kind: 'refused', why: duplicateRefusal(from, memberFolderId, folderId) };
  }

  /** Whether another process already runs as the member that sent this greeting. */
  #isDuplicate(replica: Replica<Result>, greeting: Greeting, memberFolderId: string): boolean {
    const { from, folderId } = greeting;
    const isSilent = (replica.leadership.ticksSinceHeard(from) ?? 0) >= this.#parts.settings.silenceTicks;

    // If two processes run on copies of the member's folder, the older one is the duplicate.
    // It is admitted again once the newer one has gone silent.
    if (folderId === memberFolderId) return !isSilent && this.#duplicates.isSuperseded(greeting);

    // A process with another folder may be the member itself, after a wipe. It is a duplicate only while the
    // member's own folder is connected too. A leader treats a long-silent member as gone, even if its
    // connection is still open.
    const isMemberConnected = this.#peers.outgoingFolder(from) === memberFolderId;
    const isMemberGone = replica.core.role === 'leader' && isSilent;
    return isMemberConnected && !isMemberGone;
  }

  /**
   * Bootstraps the cluster if that is this node's job and all nodes are ready. Otherwise reports what it
   * waits for.
   */
  #tryBootstrap(phase: Extract<Phase<Result>, { kind: 'bootstrapping' }>): void {
    const objection = this.#parts.bootstrapObjection?.() ?? null;
    const decision = decideBootstrap(
      this.#parts.self,
      this.#peers.greetings,
      this.#peers.refusals,
      objection,
    );
    if (decision.kind === 'wait') {
      const waitingFor = this.#configMismatch ?? decision.for;
      if (phase.waitingFor === waitingFor) return;
      phase.waitingFor = waitingFor;
      this.#parts.observer({ kind: 'waiting', for: waitingFor });
      return;
    }

    const clusterId = Buffer.from(this.#parts.randomBytes(16)).toString('hex');
    this.#startAsInitialMember(
      firstEntryOf(clusterId, decision.members, this.#parts.genesis),
      clusterId,
      this.#parts.self.id,
    );
  }

  /**
   * Handles a frame that arrives while the folder is empty. The frame may identify the cluster that this node
   * is to join.
   */
  #onFrameWhileBootstrapping(from: NodeId, bytes: Uint8Array): void {
    try {
      const cluster = discoverCluster(this.#parts.self, bytes);
      switch (cluster.kind) {
        case 'initial-member':
          this.#startAsInitialMember(cluster.firstEntry, cluster.clusterId, from);
          break;
        case 'member':
          this.#startAsMember(cluster.clusterId);
          break;
        case 'misfit':
          // The cluster lists this node, whose configuration does not match. The next turn reports that.
          this.#configMismatch = cluster.why;
          break;
        case 'nothing':
          break;
        default:
          cluster satisfies never;
      }
      this.#parts.schedule();
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      this.#parts.observer({ kind: 'bad-frame', from, why: error.message });
    }
  }

  /** Starts as an initial member of a new cluster, whose first entry `bootstrapNode` has created. */
  #startAsInitialMember(firstEntry: Entry, clusterId: string, bootstrapNode: NodeId): void {
    const hardState: HardState = { term: firstEntry.term, votedFor: null, standing: 'voting' };
    this.#persistAndStart(
      clusterId,
      { hardState, base: { index: NO_INDEX, term: NO_TERM }, log: [firstEntry] },
      () => this.#parts.observer({ kind: 'cluster-founded', clusterId, by: bootstrapNode }),
    );
  }

  /** Joins an existing cluster with an empty log, to copy everything from the leader. */
  #startAsMember(clusterId: string): void {
    const { hardState } = this.#parts.recovered;
    this.#persistAndStart(
      clusterId,
      { hardState, base: { index: NO_INDEX, term: NO_TERM }, log: [] },
      () => undefined,
    );
  }

  /** Makes the start of this node's log durable, then starts the replica. */
  #persistAndStart(clusterId: string, start: ReplicaStart, onDurable: () => void): void {
    this.#phase = { kind: 'storing-first-entry' };
    const { hardState, log: entries } = start;
    this.#parts.store.append({ hardState, reset: null, truncateFrom: null, entries }, () => {
      try {
        this.#parts.rememberCluster(clusterId);
      } catch (error) {
        // This process cannot rely on its disk, so it stops. The first record is durable, and the next start
        // stores the cluster ID.
        this.#startFailure = error;
        this.#parts.schedule();
        return;
      }

      onDurable();
      this.#startReplica(clusterId, start);
      this.#parts.schedule();
    });
  }

  /**
   * Starts the replica. `storedClusterId` comes from the folder, and is used if the log has no membership
   * yet.
   */
  #startReplica(storedClusterId: string | null, start: ReplicaStart): void {
    const { self, observer, doubt } = this.#parts;
    const components = { submitter: this.#submitter, peers: this.#peers, listener: this.#listener };
    const { replica, applier } = makeReplica(this.#parts, this.#supportedVersions, start, components);

    const clusterId = replica.members.inForce?.clusterId ?? storedClusterId;
    if (clusterId === null) throw new CodecError('the log does not begin with a members entry');
    this.#phase = { kind: 'running', clusterId, replica, applier };
    this.#peers.setOwnCluster(clusterId);

    // `doubt` describes the data loss or damage that was found in the folder at startup, if any.
    const why = recoveringReason(replica.membershipNotifier.votingStatus, doubt?.what ?? null, self);
    if (why !== null) observer({ kind: 'recovering', why });

    // Tell the replica what happened before it existed: peers have connected, and `stop` may have been
    // called.
    for (const peer of this.#peers.greetings.keys()) replica.enqueue({ kind: 'peer-connected', peer });
    this.#announceToEmptyNodes(replica);
    if (this.#stopping) replica.stop();
  }

  /** Announces the cluster to the peers that greeted with an empty folder and have not joined since. */
  #announceToEmptyNodes({ core, members }: Replica<Result>): void {
    const { inForce, payload } = members;
    if (inForce === null || payload === null) return;

    for (const [peer, greeting] of this.#peers.greetings) {
      if (greeting.clusterId !== null) continue;
      const frame = frameForEmptyNode(core, inForce, payload, greeting);
      if (frame !== null) this.#parts.network.send(peer, [encodeFrame(frame)]);
    }
  }
}
