import { FLOOR } from '../../../src/chat/version-table.ts';
import type { Effect } from '../../../src/raft/core/effect.ts';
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
    /** How often a node applied a raise of the version above the floor. */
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
    replacedMachinesRefused: 0,
    secondClustersMet: 0,
    /** Snapshots received by a node whose log reaches beyond the snapshot but conflicts with it. */
    overConflicts: 0,
    /** Starts on a log so long that all its commands stayed on disk. */
    longStarts: 0,
    /** How often a call had to wait because its file stalled. */
    heldCalls: 0,
    /** The lines that the last import of the run was checked for. */
    importedLines: 0,
    /** Crashes while a batch of the log was being written. */
    crashesInMidBatch: 0,
    /** Runs that ended without a majority of intact disks, and so without a leader. */
    outages: 0,
    /** Frames that were also sent ahead of a long one. */
    overtakingFrames: 0,
    /** Truncations that removed the membership in force. */
    truncatedMemberships: 0,
    /** Joining nodes whose disks were made to resume together, and promotions that their node never got. */
    heldNewcomers: 0,
    unheardPromotions: 0,
    /** Votes of nodes that are no voters according to their own logs. */
    votesOfLearners: 0,

    /** Proposals and membership changes that a leader's core refused. */
    refusedProposals: 0,
    refusedChanges: 0,
    /** The refusals that leaders sent to other nodes, by their reason. */
    'refusal gap': 0,
    'refusal no-room': 0,
    'refusal not-leader': 0,
    'refusal too-much-uncommitted': 0,
    /** Processes that led again after commands that they had appended as the leader were truncated. */
    returnsAfterTruncation: 0,
    /** Those of them that had applied nothing beyond their first entry as the leader. */
    returnsBeforeCommit: 0,
    /** Members whose incarnation a leader ended. */
    silentNodes: 0,
    /** Graceful stops in which no phase timed out. */
    cleanStops: 0,

    /** Commands that a node refused because its queue was full, and those with these outcomes. */
    fullQueues: 0,
    withdrawnCommands: 0,
    voidedCommands: 0,
    lostCommands: 0,

    /** Requests of the operator whose leader was deposed before it knew their outcome. */
    requestsInDoubt: 0,
    /** Requests that the gate refused, and how often it kept a member that had been replaced. */
    refusedAdditions: 0,
    refusedRemovals: 0,
    postponedRemovals: 0,
    nonVotersWithNewFolders: 0,
    nonVotersPromoted: 0,

    /** Snapshots that were requested while another was open, or between two commands of an entry. */
    requestsDuringSnapshots: 0,
    requestsInMidEntry: 0,
    /** The snapshots that nodes began, by their reason. */
    'snapshots by request': 0,
    'snapshots by retry': 0,
    'snapshots by repair': 0,
    'snapshots by size': 0,
    'snapshots by time': 0,
    /** Those of them that a heavy load had postponed. */
    postponedSnapshots: 0,
  };

  /** The index of the membership that was in force before the current step. */
  #membershipIndex = 0;

  /** Called after each step of a core, whose input `onInput` has just seen. */
  onEffects(effects: readonly Effect[], core: Raft): void {
    const { counts } = this;
    for (const effect of effects) {
      if (effect.kind === 'proposal-refused') counts.refusedProposals += 1;
      if (effect.kind === 'change-refused') counts.refusedChanges += 1;
      if (effect.kind === 'persist' && (effect.truncateFrom ?? Infinity) <= this.#membershipIndex)
        counts.truncatedMemberships += 1;

      const isVote =
        effect.kind === 'send' && effect.message.kind === 'request-vote-response' && effect.message.granted;
      if (isVote && !core.isVoter) counts.votesOfLearners += 1;
    }
  }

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
        if (event.behaviour > FLOOR) counts.raised += 1;
        return;
      case 'disk-room':
        if (event.room === 'short') counts.short += 1;
        return;
      default:
        return;
    }
  }

  onInput(input: Input, { log, commitIndex, membershipIndex }: Raft): void {
    this.#membershipIndex = membershipIndex;
    if (input.kind === 'leader-suspected') this.counts.hints += 1;
    if (input.kind !== 'snapshot-received' || input.meta.index <= commitIndex) return;
    const { index, term } = input.meta;
    if (log.lastIndex > index && log.termAt(index) !== term) this.counts.overConflicts += 1;
  }
}
