import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

interface Transfer {
  readonly term: number;
  readonly target: string;
  readonly sinceTick: number;
  lastIndex: number;
}

const transferOf = new WeakMap<NodeRecord, Transfer>();

/** Tolerance, because a node may be in the middle of a turn when a tick arrives. */
const SLACK_TICKS = 5;

/**
 * During a leadership transfer the leader accepts no proposals. It aborts if the target does not take over in
 * time (dissertation §3.10).
 */
export const handingOver: Invariant = {
  name: 'A Leader Hands Over, Or Goes On',
  onSendRequested(_history, { id, core }, message) {
    const target = core?.transferTarget ?? null;
    if (message.kind !== 'timeout-now' || core === null || target === null) return;
    const match = core.peers.find((peer) => peer.id === target)?.matchIndex ?? 0;
    if (match < core.log.lastIndex)
      throw new BrokenInvariant(
        this.name,
        `${id} tells ${target} to campaign, which has ${match} of ${core.log.lastIndex} entries`,
      );
  },
  stepped({ limits }, record, core) {
    const target = core.transferTarget;
    const before = transferOf.get(record);
    if (target === null) {
      if (before !== undefined) transferOf.delete(record);
      return;
    }

    const { lastIndex } = core.log;
    // A turn is checked as a whole. Within one, a leader may time out, append, and start a new transfer to
    // the same node.
    const isOver = before !== undefined && record.ticks - before.sinceTick >= limits.electionTicks;
    if (before?.term !== core.term || before.target !== target || (isOver && lastIndex > before.lastIndex)) {
      transferOf.set(record, { term: core.term, target, sinceTick: record.ticks, lastIndex });
      return;
    }

    // The same transfer is still going on. The log must not grow, and the transfer must not last too long.
    if (lastIndex > before.lastIndex)
      throw new BrokenInvariant(
        this.name,
        `${record.id} hands over to ${target}, and appends entry ${lastIndex} meanwhile`,
      );
    const maxTicks = limits.electionTicks + SLACK_TICKS;
    // A leader that is shutting down retries until it has to stop.
    const sinceTick = Math.max(before.sinceTick, record.askedToHandOverAtTick);
    if (!record.isLeaving && record.ticks - sinceTick > maxTicks)
      throw new BrokenInvariant(
        this.name,
        `${record.id} has been handing over to ${target} for ${maxTicks} ticks, and takes no proposals`,
      );
  },
};
