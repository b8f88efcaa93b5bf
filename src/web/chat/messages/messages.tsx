/*
 * The scrolling list of a conversation's lines (messages and events). It loads more of the history as the
 * user nears either end. `useScrollPosition` decides where it is scrolled to, and reports what has been seen.
 *
 * An excerpt is a range of older history, which is shown instead of the newest lines after a jump.
 */

import type { JSX, RefObject } from 'preact';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { MAX_COUNTED, type Route, type Conversation } from '../model/conversation.ts';
import type { Page } from '../model/history.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import type { VisibleRange } from '../model/reading.ts';
import { lineBefore } from '../model/rows.ts';
import { rootlessThreads } from '../model/threads.ts';
import { Loading } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { useDrawnRows } from './drawn-rows.tsx';
import { EndButton, UnreadButtons } from './jump-buttons.tsx';
import { MessagePage } from './message-page.tsx';
import { useNearness, type Watch } from './nearness.ts';
import type { ReadPosition } from './read-position.ts';
import { RepliesContext } from './reply-summary.tsx';
import { copyMessages, moveAmongMessages, onLongPress, openRowMenu } from './row-events.ts';
import { useScrollPosition } from './scroll-position.ts';
import { StickyDay } from './sticky-day.tsx';
import { RefusedMessages, type Refusals, WaitingMessages, type WaitingRow } from './unsent-messages.tsx';

/** Pages within this margin of the viewport are rendered. The others are empty placeholders. */
const RENDER_MARGIN_PX = 1_200;
/**
 * Loading pauses once this many comments (replies shown only in their thread) are loaded. They take no space
 * here, so the end of the list would stay near, and loading would go on. A button loads as many again.
 */
const MAX_COMMENTS = 2_000;

interface MessagesProps {
  readonly conversation: Conversation;
  readonly me: string;
  readonly readPosition: ReadPosition;
  /** The user's messages that the cluster has not confirmed yet. */
  readonly waiting: readonly WaitingRow[];
  /** The new texts of pending edits, by message ID. */
  readonly edits: ReadonlyMap<number, string>;
  readonly refusals: Refusals;
  /** The element above the first message. */
  readonly intro: JSX.Element;
  /** The route. If it names a line, that line is shown and briefly highlighted. */
  readonly route: Route;
  readonly onOlder: () => void;
  readonly onNewer: () => void;
  /** The user wants to return to the newest lines. */
  readonly onNewest: () => void;
  /** The messages that replies quote. */
  readonly quoted: ChatState['quoted'];
  /** The menu of a message was requested by keyboard or touch. */
  readonly onMenu: (line: ConversationLine, anchor: Element) => void;
  readonly onSeen: (seen: VisibleRange) => void;
  /** The user wants to go to the first unread message. */
  readonly onUnread: () => void;
  readonly onReadAll: () => void;
}

/**
 * The lines of a conversation. The scroll position is measured from the bottom (`column-reverse`), so lines
 * added at the top shift nothing, and a user at the bottom stays there.
 */
export function Messages(props: MessagesProps): JSX.Element {
  const { conversation, me, readPosition, edits, intro, route, quoted, onMenu } = props;
  const { shown } = useContext(NamesContext);
  const replies = useContext(RepliesContext);

  // `older` says whether more lines exist above the pages.
  const { pages, older } = conversation.excerpt ?? conversation;
  const isExcerpt = conversation.excerpt !== null;
  const rootless = useMemo(() => rootlessThreads({ pages, older }, quoted), [pages, older, quoted]);

  const scroller = useRef<HTMLDivElement>(null);
  const watch = useNearness(scroller, RENDER_MARGIN_PX);
  const { top, bottom, loadMoreControl } = useLoadingNearEnds(props, watch);
  const position = useScrollPosition(scroller, props);
  const { drawn, drawAhead, drawAll } = useDrawnRows(scroller, {
    pages,
    firstUnread: readPosition.firstUnread,
    targetId: position.targetId,
    // A linked message is centered among its neighbors, and an excerpt has no scroll anchoring. A
    // conversation of one page is too short for estimates to pay.
    needsAllRows: route.line !== null || isExcerpt || (older === 'nothing' && pages.length <= 1),
    watchAhead: watch,
  });

  const openMenu = (row: HTMLElement): void => openRowMenu(row, allLines(pages), onMenu);

  return (
    <div class="messages">
      <div
        class="scroller"
        ref={scroller}
        tabIndex={0}
        role="region"
        aria-label={say('messages')}
        onScroll={() => {
          position.onScroll();
          // The scroll to the first unread message needs no rows ahead.
          if (position.hasScrolled() || readPosition.firstUnread === 0) drawAhead();
        }}
        onWheel={position.markScrolled}
        onPointerDown={position.markScrolled}
        onKeyDown={(event) => {
          position.markScrolled();
          // Keys move from row to row, select all, or scroll to an end, which an estimate would miss.
          drawAll();
          moveAmongMessages(event, openMenu);
        }}
        onCopy={(event) => copyMessages(event, shown(me))}
        onContextMenu={(event) => onLongPress(event, openMenu)}
      >
        <div class="content">
          <div ref={top} class="top">
            {older === 'nothing' ? intro : loadMoreControl}
          </div>
          {pages.map((page, index) => (
            <MessagePage
              key={page.key}
              page={page}
              before={lineBefore(pages, index, replies)}
              me={me}
              receivedUpTo={conversation.receivedUpTo}
              firstUnread={readPosition.firstUnread}
              targetId={position.targetId}
              keptId={route.line}
              rootless={rootless}
              watch={watch}
              drawn={drawn}
              quoted={quoted}
              edits={edits}
              reactions={conversation.reactions}
              onFound={position.onFound}
            />
          ))}
          <div ref={bottom} class="bottom">
            {isExcerpt && loadMoreControl}
          </div>
          {!isExcerpt && (
            <ol class="lines">
              <WaitingMessages
                waiting={props.waiting}
                lastLine={lineBefore(pages, pages.length, replies)}
                quoted={quoted}
              />
              <RefusedMessages refusals={props.refusals} />
            </ol>
          )}
        </div>
      </div>
      <StickyDay scroller={scroller} />
      <p class="for-readers" role="status">
        {position.reachedId !== null && announcementOf(position.reachedId, pages, shown)}
      </p>
      {position.hasSkippedUnread && <UnreadButtons onUnread={props.onUnread} onReadAll={props.onReadAll} />}
      {!position.isAtNewest && <EndButton label={toEndLabel(conversation)} onClick={position.scrollToEnd} />}
    </div>
  );
}

