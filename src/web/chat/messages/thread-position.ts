/* The scroll position of a thread, and what the user has seen there. `position-states.ts` has the rules. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { mayPreview } from '../model/membership.ts';
import type { VisibleRange } from '../model/reading.ts';
import { isMessage, unreadInThread } from '../model/thread-reading.ts';
import { isUserWatching, returns } from '../session/attention.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { useListPosition, type ListPosition, type Scroller } from './list-position.ts';
import type { ThreadPurpose } from './open-thread.ts';
import type { List } from './position-states.ts';
import type { Thread, ThreadProps } from './thread-lines.ts';

interface PositionInputs extends ThreadProps {
  readonly purpose: ThreadPurpose;
  /** The room's read mark when the user opened the room. */
  readonly readAtOpening: number;
}

export interface ThreadPosition extends ListPosition {
  /** The ID of the line below the divider "New"; 0 if there is none. It stays while the thread is open. */
  readonly firstUnread: number;
  /** Whether unread lines lie above those that the user has scrolled through. */
  readonly hasSkippedUnread: boolean;
  readonly scrollToUnread: () => void;
  readonly scrollToEnd: () => void;
  readonly readAll: () => void;
}

export function useThreadPosition(
  inputs: PositionInputs,
  thread: Thread,
  scroller: Scroller,
): ThreadPosition {
  const { purpose, state, session, readAtOpening } = inputs;
  const { lines } = thread;
  const lastId = lines.at(-1)?.id ?? 0;
  const [oldestUnread = 0] = useMemo(
    () => unreadInThread(state, { lines, readAtOpening }),
    [lines, readAtOpening, state.activity, state.conversations],
  );

  // The divider stays where it was when the thread and Activity were loaded.
  const isLoaded = useIsActivityLoaded(inputs) && thread.isLoaded;
  const firstUnread = useMemo(() => (isLoaded ? oldestUnread : 0), [isLoaded]);

  // A link waits for the whole thread. Its reply has no row if it was deleted.
  const linked = lines.find((line) => isLoaded && line.id === purpose.replyId && isMessage(line));
  const list: List = {
    isThread: true,
    isLoaded,
    firstUnread,
    lastId,
    visit: purpose,
    linkId: linked?.id ?? null,
    shouldFocusComposer: purpose.shouldFocusComposer,
  };
  const onSeen = useThreadReading(inputs, thread);
  const position = useListPosition(scroller, list, onSeen);
  const { send } = position;

  // The first check comes at once, so that the range begins here even if the user scrolls on quickly.
  useLayoutEffect(position.check, [position.countsAsSeen]);
  useEffect(() => {
    position.checkSoon();
    return returns.listen(position.checkSoon);
  }, [lines, state.activity?.lines]);

  const seenFrom = position.from ?? Infinity;
  return {
    ...position,
    firstUnread,
    hasSkippedUnread: oldestUnread > 0 && oldestUnread < seenFrom && seenFrom < Infinity,
    scrollToUnread() {
      send('to-unread');
      position.check();
    },
    scrollToEnd: () => send('to-end'),
    readAll: () => session.activity.markThreadRead({ lines, readAtOpening }, { from: 0, last: lastId }),
  };
}

/** Whether Activity has been loaded once. That can be false only just after the page was opened. */
function useIsActivityLoaded({ state, session }: PositionInputs): boolean {
  const [isActivityLoaded, setIsActivityLoaded] = useState(session.activity.hasLoaded);
  useAsyncEffect([state.isLoaded], async (isCurrent) => {
    if (!state.isLoaded) return;
    await session.activity.isLoaded;
    if (isCurrent()) setIsActivityLoaded(true);
  });
  return isActivityLoaded;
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
    const listening = new AbortController();
    for (const type of ['blur', 'pagehide', 'visibilitychange']) addEventListener(type, flush, listening);
    return () => {
      listening.abort();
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
