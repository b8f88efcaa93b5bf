/*
 * Browser tests of Administration, on one node. Mia is the administrator, and the tests share her page.
 * Each test creates the people whom it acts on.
 */

import { fileURLToPath } from 'node:url';
import type { Browser, BrowserContextOptions, Locator } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { LineClient } from '../support/line-client.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const PASSWORD = 'plum-harbour-7';

const button = (within: Locator, name: string): Locator => within.getByRole('button', { name, exact: true });
const sidebar = ({ page }: Person): Locator => page.locator('nav');
const dialog = ({ page }: Person): Locator => page.getByRole('dialog');
const row = (within: Locator, hasText: string): Locator => within.getByRole('listitem').filter({ hasText });

/** Checks the page for violations of accessibility. `state` names it in a failure. */
async function expectAccessible({ page }: Person, state: string): Promise<void> {
  expect(await accessibilityViolations(page), state).toEqual([]);
}

describe('Administration (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let mail: TestMailServer;
  let mia: Person;
  /** The dialog on Mia's page, which is Administration. */
  let screen: Locator;
  let site = '';

  beforeAll(async () => {
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    mail = await TestMailServer.open();
    [cluster, browser] = await Promise.all([
      RealCluster.launch({
        nodes: 1,
        secret: 'one-secret-for-all-nodes-and-operators',
      }),
      startChromium(),
    ]);

    site = `http://${formatAddress(cluster.node('n1').http)}`;
    await operator('POST', '/mail', { server: mail.address, from: 'chat@example.com' });
    mia = await signUp('Mia Müller');
    screen = dialog(mia);
    await operator('POST', '/people/mia.muller/admin');
  });

  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    await browser?.close();
    await cluster?.remove();
    mail?.close();
  });

  /** Sends a request as the cluster's operator, and expects success. */
  async function operator(method: 'POST' | 'DELETE', path: string, body = {}): Promise<object> {
    const reply = await sendAdminRequest(
      formatAddress(cluster.node('n1').http),
      { method, path, body },
      operatorCredentials({ config: cluster.config.file }),
    );
    expect(reply.code, reply.message).toBe('done');
    return reply;
  }

  /** Creates an account in a new browser page. */
  async function signUp(name: string): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, browser);
    await person.createAccount(PASSWORD);
    await person.page.getByRole('textbox', { name: 'Message to #general' }).waitFor();
    return person;
  }

  /** Creates an account without a browser, and sends its commands. */
  async function account(name: string, ...commands: readonly string[]): Promise<LineClient> {
    const client = await cluster.connect('n1');
    expect((await client.askAll(`1|${name}|${PASSWORD}`)).join()).toContain('Success New Account Creation!');
    for (const line of commands) await client.askAll(line);
    return client;
  }

  /** Tries to log in without a browser, and returns the reply. */
  const logIn = async (name: string): Promise<string> =>
    (await cluster.connect('n1')).ask(`0|${name}123|${PASSWORD}`);

  /** Opens Administration anew, at this tab. */
  async function openTab(name: string): Promise<void> {
    if (await screen.isVisible()) await button(screen, 'Close').click();
    await button(sidebar(mia), 'Administration').click();
    await screen.getByRole('tab', { name }).click();
  }

  async function deactivate(name: string): Promise<void> {
    await button(screen, `Deactivate ${name}`).click();
    await button(screen, 'Deactivate').click();
    await screen.getByText(`${name} is deactivated.`).waitFor();
  }

  async function revoke(title: string): Promise<void> {
    await button(screen, `Revoke ${title}`).click();
    await button(screen, 'Revoke').click();
    await row(screen, title).last().getByText('Revoked.').waitFor();
  }

  /** Waits for an email to this address, and returns its text. */
  const mailTo = (address: string): Promise<string> =>
    until(`${address} gets an email`, async () => mail.mails.find(({ to }) => to.includes(address))?.text);

  it('deactivates a person by keyboard after a question, with a reason, and reactivates them', async () => {
    await account('ben', 'profile|name|Ben Okafor');
    await openTab('People');
    await typeInto(screen.getByLabel('Find people by name'), 'okaf');
    await expect.poll(() => screen.getByRole('listitem').count()).toBe(1);

    await button(screen, 'Deactivate Ben Okafor').press('Enter');
    await screen.getByText('Deactivate Ben Okafor? They are signed out everywhere').waitFor();
    expect(await logIn('ben')).not.toContain('closed this account');

    await mia.page.keyboard.type('Left | in May');
    await expectAccessible(mia, 'the question');
    await mia.page.keyboard.press('Enter');

    await screen.getByText('Ben Okafor is deactivated.').waitFor();
    await screen.getByText('ben · Deactivated').waitFor();
    await expect.poll(() => row(screen, 'Ben Okafor').locator(':focus').count()).toBe(1);
    expect(await logIn('ben')).toContain('closed this account: Left | in May');

    await button(screen, 'Reactivate Ben Okafor').click();
    await screen.getByText('Ben Okafor can sign in again.').waitFor();
    expect(await logIn('ben')).not.toContain('closed this account');
  });

  it("shows the refusal to lift an operator's ban, and offers no action on an administrator", async () => {
    await account('eve');
    await operator('POST', '/people/eve/ban');

    await openTab('People');
    await button(screen, 'Reactivate eve').click();
    await row(screen, 'eve').getByText('only an operator can reactivate the account').waitFor();

    await screen.getByText('mia.muller · Administrator').waitFor();
    expect(await row(screen, 'Mia Müller').getByRole('button').count()).toBe(0);
  });

  it('offers a password link only with an email address, and sends it after a question', async () => {
    await account('carla', 'profile|name|Carla Rossi');

    await openTab('People');
    await row(screen, 'Carla Rossi').getByText('carla · No email address').waitFor();
    expect(await button(screen, 'Send password link Carla Rossi').count()).toBe(0);

    await operator('POST', '/people/carla/address', { mail: 'carla@example.com' });
    await openTab('People');
    await button(screen, 'Send password link Carla Rossi').click();
    await screen.getByText('Email Carla Rossi a link to choose a new password?').waitFor();
    expect(await screen.innerText()).not.toContain('carla@example.com');
    await expectAccessible(mia, 'the question about the link');

    await button(screen, 'Send password link').click();
    await screen.getByText('A link to choose a new password is on its way to Carla Rossi.').waitFor();
    expect(await mailTo('carla@example.com')).toContain(`${site}/#`);
  });

  it('invites by email and by link, and revokes an invitation', async () => {
    /** Creates an invitation, waits for the text `outcome`, and returns its link. */
    const invite = async (note: string, outcome: string): Promise<string> => {
      await button(screen, 'Invite a colleague').click();
      await typeInto(screen.getByLabel('Email addresses or a note'), note);
      await expectAccessible(mia, 'invite form');
      await button(screen, 'Invite').click();
      await screen.getByText(outcome).waitFor();
      return screen.getByLabel(/^This link works once/).inputValue();
    };
    const register = async (link: string, name: string): Promise<string> =>
      (await cluster.connect('n1')).ask(`register|${link.split(/[=&]/)[1]}|${name}|${PASSWORD}`);

    await openTab('People');
    const emailed = await invite('dan@example.com', 'Email on its way');
    expect(await mailTo('dan@example.com')).toContain(emailed);

    // The link outlasts a change of tab.
    await screen.getByRole('tab', { name: 'Invitations' }).click();
    await row(screen, 'dan@example.com').waitFor();
    expect(await screen.getByLabel(/^This link works once/).inputValue()).toBe(emailed);

    // An address within a note would get the link, so the form shows it.
    await button(screen, 'Invite a colleague').click();
    await typeInto(screen.getByLabel('Email addresses or a note'), 'the successor of c@example.com');
    await screen.getByText('Addresses found (1)').waitFor();

    await openTab('Invitations');
    const copied = await invite('the new intern', 'No email was sent');
    await row(screen, 'the new intern').getByText('Invited by Mia Müller · for 1 person').waitFor();

    // This is the second invitation, after Dan's.
    await revoke('Invitation 2: the new intern');
    await expectAccessible(mia, 'invitations');

    // Once an invitation is required, only the one that was not revoked works.
    await operator('POST', '/registration', { registration: 'invited' });
    expect(await register(copied, 'intern')).toContain('this invitation is not known');
    expect(await register(emailed, 'dan')).toContain('dan123');
    await operator('POST', '/registration', { registration: 'open' });

    await openTab('Invitations');
    await screen.getByText('There are no open invitations.').waitFor();
  });

  it("revokes a webhook in another person's private room", async () => {
    const code = 'w'.repeat(32);
    await account('finn', 'create|#ops|invited', `hook|#ops|alerts|${code}`);
    const post = async (): Promise<boolean> =>
      (await fetch(`${site}/hooks/${code}`, { method: 'POST', body: 'Hello' })).ok;
    expect(await post()).toBe(true);

    await openTab('Webhooks');
    await row(screen, 'alerts in #ops').getByText('created by finn').waitFor();
    await button(screen, 'Revoke alerts in #ops').click();
    await expectAccessible(mia, 'webhooks');
    await button(screen, 'Cancel').click();

    await revoke('alerts in #ops');
    expect(await post()).toBe(false);
  });

  it("offers to deactivate a bot, and lists no webhook's bot, even after its deletion", async () => {
    await account('helper-bot', 'profile|bot|yes');
    await account('nils', 'create|#builds', `hook|#builds|ci|${'c'.repeat(32)}`);

    await openTab('People');
    await typeInto(screen.getByLabel('Find people by name'), '-bot');
    await deactivate('helper-bot');
    expect(await row(screen, 'ci-bot').count()).toBe(0);

    await screen.getByRole('tab', { name: 'Webhooks' }).click();
    await revoke('ci in #builds');
    await screen.getByRole('tab', { name: 'People' }).click();
    await button(screen, 'Reactivate helper-bot').waitFor();
    await row(screen, 'ci-bot').waitFor({ state: 'detached' });
  });

  it('lists a deactivated person last, but does not move the row that has the outcome', async () => {
    for (const name of ['quin.a', 'quin.b']) await account(name);
    const search = () => typeInto(screen.getByLabel('Find people by name'), 'quin.');
    const names = () => screen.locator('.members bdi').allTextContents();

    await openTab('People');
    await search();
    await deactivate('quin.a');
    await button(screen, 'Reactivate quin.a').waitFor();
    expect(await names()).toEqual(['quin.a', 'quin.b']);

    await openTab('People');
    await search();
    await expect.poll(names).toEqual(['quin.b', 'quin.a']);
  });

  it('revokes a webhook in one of its rooms, and leaves it in the other', async () => {
    const code = 'd'.repeat(32);
    const hooks = ['#east', '#west'].flatMap((room) => [`create|${room}`, `hook|${room}|deploy|${code}`]);
    const olga = await account('olga', ...hooks);

    await openTab('Webhooks');
    await revoke('deploy in #east');

    await button(screen, 'Revoke deploy in #west').click();
    await screen.getByText('If it has other rooms, its URL still works there.').waitFor();

    expect((await olga.askAll('hooks|#east')).join()).toContain('[0 webhooks]');
    expect((await olga.askAll('hooks|#west')).join()).toContain('[1 webhook]');
  });

  it("adds a room to a webhook by its URL in the room's dialog, and explains each refusal", async () => {
    // These are the codes of quinn's webhook, which he creates below, and of paul's.
    const [own, others] = ['m'.repeat(26), 'o'.repeat(26)];
    await account('paul', 'create|#pauls', `hook|#pauls|backup|${others}`);
    const quinn = await signUp('quinn');
    const client = await cluster.connect('n1');
    await client.askAll(`0|quinn123|${PASSWORD}`);
    for (const room of ['#one', '#two']) await client.askAll(`create|${room}`);

    const form = dialog(quinn);
    const openWebhooks = async (room: string): Promise<void> => {
      await quinn.openConversation(room);
      await openDetails(quinn.page);
      await form.getByRole('tab', { name: 'Webhooks' }).click();
      await form.getByText('Use an existing URL').click();
    };
    /** Submits the form for a webhook, and waits for the text `outcome`. */
    const create = async (name: string, url: string, outcome: string): Promise<void> => {
      await typeInto(form.getByLabel('Name of the program'), name);
      await typeInto(form.getByLabel('Existing URL or code'), url);
      await button(form, 'Create').click();
      await form.getByText(outcome).waitFor();
    };

    await openWebhooks('#one');
    await create('jenkins', `https://mattermost.example.com/hooks/${own}`, 'The URL for jenkins.');
    expect(await form.getByLabel(/^The URL for jenkins/).inputValue()).toBe(`${site}/hooks/${own}`);
    expect(await form.getByLabel('Existing URL or code').inputValue()).toBe('');
    await button(form, 'Close').click();

    await openWebhooks('#two');
    await create('jenkins', `${own}|x`, 'Enter a URL that ends with /hooks/ and a code');
    await create('jenkins', '', 'If it is your webhook, enter its existing URL to add this room.');
    await create('hudson', own, 'A webhook with another name has this URL.');
    await create('backup', others, 'Only the creator of backup or an operator of this server can add a room');
    await expectAccessible(quinn, 'existing URL');

    await create('jenkins', ` ${site}/hooks/${own} `, 'The URL for jenkins.');

    // The dialog shows a sample `curl` command, which must work.
    const [, body = '', url = ''] = /^curl -d '(.*)' (.*)$/.exec(await form.locator('pre').innerText()) ?? [];
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    await fetch(url, { method: 'POST', headers, body });
    await until('the sample is posted to #two', async () => (await quinn.messages()).includes('Hello'));
    expect((await client.askAll('hooks|#one')).join()).toContain('[1 webhook]');

    expect(quinn.errors).toEqual([]);
    await quinn.page.context().close();
  });

  it('shows the rooms and webhooks of a deactivated owner, and gives a room a new owner', async () => {
    const hook = `hook|#sales|leads|${'x'.repeat(32)}`;
    await account('gus', 'create|#sales', 'room|#sales|display|Vertrieb Süd', 'create|#solo', hook);
    const hana = await account('hana', 'profile|name|Hana Sato', 'join|#sales');

    await openTab('People');
    await deactivate('gus');
    await screen.getByText('2 rooms now need a new owner.').waitFor();
    await screen.getByRole('button', { name: /^Revoke leads in #/ }).waitFor();
    await expectAccessible(mia, 'deactivated owner');

    // The warning is still there after a change of tab.
    await screen.getByRole('tab', { name: 'Webhooks' }).click();
    await screen.getByText('created by gus (deactivated)').waitFor();
    await screen.getByRole('tab', { name: 'People' }).click();
    await screen.getByText('gus may still know the URLs').waitFor();

    await screen.getByRole('tab', { name: 'Ownerless rooms 2' }).click();
    await button(screen, 'Choose an owner #solo').click();
    await screen.getByText('This room has no active member whom you can choose.').waitFor();

    await button(screen, 'Choose an owner #Vertrieb Süd').click();
    const choice = screen.getByLabel('New owner of #Vertrieb Süd');
    await choice.selectOption({ label: 'Hana Sato' });
    await expect
      .poll(() => choice.getByRole('option').allTextContents())
      .toEqual(['Choose a member', 'Hana Sato']);
    await expectAccessible(mia, 'rooms');

    await button(screen, 'Make owner').click();
    await screen.getByText('Hana Sato now owns the room').waitFor();
    await screen.getByRole('tab', { name: 'Ownerless rooms 1', selected: true }).waitFor();
    expect((await hana.askAll('members|#sales')).join()).toContain('(Hana Sato), owner');
  });

  it('pages and searches the audit log, which names the administrator or operator', async () => {
    await account('ida');
    await openTab('People');
    await deactivate('ida');
    // These 50 entries fill the first page, and push Mia's to the second.
    for (let count = 0; count < 50; count += 1)
      await operator('POST', '/people/ida/ban', { reason: 'Again' });

    await openTab('Audit log');
    await expect.poll(() => screen.getByRole('listitem').count()).toBe(50);
    // The entry's second line has its time and its reason.
    expect(await screen.getByRole('listitem').first().innerText()).toMatch(
      /\(operator\) deactivated ida\.\n.*\d:\d\d.* · Again$/,
    );

    const byMia = screen.getByText('Mia Müller (administrator) deactivated ida.');
    expect(await byMia.count()).toBe(0);
    await button(screen, 'Show more').click();
    await byMia.waitFor();
    await expect.poll(() => screen.locator('li:nth-child(51):focus').count()).toBe(1);

    await typeInto(screen.getByLabel('Search'), 'MIA.muller');
    await screen.getByText('(operator) made Mia Müller an administrator.').waitFor();
    expect(await screen.getByText('Again').count()).toBe(0);
    await expectAccessible(mia, 'audit log');
  });

  it('shows a member who the administrators are, and no Administration', async () => {
    const jan = await signUp('jan');
    await operator('POST', '/registration', { registration: 'invited' });

    await jan.page.reload();
    await button(sidebar(jan), 'All people').click();
    await dialog(jan).getByText('Administrators: Mia Müller').waitFor();
    await row(dialog(jan), 'Mia Müller').getByText('Administrator').waitFor();
    await dialog(jan).getByText('Ask one of them to invite a colleague.').waitFor();
    await expectAccessible(jan, 'all people');
    expect(await jan.page.getByText('Administration').count()).toBe(0);

    await operator('POST', '/registration', { registration: 'open' });
    await jan.page.context().close();
  });

  it('fits a phone, in German and in the dark theme', async () => {
    await account('kai');
    await operator('POST', '/people/kai/address', { mail: 'kai@example.com' });
    const phone: BrowserContextOptions = {
      locale: 'de-DE',
      colorScheme: 'dark',
      viewport: { width: 390, height: 844 },
      hasTouch: true,
      isMobile: true,
    };

    const lea = await Person.open(cluster, 'n1', 'lea', browser, phone);
    await typeInto(lea.page.getByLabel('Name'), 'lea');
    await typeInto(lea.page.getByLabel('Passwort'), PASSWORD);
    await lea.page.keyboard.press('Enter');
    await lea.page.getByRole('link', { name: 'Alle' }).tap();

    await operator('POST', '/people/lea/admin');
    await button(sidebar(lea), 'Verwaltung').tap();
    await button(dialog(lea), 'Passwort-Link senden kai').tap();
    await dialog(lea).getByText('kai per E-Mail einen Link').waitFor();
    await expectAccessible(lea, 'german question');
    await button(dialog(lea), 'Abbrechen').tap();
    await button(dialog(lea), 'Deaktivieren kai').tap();

    await expectAccessible(lea, 'german phone');
    // The dialog does not scroll sideways.
    expect(await dialog(lea).evaluate((it) => it.scrollWidth - it.clientWidth)).toBe(0);
    await lea.page.context().close();
  });

  it('counts and filters over 1,000 people, and keeps a row that an action takes out of the filter', async () => {
    const filter = (name: RegExp): Locator => screen.getByRole('radio', { name });
    // An import takes 500 people at once. All but the last have an address.
    const people = Array.from({ length: 1_000 }, (_, at) => {
      const name = `zz${1_000 + at}`;
      const address = at < 999 ? `${name}@example.com` : '';
      return { origin: name, account: 0, name, displayName: '', mail: address, passwordHash: 'x', forMs: 1 };
    });
    for (const half of [people.slice(0, 500), people.slice(500)])
      await operator('POST', '/import/people', { from: 'Slack', people: half });
    await account('zz-active');
    await operator('POST', '/people/zz1999/ban');

    await openTab('People');
    await filter(/^All 1,0\d\d$/).waitFor();
    await filter(/^Never signed in 1,000$/).check();
    await screen.locator('li:first-child', { hasText: 'zz1000' }).waitFor();

    // The counts follow the search field.
    await typeInto(screen.getByLabel('Find people by name'), 'zz');
    await filter(/^No email address 2$/).check();
    await row(screen, 'zz-active').waitFor();
    await row(screen, 'zz1999').getByText('Deactivated · Never signed in · No email address').waitFor();
    await filter(/^Deactivated 1$/).check();
    await row(screen, 'zz-active').waitFor({ state: 'detached' });
    await expectAccessible(mia, 'filters');

    await filter(/^All/).check();
    await typeInto(screen.getByLabel('Find people by name'), 'zz1998');
    await deactivate('zz1998');
    await filter(/^Deactivated 1$/).check();
    await button(screen, 'Reactivate zz1998').click();
    await filter(/^Deactivated 0$/).waitFor();
    await screen.getByText('zz1998 can sign in again.').waitFor();
  });

  it('reports that a deactivation has revoked the invitation with which the person signed up', async () => {
    const { secret } = Object(await operator('POST', '/invitations', { uses: 20 }));
    await (await cluster.connect('n1')).ask(`register|${secret}|leaver|${PASSWORD}`);

    await openTab('People');
    await typeInto(screen.getByLabel('Find people by name'), 'leaver');
    await deactivate('leaver');
    await screen.getByText('Their invitation link is revoked').waitFor();

    expect(await (await cluster.connect('n1')).ask(`register|${secret}|again|${PASSWORD}`)).not.toContain(
      'Success',
    );
  });

  // This test must run last, because it ends Mia's role.
  it('closes at once when the role is revoked', async () => {
    await openTab('People');
    await operator('DELETE', '/people/mia.muller/admin');
    await screen.waitFor({ state: 'detached' });
    expect(await mia.page.getByText('Administration').count()).toBe(0);
    expect(mia.errors).toEqual([]);
  });
});
