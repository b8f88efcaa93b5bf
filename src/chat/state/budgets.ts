import { MIB } from '../../base/units.ts';
import { workDone } from '../../base/work.ts';

/**
 * The sizes by which queries pace and page their work. No command's result depends on them. Only tests change
 * them, so that a small chat reaches every limit.
 */
export const budgets = {
  /** The units of counted work (`base/work.ts`) between two yields. They take a few milliseconds at worst. */
  turn: 4_096,
  /** The most lines that are loaded from the disk together. */
  batchLines: 256,
  /** An Activity page or a thread stops after this many lines, and returns a cursor. */
  scannedLines: 100_000,
  /** A search stops after this many bytes of prepared slabs, and returns a cursor. */
  searchedBytes: 256 * MIB,
  /** It stops after this many if the connection's next request waits. */
  hurriedBytes: 8 * MIB,
  /** A search may read this many lines one by one, instead of scanning slabs. */
  directLines: 1_000,
  /** Searches use no filters while all messages together have at most this many bytes. */
  unfilteredBytes: 16 * MIB,
  /** The most lines in one page of search results or of Activity, and in one page of a thread. */
  foundLines: 50,
  threadLines: 100,
  /** A list of reactions or of thread summaries stops after this many lines, and returns a cursor. */
  reactionLines: 1_000,
  /** Unread texts and mentions are counted up to this number. */
  unreadTexts: 100,
  /** A batch of the Activity index ends after this many rows, or with this many candidates. */
  indexRows: 8_192,
  indexCandidates: 50,
  /** An Activity page that ends early continues down to an ID that is a multiple of this. */
  cursorStep: 1_024,
  /**
   * The most candidate mentions checked in one room. Only false candidates, such as names in code, can
   * exhaust it.
   */
  mentionCandidates: 2_000,
};

/** The cursor of a scan that has reached its end, so that there is no further page. */
export const SCAN_COMPLETE = 0;

/** Tells a generator when to yield to the event loop: `while (turn.isOver()) yield;` */
export class Turn {
  /** Null between a turn's end and the next call, because others work meanwhile. */
  #endsAt: number | null = workDone() + budgets.turn;

  /**
   * Whether the turn's budget is used up. The caller must then yield, and the next call begins a new turn.
   */
  isOver(): boolean {
    this.#endsAt ??= workDone() + budgets.turn;
    if (workDone() < this.#endsAt) return false;
    this.#endsAt = null;
    return true;
  }
}
