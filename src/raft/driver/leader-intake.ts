import type { NodeId } from '../../base/ordered-log.ts';
import { isStored, type EntryKind, type Proposal } from '../core/entry.ts';
import {
  decodeIncarnation,
  encodeIncarnation,
  encodeVersions,
  trimCommandBatch,
  type BatchFormats,
  type CommandBatch,
  type IncarnationPayload,
  type Versions,
} from './payloads.ts';
import type { Sessions } from './sessions.ts';
import { logIndex, type LogIndex } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';

/** A node's part of what goes into the log next. */
interface Gathered {
  readonly from: NodeId;
  readonly kind: EntryKind;
  readonly payload: Uint8Array;
}

/**
 * What a leader lets into its log: of each node only what comes next. A batch that was sent again and is there already is dropped here, so doubt does not swell
 * the log; whatever slips through changes nothing when it is applied. It is made with the role, and dies with it.
 */
export class LeaderIntake {
  /** Each node's session behind everything that was taken in. */
  #sessions: Sessions;
  /** Each node's session at the end of the log. */
  #inLog: Sessions;
  readonly #clock: ClusterClock;
  #gathered: Gathered[] = [];
  #gatheredBytes = 0;

  /** `sessions`: at the end of the log. They are this leadership's own from here on. */
  constructor(sessions: Sessions, clock: ClusterClock) {
    this.#sessions = sessions;
    this.#inLog = sessions.copy();
    this.#clock = clock;
  }

  /** Cluster time now, for what is not gathered here. */
  stampMs(nowMs: number): number {
    return this.#clock.stamp(nowMs);
  }

  /** Of all nodes that ever had one, with what was gathered since the end of the log. */
  get sessions(): Sessions {
    return this.#sessions;
  }

  version(from: NodeId, versions: Versions): void {
    this.#gather(from, 'version', encodeVersions(versions));
  }

  /** Takes what is new of a node's commands. Answers the number that it misses first, if some before them are missing. */
  commands(from: NodeId, batch: CommandBatch): number | null {
    const standing = this.#sessions.standing(batch);
    switch (standing.kind) {
      case 'next':
        this.#sessions.advance(batch);
        this.#gather(from, 'commands', batch.payload);
        return null;
      case 'overlaps': {
        const rest = trimCommandBatch(batch, standing.from);
        this.#sessions.advance(rest);
        this.#gather(from, 'commands', rest.payload);
        return null;
      }
      case 'gap':
        return standing.expected;
      case 'known':
      case 'wrong-incarnation':
        return null;
      default:
        return standing satisfies never;
    }
  }

  incarnation(from: NodeId, payload: IncarnationPayload): 'taken' | 'outdated' {
    if (!this.#sessions.replace(payload)) return 'outdated';
    this.#gather(from, 'incarnation', encodeIncarnation(payload));
    return 'taken';
  }

  /** Whether anything was taken since the last call to `take`. */
  get hasGathered(): boolean {
    return this.#gathered.length > 0;
  }

  /** Bytes taken since the last call to `take`. */
  get gatheredBytes(): number {
    return this.#gatheredBytes;
  }

  /** All that was taken since the last call, stamped, to be appended in one go; and whose it is. */
  take(nowMs: number): { readonly proposals: readonly Proposal[]; readonly from: ReadonlySet<NodeId> } {
    const gathered = this.#gathered;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    const clusterTimeMs = this.#clock.stamp(nowMs);
    return {
      proposals: gathered.map(({ kind, payload }) => ({ kind, payload, clusterTimeMs })),
      from: new Set(gathered.map(({ from }) => from)),
    };
  }

  /** What was taken is in the log. */
  appended(): void {
    this.#inLog = this.#sessions.copy();
  }

  /** What was taken did not get into the log after all. */
  forget(): void {
    this.#sessions = this.#inLog.copy();
  }

  #gather(from: NodeId, kind: EntryKind, payload: Uint8Array): void {
    this.#gathered.push({ from, kind, payload });
    this.#gatheredBytes += payload.length;
  }
}

/** For how long a node has been silent, or its log has stood still. */
interface Watched {
  /** Ticks since it last said something that shows that it serves. */
  ticksUnheard: number;
  /** Ticks since its log has last grown, if it lags behind what is committed. */
  ticksStanding: number;
  matchIndex: number;
}

/**
 * Which nodes the leader has not heard from for too long. A node that sends but does not follow counts as silent, too: it only
 * asks to be elected, or its log stands still while others go on. Time is counted in ticks. A leader whose process stood still
 * has counted few of them (`PassedTicks`), so it does not take that time for the silence of the others.
 */
export class Silence {
  readonly #limitTicks: number;
  readonly #nodes = new Map<NodeId, Watched>();

  constructor(peers: readonly NodeId[], limitTicks: number) {
    this.#limitTicks = limitTicks;
    this.watch(peers);
  }

