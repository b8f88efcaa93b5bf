import type { HardState, RoleName } from '../../../src/raft/core/effect.ts';
import { isOnlyOnDisk, type Entry } from '../../../src/raft/core/entry.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';

/** A follower's match index in the latest term in which it acknowledged entries. */
interface Acceptance {
  readonly term: number;
  readonly matchIndex: number;
}

/** The condition of a node's disk at its last tick. */
export interface DiskCondition {
  readonly room: 'enough' | 'none';
  /** `late`: the disk is slow or hangs. */
  readonly pace: 'usual' | 'late';
}

/** Returns the first `upTo` committed entries, which stand in for the contents of a snapshot. */
export type CommittedPrefix = (upTo: number) => readonly Entry[];

/**
 * What the simulator has observed of one node, across all its processes. Updated incrementally after each
 * step. Entries that the node compacted into a snapshot stay here, filled in from the committed log.
 */
export class NodeRecord {
  readonly id: NodeId;
  /** The folder ID of its current or last process. */
  folderId: string | null = null;
  /** The current process has a new folder ID, so it need not remember anything. */
  isNewServer = false;
  /** The entries that the disk confirmed, in the log or a snapshot. They must survive any crash. */
  readonly durable: Entry[] = [];
  durableState: HardState | null = null;
  /** The lowest index of a truncation that the disk has not confirmed yet; 0 if there is none. */
  truncating = 0;
  /** A fault destroyed durable data, so the node is not expected to have it. */
  destroyed = false;
  /** The lowest entry that a fault has made unreadable for the present process. */
  unreadableFrom = Infinity;
  /** The durable entries before the damage, which the node may have acknowledged. */
  readonly hadBefore: Entry[] = [];
  /** The disk was damaged again before the node recovered. Its entries at that time are not recorded. */
  isHitAgain = false;
  /** The damage left nothing of its own log. */
  isEmptied = false;
  /** When a leadership transfer was last requested. */
  askedToHandOverAtTick = 0;
  /** Its process is shutting down gracefully. */
  isLeaving = false;
  /** The core's log as of its last step, including the entries before its base. */
  readonly log: Entry[] = [];
  base = 0;
  /** The end of the log with which the present process started. */
  recoveredIndex = 0;
  term = 0;
  votedFor: NodeId | null = null;
  commitIndex = 0;
  appliedIndex = 0;
  snapshotIndex = 0;
  role: RoleName = 'follower';
  core: Raft | null = null;
  /** The first index at which the current step changed the log; 0 if none. */
  changedFrom = 0;
  /** Ticks processed, summed over all its processes. */
  ticks = 0;
  leadsSinceTick = 0;
  /** When it last led as the only voter. */
  aloneAtTick = -Infinity;
  readonly heardAtTick = new Map<NodeId, number>();
  /** When each batch that the disk has not confirmed was issued. */
  readonly issuedAtTick: number[] = [];
  disk: DiskCondition = { room: 'enough', pace: 'usual' };
  /** When it was last seen waiting for its disk. */
  diskBusyUntilTick = 0;
  /**
   * The last write that its core has requested, and the last that it knows to be durable. The disk's answer
   * may wait behind other inputs for many ticks.
   */
  readonly writeSeqs = { requested: 0, confirmed: 0 };
  /** The highest term among the received messages that it must not ignore. */
  heardTerm = 0;
  /** The candidates whose pre-vote requests are unanswered, and since when. */
  readonly preVotesAsked = new Map<NodeId, number>();
  /** By node and folder ID. A follower's old folder stays a member while its new one copies the log. */
  readonly acceptedBy = new Map<NodeId, Map<string | null, Acceptance>>();
  /** The folder ID with which each peer connected. The peer may be gone by the time its messages are read. */
  readonly peerFolderIds = new Map<NodeId, string>();
  /** The peers whose processes the network has reported to it as gone. */
  readonly reportedGone = new Set<NodeId>();
  /** The number of batches that were issued and that the disk has not confirmed. */
  #unanswered = 0;

  constructor(id: NodeId) {
    this.id = id;
  }

  /** Its identity for Raft: the node ID and the folder ID. */
  get server(): string {
    return `${this.id}/${this.folderId}`;
  }

  started({ entries, base, hardState }: RecoveredLog, committed: CommittedPrefix): void {
    replace(this.durable, 0, committed(base.index));
    for (const entry of entries) this.durable.push(entry);
    this.recoveredIndex = base.index + entries.length;
    this.truncating = 0;
    const knowsNothing = entries.length === 0 && base.index === 0 && hardState.term === 0;
    this.durableState = knowsNothing ? null : hardState;
    this.#unanswered = 0;
    this.issuedAtTick.length = 0;
    this.heardAtTick.clear();
    this.preVotesAsked.clear();
    this.acceptedBy.clear();
    this.peerFolderIds.clear();
    this.reportedGone.clear();
    this.isLeaving = false;
    this.heardTerm = 0;
    this.log.length = 0;
    this.base = 0;
    // The new process continues from the state on disk.
    this.term = hardState.term;
    this.votedFor = hardState.votedFor;
    this.commitIndex = 0;
    this.appliedIndex = 0;
    this.snapshotIndex = 0;
    this.role = 'follower';
    this.core = null;
  }

  ended(): void {
    Object.assign(this.writeSeqs, { requested: 0, confirmed: 0 });
    this.unreadableFrom = Infinity;
    this.core = null;
    this.log.length = 0;
    this.role = 'follower';
  }

