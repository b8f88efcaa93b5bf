/*
 * Moves the focus to a place nearby when the focused element is removed, hidden or disabled. Browsers drop it
 * on `<body>`, where the arrow keys do nothing and a screen reader starts again from the top.
 *
 * A component that knows a better place focuses that itself, in an effect, which runs before this does.
 */

import { isOnScreen, rowsIn } from '../messages/row-events.ts';
import { findInOrder, focusFirst, isUsable, opensKeyboard, precedes, tabStopsIn } from '../ui/focus.ts';
import { mainEntries, sidebarEntries } from './regions.tsx';

/** One step of the way from the focused element up to `<body>`. */
interface Step {
  readonly parent: HTMLElement;
  readonly child: HTMLElement;
  /** The position of `child` in `parent`. Once the child is removed, its successor stands there. */
  readonly index: number;
}

/**
 * The way up from the element that had the focus last, which is `lastSteps[0].child`. It is empty after a
 * click on the background.
 */
let lastSteps: readonly Step[] = [];

/** Whether the focus is, or was last, in a conversation or thread beside the one that has this element. */
export function isFocusInOtherPanel(element: Element | null): boolean {
  const panel = lastSteps.find(({ child }) => child.matches('.conversation'))?.child;
  return panel !== undefined && isUsable(panel) && !panel.contains(element);
}

/** Starts watching the focus, for the life of the page. */
export function keepFocus(): void {
  /** Whether the last focused element has lost the focus, and no other has accepted it yet. */
  let isLost = false;

  const recordFocus = (): void => {
    const { activeElement } = document;
    if (!(activeElement instanceof HTMLElement) || activeElement === document.body) return;
    lastSteps = stepsFrom(activeElement);
    isLost = false;
  };

  const restoreIfLost = (): void => {
    // A window in the background gets no `focusin`, so the focus may have moved unnoticed.
    const hasFocusMoved = document.activeElement !== lastSteps[0]?.child;
    if (hasFocusMoved) recordFocus();

    const lastFocused = lastSteps[0]?.child;
    if (lastFocused === undefined) return;

    // The keyboard's focus waits on `<main>` while that is loading. It moves on as soon as there is a place
    // for it inside, such as the composer.
    const isWaitingOnMain = lastFocused.matches('main:focus-visible');
    if (isWaitingOnMain) focusQuietly(mainEntries(lastFocused));

    isLost ||= !isUsable(lastFocused);
    if (!isLost) return;

    // The element itself may be usable again since an earlier attempt. Otherwise each of its ancestors is
    // searched, the nearest first.
    const isRestored =
      focusQuietly([lastFocused]) || lastSteps.some((step) => focusQuietly(candidatesAt(step, lastSteps)));
    if (isRestored) recordFocus();
  };

  // A removed or disabled element is handled at once. Only the layout shows that one is hidden, so that check
  // waits for the next frame, which needs the layout anyway.
  let frame = 0;
  const onPageChange = (): void => {
    const focused = lastSteps[0]?.child;
    if (focused?.isConnected === false || focused?.matches(':disabled') === true) restoreIfLost();
    cancelAnimationFrame(frame);
    frame = requestAnimationFrame(restoreIfLost);
  };

  addEventListener('focusin', recordFocus);
  addEventListener('pointerdown', () => {
    lastSteps = [];
  });
  addEventListener('resize', onPageChange);
  new MutationObserver(onPageChange).observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ['class', 'disabled', 'hidden', 'open'],
  });
}

function stepsFrom(element: HTMLElement): readonly Step[] {
  const steps: Step[] = [];
  for (let child = element; child !== document.body && child.parentElement; child = child.parentElement) {
    const parent = child.parentElement;
    steps.push({ parent, child, index: [...parent.children].indexOf(child) });
  }
  return steps;
}

/**
 * Focuses the first candidate that accepts it, and returns whether one did. The user did not ask for this
 * move, so it neither scrolls nor opens an on-screen keyboard.
 */
const focusQuietly = (candidates: readonly HTMLElement[]): boolean =>
  focusFirst(
    candidates.filter((candidate) => !opensKeyboard(candidate)),
    { preventScroll: true },
  );

/** Returns the elements within one ancestor that could take the lost focus, the best first. */
function candidatesAt({ parent, index }: Step, steps: readonly Step[]): readonly HTMLElement[] {
  if (!parent.isConnected) return [];

  // In a list of messages, the focus goes to a message, and never to some link in another one.
  const isInDialog = parent.closest('dialog') !== null;
  if (!isInDialog && parent.closest('.messages') !== null) {
    if (parent.matches('.message')) return [parent];
    return parent.matches('.messages') ? messagesNear(parent, steps) : [];
  }

  if (!isInDialog && parent.closest('.composer') !== null) return findInOrder(parent, 'textarea');
  if (parent.matches('.conversation, main')) return mainEntries(parent);

  // A whole column is gone, or the user has just signed in.
  const main = parent.matches('.app, #page') ? parent.querySelector<HTMLElement>('.app > main') : null;
  if (main !== null) return [...mainEntries(main), main, ...sidebarEntries()];

  // Elsewhere, the next control is best, and then the previous one. A second Enter must not delete anything.
  const controls = tabStopsIn(parent).filter((control) => !control.matches('.danger'));
  const successor = parent.children[index];
  const isEarlier = (control: Element): boolean => successor === undefined || precedes(control, successor);
  return [...controls.filter((control) => !isEarlier(control)), ...controls.filter(isEarlier).toReversed()];
}

/** Returns the message that took the place of the focused one, if it is on the screen, and then the list. */
function messagesNear(messages: HTMLElement, steps: readonly Step[]): readonly HTMLElement[] {
  const list = findInOrder(messages, '.scroller');
  const lostId = steps.find(({ child }) => child.matches('.message[data-id]'))?.child.dataset['id'];
  if (lostId === undefined) return list;

  const rows = rowsIn(messages);
  const neighbor = rows.find((row) => Number(row.dataset['id']) >= Number(lostId)) ?? rows.at(-1);
  return neighbor !== undefined && isOnScreen(neighbor) ? [neighbor, ...list] : list;
}
