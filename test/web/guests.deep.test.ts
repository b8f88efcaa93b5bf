/* Guests in the browser, beyond the main path. `guest-chat.ts` describes the people. */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openHeaderMenu } from './conversation-menu.ts';
import { GuestChat, PASSWORD, button, submitSignIn } from './guest-chat.ts';
import { DEVICES } from './lived-in/visit.ts';
import { clickTool } from './message-toolbar.ts';
import type { Person } from './person.ts';
import { typeInto } from './typing.ts';

const dialog = ({ page }: Person): Locator => page.getByRole('dialog');
const message = ({ page }: Person, hasText: string): Locator =>
  page.locator('.message[data-id]', { hasText });
const see = ({ page }: Person, text: string | RegExp): Promise<void> =>
  page.getByText(text).filter({ visible: true }).first().waitFor();
const notices = ({ page }: Person) => expect.poll(() => page.locator('.guest-notice').allTextContents());

/** Polls the people whom Ctrl+K or _All people_ lists. */
const listed = ({ page }: Person) =>
  expect.poll(async () => (await page.locator('dialog .name bdi').allTextContents()).toSorted());

let cluster: RealCluster;
let browser: Browser;
let chat: GuestChat;
beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  chat = await GuestChat.fill(cluster, browser);
  for (const name of ['dora', 'erin', 'finn']) await chat.accounts.create(name, PASSWORD);
});
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()));
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

