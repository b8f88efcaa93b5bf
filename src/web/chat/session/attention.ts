/* Decides whether anybody is looking at this tab. */

import { MINUTE_MS } from '../../../base/units.ts';
import { Store } from './store.ts';

/** After this long without input, the user counts as away, even if the tab has the focus. */
const IDLE_MS = 5 * MINUTE_MS;

/** Dictation and screen readers can produce `input` and `click` without a key or a pointer. */
const INPUT_EVENTS = ['pointermove', 'pointerdown', 'keydown', 'wheel', 'input', 'click'];

/** Counts how often the user has come back to the tab, from another window or from a pause. */
export const returns = new Store(0);

/** The monotonic clock stops while a laptop sleeps, and the wall clock can be set back. So both count. */
const readClocks = (): Readonly<Record<'monotonicMs' | 'wallMs', number>> => ({
  monotonicMs: performance.now(),
  wallMs: Date.now(),
});
let lastInput = readClocks();

/** Whether the tab has had no input for five minutes. */
export const isIdle = (): boolean =>
  Math.max(performance.now() - lastInput.monotonicMs, Date.now() - lastInput.wallMs) >= IDLE_MS;

export const hasUserFocus = (): boolean => document.visibilityState === 'visible' && document.hasFocus();

/** Whether what is on the screen counts as seen. */
export const isUserWatching = (): boolean => hasUserFocus() && !isIdle();

function onReturn(): void {
  lastInput = readClocks();
  returns.change((count) => count + 1);
}

export function onInput(): void {
  if (isIdle()) onReturn();
  else lastInput = readClocks();
}

/** Starts to watch the user's input. Loading the page counts as one. */
export function watchInput(): void {
  lastInput = readClocks();
  for (const type of INPUT_EVENTS) addEventListener(type, onInput, { capture: true, passive: true });
  // This is the window's event. The page also focuses its fields by itself, which is no input.
  addEventListener('focus', onReturn);
}
