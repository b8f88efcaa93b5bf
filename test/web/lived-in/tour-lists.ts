/* The lists whose scroll position the tour checks, and that check. */

import type { Page } from 'playwright-core';
import { openDetails } from '../conversation-menu.ts';
import { click, goTo, key, press, search, sidebarMenu, type, untilLoaded } from './tour-stops.ts';
import type { Step, Stop } from './tour-stops.ts';
import type { Device } from './visit.ts';

interface List extends Stop {
  /** The selector of the box that scrolls. */
  readonly box: string;
  /** Leaves the list, and comes back to it. */
  readonly detour?: readonly Step[];
  /** Replaces its content. */
  readonly change?: readonly Step[];
}

/** Opens a link that is in view, so that the click does not scroll the list. */
const openEntry =
  (box: string): Step =>
  async (page) => {
    const links = page.locator(`${box} a.entry:not(.unread)`);
    const index = await links.evaluateAll((all, selector) => {
      const { top } = document.querySelector(selector)!.getBoundingClientRect();
      return all.findIndex((link) => link.getBoundingClientRect().top > top + 60);
    }, box);
    await links.nth(index).click();
    await page.locator('[data-conversation]').waitFor({ state: 'attached' });
  };
const back: Step = (page) => page.goBack();
/** The tabs have scrolled out of view, but still have the focus. */
const nextTab = key('ArrowRight');
const focusTab =
  (name: string): Step =>
  (page) =>
    page.getByRole('tab', { name }).press('Enter');

const directory = (name: string): List => ({
  name,
  at: '',
  steps: [sidebarMenu, press(name)],
  shows: '.directory a',
  box: '.directory',
  detour: [openEntry('.directory'), back, sidebarMenu, press(name)],
  change: [type('dialog input', 'a')],
});

export const LISTS: readonly List[] = [
  { name: 'sidebar', at: '', shows: '.list a', box: '.list', detour: [openEntry('.list'), back] },
  {
    name: 'search results',
    at: '',
    steps: [search('customer')],
    shows: '.results .found',
    box: '.results .activity',
    detour: [openEntry('.results .activity'), back],
    change: [search('the')],
  },
  {
    name: 'Later',
    at: '/later',
    steps: [press('Saved')],
    shows: '.later a.entry',
    box: '.later .activity',
    detour: [openEntry('.later .activity'), back],
    change: [press('All')],
  },
  directory('All rooms'),
  directory('All people'),
  {
    name: 'emoji',
    at: '%23general',
    steps: [press('Emoji')],
    shows: '.emoji-picker section button',
    box: '.emoji-picker .all',
    change: [type('dialog input', 'face')],
  },
  {
    name: 'tabs of Details',
    at: '%23general',
    steps: [openDetails, focusTab('People')],
    shows: '.members li',
    box: 'dialog',
    change: [nextTab],
  },
  {
    name: 'tabs of All people',
    at: '',
    steps: [sidebarMenu, press('All people'), focusTab('User groups')],
    shows: '.user-groups li',
    box: 'dialog',
    change: [nextTab],
  },
  {
    name: 'Ctrl+K',
    at: '',
    steps: [(page) => page.setViewportSize({ ...page.viewportSize()!, height: 400 }), key('Control+k')],
    shows: '.destinations li',
    box: '.destinations',
    change: [type('dialog input', 'team')],
  },
  {
    name: 'tabs of Settings',
    at: '',
    steps: [click('.sidebar .account'), focusTab('Notifications')],
    shows: 'dialog .section',
    box: 'dialog',
    change: [nextTab],
  },
  {
    name: 'tabs of Administration',
    at: '',
    steps: [press('Administration'), focusTab('People')],
    shows: '.administration li',
    box: 'dialog',
    change: [nextTab],
    visitor: 'admin',
  },
];

export async function listFaults(page: Page, device: Device, list: List): Promise<readonly string[]> {
  const box = page.locator(list.box);
  const position = async (steps: readonly Step[] = []): Promise<number> => {
    for (const step of steps) await step(page, device);
    await box.waitFor();
    await untilLoaded(page);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    return box.evaluate(({ scrollTop }) => Math.round(scrollTop));
  };

  await goTo(page, device, list);
  const scrolled = await position([
    () => box.evaluate((it) => it.scrollTo(0, (it.scrollHeight - it.clientHeight) * 0.7)),
  ]);
  if (scrolled === 0) return [`${list.name}: is too short to scroll`];

  const faults: string[] = [];
  const afterDetour = await position(list.detour);
  if (afterDetour !== scrolled) faults.push(`${list.name}: returns at ${afterDetour} px, not ${scrolled}`);

  const afterChange = list.change === undefined ? 0 : await position(list.change);
  if (afterChange !== 0) faults.push(`${list.name}: new content starts at ${afterChange} px`);
  return faults;
}
