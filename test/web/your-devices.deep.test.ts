/*
 * The list of devices, the move of a second factor and the change of an email address, in a browser. A
 * browser context is one browser, and its pages are tabs. Each test has its own user.
 */

import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { STEP_MS, codeAt } from '../support/authenticator.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, CertifiedProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { Browser as Phone } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { fakePushManager } from './fake-push-manager.ts';
import { LinkProxy } from './link-proxy.ts';
import { freeze } from './logins.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'plum|harbour-7';
const APP_PASSWORD = 'an-app-password-of-some-length';
const SSO = 'Sign in with Acme';
const USER_AGENTS = {
  phone: 'Mozilla/5.0 (Android 14; Mobile; rv:128.0) Gecko/128.0 Firefox/128.0',
  laptop: 'Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0',
};
const [PHONE, LAPTOP] = ['Firefox (Android)', 'Firefox (Windows)'];

let cluster: RealCluster;
let browser: Browser;
let provider: CertifiedProvider;
let mail: TestMailServer;
let link: LinkProxy;
let site: string;
let count = 0;
let name: string;
/** A tab on the user's phone. */
let page: Page;
let errors: string[];

beforeAll(async () => {
  const ports = new ReservedPorts();
  const [port = 0] = await ports.take(1);
  site = `http://127.0.0.1:${port}`;
  vi.stubEnv('NODE_EXTRA_CA_CERTS', join(import.meta.dirname, '../support/certificates/authority.pem'));
  const secret = 'one-secret-for-all-nodes-and-operators';
  cluster = await RealCluster.launch({ nodes: 1, publicUrl: site, secret });
  ports.release();
  link = new LinkProxy(port, cluster.node('n1').http.port);
  provider = await CertifiedProvider.open([`${site}/login/done`]);
  mail = await TestMailServer.open('hush');
  browser = await startChromium();

  await cli('push on');
  await cli('push services localhost:1');
  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  writeFileSync(join(cluster.folder, 'password.txt'), 'hush');
  await cli(
    `sso setup ${provider.issuer} --client ${CLIENT.client} --secret-file secret.txt --only everyone --name Acme`,
  );
  await cli(`email setup ${mail.address} --from chat@example.com --user chat --password-file password.txt`);
});
beforeEach(async () => {
  count += 1;
  [name, errors] = [`ann${count}`, []];
  provider.currentUser = { sub: name, email: `${name}@example.com`, email_verified: true, name: 'Anna' };
  expect(await ask(`1|${name}|${PASSWORD}`)).toContain('Success');
  page = await newTab(await newBrowser('phone'));
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
  expect(errors).toEqual([]);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  link?.close();
  provider?.close();
  mail?.close();
  await Promise.all([browser?.close(), cluster?.remove()]);
});

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));

/** Changes a setting until the end of the test. */
async function useSetting(setting: string, undo: string): Promise<void> {
  await cli(`settings ${setting}`);
  onTestFinished(async () => void (await cli(`settings ${undo}`)));
}

/** Sends the lines on a new connection, which it then closes. Returns the last reply. */
async function ask(...lines: readonly string[]): Promise<string> {
  const client = await cluster.connect('n1');
  let reply = '';
  for (const line of lines) reply = await client.ask(line);
  client.destroy();
  return reply;
}

/** Opens a browser whose user has turned push on. */
async function newBrowser(kind: keyof typeof USER_AGENTS): Promise<BrowserContext> {
  const options = { ignoreHTTPSErrors: true, permissions: ['notifications'], userAgent: USER_AGENTS[kind] };
  const origins = [{ origin: site, localStorage: [{ name: 'conclave.push', value: name }] }];
  const context = await browser.newContext({ ...options, storageState: { cookies: [], origins } });
  context.on('weberror', (error) => errors.push(String(error.error().stack)));
  await fakePushManager(context, `https://localhost:1/${name}-${kind}`, new Phone());
  return context;
}

/** What each tab has received last in reply to `sign-ins`. */
const listsReceived = new WeakMap<Page, string>();

async function newTab(context = page.context()): Promise<Page> {
  const tab = await context.newPage();
  tab.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => {
      if (payload.includes('own=yes')) listsReceived.set(tab, String(payload));
    }),
  );
  await tab.goto(site);
  return tab;
}

const button = (label: string) => page.getByRole('button', { name: label, exact: true });
const untilText = (text: string, tab = page) =>
  tab.getByText(text).filter({ visible: true }).first().waitFor();
