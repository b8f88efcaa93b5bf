/*
 * Applies the committed log to the state machine. `Applier` applies single entries, and `ApplyTurn` feeds it
 * as many as fit into a turn. `CommandCopies` copies commands out of memory that the log reuses.
 *
 * A *turn* is one pass of a replica over its queued inputs, and has a time budget. An *incarnation* is one
 * run of a node's process, within which that node numbers its commands. A node's *session* is its incarnation
 * and the number of its last applied command.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import type { Incarnation, NodeId, ReadId, StateMachine } from '../../base/ordered-log.ts';
import type { Entry } from '../core/entry.ts';
import { NO_INDEX, NO_TERM, logIndex, type LogIndex } from '../core/ids.ts';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import { forEachCommand } from './command-batch.ts';
import { withFailureSite } from './failure-site.ts';
import { decodeIncarnation, type Nonce } from './incarnation-payload.ts';
import { decodeMembers } from './members-payload.ts';
import {
  FIRST_VERSIONS,
  assertReadable,
  decodeVersions,
  type SupportedVersions,
  type Versions,
} from './versions.ts';
import { Sessions, type OwnSession } from './sessions.ts';
import {
  encodeSnapshotHead,
  storedPieces,
  type FrozenReplica,
  type LoadedSnapshot,
} from './snapshot-state.ts';
import { recordBytes } from '../storage/records.ts';
import type { CoreRunner } from './core-runner.ts';
import type { TurnTime } from './turn-time.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';

/** Receives the outcomes of applied entries. */
export interface ApplyVisitor<Result> {
  /** A command of some node took effect. `seq` is its number within that node's incarnation. */
  command(node: NodeId, incarnation: Incarnation, seq: number, index: LogIndex, result: Result): void;
  /** A node has a new incarnation. `nonce` identifies the process that holds it. */
  incarnationChanged(node: NodeId, incarnation: Incarnation, nonce: Nonce): void;
  versionRaised(versions: Versions): void;
}

/** The time that is left in the current turn. */
type Budget = Pick<TurnTime, 'hasTimeLeft'>;

/** The position before the first entry. */
const NOTHING_APPLIED: SnapshotMeta = {
  index: NO_INDEX,
  term: NO_TERM,
  clusterTimeMs: 0,
  members: new Uint8Array(),
};

/** The parts of the state at `appliedIndex` by which replicas are compared. */
interface ComparableState {
  readonly machineHash: string;
  readonly sessions: Sessions;
}

/**
 * Applies committed entries to the replicated state, each command exactly once. That state consists of the
 * state machine, the sessions, and the cluster's versions (`writes` of the data format, and `behaviour` of
 * the state machine's rules).
 */
export class Applier<Result> {
  readonly #machine: StateMachine<Result>;
  readonly #supportedVersions: SupportedVersions;
  /** Maps each node name to the one string that is used for it. See `#intern`. */
  readonly #internedNames = new Map<NodeId, NodeId>();
  #sessions = new Sessions();
  #versions: Versions = FIRST_VERSIONS;
  #lastApplied = NOTHING_APPLIED;
  #bytesSinceSnapshot = 0;
  /**
   * Milliseconds spent applying since the last snapshot, as counted by `ApplyTurn`. A restart would need
   * about as long to replay those entries.
   */
  msSinceSnapshot = 0;
  /**
   * An entry holds a batch of commands, and a turn may run out of time between two of them. The entry is then
   * *partly applied*, and this field keeps the hash and the sessions from before its first command. Null
   * between entries.
   */
  #beforeEntry: ComparableState | null = null;

  constructor(machine: StateMachine<Result>, program: SupportedVersions) {
    this.#machine = machine;
    this.#supportedVersions = program;
  }

  get sessions(): Sessions {
    return this.#sessions;
  }

  /** The versions in force at `appliedIndex`. */
  get versions(): Versions {
    return this.#versions;
  }

  /**
   * The last applied entry's index, term and time, and the membership at that entry. A snapshot taken now
   * would have this metadata.
   */
  get lastApplied(): SnapshotMeta {
    return this.#lastApplied;
  }

  get appliedIndex(): LogIndex {
    return this.#lastApplied.index;
  }

  /**
   * Whether the entry after `appliedIndex` is partly applied. The state belongs to no index then, and no
   * snapshot can be taken.
   */
  get isMidEntry(): boolean {
    return this.#beforeEntry !== null;
  }

  /** The state at `appliedIndex`, also while the next entry is partly applied. */
  get comparable(): ComparableState {
    return this.#beforeEntry ?? { machineHash: this.#machine.stateHash(), sessions: this.#sessions };
  }

