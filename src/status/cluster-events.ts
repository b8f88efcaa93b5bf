/*
 * The types of the live streams behind the cluster page, which shows the nodes and their Raft activity in a
 * browser. First come the messages of a node's `GET /events`, then those that `conclave up` adds. Section
 * numbers refer to the Raft paper.
 */

/**
 * A message of `GET /events`, sent as one JSON object per server-sent event. It shows this node's view. It
 * contains no message text, account name or secret, so it is as public as `/status`.
 *
 * Times (`atMs`) are fractional milliseconds since 1970, by the node's monotonic clock.
 */
export type StreamMessage = NodeInfoMessage | NodeEventMessage | Sample;

/**
 * Describes the node and its cluster. It is the first message of a stream, and is repeated when the members
 * change.
 */
export interface NodeInfoMessage {
  readonly kind: 'about';
  readonly node: string;
  /** The version of the program, such as `0.5.0`. */
  readonly version: string;
  readonly pid: number;
  /** When the process started. With `pid`, it distinguishes two runs of a node. */
  readonly startedAtMs: number;
  readonly atMs: number;
  readonly members: readonly StreamMember[];
}

export interface StreamMember {
  readonly id: string;
  readonly role: 'voter' | 'learner';
  /** `host:port`, where its stream can be read; empty if unknown. */
  readonly http: string;
}

/** An infrequent event, sent immediately. A new stream begins with the most recent ones. */
export interface NodeEventMessage {
  readonly kind: 'happened';
  readonly node: string;
  /** Counts up from 1 in each run of a node. */
  readonly seq: number;
  readonly atMs: number;
  readonly what: NodeEventDetails;
}

