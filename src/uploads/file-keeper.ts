/*
 * The replication policy for uploaded files, without I/O. File contents are not in the Raft log. An upload is
 * first copied to a majority of the nodes, and a chat message in the log then refers to it by ID. A node that
 * lacks such a file fetches it from the others.
 *
 * A file is *referenced* if a message refers to it, *held* if it is complete on this node's disk, and
 * *missing* if it is referenced but not held. A copy that is known to be damaged is both held and missing.
 *
 * All times are monotonic.
 */

import type { NodeId } from '../base/ordered-log.ts';
import { DAY_MS } from '../base/units.ts';

/** A task for `FileStore`, which reports the outcome of each `copy` and `fetch` once. */
export type FileTask =
  /**
   * Send the file to a node that lacks it, from the disk or as it arrives. The outcome is `onCopied` or
   * `onCopyFailed`.
   */
  | { readonly kind: 'copy'; readonly id: string; readonly to: NodeId }
  /** Fetch the file from another node. The outcome is `onFetched` or `onFetchFailed`. */
  | { readonly kind: 'fetch'; readonly id: string; readonly from: NodeId }
  | { readonly kind: 'remove'; readonly id: string }
  /**
   * Ends a `replicate` call, once. The outcome is `safe` if a majority has the file on disk, and `failed`
   * after a timeout or a failed upload.
   */
  | { readonly kind: 'settled'; readonly id: string; readonly outcome: 'safe' | 'failed' };

export interface FileMember {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
}

/** The progress of copying one file to a majority. */
interface Replication {
  /** Nodes that have the file on disk. */
  readonly stored: Set<NodeId>;
  readonly copying: Set<NodeId>;
  /** Nodes that were unreachable or refused the file. */
  readonly failed: Map<NodeId, Retry>;
  /** The deadline. Null while the file is still arriving, because an upload may be slow. */
  dueAtMs: number | null;
}

interface Retry {
  /** Failed attempts so far. The next one starts no earlier than `notBeforeMs`. */
  tries: number;
  notBeforeMs: number;
}

/** A missing file. It is requested in rounds, each of which tries every other node once. */
interface MissingFile extends Retry {
  /** The nodes that had no copy in this round, or a damaged one. */
  withoutCopy: readonly NodeId[];
}

/**
 * Why a fetch has failed:
 * - `absent`: the other node lacks the file.
 * - `damaged`: its copy has the wrong checksum.
 * - `interrupted`: it began to send a copy, which may be intact.
 * - `failed`: it did not say whether it has one.
 * - `no-room`: this node cannot store files.
 */
export type FetchFailure = 'absent' | 'damaged' | 'interrupted' | 'failed' | 'no-room';

/** Counts of the files that this node lacks. */
export interface MissingCounts {
  /** Files that messages refer to, and that are not on this disk or are damaged. */
  readonly missing: number;
  /** Missing files that were sent over a minute ago, and that another node may have. */
  readonly overdue: number;
  /** Missing files that no other node has intact either. */
  readonly lost: number;
  /** Files that were sent within the last minute, missing or not. */
  readonly recent: number;
}

/** How long the other nodes may take once this one has the whole file. */
const REPLICATION_TIMEOUT_MS = 30_000;
const COPY_RETRY_MS = 250;
const MAX_CONCURRENT_FETCHES = 2;
/** The pause after a full disk. Without it, the node would try thousands of missing files in a loop. */
const DISK_FULL_PAUSE_MS = 2_000;
/** For this long after its message was sent, a file may still be in transit to the last nodes. */
export const RECENT_MS = 60_000;
/** The longest pause between two rounds of fetching a missing file. */
const MAX_ROUND_PAUSE_MS = 60_000;
/** The pause between attempts to replace a damaged copy. Each may download other damaged copies. */
const REPAIR_PAUSE_MS = 300_000;
/** How long a file without a message is kept, because its message may still come. */
export const KEEP_UNREFERENCED_MS = DAY_MS;
/** How long an upload can be attached to a message. Later, a node may have removed it. */
export const SENDABLE_FOR_MS = KEEP_UNREFERENCED_MS / 2;

/** Decides which files this node copies, fetches and removes. It receives events, and emits `FileTask`s. */
export class FileKeeper {
  readonly #self: NodeId;
  readonly #emitTask: (task: FileTask) => void;
  #members: readonly FileMember[] = [];
  /** The complete files on this disk, and when each arrived. */
  readonly #held = new Map<string, number>();
  /** The files that messages refer to, as of the last applied entry. */
  #referenced = new Set<string>();
  /** Files that are being received, and the number of senders of each. */
  readonly #arriving = new Map<string, number>();
  readonly #replications = new Map<string, Replication>();
  readonly #missing = new Map<string, MissingFile>();
  /** Missing files that no other node had in the last round. */
  readonly #lost = new Set<string>();
  /** Recently sent files, and until when each counts as recent. */
  readonly #recent = new Map<string, number>();
  readonly #beyondRepair = new Set<string>();
  /** The files that are being fetched, and from which node. */
  readonly #fetching = new Map<string, NodeId>();
  /** Missing files that a download is waiting for. */
  readonly #urgent = new Set<string>();
  /** Fetching is paused until this time. */
  #pausedUntilMs = 0;

