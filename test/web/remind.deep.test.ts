/* `/remind` and _Send later_ in a browser. Each test has its own Mia, who is in two rooms of her own. */

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

let cluster: RealCluster;
let browser: Browser;
let count = 0;
let [here, team] = ['', ''];
let terminal: LineClient;
let mia: Person;
let page: Page;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  await (await cluster.connect('n1')).askAll('#q|1|zoe');
});
beforeEach(async () => {
  count += 1;
  [here, team] = [`#random${count}`, `#team${count}`];
  terminal = await cluster.connect('n1');
  for (const line of [`1|mia${count}`, `create|${here}|all`, `create|${team}|all`]) await query(line);

  mia = await Person.open(cluster, 'n1', `mia${count}`, browser, {
    timezoneId: 'Asia/Tokyo',
    serviceWorkers: 'block',
  });
  page = mia.page;
  await mia.signIn();
  await mia.openConversation(here);
});
afterEach(async () => {
  cluster.signal('n1', 'SIGCONT');
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

const query = async (line: string) => (await terminal.askAll(`#q|${line}`)).join('\n');
const button = (name: string) => page.getByRole('button', { name, exact: true });
const dialog = () => page.getByRole('dialog');
const composer = () => page.locator('.composer textarea').last();

/** Types a command, and presses Enter without waiting for its dialog. */
async function remind(words: string, enters: number): Promise<void> {
  await typeInto(composer(), `/remind ${words}`);
  for (let pressed = 0; pressed < enters; pressed += 1) await page.keyboard.press('Enter');
}

describe('/remind (needs Chromium)', () => {
  it('stores the typed time, a private repeat, and a post in the named room', async () => {
    await remind('me to call Bob tomorrow at 3pm', 2);
    await page.getByText('Your reminder is set for').waitFor();
    await remind('me to plan every Monday', 2);
    await page.getByText('Your reminder is set: Every Mon').waitFor();

    await remind(`${team} standup every weekday at 9:30`, 1);
    await dialog().getByText('Time taken from “every weekday at 9:30”.').waitFor();
    await dialog().locator('.form-actions').getByText(team).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press('Enter');
    await page.getByText(`Scheduled in ${team}`).waitFor();

    const list = await query('later');
    expect(list).toMatch(/kind=reminder.*T06:00:00.*\|call Bob$/m);
    expect(list).toMatch(/kind=reminder.*mon 09:00 Asia\/Tokyo.*\|plan$/m);
    expect(list).toMatch(new RegExp(`mon,tue,wed,thu,fri 09:30 Asia/Tokyo;to=${team}\\|standup$`, 'm'));
    expect(await composer().inputValue()).toBe('');

    await remind('list', 1);
    await page.locator('.later li', { hasText: 'call Bob' }).waitFor();
    expect(mia.errors).toEqual([]);
  });

  it.each([
    ['me to leave at 3', 'Choose a day and a time.'],
    ['me in 20 minutes', 'Write a text first.'],
    ['@zoe to leave at 3pm', 'To remind a person, schedule a direct message.'],
    ['#nowhere to leave at 3pm', '#nowhere is not a room that you have joined'],
  ])('stores nothing for "%s", and leaves the command in the composer', async (words, problem) => {
    await remind(words, 2);
    await page.getByText(problem).first().waitFor();
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });

    expect(await composer().inputValue()).toBe(`/remind ${words}`);
    expect(await query('later')).not.toContain('kind=');
  });

  it('is not posted by Enter if another text has landed above it', async () => {
    const text = 'a caption\n/remind me to see the doctor';
    await typeInto(composer(), text);
    await page.keyboard.press('Enter');
    await page.getByText('/remind works only at the start').waitFor();

    expect(await composer().inputValue()).toBe(text);
    expect(await query(`history|${here}`)).not.toContain('doctor');
  });

  it('does not offer a note again that already waits in Later', async () => {
    await remind('me tomorrow', 1);
    await typeInto(dialog().locator('textarea'), 'see the doctor');
    cluster.signal('n1', 'SIGSTOP');
    await page.keyboard.press('Enter');
    await until('the command has left the composer', async () => (await composer().inputValue()) === '');
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });

    await remind('me tomorrow', 1);
    expect(await dialog().locator('textarea').inputValue()).toBe('');
  });

  it('preselects nothing without its script, and loads it at the next use', async () => {
    await page.route('**/times-en-*', (route) => route.abort());
    await page.reload();
    await button('Send later').waitFor();
    await remind('me to call in 2 hours', 2);
    await dialog().getByText('Choose a day and a time.').waitFor();
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });

    await page.unrouteAll();
    await remind('me to call in 2 hours', 2);
    await page.getByText('Your reminder is set for').waitFor();
  });

  it('opens its dialog, and is not offered as a message, after a reload without a connection', async () => {
    const cached = await Person.open(cluster, 'n1', mia.name, browser);
    page = cached.page;
    await cached.signIn();
    await cached.openConversation(here);
    await page.evaluate(() => navigator.serviceWorker.ready.then(() => null));
    await page.reload();
    await typeInto(composer(), '/remind me to resign tomorrow');

    await page.context().setOffline(true);
    await page.reload();
    await composer().press('Enter');
    await expect.poll(() => dialog().getByRole('textbox').first().inputValue()).toMatch(/^resign/);
    expect(await button('Send as message').count()).toBe(0);
    expect(await composer().inputValue()).toBe('/remind me to resign tomorrow');
  });

  it('sets a private reminder from a thread', async () => {
    await query(`3|${here}|the plan`);
    const id = await page.locator('.message[data-id]', { hasText: 'the plan' }).getAttribute('data-id');
    await query(`comment|${id}|a detail`);
    await page.getByRole('button', { name: /1 reply/ }).click();
    await page.getByLabel('Your reply').waitFor();

    await remind('me to answer in 2 hours', 2);
    await page.getByText('Your reminder is set for').waitFor();
    expect(await query('later')).toMatch(/kind=reminder.*\|answer$/m);
    expect(await composer().inputValue()).toBe('');
  });
});

