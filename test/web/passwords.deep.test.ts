/* Tests where the page asks for a password, and which new ones it refuses. The tests share ann's page. */

import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { formatAddress } from '../../src/config/address.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'plum|harbour-7';
const LIST = '**/common-passwords-*';

describe('passwords on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ann = await Person.open(cluster, 'n1', 'ann', browser, { serviceWorkers: 'block' });
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  async function operate(path: string, body = {}): Promise<string> {
    const { code, message } = await sendAdminRequest(
      formatAddress(cluster.node('n1').http),
      { method: 'POST', path, body },
      operatorCredentials({ config: cluster.config.file }),
    );
    expect(code, message).toBe('done');
    return message;
  }

  /** Types into the visible field with this label, and presses Enter. */
  async function submit(label: string, text: string): Promise<void> {
    const field = ann.page.getByLabel(label).filter({ visible: true });
    await typeInto(field, text);
    await field.press('Enter');
  }

  const shows = (text: string) => ann.page.getByText(text).filter({ visible: true }).first().waitFor();

  /** Reloads the page, and opens one part of the account's settings. */
  async function openSetting(person: Person, title: string): Promise<Locator> {
    await person.page.reload();
    await person.openSettings('Account');
    await person.page.locator('summary', { hasText: title }).click();
    return person.page.locator('details[open]');
  }

  async function confirmDeletion(form: Locator): Promise<void> {
    await form.getByRole('button', { name: 'Delete account' }).click();
    await form.locator('.confirmation').getByRole('button', { name: 'Delete account' }).click();
  }

  it('accepts no new password while the list cannot load', async () => {
    await ann.page.route(LIST, (route) => route.abort());
    await typeInto(ann.page.getByLabel('Name'), 'ann');
    await submit('Password', PASSWORD);
    await shows('The password couldn’t be checked.');
    await ann.page.unroute(LIST);
  });

  it('refuses short and common passwords at sign-up', async () => {
    for (const common of ['password1', 'ILoveYou', 'Sunshine2024!', 'Summer2024!', 'abcabcabc']) {
      await submit('Password', 'x7#kq2z');
      await shows('A password needs at least 8 characters.');
      await submit('Password', common);
      await shows('This password is too easy to guess.');
    }
    await submit('Password', 'Conclave-2024');
    await shows('Your password can’t be the name of this chat.');
    await ann.createAccount(PASSWORD);
  });

  it("refuses the team's name", async () => {
    await operate('/settings', { teamName: 'Acme Labs' });
    const form = await openSetting(ann, 'Change your password');
    await typeInto(form.getByLabel('Current password'), PASSWORD);
    await submit('New password', 'AcmeLabs2024!');
    await shows('Your password can’t be the name of this chat.');
  });

  it('refuses a common password in the settings, and after a one-time password', async () => {
    const form = await openSetting(ann, 'Change your password');
    await typeInto(form.getByLabel('Current password'), PASSWORD);
    await submit('New password', 'football');
    await shows('This password is too easy to guess.');

    const [oneTimePassword = ''] = /\w{4}-\w{4}-\w{4}/.exec(await operate('/people/ann/password')) ?? [];
    await shows('An operator has signed you out.');
    await submit('Password', oneTimePassword);
    await submit('New password', 'football');
    await shows('This password is too easy to guess.');

    await submit('New password', PASSWORD);
    await ann.page.locator('nav').waitFor();
  });

  it('removes the email address only with the right password, and stays signed in', async () => {
    await operate('/people/ann/address', { mail: 'ann@example.com' });
    const form = await openSetting(ann, 'Email address');
    await typeInto(form.getByLabel('Email address'), '');
    await submit('Current password', 'wrong');
    await shows('Your current password is incorrect.');
    await cluster.untilLogged('n1', '"event":"login-failed"');

    await submit('Current password', PASSWORD);
    await cluster.untilLogged('n1', '"event":"email-removed"');

    const ben = await cluster.connect('n1');
    await ben.askAll('1|ben');
    await ben.askAll('3|ann|Are you still there?');
    await ann.page.keyboard.press('Escape');
    await ann.openConversation('ben');
    await shows('Are you still there?');
  });

  it('offers an email address without a reload, once an operator has set up email', async () => {
    await ann.page.reload();
    await ann.page.locator('nav').waitFor();
    await operate('/mail', { server: 'smtp://127.0.0.1:1', from: 'chat@example.com' });

    await ann.openSettings('Account');
    await ann.page.locator('summary', { hasText: 'Email address' }).waitFor();
  });

  it('deletes the account only with the right password', async () => {
    const form = await openSetting(ann, 'Delete account');
    await confirmDeletion(form);
    await shows('Your current password is incorrect.');

    await typeInto(form.getByLabel('Current password'), PASSWORD);
    await confirmDeletion(form);
    await ann.page.locator('.sign-in').waitFor();
    await cluster.untilLogged('n1', 'the account ann was deleted');
    expect(ann.errors).toEqual([]);
  });

  it('deletes an open account without a password', async () => {
    const cleo = await Person.open(cluster, 'n1', 'cleo', browser);
    await cleo.createAccount();
    const form = await openSetting(cleo, 'Delete account');
    await form.getByLabel('Current password').waitFor({ state: 'detached' });
    await confirmDeletion(form);
    await cluster.untilLogged('n1', 'the account cleo was deleted');
  });

  it('logs none of this again when the node replays its log', async () => {
    await cluster.kill('n1');
    cluster.start('n1');
    await cluster.untilReady();
    await (await cluster.connect('n1')).askAll('1|dora');
    await cluster.untilLogged('n1', 'dora logged in');
    expect(cluster.linesOf('n1').filter((line) => line.includes('account-deleted'))).toHaveLength(2);
  });

  it("shows the refusal of a node with a secret in the user's language", async () => {
    const strict = await RealCluster.launch({ nodes: 1, secret: 'one-secret-for-all-nodes-and-operators' });
    onTestFinished(() => strict.remove());

    // With an empty list, the page lets the password through to the node.
    const { page } = await Person.open(strict, 'n1', 'eva', browser, {
      locale: 'de',
      serviceWorkers: 'block',
    });
    await page.route(LIST, (route) => route.fulfill({ json: [] }));
    await typeInto(page.getByLabel('Name'), 'eva');
    await typeInto(page.getByLabel('Passwort'), 'football');
    await page.getByLabel('Passwort').press('Enter');
    await page.getByText('Dieses Passwort ist zu leicht zu erraten.').waitFor();
  });
});
