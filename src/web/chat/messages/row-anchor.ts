/* Keeps the first message on the screen in its place, where the browser's scroll anchoring does not. */

import { useLayoutEffect } from 'preact/hooks';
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
export function useAnchorAcrossWidths(
  scroller: { readonly current: HTMLElement | null },
  isEnabled: boolean,
): void {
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
