/* Catching up on threads and Activity in the lived-in chat. */

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../../support/real-cluster.ts';
import { accessibilityViolations } from '../accessibility.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { fillLivedInChat, type LivedInChat } from './lived-in-chat.ts';
import { isInView, visit, type Device } from './visit.ts';

const DEVICES: readonly Device[] = ['laptop', 'phone'];

describe('threads in the lived-in chat (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let chat: LivedInChat;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    chat = await fillLivedInChat(cluster);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Begins a thread of the hero's, in which the administrator writes these replies. */
  async function beginThread(title: string, replies: readonly string[]): Promise<number> {
    const root = await chat.accounts.post(chat.hero.name, '#design', title);
    await chat.accounts.askAll(
      chat.admin.name,
      replies.map((text) => `comment|${root}|${text}`),
    );
    return root;
  }
  const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `reply ${at + 1}.`);

  /** Opens Activity. The list that it returns gets each command that marks something there. */
  async function openActivity(device: Device): Promise<{ page: Page; marks: string[] }> {
    const { page } = await visit(cluster, browser, chat.hero, device);
    const marks: string[] = [];
    page.on('websocket', (socket) =>
      socket.on('framesent', ({ payload }) => marks.push(...(String(payload).match(/\w+-read\|.*/g) ?? []))),
    );

    await page.evaluate(() => void (location.hash = '/activity'));
    await page.reload();
    await page.locator('.activity a.entry').first().waitFor();
    return { page, marks };
  }

  const rowOf = (page: Page, text: string) => page.locator('.activity a.entry', { hasText: text });
  const belowDivider = (page: Page) => page.locator('.thread .day.unread + .message .text');

  async function leaveThread(page: Page, device: Device): Promise<void> {
    if (device === 'phone') await page.goBack();
    else await page.getByRole('link', { name: /^Activity/ }).click();
    await page.locator('.activity').waitFor();
  }

  async function scrollThroughThread(page: Page): Promise<void> {
    const scroller = page.locator('.thread .scroller');
    await scroller.hover();
    await expect
      .poll(async () => {
        await page.mouse.wheel(0, 2_000);
        return scroller.evaluate(({ scrollTop }) => Math.abs(scrollTop));
      })
      .toBeLessThan(2);
  }

  it.each(DEVICES)(
    'open at the first unread reply, and later where the user stopped, on a %s',
    async (device) => {
      const title = `Where I stopped on a ${device}`;
      await beginThread(title, numbered(80));
      const { page } = await openActivity(device);

      await rowOf(page, title).click();
      await expect.poll(() => belowDivider(page).textContent()).toBe('reply 1.');
      await expect.poll(() => isInView(belowDivider(page))).toBe(true);
      expect(await accessibilityViolations(page)).toEqual([]);

      await leaveThread(page, device);
      await page.locator('.activity a.entry.unread', { hasText: title }).click();
      await expect.poll(() => belowDivider(page).textContent()).toMatch(/^reply ([5-9]|[123]\d)\.$/);
      await expect.poll(() => isInView(belowDivider(page))).toBe(true);

      await scrollThroughThread(page);
      await leaveThread(page, device);
      await expect.poll(() => rowOf(page, title).getAttribute('class')).not.toContain('unread');
    },
  );

  it.each(DEVICES)('have their summary after a jump, far from their replies, on a %s', async (device) => {
    const { accounts, admin, hero } = chat;
    const room = `#far-${device}`;
    const otherPosts = numbered(250).map((text) => `3|${room}|${text}`);
    await accounts.askAll(admin.name, [`create|${room}|all`]);
    const earlier = await accounts.post(admin.name, room, 'Who has the tent?');
    const question = await accounts.post(admin.name, room, 'Who has the stove?');
    const comments = [earlier, question, question, question].map((id) => `comment|${id}|I do`);
    await accounts.askAll(admin.name, [...otherPosts, ...comments, ...otherPosts]);
    await accounts.askAll(hero.name, [`join|${room}`]);

    const { page } = await visit(cluster, browser, hero, device);
    await page.evaluate((id) => void (location.hash = `/${id}`), question);
    const summary = page.locator(`.message[data-id="${question}"] .reply-count`);
    await expect.poll(() => summary.textContent()).toContain('3 replies');
    await expect.poll(() => isInView(summary)).toBe(true);

    await accounts.askAll(admin.name, [`comment|${question}|And the gas`]);
    await expect.poll(() => summary.textContent()).toMatch(/4 replies.*New$/);
    await summary.click();
    await page.locator('.thread').getByText('And the gas').waitFor();
  });

  it('leave the replies above a linked mention unread, and offer to go there', async () => {
    await beginThread('Skipped', [
      '@mia first question',
      ...numbered(30),
      '@mia in between',
      ...numbered(30),
      '@mia second question',
    ]);
    const { page } = await openActivity('laptop');

    await rowOf(page, 'second question').click();
    await page.locator('.thread .to-unread').waitFor();
    await leaveThread(page, 'laptop');
    expect(await rowOf(page, 'first question').getAttribute('class')).toContain('unread');

    await rowOf(page, 'second question').click();
    await page.locator('.thread .to-unread button').first().click();
    await expect.poll(() => isInView(belowDivider(page))).toBe(true);
    await leaveThread(page, 'laptop');
    await expect.poll(() => rowOf(page, 'first question').getAttribute('class')).not.toContain('unread');
    expect(await rowOf(page, 'in between').getAttribute('class')).toContain('unread');
  });

  it.each(DEVICES)(
    'Activity keeps its filter and position, and a new filter starts at the top, on a %s',
    async (device) => {
      const { page } = await openActivity(device);
      const list = page.locator('.activity');
      const top = () => list.evaluate(({ scrollTop }) => Math.round(scrollTop));

      const row = list.locator('a.entry').nth(25);
      await expect.poll(async () => (await list.evaluate((it) => it.scrollBy(0, 600)), row.count())).toBe(1);
      await row.scrollIntoViewIfNeeded();
      await row.hover();
      const before = await top();
      await row.click();
      await page.locator('[data-conversation]').waitFor({ state: 'attached' });
      await leaveThread(page, device);
      await expect.poll(top).toBe(before);

      await page.getByRole('button', { name: 'Unread', exact: true }).click();
      await expect.poll(top).toBe(0);
      expect(await list.locator('a.entry:not(.unread)').count()).toBe(0);
      expect(await accessibilityViolations(page)).toEqual([]);

      const first = await list.locator('a.entry', { hasText: 'mentioned' }).first().getAttribute('href');
      await list.locator(`a.entry[href="${first}"]`).first().click();
      await page.locator('[data-conversation]').waitFor({ state: 'attached' });
      await leaveThread(page, device);
      await page.getByRole('button', { name: 'Unread', pressed: true }).waitFor();
      expect(await list.locator(`a.entry[href="${first}"]`, { hasText: 'mentioned' }).count()).toBe(0);
    },
  );

  it('read 300 replies with one command, and leave a mention in another thread unread', async () => {
    await beginThread('The invoice', ['@mia please approve the invoice']);
    const root = await beginThread('The long one', numbered(300));
    const { page, marks } = await openActivity('laptop');
    const count = async () => parseInt((await page.locator('.above .count.alerts').first().textContent())!);
    await rowOf(page, 'approve the invoice').waitFor();
    await page.getByRole('button', { name: 'Unread', exact: true }).click();

    await rowOf(page, 'The long one').click();
    await expect.poll(() => belowDivider(page).textContent()).toBe('reply 1.');
    const before = await count();
    await scrollThroughThread(page);
    await expect.poll(count).toBe(before - 300);
    expect(marks).toEqual([`thread-read|${root}|${root + 300}`]);

    // A new page finds the mention below the 300 entries that are read.
    await leaveThread(page, 'laptop');
    await page.reload();
    await page.locator('.activity a.entry.unread', { hasText: 'approve the invoice' }).waitFor();
    await expect.poll(count).toBe(before - 300);
  });
});
