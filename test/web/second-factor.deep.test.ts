/*
 * Second factors, `loginDays` and `sso require all` in a browser, with a real OpenID provider and a mail
 * server. Each test has its own user. After each, nothing that a page has stored, broadcast or put in a URL
 * may contain a password, a seed or a code.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { HOUR_MS } from '../../src/base/units.ts';
import { SEED, STEP_MS, codeAt } from '../support/authenticator.ts';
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
import { clientIdsOf, hasLogin } from './logins.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'plum|harbour-7';
const NEW_PASSWORD = 'quince-harbour-8';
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
let secrets: string[];
let exposed: string[];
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
  name = `ann${count}`;
  [secrets, exposed, errors] = [['harbour'], [], []];
  provider.currentUser = { sub: name, email: `${name}@example.com`, email_verified: true, name: 'Anna' };
  expect(await ask(`1|${name}|${PASSWORD}`)).toContain('Success');
  link.set('open');
  page = await newTab(await newBrowser());
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
  expect(errors).toEqual([]);
  expect(exposed.join()).toContain('clientId');
  expect(exposed.filter((it) => new RegExp(secrets.join('|')).test(it))).toEqual([]);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  link?.close();
  provider?.close();
  mail?.close();
  await Promise.all([browser?.close(), cluster?.remove()]);
});

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));

/** Runs an operator's command, and another one after the test. */
async function duringTest(line: string, undo: string): Promise<void> {
  await cli(line);
  onTestFinished(async () => void (await cli(undo)));
}

const ask = async (line: string): Promise<string> => (await cluster.connect('n1')).ask(line);

async function newBrowser(): Promise<BrowserContext> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, permissions: ['notifications'] });
  context.on('request', (request) => exposed.push(request.url()));
  context.on('weberror', (error) => errors.push(String(error.error().stack)));
  context.on('console', (message) => exposed.push(message.text()));
  await fakePushManager(context, `https://localhost:1/${name}`, new Phone());

  await context.addInitScript(() => {
    for (const [type, method] of [
      [Storage, 'setItem'],
      [BroadcastChannel, 'postMessage'],
      [History, 'replaceState'],
      [History, 'pushState'],
    ] as const) {
      const original = Reflect.get(type.prototype, method) as (...args: unknown[]) => void;
      Reflect.set(type.prototype, method, function (this: unknown, ...args: unknown[]) {
        console.debug(JSON.stringify(args));
        original.apply(this, args);
      });
    }
  });
  return context;
}

async function newTab(context = page.context()): Promise<Page> {
  const tab = await context.newPage();
  tab.on('framenavigated', (frame) => exposed.push(frame.url()));
  await tab.goto(site);
  return tab;
}

const button = (label: string) => page.getByRole('button', { name: label, exact: true });
const untilText = (text: string, tab = page) =>
  tab.getByText(text).filter({ visible: true }).first().waitFor();
const accountButton = (tab = page) => tab.getByRole('button', { name: new RegExp(`^Your account.*${name}`) });
const composer = (tab = page) => tab.getByRole('textbox', { name: /^Message to/ });

async function enter(label: string, text: string, tab = page): Promise<void> {
  const field = tab.getByRole('textbox', { name: label });
  await typeInto(field, text);
  await field.press('Enter');
}

async function signIn(password = PASSWORD, tab = page): Promise<void> {
  await tab.getByRole('button', { name: 'Sign in', exact: true }).first().click();
  await typeInto(tab.getByLabel('Name'), name);
  await enter('Password', password, tab);
}

/** Enters the code of a later time step. By default it is the next one, because enrolling spends this one. */
async function enterCode(seed = SEED, steps = 1): Promise<void> {
  const code = codeAt(Date.now() + steps * STEP_MS, seed);
  secrets.push(seed, `\\b${code}\\b`);
  await enter('Code from', `${code.slice(0, 3)} ${code.slice(3)}`);
}

async function enterWrongCode(): Promise<void> {
  await enterCode(SEED, 100);
  await untilText('Wrong code');
}

async function enrolInDialog(): Promise<string> {
  const seed = await page.getByLabel('Setup key').inputValue();
  await enterCode(seed, 0);
  await page.getByLabel('Setup key').waitFor({ state: 'detached' });
  return seed;
}

async function enrolElsewhere(): Promise<void> {
  expect(await ask(`enrol|${SEED}|${codeAt(Date.now())}|0|${name}123|${PASSWORD}`)).toContain('logged in');
}

async function openSection(title: string): Promise<void> {
  await accountButton().click();
  await page.getByRole('tab', { name: 'Account' }).click();
  await page.locator('summary', { hasText: title }).click();
}

