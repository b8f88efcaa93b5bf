/* Tests "Sign out" and "Sign out other devices". A browser context is one browser, and its pages are tabs. */

import type { Browser, BrowserContext } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import { Browser as Phone } from '../support/push-service.ts';
import { DEATHS, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { fakePushManager } from './fake-push-manager.ts';
import {
  button,
  clientIdsOf,
  freeze,
  hasLogin,
  signOut,
  signOutOthers,
  untilSignInScreen,
} from './logins.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const WARNING = /no server confirmed that your login has ended/;

let browser: Browser;
beforeAll(async () => void (browser = await startChromium()));
afterAll(() => browser?.close());

describe('signing out (needs Chromium)', () => {
  let cluster: RealCluster;
  beforeAll(async () => {
    cluster = await RealCluster.launch({ limits: { clientsPerAccount: 20 } });
  });
  afterAll(() => cluster?.remove());

  async function openTab(name: string, context: BrowserContext): Promise<Person> {
    const tab = await Person.open(cluster, 'n1', name, context);
    await tab.page.locator('nav').waitFor();
    return tab;
  }

  async function createUser(name: string, where: Browser | BrowserContext = browser): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, where);
    await person.createAccount();
    return person;
  }

  const isLoggedIn = (clientId: string) => hasLogin(cluster, clientId);

  it("shows an operator's logout in the titles of background tabs, and as one notification", async () => {
    const mia = await createUser('mia');
    const { page } = mia;
    const context = page.context();
    await context.grantPermissions(['notifications']);
    const other = (await openTab('mia', context)).page;
    for (const tab of [page, other])
      await tab.evaluate(async () => {
        localStorage.setItem('conclave.notifications', 'on');
        document.hasFocus = () => false;
        await navigator.serviceWorker.ready;
      });

    // Without the lock, getNotifications() can make Chromium lose a notification that is just being shown.
    const notifications = () =>
      page.evaluate(async () => {
        const worker = await navigator.serviceWorker.ready;
        const shown = await navigator.locks.request('conclave-notifications', () =>
          worker.getNotifications(),
        );
        return shown.map(({ body }) => body);
      });

    await conclave(cluster, 'users', 'logout', mia.name);
    for (const tab of [page, other]) await expect.poll(() => tab.title()).toBe('Sign in · Conclave');
    await expect.poll(notifications).toEqual(['An administrator or an operator has signed you out.']);

    await mia.signIn();
    await expect.poll(notifications).toEqual([]);
    await context.close();
  });

  it('deletes the drafts of a browser that another device signs out, and no others', async () => {
    const lost = await createUser('lea');
    const own = await Person.open(cluster, 'n1', 'lea', browser);
    await own.signIn();

    const drafts = ({ page }: Person) =>
      page.evaluate(() => Object.values(localStorage).filter((it) => it.includes('secret plan')));
    for (const person of [lost, own]) {
      await openTab('lea', person.page.context());
      await person.openConversation('#general');
      await person.page.locator('textarea').pressSequentially('secret plan');
      expect(await drafts(person)).toEqual(['secret plan']);
    }

    await signOutOthers(own);
    await own.page.getByText('Your other devices are signed out.').waitFor();
    await expect.poll(() => drafts(lost)).toEqual([]);
    expect(await drafts(own)).toEqual(['secret plan']);

    await conclave(cluster, 'users', 'ban', 'lea');
    await expect.poll(() => drafts(own)).toEqual([]);
  });

  it('keeps a draft when an operator resets the password', async () => {
    const person = await createUser('noa');
    const { page } = person;
    await person.openConversation('#general');
    await page.locator('textarea').pressSequentially('half a thought');

    await conclave(cluster, 'users', 'reset-password', 'noa');
    await page.locator('.sign-in').waitFor();
    expect(await page.evaluate(() => Object.values(localStorage))).toContain('half a thought');
  });

  it("signs out other devices but not this browser's tabs, and renews the push subscription", async () => {
    await conclave(cluster, 'push', 'on');
    await conclave(cluster, 'push', 'services', 'localhost:1');
    const [ann, phone] = [await openWithPush('ann'), await openWithPush('ann')];
    await ann.person.createAccount();
    await phone.person.signIn();
    for (const { turnOn } of [ann, phone]) await turnOn();
    const tab = await openTab('ann', ann.person.page.context());

    await ann.expectRenewal(() => signOutOthers(ann.person));
    await ann.person.page.getByText('Your other devices are signed out.').waitFor();
    await phone.person.page.getByText('You were signed out from another device or tab.').waitFor();
    await tab.openConversation('#general');
    await tab.send('still here');
    await until('the tab has sent', async () =>
      (await tab.messages()).some((it) => /^still here( \(sent\))?$/.test(it)),
    );

    // A device that signs in again needs its subscription back, and so does one that changes the password.
    await phone.expectRenewal(() => phone.person.signIn());
    await phone.person.openSettings('Account');
    await phone.person.page.locator('summary', { hasText: 'Your devices' }).waitFor();
    await phone.person.page.locator('summary', { hasText: 'Change your password' }).click();
    await typeInto(phone.person.page.getByLabel('New password'), 'plum|harbour-7');
    await phone.expectRenewal(() => phone.person.page.keyboard.press('Enter'));
    expect([ann.person, phone.person, tab].flatMap(({ errors }) => errors)).toEqual([]);
  });

  /** Opens a browser that can subscribe to push, and counts the subscriptions that the cluster confirms. */
  async function openWithPush(name: string) {
    const context = await browser.newContext({ permissions: ['notifications'] });
    const keys = new Phone();
    await fakePushManager(context, `https://localhost:1/${keys.auth}`, keys);

    let confirmed = 0;
    const person = await Person.open(cluster, 'n1', name, context);
    person.page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => (confirmed += Number(payload.includes('browser is told')))),
    );
    await person.page.reload();

    const expectRenewal = async (action: () => Promise<void>): Promise<void> => {
      const before = confirmed;
      await action();
      await until('the subscription is renewed', () => confirmed > before);
    };
    const turnOn = async (): Promise<void> => {
      await person.openSettings('Notifications');
      await button(person, 'Notify me while the page is closed').click();
      await button(person, 'Stop notifying me').waitFor();
      await person.page.keyboard.press('Escape');
    };
    return { person, expectRenewal, turnOn };
  }

  it('ends the logins of open, closed and frozen tabs, and of no other browser', async () => {
    const bob = await createUser('bob', await browser.newContext({ serviceWorkers: 'block' }));
    const context = bob.page.context();
    const [open, closed, frozen] = [
      await openTab('bob', context),
      await openTab('bob', context),
      await openTab('bob', context),
    ];
    const phone = await Person.open(cluster, 'n1', 'bob', browser);
    await phone.signIn();
    await closed.page.close();
    const thaw = await freeze(frozen);

    const ids = await clientIdsOf(bob);
    await signOut(bob);
    for (const tab of [bob, open]) await untilSignInScreen(tab);
    expect(await bob.page.getByText(WARNING).count()).toBe(0);

    await thaw();
    await untilSignInScreen(frozen);
    const states = await Promise.all([...ids, ...(await clientIdsOf(phone))].map(isLoggedIn));
    expect(states).toEqual([false, false, false, false, true]);
    expect([bob, open, frozen].flatMap(({ errors }) => errors)).toEqual([]);
  });

  it('ends the logins of tabs that share no storage', async () => {
    const context = await browser.newContext();
    await context.addInitScript(() => {
      Object.defineProperty(globalThis, 'localStorage', { value: null });
    });
    const ids = new Set<string>();
    context.on('page', (page) =>
      page.on('websocket', (socket) =>
        socket.on('framesent', ({ payload }) => {
          const [, id] = /hello\|([\w-]+)/.exec(String(payload)) ?? [];
          if (id !== undefined) ids.add(id);
        }),
      ),
    );
    const first = await createUser('cleo', context);
    const second = await Person.open(cluster, 'n1', 'cleo', context);
    await second.signIn();

    const signedIn = [...ids];
    await signOut(first);
    for (const tab of [first, second]) await untilSignInScreen(tab);
    // Each tab had one ID at the sign-in screen, and another for its login.
    expect(await Promise.all(signedIn.map(isLoggedIn))).toEqual([false, false, false, false]);
  });

  it.each(DEATHS)("ends the login through another node if the page's own is %s", async (death) => {
    const dora = await createUser(`dora-${death}`);
    const [id = ''] = await clientIdsOf(dora);
    await dora.openSettings('Account');
    await takeDown(cluster, 'n1', death);

    const left = dora.page.waitForRequest((request) => request.isNavigationRequest());
    await button(dora, 'Sign out').click();
    await left;
    expect(await isLoggedIn(id)).toBe(false);
    await restart(cluster, 'n1');
  });

  it('finishes without a node, and warns until the next sign-in that the login may remain', async () => {
    const eva = await createUser('eva');
    const [id = ''] = await clientIdsOf(eva);
    await cluster.kill('n2');
    await cluster.kill('n3');

    await signOut(eva);
    await eva.page.getByText('Signing out…').waitFor();
    await eva.page.getByText(WARNING).waitFor();
    expect(await clientIdsOf(eva)).not.toContain(id);

    for (const node of ['n2', 'n3']) cluster.start(node);
    await cluster.untilReady();
    await eva.signIn();
    await signOutOthers(eva);
    await eva.page.getByText('Your other devices are signed out.').waitFor();
    expect(await isLoggedIn(id)).toBe(false);
    expect(await eva.page.evaluate(() => Object.keys(sessionStorage).join())).not.toContain('unconfirmed');
  });
});
