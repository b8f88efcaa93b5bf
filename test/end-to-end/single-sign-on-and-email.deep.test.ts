/*
 * Tests single sign-on and email on real nodes, with an identity provider and a mail server in this process.
 * After the provider's callback, a node gives the browser a short-lived login ticket, which
 * `vouch|TICKET|CODE` exchanges for a login.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { Command } from '../support/command.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, CertifiedProvider, LoginBrowser } from '../support/identity-providers.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

/** The random code that ties a login to the browser tab that started it. */
const TAB_CODE = 'the-code-of-a-tab';
const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));

let cluster: RealCluster;
let provider: CertifiedProvider;
let mail: TestMailServer;

beforeAll(async () => {
  cluster = await RealCluster.prepare();
  process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
  for (const id of cluster.ids) cluster.start(id);
  await cluster.untilReady();
  provider = await CertifiedProvider.open(cluster.ids.map((id) => `${urlOf(id)}/login/done`));
  mail = await TestMailServer.open('hush');
});

afterAll(async () => {
  delete process.env['NODE_EXTRA_CA_CERTS'];
  provider.close();
  mail.close();
  await cluster.remove();
});

const urlOf = (id: string): string => {
  const { host, port } = cluster.node(id).http;
  return `http://${host}:${port}`;
};

const cli = (line: string) => conclave.quietly(spawned(cluster), ...line.split(' '));

/** Sends one command on a new connection to a node, and returns the reply. */
async function sendCommand(id: string, line: string): Promise<string> {
  const client = await cluster.connect(id);
  client.send(line);
  return client.nextLine();
}

test('a single sign-on finishes on another node if the node that started it dies', async () => {
  writeFileSync(join(cluster.folder, 'secret.txt'), `${CLIENT.secret}\n`);
  const output = await cli(
    `sso setup ${provider.issuer} --client ${CLIENT.client} --secret-file secret.txt --only everyone --name Example_Ltd`,
  );
  // The output lists one redirect URL for each of the three nodes.
  expect(output).toMatch(
    /^People can sign in with Example_Ltd now\. .* exactly these redirect URLs:\n(?: {2}http:\S+\/login\/done\n){3}To test it: \S+conclave\.js doctor\nAdmitted: everyone .*\nThe signature check of ID tokens is on .*\n$/,
  );
  expect(await cli('audit')).not.toContain(CLIENT.secret);

  // The login starts at the leader, and the browser visits the provider.
  const [first, second] = [await cluster.leader(), await cluster.follower()];
  const browser = new LoginBrowser(provider.ca);
  const providerUrl = await until('all nodes know the provider', async () => {
    const answer = await browser.open(`${urlOf(first)}/login?for=${hashOf(TAB_CODE)}`);
    return answer.headers.location;
  });
  const callbackUrl = await browser.visit(providerUrl, urlOf(first));

  // The leader dies before the callback, which goes to another node.
  await cluster.kill(first);
  await cluster.leader();
  // Copies the cookie, as if a proxy served all nodes under one host name.
  const cookie = browser.cookies.get(`${new URL(urlOf(first)).host} conclave-login`) ?? '';
  browser.cookies.set(`${new URL(urlOf(second)).host} conclave-login`, cookie);
  const done = await browser.open(callbackUrl.replace(urlOf(first), urlOf(second)));
  const [, loginTicket = ''] = /^\/#entry=(.+)$/.exec(done.headers.location ?? '') ?? [];

  // The ticket works on any node, but only with the code of its tab. The provider's user is ann.
  const [third = ''] = cluster.others(first).filter((id) => id !== second);
  expect(await sendCommand(third, `vouch|${loginTicket}|${TAB_CODE}`)).toMatch(
    /^Success New Account Creation!.* ann123$/,
  );
  expect(await sendCommand(second, `vouch|${loginTicket}|another tab`)).toContain('this login is too old');
  cluster.start(first);
  await cluster.untilNodeReady(first);
});

test('nodes email password links, invitations and the test messages of conclave doctor', async () => {
  writeFileSync(join(cluster.folder, 'password.txt'), 'hush');
  await cli(`email setup ${mail.address} --from chat@example.com --user chat --password-file password.txt`);
  expect(await sendCommand('n1', '1|bob|secret')).toContain('bob123');
  await cli('users set-email bob bob@example.com');

  // `mail|ADDRESS` asks for a link that sets a new password.
  await until('the node knows the address', async () => {
    await sendCommand('n2', 'mail|bob@example.com');
    return mail.mails.length > 0;
  });
  const [email] = mail.mails;
  expect(email).toMatchObject({ to: ['bob@example.com'], from: 'chat@example.com', isSecure: true });

  // The link has a login ticket, which serves as a one-time password.
  const [, loginTicket = ''] = /#password=bob%7C(\S+)/.exec(email?.text ?? '') ?? [];
  expect(await sendCommand('n3', `0|bob123|${loginTicket}|a new one`)).toBe('user : bob is now logged in');
  expect(await sendCommand('n1', '0|bob123|a new one')).toBe('user : bob is now logged in');

  expect(await cli('invitations create --to eve@example.com')).toContain('on its way to eve@example.com');
  // With --mail-to, each of the three nodes sends a test email.
  const doctor = new Command(['doctor', '--mail-to', 'root@example.com'], cluster.folder);
  await within('conclave doctor ended', doctor.ended);
  expect(doctor.stdout).not.toMatch(/single sign-on with|cannot send email/);
  const sentTo = (address: string) => mail.mails.filter(({ to }) => to.includes(address)).length;
  await until(
    'all emails have arrived',
    async () => sentTo('eve@example.com') === 1 && sentTo('root@example.com') === 3,
  );
  const subjects = mail.mails.flatMap(({ to, headers }) =>
    to.includes('root@example.com') ? [headers.get('subject') ?? ''] : [],
  );
  expect(subjects.toSorted(), 'each subject names its node').toEqual(
    cluster.ids.map((id) => `Test email from ${id}`),
  );

  // Without the mail server, doctor reports a problem.
  mail.close();
  const later = new Command(['doctor'], cluster.folder);
  expect((await within('conclave doctor ended', later.ended)).code).toBe(1);
  expect(later.stdout).toMatch(/n1: cannot send email through smtp:\S+: /);
});