/** Signs in and enrols on the page, which leaves the next code unspent. Returns the seed. */
async function signInAndEnrol(): Promise<string> {
  await signIn();
  await openSection('Second factor');
  await enter('Current password', PASSWORD);
  const seed = await enrolInDialog();
  await untilText('Your second factor is on');
  await page.keyboard.press('Escape');
  return seed;
}

/** Turns push on, and returns a function that runs an action and waits for the page's next `push`. */
async function watchPush(): Promise<(action: () => Promise<unknown>) => Promise<void>> {
  let confirmed = 0;
  page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => (confirmed += Number(payload.includes('browser is told')))),
  );
  await page.evaluate((account) => localStorage.setItem('conclave.push', account), name);
  return async (action) => {
    const before = confirmed;
    await action();
    await until('the subscription is renewed', () => confirmed > before);
  };
}

/** Spoils the login ticket in what this page sends from now on, as its expiry would. */
const spoilTicket = (): Promise<void> =>
  page.evaluate(() => {
    const send = Reflect.get(WebSocket.prototype, 'send');
    WebSocket.prototype.send = function (line: string) {
      send.call(this, line.replace(/\|(link|vouch)\|/, '$&x'));
    };
  });

async function expectAccessible(): Promise<void> {
  expect(await accessibilityViolations(page)).toEqual([]);
}

describe('the second factor in the settings', () => {
  it('turns on and off, keeps the tabs of this browser, and signs out another browser', async () => {
    const expectPush = await watchPush();
    await expectPush(signIn);
    const [tab, other] = [await newTab(), await newTab(await newBrowser())];
    await signIn(PASSWORD, other);
    for (const it of [tab, other]) await accountButton(it).waitFor();
    const oldIds = await clientIdsOf({ page });

    await openSection('Second factor');
    await enter('Current password', 'a guess');
    await page
      .getByRole('alert')
      .filter({ hasText: /password/ })
      .waitFor();
    await expectAccessible();
    await enter('Current password', PASSWORD);
    const seed = await page.getByLabel('Setup key').inputValue();
    await page.getByRole('img', { name: 'QR code' }).locator('path').waitFor();
    expect(await page.getByText('Open an app on this device').getAttribute('href')).toBe(
      `otpauth://totp/127.0.0.1:${name}?secret=${seed}&issuer=127.0.0.1`,
    );
    await expectAccessible();

    await enterWrongCode();
    await expectPush(() => enterCode(seed, 0));
    await untilText('Your second factor is on');
    await untilText('Your account needs a second factor now', other);

    await tab.goto(`${site}/#${name}`);
    await enter('Message to', 'still here', tab);
    await tab.locator('.message[data-id]', { hasText: 'still here' }).waitFor();
    for (const id of oldIds) expect(await hasLogin(cluster, id)).toBe(false);

    await typeInto(page.getByRole('textbox', { name: 'Current password' }), PASSWORD);
    await button('Turn off').click();
    await enterWrongCode();
    const ids = await clientIdsOf({ page });
    await enterCode(seed);
    await untilText('Your second factor is off');
    expect(await clientIdsOf({ page }), 'a repeated attempt takes no new ID').toEqual(ids);
  });

  it('turns off through the provider if the password no longer signs in', async () => {
    await cli(`users set-email ${name} ${name}@example.com`);
    await button(SSO).click();
    await accountButton().waitFor();
    await enrolElsewhere();
    await duringTest('sso require on', 'sso require off');

    await button(SSO).click();
    await openSection('Second factor');
    await untilText('Signing in there needs no code');
    await button('Turn off').click();
    await enterCode();
    await untilText('Your second factor is off');
  });
});

