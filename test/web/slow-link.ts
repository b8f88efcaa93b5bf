/*
 * A slow network for a page in Chromium. It delays what the page's WebSockets receive, and a test can hold
 * that back altogether. It works inside the page, so it needs no proxy, and keeps the order of all events.
 *
 * All main browser tests run with it: 20 ms in CI, and 150 ms in the deep run.
 */

import process from 'node:process';
import type { Page } from 'playwright-core';
import { IS_DEEP } from '../support/test-depth.ts';

/** The main browser tests are those of CI. Other tests and scripts have no delay, unless one is asked for. */
function usualDelayMs(): number {
  if (process.env['TEST_FILE']?.endsWith('.ci.test.ts') !== true) return 0;
  return IS_DEEP ? 150 : 20;
}

/** While this key is in the tab's storage, nothing is received. So a hold lasts through a reload. */
const HOLD_KEY = 'test.holdsReplies';

/** Slows the page down from its next load on. */
export async function addSlowLink(page: Page): Promise<void> {
  const delayMs = Number(process.env['TEST_LATENCY_MS'] ?? usualDelayMs());
  if (delayMs === 0) return;

  await page.addInitScript(delaySockets, { delayMs, holdKey: HOLD_KEY });
  slowPages.add(page);
}

const slowPages = new WeakSet<Page>();

/** Without the link, nothing would be held back or cut, and a test could pass by luck. */
function requireSlowLink(page: Page): void {
  if (!slowPages.has(page))
    throw new Error('This page has no slow link. Set TEST_LATENCY_MS before opening it.');
}

/** Runs an action during which the page receives nothing, and then delivers what was held back. */
export async function withRepliesHeld(page: Page, action: () => Promise<unknown>): Promise<void> {
  requireSlowLink(page);
  await page.evaluate((key) => sessionStorage.setItem(key, 'yes'), HOLD_KEY);
  await action();
  await page.evaluate((key) => sessionStorage.removeItem(key), HOLD_KEY);
}

/** Breaks the page's connection, runs an action during which it gets no other, and waits until it has one. */
export async function whileOffline(page: Page, action: () => Promise<unknown>): Promise<void> {
  requireSlowLink(page);
  const RealSocket = await page.evaluateHandle(() => {
    const working = WebSocket;
    globalThis.WebSocket = class extends working {
      constructor(url: string | URL) {
        super(url);
        this.close();
      }
    };
    dispatchEvent(new Event('test.cut'));
    return working;
  });
  await page.locator('.link-line p').waitFor();

  await action();
  await RealSocket.evaluate((working) => void (globalThis.WebSocket = working));
  await page.locator('.link-line.connected').waitFor({ state: 'attached' });
}

/** Runs in the page, so it can use nothing else from this file. */
function delaySockets({ delayMs, holdKey }: { delayMs: number; holdKey: string }): void {
  // Some tests replace the page's timers.
  const startTimer = setTimeout.bind(globalThis);

  globalThis.WebSocket = class extends WebSocket {
    constructor(url: string | URL) {
      super(url);
      addEventListener('test.cut', () => this.close());
      const delayed = new WeakSet<Event>();
      let delivered = Promise.resolve();

      for (const type of ['message', 'close'])
        this.addEventListener(type, (event) => {
          if (delayed.has(event)) return;
          event.stopImmediatePropagation();
          const copy =
            event instanceof CloseEvent
              ? new CloseEvent(type, event)
              : new MessageEvent(type, { data: (event as MessageEvent<unknown>).data });
          delayed.add(copy);

          const due = new Promise((resolve) => startTimer(resolve, delayMs));
          delivered = Promise.all([delivered, due]).then(async () => {
            // Each event gets a task of its own, as a real one does.
            do await new Promise((resolve) => startTimer(resolve));
            while (sessionStorage.getItem(holdKey) !== null);
            this.dispatchEvent(copy);
          });
        });
    }
  };
}
