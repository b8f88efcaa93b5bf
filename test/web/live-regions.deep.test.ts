/*
 * A browser test of what a screen reader hears during a day. It records the text that is added to the page's
 * live regions, except those behind a modal dialog, which screen readers ignore.
 */

import type { Browser, WebSocketRoute } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const MISSED_COUNT = 60;

/** Runs in the page. Passes each text that is added to a live region to the test's function `hear`. */
function recordLiveRegions(): void {
  const { hear } = globalThis as unknown as { hear: (role: string, text: string) => void };
  new MutationObserver((records) => {
    for (const { target, addedNodes, type } of records) {
      const parent = target instanceof Element ? target : target.parentElement;
      const region = parent?.closest('[role=log], [role=status], [role=alert]');
      const isBehindDialog = document.querySelector('dialog[open]')?.contains(target) === false;
      if (!region || isBehindDialog) continue;

      const changed = type === 'characterData' ? [target] : [...addedNodes];
      for (const { textContent } of changed) if (textContent) hear(region.role ?? '', textContent);
    }
  }).observe(document, { subtree: true, childList: true, characterData: true });
}

describe('the live regions of the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('say what concerns the user during a day, and nothing else', async () => {
    const ben = await cluster.connect('n1');
    const benSends = async (...lines: readonly string[]): Promise<void> => {
      for (const line of lines) await ben.askAll(line);
    };
    await benSends('1|ben', 'profile|name|Ben Ito', 'welcome', 'create|#zoo|all', 'create|#den|invited');
    await benSends('3|#zoo|old news', '3|#zoo|older news');

    // The log's lines are compared in full. Other regions only have to say what is expected of them.
    const log: string[] = [];
    const statuses: string[] = [];
    const context = await browser.newContext();
    await context.exposeFunction('hear', (role: string, text: string) =>
      (role === 'log' ? log : statuses).push(text),
    );
    await context.addInitScript(recordLiveRegions);
    /** Expects that the log has said exactly this since the last call. */
    const expectLog = async (...lines: readonly string[]): Promise<void> => {
      await expect.poll(() => log).toEqual(lines);
      log.length = 0;
    };

    // The page's connections are closed while `isCut` is set.
    let isCut = false;
    const sockets: WebSocketRoute[] = [];
    await context.routeWebSocket(/pipe/, (socket) => {
      if (isCut) void socket.close();
      else sockets.push(socket, socket.connectToServer());
    });

    const ann = await Person.open(cluster, 'n1', 'ann', context);
    const { page } = ann;
    const message = (text: string) => page.locator('.message[data-id]', { hasText: text }).first();
    const command = async (line: string): Promise<void> => {
      await ann.send(line);
      await expect.poll(() => page.getByRole('textbox', { name: /^Message to/ }).inputValue()).toBe('');
    };
    await ann.createAccount();
    await page.locator('[data-conversation="#general"]').waitFor();

    // History and her own messages are not announced. Messages that arrive together all are.
    await ann.openConversation('#zoo');
    await page.getByRole('button', { name: 'Join #zoo' }).click();
    await ann.send('who feeds the pelican?');
    const questionId = await message('who feeds').getAttribute('data-id');
    await benSends('3|#zoo|one', '3|#zoo|**two**', '3|#zoo|three');
    await expectLog('Ben Ito: one', 'Ben Ito: two', 'Ben Ito: three');

    // A reply is read in full only while its thread is open.
    await benSends(`comment|${questionId}|not me`);
    await expectLog('Ben Ito replied in #zoo');
    await page.getByRole('button', { name: /^1 reply/ }).click();
    await message('not me').waitFor();
    await benSends(`comment|${questionId}|Carla does`);
    await expectLog('Ben Ito replied: Carla does');
    await page.getByRole('button', { name: 'Close the replies' }).click();
    await page.locator('.thread').waitFor({ state: 'detached' });

    // From other conversations, only what would notify her is announced, also while a dialog is open.
    await benSends('3|#general|nothing special', '3|#general|@ann look');
    await expectLog('Ben Ito mentioned you in #general');
    await page.keyboard.press('Control+/');
    await page.getByRole('dialog').waitFor();
    await benSends('3|ann|a word in private');
    await expectLog('New message from Ben Ito');
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });

    // A dialog that closes right after a line passes it on to the page, so that line may be heard again here.
    await benSends('invite|#den|ann');
    await expect.poll(() => log).toContain('Ben Ito invited you to #den');
    log.length = 0;
    await benSends('create|#attic|invited', 'add|#attic|ann');
    await expectLog('Ben Ito added you to #attic');

    // During a pause, only the open conversation is announced.
    await command('/dnd 60');
    await page.locator('.account .icon-moon').waitFor();
    await expect.poll(() => statuses.join()).toContain('/dnd – Done.');
    await benSends('3|ann|are you there?', '3|#general|@ann hello?', '3|#zoo|feeding time');
    await expectLog('Ben Ito: feeding time');

    // A lost connection is announced, and what she missed is summed up.
    isCut = true;
    await Promise.all(sockets.map((socket) => socket.close()));
    await expect.poll(() => statuses.join()).toContain('Reconnecting…');
    await benSends(...Array.from({ length: MISSED_COUNT }, (_, n) => `3|#zoo|missed ${n + 1}`));
    isCut = false;
    await message(`missed ${MISSED_COUNT}`).waitFor();
    const announcedCount = (): number =>
      log.reduce((sum, line) => sum + Number(/^(\d+) new messages$/.exec(line)?.[1] ?? 1), 0);
    await expect.poll(announcedCount).toBe(MISSED_COUNT);
    expect(log.length).toBeLessThan(MISSED_COUNT / 2);
    log.length = 0;

    // Loading the page again repeats nothing.
    await page.reload();
    await message(`missed ${MISSED_COUNT}`).waitFor();
    // The sign of the pause is the last thing that the page loads.
    await page.locator('.account .icon-moon').waitFor();
    await benSends('3|#zoo|good night');
    await expectLog('Ben Ito: good night');
    expect(ann.errors).toEqual([]);
  });
});
