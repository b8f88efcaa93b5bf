import type { Page } from 'playwright-core';

/** The cluster page renders this often anyway. */
const FRAME_MS = 100;

/**
 * Gives the documents that a page loads from now on ten animation frames a second. At sixty, the diagram of
 * the cluster page keeps a core busy. Playwright's own scripts still get every frame.
 */
export async function limitFrames(page: Page): Promise<void> {
  await page.addInitScript((frameMs) => {
    Object.assign(globalThis, {
      requestAnimationFrame: (show: FrameRequestCallback) =>
        setTimeout(() => show(performance.now()), frameMs),
      cancelAnimationFrame: (frame: number) => clearTimeout(frame),
    });
  }, FRAME_MS);
}
