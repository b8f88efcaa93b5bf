/* Closing a direct conversation. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { RealCluster } from '../../support/real-cluster.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { fillLivedInChat } from './lived-in-chat.ts';
import { visit } from './visit.ts';

let cluster: RealCluster;
let browser: Browser;
beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

it('a closed conversation leaves the sidebar of all devices, until its next message (needs Chromium)', async () => {
  const { hero, accounts, unreadPartners } = await fillLivedInChat(cluster);
  const partner = unreadPartners[0]!;
  const laptop = await visit(cluster, browser, hero, 'laptop');
  const phone = await visit(cluster, browser, hero, 'phone');
  const rows = [laptop, phone].map(({ page }) => page.locator(`.sidebar li[data-name="${partner}"]`));
  const rowCounts = () => Promise.all(rows.map((row) => row.count()));

  await rows[0]!.click({ button: 'right' });
  await laptop.page.getByRole('button', { name: 'Close conversation' }).click();
  await expect.poll(rowCounts).toEqual([0, 0]);

  // It has a row while it is on the screen, and stays closed.
  await laptop.openConversation(partner);
  await expect.poll(rowCounts).toEqual([1, 0]);
  await laptop.openConversation('#general');
  await laptop.page.reload();
  await laptop.page.locator('.sidebar li[data-name="#general"]').waitFor();
  expect(await rowCounts()).toEqual([0, 0]);

  await accounts.post(partner, hero.name, 'one more thing');
  for (const row of rows) await row.locator('.entry.unread', { hasText: 'one more thing' }).waitFor();
  expect([...laptop.errors, ...phone.errors]).toEqual([]);
});
