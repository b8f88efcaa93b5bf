/**
 * A replicated log of commands. Callers submit commands, receive every committed command in order, and
 * request linearizable reads.
 *
 * This file separates Raft from the chat and depends on neither. The Raft driver implements `OrderedLog`, the
 * chat implements `StateMachine`, and the chat's service implements `LogListener`.
 */
export interface OrderedLog {
  /**
   * Copies and submits a command. It is applied at most once, after all commands that this node submitted
   * earlier. The listener receives the outcome, unless `withdraw` cancels the command.
   */
  submit(command: Uint8Array): SubmitAnswer;
  /**
   * Cancels a command that is still queued on this node, and returns `withdrawn`: it will never be applied.
   * Once the command has left the queue to be sent to the leader, returns `in-doubt`. It may then still be
   * applied, and the listener is notified if it is.
   */
  withdraw(id: SubmissionId): 'withdrawn' | 'in-doubt';
  /**
   * Requests a linearizable read of the local replica (ReadIndex). The listener then receives `readSafe` or
   * `readFailed`.
   */
  read(): ReadId;
  /** Returns this node's view of the current leader, or null if it has none. */
  leader(): NodeId | null;
}

/** Whether the log accepted a command. */
export type SubmitAnswer =
  | { readonly kind: 'accepted'; readonly id: SubmissionId }
  /**
   * The command will not be applied.
   * - `full`: too many commands are queued.
   * - `stopping`: this node is shutting down.
   * - `no-room`: so many nodes have full disks that nothing can be committed.
   */
  | { readonly kind: 'refused'; readonly reason: 'full' | 'stopping' | 'no-room' };

/**
 * The number of one run of a node's process. It grows by one with each run, and a new incarnation ends the
 * previous one.
 */
export type Incarnation = number;

/**
 * A committed command, identical on every replica. Valid only during the call that receives it, because the
 * object is reused.
 */
export interface CommittedCommand {
  /** Position of the entry in the log. Several commands may share one. */
  readonly index: number;
  /** The node that submitted it. */
  readonly node: NodeId;
  /** The run of that node's process that submitted it. */
  readonly incarnation: Incarnation;
  /**
   * Cluster time in milliseconds: monotonic, and identical on every replica. Use it for decisions such as
   * expiry and limits.
   */
  readonly clusterTimeMs: number;
  /**
   * The buffer that holds the command from `start` up to `end`. It may hold other data too. Do not modify or
   * keep it.
   */
  readonly bytes: Uint8Array;
  /** The command's offset in `bytes`. `bodyOf` returns the command as a view. */
  readonly start: number;
  /** The command's end offset, exclusive. */
  readonly end: number;
}

/** Returns a view of the command's bytes. */
export const bodyOf = ({ bytes, start, end }: CommittedCommand): Uint8Array => bytes.subarray(start, end);

/**
 * A node's incarnation was replaced or ended. Everything that belonged to an earlier incarnation ends with
 * it.
 */
export interface IncarnationChange {
  /** Position of the entry in the log. */
  readonly index: number;
  /** The node whose process started or ended. */
  readonly node: NodeId;
  /** The node's current incarnation from this entry on. All lower ones have ended. */
  readonly incarnation: Incarnation;
  /** Cluster time in milliseconds. See `CommittedCommand`. */
  readonly clusterTimeMs: number;
}

/**
 * Applies committed commands. It must be deterministic: the same calls give the same state and results on any
 * machine. No call may throw.
 */
