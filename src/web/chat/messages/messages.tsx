/*
 * The scrolling list of a conversation's messages. `Messages` loads history on demand, scrolls to the first
 * unread message or to a linked one, and reports which lines (messages and events) the user has seen. Below
 * it are its hooks for scrolling and the read position, and the handlers for copying, keys and long presses.
 */

import type { JSX } from 'preact';
import { useCallback, useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { MAX_COUNTED, type Route, type Conversation } from '../model/conversation.ts';
import { lastId, type Page } from '../model/history.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import type { Outgoing } from '../model/outgoing.ts';
import {
  NOTHING_VISIBLE,
  hasUnreadBefore,
  lastReadId,
  othersMessagesAfter,
  type VisibleRange,
} from '../model/reading.ts';
import { lineBefore, sharesQuote, continuesGroup } from '../model/rows.ts';
import { rootlessThreads } from '../model/threads.ts';
import type { HistoryLoader } from '../session/loaders.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { Icon, hasKeyboard } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { RepliesContext, MessagePage, type Watch } from './message.tsx';
import { StickyDay } from './sticky-day.tsx';
import { RefusedMessages, type Refusals, WaitingMessage } from './unsent-messages.tsx';
import { useVisibleRows } from './visible-rows.ts';

/** Pages within this margin of the viewport are rendered. The others are empty placeholders. */
const RENDER_MARGIN = '1200px 0px';
/** Within this distance of the bottom, the view counts as scrolled to the end. */
const AT_END_PX = 80;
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
/**
 * Comments (replies shown only in their thread) take no space here, so scrolling loads at most this many. A
 * button loads as many again.
 */
const MAX_COMMENTS = 2_000;

/** Scrolls to a row, and highlights it briefly. */
export function highlight(row: Element): void {
  row.scrollIntoView({ block: 'center', behavior: 'instant' });
  row.animate({ backgroundColor: ['var(--mark)', 'var(--mark)', 'transparent'] }, HIGHLIGHT_MS);
}

interface MessagesProps {
  readonly conversation: Conversation;
  readonly me: string;
  readonly readPosition: ReadPosition;
  /** The user's messages that the cluster has not confirmed yet. */
  readonly waiting: readonly Outgoing[];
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
  const { conversation, me, readPosition, waiting, edits, refusals, intro, route } = props;
  const { quoted, onMenu, onOlder, onNewer, onNewest, onSeen, onUnread, onReadAll } = props;
  const { firstUnread } = readPosition;
  const { shown: shownName } = useContext(NamesContext);
  // An excerpt is a range of older history, which is shown instead of the newest lines after a jump. `older`
  // says whether more lines exist above the pages.
  const { pages, older } = conversation.excerpt ?? conversation;
  const replies = useContext(RepliesContext);
  const lastLine = lineBefore(pages, pages.length, replies);
  const rootless = useMemo(() => rootlessThreads({ pages, older }, quoted), [pages, older, quoted]);
  const isExcerpt = conversation.excerpt !== null;
  const scroller = useRef<HTMLDivElement>(null);
  const [isAtEnd, setIsAtEnd] = useState(route.line === null);
  const watch = useNearness(scroller);
  const top = useRef<HTMLDivElement>(null);
  const bottom = useRef<HTMLDivElement>(null);

  // Loads older lines while the top is near. In an excerpt, also loads newer lines while the bottom is near.
  const [isTopNear, setIsTopNear] = useState(false);
  const [isBottomNear, setIsBottomNear] = useState(false);
  useEffect(() => (top.current === null ? undefined : watch(top.current, setIsTopNear)), [watch]);
  useEffect(() => (bottom.current === null ? undefined : watch(bottom.current, setIsBottomNear)), [watch]);
  const [maxComments, setMaxComments] = useState(MAX_COMMENTS);
  const commentCount = useMemo(
    () => pages.flatMap(({ lines }) => lines.filter(({ isComment }) => isComment)).length,
    [pages],
  );
  const mayLoad = commentCount < maxComments;
  const loadMoreControl = mayLoad ? (
    say('loading')
  ) : (
    <button class="as-link" type="button" onClick={() => setMaxComments(commentCount + MAX_COMMENTS)}>
      {say('loadMore')}
    </button>
  );
  const oldestPageKey = pages[0]?.key ?? 0;
  useEffect(() => {
    if (older === 'unknown' || (isTopNear && older === 'more' && mayLoad)) onOlder();
  }, [isTopNear, isExcerpt, older, conversation.name, oldestPageKey, mayLoad]);
  const newestPageKey = pages.at(-1)?.key ?? 0;
  useEffect(() => {
    if (isExcerpt && isBottomNear && mayLoad) onNewer();
  }, [isBottomNear, isExcerpt, newestPageKey, mayLoad]);
  useScrollAnchor(scroller, isExcerpt, pages);

  const updateIsAtEnd = useCallback(() => {
    const distance = Math.abs(scroller.current?.scrollTop ?? 0);
    setIsAtEnd(distance < AT_END_PX);
  }, []);
  const isAtNewest = isAtEnd && !isExcerpt;
  /** Whether the view has been scrolled to where the user stopped reading. */
  const [isPositioned, setIsPositioned] = useState(false);
  /**
   * Whether the user has scrolled, or is about to. Only then are lines marked as read, so reopening shows the
   * same position.
   */
  const hasScrolled = useRef(false);
  const positionedAtMs = useRef(0);
  const markScrolled = (): void => {
    hasScrolled.current = true;
  };
  /** The route whose target line has been scrolled to, and that line's ID. */
  const [reachedTarget, setReachedTarget] = useState<{ readonly route: Route; readonly id: number } | null>(
    null,
  );
  const isTargetPending = route.line !== null && reachedTarget?.route !== route;
  // Nothing counts as seen while the view still waits at the bottom for the target line to load.
  const mayReportSeen = isPositioned && (!isTargetPending || hasScrolled.current);
  // Reports the visible lines. At the end, all lines count as seen. Elsewhere, `from: Infinity` keeps them
  // unread until the user scrolls.
  const visibleRows = useVisibleRows(scroller, mayReportSeen, (seen) => {
    const isAtBottom = !isExcerpt && Math.abs(scroller.current?.scrollTop ?? 0) < AT_END_PX;
    if (isAtBottom && seen !== NOTHING_VISIBLE) onSeen({ ...seen, last: lastId(pages) ?? 0, isAtEnd: true });
    else onSeen(hasScrolled.current ? seen : { ...seen, from: Infinity });
  });
  useEffect(visibleRows.check, [mayReportSeen, isTargetPending, isAtNewest, onSeen]);
  useEffect(visibleRows.checkSoon, [pages, older]);
  const onScroll = (): void => {
    updateIsAtEnd();
    if (positionedAtMs.current > 0 && Date.now() - positionedAtMs.current > AUTO_SCROLL_MS) markScrolled();
    visibleRows.checkSoon();
  };
  // Whether to offer a jump to the first unread message. It is above the range seen, or the user has marked a
  // message as unread.
  const hasSkippedUnread =
    conversation.unread > 0 &&
    visibleRows.from !== null &&
    (hasUnreadBefore(conversation, visibleRows.from, me) || (conversation.unreadFrom > 0 && isAtNewest));
  // On opening, the view scrolls to the first unread message, unless the route names a line.
  const isSeekingUnread = readPosition.isKnown && !isPositioned && firstUnread > 0 && route.line === null;
  useLayoutEffect(() => {
    if (!readPosition.isKnown || isSeekingUnread) return;
    // While the user is away, the view stays at the first unread message.
    if (isPositioned && isAway()) showUnread(scroller.current);
    updateIsAtEnd();
    setIsPositioned(true);
  }, [readPosition.isKnown, isSeekingUnread, firstUnread, pages]);
  const scrollToEnd = (): void => {
    markScrolled();
    onNewest();
    // In Safari, pages rendered on the way would interrupt a long smooth scroll.
    const isFar = isExcerpt || Math.abs(scroller.current?.scrollTop ?? 0) > MAX_SMOOTH_PX;
    if (isFar) visibleRows.onJump();
    scroller.current?.scrollTo({ top: 0, behavior: isFar ? 'instant' : 'smooth' });
  };
  useLayoutEffect(() => {
    // Scrolls to the user's own new message, unless it was written in the thread panel.
    const isInThreadPanel = document.activeElement?.closest('.thread') instanceof Element;
    if (waiting.length === 0 || isInThreadPanel) return;
    visibleRows.onJump();
    scroller.current?.scrollTo({ top: 0, behavior: 'instant' });
  }, [waiting.length]);

  const newestId = useRef(0);
  newestId.current = conversation.last;
  const onFound = (row: Element, line: ConversationLine): void => {
    if (isSeekingUnread) {
      showUnread(scroller.current);
      updateIsAtEnd();
      // Stops repeating once the user scrolls or a line arrives, so that the view is not pulled back to the
      // unread divider.
      const isUnchanged = (): boolean => !hasScrolled.current && newestId.current === conversation.last;
      for (const afterMs of RESCROLL_DELAYS_MS)
        setTimeout(() => isUnchanged() && showUnread(scroller.current), afterMs);
      positionedAtMs.current = Date.now();
      return setIsPositioned(true);
    }
    visibleRows.onJump();
    highlight(row);
    setReachedTarget({ route, id: line.id });
    updateIsAtEnd();
  };
  const pendingTargetId = isTargetPending ? route.line : null;
  const targetId = isSeekingUnread ? firstUnread : pendingTargetId;
  // Looks up the target line again for screen readers, because it may have been edited or deleted.
  const targetLine =
    reachedTarget && pages.flatMap(({ lines }) => lines).find(({ id }) => id === reachedTarget.id);

  const openMenu = (row: HTMLElement): void =>
    openRowMenu(
      row,
      pages.flatMap(({ lines }) => lines),
      onMenu,
    );

  return (
    <div class="messages">
      <div
        class="scroller"
        ref={scroller}
        tabIndex={0}
        role="region"
        aria-label={say('messages')}
        onScroll={onScroll}
        onWheel={markScrolled}
        onPointerDown={markScrolled}
        onKeyDown={(event) => {
          markScrolled();
          moveAmongMessages(event, openMenu);
        }}
        onCopy={(event) => copyMessages(event, shownName(me))}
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
              firstUnread={firstUnread}
              targetId={targetId}
              keptId={route.line}
              rootless={rootless}
              watch={watch}
              quoted={quoted}
              edits={edits}
              reactions={conversation.reactions}
              onFound={onFound}
            />
          ))}
          <div ref={bottom} class="bottom">
            {isExcerpt && loadMoreControl}
          </div>
          {!isExcerpt && (
            <ol class="lines">
              {waiting.map(({ text, about }, index) => (
                <WaitingMessage
                  key={index}
                  text={text}
                  quoted={quoted.get(about)}
                  repeatsQuote={
                    index > 0 ? waiting[index - 1]?.about === about : sharesQuote(lastLine, about)
                  }
                  follows={index > 0 || continuesGroup(lastLine, me, Date.now())}
                />
              ))}
              {refusals.all.length > 0 && <RefusedMessages refusals={refusals} />}
            </ol>
          )}
        </div>
      </div>
      <StickyDay scroller={scroller} />
      <p class="for-readers" role="status">
        {targetLine &&
          targetLine.kind !== 'deleted' &&
          say('someoneSaid', {
            name: shownName(targetLine.from),
            text: plainTextWithNames(targetLine.text, shownName),
          })}
      </p>
      {hasSkippedUnread && (
        <div class="to-end to-unread">
          <button type="button" onClick={onUnread}>
            <Icon name="up" />
            {say('firstNew')}
          </button>
          <button type="button" onClick={onReadAll}>
            {say('markRead')}
          </button>
        </div>
      )}
      {!isAtNewest && (
        <button class="to-end" type="button" onClick={scrollToEnd}>
          <Icon name="down" />
          {/* In an excerpt, the unread count may be only a lower bound. */}
          {conversation.unread === 0
            ? say('newest')
            : say(isExcerpt && conversation.unread >= MAX_COUNTED ? 'newMany' : 'newSome', {
                n: conversation.unread,
              })}
        </button>
      )}
    </div>
  );
}