const accountButton = (tab = page) => tab.getByRole('button', { name: /^Your account/ });
const summary = (title: string) => page.locator('summary', { hasText: title });
const section = (title: string) => page.locator('details', { has: summary(title) });
const row = (label: string) => section('Your devices').getByRole('listitem').filter({ hasText: label });
const confirmation = () => page.locator('.confirmation');

async function enter(label: string, text: string, tab = page): Promise<void> {
  const field = tab.getByRole('textbox', { name: label }).last();
  await typeInto(field, text);
  await field.press('Enter');
}

/** The code of a time step, counted from the current one. */
const code = (steps: number, seed: string): string => codeAt(Date.now() + steps * STEP_MS, seed);

async function signIn(tab = page): Promise<void> {
  await tab.getByRole('button', { name: 'Sign in', exact: true }).first().click();
  await typeInto(tab.getByLabel('Name'), name);
  await enter('Password', PASSWORD, tab);
  await accountButton(tab).waitFor();
}

async function signInWithProvider(tab = page): Promise<void> {
  await cli(`users set-email ${name} ${name}@example.com`);
  await tab.getByRole('button', { name: SSO }).click();
  await accountButton(tab).waitFor();
}

/** Opens a tab that shares the browser's login by a login code, which does not count as a recent sign-in. */
async function signedInTab(): Promise<Page> {
  const tab = await newTab();
  await accountButton(tab).waitFor();
  return tab;
}

async function openSection(title: string): Promise<void> {
  if (!(await summary(title).isVisible())) {
    await accountButton().click();
    await page.getByRole('tab', { name: 'Account' }).click();
  }
  await summary(title).click();
}

/** Enrols on the page, which leaves the next code unspent. Returns the seed. */
async function enrol(): Promise<string> {
  await openSection('Second factor');
  await enter('Current password', PASSWORD);
  const seed = await page.getByLabel('Setup key').inputValue();
  await enter('Code from', code(0, seed));
  await untilText('Your second factor is on');
  await summary('Second factor').click();
  return seed;
}

async function untilRows(...labels: readonly string[]): Promise<void> {
  const shown = () => section('Your devices').locator('li bdi').allInnerTexts();
  await until(`the rows are ${labels.join()}`, async () => (await shown()).join() === labels.join());
}

/** Opens the list again until the phone is its only row, with a login for each tab and with push. */
async function untilOneRow(tabs: number): Promise<void> {
  await until(`the phone is one sign-in with ${tabs} logins and push`, async () => {
    listsReceived.delete(page);
    await openSection('Your devices');
    const list = await until('the list is loaded', () => listsReceived.get(page));
    await summary('Your devices').click();
    return list.match(/\|by=/g)?.length === 1 && list.includes(`logins=${tabs};push=yes`);
  });
}

async function expectStillSignedIn(tab: Page): Promise<void> {
  const text = `still here ${randomUUID()}`;
  await tab.keyboard.press('Escape');
  await tab.goto(`${site}/#${name}`);
  await enter('Message to', text, tab);
  await tab.locator('.message[data-id]', { hasText: text }).waitFor();
}

async function expectAccessible(): Promise<void> {
  expect(await accessibilityViolations(page)).toEqual([]);
}

