import type { NodeId } from '../../base/ordered-log.ts';
import type { ChangeRefusal, ProposalRefusal, RoleChangeReason } from '../core/effect.ts';
import { votersOf } from '../core/membership.ts';
import { majorityOf } from '../core/quorum.ts';
import type { PeerProgress } from '../core/raft.ts';
import type { DiskSpace } from './disk-space.ts';
import { MembershipPolicy, NewFolders, type AdminDone, type AdminRequest } from './membership-policy.ts';
import { withAnnouncedAddresses, hasSameAddresses, type ClusterMembers } from './peers.ts';
import type { CoreRunner } from './core-runner.ts';
import type { CommandBatch } from './command-batch.ts';
import { ENDED, type IncarnationPayload } from './incarnation-payload.ts';
import {
  encodeMembers,
  type ClusterMember,
  type MemberAddresses,
  type MembersPayload,
} from './members-payload.ts';
import { successorOf, withRetiredFolders } from './retired-folders.ts';
import { doubtfulRaise, outdatedLeaderReason, raiseRefusalReason } from './version-upgrade.ts';
import { floorOf, isAtLeast, newestVersionsOf } from './versions.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import { ClusterClock, LeaderIntake, LogEndSessions, FailureDetector } from './leader-intake.ts';

const matchIndexesOf = (followers: readonly PeerProgress[]): ReadonlyMap<NodeId, number> =>
  new Map(followers.map(({ id, matchIndex }) => [id, matchIndex]));

const isBelowFloor = <Result>({ applier, program }: ReplicaParts<Result>): boolean =>
  !isAtLeast(applier.versions, floorOf(program));

/**
 * The leader's work outside the Raft algorithm (the *core*). It has four jobs:
 * - It accepts the nodes' commands through a `LeaderIntake`, which drops duplicates, and proposes them.
 * - It ends the incarnations of silent or removed nodes.
 * - It proposes the membership changes that `MembershipPolicy` chooses.
 * - It transfers leadership, and raises the cluster's version on request or to the floor.
 *
 * Each node numbers its commands within an *incarnation*, which is one run of its process. Its *session* is
 * that incarnation and its last number. A *folder* is a node's data folder, whose ID changes if it is wiped.
 * A *guest* receives the log without being a member.
 */
