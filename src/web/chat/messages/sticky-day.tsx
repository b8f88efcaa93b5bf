/* The label that names the day at the top edge of a list of messages, while the user scrolls. */

import type { JSX, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { dayName } from '../i18n/dates.ts';
import { countRowsAbove } from './visible-rows.ts';

/** The user's scrolling has ended after this long without input or movement. */
const REST_MS = 1_000;
/** The label covers this much of the list's top. */
const LABEL_AREA_PX = 36;
const SCROLL_KEYS = new Set(['ArrowUp', 'ArrowDown', 'PageUp', 'PageDown', 'Home', 'End', ' ']);

/**
 * `position: sticky` would not do, because a day spans several lists, and those far from the viewport are not
 * rendered.
 */
export function StickyDay({ scroller }: { readonly scroller: RefObject<HTMLElement | null> }): JSX.Element {
  const [day, setDay] = useState('');

  useEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;
    return watchUserScrolling(
      element,
      () => setDay(dayAtTop(element)),
      () => setDay(''),
    );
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

/** Returns the day of the top row; empty if there is none, or if a divider there names a day itself. */
function dayAtTop(scroller: HTMLElement): string {
  const { top } = scroller.getBoundingClientRect();
  const isUnderLabel = (element: Element): boolean => {
    const box = element.getBoundingClientRect();
    return box.bottom > top && box.top < top + LABEL_AREA_PX;
  };
  if ([...scroller.querySelectorAll('.day[data-time] > span')].some(isUnderLabel)) return '';

  const rows = scroller.querySelectorAll<HTMLElement>('[data-time]');
  const time = rows[countRowsAbove(rows, 'top', top) - 1]?.dataset['time'];
  return time === undefined ? '' : dayName(time);
}

/** Reports the scrolling that the user causes, and its end. Returns a function that stops watching. */
function watchUserScrolling(scroller: HTMLElement, onMove: () => void, onRest: () => void): () => void {
  /** Runs from the user's input until the list rests. */
  let timer: ReturnType<typeof setTimeout> | undefined;
  let height = 0;

  const restartTimer = (): void => {
    height = scroller.scrollHeight;
    clearTimeout(timer);
    timer = setTimeout(() => {
      timer = undefined;
      onRest();
    }, REST_MS);
  };

  const onScroll = (): void => {
    // Dragging the scroll bar fires no input events, but makes the element active.
    const isByUser = timer !== undefined || scroller.matches(':active');
    if (!isByUser) return;
    onMove();

    // A list goes on moving after a swipe. But the browser also scrolls to keep the view still when a message
    // arrives. In a busy room, that would keep the label up forever.
    if (timer === undefined || scroller.scrollHeight === height) restartTimer();
    height = scroller.scrollHeight;
  };

  const listening = new AbortController();
  const options = { passive: true, signal: listening.signal };
  scroller.addEventListener('wheel', restartTimer, options);
  scroller.addEventListener('touchmove', restartTimer, options);
  scroller.addEventListener('keydown', ({ key }) => SCROLL_KEYS.has(key) && restartTimer(), options);
  scroller.addEventListener('scroll', onScroll, options);

  return () => {
    listening.abort();
    clearTimeout(timer);
  };
}
