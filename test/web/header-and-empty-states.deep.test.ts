/* Tests a conversation's header, and the next steps that empty places offer, in a real browser. */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openHeaderMenu } from './conversation-menu.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

const button = ({ page }: Person, name: string): Locator => page.getByRole('button', { name, exact: true });

describe('headers and empty states (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  /** A colleague on a raw connection, who owns #general. */
  let ben: Awaited<ReturnType<RealCluster['connect']>>;

  /** Runs commands as Ben. Their tag tells the replies from the messages that he receives. */
  async function asBen(...commands: readonly string[]): Promise<void> {
    for (const command of commands) {
      ben.write(`#x|${command}\n`);
      let reply = '';
      while (!/^#x\|[a-z]/.test(reply)) reply = await ben.nextLine();
      expect(reply).toMatch(/^#x\|ok\|/);
    }
  }

  async function signUp(name: string, options = {}): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, browser, options);
    await person.createAccount();
    await person.openConversation('#general');
    await button(person, 'Notifications').waitFor();
    return person;
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ben = await cluster.connect('n1');
    await asBen('1|ben', 'welcome');
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('counts people without webhooks, searches the room, and mutes it, on a phone', async () => {
    const ann = await signUp('ann', PHONE);
    const { page } = ann;
    await button(ann, '2 members').waitFor();
    await asBen('hook|#general|alerts|0123456789abcdefghij', '3|#general|The stove is here');
    await asBen('3|ann|The stove is not for you');
    await page.getByText('The webhook alerts-bot now posts here').waitFor();
    expect(await page.getByText('alerts-bot joined').count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await button(ann, '2 members').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('heading', { name: '2 members', exact: true }).waitFor();
    await dialog.locator('h3:text("Webhooks that post here") + ul').getByText('alerts-bot').waitFor();
    await page.keyboard.press('Escape');

    await button(ann, 'Notifications').click();
    await dialog.getByLabel('Nothing').click();
    await button(ann, 'Notifications are off').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');

    await button(ann, 'Search in #general').click();
    await page.locator('.search input:focus').waitFor();
    await page.keyboard.type('stove');
    expect(await page.locator('.search input').inputValue()).toBe('in:#general stove');
    const results = page.getByRole('region', { name: 'Search results' });
    await results.getByText('is here').waitFor();
    expect(await results.getByText('not for you').count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(ann.errors).toEqual([]);
  });

  it('leads from an empty place to rooms, a topic, people and a first message', async () => {
    const cleo = await signUp('cleo');
    const { page } = cleo;
    await button(cleo, 'Add people').click();
    await page.getByRole('tab', { name: 'People', selected: true }).waitFor();
    await page.keyboard.press('Escape');

    await asBen('create|#hut|all', 'room|#hut|topics|all');
    await page.getByRole('link', { name: 'Activity' }).click();
    await button(cleo, 'Browse rooms').click();
    await page.getByRole('dialog').getByText('#hut').click();
    await button(cleo, 'Join #hut').click();
    await button(cleo, 'Set a topic').click();
    await typeInto(page.getByRole('dialog').getByLabel('Topic'), 'Saturday');
    await button(cleo, 'Save').click();
    await button(cleo, 'Set a topic').waitFor({ state: 'detached' });
    await page.keyboard.press('Escape');

    await page.evaluate(() => void (location.hash = ''));
    await button(cleo, 'Find a colleague').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await button(cleo, 'Find a colleague').click();
    await page.getByRole('dialog').getByRole('link', { name: /^ben/ }).click();
    await button(cleo, '👋 Say hello').click();
    await cleo.send('Are you there?');
    await until('only the last message has a tick', async () =>
      /^👋,Are you there\? \((saved|delivered)\)$/.test((await cleo.messages()).join()),
    );
    expect(await button(cleo, '👋 Say hello').count()).toBe(0);
    expect(cleo.errors).toEqual([]);
  });

  it('warns the last person in a room with a webhook that leaving deletes the room', async () => {
    const finn = await signUp('finn');
    const { page } = finn;
    await asBen('create|#shed|all', 'hook|#shed|sensor|abcdefghij0123456789');
    await finn.openConversation('#shed');
    await button(finn, 'Join #shed').click();
    await page.locator('.event', { hasText: 'finn joined' }).waitFor();
    await asBen('leave|#shed');
    await button(finn, '1 member').waitFor();

    await finn.send('/leave');
    await page.locator('.composer').getByText('You are the last member of #shed.').waitFor();

    await openHeaderMenu(page);
    await button(finn, 'Leave this room').click();
    await page
      .getByRole('dialog')
      .getByText(/You are the last member of #shed.*may be able to restore it/)
      .waitFor();
  });

  it('has no tab for blocked people while nobody is blocked', async () => {
    const emil = await signUp('emil');
    await emil.openSettings('Account');
    expect(await emil.page.getByRole('tab', { name: 'Blocked' }).count()).toBe(0);
  });
});
