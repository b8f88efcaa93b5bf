import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { Command } from '../support/command.ts';
import { CLIENT, CompanyProvider, LoginBrowser } from '../support/company-provider.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

const TAB = 'the-code-of-a-tab';
const AUTHORITY = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));

let cluster: RealCluster;
let company: CompanyProvider;
let mail: TestMailServer;

beforeAll(async () => {
  if (!IS_DEEP) return;
  cluster = await RealCluster.prepare();
  process.env['NODE_EXTRA_CA_CERTS'] = AUTHORITY;
  for (const id of cluster.ids) cluster.start(id);
  await cluster.untilReady();
  company = await CompanyProvider.open(cluster.ids.map((id) => `${siteOf(id)}/login/done`));
  mail = await TestMailServer.open('hush');
});

afterAll(async () => {
  if (!IS_DEEP) return;
  delete process.env['NODE_EXTRA_CA_CERTS'];
  company.close();
  mail.close();
  await cluster.remove();
});

const siteOf = (id: string): string => {
  const { host, port } = cluster.node(id).http;
  return `http://${host}:${port}`;
};

/** `conclave …` of an operator, on a machine of the cluster. */
async function orders(typed: string): Promise<string> {
  const args = typed.split(' ');
  const command = new Command(args, cluster.folder);
  const { code } = await within(`conclave ${typed} ended`, command.ended);
  expect(`${code} ${command.stderr}`, command.stdout).toBe('0 ');
  return command.stdout;
}

async function says(id: string, line: string): Promise<string> {
  const client = await cluster.connect(id);
  client.send(line);
  return client.nextLine();
}

test.runIf(IS_DEEP)(
  'an operator names the company, and the node at which a login began may die before it is finished',
  async () => {
    writeFileSync(join(cluster.folder, 'secret.txt'), `${CLIENT.secret}\n`);
    const told = await orders(
      `people login ${company.issuer} --client ${CLIENT.client} --secret-file secret.txt --name Example_Ltd`,
    );
    expect(told).toMatch(
      /^People can sign in with Example_Ltd now\. .* exactly these redirect URLs:\n(?: {2}http:\S+\/login\/done\n){3}To test it: \S+conclave\.js doctor\n$/,
    );
    expect(await orders('people journal')).not.toContain(CLIENT.secret);

    const [first, second] = [await cluster.leader(), await cluster.follower()];
    const browser = new LoginBrowser(company.ca);
    const back = await until('all nodes know the provider', async () => {
      const answer = await browser.open(`${siteOf(first)}/login?for=${hashOf(TAB)}`);
      return answer.headers.location;
    });
    const came = await browser.visit(back, siteOf(first));
    await cluster.kill(first);
    await cluster.leader();
    // As a proxy does it that has one name for all nodes.
    const cookie = browser.cookies.get(`${new URL(siteOf(first)).host} conclave-login`) ?? '';
    browser.cookies.set(`${new URL(siteOf(second)).host} conclave-login`, cookie);
    const done = await browser.open(came.replace(siteOf(first), siteOf(second)));
    const [, ticket = ''] = /^\/#entry=(.+)$/.exec(done.headers.location ?? '') ?? [];
    const [third = ''] = cluster.others(first).filter((id) => id !== second);
    expect(await says(third, `vouch|${ticket}|${TAB}`)).toMatch(/^Success New Account Creation!.* ann123$/);
    expect(await says(second, `vouch|${ticket}|another tab`)).toContain('this login is too old');
    cluster.start(first);
    await cluster.untilNodeReady(first);
  },
);

test.runIf(IS_DEEP)('somebody who has forgotten the password gets a link to a new one by mail', async () => {
  writeFileSync(join(cluster.folder, 'password.txt'), 'hush');
  await orders(
    `people mail ${mail.address} --from chat@example.com --user chat --password-file password.txt`,
  );
  expect(await says('n1', '1|bob|secret')).toContain('bob123');
  await orders('people address bob bob@example.com');
  await until('the node knows the address', async () => {
    await says('n2', 'mail|bob@example.com');
    return mail.mails.length > 0;
  });
  const [letter] = mail.mails;
  expect(letter).toMatchObject({ to: ['bob@example.com'], from: 'chat@example.com', isSecure: true });
  const [, ticket = ''] = /#password=bob%7C(\S+)/.exec(letter?.text ?? '') ?? [];
  expect(await says('n3', `0|bob123|${ticket}|a new one`)).toBe('user : bob is now logged in');
  expect(await says('n1', '0|bob123|a new one')).toBe('user : bob is now logged in');

  expect(await orders('people invite --to eve@example.com')).toContain('on its way to eve@example.com');
  const doctor = new Command(['doctor', '--mail-to', 'root@example.com'], cluster.folder);
  await within('conclave doctor ended', doctor.ended);
  expect(doctor.stdout).not.toMatch(/single sign-on with|cannot send email/);
  const sentTo = (address: string) => mail.mails.filter(({ to }) => to.includes(address)).length;
  await until(
    'all letters have arrived',
    async () => sentTo('eve@example.com') === 1 && sentTo('root@example.com') === 3,
  );
  const subjects = mail.mails.flatMap(({ to, headers }) =>
    to.includes('root@example.com') ? [headers.get('subject') ?? ''] : [],
  );
  expect(subjects.toSorted(), 'who reads them knows which node is missing').toEqual(
    cluster.ids.map((id) => `Test email from ${id}`),
  );
  mail.close();
  const later = new Command(['doctor'], cluster.folder);
  expect((await within('conclave doctor ended', later.ended)).code).toBe(1);
  expect(later.stdout).toMatch(/n1: cannot send email through smtp:\S+: /);
});