describe('a timer from the composer (needs Chromium)', () => {
  it('moves its text to Later while the node is silent, and takes a second text', async () => {
    cluster.signal('n1', 'SIGSTOP');
    for (const text of ['first post', 'second post', '/remind me to call in 2 hours']) {
      await typeInto(composer(), text);
      if (text.startsWith('/')) await page.keyboard.press('Enter');
      else await button('Send later').click();
      await dialog().locator('[type=submit]').click();
      await button('One moment…').waitFor();
      await page.keyboard.press('Escape');
      await page.getByText('Your text waits in Later').waitFor();
      expect(await composer().inputValue()).toBe('');
    }

    cluster.signal('n1', 'SIGCONT');
    await page.reload();
    await page.getByText('2 messages are scheduled').waitFor();
    await expect.poll(async () => (await query('later')).match(/kind=/g)).toHaveLength(3);
    expect(await composer().inputValue()).toBe('');
  });

  it('gets the warnings of a sent message, also when it is edited in Later', async () => {
    const warning = /zoe is not in this conversation, and won’t be notified\. @nemo will notify nobody/;
    await typeInto(composer(), '@zoe and @nemo, *look*');
    await button('Send later').click();
    await dialog().getByText(warning).waitFor();
    await dialog().getByText('one star').waitFor();
    await button('Schedule').click();
    await dialog().waitFor({ state: 'detached' });
    await page.getByText(warning).waitFor();

    await page.getByRole('link', { name: 'Show in Later' }).click();
    await page.locator('.later').getByRole('button', { name: /^Edit/ }).click();
    await dialog().getByText(warning).waitFor();
    await dialog().getByRole('button', { name: 'Add' }).click();
    await expect.poll(() => query(`members|${here}`)).toContain('zoe');
  });
});
