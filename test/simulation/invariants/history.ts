import { isOnlyOnDisk, type Entry } from '../../../src/raft/core/entry.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { Frame } from '../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import { decodeMembers, type ClusterMember } from '../../../src/raft/driver/members-payload.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';
import { clusterTimeNeverFalls } from './cluster-time.ts';
import { commitRule } from './commit-rule.ts';
import { committedHistoryIsImmutable } from './committed-history.ts';
import { durableMarkNotPastIssued } from './durable-mark.ts';
import { durableOnQuorum } from './durable-on-quorum.ts';
import { durableSurvives } from './durable-survives.ts';
import { electedByMajority } from './elected-by-majority.ts';
import { electionRestriction } from './election-restriction.ts';
import { electionSafety } from './election-safety.ts';
import { handingOver } from './leadership-transfer.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import { indexesInOrder } from './indexes-in-order.ts';
import { leaderAppendOnly } from './leader-append-only.ts';
import { leaderCompleteness } from './leader-completeness.ts';
import { leaderStepsDown } from './leader-steps-down.ts';
import { logBehindSnapshot } from './log-behind-snapshot.ts';
import { logCanBeRead, logIsDropped } from './log-on-disk.ts';
import { logMatching } from './log-matching.ts';
import { matchAsAccepted } from './match-as-accepted.ts';
import { matchNeverFalls } from './match-never-falls.ts';
import { matchNotPastDurable } from './match-not-past-durable.ts';
import { monotoneState } from './monotone-state.ts';
import { NodeRecord, type DiskCondition } from './node-record.ts';
import { durableBeforeSend } from './durable-before-send.ts';
import { oneVoteATerm } from './one-vote-a-term.ts';
import { preVoteMajority } from './pre-vote-majority.ts';
import { readByMajority } from './read-by-majority.ts';
import { diskReserveIsKept } from './disk-reserve.ts';
import { rulesForAllServers } from './rules-for-all-servers.ts';
import { termBeginsWithCandidate } from './term-begins-with-candidate.ts';
import { uncommittedIsBounded } from './uncommitted-bounded.ts';
import { votesWhenAsked } from './votes-when-asked.ts';
import { heartbeatsLeave } from './heartbeats-are-sent.ts';
import { heardLeaderIsKept } from './leader-stickiness.ts';
import { onlyMembersCount } from './only-members-count.ts';
import { onlyVotersCampaign } from './only-voters-campaign.ts';
import { inflightIsBounded } from './inflight-bounded.ts';
import { memoryIsBounded } from './memory-bounded.ts';
import { membershipChanges } from './membership-changes.ts';
import { membershipFromLog } from './membership-from-log.ts';
import { removedLeaderStepsDown } from './removed-leader.ts';
import { snapshotTransferResumes } from './snapshot-transfer.ts';
import { snapshotLabel } from './snapshot-label.ts';
import { ownTermBeforeChange } from './own-term-before-change.ts';
import { ownTermByCounting } from './own-term-by-counting.ts';

const INVARIANTS: readonly Invariant[] = [
  electionSafety,
  oneVoteATerm,
  monotoneState,
  logMatching,
  leaderAppendOnly,
  ownTermByCounting,
  committedHistoryIsImmutable,
  durableOnQuorum,
  durableSurvives,
  durableMarkNotPastIssued,
  indexesInOrder,
  leaderCompleteness,
  matchNotPastDurable,
  durableBeforeSend,
  rulesForAllServers,
  termBeginsWithCandidate,
  preVoteMajority,
  electedByMajority,
  electionRestriction,
  commitRule,
  matchNeverFalls,
  matchAsAccepted,
  leaderStepsDown,
  readByMajority,
  handingOver,
  uncommittedIsBounded,
  clusterTimeNeverFalls,
  snapshotLabel,
  snapshotTransferResumes,
  logBehindSnapshot,
  logIsDropped,
  logCanBeRead,
  membershipFromLog,
  membershipChanges,
  onlyMembersCount,
  removedLeaderStepsDown,
  heardLeaderIsKept,
  heartbeatsLeave,
  ownTermBeforeChange,
  inflightIsBounded,
  memoryIsBounded,
  votesWhenAsked,
  onlyVotersCampaign,
  diskReserveIsKept,
];

