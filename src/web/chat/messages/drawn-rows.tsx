/*
 * Decides which rows of a conversation are drawn. Opening one loads a hundred lines or more, of which about
 * ten fit on the screen. So a row is drawn only once it comes near the viewport. Until then, a `Spacer` of an
 * estimated height stands in for it and its neighbors.
 *
 * Replacing a spacer changes the list's height, which must not move the visible rows. Above them it cannot,
 * because the list scrolls from the bottom. Below them, the browser makes up for it (scroll anchoring).
 */

import type { JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Page } from '../model/history.ts';
import { shortcutKey } from '../ui/shortcut-key.ts';
import { useNearness, type Watch } from './nearness.ts';
import { anchorIn, restore } from './row-anchor.ts';
import { countRowsAbove } from './visible-rows.ts';

const ROWS_PER_SPACER = 4;
const ESTIMATED_ROW_PX = 64;
/** The newest lines and the first unread ones are drawn at once, because the view opens at one of the two. */
const OPENING_LINES = 8;
/** The margin within which rows are drawn until the user scrolls. */
const OPENING_MARGIN_PX = 150;
const SPACER = '.undrawn';

/** Without it, as in Safari, all rows are drawn, because setting the position by script stops a swipe. */
const HAS_SCROLL_ANCHORING = CSS.supports('overflow-anchor', 'auto');

/** The rows that are drawn, in a list that does not draw all. */
export interface DrawnRows {
  /** The IDs of their lines. */
  readonly ids: ReadonlySet<number>;
  readonly draw: (ids: readonly number[]) => void;
  /** Reports when a spacer is near enough to be drawn. */
  readonly watch: Watch;
}

interface DrawingInputs {
  readonly pages: readonly Page[];
  /** ID of the first unread message; 0 if none. */
  readonly firstUnread: number;
  /** ID of the line to scroll to; null once that is done. */
  readonly targetId: number | null;
  /** Whether the list needs its true heights, as for a jump to a message. */
  readonly needsAllRows: boolean;
  /** Watches a wider margin than `OPENING_MARGIN_PX`, for when the user scrolls. */
  readonly watchAhead: Watch;
}

interface Drawing {
  /** Null if all rows are drawn. */
  readonly drawn: DrawnRows | null;
  /** Call this when the user scrolls. */
  readonly drawAhead: () => void;
  /** Draws all rows from now on. */
  readonly drawAll: () => void;
}

export function useDrawnRows(
  scroller: { readonly current: HTMLElement | null },
  { pages, firstUnread, targetId, needsAllRows, watchAhead }: DrawingInputs,
): Drawing {
  const [isScrolled, setIsScrolled] = useState(false);
  const watchScreen = useNearness(scroller, OPENING_MARGIN_PX);

  // A drawn row never becomes a spacer again, because it may have the focus or a selection. `ids` and
  // `drawsAll` are refs instead of state, so that new props can add rows within the same render.
  const { current: ids } = useRef(new Set<number>());
  const drawsAll = useRef(!HAS_SCROLL_ANCHORING);
  drawsAll.current ||= needsAllRows;
  useMemo(() => openingIds(pages, firstUnread).forEach((id) => ids.add(id)), [pages, firstUnread]);

  // Changing a ref renders nothing, so `redraw` forces a render.
  const [drawCount, setDrawCount] = useState(0);
  const redraw = (): void => setDrawCount((count) => count + 1);
  const draw = useCallback((more: readonly number[]): void => {
    for (const id of more) ids.add(id);
    redraw();
  }, []);
  const drawAll = (): void => {
    if (!drawsAll.current) redraw();
    drawsAll.current = true;
  };

  useEffect(() => {
    // The browser prints and finds only what is drawn.
    const listening = new AbortController();
    addEventListener('beforeprint', drawAll, listening);
    addEventListener('keydown', (event) => shortcutKey(event) === 'f' && drawAll(), listening);
    return () => listening.abort();
  }, []);

  // Chromium's scroll anchoring fails if the list shrinks so much that the old position lies beyond its top.
  // So this notes a visible row's position before the spacers are replaced, and restores it afterward.
  const anchor = useMemo(() => (targetId === null ? anchorIn(scroller.current) : null), [drawCount]);
  useLayoutEffect(() => {
    if (anchor !== null) restore(anchor);
  }, [anchor]);

  // Replace visible spacers without waiting for `watch`, which reports them only after a gap was painted.
  useEffect(() => {
    const missing = scroller.current === null ? [] : spacersOnScreen(scroller.current).flatMap(idsOf);
    if (missing.length > 0) draw(missing);
  }, [pages, targetId, drawCount]);

  return {
    drawn: drawsAll.current ? null : { ids, draw, watch: isScrolled ? watchAhead : watchScreen },
    drawAhead: () => setIsScrolled(true),
    drawAll,
  };
}

