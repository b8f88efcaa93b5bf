import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import {
  readId,
  submissionId,
  type LogListener,
  type NodeId,
  type OrderedLog,
  type ReadId,
  type SubmissionId,
  type SubmitAnswer,
} from '../../src/base/ordered-log.ts';

interface Waiting {
  readonly id: SubmissionId;
  readonly command: Uint8Array;
}

/**
 * The state that several `LocalLog`s share: one chat machine that stands for all replicas, and the log index.
 */
export class LocalCluster {
  readonly machine: ChatMachine;
  readonly logs: LocalLog[] = [];
  index = 0;
  incarnation = 0;
  /** The cluster time. It changes only when a test sets it. */
  timeMs = 0;
  /** The number of commands applied, from all nodes. */
  applied = 0;

  constructor(machine: ChatMachine) {
    this.machine = machine;
  }

  /** Restores the state from its own snapshot, and discards this node's list of changed connections. */
  jump(node: NodeId): void {
    this.machine.takeChangedConnections(node);
    const restore = this.machine.beginRestore();
    const snapshot = this.machine.takeSnapshot();
    for (let next = snapshot.next(); next.done !== true; next = snapshot.next())
      restore.add(next.value.slice());
    restore.finish();
  }

  join(node: NodeId): LocalLog {
    const log = new LocalLog(node, this);
    this.logs.push(log);
    return log;
  }
}

/**
 * An in-memory replacement for Raft, which applies commands to a real chat machine. Nothing happens until the
 * test calls `run`, or one of the methods that simulate failures.
 */
export class LocalLog implements OrderedLog {
  readonly node: NodeId;
  readonly #cluster: LocalCluster;
  #listener: LogListener<ChatResult> | null = null;
  #incarnation = 0;
  #lastId = 0;
  #leader: NodeId | null;
  #refusal: 'full' | 'stopping' | 'no-room' | null = null;
  #quorum: 'present' | 'absent' = 'present';
  #replica: 'keeps-up' | 'lags' = 'keeps-up';
  #unnumbered: Waiting[] = [];
  #numbered: Waiting[] = [];
  #reads: ReadId[] = [];

  constructor(node: NodeId, cluster: LocalCluster) {
    this.node = node;
    this.#cluster = cluster;
    this.#leader = node;
  }

  /**
   * Sets the listener, and begins the node's first incarnation (one run of its process). With 'later', the
   * test calls `begin` itself, since a starting process has no incarnation yet.
   */
  attach(listener: LogListener<ChatResult>, incarnation: 'at-once' | 'later' = 'at-once'): void {
    this.#listener = listener;
    if (incarnation === 'at-once') this.begin();
  }

  /** Simulates the death of the node's process: results are no longer reported. */
  detach(): void {
    this.#listener = null;
  }