/**
 * Keeps the view still when lines are appended to an excerpt, which would shift it because the scroll
 * position is measured from the bottom. Browsers do this themselves, except at the very bottom.
 */
function useScrollAnchor(
  scroller: { readonly current: HTMLElement | null },
  isExcerpt: boolean,
  pages: readonly Page[],
): void {
  const anchor = useRef<{ readonly page: Element; readonly below: number } | null>(null);
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const distanceToEnd = (page: Element): number =>
      (page.parentElement?.getBoundingClientRect().bottom ?? 0) - page.getBoundingClientRect().bottom;
    const before = anchor.current;
    if (before?.page.isConnected === true) element.scrollTop -= distanceToEnd(before.page) - before.below;
    const last = isExcerpt ? [...element.querySelectorAll('.lines')].at(-1) : undefined;
    anchor.current = last === undefined ? null : { page: last, below: distanceToEnd(last) };
    element.style.overflowAnchor = isExcerpt ? 'none' : '';
  }, [isExcerpt, pages]);
}

/** Returns a function that observes whether an element of the scroller is near its viewport. */
function useNearness(scroller: { readonly current: HTMLElement | null }): Watch {
  const observer = useRef<IntersectionObserver | null>(null);
  const watched = useMemo(() => new Map<Element, (near: boolean, height: number) => void>(), []);
  useEffect(() => {
    // Renders all pages for printing.
    const renderAll = (): void => {
      for (const notify of watched.values()) notify(true, 0);
    };
    addEventListener('beforeprint', renderAll);
    return () => {
      removeEventListener('beforeprint', renderAll);
      observer.current?.disconnect();
    };
  }, []);
  return useCallback((element, onMove) => {
    observer.current ??= new IntersectionObserver(
      (entries) => {
        for (const { target, isIntersecting, boundingClientRect } of entries)
          watched.get(target)?.(isIntersecting, boundingClientRect.height);
      },
      { root: scroller.current, rootMargin: RENDER_MARGIN },
    );
    watched.set(element, onMove);
    observer.current.observe(element);
    return () => {
      watched.delete(element);
      observer.current?.unobserve(element);
    };
  }, []);
}

