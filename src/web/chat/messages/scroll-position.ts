/*
 * Decides where the list of a conversation's messages is scrolled to, and reports what the user has seen.
 *
 * On opening, the view goes to the line that the route names, or else to the first unread message, or else
 * stays at the end. The list asks the page that holds `targetId` to render it, and that page calls `onFound`.
 *
 * The position is measured from the bottom, so `scrollTop` is 0 at the end and negative above it. An excerpt
 * is a range of older history, which is shown instead of the newest lines after a jump.
 */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { SENT_EVENT } from '../composer/composer.tsx';
import type { Route, Conversation } from '../model/conversation.ts';
import { lastId, type Page } from '../model/history.ts';
import type { Outgoing } from '../model/outgoing.ts';
import { NOTHING_VISIBLE, hasUnreadBefore, lastReadId, type VisibleRange } from '../model/reading.ts';
import { isIdle } from '../session/attention.ts';
import { hasSpacerBelow } from './drawn-rows.tsx';
import type { ReadPosition } from './read-position.ts';
import { useAnchorAcrossWidths } from './row-anchor.ts';
import { startArrowKeysAt } from './row-events.ts';
import { useVisibleRows, type VisibleRows } from './visible-rows.ts';

/** Within this distance of the bottom, the view counts as scrolled to the end. */
export const AT_END_PX = 80;
/** Longer distances are scrolled without animation. */
const MAX_SMOOTH_PX = 1_500;
/**
 * The delays after which the scroll to the first unread message is repeated. Safari may shift the view while
 * nearby pages are rendered.
 */
const RESCROLL_DELAYS_MS = [0, 50, 200, 500];
/**
 * Scroll events within this time after the scroll to the first unread message are not attributed to the user.
 */
const AUTO_SCROLL_MS = 1_000;
/** How long the line that was jumped to is highlighted. */
const HIGHLIGHT_MS = 2_500;
const UNREAD_DIVIDER = '.day.unread';

type Scroller = { readonly current: HTMLElement | null };

interface ScrollInputs {
  readonly conversation: Conversation;
  readonly me: string;
  readonly readPosition: ReadPosition;
  readonly route: Route;
  /** The user's messages that the cluster has not confirmed yet. */
  readonly waiting: readonly Outgoing[];
  /** Leaves the excerpt, if one is shown. */
  readonly onNewest: () => void;
  readonly onSeen: (seen: VisibleRange) => void;
}

interface ScrollPosition {
  readonly isAtNewest: boolean;
  /** Whether to offer a jump to the first unread message. */
  readonly hasSkippedUnread: boolean;
  /** ID of the line to scroll to; null if there is none. */
  readonly targetId: number | null;
  /** ID of the linked line that was last scrolled to; null if there was none. */
  readonly reachedId: number | null;
  /** Call this when the row of `targetId` has been rendered. */
  readonly onFound: (row: Element, line: ConversationLine) => void;
  readonly onScroll: () => void;
  /** Whether a scroll event is the user's, and not the way to the first unread message. */
  readonly isMovedByUser: () => boolean;
  /** Call this on any input with which the user may scroll. */
  readonly markScrolled: () => void;
  readonly scrollToEnd: () => void;
}