function openingIds(pages: readonly Page[], firstUnread: number): readonly number[] {
  const ids = pages.flatMap(({ lines }) => lines.flatMap(({ id, isComment }) => (isComment ? [] : id)));
  const unread = firstUnread === 0 ? [] : [firstUnread, ...ids.filter((id) => id > firstUnread)];
  return [...unread.slice(0, OPENING_LINES), ...ids.slice(-OPENING_LINES)];
}

function spacersOnScreen(scroller: HTMLElement): readonly HTMLElement[] {
  const spacers = [...scroller.querySelectorAll<HTMLElement>(SPACER)];
  if (spacers.length === 0) return [];

  const { top, bottom } = scroller.getBoundingClientRect();
  return spacers.slice(countRowsAbove(spacers, 'bottom', top), countRowsAbove(spacers, 'top', bottom));
}

/** Whether the distance to the end of the list is an estimate. */
export function hasSpacerBelow(scroller: HTMLElement): boolean {
  const spacers = scroller.querySelectorAll(SPACER);
  return countRowsAbove(spacers, 'bottom', scroller.getBoundingClientRect().top) < spacers.length;
}

/** A row of a page, which may or may not be drawn. */
export interface PreparedRow {
  /** The IDs of its lines. */
  readonly ids: readonly number[];
  /** False for an empty row, such as Ann's join if the next row says `Ann and Ben joined`. */
  readonly takesSpace: boolean;
  readonly element: JSX.Element;
}

/** Returns the elements of the drawn rows, and spacers for the others. */
export function rowsAndSpacers(rows: readonly PreparedRow[], drawn: DrawnRows | null): JSX.Element[] {
  if (drawn === null) return rows.map(({ element }) => element);

  const elements: JSX.Element[] = [];
  let skipped: PreparedRow[] = [];
  const addSpacer = (): void => {
    if (skipped.length === 0) return;
    const ids = skipped.flatMap((row) => row.ids).join();
    elements.push(<Spacer key={`for ${ids}`} ids={ids} rowCount={skipped.length} drawn={drawn} />);
    skipped = [];
  };

  for (const row of rows) {
    const isDrawn = !row.takesSpace || row.ids.some((id) => drawn.ids.has(id));
    if (isDrawn || skipped.length === ROWS_PER_SPACER) addSpacer();
    if (isDrawn) elements.push(row.element);
    else skipped.push(row);
  }
  addSpacer();
  return elements;
}

interface SpacerProps {
  /** The IDs of the lines that it stands for, separated by commas. */
  readonly ids: string;
  readonly rowCount: number;
  readonly drawn: DrawnRows;
}

function Spacer({ ids, rowCount, drawn: { draw, watch } }: SpacerProps): JSX.Element {
  const ref = useRef<HTMLLIElement>(null);
  useEffect(() => {
    const spacer = ref.current;
    return spacer === null ? undefined : watch(spacer, (isNear) => isNear && draw(idsOf(spacer)));
  }, [watch]);

  const height = `${rowCount * ESTIMATED_ROW_PX}px`;
  return <li class="undrawn" ref={ref} data-ids={ids} aria-hidden="true" style={{ height }} />;
}

const idsOf = (spacer: HTMLElement): readonly number[] => spacer.dataset['ids']?.split(',').map(Number) ?? [];
