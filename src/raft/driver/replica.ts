/*
 * The event loop of a cluster member, and its graceful stop. The *core* is the Raft algorithm without I/O: it
 * takes inputs, and returns *effects* to carry out. A *turn* is one pass over the queued inputs, and a *tick*
 * is the core's unit of time. An *incarnation* is one numbered run of a node's process, as recorded in the
 * log. A *frame* is one message between nodes.
 */

import type { Incarnation, NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import type { WriteSeq } from '../core/ids.ts';
import { votersOf, type Membership, type VotingStatus } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import { ApplyTurn } from './applier.ts';
import { DiskSpace } from './disk-space.ts';
import { MembershipNotifier } from './membership-notifier.ts';
import { ClusterMembers } from './peers.ts';
import { CoreRunner, type OtherEffect } from './core-runner.ts';
import { TurnTime } from './turn-time.ts';
import { REMOVED_REASON, SUPERSEDED_REASON, type NodeCore } from './node-core.ts';
import { decodePeerFrame, type Frame, type RefusalReason } from './frames.ts';
import { LeaderDuties } from './leader-duties.ts';
import { OwnSession, type LeaderMessage } from './sessions.ts';
import type { ReplicaInput, ReplicaParts } from './make-replica.ts';
import { Snapshots } from './snapshots.ts';

/**
 * A follower considers its leader late after this fraction of the shortest election timeout without a
 * message. A leader sends at least three heartbeats per timeout, so by then two were due.
 */
const ON_TIME_SHARE = 2 / 3;

/**
 * Runs one node's Raft core by feeding it inputs and carrying out its effects. Each turn steps the queued
 * inputs and merges their effects into one disk batch, one write per peer and one pass of applying. It does
 * no I/O itself. The disk, the network and the clock are injected.
 */
export class Replica<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #core: NodeCore;
  #inbox: ReplicaInput[] = [];
  #reportedLeader: NodeId | null = null;
  #stopping: GracefulStop | null = null;
  /** The voting status last reported to the observer. */
  #reportedStatus: VotingStatus;
  /** Whether a tick has passed in this turn. */
  #hasTicked = false;

  /*
   * The replica's components. They share its lifetime, and reach each other through these fields. `runner`
   * steps the core, `ownSession` submits this node's commands, `applying` feeds the state machine, and
   * `leadership` does a leader's work outside the core.
   */

  readonly time: TurnTime;
  readonly members: ClusterMembers;
  readonly runner: CoreRunner<Result>;
  readonly ownSession: OwnSession<Result>;
  readonly applying: ApplyTurn<Result>;
  readonly snapshots: Snapshots<Result>;
  readonly diskSpace: DiskSpace<Result>;
  readonly leadership: LeaderDuties<Result>;
  readonly membershipNotifier: MembershipNotifier<Result>;

  constructor(parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#core = parts.core;
    this.#reportedStatus = parts.core.standing;

    // The order matters, because a component's constructor may read the components before it.
    this.time = new TurnTime(parts.nowMs);
    this.members = new ClusterMembers(parts.core);
    this.runner = new CoreRunner(this, parts);
    this.ownSession = new OwnSession(this, parts);
    this.applying = new ApplyTurn(this, parts);
    this.snapshots = new Snapshots(this, parts);
    this.diskSpace = new DiskSpace(this, parts);
    this.leadership = new LeaderDuties(this, parts);
    this.membershipNotifier = new MembershipNotifier(this, parts);

    if (parts.core.membershipCommitted) this.#storeVoters(parts.core.membership);
  }

  get core(): NodeCore {
    return this.#core;
  }

  get stopped(): boolean {
    return this.#stopping?.stopped === true;
  }

  /**
   * Ticks until the next possible work. The process may sleep until then, and deliver the elapsed ticks
   * together. A follower whose leader is late wakes for every tick, so that it counts the leader's silence
   * only while it is running itself.
   */
  get ticksUntilDue(): number {
    if (this.#needsNextTick) return 1;

    const { role, timer, ticksUntilDue } = this.#core;
    if (role === 'leader') return ticksUntilDue;

    // A follower sleeps at most until its leader would be late. Its election timer has run for `elapsedTicks`
    // since the leader's last message.
    const onTimeTicks = Math.floor(this.#parts.settings.electionTicks * ON_TIME_SHARE);
    return Math.max(1, Math.min(ticksUntilDue, onTimeTicks - timer.elapsedTicks));
  }

  /** Queues an input for the next turn. */
  enqueue(input: ReplicaInput): void {
    this.#inbox.push(input);
    this.#parts.schedule();
  }

  /**
   * Called on a new connection to this peer. Discards the frames queued for the old one, because the peer may
   * have another data folder now.
   */
  connected(peer: NodeId): void {
    this.runner.forget(peer);
    this.enqueue({ kind: 'peer-connected', peer });
  }

  /**
   * Starts a graceful stop. `stopped` becomes true some turns later, at the latest when every phase has timed
   * out.
   */
  stop(): void {
    this.#stopping ??= new GracefulStop(this.#parts.settings.stopPhaseTicks);
    this.#parts.schedule();
  }

  /**
   * Runs one turn. Throws `RaftInvariantError` if a Raft invariant is violated, and the node must then stop.
   */
  turn(): void {
    // A turn has three parts. `time` limits each of them, and what is left over waits for the next turn.
    this.#core.recorder.beginTurn(this.time.begin());
    this.#stepCore();
    this.#sendAndPersist();

    this.time.nextPart();
    this.#advanceSnapshots();

    this.time.nextPart();
    this.#applyAndReport();
    this.#markDurableEnd();
  }

  /**
   * Processes the inputs. Then this node sends its own commands to the leader, and a leader proposes all the
   * commands that it has accepted. The resulting messages and entries are only collected so far.
   */
  #stepCore(): void {
    this.#processInbox();
    this.#advanceStop();
    if (!this.snapshots.isLoading)
      this.ownSession.sendPending(this.#stopping === null ? 'staying' : 'leaving');
    this.leadership.proposeAccepted();
  }

  #sendAndPersist(): void {
    // A leader sends new entries only to as many followers as it needs for a majority, and to the others
    // later. If the commit is overdue, those others get them in this turn.
    this.runner.sendDeferredIfOverdue();
    this.runner.flush();
    this.runner.persist();

    // Drop old commands from memory. This turn no longer needs them: its messages have been sent, and only
    // entries that were committed before it are dropped.
    this.runner.evictCommands(this.#parts.backlog);
    this.diskSpace.endTurn();
  }

  /** Continues to take, send or load a snapshot. One that is fully loaded replaces the state. */
  #advanceSnapshots(): void {
    const loaded = this.snapshots.turn();
    if (loaded !== null) this.applying.installSnapshot(loaded);
  }

  #applyAndReport(): void {
    // The committed entries follow the snapshot that is loading, so they must wait for it.
    if (!this.snapshots.isLoading) this.applying.applyCommitted();
    this.runner.sendCommitNotifications();
    this.applying.finishReads();
    this.#reportLeader();
  }

  /** Whether a turn has ended between two commands of an entry. */
  get isMidEntry(): boolean {
    return this.#parts.applier.isMidEntry;
  }

  /** Called when all writes up to this sequence number are durable. */
  persisted(seq: WriteSeq): void {
    this.#inbox.push({ kind: 'persisted', ticket: seq });
    if (!this.#waitsForFollowers) this.#parts.schedule();
  }

  /**
   * True on a leader while no follower has acknowledged an uncommitted entry. Its own write then needs no
   * turn, because nothing can commit before a follower's response, which starts a turn anyway.
   */
  get #waitsForFollowers(): boolean {
    const { peers, commitIndex } = this.#core;
    return this.#leadsOtherVoters && peers.every(({ matchIndex }) => matchIndex <= commitIndex);
  }

  get #leadsOtherVoters(): boolean {
    const { role, membership, id } = this.#core;
    return (
      role === 'leader' && membership.members.some((member) => member.role === 'voter' && member.id !== id)
    );
  }

  /**
   * True if pending work needs the next tick, so that the process must not sleep through it. `store.lacks`
   * names the resource, such as disk space, for which a write is waiting.
   */
  get #needsNextTick(): boolean {
    return (
      this.#inbox.length > 0 ||
      this.runner.waitsForTick ||
      this.#parts.backlog.waitsForTick ||
      this.#core.leader === null ||
      this.ownSession.incarnation === null ||
      !this.ownSession.isIdle ||
      this.#stopping !== null ||
      this.leadership.isBusy ||
      this.#parts.store.lacks !== 'nothing'
    );
  }

  /**
   * Records on disk how far the log is durable, so that a later loss of its end can be detected. Every batch
   * of entries records that too, without an extra write. So this waits for a tick, in case a batch comes
   * first.
   */
  #markDurableEnd(): void {
    if (!this.#hasTicked) return;
    this.#hasTicked = false;
    this.#parts.store.markEnd();
  }

  /**
   * Processes queued inputs in order until the turn's time is used up. The rest stay ahead of newer inputs.
   */
  #processInbox(): void {
    const inbox = this.#inbox;
    this.#inbox = [];

    // The first input is always handled, so that every turn makes progress.
    for (const [position, input] of inbox.entries()) {
      if (position > 0 && !this.time.hasTimeLeft) {
        this.#inbox = [...inbox.slice(position), ...this.#inbox];
        this.#parts.schedule();
        return;
      }
      this.#handleInput(input);
    }
  }

  #handleInput(input: ReplicaInput): void {
    switch (input.kind) {
      case 'tick':
        this.#tick();
        return;
      case 'frame':
        // Ignore the frame if its sender has reconnected with another data folder since it was queued.
        if (input.folderId === this.#parts.peers.incomingFolder(input.from))
          this.#handleFrame(input.from, input.bytes);
        return;
      case 'arriving':
        // Part of a large frame has arrived, which shows that its sender is alive.
        this.leadership.recordContact(input.from);
        this.runner.step(input);
        return;
      case 'peer-connected':
        // Frames in flight on the old connection may be lost.
        if (input.peer === this.#core.leader) this.ownSession.resendAll();
        this.snapshots.reconnected(input.peer);
        this.diskSpace.informPeer(input.peer);
        this.membershipNotifier.informPeer(input.peer);
        return;
      case 'administer':
        if (input.request.kind === 'take-snapshot')
          this.snapshots.requestSnapshot(input.done, input.request.dropLogUpTo);
        else this.leadership.administer(input.request, input.done);
        return;
      case 'snapshot-taken':
        this.runner.step(input);
        // The core has dropped the entries that the snapshot replaces, so the disk can drop them too.
        this.snapshots.dropFromDisk();
        return;
      case 'snapshot-received':
        // A newer snapshot may have arrived and replaced this one on disk while the input was queued.
        this.runner.step({ ...input, meta: this.snapshots.newestFrom(input.meta) });
        return;
      case 'persisted':
      case 'read':
      case 'transfer':
      case 'leader-suspected':
      case 'snapshot-not-sent':
        this.runner.step(input);
        return;
      default:
        input satisfies never;
    }
  }

  #tick(): void {
    this.#hasTicked = true;
    this.runner.tick();
    this.runner.step({ kind: 'tick' });
    this.ownSession.tick();
    this.applying.tick();
    this.#parts.backlog.tick();
    this.#stopping?.tick();
    this.diskSpace.tick();
    this.membershipNotifier.tick();
    this.snapshots.tick();
    this.leadership.tick();
  }

  #handleFrame(from: NodeId, bytes: Uint8Array): void {
    let frame: Frame;
    try {
      frame = decodePeerFrame(from, bytes, this.#parts.program.batches, this.#parts.memory ?? undefined);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      this.#parts.observer({ kind: 'bad-frame', from, why: error.message });
      return;
    }

    // A pre-vote is no sign of life, because its sender follows no leader and serves no client.
    const isPreVote = frame.kind === 'raft' && frame.message.kind === 'pre-vote';
    if (!isPreVote) this.leadership.recordContact(from);

    switch (frame.kind) {
      case 'raft':
        this.#parts.observer({ kind: 'received', from, message: frame.message });
        this.#handleMessage(from, frame.message);
        return;
      case 'commands':
        this.leadership.onCommands(from, frame.batch);
        return;
      case 'incarnation':
        this.leadership.onIncarnationRequest(from, frame.payload);
        return;
      case 'refusal':
        this.ownSession.refused(from, frame.refusal);
        return;
      case 'first-entry':
        // It invites a node with an empty folder into a new cluster. A replica already has a cluster.
        return;
      case 'cluster':
        // The sender's committed membership, from which a removed node learns of its removal.
        this.membershipNotifier.onReport(from, frame.report);
        return;
      case 'snapshot-chunk':
        this.snapshots.onChunk(from, frame.chunk);
        return;
      case 'snapshot-progress':
        this.leadership.recordSnapshotProgress(from);
        this.snapshots.onProgress(from, frame.progress);
        return;
      case 'room': // Disk space, not a chat room.
        this.diskSpace.onReport(from, frame.room);
        return;
      default:
        frame satisfies never;
    }
  }

  /**
   * Passes a Raft message to the core, without the entries that do not fit on disk. Frees the memory of
   * entries that were not appended.
   */
  #handleMessage(from: NodeId, received: Message): void {
    const message = this.diskSpace.trimToFit(received);
    if (message !== null) this.runner.step({ kind: 'receive', from, message });

    // Decoding copied the entries into the log's memory. If the log did not take them, give that back.
    if (received.kind === 'append-entries' && !this.#hasAppended(message)) this.#parts.memory?.undoLast();
  }

  /**
   * Whether the log has just appended this message's entries. Their memory must be given back otherwise,
   * because a node with a full disk accepts none, and may be sent the same ones for days.
   */
  #hasAppended(message: Message | null): boolean {
    const last = message?.kind === 'append-entries' ? message.entries.at(-1) : undefined;
    if (last === undefined) return false;

    // The log may have had an equal entry already, so only the identical object proves the append.
    const { log } = this.#core;
    const isAtLogEnd = last.index > log.baseIndex && last.index === log.lastIndex;
    return isAtLogEnd && log.entryAt(last.index) === last;
  }

  /** Carries out an effect that needs neither disk nor network. It runs at once, to keep effects in order. */
  perform(effect: OtherEffect): void {
    switch (effect.kind) {
      case 'read-ready':
        this.applying.readReady(effect.id, effect.index);
        return;
      case 'read-failed':
        this.#parts.listener.readFailed(effect.id, effect.reason);
        return;
      case 'proposal-refused':
        this.leadership.proposalRefused(effect.reason);
        return;
      case 'change-refused':
        this.leadership.changeRefused(effect.reason);
        return;
      case 'membership-changed':
        this.#parts.observer(effect);
        this.leadership.membershipChanged();
        this.membershipNotifier.changed(effect.committed);
        if (effect.committed) {
          this.#storeVoters(effect.membership);
          this.#reportVotingStatus();
        }
        return;
      case 'send-snapshot':
        this.snapshots.send(effect.to, effect.term, effect.meta);
        return;
      case 'install-snapshot':
        this.snapshots.install(effect.meta);
        return;
      case 'role-changed':
        // The leader may be another one now, which has seen neither this node's commands nor its reads.
        this.#parts.observer(effect);
        this.ownSession.resendAll();
        this.applying.failReads();
        if (effect.role !== 'leader') this.snapshots.leadershipEnded();
        this.leadership.roleChanged(effect.reason);
        return;
      default:
        effect satisfies never;
    }
  }

  /**
   * Stores the voters' names in the data folder, so that the next start knows whether this node is the only
   * voter. A sole voter must keep voting even after data loss, or no node would be left to lead.
   */
  #storeVoters(membership: Membership): void {
    const voters = votersOf(membership);
    if (voters.length > 0) this.#parts.rememberVoters?.(voters);
  }

  /** Reports to the observer when the cluster starts or stops recognizing this node's folder. */
  #reportVotingStatus(): void {
    const { standing: status } = this.#core;
    if (status === this.#reportedStatus) return;
    this.#reportedStatus = status;
    this.#parts.observer({ kind: 'standing-changed', standing: status });

    // A node stops voting because it was removed, or because its name now belongs to another data folder.
    const isMember = this.#core.membership.members.some(({ id }) => id === this.#parts.id);
    const why = isMember ? SUPERSEDED_REASON : REMOVED_REASON;
    this.#parts.observer(status === 'voting' ? { kind: 'readmitted' } : { kind: 'recovering', why });
  }

  /**
   * Sends this node's commands, or its request for an incarnation, to the leader, which may be this node.
   */
  sendToLeader(leader: NodeId, message: LeaderMessage): void {
    if (leader !== this.#parts.id) this.runner.send(leader, message);
    else if (message.kind === 'commands') this.leadership.onCommands(leader, message.batch);
    else this.leadership.onIncarnationRequest(leader, message.payload);
  }

  /**
   * On the leader, reports to a node that its commands were refused. For a `gap`, `expected` is the first
   * missing sequence number.
   */
  refuse(to: NodeId, reason: RefusalReason, incarnation: Incarnation, expected = 0): void {
    const refusal = { reason, incarnation, expected };
    if (to === this.#parts.id) this.ownSession.refused(to, refusal);
    else this.runner.send(to, { kind: 'refusal', refusal });
  }

  #reportLeader(): void {
    const { leader } = this.#core;
    if (leader === this.#reportedLeader) return;
    this.#reportedLeader = leader;
    this.#parts.listener.leaderChanged(leader);
  }

  /** During a graceful stop, does what its current phase needs. */
  #advanceStop(): void {
    const action = this.#stopping?.advance({
      leadsOthers: this.#leadsOtherVoters,
      settled: this.ownSession.isIdle,
      ended: this.ownSession.incarnation === null,
    });

    if (action === 'transfer' && this.#core.transferTarget === null)
      this.runner.step({ kind: 'transfer', to: null });
    if (action === 'end-incarnation') this.ownSession.endIncarnation();
  }
}

