/*
 * The counters of a replica started by `startReplica`, and the `Monitor` that maintains them and calls the
 * user's `observer`, `onLeaderChanged` and `onWarning`.
 */

import type { RaftEvent } from '../driver/node-status.ts';
import { otherClusterMessage } from '../driver/other-clusters.ts';
import type { LinkProblem } from '../driver/peers.ts';
import { copyData } from './copies.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { refusalMessages } from './replica-status.ts';
import { reportWarning, type ReplicaWarning } from './warnings.ts';

/** What a replica has done since it started. Each number only grows. */
export interface ReplicaCounters {
  /** Terms in which it has known a leader. */
  readonly leaderChanges: number;
  /** Elections in which it was a candidate. */
  readonly elections: number;
  /** Raft messages sent and received. */
  readonly messagesSent: number;
  readonly messagesReceived: number;
  /** Log entries applied. An entry holds one or more commands. */
  readonly entriesApplied: number;
  /** Synced writes to the log, and the milliseconds that they took together. */
  readonly diskWrites: number;
  readonly diskWriteMs: number;
  readonly snapshotsTaken: number;
  readonly snapshotsSent: number;
  readonly snapshotsInstalled: number;
  readonly snapshotsFailed: number;
}

type Listeners = Pick<ReplicaOptions<unknown>, 'observer' | 'onLeaderChanged' | 'onWarning'>;

/** Turns a replica's events into counters, changes of the leader, and warnings. */
export class Monitor {
  readonly #listeners: Listeners;
  readonly #counters: { -readonly [Name in keyof ReplicaCounters]: number } = {
    leaderChanges: 0,
    elections: 0,
    messagesSent: 0,
    messagesReceived: 0,
    entriesApplied: 0,
    diskWrites: 0,
    diskWriteMs: 0,
    snapshotsTaken: 0,
    snapshotsSent: 0,
    snapshotsInstalled: 0,
    snapshotsFailed: 0,
  };
  /** The last warning of each code, to suppress repeats. */
  readonly #lastWarnings = new Map<ReplicaWarning['code'], string>();
  /** The leader that was last reported to `onLeaderChanged`. */
  #leader: string | null = null;
  #lastTermWithLeader = 0;
  #hasEnded = false;

  constructor(listeners: Listeners) {
    this.#listeners = listeners;
  }

  get counters(): ReplicaCounters {
    return { ...this.#counters };
  }

  /** Suppresses warnings after the replica has stopped, such as for a snapshot that the stop interrupts. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Reports a warning, unless it repeats the last one with this code. */
  warn(code: ReplicaWarning['code'], message: string): void {
    if (this.#hasEnded || this.#lastWarnings.get(code) === message) return;
    this.#lastWarnings.set(code, message);
    reportWarning({ code, message }, this.#listeners.onWarning);
  }

  /** Warns of other clusters and of refusals. A problem that ends and returns is reported again. */
  checkLinks(links: readonly LinkProblem[]): void {
    const otherCluster = otherClusterMessage(links);
    if (otherCluster === null) this.#lastWarnings.delete('other-cluster');
    else this.warn('other-cluster', `Two clusters have met: ${otherCluster}.`);

    const refusals = refusalMessages(links);
    if (refusals.length === 0) this.#lastWarnings.delete('peer-refused');
    else this.warn('peer-refused', `${refusals.join('; ')}.`);
  }

  /** Counts a replica's event, and passes it on to the user's observer. */
  readonly observe = (event: RaftEvent): void => {
    const counters = this.#counters;
    switch (event.kind) {
      case 'sent':
        counters.messagesSent += 1;
        break;
      case 'received':
        counters.messagesReceived += 1;
        break;
      case 'applied':
        counters.entriesApplied += event.to - event.from + 1;
        break;
      case 'persisted':
        counters.diskWrites += 1;
        counters.diskWriteMs += event.tookMs;
        break;
      case 'role-changed':
        this.#roleChanged(event);
        break;
      case 'snapshot-taken':
        counters.snapshotsTaken += 1;

        // After a success, the same failure deserves a new warning.
        this.#lastWarnings.delete('snapshot-failed');
        break;
      case 'snapshot-sent':
        counters.snapshotsSent += 1;
        break;
      case 'snapshot-installed':
        counters.snapshotsInstalled += 1;
        break;
      case 'snapshot-failed':
        counters.snapshotsFailed += 1;
        this.warn(event.kind, `A snapshot failed, and will be retried: ${event.why}.`);
        break;
      default:
    }

    // An event holds the replica's own messages, entries and members.
    this.#listeners.observer?.(copyData(event));
  };

  #roleChanged({ role, leader, term }: Extract<RaftEvent, { kind: 'role-changed' }>): void {
    if (role === 'candidate') this.#counters.elections += 1;

    const isNewLeadership = leader !== null && term > this.#lastTermWithLeader;
    if (isNewLeadership) {
      this.#counters.leaderChanges += 1;
      this.#lastTermWithLeader = term;
    }

    // The user is also told when the same node leads again in a later term.
    if (leader === this.#leader && !isNewLeadership) return;
    this.#leader = leader;
    queueMicrotask(() => this.#listeners.onLeaderChanged?.(leader, term));
  }
}
