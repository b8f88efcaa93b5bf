/*
 * The scroll position of a conversation, and what the user has seen. `position-states.ts` has the rules.
 * An excerpt is a range of older history, which is shown instead of the newest lines after a jump.
 */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { SENT_EVENT } from '../composer/composer.tsx';
import type { Route, Conversation } from '../model/conversation.ts';
import { lastId } from '../model/history.ts';
import type { Outgoing } from '../model/outgoing.ts';
import { NOTHING_VISIBLE, hasUnreadBefore, lastReadId, type VisibleRange } from '../model/reading.ts';
import { isIdle } from '../session/attention.ts';
import { hasSpacerBelow } from './drawn-rows.tsx';
import { AT_END_PX, distanceFromEnd, useListPosition } from './list-position.ts';
import type { ListPosition, Scroller } from './list-position.ts';
import type { List } from './position-states.ts';
import type { ReadPosition } from './read-position.ts';
import { useAnchorAcrossWidths, useAnchorInExcerpt } from './row-anchor.ts';

/** Longer distances are scrolled without animation. */
const MAX_SMOOTH_PX = 1_500;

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

interface ScrollPosition extends ListPosition {
  readonly isAtNewest: boolean;
  /** Whether to offer a jump to the first unread message. */
  readonly hasSkippedUnread: boolean;
  readonly scrollToEnd: () => void;
}

export function useScrollPosition(scroller: Scroller, inputs: ScrollInputs): ScrollPosition {
  const { conversation, me, readPosition, route, waiting, onNewest, onSeen } = inputs;
  const { firstUnread, isKnown } = readPosition;
  const { pages, older } = conversation.excerpt ?? conversation;
  const isExcerpt = conversation.excerpt !== null;
  useAnchorInExcerpt(scroller, isExcerpt, pages);
  useAnchorAcrossWidths(scroller, isExcerpt);

  const list: List = {
    isThread: false,
    isLoaded: isKnown,
    firstUnread,
    lastId: conversation.last,
    visit: route,
    linkId: route.line,
  };
  const position = useListPosition(scroller, list, (seen, hasScrolled) => {
    // At the end, all lines count as seen.
    const isAtBottom = !isExcerpt && distanceFromEnd(scroller) < AT_END_PX;
    if (isAtBottom && seen !== NOTHING_VISIBLE)
      return onSeen({ ...seen, last: lastId(pages) ?? 0, isAtEnd: true });

    // Elsewhere, none counts until the user scrolls, so that reopening shows the same position. The seen
    // range begins at the ID `from`, so Infinity empties it.
    onSeen(hasScrolled ? seen : { ...seen, from: Infinity });
  });
  const { phase, send } = position;
  const isAtNewest = position.isAtEnd && !isExcerpt;

  // Reports the visible messages to `onSeen` whenever they, or whether they count, may have changed.
  useEffect(position.check, [position.countsAsSeen, phase === 'seeking-link', isAtNewest, onSeen]);
  useEffect(position.checkSoon, [pages, older]);

  useLayoutEffect(() => {
    const isAway = document.visibilityState === 'hidden' || isIdle();
    // `firstUnread` places the divider "New", and stays after its message is read. Then nothing was missed.
    send(isAway && firstUnread > lastReadId(conversation, me) ? 'missed' : 'changed');
  }, [isKnown, phase === 'seeking-unread', firstUnread, pages]);
  useScrollToOwnMessage(scroller, waiting.length, () => send('to-end'));

  return {
    ...position,
    isAtNewest,
    hasSkippedUnread: hasSkippedUnread(inputs, position.from, isAtNewest),
    scrollToEnd() {
      onNewest();

      // In Safari, pages rendered on the way would interrupt a long smooth scroll.
      if (isExcerpt || distanceFromEnd(scroller) > MAX_SMOOTH_PX) return send('to-end');

      // A spacer stands in for rows that are not drawn yet. Drawing them on the way would move the end.
      const isSmooth = scroller.current !== null && !hasSpacerBelow(scroller.current);
      position.markScrolled();
      scroller.current?.scrollTo({ top: 0, behavior: isSmooth ? 'smooth' : 'instant' });
    },
  };
}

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

/**
 * Scrolls to the user's own new message, unless it was written in the thread panel. There are two signs of
 * one: the composer fires `SENT_EVENT`, or the number of unconfirmed messages rises. The number alone can
 * miss a message, because an earlier one may be confirmed in the same render.
 */
function useScrollToOwnMessage(scroller: Scroller, waitingCount: number, scrollToEnd: () => void): void {
  const [sentCount, setSentCount] = useState(0);
  useLayoutEffect(() => {
    const conversation = scroller.current?.closest('.conversation');
    const onSent = (): void => setSentCount((count) => count + 1);
    conversation?.addEventListener(SENT_EVENT, onSent);
    return () => conversation?.removeEventListener(SENT_EVENT, onSent);
  }, []);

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