type Hook = Exclude<keyof Invariant, 'name'>;

const having = <Name extends Hook>(hook: Name) =>
  INVARIANTS.filter((it): it is Invariant & Required<Pick<Invariant, Name>> => it[hook] !== undefined);

/** The invariants that have each hook. Most have one or two, and asking all of them on each event is slow. */
const WITH_HOOK = {
  committed: having('committed'),
  frameReceived: having('frameReceived'),
  frameSent: having('frameSent'),
  issued: having('issued'),
  onDriverEvent: having('onDriverEvent'),
  onInput: having('onInput'),
  onReceive: having('onReceive'),
  onSendRequested: having('onSendRequested'),
  sent: having('sent'),
  started: having('started'),
  stepped: having('stepped'),
  ticked: having('ticked'),
} satisfies Record<Hook, unknown>;

/** The settings of a run that the invariants check against. */
export interface Limits {
  readonly electionTicks: number;
  readonly maxUncommittedBytes: number;
  readonly maxInflightBytes: number;
  readonly keptLogBytes?: number;
  readonly waitingLogBytes?: number;
  readonly segmentBytes: number;
  readonly snapshots: {
    readonly windowBytes: number;
    readonly resendTicks: number;
    readonly trailingBytes: number;
  };
}

export interface CommittedEntry {
  readonly entry: Entry;
  /** The term of the node that first saw the commit. Leaders of later terms must have the entry. */
  readonly inTerm: number;
  readonly by: NodeId;
}

/** Records everything observed in a run, across crashes, and calls the invariants on each event. */
export class History {
  readonly records: ReadonlyMap<NodeId, NodeRecord>;
  readonly leaderOfTerm = new Map<number, NodeId>();
  /** By index and term, the only entry allowed there, and the term of its predecessor. */
  readonly entries = new Map<number, Map<number, { readonly entry: Entry; readonly previousTerm: number }>>();
  readonly committed: CommittedEntry[] = [];
  /** By server (node and folder ID) and term, the candidate that it voted for. */
  readonly votes = new Map<string, NodeId>();
  /** The committed memberships, with their log indexes. */
  readonly memberships: { readonly index: number; readonly members: readonly ClusterMember[] }[] = [];
  readonly limits: Limits;
  /** The number of steps that were checked. */
  steps = 0;
  readonly #onCommitted: (entry: Entry) => void;

  /** `onCommitted` is called once for each committed entry, in log order. */
  constructor(nodes: readonly NodeId[], limits: Limits, onCommitted: (entry: Entry) => void) {
    this.records = new Map(nodes.map((id) => [id, new NodeRecord(id)]));
    this.limits = limits;
    this.#onCommitted = onCommitted;
  }

  record(node: NodeId): NodeRecord {
    const record = this.records.get(node);
    if (record === undefined) throw new Error(`there is no node ${node}`);
    return record;
  }

