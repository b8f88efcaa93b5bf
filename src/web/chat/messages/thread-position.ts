/*
 * Decides where the thread panel is scrolled to, and marks what the user has seen there as read. On opening,
 * the panel goes to the reply that a link names, or else to the first unread line, or else stays at its end.
 * The position is measured from the bottom, as in `scroll-position.ts`.
 */

import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { mayPreview } from '../model/membership.ts';
import { NOTHING_VISIBLE, type VisibleRange } from '../model/reading.ts';
import { isMessage, unreadInThread } from '../model/thread-reading.ts';
import { isUserWatching, returns } from '../session/attention.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import type { ThreadPurpose } from './open-thread.ts';
import { AT_END_PX, distanceFromEnd, highlight, useUnreadScroll } from './scroll-position.ts';
import type { Thread, ThreadProps } from './thread-lines.ts';
import { useVisibleRows } from './visible-rows.ts';

interface PositionInputs extends ThreadProps {
  readonly purpose: ThreadPurpose;
  /** The room's read mark when the user opened the room. */
  readonly readAtOpening: number;
}

export interface ThreadPosition {
  /** The ID of the line below the divider "New"; 0 if there is none. It stays while the thread is open. */
  readonly firstUnread: number;
  /** The ID of the line to scroll to; null if there is none. */
  readonly targetId: number | null;
  readonly isAtEnd: boolean;
  /** Whether unread lines lie above those that the user has scrolled through. */
  readonly hasSkippedUnread: boolean;
  /** Call this when the row of `targetId` has been rendered. */
  readonly onFound: (row: Element) => void;
  readonly onScroll: () => void;
  /** Call this on any input with which the user may scroll. */
  readonly markScrolled: () => void;
  readonly scrollToUnread: () => void;
  readonly scrollToEnd: () => void;
  readonly readAll: () => void;
}

export function useThreadPosition(
  inputs: PositionInputs,
  thread: Thread,
  scroller: RefObject<HTMLElement | null>,
): ThreadPosition {
  const { purpose, state, session, readAtOpening } = inputs;
  const { lines } = thread;
  const lastId = lines.at(-1)?.id ?? 0;
  const [oldestUnread = 0] = useMemo(
    () => unreadInThread(state, { lines, readAtOpening }),
    [lines, readAtOpening, state.activity, state.conversations],
  );
  const firstUnread = useFirstUnread(inputs, thread, oldestUnread);

  const [isAtEnd, setIsAtEnd] = useState(true);
  const updateIsAtEnd = (): void => setIsAtEnd(distanceFromEnd(scroller) < AT_END_PX);
  const { hasScrolled, markScrolled, scrollToUnread } = useUnreadScroll(scroller, lastId, updateIsAtEnd);

  // Each opening has a new `purpose`, and scrolls once. A link's reply has no row if it was deleted.
  const [reachedFor, setReachedFor] = useState<ThreadPurpose | null>(null);
  const linkedId = lines.find((line) => line.id === purpose.replyId && isMessage(line))?.id;
  const isSeekingUnread = reachedFor === null && !hasScrolled.current && purpose.shouldFocusComposer !== true;
  const goalId = linkedId ?? ((isSeekingUnread && firstUnread) || null);
  const isPositioned = firstUnread !== null && (reachedFor === purpose || goalId === null);

  const onSeen = useThreadReading(inputs, thread);
  const visibleRows = useVisibleRows(scroller, isPositioned, onSeen);
  // The first check comes at once, so that the range begins here even if the user scrolls on quickly.
  useLayoutEffect(visibleRows.check, [isPositioned]);
  useEffect(() => {
    visibleRows.checkSoon();
    return returns.listen(visibleRows.checkSoon);
  }, [lines, state.activity?.lines]);

  // What was seen before a jump is marked first, so that it is not joined with what is seen after it.
  const onJump = (): void => {
    onSeen(NOTHING_VISIBLE);
    visibleRows.onJump();
  };

  const onFound = (row: Element): void => {
    onJump();
    if (linkedId !== undefined) highlight(row);
    if (goalId === firstUnread) scrollToUnread();
    updateIsAtEnd();
    setReachedFor(purpose);
  };

  const seenFrom = visibleRows.from ?? Infinity;
  return {
    firstUnread: firstUnread ?? 0,
    targetId: firstUnread === null || isPositioned ? null : goalId,
    isAtEnd,
    hasSkippedUnread: oldestUnread > 0 && oldestUnread < seenFrom && seenFrom < Infinity,
    onFound,
    onScroll() {
      updateIsAtEnd();
      visibleRows.checkSoon();
    },
    markScrolled,
    scrollToUnread() {
      onJump();
      scrollToUnread();
      visibleRows.check();
    },
    scrollToEnd() {
      markScrolled();
      onJump();
      scroller.current?.scrollTo({ top: 0, behavior: 'instant' });
    },
    readAll: () => session.activity.markThreadRead({ lines, readAtOpening }, { from: 0, last: lastId }),
  };
}

/** Returns `oldestUnread` as it was when the thread and Activity were loaded. Null until then. */
function useFirstUnread(
  { state, session }: PositionInputs,
  thread: Thread,
  oldestUnread: number,
): number | null {
  // A load of Activity that is under way matters only just after the page was opened.
  const [isActivityLoaded, setIsActivityLoaded] = useState(session.activity.hasLoaded);
  useAsyncEffect([state.isLoaded], async (isCurrent) => {
    if (!state.isLoaded) return;
    await session.activity.isLoaded;
    if (isCurrent()) setIsActivityLoaded(true);
  });

  const firstUnread = useRef<number | null>(null);
  if (thread.isLoaded && isActivityLoaded) firstUnread.current ??= oldestUnread;
  return firstUnread.current;
}

/**
 * Returns the function that takes the visible lines. They are marked as read when the user reaches the last
 * one, or leaves, so that scrolling through a long thread takes one command. They stay unread in the room,
 * which has its own read mark.
 */
function useThreadReading(
  { conversation, state, session, readAtOpening }: PositionInputs,
  { lines }: Thread,
): (visible: VisibleRange) => void {
  /** Marks what the user has scrolled through; null if that is done. */
  const held = useRef<{ readonly from: number; readonly last: number; readonly mark: () => void } | null>(
    null,
  );
  const flush = (): void => {
    const before = held.current;
    held.current = null;
    before?.mark();
  };

  useEffect(() => {
    const events = ['blur', 'pagehide', 'visibilitychange'];
    for (const type of events) addEventListener(type, flush);
    return () => {
      for (const type of events) removeEventListener(type, flush);
      flush();
    };
  }, []);

  return ({ from, last: lastVisible }) => {
    if (!isUserWatching() || from > lastVisible || mayPreview(state, conversation.name)) return flush();

    // New lines can push rows out, which begins a new range. Scrolling back up shortens none.
    if (from > (held.current?.from ?? from)) flush();
    const last = Math.max(lastVisible, held.current?.last ?? 0);
    held.current = {
      from,
      last,
      mark: () => session.activity.markThreadRead({ lines, readAtOpening }, { from, last }),
    };

    const isLastSeen = !lines.some((line) => line.id > last && isMessage(line));
    if (isLastSeen) flush();
  };
}