  /** The size on disk of the entries applied since the last snapshot was started or installed. */
  get bytesSinceSnapshot(): number {
    return this.#bytesSinceSnapshot;
  }

  /**
   * Returns the nodes that have something to send to their clients, because of the commands that were applied
   * since the last call.
   */
  takeConcerned(): Iterable<NodeId> {
    return this.#machine.takeConcerned?.() ?? [];
  }

  /**
   * Applies the entry. If `time` runs out between two commands, `appliedIndex` stays, and the next call with
   * the same entry continues. With a null `time`, it applies the whole entry. Throws `VersionError` when an
   * entry raises the cluster's version beyond what this release reads, and `CodecError` if an entry cannot be
   * read.
   */
  apply(entry: Entry, visitor: ApplyVisitor<Result>, time: Budget | null = null): void {
    if (entry.index !== this.appliedIndex + 1) {
      throw new Error(
        `entry ${entry.index} was to be applied after ${this.appliedIndex}: entries are applied in order, each once`,
      );
    }

    try {
      this.#applyNext(entry, visitor, time);
    } catch (error) {
      throw withFailureSite(error, { kind: 'entry', index: entry.index });
    }
  }

  #applyNext(entry: Entry, visitor: ApplyVisitor<Result>, time: Budget | null): void {
    let { members } = this.#lastApplied;
    switch (entry.kind) {
      case 'noop':
        break;
      case 'members':
        members = entry.payload;
        // The first `members` entry bootstraps the cluster, and its `genesis` is the machine's initial state.
        // Later ones only change the membership.
        if (entry.index === 1) this.#machine.genesis(decodeMembers(entry.payload).genesis);
        break;
      case 'commands':
        this.#applyCommands(entry, visitor, time);

        // If time ran out within the batch, the entry does not count as applied yet.
        if (this.isMidEntry) return;
        break;
      case 'incarnation':
        this.#applyIncarnation(entry, visitor);
        break;
      case 'version':
        this.#applyVersion(entry, visitor);
        break;
      default:
        entry.kind satisfies never;
    }

    const { index, term, clusterTimeMs } = entry;
    this.#lastApplied = { index, term, clusterTimeMs, members };
    this.#bytesSinceSnapshot += recordBytes(entry.bytes.byteLength);
  }

  /** Returns a point-in-time snapshot of the whole replicated state as of `appliedIndex`. */
  freeze(): FrozenReplica {
    if (this.isMidEntry)
      throw new Error(`entry ${this.appliedIndex + 1} is partly applied: no snapshot can be taken`);

    this.#bytesSinceSnapshot = 0;
    this.msSinceSnapshot = 0;

    const head = encodeSnapshotHead({ versions: this.#versions, sessions: this.#sessions });
    return { meta: this.#lastApplied, pieces: headFirst(head, this.#machine.takeSnapshot()) };
  }

  /**
   * Replaces the sessions, the versions and the state machine at once. The loader has checked that this
   * release can read the snapshot.
   */
  install({ stored, head, swap }: LoadedSnapshot): void {
    swap();
    this.#sessions = head.sessions;
    this.#versions = head.versions;
    this.#lastApplied = stored.meta;
    this.#beforeEntry = null;
    this.#bytesSinceSnapshot = 0;
    this.msSinceSnapshot = 0;
  }

  /**
   * Applies a batch's new commands until `time` runs out. The session records how far it got, so the next
   * call skips those commands as duplicates.
   */
  #applyCommands(entry: Entry, visitor: ApplyVisitor<Result>, time: Budget | null): void {
    // Find `from`, the number of the batch's first new command. The batch has new commands only if it
    // continues its node's session exactly (`next`), or begins with duplicates (`overlaps`). It is skipped if
    // it has only duplicates, follows a gap, or belongs to another incarnation.
    const batch = this.#supportedVersions.batches.decode(entry.payload);
    const position = this.#sessions.classify(batch);
    if (position.kind !== 'next' && position.kind !== 'overlaps') return;
    const from = position.kind === 'next' ? batch.firstSeq : position.from;

    // All commands share one object, because allocating one each would be a large part of a message's cost.
    const { incarnation, payload: bytes } = batch;
    const node = this.#intern(batch.node);
    const { index, clusterTimeMs } = entry;
    const command = { index, node, incarnation, clusterTimeMs, bytes, start: 0, end: 0 };

    // If the batch is interrupted, `comparable` needs the hash from before its first command. The hash cannot
    // be computed later, so it is taken whenever an interruption is possible.
    const mayStop = time !== null && batch.count > 1;
    const machineHash = mayStop ? this.#machine.stateHash() : '';

    // Apply the commands from `from` to just before `stopAt`. Running out of time lowers `stopAt`.
    const afterLast = batch.firstSeq + batch.count;
    let stopAt = afterLast;
    forEachCommand(batch, (seq, start, end) => {
      if (seq < from || seq >= stopAt) return;
      command.start = start;
      command.end = end;
      const result = this.#machine.apply(command);
      visitor.command(node, incarnation, seq, index, result);
      if (mayStop && !time.hasTimeLeft) stopAt = seq + 1;
    });

    if (stopAt === afterLast) {
      this.#beforeEntry = null;
      this.#sessions.advance(batch);
      return;
    }

    // The batch was interrupted. Keep the state from before the entry, unless an earlier interruption has
    // done so, and advance the session only over the applied commands.
    this.#beforeEntry ??= { machineHash, sessions: this.#sessions.copy() };
    this.#sessions.advance({ ...batch, count: stopAt - batch.firstSeq });
  }

  /**
   * Interns a node's name. It is a lookup key for every command, and lookups are faster with the identical
   * string.
   */
  #intern(node: NodeId): NodeId {
    const known = this.#internedNames.get(node);
    if (known !== undefined) return known;
    this.#internedNames.set(node, node);
    return node;
  }

  #applyIncarnation(entry: Entry, visitor: ApplyVisitor<Result>): void {
    const payload = decodeIncarnation(entry.payload);
    if (!this.#sessions.replace(payload)) return;

    const { incarnation } = this.#sessions.get(payload.node);
    this.#machine.incarnationChanged({
      index: entry.index,
      node: payload.node,
      incarnation,
      clusterTimeMs: entry.clusterTimeMs,
    });
    visitor.incarnationChanged(payload.node, incarnation, payload.nonce);
  }

  /** Raises the cluster's versions to those in the entry. A version that is not higher changes nothing. */
  #applyVersion(entry: Entry, visitor: ApplyVisitor<Result>): void {
    const before = this.#versions;
    const requested = decodeVersions(entry.payload);
    const versions: Versions = {
      writes: Math.max(before.writes, requested.writes),
      behaviour: Math.max(before.behaviour, requested.behaviour),
    };
    if (versions.writes === before.writes && versions.behaviour === before.behaviour) return;

    assertReadable(this.#supportedVersions, versions);
    this.#versions = versions;
    if (versions.behaviour > before.behaviour) this.#machine.behaviourChanged(versions.behaviour);
    visitor.versionRaised(versions);
  }
}

