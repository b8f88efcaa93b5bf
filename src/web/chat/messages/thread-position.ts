/*
 * The scroll position of a thread, and what the user has seen there. `position-states.ts` has the rules.
 * Activity is the user's list of mentions and replies. It also knows which replies of a thread are unread.
 */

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
  /** Why the thread was opened: to show a linked reply, or to write one. */
  readonly purpose: ThreadPurpose;
  /** The ID of the room's last read line when the user opened the room. */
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

  // `oldestUnread` moves on as the user reads. `firstUnread` keeps its value from the moment of loading.
  const isLoaded = useIsActivityLoaded(inputs) && thread.isLoaded;
  const firstUnread = useMemo(() => (isLoaded ? oldestUnread : 0), [isLoaded]);

  // A link is followed only once the thread is loaded, and only if its reply has not been deleted.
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

  // `check` reports the visible lines to `onSeen`. It runs at once, so that the first screenful counts even
  // if the user scrolls on quickly. It runs again when the lines change, or the user returns to the tab.
  useLayoutEffect(position.check, [position.countsAsSeen]);
  useEffect(() => {
    position.checkSoon();
    return returns.listen(position.checkSoon);
  }, [lines, state.activity?.lines]);

  // The oldest line that the user has scrolled through; Infinity if there is none yet.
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

/** The IDs of lines that the user has scrolled through, and the function that marks them as read. */
type UnmarkedRange = { readonly from: number; readonly last: number; readonly mark: () => void };

/**
 * Returns a function that collects the visible lines. They are marked as read when the user reaches the last
 * one, or leaves, so that scrolling through a long thread takes one command. They stay unread in the room,
 * which has its own read mark.
 */
function useThreadReading(
  { conversation, state, session, readAtOpening }: PositionInputs,
  { lines }: Thread,
): (visible: VisibleRange) => void {
  const unmarked = useRef<UnmarkedRange | null>(null);
  const flush = (): void => {
    const range = unmarked.current;
    unmarked.current = null;
    range?.mark();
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
    // Nothing more is read if the user is away, no line is visible, or the user has not joined the room.
    if (!isUserWatching() || from > lastVisible || mayPreview(state, conversation.name)) return flush();

    // `from` rises when new lines push rows off the screen. That ends the old range, so it is marked.
    // Within a range, `last` never falls, even if the user scrolls back up.
    if (from > (unmarked.current?.from ?? from)) flush();
    const last = Math.max(lastVisible, unmarked.current?.last ?? 0);
    unmarked.current = {
      from,
      last,
      mark: () => session.activity.markThreadRead({ lines, readAtOpening }, { from, last }),
    };

    const isLastSeen = !lines.some((line) => line.id > last && isMessage(line));
    if (isLastSeen) flush();
  };
}
