/* The list of Later, and the buttons on a reminder's message. Each test has its own Mia. */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

let cluster: RealCluster;
let browser: Browser;
let count = 0;
let terminal: LineClient;
let mia: Person;
let page: Page;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
beforeEach(async () => {
  count += 1;
  terminal = await cluster.connect('n1');
  await run(`1|mia${count}`);
  mia = await Person.open(cluster, 'n1', `mia${count}`, browser);
  ({ page } = mia);
  await mia.signIn();
  await openLater();
});
afterEach(async () => {
  await page.context().close();
  expect(mia.errors).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

async function run(...lines: string[]): Promise<void> {
  for (const line of lines) await terminal.askAll(`#q|${line}`);
}

const button = (name: string | RegExp, within: Page | Locator = page) =>
  within.getByRole('button', { name, exact: true });
const buttonsOf = (row: Locator) => row.getByRole('button').allTextContents();
const message = (text: string) => page.locator('.message[data-id]', { hasText: text });
const item = (text: string) => page.locator('.later li', { hasText: text });
const openLater = () => page.locator('.later-entry').click();
const expectAccessible = async () => expect(await accessibilityViolations(page)).toEqual([]);

describe('a due reminder (needs Chromium)', () => {
  it("leaves the title's count when it is done or snoozed in Later", async () => {
    await run('remind|now||tea', 'remind|now||lunch');
    await expect.poll(() => page.title()).toMatch(/^\(2\) /);
    await item('lunch')
      .getByText(/^Today, /)
      .waitFor();
    await expectAccessible();

    await button('Done', item('tea')).press('Enter');
    await expect.poll(() => page.title()).toMatch(/^\(1\) /);
    await button('Snooze', item('lunch')).press('Enter');
    await expectAccessible();
    await button(/^Tomorrow at/).press('Enter');
    await item('lunch')
      .getByText(/^Tomorrow, 9:00/)
      .waitFor();
    await expect.poll(() => page.title()).toMatch(/^Later/);
  });

  it('is done or snoozed on its message, whose text stays', async () => {
    await run('remind|now||tea', 'remind|now||lunch');
    await button('Done', item('lunch')).waitFor();
    await mia.openConversation('RemindServ');
    await button('Done', message('tea')).waitFor();
    await expectAccessible();

    await button('Done', message('tea')).press('Enter');
    await button('Snooze', message('tea')).waitFor({ state: 'detached' });
    await button('Snooze', message('lunch')).press('Enter');
    await button('Custom time').press('Enter');
    await page.getByRole('dialog', { name: 'Snooze' }).getByLabel('In 20 minutes').check();
    await button('Save').press('Enter');

    await page.getByTitle('Needs attention').waitFor({ state: 'detached' });
    expect(await mia.messages()).toEqual(['Reminder: tea', 'Reminder: lunch']);
    expect(await page.locator('.message .actions > *').count()).toBe(0);
  });
});

describe('the list of Later (needs Chromium)', () => {
  it('offers no Done for a repeat, and asks before it deletes one', async () => {
    await run('remind|mon 09:00 UTC||report');
    await expect
      .poll(() => buttonsOf(item('Every Mon')))
      .toEqual(['Edit repeating reminder', 'Delete repeating reminder']);

    await button('Delete repeating reminder').press('Enter');
    const dialog = page.getByRole('dialog', { name: 'Delete this reminder and all its repeats?' });
    await button('Delete', dialog).press('Enter');
    await item('Every Mon').waitFor({ state: 'detached' });
  });

  it('shows the rest of a kind with its filter, which stays until a link leads to Later', async () => {
    const tomorrow = new Date(Date.now() + 86_400_000).toISOString();
    await run(...[1, 2, 3, 4, 5, 6, 7].map((it) => `remind|${tomorrow}||note ${it}`));
    await run(`schedule|${mia.name}|${tomorrow}|a post`);
    await item('a post').waitFor();
    expect(await item('note').count()).toBe(5);

    await button(/^Show all 7/).press('Enter');
    await item('note 7').waitFor();
    expect(await item('a post').count()).toBe(0);
    await page.locator('.later :focus').waitFor();

    await mia.openConversation(mia.name);
    await page.goBack();
    await item('note 7').waitFor();
    await mia.openConversation(mia.name);
    await page.getByRole('link', { name: 'Show in Later' }).click();
    await item('a post').waitFor();
  });

  it('marks a saved block of code without making its message taller', async () => {
    await mia.openConversation(mia.name);
    await mia.send('```\nconst a = 1;\n```');
    const id = await message('const a').getAttribute('data-id');
    const height = async () => (await message('const a').boundingBox())?.height;
    const before = await height();

    await run(`save|${id}`);
    await message('const a').getByTitle('Saved for later').waitFor();
    expect(await height()).toBe(before);
  });
});
