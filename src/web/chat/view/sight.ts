import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { NOTHING_SEEN, type Seen } from '../model/reading.ts';

/** The screen is checked this long after a change. Lines that were pushed off the screen by then stay unread. */
const CHECK_AFTER_MS = 300;

interface VisibleRows {
  /** `Seen.from` at the last check; null: there was none. */
  readonly from: number | null;
  readonly check: () => void;
  readonly checkSoon: () => void;
  /** The page is about to scroll by itself. The reader does not see the lines in between. */
  readonly jumped: () => void;
}

/** Reports which messages of a scroller are on the screen. It reports none while a dialog or a thread covers them. */
export function useVisibleRows(
  scroller: { readonly current: HTMLElement | null },
  isOn: boolean,
  onSeen: (seen: Seen) => void,
): VisibleRows {
  const [from, setFrom] = useState<number | null>(null);
  const { current: own } = useRef({
    before: NOTHING_SEEN,
    scrollTop: 0,
    timer: undefined as ReturnType<typeof setTimeout> | undefined,
    check: (): void => undefined,
  });
  const checkSoon = (): void => {
    own.timer ??= setTimeout(() => {
      own.timer = undefined;
      own.check();
    }, CHECK_AFTER_MS);
  };
  own.check = (): void => {
    if (!isOn || scroller.current === null) return;
    if (isCovered(scroller.current)) {
      own.before = NOTHING_SEEN;
      checkSoon();
      return onSeen(NOTHING_SEEN);
    }
    const { first, last } = rowsOnScreen(scroller.current);
    // New lines move the rows, too, but not the scroll position, which counts from the end.
    const { scrollTop } = scroller.current;
    const continues = scrollTop !== own.scrollTop || first === own.before.first;
    own.before = { first, last, from: Math.min(first, continues ? own.before.from : first), isAtEnd: false };
    own.scrollTop = scrollTop;
    setFrom(own.before.from);
    onSeen(own.before);
  };
  useLayoutEffect(
    () => () => {
      // The reader may leave right after a message has arrived.
      own.check();
      clearTimeout(own.timer);
    },
    [],
  );
  return {
    from,
    check: () => own.check(),
    checkSoon,
    jumped: () => {
      own.before = NOTHING_SEEN;
    },
  };
}

const isCovered = (scroller: HTMLElement): boolean =>
  scroller.clientHeight === 0 ||
  getComputedStyle(scroller).visibility === 'hidden' ||
  document.querySelector('dialog[open]') !== null;

/** The first and the last message whose end is on the screen. Rows are in order, so a binary search measures few of them. */
function rowsOnScreen(scroller: HTMLElement): Pick<Seen, 'first' | 'last'> {
  const rows = scroller.querySelectorAll<HTMLElement>('.message[data-id]');
  const { top, bottom } = scroller.getBoundingClientRect();
  const endingAbove = (y: number): number => {
    let [low, high] = [0, rows.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((rows[middle]?.getBoundingClientRect().bottom ?? Infinity) <= y) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return {
    first: Number(rows[endingAbove(top)]?.dataset['id'] ?? Infinity),
    last: Number(rows[endingAbove(bottom + 1) - 1]?.dataset['id'] ?? 0),
  };
}
