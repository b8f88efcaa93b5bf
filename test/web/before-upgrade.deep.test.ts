/*
 * Browser tests of clusters that run this release, but are still on an older version of the rules. The tests
 * of a cluster share Mia's page, and run in order. The last one upgrades the cluster.
 */

import { fileURLToPath } from 'node:url';
import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { launchWithRules } from '../support/cluster-before-upgrade.ts';
import { conclave } from '../support/conclave.ts';
import { TestMailServer } from '../support/mail-server.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { Person } from './person.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const COMMANDS_OF_VERSION_8 = [
  ['settings', 'teamName=Acme'],
  ['invitations', 'create', '--each', '--to', 'eve@example.com'],
];

describe('a cluster on version 7 (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let mail: TestMailServer;
  let mia: Person;

  const button = (name: string): Locator => mia.page.getByRole('button', { name, exact: true });
  const closeDialog = () =>
    mia.page.getByRole('dialog').getByRole('button', { name: 'Close', exact: true }).click();

  beforeAll(async () => {
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    mail = await TestMailServer.open();
    [cluster, browser] = await Promise.all([
      launchWithRules(7, { secret: 'one-secret-for-all-nodes-and-operators' }),
      startChromium(),
    ]);
    const others = await cluster.connect('n1');
    for (const line of ['1|carla', '1|ben', 'profile|name|Ben Yılmaz']) await others.ask(line);

    // The page learns at its start whether the cluster sends email.
    const http = formatAddress(cluster.node('n1').http);
    const body = { server: mail.address, from: 'chat@example.com' };
    const credentials = operatorCredentials({ config: cluster.config.file });
    await sendAdminRequest(http, { method: 'POST', path: '/mail', body }, credentials);

    mia = await Person.open(cluster, 'n1', 'mia', browser);
    await mia.createAccount('plum-harbour-7');
    await mia.openConversation('#general');
    await conclave(cluster, 'users', 'grant-admin', 'mia');
  });

  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    await browser?.close();
    await cluster?.remove();
    mail?.close();
  });

  it('offers to invite a mentioned non-member, but only once', async () => {
    await mia.send('ask @carla');
    const offer = mia.page.getByText('carla is not in this room');
    await offer.waitFor();
    await button('Invite').click();
    await offer.waitFor({ state: 'detached' });

    await mia.send('@carla, are you there?');
    await mia.page.getByText('Already invited: carla.').waitFor();
    expect(await button('Invite').count()).toBe(0);

    await mia.openConversation('carla');
    await mia.page.getByText('You invited carla to').waitFor();
  });

  it('saves a message to the notes, because there is no Later', async () => {
    await mia.openConversation('#general');
    await mia.page.locator('.message[data-id]', { hasText: 'are you there?' }).press('Enter');
    await button('Save to your notes').click();
    await mia.page.getByRole('dialog').waitFor({ state: 'detached' });

    await mia.openConversation('mia');
    await mia.page.locator('.message[data-id] blockquote', { hasText: 'are you there?' }).waitFor();
  });

  it('invites several users to a room at once, and keeps an unknown name in the field', async () => {
    await button('New room').click();
    await mia.page.keyboard.type('loft');
    await mia.page.keyboard.press('Enter');
    await mia.page.locator('[data-conversation="#loft"]').getByRole('heading', { name: '#loft' }).waitFor();

    await button('1 member').click();
    const field = mia.page.getByRole('combobox', { name: /^Invite people/ });
    await field.fill('ben yilmaz, nobody, @carla');
    await button('Invite').click();
    await mia.page.getByText('No one is called nobody.').waitFor();
    expect(await field.inputValue()).toBe('nobody');
    for (const name of ['Ben Yılmaz', 'carla']) await button(`Withdraw ${name}`).waitFor();
    await closeDialog();
  });

  it('invites one colleague at a time by email', async () => {
    await button('Administration').click();
    await button('Invite a colleague').click();
    const field = mia.page.getByLabel('Email address or note');
    await field.fill('a@example.com, b@example.com');
    await mia.page.getByText('Enter one address at a time.').waitFor();

    await field.fill('dan@example.com');
    await button('Invite').click();
    await mia.page.getByText('The invitation is on its way to dan@example.com.').waitFor();
    const email = await until('dan has an email', () => mail.mails[0]);
    expect(email.text).toContain(await mia.page.getByLabel(/^This link works once/).inputValue());
    await closeDialog();
  });

  it.each(COMMANDS_OF_VERSION_8)('refuses conclave %s %s, and names the remedy', async (...args) => {
    const { code, stdout, stderr } = await conclave.attempt(cluster, ...args);
    expect(code).not.toBe(0);
    expect(stdout + stderr).toMatch(/conclave(\.js)? upgrade/);
  });

  it('accepts those commands after conclave upgrade, and the open page adds people', async () => {
    await conclave(cluster, 'upgrade');
    for (const args of COMMANDS_OF_VERSION_8) await conclave(cluster, ...args);
    await mia.page.locator('nav').getByRole('heading', { name: 'Acme' }).waitFor();

    await button('1 member').click();
    await mia.page.getByRole('combobox', { name: /^Add people/ }).fill('carla');
    await button('Add').click();
    await mia.page.getByText('carla was added.').waitFor();
    expect(mia.errors).toEqual([]);
  });
});