  submit(command: Uint8Array): SubmitAnswer {
    if (this.#refusal !== null) return { kind: 'refused', reason: this.#refusal };
    this.#lastId += 1;
    const id = submissionId(this.#lastId);
    this.#unnumbered.push({ id, command: command.slice() });
    return { kind: 'accepted', id };
  }

  withdraw(id: SubmissionId): 'withdrawn' | 'in-doubt' {
    const before = this.#unnumbered.length;
    this.#unnumbered = this.#unnumbered.filter((it) => it.id !== id);
    return this.#unnumbered.length < before ? 'withdrawn' : 'in-doubt';
  }

  read(): ReadId {
    this.#lastId += 1;
    const id = readId(this.#lastId);
    this.#reads.push(id);
    return id;
  }

  leader(): NodeId | null {
    return this.#leader;
  }

  // ---- controls for tests ----

  /** The number of commands that were submitted but not applied. */
  get open(): number {
    return this.#unnumbered.length + this.#numbered.length;
  }

  /** Whether `run` has anything to do. */
  get wantsTurn(): boolean {
    const commands = this.#incarnation === 0 ? 0 : this.open;
    return this.#quorum === 'present' && commands + this.#reads.length > 0;
  }

  /** From now on, commands wait and reads fail. */
  loseQuorum(): void {
    this.#quorum = 'absent';
    this.elect(null);
  }

  findQuorum(leader: NodeId): void {
    this.#quorum = 'present';
    this.elect(leader);
  }

  /** Sets the leader that this node knows of. */
  elect(leader: NodeId | null): void {
    this.#leader = leader;
    this.#listener?.leaderChanged(leader);
  }

  /** Refuses all further commands for this reason. Null accepts them again. */
  refuse(reason: 'full' | 'stopping' | 'no-room' | null): void {
    this.#refusal = reason;
  }

  /**
   * Gives the submitted commands their sequence numbers. From then on they cannot be withdrawn, and are in
   * doubt.
   */
  number(): void {
    // Sequence numbers belong to an incarnation, so there must be one.
    if (this.#incarnation > 0) this.#numbered.push(...this.#unnumbered.splice(0));
  }

  /** Applies up to `atMost` waiting commands, and completes the reads. Returns whether anything happened. */
  run(atMost = Number.POSITIVE_INFINITY): boolean {
    if (this.#quorum === 'absent') return this.#failReads();
    this.number();
    const commands = this.#numbered.splice(0, Math.min(atMost, this.#numbered.length));
    for (const { id, command } of commands) {
      const result = this.#apply(command);
      this.#listener?.applied(id, this.#cluster.index, result);
    }
    const reads = this.#reads.splice(0);
    for (const read of reads) this.#listener?.readSafe(read);
    if (commands.length > 0) this.#allCaughtUp();
    return commands.length + reads.length > 0;
  }

  /**
   * Applies all waiting commands, but delivers them to the node as a snapshot, so it never sees their
   * results.
   */
  runUnseen(): void {
    this.number();
    const commands = this.#numbered.splice(0);
    for (const { command } of commands) this.#apply(command);
    this.#cluster.jump(this.node);
    this.#replica = 'keeps-up';
    for (const { id } of commands) this.#listener?.lost(id);
    this.#allCaughtUp();
  }

  /** Makes this node's replica lag. It gets no `caughtUp` calls until `runUnseen`. */
  lag(): void {
    this.#replica = 'lags';
  }

  /** Reports all waiting commands as void: never applied, and never to be. */
  voidAll(): void {
    this.number();
    for (const { id } of this.#numbered.splice(0)) this.#listener?.voided(id);
    this.#allCaughtUp();
  }

  /**
   * Begins a new incarnation, which ends the previous one and its connections. A restarted node then counts
   * as caught up.
   */
  begin(): void {
    this.#cluster.incarnation += 1;
    this.#cluster.index += 1;
    this.#incarnation = this.#cluster.incarnation;
    this.#cluster.machine.incarnationChanged({
      index: this.#cluster.index,
      node: this.node,
      incarnation: this.#incarnation,
      clusterTimeMs: this.#cluster.timeMs,
    });
    this.#listener?.incarnationBegan(this.#incarnation);
    this.#allCaughtUp();
  }

  /** Ends this node's incarnation, as the other nodes do when it is unresponsive. */
  endIncarnation(): void {
    this.#endInState();
    this.#listener?.incarnationEnded();
    this.#allCaughtUp();
  }

  /** Ends the incarnation, and voids its commands before it reports the end. That is Raft's order. */
  endIncarnationAndVoidAll(): void {
    this.#endInState();
    this.number();
    for (const { id } of this.#numbered.splice(0)) this.#listener?.voided(id);
    this.#listener?.incarnationEnded();
    this.#allCaughtUp();
  }

  #endInState(): void {
    this.#cluster.incarnation += 1;
    this.#cluster.index += 1;
    this.#cluster.machine.incarnationChanged({
      index: this.#cluster.index,
      node: this.node,
      incarnation: this.#cluster.incarnation,
      clusterTimeMs: this.#cluster.timeMs,
    });
  }

  #apply(body: Uint8Array): ChatResult {
    this.#cluster.index += 1;
    this.#cluster.applied += 1;
    return this.#cluster.machine.apply({
      index: this.#cluster.index,
      node: this.node,
      incarnation: this.#incarnation,
      clusterTimeMs: this.#cluster.timeMs,
      bytes: body,
      start: 0,
      end: body.length,
    });
  }

  #failReads(): boolean {
    const reads = this.#reads.splice(0);
    for (const read of reads) this.#listener?.readFailed(read, 'no quorum');
    return false;
  }

  #allCaughtUp(): void {
    for (const log of this.#cluster.logs) {
      if (log.#replica === 'keeps-up') log.#listener?.caughtUp(this.#cluster.index);
    }
  }
}