export function useScrollPosition(scroller: Scroller, inputs: ScrollInputs): ScrollPosition {
  const { conversation, readPosition, route, waiting, onNewest } = inputs;
  const { firstUnread } = readPosition;
  const { pages } = conversation.excerpt ?? conversation;
  const isExcerpt = conversation.excerpt !== null;
  useScrollAnchor(scroller, isExcerpt, pages);
  useAnchorAcrossWidths(scroller, isExcerpt);

  const [isAtEnd, setIsAtEnd] = useState(route.line === null);
  const updateIsAtEnd = (): void => setIsAtEnd(distanceFromEnd(scroller) < AT_END_PX);
  const isAtNewest = isAtEnd && !isExcerpt;

  // The first target: the line that the route names. `reached` is set once the view is there.
  const [reached, setReached] = useState<{ readonly route: Route; readonly id: number } | null>(null);
  const pendingLinkId = reached?.route === route ? null : route.line;

  // The second target: the first unread message. `isPositioned` is set once the view is there, or once it is
  // known that it need not go there.
  const [isPositioned, setIsPositioned] = useState(false);
  const isSeekingUnread = readPosition.isKnown && !isPositioned && firstUnread > 0 && route.line === null;
  const { hasScrolled, markScrolled, onScrollEvent, scrollToUnread } = useUnreadScroll(
    scroller,
    conversation.last,
    updateIsAtEnd,
  );

  const visibleRows = useSeenLines(scroller, inputs, {
    isPositioned,
    isLinkPending: pendingLinkId !== null,
    isAtNewest,
    hasScrolled,
  });

  useLayoutEffect(() => {
    if (!readPosition.isKnown || isSeekingUnread) return;

    // Nothing is left to seek, so the view counts as positioned. This runs again for each new line. While the
    // user is away, it then keeps the first unread message from scrolling out at the top.
    // The divider of an earlier absence stands above messages that have been read since.
    if (isPositioned && isAway() && firstUnread > lastReadId(conversation, inputs.me))
      showUnread(scroller.current);
    updateIsAtEnd();
    setIsPositioned(true);
  }, [readPosition.isKnown, isSeekingUnread, firstUnread, pages]);
  useScrollToOwnMessage(scroller, waiting.length, () => {
    // Otherwise a repeated scroll to the first unread message could take the view back.
    markScrolled();
    visibleRows.onJump();
  });

  const onFound = (row: Element, line: ConversationLine): void => {
    if (isSeekingUnread) {
      scrollToUnread();
      setIsPositioned(true);
      return;
    }

    visibleRows.onJump();
    highlight(row);
    setReached({ route, id: line.id });
    updateIsAtEnd();
  };

  const onScroll = (): void => {
    updateIsAtEnd();
    onScrollEvent();
    visibleRows.checkSoon();
  };

  const scrollToEnd = (): void => {
    markScrolled();
    onNewest();

    // In Safari, pages rendered on the way would interrupt a long smooth scroll.
    const isFar = isExcerpt || distanceFromEnd(scroller) > MAX_SMOOTH_PX;
    if (isFar) visibleRows.onJump();

    // Rows that are drawn on the way would move the end.
    const isSmooth = !isFar && scroller.current !== null && !hasSpacerBelow(scroller.current);
    scroller.current?.scrollTo({ top: 0, behavior: isSmooth ? 'smooth' : 'instant' });
  };

  return {
    isAtNewest,
    hasSkippedUnread: hasSkippedUnread(inputs, visibleRows.from, isAtNewest),
    targetId: isSeekingUnread ? firstUnread : pendingLinkId,
    reachedId: reached?.id ?? null,
    onFound,
    onScroll,
    isMovedByUser: () => hasScrolled.current || firstUnread === 0,
    markScrolled,
    scrollToEnd,
  };
}

export const distanceFromEnd = (scroller: Scroller): number => Math.abs(scroller.current?.scrollTop ?? 0);

/**
 * Whether the user has passed unread messages without seeing them, or is at the end of a conversation that
 * they have marked as unread.
 * @param seenFrom ID of the oldest message that the user has scrolled through; null if not measured yet.
 */
function hasSkippedUnread(
  { conversation, me }: ScrollInputs,
  seenFrom: number | null,
  isAtNewest: boolean,
): boolean {
  if (conversation.unread === 0 || seenFrom === null) return false;

  const isMarkedAsUnread = conversation.unreadFrom > 0;
  return hasUnreadBefore(conversation, seenFrom, me) || (isMarkedAsUnread && isAtNewest);
}

interface UnreadScroll {
  /**
   * Whether the user has scrolled, or is about to. Only then are lines marked as read, so reopening shows the
   * same position.
   */
  readonly hasScrolled: { readonly current: boolean };
  readonly markScrolled: () => void;
  readonly onScrollEvent: () => void;
  readonly scrollToUnread: () => void;
}

/** Scrolls to the first unread message, and tells that movement from the user's own. */
export function useUnreadScroll(
  scroller: Scroller,
  lastLineId: number,
  updateIsAtEnd: () => void,
): UnreadScroll {
  const hasScrolled = useRef(false);
  const markScrolled = (): void => {
    hasScrolled.current = true;
  };

  /** When `scrollToUnread` ran; 0 if it has not. */
  const positionedAtMs = useRef(0);

  /** Where the unread divider was at the last scroll; NaN if there was none. */
  const dividerTop = useRef(NaN);
  const topOfDivider = (): number =>
    scroller.current?.querySelector(UNREAD_DIVIDER)?.getBoundingClientRect().top ?? NaN;
  const hasDividerMoved = (): boolean => {
    const before = dividerTop.current;
    dividerTop.current = topOfDivider();
    const isStill = Math.abs(dividerTop.current - before) < 1;
    return !isStill;
  };

  // When a late reply makes rows taller, the browser scrolls to keep the view still. That is not the user.
  const onScrollEvent = (): void => {
    if (hasScrolled.current || !hasDividerMoved()) return;
    if (positionedAtMs.current > 0 && performance.now() - positionedAtMs.current > AUTO_SCROLL_MS)
      markScrolled();
  };

  // A timer keeps the `lastLineId` of the render that started it, while this ref follows later renders.
  const newestId = useRef(0);
  newestId.current = lastLineId;

  const scrollToUnread = (): void => {
    showUnread(scroller.current);
    dividerTop.current = topOfDivider();
    updateIsAtEnd();

    // Stops repeating once the user scrolls or a line arrives, so that the view is not pulled back to the
    // unread divider.
    const isUnchanged = (): boolean => !hasScrolled.current && newestId.current === lastLineId;
    for (const afterMs of RESCROLL_DELAYS_MS)
      setTimeout(() => isUnchanged() && showUnread(scroller.current), afterMs);
    positionedAtMs.current = performance.now();
  };

  return { hasScrolled, markScrolled, onScrollEvent, scrollToUnread };
}