describe('a cluster on version 8 (needs Chromium)', () => {
  const HOOK_CODE = 'a-code-from-mattermost';
  const COMMANDS_OF_VERSION_9 = [
    ['limits', 'whenFull=refuse'],
    ['users', 'purge', 'ben'],
  ];
  let cluster: RealCluster;
  let browser: Browser;
  let mia: Person;

  async function addWebhookTo(room: string): Promise<void> {
    await mia.openConversation(room);
    await openDetails(mia.page);
    const form = mia.page.getByRole('dialog');
    await form.getByRole('tab', { name: 'Webhooks' }).click();
    await form.getByText('Use an existing URL').click();
    await form.getByLabel('Name of the program').fill('ci');
    await form.getByLabel('Existing URL or code').fill(HOOK_CODE);
    await form.getByRole('button', { name: 'Create', exact: true }).click();
    await form.getByText('The URL for ci.').waitFor();
    await form.getByRole('button', { name: 'Close' }).click();
  }

  async function postToUnknownRoom(): Promise<number> {
    const url = `http://${formatAddress(cluster.node('n1').http)}/hooks/${HOOK_CODE}`;
    const body = JSON.stringify({ channel: '#unknown', text: 'hi' });
    return (await fetch(url, { method: 'POST', body })).status;
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([launchWithRules(8), startChromium()]);
    mia = await Person.open(cluster, 'n1', 'mia', browser);
    await mia.createAccount();

    const client = await cluster.connect('n1');
    for (const line of [
      '1|ben',
      '0|mia123',
      'create|#ops',
      'create|#hr',
      'create|#dev',
      `hook|#ops|ci|${HOOK_CODE}`,
    ])
      await client.askAll(line);
  });

  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('adds a room to a webhook, which does not become strict', async () => {
    await addWebhookTo('#hr');
    expect(await postToUnknownRoom()).toBe(200);
  });

  it.each(COMMANDS_OF_VERSION_9)('refuses conclave %s %s, and names the remedy', async (...args) => {
    const { code, stdout, stderr } = await conclave.attempt(cluster, ...args);
    expect(code).not.toBe(0);
    expect(stdout + stderr).toMatch(/conclave(\.js)? upgrade/);
  });

  it('accepts those commands after conclave upgrade, and the open page makes a webhook strict', async () => {
    await conclave(cluster, 'upgrade');
    for (const args of COMMANDS_OF_VERSION_9) await conclave(cluster, ...args);
    expect(await postToUnknownRoom()).toBe(200);

    await addWebhookTo('#dev');
    expect(await postToUnknownRoom()).toBe(400);
    expect(mia.errors).toEqual([]);
  });
});

describe('a cluster on version 11 (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let mia: Person;

  const button = (name: string): Locator => mia.page.getByRole('button', { name, exact: true });
  const rowOfBen = (): Locator => mia.page.locator('.sidebar li[data-name="ben"]');

  async function openMenuOfBen(): Promise<void> {
    await rowOfBen().click({ button: 'right' });
    await button('Copy link').waitFor();
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([launchWithRules(11), startChromium()]);
    mia = await Person.open(cluster, 'n1', 'mia', browser);
    await mia.createAccount('plum-harbour-7');
    await mia.openConversation('#general');

    const ben = await cluster.connect('n1');
    for (const line of ['1|ben', '3|mia|hello']) await ben.askAll(line);
  });

  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('does not offer to close a conversation', async () => {
    await openMenuOfBen();
    expect(await button('Close conversation').count()).toBe(0);
    await mia.page.keyboard.press('Escape');
  });

  it('closes that conversation on the open page after conclave upgrade', async () => {
    await conclave(cluster, 'upgrade');

    await openMenuOfBen();
    await button('Close conversation').click();
    await rowOfBen().waitFor({ state: 'detached' });
  });

  it('lists the sign-in from before the upgrade under Your devices', async () => {
    await mia.openSettings('Account');
    await mia.page.getByText('Your devices', { exact: true }).click();
    await mia.page.getByRole('listitem').filter({ hasText: 'this device' }).waitFor();
    expect(mia.errors).toEqual([]);
  });
});
