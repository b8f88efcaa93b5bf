import { Durability } from './durability.ts';
import type { Effect, RoleChangeReason } from './effect.ts';
import { drawElectionTimer } from './election-timer.ts';
import type { Entry } from './entry.ts';
import { invariantViolated } from './errors.ts';
import { Gate, requiredWriteSeq } from './gate.ts';
import { NO_INDEX, type LogIndex, type NodeId, type Term } from './ids.ts';
import { Log } from './log.ts';
import { MembershipTracker, type Configuration } from './membership-tracker.ts';
import type { Message } from './messages.ts';
import type { RaftOptions } from './options.ts';
import { newFollower, type Role } from './role.ts';
import type { SnapshotMeta } from './snapshot-meta.ts';
import { hasLiveLeader } from './stickiness.ts';

const NO_EFFECTS: readonly Effect[] = [];

interface SuspectedLeader {
  readonly id: NodeId;
  readonly term: Term;
  /** The number of pre-vote rounds started since the leader became suspected. */
  rounds: number;
}

/** The state as parsed from the JSON of `Raft.copy`. */
export type StateCopy = Omit<ReturnType<RaftState['toJSON']>, 'membership' | 'durability' | 'gate'> & {
  readonly membership: ReturnType<MembershipTracker['toJSON']>;
  readonly durability: ReturnType<Durability['toJSON']>;
  readonly gate: ReturnType<Gate['toJSON']>;
};

/**
 * The state of one Raft server (Figure 2), and the effects that the current step has gathered so far. The
 * methods that change the term or vote, or that append to, truncate or reset the log, also stage the matching
 * disk write in `durability`.
 */
export class RaftState {
  readonly options: RaftOptions;
  readonly id: NodeId;
  readonly log: Log;
  readonly membership: MembershipTracker;
  readonly durability: Durability;
  /** Holds outgoing messages until the writes that they depend on are durable. */
  readonly gate = new Gate();
  role: Role;
  commitIndex: LogIndex;
  /** The newest locally durable snapshot. It covers at least the entries dropped from the log. */
  snapshot: SnapshotMeta | null;
  /** The leader whose process seems to be down, and its term. Cleared by the next message from any leader. */
  suspectedLeader: SuspectedLeader | null = null;

  #term: Term;
  #votedFor: NodeId | null;
  #effects: Effect[] = [];
  /**
   * What the last `role-changed` effect reported. `#announcedMembership` is the same for
   * `membership-changed`.
   */
  #announced: { readonly role: Role['kind']; readonly term: Term; readonly leader: NodeId | null };
  #announcedMembership: { readonly inForce: Configuration; readonly committed: boolean };
  /** The counter for the IDs of the ReadIndexRequests that this node sends as a follower. */
  #nextReadRequest: number;

