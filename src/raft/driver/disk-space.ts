/*
 * Keeps commands off a full disk, and tracks which nodes have one. A *turn* is one pass over a node's queued
 * inputs.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { DiskSpaceStatus } from './frames.ts';
import type { CoreRunner } from './core-runner.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { Replica } from './replica.ts';
import type { Entry } from '../core/entry.ts';
import type { Term } from '../core/ids.ts';
import type { Message } from '../core/messages.ts';
import { majorityOf } from '../core/quorum.ts';

/**
 * Each node repeats its disk status after this many election timeouts, because an old message may have
 * overtaken the newest.
 */
const REPORT_EVERY_TIMEOUTS = 10;

/**
 * Tracks the nodes' disk space. Checks this node's disk every tick, and reports to the peers on every change
 * and periodically.
 */
export class DiskSpace<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  /** Bytes of commands already accepted in this turn. */
  #reservedBytes = 0;
  /** For how many consecutive ticks the log has been unwritable. */
  #ticksFull = 0;
  #ticksSinceReport = 0;

  constructor({ runner }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
  }

  /** True if fewer than a majority of voters have disk space, so nothing new can be committed. */
  get isMajorityFull(): boolean {
    const { core, peers } = this.#parts;
    if (peers.withFullDisk.size === 0) return false;

    const voters = core.membership.members.filter(({ role }) => role === 'voter');
    return voters.filter(({ id }) => !peers.withFullDisk.has(id)).length < majorityOf(voters.length);
  }

  /**
   * True if this node's log has been unwritable for an election timeout, because the disk is full or too many
   * files are open.
   */
  get isFull(): boolean {
    return this.#ticksFull >= this.#parts.settings.electionTicks;
  }

  /**
   * Trims a leader's message to the entries that fit on disk, as if the leader had sent no more. Returns null
   * if none fits. Votes, no-ops and memberships always fit, because the store keeps space for them.
   */
  trimToFit(message: Message): Message | null {
    if (message.kind !== 'append-entries') return message;
    const { term, entries } = message;
    const firstTooLarge = entries.findIndex((entry) => !this.#fits(entry, term));

    const doAllFit = firstTooLarge === -1;
    if (doAllFit) return message;
    return firstTooLarge === 0 ? null : { ...message, entries: entries.slice(0, firstTooLarge) };
  }

  /**
   * Reserves disk space for `bytes` of commands in this turn. `store.roomBytes` is how many bytes of commands
   * the log accepts now.
   */
  reserve(bytes: number): 'reserved' | 'no-room' {
    if (this.#reservedBytes + bytes > this.#parts.store.roomBytes) return 'no-room';
    this.#reservedBytes += bytes;
    return 'reserved';
  }

  /** Whether the entry can be stored, and if so reserves its space. Only commands can be refused. */
  #fits({ kind, index, term, bytes: { byteLength } }: Entry, leaderTerm: Term): boolean {
    if (kind !== 'commands' || this.reserve(byteLength) === 'reserved') return true;

    // The disk is full. An entry that the log already has needs no space.
    const { store, core } = this.#parts;
    if (core.log.termAt(index) === term) return true;

    // Commands from before the leader's term are still accepted. They precede the leader's no-op, and no read
    // is answered until that is committed (§8). They go into the log's emergency space, `store.reserveBytes`,
    // which is the unused rest of its last file. (`#reservedBytes` only counts what this turn has accepted.)
    if (term === leaderTerm || this.#reservedBytes + byteLength > store.reserveBytes) return false;
    this.#reservedBytes += byteLength;
    return true;
  }

  /** Resets the turn's count, because the accepted bytes have been passed to the store. */
  endTurn(): void {
    this.#reservedBytes = 0;
  }

  /** Checks this node's disk, and reports its status if that has changed or a report is due. */
  tick(): void {
    const { id, peers, store, settings } = this.#parts;

    // `store.lacks` names the resource that keeps the log from being written. A lack of `files` (descriptors)
    // is not reported as a full disk. A slow disk that is only preallocating the next log file lacks nothing.
    this.#ticksFull = store.lacks === 'nothing' ? 0 : this.#ticksFull + 1;
    const status = this.isFull && store.lacks !== 'files' ? 'short' : 'enough';
    const hasChanged = peers.recordDiskSpace(id, status);

    this.#ticksSinceReport += 1;
    const isReportDue = this.#ticksSinceReport >= REPORT_EVERY_TIMEOUTS * settings.electionTicks;
    if (!hasChanged && !isReportDue) return;

    if (hasChanged) this.#parts.observer({ kind: 'disk-room', node: id, room: status });
    this.#ticksSinceReport = 0;
    for (const peer of peers.greetings.keys()) this.#runner.send(peer, { kind: 'room', room: status });
  }

  /**
   * Reports a full disk to a newly connected peer. Without a report, the peer assumes that there is space.
   */
  informPeer(peer: NodeId): void {
    const { id, peers } = this.#parts;
    if (peers.withFullDisk.has(id)) this.#runner.send(peer, { kind: 'room', room: 'short' });
  }

  onReport(from: NodeId, status: DiskSpaceStatus): void {
    if (this.#parts.peers.recordDiskSpace(from, status))
      this.#parts.observer({ kind: 'disk-room', node: from, room: status });
  }
}