/** Scrolls back to the first unread message, if it is above the visible part. */
function showUnread(scroller: HTMLElement | null): void {
  const divider = scroller?.querySelector('.day.unread');
  if (!scroller || !divider) return;
  const viewBox = scroller.getBoundingClientRect();
  const dividerBox = divider.getBoundingClientRect();
  if (dividerBox.top < viewBox.top) divider.scrollIntoView({ block: 'start', behavior: 'instant' });
}

/** Where the user stopped reading a conversation. */
interface ReadPosition {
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
  const [readUpTo, setReadUpTo] = useState<number | null>(null);
  const { name } = conversation;
  const hasUnread = conversation.unread > 0;
  useAsyncEffect([isLoaded], async (isCurrent) => {
    if (!isLoaded || isKnown) return;
    const loaded = hasUnread ? await history.loadUnread(name) : null;
    if (!isCurrent()) return;
    if (loaded !== null) setReadUpTo(lastReadId(loaded, me));
    setIsKnown(true);
  });
  useEffect(() => {
    if (isKnown && hasUnread) setReadUpTo(lastReadId(conversation, me));
  }, [isKnown && hasUnread]);
  // Moves the divider up when the user marks an earlier message as unread.
  useEffect(() => {
    if (isKnown && conversation.unreadFrom > 0)
      setReadUpTo((loaded) => Math.min(loaded ?? Infinity, conversation.unreadFrom - 1));
  }, [conversation.unreadFrom]);
  const { pages } = conversation.excerpt ?? conversation;
  const firstUnread = useMemo(
    () => (readUpTo === null ? 0 : (othersMessagesAfter(conversation, readUpTo, me)[0]?.id ?? 0)),
    [readUpTo, pages, me],
  );
  return { firstUnread, isKnown };
}