describe('the dialog for a code', () => {
  it('follows a password, takes the focus, and can be closed', async () => {
    await enrolElsewhere();
    await signIn();
    await page.locator('[autocomplete=one-time-code][inputmode=numeric]:focus').waitFor();
    await page.keyboard.press('Escape');
    await untilText('This account needs a code');

    await page.keyboard.press('Enter');
    await enter('Code from', '12|34');
    await untilText('A code has 6 digits');
    await enterWrongCode();
    await expectAccessible();
    await enterCode();
    await accountButton().waitFor();
  });

  it('follows a one-time password', async () => {
    await enrolElsewhere();
    await signIn(/days: (\S+)\./.exec(await cli(`users reset-password ${name}`))?.[1]);
    await enter('New password', NEW_PASSWORD);
    await enterCode();
    await accountButton().waitFor();
  });

  it('follows an emailed link', async () => {
    await enrolElsewhere();
    await cli(`users set-email ${name} ${name}@example.com`);
    await ask(`mail|${name}@example.com`);
    await page.goto(
      await until('the link has come', () => /http\S+#password\S+/.exec(mail.mails.at(-1)?.text ?? '')?.[0]),
    );
    await enter('New password', NEW_PASSWORD);
    await enterWrongCode();
    await enterCode();
    await accountButton().waitFor();
  });

  it('follows a first sign-on, and leads back to the provider if the ticket has expired', async () => {
    await enrolElsewhere();
    await cli(`users set-email ${name} ${name}@example.com`);
    await button(SSO).click();
    await untilText('If you lose your phone');
    await spoilTicket();
    await enterCode();
    await untilText('This sign-in has expired');

    await button(SSO).click();
    await enterCode();
    await accountButton().waitFor();
  });

  it('follows the first sign-on of a user who is signed in, also after an expired ticket', async () => {
    const seed = await signInAndEnrol();
    await openSection(SSO);
    await button(SSO).click();
    await enter('Current password', PASSWORD);
    await enterWrongCode();
    await spoilTicket();
    await enterCode(seed);

    await button(SSO).click();
    await enter('Current password', PASSWORD);
    await enterCode(seed);
    await page.locator('.notice.done', { hasText: 'Acme' }).waitFor();
  });
});

describe('a required second factor', () => {
  it.each(['without', 'with'])('is set up during a sign-up %s an invitation, and must stay', async (how) => {
    await duringTest('settings secondFactor=all', 'settings secondFactor=optional');
    if (how === 'with') {
      await page.goto(/http\S+/.exec(await cli('invitations create'))![0]);
      await page.reload();
    }

    name += 'b';
    await typeInto(page.getByLabel('Name'), name);
    await enter('Password', PASSWORD);
    await enterWrongCode();
    await enrolInDialog();
    await page.locator('[data-conversation]').waitFor();
    await openSection('Second factor');
    await untilText('Your account must have a second factor');
    expect(await button('Turn off').count()).toBe(0);
  });

  it('gets a new seed after another user of the tab has begun a sign-up with that name', async () => {
    await duringTest('settings secondFactor=all', 'settings secondFactor=optional');
    name += 'b';
    await typeInto(page.getByLabel('Name'), name);
    await enter('Password', NEW_PASSWORD);
    const seen = await page.getByLabel('Setup key').inputValue();
    await page.keyboard.press('Escape');
    await untilText('Try again to set one up');

    await enter('Password', PASSWORD);
    await enterCode(seen, 0);
    await untilText('If your app has an earlier key');
    expect(await enrolInDialog()).not.toBe(seen);
    await accountButton().waitFor();
  });

  it('keeps the draft and the unsent messages of an offline tab and a closed one', async () => {
    await signIn();
    await accountButton().waitFor();
    const tab = await newTab();
    for (const it of [tab, page]) {
      await it.goto(`${site}/#${name}`);
      await composer(it).waitFor();
    }

    link.set('broken');
    for (const text of ['closed 1', 'closed 2']) await enter('Message to', text, tab);
    await tab.locator('.message', { hasText: 'closed 2' }).waitFor();
    await tab.close();
    for (const text of ['open 1', 'open 2']) await enter('Message to', text);
    await untilText('closed 2');
    await typeInto(composer(), 'a draft');
    await duringTest('settings secondFactor=all', 'settings secondFactor=optional');
    link.set('open');

    await untilText('Your account needs a second factor now');
    await signIn();
    await enrolInDialog();
    await until(
      'all four are back',
      async () => (await page.locator('.scroller').getByText('Your session had ended').count()) === 4,
    );
    expect(await composer().inputValue()).toBe('a draft');
  });
});

describe('sso require all', () => {
  it('links an account by password and code, despite a typo and an expired ticket', async () => {
    await enrolElsewhere();
    await duringTest('sso require all', 'sso require off');
    await page.reload();
    await button(SSO).waitFor();
    expect(await page.getByRole('button').allInnerTexts()).toEqual([SSO, 'Sign in']);
    await expectAccessible();

    await signIn();
    await untilText(`to link the account ${name}`);
    await page.keyboard.press('Enter');
    await enter('Password', 'a guess');
    await untilText('Wrong name or password');
    await expectAccessible();
    await spoilTicket();
    await enter('Password', PASSWORD);
    await untilText('This sign-in has expired');

    await button(SSO).click();
    await enter('Password', PASSWORD);
    await enterCode();
    await accountButton().waitFor();

    page = await newTab(await newBrowser());
    await button(SSO).click();
    await openSection('Second factor');
    await untilText('Your second factor is on');

    // A colleague needs the provider, and no invitation.
    await page.keyboard.press('Escape');
    await button('All people').click();
    await button('Invite a colleague').click();
    await page.getByLabel('Colleagues open this link and sign in with').waitFor();
  });
});

describe('loginDays', () => {
  const reminder = () => page.getByRole('button', { name: /^Sign in again before/ });

  it.each([
    [1, 17],
    [3, 47],
  ])(
    'at %i warns in an open page only after %i hours, and renews the login in place',
    async (days, hours) => {
      await page.clock.install();
      const expectPush = await watchPush();
      await expectPush(signIn);
      await duringTest(`settings loginDays=${days}`, 'settings loginDays=0');
      await page.goto(`${site}/#${name}`);
      await typeInto(composer(), 'a draft');

      await page.clock.fastForward(hours * HOUR_MS);
      await page.locator('.link-line.connected').waitFor({ state: 'attached' });
      expect(await reminder().count()).toBe(0);
      await page.clock.fastForward(2 * HOUR_MS);
      await reminder().click();
      await expectAccessible();

      await expectPush(() => enter('Current password', PASSWORD));
      await page.getByLabel('Current password').waitFor({ state: 'detached' });
      expect(await composer().inputValue()).toBe('a draft');
    },
  );

  it.each(['password', 'provider'])('renews the other tabs too, after a sign-in by %s', async (way) => {
    await duringTest('settings loginDays=1', 'settings loginDays=0');
    await cli(`users set-email ${name} ${name}@example.com`);
    await (way === 'password' ? signIn() : button(SSO).click());
    await accountButton().waitFor();
    const tab = await newTab();
    await accountButton(tab).waitFor();
    const closed = await newTab();
    await accountButton(closed).waitFor();
    await closed.goto('about:blank');

    let endsMs = 0;
    tab.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => {
        endsMs = Date.parse(/ends=([\w:.-]+)/.exec(String(payload))?.[1] ?? '') || endsMs;
      }),
    );
    await page.clock.install({ time: Date.now() + 20 * HOUR_MS });
    for (const it of [page, tab]) await it.reload();
    await until('the deadline is loaded', () => endsMs > 0);
    await tab.goto(`${site}/#${name}`);
    await typeInto(composer(tab), 'a draft');
    const [oldEndsMs, oldIds] = [endsMs, await clientIdsOf({ page })];

    await reminder().click();
    await (way === 'password' ? enter('Current password', PASSWORD) : button(SSO).click());
    await until('the other tab has a later deadline', () => endsMs > oldEndsMs + 500);
    await composer(tab).press('Enter');
    await tab.locator('.message[data-id]', { hasText: 'a draft' }).waitFor();
    expect(oldIds).toHaveLength(3);
    for (const id of oldIds) expect(await hasLogin(cluster, id)).toBe(false);
  });
});

