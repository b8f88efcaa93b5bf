/* Browser tests of the thread panel, the sidebar and the search form. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Accounts } from './lived-in/accounts.ts';
import { scrollingFrames } from './lived-in/scrolling-frames.ts';
import { times } from './lived-in/texts.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 760 }, hasTouch: true, isMobile: true };

describe('thread panel, sidebar and search form (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    vi.stubEnv('TEST_LATENCY_MS', '20');
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('opens a thread beside the conversation or over it on a phone, and sends replies there', async () => {
    const ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
    const ben = await Person.open(cluster, 'n1', 'ben', browser, PHONE);
    await ben.createAccount();
    await Promise.all([ann.openConversation('#general'), ben.openConversation('#general')]);

    /** Ann replies to the message with the text `to`. */
    const reply = async (to: string, text: string): Promise<void> => {
      const row = ann.page.locator('.message[data-id]', { hasText: to }).first();
      await clickTool(row, 'Reply');
      await typeInto(ann.page.getByRole('textbox', { name: 'Your reply' }), text);
      await ann.page.keyboard.press('Enter');
      await ann.page.locator('.message[data-id] .text', { hasText: text }).waitFor();
    };

    await ann.send('Who brings the stove?');
    await ann.send('The weather will be fine.');
    await reply('the stove', 'Not me');
    await reply('Not me', 'Then Carla');
    await ann.page.getByRole('button', { name: 'Close the replies' }).click();
    await ann.page.locator('.thread').waitFor({ state: 'detached' });
    await ben.send(`The way up is ${'so long, '.repeat(20)}that I begin at six.`);

    // On Ben's phone, the thread covers the room.
    const link = ben.page.getByRole('button', { name: /^2 replies, the last at/ });
    await link.tap();
    const thread = ben.page.getByRole('region', { name: 'Replies to ann' });
    await thread.getByText('Then Carla').first().waitFor();
    expect(await thread.getByText('The weather').count()).toBe(0);
    await typeInto(thread.getByRole('textbox', { name: 'Your reply' }), 'I do');
    await thread.getByRole('button', { name: 'Send', exact: true }).tap();
    await thread.locator('.message[data-id]', { hasText: 'I do' }).waitFor();
    // The phone's back button returns to the conversation.
    await ben.page.goBack();
    await thread.waitFor({ state: 'detached' });
    await ben.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();

    // Ann opens it by keyboard, and its composer suggests names too.
    const repliesButton = ann.page.getByRole('button', { name: /^3 replies/ });
    await repliesButton.focus();
    await ann.page.keyboard.press('Enter');
    const field = ann.page.getByRole('textbox', { name: 'Your reply' });
    await until('the field has the focus', () =>
      field.evaluate((element) => element === document.activeElement),
    );
    await ann.page.keyboard.type('@b');
    await ann.page.getByRole('option', { name: /ben/ }).waitFor();
    await typeInto(field, '');

    // Beside an open thread the room is narrow, and the toolbar of a long message must stay clickable.
    const longMessage = ann.page.locator('.conversation:not(.thread) .message', { hasText: 'so long' });
    await clickTool(longMessage, 'More', { trial: true });
    await ann.page.keyboard.press('Escape');
    await ann.page.keyboard.press('Escape');
    await field.waitFor({ state: 'detached' });
    expect([...ann.errors, ...ben.errors]).toEqual([]);
  });

  it("completes a room's name, and marks a conversation with a draft in the sidebar", async () => {
    const dora = await Person.open(cluster, 'n1', 'dora', browser);
    await dora.createAccount();
    await dora.openConversation('#general');
    await dora.page.getByRole('textbox', { name: /^Message to/ }).pressSequentially('See #gen');
    await dora.page.getByRole('option', { name: '#general' }).waitFor();
    await dora.page.keyboard.press('Enter');
    await dora.openConversation('dora');

    // The sidebar marks the draft only while another conversation is open.
    const entry = dora.page.getByRole('link', { name: 'general , Draft' });
    await entry.click();
    await entry.waitFor({ state: 'detached' });
    const field = dora.page.getByRole('textbox', { name: /^Message to/ });
    expect(await field.inputValue()).toBe('See #general ');
    expect(dora.errors).toEqual([]);
  });

  it('scrolls the sidebar to the open conversation after a reload, and lists an unread one in place', async () => {
    const emil = await Person.open(cluster, 'n1', 'emil', browser, {
      viewport: { width: 1000, height: 420 },
    });
    await emil.createAccount();

    const others = await cluster.connect('n1');
    await others.ask('1|gus');
    // `talk` starts a group conversation. Nine of them make the sidebar longer than the window.
    for (let index = 0; index < 9; index += 1)
      for (const line of [`1|fay${index}`, 'talk|emil,gus']) await others.ask(line);
    const entries = emil.page.locator('nav a.entry');
    await until('all conversations are listed', async () => (await entries.count()) > 9);
    await entries.last().click();

    await others.ask('1|hal');
    await others.ask('3|emil|Good morning');
    await emil.page.getByRole('link', { name: /^hal/ }).waitFor();

    await emil.page.reload();
    await emil.page.locator('a.entry[aria-current]').waitFor();
    await until('the open conversation is in view', () =>
      emil.page.locator('a.entry[aria-current]').evaluate((entry) => {
        const { top, bottom } = entry.getBoundingClientRect();
        return top > 0 && bottom <= innerHeight + 1;
      }),
    );

    // Hal's conversation has a count, but there is no separate section for unread ones.
    await emil.page.getByRole('link', { name: /^hal/ }).locator('.count').waitFor();
    await expect.poll(() => emil.page.locator('nav h2').allTextContents()).toEqual(['Rooms', 'People']);
    expect(emil.errors).toEqual([]);
  });

  it('keeps the document from scrolling beside a long sidebar, unread messages and many results', async () => {
    const accounts = new Accounts(cluster);
    const rooms = times(25, (index) => `#customer-${index}`);
    await accounts.create('olga');
    await accounts.askAll(
      'olga',
      rooms.map((room) => `create|${room}`),
    );
    await accounts.create('piet');
    await accounts.askAll('piet', [
      ...rooms.flatMap((room) => [`join|${room}`, `3|${room}|@olga a customer has called`]),
      ...times(30, (index) => `3|#customer-0|line ${index}`),
    ]);

    const olga = await Person.open(cluster, 'n1', 'olga', browser);
    await olga.signIn();
    await olga.openConversation('#customer-0');
    await olga.untilShown('line 29');
    await olga.page
      .getByRole('link', { name: /^customer-9/ })
      .locator('.count')
      .waitFor();
    expect.soft(await scrollingFrames(olga.page)).toEqual([]);

    await typeInto(olga.page.getByRole('searchbox'), 'customer');
    await olga.page.getByRole('status').getByText('25 messages for “customer”').waitFor();
    expect(await scrollingFrames(olga.page)).toEqual([]);
    expect(olga.errors).toEqual([]);
  });

  it('searches by user and room with the form, and shows the equivalent typed query', async () => {
    const cleo = await Person.open(cluster, 'n1', 'cleo', browser);
    await cleo.createAccount();
    await cleo.openConversation('#general');
    await cleo.send('The stove is in the cellar.');

    await cleo.page.getByRole('button', { name: 'Find messages by person' }).click();
    const form = cleo.page.getByRole('dialog');
    await typeInto(form.getByLabel('With these words'), 'stove');
    await typeInto(form.getByLabel('Written by'), 'Cleo');
    await form.locator('select').selectOption({ label: '#general' });
    await form.getByRole('button', { name: 'Search' }).click();

    const results = cleo.page.getByRole('region', { name: 'Search results' });
    await results.getByText('in the cellar').waitFor();
    await expect.poll(() => results.locator('.found').count()).toBe(1);
    expect(await cleo.page.getByPlaceholder('Search').inputValue()).toBe('stove from:cleo in:#general');
    expect(cleo.errors).toEqual([]);
  });

  it('keeps typed words in the search field until the user selects a result', async () => {
    const client = await cluster.connect('n1');
    for (const line of ['1|mia', 'create|#design', '3|#design|the salary list']) await client.ask(line);
    const mia = await Person.open(cluster, 'n1', 'mia', browser);
    await mia.signIn();
    await mia.openConversation('#design');
    const { page } = mia;
    const field = page.getByRole('searchbox');
    const composer = page.getByRole('textbox', { name: /^Message to/ });

    // The first word finds a message, and the second a room.
    for (const word of ['salary', 'design']) {
      await typeInto(field, word);
      await page.locator('.results .summary', { hasText: `“${word}”` }).waitFor();
      await page.keyboard.type('\n complaint\n');
      expect(await field.inputValue()).toBe(`${word} complaint`);
    }

    // Erasing the query shows the conversation again.
    await typeInto(field, '');
    await composer.waitFor();
    await page.keyboard.type('salary\n');
    expect(await field.inputValue()).toBe('salary');

    await page.locator('[aria-busy=false] .found').waitFor();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await composer.and(page.locator(':focus')).waitFor();
    expect(mia.errors).toEqual([]);
  });

  it('opens #general in a new browser, announces the results of has:link, and focuses the last page', async () => {
    const client = await cluster.connect('n1');
    const links = Array.from({ length: 52 }, (_, at) => `https://example.com/${at}`);
    for (const line of ['1|lina', 'welcome', 'create|#links']) await client.ask(line);
    for (const line of [...links, 'no link'].map((it) => `3|#links|${it}`)) await client.ask(line);

    const lina = await Person.open(cluster, 'n1', 'lina', browser);
    await lina.signIn();
    await lina.page.locator('[data-conversation="#general"]').waitFor();

    await typeInto(lina.page.getByPlaceholder('Search'), 'has:link');
    const results = lina.page.getByRole('region', { name: 'Search results' });
    await results.getByRole('status').getByText('50 messages for “has:link” so far').waitFor();

    await results.getByRole('button', { name: 'Search older messages' }).press('Enter');
    await results.getByRole('status').getByText('52 messages for “has:link”').waitFor();
    await results.locator('li:nth-child(51) > .found:focus').waitFor();
    expect(await accessibilityViolations(lina.page)).toEqual([]);
    expect(lina.errors).toEqual([]);
  });
});