const allLines = (pages: readonly Page[]): readonly ConversationLine[] => pages.flatMap(({ lines }) => lines);

/**
 * Returns what screen readers say about the line that a link led to. It is looked up at each render, because
 * it may have been edited or deleted.
 */
function announcementOf(id: number, pages: readonly Page[], shown: (name: string) => string): string | null {
  const line = allLines(pages).find((one) => one.id === id);
  if (line === undefined || line.kind === 'deleted') return null;
  return say('someoneSaid', { name: shown(line.from), text: plainTextWithNames(line.text, shown) });
}

function toEndLabel({ unread, excerpt }: Conversation): string {
  if (unread === 0) return say('newest');

  // The cluster counts only up to `MAX_COUNTED`. In an excerpt, the lines to count further may not be loaded.
  const isLowerBound = excerpt !== null && unread >= MAX_COUNTED;
  return say(isLowerBound ? 'newMany' : 'newSome', { n: unread });
}

interface ListEnds {
  /** The refs of the elements above the first page and below the last one. */
  readonly top: RefObject<HTMLDivElement | null>;
  readonly bottom: RefObject<HTMLDivElement | null>;
  /** What an end shows if there is more: that it is loading, or a button once `MAX_COMMENTS` is reached. */
  readonly loadMoreControl: JSX.Element;
}

/** Loads older lines while the top is near and, in an excerpt, newer lines while the bottom is near. */
function useLoadingNearEnds({ conversation, onOlder, onNewer }: MessagesProps, watch: Watch): ListEnds {
  const { pages, older } = conversation.excerpt ?? conversation;
  const isExcerpt = conversation.excerpt !== null;

  const top = useRef<HTMLDivElement>(null);
  const bottom = useRef<HTMLDivElement>(null);

  const [maxComments, setMaxComments] = useState(MAX_COMMENTS);
  const commentCount = useMemo(
    () => pages.flatMap(({ lines }) => lines.filter(({ isComment }) => isComment)).length,
    [pages],
  );
  const mayLoad = commentCount < maxComments;

  // Each new page changes one of these keys. That end is then measured again. Loading continues only if it
  // is still near.
  const oldestPageKey = pages[0]?.key ?? 0;
  const newestPageKey = pages.at(-1)?.key ?? 0;
  useEffect(() => {
    if (older === 'unknown') onOlder();
  }, [older, isExcerpt, conversation.name, oldestPageKey]);
  useEffect(() => {
    if (top.current === null || older !== 'more' || !mayLoad) return undefined;
    return watch(top.current, (isNear) => isNear && onOlder());
  }, [isExcerpt, older, conversation.name, oldestPageKey, mayLoad]);
  useEffect(() => {
    if (bottom.current === null || !isExcerpt || !mayLoad) return undefined;
    return watch(bottom.current, (isNear) => isNear && onNewer());
  }, [isExcerpt, conversation.name, newestPageKey, mayLoad]);

  const loadMoreControl = mayLoad ? (
    <Loading />
  ) : (
    <button class="as-link" type="button" onClick={() => setMaxComments(commentCount + MAX_COMMENTS)}>
      {say('loadMore')}
    </button>
  );
  return { top, bottom, loadMoreControl };
}
