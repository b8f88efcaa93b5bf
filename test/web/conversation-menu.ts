/* Uses the menu in the header of the open conversation, in any language. */

import type { Page } from 'playwright-core';

export const openHeaderMenu = (page: Page): Promise<void> =>
  page.locator('[data-conversation] > header button:has(.icon-more)').click();

/** Opens the dialog about the room or the person. */
export async function openDetails(page: Page): Promise<void> {
  await openHeaderMenu(page);
  await page.locator('.menu .item:has(.icon-info)').click();
  await page.locator('dialog > .dialog').waitFor();
}