  constructor(options: RaftOptions) {
    this.options = options;
    this.id = options.id;

    // Restore what the disk holds. The commit index is not stored, but a snapshot covers only committed
    // entries.
    const { snapshot } = options;
    this.snapshot = snapshot;
    this.commitIndex = snapshot?.index ?? NO_INDEX;
    this.log = new Log(options.log, options.base, snapshot?.clusterTimeMs, options.measured);
    this.membership = new MembershipTracker(options.id, options.readMembership, snapshot, this.log);
    this.durability = new Durability(options.hardState, this.log.lastIndex);
    this.#term = options.hardState.term;
    this.#votedFor = options.hardState.votedFor;

    // Every server starts as a follower (§5.2). The initial state counts as announced, so it causes no
    // effect.
    this.role = newFollower(null, drawElectionTimer(options));
    this.#announced = { role: this.role.kind, term: this.#term, leader: null };
    this.#announcedMembership = { inForce: this.membership.inForce, committed: this.membershipCommitted };

    // Start at a random ID, so that a late response to a request from before a restart cannot confirm a new
    // read. The ID is below 2^31 * 2^21 = 2^52, which leaves room to count up within the safe integers.
    this.#nextReadRequest = options.random.below(2 ** 31) * 2 ** 21;

    // A leader's snapshot may have become durable before its term did.
    if (snapshot !== null && snapshot.term > this.#term) this.enterTerm(snapshot.term, null);

    if (options.copy !== undefined) this.#restore(options.copy);
  }

  /** Returns the state for `Raft.copy`. It is saved for replaying a run, so the keys must not change. */
  toJSON() {
    const { commitIndex, snapshot, suspectedLeader, log, membership, durability, gate, role } = this;
    const { id, electionTicks, heartbeatTicks, putOffBytes = 0 } = this.options;
    const { maxUncommittedBytes, maxAppendBytes, maxInflightBytes } = this.options;
    const sizes = { putOffBytes, maxUncommittedBytes, maxAppendBytes, maxInflightBytes };

    return {
      settings: { id, electionTicks, heartbeatTicks, ...sizes },
      term: this.#term,
      votedFor: this.#votedFor,
      announced: this.#announced,
      committedTold: this.#announcedMembership.committed,
      nextReadRequest: this.#nextReadRequest,
      commitIndex,
      snapshot: snapshot === null ? null : { index: snapshot.index, term: snapshot.term },
      suspectedLeader,
      log: log.outline(),
      membership,
      durability,
      gate,
      role,
    };
  }

  get term(): Term {
    return this.#term;
  }

  get votedFor(): NodeId | null {
    return this.#votedFor;
  }

  get leader(): NodeId | null {
    if (this.role.kind === 'leader') return this.id;
    return this.role.kind === 'follower' ? this.role.leader : null;
  }

  /** Whether the current membership is known to be committed. */
  get membershipCommitted(): boolean {
    return this.membership.inForce.index <= this.commitIndex;
  }

  /** Enters a later term (§5.1), and discards the earlier term's messages that still wait for the disk. */
  enterTerm(term: Term, votedFor: NodeId | null): void {
    if (term <= this.#term) invariantViolated(`cannot enter term ${term} from term ${this.#term}`);

    this.#term = term;
    this.#votedFor = votedFor;
    this.gate.clear();
    this.#stageHardState();
  }

  /** Casts this term's only vote (§5.2). Voting again for the same candidate does nothing. */
  voteFor(candidate: NodeId): void {
    if (this.#votedFor === candidate) return;
    if (this.#votedFor !== null) {
      invariantViolated(`the vote of term ${this.#term} is ${this.#votedFor}'s, not ${candidate}'s`);
    }

    this.#votedFor = candidate;
    this.#stageHardState();
  }

  append(entries: readonly Entry[]): void {
    this.log.append(entries);
    this.membership.appended(entries);
    this.durability.stageEntries(entries);
  }

  truncateFrom(index: LogIndex): void {
    this.log.truncateFrom(index, this.commitIndex);
    this.membership.truncated(index);
    this.durability.stageTruncation(index);
  }

  /** Replaces the whole log, including its memberships, with this snapshot (Figure 13, steps 7 and 8). */
  resetTo(snapshot: SnapshotMeta): void {
    const { index, term, clusterTimeMs } = snapshot;
    if (index <= this.commitIndex)
      invariantViolated(`a snapshot at ${index} is to replace what is committed up to ${this.commitIndex}`);

    this.log.reset({ index, term }, clusterTimeMs);
    this.membership.reset(snapshot);
    this.durability.stageReset({ index, term });
    this.snapshot = snapshot;
    this.commitIndex = index;
  }

  commitTo(index: LogIndex): void {
    if (index > this.log.lastIndex)
      invariantViolated(`${index} is committed, but the log ends at ${this.log.lastIndex}`);
    if (index > this.commitIndex) this.commitIndex = index;
  }

  emit(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** Sends a message at once, or withholds it until the write that it depends on is durable. */
  send(to: NodeId, message: Message): void {
    const seq = requiredWriteSeq(message, this.durability);
    if (this.durability.isConfirmed(seq)) this.emit({ kind: 'send', to, message });
    else this.gate.withhold(seq, to, message);
  }

  /** Sends the withheld messages whose writes are now confirmed. */
  sendReleased(): void {
    for (const { to, message } of this.gate.release(this.durability)) {
      const refreshed = this.#refreshWithheld(to, message);
      if (refreshed !== null) this.emit({ kind: 'send', to, message: refreshed });
    }
  }

  /** Emits `role-changed` if the role, term or leader has changed. */
  announce(reason: RoleChangeReason): void {
    const role = this.role.kind;
    const { term, leader } = this;
    const before = this.#announced;
    if (before.role === role && before.term === term && before.leader === leader) return;

    this.#announced = { role, term, leader };
    this.emit({ kind: 'role-changed', role, term, leader, reason });
  }

  /** Emits `membership-changed` if the current membership or its commit status has changed. */
  announceMembership(): void {
    const { membershipCommitted: committed } = this;
    const { inForce } = this.membership;
    const before = this.#announcedMembership;
    if (before.inForce === inForce && before.committed === committed) return;

    this.#announcedMembership = { inForce, committed };
    this.emit({ kind: 'membership-changed', membership: { members: inForce.members }, committed });
  }

  /** Returns a new, unique ID for a ReadIndexRequest. */
  takeReadRequestNumber(): number {
    this.#nextReadRequest += 1;
    return this.#nextReadRequest;
  }

  /**
   * Returns and clears this step's effects. `persist` comes first, because it takes longest and no other
   * effect waits for it.
   */
  takeEffects(): readonly Effect[] {
    const persist = this.durability.takeStaged();
    const effects = this.#effects;
    if (persist === null && effects.length === 0) return NO_EFFECTS;

    if (persist !== null) effects.unshift(persist);
    this.#effects = [];
    return effects;
  }

  /**
   * Updates a message that waited for the disk to the current state. Returns null if it should be dropped.
   */
  #refreshWithheld(to: NodeId, message: Message): Message | null {
    // A node that has stopped campaigning needs no votes.
    if (message.kind === 'request-vote') return this.role.kind === 'candidate' ? message : null;

    if (message.kind !== 'pre-vote-response' || !hasLiveLeader(this, to)) return message;
    // A leader has appeared since the pre-vote was granted. Sending the grant now would help to unseat it
    // (dissertation §4.2.3).
    return { ...message, granted: false };
  }

  #restore(copy: StateCopy): void {
    this.#term = copy.term;
    this.#votedFor = copy.votedFor;
    this.commitIndex = copy.commitIndex;
    this.suspectedLeader = copy.suspectedLeader;
    this.role = copy.role;
    this.membership.recall(copy.membership);
    this.durability.recall(copy.durability);
    this.gate.recall(copy.gate);
    this.#announced = copy.announced;
    this.#announcedMembership = { inForce: this.membership.inForce, committed: copy.committedTold };
    this.#nextReadRequest = copy.nextReadRequest;
  }

  #stageHardState(): void {
    this.durability.stageHardState({ term: this.#term, votedFor: this.#votedFor, standing: 'voting' });
  }
}
