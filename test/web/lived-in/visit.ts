/* Signs in to the lived-in chat on a laptop or a phone. */

import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import type { RealCluster } from '../../support/real-cluster.ts';
import { Person } from '../person.ts';
import { typeInto } from '../typing.ts';
import type { Login } from './lived-in-chat.ts';

export const DEVICES = {
  laptop: { viewport: { width: 1280, height: 720 } },
  phone: { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true },
} as const satisfies Record<string, BrowserContextOptions>;

export type Device = keyof typeof DEVICES;

/** Resolves once the sidebar has its conversations. */
export async function visit(
  cluster: RealCluster,
  browser: Browser,
  { name, password }: Login,
  device: Device,
): Promise<Person> {
  const person = await Person.open(cluster, 'n1', name, browser, DEVICES[device]);
  const { page } = person;

  await page.getByRole('button', { name: 'Sign in' }).first().click();
  await typeInto(page.getByLabel('Name'), name);
  await typeInto(page.getByLabel('Password'), password);
  await page.getByRole('button', { name: 'Sign in' }).last().click();
  await page.locator('.sidebar .list a.entry').first().waitFor({ state: 'attached' });
  return person;
}

/** Whether the top of an element lies in the visible part of the list that scrolls it. */
export const isInView = (target: Locator): Promise<boolean> =>
  target.evaluate((element) => {
    const list = element.closest('.scroller, .activity, .list')!.getBoundingClientRect();
    const { top, height } = element.getBoundingClientRect();
    return height > 0 && top >= list.top - 1 && top < list.bottom;
  });
