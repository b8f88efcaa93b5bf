/*
 * Tests single sign-on and emailed links in a browser. Three nodes run behind one proxy, with a real OpenID
 * provider and a mail server in this process.
 */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { Command } from '../support/command.ts';
import { CLIENT, CertifiedProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { proxyTo } from '../support/tcp-proxy.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { until, within } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { clientIdsOf, hasLogin } from './logins.ts';
import { typeInto } from './typing.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const hasIrssi = ['tmux', 'irssi'].every((program) => spawnSync('which', [program]).status === 0);
const DAY_MS = 86_400_000;

describe('single sign-on and password reset in the browser', () => {
  const cleanups: (() => unknown)[] = [];
  let cluster: RealCluster;
  let provider: CertifiedProvider;
  let mail: TestMailServer;
  let browser: Browser;
  let site = '';
  /** Ann's page, which the tests share in order. */
  let page: Page;

  beforeAll(async () => {
    // The proxy's port is part of the nodes' configuration, so it is chosen first.
    const ports = new ReservedPorts();
    const [port = 0] = await ports.take(1);
    site = `http://127.0.0.1:${port}`;
    cluster = await RealCluster.prepare({
      publicUrl: site,
      secret: 'one-secret-for-all-nodes-and-operators',
      irc: true,
    });
    cleanups.push(() => cluster.remove());
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    for (const id of cluster.ids) cluster.start(id);
    ports.release();
    const proxy = await proxyTo(
      cluster.ids.map((id) => cluster.node(id).http.port),
      port,
    );
    cleanups.push(proxy.close);

    provider = await CertifiedProvider.open([`${site}/login/done`]);
    cleanups.push(() => provider.close());
    mail = await TestMailServer.open('hush');
    cleanups.push(() => mail.close());
    browser = await startChromium();
    cleanups.push(() => browser.close());
    await cluster.untilReady();

    // The operator sets up single sign-on and email. The provider signs in ann, whose name is Anna Müller.
    writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
    writeFileSync(join(cluster.folder, 'password.txt'), 'hush');
    await runConclave(
      'sso',
      'setup',
      provider.issuer,
      '--client',
      CLIENT.client,
      '--secret-file',
      'secret.txt',
      '--only',
      'everyone',
      '--name',
      'Example Ltd',
    );
    await runConclave(
      'email',
      'setup',
      mail.address,
      '--from',
      'chat@example.com',
      '--user',
      'chat',
      '--password-file',
      'password.txt',
    );
    page = await newPage();
  });

  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    for (const close of cleanups.toReversed()) await close();
  });

  async function runConclave(...args: readonly string[]): Promise<void> {
    const command = new Command(args, cluster.folder);
    const { code } = await within(`conclave ${args.join(' ')} ended`, command.ended);
    expect(`${code} ${command.stderr}`, command.stdout).toBe('0 ');
  }

  /** Opens the page in a new browser context, once the page offers single sign-on. */
  async function newPage(): Promise<Page> {
    const context = await browser.newContext({ ignoreHTTPSErrors: true });
    const opened = await context.newPage();
    await until('the page offers single sign-on', async () => {
      await opened.goto(site);
      return (await opened.locator('meta[name="conclave-company"]').count()) > 0;
    });
    return opened;
  }

  const button = (name: string, tab = page) => tab.getByRole('button', { name, exact: true });
  const openAccount = async (tab = page): Promise<void> => {
    await tab.getByRole('button', { name: /^Your account/ }).click();
    await tab.getByRole('tab', { name: 'Account' }).click();
  };
  const emailedLink = async (to: string, pattern: RegExp): Promise<string> =>
    until(`a link has come to ${to}`, async () => {
      const email = mail.mails.findLast((sent) => sent.to.includes(to));
      return pattern.exec(email?.text ?? '')?.[0];
    });

  /** Notes a tab's client ID. The returned function asserts that it has no login. */
  async function copyId(tab: Page): Promise<() => Promise<void>> {
    const id = await until('the page has an ID', async () => (await clientIdsOf({ page: tab }))[0]);
    return async () => expect(await hasLogin(cluster, id)).toBe(false);
  }

  it('signs a user in with one click, although the node that started the login dies', async () => {
    provider.duringLogin = async () => {
      provider.duringLogin = async () => undefined;
      await cluster.kill('n1');
      await cluster.leader();
    };
    const expectCopyUseless = await copyId(page);
    await button('Sign in with Example Ltd').click();
    await page.getByRole('button', { name: /^Your account.*Anna Müller/ }).waitFor();
    await expectCopyUseless();
    // The one-time code that completed the login does not stay in the URL.
    expect(new URL(page.url()).hash).not.toContain('entry');
    cluster.start('n1');
    await cluster.untilNodeReady('n1');
  });

  it('offers an SSO user app passwords that work in clients, but no password change', async () => {
    await openAccount();
    expect(await page.getByText('Change your password').count()).toBe(0);
    await page.getByText('App passwords', { exact: true }).click();
    const requestAppPassword = async (name: string): Promise<void> => {
      await typeInto(page.getByLabel('Name of the program'), name);
      await button('Create').click();
    };
    const passwordFor = (name: string) => page.getByLabel(`The password for ${name}`).inputValue();

    // Her first sign-in had no prompt, so it is not a recent one.
    await requestAppPassword('terminal');
    await button('Sign in with Example Ltd').click();
    const terminalPassword = await passwordFor('terminal');
    await requestAppPassword('irssi');
    const irssiPassword = await passwordFor('irssi');
    await page.keyboard.press('Escape');
    await openAccount();

    // The terminal client logs in with an app password, and then tries to set the account's password.
    const typed = `0|ann123|${terminalPassword}\npassword||mine\n`;
    const chat = await Command.run(['chat'], cluster.folder, typed);
    expect(chat.stdout).toContain('user : ann is now logged in');
    expect(chat.stdout).toContain('an app password only logs in');

    if (!hasIrssi) return console.warn('No irssi or no tmux: the login with IRC is left out.');
    const folder = mkdtempSync(join(cluster.folder, 'irssi-'));
    const tmux = (...words: readonly string[]) => spawnSync('tmux', ['-S', join(folder, 'tmux'), ...words]);
    const { port = 0 } = cluster.node('n2').irc ?? {};
    const irssi = `irssi --home=${folder} -c 127.0.0.1 -p ${port} -n ann -w ${irssiPassword}`;
    tmux('-f', '/dev/null', 'new-session', '-d', '-x', '100', '-y', '30', ...irssi.split(' '));
    await until('irssi is logged in', () =>
      String(tmux('capture-pane', '-p').stdout).includes('End of /MOTD') ? true : undefined,
    );
    tmux('kill-server');
  });

  it('prompts for an account after a sign-out, and reminds the user before the login expires', async () => {
    await button('Sign out').click();
    // The provider still has her session, and rejects `select_account`.
    const prompts: (string | null)[] = [];
    page.on('request', (request) => {
      const { pathname, searchParams } = new URL(request.url());
      if (pathname === '/auth') prompts.push(searchParams.get('prompt'));
    });

    let loginForms = 0;
    provider.duringLogin = async () => void (loginForms += 1);

    // The page falls back to the prompt `login`, for which the provider shows its form once.
    await button('Sign in with Example Ltd').click();
    await page.getByRole('button', { name: /^Your account.*Anna Müller/ }).waitFor();
    expect([prompts, loginForms]).toEqual([['select_account', 'login'], 1]);

    // 25 days later, the login is about to expire. Renewing it needs no prompt.
    const reminder = page.getByRole('button', { name: /^Sign in with Example Ltd again before / });
    expect(await reminder.count()).toBe(0);
    await page.clock.setFixedTime(Date.now() + 25 * DAY_MS);
    await page.reload();
    await reminder.click();
    await page.getByRole('button', { name: /^You have signed in with Example Ltd/ }).click();
    expect(prompts.at(-1)).toBeNull();
  });

  it('confirms an email address, and resets a forgotten password by an emailed link', async () => {
    const setup = await cluster.connect('n2');
    // A busy node may refuse to hash the password.
    await until('bob exists', async () =>
      /Success|different username/.test(await setup.ask('1|bob|long forgotten')),
    );

    const bobsPage = await newPage();
    await button('Sign in', bobsPage).first().click();
    await typeInto(bobsPage.getByLabel('Name'), 'bob');
    await typeInto(bobsPage.getByLabel('Password'), 'long forgotten');
    await button('Sign in', bobsPage).last().click();

    await openAccount(bobsPage);
    await bobsPage.getByText('Email address').first().click();
    await typeInto(bobsPage.getByLabel('Email address'), 'bob@example.com');
    await typeInto(bobsPage.getByLabel('Current password').filter({ visible: true }), 'long forgotten');
    await button('Save', bobsPage).click();
    await bobsPage.getByText('Open the link that was sent to bob@example.com').waitFor();
    const confirmationPage = await bobsPage.context().newPage();
    await confirmationPage.goto(await emailedLink('bob@example.com', /http\S+confirm\S+/));
    await button('Confirm', confirmationPage).click();
    await confirmationPage.getByText('Emails for bob now go to bob@example.com.').waitFor();

    // The page responds alike to an unknown address, but sends no email to it.
    const other = await newPage();
    await button('Sign in', other).first().click();
    await button('Forgot your password?', other).click();
    for (const address of ['nobody@example.com', 'bob@example.com']) {
      await typeInto(other.getByLabel('Email address'), address);
      await button('Send me a link', other).click();
      await other.getByText(`If an account with a password uses ${address}`).waitFor();
    }
    const link = await emailedLink('bob@example.com', /http\S+#password\S+/);
    expect(mail.mails.some(({ to }) => to.includes('nobody@example.com'))).toBe(false);

    // Open the link in a browser where another user is signed in.
    const expectCopyUseless = await copyId(page);
    await page.goto(link);
    await typeInto(page.getByLabel('New password'), 'password1');
    await button('Save and sign in').click();
    await page.getByText('This password is too easy to guess.').waitFor();
    await typeInto(page.getByLabel('New password'), 'a new one');
    await button('Save and sign in').click();
    await page.getByRole('button', { name: /^Your account.*bob/ }).waitFor();
    await expectCopyUseless();
    const client = await cluster.connect('n1');
    expect(await client.ask('0|bob123|a new one')).toBe('user : bob is now logged in');
  });

  it('asks for the password before each new link, and not before a renewal', async () => {
    const usualUser = provider.currentUser;
    provider.currentUser = { sub: 'cleo', email: 'cleo@example.com', email_verified: true, name: 'Cleo' };
    const setup = await cluster.connect('n2');
    await until('cleo exists', async () =>
      /Success|different username/.test(await setup.ask('1|cleo|her secret')),
    );

    const tab = await newPage();
    await button('Sign in', tab).first().click();
    await typeInto(tab.getByLabel('Name'), 'cleo');
    await typeInto(tab.getByLabel('Password'), 'her secret');
    await button('Sign in', tab).last().click();

    const field = tab
      .getByRole('dialog', { name: 'Sign in with Example Ltd' })
      .getByLabel('Current password');
    const signedIn = tab.getByRole('button', { name: /^You have signed in with Example Ltd/ });
    const link = async (): Promise<void> => {
      await typeInto(field, 'a guess');
      await field.press('Enter');
      await tab
        .getByRole('alert')
        .filter({ hasText: /password/i })
        .waitFor();
      await typeInto(field, 'her secret');
      const expectCopyUseless = await copyId(tab);
      await field.press('Enter');
      await signedIn.click();
      await expectCopyUseless();
    };

    // The form for a link can also leave out a prompt that has failed.
    await tab.evaluate(() => localStorage.setItem('conclave.ask-who', 'tried'));
    await openAccount(tab);
    await tab.getByText('Sign in with Example Ltd').first().click();
    await tab.getByLabel('Use the account that is already signed in to Example Ltd').check();
    const start = button('Sign in with Example Ltd', tab);
    const [request] = await Promise.all([tab.waitForRequest('**/login?*'), start.click()]);
    expect(request.url()).not.toContain('ask=who');
    await link();

    await openAccount(tab);
    await tab.getByText('Sign in with Example Ltd').first().click();
    await button('Sign in with Example Ltd', tab).click();
    await signedIn.click();

    // An unlinked account still expires, so its reminder can link another identity too.
    await runConclave('sso', 'unlink', 'cleo');
    await tab.clock.setFixedTime(Date.now() + 25 * DAY_MS);
    await tab.reload();
    await tab.getByRole('button', { name: /^Sign in with Example Ltd again before / }).click();
    await link();
    provider.currentUser = usualUser;
  });

  it('warns that a password cannot be used under required single sign-on', async () => {
    // The provider's only user becomes free to be linked to bob, who is signed in on the shared page.
    await runConclave('users', 'delete', 'ann');
    await runConclave('sso', 'require', 'on');
    await until('the page knows that single sign-on is required', async () => {
      await page.reload();
      return (await page.locator('meta[name="conclave-sso"]').count()) > 0;
    });

    await openAccount();
    await page.getByText('Sign in with Example Ltd').first().click();
    await page.getByText('you can no longer sign in with your password').waitFor();
    await button('Sign in with Example Ltd').click();
    await typeInto(page.getByLabel('Current password').filter({ visible: true }), 'a new one');
    await button('Link and sign in').click();
    await page.getByText('You have signed in with Example Ltd').first().waitFor();

    await openAccount();
    await page.getByText('Change your password').click();
    await page.getByText('a new password won’t work either').waitFor();
  });

  it('changes the email address without a password under required single sign-on', async () => {
    await page.getByText('Email address').first().click();
    await typeInto(page.getByLabel('Email address'), 'robert@example.com');
    await button('Save').last().click();
    await page.getByText('Open the link that was sent to robert@example.com').waitFor();
  });

  describe('a link that was opened before single sign-on', () => {
    const ids = { message: 0, reply: 0 };
    let users = 0;
    beforeAll(async () => {
      const lea = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
      await lea.createAccount('lea', 'plum-harbour-7');
      await lea.welcome();
      await lea.createRoom('#shed');
      ids.message = (await lea.send('#general', 'The linked text')).id;
      ids.reply = (await lea.comment(ids.message, 'The linked reply')).id;

      // The room opens at its end, from where the page does not load the linked text.
      await Promise.all(Array.from({ length: 200 }, (_, n) => lea.send('#general', `Later ${n}`)));
      await lea.close();
    });

    /** Opens a link as a user who has no account yet. */
    async function openLink(hash: string): Promise<Page> {
      users += 1;
      provider.currentUser = {
        sub: `u${users}`,
        email: `u${users}@example.com`,
        email_verified: true,
        name: `User ${users}`,
      };
      const tab = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      await tab.goto(`${site}/${hash}`);
      return tab;
    }
    const signIn = (tab: Page): Promise<void> => button('Sign in with Example Ltd', tab).click();

    /** The page asks each new user, because lea's account is not linked. */
    async function signUp(tab: Page): Promise<void> {
      await signIn(tab);
      await button('No, create a new account', tab).click();
    }

    const skipPrompt = (tab: Page) =>
      tab.getByLabel('Use the account that is already signed in to Example Ltd');

    /** Makes the next sign-in end as if the user had canceled it, and waits for the page that says so. */
    async function cancelSignIn(tab: Page): Promise<void> {
      await tab.route(
        '**/login?*',
        (route) => route.fulfill({ status: 302, headers: { location: '/login/done?error=access_denied' } }),
        { times: 1 },
      );
      await signIn(tab);
      await tab.getByText('Sign-in failed').waitFor();
    }

    it.each([
      ['a message', () => `#/${ids.message}`, 'main >> text=The linked text'],
      ['a reply in a thread', () => `#/${ids.reply}`, 'text=The linked reply'],
      ['a room', () => '#%23shed', 'main >> text=#shed'],
      ['a person', () => '#lea', '[data-conversation="lea"]'],
      ['Activity', () => '#/activity', 'role=heading[name="Activity"]'],
    ])('opens %s after the sign-in that creates the account', async (_, hash, target) => {
      const tab = await openLink(hash());
      await signUp(tab);
      await tab.locator(target).first().waitFor();
    });

    it('opens after a canceled attempt, and after one whose ticket is refused', async () => {
      const tab = await openLink('#lea');
      await cancelSignIn(tab);
      await tab.getByRole('link').click();

      await tab.route(
        '**/login?*',
        (route) => route.fulfill({ status: 302, headers: { location: '/#entry=not.valid' } }),
        { times: 1 },
      );
      await signIn(tab);
      await tab.locator('.problem:not(:empty)').waitFor();

      await signUp(tab);
      await tab.locator('[data-conversation="lea"]').waitFor();
    });

    it('opens after a sign-in without the prompt that the provider fails', async () => {
      const tab = await openLink('#lea');
      await tab.evaluate(() => localStorage.setItem('conclave.ask-who', 'yes'));

      // The provider rejects `select_account`, and its form for `login` ends in an error.
      provider.duringLogin = async () => {
        provider.duringLogin = async () => undefined;
        return { error: 'login_required' };
      };
      await signIn(tab);
      await tab.getByText('login_required').waitFor();
      await tab.getByRole('link').click();

      await skipPrompt(tab).press('Space');
      const [request] = await Promise.all([tab.waitForRequest('**/login?*'), signUp(tab)]);
      expect(request.url()).not.toContain('ask=who');
      await tab.locator('[data-conversation="lea"]').waitFor();
    });

    it('opens without a prompt after a provider has shown its own error page', async () => {
      const tab = await openLink('#lea');
      await tab.evaluate(() => localStorage.setItem('conclave.ask-who', 'yes'));
      await tab.reload();
      await button('Sign in with Example Ltd', tab).waitFor();
      expect(await skipPrompt(tab).count()).toBe(0);

      await tab.route('**/login?*', (route) => route.fulfill({ status: 400, body: 'Unknown parameter' }), {
        times: 1,
      });
      await signIn(tab);
      await tab.getByText('Unknown parameter').waitFor();
      await tab.goBack();

      await skipPrompt(tab).check();
      await signUp(tab);
      await tab.locator('[data-conversation="lea"]').waitFor();
    });

    it('prompts for an account after a failed attempt, and not after a success', async () => {
      const tab = await openLink('#lea');
      await cancelSignIn(tab);
      await tab.getByRole('link').click();

      const [request] = await Promise.all([tab.waitForRequest('**/login?*'), signUp(tab)]);
      expect(request.url()).toContain('ask=who');
      await tab.locator('[data-conversation="lea"]').waitFor();
      await tab.waitForFunction(() => localStorage.getItem('conclave.ask-who') === null);
    });

    it('prompts the next user if the last one chose to skip the prompt, and left', async () => {
      const tab = await openLink('#lea');
      await tab.evaluate(() => localStorage.setItem('conclave.ask-who', 'tried'));
      await tab.reload();
      await skipPrompt(tab).check();

      await tab.reload();
      const [request] = await Promise.all([tab.waitForRequest('**/login?*'), signIn(tab)]);
      expect(request.url()).toContain('ask=who');
    });

    it('does not open after a later visit without it', async () => {
      const tab = await openLink('#lea');
      await cancelSignIn(tab);
      await tab.goto(site);
      await signUp(tab);
      await tab.locator('[data-conversation="#general"]').waitFor();
    });

    it('does not come back if it is an invitation', async () => {
      const tab = await openLink('#invitation=secret');
      await signUp(tab);
      await tab.locator('[data-conversation="#general"]').waitFor();
    });

    it('opens its message if the saved login has ended meanwhile', async () => {
      const tab = await openLink('');
      await signUp(tab);
      await tab.locator('[data-conversation="#general"]').waitFor();
      await tab.goto('about:blank');
      await runConclave('users', 'logout', `u${users}`);

      await tab.goto(`${site}/#%23general/${ids.message}`);
      await signIn(tab);
      await tab.getByRole('main').getByText('The linked text', { exact: true }).waitFor();
    });
  });

  it('focuses the sign-in card after a failed single sign-on', async () => {
    const other = await (await browser.newContext()).newPage();
    await other.goto(`${site}/#entry=not.valid`);
    await other.locator('.sign-in .card :focus').waitFor();
  });
});
