/* Browser tests of a phone's list, composer and search, and of the page while it reaches no node. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 760 }, hasTouch: true, isMobile: true };

describe('the chat page on a phone (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let asBen: (...lines: readonly string[]) => Promise<void>;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    const ben = await cluster.connect('n1');
    asBen = async (...lines) => {
      for (const line of lines) await ben.ask(line);
    };
    await asBen(
      '1|ben',
      'welcome',
      'create|#shed|all',
      '3|#shed|The stove is at https://example.com',
      '3|#shed|The stove works',
    );
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Signs in a new member of #general and #shed, who sees the list of conversations. */
  const signUp = async (name: string): Promise<Person> => {
    const client = await cluster.connect('n1');
    for (const line of [`1|${name}`, 'welcome', 'join|#shed']) await client.ask(line);
    const person = await Person.open(cluster, 'n1', name, browser, PHONE);
    await person.signIn();
    await person.page.getByRole('link', { name: 'shed' }).waitFor();
    return person;
  };

  it('lists unread conversations first, but moves no row under a finger', async () => {
    const { page } = await signUp('ann');
    const names = page.locator('.list a:is(.room, .person) .name');
    const input = await page.context().newCDPSession(page);

    await input.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: 200, y: 700 }] });
    await asBen('3|#shed|@ann look', '3|#general|Good morning', '3|ann|Lunch?');
    await until('the messages have arrived', async () => (await page.title()).startsWith('(2)'));
    expect(await names.allTextContents()).toEqual(['general', 'shed']);

    await input.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
    await page.getByRole('main').getByRole('heading', { name: 'Unread' }).waitFor();
    expect(await names.allTextContents()).toEqual(['ben', 'shed', 'general']);
    expect(await page.locator('.list .count').allTextContents()).toEqual([
      '1 unread',
      '@ 1 for you',
      '1 unread',
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  it('shows the format buttons while the user writes, without moving the field or losing a tap', async () => {
    const cleo = await signUp('cleo');
    await cleo.openConversation('#shed');
    const { page } = cleo;
    const field = page.getByRole('textbox', { name: /^Message to/ });
    const bold = page.getByRole('button', { name: 'Bold' });
    const place = await field.boundingBox();
    expect(await bold.isVisible()).toBe(false);

    await field.tap();
    await bold.tap();
    expect([await field.inputValue(), await field.boundingBox()]).toEqual(['****', place]);

    await page.locator('.message button.author').last().tap();
    await page.getByRole('link', { name: 'Write a direct message' }).waitFor();
    await page.locator('.format-bar').waitFor({ state: 'hidden' });
  });

  it('shows search results with author and year, below buttons that change the filters', async () => {
    const { page } = await signUp('dora');
    const field = page.getByPlaceholder('Search');
    await typeInto(field, 'stove from:ben');
    expect(await page.locator('.found .head').first().textContent()).toMatch(/^ben #shed .*20\d\d/);

    await page.getByRole('button', { name: 'Links' }).tap();
    await page.getByRole('button', { name: 'From ben' }).tap();
    await page.getByText('1 message for “stove has:link”').waitFor();

    await page.getByRole('button', { name: 'Since' }).tap();
    await page.getByLabel('On this day or later').and(page.locator(':focus')).waitFor();
  });

  it('explains an outage in a room and in the search, and loads both afterwards', async () => {
    const [reader, searcher] = [await signUp('emil'), await signUp('fay')];
    await cluster.kill('n1');
    await reader.openConversation('#shed');
    await typeInto(searcher.page.getByPlaceholder('Search'), 'stove');
    for (const { page } of [reader, searcher])
      await page.locator('main').getByText('No server can be reached. This will load when').waitFor();

    cluster.start('n1');
    for (const { page, errors } of [reader, searcher]) {
      await page.getByText('The stove works').waitFor();
      expect([await page.locator('.stalled').count(), errors]).toEqual([0, []]);
    }
  });
});