/**
 * The phases of a graceful stop. The node transfers leadership, waits for its commands to settle, and ends
 * its incarnation.
 */
type StopPhase = 'handing-over' | 'settling' | 'ending' | 'stopped';

/** The progress of a stopping node. */
interface StopProgress {
  /** It leads other voters, one of which could take over. */
  readonly leadsOthers: boolean;
  /** None of its commands is queued or in flight. */
  readonly settled: boolean;
  /** Its incarnation is over. */
  readonly ended: boolean;
}

/**
 * What a stopping node must do in its current phase. It is returned in every turn of that phase, so a failed
 * attempt is repeated.
 */
type StopAction = 'transfer' | 'end-incarnation' | 'nothing';

const STOP_PHASES: readonly StopPhase[] = ['handing-over', 'settling', 'ending', 'stopped'];

/**
 * Tracks the phases of a graceful stop. Each phase has a deadline in ticks, so a node that cannot stop
 * cleanly still stops.
 */
class GracefulStop {
  readonly #ticksPerPhase: number;
  #phase: StopPhase = 'handing-over';
  #ticksLeft: number;

  constructor(ticksPerPhase: number) {
    this.#ticksPerPhase = ticksPerPhase;
    this.#ticksLeft = ticksPerPhase;
  }

  get stopped(): boolean {
    return this.#phase === 'stopped';
  }

  tick(): void {
    this.#ticksLeft -= 1;
    if (this.#ticksLeft <= 0) this.#nextPhase();
  }

  /** Skips the completed phases, and returns the action that the current one needs. */
  advance({ leadsOthers, settled, ended }: StopProgress): StopAction {
    if (this.#phase === 'handing-over' && !leadsOthers) this.#nextPhase();
    if (this.#phase === 'settling' && settled) this.#nextPhase();
    if (this.#phase === 'ending' && ended) this.#nextPhase();

    if (this.#phase === 'ending') return 'end-incarnation';
    return this.#phase === 'handing-over' ? 'transfer' : 'nothing';
  }

  /** Moves to the next phase, because this one is done or has timed out. */
  #nextPhase(): void {
    this.#phase = STOP_PHASES[STOP_PHASES.indexOf(this.#phase) + 1] ?? 'stopped';
    this.#ticksLeft = this.#ticksPerPhase;
  }
}
