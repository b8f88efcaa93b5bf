import type { Page } from 'playwright-core';

/** The boxes around the panes and their headers. If one of them scrolls, a header leaves its place. */
const FRAMES = 'html, body, #page, .app, .app > .side, .app > main, .conversation';

/**
 * Checks that only the panes of the signed-in page scroll. Returns a line for each frame that is scrolled, or
 * that a user, a script or the focus could scroll.
 */
export async function scrollingFrames(page: Page): Promise<readonly string[]> {
  await page.locator('.app').waitFor();

  return page.locator(FRAMES).evaluateAll((frames) =>
    frames.flatMap((frame) => {
      const name = [frame.localName, ...frame.classList].join('.');
      const { overflowX, overflowY } = getComputedStyle(frame);
      const axes = [
        { direction: 'down', overflow: overflowY, excess: frame.scrollHeight - frame.clientHeight },
        { direction: 'sideways', overflow: overflowX, excess: frame.scrollWidth - frame.clientWidth },
      ];

      // The document scrolls whatever its style is. Another box also does with `hidden`, but not with `clip`.
      const canScroll = (overflow: string): boolean =>
        frame === document.documentElement || !['visible', 'clip'].includes(overflow);
      return axes
        .filter(({ overflow, excess }) => excess > 0 && canScroll(overflow))
        .map(({ direction, excess }) => `${name} can scroll ${direction} by ${excess} px`);
    }),
  );
}
