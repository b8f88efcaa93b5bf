/*
 * Four independent helpers of `LeaderDuties`:
 * - `LeaderIntake` collects the nodes' commands, and drops duplicates.
 * - `FailureDetector` finds silent nodes.
 * - `LogEndSessions` computes the sessions that a new leader's intake starts from.
 * - `ClusterClock` supplies *cluster time*, the timestamps of log entries.
 *
 * A node's *session* is its incarnation (one run of its process) and the sequence number of its last command.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { isOnlyOnDisk, type EntryKind, type Proposal } from '../core/entry.ts';
import { trimCommandBatch, type BatchFormats, type CommandBatch } from './command-batch.ts';
import { decodeIncarnation, encodeIncarnation, type IncarnationPayload } from './incarnation-payload.ts';
import { encodeVersions, type Versions } from './versions.ts';
import type { Sessions } from './sessions.ts';
import { logIndex, type LogIndex } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';

/** A node's payload that waits to be appended. */
interface PendingPayload {
  readonly from: NodeId;
  readonly kind: EntryKind;
  readonly payload: Uint8Array;
}

/**
 * Collects the nodes' commands for the leader's log, and accepts only each node's next sequence numbers.
 * Resent batches are dropped here so that retries do not grow the log. A duplicate that slips through has no
 * effect when applied. One instance lasts for one leadership.
 */
export class LeaderIntake {
  /** Each node's session, including the payloads that are not appended yet. */
  #sessions: Sessions;
  /** Each node's session at the end of the log. */
  #sessionsInLog: Sessions;
  readonly #clock: ClusterClock;
  #pending: PendingPayload[] = [];
  #pendingBytes = 0;

  /** Takes ownership of `sessions`, which must be as of the end of the log. */
  constructor(sessions: Sessions, clock: ClusterClock) {
    this.#sessions = sessions;
    this.#sessionsInLog = sessions.copy();
    this.#clock = clock;
  }

  /** The current cluster time, for entries that bypass the intake. */
  stampMs(nowMs: number): number {
    return this.#clock.stamp(nowMs);
  }

  /** The sessions of all nodes that ever had one, including the payloads that are not appended yet. */
  get sessions(): Sessions {
    return this.#sessions;
  }

  acceptVersion(from: NodeId, versions: Versions): void {
    this.#enqueue(from, 'version', encodeVersions(versions));
  }

  /**
   * Accepts the new commands of a batch, and returns null. A batch that `overlaps` the session loses the
   * duplicates at its start, and one that is `known` has only duplicates. If there is a gap before the batch,
   * nothing is accepted, and the first missing sequence number is returned.
   */
  acceptCommands(from: NodeId, batch: CommandBatch): number | null {
    const position = this.#sessions.classify(batch);
    switch (position.kind) {
      case 'next':
        this.#sessions.advance(batch);
        this.#enqueue(from, 'commands', batch.payload);
        return null;
      case 'overlaps': {
        const rest = trimCommandBatch(batch, position.from);
        this.#sessions.advance(rest);
        this.#enqueue(from, 'commands', rest.payload);
        return null;
      }
      case 'gap':
        return position.expected;
      case 'known':
      case 'wrong-incarnation':
        return null;
      default:
        return position satisfies never;
    }
  }

