/*
 * The buttons at the upper and lower edge of the sidebar's list, which lead to unread rows that are scrolled
 * out of view. They go by the rows themselves, whose `data-alerts` counts the messages that notify the user.
 */

import type { JSX, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { Icon } from '../ui/elements.tsx';
import { findInOrder } from '../ui/focus.ts';

type Edge = 'upper' | 'lower';

/** A row may be cut by this much, which is less than the space around its count. */
const MAX_CUT_PX = 4;

/** Returns the unread rows that an edge cuts or hides, the nearest first. A hidden list has none. */
function unreadBeyond(list: HTMLElement, edge: Edge): readonly HTMLElement[] {
  const { top, bottom } = list.getBoundingClientRect();
  const rows = findInOrder(list, '.entry.unread');
  if (edge === 'lower') return rows.filter((row) => row.getBoundingClientRect().bottom > bottom + MAX_CUT_PX);
  return rows.filter((row) => row.getBoundingClientRect().top < top - MAX_CUT_PX).toReversed();
}

const alertsOf = (row: HTMLElement): number => Number(row.dataset['alerts'] ?? 0);

interface UnreadEdgeProps {
  readonly list: RefObject<HTMLElement | null>;
  readonly edge: Edge;
}

/**
 * The button of one edge. It counts messages and not rows, so that it also changes with another message in
 * a conversation that is already unread.
 */
export function UnreadEdge({ list, edge }: UnreadEdgeProps): JSX.Element {
  const alerts = useAlertsBeyond({ list, edge });
  const isLower = edge === 'lower';

  // The row goes to the opposite edge, which brings the most of those behind it into view.
  const showNext = (): void => {
    const rows = list.current === null ? [] : unreadBeyond(list.current, edge);
    const next = rows.find((row) => alertsOf(row) > 0) ?? rows[0];
    next?.scrollIntoView({ block: isLower ? 'start' : 'end' });
    next?.focus({ preventScroll: true });
  };

  return (
    <div class={`edge ${edge}`}>
      {alerts !== null && (
        <button class={alerts > 0 ? 'alerts' : ''} type="button" onClick={showNext}>
          <Icon name={isLower ? 'down' : 'up'} />
          {alerts > 0 ? say('newForYou', { n: alerts }) : say('moreUnread')}
          <span class="for-readers">, {say(isLower ? 'furtherDown' : 'furtherUp')}</span>
        </button>
      )}
    </div>
  );
}

/** Returns the number of messages beyond an edge that notify the user; null if nothing there is unread. */
function useAlertsBeyond({ list, edge }: UnreadEdgeProps): number | null {
  const [alerts, setAlerts] = useState<number | null>(null);

  useEffect(() => {
    const element = list.current;
    if (element === null) return undefined;

    const measure = (): void => {
      const rows = unreadBeyond(element, edge);
      setAlerts(rows.length === 0 ? null : rows.reduce((sum, row) => sum + alertsOf(row), 0));
    };

    // Measuring waits for the next frame, which needs the layout anyway.
    let frame = 0;
    const onChange = (): void => {
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(measure);
    };

    const [resizes, mutations] = [new ResizeObserver(onChange), new MutationObserver(onChange)];
    resizes.observe(element);
    mutations.observe(element, { subtree: true, childList: true, attributeFilter: ['class', 'data-alerts'] });
    element.addEventListener('scroll', onChange);
    return () => {
      cancelAnimationFrame(frame);
      resizes.disconnect();
      mutations.disconnect();
      element.removeEventListener('scroll', onChange);
    };
  }, [list, edge]);
  return alerts;
}
