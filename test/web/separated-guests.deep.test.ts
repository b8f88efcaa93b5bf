/* A guest's page after a moderator has separated them from another guest. See `guest-chat.ts`. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat } from './guest-chat.ts';

let cluster: RealCluster;
let browser: Browser;
beforeAll(async () => {
  vi.stubEnv('TEST_LATENCY_MS', '20');
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

it('keeps the messages of a separated guest, and promises no delivery (needs Chromium)', async () => {
  const chat = await GuestChat.fill(cluster, browser);
  await chat.operator('POST', '/registration', { registration: 'invited' });
  await chat.createRoom('#acme');
  for (const name of ['eve', 'hal']) await chat.createGuest(name, '#acme');
  await chat.accounts.post('hal', 'eve', 'hello rival');

  const eve = await chat.signIn('eve');
  const subtitle = (): Promise<string | null> => eve.page.locator('header .who p').textContent();
  await eve.openConversation('hal');
  await expect.poll(subtitle).toContain('Online');

  await chat.accounts.ask('mia', 'remove|#acme|hal');
  await expect.poll(subtitle).toBe('You can write only to the people in your rooms.');

  await eve.page.reload();
  await eve.untilShown('hello rival');
  await eve.send('are you there');
  await eve.page.getByText('You and hal no longer share a room').first().waitFor();
  await expect.poll(subtitle).toBe('You can write only to the people in your rooms.');
  chat.expectNoFaults(eve);
});