  /** Accepts the start or end of an incarnation, unless the one that it replaces is no longer current. */
  acceptIncarnation(from: NodeId, payload: IncarnationPayload): 'accepted' | 'outdated' {
    if (!this.#sessions.replace(payload)) return 'outdated';
    this.#enqueue(from, 'incarnation', encodeIncarnation(payload));
    return 'accepted';
  }

  /** Whether anything was accepted since the last `take`. */
  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  /** Bytes accepted since the last `take`. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /**
   * Removes the accepted payloads, and returns them as timestamped proposals for one append, with the nodes
   * that sent them.
   */
  take(nowMs: number): { readonly proposals: readonly Proposal[]; readonly from: ReadonlySet<NodeId> } {
    const pending = this.#pending;
    this.#pending = [];
    this.#pendingBytes = 0;

    const clusterTimeMs = this.#clock.stamp(nowMs);
    return {
      proposals: pending.map(({ kind, payload }) => ({ kind, payload, clusterTimeMs })),
      from: new Set(pending.map(({ from }) => from)),
    };
  }

  /** Called when the result of `take` was appended to the log. */
  appended(): void {
    this.#sessionsInLog = this.#sessions.copy();
  }

  /** Rolls the sessions back, because the result of `take` was not appended. */
  rollBack(): void {
    this.#sessions = this.#sessionsInLog.copy();
  }

  #enqueue(from: NodeId, kind: EntryKind, payload: Uint8Array): void {
    this.#pending.push({ from, kind, payload });
    this.#pendingBytes += payload.length;
  }
}

/** How long a node has been silent, and how long its log has been stalled. */
interface PeerLiveness {
  /** Ticks since its last message other than a pre-vote. */
  ticksUnheard: number;
  /** Ticks since its log last grew, while it is behind the commit index. */
  ticksStalled: number;
  matchIndex: number;
}

/**
 * The leader's failure detector. A node counts as silent if it sends nothing, sends only pre-votes, or its
 * log stalls behind the commit index. Time is counted in ticks. A leader whose process was paused counts few
 * of them (see `PassedTicks`), so it does not mistake its own pause for silence.
 */
export class FailureDetector {
  readonly #limitTicks: number;
  readonly #nodes = new Map<NodeId, PeerLiveness>();

  constructor(peers: readonly NodeId[], limitTicks: number) {
    this.#limitTicks = limitTicks;
    this.watch(peers);
  }

