/* Invitation links, from their sender to the new account. `guest-chat.ts` describes the people. */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { GuestChat, PASSWORD, button, operate, submitSignIn } from './guest-chat.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const dialog = ({ page }: Person): Locator => page.getByRole('dialog');
const see = ({ page }: Person, text: string | RegExp): Promise<void> => page.getByText(text).waitFor();

let cluster: RealCluster;
let browser: Browser;
let chat: GuestChat;
beforeAll(async () => {
  [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  chat = await GuestChat.fill(cluster, browser);
  await chat.operator('POST', '/registration', { registration: 'invited' });
  for (const room of ['#acme', '#globex']) await chat.createRoom(room);
  await chat.createGuest('carla', '#acme');
});
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()));
});
afterAll(async () => {
  await browser?.close();
  await cluster?.remove();
});

const GUEST_LINK = '#invitation=someinvitationcode&guest=globex';
const ASK_SENDER = 'To join #globex with an account that you already have, ask the link’s sender to add you.';

/** Changes only the fragment, as a link that is pasted into the address bar does. */
const paste = ({ page }: Person, hash: string) => page.evaluate((it) => void (location.hash = it), hash);

describe('an invitation link (needs Chromium)', () => {
  it('is shown with its role, room and note, and opens the form in a tab that was open', async () => {
    const mia = await chat.signIn('mia');
    await button(mia, 'Administration').click();
    await mia.page.getByRole('tab', { name: 'Invitations' }).click();
    await button(mia, 'Invite a guest').click();
    await mia.page.getByLabel('The guest’s room').selectOption('#acme');
    await see(mia, 'They will meet these guests: carla.');
    await typeInto(mia.page.getByLabel('Who is it for?'), 'the auditor');
    await button(mia, 'Invite').click();
    const box = (hasText: string): Locator => mia.page.locator('.new-address', { hasText });
    const link = await box('Guest of #acme · the auditor').locator('input').inputValue();

    await button(mia, 'Invite a colleague').click();
    await typeInto(mia.page.getByLabel('Email addresses or a note'), 'Dan');
    await button(mia, 'Invite').click();
    await box('Full account, for colleagues · Dan').waitFor();
    expect(await accessibilityViolations(mia.page)).toEqual([]);

    const gina = await chat.open('gina');
    await gina.page.getByLabel('Password').waitFor();
    await paste(gina, new URL(link).hash);
    await see(gina, 'According to the link, you will be a guest of #acme.');
    await gina.createAccount(PASSWORD);
    await gina.page.locator('[data-conversation="#acme"]').waitFor();
    expect(await dialog(gina).count()).toBe(0);

    // The used link leads to its room.
    await gina.openConversation('mia');
    await paste(gina, new URL(link).hash);
    await gina.page.locator('[data-conversation="#acme"]').waitFor();
    expect(await dialog(gina).count()).toBe(0);
    for (const person of [mia, gina]) chat.expectNoFaults(person);
  });

  it('tells a user who has an account what to do, and leaves their login and draft alone', async () => {
    const carla = await chat.open('carla', GUEST_LINK);
    await see(carla, ASK_SENDER);
    await submitSignIn(carla);
    await dialog(carla).getByText(ASK_SENDER).waitFor();
    expect(await accessibilityViolations(carla.page)).toEqual([]);
    await button(carla, 'Continue as carla').click();

    await carla.openConversation('#acme');
    const field = carla.page.locator('.composer textarea');
    await typeInto(field, 'half a thought');
    await paste(carla, GUEST_LINK);
    await dialog(carla).getByText(ASK_SENDER).waitFor();
    await carla.page.keyboard.press('Escape');
    await carla.openConversation('#acme');
    expect(await field.inputValue()).toBe('half a thought');

    const newTab = await carla.page.context().newPage();
    await newTab.goto(new URL(`/${GUEST_LINK}`, carla.page.url()).href);
    await newTab.getByRole('button', { name: 'Continue as carla' }).click();
    await newTab.getByRole('dialog').getByText(ASK_SENDER).waitFor();
    chat.expectNoFaults(carla);
  });

  it('leads to a complete account if the reply to its form is lost', async () => {
    const code = 'invitationforacolleague';
    await chat.accounts.ask('mia', `admin|invite|${code}|`);
    const eve = await chat.open('eve.adams');
    await eve.page.routeWebSocket(/./, (socket) => {
      const node = socket.connectToServer();
      let isCut = false;
      socket.onMessage((text) => {
        isCut ||= text.includes('register|');
        node.send(text);
      });
      node.onMessage((text) => void (isCut || socket.send(text)));
    });
    await paste(eve, `#invitation=${code}`);
    await eve.page.reload();

    await typeInto(eve.page.getByLabel('Name'), 'Eve Adams');
    await typeInto(eve.page.getByLabel('Password'), PASSWORD);
    await button(eve, 'Create account').click();
    await expect
      .poll(async () => (await chat.accounts.ask('mia', 'administration|people')).join())
      .toContain('eve.adams');

    await chat.accounts.ask('mia', 'create|#general|all');
    await eve.page.reload();
    await see(eve, 'Your sign-up was interrupted. Sign in as eve.adams');
    await typeInto(eve.page.getByLabel('Password'), PASSWORD);
    await eve.page.keyboard.press('Enter');
    await eve.page.locator('[data-conversation="#general"]').waitFor();
    await eve.page.locator('nav').getByText('Eve Adams').first().waitFor();
    expect(await dialog(eve).count()).toBe(0);
  });

  it('is offered by the settings that hold now, and not by those of the loaded page', async () => {
    const fresh = await RealCluster.launch({ nodes: 1 });
    onTestFinished(() => fresh.remove());
    const ann = await Person.open(fresh, 'n1', 'ann', browser);
    await ann.createAccount(PASSWORD);
    await see(ann, 'create a second account');

    // The page was loaded while anybody could sign up, when its plain address was enough.
    await operate(fresh, 'POST', '/registration', { registration: 'invited' });
    await operate(fresh, 'POST', '/people/ann/admin');
    await operate(fresh, 'POST', '/mail', { server: 'smtp://127.0.0.1:1', from: 'chat@example.com' });

    await button(ann, 'All people').click();
    await see(ann, 'Ask one of them to invite a colleague.');
    expect(await button(ann, 'Invite a colleague').count()).toBe(0);
    await ann.page.keyboard.press('Escape');

    await button(ann, 'Administration').click();
    await ann.page.getByRole('tab', { name: 'Invitations' }).click();
    await button(ann, 'Invite a colleague').click();
    await see(ann, 'Each gets an email with its own link.');
  });

  it('is asked for by the sign-in card of a tab that was loaded while anybody could sign up', async () => {
    const fresh = await RealCluster.launch({ nodes: 1 });
    onTestFinished(() => fresh.remove());
    const ann = await Person.open(fresh, 'n1', 'ann', browser);
    await ann.createAccount(PASSWORD);
    await see(ann, 'create a second account');

    await operate(fresh, 'POST', '/registration', { registration: 'invited' });
    await operate(fresh, 'POST', '/people/ann/logout');

    await button(ann, 'New account').click();
    await ann.page.getByLabel('Invitation code').waitFor();
  });

  it('is what the only user is told to create', async () => {
    const empty = await RealCluster.launch({ nodes: 1 });
    onTestFinished(() => empty.remove());
    const ann = await Person.open(empty, 'n1', 'ann', browser);
    await ann.createAccount(PASSWORD);
    await see(ann, 'create a second account');

    await operate(empty, 'POST', '/registration', { registration: 'invited' });
    await button(ann, 'All people').click();
    await ann.page.keyboard.press('Escape');
    await see(ann, 'An operator can bring people in with conclave invitations create.');
    await operate(empty, 'POST', '/people/ann/admin');
    await see(ann, 'Open Administration, and choose Invite a colleague.');
  });
});
