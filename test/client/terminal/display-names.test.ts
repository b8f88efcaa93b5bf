/*
 * The terminal client looks up an author's display name before it prints a line. Here the lookup never
 * finishes.
 */

import { expect, it, onTestFinished, vi } from 'vitest';
import { DisplayNames } from '../../../src/client/terminal/display-names.ts';

it('delays lines at most a second for display names that never arrive, and keeps their order', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const names = new DisplayNames(() => new Promise(() => undefined));
  const shown: number[] = [];
  names.whenKnown(['ann'], () => shown.push(1));
  names.whenKnown([], () => shown.push(2));
  expect(shown).toEqual([]);
  vi.advanceTimersByTime(1_000);
  names.whenKnown(['bob'], () => shown.push(3));
  expect(shown).toEqual([1, 2, 3]);
});
