/*
 * Mia has a laptop in English, and a phone in German that is in another time zone. Tom writes in her room.
 * The node has the rules of the next release. Each test has its own Mia, Tom and room.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PHONE = {
  viewport: { width: 360, height: 740 },
  hasTouch: true,
  isMobile: true,
  timezoneId: 'Asia/Tokyo',
};

let cluster: RealCluster;
let browser: Browser;
let count = 0;
let room: string;
let tom: LineClient;
/** Mia's terminal. */
let terminal: LineClient;
let mia: Person;
let onPhone: Person;
let page: Page;
let phone: Page;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
});
beforeEach(async () => {
  count += 1;
  room = `#ops${count}`;
  [tom, terminal] = await Promise.all([cluster.connect('n1'), cluster.connect('n1')]);
  await run(tom, `1|tom${count}`, `profile|name|Tom Lee${count}`, `create|${room}|all`, `3|${room}|the plan`);
  await run(terminal, `1|mia${count}`, `join|${room}`);

  mia = await Person.open(cluster, 'n1', `mia${count}`, browser, { timezoneId: 'Europe/Berlin' });
  onPhone = await Person.open(cluster, 'n1', mia.name, browser, PHONE);
  [page, phone] = [mia.page, onPhone.page];
  await Promise.all([mia.signIn(), onPhone.signIn()]);
  await phone.evaluate(() => localStorage.setItem('conclave.language', 'de'));
  await phone.reload();
  await mia.openConversation(room);
  await mia.untilShown('the plan');
});
afterEach(async () => {
  cluster.signal('n1', 'SIGCONT');
  for (const context of browser.contexts()) await context.close();
  expect([...mia.errors, ...onPhone.errors]).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

async function run(client: LineClient, ...lines: string[]): Promise<void> {
  for (const line of lines) await client.askAll(`#q|${line}`);
}
const query = async (line: string) => (await terminal.askAll(`#q|${line}`)).join('\n');

const button = (name: string, within: Page | Locator = page) =>
  within.getByRole('button', { name, exact: true });
const dialog = (tab = page) => tab.getByRole('dialog');
const closed = (tab = page) => dialog(tab).waitFor({ state: 'detached' });
const composer = () => page.locator('.composer textarea').first();
const message = (text: string) => page.locator('.message[data-id]', { hasText: text });
const item = (text: string, tab = page) => tab.locator('.later li', { hasText: text });
const openLater = (tab = page) => tab.locator('nav a[href$="#/later"]').click();
const expectAccessible = async (tab = page) => expect(await accessibilityViolations(tab)).toEqual([]);

async function enter(text: string): Promise<void> {
  await page.keyboard.type(text);
  await page.keyboard.press('Enter');
}

describe('sections (needs Chromium)', () => {
  it('are created, folded, renamed and removed, and appear on another device', async () => {
    const rows = (tab = page) => tab.locator('.heading:has-text("__proto__") + ul a');
    await page.locator('main header .icon-more').click();
    await button('Move to section…').press('Enter');
    cluster.signal('n1', 'SIGSTOP');
    await enter('__proto__');
    await button('One moment…').waitFor();
    cluster.signal('n1', 'SIGCONT');
    await rows(phone).waitFor();

    await run(terminal, 'create|#zoo', 'create|#all-hands');
    await onPhone.openConversation('#zoo');
    await phone.locator('main header .icon-more').tap();
    await expectAccessible(phone);
    await button('In Abschnitt verschieben…', phone).tap();
    await expectAccessible(phone);
    await button('__proto__', dialog(phone)).tap();
    await rows().nth(1).waitFor();

    for (const next of ['#zoo', '#all-hands']) {
      await page.keyboard.press('Alt+ArrowDown');
      await page.locator(`[data-conversation="${next}"]`).waitFor();
    }

    // A folded section shows exactly its unread conversations.
    await button('__proto__').press('Enter');
    await rows().first().waitFor({ state: 'detached' });
    await run(tom, `3|${room}|news`);
    await rows().and(page.locator('.unread')).waitFor();
    expect(await rows().count()).toBe(1);
    await expectAccessible();

    await run(terminal, 'star|#zoo|yes');
    await button('Rename or remove __proto__').press('Enter');
    await typeInto(dialog().getByLabel('Name'), 'Rooms');
    await page.keyboard.press('Enter');
    await closed();
    await button('__proto__').waitFor({ state: 'detached' });
    expect(await button('Rooms').evaluateAll((all) => all.map((it) => it.ariaExpanded))).toEqual([
      'false',
      'true',
    ]);
    await button('Rooms').first().press('Enter');
    expect(await button('Rooms').evaluateAll((all) => all.map((it) => it.ariaExpanded))).toEqual([
      'true',
      'true',
    ]);

    for (const name of ['Rename or remove Rooms', 'Remove section', 'Remove'])
      await button(name).press('Enter');
    await button('Rooms').nth(1).waitFor({ state: 'detached' });
  });
});

describe('Later (needs Chromium)', () => {
  it('follows a saved message, and reminds of it in the language of each device', async () => {
    const id = await message('the plan').getAttribute('data-id');
    await clickTool(message('the plan'), 'More');
    await button('Save for later').click();
    await message('the plan').getByTitle('Saved for later').waitFor();
    await openLater(phone);
    await item('the plan', phone).waitFor();
    await run(tom, `edit|${id}|the plan, revised`);
    await item('revised', phone).waitFor();

    await message('the plan').press('Enter');
    await button('Remind me').press('Enter');
    await enter('read it');
    await item('read it', phone).waitFor();
    await mia.send('/remind me to water the plants tomorrow');
    expect(await dialog().locator('textarea').inputValue()).toBe('water the plants');
    await expectAccessible();
    await page.keyboard.press('Enter');
    await page.getByText(/Your reminder is set for .* 9:00/).waitFor();
    await until('the draft is cleared', async () => (await composer().inputValue()) === '');

    await run(terminal, 'later-change|1|now|read it');
    await page.getByRole('link', { name: 'Later Needs attention' }).waitFor();
    await expectAccessible(phone);
    await phone.goBack();
    await phone.locator('nav a.unread', { hasText: 'Erinnerung: read it' }).tap();
    await phone.locator('.quote', { hasText: 'the plan, revised' }).waitFor();
    await phone.getByText('Dieses Konto sendet deine Erinnerungen').waitFor();
    await expectAccessible(phone);
    await phone.getByRole('link', { name: 'Nachricht anzeigen' }).tap();
    await onPhone.untilShown('the plan, revised');

    await openLater();
    await button('Snooze').press('Enter');
    await button('In 1 hour').press('Enter');
    await page.locator('.later-entry .attention').waitFor({ state: 'detached' });
    await run(tom, `delete|${id}`);
    await button('Done', item('no longer available')).press('Enter');
    await item('read it').waitFor({ state: 'detached' });
  });

  it('links to a saved reply in its thread, where nothing can be sent later', async () => {
    await run(tom, `comment|${await message('the plan').getAttribute('data-id')}|a detail`);
    await message('the plan')
      .getByRole('button', { name: /1 reply/ })
      .click();
    await clickTool(message('a detail'), 'More');
    await button('Save for later').click();
    await openLater();
    await item('a detail').getByRole('link').click();
    await message('a detail').waitFor();

    const reply = page.locator('.composer', { has: page.getByLabel('Your reply') });
    await reply.waitFor();
    expect(await button('Send later', reply).count()).toBe(0);
  });

  it('schedules a prepared text once, and keeps a repeat in its time zone', async () => {
    const typed = `@Tom Lee${count} @here a|b\\n\n`;
    await typeInto(composer(), typed);
    await button('Send later').press('Enter');
    await page.getByLabel('Custom time').check();
    await page.getByLabel('Date and time').fill('2020-01-01T09:00');
    await button('Schedule').click();
    await page.getByText('That time has passed.').waitFor();
    expect(await composer().inputValue()).toBe(typed);

    // The node is silent, and Mia closes the dialog.
    cluster.signal('n1', 'SIGSTOP');
    await page.getByLabel('Repeat on chosen days').check();
    await button('Schedule').dblclick();
    await page.keyboard.press('Escape');
    await page.getByText('Your text waits in Later').waitFor();
    expect(await composer().inputValue()).toBe('');
    cluster.signal('n1', 'SIGCONT');
    await page.getByText('A message is scheduled for').waitFor();
    await page.locator('.composer textarea:focus').waitFor();

    await onPhone.openConversation(room);
    await phone.getByText('Eine Nachricht ist für').waitFor();
    await expectAccessible(phone);
    await phone.getByRole('link', { name: 'In „Später“ anzeigen' }).tap();
    await button('Bearbeiten', phone).tap();
    expect(await dialog(phone).locator('textarea').inputValue()).toBe(typed);
    await phone.getByLabel('Uhrzeit (Europe/Berlin)').fill('10:30');
    await expectAccessible(phone);
    await button('Planen', phone).tap();
    await closed(phone);

    const list = await query('later');
    expect(list).toContain('mon,tue,wed,thu,fri 10:30 Europe/Berlin');
    expect(list.split(`@tom${count} @all (here) a|b`)).toHaveLength(2);
  });

  it('marks a repeat for which the node has other time zone data than the browser', async () => {
    await run(terminal, `schedule|${room}|mon 09:00 Asia/Tokyo|agreed`);
    await run(terminal, `schedule|${room}|mon 09:00 Asia/Seoul|disputed`);

    // In this browser, Seoul has moved its clocks by an hour. The page's clock is a day behind, so that
    // neither post is about to be sent.
    await page.clock.setSystemTime(Date.now() - DAY_MS);
    await page.addInitScript(() => {
      Intl.DateTimeFormat = new Proxy(Intl.DateTimeFormat, {
        construct: (Format, [locales, options]) =>
          new Format(
            locales,
            options?.timeZone === 'Asia/Seoul' ? { ...options, timeZone: 'Asia/Taipei' } : options,
          ),
      });
    });
    await page.reload();
    await openLater();

    await item('disputed').getByText('disagree about the time in Asia/Seoul').waitFor();
    expect(await item('agreed').textContent()).not.toContain('disagree');
  });

  it("sends a closed tab's commands from another tab, which shows a refused text", async () => {
    await run(terminal, `schedule|${room}|mon 09:00 UTC|obsolete`);
    await page.getByText('A message is scheduled for').waitFor();
    const other = await page.context().newPage();
    await other.goto(page.url());
    await other.getByText('A message is scheduled for').waitFor();

    cluster.signal('n1', 'SIGSTOP');
    await typeInto(composer(), 'too early');
    await button('Send later').click();
    await page.getByLabel('Custom time').check();
    await page.getByLabel('Date and time').fill('2020-01-01T09:00');
    await button('Schedule').click();
    await page.keyboard.press('Escape');
    await openLater();
    await item('too early').getByText('Not sent yet').waitFor();
    await button('More').click();
    await button('Delete').click();
    await button('Delete', dialog()).click();
    await button('One moment…').waitFor();
    await page.close();
    cluster.signal('n1', 'SIGCONT');

    await other.getByText('A message is scheduled for').waitFor({ state: 'detached' });
    expect(await other.locator('.composer textarea').inputValue()).toBe('');
    await other.locator('.later-entry .unsent.failed').click();
    await item('too early', other).getByText('That time has passed.').waitFor();
    expect(await button('Try again', other).count()).toBe(0);
    await expectAccessible(other);
    await button('Remove', other).press('Enter');
    await button('Remove', other.getByRole('group', { name: 'Discard this text?' })).press('Enter');
    await other.getByText('Nothing here yet.').waitFor();
  });

  it('keeps the text of a post that has failed, or whose edit or deletion came too late', async () => {
    const inMs = (ms: number) => new Date(Date.now() + ms).toISOString();
    await run(
      terminal,
      `schedule|${room}|${inMs(3_600_000)}|first`,
      `schedule|${room}|${inMs(3_600_000)}|second`,
    );
    await Promise.all([openLater(), openLater(phone)]);
    const sendOnPhone = async (text: string) => {
      await button('Mehr', item(text, phone)).tap();
      await button('Jetzt senden', phone).tap();
      await item(text, phone).waitFor({ state: 'detached' });
    };

    await button('Edit', item('first')).click();
    await typeInto(dialog().getByRole('textbox', { name: 'Message' }), 'better words');
    await sendOnPhone('first');
    await button('Schedule').click();
    await dialog().getByText('Too late.').waitFor();
    expect(await dialog().locator('textarea').inputValue()).toBe('better words');
    await page.keyboard.press('Escape');

    await button('More', item('second')).click();
    await button('Delete').click();
    await sendOnPhone('second');
    await button('Delete', dialog()).click();
    await dialog().getByText('Too late.').waitFor();
    await dialog().getByText('second').waitFor();
    await page.keyboard.press('Escape');

    await run(terminal, `schedule|tom${count}|mon 09:00 UTC|weekly`);
    // On a slow machine, the post may be sent before Mia has left. She then starts again.
    await until('Mia has left before her post is sent', async () => {
      await run(terminal, `join|${room}`, `schedule|${room}|${inMs(1_000)}|third`, `leave|${room}`);
      return (await query('later')).includes('|third');
    });
    await item('third').getByText('You were no longer in that room.').waitFor();
    await expectAccessible();
    await item('third').getByRole('button').click();
    expect(await dialog().getByRole('button').allInnerTexts()).toEqual(['Copy text', 'Delete']);
  });
});

describe('user groups (needs Chromium)', () => {
  it('are created, managed, completed and highlighted, and their absent members are named', async () => {
    await run(tom, `3|${room}|@oncall before`);
    await run(await cluster.connect('n1'), '1|zoe');
    await button('All people').click();
    await page.getByRole('tab', { name: 'User groups' }).click();
    await typeInto(page.getByLabel('New user group'), '@oncall');
    await page.keyboard.press('Enter');
    await button('Leave @oncall').waitFor();
    expect(await button('Edit @oncall').count()).toBe(0);
    await page.keyboard.press('Escape');

    const admin = await Person.open(cluster, 'n1', 'ada', browser, PHONE);
    await admin.createAccount('plum-harbour-7');
    await conclave(cluster, 'users', 'grant-admin', 'ada');
    await button('All people', admin.page).tap();
    await admin.page.getByRole('tab', { name: 'User groups' }).tap();
    await button('Edit @oncall', admin.page).tap();
    await typeInto(admin.page.getByRole('combobox'), 'zoe, ada');
    await admin.page.keyboard.press('Enter');
    await button('Remove ada', admin.page).tap();
    await button('Join @oncall', admin.page).waitFor();
    await expectAccessible(admin.page);

    await run(tom, `3|${room}|@oncall after`);
    await message('after').locator('mark').waitFor();
    expect(await message('before').locator('mark').count()).toBe(0);
    await button('@oncall', message('after')).press('Enter');
    await message('after').getByText(`(${mia.name} and zoe)`).waitFor();

    await composer().pressSequentially('@onc');
    await page.getByRole('option', { name: /User group/ }).click();
    await enter('help');
    await page
      .locator('.composer')
      .getByText(/zoe.* in this room/)
      .waitFor();
    expect(await query(`members|${room}`)).not.toContain('zoe');
    await expectAccessible();

    await button('Send later').click();
    await typeInto(dialog().getByRole('textbox', { name: 'Message' }), '@oncall stand-up');
    await dialog().getByText('zoe is not in this conversation, and won’t be notified.').waitFor();
    await page.keyboard.press('Escape');

    await mia.openConversation(`tom${count}`);
    await mia.send('@oncall hello');
    await page.getByText('zoe is not in this conversation').waitFor();
    await page.getByRole('link', { name: /^Activity/ }).click();
    await page.getByText(`mentioned @oncall in ${room}`).waitFor();
  });
});
