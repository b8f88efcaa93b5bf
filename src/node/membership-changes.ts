/*
 * The chat's conditions for membership changes: the limit on the number of nodes, and the safety of uploaded
 * files. Those are not in the Raft log, so a member may leave only once others have copied them
 * (`RemovalGuard`).
 *
 * Raft's leader asks the two `objectionTo…` methods before a change, and null means no objection.
 */

import type { NodeId } from '../base/ordered-log.ts';
import { TOO_MANY_NODES, growsTooLarge } from '../config/cluster-size.ts';
import type { ClusterNode } from '../raft/driver/cluster-node.ts';
import type { ClusterMember } from '../raft/driver/members-payload.ts';
import type { MembershipGate, RemovalCause } from '../raft/driver/membership-gate.ts';
import type { AdminDone, AdminRequest } from '../raft/driver/membership-policy.ts';
import type { PostponedRemoval } from '../status/node-status.ts';
import { RemovalGuard, type SurveySource } from './removal-guard.ts';

interface MembershipChangesParts {
  /**
   * Returns the Raft node. It is a function because the node is created later, with this object as a part.
   */
  readonly node: () => Pick<ClusterNode<unknown>, 'administer' | 'core' | 'status'>;
  readonly files: SurveySource;
  readonly timings: { readonly tickMs: number; readonly electionTimeoutMs: number };
  /** Whether this node applies, within the timeout, everything acknowledged before the call. */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
}

/** How long the leader may take to apply the log, which it needs to know all files, before it checks them. */
const CATCH_UP_MS = 3_000;
/** A member counts as dead after this much silence, or after two election timeouts if those are longer. */
const MIN_SILENCE_MS = 3_000;

/** Passes operators' requests to Raft, and answers Raft's questions about them. */
export class MembershipChanges implements MembershipGate {
  readonly #parts: MembershipChangesParts;
  readonly #guard: RemovalGuard;

  constructor(parts: MembershipChangesParts) {
    this.#parts = parts;
    this.#guard = new RemovalGuard({
      source: parts.files,
      term: () => parts.node().core?.term ?? 0,
      catchUp: () => parts.isCurrentWithin(CATCH_UP_MS),
      isAlive: (node) => this.#isAlive(node),
      nowMs: () => performance.now(),
    });
  }

  objectionToAddition(members: readonly ClusterMember[], next: readonly ClusterMember[]): string | null {
    return growsTooLarge(members, next) ? TOO_MANY_NODES : null;
  }

  objectionToRemoval(members: readonly ClusterMember[], id: NodeId, cause: RemovalCause): string | null {
    return this.#guard.objection(members, id, cause);
  }

  /** The `postponedRemovals` field of `/status`. */
  get postponedRemovals(): readonly PostponedRemoval[] {
    const { role, members } = this.#parts.node().status();
    if (role !== 'leader') return [];
    return this.#guard.postponed.filter(({ node }) => members.some(({ id }) => id === node));
  }

  /** Like `ClusterNode.administer`, but first checks the files of a member that is to leave. */
  administer(request: AdminRequest, done: AdminDone): void {
    const node = this.#parts.node();
    const { role, members } = node.status();
    const leaving = this.#memberToCheck(request);

    // A follower, or a request about a non-member, is left to Raft to refuse.
    const needsCheck = role === 'leader' && leaving !== null && members.some(({ id }) => id === leaving);
    if (!needsCheck) return node.administer(request, done);

    // Raft needs the guard's answer at once, so the guard first gets time to ask the members for their files.
    void this.#guard.prepare(members, leaving).then((warning) =>
      node.administer(request, (answer) => {
        if (answer.kind !== 'done' || warning === null) done(answer);
        else done({ kind: 'done', what: `${answer.what}. Warning: ${warning}` });
      }),
    );
  }

  /**
   * The member whose files must be checked before the request is answered, if any. A request to replace a
   * member is accepted at once, because the old member leaves only later. Its files are checked now only if
   * it is unreachable, to warn the operator that it may have the last copy of some.
   */
  #memberToCheck(request: AdminRequest): NodeId | null {
    if (request.kind === 'remove-member') return request.id;
    if (request.kind !== 'replace-member') return null;

    const { peers } = this.#parts.node().status();
    const isDisconnected = peers.find(({ id }) => id === request.old)?.connected === false;
    const isGone = isDisconnected || !this.#isAlive(request.old);
    return isGone ? request.old : null;
  }

  #isAlive(member: NodeId): boolean {
    const { tickMs, electionTimeoutMs } = this.#parts.timings;
    const { node: self, peers } = this.#parts.node().status();
    if (member === self) return true;

    const ticks = peers.find(({ id }) => id === member)?.ticksSinceHeard ?? Infinity;
    return ticks * tickMs < Math.max(MIN_SILENCE_MS, 2 * electionTimeoutMs);
  }
}