export interface StateMachine<Result> {
  /** Called once, before anything else, with the initial data that the cluster was created with. */
  genesis(body: Uint8Array): void;
  /**
   * Applies one command, and returns the result for its proposer. Must not throw: return a refusal as a
   * result.
   */
  apply(command: CommittedCommand): Result;
  /** Called when a node's process has started or ended. The connections of its earlier processes are gone. */
  incarnationChanged(change: IncarnationChange): void;
  /**
   * Returns a hash of the whole state, maintained incrementally. It is equal on replicas that have applied
   * the same log.
   */
  stateHash(): string;
  /**
   * Switches to this version of the state machine's rules ("behaviour") for all later commands. Versions let
   * a new release change what a command does, while old entries still replay as before. The version starts at
   * 1, without a call, and only grows. Each switch is a log entry, so every replica switches at the same
   * index.
   */
  behaviourChanged(version: number): void;
  /**
   * Returns a point-in-time snapshot of the state, for `beginRestore` on any replica. Commands applied during
   * the iteration must not appear in it.
   *
   * Pieces may have any size, but small ones keep the replica responsive. This call, and each piece, must
   * take at most a few milliseconds. A piece is valid until the next one is requested. Equal states may yield
   * different pieces.
   */
  takeSnapshot(): Iterator<Uint8Array, undefined>;
  /**
   * Starts building a separate state from a snapshot's pieces. The current state stays in use, unchanged,
   * until `finish`.
   */
  beginRestore(): StateRestore;
  /**
   * Optional. Returns the nodes that have output for their clients because of the commands applied since the
   * last call. This is a hint: these nodes are notified of the commit immediately, and the others a moment
   * later.
   */
  takeConcerned?(): Iterable<NodeId>;
}

/** A state that is being restored from a snapshot. */
export interface StateRestore {
  /**
   * Adds the next piece, exactly as `takeSnapshot` yielded it. Its checksum has already been verified. The
   * piece is valid only during the call, which must take at most a few milliseconds. Throws if the piece is
   * invalid.
   */
  add(piece: Uint8Array): void;
  /**
   * Does a few milliseconds of the work that has to wait for the last piece, such as building indexes. A
   * replica calls it until it returns `done`, and does other work in between. `finish` must do whatever is
   * left. Throws like `finish`.
   */
  derive?(): 'more' | 'done';
  /**
   * Switches the state machine to the restored state. Throws, and changes nothing, if the pieces do not form
   * a complete state.
   */
  finish(): void;
}

/**
 * Receives the outcomes of this node's submissions and reads. The log calls it from its own tasks on the
 * event loop, never from within a call to `OrderedLog`.
 */
export interface LogListener<Result> {
  /** The command was applied on this replica, with this result. Calls come in the order of submission. */
  applied(id: SubmissionId, index: number, result: Result): void;
  /** The command was never applied and never will be. */
  voided(id: SubmissionId): void;
  /**
   * The command may have been applied, but its result is unknown because this replica skipped ahead by
   * installing a snapshot.
   */
  lost(id: SubmissionId): void;
  /** The local state now includes every command that was acknowledged before this read was requested. */
  readSafe(id: ReadId): void;
  /** A linearizable read is not possible at the moment. The caller may retry. */
  readFailed(id: ReadId, reason: string): void;
  /**
   * A new incarnation of this node has been recorded in the log. The node's submissions are numbered within
   * it.
   */
  incarnationBegan(incarnation: Incarnation): void;
  /**
   * The cluster ended this node's incarnation because the node was unreachable for too long. Its client
   * connections have ended.
   */
  incarnationEnded(): void;
  /**
   * Committed commands were applied, up to this index. Called once per batch of work, after that batch's
   * calls to `applied`.
   */
  caughtUp(index: number): void;
  /** This node's view of the current leader has changed. */
  leaderChanged(leader: NodeId | null): void;
}

/** Brands keep the ID types apart. Only the functions below create branded values. */

declare const nodeIdBrand: unique symbol;
declare const submissionIdBrand: unique symbol;
declare const readIdBrand: unique symbol;

/** The name of a node, as in the configuration: `n1`. */
export type NodeId = string & { readonly [nodeIdBrand]: true };
/** Identifies a submitted command within the process that submitted it. */
export type SubmissionId = number & { readonly [submissionIdBrand]: true };
/** Identifies a request for a linearizable read within the requesting process. Never reused. */
export type ReadId = number & { readonly [readIdBrand]: true };

/** Brands a string as a `NodeId`. */
export const nodeId = (name: string): NodeId => name as NodeId;
/** Brands a number as a `SubmissionId`. */
export const submissionId = (n: number): SubmissionId => n as SubmissionId;
/** Brands a number as a `ReadId`. */
export const readId = (n: number): ReadId => n as ReadId;
