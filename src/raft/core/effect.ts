/*
 * The outputs of the Raft core (`Effect`, at the end of this file), and the types of their fields. Section
 * numbers and figures refer to the Raft paper, or to Ongaro's dissertation.
 */

import type { ReadId } from '../../base/ordered-log.ts';
import type { Entry } from './entry.ts';
import type { LogIndex, NodeId, Term, WriteSeq } from './ids.ts';
import type { Membership, VotingStatus } from './membership.ts';
import type { Message } from './messages.ts';
import type { LogPosition, SnapshotMeta } from './snapshot-meta.ts';

/**
 * Term and vote (§5.1, §5.2). They are written together, and are durable before any response that depends on
 * them is sent.
 */
export interface HardState {
  readonly term: Term;
  readonly votedFor: NodeId | null;
  /**
   * The server's voting status, which remains in the stored format. The core always writes `voting`, because
   * a server whose disk has lost data rejoins as a different server.
   */
  readonly standing: VotingStatus;
}

export type RoleName = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Why a role, term or leader changed. Used for logging. */
export type RoleChangeReason =
  | 'started'
  | 'election-timeout'
  | 'pre-vote-won'
  | 'election-won'
  | 'election-lost'
  | 'higher-term-seen'
  | 'leader-found'
  | 'leader-lost'
  | 'quorum-lost'
  | 'disk-stalled'
  | 'asked-to-take-over'
  | 'handed-over'
  | 'removed';

export type ProposalRefusal = 'not-leader' | 'transferring' | 'too-much-uncommitted';
/** Why a membership change was not appended. The refusal is final. */
export type ChangeRefusal =
  | 'not-leader'
  | 'transferring'
  /** An earlier change is not committed yet, and only one is allowed at a time (dissertation §4.1). */
  | 'another-change-under-way'
  /**
   * The leader was elected too recently. Either no entry of its term is committed yet, which makes a change
   * unsafe (see `membership-leader.ts`), or too few voters have responded to this leader so far.
   */
  | 'leader-too-new'
  /** More than one voter would be added or removed (dissertation §4.1). */
  | 'too-many-at-once'
  /** No voter would be left. */
  | 'nobody-left'
  /** Too few of the resulting voters are reachable to commit the change, or anything after it. */
  | 'too-few-would-count';
export type ReadFailure = 'no-leader' | 'leadership-lost' | 'refused-by-leader' | 'timed-out' | 'too-many';

/**
 * An action that the Raft core, which does no I/O, returns for its caller (the driver) to perform. Effects
 * must be performed in order.
 */
export type Effect =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: Message }
  /**
   * Write this atomically and durably, then send the input `persisted` with the same `ticket`, which is the
   * write's sequence number. The order is:
   * 1. `reset`: drop every entry. The log continues after this position, which a snapshot covers.
   * 2. `truncateFrom`: drop every entry from this index on.
   * 3. `entries`: append them.
   *
   * `hardState` is null if it did not change.
   */
  | {
      readonly kind: 'persist';
      readonly ticket: WriteSeq;
      readonly hardState: HardState | null;
      readonly reset: LogPosition | null;
      readonly truncateFrom: LogIndex | null;
      readonly entries: readonly Entry[];
    }
  /** Everything up to this index is committed and may be applied. */
  | { readonly kind: 'commit'; readonly index: LogIndex }
  /** The read may be served once this index has been applied here. */
  | { readonly kind: 'read-ready'; readonly id: ReadId; readonly index: LogIndex }
  | { readonly kind: 'read-failed'; readonly id: ReadId; readonly reason: ReadFailure }
  /** The proposals of this `propose` input were not appended, and never will be. */
  | { readonly kind: 'proposal-refused'; readonly reason: ProposalRefusal; readonly leader: NodeId | null }
  /** The membership entry of this `change-members` input was not appended. */
  | { readonly kind: 'change-refused'; readonly reason: ChangeRefusal }
  /** The current membership changed by an append or a rollback, or it is now committed. */
  | { readonly kind: 'membership-changed'; readonly membership: Membership; readonly committed: boolean }
  /**
   * Send the newest snapshot to this follower, as the leader of `term`. The follower needs entries that were
   * dropped (§7).
   */
  | { readonly kind: 'send-snapshot'; readonly to: NodeId; readonly term: Term; readonly meta: SnapshotMeta }
  /**
   * Replace the state machine's state with this durable snapshot. This node never had the entries that it
   * covers (Figure 13, step 8).
   */
  | { readonly kind: 'install-snapshot'; readonly meta: SnapshotMeta }
  | {
      readonly kind: 'role-changed';
      readonly role: RoleName;
      readonly term: Term;
      readonly leader: NodeId | null;
      readonly reason: RoleChangeReason;
    };
