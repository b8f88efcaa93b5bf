import type { JSX, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { dayName } from '../i18n/dates.ts';
import { countRowsAbove } from './visible-rows.ts';

/**
 * The label of the day at the top edge of a scroller. `position: sticky` would not do, because a day spans
 * several lists, and those far from the viewport are not rendered.
 */
export function StickyDay({ scroller }: { readonly scroller: RefObject<HTMLElement | null> }): JSX.Element {
  const [day, setDay] = useState('');

  useEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;

    const update = (): void => {
      const rows = element.querySelectorAll<HTMLElement>('[data-time]');
      const { top } = element.getBoundingClientRect();
      const topRow = rows[countRowsAbove(rows, 'top', top) - 1];
      const time = topRow?.dataset['time'];

      // The row may be the day's own divider, whose label is still in view.
      const label = topRow?.matches('.day') ? topRow.firstElementChild : null;
      const isLabelInView = label !== null && label.getBoundingClientRect().top >= top;
      setDay(time === undefined || isLabelInView ? '' : dayName(time));
    };

    // New lines move the rows without a scroll event, because the position is measured from the bottom.
    const observer = new ResizeObserver(update);
    for (const observed of [element, ...element.children]) observer.observe(observed);
    element.addEventListener('scroll', update, { passive: true });

    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', update);
    };
  }, []);
  return (
    <>
      {day && (
        <p class="sticky-day" aria-hidden="true">
          {day}
        </p>
      )}
    </>
  );
}
