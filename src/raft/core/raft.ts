/*
 * The entry to Raft's core. Start at `Raft.step`, and then read `election.ts`, `replication-leader.ts`,
 * `replication-follower.ts` and `commit.ts`. docs/raft-internals.md maps each rule of the paper to its file.
 */

import { advanceCommitIndex } from './commit.ts';
import { onSnapshotTaken } from './compaction.ts';
import { jsonReplacer } from './copy.ts';
import type { Effect, RoleName } from './effect.ts';
import { countOwnVote, giveUpIfRemoved } from './election.ts';
import { broadcastCommit } from './heartbeat.ts';
import { logIndex, type NodeId, type Term, type WriteSeq, type LogIndex } from './ids.ts';
import type { Entry } from './entry.ts';
import type { Input } from './input.ts';
import { onSnapshotReceived } from './install-snapshot.ts';
import { assertStep, observe } from './invariants.ts';
import { onLogReadsStalled, tickLeader } from './leader.ts';
import type { LogView } from './log-view.ts';
import { changeMembers, dropRemovedPeers, setGuests, stepDownIfRemoved } from './membership-leader.ts';
import type { Membership, VotingStatus } from './membership.ts';
import type { RaftOptions } from './options.ts';
import { assertOptions } from './options-check.ts';
import { onLeaderSuspected, tickElectionTimer } from './pre-vote.ts';
import type { Peer, Progress } from './progress.ts';
import { read } from './reads.ts';
import { onArriving, receive } from './receive.ts';
import { hurry, hasDeferred, onSnapshotNotSent, propose, sendDeferred } from './replication-leader.ts';
import type { LogPosition, SnapshotMeta } from './snapshot-meta.ts';
import { RaftState } from './state.ts';
import { ticksUntilDue, timerOf, type TimerView } from './timer-view.ts';
import { startTransfer } from './transfer.ts';

/** A leader's view of one follower. */
export interface PeerProgress {
  readonly id: NodeId;
  /** Entries up to here are on its disk. */
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly progress: Progress['kind'];
  /** The last index of the snapshot being sent. Null unless `progress` is `snapshot`. */
  readonly snapshotIndex: LogIndex | null;
  /** Removed from the membership, but not yet notified. */
  readonly leaving: boolean;
  readonly ticksSinceHeard: number;
}

/**
 * One server of a Raft group (Figure 2 of the paper), with no I/O, clock or randomness of its own. Its
 * caller, the *driver*, passes inputs to `step` and performs the returned effects. The same inputs always
 * give the same effects. The constructor has no side effects.
 *
 * This class only dispatches the inputs and exposes the state. The algorithm is in the neighbouring modules.
 */
export class Raft {
  readonly #state: RaftState;

  /** Throws `RaftInvariantError` if the options or the state found on disk are inconsistent. */
  constructor(options: RaftOptions) {
    assertOptions(options);
    this.#state = new RaftState(options);
  }

