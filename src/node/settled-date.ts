/*
 * Decides whether the date can be trusted with an act that cannot be undone, such as publishing a scheduled
 * post. All clocks can be wrong together, as when machines boot before they are synchronized. That looks like
 * the end of a long outage, and only time shows the difference. So a date is "settled" if it is near the last
 * settled one, or has lasted five minutes.
 *
 * Each node decides by itself, also as a follower, so a new leader continues the wait.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { durationText } from '../base/duration-text.ts';
import { MINUTE_MS } from '../base/units.ts';
import { unlessFailed } from '../base/unless-failed.ts';
import { SETTLING_MS } from '../chat/lasting-offset.ts';
import { NOTES_FOLDER } from '../disk/disk.ts';
import { replaceFile } from '../disk/durable-files.ts';

/** A quiet chat writes an entry every ten minutes, so this leaves five for a restart of all its nodes. */
const MAX_JUMP_MS = 15 * MINUTE_MS;
/** A clock that shows a time before this date is certainly wrong. */
const MIN_PLAUSIBLE_MS = Date.UTC(2026, 0, 1);
/** The note is rewritten once it is off by more than this. */
const NOTE_TOLERANCE_MS = MINUTE_MS;

/**
 * Stores the last settled date across restarts, as its offset from cluster time. That offset stays valid
 * while this node is down and others run, and it changes too rarely to burden the disk.
 */
export interface DateNote {
  read(): number | null;
  write(offsetMs: number): void;
}

export interface SettledDateParts {
  readonly monotonicMs: () => number;
  /** The median of the members' clocks. */
  readonly dateMs: () => number;
  /** The cluster time of the last applied command, and the date that the chat gave it, if it knows any. */
  readonly chatTime: () => { readonly clusterMs: number; readonly dateMs: number | null };
  readonly note: DateNote;
}

const areNear = (aMs: number, bMs: number): boolean => Math.abs(aMs - bMs) <= MAX_JUMP_MS;

/** Dates are kept as offsets from the monotonic clock, so they advance by themselves. */
export class SettledDate {
  readonly #parts: SettledDateParts;
  /** The newest known cluster time, and when it became known. Null before `begin`. */
  #cluster: { readonly timeMs: number; readonly seenAtMs: number } | null = null;
  /** The last settled date. Null in a new cluster, which accepts its first plausible date. */
  #settledOffsetMs: number | null = null;
  /** A date that is waiting to settle. */
  #candidate: { readonly offsetMs: number; settlesAtMs: number } | null = null;
  #notedOffsetMs: number | null = null;
  #polledAtMs = 0;

  constructor(parts: SettledDateParts) {
    this.#parts = parts;
  }