  /** Records that some or all of its durable data was destroyed. */
  markDamaged(): void {
    if (this.destroyed) this.isHitAgain = true;
    else replace(this.hadBefore, 0, this.durable);
    this.destroyed = true;
  }

  /** Records that its disk was rolled back to these entries without the node noticing. */
  goesBackTo(entries: readonly Entry[]): void {
    this.markDamaged();
    replace(this.durable, 0, entries);
  }

  /** Records that it is a member with its new folder, and has all committed entries. */
  markRecovered(): void {
    this.destroyed = false;
    this.isHitAgain = false;
    this.isEmptied = false;
    this.hadBefore.length = 0;
  }

  /** Whether this entry is durable here, or was before the disk was damaged. */
  has({ index, term }: Entry): boolean {
    return (
      this.durable[index - 1]?.term === term || (this.destroyed && this.hadBefore[index - 1]?.term === term)
    );
  }

  received(from: NodeId, folderId: string | null, message: Message): void {
    this.heardAtTick.set(from, this.ticks);
    if (message.kind === 'append-entries-accepted') this.#accepts(from, folderId, message);
    if (message.kind === 'pre-vote') this.preVotesAsked.set(from, this.ticks);
    else if (message.kind !== 'request-vote' || message.reason === 'transfer')
      this.heardTerm = Math.max(this.heardTerm, message.term);
  }

  answered(to: NodeId, message: Message): void {
    if (message.kind === 'pre-vote-response') this.preVotesAsked.delete(to);
  }

  /** The core processes a tick, which may have been queued behind other input. */
  ticked(): void {
    this.ticks += 1;
    const { requested, confirmed } = this.writeSeqs;
    if (this.issuedAtTick.length > 0 || confirmed < requested) this.diskBusyUntilTick = this.ticks;
  }

  issued({ truncateFrom, reset }: LogBatch): void {
    this.#unanswered += 1;
    this.issuedAtTick.push(this.ticks);
    const from = reset === null ? truncateFrom : 1;
    if (from === null) return;
    this.truncating = this.truncating === 0 ? from : Math.min(this.truncating, from);
  }

  madeDurable(batch: LogBatch, committed: CommittedPrefix): void {
    this.#unanswered -= 1;
    this.issuedAtTick.shift();
    if (this.#unanswered === 0) this.truncating = 0;
    if (batch.reset !== null) replace(this.durable, 0, committed(batch.reset.index));
    if (batch.truncateFrom !== null)
      this.durable.length = Math.min(this.durable.length, batch.truncateFrom - 1);
    for (const entry of batch.entries) this.durable.push(entry);
    if (batch.hardState !== null) this.durableState = batch.hardState;
  }

  /** Called before the invariants check a step. */
  beforeStep(core: Raft, committed: CommittedPrefix): void {
    const { baseIndex, baseTerm } = core.log;
    if (baseIndex > this.base) {
      // The log that it had was not dropped up to there, but replaced by a snapshot.
      if (this.log[baseIndex - 1]?.term !== baseTerm) replace(this.log, 0, committed(baseIndex));
      this.base = baseIndex;
    }
    this.changedFrom = this.#firstChanged(core);
  }

  /** Called after the invariants have checked a step. */
  stepped(core: Raft): void {
    if (this.changedFrom > 0) {
      this.log.length = Math.min(this.log.length, this.changedFrom - 1);
      for (let index = this.changedFrom; index <= core.log.lastIndex; index += 1)
        this.log.push(core.log.entryAt(index as Entry['index']));
    }
    const led = this.role === 'leader' && this.term === core.term;
    if (core.role === 'leader' && !led) this.leadsSinceTick = this.ticks;
    if (core.term > this.term) this.preVotesAsked.clear();
    this.core = core;
    this.term = core.term;
    this.votedFor = core.votedFor;
    this.commitIndex = core.commitIndex;
    this.role = core.role;
  }

  #accepts(from: NodeId, folderId: string | null, { term, matchIndex }: Acceptance): void {
    const byFolder = this.acceptedBy.get(from) ?? new Map<string | null, Acceptance>();
    this.acceptedBy.set(from, byFolder);
    const known = byFolder.get(folderId) ?? { term: 0, matchIndex: 0 };
    if (term > known.term || (term === known.term && matchIndex > known.matchIndex))
      byFolder.set(folderId, { term, matchIndex });
  }

  /**
   * The first index at which the core's log changed, or 0. Searches back from the end to the commit index.
   */
  #firstChanged(core: Raft): number {
    const { lastIndex, firstIndex } = core.log;
    let first = lastIndex < this.log.length ? lastIndex + 1 : 0;
    const floor = core === this.core ? Math.max(firstIndex, this.commitIndex) : firstIndex;
    for (let index: number = lastIndex; index >= floor; index -= 1) {
      if (!isSame(this.log[index - 1], core.log.entryAt(index as Entry['index']))) first = index;
    }
    return first;
  }
}

/** The bytes of applied commands leave the core's memory. Such entries are compared by index and term. */
const isSame = (known: Entry | undefined, entry: Entry): boolean =>
  known === entry || (isOnlyOnDisk(entry) && known?.index === entry.index && known.term === entry.term);

function replace(list: Entry[], from: number, entries: readonly Entry[]): void {
  list.length = from;
  for (const entry of entries) list.push(entry);
}
