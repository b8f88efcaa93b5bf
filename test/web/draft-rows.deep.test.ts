/* The sidebar has a row for each conversation with a draft. `guest-chat.ts` describes the people. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat } from './guest-chat.ts';
import { typeInto } from './typing.ts';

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

it('lists a first message and a closed conversation for as long as they have a draft (needs Chromium)', async () => {
  const chat = await GuestChat.fill(cluster, browser);
  await chat.createRoom('#hall');
  await chat.accounts.ask('sam', '3|ben|lunch?');
  const ben = await chat.signIn('ben');
  const { page } = ben;
  const field = page.locator('.composer textarea');
  const rowsWith = (selector: string) =>
    expect.poll(() =>
      page
        .locator('nav li[data-name]', { has: page.locator(selector) })
        .evaluateAll((rows) => rows.map((row) => row.getAttribute('data-name'))),
    );

  for (const name of ['mia', 'sam']) {
    await ben.openConversation(name);
    await typeInto(field, `dear ${name}`);
  }
  await ben.openConversation('#hall');
  await page.locator('nav li[data-name="sam"] a').click({ button: 'right' });
  await page.getByRole('button', { name: 'Close conversation' }).click();
  await expect.poll(async () => (await chat.accounts.ask('ben', 'chats')).join()).toContain('closed');
  await page.mouse.move(800, 300);
  await rowsWith('.draft').toEqual(['sam', 'mia']);

  await page.reload();
  await rowsWith('.draft').toEqual(['sam', 'mia']);

  for (const name of ['mia', 'sam']) {
    await ben.openConversation(name);
    await expect.poll(() => field.inputValue()).toBe(`dear ${name}`);
    await field.press('ControlOrMeta+a');
    await field.press('Backspace');
  }
  await ben.openConversation('#hall');
  await page.reload();
  await rowsWith('.entry').toEqual(['#hall']);
  chat.expectNoFaults(ben);
});
