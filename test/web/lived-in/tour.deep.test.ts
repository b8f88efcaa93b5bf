/*
 * Visits every screen and dialog of the lived-in chat on a laptop and a phone, and checks five rules:
 *
 * 1. The document never scrolls. Its panes do.
 * 2. A name or topic that is cut can be read in full.
 * 3. Whatever the tab's title counts has a sign inside the window.
 * 4. A conversation opens at its first unread message. Any other list starts at its top when its content is
 *    replaced, and keeps its position when the user comes back.
 * 5. After a dialog has closed, the field that has the focus takes a letter.
 *
 * threads.deep.test.ts checks the fourth rule for threads and Activity.
 * If TOUR_PICTURES names a folder, a screenshot of each stop is saved there.
 */

import { readFileSync, readdirSync } from 'node:fs';
import process from 'node:process';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../../support/real-cluster.ts';
import { startChromium } from '../browsers/installed-browsers.ts';
import { fillLivedInChat, type LivedInChat } from './lived-in-chat.ts';
import { layoutFaults, signFaults, typingFaults } from './tour-checks.ts';
import { LISTS, listFaults } from './tour-lists.ts';
import { cutNameFaults } from './tour-names.ts';
import { NOT_VISITED, goTo, prepareStops, untilLoaded, type Stop } from './tour-stops.ts';
import { isInView, visit, type Device } from './visit.ts';

const PICTURES = process.env['TOUR_PICTURES'];

/** The names of the page's components that render a dialog, a popup or a menu. */
function componentsWithDialog(): readonly string[] {
  const folder = new URL('../../../src/web/chat/', import.meta.url);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((it) =>
    it.endsWith('.tsx'),
  );
  const declarations = files.flatMap((file) =>
    readFileSync(new URL(file, folder), 'utf8').split(/^(?:export )?(?:function|const) /m),
  );
  return declarations
    .filter((code) => /<(Dialog|Popup|Menu|dialog)[\s>](?!`)/.test(code))
    .map((code) => /^\w*/.exec(code)![0]);
}

describe('tour of the lived-in chat (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let chat: LivedInChat;
  let stops: readonly Stop[];
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    chat = await fillLivedInChat(cluster);
    stops = await prepareStops(chat);
  });
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('has a stop for every dialog, popup and menu in the source', () => {
    const named = [...stops.flatMap(({ component }) => component ?? []), ...Object.keys(NOT_VISITED)];
    expect(new Set(named)).toEqual(new Set(componentsWithDialog()));
  });

  /** Checks all rules but the fourth at a stop, and on each of its tabs with everything unfolded. */
  async function faultsAt(page: Page, device: Device, stop: Stop, tried: Set<string>): Promise<string[]> {
    await goTo(page, device, stop);
    const tabs = await page.getByRole('tab').allTextContents();

    const faults: string[] = [];
    for (const [index, tab] of (tabs.length > 0 ? tabs : ['']).entries()) {
      const name = `${stop.name} ${tab}`.trim();
      const openTab = async (): Promise<void> => {
        if (tab !== '') await page.getByRole('tab').nth(index).click();
        await page
          .locator('dialog details')
          .evaluateAll((all) => all.map((it) => it.setAttribute('open', '')));
        await untilLoaded(page);
      };
      await openTab();
      if (PICTURES !== undefined) await page.screenshot({ path: `${PICTURES}/${device} ${name}.png` });

      const found = [
        ...(await layoutFaults(page)),
        ...(await signFaults(page)),
        ...(await cutNameFaults(page, device, tried, () => goTo(page, device, stop).then(openTab))),
      ];
      faults.push(...found.map((fault) => `${name}: ${fault}`));
    }

    if (stop.component !== undefined)
      faults.push(...(await typingFaults(page)).map((fault) => `${stop.name}: ${fault}`));
    return faults;
  }

  /** Checks each of the stops as the user who can reach it. The page's own errors are faults too. */
  async function collectFaults<Place extends Stop>(
    device: Device,
    places: readonly Place[],
    check: (page: Page, place: Place) => Promise<readonly string[]>,
  ): Promise<string[]> {
    const faults: string[] = [];
    for (const user of ['hero', 'admin', 'guest'] as const) {
      const { page, errors } = await visit(cluster, browser, chat[user], device);
      for (const place of places.filter(({ visitor = 'hero' }) => visitor === user))
        faults.push(...(await check(page, place)));

      faults.push(...errors);
      await page.close();
    }
    return faults;
  }

  describe.each<Device>(['laptop', 'phone'])('on a %s', (device) => {
    it('finds no sliding page, unreadable name or hidden count at any stop', async () => {
      const tried = new Set<string>();
      const check = (page: Page, stop: Stop) => faultsAt(page, device, stop, tried);
      expect(await collectFaults(device, stops, check)).toEqual([]);
    });

    it('starts a list at its top when it is replaced, and keeps its position on a return', async () => {
      expect(await collectFaults(device, LISTS, (page, list) => listFaults(page, device, list))).toEqual([]);
    });
  });

  // These come last, because they leave nothing unread.
  describe.each<Device>(['laptop', 'phone'])('with everything read, on a %s', (device) => {
    it('opens a room, a direct conversation and a group at the first unread message', async () => {
      const { accounts, hero, groups, unreadGroups } = chat;
      const writer = groups[1]![0]!;
      const { page } = await visit(cluster, browser, hero, device);
      await markAllRead(page, device);

      const conversations = [['#general'], [unreadGroups[1]!], [writer, hero.name]] as const;
      for (const [name, to = name] of conversations) {
        const posts = Array.from({ length: 120 }, (_, at) => `3|${to}|news ${at + 1}.`);
        await accounts.askAll(writer, posts);
        await page.locator(`[data-name="${name}"] a.unread`, { hasText: '99+' }).click();

        const first = page.locator('.day.unread + .message .text');
        await expect.poll(() => first.textContent()).toBe('news 1.');
        await expect.poll(() => isInView(first)).toBe(true);
        await goTo(page, device, stops[0]!);
      }
    });

    it('shows a single new message on every screen', async () => {
      const { accounts, hero, admin, heroRooms, archivedRooms, longThreads } = chat;
      const { page } = await visit(cluster, browser, hero, device);
      const farRoom = heroRooms.findLast(({ name }) => !archivedRooms.includes(name))!.name;
      const arrivals = {
        'direct message': () => accounts.post('yuki', hero.name, 'Lunch?'),
        mention: () => accounts.post(admin.name, farRoom, `@${hero.name} look`),
        'mention in a thread': () => accounts.comment(admin.name, longThreads[0].id, `@${hero.name} look`),
      };

      const faults: string[] = [];
      for (const [arrival, send] of Object.entries(arrivals)) {
        await markAllRead(page, device);
        await send();
        for (const stop of stops.filter((it) => it.component === undefined && it.visitor === undefined)) {
          await goTo(page, device, stop);
          await expect.poll(() => page.title(), { message: `${arrival}, ${stop.name}` }).toMatch(/^\(1\) /);
          faults.push(...(await signFaults(page)).map((fault) => `${arrival}, ${stop.name}: ${fault}`));
        }
      }
      expect(faults).toEqual([]);
    });
  });

  async function markAllRead(page: Page, device: Device): Promise<void> {
    await goTo(page, device, stops[0]!);
    await page.keyboard.press('Shift+Escape');
    await expect.poll(() => page.title()).not.toMatch(/^[(•]/);
  }
});
