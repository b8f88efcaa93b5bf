/*
 * Browser tests of adding people to a room, under version 8 of the rules. Ben prepares accounts and rooms
 * over a raw connection.
 */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const button = ({ page }: Person, name: string) => page.getByRole('button', { name, exact: true });

describe('adding people to a room (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ben: LineClient;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    for (const line of ['1|carla', '1|dora', '1|ben', 'welcome']) await ben.ask(line);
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
    await person.page.locator('[data-conversation="#general"]').waitFor();
    return person;
  }

  it('shows an added room as unread with its adder, in all tabs, until one of them opens it', async () => {
    const eve = await signUp('eve');
    const otherTab = await Person.open(cluster, 'n1', 'eve', eve.page.context());
    for (const line of ['create|#den|invited', 'add|#den|eve']) await ben.ask(line);

    const unopened = ({ page }: Person) => page.locator('nav .entry.unread', { hasText: 'Added by ben' });
    for (const tab of [eve, otherTab]) await unopened(tab).waitFor();
    expect(await accessibilityViolations(otherTab.page)).toEqual([]);

    await unopened(otherTab).click();
    await otherTab.page.locator('.event', { hasText: 'ben added eve' }).waitFor();
    for (const tab of [eve, otherTab]) await unopened(tab).waitFor({ state: 'detached' });
    expect([...eve.errors, ...otherTab.errors]).toEqual([]);
  });

  it('reports for each person whether they were added, invited or refused, and adds a mentioned one', async () => {
    const ann = await signUp('ann');
    const { page } = ann;
    for (const line of ['create|#loft', 'add|#loft|ann', 'add|#loft|dora', 'remove|#loft|dora'])
      await ben.ask(line);
    await page.locator('nav .entry', { hasText: 'loft' }).click();

    await button(ann, '2 members').click();
    const field = page.getByRole('combobox', { name: /^Add people/ });
    await field.fill('carla, dora, ben');
    await field.press('Enter');
    const report = page.getByRole('dialog').getByRole('status').filter({ hasText: 'carla was added.' });
    expect((await report.innerText()).split('\n')).toEqual([
      'carla was added.',
      'dora got an invitation instead, and joins by accepting it.',
      'ben was not added. ben is already in the room.',
    ]);
    expect(await field.inputValue()).toBe('ben');
    await button(ann, 'Withdraw dora').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.getByRole('dialog').getByRole('button', { name: 'Close', exact: true }).click();
    await ann.openConversation('#general');
    await ann.send('hello @carla, look');
    await button(ann, 'Add').click();
    await page.locator('.editing', { hasText: /carla was added\..* mention carla again/ }).waitFor();
    await page.locator('.event', { hasText: 'ann added carla' }).waitFor();
    expect(ann.errors).toEqual([]);
  });

  it('counts no webhooks among the members in the list of rooms, and in a preview', async () => {
    for (const line of ['create|#shed|all', 'hook|#shed|sensor|abcdefghij0123456789']) await ben.ask(line);
    const finn = await signUp('finn');
    await button(finn, 'All rooms').click();
    await finn.page.getByRole('dialog').getByRole('link', { name: '#shed 1 member' }).click();
    await button(finn, '1 member').waitFor();
  });
});
