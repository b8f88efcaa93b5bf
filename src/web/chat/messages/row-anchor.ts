/* Keeps the first message on the screen in its place, where the browser's scroll anchoring does not. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Page } from '../model/history.ts';
import type { Scroller } from './list-position.ts';
import { isOnScreen, rowsIn } from './row-events.ts';
import { countRowsAbove } from './visible-rows.ts';

/** The first message on the screen, and where it is. */
interface Anchor {
  readonly scroller: HTMLElement;
  readonly row: Element;
  readonly top: number;
}

/** Null at the end of the list, where the view stays by itself. */
export function anchorIn(scroller: HTMLElement | null): Anchor | null {
  if (scroller === null || scroller.scrollTop >= 0) return null;

  const rows = rowsIn(scroller);
  const row = rows[countRowsAbove(rows, 'bottom', scroller.getBoundingClientRect().top)];
  return row !== undefined && isOnScreen(row)
    ? { scroller, row, top: row.getBoundingClientRect().top }
    : null;
}

/** Scrolls the anchor back to its place, unless the browser has done so. */
export function restore({ scroller, row, top }: Anchor): void {
  const shiftPx = row.isConnected ? row.getBoundingClientRect().top - top : 0;
  if (Math.abs(shiftPx) > 1) scroller.scrollTop += shiftPx;
}

/** Keeps the view still when a change of width rewraps the lines, as when a thread opens beside them. */
export function useAnchorAcrossWidths(scroller: Scroller, isEnabled: boolean): void {
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null || !isEnabled) return undefined;

    let { clientWidth, scrollTop } = element;
    let anchor = anchorIn(element);
    const update = (): void => {
      // A hidden list has no width.
      if (element.clientWidth === 0) return;

      // A jump in the same frame must not be undone.
      const hasScrolled = element.scrollTop !== scrollTop;
      if (element.clientWidth !== clientWidth && !hasScrolled && anchor !== null) restore(anchor);

      ({ clientWidth, scrollTop } = element);
      anchor = anchorIn(element);
    };

    const observer = new ResizeObserver(update);
    observer.observe(element);
    element.addEventListener('scroll', update);
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', update);
    };
  }, [isEnabled]);
}

/**
 * Keeps the view still when lines are appended to an excerpt (a range of older history). They would shift it,
 * because the scroll position is measured from the bottom. Browsers correct such shifts, but not at the very
 * bottom. So in an excerpt, their correction (`overflowAnchor`) is turned off, and this one replaces it.
 */
export function useAnchorInExcerpt(scroller: Scroller, isExcerpt: boolean, pages: readonly Page[]): void {
  /** The page that was last at the previous change, and how many pixels of the list were below it. */
  const anchor = useRef<{ readonly page: Element; readonly below: number } | null>(null);
  const heightBelow = (page: Element): number =>
    (page.parentElement?.getBoundingClientRect().bottom ?? 0) - page.getBoundingClientRect().bottom;

  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return;

    // Scrolls up by as much as the list has grown below the anchor.
    const before = anchor.current;
    if (before?.page.isConnected === true) element.scrollTop -= heightBelow(before.page) - before.below;

    const last = isExcerpt ? [...element.querySelectorAll('.lines')].at(-1) : undefined;
    anchor.current = last === undefined ? null : { page: last, below: heightBelow(last) };
    element.style.overflowAnchor = isExcerpt ? 'none' : '';
  }, [isExcerpt, pages]);
}