  constructor(self: NodeId, emitTask: (task: FileTask) => void) {
    this.#self = self;
    this.#emitTask = emitTask;
  }

  /** Counts the missing files. */
  countMissing(nowMs: number): MissingCounts {
    for (const [id, untilMs] of this.#recent) if (nowMs >= untilMs) this.#recent.delete(id);
    const missing = this.#missing.size;
    // In a cluster of one node, a missing file is lost.
    const lost = this.#otherMembers.length === 0 ? missing : this.#lost.size;
    let inTransit = 0;
    for (const id of this.#recent.keys()) if (this.#missing.has(id) && !this.#lost.has(id)) inTransit += 1;
    return { missing, lost, overdue: Math.max(0, missing - lost - inTransit), recent: this.#recent.size };
  }

  /**
   * The files of which no member had an intact copy when all of them last answered. Unlike the count of lost
   * files, this outlasts a member's death. It shows that the dead member does not have their last copy.
   */
  get beyondRepair(): readonly string[] {
    return [...this.#beyondRepair];
  }

  has(id: string): boolean {
    return this.#held.has(id);
  }

  /** When the copy on this disk arrived; undefined if there is none. */
  arrivedAtMs(id: string): number | undefined {
    return this.#held.get(id);
  }

  /** Whether the file is held, and not known to be damaged. */
  hasUsable(id: string): boolean {
    return this.#held.has(id) && !this.#missing.has(id);
  }

  isReferenced(id: string): boolean {
    return this.#referenced.has(id);
  }

  /** Sets the current members of the cluster. */
  setMembers(members: readonly FileMember[]): void {
    const hasChanged =
      members.length !== this.#members.length || members.some(({ id }, at) => id !== this.#members[at]?.id);
    this.#members = members;

    if (hasChanged) {
      this.#lost.clear();
      // A member may be about to leave, so check now whether it has got one of these files from a backup.
      for (const [id, missingFile] of this.#missing)
        if (this.#beyondRepair.has(id)) missingFile.notBeforeMs = 0;
    }

    for (const id of this.#replications.keys()) this.#settleIfOnMajority(id);
  }

  // ---- Files on this disk ----

  /** The IDs of the files on this disk. */
  get held(): IterableIterator<string> {
    return this.#held.keys();
  }

  /** A client or another node has begun to send the file. Ends with `endArrival`. */
  beginArrival(id: string): void {
    this.#arriving.set(id, (this.#arriving.get(id) ?? 0) + 1);
  }

  /** One sender has finished or failed. */
  endArrival(id: string): void {
    const remainingSenders = (this.#arriving.get(id) ?? 0) - 1;
    if (remainingSenders > 0) this.#arriving.set(id, remainingSenders);
    else this.#arriving.delete(id);
  }

  /** A client's upload was interrupted, or could not be stored. */
  uploadFailed(id: string): void {
    if (this.#replications.has(id)) this.#settle(id, 'failed');
  }

  /** The file is complete and durable on this disk. */
  addHeld(id: string, arrivedAtMs: number, nowMs: number): void {
    this.#held.set(id, arrivedAtMs);
    this.#onCopySeen(id);
    this.#forgetMissing(id);

    const replication = this.#replications.get(id);
    if (replication === undefined) return;
    replication.dueAtMs ??= nowMs + REPLICATION_TIMEOUT_MS;
    replication.stored.add(this.#self);
    this.#settleIfOnMajority(id);
  }

  /** The file is older than `addHeld` was told. */
  backdate(id: string, arrivedAtMs: number): void {
    if (this.#held.has(id)) this.#held.set(id, arrivedAtMs);
  }

  /** The copy on this disk is damaged. The caller tries to replace it now, and `tick` again later. */
  markDamaged(id: string, nowMs: number): void {
    if (!this.#held.has(id)) this.#held.set(id, nowMs);
    if (!this.#missing.has(id))
      this.#missing.set(id, { tries: 0, notBeforeMs: nowMs + MAX_ROUND_PAUSE_MS, withoutCopy: [] });
  }

  isDamaged(id: string): boolean {
    return this.#held.has(id) && this.#missing.has(id);
  }

  /** The file has disappeared from this disk. */
  removeHeld(id: string): void {
    this.#held.delete(id);
    if (this.#referenced.has(id)) this.#markMissing(id);
  }

  // ---- Files that the log refers to ----

  /** Replaces the set of files that messages refer to. Returns the IDs that are no longer in it. */
  setReferenced(ids: Iterable<string>): readonly string[] {
    const before = this.#referenced;
    this.#referenced = new Set(ids);
    for (const id of this.#missing.keys()) if (!this.#referenced.has(id)) this.#forgetMissing(id);
    for (const id of this.#beyondRepair) if (!this.#referenced.has(id)) this.#beyondRepair.delete(id);
    for (const id of this.#referenced) this.#markMissing(id);
    return [...before].filter((id) => !this.#referenced.has(id));
  }

  /** A message refers to the file. @param recentUntilMs set if it was sent recently. */
  addReferenced(id: string, recentUntilMs: number | null = null): void {
    this.#referenced.add(id);
    if (recentUntilMs !== null) this.#recent.set(id, recentUntilMs);
    this.#markMissing(id);
  }

  /**
   * Forgets the file, and removes it from this disk. Its message was deleted, it was evicted to free space,
   * or it is an upload that can never be sent.
   */
  discard(id: string): void {
    this.#referenced.delete(id);
    this.#beyondRepair.delete(id);
    this.#recent.delete(id);
    this.#forgetMissing(id);
    if (this.#held.delete(id)) this.#emitTask({ kind: 'remove', id });
  }

  // ---- Copying to a majority ----

  /** Starts copying a file to a majority. It must be on this disk, or arriving. */
  replicate(id: string, nowMs: number): void {
    if (this.#replications.has(id)) return;
    const isHere = this.#held.has(id);
    this.#replications.set(id, {
      stored: new Set(isHere ? [this.#self] : []),
      copying: new Set(),
      failed: new Map(),
      dueAtMs: isHere ? nowMs + REPLICATION_TIMEOUT_MS : null,
    });
    this.#settleIfOnMajority(id);
    this.#startCopies(id, nowMs);
  }

  onCopied(id: string, to: NodeId): void {
    const replication = this.#replications.get(id);
    replication?.copying.delete(to);
    replication?.stored.add(to);
    this.#settleIfOnMajority(id);
  }

  onCopyFailed(id: string, to: NodeId, nowMs: number): void {
    const replication = this.#replications.get(id);
    if (replication === undefined) return;
    replication.copying.delete(to);
    const tries = (replication.failed.get(to)?.tries ?? 0) + 1;
    // The pause doubles with each failure, from half a second to four seconds.
    replication.failed.set(to, { tries, notBeforeMs: nowMs + COPY_RETRY_MS * 2 ** Math.min(tries, 4) });
  }

  // ---- Fetching missing files ----

  /** Gives a missing file priority, because a download waits for it. */
  prioritize(id: string, nowMs: number): void {
    const missingFile = this.#missing.get(id);
    if (missingFile === undefined) return;
    this.#urgent.add(id);
    missingFile.notBeforeMs = nowMs;
    this.#startFetches(nowMs);
  }

  /** A fetch has succeeded. Call `addHeld` first. */
  onFetched(id: string, nowMs: number): void {
    this.#fetching.delete(id);
    // The message was deleted during the fetch.
    if (!this.#referenced.has(id) && this.#held.delete(id)) this.#emitTask({ kind: 'remove', id });
    this.#startFetches(nowMs);
  }

  onFetchFailed(id: string, reason: FetchFailure, nowMs: number): void {
    const from = this.#fetching.get(id);
    this.#fetching.delete(id);
    if (reason === 'no-room') {
      this.#pausedUntilMs = nowMs + DISK_FULL_PAUSE_MS;
      // This node no longer asks for files, so it would not notice if one came back.
      this.#beyondRepair.clear();
      return;
    }
    if (reason === 'interrupted') this.#onCopySeen(id);

    const missingFile = this.#missing.get(id);
    if (missingFile === undefined) return;
    missingFile.tries += 1;
    if (from !== undefined && (reason === 'absent' || reason === 'damaged'))
      missingFile.withoutCopy = [...missingFile.withoutCopy, from];

    // A round asks every other node once.
    const nodesPerRound = Math.max(1, this.#otherMembers.length);
    if (missingFile.tries % nodesPerRound === 0) this.#endRound(id, missingFile, nodesPerRound, nowMs);

    this.#startFetches(nowMs);
  }

  /** Neither this node nor any of `nodes` has an intact copy of the file. */
  onNoIntactCopy(id: string, nodes: readonly NodeId[]): void {
    // The members are unknown until the first `setMembers`.
    if (this.#members.length === 0 || !this.#referenced.has(id)) return;
    if (!this.#otherMembers.every((member) => nodes.includes(member.id))) return;

    this.#beyondRepair.add(id);
    if (this.#missing.has(id)) this.#lost.add(id);
  }

  /**
   * If a file that was beyond repair is back, an operator has copied files from a backup. The others may be
   * back too, long before it is their turn to be fetched.
   */
  #onCopySeen(id: string): void {
    if (this.#beyondRepair.has(id)) this.#beyondRepair.clear();
  }

  /** Ends a round in which no node provided the file, and schedules the next. */
  #endRound(id: string, missingFile: MissingFile, nodesPerRound: number, nowMs: number): void {
    // The file stays lost only if every node has answered again. One that has not may have it.
    this.#lost.delete(id);
    this.onNoIntactCopy(id, missingFile.withoutCopy);
    missingFile.withoutCopy = [];

    // The pause is half a second after the first round, and doubles with each further one.
    const rounds = missingFile.tries / nodesPerRound;
    const pauseMs = Math.min(MAX_ROUND_PAUSE_MS, 250 * 2 ** Math.min(rounds, 10));
    missingFile.notBeforeMs = nowMs + (this.isDamaged(id) ? REPAIR_PAUSE_MS : pauseMs);

    // Move the file to the end, so that those which can be fetched now come first.
    this.#urgent.delete(id);
    this.#missing.delete(id);
    this.#missing.set(id, missingFile);
  }

  /**
   * Retries or times out copies, and starts fetches.
   * @param isCurrent whether this node has caught up with the log. Until then, its set of referenced files is
   * incomplete.
   */
  tick(nowMs: number, isCurrent: boolean): void {
    for (const [id, replication] of this.#replications) {
      if (replication.dueAtMs !== null && nowMs >= replication.dueAtMs) this.#settle(id, 'failed');
      else this.#startCopies(id, nowMs);
    }
    if (isCurrent) this.#startFetches(nowMs);
  }

  /** Whether `tick` has a copy or a fetch to look after. */
  get isBusy(): boolean {
    return this.#replications.size > 0 || this.#missing.size > 0;
  }

  /** Removes files that have had no message for a day. Call it periodically. */
  sweep(nowMs: number): void {
    for (const [id, sinceMs] of this.#held) {
      if (this.#referenced.has(id) || this.#replications.has(id) || nowMs - sinceMs < KEEP_UNREFERENCED_MS)
        continue;
      this.#held.delete(id);
      this.#emitTask({ kind: 'remove', id });
    }
  }

  get #otherMembers(): readonly FileMember[] {
    return this.#members.filter(({ id }) => id !== this.#self);
  }

  /** Records the file as missing, unless it is on this disk. */
  #markMissing(id: string): void {
    if (!this.#held.has(id) && !this.#missing.has(id))
      this.#missing.set(id, { tries: 0, notBeforeMs: 0, withoutCopy: [] });
  }

  #forgetMissing(id: string): void {
    this.#missing.delete(id);
    this.#lost.delete(id);
    this.#urgent.delete(id);
  }

  #startCopies(id: string, nowMs: number): void {
    const replication = this.#replications.get(id);
    if (replication === undefined) return;
    for (const { id: to, role } of this.#otherMembers) {
      // Learners fetch the file once a message refers to it.
      if (role !== 'voter' || replication.stored.has(to) || replication.copying.has(to)) continue;
      if (nowMs < (replication.failed.get(to)?.notBeforeMs ?? 0)) continue;
      replication.copying.add(to);
      this.#emitTask({ kind: 'copy', id, to });
    }
  }

  #settleIfOnMajority(id: string): void {
    const replication = this.#replications.get(id);
    if (replication === undefined) return;
    const voters = this.#members.filter(({ role }) => role === 'voter');
    const storedCount = voters.filter((voter) => replication.stored.has(voter.id)).length;
    if (storedCount * 2 > voters.length) this.#settle(id, 'safe');
  }

  #settle(id: string, outcome: 'safe' | 'failed'): void {
    this.#replications.delete(id);
    this.#emitTask({ kind: 'settled', id, outcome });
  }

  /**
   * Starts fetches up to the concurrency limit, urgent files first. Each retry of a file goes to the next
   * node.
   */
  #startFetches(nowMs: number): void {
    const others = this.#otherMembers;
    if (others.length === 0 || nowMs < this.#pausedUntilMs) return;
    for (const ids of [this.#urgent, this.#missing.keys()]) {
      for (const id of ids) {
        if (this.#fetching.size >= MAX_CONCURRENT_FETCHES) return;
        const missingFile = this.#missing.get(id);
        if (missingFile === undefined || this.#fetching.has(id) || this.#arriving.has(id)) continue;
        if (nowMs < missingFile.notBeforeMs) continue;
        const from = others[missingFile.tries % others.length];
        if (from === undefined) continue;
        this.#fetching.set(id, from.id);
        this.#emitTask({ kind: 'fetch', id, from: from.id });
      }
    }
  }
}