  /** Call this when the node has caught up with its cluster. No date is settled before. */
  begin(): void {
    if (this.#cluster !== null) return;
    const { monotonicMs, chatTime, note } = this.#parts;
    const { clusterMs, dateMs } = chatTime();
    this.#cluster = { timeMs: clusterMs, seenAtMs: monotonicMs() };

    // A snapshot can hold an unsettled date, so the chat's date serves only a node without a note: one that
    // is new, restored or just upgraded.
    this.#notedOffsetMs = note.read();
    const lastMs = this.#notedOffsetMs === null ? dateMs : clusterMs + this.#notedOffsetMs;
    if (lastMs !== null) this.#settledOffsetMs = lastMs - monotonicMs();
    this.poll({ hasLeader: true });
  }

  /** The date, or null while it is not settled. */
  nowMs(): number | null {
    const dateMs = this.#parts.dateMs();
    if (this.#cluster === null || dateMs < MIN_PLAUSIBLE_MS) {
      this.#candidate = null;
      return null;
    }

    const nowMs = this.#parts.monotonicMs();
    const offsetMs = dateMs - nowMs;
    if (!areNear(offsetMs, this.#settledOffsetMs ?? offsetMs)) {
      // A further jump starts the wait again.
      if (this.#candidate === null || !areNear(offsetMs, this.#candidate.offsetMs))
        this.#candidate = { offsetMs, settlesAtMs: nowMs + SETTLING_MS };
      if (nowMs < this.#candidate.settlesAtMs) return null;
    }

    this.#candidate = null;
    this.#settledOffsetMs = offsetMs;
    return dateMs;
  }

  /**
   * The date for a time that is stored, and acted on later. After a jump, either date may be right. The later
   * one can only delay that act.
   */
  latestMs(): number {
    return this.nowMs() ?? Math.floor(Math.max(this.#parts.dateMs(), this.#lastMs));
  }

  /** The last settled date, plus the time since. It is -Infinity if there was none. */
  get #lastMs(): number {
    return this.#parts.monotonicMs() + (this.#settledOffsetMs ?? -Infinity);
  }

  /** Compares a date with the last settled one. An implausible one is `behind`. */
  compare(dateMs: number): 'behind' | 'near' | 'ahead' {
    if (areNear(dateMs, this.#lastMs)) return 'near';
    return dateMs < Math.max(MIN_PLAUSIBLE_MS, this.#lastMs) ? 'behind' : 'ahead';
  }

  /** Why timers wait; empty if they do not. */
  get warnings(): readonly string[] {
    if (this.#cluster === null || this.nowMs() !== null) return [];

    const date = new Date(this.#parts.dateMs()).toISOString().slice(0, 16).replace('T', ' ');
    if (this.#candidate === null || this.#settledOffsetMs === null)
      return [`reminders and scheduled posts wait, because the date is ${date} UTC. Correct the clocks`];

    const jumpMs = this.#candidate.offsetMs - this.#settledOffsetMs;
    const jump = `${jumpMs > 0 ? 'forward' : 'back'} by ${durationText(Math.abs(jumpMs))}`;
    const wait = durationText(this.#candidate.settlesAtMs - this.#parts.monotonicMs());
    return [
      `reminders and scheduled posts wait another ${wait}, because the date has jumped ${jump}, to ${date} UTC. That is normal after an outage. If the date is wrong, correct the clocks now`,
    ];
  }

  /** Call this about once a second. It notices jumps, and keeps the note current. */
  poll({ hasLeader }: { readonly hasLeader: boolean }): void {
    if (this.#cluster === null) return;
    const { monotonicMs, chatTime, note } = this.#parts;

    // Without a majority, the median comes from old readings of clocks that may be correct by now.
    const pausedMs = hasLeader ? 0 : monotonicMs() - this.#polledAtMs;
    if (this.#candidate !== null) this.#candidate.settlesAtMs += pausedMs;
    this.#polledAtMs = monotonicMs();
    this.nowMs();

    const { clusterMs } = chatTime();
    if (clusterMs !== this.#cluster.timeMs) this.#cluster = { timeMs: clusterMs, seenAtMs: monotonicMs() };
    if (this.#settledOffsetMs === null) return;

    const offsetMs = Math.round(this.#cluster.seenAtMs + this.#settledOffsetMs - this.#cluster.timeMs);
    if (Math.abs(offsetMs - (this.#notedOffsetMs ?? Infinity)) <= NOTE_TOLERANCE_MS) return;
    this.#notedOffsetMs = offsetMs;
    note.write(offsetMs);
  }
}

const NoteFile = z.object({ offsetMs: z.int() });

/** The note in a node's data folder. */
export function dateNoteIn(dataFolder: string): DateNote {
  const path = join(dataFolder, NOTES_FOLDER, 'settled-date.json');
  return {
    read() {
      return unlessFailed(() => NoteFile.parse(JSON.parse(readFileSync(path, 'utf8'))).offsetMs);
    },
    write(offsetMs) {
      try {
        replaceFile(path, `${JSON.stringify({ offsetMs })}\n`);
      } catch {
        // A failing disk has its own warning. The next start uses the old note, or the chat's date.
      }
    },
  };
}