  /**
   * Returns all state that later steps depend on as JSON, except the contents and sizes of entries. Equal
   * cores give equal strings.
   */
  copy(): string {
    return JSON.stringify(this.#state, jsonReplacer);
  }

  /**
   * Processes one input. Perform the returned effects in order. At most one of them is a `persist`. Report
   * `persisted` only once the data is on disk. The first entry of every log names the members. Throws
   * `RaftInvariantError` if an invariant is violated, and the node must then stop.
   */
  step(input: Input): readonly Effect[] {
    const state = this.#state;
    // An optional listener that records the inputs.
    state.options.hears?.(input);

    const before = observe(state);
    this.#dispatch(input);

    // Many inputs can advance the commit index or change the membership, so what follows from that is done
    // once, here. A removed leader steps down in `#onCommitAdvanced`, so the role is checked again after it.
    if (state.role.kind === 'leader') broadcastCommit(state, state.role);
    if (state.commitIndex > before.commitIndex) this.#onCommitAdvanced();
    if (state.role.kind === 'leader') dropRemovedPeers(state, state.role);
    state.announceMembership();

    assertStep(before, state);
    return state.takeEffects();
  }

  /**
   * Releases the bytes of old commands from memory, up to `upTo` except for the last `keepBytes`. Only
   * committed, locally durable entries are released. A driver that releases unapplied entries must read them
   * from disk itself.
   *
   * Afterwards an AppendEntries may contain entries with empty `bytes`, which the driver must read from disk
   * before sending. A driver that never calls this gets no such entries.
   * @returns the oldest command entry that is still in memory.
   */
  release(upTo: LogIndex, keepBytes: number): Entry | null {
    const { log, commitIndex, durability } = this.#state;
    return log.release(logIndex(Math.min(upTo, commitIndex, durability.durableIndex)), keepBytes);
  }

  /** Bytes of the log that are in memory. */
  get bytesInMemory(): number {
    return this.#state.log.bytesInMemory;
  }

  /** The name of this server. */
  get id(): NodeId {
    return this.#state.id;
  }

  /** The current term. It may not be durable yet, but then it has not been sent to any other node. */
  get term(): Term {
    return this.#state.term;
  }

  /** The candidate that this node voted for in this term (Figure 2). */
  get votedFor(): NodeId | null {
    return this.#state.votedFor;
  }

  /** Its role in this term (§5.1). */
  get role(): RoleName {
    return this.#state.role.kind;
  }

  /** The progress of the election timer, or of the heartbeat timer on a leader. */
  get timer(): TimerView {
    return timerOf(this.#state);
  }

  /** Ticks until the core may have work to do. See `timer-view.ts`. */
  get ticksUntilDue(): number {
    return ticksUntilDue(this.#state);
  }

  /** The leader of the current term, which may be this node. Null if unknown. */
  get leader(): NodeId | null {
    return this.#state.leader;
  }

  /** The highest index known to be committed (Figure 2). */
  get commitIndex(): LogIndex {
    return this.#state.commitIndex;
  }

  /** Bytes of the entries that are in the log and not known to be committed. */
  get uncommittedBytes(): number {
    const { log, commitIndex } = this.#state;
    return log.bytesBetween(commitIndex, log.lastIndex);
  }

  /** Every entry up to here is on this node's disk. */
  get durableIndex(): LogIndex {
    return this.#state.durability.durableIndex;
  }

  get log(): LogView {
    return this.#state.log;
  }

  /** The latest membership in the log, committed or not. */
  get membership(): Membership {
    return { members: this.#state.membership.inForce.members };
  }

  /** Whether `membership` is known to be committed. */
  get membershipCommitted(): boolean {
    return this.#state.membershipCommitted;
  }

  /** The index of the entry, or of the snapshot, that `membership` comes from. */
  get membershipIndex(): LogIndex {
    return this.#state.membership.inForce.index;
  }

  get isVoter(): boolean {
    return this.#state.membership.isVoter(this.#state.id);
  }

  /** The voting status. It is `recovering` while this server is not a voter in the latest membership. */
  get standing(): VotingStatus {
    return this.isVoter ? 'voting' : 'recovering';
  }

  /** The newest snapshot known to be durable on this node. */
  get snapshot(): SnapshotMeta | null {
    return this.#state.snapshot;
  }

  /** The position before the log's first entry. */
  get base(): LogPosition {
    return this.#state.log.base;
  }

  /** The followers as their leader sees them; empty for any other role. */
  get peers(): readonly PeerProgress[] {
    return this.#followers.filter(({ isGuest }) => !isGuest).map(progressOf);
  }

  /** On a leader, the "guests": nodes that receive the log before they become members. */
  get guests(): readonly PeerProgress[] {
    return this.#followers.filter(({ isGuest }) => isGuest).map(progressOf);
  }

  /**
   * Whether this node leads, has uncommitted entries, and has deferred ("put off") sending entries to some
   * follower. A leader batches entries for followers that it does not need for a majority.
   */
  get hasPutOff(): boolean {
    const { role, log, commitIndex } = this.#state;
    if (role.kind !== 'leader' || commitIndex === log.lastIndex) return false;
    for (const peer of role.peers.values()) if (hasDeferred(this.#state, peer)) return true;
    return false;
  }

  /** The target of the leadership transfer in progress, or null. */
  get transferTarget(): NodeId | null {
    const { role } = this.#state;
    return role.kind === 'leader' ? (role.transfer?.target ?? null) : null;
  }

  get #followers(): readonly Peer[] {
    const { role } = this.#state;
    return role.kind === 'leader' ? [...role.peers.values()] : [];
  }

  #dispatch(input: Input): void {
    switch (input.kind) {
      case 'tick':
        this.#tick();
        return;
      case 'receive':
        receive(this.#state, input.from, input.message);
        return;
      case 'arriving':
        onArriving(this.#state, input.from);
        return;
      case 'propose':
        propose(this.#state, input.proposals, input.awaited);
        return;
      case 'hurry':
        hurry(this.#state, input.to);
        return;
      case 'persisted':
        this.#onPersisted(input.ticket);
        return;
      case 'read':
        read(this.#state, input.id);
        return;
      case 'transfer':
        // The next leader needs the whole log, so send the deferred entries.
        if (this.#state.role.kind === 'leader') sendDeferred(this.#state, this.#state.role);
        startTransfer(this.#state, input.to);
        return;
      case 'change-members':
        changeMembers(this.#state, input);
        return;
      case 'snapshot-taken':
        onSnapshotTaken(this.#state, input);
        return;
      case 'snapshot-received':
        onSnapshotReceived(this.#state, input);
        return;
      case 'snapshot-not-sent':
        onSnapshotNotSent(this.#state, input.to);
        return;
      case 'log-reads-stalled':
        onLogReadsStalled(this.#state);
        return;
      case 'guests':
        setGuests(this.#state, input.ids);
        return;
      case 'leader-suspected':
        onLeaderSuspected(this.#state, input.leader);
        return;
      default:
        input satisfies never;
    }
  }

  /** Called when the commit index has advanced, which may also commit a membership change. */
  #onCommitAdvanced(): void {
    const state = this.#state;
    state.emit({ kind: 'commit', index: state.commitIndex });
    state.membership.forgetBefore(state.commitIndex);

    if (state.role.kind === 'leader') stepDownIfRemoved(state, state.role);
    else giveUpIfRemoved(state, state.role);
  }

  #tick(): void {
    const { role } = this.#state;
    this.#state.durability.tick();
    if (role.kind === 'leader') tickLeader(this.#state, role);
    else tickElectionTimer(this.#state, role);
  }

  #onPersisted(seq: WriteSeq): void {
    const state = this.#state;
    state.durability.confirm(seq);
    state.sendReleased();

    // A node's own vote and its own entries count only once they are durable. A sole voter becomes leader on
    // the first of these lines, and then runs the second too.
    if (state.role.kind === 'candidate') countOwnVote(state, state.role);
    if (state.role.kind === 'leader') advanceCommitIndex(state, state.role);
  }
}

function progressOf({ id, matchIndex, nextIndex, progress, ticksSinceHeard, leavingAt }: Peer): PeerProgress {
  return {
    id,
    matchIndex,
    nextIndex,
    progress: progress.kind,
    snapshotIndex: progress.kind === 'snapshot' ? progress.sent.index : null,
    ticksSinceHeard,
    leaving: leavingAt !== null,
  };
}
