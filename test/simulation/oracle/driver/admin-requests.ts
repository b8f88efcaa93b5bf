/*
 * Checks that each request of an operator gets exactly one answer, and that the answer is true. `done` means
 * that the request has taken effect. A refusal means that it never will, unless the refusal is `inDoubt`.
 */

import type { LogPosition } from '../../../../src/raft/core/snapshot-meta.ts';
import type {
  AdminAnswer,
  AdminDone,
  AdminRequest,
  MembershipRequest,
} from '../../../../src/raft/driver/membership-policy.ts';
import { FILES_NOT_COPIED, TOO_MANY_MEMBERS } from '../../world/gate.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

const TRUE_ANSWER = 'An Operator Gets One True Answer';
/** A request may still be among the node's queued inputs while a few snapshots fail. */
const MAX_FAILED_SNAPSHOTS = 10;

/** A request without an answer. */
export interface OpenRequest<Request extends AdminRequest = AdminRequest> {
  readonly request: Request;
  /** The last entry of which the node had applied anything at the request. */
  readonly appliedIndex: number;
  /** The membership entry that was appended for it, if any. */
  entry: LogPosition | null;
  /** How many of the node's snapshots have failed since the request. */
  failedSnapshots: number;
}

const changesMembers = (open: OpenRequest): open is OpenRequest<MembershipRequest> =>
  open.request.kind.endsWith('-member');

export class AdminRequests implements DriverCheck {
  readonly #watched: Watched;
  /** Oldest first. */
  readonly #open = new Set<OpenRequest>();

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  /** The membership request that is next in turn, because leaders serve them in order. */
  get nextChange(): OpenRequest<MembershipRequest> | undefined {
    return [...this.#open].filter(changesMembers).find(({ entry }) => entry === null);
  }

  get wantsSnapshot(): boolean {
    return [...this.#open].some(({ request }) => request.kind === 'take-snapshot');
  }

  /** Records a request, and returns the callback to submit it with. */
  watch(request: AdminRequest, done: AdminDone): AdminDone {
    const { process, appliedIndex, counts } = this.#watched;
    const { isMidEntry, isSnapshotOpen } = process.node;
    const open: OpenRequest = {
      request,
      appliedIndex: appliedIndex + (isMidEntry ? 1 : 0),
      entry: null,
      failedSnapshots: 0,
    };
    this.#open.add(open);

    if (request.kind === 'take-snapshot' && isMidEntry) counts.requestsInMidEntry += 1;
    if (request.kind === 'take-snapshot' && isSnapshotOpen) counts.requestsDuringSnapshots += 1;

    return (answer) => {
      const problem = this.#open.delete(open) ? this.#problemWith(open, answer) : 'it has answered before';
      if (problem !== null)
        this.#watched.fail(
          TRUE_ANSWER,
          `answers ${JSON.stringify(request)} with ${JSON.stringify(answer)}, but ${problem}`,
        );
      done(answer);
    };
  }

  /** A request whose snapshot fails is refused. Otherwise it would try a full disk again and again. */
  onSnapshotFailed(): void {
    for (const open of this.#open) {
      open.failedSnapshots += 1;
      if (open.request.kind === 'take-snapshot' && open.failedSnapshots > MAX_FAILED_SNAPSHOTS)
        this.#watched.fail(
          TRUE_ANSWER,
          `has not refused a request after ${open.failedSnapshots} failed snapshots`,
        );
    }
  }

  unfinished(): string | null {
    const [oldest] = this.#open;
    return oldest === undefined ? null : `the unanswered request ${JSON.stringify(oldest.request)}`;
  }

  /** Why the answer is untrue, or null if it is true. */
  #problemWith(open: OpenRequest, answer: AdminAnswer): string | null {
    if (answer.kind === 'done') return this.#problemWithSuccess(open);

    const { counts } = this.#watched;
    const isInDoubt = answer.kind === 'refused' && answer.inDoubt === true;
    if (isInDoubt) counts.requestsInDoubt += 1;
    if (open.entry !== null && !isInDoubt) return `it has appended entry ${open.entry.index} for it`;
    if (answer.kind === 'not-leader') return null;

    // Only the gate's objection to a removal passes by itself, which `notYet` tells the operator.
    const isPostponed = answer.why === FILES_NOT_COPIED;
    if (isPostponed) counts.refusedRemovals += 1;
    if (answer.why === TOO_MANY_MEMBERS) counts.refusedAdditions += 1;
    return isPostponed === (answer.notYet === true) ? null : '`notYet` is wrong';
  }

  #problemWithSuccess({ request, appliedIndex, entry }: OpenRequest): string | null {
    const { process, host } = this.#watched;
    const status = process.node.status();

    switch (request.kind) {
      case 'add-member':
      case 'remove-member':
      case 'replace-member': {
        const isCommitted = entry?.term === status.term && entry.index <= status.commitIndex;
        return isCommitted ? null : 'it has committed no entry for it';
      }
      case 'take-snapshot': {
        const covered = status.snapshot?.index ?? 0;
        if (covered >= appliedIndex) return null;
        return this.#watched.fail(
          'A Requested Snapshot Covers What Was Applied',
          `had applied entry ${appliedIndex} at the request, and answered with a snapshot at ${covered}`,
        );
      }
      case 'raise-version': {
        const { writes, highestReadable } = status.versions;
        return writes >= highestReadable ? null : `it still writes version ${writes}`;
      }
      case 'transfer': {
        const target = process.node.core?.transferTarget ?? null;
        const isAsAsked = request.to === null ? target !== null : request.to === (target ?? host.id);
        return status.role === 'leader' && isAsAsked
          ? null
          : `it is a ${status.role} with the target ${target}`;
      }
      default:
        return request satisfies never;
    }
  }
}
