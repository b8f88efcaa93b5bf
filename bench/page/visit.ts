/*
 * Measures one visit by the processor time of the page's main thread, which runs scripts, styles and layout.
 * Playwright's locators and clicks would run in that thread too, and cost more in a larger page. So a visit
 * navigates by the address, and waits with `querySelector`.
 */

import { setTimeout as pause } from 'node:timers/promises';
import type { BrowserContext, CDPSession, Page } from 'playwright-core';
import { formatAddress } from '../../src/config/address.ts';
import { ACTIVITY_ADDRESS, conversationAddress } from '../../src/web/chat/model/conversation.ts';
import { until } from '../../test/support/until.ts';
import type { Chat } from './chats.ts';
import type { Costs } from './page-report.ts';

export const LAPTOP = { viewport: { width: 1280, height: 720 } };

/** The page is idle once it uses less than `IDLE_MS` in `QUIET_MS`, which outlasts its paced reloads. */
const QUIET_MS = 1_200;
const IDLE_MS = 10;

const TYPED = 'thanks, I will check it today';
const KEY_PAUSE_MS = 150;

const originOf = ({ cluster }: Chat): string => `http://${formatAddress(cluster.node('n1').http)}`;

export async function signIn(context: BrowserContext, chat: Chat): Promise<void> {
  const page = await context.newPage();
  await page.goto(originOf(chat));
  await page.getByRole('button', { name: 'Sign in' }).first().click();
  await page.getByLabel('Name').fill(chat.hero.name);
  await page.getByLabel('Password').fill(chat.hero.password);
  await page.getByRole('button', { name: 'Sign in' }).last().click();

  await page.locator('nav').waitFor();
  await page.close();
}

/** Opens the chat in a new tab with an empty cache, and performs each action. */
export async function measureVisit(context: BrowserContext, chat: Chat): Promise<Costs> {
  const { page, devTools } = await openTab(context, chat);

  const [firstRoom = '', ...otherRooms] = chat.rooms;
  const visitMs = await costOf(devTools, () => loadRoom(page, chat, firstRoom));

  let switchesMs = 0;
  for (const room of otherRooms) switchesMs += await costOf(devTools, () => openRoom(page, room));

  // The text is erased again, so that the next round has no draft.
  const composer = page.getByRole('textbox', { name: /^Message to/ });
  await composer.focus();
  const typingMs = await costOf(devTools, () => page.keyboard.type(TYPED, { delay: KEY_PAUSE_MS }));
  if ((await composer.inputValue()) !== TYPED) throw new Error('The keys did not reach the composer.');
  await costOf(devTools, () => composer.clear());

  const activityMs = await costOf(devTools, async () => {
    await navigate(page, ACTIVITY_ADDRESS);
    await untilShown(page, '.activity li a');
  });

  await page.close();
  return {
    'first visit': visitMs,
    'switching rooms': switchesMs / otherRooms.length,
    'a keystroke': typingMs / TYPED.length,
    'opening Activity': activityMs,
  };
}

/** Begins in the first room, and returns what the first opening of each other one costs. */
export async function measureOpenings(context: BrowserContext, chat: Chat): Promise<readonly number[]> {
  const { page, devTools } = await openTab(context, chat);
  const [firstRoom = '', ...otherRooms] = chat.rooms;
  await costOf(devTools, () => loadRoom(page, chat, firstRoom));

  const costsMs: number[] = [];
  for (const room of otherRooms) costsMs.push(await costOf(devTools, () => openRoom(page, room)));

  await page.close();
  return costsMs;
}

async function openTab(context: BrowserContext, chat: Chat): Promise<{ page: Page; devTools: CDPSession }> {
  const page = await context.newPage();
  // A first page from the same origin starts the tab's process, which then stays the same.
  await page.goto(`${originOf(chat)}/healthz`);
  const devTools = await context.newCDPSession(page);
  await devTools.send('Network.clearBrowserCache');
  await devTools.send('Performance.enable');
  return { page, devTools };
}

async function loadRoom(page: Page, chat: Chat, room: string): Promise<void> {
  await page.goto(`${originOf(chat)}/${conversationAddress(room)}`);
  await untilRoomShows(page, room);
}

async function openRoom(page: Page, room: string): Promise<void> {
  await navigate(page, conversationAddress(room));
  await untilRoomShows(page, room);
}

const untilRoomShows = (page: Page, room: string): Promise<void> =>
  untilShown(page, `[data-conversation="${room}"] .message`);

/** The processor time from the start of an action until the page is idle, in milliseconds. */
async function costOf(devTools: CDPSession, action: () => Promise<void>): Promise<number> {
  const startMs = await threadMs(devTools);
  await action();

  return until('the page is idle', async () => {
    const beforeMs = await threadMs(devTools);
    await pause(QUIET_MS);
    const afterMs = await threadMs(devTools);
    return afterMs - beforeMs < IDLE_MS && afterMs - startMs;
  });
}

async function threadMs(devTools: CDPSession): Promise<number> {
  const { metrics } = await devTools.send('Performance.getMetrics');
  const seconds = metrics.find(({ name }) => name === 'ThreadTime')?.value;
  if (seconds === undefined) throw new Error('This Chromium does not report the metric ThreadTime.');
  return seconds * 1_000;
}

async function navigate(page: Page, address: string): Promise<void> {
  await page.evaluate((hash) => void (location.hash = hash), address);
}

async function untilShown(page: Page, selector: string): Promise<void> {
  await until(`${selector} is shown`, () =>
    page.evaluate((it) => document.querySelector(it) !== null, selector),
  );
}
