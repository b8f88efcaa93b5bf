/* The main path of a guest in the browser. `guest-chat.ts` describes the people. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat, PASSWORD, button } from './guest-chat.ts';
import { withRepliesHeld } from './slow-link.ts';
import { typeInto } from './typing.ts';

describe('guests (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let chat: GuestChat;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    chat = await GuestChat.fill(cluster, browser);
    await chat.operator('POST', '/registration', { registration: 'invited' });
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it("signs a guest up by an administrator's link, marks them, and offers them only what works", async () => {
    await chat.createRoom('#acme');
    await chat.accounts.ask('mia', 'hook|#acme|builds|averylongsecretcodeofthewebhook');
    const mia = await chat.signIn('mia');
    await mia.openConversation('#acme');
    await mia.page.locator('.member-count').click();
    await button(mia, 'Invite a guest').click();
    await mia.page.getByText('Guests who join can read this room’s earlier messages.').waitFor();
    expect(await accessibilityViolations(mia.page)).toEqual([]);
    await button(mia, 'Invite').click();
    const link = await mia.page.getByLabel(/^This link works once/).inputValue();
    await mia.page.keyboard.press('Escape');

    const gina = await chat.open('gina', new URL(link).hash);
    await gina.createAccount(PASSWORD);
    await gina.page.locator('[data-conversation="#acme"]').waitFor();
    await mia.page.locator('.composer', { hasText: 'A guest is in this room.' }).waitFor();
    await gina.send('hello from outside');
    await mia.page.locator('.message .author', { hasText: 'gina Guest' }).waitFor();
    expect(await accessibilityViolations(mia.page)).toEqual([]);

    // Nothing for members is offered, also while the page does not know the role yet.
    const offers = gina.page.getByRole('button', { name: /^(New room|All rooms|Add people|Browse rooms)$/ });
    await withRepliesHeld(gina.page, async () => {
      await gina.page.reload();
      await button(gina, 'All people').waitFor();
      expect(await offers.count()).toBe(0);
    });
    await gina.untilShown('hello from outside');
    expect(await offers.count()).toBe(0);

    await gina.page.locator('.member-count').click();
    await gina.page.getByRole('heading', { name: /including .*1 guest/ }).waitFor();
    expect(await gina.page.locator('dialog input').count()).toBe(0);
    await gina.page.keyboard.press('Escape');

    await button(gina, 'All people').click();
    await expect
      .poll(() => gina.page.locator('.directory .name bdi').allTextContents())
      .toEqual(expect.arrayContaining(['ben', 'mia']));
    expect(await gina.page.locator('dialog').textContent()).not.toMatch(
      /sam|Invite|Administrators|User groups/,
    );
    chat.expectNoFaults(gina);
    chat.expectNoFaults(mia);
  });

  it('warns a member who writes before the page knows the readers', async () => {
    await chat.createRoom('#early');
    await chat.createGuest('gus', '#early');
    const ben = await chat.signIn('ben');
    const notice = ben.page.locator('.composer .guest-notice');

    for (const [name, text] of [
      ['#early', 'A guest is in this room.'],
      ['gus', 'gus is a guest.'],
    ] as const) {
      await ben.openConversation(name);
      await withRepliesHeld(ben.page, async () => {
        await ben.page.reload();
        await typeInto(ben.page.locator('.composer textarea'), 'the price is');
        expect(await notice.textContent()).toBe('Guests may be reading here. Checking…');
      });
      await expect.poll(() => notice.textContent()).toBe(text);
    }
    chat.expectNoFaults(ben);
  });

  it('names the present and invited guests before it adds another', async () => {
    for (const room of ['#umbrella', '#hooli']) await chat.createRoom(room);
    await chat.createGuest('uma', '#umbrella');
    for (const name of ['hank', 'holly']) await chat.createGuest(name, '#hooli');
    await chat.accounts.ask('mia', 'invite|#umbrella|holly');
    const members = async (): Promise<string> => (await chat.accounts.ask('ben', 'members|#umbrella')).join();

    const mia = await chat.signIn('mia');
    await mia.openConversation('#umbrella');
    await mia.page.locator('.member-count').click();
    await typeInto(mia.page.getByLabel('Add people, separated by commas'), 'hank');
    await mia.page.keyboard.press('Enter');
    await mia.page.getByText('They will meet these guests: uma and holly (invited).').waitFor();
    expect(await members()).not.toContain('hank');

    await mia.page.keyboard.press('Enter');
    await expect.poll(members).toContain('hank');
    chat.expectNoFaults(mia);
  });

  it('previews and sends a forward of a forward without the names of the first', async () => {
    for (const room of ['#globex', '#initech']) await chat.createRoom(room);
    await chat.createGuest('hal', '#globex');
    await chat.createGuest('eve', '#initech');
    await chat.accounts.ask('hal', '3|#globex|/me offers 40k');
    const ben = await chat.signIn('ben');
    const openForward = async (): Promise<void> => {
      await ben.page.locator('.message[data-id]', { hasText: 'offers 40k' }).press('Enter');
      await button(ben, 'Forward').click();
    };

    await ben.openConversation('#globex');
    await openForward();
    await ben.forwardToNotes();
    await ben.page.locator('.message blockquote', { hasText: 'hal · #globex' }).waitFor();

    await openForward();
    await typeInto(ben.page.getByLabel('To a room or a person'), 'initech');
    await typeInto(ben.page.getByLabel('Comment (optional)'), 'for @eve');
    const preview = ben.page.getByRole('group', { name: 'What will be sent' });
    await preview.getByText('@eve').waitFor();
    const previewed = await preview.textContent();
    expect(previewed).toContain('… offers 40k');
    expect(await accessibilityViolations(ben.page)).toEqual([]);
    await ben.page.keyboard.press('Enter');

    const history = async (): Promise<string> => (await chat.accounts.ask('eve', 'history|#initech')).join();
    await expect.poll(history).toContain('offers 40k');
    expect(await history()).not.toMatch(/hal|globex/);
    await ben.untilShown(previewed!);
    chat.expectNoFaults(ben);
  });

  it('does not tell a guest that an unknown name, which may be a user group, notifies nobody', async () => {
    await chat.createRoom('#support');
    await chat.createGuest('gwen', '#support');
    const gwen = await chat.signIn('gwen');
    await gwen.openConversation('#support');

    await gwen.send('help @oncall');
    await gwen.page.getByText('Nobody in this room is called @oncall.').waitFor();

    await typeInto(gwen.page.locator('.composer textarea'), 'later @ops please');
    await button(gwen, 'Send later').click();
    await gwen.page.getByRole('dialog').getByText('Nobody in this room is called @ops.').waitFor();
    chat.expectNoFaults(gwen);
  });
});
