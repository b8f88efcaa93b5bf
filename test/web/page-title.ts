import type { Page } from 'playwright-core';

/** The title of the page's tab without the open conversation, such as `(1) Conclave`. */
export const titleWithoutPlace = async (page: Page): Promise<string> =>
  (await page.title()).replace(/^(\(\d+\) |• )?.* · /, '$1');
