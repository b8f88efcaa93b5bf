/*
 * Scrolls the messages of a conversation or a thread, and reports which of them the user has seen. This hook
 * sends each event to the state machine in `position-states.ts`, and performs the effects that it returns.
 *
 * `scrollTop` is measured from the bottom: 0 at the end, and negative above it. At 0, new lines stay in view.
 */

import { useRef, useState } from 'preact/hooks';
import { NOTHING_VISIBLE, type VisibleRange } from '../model/reading.ts';
import { countsAsSeen, phaseOf, START, step } from './position-states.ts';
import type { Effect, List, Phase, PositionEvent } from './position-states.ts';
import { startArrowKeysAt } from './row-events.ts';
import { useVisibleRows, type VisibleRows } from './visible-rows.ts';

/** Within this distance of the bottom, the view counts as scrolled to the end. */
export const AT_END_PX = 80;
/** When the scroll to the divider "New" is repeated, because Safari may shift the view while it renders. */
const RESCROLL_DELAYS_MS = [0, 50, 200, 500];
const HIGHLIGHT_MS = 2_500;

export type Scroller = { readonly current: HTMLElement | null };

export interface ListPosition extends VisibleRows {
  readonly phase: Phase;
  /** ID of the line to scroll to; null if there is none. Call `onFound` once its row is rendered. */
  readonly targetId: number | null;
  /** ID of the linked line that was last scrolled to; null if there was none. */
  readonly reachedId: number | null;
  readonly isAtEnd: boolean;
  /** Whether `onSeen` is told what is on the screen. It is not while the list waits to jump elsewhere. */
  readonly countsAsSeen: boolean;
  readonly hasScrolled: () => boolean;
  readonly send: (event: PositionEvent) => void;
  readonly onFound: (row: Element) => void;
  readonly onScroll: () => void;
  /** Call this on any input with which the user may scroll. */
  readonly markScrolled: () => void;
}

export function useListPosition(
  scroller: Scroller,
  list: List,
  onSeen: (seen: VisibleRange, hasScrolled: boolean) => void,
): ListPosition {
  // One object for all renders, so that a timer sees the newest values.
  const { current: latest } = useRef({ position: START, list });
  latest.list = list;
  // This state only triggers a render. The position itself is read from `latest`.
  const [, rerender] = useState(START);
  const [isAtEnd, setIsAtEnd] = useState(list.linkId === null);

  const hasScrolled = (): boolean => latest.position.mover.kind === 'user';
  const report = (seen: VisibleRange): void => onSeen(seen, hasScrolled());
  const isSeen = countsAsSeen(latest.position, list);
  const visibleRows = useVisibleRows(scroller, isSeen, report);

  const measure = (): void => setIsAtEnd(distanceFromEnd(scroller) < AT_END_PX);
  const divider = (): Element | null | undefined => scroller.current?.querySelector('.day.unread');

  const send = (event: PositionEvent, row?: Element): void => {
    const [next, ...effects] = step(latest.position, event, latest.list, performance.now(), topOf(divider()));
    latest.position = next;
    for (const effect of effects) perform[effect](row);
  };

  const perform: Record<Effect, (row?: Element) => void> = {
    skip() {
      // A jump follows, and the messages that it skips must not count as seen. A thread collects the seen
      // ones before it marks them as read, and an empty report makes it mark them now.
      if (list.isThread) report(NOTHING_VISIBLE);
      visibleRows.onJump();
    },
    highlight(row) {
      if (row === undefined) return;
      row.scrollIntoView({ block: 'center', behavior: 'instant' });
      row.animate({ backgroundColor: ['var(--mark)', 'var(--mark)', 'transparent'] }, HIGHLIGHT_MS);
      // Forced colors show no backgrounds.
      if (matchMedia('(forced-colors: active)').matches)
        row.animate({ outline: ['2px dashed', '2px dashed'] }, HIGHLIGHT_MS);
      startArrowKeysAt(row);
    },
    divider() {
      if (topOf(divider()) < topOf(scroller.current))
        divider()?.scrollIntoView({ block: 'start', behavior: 'instant' });
    },
    hold() {
      perform.divider();
      send('scroll'); // Records where the divider is now.
      for (const afterMs of RESCROLL_DELAYS_MS) setTimeout(() => send('timer'), afterMs);
    },
    end: () => scroller.current?.scrollTo({ top: 0, behavior: 'instant' }),
    render() {
      measure();
      rerender(latest.position);
    },
  };

  const phase = phaseOf(latest.position, list);
  const linkId = phase === 'seeking-link' ? list.linkId : null;
  return {
    ...visibleRows,
    phase,
    targetId: phase === 'seeking-unread' ? list.firstUnread : linkId,
    reachedId: latest.position.foundIn?.linkId ?? null,
    isAtEnd,
    countsAsSeen: isSeen,
    hasScrolled,
    send,
    onFound: (row) => send('found', row),
    onScroll() {
      measure();
      send('scroll');
      visibleRows.checkSoon();
    },
    markScrolled: () => send('input'),
  };
}

export const distanceFromEnd = (scroller: Scroller): number => Math.abs(scroller.current?.scrollTop ?? 0);
const topOf = (element?: Element | null): number => element?.getBoundingClientRect().top ?? NaN;