export class LeaderDuties<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  readonly #members: ClusterMembers;
  readonly #diskSpace: DiskSpace<Result>;
  readonly #failureDetector: FailureDetector;
  readonly #clock = new ClusterClock();
  /**
   * Chooses the membership changes. It exists exactly while this node leads, so the methods below test it for
   * null to find out whether the node is the leader.
   */
  #policy: MembershipPolicy | null = null;
  /** The voters that came back with a new folder, and receive the log as guests. */
  #newFolders = new NewFolders();
  /** True if the last tick found the membership committed, and no reason of its own to change it. */
  #areMembersSettled = false;
  /**
   * A new leader cannot recognize duplicates until it knows the sessions at the end of its log. It first
   * finishes loading any snapshot, and then `#logEndScan` computes those sessions, a slice of entries per
   * turn. When the scan is complete, `#intake` is created, and collects the accepted commands.
   */
  #intake: LeaderIntake | null = null;
  /** Null until the scan has begun. The scan is *blocked* while its next entry is only on disk. */
  #logEndScan: LogEndSessions | null = null;
  /**
   * Each node's latest incarnation request that arrived while `#intake` was null, or while the node's log
   * had stalled. Its sender would repeat it only after an election timeout.
   */
  readonly #earlyRequests = new Map<NodeId, IncarnationPayload>();
  /**
   * Nodes that sent commands or requested an incarnation while `#intake` was null. They have finished
   * starting, so they are the preferred targets of a leadership transfer.
   */
  readonly #readyNodes = new Set<NodeId>();
  #lagging: readonly NodeId[] = [];
  /**
   * The core's refusals of the last proposal and the last membership change. They are set during
   * `runner.step`, through `proposalRefused` and `changeRefused`.
   */
  #proposalRefusal: ProposalRefusal | null = null;
  #changeRefusal: ChangeRefusal | null = null;
  /** The operator's `raise-version` request whose entry has not been applied yet. */
  #pendingRaise: { readonly done: AdminDone; isAppended: boolean } | null = null;
  /** Whether this leader has accepted or appended the entry that raises the cluster to the floor. */
  #isRaisingToFloor = false;
  /** Ticks until a leader that cannot accept commands may try again to transfer leadership. */
  #ticksUntilTransfer = 0;
  /**
   * How long this leader has been unable to accept commands, because its state machine is loading or far
   * behind.
   */
  #ticksUnready = 0;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;
    this.#runner = replica.runner;
    this.#members = replica.members;
    this.#diskSpace = replica.diskSpace;
    this.#failureDetector = new FailureDetector([], parts.settings.silenceTicks);
    this.membershipChanged();
  }

  ticksSinceHeard(peer: NodeId): number | null {
    return this.#failureDetector.ticksSince(peer);
  }

  /** Learners that do not keep up. Empty unless this node is the leader. */
  get lagging(): readonly NodeId[] {
    return this.#lagging;
  }

  /** Whether the next tick has work to do. */
  get isBusy(): boolean {
    if (this.#policy === null) return false;
    const isRaising = this.#pendingRaise !== null || isBelowFloor(this.#parts);
    return !this.#areMembersSettled || !this.#policy.isIdle || isRaising || this.#intake === null;
  }

  recordContact(peer: NodeId): void {
    this.#failureDetector.recordContact(peer);
  }

  /** Called when the peer has received a snapshot chunk. */
  recordSnapshotProgress(peer: NodeId): void {
    this.#failureDetector.recordSnapshotProgress(peer);
  }

  /**
   * Called when this node's role changes. The reason `removed` means that the leader has committed its own
   * removal.
   */
  roleChanged(reason: RoleChangeReason): void {
    // If this node was the leader, answer the operators' pending requests.
    if (reason === 'removed') this.#policy?.committed();
    this.#policy?.end(this.#parts.core.leader);
    this.#pendingRaise?.done(doubtfulRaise('the leader changed'));

    // Nothing carries over from one leadership to the next.
    this.#policy = null;
    this.#lagging = [];
    this.#intake = null;
    this.#logEndScan = null;
    this.#earlyRequests.clear();
    this.#readyNodes.clear();
    this.#ticksUnready = 0;
    this.#pendingRaise = null;
    this.#isRaisingToFloor = false;

    if (this.#parts.core.role !== 'leader') return;
    this.#policy = new MembershipPolicy(this.#parts.settings.electionTicks, this.#parts.membershipGate);
    this.#newFolders = new NewFolders();
    this.#areMembersSettled = false;
    this.#failureDetector.restart();
  }

  membershipChanged(): void {
    const members = this.#members.inForce?.members ?? [];
    this.#failureDetector.watch(members.map(({ id }) => id).filter((id) => id !== this.#parts.id));
  }

  tick(): void {
    // Followers keep the clock and the failure detector running too. The rest is only for a leader.
    this.#clock.observe(this.#parts.core.log.lastClusterTimeMs, this.#parts.nowMs());
    this.#failureDetector.tick();
    if (this.#policy === null) return;

    this.#changeMembers(this.#policy);
    this.#completePendingRaise();

    // Count the ticks for which this leader has been unready: it is loading a snapshot, or its scan of the
    // log is blocked until entries on disk are applied. A scan that only needs more turns will end soon.
    const intake = this.#readyIntake();
    const isUnready = this.#isLoading || (intake === null && this.#logEndScan?.isBlocked === true);
    this.#ticksUnready = isUnready ? this.#ticksUnready + 1 : 0;
    this.#transferIfUnable();

    // Ending an incarnation appends an entry, which needs the intake and disk space.
    if (intake === null || this.#isDiskFull) return;
    this.#endSilentNodes(intake);
    this.#endNonMembers(intake);
    this.#retryEarlyRequests();
  }

  /** Accepts a node's batch of commands, or sends it a refusal. */
  onCommands(from: NodeId, batch: CommandBatch): void {
    const { incarnation, payload } = batch;
    const intake = this.#readyIntake();
    if (intake === null) {
      this.#readyNodes.add(from);
      return this.#replica.refuse(from, 'not-leader', incarnation);
    }

    if (this.#exceedsUncommittedLimit(intake, batch))
      return this.#replica.refuse(from, 'too-much-uncommitted', incarnation);

    const areDisksFull = this.#isDiskFull || this.#diskSpace.isMajorityFull;
    if (areDisksFull || this.#diskSpace.reserve(payload.length) === 'no-room')
      return this.#replica.refuse(from, 'no-room', incarnation);

    this.#runner.heartbeatIfLargeCopy(payload.length);
    const firstMissingSeq = intake.acceptCommands(from, batch);
    if (firstMissingSeq !== null) this.#replica.refuse(from, 'gap', incarnation, firstMissingSeq);
  }

  onIncarnationRequest(from: NodeId, payload: IncarnationPayload): void {
    if (this.#policy === null || this.#isDiskFull) return;

    // The nonce `ENDED` asks to end the sender's incarnation, so that node is stopping. Any other request
    // must wait while the sender's log has stalled, because the next tick would end the new incarnation.
    const isStarting = payload.nonce !== ENDED;
    const isStalled = isStarting && this.#hasStalledLog(from);
    const intake = this.#readyIntake();
    if (intake !== null && !isStalled) {
      this.#earlyRequests.delete(from);
      intake.acceptIncarnation(from, payload);
      return;
    }

    if (isStarting && !isStalled) this.#readyNodes.add(from);
    this.#earlyRequests.set(from, payload);
  }

  /** The failure detector learns of progress only at a tick, so the node may have caught up since. */
  #hasStalledLog(node: NodeId): boolean {
    const { peers, guests, commitIndex } = this.#parts.core;
    const isBehind = [...peers, ...guests].some(
      ({ id, matchIndex }) => id === node && matchIndex < commitIndex,
    );
    return isBehind && this.#failureDetector.isSilent(node);
  }

  #retryEarlyRequests(): void {
    for (const [from, payload] of this.#earlyRequests) this.onIncarnationRequest(from, payload);
  }

  administer(request: Exclude<AdminRequest, { kind: 'take-snapshot' }>, done: AdminDone): void {
    const { core, id } = this.#parts;
    if (this.#policy === null) {
      done({ kind: 'not-leader', leader: core.leader === id ? null : core.leader });
      return;
    }

    if (request.kind === 'transfer') this.#transfer(request.to, done);
    else if (request.kind === 'raise-version') this.#raiseVersion(done);
    else this.#policy.request(request, done);
  }

  /**
   * Proposes all accepted payloads in one append. If the core refuses them, sends the reason to each
   * submitting node.
   */
  proposeAccepted(): void {
    if (this.#logEndScan !== null) this.#scanToLogEnd();
    const intake = this.#readyIntake();
    if (intake === null) return;
    this.#raiseToFloor(intake);
    if (!intake.hasPending) return;

    const { proposals, from } = intake.take(this.#parts.nowMs());
    this.#proposalRefusal = null;
    // If only this node's clients wait for these entries (`here`), the core may defer sending them to the
    // followers that a majority does not need.
    const awaited = from.size === 1 && from.has(this.#parts.id) ? 'here' : 'anywhere';
    this.#runner.step({ kind: 'propose', proposals, awaited });

    // `step` may have set this field through `proposalRefused`, which the type checker cannot see.
    const refusal = this.#proposalRefusal as ProposalRefusal | null;
    if (refusal === null) {
      this.#intake?.appended();
      if (this.#pendingRaise !== null) this.#pendingRaise.isAppended = true;
      return;
    }

    // Nothing was appended. Forget the payloads, and tell their senders, who will send them again.
    this.#intake?.rollBack();
    if (proposals.some(({ kind }) => kind === 'version')) this.#isRaisingToFloor = false;
    if (this.#pendingRaise?.isAppended === false) {
      const { done } = this.#pendingRaise;
      this.#pendingRaise = null;
      this.#refuseRaise(`the entry was not appended (${refusal}); try again`, done);
    }

    const reason = refusal === 'too-much-uncommitted' ? refusal : 'not-leader';
    for (const node of from)
      this.#replica.refuse(node, reason, this.#parts.applier.sessions.get(node).incarnation);
  }

  proposalRefused(reason: ProposalRefusal): void {
    this.#proposalRefusal = reason;
  }

  changeRefused(reason: ChangeRefusal): void {
    this.#changeRefusal = reason;
  }

  /**
   * Returns the intake if this node leads, is not loading a snapshot, and knows the sessions at the log's
   * end.
   */
  #readyIntake(): LeaderIntake | null {
    if (this.#policy === null || this.#isLoading) return null;

    // Scan the first slice at once, which covers most logs. Each further slice takes a turn.
    if (this.#logEndScan === null) this.#scanToLogEnd();
    return this.#intake;
  }

  /** Continues computing the sessions at the log's end. No command can be accepted until they are known. */
  #scanToLogEnd(): void {
    const { core, backlog, program, nowMs, schedule } = this.#parts;
    if (this.#policy === null || this.#isLoading || this.#intake !== null) return;

    this.#logEndScan ??= new LogEndSessions(backlog.sessions);
    const sessions = this.#logEndScan.scan(core.log, backlog.sessions, program.batches);
    if (sessions === null) {
      // A blocked scan needs no scheduling, because applying entries triggers turns.
      if (!this.#logEndScan.isBlocked) schedule();
      return;
    }

    // The scan is complete. Open the intake, and pass it the requests that had to wait.
    this.#clock.observe(core.log.lastClusterTimeMs, nowMs());
    this.#intake = new LeaderIntake(sessions, this.#clock);
    this.#retryEarlyRequests();
  }

  /**
   * True while the state machine is behind the start of the log, because it is being loaded from a snapshot.
   */
  get #isLoading(): boolean {
    const { core, applier } = this.#parts;
    return applier.appliedIndex < core.log.baseIndex;
  }

  /**
   * Proposes to end the node's incarnation, unless it has ended already. A session's `nonce` identifies the
   * process that holds the incarnation, and the special value `ENDED` means that none does.
   */
  #endIncarnation(node: NodeId, intake: LeaderIntake): void {
    const session = intake.sessions.get(node);
    if (session.nonce === ENDED) return;

    const ending = { node, replaces: session.incarnation, nonce: ENDED };
    if (intake.acceptIncarnation(this.#parts.id, ending) === 'accepted')
      this.#parts.observer({ kind: 'node-silent', node });
  }

  /** Ends the incarnations of the nodes that have been silent, or whose logs have stalled, for too long. */
  #endSilentNodes(intake: LeaderIntake): void {
    const { peers, guests, commitIndex } = this.#parts.core;
    for (const { id, matchIndex } of [...peers, ...guests])
      this.#failureDetector.recordMatchIndex(id, matchIndex, commitIndex);

    for (const node of this.#failureDetector.silentNodes()) this.#endIncarnation(node, intake);
  }

  /**
   * Ends the incarnations of nodes that are no longer members, which also ends their clients' connections.
   */
  #endNonMembers(intake: LeaderIntake): void {
    const { core } = this.#parts;
    if (!core.membershipCommitted) return;

    const members = new Set(core.membership.members.map(({ id }) => id));
    for (const [node] of intake.sessions.entries())
      if (!members.has(node)) this.#endIncarnation(node, intake);
  }

  /** Proposes the next membership change that the policy chooses, if any. Called on every tick. */
  #changeMembers(policy: MembershipPolicy): void {
    const { core, id, folderId, peers, settings } = this.#parts;
    const members = this.#members.inForce;
    if (members === null) return;

    // On most ticks there is nothing to change.
    const hasGuests = this.#newFolders.guests.length > 0;
    this.#areMembersSettled = core.membershipCommitted && !hasGuests && this.#areSettled(members);
    if (policy.isIdle && this.#areMembersSettled) {
      this.#lagging = [];
      return;
    }

    // Show the policy which folder each node is connected with, and how much of the log each has.
    const folders = new Map<NodeId, string>([[id, folderId]]);
    for (const [peer, greeting] of peers.greetings) {
      // A replaced machine may have connected before this node knew of its replacement.
      if (successorOf(greeting, members) === null) folders.set(peer, greeting.folderId);
    }
    const { lastIndex } = core.log;
    const stillCopying = this.#updateGuests(members, folders);
    const unresponsive = core.peers.filter((peer) => peer.ticksSinceHeard >= settings.electionTicks);
    const nextMembers = policy.tick({
      self: id,
      members,
      committed: core.membershipCommitted,
      lastIndex,
      matchIndexes: matchIndexesOf(core.peers),
      folders,
      stillCopying,
      unresponsive: new Set(unresponsive.map((peer) => peer.id)),
      addresses: new Map(members.members.map((member) => [member.id, this.#addressesOf(member)])),
    });
    this.#reportLagging(policy.laggingLearners(members));
    if (nextMembers === null) return;

    const refusal = this.#proposeMembers(members, withRetiredFolders(members, nextMembers));
    if (refusal === null) policy.appended();
    else policy.refused(refusal);
  }

  /**
   * Tells the core which nodes are guests. A voter that came back with a new folder first copies the log as
   * one (see `NewFolders`). Returns the guests that have not finished copying.
   */
  #updateGuests({ members }: MembersPayload, folders: ReadonlyMap<NodeId, string>): ReadonlySet<NodeId> {
    const { core } = this.#parts;
    const hadGuests = this.#newFolders.guests.length > 0;
    const copied = matchIndexesOf(core.guests);
    const stillCopying = this.#newFolders.tick({ members, folders, copied, lastIndex: core.log.lastIndex });

    const { guests } = this.#newFolders;
    if (hadGuests || guests.length > 0) this.#runner.step({ kind: 'guests', ids: guests });
    return stillCopying;
  }

  /** Asks the core to append the membership `next`. Returns null if it was appended, or else the reason. */
  #proposeMembers(current: MembersPayload, next: MembersPayload): ChangeRefusal | null {
    const { core, nowMs } = this.#parts;

    // A full disk is reported as a refusal that the policy retries.
    if (!this.#recordVotersBeforeGrowing(current, next)) return 'another-change-under-way';

    // If the core refuses, `step` sets `#changeRefusal` through `changeRefused`.
    this.#changeRefusal = null;
    const clusterTimeMs = this.#readyIntake()?.stampMs(nowMs()) ?? core.log.lastClusterTimeMs;
    this.#runner.step({ kind: 'change-members', payload: encodeMembers(next), clusterTimeMs });
    return this.#changeRefusal;
  }

  /**
   * Before a sole voter adds a second one, records the new voters on disk, so that a restart knows that this
   * node no longer votes alone. Returns false if the disk is full, and the change must wait.
   */
  #recordVotersBeforeGrowing(current: MembersPayload, nextMembers: MembersPayload): boolean {
    const voters = votersOf(nextMembers);
    if (votersOf(current).length > 1 || voters.length === 1) return true;
    return this.#parts.rememberVoters?.(voters) !== 'no-room';
  }

  #reportLagging(lagging: readonly NodeId[]): void {
    for (const node of lagging)
      if (!this.#lagging.includes(node)) this.#parts.observer({ kind: 'member-lags', node });
    this.#lagging = lagging;
  }

  /** The addresses that a connected member announces, or else those in the log. */
  #addressesOf(member: ClusterMember): MemberAddresses {
    const { id: self, nodes, peers } = this.#parts;
    if (member.id === self) {
      const own = nodes.find(({ id }) => id === self);
      // A program that embeds Raft may leave the addresses to its network. A missing address is therefore not
      // a change.
      return own === undefined || own.peer === '' ? member : own;
    }

    const greeting = peers.greetings.get(member.id);
    return greeting === undefined ? member : withAnnouncedAddresses(member, greeting);
  }

  /**
   * True if the membership needs no change. No member awaits promotion or replaces another, and all folders
   * and addresses match the log.
   */
  #areSettled({ members }: MembersPayload): boolean {
    const { id: self, folderId, peers } = this.#parts;
    const isSettled = (member: ClusterMember): boolean => {
      const { id, role, promote, replaces, folderId: recordedFolder } = member;
      const folder = id === self ? folderId : (peers.outgoingFolder(id) ?? recordedFolder);
      const matchesLog = folder === recordedFolder && hasSameAddresses(member, this.#addressesOf(member));
      const awaitsPromotion = role === 'learner' && promote;
      return !awaitsPromotion && replaces === null && matchesLog;
    };
    return members.every(isSettled);
  }

  /**
   * Whether the batch would exceed `maxUncommittedBytes`. This turn's accepted bytes count too, because all
   * nodes may send at once. One batch always fits, however low the limit.
   */
  #exceedsUncommittedLimit(intake: LeaderIntake, { payload }: CommandBatch): boolean {
    const { core, settings } = this.#parts;
    const uncommittedBytes = core.uncommittedBytes + intake.pendingBytes;
    return uncommittedBytes > 0 && uncommittedBytes + payload.length > settings.maxUncommittedBytes;
  }

  get #isDiskFull(): boolean {
    return this.#diskSpace.isFull;
  }

  /**
   * Transfers leadership if this leader cannot accept commands, because its disk is full or it is still
   * starting (see `#ticksUnready`). It tries at most once per election timeout.
   */
  #transferIfUnable(): void {
    const { core, settings } = this.#parts;
    this.#ticksUntilTransfer -= 1;

    // If all nodes are still starting, a transfer would gain nothing. So wait until one is ready.
    const isHoldingUpOthers = this.#ticksUnready >= settings.electionTicks && this.#readyNodes.size > 0;
    if (!this.#isDiskFull && !isHoldingUpOthers) return;
    if (core.transferTarget !== null || this.#ticksUntilTransfer > 0) return;

    const successor = this.#chooseSuccessor();
    if (successor === undefined) return;
    this.#ticksUntilTransfer = settings.electionTicks;
    this.#runner.step({ kind: 'transfer', to: successor });
  }

  /** Chooses the connected voter with disk space that is most likely to be able to lead, if there is one. */
  #chooseSuccessor(): NodeId | undefined {
    const { core, peers } = this.#parts;
    const voters = core.membership.members.filter(({ role }) => role === 'voter').map(({ id }) => id);

    // Unless a majority has disk space, no leader could commit anything.
    const hasFullDisk = (voter: NodeId): boolean =>
      peers.withFullDisk.has(voter) || (voter === core.id && this.#isDiskFull);
    const votersWithSpace = voters.filter((voter) => !hasFullDisk(voter));
    if (votersWithSpace.length < majorityOf(voters.length)) return undefined;

    // A leader that gives way because it is still starting prefers the nodes that have finished starting.
    const targets = core.peers.filter(({ id }) => votersWithSpace.includes(id) && peers.greetings.has(id));
    const readyTargets = targets.filter(({ id }) => this.#readyNodes.has(id));
    const candidates = !this.#isDiskFull && readyTargets.length > 0 ? readyTargets : targets;

    // The longest log wins. The winner may be unable to lead too, so a tie goes to the next voter after this
    // one: n1 picks n2, and n2 picks n3. Otherwise n1 and n2 could pick each other forever.
    const ownIndex = voters.indexOf(core.id);
    const rotation = [...voters.slice(ownIndex + 1), ...voters.slice(0, ownIndex + 1)];
    const [best] = candidates.toSorted(
      (a, b) => b.matchIndex - a.matchIndex || rotation.indexOf(a.id) - rotation.indexOf(b.id),
    );
    return best?.id;
  }

  /** Handles an operator's request to transfer leadership to `to`, or with null to any up-to-date voter. */
  #transfer(to: NodeId | null, done: AdminDone): void {
    const { core } = this.#parts;
    this.#runner.step({ kind: 'transfer', to });

    // The core ignores an invalid target, and then continues any earlier transfer. So its current target
    // shows whether it accepted this one.
    const target = core.transferTarget;
    if (target !== null && (to === null || to === target)) {
      const what = `transferring leadership to ${to ?? 'the first voter that is up to date'}`;
      return done({ kind: 'done', what });
    }

    // The core ignored the request. It does so if there is no suitable voter, if `to` is not a voter, or if
    // `to` is this node.
    if (to === null)
      return done({ kind: 'refused', why: 'cannot transfer leadership: no other voter is reachable' });
    if (to !== core.id)
      return done({ kind: 'refused', why: `cannot transfer leadership to ${to}: it is not a voter` });
    if (target === null) return done({ kind: 'done', what: `${to} is already the leader` });
    done({ kind: 'refused', why: `a transfer to ${target} is in progress; try again when it has ended` });
  }

  /**
   * Proposes the newest versions that this release supports. `writes` is the version of the data format, and
   * `behaviour` that of the rules.
   */
  #raiseVersion(done: AdminDone): void {
    const { applier, core, program, peers, id } = this.#parts;
    const intake = this.#readyIntake();
    const target = newestVersionsOf(program);
    const memberVersions = { self: id, membership: core.membership, greetings: peers.greetings };

    // This release has nothing newer to offer. That is a success, unless other members run a newer release.
    if (isAtLeast(applier.versions, target)) {
      const why = outdatedLeaderReason(target, memberVersions);
      if (why !== null) return done({ kind: 'refused', why });
      return done({ kind: 'done', what: `the cluster writes version ${applier.versions.writes} already` });
    }

    // Every member must support the new version.
    const why = raiseRefusalReason(target, memberVersions);
    if (why !== null) return this.#refuseRaise(why, done);
    if (this.#pendingRaise !== null) return done(doubtfulRaise('the version is being raised already'));
    if (intake === null) return this.#refuseRaise('this node was just elected; try again', done);

    intake.acceptVersion(id, target);
    this.#pendingRaise = { done, isAppended: false };
  }

  /**
   * Refuses a `raise-version` request. An operator who is refused may reinstall the old release, so the
   * answer is in doubt while another request's entry may still be committed. That may be an earlier leader's,
   * until this one has applied an entry of its own term.
   */
  #refuseRaise(why: string, done: AdminDone): void {
    const { applier, core } = this.#parts;
    const isCertain = this.#pendingRaise === null && applier.lastApplied.term === core.term;
    done(isCertain ? { kind: 'refused', why } : doubtfulRaise(why));
  }

  /**
   * Raises a cluster that is below this release's floor. The entry follows all inherited ones, which thus
   * keep their old rules. If it is lost, the next leader repeats it.
   */
  #raiseToFloor(intake: LeaderIntake): void {
    const { applier, core, program, id } = this.#parts;
    if (!isBelowFloor(this.#parts) || this.#isRaisingToFloor || this.#isDiskFull) return;

    // Every log begins at version 1. The applied version is the cluster's only once the leader has applied
    // all that it inherited, and so an entry of its own term.
    if (applier.lastApplied.term !== core.term) return;

    intake.acceptVersion(id, floorOf(program));
    this.#isRaisingToFloor = true;
  }

  /** Completes a `raise-version` request once its entry has been applied here. */
  #completePendingRaise(): void {
    const { applier, program } = this.#parts;
    if (this.#pendingRaise === null || !isAtLeast(applier.versions, newestVersionsOf(program))) return;

    const what = `the cluster writes version ${applier.versions.writes} from now on`;
    this.#pendingRaise.done({ kind: 'done', what });
    this.#pendingRaise = null;
  }
}
