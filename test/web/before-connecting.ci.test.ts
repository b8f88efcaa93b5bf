/* A page that is loaded while no node answers. It knows its account, but not its role or settings. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat, button } from './guest-chat.ts';
import type { Person } from './person.ts';
import { withRepliesHeld } from './slow-link.ts';

describe('the page before it has connected (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let chat: GuestChat;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    chat = await GuestChat.fill(cluster, browser);
    await chat.operator('POST', '/registration', { registration: 'invited' });
    await chat.createRoom('#acme');
    await chat.createGuest('gina', '#acme');
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Opens #acme, loads the page again, and runs an action before the node's first line arrives. */
  async function beforeConnecting(person: Person, action: () => Promise<void>): Promise<void> {
    await person.openConversation('#acme');
    await withRepliesHeld(person.page, async () => {
      await person.page.reload();
      await person.page.locator('.composer').waitFor();
      await action();
    });
  }

  it('takes a reminder and a file, and stores them once it has', async () => {
    const ben = await chat.signIn('ben');
    const { page } = ben;

    await beforeConnecting(ben, async () => {
      await ben.send('/remind me in 2 hours to stretch');
      await page.getByRole('dialog').locator(':focus').waitFor();
      await page.keyboard.press('Enter');
      await page.keyboard.press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'detached' });

      const file = { name: 'map.bin', mimeType: 'application/octet-stream', buffer: Buffer.from('map') };
      await page.locator('.composer [type=file]').first().setInputFiles(file);
      await ben.send('the way');
    });

    await page.locator('.message[data-id]', { hasText: 'map.bin' }).waitFor();
    await page.getByRole('link', { name: /^Later/ }).click();
    await page.locator('main').getByText('stretch').waitFor();
    await page.getByText('Not sent yet').waitFor({ state: 'detached' });
    chat.expectNoFaults(ben);
  });

  it("shows no defaults in place of the account's settings", async () => {
    const mia = await chat.signIn('mia');
    const dialog = mia.page.getByRole('dialog');

    await beforeConnecting(mia, async () => {
      await mia.openSettings('You');
      await dialog.getByLabel('Theme').waitFor();
      expect(await dialog.getByLabel('Status', { exact: true }).count()).toBe(0);

      await dialog.getByRole('tab', { name: 'Notifications' }).click();
      await dialog.getByRole('tab', { name: 'Notifications', selected: true }).waitFor();
      expect(await dialog.innerText()).not.toContain('Quiet hours');

      await dialog.getByRole('tab', { name: 'Account' }).click();
      await button(mia, 'Sign out').waitFor();
      expect(await dialog.innerText()).not.toContain('Your devices');
    });

    await dialog.getByText('Your devices', { exact: true }).waitFor();
  });

  it("offers a guest none of the members' controls, and requests nothing that guests are refused", async () => {
    const gina = await chat.signIn('gina');
    const { page } = gina;
    const forMembers = page.getByRole('button', {
      name: /^(New room|All rooms|Add people|Browse rooms|Administration|Invite a colleague)$/,
    });

    await beforeConnecting(gina, async () => {
      for (const opener of ['Sidebar menu', 'All people']) {
        await button(gina, opener).first().click();
        await page.getByRole('dialog').waitFor();
        expect(await forMembers.count(), opener).toBe(0);
        expect(await page.getByRole('tab').count(), opener).toBe(0);
        await page.keyboard.press('Escape');
      }
      expect(await button(gina, 'New message').count()).toBe(0);
      await gina.send('hello');
    });

    await page.locator('.message[data-id]', { hasText: 'hello' }).waitFor();
    await button(gina, 'New message').waitFor();
    expect(await forMembers.count()).toBe(0);
    chat.expectNoFaults(gina);
  });
});
