/*
 * The page's ways to a recent sign-in under version 13, by key presses. A second tab has its login from a
 * login code, so it is as good as a sign-in of long ago. Each test has its own user.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { SEED, STEP_MS, codeAt } from '../support/authenticator.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, CertifiedProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { KeyboardUser } from './keyboard-user.ts';
import { LinkProxy } from './link-proxy.ts';

const PASSWORD = 'plum|harbour-7';
const SSO = 'Sign in with Acme';

let cluster: RealCluster;
let browser: Browser;
let provider: CertifiedProvider;
let mail: TestMailServer;
let link: LinkProxy;
let site: string;
let count = 0;
let name: string;
let page: Page;
let errors: string[];

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));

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

  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  writeFileSync(join(cluster.folder, 'password.txt'), 'hush');
  const options = `--client ${CLIENT.client} --secret-file secret.txt --name Acme --only everyone`;
  await cli(`sso setup ${provider.issuer} ${options}`);
  await cli(`email setup ${mail.address} --from chat@example.com --user chat --password-file password.txt`);

  // While an account is not linked, the page asks each new user of the provider whether they have one.
  await cli('users create unlinked');
});
beforeEach(async () => {
  count += 1;
  [name, errors] = [`ann${count}`, []];
  provider.currentUser = { sub: name, email: `${name}@example.com`, email_verified: true, name: 'Anna' };
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  context.on('weberror', (error) => errors.push(String(error.error().stack)));
  page = await context.newPage();
  await page.goto(site);
});
afterEach(async () => {
  await page.context().close();
  expect(errors).toEqual([]);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  link?.close();
  provider?.close();
  mail?.close();
  await Promise.all([browser?.close(), cluster?.remove()]);
});

const button = (label: string) => page.getByRole('button', { name: label, exact: true }).last();
const accountButton = () => page.getByRole('button', { name: /^Your account/ });
const untilText = (text: string) => page.getByText(text).filter({ visible: true }).first().waitFor();

async function press(control: Locator): Promise<void> {
  await new KeyboardUser(page).moveTo(control);
  await page.keyboard.press('Enter');
}

async function type(label: string, text: string): Promise<void> {
  await new KeyboardUser(page).moveTo(page.getByLabel(label).filter({ visible: true }).last());
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.type(text);
}

async function enter(label: string, text: string): Promise<void> {
  await type(label, text);
  await page.keyboard.press('Enter');
}

/** Continues in a second tab, and opens this section of its account's settings. */
async function openWithOldLogin(title: string): Promise<void> {
  await accountButton().waitFor();
  page = await page.context().newPage();
  await page.goto(site);
  await accountButton().click();
  await page.getByRole('tab', { name: 'Account' }).click();
  await press(page.locator('summary', { hasText: title }));
}

/** @param prefix that of the line that creates the account. */
async function signInByPassword(prefix = ''): Promise<void> {
  const client = await cluster.connect('n1');
  expect(await client.ask(`${prefix}1|${name}|${PASSWORD}`)).toContain('Success');
  client.destroy();

  await page.getByRole('button', { name: 'Sign in', exact: true }).first().click();
  await type('Name', name);
  await enter('Password', PASSWORD);
}

async function confirmDeletion(): Promise<void> {
  await press(button('Delete account'));
  await untilText('This can’t be undone');
  await press(button('Delete account'));
}

const exists = async (): Promise<boolean> => new RegExp(`\\b${name}\\b`).test(await cli('users list'));

async function expectDeleted(): Promise<void> {
  await page.getByLabel('Name', { exact: true }).waitFor();
  expect(await exists()).toBe(false);
}

describe('a user with a password and an old login', () => {
  it('changes the address after giving the password once', async () => {
    await signInByPassword();
    await openWithOldLogin('Email address');
    await type('Email address', `new.${name}@example.com`);
    await enter('Current password', PASSWORD);
    await untilText(`Open the link that was sent to new.${name}@example.com`);
  });

  it('creates an app password after giving the password', async () => {
    await signInByPassword();
    await openWithOldLogin('App passwords');
    await enter('Name of the program', 'irssi');
    await enter('Current password', PASSWORD);
    await page.getByLabel('The password for irssi').waitFor();
  });

  it('links the account after the provider and the right password', async () => {
    await signInByPassword();
    await openWithOldLogin(SSO);
    await press(button(SSO));

    await enter('Current password', 'a guess');
    await page
      .getByRole('alert')
      .filter({ hasText: /password/i })
      .waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await enter('Current password', PASSWORD);
    await untilText('You have signed in with Acme');
    expect(await cli(`users show ${name}`)).toContain(`${name}@example.com`);
  });

  it('deletes the account after giving the password once', async () => {
    await signInByPassword();
    await openWithOldLogin('Delete account');
    await type('Current password', PASSWORD);
    await confirmDeletion();
    await expectDeleted();
  });

  it('deletes an account with a second factor only after a code', async () => {
    const nowMs = Date.now();
    await signInByPassword(`enrol|${SEED}|${codeAt(nowMs - STEP_MS)}|`);
    await enter('Code from', codeAt(nowMs));
    await openWithOldLogin('Delete account');
    await type('Current password', PASSWORD);
    await confirmDeletion();

    await enter('Code from', codeAt(nowMs + STEP_MS));
    await expectDeleted();
  });
});

describe('a user of single sign-on with an old login', () => {
  beforeEach(async () => {
    await press(button(SSO));
    await press(button('No, create a new account'));
  });

  it('changes the address after a visit to the provider', async () => {
    await openWithOldLogin('Email address');
    await enter('Email address', `new.${name}@example.com`);
    await untilText('To change your email address, sign in again first');
    await press(button(SSO));
    await untilText(`Open the link that was sent to new.${name}@example.com`);
  });

  it('creates an app password after a visit to the provider', async () => {
    await openWithOldLogin('App passwords');
    await enter('Name of the program', 'irssi');
    await untilText('To create an app password, sign in again first');
    await press(button(SSO));
    await page.getByLabel('The password for irssi').waitFor();
  });

  it('deletes the account after a visit to the provider and another confirmation', async () => {
    await openWithOldLogin('Delete account');
    await confirmDeletion();
    await untilText('To delete your account, sign in again first');
    await press(button(SSO));

    await page.getByRole('dialog', { name: 'Delete account' }).waitFor();
    expect([await exists(), await accessibilityViolations(page)]).toEqual([true, []]);
    await confirmDeletion();
    await expectDeleted();
  });
});

it('sends the link to the address that an invited user enters at sign-up', async () => {
  await cli(`invitations create --to ${name}@example.com`);
  const emailed = () => mail.mails.find(({ to }) => to.includes(`${name}@example.com`))?.text ?? '';
  await expect.poll(emailed).toContain('#invitation=');
  await page.goto('about:blank');
  await page.goto(/http\S+#invitation=\S+/.exec(emailed())![0]);

  await type('Name', `Invited ${count}`);
  await type('Email address', `${name}@example.com`);
  await enter('Password', PASSWORD);
  await expect.poll(() => JSON.stringify(mail.mails.at(-1))).toContain('/mail/confirm');
});
