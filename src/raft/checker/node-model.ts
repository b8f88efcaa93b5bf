import { ReadModel } from './reads.ts';
import { TermLog } from './term-log.ts';
import type { TraceConf, TraceLine } from './trace-file.ts';

/** What a disk holds. */
interface DiskContent {
  readonly log: TermLog;
  readonly term: number;
  readonly vote: string | null;
}

/**
 * An unconfirmed write. `seq` is its write sequence number, and it makes the log durable up to `upTo`. `disk`
 * is the disk's content after it, or null if it was requested before the trace began.
 */
interface PendingWrite {
  readonly seq: number;
  upTo: number;
  readonly disk: DiskContent | null;
}

/** Takes the place of a write's sequence number once the disk has confirmed it. Real ones start at 1. */
const CONFIRMED = 0;

/**
 * One node as the trace checker sees it, from a start to a crash. The checker verifies recorded runs of Raft
 * (traces), and updates this model from each line. The model holds the node's Raft state, the votes and
 * acknowledgements that it has received, and which of its writes the disk has confirmed.
 *
 * Writes have increasing sequence numbers, which the trace calls `ticket`.
 */
export class NodeModel {
  /** The node's name. */
  readonly nid: string;

  /** Its server ID, which is the name plus the ID of its data folder. */
  readonly server: string | undefined;
  isRunning = true;
  term: number;
  vote: string | null;
  commit: number;
  role: string;
  log: TermLog;
  /** The last index that the node has dropped from its log. */
  base: number;
  /** Every entry up to here is on its disk, and has not been truncated since. */
  durable: number;
  /**
   * The memberships ("configurations") in its snapshot and log. The last one is current (dissertation §4.1).
   */
  confs: readonly TraceConf[];
  /** The nodes that granted it a vote in `term`. */
  readonly votes: Set<string>;
  /** The nodes that granted it a pre-vote, as `voter@term`. */
  readonly preVotes: Set<string>;
  reads: ReadModel;
  /** While it leads, the highest index that each follower has accepted (`matchIndex`). */
  readonly match: Map<string, number>;
  /** The index up to which its log is known to match that of the leader of `term`. */
  verified: number;
  /**
   * Vote requests, as `type/candidate@term`, from candidates whose log was at least as up-to-date as its own.
   */
  readonly upToDate: Set<string>;
  /** The disk's content after the confirmed writes, or null if it is unknown. */
  #disk: DiskContent | null;
  #pendingWrites: PendingWrite[];
  /** The sequence number of the write that makes the term and vote durable, or `CONFIRMED`. */
  #voteWriteSeq: number;
  /** The sequence number of the current term's first write, or `CONFIRMED`. Null before it is requested. */
  #termWriteSeq: number | null = CONFIRMED;

  /**
   * `line` is the `InitState` line with which the node's trace begins. If the node was already running then,
   * `line.resumes` holds its volatile state.
   */
  constructor(line: TraceLine) {
    const { nid, server, state, role, base, baseTerm = 0, terms = [], durable, confs = [], resumes } = line;

    this.server = server;
    this.nid = nid;
    this.term = state.term;
    this.vote = state.vote;
    this.commit = state.commit;
    this.role = role;
    this.log = TermLog.after(base, baseTerm).truncatedAndAppended(base, terms);
    this.base = base;
    this.durable = durable;
    this.confs = confs;

    // Without `resumes`, the process has just started, and its volatile state is empty.
    this.votes = new Set(resumes?.votes);
    this.preVotes = new Set(resumes?.preVotes);
    this.reads = new ReadModel(resumes?.reads);
    this.match = new Map(Object.entries(resumes?.match ?? {}));
    this.verified = resumes?.verified ?? 0;
    this.upToDate = new Set(resumes?.granted);

    // With writes in progress, the trace does not show what the disk holds.
    this.#pendingWrites = resumes?.writes.map(({ ticket: seq, upTo }) => ({ seq, upTo, disk: null })) ?? [];
    this.#disk = this.#pendingWrites.length === 0 ? this.#currentState : null;
    this.#voteWriteSeq = resumes?.voteTicket ?? CONFIRMED;
  }

  get voters(): readonly string[] {
    return this.confs.at(-1)?.voters ?? [];
  }

  get isConfCommitted(): boolean {
    return (this.confs.at(-1)?.index ?? 0) <= this.commit;
  }

  /** Whether its current term and vote are on its disk. */
  get isVoteDurable(): boolean {
    return this.#voteWriteSeq === CONFIRMED;
  }

  get isTermDurable(): boolean {
    return this.#termWriteSeq === CONFIRMED;
  }

  /**
   * The possible disk contents after a crash: all confirmed writes plus any prefix of the others. Null stands
   * for an unknown state.
   */
  get possibleDisks(): readonly (DiskContent | null)[] {
    return [this.#disk, ...this.#pendingWrites.map(({ disk }) => disk)];
  }

  /** Forgets what belonged to the previous term. The new term is not durable until a write has stored it. */
  enterTerm(): void {
    this.votes.clear();
    this.match.clear();
    this.verified = 0;
    this.reads = new ReadModel();
    this.#termWriteSeq = null;
  }

  /** Records a truncation. Entries after index `keep` are no longer durable, whatever the disk confirms. */
  truncate(keep: number): void {
    this.durable = Math.min(this.durable, keep);
    for (const write of this.#pendingWrites) write.upTo = Math.min(write.upTo, keep);
  }

  /**
   * Records an unconfirmed write of the node's state after this step. `hardState` is set if the write changes
   * the term or vote.
   */
  recordWrite({ ticket: seq = 0, hardState }: TraceLine, changesLog: boolean): void {
    const previousUpTo = this.#pendingWrites.at(-1)?.upTo ?? this.durable;
    const upTo = changesLog ? this.log.lastIndex : previousUpTo;
    this.#pendingWrites.push({ seq, upTo, disk: this.#currentState });

    // The first write of a term makes the term durable. The vote is durable only with the latest one.
    if (hardState === undefined) return;
    this.#voteWriteSeq = seq;
    this.#termWriteSeq ??= seq;
  }

  /** Records that the disk has confirmed all writes up to this sequence number. */
  confirmWrites(seq: number): void {
    const last = this.#pendingWrites.findLast((write) => write.seq <= seq);
    if (last === undefined) return;

    this.#pendingWrites = this.#pendingWrites.filter((write) => write.seq > seq);
    this.#disk = last.disk;
    this.durable = Math.max(this.durable, last.upTo);

    if (this.#voteWriteSeq <= seq) this.#voteWriteSeq = CONFIRMED;
    if (this.#termWriteSeq !== null && this.#termWriteSeq <= seq) this.#termWriteSeq = CONFIRMED;
  }

  get #currentState(): DiskContent {
    return { log: this.log, term: this.term, vote: this.vote };
  }
}