/** After this long without input, the user counts as away, even if the page is visible. */
const IDLE_MS = 5 * 60_000;

let lastInputMs = Date.now();
for (const eventType of ['pointermove', 'pointerdown', 'keydown', 'wheel', 'focus'])
  addEventListener(
    eventType,
    () => {
      lastInputMs = Date.now();
    },
    { capture: true, passive: true },
  );

/** Whether the user is away, and so does not see new messages. */
const isAway = (): boolean =>
  document.visibilityState === 'hidden' || (!document.hasFocus() && Date.now() - lastInputMs > IDLE_MS);

/**
 * Copies a selection of several messages with their authors and times. A selection within one message is left
 * to the browser.
 * @param me the user's display name.
 */
function copyMessages(event: ClipboardEvent & { readonly currentTarget: HTMLElement }, me: string): void {
  const selection = getSelection();
  const rows = [...event.currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')].filter(
    (row) => selection?.containsNode(row, true) === true,
  );
  if (rows.length < 2) return;
  const texts = rows.map((row) => {
    const time = formatDateTime(row.querySelector('time')?.dateTime ?? '');
    const author = row.querySelector('.author:not(.quote *)')?.firstChild?.textContent ?? me;
    const contents = [...row.querySelectorAll<HTMLElement>('.text, .file .name, .picture img')].map((part) =>
      part instanceof HTMLImageElement ? (part.closest('button')?.title ?? part.alt) : part.innerText,
    );
    return `[${time}] ${author}: ${contents.join('\n')}`;
  });
  event.clipboardData?.setData('text/plain', texts.join('\n'));
  event.preventDefault();
}