// This comes first, because sign-up cannot be opened again once there is a guest.
it('Administration explains open and closed sign-up, and lists guests (needs Chromium)', async () => {
  await chat.createRoom('#first');
  await chat.accounts.askAll('mia', ['join|#strategy', 'room|#first|shows|joining']);
  const mia = await chat.signIn('mia');
  await button(mia, 'Administration').click();
  await mia.page.getByRole('tab', { name: 'Invitations' }).click();

  for (const [next, text] of [
    ['closed', /^Anyone can create an account here/],
    ['invited', /^Sign-up is closed/],
  ] as const) {
    await button(mia, 'Invite a guest').click();
    await see(mia, text);
    await button(mia, 'Invite a guest').click();
    await chat.operator('POST', '/registration', { registration: next });
  }

  await button(mia, 'Invite a guest').click();
  const rooms = dialog(mia).getByLabel('The guest’s room');
  await rooms.waitFor();
  expect(await rooms.locator('option').allTextContents()).toEqual(['#first']);
  await see(mia, 'Guests who join can’t read this room’s earlier messages.');
  await typeInto(dialog(mia).getByLabel('Who is it for?'), 'the auditor');
  await button(mia, 'Invite').click();
  await dialog(mia)
    .getByRole('listitem')
    .filter({ hasText: /the auditor.*Guest of #first/ })
    .waitFor();

  await chat.createGuest('gail', '#first');
  await mia.page.getByRole('tab', { name: 'Audit log' }).click();
  await see(mia, /created invitation \d+ for a guest/);
  await mia.page.getByRole('tab', { name: 'People' }).click();
  await dialog(mia)
    .getByLabel(/^Guests/)
    .check();
  await expect.poll(() => dialog(mia).locator('.members bdi').allTextContents()).toEqual(['gail']);
  await chat.accounts.ask('mia', 'leave|#strategy');
  chat.expectNoFaults(mia);
});

describe("a member's page (needs Chromium)", () => {
  beforeAll(() => chat.operator('POST', '/registration', { registration: 'invited' }));

  it('updates the warning above both message fields when a guest joins, changes role or leaves', async () => {
    await chat.createRoom('#live');
    await chat.accounts.post('mia', '#live', 'a question');
    const ben = await chat.signIn('ben');
    await ben.openConversation('#live');
    await clickTool(message(ben, 'a question'), 'Reply');
    await ben.page.locator('.thread .composer').waitFor();
    await notices(ben).toEqual([]);

    await chat.createGuest('gwen', '#live');
    await notices(ben).toEqual(['A guest is in this room.', 'A guest is in this room.']);
    await chat.createGuest('greg', '#live');
    await notices(ben).toEqual(['2 guests are in this room.', '2 guests are in this room.']);
    await chat.accounts.ask('greg', 'leave|#live');
    await chat.operator('DELETE', '/people/gwen/guest');
    await notices(ben).toEqual([]);

    await chat.accounts.post('gwen', 'ben', 'hello');
    await ben.openConversation('gwen');
    await ben.untilShown('hello');
    await chat.operator('POST', '/people/gwen/guest');
    await notices(ben).toEqual(['gwen is a guest.']);
    for (const place of ['nav [data-name="gwen"]', '.conversation > header', '.message .author'])
      await ben.page.locator(`${place} .person-mark.guest`).waitFor();
    chat.expectNoFaults(ben);
  });

  it('warns in a preview, in a new group conversation on a phone, and before /msg sends', async () => {
    await chat.createRoom('#shared');
    await chat.createGuest('gil', '#shared');
    const sam = await chat.signIn('sam');
    await sam.openConversation('#shared');
    await sam.page.locator('.join-bar', { hasText: 'A guest is in this room.' }).waitFor();
    await button(sam, 'All rooms').click();
    await dialog(sam)
      .locator('.entry', { hasText: /#shared.*1 guest/ })
      .waitFor();
    await sam.page.keyboard.press('Escape');

    await sam.openConversation('#strategy');
    await sam.send('/msg gil our margin');
    await notices(sam).toEqual(['gil is a guest.']);
    expect(await sam.page.locator('.composer textarea').inputValue()).toBe('our margin');
    expect(await sam.messages()).toEqual([]);

    const ben = await chat.signIn('ben', DEVICES.phone);
    await ben.page.evaluate(() => void (location.hash = '/new/gil,mia'));
    await notices(ben).toEqual(['gil is a guest.']);
    await ben.send('just us');
    await notices(ben).toEqual(['A guest is in this conversation.']);
  });

  it('forwards to guests without the author and the room', async () => {
    await chat.createRoom('#forwards');
    await chat.createGuest('gert', '#forwards');
    await chat.accounts.ask('ben', 'join|#strategy');
    const ben = await chat.signIn('ben');
    await ben.openConversation('#strategy');
    await clickTool(message(ben, 'the secret plan'), 'More');
    await button(ben, 'Forward').click();
    await typeInto(dialog(ben).getByLabel('To a room or a person'), 'forwards');
    await notices(ben).toEqual(['A guest is in this room.']);
    await button(ben, 'Forward').click();

    const history = async (): Promise<string> =>
      (await chat.accounts.ask('gert', 'history|#forwards')).join();
    await expect.poll(history).toContain('the secret plan');
    expect(await history()).not.toMatch(/sam|strategy/);
  });

  it('lets only a moderator add a guest, after a warning about the history, and offers no rank', async () => {
    for (const room of ['#home', '#second', '#third']) await chat.createRoom(room);
    await chat.createGuest('dorian', '#home');
    const [mia, ben] = [await chat.signIn('mia'), await chat.signIn('ben')];
    for (const person of [mia, ben]) {
      await person.openConversation('#second');
      await person.page.locator('.member-count').click();
      await typeInto(dialog(person).getByRole('combobox').first(), 'dor');
    }
    const options = (person: Person) =>
      expect.poll(() => dialog(person).getByRole('option').locator('.grows').allTextContents());
    await options(ben).toEqual(['dora']);
    await options(mia).toEqual(['dora', 'dorian Guest']);

    const warning = 'dorian is a guest. Guests who join can read this room’s earlier messages.';
    await dialog(mia).getByRole('option', { name: 'dorian' }).click();
    await button(mia, 'Add').click();
    await see(mia, warning);
    expect((await chat.accounts.ask('mia', 'members|#second')).join()).not.toContain('dorian');
    await button(mia, 'Add').click();
    await button(mia, 'Manage dorian').click();
    expect(await mia.page.locator('.member-actions button').allTextContents()).toEqual(['Remove', 'Ban']);
    await mia.page.keyboard.press('Escape');

    await mia.openConversation('#third');
    await mia.send('/invite dorian');
    await see(mia, warning);
    await button(mia, 'Add').click();
    await notices(mia).toEqual(['A guest is in this room.']);
  });
});

describe("a guest's page (needs Chromium)", () => {
  beforeAll(() => chat.operator('POST', '/registration', { registration: 'invited' }));

  it('follows who is known, and shows the account name of a former member', async () => {
    await chat.createRoom('#flux');
    await chat.createGuest('gia', '#flux');
    await chat.accounts.ask('dora', 'profile|name|Dora Marsh');
    const gia = await chat.signIn('gia');
    await gia.openConversation('#flux');
    await button(gia, 'All people').click();
    await listed(gia).toEqual(['ben', 'mia']);

    await chat.accounts.askAll('dora', ['join|#flux', '3|#flux|passing through']);
    await dialog(gia)
      .locator('.entry', { hasText: /Dora Marsh.*Online/ })
      .waitFor();
    await chat.accounts.ask('dora', 'leave|#flux');
    await listed(gia).toEqual(['ben', 'mia']);

    await chat.accounts.post('erin', 'gia', 'welcome');
    await listed(gia).toEqual(['ben', 'erin', 'mia']);
    await chat.accounts.askAll('finn', ['create|#annex|all', 'add|#annex|gia']);
    await listed(gia).toEqual(['ben', 'erin', 'finn', 'mia']);
    await chat.accounts.ask('finn', 'leave|#annex');
    await chat.accounts.ask('gia', 'leave|#annex');
    await listed(gia).toEqual(['ben', 'erin', 'mia']);

    // A guest is not told the name of a deleted account.
    await chat.createGuest('gone', '#flux');
    await chat.accounts.post('gone', 'gia', 'goodbye');
    await listed(gia).toContain('gone');
    await chat.operator('DELETE', '/people/gone');
    await listed(gia).toEqual(['ben', 'erin', 'mia']);
    await gia.page.keyboard.press('Escape');

    await message(gia, 'passing through').getByRole('button', { name: 'dora', exact: true }).click();
    await dialog(gia).getByRole('heading', { name: 'dora' }).waitFor();
    expect(await dialog(gia).getByRole('link').count()).toBe(0);
    chat.expectNoFaults(gia);
  });

  it('has threads, reactions, files, search and reminders, but no commands or settings of members', async () => {
    await chat.createRoom('#work');
    await chat.createGuest('gabe', '#work');
    const plan = await chat.accounts.post('mia', '#work', 'the public plan');
    await chat.accounts.ask('mia', `react|${plan}|👍`);
    await chat.accounts.post('erin', 'gabe', 'hello');
    const gabe = await chat.signIn('gabe');
    const { page } = gabe;
    await gabe.openConversation('#work');

    await page
      .locator('.composer input[type=file]')
      .setInputFiles({ name: 'offer.txt', mimeType: 'text/plain', buffer: Buffer.from('an offer') });
    await gabe.send('for @erin');
    await message(gabe, 'offer.txt').waitFor();
    await see(gabe, 'erin is not in this room');
    expect(await button(gabe, 'Add').count()).toBe(0);

    await gabe.send('/invite erin');
    await see(gabe, 'Unknown command /invite');
    await gabe.send('/remind me to call in 2 hours');
    await button(gabe, 'Save').click();
    await expect.poll(async () => (await chat.accounts.ask('gabe', 'later')).join()).toContain('call');

    await page.locator('.reactions button', { hasText: '👍' }).click();
    await expect
      .poll(async () => (await chat.accounts.ask('mia', `reactions|#work|${plan}`)).join())
      .toContain('gabe');

    await clickTool(message(gabe, 'the public plan'), 'Reply');
    await typeInto(page.getByRole('textbox', { name: 'Your reply' }), '+1 from us');
    await page.keyboard.press('Enter');
    await page.locator('.thread .message[data-id]', { hasText: '+1 from us' }).waitFor();
    await notices(gabe).toEqual([]);

    await typeInto(page.locator('.search input'), 'plan');
    await expect
      .poll(() => page.locator('.results .found .preview').allTextContents())
      .toEqual(['the public plan']);
    await typeInto(page.locator('.search input'), '');

    await gabe.openConversation('#strategy');
    await see(gabe, '#strategy is not among your rooms or the people in them.');
    expect(await page.locator('.join-prompt button').count()).toBe(0);
    await gabe.openConversation('ben');
    await gabe.send('a direct word');
    await message(gabe, 'a direct word').waitFor();

    await gabe.openSettings('Account');
    await see(gabe, 'Change your password');
    expect(await dialog(gabe).locator('summary', { hasText: 'App passwords' }).count()).toBe(0);
    chat.expectNoFaults(gabe);
  });

  it('lists webhooks apart from the members, but not a user whose name ends like theirs', async () => {
    await chat.createRoom('#hooks');
    await chat.accounts.ask('mia', 'hook|#hooks|builds|averylongsecretcodeofthewebhook');
    await chat.createGuest('gale', '#hooks');
    const gale = await chat.signIn('gale');
    const headings = () => expect.poll(() => dialog(gale).locator('h3').allTextContents());
    await gale.openConversation('#hooks');
    await gale.page.locator('.member-count').click();
    await headings().toEqual(['3 members, including 1 guest', 'Webhooks that post here']);

    await chat.accounts.ask('mia', 'admin|invite-guest|invitationforanotherguest|#hooks|');
    await chat.accounts.register('tal-bot', PASSWORD, 'invitationforanotherguest');
    await headings().toEqual([expect.stringContaining('2 guests')]);
    chat.expectNoFaults(gale);
  });

  it('mentions app passwords under Account only to a member', async () => {
    await chat.createRoom('#account');
    await chat.createGuest('gudrun', '#account');

    for (const [name, mentions] of [
      ['gudrun', 0],
      ['erin', 1],
    ] as const) {
      const person = await chat.signIn(name);
      const { page } = person;
      const mentionsIn = async (part: string) =>
        (await page.locator(part).textContent())?.match(/app password/gi) ?? [];
      await chat.accounts.ask(name, 'sign-ins');
      await person.openSettings('Account');

      await page.locator('summary', { hasText: 'Your devices' }).click();
      await page.locator('.devices li button.danger').first().click();
      expect(await mentionsIn('.confirmation')).toHaveLength(mentions);
      await button(person, 'Sign out other devices').click();
      expect(await mentionsIn('.confirmation')).toHaveLength(mentions);

      const factor = page.locator('details', { hasText: 'Your second factor is off' });
      await factor.locator('summary').click();
      await typeInto(factor.getByLabel('Current password'), PASSWORD);
      await page.keyboard.press('Enter');
      expect(await mentionsIn('.enrolment')).toHaveLength(mentions);
      if (mentions === 0) expect(await mentionsIn('body')).toEqual([]);
    }
  });

  it('marks a guest as the author of a quote and of a pin', async () => {
    await chat.createRoom('#marks');
    await chat.createGuest('gill', '#marks');
    const offer = await chat.accounts.post('gill', '#marks', 'our offer');
    await chat.accounts.ask('gill', 'profile|name|Gillian Oyelaran-Whitcombe (Fabrikam Procurement)');
    await chat.accounts.askAll('mia', [`pin|${offer}`, `3|#marks|an aside`, `reply|${offer}|thank you`]);
    const ben = await chat.signIn('ben', DEVICES.phone);
    await ben.openConversation('#marks');

    // The long name must not push the mark off the screen.
    const expectMarkIn = async (part: string): Promise<void> => {
      const box = await ben.page.locator(`${part} .person-mark.guest`).boundingBox();
      expect(box!.x + box!.width).toBeLessThan(DEVICES.phone.viewport.width);
    };
    await expectMarkIn('.quote');
    await expectMarkIn('.pinned');
    await ben.page.locator('.pinned').click();
    await expectMarkIn('.pins');
  });

  it('warns that an open room cannot be rejoined, and explains a list without rooms on a phone', async () => {
    await chat.createRoom('#last');
    await chat.createGuest('gwyn', '#last');
    const gwyn = await chat.signIn('gwyn', DEVICES.phone);
    await gwyn.openConversation('#last');
    await openHeaderMenu(gwyn.page);
    await button(gwyn, 'Leave this room').click();
    await see(gwyn, /you can return only if one of its moderators adds you/);
    await button(gwyn, 'Leave').click();
    await see(gwyn, /^You are a guest, and not in any room/);

    await button(gwyn, 'Sidebar menu').click();
    expect(await dialog(gwyn).locator('.item').allTextContents()).toEqual(['All people', 'Sign out']);
    await button(gwyn, 'Sign out').click();
    await button(gwyn, 'Sign out').click();
    await gwyn.page.getByLabel('Password').waitFor();
    chat.expectNoFaults(gwyn);
  });

  it('shows nothing from the time as a member after make-guest, and everything after make-member', async () => {
    await chat.createRoom('#kept');
    await chat.accounts.ask('finn', 'join|#kept');
    await chat.accounts.ask('sam', 'user-group|oncall|sam|yes');
    const finn = await chat.signIn('finn');
    await finn.openConversation('#strategy');
    await finn.untilShown('the secret plan');

    await chat.operator('POST', '/people/finn/guest');
    await finn.page.getByLabel('Password').waitFor();
    await submitSignIn(finn);
    await see(finn, '#strategy is not among your rooms or the people in them.');
    expect(await finn.page.locator('body').textContent()).not.toMatch(/secret plan|sam\b/);
    await button(finn, 'All people').click();
    await listed(finn).toEqual(['ben', 'mia']);
    chat.expectNoFaults(finn);

    await chat.operator('DELETE', '/people/finn/guest');
    await listed(finn).toContain('sam');
    await finn.page.getByRole('tab', { name: 'User groups' }).click();
    await see(finn, '@oncall');
    await finn.page.keyboard.press('Escape');
    await button(finn, 'New room').waitFor();
    await finn.untilShown('the secret plan');
  });
});
