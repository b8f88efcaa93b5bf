/*
 * Browser tests of the team's name and of inviting a team, on one node with a mail server. Mia is the
 * administrator. The tests share her page, and run in order.
 */

import { fileURLToPath } from 'node:url';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { TestMailServer, type Received } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const PASSWORD = 'plum-harbour-7';
const TEAM = 'Acme & Sons';

const button = (within: Locator | Page, name: string): Locator =>
  within.getByRole('button', { name, exact: true });
const linkIn = ({ text }: Received): string => /^http\S+/m.exec(text)?.[0] ?? '';

describe("the team's name and invitations (needs Chromium)", () => {
  let cluster: RealCluster;
  let browser: Browser;
  let mail: TestMailServer;
  let mia: Person;
  let screen: Locator;
  const cli = (...args: readonly string[]) =>
    conclave.exits(0, spawned(cluster), ...args).then(({ stdout, stderr }) => stdout + stderr);

  beforeAll(async () => {
    process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
    mail = await TestMailServer.open();
    [cluster, browser] = await Promise.all([
      RealCluster.launch({ nodes: 1, secret: 'one-secret-for-all-nodes-and-operators' }),
      startChromium(),
    ]);

    mia = await Person.open(cluster, 'n1', 'Mia Müller', browser);
    await mia.createAccount(PASSWORD);
    await mia.page.getByRole('textbox', { name: 'Message to #general' }).waitFor();
    screen = mia.page.getByRole('dialog');
    await operator('/people/mia.muller/admin');
    await operator('/people/mia.muller/address', { mail: 'mia@example.com' });
  });

  afterAll(async () => {
    delete process.env['NODE_EXTRA_CA_CERTS'];
    await browser?.close();
    await cluster?.remove();
    mail?.close();
  });

  /** Sends a request as the cluster's operator, and returns the reply's code. */
  async function operator(path: string, body = {}): Promise<string> {
    const http = formatAddress(cluster.node('n1').http);
    const credentials = operatorCredentials({ config: cluster.config.file });
    return (await sendAdminRequest(http, { method: 'POST', path, body }, credentials)).code;
  }

  async function nthMailTo(address: string, position = 0): Promise<Received> {
    const find = () => mail.mails.filter(({ to }) => to.includes(address))[position];
    await until(`${address} has an email`, () => find() !== undefined);
    return find()!;
  }

  /** Opens Administration anew, and pastes the list into the form. */
  async function paste(list: string): Promise<void> {
    await mia.page.reload();
    await button(mia.page.locator('nav'), 'Administration').click();
    await button(screen, 'Invite a colleague').click();
    await typeInto(screen.getByLabel('Email addresses or a note'), list);
  }

  const expectAccessible = async (page: Page, state: string): Promise<void> =>
    expect(await accessibilityViolations(page), state).toEqual([]);

  it('shows a new name in an open page, with the room in its title, and on the sign-in card', async () => {
    const untilTitle = (title: string) =>
      until(`the title is ${title}`, async () => (await mia.page.title()) === title);
    await untilTitle('#general · Conclave');

    await until(
      'the cluster stores the name',
      async () => (await operator('/settings', { teamName: '1860' })) === 'done',
    );
    expect(await operator('/settings', { teamName: 'two\nlines' })).toBe('bad-request');
    expect(await cli('settings', `teamName=${TEAM}`)).toContain(`Set teamName to ${TEAM}.`);
    await untilTitle(`#general · ${TEAM}`);
    await mia.page.locator('nav').getByRole('heading', { name: TEAM }).waitFor();

    const { page } = await Person.open(cluster, 'n1', 'visitor', browser);
    await page.getByRole('heading', { name: TEAM }).waitFor();
    expect(await page.getByText('keeps running').count()).toBe(0);
    await page.getByLabel('Password', { exact: true }).waitFor();

    await button(page, 'Sign in').click();
    await typeInto(page.getByLabel('Name'), 'mia@example.com');
    await page.keyboard.press('Enter');
    await page.getByText('Enter your name, not your email address.').waitFor();
    await expectAccessible(page, 'sign-in');
    await page.context().close();
  });

  it('shows a link for each address without a mail server, also after a change of tab', async () => {
    await paste('Name\tEmail\nAl\tal@example.com\nBo\tbo@example.com\nMia\tmia@example.com');
    await screen.getByText('Not an address, so left out: Name').waitFor();
    await expectAccessible(mia.page, 'form');
    await button(screen, 'Invite').click();
    await screen.getByText('New invitations: 2').waitFor();

    await screen.getByRole('tab', { name: 'Invitations' }).click();
    await screen.getByText('Invitation 2: bo@example.com').first().waitFor();
    await screen.getByText('Already has an account (1)').waitFor();
    expect((await screen.getByLabel(/^Each link works once/).inputValue()).split('\n')).toEqual([
      expect.stringMatching(/^al@example.com\thttp.*#invitation=/),
      expect.stringMatching(/^bo@example.com\thttp.*#invitation=/),
    ]);
    await expectAccessible(mia.page, 'links');
  });

  it('emails 100 pasted addresses, once each', async () => {
    expect(await operator('/mail', { server: mail.address, from: 'chat@example.com' })).toBe('done');
    const addresses = Array.from({ length: 100 }, (_, at) => `person${at}@example.com`);
    await paste(addresses.map((it, at) => `"Person, No. ${at}" <${it}>`).join('; '));
    await button(screen, 'Invite').click();
    await screen.getByText('New invitations: 100').waitFor();
    await expectAccessible(mia.page, 'emailed');

    for (const address of addresses) await nthMailTo(address);
    expect(mail.mails).toHaveLength(100);
    expect(mail.mails[0]?.text).toContain(
      `Mia Müller (mia.\u2060muller) invites you to the chat of ${TEAM}.`,
    );

    await screen.getByRole('tab', { name: 'Invitations' }).click();
    await screen.getByText(/^Not emailed yet/).waitFor();
    await expectAccessible(mia.page, 'list');
  });

  it('offers the invited address at sign-up, and sets the one that the user confirms', async () => {
    const page = await (await browser.newContext()).newPage();
    await page.goto(linkIn(await nthMailTo('person7@example.com')));
    await page.getByText('mia.muller has invited you.').waitFor();
    expect(await page.getByLabel('Email address').inputValue()).toBe('person7@example.com');
    await expectAccessible(page, 'sign-up');

    await typeInto(page.getByLabel('Name'), 'Eve Adams');
    await typeInto(page.getByLabel('Email address'), 'eve@example.com');
    await typeInto(page.getByLabel('Password'), PASSWORD);
    await button(page, 'Create account').click();
    const reminder = page.locator('nav').getByText('open the link that was sent to eve@example.com');
    await reminder.waitFor();
    await expectAccessible(page, 'reminder');
    expect(await cli('users', 'show', 'eve.adams')).not.toContain('@example.com');

    expect((await fetch(linkIn(await nthMailTo('eve@example.com')), { method: 'POST' })).ok).toBe(true);
    await reminder.waitFor({ state: 'detached' });
    await page.context().close();

    await screen.getByRole('tab', { name: 'Audit log' }).click();
    await screen.getByText(/(Eve Adams|eve\.adams) signed up with invitation 10/).waitFor();
    expect(mia.errors).toEqual([]);
  });

  it('gives each address its own code with `invitations create --each`', async () => {
    const to = 'al@example.com, eve@example.com, person8@example.com';
    const output = await cli('invitations', 'create', '--each', '--to', to);

    expect(output).toContain(
      `al@example.com: the email is on its way, with ${linkIn(await nthMailTo('al@example.com'))}`,
    );
    expect(output).toContain('eve@example.com: not invited, because an account has this address');
    expect(output).toContain('person8@example.com: not invited again');
    expect(await cli('invitations', 'list')).toContain('bo@example.com: not emailed');
  });
});