/** Yields a snapshot's bytes: its head (the versions and sessions), then the state machine's pieces. */
function* headFirst(
  head: readonly Uint8Array[],
  pieces: Iterator<Uint8Array, undefined>,
): Generator<Uint8Array, undefined> {
  yield* head;
  yield* storedPieces(pieces);
}

/**
 * Bytes of entries that one turn applies at most, so that heartbeats and sockets are not starved. A larger
 * entry is applied alone.
 */
const applyBytesPerTurn = fixedSize({ usual: 256 * 1024, small: 512 });

/** A read that may be served once `index` has been applied here. */
interface ReadyRead {
  readonly id: ReadId;
  readonly index: LogIndex;
  waitedTicks: number;
}

/**
 * The apply step of a turn. Applies committed entries or installs a snapshot, and releases the reads that
 * waited for them.
 */
export class ApplyTurn<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #ownSession: OwnSession<Result>;
  readonly #runner: CoreRunner<Result>;
  readonly #time: TurnTime;
  readonly #copies = new CommandCopies();
  #readsReady: ReadyRead[] = [];

  constructor({ ownSession, runner, time }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#ownSession = ownSession;
    this.#runner = runner;
    this.#time = time;
  }

  /** Queues a read until `index` has been applied here. */
  readReady(id: ReadId, index: LogIndex): void {
    this.#readsReady.push({ id, index, waitedTicks: 0 });
  }

  /**
   * Fails the reads that have waited for `silenceTicks`. They could otherwise wait forever, because a node
   * with a full disk keeps following its leader but applies nothing new.
   */
  tick(): void {
    const { listener, settings } = this.#parts;
    for (const read of this.#readsReady) read.waitedTicks += 1;

    const hasTimedOut = ({ waitedTicks }: ReadyRead): boolean => waitedTicks >= settings.silenceTicks;
    if (!this.#readsReady.some(hasTimedOut)) return;

    const timedOut = this.#readsReady.filter(hasTimedOut);
    this.#readsReady = this.#readsReady.filter((read) => !hasTimedOut(read));
    for (const { id } of timedOut) listener.readFailed(id, 'timed-out');
  }

  /**
   * Called when the leader may have changed. Fails the waiting reads so that they are retried, because a new
   * leader may have a shorter log that never reaches their index.
   */
  failReads(): void {
    for (const { id } of this.#readsReady.splice(0)) this.#parts.listener.readFailed(id, 'leadership-lost');
  }

  /** Applies as many committed entries as fit into one turn. */
  applyCommitted(): void {
    const { backlog, settings } = this.#parts;
    const entries = backlog.next(applyBytesPerTurn());
    if (entries.length > 0) this.#applyEntries(entries, settings.splitsEntries === true ? this.#time : null);
  }

  /**
   * Applies entries until the turn's time is up. With `timeWithinEntry`, it may also stop within an entry.
   */
  #applyEntries(entries: readonly Entry[], timeWithinEntry: Budget | null): void {
    const { applier, memory, settings, nowMs } = this.#parts;
    const from = logIndex(applier.appliedIndex + 1);

    // Applying is timed only if one of the two settings is set that make snapshots depend on that time.
    const { everyApplyMs, heavyLoadShare } = settings.snapshots;
    const isTimed = everyApplyMs !== undefined || heavyLoadShare !== undefined;
    const beganMs = isTimed ? nowMs() : null;

    // A turn that finishes a partly applied entry starts no other. Otherwise a busy node would never be
    // between entries, where snapshots are taken.
    const resumesEntry = applier.isMidEntry;
    const isLogMemoryReused = memory !== null;
    for (const entry of entries) {
      const stable = isLogMemoryReused ? this.#copies.copy(entry) : entry;
      applier.apply(stable, this.#ownSession, timeWithinEntry);
      if (resumesEntry || applier.isMidEntry || !this.#time.hasTimeLeft) break;
    }
    if (beganMs !== null) applier.msSinceSnapshot += nowMs() - beganMs;

    this.#reportApplied(from);
  }

  /** Reports what was applied from the index `from` on, and schedules another turn if work remains. */
  #reportApplied(from: LogIndex): void {
    const { core, applier, observer, listener, schedule } = this.#parts;
    for (const node of applier.takeConcerned()) this.#runner.notifyAfterApply(node);

    const to = applier.appliedIndex;
    if (to >= from) observer({ kind: 'applied', from, to });
    listener.caughtUp(to);

    const hasEntriesToApply = to < core.commitIndex;
    const hasCommandsToSubmit = !this.#ownSession.isIdle;
    const needsIncarnation = this.#ownSession.incarnation === null;
    // What was applied may let this node send its next commands, or request an incarnation.
    if (hasEntriesToApply || hasCommandsToSubmit || needsIncarnation) schedule();
  }

  /**
   * Installs a snapshot in one step (Figure 13, rule 8). Notifies the callers that wait for results of the
   * skipped entries.
   */
  installSnapshot(loaded: LoadedSnapshot): void {
    const { applier, observer, listener, schedule } = this.#parts;
    const { meta, bytes } = loaded.stored;
    applier.install(loaded);

    observer({ kind: 'snapshot-installed', index: meta.index, bytes, tookMs: loaded.tookMs });
    this.#ownSession.onSnapshotInstalled();
    listener.caughtUp(meta.index);
    schedule();
  }

  /** Tells the listener which waiting reads may now be served. */
  finishReads(): void {
    if (this.#readsReady.length === 0) return;

    const { appliedIndex } = this.#parts.applier;
    const waiting = this.#readsReady;
    this.#readsReady = [];
    for (const read of waiting) {
      if (read.index <= appliedIndex) this.#parts.listener.readSafe(read.id);
      else this.#readsReady.push(read);
    }
  }
}

/** The size of a *slab*, which is a buffer that the copies of many short payloads share. */
const slabBytes = fixedSize({ usual: 64 * 1024, small: 2_048 });

/** Copies commands out of the log's reused memory, because a state machine may keep references to them. */
export class CommandCopies {
  #slab = new Uint8Array(0);
  #used = 0;

  copy(entry: Entry): Entry {
    if (entry.kind !== 'commands') return entry;
    const { term, index, kind, clusterTimeMs, payload, bytes } = entry;
    return { term, index, kind, clusterTimeMs, payload: this.#copy(payload), bytes };
  }

  /**
   * Copies a payload. Those of up to 4 KiB go into the current slab, because allocating a buffer for each
   * would cost more than applying it. A full slab is replaced, and never overwritten.
   */
  #copy(payload: Uint8Array): Uint8Array {
    if (payload.length > slabBytes() / 16) return new Uint8Array(payload);

    if (this.#used + payload.length > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes());
      this.#used = 0;
    }

    const offset = this.#used;
    this.#used += payload.length;
    this.#slab.set(payload, offset);
    return this.#slab.subarray(offset, this.#used);
  }
}
