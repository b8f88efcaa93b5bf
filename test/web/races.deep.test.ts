/* Browser tests of races between tabs, keys, links and timers in the chat page. */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

/** Each test forces an order of events that a busy machine produces only now and then. */
describe('races in the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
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

  async function signUp(name: string): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, browser);
    await person.createAccount();
    await person.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    return person;
  }
  async function openTab({ name, page }: Person): Promise<Person> {
    const tab = await Person.open(cluster, 'n1', name, page.context());
    await tab.page.getByRole('navigation').waitFor();
    return tab;
  }
  /**
   * The tab's device: the client identity that the browser stores, and that only one tab may use at a time. A
   * new tab asks the others over a BroadcastChannel which devices are in use.
   */
  const deviceOf = ({ page }: Person): Promise<string | null> =>
    page.evaluate(() => sessionStorage.getItem('conclave.own'));

  it('a new tab does not take the device of a tab that replies late', async () => {
    const first = await signUp('ann');
    // The first tab's replies to other tabs take 600 ms.
    await first.page.evaluate(() => {
      const post = Reflect.get(BroadcastChannel.prototype, 'postMessage');
      BroadcastChannel.prototype.postMessage = function postLate(message: unknown) {
        setTimeout(() => post.call(this, message), 600);
      };
    });

    const second = await openTab(first);
    expect(await deviceOf(second)).not.toBe(await deviceOf(first));
    await first.send('from the first tab');
    await second.page.locator('.message', { hasText: 'from the first tab' }).waitFor();
    expect([...first.errors, ...second.errors]).toEqual([]);
  });

  it('a new tab takes the device of a frozen tab', async () => {
    const first = await signUp('ben');
    // The first tab never replies to other tabs.
    await first.page.evaluate(() => {
      BroadcastChannel.prototype.postMessage = () => undefined;
    });
    expect(await deviceOf(await openTab(first))).toBe(await deviceOf(first));
  });

  it('a shortcut works as soon as its hint appears', async () => {
    const { page } = await signUp('cleo');
    // Presses Ctrl+K, which opens the switcher, as soon as the hint is in the document.
    await page.addInitScript(() => {
      new MutationObserver((_changes, observer) => {
        if (document.querySelector('.key-hint') === null) return;
        observer.disconnect();
        // No real key press can come earlier than this microtask.
        queueMicrotask(() => dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true })));
      }).observe(document, { childList: true, subtree: true });
    });
    await page.reload();
    await page.locator('.switcher input:focus').waitFor();
  });

  it.each(['Enter', 'Escape'])(
    'a dialog that is opened right after %s closed the last one stays open',
    async (key) => {
      const { page } = await signUp(`fay.${key.toLowerCase()}`);
      await page.getByRole('button', { name: 'Ctrl+K' }).click();
      await page.keyboard.type('general');

      // Closes the switcher, and opens it again with Ctrl+K before the first one's `close` event.
      await page.locator('.switcher input:focus').evaluate(async (field, closingKey) => {
        const dialog = field.closest('dialog') as HTMLDialogElement;
        const closed = new Promise((resolve) => dialog.addEventListener('close', resolve));
        // The browser ignores an Escape from a script.
        if (closingKey === 'Escape') dialog.close();
        else field.dispatchEvent(new KeyboardEvent('keydown', { key: closingKey, bubbles: true }));
        // Lets the page render, but does not let the browser send its `close` event.
        for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
        dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true }));
        await closed;
      }, key);
      await expect.poll(() => page.locator('.switcher input:focus').count()).toBe(1);
    },
  );

  it('a link to a message does not overwrite the address of the next link', async () => {
    const dan = await signUp('dan');
    await dan.send('a message to link to');
    const id = await dan.page.locator('.message[data-id]', { hasText: 'to link to' }).getAttribute('data-id');

    // Follows the link to the message, and at once a second link, to Dan's own conversation.
    await dan.page.evaluate((hash) => {
      addEventListener('hashchange', () => void (location.hash = 'dan'), { once: true });
      location.hash = hash;
    }, `%23general/${id}`);
    await dan.page.locator('[data-conversation="dan"]').waitFor();
    expect(await dan.page.evaluate(() => location.hash)).toBe('#dan');
  });

  it('the view follows lines that arrive just after a room has opened at the New divider', async () => {
    const eva = await signUp('eva');
    const { page } = eva;
    await eva.openConversation('eva');
    const writer = await cluster.connect('n1');
    writer.write('1|writer\n3|eva|unread\n');
    await page.getByRole('link', { name: /writer/ }).waitFor();

    // Holds the last of the timers that repeat the scroll to the divider, which is the one of 500 ms. Its
    // fake ID is negative, so that it matches no real timer.
    const held = await page.evaluateHandle(() => {
      const callbacks: (() => void)[] = [];
      const realSetTimeout = setTimeout;
      const hold = (callback: () => void, ms?: number): unknown =>
        ms === 500 ? -callbacks.push(callback) : realSetTimeout(callback, ms);
      Object.assign(globalThis, { setTimeout: hold });
      return callbacks;
    });
    await eva.openConversation('writer');
    await page.locator('.day.unread').waitFor();
    await page.waitForFunction((callbacks) => callbacks.length > 0, held);

    // Sixty lines arrive before the held timer runs. It must not scroll back to the divider.
    writer.write(Array.from({ length: 60 }, (_, index) => `3|eva|line ${index + 1}\n`).join(''));
    await page.locator('.message').getByText('line 60', { exact: true }).waitFor();
    const scrollTop = await held.evaluate((callbacks) => {
      for (const callback of callbacks) callback();
      return document.querySelector('.scroller')?.scrollTop;
    });
    // The list is laid out in reverse, so 0 is its end.
    expect(scrollTop).toBe(0);
  });
});
