import { isOnlyOnDisk } from '../../../src/raft/core/entry.ts';
import type { RecoveredLog } from '../../../src/raft/storage/stores.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';

/** Counts rare events in a run, to reveal faults that never occur and recovery code that never runs. */
export class RareEventCounter {
  readonly counts = {
    snapshotsTaken: 0,
    snapshotsSent: 0,
    /** Snapshots that nodes installed. */
    installed: 0,
    /** Nodes that became voters again after a loss of data. */
    readmitted: 0,
    added: 0,
    promoted: 0,
    removed: 0,
    /** How often a node applied a raise of the version. */
    raised: 0,
    /** How often a node found that the leader's process was gone. */
    hints: 0,
    /** Reports of low disk space. */
    short: 0,
    /**
     * Folders that were found suspect at startup. `refusals` counts those on which the node refused to start.
     */
    doubts: 0,
    refusals: 0,
    /** Disks that were rolled back. `forgot` counts the nodes that learned of it from their peers. */
    wentBack: 0,
    forgot: 0,
    /** Snapshots received by a node whose log reaches beyond the snapshot but conflicts with it. */
    overConflicts: 0,
    /** Starts on a log so long that all its commands stayed on disk. */
    longStarts: 0,
    /** How often a call had to wait because its file stalled. */
    heldCalls: 0,
  };

  onStart({ entries }: RecoveredLog): void {
    const commands = entries.filter(({ kind }) => kind === 'commands');
    if (commands.length > 0 && commands.every(isOnlyOnDisk)) this.counts.longStarts += 1;
  }

  onDriverEvent(event: RaftEvent): void {
    const { counts } = this;
    switch (event.kind) {
      case 'snapshot-taken':
        counts.snapshotsTaken += 1;
        return;
      case 'snapshot-sent':
        counts.snapshotsSent += 1;
        return;
      case 'snapshot-installed':
        counts.installed += 1;
        return;
      case 'readmitted':
        counts.readmitted += 1;
        return;
      case 'member-added':
        counts.added += 1;
        return;
      case 'member-promoted':
        counts.promoted += 1;
        return;
      case 'member-removed':
        counts.removed += 1;
        return;
      case 'version-raised':
        counts.raised += 1;
        return;
      case 'disk-room':
        if (event.room === 'short') counts.short += 1;
        return;
      default:
        return;
    }
  }

  onInput(input: Input, { log, commitIndex }: Raft): void {
    if (input.kind === 'leader-suspected') this.counts.hints += 1;
    if (input.kind !== 'snapshot-received' || input.meta.index <= commitIndex) return;
    const { index, term } = input.meta;
    if (log.lastIndex > index && log.termAt(index) !== term) this.counts.overConflicts += 1;
  }
}
