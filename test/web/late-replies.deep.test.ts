/*
 * A key or a button means the same whether or not a reply has arrived. Each test acts while the replies are
 * held back, and expects what a fast network gives. Ann uses the page, in a new room for each test.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { MAX_WAIT_MS } from '../../src/web/chat/session/waits.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { withRepliesHeld } from './slow-link.ts';
import { typeInto } from './typing.ts';

describe('keys and buttons before a reply has arrived (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  let page: Page;
  let field: Locator;
  let ben: LineClient;
  let annElsewhere: LineClient;
  let roomCount = 0;
  let room: string;

  beforeAll(async () => {
    vi.stubEnv('TEST_LATENCY_MS', '20');
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    [ben, annElsewhere] = await Promise.all([cluster.connect('n1'), cluster.connect('n1')]);
    for (const line of ['1|okafor', 'profile|name|Ben Okafor']) await ben.askAll(line);
    await annElsewhere.askAll('1|ann');

    // The service worker would serve the list of emoji from its cache.
    const context = await browser.newContext({ serviceWorkers: 'block' });
    // On a busy machine, a test may hold replies for longer than a key waits. So that timer runs on request.
    await context.addInitScript((maxWaitMs) => {
      const realSetTimeout = setTimeout;
      const startTimer = (callback: () => void, ms?: number): unknown =>
        ms === maxWaitMs
          ? addEventListener('timeout', callback, { once: true })
          : realSetTimeout(callback, ms);
      Object.assign(globalThis, { setTimeout: startTimer });
      AbortSignal.timeout = () => new AbortController().signal;
    }, MAX_WAIT_MS);

    ann = await Person.open(cluster, 'n1', 'ann', context);
    page = ann.page;
    field = page.locator('.composer textarea').last();
    await ann.signIn();
  });
  beforeEach(async () => {
    roomCount += 1;
    room = `#room${roomCount}`;
    await annElsewhere.askAll(`create|${room}|all`);
    await ben.askAll(`join|${room}`);
    await annElsewhere.askAll(`3|${room}|first`);
    await ann.openConversation(room);
    await untilSaved('first');
    await field.focus();
  });
  afterEach(() => expect(ann.errors).toEqual([]));
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  /** Types texts, and presses the keys that are written as `{Tab}`. */
  async function type(keys: string): Promise<void> {
    for (const [at, part] of keys.split(/[{}]/).entries())
      await (at % 2 === 0 ? page.keyboard.type(part) : page.keyboard.press(part));
  }
  const typeAhead = (keys: string): Promise<void> => withRepliesHeld(page, () => type(keys));
  async function reload(): Promise<void> {
    await page.reload();
    await field.and(page.locator(':focus')).waitFor();
  }
  const typeAfterReload = (keys: string): Promise<void> =>
    withRepliesHeld(page, () => reload().then(() => type(keys)));

  /** Waits until the thread, or else the conversation, has exactly these confirmed messages. */
  async function untilSaved(...texts: readonly string[]): Promise<void> {
    const saved = page.locator('.conversation').last().locator('.message[data-id] .text');
    await expect.poll(() => saved.allTextContents()).toEqual(texts);
  }
  const untilStored = (query: string, text: string): Promise<void> =>
    expect.poll(async () => (await annElsewhere.askAll(query)).join('\n')).toContain(text);

  async function withEmojiHeld(action: () => Promise<unknown>): Promise<void> {
    const done: Promise<unknown> = reload()
      .then(() => page.route(/emoji/, (route) => done.then(() => route.continue()), { times: 1 }))
      .then(action);
    await done;
  }

  it('Up edits the message that was just sent, in a room and in a thread', async () => {
    await typeAhead('at 2\n{ArrowUp}{Backspace}1\n');
    await untilSaved('first', 'at 1');

    await withRepliesHeld(page, async () => {
      await clickTool(page.locator('.message[data-id]').first(), 'Reply');
      await page.locator('.thread textarea:focus').waitFor();
      await type('no\n{ArrowUp}w\n');
    });
    await untilSaved('first', 'now');
  });

  it('Up edits no older message if the reply never comes, and the text behind it stays unsent', async () => {
    await withRepliesHeld(page, async () => {
      await type('a\n{ArrowUp}b\nc');
      await page.evaluate(() => dispatchEvent(new Event('timeout')));
      expect(await field.inputValue()).toBe('b\nc');
    });
    await untilSaved('first', 'a');
  });

  it('a second edit begins with the text of the first', async () => {
    await typeAhead('{ArrowUp}!\n{ArrowUp}?\n');
    await untilStored(`history|${room}`, 'first!?');
  });

  it('Enter and Tab complete a member', async () => {
    await typeAhead('@oka\n+ @Be{Tab}!\n');
    await untilStored(`history|${room}`, '@okafor + @okafor !');
  });

  it('Enter completes a listed room at once, while the conversations are still loading', async () => {
    await ben.askAll('create|#kitchen');
    const tab = await Person.open(cluster, 'n1', 'okafor', browser);
    await tab.signIn();
    await tab.openConversation(room);

    // After the reload, the node gets the request for the rooms, but none from `chats` on.
    await tab.page.routeWebSocket(/pipe/, (socket) => {
      const node = socket.connectToServer();
      let isCut = false;
      socket.onMessage((text) => {
        for (const line of String(text).split(/(?<=\n)/)) {
          isCut ||= /\bchats\b/.test(line);
          if (!isCut) node.send(line);
        }
      });
    });
    await tab.page.reload();

    const composer = tab.page.getByRole('textbox', { name: /^Message to/ });
    await typeInto(composer, 'See #kit');
    await tab.page.getByRole('option', { name: '#kitchen' }).waitFor();
    await tab.page.keyboard.press('Enter');
    expect(await composer.inputValue()).toBe('See #kitchen ');
    await tab.page.context().close();
  });

  it('a display name becomes a mention right after a reload, and the next message stays behind it', async () => {
    await typeAfterReload('@Ben Okafor!\nok\n');
    await untilStored(`history|${room}`, '@okafor!');
    await untilSaved('first', '@Ben Okafor!', 'ok');
  });

  it.each([
    [':+1: :+1:\n:tad\n!\n', ['👍 👍', '🎉 !']],
    [':+1: :tad\n!\n', ['👍 🎉 !']],
  ])('%j gives emoji before their list has loaded', async (keys, texts) => {
    await withEmojiHeld(() => type(keys));
    await untilSaved('first', ...texts);
  });

  it('codes that are inserted at once become emoji, and undo gets past an emoji', async () => {
    await ann.send(':+1: and :tada: ok');
    await untilSaved('first', '👍 and 🎉 ok');

    await type('a :smile:');
    expect(await field.inputValue()).toBe('a 😄');
    await type('{Control+z}');
    expect(await field.inputValue()).toBe('a :smile:');
    await type('{Control+z}');
    expect(await field.inputValue()).not.toMatch(/:smile:|😄/u);
  });

  it('the switcher, New message and /msg lead the next words to the person', async () => {
    await typeAfterReload('{Control+k}Ben\n1\n');
    await untilSaved('1');

    await ann.openConversation(room);
    await page.getByRole('button', { name: 'New message' }).click();
    await typeAhead('oka\n\n2\n');
    await untilSaved('1', '2');

    await ann.openConversation(room);
    await typeAhead('/msg okafor\n3\n');
    await untilSaved('1', '2', '3');
  });

  it('/join leads the next words to its room, unless the user has gone elsewhere', async () => {
    for (const name of ['#x', '#y']) await ben.askAll(`create|${name}`);
    await typeAhead('/join x\nhi\n');
    await untilStored('history|#x', 'ann: hi');

    await withRepliesHeld(page, () => type('/join y\n').then(() => ann.openConversation(room)));
    await page.locator('nav a[href$="%23y"]').waitFor();
    await ann.send('here');
    await untilSaved('first', 'here');
  });

  it('the words behind a command that fails stay unsent, on a line of their own', async () => {
    await typeAhead('/msg oka\nfor you\n');
    await expect.poll(() => field.inputValue()).toBe('/msg oka\nfor you');
  });

  it('the words behind /join become the draft of its room if the wait is cut short', async () => {
    await ben.askAll('create|#z');
    await withRepliesHeld(page, async () => {
      await type('/join z\na');
      await page.evaluate(() => dispatchEvent(new Event('timeout')));
      await type('b\nc');
    });
    await page.locator('[data-conversation="#z"]').waitFor();
    expect(await field.inputValue()).toBe('ab\nc');

    await ann.openConversation(room);
    expect(await field.inputValue()).toBe('');
    await untilSaved('first');
  });

  it('held words are not sent to the conversation that Back opens', async () => {
    for (const line of ['create|#next', '3|#next|start']) await annElsewhere.askAll(line);
    await ann.openConversation('#next');
    await untilSaved('start');
    await field.focus();
    await withRepliesHeld(page, async () => {
      await type('/msg okafor\nhi\n');
      await page.goBack();
      // The room's messages may have to be loaded again, which the hold prevents.
      await page.locator(`[data-conversation="${room}"]`).waitFor();
    });
    await ben.askAll(`3|${room}|later`);
    await untilSaved('first', 'later');

    // Which of the two rooms gets the draft depends on when the browser renders.
    expect(await page.evaluate(() => Object.values(localStorage))).toContain('hi\n');
  });

  it('the key for the next unread conversation works right after a reload', async () => {
    await ben.askAll('3|ann|news');
    await typeAfterReload('{Alt+Shift+ArrowDown}');
    await page.locator('[data-conversation="okafor"]').waitFor();
  });

  it('Down and Enter in the search open a result of the current query, and lead the next words there', async () => {
    for (const line of ['create|#fruit', '3|#fruit|apples', `3|${room}|pears`])
      await annElsewhere.askAll(line);
    const search = page.getByRole('searchbox');
    await typeInto(search, 'pears');
    await page.locator('[aria-busy=false] .found').waitFor();

    await search.selectText();
    await typeAhead('apples{ArrowDown}\nyes\n');
    await untilSaved('apples', 'yes');
    await typeInto(search, '');
  });

  it('a search result that is a reply leads the next words to its thread', async () => {
    const id = await page.locator('.message[data-id]').getAttribute('data-id');
    await ben.askAll(`comment|${id}|plums?`);
    await ann.openConversation('ann');
    await reload();

    const search = page.getByRole('searchbox');
    await search.focus();

    await typeAhead('plums{ArrowDown}\nyes\n');
    await untilSaved('first', 'plums?', 'yes');
    await typeInto(search, '');
  });

  it('a second click takes a reaction back', async () => {
    const id = await page.locator('.message[data-id]').getAttribute('data-id');
    await ben.askAll(`react|${id}|👍`);
    const reaction = page.locator('.reactions button');
    await reaction.waitFor();

    await withRepliesHeld(page, async () => {
      await reaction.click();
      expect(await reaction.getAttribute('aria-pressed')).toBe('true');
      await reaction.click();
    });
    await ann.send('after');
    await untilSaved('first', 'after');
    expect(await reaction.getAttribute('aria-pressed')).toBe('false');
  });

  it('a form that is submitted twice sends its command once', async () => {
    await openDetails(page);
    await page.getByRole('textbox', { name: 'Topic' }).focus();
    await typeAhead('tea\n\n{Escape}');
    await ann.send('after');
    await untilSaved('first', 'after');
    expect(
      await page
        .locator('.scroller .lines')
        .getByText(/\btea\b/)
        .count(),
    ).toBe(1);
  });
});