/** Returns the message row that contains an event's target. */
const rowOf = (target: EventTarget | null): HTMLElement | null =>
  target instanceof Element ? target.closest<HTMLElement>('.message[data-id]') : null;

/** Moves between messages with the arrow keys. Enter opens a message's menu. */
export function moveAmongMessages(
  event: KeyboardEvent & { readonly currentTarget: HTMLElement },
  onMenu: (row: HTMLElement) => void,
): void {
  const { key, target, currentTarget } = event;
  const row = rowOf(target);
  // A focused link or button in the message handles its own keys.
  if (target !== row && target !== currentTarget) return;
  if (row !== null && (key === 'Enter' || key === 'ContextMenu')) {
    event.preventDefault();
    return onMenu(row);
  }
  if (key === 'Escape') currentTarget.closest('.conversation')?.querySelector('textarea')?.focus();
  if (key !== 'ArrowUp' && key !== 'ArrowDown') return;
  const rows = [...currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')];
  const next = row === null ? rows.at(-1) : rows[rows.indexOf(row) + (key === 'ArrowUp' ? -1 : 1)];
  if (next === undefined || (row === null && key === 'ArrowDown')) return;
  event.preventDefault();
  next.focus();
}

/** Opens the menu of the message in a row, unless the message was deleted. */
export function openRowMenu(
  row: HTMLElement,
  lines: readonly ConversationLine[],
  onMenu: MessagesProps['onMenu'],
): void {
  const line = lines.find(({ id }) => id === Number(row.dataset['id']));
  if (line !== undefined && line.kind !== 'deleted') onMenu(line, row.querySelector('.body') ?? row);
}

/**
 * Handles `contextmenu`. A long press on a touch screen opens the message's menu. With a mouse, the browser's
 * own menu opens.
 */
export function onLongPress(event: MouseEvent, openMenu: (row: HTMLElement) => void): void {
  const row = hasKeyboard() ? null : rowOf(event.target);
  if (row === null || getSelection()?.isCollapsed !== true) return;
  event.preventDefault();
  openMenu(row);
}
