/*
 * The format of a trace, which lists the events of a run of Raft for an independent checker. Each event is
 * one line. The format follows etcd's traces, hence the short field names, and is documented in
 * test/simulation/trace/README.md. It is the checker's only interface to the Raft core.
 */

export interface TraceEntry {
  readonly term: number;
  readonly index: number;
  /** Set only if the entry changes the membership. */
  readonly voters?: readonly string[];
}

/** A Raft message. Which of the optional fields it has depends on its `type`. */
export interface TraceMessage {
  readonly from: string;
  readonly to: string;
  readonly type: string;
  readonly term: number;
  /** In pre-votes, the term in which the sender would campaign. */
  readonly nextTerm?: number;
  /**
   * `logTerm` and `index` name an entry. In AppendEntries it is the one before `entries`, and in a vote
   * request the candidate's last one. In a response, `index` is the accepted, rejected or read index.
   */
  readonly logTerm?: number;
  readonly index?: number;
  readonly isTransfer?: boolean;
  readonly entries?: readonly TraceEntry[];
  readonly commit?: number;
  /** True in a negative response. */
  readonly reject?: boolean;
  /** The number of a round of heartbeats that confirms leadership for reads. */
  readonly readSeq?: number;
  readonly readId?: number;
}

/** A membership ("configuration"): the voters from this index on. */
export interface TraceConf {
  readonly index: number;
  readonly voters: readonly string[];
}

/** The volatile state of a node whose trace begins while it runs. */
export interface Resumed {
  /** The index up to which its log is known to match its leader's. */
  readonly verified: number;
  /** On a leader, each follower's match index. */
  readonly match: Readonly<Record<string, number>>;
  readonly votes: readonly string[];
  /** The pre-votes that it has received, as `voter@term`. */
  readonly preVotes: readonly string[];
  /** Other nodes' reads that wait for a majority to confirm this node's leadership, as `node/id`. */
  readonly reads: readonly string[];
  /**
   * Unconfirmed writes. Each has a write sequence number (`ticket`), and makes the log durable up to `upTo`.
   */
  readonly writes: readonly { readonly ticket: number; readonly upTo: number }[];
  /** The sequence number of the write that makes the term and vote durable; 0 if they already are. */
  readonly voteTicket: number;
  /**
   * Vote and pre-vote requests that it has granted, as `type/candidate@term`, whose response waits for the
   * disk.
   */
  readonly granted: readonly string[];
}

/**
 * One event of a step. It carries the node's state after the whole step. `step` is the step's number, and
 * `name` the kind of event, such as `BecomeLeader`. `nid` is the node's name, and `log` is its last log
 * index.
 */
export interface TraceLine {
  readonly step: number;
  readonly name: string;
  readonly nid: string;
  readonly state: { readonly term: number; readonly vote: string | null; readonly commit: number };
  readonly role: string;
  readonly leader?: string | null;
  readonly log: number;
  /** The last index that is on the node's disk. `base` is the last index that was dropped from its log. */
  readonly durable: number;
  readonly base: number;
  /** The voters, and an empty list where etcd has the second half of a joint configuration. */
  readonly conf: readonly [readonly string[], readonly string[]];
  readonly msg?: TraceMessage;
  readonly readId?: number;
  /*
   * Only in `InitState` lines. `server` is the node's name plus the ID of its data folder. `terms` has the
   * term of each entry after `base`, and `snapshot` is the last index that the node's snapshot covers.
   */
  readonly server?: string;
  readonly terms?: readonly number[];
  readonly baseTerm?: number;
  readonly snapshot?: number;
  readonly confs?: readonly TraceConf[];
  readonly resumes?: Resumed;
  /*
   * Only in snapshot lines. `index` and `logTerm` are the snapshot's last entry. `from` and `ofTerm` are its
   * sender and the sender's term.
   */
  readonly index?: number;
  readonly logTerm?: number;
  readonly voters?: readonly string[];
  readonly from?: string | number;
  readonly ofTerm?: number;
  /*
   * Only in lines for log changes and writes. The log is truncated after index `keep`, and `entries` follow.
   * `ticket` is the write's sequence number.
   */
  readonly keep?: number;
  readonly entries?: readonly TraceEntry[];
  readonly ticket?: number;
  readonly hardState?: { readonly term: number; readonly vote: string | null };
}

/** One atomic transition of one node: its cause, what followed from it, and the state after it. */
export interface TraceStep {
  readonly nid: string;
  readonly cause: TraceLine;
  readonly events: readonly TraceLine[];
}

/** A trace contains a step that Raft does not allow. */
export class TraceRejected extends Error {
  override readonly name = 'TraceRejected';
  /** The broken rule, without the step and node. */
  readonly why: string;

  constructor({ nid, name, step }: TraceLine, why: string) {
    super(`step ${step}, ${name} of ${nid}: ${why}`);
    this.why = why;
  }
}

export function reject(line: TraceLine, why: string): never {
  throw new TraceRejected(line, why);
}
