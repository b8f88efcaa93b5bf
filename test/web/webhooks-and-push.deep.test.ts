/*
 * Browser tests of webhooks and Web Push. `PushService` is a fake push service that collects the
 * notifications in `notices`, and a `Phone` holds the keys that decrypt them.
 */

import { rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { formatAddress } from '../../src/config/address.ts';
import { readNodeFolder } from '../../src/node/backups/saved-chat.ts';
import { conclave } from '../support/conclave.ts';
import { Browser as Phone, PushService } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { fakePushManager } from './fake-push-manager.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));

describe('webhooks and push notifications (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let service: PushService;
  /** The ID of the last node. */
  const lastNode = (): string => cluster.ids.at(-1) ?? '';

  beforeAll(async () => {
    // Make the nodes trust the certificate of the fake push service.
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    service = await PushService.open();
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 3 }), startChromium()]);
  });

  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    await browser?.close();
    await cluster?.remove();
    service?.close();
  });

  const adminRequest = async (path: string, body: Readonly<Record<string, string>>): Promise<void> => {
    const credentials = operatorCredentials({ config: cluster.config.file });
    const http = formatAddress(cluster.node('n1').http);
    const { code, message } = await sendAdminRequest(http, { method: 'POST', path, body }, credentials);
    expect(code, message).toBe('done');
  };

  it("creates a webhook, labels its messages as a bot's, and deletes it", async () => {
    const ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
    const { page } = ann;
    await ann.openConversation('#general');

    await openDetails(page);
    await page.getByRole('tab', { name: 'Webhooks' }).click();
    await typeInto(page.getByLabel('Name of the program'), 'nightly build');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    const address = await page.getByLabel(/^The URL for nightly-build/).inputValue();

    const reply = await fetch(address, { method: 'POST', body: 'the build is red' });
    expect(await reply.text()).toBe('ok');
    const untilAuthor = (label: string) =>
      until(
        `the author is ${label}`,
        async () => (await page.locator('.author').allTextContents()).at(-1) === label,
      );
    // The account's name, followed by the badge "bot".
    await untilAuthor('nightly-build-botbot');

    // The page shows literal text without the invisible marks that it is stored with.
    const literal = { text: '# rm *tmp* @ann', mrkdwn: false, link_names: false };
    await fetch(address, { method: 'POST', body: JSON.stringify(literal) });
    await until('the text is shown', async () => (await ann.messages()).includes(literal.text));

    await page.getByRole('button', { name: 'Delete nightly-build' }).click();
    await page.getByRole('button', { name: 'Delete webhook' }).click();
    await page.getByText('None yet.').waitFor();
    expect((await fetch(address, { method: 'POST', body: 'x' })).status).toBe(404);
    await page.keyboard.press('Escape');
    await until('the message is shown', async () => (await ann.messages()).includes('the build is red'));
    // The bot's account is deleted with its webhook.
    await untilAuthor('nightly-build-bot (former user)');
    expect(ann.errors).toEqual([]);
  });

  it('subscribes to push, renews a lost subscription, and notifies while the page is closed', async () => {
    await adminRequest('/push', { push: 'on' });
    await adminRequest('/push/services', { services: service.name });
    const phone = new Phone();
    const context = await browser.newContext({ permissions: ['notifications'] });

    await fakePushManager(context, service.addressOf('phone'), phone);

    const bob = await Person.open(cluster, lastNode(), 'bob', context);
    await bob.createAccount();
    await bob.openSettings('Notifications');
    await bob.page.getByRole('button', { name: 'Notify me while the page is closed' }).click();
    await bob.page.getByRole('button', { name: 'Stop notifying me' }).waitFor();
    expect(bob.errors).toEqual([]);

    /** Sets an item of localStorage, or removes it for null. Returns its previous value. */
    const swapStoredValue = (name: string, value: string | null): Promise<string | null> =>
      bob.page.evaluate(
        ([key, next]) => {
          const before = localStorage.getItem(key);
          if (next === null) localStorage.removeItem(key);
          else localStorage.setItem(key, next);
          return before;
        },
        [name, value] as const,
      );

    // The page subscribes again if the subscription is missing, or is for another server key.
    const serverKey = await swapStoredValue('subscribed', null);
    for (const staleKey of [null, `${serverKey?.slice(0, -1)}A`]) {
      if (staleKey !== null) await swapStoredValue('subscribed', staleKey);
      await bob.page.reload();
      await until(
        'the browser has subscribed again, for the key of this cluster',
        async () => (await bob.page.evaluate(() => localStorage.getItem('subscribed'))) === serverKey,
      );
    }

    // If that fails, the page shows a warning, and the user can subscribe by hand.
    await swapStoredValue('push service', 'gone');
    await swapStoredValue('subscribed', null);
    await bob.page.reload();
    await bob.page.getByRole('button', { name: /^Your browser has stopped push notifications/ }).click();
    await bob.page.getByRole('tab', { name: 'Notifications' }).click();
    const subscribeButton = bob.page.getByRole('button', { name: 'Notify me while the page is closed' });
    await subscribeButton.waitFor();
    await swapStoredValue('push service', '');
    await subscribeButton.click();
    await bob.page.getByRole('button', { name: 'Stop notifying me' }).waitFor();

    // Leaves the page. DevTools then hands the notification from the fake service to the service worker.
    const devTools = await context.newCDPSession(bob.page);
    const registered = new Promise<string>((resolve) => {
      devTools.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => {
        const [first] = registrations;
        if (first !== undefined) resolve(first.registrationId);
      });
    });
    await devTools.send('ServiceWorker.enable');
    const registrationId = await registered;
    await bob.page.goto('about:blank');

    const cleo = await cluster.connect(lastNode());
    await cleo.ask('1|cleo');
    // Repeats the message until the reply shows that it went to Bob's mailbox.
    await until('bob is offline', async () =>
      /mailbox|delivered to/.test(await cleo.ask('3|bob|are you there?')),
    );
    const [notice] = await until(
      'the push service has a notification',
      () => service.notices.length > 0 && service.notices,
    );
    const payload = phone.read(notice!.body);
    expect(payload).toMatchObject({
      account: 'bob',
      conversation: 'cleo',
      from: 'cleo',
      text: 'are you there?',
    });

    const origin = `http://${formatAddress(cluster.node(lastNode()).http)}`;
    await devTools.send('ServiceWorker.deliverPushMessage', {
      origin,
      registrationId,
      data: JSON.stringify(payload),
    });

    // Any document of this origin can list the notifications. The icon does that without opening the chat.
    await bob.page.goto(`${origin}/icon.svg`);
    const shown = await until('the browser shows the notification', () =>
      bob.page.evaluate(async () => {
        const worker = await navigator.serviceWorker.getRegistration('/');
        // Without the lock, getNotifications() can make Chromium lose a notification that is just being
        // shown.
        const listNotifications = async () => (await worker?.getNotifications()) ?? [];
        const [first] = await navigator.locks.request('conclave-notifications', listNotifications);
        return (
          first && {
            title: first.title,
            body: first.body,
            address: (first.data as { address: string }).address,
          }
        );
      }),
    );
    expect(shown).toEqual({
      title: 'cleo',
      body: 'are you there?',
      address: `/#cleo/${(payload as { readonly id: number }).id}`,
    });
  });

  it('renews the subscription at the first sign-in after a restore', async () => {
    await adminRequest('/push', { push: 'on' });
    await adminRequest('/push/services', { services: service.name });
    const context = await browser.newContext({ permissions: ['notifications'] });
    await fakePushManager(context, service.addressOf('tablet'), new Phone());

    const dora = await Person.open(cluster, 'n1', 'dora', context);
    await dora.createAccount();
    await dora.openSettings('Notifications');
    await dora.page.getByRole('button', { name: 'Notify me while the page is closed' }).click();
    await dora.page.getByRole('button', { name: 'Stop notifying me' }).waitFor();
    await dora.page.keyboard.press('Escape');

    await conclave(cluster, 'backup', 'monday');
    await cluster.killAll();
    for (const id of cluster.ids) rmSync(cluster.dataDir(id), { recursive: true });
    await conclave(cluster, 'restore', 'monday');
    const subscriptions = async () =>
      (await readNodeFolder(cluster.dataDir('n1')))?.machine.people().byName('dora')?.browsers;
    expect(await subscriptions()).toEqual([]);

    cluster.startAll();
    await cluster.untilReady();
    await adminRequest('/push', { push: 'on' });
    await dora.signIn();
    await expect.poll(subscriptions).toMatchObject([{ address: service.addressOf('tablet') }]);
  });
});
