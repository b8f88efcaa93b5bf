/* What the page offers after a refusal, a removal or a deletion. `guest-chat.ts` describes the people. */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat, button } from './guest-chat.ts';
import { picture } from './media-bytes.ts';
import type { Person } from './person.ts';
import { typeInto } from './typing.ts';

const dialog = ({ page }: Person): Locator => page.getByRole('dialog');

let cluster: RealCluster;
let browser: Browser;
let chat: GuestChat;
beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  chat = await GuestChat.fill(cluster, browser);
  await chat.operator('POST', '/registration', { registration: 'invited' });
  await chat.createRoom('#acme');
});
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()));
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

describe('the chat page (needs Chromium)', () => {
  it('lets a post whose time has passed get another one, and schedules it once', async () => {
    const ben = await chat.signIn('ben');
    const { page } = ben;
    await ben.openConversation('#acme');
    await typeInto(page.locator('.composer textarea'), '//shrug is gone, @mia');
    const chooseLongAgo = async (): Promise<void> => {
      await page.getByLabel('Custom time').check();
      await page.getByLabel('Date and time').fill('2020-01-01T09:00');
      await button(ben, 'Schedule').click();
    };
    cluster.signal('n1', 'SIGSTOP');
    await button(ben, 'Send later').click();
    await chooseLongAgo();
    await button(ben, 'One moment…').waitFor();
    await page.keyboard.press('Escape');
    cluster.signal('n1', 'SIGCONT');

    await page.locator('.later-entry .unsent.failed').click();
    await button(ben, 'Choose another time').waitFor();
    expect(await button(ben, 'Try again').count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    // After another refusal, the text is still in the list.
    await button(ben, 'Choose another time').click();
    await chooseLongAgo();
    await dialog(ben).getByText('That time has passed.').waitFor();
    await page.keyboard.press('Escape');

    await button(ben, 'Choose another time').click();
    await button(ben, 'Schedule').click();
    await dialog(ben).waitFor({ state: 'detached' });
    expect(await button(ben, 'Choose another time').count()).toBe(0);
    const items = await chat.accounts.ask('ben', 'later');
    expect(items.filter((line) => line.endsWith('|/shrug is gone, @mia'))).toHaveLength(1);
    chat.expectNoFaults(ben);
  });

  it('tells a guest who has removed them, and offers to lift no ban', async () => {
    await chat.createGuest('gus', '#acme');
    const gus = await chat.signIn('gus');
    await gus.openConversation('#acme');
    await gus.page.locator('.composer').waitFor();
    await chat.accounts.ask('mia', 'remove|#acme|gus');
    await gus.page.locator('.join-prompt').getByText('mia removed you from #acme').waitFor();

    const mia = await chat.signIn('mia');
    await mia.openConversation('#acme');
    await mia.page.locator('.member-count').click();
    await button(mia, 'Lift removal gus').waitFor();
    expect(await gus.page.locator('.join-prompt').textContent()).toBe('mia removed you from #acme');
  });

  it('closes a photo that its author deletes', async () => {
    const ben = await chat.signIn('ben');
    await ben.openConversation('#acme');
    await ben.page
      .locator('input[type=file]')
      .setInputFiles({ name: 'plan.png', mimeType: 'image/png', buffer: picture() });
    await ben.page.locator('.attached li').waitFor();
    await ben.send('the plan');
    const message = ben.page.locator('.message[data-id]', { has: ben.page.locator('.picture') });
    await message.locator('.picture').click();
    await dialog(ben).getByText('plan.png').waitFor();

    await chat.accounts.post('mia', '#acme', 'nice');
    await ben.untilShown('nice');
    expect(await dialog(ben).count()).toBe(1);
    await chat.accounts.ask('ben', `delete|${await message.getAttribute('data-id')}`);
    await dialog(ben).waitFor({ state: 'detached' });
  });

  it('takes no past time for a pause, and changes its language without losing a status', async () => {
    const sam = await chat.signIn('sam');
    const { page } = sam;
    await sam.openSettings('Notifications');
    const until = page.getByLabel('Until another time');
    await until.fill('2020-01-01T09:00');
    expect(await until.evaluate((it: HTMLInputElement) => it.validity.rangeUnderflow)).toBe(true);

    await page.getByRole('tab', { name: 'You' }).click();
    await typeInto(page.getByRole('textbox', { name: 'Status' }), 'at lunch');
    await page.getByLabel('Language').selectOption('de');
    await page.keyboard.press('Escape');
    await sam.openSettings('You');
    await button(sam, 'Save').click();
    await page.locator('html[lang=de] nav').waitFor();
    expect((await chat.accounts.ask('sam', 'people')).join()).toContain('at lunch');

    await page.getByRole('button', { name: /^Dein Konto/ }).click();
    await page.getByLabel('Sprache').selectOption('en');
    await page.keyboard.press('Escape');
    await page.locator('html[lang=en] nav').waitFor();
  });
});