describe('Your devices', () => {
  it('signs out a lost laptop after the password, and keeps the phone', async () => {
    await signIn();
    const laptop = await newTab(await newBrowser('laptop'));
    await signIn(laptop);
    const laptopTab = await newTab(laptop.context());
    await accountButton(laptopTab).waitFor();

    await openSection('Your devices');
    await untilRows(PHONE, LAPTOP);
    expect(await row(PHONE).innerText()).toMatch(/this device\s+Signed in: \w+, \d+:\d\d/);
    expect(await row(PHONE).getByRole('button').count()).toBe(0);

    await row(LAPTOP).getByRole('button').click();
    await untilText('If a lost device has saved your password');
    await confirmation().getByRole('button', { name: 'Cancel' }).click();
    await page.keyboard.press('Enter');
    await confirmation().locator('input:focus').waitFor();
    await enter('Current password', 'a guess');
    await untilText('Your current password is incorrect');
    await expectAccessible();
    await expectStillSignedIn(laptop);

    await enter('Current password', PASSWORD);
    await untilText(`${LAPTOP} is signed out`);
    await untilRows(PHONE);
    for (const tab of [laptop, laptopTab]) await tab.getByLabel('Password').waitFor();
    await expectStillSignedIn(page);
  });

  it('stays in step with the app passwords, and asks for the password once until it is closed', async () => {
    await signIn();
    await openSection('Your devices');
    await openSection('App passwords');
    const apps = section('App passwords').last();
    const odd = '<b>own=yes;</b>';
    for (const app of ['irssi', odd, 'cron']) {
      await enter('Name of the program', app);
      await row(app).waitFor();
    }
    await untilRows(PHONE, 'cron', odd, 'irssi');

    await apps.getByRole('button', { name: 'Delete cron' }).click();
    await confirmation().getByRole('button', { name: 'Delete' }).click();
    await untilRows(PHONE, odd, 'irssi');
    await summary('App passwords').click();

    await row(odd).getByRole('button').click();
    await untilText(`Revoke the app password ${odd}?`);
    await enter('Current password', PASSWORD);
    await untilRows(PHONE, 'irssi');
    await summary('App passwords').click();
    await apps.getByRole('button', { name: 'Delete irssi' }).waitFor();
    expect(await apps.getByRole('listitem').count()).toBe(1);

    await row('irssi').getByRole('button').click();
    await confirmation().getByRole('button', { name: 'Sign out' }).click();
    await untilRows(PHONE);

    await summary('Your devices').click();
    await until(
      'the status is gone',
      async () => (await page.getByText('irssi is signed out').count()) === 0,
    );
    await summary('Your devices').click();
    await button('Sign out other devices').click();
    await confirmation().getByLabel('Current password').waitFor();
  });

  it('is loaded whenever it opens, and explains a sign-in that has ended meanwhile', async () => {
    await signIn();
    await openSection('Your devices');
    await untilRows(PHONE);
    await summary('Your devices').click();
    await ask(`0|${name}123|${PASSWORD}`, `app|irssi|${APP_PASSWORD}`);
    const program = await cluster.connect('n1');
    await program.ask(`0|${name}123|${PASSWORD}`);

    await summary('Your devices').click();
    await untilRows(PHONE, 'plain connection', 'irssi');
    await program.ask('unapp|irssi');
    await row('irssi').getByRole('button').click();
    await enter('Current password', PASSWORD);
    await untilText('That sign-in has already ended');
    await untilRows(PHONE, 'plain connection');
  });

  it('warns that a session at the provider can sign in again', async () => {
    await signInWithProvider(await newTab(await newBrowser('laptop')));
    await signIn();
    await openSection('Your devices');
    await row(LAPTOP).getByRole('button').click();
    await confirmation().getByText('First end the lost device’s session at Acme').waitFor();
    await expectAccessible();
  });
});

describe('a browser with several tabs', () => {
  it('stays one row through each change of its logins', async () => {
    await signIn();
    const tabs = [page, await signedInTab()];
    page = await signedInTab();
    await untilOneRow(3);

    await openSection('Your devices');
    await button('Sign out other devices').click();
    await enter('Current password', PASSWORD);
    await untilText('Your other devices are signed out');
    await summary('Your devices').click();
    await untilOneRow(3);

    await openSection('Change your password');
    await typeInto(section('Change your password').getByLabel('Current password'), PASSWORD);
    await enter('New password', PASSWORD);
    await section('Change your password').getByRole('status').filter({ hasText: /\w/ }).waitFor();
    await summary('Change your password').click();
    await untilOneRow(3);

    const seed = await enrol();
    await untilOneRow(3);

    // Turning the factor off is a new sign-in that ends no login.
    await openSection('Second factor');
    await typeInto(section('Second factor').getByLabel('Current password'), PASSWORD);
    await button('Turn off').click();
    await enter('Code from', code(1, seed));
    await untilText('Your second factor is off');
    await untilOneRow(3);
    for (const tab of tabs) await expectStillSignedIn(tab);
  });

  it('stays one row if a tab is frozen during a new sign-in', async () => {
    await signInWithProvider();
    const tab = await signedInTab();
    const thaw = await freeze({ page: tab });

    await openSection(SSO);
    await button(SSO).click();
    await untilText('You have signed in with Acme');
    await untilOneRow(2);
    await thaw();
    await expectStillSignedIn(tab);
  });

  it('stays one row after a new single sign-on', async () => {
    await signInWithProvider();
    const tab = await signedInTab();
    await untilOneRow(2);

    await openSection(SSO);
    await button(SSO).click();
    await untilText('You have signed in with Acme');
    await untilOneRow(2);
    await expectStillSignedIn(tab);
  });
});

