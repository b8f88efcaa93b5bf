/* Finds the first unread message of the open conversation, above which the divider "New" is drawn. */

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Conversation } from '../model/conversation.ts';
import { lastReadId, othersMessagesAfter } from '../model/reading.ts';
import type { HistoryLoader } from '../session/history-loader.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

/** Where the user stopped reading a conversation. */
export interface ReadPosition {
  /**
   * ID of the first unread message; 0 if none. The divider above it stays until the user leaves the
   * conversation.
   */
  readonly firstUnread: number;
  /** Whether `firstUnread` has been determined. */
  readonly isKnown: boolean;
}

/**
 * Finds the first unread message when the conversation opens, and when a message arrives unseen.
 * @param isLoaded whether the unread counts are loaded.
 */
export function useReadPosition(
  conversation: Conversation,
  history: HistoryLoader,
  me: string,
  isLoaded: boolean,
): ReadPosition {
  const [isKnown, setIsKnown] = useState(false);
  /** The ID after which the divider stands; null while there is no divider. */
  const [readUpTo, setReadUpTo] = useState<number | null>(null);
  const { name } = conversation;
  const hasUnread = conversation.unread > 0;

  // On opening, the first unread message may be older than the loaded lines.
  useAsyncEffect([isLoaded], async (isCurrent) => {
    if (!isLoaded || isKnown) return;

    const loaded = hasUnread ? await history.loadUnread(name) : null;
    if (!isCurrent()) return;
    if (loaded !== null) setReadUpTo(lastReadId(loaded, me));
    setIsKnown(true);
  });

  // Moves the divider down when a conversation that was fully read gets an unread message.
  useEffect(() => {
    if (isKnown && hasUnread) setReadUpTo(lastReadId(conversation, me));
  }, [isKnown && hasUnread]);

  // Moves the divider up when the user marks an earlier message as unread.
  useEffect(() => {
    if (isKnown && conversation.unreadFrom > 0)
      setReadUpTo((current) => Math.min(current ?? Infinity, conversation.unreadFrom - 1));
  }, [conversation.unreadFrom]);

  const { pages } = conversation.excerpt ?? conversation;
  const firstUnread = useMemo(() => {
    if (readUpTo === null) return 0;
    const [first] = othersMessagesAfter(conversation, readUpTo, me);
    return first?.id ?? 0;
  }, [readUpTo, pages, me]);
  return { firstUnread, isKnown };
}

/**
 * Returns the conversation's read mark at its opening, or `Infinity` until that is known. The mark soon
 * passes replies that the user has not opened.
 */
export function useReadAtOpening({ readUpTo, isPreview }: Conversation, isLoaded: boolean): number {
  const readAtOpening = useRef(Infinity);
  const hasReadMark = isLoaded && isPreview !== true && readUpTo > 0;
  if (hasReadMark && readAtOpening.current === Infinity) readAtOpening.current = readUpTo;
  return readAtOpening.current;
}
