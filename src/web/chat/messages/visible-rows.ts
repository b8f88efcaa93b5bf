/*
 * Finds out which messages the user has seen, so that they can be marked as read. A `VisibleRange` holds
 * message IDs: `first` and `last` are on the screen now, and `from` is the oldest that the user has scrolled
 * through without a jump.
 */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { NOTHING_VISIBLE, type VisibleRange } from '../model/reading.ts';

/**
 * The delay between a change and the visibility check. Lines that were pushed off the screen by then stay
 * unread.
 */
const CHECK_AFTER_MS = 300;

export interface VisibleRows {
  /**
   * ID of the first message of the range that the user has scrolled through without a jump
   * (`VisibleRange.from`); null before the first check.
   */
  readonly from: number | null;
  /** Measures and reports the visible messages now. */
  readonly check: () => void;
  readonly checkSoon: () => void;
  /** Call this before scrolling programmatically, so that the skipped lines do not count as seen. */
  readonly onJump: () => void;
}

/**
 * Reports which messages of a scroller are on the screen. It reports none while a dialog or a thread covers
 * them.
 */
export function useVisibleRows(
  scroller: { readonly current: HTMLElement | null },
  isEnabled: boolean,
  onSeen: (seen: VisibleRange) => void,
): VisibleRows {
  const [from, setFrom] = useState<number | null>(null);
  // One object for all renders. Its `check` is replaced at each render, so that a timer calls the newest.
  const { current: tracker } = useRef({
    /** The range that the last check found. */
    range: NOTHING_VISIBLE,
    scrollTop: 0,
    timer: undefined as ReturnType<typeof setTimeout> | undefined,
    check: (): void => undefined,
  });

  const checkSoon = (): void => {
    tracker.timer ??= setTimeout(() => {
      tracker.timer = undefined;
      tracker.check();
    }, CHECK_AFTER_MS);
  };

  tracker.check = (): void => {
    if (!isEnabled || scroller.current === null) return;

    // Keeps checking, to notice when the messages are uncovered.
    if (isCovered(scroller.current)) {
      tracker.range = NOTHING_VISIBLE;
      checkSoon();
      return onSeen(NOTHING_VISIBLE);
    }

    const { first, last } = rowsOnScreen(scroller.current);

    // The seen range continues if the user scrolled, or if the top row is the same. It restarts if new lines
    // pushed the rows up, which does not change the scroll position (measured from the bottom).
    const { scrollTop } = scroller.current;
    const continues = scrollTop !== tracker.scrollTop || first === tracker.range.first;
    tracker.range = {
      first,
      last,
      // After a jump, the old `from` is infinite, so the range restarts in either case.
      from: continues ? Math.min(first, tracker.range.from) : first,
      isAtEnd: false,
    };
    tracker.scrollTop = scrollTop;

    setFrom(tracker.range.from);
    onSeen(tracker.range);
  };

  useLayoutEffect(
    () => () => {
      // Checks once more on unmounting, because the user may leave right after a message has arrived.
      tracker.check();
      clearTimeout(tracker.timer);
    },
    [],
  );

  return {
    from,
    check: () => tracker.check(),
    checkSoon,
    onJump: () => {
      tracker.range = NOTHING_VISIBLE;
    },
  };
}

const isCovered = (scroller: HTMLElement): boolean =>
  scroller.clientHeight === 0 ||
  getComputedStyle(scroller).visibility === 'hidden' ||
  document.querySelector('dialog[open]') !== null;

/** Counts the rows whose edge is at or above `y`. They are in order, so a binary search measures few. */
export function countRowsAbove(rows: ArrayLike<Element>, edge: 'top' | 'bottom', y: number): number {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((rows[middle]?.getBoundingClientRect()[edge] ?? Infinity) <= y) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the IDs of the first and last message whose bottom edge is on the screen. Without rows, the range
 * is empty (`Infinity` to 0).
 */
function rowsOnScreen(scroller: HTMLElement): Pick<VisibleRange, 'first' | 'last'> {
  const rows = scroller.querySelectorAll<HTMLElement>('.message[data-id]');
  const { top, bottom } = scroller.getBoundingClientRect();
  const tolerancePx = 1;
  const firstRow = rows[countRowsAbove(rows, 'bottom', top)];
  const lastRow = rows[countRowsAbove(rows, 'bottom', bottom + tolerancePx) - 1];
  return { first: Number(firstRow?.dataset['id'] ?? Infinity), last: Number(lastRow?.dataset['id'] ?? 0) };
}