describe('a new phone', () => {
  async function enterCodes(newCode: string, oldCode: string): Promise<void> {
    await page.getByRole('button', { name: 'Move', exact: true }).waitFor();
    await enter('Code from the new app', newCode);
    await page.keyboard.type(oldCode);
    await page.keyboard.press('Enter');
  }

  it('gets a required factor despite wrong codes, and only this browser stays signed in', async () => {
    const laptop = await newTab(await newBrowser('laptop'));
    await signInWithProvider(laptop);
    await signIn();
    const oldSeed = await enrol();
    await useSetting('secondFactor=all', 'secondFactor=optional');
    const tab = page;
    page = await signedInTab();

    // The provider needs no code, so the laptop leaves the next one unspent.
    await laptop.getByRole('button', { name: SSO }).click();
    await accountButton(laptop).waitFor();

    await openSection('Second factor');
    await untilText('Your account must have a second factor');
    expect(await section('Second factor').innerText()).not.toMatch(/To replace it|Turn off/);
    await enter('Current password', PASSWORD);
    const seed = await page.getByLabel('Setup key').inputValue();
    await expectAccessible();

    // Under the old entry's name, the same app could overwrite that entry before its code is entered.
    const uri = new URL((await page.getByText('Open an app on this device').getAttribute('href'))!);
    expect(decodeURIComponent(uri.pathname)).toMatch(new RegExp(`^/127.0.0.1:${name} \\([^:]+\\)$`));

    await enterCodes(code(100, seed), code(1, oldSeed));
    await untilText('The code from the new app is wrong');
    await enterCodes(code(0, seed), code(100, oldSeed));
    await untilText('The code from the old app is wrong');
    expect(await page.getByLabel('Setup key').inputValue()).toBe(seed);

    await enterCodes(code(0, seed), code(1, oldSeed));
    await untilText('Your second factor has moved');
    await untilOneRow(2);
    await expectStillSignedIn(tab);
    await untilText('but didn’t set up a new second factor, tell an operator', laptop);

    // The move may have spent the step of the new app's code.
    const signInWith = (it: string) => ask(`otp|${code(1, it)}|0|${name}123|${PASSWORD}`);
    expect(await signInWith(oldSeed)).toContain('wrong');
    expect(await signInWith(seed)).toMatch(/logged in|used/);
  });
});

describe('the email address without a recent sign-in', () => {
  async function saveAddress(address: string): Promise<void> {
    await openSection('Email address');
    await typeInto(section('Email address').getByLabel('Email address'), address);
    await enter('Current password', PASSWORD);
  }

  async function expectLinkAt(address: string): Promise<void> {
    await untilText(`Open the link that was sent to ${address}`);
    await until('the link has come', () => JSON.stringify(mail.mails).includes(address));
  }

  it('is changed after the password and a code, and the browser stays one row', async () => {
    await signIn();
    const seed = await enrol();
    page = await signedInTab();

    await saveAddress(`new.${name}@example.com`);
    await page.getByLabel('Code from').waitFor();
    await page.keyboard.press('Escape');
    await section('Email address').getByRole('button', { name: 'Save' }).waitFor();

    await enter('Current password', PASSWORD);
    await enter('Code from', code(1, seed));
    await expectLinkAt(`new.${name}@example.com`);
    await untilOneRow(2);
  });

  it('is removed after the password alone under loginDays', async () => {
    await useSetting('loginDays=30', 'loginDays=0');
    await cli(`users set-email ${name} ${name}@example.com`);
    await signIn();
    page = await signedInTab();

    await saveAddress('');
    await untilText('You will no longer get emails');
    expect(await cli(`users show ${name}`)).not.toContain('@example.com');
  });

  it.each(['changed', 'removed'])('is %s after a visit to the provider', async (how) => {
    await useSetting('loginDays=30', 'loginDays=0');
    provider.currentUser = {
      sub: `${name}b`,
      email: `${name}b@example.com`,
      email_verified: true,
      name: 'Bo',
    };
    await button(SSO).click();
    await button('No, create a new account').click();
    await accountButton().waitFor();
    page = await signedInTab();

    await openSection('Email address');
    const address = how === 'changed' ? `new.${name}@example.com` : '';
    await enter('Email address', address);
    await untilText('To change your email address, sign in again first');
    await expectAccessible();

    // An unattended browser may still have a session at the provider.
    const request = page.waitForRequest((it) => it.url().startsWith(provider.issuer));
    await section('Email address').getByRole('button', { name: SSO }).click();
    expect(new URL((await request).url()).searchParams.get('max_age')).toBe('0');
    await (how === 'changed' ? expectLinkAt(address) : untilText('You will no longer get emails'));
    await expectAccessible();
  });
});

it("signs out from the sidebar's menu, which ends the browser's sign-in", async () => {
  await signIn();
  await button('Sidebar menu').click();
  await button('Sign out').click();
  await untilText('Signs you out in all tabs');
  await button('Sign out').last().click();

  await page.getByLabel('Name').waitFor();
  await until('the sign-in has ended', async () => !(await cli(`users show ${name}`)).includes(PHONE));
});
