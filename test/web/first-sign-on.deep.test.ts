/* The page's question at a user's first single sign-on: whether they have an account already. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, ConfigurableProvider } from '../support/identity-providers.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'plum-harbour-7';

let cluster: RealCluster;
let provider: ConfigurableProvider;
let browser: Browser;
let page: Page;
let count = 0;
/** The account of this test, which has a password and no link. */
let name: string;

beforeAll(async () => {
  vi.stubEnv('NODE_EXTRA_CA_CERTS', join(import.meta.dirname, '../support/certificates/authority.pem'));
  cluster = await RealCluster.launch({ nodes: 1, secret: 'one-secret-for-all-nodes-and-operators' });
  provider = await ConfigurableProvider.open();
  browser = await startChromium();

  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  await cli(
    `sso setup ${provider.issuer} --client ${CLIENT.client} --secret-file secret.txt --only everyone --name Acme`,
  );
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  provider?.close();
  await Promise.all([browser?.close(), cluster?.remove()]);
});

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));

const button = (label: string) => page.getByRole('button', { name: label, exact: true });
const untilText = (text: string) => page.getByText(text).filter({ visible: true }).first().waitFor();
const accountCount = async () => (await cli(`users list ${name} --json`)).trim().split('\n').length;

async function signOnInNewBrowser(): Promise<void> {
  page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  await page.goto(`http://127.0.0.1:${cluster.node('n1').http.port}`);
  await button('Sign in with Acme').click();
}

async function link(account: string, password: string): Promise<void> {
  await typeInto(page.getByLabel('Name'), account);
  await typeInto(page.getByLabel('Password'), password);
  await button('Link and sign in').click();
}

async function expectNoSecondQuestion(): Promise<void> {
  await page.getByRole('button', { name: /^Your account/ }).waitFor();
  await signOnInNewBrowser();
  await page.getByRole('button', { name: /^Your account/ }).waitFor();
}

describe.each(['off', 'all'])('a first single sign-on under sso require %s', (required) => {
  beforeEach(async () => {
    count += 1;
    name = `ann${count}`;
    Object.assign(provider.claims, { sub: name, preferred_username: name });
    await cli('sso require off');
    expect(await (await cluster.connect('n1')).ask(`1|${name}|${PASSWORD}`)).toContain('Success');
    await cli(`sso require ${required}`);

    await signOnInNewBrowser();
    await untilText('Do you already have an account');
  });

  it('links the account of a user who has one, and creates none', async () => {
    expect(await accessibilityViolations(page)).toEqual([]);
    await button('Yes, link my account').click();
    await link(`${name}@example.com`, PASSWORD);
    await untilText('not your email address');
    await link(name, 'a guess');
    await untilText('Wrong name or password');
    expect(await accessibilityViolations(page)).toEqual([]);

    await link(name, PASSWORD);
    await expectNoSecondQuestion();
    expect(await accountCount()).toBe(1);
  });

  it('creates an account for a new user, also after a refused ticket', async () => {
    await button('Yes, link my account').click();
    await button('Cancel').click();
    await page.evaluate(() => {
      const send = Reflect.get(WebSocket.prototype, 'send');
      WebSocket.prototype.send = function (line: string) {
        send.call(this, line.replace('|vouch|', '$&x'));
      };
    });
    await button('No, create a new account').click();
    await untilText('This sign-in has expired');

    await button('Sign in with Acme').click();
    await button('No, create a new account').click();
    await expectNoSecondQuestion();
    expect(await accountCount()).toBe(2);
  });
});
