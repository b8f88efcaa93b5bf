import type { ReadId } from '../../base/ordered-log.ts';
import type { Proposal } from './entry.ts';
import type { LogIndex, NodeId, Term, WriteSeq } from './ids.ts';
import type { Message } from './messages.ts';
import type { SnapshotMeta } from './snapshot-meta.ts';

/** An event that the driver (the code that does the I/O) passes to the Raft core, one at a time. */
export type Input =
  /** One tick of the driver's clock has passed. All of the core's timings are counted in ticks. */
  | { readonly kind: 'tick' }
  | { readonly kind: 'receive'; readonly from: NodeId; readonly message: Message }
  /**
   * Part of a long message has arrived, and this peer's heartbeats or responses are queued behind it. It
   * counts as a sign of life, and only prevents timeouts.
   */
  | { readonly kind: 'arriving'; readonly from: NodeId }
  /**
   * Append these if this node leads, otherwise emit `proposal-refused`. `awaited` says where clients wait for
   * the result. With `here`, only clients of this node wait. The leader may then defer sending the entries to
   * the followers that it does not need for a majority.
   */
  | {
      readonly kind: 'propose';
      readonly proposals: readonly Proposal[];
      readonly awaited?: 'here' | 'anywhere';
    }
  /**
   * Send now what the leader has deferred until the next tick.
   * - If `to` is a follower, its clients are waiting. It gets its missing entries and the commit index.
   * - If `to` is null, the expected majority has not responded yet. All followers get their entries.
   */
  | { readonly kind: 'hurry'; readonly to: NodeId | null }
  /** All writes up to the sequence number `ticket` are on disk. */
  | { readonly kind: 'persisted'; readonly ticket: WriteSeq }
  /** Ask for a ReadIndex; answered by `read-ready` or `read-failed`. */
  | { readonly kind: 'read'; readonly id: ReadId }
  /** Transfer leadership to this peer, or with null to the first voter that has the whole log. */
  | { readonly kind: 'transfer'; readonly to: NodeId | null }
  /**
   * Append this as a `members` entry if this node leads and the change is allowed now, otherwise emit
   * `change-refused`.
   */
  | { readonly kind: 'change-members'; readonly payload: Uint8Array; readonly clusterTimeMs: number }
  /**
   * A local snapshot is durable. The log may be dropped up to and including `dropUpTo`, which the snapshot
   * covers (§7).
   */
  | { readonly kind: 'snapshot-taken'; readonly meta: SnapshotMeta; readonly dropUpTo: LogIndex }
  /**
   * A complete snapshot from the leader of `term` is durable. The core performs steps 6 to 8 of
   * InstallSnapshot (Figure 13).
   */
  | {
      readonly kind: 'snapshot-received';
      readonly from: NodeId;
      readonly term: Term;
      readonly meta: SnapshotMeta;
    }
  /** The driver gave up sending a snapshot to this peer. Success is reported by the peer itself. */
  | { readonly kind: 'snapshot-not-sent'; readonly to: NodeId }
  /** This leader cannot commit, because its disk does not return entries that a follower needs. */
  | { readonly kind: 'log-reads-stalled' }
  /**
   * Replicate the log also to these "guests", which are nodes that catch up before they become members. That
   * lasts until they are omitted from this list or become members.
   */
  | { readonly kind: 'guests'; readonly ids: readonly NodeId[] }
  /**
   * A hint that the leader's process is down, because its connection was reset and a new one was refused.
   * Until the leader's next message, this node treats it as dead, both for its own pre-vote and when
   * answering others.
   */
  | { readonly kind: 'leader-suspected'; readonly leader: NodeId };
