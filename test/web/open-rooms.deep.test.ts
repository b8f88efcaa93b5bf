/*
 * Browser tests of reading and searching open rooms without joining them.
 *
 * `create|#ROOM|all` creates an open room that shows its history to newcomers.
 */

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { titleWithoutPlace } from './page-title.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

const goTo = (page: Page, hash: string): Promise<unknown> =>
  page.evaluate((to) => (location.hash = to), hash);
/** A preview loads its new lines when the window gets the focus. */
const refocus = (page: Page): Promise<unknown> => page.evaluate(() => dispatchEvent(new Event('focus')));

describe('open rooms before joining (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let count = 0;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /**
   * Opens the page for a new user, who is not in the new room of another user. That owner has posted the
   * message "Who has STOVE?" with the ID `first`, where `stove` is a word that no other test uses.
   */
  async function setUp({ options = {}, settings = 'all' } = {}) {
    count += 1;
    const [name, room] = [`user${count}`, `#room${count}`];
    const context = await browser.newContext(options);

    // Record what the page sends to its node.
    const sentByPage: string[] = [];
    await context.routeWebSocket(/\/pipe$/, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((lines) => {
        sentByPage.push(String(lines));
        server.send(lines);
      });
    });

    const user = await Person.open(cluster, 'n1', name, context);
    await user.createAccount();
    const { page } = user;
    await page.locator('a[href$="/activity"]').waitFor({ state: 'attached' });

    const owner = await cluster.connect('n1');
    /** Sends commands as the room's owner, and resolves with the ID of the room's last line. */
    const write = async (...commands: readonly string[]): Promise<number> => {
      // A request's tag, such as `#x|`, starts each line of its reply. The last request asks for one line.
      owner.write([...commands.map((it) => `#x|${it}\n`), `#last|history|${room}|1\n`].join(''));
      for (;;) {
        const line = await owner.nextLine();
        if (/^#x\|(?!ok|\+)/.test(line)) throw new Error(line);
        if (line.startsWith('#last|+|')) return Number(line.split('|')[2]);
      }
    };
    const first = await write(
      `1|owner${count}`,
      `create|${room}|${settings}`,
      `3|${room}|Who has stove${count}?`,
    );

    const [main, thread] = [page.locator('.conversation:not(.thread)'), page.locator('.thread')];
    /** The message with this text in the room. */
    const row = (text: string) =>
      main
        .locator('.message[data-id]')
        .filter({ has: page.locator('.text').getByText(text, { exact: true }) });
    const joinButton = main.getByRole('button', { name: `Join ${room}` });
    const sidebarEntry = page.locator(`nav a.room[href$="#${encodeURIComponent(room)}"]`);

    return {
      user,
      page,
      name,
      room,
      write,
      first,
      stove: `stove${count}`,
      main,
      thread,
      row,
      joinButton,
      sidebarEntry,
      sentByPage,
    };
  }

  it('shows messages, reactions, pins and threads, without read marks or the actions of members', async () => {
    const { user, page, room, write, first, stove, main, thread, row, joinButton, sidebarEntry, sentByPage } =
      await setUp();
    await write(`comment|${first}|In the cellar`, `react|${first}|👍`, `pin|${first}`);

    await user.openConversation(room);
    const message = row(`Who has ${stove}?`);
    expect(await message.locator('.reactions button').isDisabled()).toBe(true);
    await main.locator('.pinned').waitFor();
    await joinButton.waitFor();

    await message.press('Enter');
    const menu = page.getByRole('dialog');
    await menu.getByRole('button', { name: 'Copy link' }).waitFor();
    expect(await menu.getByRole('button', { name: /👍|^Reply|unread|^Pin|^Unpin|^Delete/ }).count()).toBe(0);
    await page.keyboard.press('Escape');

    await main.getByRole('button', { name: /^1 reply/ }).click();
    await thread.getByText('In the cellar').waitFor();
    await thread.getByRole('button', { name: `Join ${room}` }).waitFor();

    await write(`3|${room}|Found it`, `edit|${first}|Who has the pot?`);
    await refocus(page);
    await row('Found it').waitFor();
    await row('Who has the pot?').waitFor();
    expect(await page.locator('main textarea').count()).toBe(0);
    expect([await sidebarEntry.count(), await titleWithoutPlace(page)]).toEqual([0, 'Conclave']);

    await user.openConversation('#general');
    expect(await sidebarEntry.count()).toBe(0);
    expect(sentByPage.filter((line) => line.includes(`|read|${room}`))).toEqual([]);
    expect(user.errors).toEqual([]);
  });

  it.each(['/ID', 'ROOM/ID'])(
    'opens the link #%s at its message, and stays there after Join',
    async (link) => {
      const { user, page, room, write, main, row, joinButton, sidebarEntry } = await setUp();
      const fill = (word: string) => Array.from({ length: 60 }, (_, at) => `3|${room}|${word} ${at}`);
      const target = await write(...fill('before'), `3|${room}|The linked one`);
      await write(...fill('after'), ...fill('later'));

      const hash = link.replace('ROOM', encodeURIComponent(room)).replace('ID', `${target}`);
      const address = new URL(`/#${hash}`, page.url()).href;
      // Load the page anew, as if the link came from elsewhere.
      await page.goto('about:blank');
      await page.goto(address);

      const top = async (): Promise<number> => (await row('The linked one').boundingBox())?.y ?? -1;
      await until('the message is on the screen', async () => (await top()) > 0 && (await top()) < 600);
      const before = await top();

      await write(`3|${room}|Just before the join`);
      await joinButton.click();
      await sidebarEntry.waitFor();
      await main.getByText('2 members').waitFor();
      // The composer may be higher than the prompt that it replaces.
      expect(Math.abs((await top()) - before)).toBeLessThan(60);

      await user.send('Hello');
      await row('Hello').waitFor();
      await row('Just before the join').waitFor();
      expect(await main.locator('.day.unread').count()).toBe(0);
      expect(user.errors).toEqual([]);
    },
  );

  it('opens the thread of a linked reply on a phone, where Join leads to its composer', async () => {
    const { user, page, room, write, first, thread } = await setUp({ options: PHONE });
    await goTo(page, `/${await write(`comment|${first}|In the cellar`)}`);
    await thread.getByText('In the cellar').waitFor();
    await thread.getByRole('button', { name: `Join ${room}` }).tap();
    await thread.getByRole('textbox', { name: 'Your reply' }).waitFor();
    await thread.getByText('In the cellar').waitFor();
    expect(user.errors).toEqual([]);
  });

  it('finds a message of an open room, and opens it', async () => {
    const { user, page, stove, row, joinButton } = await setUp();

    await typeInto(page.getByPlaceholder('Search'), stove);
    await page.keyboard.press('Enter');
    await page.locator('.found').filter({ hasText: stove }).click();
    await row(`Who has ${stove}?`).waitFor();
    await joinButton.waitFor();
    expect(user.errors).toEqual([]);
  });

  it('removes the messages once the user is banned', async () => {
    const { user, page, name, room, write, stove, main, row, sidebarEntry } = await setUp();
    await user.openConversation(room);
    await row(`Who has ${stove}?`).waitFor();

    await write(`rank|${room}|${name}|banned`);
    await refocus(page);
    await main.locator('.join-prompt').getByText('banned').waitFor();
    expect([await main.locator('.message').count(), await sidebarEntry.count()]).toEqual([0, 0]);
    expect(user.errors).toEqual([]);
  });

  it('does not claim that there are no earlier messages if they are hidden', async () => {
    const { user, room, write, main, row, joinButton } = await setUp({ settings: 'open' });
    await user.openConversation(room);
    await joinButton.click();
    await main.getByText('You can see the messages sent since you joined.').waitFor();

    await write(`room|${room}|shows|all`, `3|${room}|Open from now on`);
    await row('Open from now on').waitFor();
    await main.getByText('Earlier messages may be hidden from you.').waitFor();
    expect(user.errors).toEqual([]);
  });
});
