import { crc32 } from 'node:zlib';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { CoreStart, CoreStep } from '../../../src/raft/checker/observed-state.ts';
import type { RoleChangeReason, RoleName } from '../../../src/raft/core/effect.ts';

/** An event of a run, for reports, traces and counters. */
export type RunEvent =
  | { readonly kind: 'tick'; readonly node: NodeId }
  | {
      readonly kind: 'frame-sent';
      readonly id: number;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly bytes: Uint8Array;
    }
  | {
      readonly kind: 'frame-arrived';
      readonly id: number;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly bytes: Uint8Array;
    }
  | {
      readonly kind: 'frame-lost';
      readonly id: number;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly why: string;
    }
  | { readonly kind: 'link'; readonly from: NodeId; readonly to: NodeId; readonly now: string }
  | {
      readonly kind: 'started';
      readonly node: NodeId;
      readonly entries: number;
      readonly term: number;
      readonly vote: NodeId | null;
    }
  /** A core's state has changed since it was last observed. */
  | {
      readonly kind: 'core';
      readonly node: NodeId;
      readonly term: number;
      readonly vote: NodeId | null;
      readonly commit: number;
      readonly role: RoleName;
      readonly log: number;
      /** Entries that a leader has appended to its own log. */
      readonly appended: number;
    }
  | { readonly kind: 'ended'; readonly node: NodeId; readonly why: string }
  | { readonly kind: 'refused-to-start'; readonly node: NodeId; readonly why: string }
  /**
   * The node has recovered from disk damage: it is a member with its current folder, and has all committed
   * entries.
   */
  | { readonly kind: 'well-again'; readonly node: NodeId }
  | { readonly kind: 'operator'; readonly what: string }
  | { readonly kind: 'paused'; readonly node: NodeId }
  | { readonly kind: 'resumed'; readonly node: NodeId }
  | {
      readonly kind: 'role';
      readonly node: NodeId;
      readonly role: RoleName;
      readonly term: number;
      readonly reason: RoleChangeReason;
    }
  | { readonly kind: 'disk'; readonly node: NodeId; readonly what: string }
  | { readonly kind: 'durable'; readonly node: NodeId; readonly upTo: number; readonly term: number }
  | { readonly kind: 'committed'; readonly node: NodeId; readonly index: number; readonly term: number }
  | { readonly kind: 'applied'; readonly node: NodeId; readonly ordinal: number; readonly what: string }
  | { readonly kind: 'asks'; readonly who: string; readonly line: string }
  | { readonly kind: 'is-told'; readonly who: string; readonly line: string }
  | { readonly kind: 'fault'; readonly what: string }
  /** A core was created from the log on disk, or took a step. For traces only. */
  | {
      readonly kind: 'core-made';
      readonly node: NodeId;
      readonly start: CoreStart;
    }
  | { readonly kind: 'core-step'; readonly node: NodeId; readonly step: CoreStep }
  /** A node's log kept `keep` entries, followed by new ones with these terms. For diagrams only. */
  | {
      readonly kind: 'log';
      readonly node: NodeId;
      readonly keep: number;
      readonly terms: readonly number[];
      readonly commit: number;
    };

export interface RecordedEvent {
  readonly atUs: number;
  readonly happening: RunEvent;
}

export type Listener = (recorded: RecordedEvent) => void;

const KEPT_EVENTS = 400;

/** Records the events of a run. Keeps the most recent ones, and on request a digest of all. */
export class EventLog {
  digest = 0;
  count = 0;
  readonly #last: RecordedEvent[] = [];
  #oldest = 0;
  readonly #listener: Listener | null;
  readonly #hasDigest: boolean;

  constructor(listener: Listener | null, { hasDigest = false } = {}) {
    this.#listener = listener;
    this.#hasDigest = hasDigest;
  }

  record(atUs: number, happening: RunEvent): void {
    const recorded = { atUs, happening };
    this.count += 1;
    if (this.#hasDigest) this.digest = digestOf(recorded, this.digest);
    if (this.#last.length < KEPT_EVENTS) this.#last.push(recorded);
    else {
      this.#last[this.#oldest] = recorded;
      this.#oldest = (this.#oldest + 1) % KEPT_EVENTS;
    }
    this.#listener?.(recorded);
  }

  get hasListener(): boolean {
    return this.#listener !== null;
  }

  /** Passes an event to the listener only. It is neither kept nor part of the digest. */
  notifyListener(atUs: number, happening: RunEvent): void {
    this.#listener?.({ atUs, happening });
  }

  /** The most recent events, oldest first. */
  get last(): readonly RecordedEvent[] {
    return [...this.#last.slice(this.#oldest), ...this.#last.slice(0, this.#oldest)];
  }
}

/** Adds an event to the digest: every field, and every byte of a frame. */
function digestOf({ atUs, happening }: RecordedEvent, before: number): number {
  let text = `${atUs}`;
  let digest = before;
  for (const value of Object.values(happening) as readonly unknown[]) {
    if (value instanceof Uint8Array) digest = crc32(value, digest);
    else text += `,${String(value)}`;
  }
  return crc32(text, digest);
}