// A new tab shares the login by a login code, which does not count as a sign-in.
describe('an app password without a recent sign-in', () => {
  async function requestInNewTab(): Promise<void> {
    await accountButton().waitFor();
    page = await newTab();
    await openSection('App passwords');
    await enter('Name of the program', 'irssi');
    await untilText('sign in again first');
  }

  async function expectCreated(): Promise<void> {
    const password = await page.getByLabel('The password for irssi').inputValue();
    secrets.push(password);
    expect(await ask(`0|${name}123|${password}`)).toContain('logged in');
  }

  it('is created after the password and a code', async () => {
    const seed = await signInAndEnrol();
    await requestInNewTab();
    await expectAccessible();
    await enter('Current password', PASSWORD);
    await enterCode(seed);
    await expectCreated();
  });

  it('is created after a visit to the provider', async () => {
    await duringTest('settings loginDays=30', 'settings loginDays=0');
    await cli(`users set-email ${name} ${name}@example.com`);
    await button(SSO).click();
    await requestInNewTab();
    await button(SSO).click();
    await expectCreated();
    await expectAccessible();
  });

  it("needs the provider's login form after a single sign-on without a prompt", async () => {
    await duringTest('settings loginDays=30', 'settings loginDays=0');
    await cli(`users set-email ${name} ${name}@example.com`);
    await button(SSO).click();
    await openSection('App passwords');
    await enter('Name of the program', 'irssi');
    await untilText('sign in again first');

    let loginForms = 0;
    provider.duringLogin = async () => void (loginForms += 1);
    onTestFinished(() => void (provider.duringLogin = async () => undefined));
    await button(SSO).click();
    await expectCreated();
    expect(loginForms).toBe(1);
  });
});
