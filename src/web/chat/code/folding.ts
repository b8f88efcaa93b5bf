/* Decides which blocks of code are folded, and keeps the list of messages still when one is toggled. */

import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** A block with more rows is folded. `code.css` then shows fewer, so that unfolding always reveals some. */
const MAX_ROWS = 15;
/** A block with a longer line wraps its lines, because nobody scrolls that far sideways. */
const MAX_UNWRAPPED_LENGTH = 240;
/** The assumed width of a wrapped row, in characters. */
const ROW_LENGTH = 80;
const MAX_REMEMBERED = 50;

/** Returns whether a block wraps its lines, and how many rows it then has. */
export function measureCode(code: string): { readonly wraps: boolean; readonly rows: number } {
  const lines = code.split('\n');
  const wraps = lines.some(({ length }) => length > MAX_UNWRAPPED_LENGTH);
  if (!wraps) return { wraps, rows: lines.length };
  return { wraps, rows: lines.reduce((sum, { length }) => sum + (Math.ceil(length / ROW_LENGTH) || 1), 0) };
}

export const isLongCode = (code: string): boolean => measureCode(code).rows > MAX_ROWS;

/**
 * The keys of the blocks that the user has unfolded, oldest first. The list drops rows that are far from the
 * viewport, and would shift if one came back with another height.
 */
const unfoldedKeys = new Set<string>();

/** Returns whether a block is unfolded, and the function that toggles it. */
export function useFolding(block: RefObject<Element | null>, key: string): readonly [boolean, () => void] {
  const [isUnfolded, setIsUnfolded] = useState(() => unfoldedKeys.has(key));
  /** The block's place on the screen just before it was toggled. */
  const before = useRef<DOMRect | undefined>(undefined);

  // The list is anchored at its bottom, so a block would grow upwards. Unfolding instead keeps the first line
  // in place, and folding keeps the button in place.
  useLayoutEffect(() => {
    if (before.current === undefined || block.current === null) return;
    const edge = isUnfolded ? 'top' : 'bottom';
    const shift = block.current.getBoundingClientRect()[edge] - before.current[edge];
    block.current.closest('.scroller')?.scrollBy({ top: shift, behavior: 'instant' });

    // Unfolding can push the button off the screen, so a keyboard user continues from the code.
    if (isUnfolded && block.current.querySelector('.unfold:focus-visible') !== null)
      block.current.querySelector('pre')?.focus({ preventScroll: true });
  }, [isUnfolded]);

  const toggle = (): void => {
    before.current = block.current?.getBoundingClientRect();
    setIsUnfolded(!isUnfolded);

    if (isUnfolded) unfoldedKeys.delete(key);
    else unfoldedKeys.add(key);
    const [oldestKey = ''] = unfoldedKeys;
    if (unfoldedKeys.size > MAX_REMEMBERED) unfoldedKeys.delete(oldestKey);
  };
  return [isUnfolded, toggle];
}