export type NodeEventDetails =
  /** A role, a term or the known leader changed (§5.1). */
  | {
      readonly kind: 'role';
      readonly role: RaftRole;
      readonly term: number;
      readonly leader: string | null;
      readonly reason: string;
      /**
       * When this node last received a message from its previous leader; null if the stream had no readers
       * then, or there was no leader.
       */
      readonly leaderHeardAtMs: number | null;
      /** When its commit index last grew; null if the stream had no readers then. */
      readonly committedAtMs: number | null;
    }
  /** An election message was sent (§5.2, dissertation §9.6). */
  | { readonly kind: 'vote'; readonly to: string; readonly term: number; readonly what: VoteMessage }
  /** A new leader has committed the first entry of its term, and with it everything before (§5.4.2, §8). */
  | { readonly kind: 'first-commit'; readonly term: number; readonly index: number }
  | {
      readonly kind: 'peer';
      readonly peer: string;
      readonly what: 'connected' | 'disconnected';
      /** Set if this node has closed the connection, because the peer had stopped reading. */
      readonly isTimeout?: true;
    }
  | {
      readonly kind: 'snapshot';
      readonly what: 'taken' | 'sent' | 'installed';
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  | { readonly kind: 'member'; readonly member: string; readonly what: 'added' | 'removed' | 'promoted' }
  /**
   * This node was readmitted, or must recover. A `recovering` node neither votes nor counts toward a
   * majority.
   */
  | { readonly kind: 'standing'; readonly standing: 'voting' | 'recovering' };

/** Whether an event says who leads a term. These are kept longest, because they show each failover. */
export const namesLeader = (what: NodeEventDetails): boolean => what.kind === 'role' && what.leader !== null;

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export type VoteMessage =
  | 'pre-vote'
  | 'pre-vote-granted'
  | 'pre-vote-refused'
  | 'request-vote'
  | 'granted'
  | 'refused'
  | 'timeout-now';

/** The node's state, sent several times a second. A slow reader misses some samples. */
export interface Sample {
  readonly kind: 'sample';
  readonly node: string;
  readonly atMs: number;
  readonly role: RaftRole | 'starting';
  /** A `recovering` node neither votes nor counts toward a majority. */
  readonly standing: 'voting' | 'recovering';
  readonly term: number;
  readonly votedFor: string | null;
  readonly leader: string | null;
  /** The election timer, or on a leader the heartbeat timer. Null before the node belongs to a cluster. */
  readonly timer: { readonly elapsedMs: number; readonly timeoutMs: number } | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly firstIndex: number;
  /** The last index of the newest snapshot on disk; null if there is none. */
  readonly snapshotIndex: number | null;
  /** The last entries of its log, the newest last. */
  readonly logEnd: readonly StreamEntry[];
  readonly peers: readonly StreamPeer[];
  /** The number of client connections. */
  readonly connections: number;
  /** Messages sent to peers since the previous sample, except election messages. */
  readonly sent: readonly StreamTraffic[];
  readonly meters: StreamMeters;
  /** Attached files. */
  readonly files: FilesStatus;
  /** As in `/status`. */
  readonly diskStalled?: boolean;
}

export interface StreamEntry {
  readonly term: number;
  /**
   * The entry's type: a new leader's `noop`, client `commands`, a node's start or end (`incarnation`), a
   * change of `members`, or a new data format (`version`).
   */
  readonly kind: string;
}

export interface StreamPeer {
  readonly id: string;
  /** The time since its last message; null if none has arrived while the stream had readers. */
  readonly heardMs: number | null;
  /** On the leader, the peer's last replicated index and the next index to send. Null on other nodes. */
  readonly matchIndex: number | null;
  readonly nextIndex: number | null;
}

export interface StreamTraffic {
  readonly to: string;
  /**
   * The kind of message. `answer` is a response to a heartbeat or an accepted append, `rejected` a refused
   * append, and `other` a request or response for a linearizable read.
   */
  readonly what: 'heartbeat' | 'append' | 'answer' | 'rejected' | 'other';
  readonly messages: number;
  /** Entries in all these messages together. */
  readonly entries: number;
}

/** Throughput and latency since the previous sample. */
export interface StreamMeters {
  /** The length of that period. */
  readonly overMs: number;
  /** Client commands in the entries that were appended on this node. */
  readonly commands: number;
  /** By how much the commit index grew. */
  readonly committed: number;
  /** On the leader, the time from appending an entry to committing it. Null if none was committed. */
  readonly commitMs: Spread | null;
  /** The duration of disk writes, including `fdatasync`. Null if there were none. */
  readonly syncMs: Spread | null;
}

/** The median and maximum of a duration, in milliseconds. */
export interface Spread {
  readonly median: number;
  /** The maximum. */
  readonly most: number;
}

/** The state of attached files on one node. It is part of `/status`, and of the samples in `/events`. */
export interface FilesStatus {
  readonly count: number;
  readonly bytes: number;
  /** Files that are not on the disk of this node, or whose copy there is known to be damaged. */
  readonly missing: number;
  /** The limit for all files together. A starting node omits this and the following fields. */
  readonly mostBytes?: number;
  /** Missing files that were sent over a minute ago, and that another node may have. */
  readonly overdue?: number;
  /** Missing files of which no other node has an intact copy either. */
  readonly lost?: number;
  /** The files in `count` that were sent within the last minute. */
  readonly recent?: number;
  /** The node has not yet applied all files that were sent before it started. */
  readonly isCatchingUp?: boolean;
}

/**
 * Messages that `conclave up` adds when it relays the nodes' streams to its own page. They report each node's
 * process state and broken streams. Nodes never send them.
 */
export type ControlsMessage = Controls | Link;

/** Sent first, and whenever something has changed. */
export interface Controls {
  readonly kind: 'controls';
  readonly nodes: readonly ControlledNode[];
}

/** The newest process that `up` has started for a node. */
export interface ControlledNode {
  readonly id: string;
  readonly pid: number;
  readonly state: ProcessState;
}

/** `cut-off` means that the process runs, but `up` has simulated a network outage for it. */
export type ProcessState = 'running' | 'paused' | 'cut-off' | 'ended';

/** The state of the stream between a node and `conclave up`. */
export interface Link {
  readonly kind: 'link';
  readonly node: string;
  readonly state: 'open' | 'closed';
}

/**
 * The actions behind the buttons on the page of `conclave up`. `bring-back` undoes whatever was done to a
 * node.
 */
export type ControlAction = 'kill' | 'pause' | 'cut-off' | 'bring-back';

/** The values of `ControlAction`. */
export const CONTROL_ACTIONS: readonly ControlAction[] = ['kill', 'pause', 'cut-off', 'bring-back'];
