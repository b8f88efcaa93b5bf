/*
 * Browser tests of adding people to a room, one by one or as a user group. Ben prepares accounts and rooms
 * over a raw connection.
 */

import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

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
    await typeInto(field, 'carla, dora, ben');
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

  /** Creates a user group, and the accounts of its members. */
  async function createUserGroup(userGroup: string, members: readonly string[]): Promise<void> {
    for (const name of members) {
      const client = await cluster.connect('n1');
      for (const line of [`1|${name}`, `user-group|${userGroup}|${name}|yes`]) await client.ask(line);
    }
  }

  it('shows the missing members of a user group before it adds them, and reports each', async () => {
    await createUserGroup('oncall', ['olga', 'omar', 'otto']);
    const gus = await signUp('gus');
    for (const line of ['create|#pager', 'add|#pager|gus', 'add|#pager|olga', 'rank|#pager|otto|banned'])
      await ben.ask(line);
    await gus.openConversation('#pager');
    await button(gus, '3 members').click();
    const dialog = gus.page.getByRole('dialog');
    const field = dialog.getByRole('combobox', { name: /^Add people/ });

    await typeInto(field, 'onc');
    await dialog.getByRole('option', { name: 'oncall User group · 3 members' }).click();
    await expect.poll(() => field.inputValue()).toBe('omar, otto, ');

    for (const typed of ['@oncall', 'oncall']) {
      await typeInto(field, typed);
      await field.press('Enter');
      await dialog.getByText('Selected from @oncall: omar and otto.').waitFor();
    }
    expect((await ben.askAll('members|#pager')).join()).not.toContain('omar');
    expect(await accessibilityViolations(gus.page)).toEqual([]);

    await field.press('Enter');
    await dialog.getByText(/omar was added\.\s*otto was not added\./).waitFor();
    expect((await ben.askAll('members|#pager')).join()).toContain('omar');
    expect(await field.inputValue()).toBe('otto');
    expect(gus.errors).toEqual([]);
  });

  it('shows the members of a user group first in /invite and in New message', async () => {
    await createUserGroup('design', ['dana', 'dirk']);
    const hal = await signUp('hal');
    const { page } = hal;
    for (const line of ['create|#studio', 'add|#studio|hal']) await ben.ask(line);
    await hal.openConversation('#studio');

    await hal.send('/invite design');
    await page.getByText('Selected from @design: dana and dirk.').waitFor();
    await button(hal, 'Add').click();
    await page.getByText('dana was added. dirk was added.').waitFor();
    await hal.send('/invite @design');
    await page.getByText('Nobody in @design is left to add.').waitFor();

    await button(hal, 'New message').click();
    await typeInto(page.getByRole('combobox'), '@design');
    await button(hal, 'Write').click();
    await button(hal, 'Remove dirk').waitFor();
    await button(hal, 'Write').click();
    await page.getByRole('heading', { name: 'dana and dirk' }).waitFor();
    expect(hal.errors).toEqual([]);
  });

  it('counts no webhooks among the members in the list of rooms, and in a preview', async () => {
    for (const line of ['create|#shed|all', 'hook|#shed|sensor|abcdefghij0123456789']) await ben.ask(line);
    const finn = await signUp('finn');
    await button(finn, 'All rooms').click();
    await finn.page.getByRole('dialog').getByRole('link', { name: '#shed 1 member' }).click();
    await button(finn, '1 member').waitFor();
  });
});