  started(node: NodeId, recovered: RecoveredLog, folderId: string): void {
    const record = this.record(node);
    record.isNewServer = folderId !== record.folderId;
    record.folderId = folderId;
    for (const invariant of WITH_HOOK.started) invariant.started(this, record, recovered);
    record.started(recovered, this.#prefix);
  }

  issued(node: NodeId, batch: LogBatch): void {
    const record = this.record(node);
    for (const invariant of WITH_HOOK.issued) invariant.issued(this, record, batch);
    record.issued(batch);
  }

  madeDurable(node: NodeId, batch: LogBatch): void {
    this.record(node).madeDurable(batch, this.#prefix);
  }

  /** A node received a tick, which its core will process in the next turn. */
  ticked(node: NodeId, disk: DiskCondition): void {
    const record = this.record(node);
    record.disk = disk;
    for (const invariant of WITH_HOOK.ticked) invariant.ticked(this, record);
  }

  /** A node's core is about to process this input. */
  onInput(node: NodeId, input: Input): void {
    const record = this.record(node);
    if (input.kind === 'tick') record.ticked();
    if (input.kind === 'persisted') record.writeSeqs.confirmed = input.ticket;
    // Requested by an operator or by a stalled leader itself, possibly in the turn in which the last transfer
    // timed out.
    if (input.kind === 'transfer') record.askedToHandOverAtTick = record.ticks;
    if (input.kind === 'arriving') record.heardAtTick.set(input.from, record.ticks);
    if (input.kind === 'receive') {
      record.received(input.from, record.peerFolderIds.get(input.from) ?? null, input.message);
      for (const invariant of WITH_HOOK.onReceive)
        invariant.onReceive(this, record, input.from, input.message);
    }
    for (const invariant of WITH_HOOK.onInput) invariant.onInput(this, record, input);
  }

  /** A node's driver emitted an event, such as a message that the core wants to send. */
  onDriverEvent(node: NodeId, event: RaftEvent): void {
    const record = this.record(node);
    for (const invariant of WITH_HOOK.onDriverEvent) invariant.onDriverEvent(this, record, event);
    // Record it now, because another membership may be in force by the end of the turn.
    if (event.kind === 'commit' && record.core !== null) this.noteCommitted(node, record.core);
    if (event.kind === 'persist') record.writeSeqs.requested = event.ticket;
    if (event.kind !== 'sent') return;
    record.answered(event.to, event.message);
    for (const invariant of WITH_HOOK.onSendRequested)
      invariant.onSendRequested(this, record, event.message, event.to);
  }

  sent(node: NodeId, to: NodeId, message: Message): void {
    const record = this.record(node);
    for (const invariant of WITH_HOOK.sent) invariant.sent(this, record, to, message);
  }

  /** For frames that bypass the core: snapshot chunks and their acknowledgments. */
  frameSent(node: NodeId, to: NodeId, frame: Frame): void {
    const record = this.record(node);
    for (const invariant of WITH_HOOK.frameSent) invariant.frameSent(this, record, to, frame);
  }

  frameReceived(node: NodeId, from: NodeId, frame: Frame): void {
    const record = this.record(node);
    for (const invariant of WITH_HOOK.frameReceived) invariant.frameReceived(this, record, from, frame);
  }

  stepped(node: NodeId, core: Raft): void {
    const record = this.record(node);
    this.steps += 1;
    record.beforeStep(core, this.#prefix);
    this.noteCommitted(node, core);
    const peers = core.role === 'leader' ? core.peers : [];
    for (const invariant of WITH_HOOK.stepped) invariant.stepped(this, record, core, peers);
    record.stepped(core);
  }

  /**
   * Records the entries that this node knows to be committed. Also called while it applies them, in mid-step.
   */
  noteCommitted(node: NodeId, core: Raft): void {
    for (let index = this.committed.length + 1; index <= core.commitIndex; index += 1) {
      if (index <= core.log.baseIndex) throw this.#beyondCommitted(node, core.log.baseIndex);
      const held = core.log.entryAt(index as Entry['index']);
      // A node may start without the bytes of entries that it has not seen committed.
      const entry = (isOnlyOnDisk(held) ? this.entries.get(index)?.get(held.term)?.entry : undefined) ?? held;
      this.committed.push({ entry, inTerm: core.term, by: node });
      if (entry.kind === 'members')
        this.memberships.push({ index, members: decodeMembers(entry.payload).members });
      for (const invariant of WITH_HOOK.committed) invariant.committed(this, index);
      this.#onCommitted(entry);
    }
  }

  readonly #prefix = (upTo: number): readonly Entry[] => {
    if (upTo > this.committed.length) throw this.#beyondCommitted('somebody', upTo);
    return this.committed.slice(0, upTo).map(({ entry }) => entry);
  };

  #beyondCommitted(who: string, index: number): BrokenInvariant {
    return new BrokenInvariant(
      'A Snapshot Covers Only What Is Committed',
      `${who} has a snapshot up to ${index}, and only ${this.committed.length} entries are known to be committed`,
    );
  }
}
