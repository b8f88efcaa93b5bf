import type { NodeId } from '../../base/ordered-log.ts';
import type { ClusterMember } from './members-payload.ts';

/** An operator has `requested` the removal, or the leader begins it because the member was `replaced`. */
export type RemovalCause = 'requested' | 'replaced';

/**
 * Lets the application object to membership changes, for reasons that Raft does not know. Only the leader
 * calls it, during a turn, so it must answer at once. It may inspect the node and queue reads, but must not
 * request changes. Each method returns a message for the operator, or null if it has no objection. `members`
 * is the membership before the change.
 */
export interface MembershipGate {
  /** Why the cluster must not have the members `next`, which include a new node. The request is refused. */
  objectionToAddition(members: readonly ClusterMember[], next: readonly ClusterMember[]): string | null;
  /**
   * Why this member must stay for now. A request to remove it is refused. If it is being replaced, its
   * removal is postponed, and the leader asks again on every tick. So does the next leader.
   */
  objectionToRemoval(members: readonly ClusterMember[], id: NodeId, cause: RemovalCause): string | null;
}

/** The default, which allows every change. */
export const OPEN_GATE: MembershipGate = {
  objectionToAddition: () => null,
  objectionToRemoval: () => null,
};