interface ScrollProgress extends Pick<UnreadScroll, 'hasScrolled'> {
  readonly isPositioned: boolean;
  readonly isLinkPending: boolean;
  readonly isAtNewest: boolean;
}

/** Reports the visible lines to `onSeen`, which marks them as read. */
function useSeenLines(
  scroller: Scroller,
  { conversation, onSeen }: ScrollInputs,
  { isPositioned, isLinkPending, isAtNewest, hasScrolled }: ScrollProgress,
): VisibleRows {
  const { pages, older } = conversation.excerpt ?? conversation;
  const report = (seen: VisibleRange): void => {
    // At the end, all lines count as seen.
    const isAtBottom = conversation.excerpt === null && distanceFromEnd(scroller) < AT_END_PX;
    if (isAtBottom && seen !== NOTHING_VISIBLE)
      return onSeen({ ...seen, last: lastId(pages) ?? 0, isAtEnd: true });

    // `from` is the oldest line that the user has scrolled through. Until the user scrolls, it is set to
    // infinity, so that no line counts as read.
    onSeen(hasScrolled.current ? seen : { ...seen, from: Infinity });
  };

  // Nothing counts as seen while the view still waits at the bottom for the linked line to load.
  const mayReport = isPositioned && (!isLinkPending || hasScrolled.current);
  const visibleRows = useVisibleRows(scroller, mayReport, report);
  useEffect(visibleRows.check, [mayReport, isLinkPending, isAtNewest, onSeen]);
  useEffect(visibleRows.checkSoon, [pages, older]);
  return visibleRows;
}

/**
 * Scrolls to the user's own new message, unless it was written in the thread panel. Another message may be
 * confirmed in the same render, which leaves the count as it is, so the composer's event counts too.
 */
function useScrollToOwnMessage(scroller: Scroller, waitingCount: number, onJump: () => void): void {
  const [sentCount, setSentCount] = useState(0);
  useLayoutEffect(() => {
    const conversation = scroller.current?.closest('.conversation');
    const onSent = (): void => setSentCount((count) => count + 1);
    conversation?.addEventListener(SENT_EVENT, onSent);
    return () => conversation?.removeEventListener(SENT_EVENT, onSent);
  }, []);

  const scrollToEnd = (): void => {
    onJump();
    scroller.current?.scrollTo({ top: 0, behavior: 'instant' });
  };
  useLayoutEffect(() => {
    if (sentCount > 0) scrollToEnd();
  }, [sentCount]);

  const countBefore = useRef(0);
  useLayoutEffect(() => {
    const isInThreadPanel = document.activeElement?.closest('.thread') instanceof Element;
    if (waitingCount > countBefore.current && !isInThreadPanel) scrollToEnd();
    countBefore.current = waitingCount;
  }, [waitingCount]);
}

/**
 * Keeps the view still when lines are appended to an excerpt, which would shift it because the scroll
 * position is measured from the bottom. Browsers correct such shifts themselves, but not at the very bottom.
 * So in an excerpt, their correction (`overflowAnchor`) is turned off, and this one replaces it.
 */
function useScrollAnchor(scroller: Scroller, isExcerpt: boolean, pages: readonly Page[]): void {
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

/** Scrolls to a row, highlights it briefly, and makes the arrow keys start there. */
export function highlight(row: Element): void {
  row.scrollIntoView({ block: 'center', behavior: 'instant' });
  row.animate({ backgroundColor: ['var(--mark)', 'var(--mark)', 'transparent'] }, HIGHLIGHT_MS);
  // Forced colors show no backgrounds.
  if (matchMedia('(forced-colors: active)').matches)
    row.animate({ outline: ['2px dashed', '2px dashed'] }, HIGHLIGHT_MS);
  startArrowKeysAt(row);
}

/** Scrolls back to the first unread message, if it is above the visible part. */
function showUnread(scroller: HTMLElement | null): void {
  const divider = scroller?.querySelector(UNREAD_DIVIDER);
  if (!scroller || !divider) return;
  const viewBox = scroller.getBoundingClientRect();
  const dividerBox = divider.getBoundingClientRect();
  if (dividerBox.top < viewBox.top) divider.scrollIntoView({ block: 'start', behavior: 'instant' });
}

/** Whether the user is away, and so does not see new messages. */
const isAway = (): boolean => document.visibilityState === 'hidden' || isIdle();