  /** Sets the watched peers. A new peer starts with the full timeout. */
  watch(peers: readonly NodeId[]): void {
    for (const peer of this.#nodes.keys()) if (!peers.includes(peer)) this.#nodes.delete(peer);
    for (const peer of peers) {
      if (!this.#nodes.has(peer)) this.#nodes.set(peer, { ticksUnheard: 0, ticksStalled: 0, matchIndex: 0 });
    }
  }

  recordContact(peer: NodeId): void {
    const node = this.#nodes.get(peer);
    if (node !== undefined) node.ticksUnheard = 0;
  }

  /**
   * Called when the peer has received a snapshot chunk. That counts as progress although its log has not
   * grown.
   */
  recordSnapshotProgress(peer: NodeId): void {
    const node = this.#nodes.get(peer);
    if (node !== undefined) node.ticksStalled = 0;
  }

  /** Resets all timers when this node becomes leader. */
  restart(): void {
    for (const node of this.#nodes.values())
      Object.assign(node, { ticksUnheard: 0, ticksStalled: 0, matchIndex: 0 });
  }

  tick(): void {
    for (const node of this.#nodes.values()) {
      node.ticksUnheard += 1;
      node.ticksStalled += 1;
    }
  }

  /**
   * Records a follower's match index. Its log is not stalled if it has grown, or has all committed entries.
   */
  recordMatchIndex(peer: NodeId, matchIndex: number, commitIndex: number): void {
    const node = this.#nodes.get(peer);
    if (node === undefined) return;
    if (matchIndex > node.matchIndex || matchIndex >= commitIndex) node.ticksStalled = 0;
    node.matchIndex = matchIndex;
  }

  silentNodes(): readonly NodeId[] {
    return [...this.#nodes.keys()].filter((peer) => this.isSilent(peer));
  }

  /** False for a node that is not watched. */
  isSilent(peer: NodeId): boolean {
    const node = this.#nodes.get(peer);
    return node !== undefined && Math.max(node.ticksUnheard, node.ticksStalled) >= this.#limitTicks;
  }

  /** Ticks since this peer's last message, or null if it is not watched. */
  ticksSince(peer: NodeId): number | null {
    return this.#nodes.get(peer)?.ticksUnheard ?? null;
  }
}

/** The most entries that one call of `scan` reads. That takes a few milliseconds. */
export const ENTRIES_PER_SCAN = 5_000;
const entriesPerSlice = fixedSize({ usual: ENTRIES_PER_SCAN, small: 3 });

/** Sessions as of a log index. */
export interface AppliedSessions {
  readonly sessions: Sessions;
  readonly appliedIndex: LogIndex;
}

/**
 * Computes the sessions at the end of a new leader's log. It starts from the applied sessions, and scans the
 * unapplied entries. After a restart of the whole cluster there may be many of those, so they are scanned in
 * slices, while the applier keeps working. Unapplied entries are never dropped from the log, but their bytes
 * may be only on disk.
 */
export class LogEndSessions implements AppliedSessions {
  #sessions: Sessions;
  #scannedIndex: LogIndex;
  #isBlocked = false;

  constructor({ sessions, appliedIndex }: AppliedSessions) {
    this.#sessions = sessions.copy();
    this.#scannedIndex = appliedIndex;
  }

  get sessions(): Sessions {
    return this.#sessions;
  }

  /** The last scanned index. It has this name so that a scan can stand in for the applier. */
  get appliedIndex(): LogIndex {
    return this.#scannedIndex;
  }

  /** True if the next entry is only on disk. The scan continues once that entry is applied. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  /**
   * Scans one more slice, and returns null if more remain or the scan is blocked. Returns the sessions once
   * `upTo` is reached, and the caller then owns them.
   */
  scan(
    log: LogView,
    applied: AppliedSessions,
    batches: BatchFormats,
    upTo: LogIndex = log.lastIndex,
    maxEntries: number = entriesPerSlice(),
  ): Sessions | null {
    // The applier has overtaken the scan, so continue from its sessions.
    if (applied.appliedIndex > this.#scannedIndex) {
      this.#sessions = applied.sessions.copy();
      this.#scannedIndex = applied.appliedIndex;
    }

    // Only commands and incarnations change sessions. An entry that is only on disk cannot be decoded here.
    this.#isBlocked = false;
    const end = Math.min(upTo, this.#scannedIndex + maxEntries);
    for (let index = this.#scannedIndex + 1; index <= end; index += 1) {
      const entry = log.entryAt(logIndex(index));
      if (isOnlyOnDisk(entry)) {
        this.#isBlocked = true;
        return null;
      }
      if (entry.kind === 'commands') this.#sessions.advance(batches.decode(entry.payload));
      else if (entry.kind === 'incarnation') this.#sessions.replace(decodeIncarnation(entry.payload));
      this.#scannedIndex = entry.index;
    }

    return this.#scannedIndex >= upTo ? this.#sessions : null;
  }
}

/**
 * Tracks cluster time on every node as the log's timestamps plus the monotonic time elapsed since. Jumps of
 * the wall clock have no effect. The next leader continues from its own estimate, so time without writes
 * counts too.
 */
export class ClusterClock {
  /** The reference timestamp, and the monotonic time at which it was observed. */
  #reference: { readonly stampMs: number; readonly atMs: number } | null = null;
  /** The highest timestamp that `stamp` has returned. */
  #latestMs = 0;

  /**
   * Observes the log's last timestamp. Timestamps arrive with a delay, so an existing estimate that is
   * further ahead is more accurate and is kept.
   */
  observe(stampMs: number, monotonicMs: number): void {
    if (this.#reference === null || stampMs > this.#estimate(monotonicMs))
      this.#reference = { stampMs, atMs: monotonicMs };
  }

  /** Returns the timestamp for a new entry. It never decreases, whatever `monotonicMs` is. */
  stamp(monotonicMs: number): number {
    this.#latestMs = Math.max(this.#latestMs, this.#estimate(monotonicMs));
    return this.#latestMs;
  }

  #estimate(monotonicMs: number): number {
    if (this.#reference === null) return 0;
    return this.#reference.stampMs + Math.max(0, Math.floor(monotonicMs - this.#reference.atMs));
  }
}
