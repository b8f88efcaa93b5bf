/* Finds the elements that can take the keyboard focus. */

import { TEXT_FIELD_SELECTOR, hasKeyboard } from './elements.tsx';

const TAB_STOP_SELECTOR =
  ':is(a[href], button, input, select, textarea, summary, [tabindex]):not([tabindex="-1"])';

/** Whether an element is on the page, and neither hidden nor disabled. */
export const isUsable = (element: Element): boolean =>
  element.getClientRects().length > 0 &&
  !element.matches(':disabled') &&
  getComputedStyle(element).visibility === 'visible';

/** Returns the elements inside `parent` that the Tab key can visit, in their order. */
export const tabStopsIn = (parent: Element): HTMLElement[] => [
  ...parent.querySelectorAll<HTMLElement>(TAB_STOP_SELECTOR),
];

/** Returns the matches of the first selector, followed by those of the second, and so on. */
export const findInOrder = (parent: Element, ...selectors: readonly string[]): HTMLElement[] =>
  selectors.flatMap((selector) => [...parent.querySelectorAll<HTMLElement>(selector)]);

/** Whether `element` comes before `other` in the document, or contains it. */
export const precedes = (element: Element, other: Element): boolean =>
  (element.compareDocumentPosition(other) & Node.DOCUMENT_POSITION_FOLLOWING) !== 0;

/** Focuses the first candidate that accepts the focus. Returns whether there was one. */
export function focusFirst(candidates: readonly HTMLElement[], options?: FocusOptions): boolean {
  return candidates.some((candidate) => {
    candidate.focus(options);
    return document.activeElement === candidate;
  });
}

/** Whether focusing this element would open an on-screen keyboard, which covers half of the page. */
export const opensKeyboard = (element: Element): boolean =>
  element.matches(TEXT_FIELD_SELECTOR) && !hasKeyboard();

/** Whether the focus is in a text field outside this element. A late reply must then not move it. */
export function isTypingOutside(element: Element | null): boolean {
  const focused = document.activeElement;
  return focused?.matches(TEXT_FIELD_SELECTOR) === true && element?.contains(focused) !== true;
}