  /** Who is watched from now on; those who are new get the whole time. */
  watch(peers: readonly NodeId[]): void {
    for (const peer of this.#nodes.keys()) if (!peers.includes(peer)) this.#nodes.delete(peer);
    for (const peer of peers) {
      if (!this.#nodes.has(peer)) this.#nodes.set(peer, { ticksUnheard: 0, ticksStanding: 0, matchIndex: 0 });
    }
  }

  heard(peer: NodeId): void {
    const node = this.#nodes.get(peer);
    if (node !== undefined) node.ticksUnheard = 0;
  }

  /** Part of a snapshot arrived there: its log stands still, but it is on its way. */
  moved(peer: NodeId): void {
    const node = this.#nodes.get(peer);
    if (node !== undefined) node.ticksStanding = 0;
  }

  /** This node begins to lead: the time starts again for every node. */
  restart(): void {
    for (const node of this.#nodes.values())
      Object.assign(node, { ticksUnheard: 0, ticksStanding: 0, matchIndex: 0 });
  }

  tick(): void {
    for (const node of this.#nodes.values()) {
      node.ticksUnheard += 1;
      node.ticksStanding += 1;
    }
  }

  /** Notes up to where this follower's log matches the leader's. */
  stands(peer: NodeId, matchIndex: number, commitIndex: number): void {
    const node = this.#nodes.get(peer);
    if (node === undefined) return;
    if (matchIndex > node.matchIndex || matchIndex >= commitIndex) node.ticksStanding = 0;
    node.matchIndex = matchIndex;
  }

  silent(): readonly NodeId[] {
    const isSilent = ({ ticksUnheard, ticksStanding }: Watched): boolean =>
      ticksUnheard >= this.#limitTicks || ticksStanding >= this.#limitTicks;
    return [...this.#nodes].filter(([, node]) => isSilent(node)).map(([peer]) => peer);
  }

  /** Ticks since this peer was last heard, or null for a stranger. */
  ticksSince(peer: NodeId): number | null {
    return this.#nodes.get(peer)?.ticksUnheard ?? null;
  }
}

/** Going through this many entries takes some milliseconds. */
const ENTRIES_PER_SLICE = 5_000;

/** Sessions, and up to where in the log they know all. */
export interface AppliedSessions {
  readonly sessions: Sessions;
  readonly appliedIndex: LogIndex;
}

/**
 * The sessions at the end of a new leader's log: what has been applied, brought forward by the rest. That may be long, after a
 * restart of the whole cluster, so it is gone through in slices, while it is being applied and dropped at its beginning. What is
 * applied may be gone from the log; what is not never is, but it may have left memory.
 */
export class LogEndSessions implements AppliedSessions {
  #table: Sessions;
  #reached: LogIndex;
  #isHeldUp = false;

  constructor({ sessions, appliedIndex }: AppliedSessions) {
    this.#table = sessions.copy();
    this.#reached = appliedIndex;
  }

  get sessions(): Sessions {
    return this.#table;
  }

  get appliedIndex(): LogIndex {
    return this.#reached;
  }

  /** What comes next has left memory: only applying gets past it. */
  get isHeldUp(): boolean {
    return this.#isHeldUp;
  }

  /** A slice further. Returns the sessions once `upTo` is reached; they are the caller's own then. */
  goOn(
    log: LogView,
    applied: AppliedSessions,
    batches: BatchFormats,
    upTo: LogIndex = log.lastIndex,
  ): Sessions | null {
    // Applying is ahead: it has done the work.
    if (applied.appliedIndex > this.#reached) {
      this.#table = applied.sessions.copy();
      this.#reached = applied.appliedIndex;
    }
    this.#isHeldUp = false;
    const end = Math.min(upTo, this.#reached + ENTRIES_PER_SLICE);
    for (let index = this.#reached + 1; index <= end; index += 1) {
      const entry = log.entryAt(logIndex(index));
      if (isStored(entry)) {
        this.#isHeldUp = true;
        return null;
      }
      if (entry.kind === 'commands') this.#table.advance(batches.decode(entry.payload));
      else if (entry.kind === 'incarnation') this.#table.replace(decodeIncarnation(entry.payload));
      this.#reached = entry.index;
    }
    return this.#reached >= upTo ? this.#table : null;
  }
}

/**
 * Cluster time, as every node keeps it: the stamps in the log, and between them what this node's monotonic clock has measured. A wall clock that jumps changes
 * nothing. The next leader goes on from here, so time in which nothing was written counts too.
 */
export class ClusterClock {
  /** The newest stamp, and when it was heard. */
  #heard: { readonly stampMs: number; readonly atMs: number } | null = null;
  #latestMs = 0;

  /** The log ends with this stamp. It was given before it is heard, so an earlier reckoning may be ahead of it, and is closer then. */
  hear(stampMs: number, monotonicMs: number): void {
    if (this.#heard === null || stampMs > this.#reckon(monotonicMs))
      this.#heard = { stampMs, atMs: monotonicMs };
  }

  /** For a new entry. Never falls, whatever it is handed. */
  stamp(monotonicMs: number): number {
    this.#latestMs = Math.max(this.#latestMs, this.#reckon(monotonicMs));
    return this.#latestMs;
  }

  #reckon(monotonicMs: number): number {
    if (this.#heard === null) return 0;
    return this.#heard.stampMs + Math.max(0, Math.floor(monotonicMs - this.#heard.atMs));
  }
}
