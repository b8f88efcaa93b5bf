/* The links of a team's first day, on the page: that from `conclave init`, and an imported person's. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { invitationKeyOf } from '../../src/transport/pipe/secret-hashes.ts';
import { ScratchFolder, slackWith } from '../import-export/export-fixtures.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, ConfigurableProvider } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { typeInto } from './typing.ts';

const CODE = 'thecodethatinithasprinted';
const PASSWORD = 'plum-harbour-7';

let cluster: RealCluster;
let provider: ConfigurableProvider;
let mailServer: TestMailServer;
let browser: Browser;
let page: Page;

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));
const button = (label: string) => page.getByRole('button', { name: label, exact: true });
const administrators = async () => (await cli('users list')).match(/^\S+(?=.* administrator$)/gm);

async function open(url: string): Promise<void> {
  page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  await page.goto(url);
}

beforeAll(async () => {
  vi.stubEnv('NODE_EXTRA_CA_CERTS', join(import.meta.dirname, '../support/certificates/authority.pem'));
  [provider, mailServer] = await Promise.all([ConfigurableProvider.open(), TestMailServer.open()]);
  browser = await startChromium();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  provider?.close();
  mailServer?.close();
  await browser?.close();
});

// Each chat has the imported accounts ann and ben before anybody opens a link.
beforeEach(async () => {
  cluster = await RealCluster.prepare({
    nodes: 1,
    secret: 'one-secret-for-all-nodes-and-operators',
    signUp: 'unset',
  });
  const config: object = JSON.parse(readFileSync(cluster.config.file, 'utf8'));
  writeFileSync(
    cluster.config.file,
    JSON.stringify({ ...config, firstInvitationHash: invitationKeyOf(CODE) }),
  );
  cluster.startAll();
  await cluster.untilReady();
  await cli(`import ${await new ScratchFolder().zip('slack.zip', slackWith())} --yes`);
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
  await cluster.remove();
});

describe('the link from init', () => {
  const openLink = () => open(`http://127.0.0.1:${cluster.node('n1').http.port}/#invitation=${CODE}`);

  it('shows its user Administration without a reload', async () => {
    await openLink();
    await typeInto(page.getByLabel('Name'), 'mia');
    await typeInto(page.getByLabel('Password', { exact: true }), PASSWORD);
    await button('Create account').click();

    await button('Administration').waitFor();
    expect(await administrators()).toEqual(['mia']);
  });

  it('does so through single sign-on too, and is then used up', async () => {
    writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
    await cli(
      `sso setup ${provider.issuer} --client ${CLIENT.client} --secret-file secret.txt --only everyone --name Acme`,
    );
    Object.assign(provider.claims, { sub: 'mia', preferred_username: 'mia', email: 'mia@example.org' });

    await openLink();
    await button('Sign in with Acme').click();
    await button('No, create a new account').click();

    await button('Administration').waitFor();
    expect(await administrators()).toEqual(['mia']);
    expect(await cli('invitations list')).not.toContain('conclave init');
  });
});

describe('the link for an imported person', () => {
  it('sets their password, and shows their rooms', async () => {
    await cli(`email setup ${mailServer.address} --from chat@example.com`);
    await until(
      'ann is emailed',
      async () => (await conclave.attempt(cluster, 'users', 'email-imported', 'ann', '--yes')).code === 0,
    );

    await open(/http\S+#password=\S+/.exec(mailServer.mails[0]!.text)![0]);
    await typeInto(page.getByLabel('New password'), PASSWORD);
    await button('Save and sign in').click();

    await page
      .getByRole('link', { name: /general/ })
      .first()
      .waitFor();
    expect(await cli('users email-imported')).toContain('(signed in already): ann');
  });
});
