/*
 * Checks that a follower asks a new leader at once, and keeps asking while it waits for commands or an
 * incarnation. Frames can be lost on an open connection. The final checks of a run would not notice a node
 * that waits forever, because the end of the faults renews all connections, which causes a resend.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { Frame } from '../../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { DriverCheck, Watched } from './driver-check.ts';
import type { Notices } from './notices.ts';
import type { SnapshotFiles } from './snapshot-files.ts';
import type { Submissions } from './submissions.ts';

/** A stall and a backoff last one election timeout each. The third is a margin. */
const MAX_QUIET_TIMEOUTS = 3;

interface Sources {
  readonly submissions: Submissions;
  readonly notices: Notices;
  readonly snapshotFiles: SnapshotFiles;
}

export class Resends implements DriverCheck {
  readonly #watched: Watched;
  readonly #sources: Sources;
  /** The turns with a tick since the node last had news or sent a request. */
  #quietTicks = 0;
  /** Whether this turn has found a new leader, and has sent it nothing yet. */
  #hasUnaskedLeader = false;
  #hasRefusal = false;
  #before = { ticks: 0, settledCount: 0 };

  constructor(watched: Watched, sources: Sources) {
    this.#watched = watched;
    this.#sources = sources;
  }

  onEvent({ kind }: RaftEvent): void {
    if (kind === 'snapshot-installed') this.#restartWaiting();
    if (kind !== 'role-changed') return;

    const { notices, submissions } = this.#sources;
    this.#quietTicks = 0;
    this.#hasUnaskedLeader = notices.incarnation !== null && submissions.hasPending;
  }

  onFrameSent(_to: NodeId, frame: Frame): void {
    if (frame.kind === 'commands' || frame.kind === 'incarnation') this.#restartWaiting();
    if (frame.kind === 'refusal') this.#watched.counts[`refusal ${frame.refusal.reason}`] += 1;
  }

  /** A refusal has arrived, perhaps a late copy. Each one starts a new backoff. */
  onRefusal(): void {
    this.#hasRefusal = true;
  }

  afterTurn(core: Raft): void {
    const { ticks, settings } = this.#watched;
    const { settledCount } = this.#sources.submissions;
    const hasNews = settledCount > this.#before.settledCount || this.#hasRefusal;
    this.#hasRefusal = false;
    if (hasNews || !this.#hasReasonToAsk(core)) this.#restartWaiting();
    else if (ticks > this.#before.ticks) this.#quietTicks += 1;
    this.#before = { ticks, settledCount };

    if (this.#hasUnaskedLeader || this.#quietTicks > MAX_QUIET_TIMEOUTS * settings.electionTicks)
      this.#watched.fail(
        'A Waiting Node Asks Again',
        `waits for ${core.leader}, and has asked it nothing for ${this.#quietTicks} ticks`,
      );
  }

  #restartWaiting(): void {
    this.#quietTicks = 0;
    this.#hasUnaskedLeader = false;
  }

  #hasReasonToAsk({ leader, log, commitIndex, term }: Raft): boolean {
    const { world, host, appliedIndex } = this.#watched;
    const { submissions, notices, snapshotFiles } = this.#sources;
    if (leader === null || !world.mesh.isOpen(host.id, leader) || snapshotFiles.isLoading) return false;
    if (notices.incarnation !== null) return submissions.hasPending;

    // A node requests an incarnation once it has caught up, unless it is shutting down.
    const hasCaughtUp = appliedIndex === commitIndex && log.termAt(commitIndex) === term;
    return hasCaughtUp && !world.checker.history.record(host.id).isLeaving;
  }
}
