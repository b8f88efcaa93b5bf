/* The checks of the tour that only look at the page. Each returns a line for every fault. */

import type { Page } from 'playwright-core';
import { scrollingFrames } from './scrolling-frames.ts';

/** Checks that only panes scroll, and that no pane or dialog is wider than its place. */
export async function layoutFaults(page: Page): Promise<readonly string[]> {
  const panes = page.locator('dialog[open], .sidebar, .list, .activity, .scroller, .directory, header');
  const tooWide = await panes.evaluateAll((boxes) =>
    boxes.flatMap((box) => {
      const name = [box.localName, ...box.classList].join('.');
      const { left, right, top, bottom } = box.getBoundingClientRect();
      const isTooHigh = box.localName === 'dialog' && (top < -1 || bottom > innerHeight + 1);
      if (left < -1 || right > innerWidth + 1 || isTooHigh) return [`${name} sticks out of the window`];

      const scrolls = getComputedStyle(box).overflowX !== 'visible' && box.scrollWidth > box.clientWidth;
      return scrolls ? [`${name} can scroll sideways`] : [];
    }),
  );
  return [...(await scrollingFrames(page)), ...tooWide];
}

/** Checks that a count in the tab's title has a sign that is in the window, and that nothing covers. */
export const signFaults = (page: Page): Promise<readonly string[]> =>
  page.evaluate(() => {
    const [count] = /^(\(\d+\)|•)/.exec(document.title) ?? [];
    if (count === undefined || document.querySelector('dialog[open]') !== null) return [];

    const signs = count === '•' ? '.count, .unread-sign, .edge button' : '.alerts';
    const isSeen = (sign: Element): boolean => {
      const { left, top, width, height } = sign.getBoundingClientRect();
      const onTop = document.elementFromPoint(left + width / 2, top + height / 2);
      // The button for a row's menu lies over its count, and is transparent until the row is pointed at.
      const owner = sign.closest('[data-name]') ?? sign.closest('a, button') ?? sign;
      return width > 0 && owner.contains(onTop);
    };
    return [...document.querySelectorAll(signs)].some(isSeen) ? [] : ["the title's count has no sign"];
  });

/** Closes the open dialogs with Escape, and checks that the focused text field then takes a letter. */
export async function typingFaults(page: Page): Promise<readonly string[]> {
  const dialogs = page.locator('dialog[open]');
  // A dialog can have a list of suggestions, or have opened another dialog.
  for (let presses = 0; presses < 4 && (await dialogs.count()) > 0; presses += 1)
    await page.keyboard.press('Escape');
  if ((await dialogs.count()) > 0) return ['Escape does not close it'];

  const field = page.locator(':is(textarea, input):read-write:focus');
  const textBefore = (await field.count()) > 0 ? await field.inputValue() : null;
  await page.keyboard.type('x');

  const isLost = textBefore !== null && (await field.inputValue()) === textBefore;
  return isLost ? ['the focused field ignores a letter after it has closed'] : [];
}
