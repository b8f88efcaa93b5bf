import type { Entry } from './entry.ts';
import { logIndex, NO_INDEX, type LogIndex, type NodeId } from './ids.ts';
import type { Log } from './log.ts';
import { votersOf, type Membership, type ReadMembership } from './membership.ts';
import type { SnapshotMeta } from './snapshot-meta.ts';

/** A membership and the index of its entry. A membership from a snapshot has the snapshot's index. */
export interface Configuration extends Membership {
  readonly index: LogIndex;
  readonly voters: readonly NodeId[];
}

const NO_MEMBERS: Configuration = { index: NO_INDEX, members: [], voters: [] };

/**
 * Tracks the current membership, which is the latest one in the log, committed or not (dissertation §4.1). It
 * depends only on the snapshot and the log. So it rolls back when the log is truncated, and is the same after
 * a restart.
 */
export class MembershipTracker {
  readonly #self: NodeId;
  readonly #readMembership: ReadMembership;
  /** The last membership that is known to be committed, and all that follow it in the log. */
  #configurations: Configuration[] = [];
  #others: readonly NodeId[] = [];

  constructor(self: NodeId, read: ReadMembership, snapshot: SnapshotMeta | null, log: Log) {
    this.#self = self;
    this.#readMembership = read;

    // Start from the snapshot's membership, and replay the changes in the log after it.
    this.reset(snapshot);
    const snapshotIndex = snapshot?.index ?? NO_INDEX;
    for (let index = logIndex(snapshotIndex + 1); index <= log.lastIndex; index = logIndex(index + 1)) {
      this.appended([log.entryAt(index)]);
    }
  }

  toJSON(): readonly Configuration[] {
    return this.#configurations;
  }

  /** Restores the memberships that `toJSON` returned. */
  recall(configurations: readonly Configuration[]): void {
    this.#setConfigurations([...configurations]);
  }

  /** The current membership. It is empty until the log or snapshot has one. */
  get inForce(): Configuration {
    return this.#configurations.at(-1) ?? NO_MEMBERS;
  }

  /**
   * The previous membership, while the current one is uncommitted and could still be rolled back. Otherwise
   * null.
   */
  get fallback(): Configuration | null {
    return this.#configurations.at(-2) ?? null;
  }

  /** Every member except this node. A leader replicates to these. */
  get others(): readonly NodeId[] {
    return this.#others;
  }

  /** Every voter but this node. */
  get otherVoters(): readonly NodeId[] {
    return this.inForce.voters.filter((voter) => voter !== this.#self);
  }

  isVoter(id: NodeId): boolean {
    return this.inForce.voters.includes(id);
  }

  /** A membership takes effect as soon as its entry is appended. */
  appended(entries: readonly Entry[]): void {
    for (const { kind, index, payload } of entries) {
      if (kind === 'members') this.#add(index, this.#readMembership(payload));
    }
  }

  /** Rolls back the memberships whose entries were truncated. */
  truncated(from: LogIndex): void {
    this.#setConfigurations(this.#configurations.filter(({ index }) => index < from));
  }

  /** The log was replaced by this snapshot, or is empty. */
  reset(snapshot: SnapshotMeta | null): void {
    this.#setConfigurations([]);
    if (snapshot !== null) this.#add(snapshot.index, this.#readMembership(snapshot.members));
  }

  /** Drops the memberships before the last committed one, which can never be rolled back. */
  forgetBefore(commitIndex: LogIndex): void {
    if (this.#configurations.length < 2) return;
    const lastCommitted = this.#configurations.findLastIndex(({ index }) => index <= commitIndex);
    if (lastCommitted > 0) this.#configurations.splice(0, lastCommitted);
  }

  #add(index: LogIndex, membership: Membership): void {
    const { members } = membership;
    this.#setConfigurations([...this.#configurations, { index, members, voters: votersOf(membership) }]);
  }

  #setConfigurations(configurations: Configuration[]): void {
    this.#configurations = configurations;
    this.#others = this.inForce.members.map(({ id }) => id).filter((id) => id !== this.#self);
  }
}
